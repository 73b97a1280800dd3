"""The payloads of the ledger's own leaves: sections 5, 7 and 16."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any

from .._errors import MalformedError, UndecidedError
from .claims import BATCH, EVENT, SUBMITTED, Claim, read_claims
from .decisions import read_decision
from .encoding import (
    array,
    canonical,
    hex_hash,
    instant,
    mapping,
    matching,
    members,
    parse_canonical,
    parse_json,
    text,
    whole,
)
from .envelope import GROUP_EVENTS_MAX, LEAF_BYTES_MAX, Envelope
from .keys import PublicKey, read_ed25519_jwk, read_record_key
from .notes import KEY_NAME
from .tree import Tree, sha256

GENESIS, MEMBER, SEAL, CHANGE, DECISION, EPOCH, GROUP = (
    f"application/vnd.quantum-audit-trail.{kind}+json"
    for kind in ("genesis", "member", "seal", "change", "decision", "epoch", "group")
)
_NEVER_LEAVES = [
    f"application/vnd.quantum-audit-trail.{kind}+json" for kind in ("status", "vote", "acknowledgement", "audit")
]
#: The latest protocol version that this package implements.
RULES = 3
EPOCH_TYPE, EPOCH_SOURCE = "dev.quantum-audit-trail.epoch.v1", "/epochs"
_NAME = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
_RESERVED_NAMES = ("genesis", "validators", "all", "any", "group", "log", "none", "quorum", "witness")


@dataclass(frozen=True)
class Genesis:
    ledger: str
    clock_skew_ms: int
    #: The protocol version under which the ledger started.
    rules: int


@dataclass(frozen=True)
class Seal:
    ledger: str
    first_index: int
    count: int
    time_ms: int


@dataclass(frozen=True)
class Member:
    name: str
    team: str


@dataclass(frozen=True)
class Validator(Member):
    cosigner_key: PublicKey
    ed25519_key: PublicKey | None


@dataclass(frozen=True)
class Submitter(Member):
    key: PublicKey
    sources: list[str]
    types: list[str]


@dataclass(frozen=True)
class Change:
    ledger: str
    sequence: int
    cosigners: int
    name: str
    #: None if the member of that name leaves.
    put: Member | None
    #: The protocol version that it activates, or 0.
    rules: int


@dataclass(frozen=True)
class Epoch:
    hash: bytes
    previous: bytes
    root: bytes
    rows: int
    first: int
    before_ms: int | None
    opened_ms: int
    after_ms: int


def needs_upgrade(envelope: Envelope) -> UndecidedError:
    message = f"This release cannot read entry {envelope.id}: it supports protocol versions up to {RULES}."
    return UndecidedError(f"{message} Upgrade qat-audit.", "unknown-rules")


def claims_of(envelope: Envelope) -> list[Claim]:
    """Checks the payload of any leaf. Only entries and decisions have claims."""
    kind = envelope.payload_type
    if kind in SUBMITTED:
        return read_claims(kind, parse_json(envelope.payload, LEAF_BYTES_MAX))
    if kind == DECISION:
        return [read_decision(parse_json(envelope.payload, LEAF_BYTES_MAX))]
    readers = {
        GENESIS: read_genesis,
        MEMBER: read_member,
        SEAL: read_seal,
        CHANGE: read_change,
        EPOCH: read_epoch_leaf,
        GROUP: read_group,
    }
    if kind in _NEVER_LEAVES:
        raise MalformedError(f"No leaf has the payload type {kind}.")
    if kind not in readers:
        raise needs_upgrade(envelope)
    readers[kind](envelope)
    return []


def events_of(envelope: Envelope) -> list[dict[str, Any]]:
    """The CloudEvents in a leaf whose payload has been checked."""
    content = parse_json(envelope.payload, LEAF_BYTES_MAX)
    if envelope.payload_type == BATCH:
        return list(content)
    return [content] if envelope.payload_type in (EVENT, DECISION, EPOCH) else []


def _content(envelope: Envelope, payload_type: str) -> Any:
    if envelope.payload_type != payload_type:
        raise MalformedError(f"A leaf has the type {envelope.payload_type} instead of {payload_type}.")
    return parse_canonical(envelope.payload, LEAF_BYTES_MAX)


def _origin(value: Any) -> str:
    return matching(text(value, '"ledger"', 191), '"ledger"', KEY_NAME, 'a name without white space and "+"')


def is_member_name(name: str) -> bool:
    return re.fullmatch(_NAME, name) is not None and name not in _RESERVED_NAMES


def _name(value: Any) -> str:
    name = matching(value, "A member's name", _NAME, "a lower-case DNS label")
    if name in _RESERVED_NAMES:
        raise MalformedError(f"No member may have the name {name}.")
    return name


def read_genesis(envelope: Envelope) -> Genesis:
    found = members(_content(envelope, GENESIS), "Genesis", "adminQuorum cosigners ledger limits members time")
    whole(found["adminQuorum"], '"adminQuorum"', 1, 8)
    whole(found["cosigners"], '"cosigners"')
    instant(found["time"], '"time"')
    for member in array(found["members"], '"members"', 1, 4_096):
        hex_hash(member, "The hash of a member record")
    limits = members(found["limits"], '"limits"', "blockBytes blockEntries clockSkewMs")
    excess = whole(limits["blockBytes"], '"blockBytes"', 131_074, 4_194_304) - 2_097_152
    whole(limits["blockEntries"], '"blockEntries"', 1, 4_096)
    clock_skew_ms = whole(limits["clockSkewMs"], '"clockSkewMs"', 1, 86_400_000)
    return Genesis(_origin(found["ledger"]), clock_skew_ms, excess if 2 <= excess <= 255 else 1)


def read_seal(envelope: Envelope) -> Seal:
    names = "count entriesRoot firstIndex height ledger previous proposer term time"
    found = members(_content(envelope, SEAL), "A seal", names)
    for name in ("count", "firstIndex", "height", "term"):
        whole(found[name], f'"{name}"')
    for name in ("entriesRoot", "previous"):
        hex_hash(found[name], f'"{name}"')
    text(found["proposer"], '"proposer"', 63)
    ledger = text(found["ledger"], '"ledger"', 191)
    return Seal(ledger, found["firstIndex"], found["count"], instant(found["time"], '"time"'))


def read_group(envelope: Envelope) -> tuple[str, Tree]:
    """Returns the ledger of a signature leaf, and the tree of the events that it covers."""
    found = members(_content(envelope, GROUP), "The statement of a group", "ledger root size")
    size = whole(found["size"], '"size"', 2, GROUP_EVENTS_MAX)
    return text(found["ledger"], '"ledger"', 191), Tree(size, hex_hash(found["root"], '"root"'))


def read_member(envelope: Envelope) -> Member:
    return _member(_content(envelope, MEMBER))


def _member(value: Any) -> Member:
    what = "A member record"
    found = mapping(value, what)
    kind, name, team = found.get("kind"), _name(found.get("name")), text(found.get("team"), '"team"', 128)
    if kind == "admin":
        read_record_key(members(found, what, "key kind name team")["key"], '"key"')
        return Member(name, team)
    if kind == "submitter":
        members(found, what, "key kind name sources team types")
        sources, types = (
            [text(pattern, "A pattern") for pattern in array(found[field], f'"{field}"', 1, 64)]
            for field in ("sources", "types")
        )
        return Submitter(name, team, read_record_key(found["key"], '"key"'), sources, types)
    if kind not in ("validator", "learner"):
        raise MalformedError("A member must be a validator, a learner, an admin or a submitter.")
    members(found, what, "addresses cosignerKey kind name nodeKey peerId team url", "ed25519Key")
    read_record_key(found["nodeKey"], '"nodeKey"', "ML-DSA-65")
    matching(found["peerId"], '"peerId"', "[!-~]{1,128}", "1 to 128 printable ASCII characters")
    for address in array(found["addresses"], '"addresses"', 1, 8):
        matching(address, "An address", "/[!-~]{0,255}", "a multiaddr")
    matching(text(found["url"], '"url"', 256), '"url"', r"https?://\S+", "an http or https URL")
    cosigner_key = read_record_key(found["cosignerKey"], '"cosignerKey"', "ML-DSA-44")
    ed25519_key = read_ed25519_jwk(found["ed25519Key"], '"ed25519Key"') if "ed25519Key" in found else None
    return Validator(name, team, cosigner_key, ed25519_key) if kind == "validator" else Member(name, team)


def read_change(envelope: Envelope) -> Change:
    found = members(_content(envelope, CHANGE), "A change", "adminQuorum cosigners ledger sequence", "put remove rules")
    for name in ("adminQuorum", "cosigners", "sequence", "rules"):
        whole(found.get(name, 0), f'"{name}"')
    if ("put" in found) == ("remove" in found):
        raise MalformedError('A change must have either "put" or "remove".')
    put = _member(found["put"]) if "put" in found else None
    name = put.name if put else _name(found["remove"])
    return Change(_origin(found["ledger"]), found["sequence"], found["cosigners"], name, put, found.get("rules", 0))


def read_epoch(value: Any) -> Epoch:
    found = members(value, "An epoch's record", "after before earlierToday end first number opened previous root rows")
    for name in ("earlierToday", "end", "first", "number", "rows"):
        whole(found[name], f'"{name}"')
    return Epoch(
        hash=sha256(canonical(found)),
        previous=hex_hash(found["previous"], '"previous"'),
        root=hex_hash(found["root"], '"root"'),
        rows=found["rows"],
        first=found["first"],
        before_ms=None if found["before"] is None else instant(found["before"], '"before"'),
        opened_ms=instant(found["opened"], '"opened"'),
        after_ms=instant(found["after"], '"after"'),
    )


def read_epoch_leaf(envelope: Envelope) -> tuple[str, Epoch]:
    """Returns the leaf's ledger and its record."""
    event = mapping(_content(envelope, EPOCH), "The event of an epoch")
    record = event.get("data", {})
    epoch, ledger = read_epoch(record), text(event.get("ledger"), '"ledger"', 191)
    expected = {
        "specversion": "1.0",
        "datacontenttype": "application/json",
        "type": EPOCH_TYPE,
        "source": EPOCH_SOURCE,
        "id": str(record["number"]),
        "subject": f"epoch {record['number']}",
        "time": record["after"],
        "ledger": ledger,
        "data": record,
    }
    if event != expected:
        raise MalformedError("The event of an epoch leaf does not follow from its record.")
    return ledger, epoch
