"""The steps of a verification, in the order of section 9."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from .._errors import InvalidProofError, MalformedError, UndecidedError
from .anchors import check_anchored, parse_anchors
from .certificate import DAY_MS, Certificate, after_now, verify_certificate
from .complete import parse_complete, verify_complete
from .container import ANCHORS, COMPLETE, SET, UPDATES
from .encoding import moment, reading
from .entries import ClaimedEntry, read_entries
from .keys import PublicKey
from .notes import Checkpoint
from .payloads import EPOCH, RULES, claims_of, events_of, needs_upgrade
from .policy import Policy
from .proof_warnings import stamp_warnings
from .records import check_records
from .results import Verified, VerifiedEntry
from .updates import Update, due, follow, parse_updates


def verify_files(
    files: Mapping[str, bytes], trusted: Policy | Checkpoint, keys: Sequence[PublicKey] | None, now_ms: int
) -> Verified:
    claimed = read_entries(files)
    own = claimed.note.checkpoint
    with reading(COMPLETE):
        if COMPLETE in files and SET not in files:
            raise MalformedError(f"It needs {SET} beside it.")
        complete = parse_complete(files[COMPLETE]) if COMPLETE in files else None

    followed: list[Update] = []
    if isinstance(trusted, Policy):
        followed = due(trusted, _read_updates(files), own.tree.size)
        policy = follow(trusted, followed, own.tree.size)
        certificate, tree = verify_certificate(policy, claimed.note, policy.quorum), own.tree
    else:
        with reading(ANCHORS):
            anchors = parse_anchors(files[ANCHORS]) if ANCHORS in files else []
        check_anchored(own, trusted, anchors)
        certificate, tree = None, trusted.tree
    claimed.check_inclusion()

    entries = []
    for entry in claimed.entries:
        _check_content(own.origin, entry, followed)
        if (entry.records.seal_index if entry.records else entry.index) >= tree.size:
            message = f"Entry {entry.index} is newer than the saved checkpoint. Use a later checkpoint."
            raise UndecidedError(message, "not-covered")
        entries.append(_describe(entry, certificate, now_ms))
        if keys is not None and not (complete and entry.envelope.payload_type == EPOCH):
            _check_keys(entry, keys)
    completeness, warnings = verify_complete(complete, own.origin, claimed) if complete else (None, [])
    # The cosignatures that count for the newest entry count for all.
    as_of = entries[-1].recorded_by
    return Verified(
        own.origin, tree.size, tree.root.hex(), entries, completeness, as_of, warnings + stamp_warnings(files)
    )


def _read_updates(files: Mapping[str, bytes]) -> Iterator[Update]:
    for name in UPDATES[: sum(name in files for name in UPDATES)]:
        if name not in files:
            raise MalformedError(f"The proof lacks {name}, but has later policy updates.")
        with reading(name):
            updates = parse_updates(files[name])
        yield from updates


def _check_content(origin: str, entry: ClaimedEntry, followed: Sequence[Update]) -> None:
    try:
        claims = claims_of(entry.envelope)
    except MalformedError as error:
        founded = entry.records.genesis.rules if entry.records and entry.records.genesis_index == 0 else 1
        if founded > RULES or any(update.change.rules > RULES for update in followed):
            raise needs_upgrade(entry.envelope) from None
        # The file is intact, because its hash is in the tree. So the tree is not that of a valid ledger.
        raise InvalidProofError(f"The payload of entry {entry.index} is invalid. {error}", "bad-entry") from None
    if entry.records:
        check_records(origin, entry.index, entry.envelope, claims, entry.records)


def _describe(entry: ClaimedEntry, certificate: Certificate | None, now_ms: int) -> VerifiedEntry:
    """Also judges the times, which depend on the entry's seal."""
    records, envelope = entry.records, entry.envelope
    recorded_by, cosigners, misdated = None, [], []
    if certificate:
        if records and records.seal.time_ms > now_ms + DAY_MS:
            raise after_now(f"The seal of entry {entry.index}")
        earliest = (records.seal.time_ms - 3 * records.genesis.clock_skew_ms) // 1000 if records else 0
        timely = certificate.with_possible_times(earliest, now_ms)
        recorded_by, cosigners = moment(timely.recorded_by() * 1000), list(timely.cosigners)
        misdated = [name for name in certificate.cosigners if name not in timely.cosigners]
    submitter = records.admission.submitter if records and records.admission else None
    return VerifiedEntry(
        index=entry.index,
        id=envelope.id,
        payload_type=envelope.payload_type,
        payload=envelope.payload,
        events=events_of(envelope),
        recorded_at=moment(records.seal.time_ms) if records else None,
        recorded_by=recorded_by,
        cosigners=cosigners,
        misdated=misdated,
        submitter=submitter.name if submitter else None,
        team=submitter.team if submitter else None,
    )


def _check_keys(entry: ClaimedEntry, keys: Sequence[PublicKey]) -> None:
    signed = entry.records.group.envelope if entry.records and entry.records.group else entry.envelope
    if signed.place:
        message = f"The signature of entry {entry.index} is in the records, which the proof lacks."
        raise UndecidedError(message, "unknown-key")
    signers = [key for key in keys if key.id in signed.signatures]
    if not signers:
        raise UndecidedError(f"None of the given keys has signed entry {entry.index}.", "unknown-key")
    for key in signers:
        signed.check_signature(key)
