"""Proofs of completeness: section 17."""

from __future__ import annotations

import struct
from bisect import bisect_left
from collections import Counter
from dataclasses import dataclass
from itertools import pairwise
from typing import Any

from .._errors import InvalidProofError, MalformedError
from .container import COMPLETE, LIMITS
from .encoding import WHOLE_MAX, array, from_base64, instant, members, moment, parse_canonical, whole
from .entries import ClaimedEntries, ClaimedEntry
from .near_misses import near_misses
from .payloads import EPOCH, Epoch, claims_of, read_epoch, read_epoch_leaf
from .proof_warnings import index_warnings, question_warnings
from .questions import HAS_NAMES_KEY, Lookup, Question, keys_of, lookups_of, read_question
from .results import Completeness, ProofWarning
from .tree import partial_root, sha256

_POSTING = struct.Struct(">IIH")


@dataclass(frozen=True)
class _Row:
    at: int
    key: bytes
    digest: bytes
    postings: bytes | None


@dataclass(frozen=True)
class _GivenEpoch:
    record: Epoch
    rows: list[_Row]
    hashes: bytes


@dataclass(frozen=True)
class CompletenessProof:
    questions: list[Question]
    from_ms: int
    to_ms: int
    epochs: list[_GivenEpoch]


def parse_complete(data: bytes) -> CompletenessProof:
    found = members(parse_canonical(data, LIMITS[COMPLETE]), "It", "epochs from questions to")
    from_ms, to_ms = instant(found["from"], '"from"'), instant(found["to"], '"to"')
    if from_ms >= to_ms:
        raise MalformedError('"from" must be earlier than "to".')
    questions = [read_question(item) for item in array(found["questions"], '"questions"', 1, 256)]
    epochs = [_read_given_epoch(item) for item in array(found["epochs"], '"epochs"', 1, WHOLE_MAX)]
    return CompletenessProof(questions, from_ms, to_ms, epochs)


def _read_given_epoch(value: Any) -> _GivenEpoch:
    found = members(value, "An epoch", "hashes record rows")
    hashes = from_base64(found["hashes"], '"hashes"')
    if len(hashes) % 32:
        raise MalformedError('"hashes" must consist of whole hashes.')
    rows = [_read_row(item) for item in array(found["rows"], '"rows"', 0, WHOLE_MAX)]
    return _GivenEpoch(read_epoch(found["record"]), rows, hashes)


def _read_row(value: Any) -> _Row:
    has_postings = isinstance(value, dict) and "postings" in value
    found = members(value, "A row", "at key postings" if has_postings else "at digest key")
    at, key = whole(found["at"], '"at"'), from_base64(found["key"], '"key"')
    if not 1 <= len(key) <= 2_050:
        raise MalformedError("The key of a row must have 1 to 2,050 bytes.")
    if not has_postings:
        return _Row(at, key, from_base64(found["digest"], '"digest"', 32), None)
    postings = from_base64(found["postings"], '"postings"')
    if not postings or len(postings) % _POSTING.size:
        raise MalformedError("A row must have one or more whole postings.")
    return _Row(at, key, sha256(postings), postings)


def incomplete(why: str) -> InvalidProofError:
    return InvalidProofError(f"The proof does not show completeness: {why}.", "incomplete")


