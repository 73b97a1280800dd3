"""Reads entries and their proofs from a node."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import datetime, timezone
from typing import Any, Literal

from ._errors import MalformedError
from ._events import time_text
from ._proofs.container import ENTRY, PATH, POLICY, RECORDS, UPDATES
from ._proofs.encoding import WHOLE_MAX, array, from_base64, instant, mapping, milliseconds, moment, string, text, whole
from ._proofs.entries import read_entries
from ._proofs.envelope import read_envelope
from ._proofs.keys import backend
from ._proofs.payloads import claims_of, events_of
from ._proofs.policy import Policy
from ._proofs.updates import Update, follow, parse_updates, update_files
from ._proofs.verifier import verify_files
from ._requests import Requests, response_of_node
from ._sender import log
from ._settings import settings
from ._verify import File, Proof, read_policy

_PAGE = 100
_MIXED = (
    "The result is incomplete: some of your events are in mixed batches with events outside your scope, which are "
    "withheld. Ask for a token with a wider scope."
)


@dataclass(frozen=True)
class Entry:
    """An entry as a node shows it. Its content matches its id; the rest is not verified."""

    id: str
    index: int
    #: `ordered` or `final`.
    status: str
    payload_type: str
    #: The signed bytes, which keep the spelling of every number.
    payload: bytes = field(repr=False)
    #: All of its CloudEvents, also those of a batch that do not match the query.
    events: list[dict[str, Any]]
    recorded_at: datetime | None
    submitter: str | None


def query(
    *,
    source: str | None = None,
    type: str | None = None,
    subject: str | None = None,
    submitter: str | None = None,
    since: datetime | None = None,
    until: datetime | None = None,
    order: Literal["desc", "asc"] = "desc",
    limit: int | None = None,
    timeout: float = 30.0,
) -> Iterator[Entry]:
    """Yields the entries that match, and requests further pages as they are needed.

    source, type, subject: values, or patterns in which * stands for any text.
    since, until: when the ledger recorded the entry, both inclusive.
    order: by position in the ledger; the newest entry comes first by default.
    timeout: for each page, with its retries.

    Raises NodeError, and UndecidedError at an entry of a type that needs a newer release.
    """
    current = settings()
    filters = {"source": source, "type": type, "subject": subject, "submitter": submitter}
    params: dict[str, Any] = {name: value for name, value in filters.items() if value is not None}
    for name, time in (("from", since), ("to", until)):
        if time is not None:
            params[name] = time_text(milliseconds(time) / 1000)
    left = WHOLE_MAX if limit is None else limit
    has_warned = False
    while left > 0:
        page = Requests(current, timeout).ask("entry.query", {**params, "order": order, "limit": min(left, _PAGE)})
        with response_of_node():
            entries = [_entry(view) for view in array(page.get("entries"), '"entries"', 0, min(left, _PAGE))]
            if "next" in page and page["next"] == params.get("cursor"):
                raise MalformedError("It repeats a page.")
        if page.get("mixed") and not has_warned:
            log.warning(_MIXED)
            has_warned = True
        yield from entries
        if "next" not in page:
            return
        params["cursor"] = page["next"]
        left -= len(entries)


def _entry(value: Any) -> Entry:
    view = mapping(value, "An entry")
    envelope = read_envelope(view.get("entry"))
    if envelope.id != view.get("id"):
        raise MalformedError("An entry does not match its id.")
    claims_of(envelope)
    return Entry(
        id=envelope.id,
        index=whole(view.get("index"), '"index"'),
        status=text(view.get("status"), '"status"'),
        payload_type=envelope.payload_type,
        payload=envelope.payload,
        events=events_of(envelope),
        recorded_at=moment(instant(view["recorded"], '"recorded"')) if "recorded" in view else None,
        submitter=text(view["submitter"], '"submitter"') if "submitter" in view else None,
    )


def prove(entry_id: str, *, policy: File | None = None, timeout: float = 30.0) -> Proof:
    """Fetches the proof of an entry, and waits until the entry is final.

    policy: the trust policy of whoever will verify the proof. The proof then has the membership changes since that
    policy, and is verified before it is returned. Without it, only the hashes are checked.

    Raises NodeError, and the errors of `verify`.
    """
    if not isinstance(entry_id, str):
        raise TypeError("prove takes the id of an entry, such as receipt.id.")
    trusted = None if policy is None else read_policy(policy)
    if trusted:
        backend()
    validators = trusted.validators() if trusted else None
    requests = Requests(settings(), timeout)
    result = requests.ask("entry.prove", {"id": entry_id, **({"since": validators[1]} if validators else {})})
    with response_of_node():
        names = {"entry": ENTRY, "proof": PATH, "records": RECORDS, "policy": POLICY}
        files = {name: string(result[part], name).encode() for part, name in names.items() if part in result}
        claimed = read_entries(files)
        if claimed.entries[0].envelope.id != entry_id:
            raise MalformedError("It proves another entry.")
        claimed.check_inclusion()
        if trusted:
            updates = _fetch_updates(requests, trusted, claimed.note.checkpoint.tree.size)
            for number, content in enumerate(update_files(updates)):
                if number == len(UPDATES):
                    raise MalformedError("It has more membership changes than fit into a proof. Use a newer policy.")
                files[UPDATES[number]] = content
            verify_files(files, trusted, None, milliseconds(datetime.now(timezone.utc)))
    return Proof(files)


def _fetch_updates(requests: Requests, policy: Policy, size: int) -> Iterator[Update]:
    """The changes before a tree of this size. Each page is verified, so that a node cannot send pages without end."""
    while validators := policy.validators():
        result = requests.ask("policy.updates", {"since": validators[1]})
        updates = parse_updates(from_base64(result.get("updates"), '"updates"'))
        needed = [update for update in updates if update.proof.note.checkpoint.tree.size < size]
        policy = follow(policy, needed, size)
        if policy.validators() == validators:
            return
        yield from needed
