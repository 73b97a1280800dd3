"""The keys of an epoch's rows, and the lookups that find them: sections 16 and 17."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from typing import Any, TypedDict, cast

from .._errors import MalformedError
from .claims import Claim, matches
from .encoding import members, text
from .payloads import CHANGE, DECISION, MEMBER
from .tree import sha256

_INDEXED_TYPES = (MEMBER, CHANGE, DECISION)
#: The row with this key states that an epoch has the names of all its subjects.
HAS_NAMES_KEY = b"\7"
_NAMES_MAX = 4
#: The patterns for which the kind "deployment" stands.
DEPLOYMENT_TYPES = (
    *(
        pattern
        for word in ("deploy", "deployed", "deployment")
        for pattern in (word, f"{word}.*", f"*.{word}", f"*.{word}.*")
    ),
    "com.azure.devops.*.deployment-completed-event",
    "com.github.deployment_status.created",
    "dev.cdevents.service.upgraded*",
)
KIND_TYPES = {
    "deployment": DEPLOYMENT_TYPES,
    "exception": (
        "exception.granted",
        "exception.withdrawn",
        "gate.emergency",
        "emergency.approved",
        "vex.report",
    ),
}


class Question(TypedDict, total=False):
    """What the entries of a proof of completeness have in common. `source` and `type` are patterns."""

    source: str
    type: str
    #: Only for asking: "deployment", in place of `type`. A proof has one question for each of its types.
    kind: str
    subject: str
    #: The subjects that begin with this and "@". Asking for the subject "NAME@*" means the same.
    subjectName: str
    submitter: str
    payloadType: str


@dataclass(frozen=True)
class Lookup:
    prefix: bytes
    #: For the two texts in a key, in the key's order. Without them, the key must be the prefix.
    patterns: tuple[str, str] | None = None

    def accepts(self, key: bytes) -> bool:
        if self.patterns is None:
            return key == self.prefix
        first, separator, second = key[1:].decode(errors="replace").partition("\0")
        return key.startswith(self.prefix) and bool(separator) and all(map(matches, self.patterns, (first, second)))


def _key(kind: int, *texts: str) -> bytes:
    return bytes([kind]) + "\0".join(texts).encode()


def subject_key(subject: str) -> bytes:
    return b"\3" + sha256(subject.encode())


def subject_name_key(name: str) -> bytes:
    return b"\x08" + sha256(name.encode())


def read_question(value: Any) -> Question:
    found = members(value, "A question", "", "source type subject subjectName submitter payloadType")
    for name, member in found.items():
        text(member, f'"{name}"', 63 if name == "submitter" else 1024)
    if not found or found.get("payloadType", MEMBER) not in _INDEXED_TYPES:
        raise MalformedError("A question is empty, or asks for a payload type that has no rows.")
    subject_name = found.get("subjectName", "")
    if "*" in subject_name or subject_name.count("@") >= _NAMES_MAX:
        raise MalformedError('The name of a subject must have no "*", and at most three "@".')
    return cast(Question, found)


def lookups_of(question: Question) -> list[Lookup]:
    lookups = []
    if "source" in question or "type" in question:
        source, kind = question.get("source", "*"), question.get("type", "*")
        orders = ((1, (source, kind)), (2, (kind, source)))
        both = [Lookup(_key(number, *patterns).partition(b"*")[0], patterns) for number, patterns in orders]
        lookups.append(max(both, key=lambda lookup: len(lookup.prefix)))
    if "subject" in question:
        lookups.append(Lookup(subject_key(question["subject"])))
    if "subjectName" in question:
        lookups.append(Lookup(subject_name_key(question["subjectName"])))
    if "submitter" in question:
        lookups.append(Lookup(_key(4, question["submitter"], "")))
    if "payloadType" in question:
        lookups.append(Lookup(_key(5, question["payloadType"], "")))
    return lookups


def keys_of(payload_type: str, claims: list[Claim], submitter: str | None) -> Counter[bytes]:
    """The keys of a leaf, with their counts."""
    keys: Counter[bytes] = Counter()
    for claim in claims:
        keys.update([_key(1, claim.source, claim.type), _key(2, claim.type, claim.source), subject_key(claim.subject)])
        parts = claim.subject.split("@", _NAMES_MAX)
        keys.update(subject_name_key(name) for end in range(1, len(parts)) if (name := "@".join(parts[:end])))
    if submitter is not None:
        keys[_key(4, submitter, "")] = len(claims)
    if payload_type in _INDEXED_TYPES:
        keys[_key(5, payload_type, "")] = 1
    return keys
