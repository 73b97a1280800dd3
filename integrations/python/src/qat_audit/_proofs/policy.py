"""Trust policies: section 8."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field

from .._errors import MalformedError
from .encoding import WHOLE_MAX, check_size, decimal, edited_text, from_base64, shown
from .keys import KEY_BYTES, PublicKey
from .notes import KEY_NAME
from .tree import sha256

POLICY_BYTES_MAX = 524_288
ML_DSA, ED25519 = 0x06, 0x04
ED25519_GROUP = "validators/ed25519"
HYBRID_GROUP = "validators/both"


@dataclass(frozen=True)
class NoteKey:
    name: str
    type: int
    data: bytes
    id: bytes

    @property
    def public_key(self) -> PublicKey:
        return PublicKey("ML-DSA-44" if self.type == ML_DSA else "Ed25519", self.data)


def note_key(name: str, key_type: int, data: bytes) -> NoteKey:
    return NoteKey(name, key_type, data, sha256(name.encode() + b"\n" + bytes([key_type]) + data)[:4])


@dataclass(frozen=True)
class Group:
    threshold: int
    members: list[str]


@dataclass
class Policy:
    """Its `add` and `set` methods enforce the format's rules, both for a file and for the result of an update."""

    logs: dict[bytes, NoteKey] = field(default_factory=dict)
    witnesses: dict[str, NoteKey] = field(default_factory=dict)
    #: Each group comes after its members.
    groups: dict[str, Group] = field(default_factory=dict)
    quorum: str = ""
    _witness_keys: set[bytes] = field(default_factory=set)
    _members: set[str] = field(default_factory=set)

    def add_log(self, key: NoteKey) -> None:
        if key.data in self.logs:
            raise bad_policy("Two log lines have the same public key.")
        self.logs[key.data] = key

    def add_witness(self, name: str, key: NoteKey) -> None:
        self._check_new(name)
        if key.data in self._witness_keys:
            raise bad_policy("Two witness lines have the same public key.")
        self._witness_keys.add(key.data)
        self.witnesses[name] = key

    def add_group(self, name: str, group: Group) -> None:
        self._check_new(name)
        if not 1 <= group.threshold <= len(group.members):
            raise bad_policy(f"The threshold of {shown(name)} is not between 1 and the number of its members.")
        for member in group.members:
            self._check_defined(member)
            if member in self._members:
                raise bad_policy(f"{shown(member)} is a member twice.")
            self._members.add(member)
        self.groups[name] = group

    def set_quorum(self, name: str) -> None:
        if self.quorum:
            raise bad_policy("It has two quorum lines.")
        if name != "none":
            self._check_defined(name)
        self.quorum = name

    def _check_new(self, name: str) -> None:
        if name == "none" or name in self.witnesses or name in self.groups:
            raise bad_policy(f"The name {shown(name)} is already defined.")

    def _check_defined(self, name: str) -> None:
        if name not in self.witnesses and name not in self.groups:
            raise bad_policy(f"The name {shown(name)} is used before it is defined.")

    def validators(self) -> tuple[str, int] | None:
        """The name of the validators' group and the policy's sequence, if it has exactly one such group."""
        groups = (re.fullmatch("validators(?:/([1-9][0-9]{0,15}))?", name) for name in self.groups)
        found = [(group[0], int(group[1] or 0)) for group in groups if group and int(group[1] or 0) <= WHOLE_MAX]
        return found[0] if len(found) == 1 else None

    def ed25519_witnesses(self) -> dict[str, str]:
        """For each ML-DSA witness that has one, the name of its Ed25519 witness."""
        by_key_name = {key.name: name for name, key in self.witnesses.items() if key.type == ED25519}
        return {
            name: by_key_name[f"{key.name}/ed25519"]
            for name, key in self.witnesses.items()
            if key.type == ML_DSA and f"{key.name}/ed25519" in by_key_name
        }

    def is_met(self, quorum: str, cosigners: Iterable[str], ed25519_cosigners: Collection[str]) -> bool:
        met = {"none", *cosigners}
        classical = self.groups.get(ED25519_GROUP)
        has_ed25519 = classical is not None and classical.threshold <= sum(
            member in met or member in ed25519_cosigners for member in classical.members
        )
        for name, group in self.groups.items():
            others = [member in met for member in group.members if member != ED25519_GROUP]
            if len(others) < len(group.members):
                is_met = has_ed25519 and bool(others) and all(others)
            else:
                is_met = sum(others) >= group.threshold
            if is_met:
                met.add(name)
        return quorum in met

    def within_quorum(self) -> set[str]:
        """The names that can count towards the quorum."""
        names = {self.quorum}
        for name, group in reversed(self.groups.items()):
            if name in names:
                names.update(group.members)
        return names


def bad_policy(message: str) -> MalformedError:
    return MalformedError(message, "bad-policy")


def parse_policy(data: bytes) -> Policy:
    check_size(len(data), POLICY_BYTES_MAX)
    text = edited_text(data)
    if re.search("[\x00-\x08\x0b-\x1f\x7f]", text):
        raise bad_policy("It has a control character.")
    policy = Policy()
    for number, line in enumerate(text.split("\n"), 1):
        fields = re.findall("[^ \t]+", line)
        match fields:
            case ["log", key] | ["log", key, _]:
                policy.add_log(_parse_key(key))
            case ["witness", name, key] | ["witness", name, key, _]:
                policy.add_witness(name, _parse_key(key))
            case ["group", name, count, *names]:
                threshold = len(names) if count == "all" else 1 if count == "any" else decimal(count, "A threshold")
                policy.add_group(name, Group(threshold, names))
            case ["quorum", name]:
                policy.set_quorum(name)
            case [first, *_] if not first.startswith("#"):
                raise bad_policy(f"Line {number} is not a valid log, witness, group or quorum line.")
    if not policy.quorum:
        raise bad_policy("It has no quorum line, and may be cut off.")
    longer_names = (name for name in (*policy.witnesses, *policy.groups) if name != policy.quorum)
    if fields[:1] == ["quorum"] and any(name.startswith(policy.quorum) for name in longer_names):
        raise bad_policy("It does not end with a newline, and may be cut off within the name of its quorum.")
    return policy


def _parse_key(spelling: str) -> NoteKey:
    found = re.fullmatch(f"({KEY_NAME})[+]([0-9a-f]{{8}})[+](.+)", spelling)
    data = from_base64(found[3], "A verifier key") if found else b""
    if not found or len(data) < 2:
        raise bad_policy("A verifier key must have the form NAME+ID+KEY.")
    key = NoteKey(found[1], data[0], data[1:], bytes.fromhex(found[2]))
    # Other types have their own rules for ids.
    if key.type == ML_DSA and (len(key.data) != KEY_BYTES["ML-DSA-44"] or key != note_key(key.name, ML_DSA, key.data)):
        raise bad_policy(f"The key of {shown(key.name)} is not an ML-DSA-44 key, or does not match its id.")
    return key
