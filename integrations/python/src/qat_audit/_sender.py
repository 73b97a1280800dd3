"""Keeps events on the disk until a node has them, and sends them.

The program that is recorded never waits for a node, and never sees an error of this module. One thread completes events
and writes them to the disk, so that a slow node delays nothing there. Another one sends them.
"""

from __future__ import annotations

import hashlib
import json
import logging
import os
import queue
import sys
import threading
import time
from pathlib import Path
from typing import Any, Callable, Iterator, Union
from weakref import WeakValueDictionary

from ._notebook import card
from ._rpc import ABOUT_THE_EVENT, TIMEOUT_S, RpcError, call
from ._secrets import for_log

log = logging.getLogger("qat_audit")

Complete = Callable[[dict[str, Any]], None]

#: Python gives the program its turn after as long. By default, each of its calls to a library could cost 5 ms.
_SWITCH_S = 0.0001
#: After a failure, events wait as long before they are sent again.
_RETRY_S = 30.0
#: How long the end of the program may take to write events to the disk, and then to send them.
_KEEP_END_S, _SEND_END_S = 10.0, 1.5
#: Events of one call. A node takes up to 1,024.
_AT_ONCE = 200
#: Below this size, a call fits any node.
_CALL_BYTES = 900_000


class Record:
    """An event, and what became of it. A notebook shows it as a card."""

    def __init__(self, event: dict[str, Any]) -> None:
        self.event = event
        #: `waiting` until a node has it, then `pending`, `ordered` or `final`, or `refused`.
        self.status = "waiting"
        #: The id of its entry, once a node has it.
        self.entry: str | None = None
        self.error: str | None = None

    def __repr__(self) -> str:
        return f"<{self.event['type']} {self.event['subject']}: {self.status}>"

    def _repr_html_(self) -> str:
        return card(self)


