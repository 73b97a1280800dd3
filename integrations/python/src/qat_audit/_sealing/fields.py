"""Finds fields in the data of an event: by a JSON Pointer, or by another spelling of one."""

from __future__ import annotations

import functools
import json
import re
import unicodedata
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

MARK = "$sealed"
#: Unlike None, which is JSON's null.
ABSENT = object()


def json_text(value: Any) -> str:
    return json.dumps(value, allow_nan=False, ensure_ascii=False, separators=(",", ":"))


def scalar_text(value: Any) -> str:
    """Empty for everything but strings and numbers."""
    return value if isinstance(value, str) else json_text(value) if type(value) in (int, float) else ""


def children(value: Any) -> dict[str, Any]:
    if isinstance(value, list):
        return {str(index): item for index, item in enumerate(value)}
    return value if isinstance(value, dict) else {}


def below(pointer: str, name: str) -> str:
    return f"{pointer}/{name.replace('~', '~0').replace('/', '~1')}"


def _steps(pointer: str) -> list[str]:
    return [step.replace("~1", "/").replace("~0", "~") for step in pointer.split("/")[1:]]


def value_at(data: Any, pointer: str) -> Any:
    for step in _steps(pointer):
        data = children(data).get(step, ABSENT)
    return data


def is_sealed(value: Any) -> bool:
    field = children(value[MARK]) if isinstance(value, dict) and value.keys() == {MARK} else {}
    return (
        field.keys() == {"key", "commitment", "ciphertext"}
        and all(isinstance(each, str) for each in field.values())
        and all(re.fullmatch("[0-9a-f]{64}", field[name]) for name in ("key", "commitment"))
    )


def has_sealed(value: Any) -> bool:
    return is_sealed(value) or any(map(has_sealed, children(value).values()))


def same_fields(data: Any, pointer: str) -> list[str]:
    """The fields at this place, regardless of case, separators and plurals, and also within lists."""
    wanted = "".join(map(_plain, _steps(pointer)))
    return list(_find(data, lambda field: wanted in (field.path, field.path_with_indexes), _Field())) if wanted else []


def resembling_fields(data: Any, pointer: str) -> list[str]:
    """The fields anywhere whose names contain the pointer's last name, as `contact.emailAddress` does `email`."""
    last = "".join(_steps(pointer)[-1:])

    def fits(field: _Field) -> bool:
        return _plain(field.name) == _plain(last) or has_words(_words(field.name), _words(last))

    return list(_find(data, fits, _Field())) if any(map(str.isalpha, last)) else []


def has_words(words: list[str], wanted: list[str]) -> bool:
    return f" {' '.join(wanted)} " in f" {' '.join(words)} "


def split_camel_case(text: str) -> str:
    if text.islower():
        return text
    kinds = [unicodedata.category(char) for char in text]
    return "".join(f"{char} " if kinds[at : at + 2] == ["Ll", "Lu"] else char for at, char in enumerate(text))


# The events of a source have the same few names.
@functools.lru_cache(maxsize=1024)
def _words(name: str) -> list[str]:
    spaced = split_camel_case(unicodedata.normalize("NFKC", name)).lower()
    words = "".join(char if unicodedata.category(char)[0] in "LMN" else " " for char in spaced).split()
    return [re.sub("(?<=ss)es$|(?<=..[^s])s$", "", word) for word in words]


def _plain(name: str) -> str:
    return "".join(_words(name))


class _Field(NamedTuple):
    pointer: str = ""
    name: str = ""
    #: The names that lead to it, without the indexes of lists.
    path: str = ""
    path_with_indexes: str = ""


def _find(value: Any, fits: Callable[[_Field], bool], outer: _Field) -> Iterator[str]:
    """The outermost fields that fit."""
    if is_sealed(value):
        return
    for name, child in children(value).items():
        step = _plain(name)
        path = outer.path + ("" if isinstance(value, list) else step)
        field = _Field(below(outer.pointer, name), name, path, outer.path_with_indexes + step)
        if fits(field):
            yield field.pointer
        else:
            yield from _find(child, fits, field)
