"""Events and statements, and the patterns that permit them: section 4."""

from __future__ import annotations

import calendar
import re
from dataclasses import dataclass
from typing import Any

from .._errors import MalformedError
from .encoding import array, from_base64, mapping, matching, shown, text

EVENT = "application/cloudevents+json"
BATCH = "application/cloudevents-batch+json"
STATEMENT = "application/vnd.in-toto+json"
SUBMITTED = (EVENT, BATCH, STATEMENT)

_REQUIRED = ("id", "source", "type", "subject", "time", "datacontenttype")
_TEXTS = (*_REQUIRED, "dataschema", "ledger")
_CLOCK = r"(?:[01]\d|2[0-3]):[0-5]\d"
_TIME = re.compile(
    rf"(\d{{4}})-(0[1-9]|1[0-2])-(\d\d)[Tt]{_CLOCK}:[0-5]\d(?:\.\d{{1,9}})?(?:[Zz]|[+-]{_CLOCK})", re.ASCII
)


@dataclass(frozen=True)
class Claim:
    source: str
    type: str
    subject: str
    ledger: str | None = None


def read_claims(payload_type: str, content: Any) -> list[Claim]:
    """The claims of a submitted entry, from its parsed payload."""
    if payload_type == STATEMENT:
        return _read_statement(mapping(content, "The statement"))
    events = array(content, "A batch", 1, 512) if payload_type == BATCH else [content]
    claims = [read_event(event) for event in events]
    if len({(event["source"], event["id"]) for event in events}) < len(events):
        raise MalformedError("Two events of the batch have the same source and id.")
    return claims


def read_event(value: Any) -> Claim:
    event = mapping(value, "An event")
    if event.get("specversion") != "1.0":
        raise MalformedError('"specversion" must be "1.0".')
    for name in _REQUIRED:
        text(event.get(name), f'"{name}"')
    time = _TIME.fullmatch(event["time"])
    # The calendar repeats every 400 years, and Python's lacks the year 0.
    if not time or not 1 <= int(time[3]) <= calendar.monthrange(2000 + int(time[1]) % 400, int(time[2]))[1]:
        raise MalformedError('"time" must be an RFC 3339 time such as 2026-01-31T12:00:00Z.')
    for name, attribute in event.items():
        if name != "data" and attribute is not None:
            _check_attribute(name, attribute)
    if "data" in event and event.get("data_base64") is not None:
        raise MalformedError('An event has "data" or "data_base64", not both.')
    return Claim(event["source"], event["type"], event["subject"], event.get("ledger"))


def _check_attribute(name: str, value: Any) -> None:
    what = f"The attribute {shown(name)}"
    if name == "data_base64":
        from_base64(value, what)
        return
    matching(name, f"The name {shown(name)}", "[a-z0-9]{1,64}", "1 to 64 lower-case letters and digits")
    if name in _TEXTS or not isinstance(value, (int, float)):
        text(value, what)
    elif value % 1 or not -(2**31) <= value < 2**31:
        raise MalformedError(f"{what} must be a text, true, false or an integer of 32 bits.")


def _read_statement(statement: dict[str, Any]) -> list[Claim]:
    if statement.get("_type") != "https://in-toto.io/Statement/v1":
        raise MalformedError('"_type" must be that of an in-toto Statement v1.')
    predicate_type = text(statement.get("predicateType"), '"predicateType"')
    subjects = array(statement.get("subject"), '"subject"', 1, 512)
    return [Claim("in-toto", predicate_type, _subject_name(mapping(subject, "A subject"))) for subject in subjects]


def _subject_name(subject: dict[str, Any]) -> str:
    digests = mapping(subject.get("digest"), '"digest"')
    if not digests:
        raise MalformedError("A subject has no digest.")
    for algorithm, digest in digests.items():
        text(algorithm, "The algorithm of a digest", 64)
        text(digest, "A digest", 959)
    if "name" in subject:
        return text(subject["name"], "The name of a subject")
    least = min(digests, key=lambda name: name.encode("utf-16-be"))
    return f"{least}:{digests[least]}"


def matches(pattern: str, value: str) -> bool:
    """`*` matches any run of characters. A regular expression could take exponential time."""
    if "*" not in pattern:
        return pattern == value
    first, *middle, last = pattern.split("*")
    at = len(first)
    for part in middle:
        found = value.find(part, at)
        if found < 0:
            return False
        at = found + len(part)
    return value.startswith(first) and value.endswith(last, at)
