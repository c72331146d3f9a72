"""A run as an observer outside the cluster sees it. Times are those of its history."""

from msgspec import Struct


class Scene(Struct, frozen=True, kw_only=True):
    """The machines and the clients at one moment. The sets hold names of nodes."""

    serving: str = ""
    """The node from which clients get their page, if any."""
    holding: frozenset[str] = frozenset()
    """They have the virtual IP."""
    writing: frozenset[str] = frozenset()
    """They have mounted the shared disk."""
    connected: frozenset[str] = frozenset()
    """They run, and are on the clients' network."""
    hooked: frozenset[str] = frozenset()
    """Their last hook since the boot was `--on-active`."""


class Record(Struct, frozen=True, kw_only=True):
    """All that the judge gets, beside the history."""

    scenes: tuple[tuple[int, Scene], ...]
    """Each lasts from its time until the next one, and the last until `end_ms`."""
    end_ms: int
    last_scenes: tuple[Scene, ...] = ()
    """Those after `end_ms`, when an administrator starts the nodes that are left out."""
    resets: tuple[tuple[int, str], ...] = ()
    """When a fence device, a watchdog or a node itself cut the power of a running node."""
    left_out: frozenset[str] = frozenset()
    """The nodes that in the end are off, or do not run the cluster's programs."""
    acknowledged: frozenset[str] = frozenset()
    kept: frozenset[str] = frozenset()
    """The changes that both nodes have, after an administrator has started them."""
    exceptions: tuple[str, ...] = ()
