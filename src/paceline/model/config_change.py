"""One change of the configuration, as it may be shown: secret values are already masked."""

from msgspec import Struct


class Intent(Struct, frozen=True, kw_only=True):
    """What the user did, for the history and for a preview.

    `done` is such as "added the address 10.0.0.9 to web", and `planned` "add the address ...".
    """

    done: str
    planned: str


class ChangedValue(Struct, frozen=True, kw_only=True):
    """One setting, such as `configfile`, `meta target-role` or `op start 0s`; None is "not set".

    `is_explained`: it only follows from the `intents` of its thing.
    """

    path: str
    before: str | None
    after: str | None
    is_explained: bool = False


class ChangedThing(Struct, frozen=True, kw_only=True):
    """A resource, constraint, node or other named thing that was `added`, `removed` or `changed`.

    `undo` is the command that puts back only this thing, or empty if there is none.
    """

    change: str
    kind: str
    name: str
    values: tuple[ChangedValue, ...] = ()
    undo: str = ""
    intents: tuple[Intent, ...] = ()


class ConfigChange(Struct, frozen=True, kw_only=True):
    """Who changed what, and when (ms since 1970, in whole seconds).

    `checkpoint` is the number of this node's checkpoint from just before the change, 0 if unknown.
    `later_changes` counts the changes since, which restoring that checkpoint would undo too.
    """

    time_ms: int
    user: str = ""
    client: str = ""
    node: str = ""
    things: tuple[ChangedThing, ...] = ()
    checkpoint: int = 0
    later_changes: int = 0
