"""The errors of `log`, `query`, `prove` and `verify`. The quantum hooks raise none."""

from __future__ import annotations


class QatError(Exception):
    """An error with a stable `code`. Its message is for people, and may change."""

    def __init__(self, message: str, code: str = "error") -> None:
        super().__init__(message)
        self.code = code


class InvalidProofError(QatError):
    """The proof is false."""


class MalformedError(QatError):
    """A file or an event is unreadable, too large, or not in its format. Nothing was verified or recorded."""

    def __init__(self, message: str, code: str = "malformed") -> None:
        super().__init__(message, code)


class UndecidedError(QatError):
    """The proof is not verified, but may hold with another policy, checkpoint, key or clock, or a newer release."""


class MissingExtraError(QatError, ImportError):
    """A package that verification or encryption needs is not installed."""


class NodeError(QatError):
    """The node refused the request, could not be reached, or sent an invalid response."""


class UnconfirmedError(NodeError):
    """The event may or may not have been recorded. Logging it again with `event_id` as its id is safe."""

    event_id: str
