"""The ledger's records about an entry: step 7 of section 9."""

from __future__ import annotations

from dataclasses import dataclass

from .._errors import InvalidProofError
from .claims import SUBMITTED, Claim, matches
from .encoding import shown
from .envelope import Envelope
from .groups import GroupRecord, check_group
from .payloads import CHANGE, MEMBER, Genesis, Seal, Submitter, read_change, read_member


@dataclass(frozen=True)
class Admission:
    """A member record or a change that adds a submitter. Only a change names its ledger."""

    index: int
    submitter: Submitter
    ledger: str | None


@dataclass(frozen=True)
class Records:
    genesis_index: int
    genesis: Genesis
    seal_index: int
    seal: Seal
    admission: Admission | None
    group: GroupRecord | None


def read_admission(index: int, envelope: Envelope) -> Admission | None:
    if envelope.payload_type == MEMBER:
        member = read_member(envelope)
        return Admission(index, member, None) if isinstance(member, Submitter) else None
    if envelope.payload_type == CHANGE:
        change = read_change(envelope)
        return Admission(index, change.put, change.ledger) if isinstance(change.put, Submitter) else None
    return None


def check_records(origin: str, index: int, envelope: Envelope, claims: list[Claim], records: Records) -> None:
    """Checks that records which are leaves of the tree belong to this entry."""
    seal, admission, group = records.seal, records.admission, records.group
    if {records.genesis.ledger, seal.ledger, admission and admission.ledger, group and group.ledger} - {origin, None}:
        raise InvalidProofError(f"The records of entry {index} are those of another ledger.", "wrong-ledger")
    is_in_block = seal.first_index <= index <= records.seal_index == seal.first_index + seal.count
    if records.genesis_index != 0 or not is_in_block:
        raise InvalidProofError(f"The records are not those of the block of entry {index}.", "out-of-range")
    signed = check_group(index, envelope, seal, group)
    if admission is None and envelope.payload_type not in SUBMITTED:
        return
    if (
        admission is None
        or envelope.payload_type not in SUBMITTED
        or admission.index >= seal.first_index
        or list(signed.signatures) != [admission.submitter.key.id]
    ):
        raise InvalidProofError(f"The records do not name the submitter of entry {index}.", "wrong-submitter")
    submitter = admission.submitter
    for claim in claims:
        if claim.ledger not in (None, origin):
            raise InvalidProofError(f"Entry {index} has an event for another ledger.", "wrong-ledger")
        for value, patterns in ((claim.source, submitter.sources), (claim.type, submitter.types)):
            if not any(matches(pattern, value) for pattern in patterns):
                raise InvalidProofError(f"{submitter.name} may not record {shown(value)}.", "not-permitted")
    signed.check_signature(submitter.key)
