"""Where events go: what `configure` was given, or else the environment."""

from __future__ import annotations

import os
import platform
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

given: dict[str, Any] = {}


@dataclass(frozen=True)
class Settings:
    rpc: str
    token: str | None = field(repr=False)
    source: str
    seal_rules: str | os.PathLike[str] | None = None
    policy: str | os.PathLike[str] | bytes | None = field(default=None, repr=False)


def settings() -> Settings:
    env = os.environ
    return Settings(
        rpc=given.get("rpc") or env.get("QAT_RPC") or "http://127.0.0.1:8480",
        token=given.get("token") or env.get("QAT_TOKEN"),
        source=given.get("source") or env.get("QAT_SOURCE") or f"//{platform.node() or 'localhost'}",
        seal_rules=given.get("seal_rules") or env.get("QAT_SEAL_RULES") or None,
        policy=given.get("policy"),
    )


def spool_directory() -> Path:
    state = Path(os.environ.get("XDG_STATE_HOME") or Path.home() / ".local/state") / "qat"
    return Path(given.get("spool") or os.environ.get("QAT_SPOOL") or state) / "python"
