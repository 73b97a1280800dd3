"""Records any event, and waits for the ledger."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any, Literal

from ._errors import MalformedError, NodeError, UnconfirmedError
from ._events import new_event
from ._proofs.claims import read_event
from ._proofs.encoding import hex_hash, milliseconds, parse_json, reading, whole
from ._proofs.envelope import LEAF_BYTES_MAX
from ._requests import Requests, TemporaryError, response_of_node
from ._rpc import TIMEOUT_S
from ._sealing.events import plan_of, sealed
from ._secrets import without_secrets
from ._settings import settings

_STAGES = ("pending", "ordered", "final")


@dataclass(frozen=True)
class Receipt:
    """What the node says about an event. Only a proof shows that it is in the ledger."""

    #: The id of the entry that contains the event.
    id: str
    index: int
    #: `ordered` or `final`.
    status: str
    #: Whether the ledger already had the event.
    duplicate: bool
    #: The event as it was sent, after redaction and encryption.
    event: dict[str, Any]


def log(
    type: str,
    subject: str | None,
    data: Any = None,
    *,
    id: str | None = None,
    source: str | None = None,
    time: datetime | None = None,
    attributes: Mapping[str, str | int | bool] | None = None,
    redact: bool = True,
    wait: Literal["ordered", "final"] = "final",
    timeout: float = 30.0,
) -> Receipt:
    """Records an event, which the node signs. Retries until it has reached the stage `wait`.

    subject: None if a rule replaces it with a pseudonym.
    data: anything that the module `json` can encode.
    id: an idempotency key. The ledger records an event once for each source and id.
    time: when it happened; by default now.
    attributes: CloudEvents extension attributes.
    redact: whether secrets of the environment, and what looks like a token or password, are replaced with ***.

    Fields are encrypted by the rules of `configure` or QAT_SEAL_RULES before the event is sent.

    Raises UnconfirmedError if it is unknown whether the event was recorded, and any other QatError if it was not.
    """
    if wait not in _STAGES[1:]:
        raise ValueError('wait must be "ordered" or "final".')
    current = settings()
    event = new_event(source or current.source, type, "-" if subject is None else subject, data, id)
    if id is not None:
        # An empty id must be refused: a random one in its place would let a retry record a duplicate.
        event["id"] = id
    if time is not None:
        milliseconds(time)
        event["time"] = time.astimezone(timezone.utc).isoformat().replace("+00:00", "Z")
        del event["filledin"]
    extensions = dict(attributes or {})
    if taken := extensions.keys() & {*event, "filledin"}:
        raise ValueError(f"{min(taken)} is not an extension attribute.")
    if data is None:
        del event["data"]
    event = _checked({**event, **extensions})
    if redact:
        event.update(
            without_secrets({name: event[name] for name in event.keys() & {"source", "subject", "data", *extensions}})
        )
    plan = plan_of(event, current)
    if subject is None and not (plan and plan.pseudonym):
        raise MalformedError('The event needs a "subject", because no rule gives it a pseudonym. Check QAT_SEAL_RULES.')
    requests = Requests(current, timeout)
    return _submit(requests, _checked(sealed(event, plan, requests, current)) if plan else event, wait)


def _checked(event: dict[str, Any]) -> dict[str, Any]:
    with reading("The event"):
        try:
            encoded = json.dumps(event, allow_nan=False, ensure_ascii=False, separators=(",", ":")).encode()
        except (TypeError, ValueError, RecursionError) as error:
            raise MalformedError(f"It cannot be encoded as JSON: {error}.") from None
        parsed: dict[str, Any] = parse_json(encoded, LEAF_BYTES_MAX)
        read_event(parsed)
    return parsed


def _submit(requests: Requests, event: dict[str, Any], wait: str) -> Receipt:
    may_have_arrived = False
    try:
        while True:
            wait_ms = round(1000 * min(requests.remaining(), TIMEOUT_S))
            try:
                result = requests.ask_once("event.submit", {"event": event, "wait": wait, "timeoutMs": wait_ms})
                with response_of_node():
                    status = result.get("status")
                    if status not in _STAGES:
                        raise MalformedError("It has no status.")
                    if status in (wait, "final"):
                        entry_id, index = hex_hash(result.get("id"), '"id"'), whole(result.get("index"), '"index"')
                        duplicate = result.get("duplicate") is True and not may_have_arrived
                        return Receipt(entry_id.hex(), index, status, duplicate, event)
                raise TemporaryError(f"It is {status}, but not yet {wait}.", "timed-out")
            except TemporaryError as error:
                may_have_arrived = True
                requests.pause(error)
    except NodeError as error:
        if error.code == "event-conflict" or not (may_have_arrived or error.code in ("bad-answer", "internal")):
            raise
        message = f"The event may or may not be recorded. {error} To retry safely, pass id={event['id']!r}."
        unconfirmed = UnconfirmedError(message, "unconfirmed")
        unconfirmed.event_id = event["id"]
        raise unconfirmed from error
