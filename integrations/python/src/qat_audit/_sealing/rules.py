"""Reads the rules, and decides which fields of an event they encrypt."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any, NamedTuple

from .._errors import MalformedError
from .._proofs.claims import matches
from .._proofs.container import read_file
from .._proofs.encoding import array, edited_text, matching, members, parse_json, reading, text
from .._proofs.envelope import LEAF_BYTES_MAX
from .copies import Plan, clear_copies
from .fields import ABSENT, has_sealed, is_sealed, resembling_fields, same_fields, scalar_text, value_at


class Rule(NamedTuple):
    source: str
    type: str
    #: JSON Pointers into the data.
    seal: list[str]
    data_subject: str
    pseudonym: bool


def load_rules(path: Path) -> list[Rule]:
    data = read_file(path, LEAF_BYTES_MAX)
    with reading(str(path)):
        return read_rules(parse_json(edited_text(data).encode(), LEAF_BYTES_MAX))


def read_rules(value: Any) -> list[Rule]:
    return [_read_rule(rule) for rule in array(value, "The rules", 1, 256)]


def _read_rule(value: Any) -> Rule:
    rule = members(value, "A rule", "dataSubject", "seal source type pseudonym")
    pseudonym = rule.get("pseudonym", False)
    if not isinstance(pseudonym, bool):
        raise MalformedError('"pseudonym" must be true or false.')
    paths = array(rule.get("seal", []), '"seal"', 0 if pseudonym else 1, 64)
    return Rule(
        source=text(rule.get("source", "*"), '"source"'),
        type=text(rule.get("type", "*"), '"type"'),
        seal=[_pointer(path, 'A path in "seal"') for path in paths],
        data_subject=_pointer(rule["dataSubject"], '"dataSubject"'),
        pseudonym=pseudonym,
    )


def _pointer(value: Any, what: str) -> str:
    first, *steps = text(value, what).split(".")
    pointer = "".join(f"/{step}" for step in steps) if first == "data" else value
    return matching(pointer, what, "(?:/(?:[^~/]|~[01])*)*", 'a place in the data, such as "data.email" or "/email"')


def plan_for(event: dict[str, Any], rules: list[Rule]) -> Plan | None:
    """None if there is nothing to encrypt. Raises MalformedError, which quotes no value, if the rule does not fit."""
    rule = _rule_for(event, rules)
    if rule is None:
        return None
    data = event.get("data", ABSENT)
    pointers, person = _fields_for(data, rule)
    has_pseudonym = re.fullmatch("person:[0-9a-f]{32}", str(event.get("subject"))) and has_sealed(data)
    if not pointers and (has_pseudonym or not rule.pseudonym):
        return None
    if person is None:
        advice = 'Give the id there as a number or a line of text, or limit the rule by "source" and "type".'
        raise _unfit(rule, f"does not name the person. {advice}")
    return _without_copies(event, Plan(pointers, person, rule.pseudonym), rule.source)


def _unfit(rule: Rule, problem: str) -> MalformedError:
    path = rule.data_subject.replace("/", ".")
    return MalformedError(f"A rule encrypts fields of this event, but data{path} {problem}")


def _rule_for(event: dict[str, Any], rules: list[Rule]) -> Rule | None:
    source, kind = event["source"], event["type"]
    found = [rule for rule in rules if matches(rule.source, source) and matches(rule.type, kind)] or [
        rule
        for rule in rules
        if matches(rule.source.lower(), source.lower()) and matches(rule.type.lower(), kind.lower())
    ]
    return found[0] if found else None


def _fields_for(data: Any, rule: Rule) -> tuple[list[str], str | None]:
    """Clear text cannot be taken back, so what nearly matches counts, too."""
    names = _places(data, rule.data_subject)
    person_at = names[0] if names else rule.data_subject
    # The first person's list would disclose the others, and theirs would lack the event.
    people = {_name_at(data, at) for at in names if _without_indexes(at) == _without_indexes(person_at)} - {None}
    if rule.pseudonym and len(people) > 1:
        raise _unfit(rule, "names several people. Send one event for each.")
    person = _name_at(data, person_at)
    pointers = []
    for pointer in rule.seal:
        places = _places(data, pointer)
        # A `name` in another place may be that of a product, so it counts only in an event about a person.
        if not places and person is not None:
            places = [other for other in resembling_fields(data, pointer) if other != person_at]
        pointers += places
    pointers = _outermost(pointers + names if rule.pseudonym else pointers)
    return [pointer for pointer in pointers if not is_sealed(value_at(data, pointer))], person


def _name_at(data: Any, pointer: str) -> str | None:
    try:
        return text(scalar_text(value_at(data, pointer)), "The person")
    except MalformedError:
        return None


def _without_indexes(pointer: str) -> str:
    return re.sub("/[0-9]+(?=/)", "", pointer)


def _without_copies(event: dict[str, Any], plan: Plan, pattern: str) -> Plan:
    """With a pseudonym, other fields of the data that repeat a value are encrypted, too. Any other copy is an error."""
    pointers = list(plan.pointers)
    for attribute, pointer in clear_copies(event, plan, pattern):
        if not (plan.pseudonym and pointer):
            advice = {"subject": ', or use a rule with "pseudonym"', "data": ", or encrypt it there, too"}
            raise MalformedError(
                f'A value to be encrypted also appears in "{attribute}" of the event, where it could never be erased. '
                f"Leave it out there{advice.get(attribute, '')}."
            )
        pointers.append(pointer)
    return plan._replace(pointers=_outermost(pointers))


def _places(data: Any, pointer: str) -> list[str]:
    return ([] if value_at(data, pointer) is ABSENT else [pointer]) + same_fields(data, pointer)


def _outermost(pointers: list[str]) -> list[str]:
    prefixes = tuple(f"{pointer}/" for pointer in pointers)
    return [pointer for pointer in dict.fromkeys(pointers) if not pointer.startswith(prefixes)]
