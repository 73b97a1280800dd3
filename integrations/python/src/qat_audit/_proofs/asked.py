"""The question that the caller asks of a proof of completeness, and whether a proof answers exactly that."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from .._errors import InvalidProofError, MalformedError, UndecidedError
from .complete import incomplete
from .encoding import canonical, milliseconds
from .questions import KIND_TYPES, Question, read_question
from .results import Verified

Period = tuple[datetime | None, datetime | None]


@dataclass(frozen=True)
class Asked:
    questions: list[Question]
    from_ms: int
    #: None accepts any end.
    to_ms: int | None

    def check_answered(self, verified: Verified) -> None:
        found = verified.completeness
        if found is None:
            raise incomplete("it only proves single entries")
        if sorted(map(canonical, found.questions)) != sorted(map(canonical, self.questions)):
            raise InvalidProofError(f"The proof answers other questions: {found.questions!r:.300}.", "other-question")
        start, end = found.period
        if milliseconds(start) != self.from_ms or self.to_ms not in (None, milliseconds(end)):
            message = f"The proof is about another period, from {start.isoformat()} until before {end.isoformat()}."
            raise InvalidProofError(message, "other-question")
        for warning in verified.warnings:
            if warning.code == "unanswerable":
                raise UndecidedError(f"This question cannot have an answer. {warning.message}", warning.code)


def _expanded(question: Any) -> list[Any]:
    """The questions that a proof has for a kind, and for the subject "NAME@*"."""
    if not isinstance(question, dict):
        return [question]
    found, subject = dict(question), question.get("subject")
    if isinstance(subject, str) and subject.endswith("@*") and "subjectName" not in found:
        found["subjectName"] = found.pop("subject").removesuffix("@*")
    if "kind" not in found:
        return [found]
    types = KIND_TYPES.get(str(found.pop("kind")))
    if types is None or "type" in found:
        raise ValueError('The kind must be "deployment" or "exception", and takes the place of the type.')
    return [{**found, "type": pattern} for pattern in types]


def read_asked(questions: Sequence[Question], period: Period) -> Asked:
    """Raises TypeError or ValueError, because a mistake of the caller does not make the proof false."""
    if isinstance(questions, (str, Mapping)) or not questions:
        raise TypeError('questions= takes a list such as [{"subject": "web"}].')
    try:
        checked = [read_question(each) for question in questions for each in _expanded(question)]
    except MalformedError as error:
        raise ValueError(str(error)) from None
    # `query` reads the star as a pattern, so an empty list for it would mislead.
    if any("*" in question.get("subject", "") for question in checked):
        raise ValueError('A question needs the exact subject, or "NAME@*" for all its versions.')
    start, end = period
    from_ms = 0 if start is None else max(milliseconds(start), 0)
    to_ms = None if end is None else milliseconds(end)
    if to_ms is not None and to_ms <= from_ms:
        raise ValueError("The period must begin before it ends.")
    return Asked(checked, from_ms, to_ms)
