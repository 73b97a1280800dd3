"""The proof that a signature leaf covers an event leaf: section 19."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from .._errors import InvalidProofError
from .encoding import array, hex_hash
from .envelope import Envelope
from .payloads import Seal, read_group
from .tree import Tree, check_inclusion

_EVENT_PATH_MAX = 8


@dataclass(frozen=True)
class GroupRecord:
    index: int
    envelope: Envelope
    ledger: str
    tree: Tree
    event_path: list[bytes]


def read_event_path(value: Any) -> list[bytes]:
    return [hex_hash(item, "A hash") for item in array(value, '"eventPath"', 1, _EVENT_PATH_MAX)]


def read_group_record(index: int, envelope: Envelope, event_path: list[bytes]) -> GroupRecord:
    return GroupRecord(index, envelope, *read_group(envelope), event_path)


def check_group(index: int, envelope: Envelope, seal: Seal, group: GroupRecord | None) -> Envelope:
    """Returns the envelope that has the entry's signature."""
    place = envelope.place
    if place is None and group is None:
        return envelope
    if (
        place is None
        or group is None
        or group.index != place.signature_index(index)
        or index - place.position < seal.first_index
        or group.index >= seal.first_index + seal.count
        or group.tree.size != place.size
        or next(iter(group.envelope.signatures)) not in envelope.signatures
    ):
        raise InvalidProofError(f"The records do not match the group of entry {index}.", "wrong-group")
    try:
        check_inclusion(group.tree, place.position, envelope.leaf, group.event_path)
    except InvalidProofError:
        raise InvalidProofError(f"The signature of its group does not cover entry {index}.", "wrong-group") from None
    return group.envelope
