"""Requests for which the caller waits: retried until a deadline, and with every failure as a NodeError."""

from __future__ import annotations

import http.client
import random
import re
import ssl
import time
import urllib.error
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from ._errors import MalformedError, NodeError
from ._proofs.encoding import mapping
from ._rpc import TIMEOUT_S, RpcError, call
from ._secrets import for_log
from ._settings import Settings

#: A page of entries or of policy updates has a few megabytes.
_RESPONSE_BYTES = 64_000_000
#: unavailable, not-final and rate-limited.
_TEMPORARY = (-32005, -32007, -32008)
_BACKOFF_S, _BACKOFF_MAX_S = 0.1, 2.0


class TemporaryError(NodeError):
    """A later attempt may succeed."""

    retry_after = 0.0


class Requests:
    """Idempotent requests that share one deadline."""

    def __init__(self, settings: Settings, timeout: float) -> None:
        if not re.fullmatch(r"https?://[^\s,/@]+(/[!-+\--~]*)?", settings.rpc):
            raise ValueError("The node's address (QAT_RPC) must be one URL such as https://node.example:8480.")
        self._token = settings.token.strip() if settings.token else None
        if self._token and not re.fullmatch("[!-~]+", self._token):
            raise ValueError("The token (QAT_TOKEN) has white space or characters beyond ASCII.")
        self._rpc = settings.rpc
        self._end = time.monotonic() + timeout
        self._backoff = _BACKOFF_S

    def remaining(self) -> float:
        return max(self._end - time.monotonic(), 0)

    def ask(self, method: str, params: dict[str, Any]) -> dict[str, Any]:
        while True:
            try:
                return self.ask_once(method, params)
            except TemporaryError as error:
                self.pause(error)

    def pause(self, error: TemporaryError) -> None:
        """Waits before the next attempt, or raises the error if there is no time for one."""
        delay = max(self._backoff * random.uniform(0.5, 1), error.retry_after)
        if delay >= self.remaining():
            raise error
        time.sleep(delay)
        self._backoff = min(2 * self._backoff, _BACKOFF_MAX_S)

    def ask_once(self, method: str, params: dict[str, Any]) -> dict[str, Any]:
        timeout = min(self.remaining() + 1, 3 * TIMEOUT_S)
        try:
            result = call(self._rpc, self._token, method, params, timeout, _RESPONSE_BYTES)
        except RpcError as error:
            raise _refusal(error) from None
        except (OSError, http.client.HTTPException) as error:
            is_permanent = isinstance(getattr(error, "reason", None), ssl.SSLCertVerificationError) or (
                isinstance(error, urllib.error.HTTPError) and error.code < 500 and error.code not in (408, 429)
            )
            message = f"No node responded at {self._rpc}: {for_log(str(error))}. Check QAT_RPC and the node."
            raise (NodeError if is_permanent else TemporaryError)(message, "unreachable") from error
        except (ValueError, LookupError, TypeError, AttributeError, RuntimeError) as error:
            raise NodeError(f"The response from {self._rpc} is not that of a node.", "bad-answer") from error
        with response_of_node():
            return mapping(result, "The result")


def _refusal(error: RpcError) -> NodeError:
    code, message = for_log(str(error.facts.get("code", "refused"))), for_log(str(error))
    if code == "unauthorized":
        message += " Set QAT_TOKEN, or call qat_audit.configure."
    if error.number not in _TEMPORARY:
        return NodeError(message, code)
    temporary = TemporaryError(message, code)
    if isinstance(after_ms := error.facts.get("retryAfterMs"), int):
        temporary.retry_after = min(after_ms, 3_600_000) / 1000
    return temporary


@contextmanager
def response_of_node() -> Iterator[None]:
    """A format error in this block is the node's fault."""
    try:
        yield
    except MalformedError as error:
        raise NodeError(f"The node sent an invalid response. {error}", "bad-answer") from None
    except UnicodeError:
        raise NodeError("The node sent an invalid response. It is not Unicode.", "bad-answer") from None
