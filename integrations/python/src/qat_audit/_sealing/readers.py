"""Verifies whom the admins have named as readers. A node could otherwise name itself."""

from __future__ import annotations

import os
import re
from datetime import datetime, timezone
from pathlib import Path
from typing import Any, NamedTuple

from .._errors import InvalidProofError, MalformedError, NodeError, UndecidedError
from .._proofs.container import ENTRY, PATH, RECORDS, UPDATES
from .._proofs.encoding import (
    array,
    canonical,
    from_base64,
    from_base64url,
    members,
    milliseconds,
    string,
    text,
    to_base64url,
    whole,
)
from .._proofs.payloads import DECISION
from .._proofs.policy import Policy
from .._proofs.tree import sha256
from .._proofs.verifier import verify_files
from .._requests import Requests, response_of_node
from .._verify import File, read_policy

_TYPE = "dev.quantum-audit-trail.decision.vault.v1"
#: The end of the year 9998, which a datetime can still hold.
_TIME_MS_MAX = 253_370_764_800_000


class Readers(NamedTuple):
    #: The id of the admins' decision.
    decision: str
    #: Its time and index. The greater one is in force.
    precedence: tuple[int, int]
    #: Public keys by their ids.
    keys: dict[str, bytes]


#: The newest verified decision, by the log keys of the policy. A new ledger may have the name of an earlier one.
_known: dict[tuple[str, bytes], Readers] = {}


def current_readers(requests: Requests, given: File | None) -> tuple[Readers, int]:
    """Also returns the time of the last erasure in milliseconds, or 0."""
    policy = _pinned_policy(requests) if given is None else read_policy(given)
    logs = [(key.name, key.data) for key in policy.logs.values()]
    known = max((_known[log] for log in logs if log in _known), key=lambda each: each.precedence, default=None)
    params: dict[str, Any] = {"known": known.decision} if known else {}
    if validators := policy.validators():
        params["since"] = validators[1]
    result = requests.ask("vault.rules", params)
    with response_of_node():
        erased_ms = whole(result.get("erasedMs", 0), '"erasedMs"', most=_TIME_MS_MAX)
        readers = known if known and result.get("id") == known.decision else _verified(result, policy)
    if known and readers.precedence < known.precedence:
        message = "Nothing was recorded: the node has sent an outdated decision about the readers. Use another node."
        raise InvalidProofError(message, "verification-failed")
    _known.update(dict.fromkeys(logs, readers))
    return readers, erased_ms


def _verified(result: dict[str, Any], policy: Policy) -> Readers:
    proof = result.get("proof")
    if not isinstance(proof, dict):
        raise NodeError(
            "Nothing was recorded: the admins of this ledger have named no readers of encrypted fields yet. "
            "See: qat privacy vault set --help",
            "refused",
        )
    names = {"entry": ENTRY, "proof": PATH, "records": RECORDS}
    files = {name: string(proof.get(part), name).encode() for part, name in names.items()}
    if result.get("updates"):
        files[UPDATES[0]] = from_base64(result["updates"], '"updates"')
    try:
        [entry] = verify_files(files, policy, None, milliseconds(datetime.now(timezone.utc))).entries
        if entry.payload_type != DECISION or entry.events[0]["type"] != _TYPE:
            raise InvalidProofError("It proves another entry.", "verification-failed")
    except (InvalidProofError, UndecidedError) as error:
        message = f"Nothing was recorded: the node does not prove who the readers of encrypted fields are. {error}"
        raise type(error)(message, error.code) from None
    [event] = entry.events
    groups = array(members(event.get("data"), "The decision", "readers holders")["readers"], '"readers"', 1, 16)
    return Readers(entry.id, (_time_ms(event["time"]), entry.index), dict(map(_reader_key, groups)))


def _reader_key(group: Any) -> tuple[str, bytes]:
    jwk = members(members(group, "A group of readers", "name key")["key"], "The reader's key", "alg kty pub")
    if (jwk["alg"], jwk["kty"]) != ("ML-KEM-768", "AKP"):
        raise MalformedError("The key of a reader must be an ML-KEM-768 key.")
    return to_base64url(sha256(canonical(jwk))), from_base64url(jwk["pub"], '"pub"', 1184)


def _time_ms(time: str) -> int:
    """Python 3.10 parses neither "Z" nor fractions of every length."""
    usual = re.sub(r"\.\d+", lambda fraction: f"{fraction[0]}00"[:4], time.upper().replace("Z", "+00:00"))
    return milliseconds(datetime.fromisoformat(usual))


def _pinned_policy(requests: Requests) -> Policy:
    with response_of_node():
        ledger = text(requests.ask("access.get", {}).get("ledger"), '"ledger"')
    config = Path(os.environ.get("XDG_CONFIG_HOME", ""))
    usual = (config if config.is_absolute() else Path.home() / ".config") / "qat" / "policies"
    for path in sorted(Path(os.environ.get("QAT_POLICIES") or usual).glob("*.policy")):
        policy = read_policy(path)
        if any(key.name == ledger for key in policy.logs.values()):
            return policy
    raise UndecidedError(
        f"Nothing was recorded: the readers cannot be verified without the policy of the ledger {ledger}. Get it from "
        "somebody you trust, and call qat_audit.configure(policy=FILE), or pin it: qat policy pin NAME FILE",
        "no-trusted-policy",
    )
