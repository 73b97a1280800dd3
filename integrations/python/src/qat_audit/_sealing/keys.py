"""The keys of people. A person's events share one for a day, and a majority of the holders has it before it is used."""

from __future__ import annotations

import base64
import contextlib
import functools
import hmac
import os
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .._errors import NodeError
from .._proofs.certificate import DAY_MS
from .._proofs.encoding import array, canonical, hex_hash, moment
from .._proofs.tree import sha256
from .._requests import Requests, TemporaryError, response_of_node
from .._settings import spool_directory
from .._verify import File
from .ciphers import wrap_key
from .copies import Plan
from .readers import Readers, current_readers

_KEYS_MAX = 50_000


@dataclass(frozen=True, repr=False)
class PersonKey:
    id: str
    secret: bytes
    pseudonym: str | None
    #: Without it, an event with other values under the same id passes for a duplicate.
    mac_key: bytes | None


def key_for(plan: Plan, source: str, requests: Requests, policy: File | None) -> PersonKey:
    owner = (plan.data_subject, source, plan.pseudonym)
    while True:
        readers, erased_ms = current_readers(requests, policy)
        now_ms = time.time_ns() // 1_000_000
        keys = _keys_while(readers.decision, erased_ms, now_ms // DAY_MS)
        # The holders refuse keys from before an erasure, and this clock may be behind.
        if key := keys.get(owner) or _new_key(plan, source, requests, readers, max(now_ms, erased_ms + 1)):
            if len(keys) >= _KEYS_MAX:
                keys.clear()
            # A node of an earlier release has no salts, and does not report erasures either.
            if key.mac_key:
                keys[owner] = key
            return key
        requests.pause(TemporaryError("The person was erased a moment ago. Try again.", "unavailable"))


@functools.lru_cache(maxsize=1)
def _keys_while(decision: str, erased_ms: int, day: int) -> dict[tuple[str, str, bool], PersonKey]:
    """The cache, which starts empty whenever an argument changes."""
    return {}


def _new_key(plan: Plan, source: str, requests: Requests, readers: Readers, time_ms: int) -> PersonKey | None:
    """None if an erasure has overtaken it."""
    secret, salt, pseudonym = os.urandom(32), _salt(plan, source, requests), None
    record: dict[str, Any] = {
        "subject": plan.data_subject,
        "time": moment(time_ms).isoformat(timespec="milliseconds").replace("+00:00", "Z"),
        "readers": [
            {"reader": reader, "wrapped": base64.b64encode(wrap_key(secret, public)).decode()}
            for reader, public in readers.keys.items()
        ],
    }
    if plan.pseudonym and salt:
        record.update(salt=salt.hex(), source=source)
        digest = sha256(b"quantum-audit-trail/pseudonym/v1" + salt + plan.data_subject.encode())
        pseudonym = f"person:{digest.hex()[:32]}"
    with response_of_node():
        if array(requests.ask("vault.keep", {"keys": [record]}).get("erased"), '"erased"', 0, 1):
            return None
    mac_key = hmac.digest(_sender_secret(spool_directory()), salt, "sha256") if salt else None
    return PersonKey(sha256(canonical(record)).hex(), secret, pseudonym, mac_key)


def _salt(plan: Plan, source: str, requests: Requests) -> bytes | None:
    """Only a pseudonym cannot do without one."""
    ask = requests.ask if plan.pseudonym else requests.ask_once
    try:
        result = ask("vault.salts", {"people": [{"subject": plan.data_subject, "source": source}]})
        with response_of_node():
            return hex_hash(array(result.get("salts"), '"salts"', 1, 1)[0], "A salt")
    except NodeError:
        if plan.pseudonym:
            raise
        return None


@functools.cache
def _sender_secret(directory: Path) -> bytes:
    """Later processes have the same one, if the directory is writable."""
    path, secret = directory / "secret", os.urandom(32)
    with contextlib.suppress(OSError):
        directory.mkdir(parents=True, exist_ok=True, mode=0o700)
        with tempfile.NamedTemporaryFile(dir=directory, buffering=0) as draft:
            draft.write(secret)
            # Fails if the file exists, so concurrent processes agree.
            os.link(draft.name, path)
    with contextlib.suppress(OSError):
        if len(kept := path.read_bytes()) == len(secret):
            return kept
    return secret
