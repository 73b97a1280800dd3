"""Policy updates: section 9."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from .._errors import InvalidProofError, MalformedError, UndecidedError
from .certificate import verify_certificate
from .encoding import check_size, reading, shown
from .envelope import parse_envelope
from .notes import TlogProof, parse_tlog_proof
from .payloads import Change, Validator, read_change
from .policy import ED25519, ED25519_GROUP, HYBRID_GROUP, ML_DSA, Group, NoteKey, Policy, bad_policy, note_key
from .tree import check_inclusion

UPDATES_BYTES_MAX = 33_554_432
_UPDATES_MAX = 1_000


@dataclass(frozen=True)
class Update:
    leaf: bytes
    change: Change
    proof: TlogProof
    #: Its part of a file of updates.
    encoded: bytes


def _parse_update(leaf: bytes, proof: bytes) -> Update:
    encoded = b"".join(len(part).to_bytes(4, "big") + part for part in (leaf, proof))
    return Update(leaf, read_change(parse_envelope(leaf)), parse_tlog_proof(proof), encoded)


def parse_updates(data: bytes) -> list[Update]:
    check_size(len(data), UPDATES_BYTES_MAX)
    at = 0

    def take(size: int) -> bytes:
        nonlocal at
        at += size
        if at > len(data):
            raise MalformedError("It is cut off.")
        return data[at - size : at]

    def blob() -> bytes:
        return take(int.from_bytes(take(4), "big"))

    count = int.from_bytes(take(2), "big")
    if count > _UPDATES_MAX:
        raise MalformedError(f"It has more than {_UPDATES_MAX:,} updates.", "too-large")
    updates = [_parse_update(blob(), blob()) for _ in range(count)]
    if at < len(data):
        raise MalformedError("Other bytes follow its last update.")
    return updates


def update_files(updates: Iterable[Update]) -> Iterator[bytes]:
    """The content of as many files as the updates need."""
    parts: list[bytes] = []
    size = 2
    for update in updates:
        if len(parts) == _UPDATES_MAX or size + len(update.encoded) > UPDATES_BYTES_MAX:
            yield len(parts).to_bytes(2, "big") + b"".join(parts)
            parts, size = [], 2
        parts.append(update.encoded)
        size += len(update.encoded)
    if parts:
        yield len(parts).to_bytes(2, "big") + b"".join(parts)


def due(policy: Policy, updates: Iterable[Update], size: int) -> list[Update]:
    """The updates that `follow` verifies and applies."""
    validators = policy.validators()
    earlier = (update for update in updates if update.proof.note.checkpoint.tree.size < size)
    return [update for update in earlier if validators and update.change.sequence > validators[1]]


def follow(policy: Policy, updates: Iterable[Update], size: int) -> Policy:
    """Returns the policy that certifies a tree of this size."""
    validators = policy.validators()
    if validators is None:
        return policy
    group, sequence = validators
    previous_size = 0
    for update in due(policy, updates, size):
        change, proof = update.change, update.proof
        checkpoint = proof.note.checkpoint
        sequence += 1
        if change.sequence != sequence:
            message = f"The policy needs change {sequence} next, but the proof has change {change.sequence}."
            raise UndecidedError(f"{message} Get a proof for this policy.", "stale-change")
        verify_certificate(policy, proof.note, HYBRID_GROUP if HYBRID_GROUP in policy.groups else group)
        if change.ledger != checkpoint.origin:
            raise InvalidProofError(f"Change {sequence} is that of another ledger.", "wrong-ledger")
        if checkpoint.tree.size <= previous_size:
            raise InvalidProofError(f"The tree of change {sequence} is not larger than the one before.", "out-of-range")
        check_inclusion(checkpoint.tree, proof.index, update.leaf, proof.path)
        with reading(f"The policy cannot follow change {sequence}"):
            policy = _apply(policy, group, change)
        group, previous_size = f"validators/{sequence}", checkpoint.tree.size
    return policy


def _apply(old: Policy, group: str, change: Change) -> Policy:
    origin, twins = change.ledger, old.ed25519_witnesses()
    # By the name that the policy's owner gave each validator: its ML-DSA key, and its Ed25519 witness.
    validators: dict[str, tuple[NoteKey, tuple[str, NoteKey] | None]] = {}
    for name in old.groups[group].members:
        key = old.witnesses.get(name)
        log = old.logs.get(key.data) if key else None
        if not key or not log or log.name != origin or not key.name.startswith(f"{origin}/"):
            raise bad_policy(f"{shown(name)} is in the validators' group, but lacks a validator's lines.")
        validators[name] = key, (twins[name], old.witnesses[twins[name]]) if name in twins else None
    replaced_logs = {key.data for key, _ in validators.values()}
    replaced_witnesses = {*validators, *(twins[name] for name in validators if name in twins)}

    key_name = f"{origin}/{change.name}"
    label = next((name for name, (key, _) in validators.items() if key.name == key_name), change.name)
    lines = [(name, key, twin) for name, (key, twin) in validators.items() if key.name != key_name]
    if isinstance(change.put, Validator):
        classical = change.put.ed25519_key
        twin = (f"{label}/ed25519", note_key(f"{key_name}/ed25519", ED25519, classical.data)) if classical else None
        lines.append((label, note_key(key_name, ML_DSA, change.put.cosigner_key.data), twin))

    new = Policy()
    for name, key, twin in lines:
        new.add_log(note_key(origin, ML_DSA, key.data))
        new.add_witness(name, key)
        if twin:
            new.add_witness(*twin)
    for key in old.logs.values():
        if key.data not in replaced_logs:
            new.add_log(key)
    for name, key in old.witnesses.items():
        if name not in replaced_witnesses:
            new.add_witness(name, key)
    _add_groups(old, new, group, change, {name: twin and twin[0] for name, _, twin in lines})
    return new


def _add_groups(old: Policy, new: Policy, group: str, change: Change, validators: dict[str, str | None]) -> None:
    """`validators` has the name of each validator's Ed25519 witness, if there is one."""
    renamed = f"validators/{change.sequence}"
    classical = [twin for twin in validators.values() if twin]
    was_hybrid, is_hybrid = HYBRID_GROUP in old.groups, len(classical) == len(validators)
    if was_hybrid and not is_hybrid:
        raise bad_policy("It is hybrid, and a validator would have no Ed25519 key.")
    successor = {group: HYBRID_GROUP if is_hybrid and not was_hybrid else renamed}
    for name, other in old.groups.items():
        if name == group:
            new.add_group(renamed, Group(change.cosigners, list(validators)))
            if is_hybrid:
                new.add_group(ED25519_GROUP, Group(change.cosigners, classical))
                new.add_group(HYBRID_GROUP, Group(2, [renamed, ED25519_GROUP]))
        elif not (was_hybrid and name in (ED25519_GROUP, HYBRID_GROUP)):
            new.add_group(name, Group(other.threshold, [successor.get(member, member) for member in other.members]))
    new.set_quorum(successor.get(old.quorum, old.quorum))
