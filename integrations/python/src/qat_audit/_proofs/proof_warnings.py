"""The warnings about a valid proof: section 18."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence

from .._errors import MalformedError
from .anchors import parse_anchors
from .certificate import DAY_MS
from .container import ANCHORS
from .encoding import moment, shown
from .envelope import Envelope
from .payloads import CHANGE, EPOCH_SOURCE, EPOCH_TYPE, MEMBER, Submitter, is_member_name, read_change, read_member
from .questions import Question
from .results import ProofWarning

#: Readers show membership changes as events of such types.
_MEMBERSHIP_TYPE = re.compile(r"dev\.quantum-audit-trail\.(?:member|rules)\.")
#: Readers put this before the type of an event whose submitter may not use it.
_READERS_PREFIX = re.compile("not (?:by administrators|by a node|proven): ")
_NO_EPOCH_LEAVES = "Epoch leaves are records of the ledger, and are not listed as events."


def stamp_warnings(files: Mapping[str, bytes]) -> list[ProofWarning]:
    try:
        is_stamped = ANCHORS in files and any(anchor.is_stamped for anchor in parse_anchors(files[ANCHORS]))
    except MalformedError:
        # A verifier without a saved checkpoint ignores the file.
        return []
    message = 'The proof has a time stamp, which was not checked. "qat verify --tsa-roots" checks it.'
    return [ProofWarning("time-stamp-not-checked", message)] if is_stamped else []


def index_warnings(to_ms: int, fixed_ms: int) -> list[ProofWarning]:
    """`fixed_ms` is the time of the epoch leaf."""
    if fixed_ms - to_ms <= 2 * DAY_MS:
        return []
    message = (
        f"The validators signed the index of this period only at {moment(fixed_ms).isoformat()}. "
        "Its completeness rests on the quorum of that time."
    )
    return [ProofWarning("late-index", message)]


def question_warnings(
    questions: Sequence[Question], answers: Sequence[set[int]], is_before_genesis: bool, leaves: Iterable[Envelope]
) -> Iterator[ProofWarning]:
    """`answers` has the listed entries of each question, and `leaves` are those of the verified set."""
    lists_changes = any(question.get("payloadType") == CHANGE for question in questions)
    is_submitter = _members(leaves)
    for question, found in zip(questions, answers):
        name = question.get("submitter")
        why = _why_never_listed(question, lists_changes) or (None if found else _why_empty(question, is_before_genesis))
        if why:
            yield ProofWarning("unanswerable", why)
        elif found or name is None or is_submitter.get(name):
            continue
        elif name in is_submitter:
            message = f"{shown(name)} is an admin or a node. Decisions and records are not listed by who signed them."
            yield ProofWarning("unanswerable", message)
        else:
            message = (
                f"The proof does not show that {shown(name)} was ever a submitter. The list is also empty for a "
                "misspelled name, for the name of a token, and for an admin, whose decisions it leaves out."
            )
            yield ProofWarning("unconfirmed-submitter", message)


def _members(leaves: Iterable[Envelope]) -> dict[str, bool]:
    """For the name in each record: whether a submitter has had it."""
    found: dict[str, bool] = {}
    for leaf in leaves:
        if leaf.payload_type in (MEMBER, CHANGE):
            member = read_member(leaf) if leaf.payload_type == MEMBER else read_change(leaf).put
            if member:
                found[member.name] = found.get(member.name, False) or isinstance(member, Submitter)
    return found


def _why_never_listed(question: Question, lists_changes: bool) -> str | None:
    name, kind = question.get("submitter"), question.get("type", "")
    if name is not None and not is_member_name(name):
        return f"No member can have the name {shown(name)}."
    if kind == EPOCH_TYPE:
        return _NO_EPOCH_LEAVES
    if _MEMBERSHIP_TYPE.match(kind) and not lists_changes:
        return "Membership changes are records of the ledger, and are not listed as events."
    if prefix := _READERS_PREFIX.match(kind):
        return f"Ask for the type as it was recorded: {shown(kind[prefix.end() :])}."
    return None


def _why_empty(question: Question, is_before_genesis: bool) -> str | None:
    if is_before_genesis:
        return "The period ends before the ledger began."
    if question.get("source") == EPOCH_SOURCE:
        return _NO_EPOCH_LEAVES
    if "*" in question.get("subject", ""):
        return 'In a subject, "*" is an ordinary character, and matches no other text.'
    return None
