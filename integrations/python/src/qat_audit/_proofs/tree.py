"""The Merkle tree of section 6."""

from __future__ import annotations

import hashlib
from bisect import bisect_left
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .._errors import InvalidProofError
from .encoding import array, hex_hash

PATH_MAX = 63


@dataclass(frozen=True)
class Tree:
    size: int
    root: bytes


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def leaf_hash(leaf: bytes) -> bytes:
    return sha256(b"\0" + leaf)


def _node(left: bytes, right: bytes) -> bytes:
    return sha256(b"\1" + left + right)


def read_path(value: Any) -> list[bytes]:
    return [hex_hash(item, "A hash") for item in array(value, '"path"', 0, PATH_MAX)]


def _climb(position: int, last: int, start: bytes, path: Sequence[bytes]) -> tuple[bytes, bytes] | None:
    """The loop of RFC 9162 sections 2.1.3.2 and 2.1.4.2: the roots up to `position` and of the whole tree."""
    prefix = root = start
    for sibling in path:
        if last == 0:
            return None
        if position & 1 or position == last:
            prefix, root = _node(sibling, prefix), _node(sibling, root)
            while position and not position & 1:
                position, last = position >> 1, last >> 1
        else:
            root = _node(root, sibling)
        position, last = position >> 1, last >> 1
    return (prefix, root) if last == 0 else None


def check_inclusion(tree: Tree, index: int, leaf: bytes, path: Sequence[bytes]) -> None:
    if index >= tree.size:
        raise InvalidProofError(f"The tree has no leaf {index}.", "out-of-range")
    roots = _climb(index, tree.size - 1, leaf_hash(leaf), path)
    if roots is None or roots[1] != tree.root:
        raise InvalidProofError(f"Leaf {index} and its path do not lead to the root of the tree.", "bad-inclusion")


def are_consistent(one: Tree, other: Tree, path: Sequence[bytes]) -> bool:
    """Whether the larger tree extends the smaller one."""
    old, new = sorted((one, other), key=lambda tree: tree.size)
    if old.size == new.size:
        return not path and old.root == new.root
    if old.size == 0 or not path:
        return False
    start, *rest = [old.root, *path] if old.size.bit_count() == 1 else path
    position, last = old.size - 1, new.size - 1
    while position & 1:
        position, last = position >> 1, last >> 1
    return _climb(position, last, start, rest) == (old.root, new.root)


def partial_root(size: int, leaves: Mapping[int, bytes], subtree: Callable[[int, int], bytes]) -> bytes:
    """The root from some leaves. `subtree` supplies the hash of each largest range without one, from left to right."""
    indexes = sorted(leaves)

    def hash_of(start: int, end: int) -> bytes:
        if bisect_left(indexes, start) == bisect_left(indexes, end):
            return subtree(start, end)
        if end - start == 1:
            return leaf_hash(leaves[start])
        middle = start + (1 << (end - start - 1).bit_length() - 1)
        return _node(hash_of(start, middle), hash_of(middle, end))

    return hash_of(0, size) if size else sha256(b"")
