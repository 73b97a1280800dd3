"""A strict reader of ZIP archives.

ZIP describes each file twice. The module `zipfile` accepts archives whose descriptions differ, so it could verify
other files than an auditor's tool shows.
"""

from __future__ import annotations

import struct
import zlib
from dataclasses import dataclass
from itertools import pairwise

from .._errors import MalformedError

_END = struct.Struct("<4sIHHII2x")
_CENTRAL = struct.Struct("<4s4xHHIIIIHHH8xI")
_LOCAL = struct.Struct("<4s2xHHIIIIHH")
_ENCRYPTED, _HAS_DESCRIPTOR = 0x2041, 0x0008
_STORED, _DEFLATED = 0, 8


@dataclass(frozen=True)
class _Header:
    name: bytes
    flags: int
    method: int
    time: int
    #: Checksum, packed size and size.
    sums: tuple[int, int, int]
    offset: int


@dataclass(frozen=True)
class ZippedFile:
    name: str
    size: int
    _header: _Header
    _packed: memoryview

    def unpack(self) -> bytes:
        if self._header.method == _STORED:
            content = bytes(self._packed)
        elif self._header.method == _DEFLATED:
            inflater = zlib.decompressobj(-15)
            try:
                content = inflater.decompress(self._packed, self.size + 1)
            except zlib.error:
                raise _corrupt("a file cannot be unpacked") from None
            if not inflater.eof or inflater.unused_data:
                raise _corrupt("a file does not end where its header says")
        else:
            raise MalformedError("The archive has an unsupported compression method. Pack it again with Deflate.")
        if len(content) != self.size or zlib.crc32(content) != self._header.sums[0]:
            raise _corrupt("a file does not match its size and checksum")
        return content


def read_zip(data: bytes) -> list[ZippedFile]:
    try:
        headers, start = _read_directory(data)
        headers.sort(key=lambda header: header.offset)
        offsets = [*(header.offset for header in headers), start]
        if offsets[0] != 0:
            raise _corrupt("other data precedes its files")
        if len({header.name for header in headers}) < len(headers):
            raise _corrupt("two files have the same name")
        view = memoryview(data)
        return [_read_file(header, view[at:end]) for header, (at, end) in zip(headers, pairwise(offsets))]
    except struct.error:
        raise _corrupt("it is cut off") from None


def _read_directory(data: bytes) -> tuple[list[_Header], int]:
    end = len(data) - _END.size
    magic, disks, here, count, size, start = _END.unpack(data[-_END.size :])
    if magic != b"PK\5\6":
        raise _corrupt("it is cut off, or a comment or other data follows its end")
    headers, at = [], start
    for _ in range(count):
        magic, flags, method, time, crc, packed, unpacked, name, extra, comment, offset = _CENTRAL.unpack_from(data, at)
        if magic != b"PK\1\2":
            raise _corrupt("its directory is invalid")
        at += _CENTRAL.size
        headers.append(_Header(data[at : at + name], flags, method, time, (crc, packed, unpacked), offset))
        at += name + extra + comment
    if (disks, here, start + size, at) != (0, count, end, end):
        raise _corrupt("its directory is invalid")
    return headers, start


def _read_file(header: _Header, data: memoryview) -> ZippedFile:
    """`data` reaches from the file's local header to the next file."""
    if header.flags & _ENCRYPTED:
        raise MalformedError("The archive is encrypted. Pack it again without encryption.")
    magic, flags, method, time, *sums, name, extra = _LOCAL.unpack_from(data)
    descriptors = [b""]
    if flags & _HAS_DESCRIPTOR:
        sums = [local or central for local, central in zip(sums, header.sums)]
        descriptors = [prefix + struct.pack("<III", *sums) for prefix in (b"", b"PK\7\x08")]
    local = (magic, flags, method, time, tuple(sums), name, bytes(data[_LOCAL.size : _LOCAL.size + name]))
    if local != (b"PK\3\4", header.flags, header.method, header.time, header.sums, len(header.name), header.name):
        raise _corrupt("the two headers of a file differ")
    start = _LOCAL.size + name + extra
    end = start + header.sums[1]
    if end > len(data) or data[end:] not in descriptors:
        raise _corrupt("a file does not end where the next one begins")
    return ZippedFile(header.name.decode("latin-1"), header.sums[2], header, data[start:end])


def _corrupt(why: str) -> MalformedError:
    return MalformedError(f"The archive is corrupt or ambiguous: {why}. Get it again, or pack the files again.")