class Sender:
    """Sends events in their order. `folder` is shared by all programs of a user."""

    def __init__(self, rpc: str, token: str | None, folder: Path) -> None:
        self.rpc = rpc
        self.token = token
        self.folder = folder
        # Without a token, events have no destination yet.
        self._for = "" if token is None else f"-{hashlib.sha256(rpc.encode()).hexdigest()[:12]}"
        # Its `put` may be called by the garbage collector in the middle of another `put`.
        self._queue: queue.SimpleQueue[Union[tuple[Record, Complete], threading.Event]] = queue.SimpleQueue()
        self._records: WeakValueDictionary[str, Record] = WeakValueDictionary()
        self._news = threading.Event()
        self._hurry = threading.Event()
        self._is_sending = False
        self._has_failed = False
        self._has_lost = False
        self._said: set[str] = set()
        for work in (self._keep_events, self._send_events):
            threading.Thread(target=work, name="qat-audit", daemon=True).start()

    def add(self, record: Record, complete: Complete) -> None:
        """Returns at once. `complete` adds to the event what takes time to compute."""
        self._queue.put((record, complete))

    def flush(self, timeout: float = TIMEOUT_S) -> bool:
        """Waits until a node has all events. Returns whether it does."""
        end = time.monotonic() + timeout
        if not self._settle(timeout):
            return False
        self._news.set()
        self._hurry.set()
        while self._news.is_set() or self._is_sending:
            if time.monotonic() > end:
                return False
            time.sleep(0.002)
        return not self._has_lost and not any(self._waiting())

    def close(self) -> None:
        """Events that no node has by then stay on the disk, and the next program sends them."""
        if not self._settle(_KEEP_END_S):
            log.warning("The program ended before all of its events were written.")
        if not self._has_failed:
            self.flush(_SEND_END_S)

    def _settle(self, timeout: float) -> bool:
        """Waits until all events are on the disk."""
        done = threading.Event()
        self._queue.put(done)
        return done.wait(timeout)

    def _keep_events(self) -> None:
        while True:
            item = self._queue.get()
            if isinstance(item, threading.Event):
                # To complete an event may add others, such as the circuits of a run.
                if self._queue.empty():
                    item.set()
                else:
                    self._queue.put(item)
                continue
            record, complete = item
            usual = sys.getswitchinterval()
            sys.setswitchinterval(min(usual, _SWITCH_S))
            try:
                complete(record.event)
                self._keep(record)
                self._news.set()
            except Exception as error:  # noqa: BLE001
                record.status, record.error = "refused", for_log(str(error))
                self._has_lost = True
                self._say(f"An event could not be kept: {error}")
            finally:
                sys.setswitchinterval(usual)

    def _keep(self, record: Record) -> None:
        self.folder.mkdir(parents=True, exist_ok=True, mode=0o700)
        path = self.folder / f"{time.time_ns():020}-{os.getpid()}{self._for}.json"
        part = path.with_suffix(".part")
        with open(part, "w", encoding="utf-8", opener=_private) as file:
            json.dump(record.event, file)
            file.flush()
            os.fsync(file.fileno())
        self._records[path.name] = record
        part.rename(path)

    def _send_events(self) -> None:
        while True:
            self._news.wait()
            self._is_sending = True
            self._news.clear()
            try:
                self._send_waiting()
                self._has_failed = False
            except Exception as error:  # noqa: BLE001
                self._has_failed = True
                self._say(f"Events wait in {self.folder}, and are sent later: {error}")
            self._is_sending = False
            if self._has_failed:
                self._hurry.wait(_RETRY_S)
                self._hurry.clear()
                self._news.set()

    def _waiting(self) -> Iterator[Path]:
        """What is for this node, or for any. Another one may have another ledger, which keeps events for ever."""
        for path in self.folder.glob("*.json"):
            if path.stem.count("-") < 2 or path.stem.endswith(self._for):
                yield path
            else:
                self._say(f"Events in {self.folder} wait for another node. Programs with its address send them.")

    def _send_waiting(self) -> None:
        if self.token is None:
            raise RuntimeError("there is no token. Set QAT_TOKEN, or call qat_audit.configure")
        events: dict[Path, dict[str, Any]] = {}
        size = 0
        for path in sorted(self._waiting()):
            try:
                text = path.read_text(encoding="utf-8")
                event = json.loads(text)
            except FileNotFoundError:
                # Another program has sent it.
                continue
            except ValueError:
                _rename(path, ".damaged")
                continue
            if events and (len(events) == _AT_ONCE or size + len(text) > _CALL_BYTES):
                self._send(events)
                events, size = {}, 0
            events[path] = event
            size += len(text)
        if events:
            self._send(events)

    def _send(self, events: dict[Path, dict[str, Any]]) -> None:
        try:
            params = {"events": list(events.values()), "wait": "ordered"}
            answers = call(self.rpc, self.token, "event.submit", params)["events"]
            if len(answers) != len(events):
                raise RuntimeError("the node has answered something else than was asked")
        except RpcError as error:
            if not error.is_about_the_event:
                raise
            if len(events) > 1:
                # One of them spoils the call.
                for path, event in events.items():
                    self._send({path: event})
                return
            answers = [{"error": {"message": str(error), "code": min(ABOUT_THE_EVENT)}}]
        for (path, event), answer in zip(events.items(), answers):
            record = self._records.get(path.name) or Record(event)
            if "error" in answer:
                refusal = RpcError(answer["error"])
                if not refusal.is_about_the_event:
                    raise refusal
                record.status, record.error = "refused", str(refusal)
                log.warning("The ledger refused %s: %s", event.get("type"), for_log(str(refusal)))
                _rename(path, ".refused")
                continue
            if answer["status"] not in ("pending", "ordered", "final"):
                raise RuntimeError("the node has answered something else than was asked")
            record.status, record.entry = answer["status"], str(answer["id"])
            if record.status == "pending":
                raise RuntimeError("the node has not ordered them yet")
            path.unlink(missing_ok=True)

    def _say(self, message: str) -> None:
        """Once, so that a loop does not fill the log."""
        message = for_log(message)
        if message not in self._said and len(self._said) < 10:
            self._said.add(message)
            log.warning("%s", message)


def _private(path: str, flags: int) -> int:
    return os.open(path, flags, 0o600)


def _rename(path: Path, suffix: str) -> None:
    """Keeps the file for people. Another program may have been faster."""
    try:
        path.rename(path.with_suffix(suffix))
    except FileNotFoundError:
        pass
