"""Strict readers of JSON, base64 and the types of section 1. They raise MalformedError."""

from __future__ import annotations

import base64
import json
import math
import re
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from itertools import accumulate
from typing import Any, NoReturn

from .._errors import MalformedError

WHOLE_MAX = 2**53 - 1
_DEPTH_MAX = 64
_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
_NONCHARACTERS = "".join(chr(plane + last) for plane in range(0, 0x110000, 0x10000) for last in (0xFFFE, 0xFFFF))
_NOT_TEXT = re.compile(f"[\x00-\x1f\x7f-\x9f\ud800-\udfff\ufdd0-\ufdef{_NONCHARACTERS}]")
_NOT_STRUCTURE = bytes(set(range(256)) - set(b'"[]{},'))
_NESTING = dict(zip(b'[{]}",', (1, 1, -1, -1, 0, 0)))
#: The densest large file, complete.json, has 13 bytes for each value. No leaf has room for so many values.
_BYTES_PER_VALUE, _FREE_VALUES = 12, 100_000


def shown(value: str) -> str:
    """Untrusted text for a message: short, quoted, and without control characters."""
    return repr(value[:80])


@contextmanager
def reading(what: str) -> Iterator[None]:
    """Names the file or the part in which a format error occurs."""
    try:
        yield
    except MalformedError as error:
        raise MalformedError(f"{what}: {error}", error.code) from None


def check_size(size: int, limit: int) -> None:
    if size > limit:
        raise MalformedError(f"It has more than {limit:,} bytes.", "too-large")


def utf8(data: bytes) -> str:
    try:
        return data.decode("utf-8")
    except UnicodeDecodeError:
        raise MalformedError("It is not UTF-8.") from None


def parse_json(data: bytes, limit: int) -> Any:
    """Parses I-JSON."""
    check_size(len(data), limit)
    # The depth comes first, because Python's parser is recursive.
    structure = data.replace(b"\\\\", b"").replace(b'\\"', b"").translate(None, _NOT_STRUCTURE)
    brackets = re.sub(b'"[^"]*"', b"", structure.replace(b'""', b""))
    # A value takes up to 100 bytes of memory, so a small archive of "{},{},..." would otherwise take gigabytes.
    if sum(map(brackets.count, b",[{")) > _FREE_VALUES + len(data) // _BYTES_PER_VALUE:
        raise MalformedError("Its JSON has more values than a proof of its size.", "too-large")
    if any(depth > _DEPTH_MAX for depth in accumulate(map(_NESTING.__getitem__, brackets))):
        raise MalformedError(f"Its JSON is nested more than {_DEPTH_MAX} levels deep.")
    try:
        value = json.loads(
            utf8(data), object_pairs_hook=_object, parse_float=_float, parse_int=_int, parse_constant=_constant
        )
        if re.search(rb"\\u[dD][89a-fA-F]", data):
            json.dumps(value, ensure_ascii=False).encode()
    except json.JSONDecodeError as error:
        raise MalformedError(f"It is not JSON, or is cut off: {error}.") from None
    except UnicodeEncodeError:
        raise MalformedError("Its JSON has a lone surrogate.") from None
    return value


