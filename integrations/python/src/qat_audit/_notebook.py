"""How a notebook shows a record."""

from __future__ import annotations

from html import escape
from typing import Any, Protocol

from ._events import TYPE_PREFIX


class Shown(Protocol):
    event: dict[str, Any]
    status: str
    entry: str | None
    error: str | None


#: What a status means. Only `qat verify` proves that an entry is in the ledger.
_BADGES = {
    "waiting": ("#777", "on this machine, not sent yet"),
    "pending": ("#b8860b", "a node has it"),
    "ordered": ("#2a6fb0", "in the ledger"),
    "final": ("#2e7d32", "in the ledger, certified"),
    "refused": ("#b00020", "refused"),
}


def card(record: Shown) -> str:
    color, meaning = _BADGES[record.status]
    event = record.event
    data = event.get("data", {})
    facts = [(name, value) for name, value in data.items() if isinstance(value, (str, int, float))]
    rows = "".join(
        f"<tr><th style='text-align:left'>{escape(str(name))}</th><td>{escape(str(value))[:120]}</td></tr>"
        for name, value in facts[:12]
    )
    proof = f"<p>To prove it: <code>qat prove {escape(record.entry)}</code></p>" if record.entry else ""
    error = f"<p>{escape(record.error)}</p>" if record.error else ""
    kind = escape(event["type"].removeprefix(TYPE_PREFIX))
    return (
        f"<div><b>{kind}</b> {escape(str(event['subject']))} "
        f"<span style='background:{color};color:#fff;border-radius:4px;padding:1px 6px'>{meaning}</span>"
        f"<table>{rows}</table>{error}{proof}</div>"
    )
