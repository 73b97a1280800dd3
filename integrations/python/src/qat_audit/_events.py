"""Creates CloudEvents."""

from __future__ import annotations

import uuid
from datetime import datetime, timezone
from typing import Any

TYPE_PREFIX = "dev.quantum-audit-trail.quantum."


def time_text(seconds: float | None = None) -> str:
    """RFC 3339. Without `seconds` since 1970, it is now."""
    moment = datetime.now(timezone.utc) if seconds is None else datetime.fromtimestamp(seconds, timezone.utc)
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def new_event(source: str, event_type: str, subject: str, data: Any, event_id: str | None) -> dict[str, Any]:
    return {
        "specversion": "1.0",
        "id": event_id or str(uuid.uuid4()),
        "source": source,
        "type": event_type,
        "subject": subject,
        # Another run may record the same event again, at another time.
        "filledin": "time",
        "time": time_text(),
        "datacontenttype": "application/json",
        "data": data,
    }
