"""Encrypts the fields of an event that the rules name."""

from __future__ import annotations

import base64
import hmac
import json
import os
from pathlib import Path
from typing import Any

from .._errors import MalformedError
from .._proofs.tree import sha256
from .._requests import Requests
from .._settings import Settings
from .ciphers import check_installed, encrypt
from .copies import Plan
from .fields import MARK, below, has_sealed, json_text, value_at
from .keys import PersonKey, key_for
from .rules import load_rules, plan_for

_LABEL = "quantum-audit-trail/sealed-field/v1"
#: A value is padded to a multiple, so that its length says little.
_PADDED_BYTES = 64
#: The hooks' later events wait meanwhile, and the end of a program waits ten seconds for all.
_HOOK_TIMEOUT_S = 5.0


def plan_of(event: dict[str, Any], settings: Settings) -> Plan | None:
    return None if settings.seal_rules is None else plan_for(event, load_rules(Path(settings.seal_rules)))


def seal_for_spool(event: dict[str, Any], settings: Settings) -> None:
    """Changes an event of the hooks in place. If it raises, the event must not be written."""
    if settings.seal_rules is None:
        return
    # The rules must see tuples and numeric names as the ledger will.
    parsed = json.loads(json.dumps(event))
    if plan := plan_of(parsed, settings):
        event.update(sealed(parsed, plan, Requests(settings, _HOOK_TIMEOUT_S), settings))


def sealed(event: dict[str, Any], plan: Plan, requests: Requests, settings: Settings) -> dict[str, Any]:
    """Returns once the holders have the key."""
    check_installed()
    values = {pointer: value_at(event["data"], pointer) for pointer in plan.pointers}
    if any(map(has_sealed, values.values())):
        # Nobody could decrypt it: readers find only the outer field.
        raise MalformedError("A field to be encrypted already contains an encrypted one.")
    key = key_for(plan, event["source"], requests, settings.policy)
    name = [event["source"], event["id"]]

    def replace(value: Any, pointer: str) -> Any:
        if pointer in values:
            return _sealed_value(value, [*name, pointer], key)
        if isinstance(value, list):
            return [replace(item, f"{pointer}/{index}") for index, item in enumerate(value)]
        if isinstance(value, dict):
            return {member: replace(item, below(pointer, member)) for member, item in value.items()}
        return value

    result = {**event, "subject": key.pseudonym or event["subject"], "data": replace(event["data"], "")}
    if key.mac_key:
        result["sealmac"] = _mac(key.mac_key, name) + _mac(key.mac_key, [*name, values])
    return result


def _sealed_value(value: Any, place: list[str], key: PersonKey) -> dict[str, Any]:
    salt, nonce, plain = os.urandom(32), os.urandom(12), json_text(value).encode()
    padding = b" " * (-len(plain) % _PADDED_BYTES)
    encrypted = encrypt(key.secret, nonce, salt + plain + padding, json_text([_LABEL, *place]).encode())
    commitment = sha256(_LABEL.encode() + salt + plain).hex()
    return {MARK: {"key": key.id, "commitment": commitment, "ciphertext": base64.b64encode(nonce + encrypted).decode()}}


def _mac(key: bytes, value: Any) -> str:
    return hmac.digest(key, json.dumps(value, sort_keys=True).encode(), "sha256").hex()[:16]
