"""The types of an event's data that says who saw or changed something."""

from typing import Any, Literal, TypedDict

RecordAction = Literal["read", "create", "update", "delete", "export", "disclose"]


class _Required(TypedDict):
    #: The person or program that did it, such as a login name.
    actor: str
    action: RecordAction
    #: What was read or changed, such as "medication".
    object: str
    #: "denied": the actor lacked the right. "failure": it went wrong for another reason.
    outcome: Literal["success", "failure", "denied"]


class AuditRecord(_Required, total=False):
    """Reports count it if the event's type ends with its action, as `data.updated` does.

    Derive a class from it for your own fields, such as the id of the person whose data it is.
    """

    #: Why, such as "treatment".
    purpose: str
    #: Who got the data of a disclosure or an export.
    recipient: str
    #: The values before and after a change.
    before: Any
    after: Any
