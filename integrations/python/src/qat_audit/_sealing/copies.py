"""Finds copies of encrypted values in the rest of an event, where they could never be erased.

Equal texts also occur by chance, such as row 4711 about patient 4711, so a copy depends on the value and the place.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any, Literal, NamedTuple
from urllib.parse import quote

from .fields import below, children, has_words, is_sealed, scalar_text, split_camel_case, value_at

#: The data subject; a whole encrypted field; a value within one, or `before` or `after`.
_Kind = Literal["person", "field", "part"]
#: Chosen from a few names; has counters and times; the name of a member; any other.
_Place = Literal["fixed", "serial", "name", "free"]

#: A value of this length is also found within a word.
_LONG = 5
#: Shorter numbers are often ports or process ids, and shorter words often roles, such as `admin`.
_RARE_DIGITS, _RARE_LETTERS = 6, 8
_UNCHECKED = ("data", "specversion", "datacontenttype", "time", "filledin")
_ATTRIBUTES: dict[str, _Place] = {"source": "fixed", "type": "fixed", "id": "serial"}
#: A changed row often has these values of its audit record, such as the doctor who is also the actor.
_RECORD_FIELDS = ("/actor/", "/action/", "/outcome/", "/purpose/")
_DATE = "[0-9]{4}-[0-9]{2}-[0-9]{2}"
_UUID = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
_WORDS = re.compile(rf"{_UUID}|[0-9]+(?:[.:][0-9]+)+|{_DATE}|[^\W_]+")
#: Only numbers, or the id of an outbox row: the table, the key, and a time or a transaction.
_ROW_ID = re.compile(rf"[0-9/:._-]+\Z|[^/]+/[^/]+/(?:[0-9]+(?:/|\Z)|{_DATE}T)")
_COMPACT_DATE = re.compile("20[0-9]{2}(?:0[1-9]|1[0-2])[0-3][0-9]")
_COMMON = ("yes", "none", "null", "true", "n/a")


class Plan(NamedTuple):
    """What is encrypted in an event, and whose data it is."""

    pointers: list[str]
    data_subject: str
    pseudonym: bool


class _Secret(NamedTuple):
    text: str
    kind: _Kind
    pointer: str


def clear_copies(event: dict[str, Any], plan: Plan, pattern: str) -> Iterator[tuple[str, str]]:
    """The attribute of each copy, and in `data` its pointer. pattern: the configured one that the source matches."""
    data = event.get("data")
    secrets = [
        secret
        for at in plan.pointers
        for secret in _secrets(value_at(data, at), at, "part" if at in ("/before", "/after") else "field", plan)
    ]
    ids = [secret.text.lower() for secret in secrets if plan.pseudonym and secret.kind == "person"]
    filled = event.get("filledin", "").split()
    for name, value in event.items():
        if name in _UNCHECKED or (plan.pseudonym and name == "subject"):
            continue
        place = _ATTRIBUTES.get(name, "serial" if name in filled else "free")
        text = scalar_text(value)
        varying = text[len(pattern.split("*", maxsplit=1)[0]) :] if name == "source" else text
        has_person = any(each in varying.lower() and _names_person(each, text, name, place) for each in ids)
        if has_person or any(_is_copy(secret, text, name, place) for secret in secrets):
            yield name, ""

    def visit(value: Any, pointer: str) -> Iterator[tuple[str, str]]:
        if pointer in plan.pointers or is_sealed(value):
            return
        for name, child in children(value).items():
            yield from visit(child, below(pointer, name))
        if isinstance(value, dict):
            is_found = any(_is_copy(secret, name, pointer, "name") for name in value for secret in secrets)
        else:
            is_found = any(_is_in_data(secret, value, pointer, plan) for secret in secrets)
        if is_found:
            yield "data", pointer

    yield from visit(data, "")


def _secrets(value: Any, pointer: str, kind: _Kind, plan: Plan) -> Iterator[_Secret]:
    text = scalar_text(value)
    if isinstance(value, list):
        for item in value:
            yield from _secrets(item, pointer, kind, plan)
    elif isinstance(value, dict):
        for name, item in value.items():
            yield from _secrets(item, f"{pointer}/{name}", "part", plan)
    elif text == plan.data_subject:
        yield _Secret(text, "person", pointer)
        if plan.pseudonym:
            yield _Secret(quote(text, safe="!*'()"), "person", pointer)
    elif _length(text) >= (_LONG if kind == "part" else 1):
        yield _Secret(text, kind, pointer)


def _is_in_data(secret: _Secret, value: Any, pointer: str, plan: Plan) -> bool:
    text, length = scalar_text(value), _length(secret.text)
    if plan.pseudonym and secret.kind == "person":
        # Such a copy is encrypted, too, so a match by chance does no harm.
        if secret.text.lower() not in text.lower():
            return False
        is_number = re.fullmatch("[0-9.:+TZ-]+", text)
        return length >= (_LONG if is_number else _LONG - 1) or _has_word(text, secret.text)
    if secret.text not in text or (secret.kind == "part" and f"{pointer}/".startswith(_RECORD_FIELDS)):
        return False
    if secret.kind == "part" and pointer == "/object":
        return _is_copy(secret, text, pointer, "serial")
    if isinstance(value, str):
        return _is_copy(secret, text, pointer, "free")
    return text == secret.text and (length >= _LONG or _is_labeled(secret, text, pointer))


def _is_copy(secret: _Secret, text: str, name: str, place: _Place) -> bool:
    """name: of the attribute, or the pointer of the field, that has the text."""
    value = secret.text
    if value not in text:
        return False
    is_long, has_digit = _length(value) >= _LONG, bool(re.search("[0-9]", value))
    shape = "".join("a" if char.isalpha() else char for char in value)
    # A full name or an e-mail address is nowhere by chance.
    if is_long and (place == "free" or "a a" in shape or "@" in value):
        return True
    if secret.kind == "part":
        return place == "name" and has_digit
    if _is_labeled(secret, text, name):
        return True
    if place in ("fixed", "serial"):
        is_counter_or_time = re.match(rf"[0-9]{{1,8}}\Z|{_DATE}", value)
        return is_long and not is_counter_or_time and (place == "serial" or has_digit)
    if is_long or (name == "subject" and text == value):
        return True
    is_rare = _length(value) >= (3 if "a" in shape else 4) and value.lower() not in _COMMON
    return is_rare and (place == "free" or secret.kind == "person") and _has_word(text, value)


def _names_person(person: str, text: str, name: str, place: _Place) -> bool:
    """Whether an attribute has the id of a person with a pseudonym as a whole word, in any letter case."""
    if _length(person) < _LONG or not _has_word(text, person):
        return False
    if re.fullmatch("[0-9]+", person):
        is_counter = place == "serial" and (name != "id" or _ROW_ID.match(text))
        return len(person) >= _RARE_DIGITS and not is_counter and not _COMPACT_DATE.fullmatch(person)
    if place == "free" or re.search("[0-9@]", person):
        return not re.match(_DATE, person)
    path = re.sub("^(?:[^/]*//|/)?[^/:]*", "", text) if name == "source" else text
    return name != "type" and _length(person) >= _RARE_LETTERS and _has_word(path, person)


def _is_labeled(secret: _Secret, text: str, name: str) -> bool:
    """Whether the value follows the name of its field, as in `patient/12` or `"patientId": 12`."""
    label, wanted = _names(secret.pointer)[-1:], _names(secret.text)
    return bool(label and " ".join(wanted)) and has_words(_names(name) + _names(text), label + wanted)


def _names(text: str) -> list[str]:
    return [word.removesuffix("s") for word in _words(split_camel_case(text)) if word != "id"]


def _words(text: str) -> list[str]:
    return _WORDS.findall(text.lower())


def _has_word(text: str, value: str) -> bool:
    return text == value or has_words(_words(text), _words(value) or [value])


def _length(text: str) -> int:
    """In UTF-16 code units, as `qat log` counts."""
    return len(text.encode("utf-16-le")) // 2
