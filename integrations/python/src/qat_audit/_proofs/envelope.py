"""The bytes of a leaf: section 3."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from .._errors import InvalidProofError, MalformedError
from .claims import EVENT
from .encoding import (
    array,
    canonical,
    check_size,
    from_base64,
    from_base64url,
    matching,
    members,
    parse_canonical,
    whole,
)
from .keys import SIGNATURE_BYTES, PublicKey
from .tree import leaf_hash

LEAF_BYTES_MAX = 65_535
GROUP_EVENTS_MAX = 256
_PAYLOAD_TYPE = r"(?=.{3,128}\Z)[a-z0-9][a-z0-9.+-]*/[a-z0-9][a-z0-9.+-]*"


@dataclass(frozen=True)
class GroupPlace:
    """Where an event leaf is in its signed group: section 19."""

    position: int
    size: int

    def signature_index(self, index: int) -> int:
        return index - self.position + self.size


@dataclass(frozen=True)
class Envelope:
    leaf: bytes
    payload_type: str
    payload: bytes
    #: By key id.
    signatures: dict[str, bytes]
    #: Only in an event leaf, whose signature is empty.
    place: GroupPlace | None = None

    @property
    def id(self) -> str:
        return leaf_hash(self.leaf).hex()

    def check_signature(self, key: PublicKey) -> None:
        kind = self.payload_type.encode()
        message = b"DSSEv1 %d %b %d %b" % (len(kind), kind, len(self.payload), self.payload)
        if not key.verifies(message, self.signatures[key.id]):
            raise InvalidProofError(f"The signature of entry {self.id} by the key {key.id} is false.", "bad-signature")


def parse_envelope(leaf: bytes) -> Envelope:
    return read_envelope(parse_canonical(leaf, LEAF_BYTES_MAX))


def read_envelope(value: Any) -> Envelope:
    found = members(value, "An envelope", "payload payloadType signatures")
    leaf = canonical(found)
    check_size(len(leaf), LEAF_BYTES_MAX)
    signatures: dict[str, bytes] = {}
    place = None
    for item in array(found["signatures"], '"signatures"', 1, 8):
        members(item, "A signature", "keyid sig", "group")
        from_base64url(item["keyid"], '"keyid"', 32)
        signature = from_base64(item["sig"], '"sig"')
        if "group" in item:
            place = _read_place(item["group"])
            if signature or len(found["signatures"]) > 1 or found["payloadType"] != EVENT:
                raise MalformedError('A leaf with "group" must have one CloudEvent, one key id and no signature.')
        elif len(signature) not in SIGNATURE_BYTES.values():
            raise MalformedError("A signature does not have the size of an ML-DSA signature.")
        if item["keyid"] in signatures:
            raise MalformedError("An envelope has a key id twice.")
        signatures[item["keyid"]] = signature
    payload_type = matching(found["payloadType"], '"payloadType"', _PAYLOAD_TYPE, "a media type")
    return Envelope(leaf, payload_type, from_base64(found["payload"], '"payload"'), signatures, place)


def _read_place(value: Any) -> GroupPlace:
    found = members(value, '"group"', "position salt size")
    from_base64(found["salt"], '"salt"', 16)
    size = whole(found["size"], '"size"', 2, GROUP_EVENTS_MAX)
    return GroupPlace(whole(found["position"], '"position"', 0, size - 1), size)
