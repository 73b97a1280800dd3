"""One JSON-RPC call to a node, over HTTP."""

from __future__ import annotations

import json
import time
import urllib.error
import urllib.request
from typing import Any

TIMEOUT_S = 10.0
#: A response to a submission has some hundred bytes for each event.
_RESPONSE_BYTES = 4_000_000
#: The errors of a node that are about the event: refused, malformed, event-conflict, invalid-params, parse-error.
ABOUT_THE_EVENT = {-32001, -32002, -32006, -32602, -32700}


class RpcError(Exception):
    def __init__(self, error: dict[str, Any]) -> None:
        super().__init__(error.get("message", "the node refused the call"))
        facts = error.get("data")
        self.number = error.get("code")
        self.facts: dict[str, Any] = facts if isinstance(facts, dict) else {}
        self.is_about_the_event = self.number in ABOUT_THE_EVENT or self.facts.get("code") == "too-large"


def call(
    rpc: str,
    token: str | None,
    method: str,
    params: dict[str, Any],
    timeout: float = TIMEOUT_S,
    limit: int = _RESPONSE_BYTES,
) -> Any:
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
    headers = {"content-type": "application/json"}
    if token is not None:
        headers["authorization"] = f"Bearer {token}"
    request = urllib.request.Request(f"{rpc.rstrip('/').removesuffix('/rpc')}/rpc", body, headers)
    try:
        with _opener.open(request, timeout=timeout) as response:
            answer = json.loads(_read(response, timeout, limit))
    except urllib.error.HTTPError as error:
        with error:
            text = _read(error, timeout, limit)
        try:
            answer = json.loads(text)
        except ValueError:
            # A proxy may answer instead of the node.
            raise error from None
    if "error" in answer:
        raise RpcError(answer["error"])
    return answer["result"]


class _NoRedirects(urllib.request.HTTPRedirectHandler):
    """The token is for the node alone, and a redirected call would take it along."""

    def redirect_request(self, *_: Any) -> None:
        return None


_opener = urllib.request.build_opener(_NoRedirects)


def _read(response: Any, timeout: float, limit: int) -> bytes:
    """An answer of a bounded size, in a bounded time: a node may be broken, or hostile."""
    end = time.monotonic() + timeout
    found = bytearray()
    while part := response.read1(65_536):
        found += part
        if len(found) > limit or time.monotonic() > end:
            raise RuntimeError("the answer of the node has no end")
    # Unlike `read`, `read1` does not report a connection that ends before the announced length.
    if response.length:
        raise ConnectionError("the answer of the node is cut off")
    return bytes(found)