def _object(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    found = dict(pairs)
    if len(found) < len(pairs):
        raise MalformedError("An object has a name twice.")
    return found


def _float(spelling: str) -> float:
    value = float(spelling)
    if math.isinf(value):
        raise MalformedError("A number is outside the range of an IEEE double.")
    return value


def _int(spelling: str) -> int:
    _float(spelling)
    return int(spelling)


def _constant(name: str) -> NoReturn:
    raise MalformedError(f"{name} is not JSON.")


def canonical(value: Any) -> bytes:
    """Prints parsed JSON by RFC 8785."""
    return _print(value).encode()


_print_simple = json.JSONEncoder(ensure_ascii=False).encode


def _print(value: Any) -> str:
    if isinstance(value, dict):
        names = sorted(value, key=lambda name: name.encode("utf-16-be"))
        return "{" + ",".join(f"{_print_simple(name)}:{_print(value[name])}" for name in names) + "}"
    if isinstance(value, list):
        return "[" + ",".join(map(_print, value)) + "]"
    if type(value) is int and abs(value) <= WHOLE_MAX:
        return str(value)
    if type(value) in (int, float):
        return _print_double(float(value))
    return _print_simple(value)


def _print_double(value: float) -> str:
    """Python and ECMAScript choose the same digits, but begin to use an exponent at different magnitudes."""
    if value == 0:
        return "0"
    if 1e-6 <= abs(value) < 1e21:
        return format(Decimal(repr(value)), "f").removesuffix(".0")
    return repr(value).replace("e-0", "e-")


def parse_canonical(data: bytes, limit: int) -> Any:
    value = parse_json(data, limit)
    if canonical(value) != data:
        raise MalformedError("Its JSON is not canonical (RFC 8785). An editor may have changed it.")
    return value


def mapping(value: Any, what: str) -> dict[str, Any]:
    if not isinstance(value, dict):
        raise MalformedError(f"{what} must be a JSON object.")
    return value


def members(value: Any, what: str, required: str, optional: str = "") -> dict[str, Any]:
    """An object with exactly these members, whose names are separated by spaces."""
    found, names = mapping(value, what), required.split()
    for name in names:
        if name not in found:
            raise MalformedError(f'{what} lacks "{name}".')
    names += optional.split()
    for name in found:
        if name not in names:
            raise MalformedError(f"{what} has the unknown member {shown(name)}. If a newer release wrote it, upgrade.")
    return found


def array(value: Any, what: str, least: int, most: int) -> list[Any]:
    if not isinstance(value, list) or not least <= len(value) <= most:
        raise MalformedError(f"{what} must be an array of {least} to {most:,} items.")
    return value


def whole(value: Any, what: str, least: int = 0, most: int = WHOLE_MAX) -> int:
    if type(value) is not int or not least <= value <= most:
        raise MalformedError(f"{what} must be a whole number from {least} to {most}.")
    return value


def decimal(spelling: str, what: str) -> int:
    return whole(int(spelling) if re.fullmatch("0|[1-9][0-9]{0,15}", spelling) else None, what)


def string(value: Any, what: str) -> str:
    if not isinstance(value, str):
        raise MalformedError(f"{what} must be a string.")
    return value


def text(value: Any, what: str, limit: int = 1024) -> str:
    if not isinstance(value, str) or _NOT_TEXT.search(value) or not 1 <= len(value.encode()) <= limit:
        raise MalformedError(f"{what} must be a text of 1 to {limit} bytes without control characters.")
    return value


def matching(value: Any, what: str, pattern: str, form: str) -> str:
    if not isinstance(value, str) or not re.fullmatch(pattern, value):
        raise MalformedError(f"{what} must be {form}.")
    return value


def hex_hash(value: Any, what: str) -> bytes:
    return bytes.fromhex(matching(value, what, "[0-9a-f]{64}", "64 lower-case hex digits"))


def from_base64(value: Any, what: str, size: int | None = None) -> bytes:
    try:
        data = base64.b64decode(string(value, what), validate=True)
    except ValueError:
        data = None
    if data is None or base64.b64encode(data).decode() != value:
        raise MalformedError(f"{what} must be canonical base64.")
    if size is not None and len(data) != size:
        raise MalformedError(f"{what} must have {size} bytes.")
    return data


def from_base64url(value: Any, what: str, size: int) -> bytes:
    encoded = matching(value, what, "[A-Za-z0-9_-]*", "base64url")
    return from_base64(encoded.replace("-", "+").replace("_", "/") + "=" * (-len(encoded) % 4), what, size)


def to_base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def instant(value: Any, what: str) -> int:
    """Returns milliseconds since 1970."""
    form = "a time from 1970 on, such as 2026-01-31T12:00:00.000Z"
    spelling = matching(value, what, r"(?a)\d{4}-\d\d-\d\dT([01]\d|2[0-3]):\d\d:\d\d\.\d{3}Z", form)
    try:
        time = milliseconds(datetime.fromisoformat(spelling.replace("Z", "+00:00")))
    except ValueError:
        time = -1
    if time < 0:
        raise MalformedError(f"{what} must be {form}.")
    return time


def milliseconds(time: datetime) -> int:
    if not isinstance(time, datetime):
        raise TypeError(f"A time must be a datetime with a time zone, not {type(time).__name__}.")
    if time.utcoffset() is None:
        raise ValueError("A datetime needs a time zone, such as datetime.timezone.utc.")
    return (time - _EPOCH) // timedelta(milliseconds=1)


def moment(time_ms: int) -> datetime:
    return _EPOCH + timedelta(milliseconds=time_ms)


def edited_text(data: bytes) -> str:
    """The text of an unsigned file that an editor may have saved with a byte order mark, in UTF-16 or with CR LF."""
    if data.startswith((b"\xfe\xff", b"\0")):
        encoding = "utf-16-be"
    elif data.startswith(b"\xff\xfe") or data[1:2] == b"\0":
        encoding = "utf-16-le"
    else:
        encoding = "utf-8"
    try:
        return re.sub("\r\n?", "\n", data.decode(encoding).removeprefix("\ufeff"))
    except UnicodeDecodeError:
        raise MalformedError("It is neither UTF-8 nor UTF-16. Save it as UTF-8.") from None
