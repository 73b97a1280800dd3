"""Makes events, and hands them to the sender."""

from __future__ import annotations

import atexit
import functools
import os
import subprocess
import sys
from typing import Any, Callable

from ._events import TYPE_PREFIX, new_event
from ._sealing.events import seal_for_spool
from ._secrets import for_log, without_secrets
from ._sender import Complete, Record, Sender, log
from ._settings import given, settings, spool_directory

_sender: Sender | None = None
_source = ""
#: What has to be recorded when the program ends.
at_end: list[Callable[[], None]] = []


def configure(
    rpc: str | None = None,
    token: str | None = None,
    source: str | None = None,
    spool: str | os.PathLike[str] | None = None,
    *,
    seal_rules: str | os.PathLike[str] | None = None,
    policy: str | os.PathLike[str] | bytes | None = None,
) -> None:
    """Says where events go. By default the environment does: QAT_RPC, QAT_TOKEN, QAT_SOURCE and QAT_SPOOL.

    source: a URI for the system that reports, such as "https://github.com/acme/chemistry".
    spool: a folder in which events wait while no node answers.
    seal_rules: the file of rules that say which fields are encrypted; by default QAT_SEAL_RULES.
    policy: the trust policy by which the readers of those fields are verified; by default the pinned one.
    """
    given.update(rpc=rpc, token=token, source=source, spool=spool)
    # A later call, such as one that renews the token, must not turn encryption off.
    given.update({name: value for name, value in (("seal_rules", seal_rules), ("policy", policy)) if value})
    _open()


def _open() -> Sender:
    global _sender, _source
    if _sender is not None:
        _sender.close()
    current = settings()
    _source = current.source
    _sender = Sender(current.rpc, current.token, spool_directory())
    if "multiprocessing.util" in sys.modules:
        # Processes of this module do not call `atexit`.
        sys.modules["multiprocessing.util"].Finalize(None, _end, exitpriority=100)
    return _sender


def _end() -> None:
    global _sender
    for finish in at_end:
        try:
            finish()
        except Exception as error:  # noqa: BLE001
            log.warning("A record is missing: %s", for_log(str(error)))
    at_end.clear()
    if _sender is not None:
        _sender.close()


def _forget() -> None:
    """A forked process has no threads of its parent. It opens a sender of its own."""
    global _sender
    _sender = None
    at_end.clear()


atexit.register(_end)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forget)


def _git(*args: str) -> str | None:
    """What Git says about the clone in which the program runs; None if there is none, or if it takes long."""
    try:
        found = subprocess.run(["git", *args], capture_output=True, text=True, timeout=1, check=True)
        return found.stdout.strip()
    except (OSError, subprocess.SubprocessError):
        return None


@functools.cache
def _commit() -> str | None:
    return _git("rev-parse", "--verify", "HEAD")


@functools.cache
def is_changed() -> bool:
    """Whether the commit lacks the program as it runs. Other new files do not matter, as they may be results."""
    return _commit() is not None and bool(
        _git("status", "--porcelain", "--untracked-files=no") or _git("status", "--porcelain", "--", *sys.argv[:1])
    )


def record(
    kind: str,
    subject: str,
    data: dict[str, Any],
    complete: Complete | None = None,
    event_id: str | None = None,
) -> Record:
    """Records an event of a type below `dev.quantum-audit-trail.quantum`. Returns at once.

    complete: adds to the event what takes time to compute. It runs in another thread.
    """
    sender = _sender or _open()
    current = settings()
    made = Record(new_event(_source, f"{TYPE_PREFIX}{kind}.v1", subject, data, event_id))

    def finish(event: dict[str, Any]) -> None:
        if complete is not None:
            complete(event)
        event.update(without_secrets({name: event[name] for name in ("source", "subject", "data")}))
        if commit := _commit():
            event.update(commit=commit, filledin="time commit")
        seal_for_spool(event, current)

    sender.add(made, finish)
    return made


def flush(timeout: float = 10.0) -> bool:
    """Waits until a node has all events of this program. Returns whether it does."""
    return _sender is None or _sender.flush(timeout)
