"""The syntax of checkpoints, signed notes and tlog-proofs: sections 8 and 9."""

from __future__ import annotations

import re
from dataclasses import dataclass

from .._errors import MalformedError
from .encoding import check_size, decimal, edited_text, from_base64, utf8
from .tree import PATH_MAX, Tree

NOTE_BYTES_MAX = 262_144
_LINES_MAX = 80
#: No plus, no ASCII control character, and no white space of Unicode.
KEY_NAME = "[^+\x00-\x20\x85\xa0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000]+"


@dataclass(frozen=True)
class Checkpoint:
    origin: str
    tree: Tree
    text: str


@dataclass(frozen=True)
class SignatureLine:
    name: str
    key_id: bytes
    signature: bytes


@dataclass(frozen=True)
class Note:
    checkpoint: Checkpoint
    lines: list[SignatureLine]


@dataclass(frozen=True)
class TlogProof:
    index: int
    path: list[bytes]
    note: Note


def _parse_checkpoint(text: str) -> Checkpoint:
    found = re.fullmatch("([^\x00-\x1f]+)\n(.*)\n(.*)\n", text)
    if not found:
        raise MalformedError("A checkpoint must have exactly three lines: origin, size and root.")
    return Checkpoint(found[1], Tree(decimal(found[2], "The size"), from_base64(found[3], "The root", 32)), text)


def parse_saved_checkpoint(data: bytes) -> Checkpoint:
    check_size(len(data), NOTE_BYTES_MAX)
    checkpoint = _parse_checkpoint(edited_text(data).partition("\n\n")[0].removesuffix("\n") + "\n")
    if checkpoint.tree.size == 0:
        raise MalformedError("The checkpoint is that of an empty tree.")
    return checkpoint


def parse_note(text: str) -> Note:
    check_size(len(text.encode()), NOTE_BYTES_MAX)
    body, _, signatures = text.partition("\n\n")
    checkpoint = _parse_checkpoint(body + "\n")
    *lines, rest = signatures.split("\n")
    if rest or not 1 <= len(lines) <= _LINES_MAX:
        raise MalformedError(f"A certificate must have 1 to {_LINES_MAX} signature lines, each ended by a newline.")
    return Note(checkpoint, [_parse_line(line) for line in lines])


def _parse_line(line: str) -> SignatureLine:
    found = re.fullmatch(f"— ({KEY_NAME}) (.*)", line)
    data = from_base64(found[2], "A signature") if found else b""
    if not found or len(data) <= 4:
        raise MalformedError("A signature line must have an em dash, a key name, and a key id with a signature.")
    return SignatureLine(found[1], data[:4], data[4:])


def parse_tlog_proof(data: bytes) -> TlogProof:
    check_size(len(data), NOTE_BYTES_MAX)
    if data.startswith((b"\xef\xbb\xbf", b"\xff\xfe", b"\xfe\xff")) or b"\r\n" in data:
        raise MalformedError("It has a byte order mark or CR LF. An editor or a checkout has changed it.")
    head, _, note = utf8(data).partition("\n\n")
    version, *lines = head.split("\n")
    if lines and re.fullmatch("extra .+", lines[0]):
        from_base64(lines.pop(0).removeprefix("extra "), "The extra line")
    if version != "c2sp.org/tlog-proof@v1" or not lines or not lines[0].startswith("index "):
        raise MalformedError("It is not a tlog-proof of version 1.")
    index, *hashes = lines
    if len(hashes) > PATH_MAX:
        raise MalformedError(f"Its path has more than {PATH_MAX} hashes.")
    path = [from_base64(line, "A hash", 32) for line in hashes]
    return TlogProof(decimal(index.removeprefix("index "), "The index"), path, parse_note(note))
