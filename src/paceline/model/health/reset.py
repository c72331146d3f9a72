"""Why a node's machine was reset before its present boot, as the node itself knows it."""

from msgspec import Struct


class Reset(Struct, frozen=True, kw_only=True):
    """A reset by the watchdog, or one by the daemon. `why` is a clause that can follow "because".

    `time_ms` is by the node's own clock. This is stored and shared: fields may be added only.
    """

    time_ms: int
    why: str
    is_by_watchdog: bool = True
