"""Reads bundles and proof sets (section 9) into one form."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import Any

from .._errors import InvalidProofError, MalformedError
from .claims import SUBMITTED
from .container import ENTRY, LIMITS, PATH, RECORDS, SET
from .encoding import array, hex_hash, members, parse_canonical, reading, string, whole
from .envelope import Envelope, parse_envelope, read_envelope
from .groups import read_event_path, read_group_record
from .notes import Note, parse_note, parse_tlog_proof
from .payloads import SEAL, read_genesis, read_seal
from .records import Admission, Records, read_admission
from .tree import check_inclusion, partial_root, read_path

_LEAVES_MAX = 10_000


@dataclass(frozen=True)
class ClaimedEntry:
    index: int
    envelope: Envelope
    records: Records | None


@dataclass(frozen=True)
class ClaimedEntries:
    """What a proof says. It is well-formed, but not verified."""

    note: Note
    entries: list[ClaimedEntry]
    #: Raises InvalidProofError unless all entries and records are leaves of the note's tree.
    check_inclusion: Callable[[], None]
    #: All leaves of a set, also those that no entry needs.
    leaves: Sequence[Envelope] = ()


def read_entries(files: Mapping[str, bytes]) -> ClaimedEntries:
    if SET in files:
        if ENTRY in files or PATH in files:
            raise MalformedError(f"The proof has both {SET} and the files of a single entry.")
        with reading(SET):
            return _read_set(files[SET])
    for name in (ENTRY, PATH):
        if name not in files:
            raise MalformedError(f"The proof has neither {SET} nor {name}.")
    return _read_bundle(files)


def _read_bundle(files: Mapping[str, bytes]) -> ClaimedEntries:
    with reading(ENTRY):
        envelope = parse_envelope(files[ENTRY])
    with reading(PATH):
        proof = parse_tlog_proof(files[PATH])
    placed = {"entry": (proof.index, envelope, proof.path)}
    records = None
    if RECORDS in files:
        with reading(RECORDS):
            found = parse_canonical(files[RECORDS], LIMITS[RECORDS])
            for name, item in members(found, "It", "genesis seal", "group submitter").items():
                members(item, f'"{name}"', "eventPath index leaf path" if name == "group" else "index leaf path")
                placed[name] = whole(item["index"], '"index"'), read_envelope(item["leaf"]), read_path(item["path"])
            admission = read_admission(*placed["submitter"][:2]) if "submitter" in placed else None
            if "submitter" in placed and admission is None:
                raise MalformedError('"submitter" is not the record of a submitter.')
            (genesis_index, genesis, _), (seal_index, seal, _) = placed["genesis"], placed["seal"]
            group = None
            if "group" in placed:
                group = read_group_record(*placed["group"][:2], read_event_path(found["group"]["eventPath"]))
            records = Records(genesis_index, read_genesis(genesis), seal_index, read_seal(seal), admission, group)

    def check() -> None:
        for index, leaf, path in placed.values():
            check_inclusion(proof.note.checkpoint.tree, index, leaf.leaf, path)

    return ClaimedEntries(proof.note, [ClaimedEntry(proof.index, envelope, records)], check)


def _read_set(data: bytes) -> ClaimedEntries:
    found = members(parse_canonical(data, LIMITS[SET]), "A proof set", "certificate entries leaves subtrees")
    note = parse_note(string(found["certificate"], '"certificate"'))
    tree = note.checkpoint.tree
    items = array(found["leaves"], '"leaves"', 1, _LEAVES_MAX)
    listed = [members(item, "A leaf", "index leaf", "eventPath") for item in items]
    indexes = _ascending((item["index"] for item in listed), '"leaves"', tree.size)
    leaves = {index: read_envelope(item["leaf"]) for index, item in zip(indexes, listed)}
    event_paths = {item["index"]: read_event_path(item["eventPath"]) for item in listed if "eventPath" in item}
    if event_paths.keys() != {index for index, leaf in leaves.items() if leaf.place}:
        raise MalformedError('Each event leaf must have an "eventPath", and no other leaf.')
    entries = _ascending(array(found["entries"], '"entries"', 1, _LEAVES_MAX), '"entries"', tree.size)
    subtrees = iter(array(found["subtrees"], '"subtrees"', 0, 53 * _LEAVES_MAX))

    def subtree(start: int, end: int) -> bytes:
        item = members(next(subtrees, None), f"The subtree of the leaves {start} to {end - 1}", "end hash start")
        if (whole(item["start"], '"start"'), whole(item["end"], '"end"')) != (start, end):
            raise MalformedError(f"The next subtree must be that of the leaves {start} to {end - 1}.")
        return hex_hash(item["hash"], '"hash"')

    root = partial_root(tree.size, {index: envelope.leaf for index, envelope in leaves.items()}, subtree)
    if list(subtrees):
        raise MalformedError("It has a subtree that no path needs.")

    def check() -> None:
        if root != tree.root:
            raise InvalidProofError("The leaves and subtrees do not lead to the root of the tree.", "bad-inclusion")

    return ClaimedEntries(note, _with_records(entries, leaves, event_paths), check, list(leaves.values()))


def _ascending(values: Iterable[Any], what: str, size: int) -> list[int]:
    indexes = [whole(value, f"An index of {what}", 0, size - 1) for value in values]
    if any(first >= second for first, second in pairwise(indexes)):
        raise MalformedError(f"{what} must be in ascending order, with each index once.")
    return indexes


def _with_records(
    entries: list[int], leaves: dict[int, Envelope], event_paths: dict[int, list[bytes]]
) -> list[ClaimedEntry]:
    for index in (0, *entries):
        if index not in leaves:
            raise MalformedError(f"It lacks leaf {index}.")
    genesis = read_genesis(leaves[0])
    seals = [(index, read_seal(leaf)) for index, leaf in leaves.items() if leaf.payload_type == SEAL]
    admissions: dict[str, list[Admission]] = {}
    for index, leaf in leaves.items():
        if admission := read_admission(index, leaf):
            admissions.setdefault(admission.submitter.key.id, []).append(admission)

    def claimed(index: int) -> ClaimedEntry:
        envelope, admission, group = leaves[index], None, None
        position = bisect_left(seals, index, key=lambda seal: seal[0])
        if position == len(seals):
            raise MalformedError(f"It lacks the seal of entry {index}.")
        seal_index, seal = seals[position]
        if envelope.payload_type in SUBMITTED:
            of_key = admissions.get(next(iter(envelope.signatures)), [])
            earlier = bisect_left(of_key, seal.first_index, key=lambda each: each.index)
            if earlier == 0:
                raise MalformedError(f"It lacks the submitter of entry {index}.")
            admission = of_key[earlier - 1]
        if envelope.place:
            at = envelope.place.signature_index(index)
            if at not in leaves:
                raise MalformedError(f"It lacks the signature leaf of entry {index}.")
            group = read_group_record(at, leaves[at], event_paths[index])
        return ClaimedEntry(index, envelope, Records(0, genesis, seal_index, seal, admission, group))

    return [claimed(index) for index in entries]