def verify_complete(
    proof: CompletenessProof, origin: str, claimed: ClaimedEntries
) -> tuple[Completeness, list[ProofWarning]]:
    """Steps 2 to 7. `claimed` is the verified proof set."""
    entries = claimed.entries
    _check_epochs(proof, origin, entries)
    fixed_ms = next(
        entry.records.seal.time_ms for entry in entries if entry.records and entry.envelope.payload_type == EPOCH
    )
    if fixed_ms < proof.to_ms:
        raise incomplete("its epoch leaf was recorded before the end of the period")
    questions = [lookups_of(question) for question in proof.questions]
    counts: dict[Lookup, Counter[int]] = {lookup: Counter() for lookups in questions for lookup in lookups}
    times: dict[int, set[int]] = {}
    needs_names = any("subjectName" in question for question in proof.questions)
    for epoch in proof.epochs:
        _check_root(epoch)
        if needs_names and all(row.key != HAS_NAMES_KEY for row in epoch.rows):
            raise incomplete("an epoch does not show that its index has the names of subjects")
        record = epoch.record
        for lookup, row in _accepted_rows(epoch, list(counts)):
            for offset, delay_ms, count in _POSTING.iter_unpack(row.postings or b""):
                index, time_ms = record.first + offset, record.opened_ms + delay_ms
                if proof.from_ms <= time_ms < proof.to_ms:
                    counts[lookup][index] += count
                    times.setdefault(index, set()).add(time_ms)
    answers = [set.intersection(*(set(counts[lookup]) for lookup in lookups)) for lookups in questions]
    listed = set().union(*answers)

    shown = [entry for entry in entries if entry.envelope.payload_type != EPOCH]
    for entry in shown:
        index, records = entry.index, entry.records
        if index not in listed or records is None or times[index] != {records.seal.time_ms}:
            raise incomplete(f"entry {index} is not in the list, or is listed with another time")
        submitter = records.admission.submitter.name if records.admission else None
        keys = keys_of(entry.envelope.payload_type, claims_of(entry.envelope), submitter)
        for lookup in {each for lookups, found in zip(questions, answers) if index in found for each in lookups}:
            if counts[lookup][index] != sum(count for key, count in keys.items() if lookup.accepts(key)):
                raise incomplete(f"entry {index} differs from what its postings say")
    first = proof.epochs[0].record
    is_before_genesis = first.before_ms is None and proof.to_ms <= first.opened_ms
    warnings = dict.fromkeys(question_warnings(proof.questions, answers, is_before_genesis, claimed.leaves))
    completeness = Completeness(
        questions=proof.questions,
        period=(moment(proof.from_ms), moment(proof.to_ms)),
        listed=sorted(listed),
        not_shown=sorted(listed - {entry.index for entry in shown}),
    )
    unopened = {row.key for epoch in proof.epochs for row in epoch.rows if row.postings is None}
    return completeness, [*warnings, *near_misses(proof.questions, unopened), *index_warnings(proof.to_ms, fixed_ms)]


def _check_epochs(proof: CompletenessProof, origin: str, entries: list[ClaimedEntry]) -> None:
    records = [epoch.record for epoch in proof.epochs]
    signed = [read_epoch_leaf(entry.envelope) for entry in entries if entry.envelope.payload_type == EPOCH]
    if signed != [(origin, records[-1])]:
        raise incomplete("it needs exactly one epoch leaf, which is that of its last epoch")
    if any(earlier.hash != later.previous for earlier, later in pairwise(records)):
        raise incomplete("its epochs are not a chain")
    before_ms = records[0].before_ms
    if (before_ms is not None and before_ms >= proof.from_ms) or records[-1].after_ms < proof.to_ms:
        raise incomplete("its epochs do not cover the period")


def _check_root(epoch: _GivenEpoch) -> None:
    rows, record = epoch.rows, epoch.record
    if any(a.at >= b.at or a.key >= b.key for a, b in pairwise(rows)) or (rows and rows[-1].at >= record.rows):
        raise incomplete("the rows of an epoch are out of order")
    used = 0

    def next_hash(_start: int, _end: int) -> bytes:
        nonlocal used
        used += 32
        if used > len(epoch.hashes):
            raise incomplete("an epoch lacks a hash")
        return epoch.hashes[used - 32 : used]

    root = partial_root(record.rows, {row.at: row.key + row.digest for row in rows}, next_hash)
    if root != record.root or used != len(epoch.hashes):
        raise incomplete("the rows and hashes of an epoch do not lead to its root")


def _accepted_rows(epoch: _GivenEpoch, lookups: list[Lookup]) -> list[tuple[Lookup, _Row]]:
    rows, keys = epoch.rows, [row.key for row in epoch.rows]
    accepted: list[tuple[Lookup, _Row]] = []
    for lookup in lookups:
        start = end = bisect_left(keys, lookup.prefix)
        while end < len(keys) and keys[end].startswith(lookup.prefix):
            end += 1
        left = rows[start - 1].at if start > 0 else -1
        right = rows[end].at if end < len(rows) else epoch.record.rows
        if right - left - 1 != end - start:
            raise incomplete("it leaves out rows that may answer a question")
        accepted += ((lookup, row) for row in rows[start:end] if lookup.accepts(row.key))
    if {row.at for _, row in accepted} != {row.at for row in rows if row.postings is not None}:
        raise incomplete("exactly the rows that answer a question must have their postings")
    return accepted
