"""Apply changes of transient attributes, public and private.

A private attribute (`attrd_updater --private`) is a value that agents exchange among themselves.
It is replicated and lasts as long as a public one, but it is kept in a table of its own: no status,
CIB or history shows it, and a change causes no new plan. So an agent can write one during a
notification without interrupting the plan that sent the notification.
"""

from paceline.replica.log.entries import AttributesSet
from paceline.replica.log.happenings import AttributeChanged, AttributesSettle, Happening
from paceline.replica.log.history_rows import counted
from paceline.replica.log.tables import State

NEVER_PRIVATE = ("shutdown", "terminate")
"""Attributes that the cluster acts on, besides those that begin with `#`."""


def set_attributes(state: State, entry: AttributesSet, happened: list[Happening]) -> None:
    """Apply the entry. If a public attribute changes, request a new plan, at once or delayed."""
    before = dict(state.attributes.get(entry.node) or ())
    public = dict(before)
    private = dict(state.private_attributes.get(entry.node) or ())
    for name, value in entry.values:
        values = private if name not in public and _is_private(state, entry, name) else public
        if value is None:
            values.pop(name, None)
            private.pop(name, None)
        else:
            values[name] = counted(values.get(name), value)
    state.set_private_attributes(entry.node, private)
    if public == before:
        return
    state.set_attributes(entry.node, public)
    if entry.delay_ms > 0:
        happened.append(AttributesSettle(delay_ms=entry.delay_ms))
    else:
        state.want_plan(f"attributes of {entry.node} changed")
    happened.extend(
        AttributeChanged(node=entry.node, name=name, value=public.get(name, ""))
        for name in dict(entry.values)
        if public.get(name) != before.get(name)
    )


def _is_private(state: State, entry: AttributesSet, name: str) -> bool:
    """Return whether the entry asks for a private attribute, or any node has this one as private.

    The attributes that the cluster itself acts on are always public: a private `shutdown` would
    keep its node from ever leaving.
    """
    if name in NEVER_PRIVATE or name.startswith("#"):
        return False
    return entry.is_private or any(name in dict(row) for row in state.private_attributes.values())
