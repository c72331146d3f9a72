"""The interface of a replica that its drivers use: the daemon's event loop and the simulator."""

from collections.abc import Iterator
from typing import Protocol

from paceline.model.client_network import VirtualAddress
from paceline.model.status import ClusterStatus
from paceline.replica.effects import Effect
from paceline.replica.events import Event


class DrivenReplica(Protocol):
    """A state machine that takes events and returns effects, without doing any I/O."""

    def handle(self, event: Event, *, now_ms: int, wall_ms: int) -> tuple[Effect, ...]:
        """Handle one event, and return the effects that the driver must carry out in order."""
        ...

    def status(self) -> ClusterStatus:
        """Return the cluster's current status, as this member knows it."""
        ...

    def status_for_client(self, *, with_private: bool, with_history: bool) -> ClusterStatus:
        """Return the status, with or without private attributes and the operation history."""
        ...

    @property
    def configuration(self) -> bytes:
        """The `<cib>` document without status."""
        ...

    @property
    def version(self) -> str:
        """The configuration's version."""
        ...

    @property
    def format(self) -> int:
        """The format in which entries are sent (`docs/reference/formats.md`)."""
        ...

    def has_majority(self) -> bool:
        """Return whether the members hold most of the votes, and have the latest configuration."""
        ...

    def is_vote_needed(self) -> bool:
        """Return whether the other members would have no quorum without this one."""
        ...

    def era(self) -> int:
        """Return how often the epoch has jumped ahead to outrank an absent node's journal."""
        ...

    def is_settled(self) -> bool:
        """Return whether there is quorum, no pending change, and no unclean or silent node."""
        ...

    def is_idle(self) -> bool:
        """Return whether no plan is running or needed, and no action or request is in progress."""
        ...

    def internals(self) -> dict[str, str]:
        """Return the internal state for display, as in `status --internals`."""
        ...


class SteppedReplica(DrivenReplica, Protocol):
    """A replica that can handle an event in short steps, so that the event loop is not blocked."""

    def steps(self, event: Event, *, now_ms: int, wall_ms: int) -> Iterator[tuple[Effect, ...]]:
        """Yield the effects of `handle` in parts. No other event may be handled in between."""
        ...

    @property
    def level(self) -> int:
        """The feature level at which the cluster works."""
        ...

    @property
    def last_entry(self) -> str:
        """The kind of the entry that was delivered last."""
        ...

    def active_addresses(self) -> tuple[VirtualAddress, ...]:
        """Return the virtual IPs that are active on any node."""
        ...
