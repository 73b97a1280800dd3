"""What a valid proof shows."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from .questions import Question


@dataclass(frozen=True)
class VerifiedEntry:
    index: int
    #: The hash of its leaf, in hex.
    id: str
    payload_type: str
    #: The signed bytes, which keep the spelling of every number.
    payload: bytes = field(repr=False)
    #: Its CloudEvents. An in-toto statement, a seal and a record about the members have none.
    events: list[dict[str, Any]]
    #: The time of its block's seal, if the proof has records.
    recorded_at: datetime | None
    #: By then, more than half of the cosigners had signed. None with a saved checkpoint.
    recorded_by: datetime | None
    #: The witnesses whose cosignatures count, and those that were left out for an impossible time.
    cosigners: list[str]
    misdated: list[str]
    #: From the ledger's record of the key that signed, if the proof has records.
    submitter: str | None
    team: str | None


@dataclass(frozen=True)
class Completeness:
    """No entry of the period answers one of the questions, other than those that are listed."""

    questions: list[Question]
    #: By the times of seals, without the end itself.
    period: tuple[datetime, datetime]
    #: The indexes of the entries, and those of them whose content is not in the proof.
    listed: list[int]
    not_shown: list[int]


@dataclass(frozen=True)
class ProofWarning:
    """What a valid proof leaves in doubt."""

    #: "unanswerable", "unconfirmed-submitter", "near-miss", "late-index" or "time-stamp-not-checked".
    code: str
    #: For people. It may change.
    message: str


@dataclass(frozen=True)
class Verified:
    origin: str
    #: Of the certified tree, or of the saved checkpoint. The root is in hex.
    size: int
    root: str
    entries: list[VerifiedEntry]
    completeness: Completeness | None
    #: When a quorum had signed the checkpoint. None with a saved checkpoint.
    as_of: datetime | None = None
    warnings: list[ProofWarning] = field(default_factory=list)
