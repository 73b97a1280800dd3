"""The rows in a proof of completeness that its questions narrowly miss: section 18."""

from __future__ import annotations

from collections.abc import Sequence

from .claims import matches
from .encoding import shown
from .questions import DEPLOYMENT_TYPES, Question, subject_key, subject_name_key
from .results import ProofWarning

_LEFT_OUT = "In or near this period, the ledger recorded events that this question leaves out: "


def near_misses(questions: Sequence[Question], keys: set[bytes]) -> list[ProofWarning]:
    """`keys` are those of the verified rows without postings."""
    found = (_missed_subject(questions, keys), _missed_type(questions, keys))
    return [ProofWarning("near-miss", _LEFT_OUT + what) for what in found if what]


def _missed_subject(questions: Sequence[Question], keys: set[bytes]) -> str | None:
    for question in questions:
        subject, name = question.get("subject"), question.get("subjectName")
        if subject and subject_name_key(subject) in keys:
            return f"those about versions of {shown(subject)}. Ask for the subject {shown(subject + '@*')}."
        if name and subject_key(name) in keys:
            return f"those about {shown(name)} without a version."
    return None


def _missed_type(questions: Sequence[Question], keys: set[bytes]) -> str | None:
    if not all(_is_deployment(question.get("type", "")) for question in questions):
        return None
    for key in sorted(key for key in keys if key[0] in (1, 2)):
        try:
            first, second = key[1:].decode().split("\0")
        except ValueError:
            continue
        source, event_type = (first, second) if key[0] == 1 else (second, first)
        if not _is_deployment(event_type):
            continue
        patterns = [question["type"] for question in questions if matches(question.get("source", "*"), source)]
        if patterns and not any(matches(pattern, event_type) for pattern in patterns):
            return f"deployments of other types, such as {shown(event_type)}."
    return None


def _is_deployment(event_type: str) -> bool:
    # The method of bytes changes only ASCII letters.
    plain = event_type.replace("*", "").encode().lower().decode()
    return any(matches(pattern, plain) for pattern in DEPLOYMENT_TYPES)
