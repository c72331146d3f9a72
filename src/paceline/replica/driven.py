"""The replica as its drivers see it: the daemon's loop, and the simulator's."""

from collections.abc import Iterator
from typing import Protocol

from paceline.model.client_network import VirtualAddress
from paceline.model.status import ClusterStatus
from paceline.replica.effects import Effect
from paceline.replica.events import Event


class DrivenReplica(Protocol):
    """A state machine that is driven by events and answers with effects."""

    def handle(self, event: Event, *, now_ms: int, wall_ms: int) -> tuple[Effect, ...]:
        """Return what to do next, in order."""
        ...

    def status(self) -> ClusterStatus:
        """Return what is known now."""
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
        """The format in which entries are sent (`docs/guide/upgrading.md`)."""
        ...

    def has_majority(self) -> bool:
        """Say whether the members hold most of the votes, and have the latest configuration."""
        ...

    def is_vote_needed(self) -> bool:
        """Say whether the other members would have no quorum without this one."""
        ...

    def era(self) -> int:
        """Return how often the configuration has skipped epochs to outrank an absent node's."""
        ...

    def is_settled(self) -> bool:
        """Say whether there is quorum, the configuration is durable, and no node is in doubt."""
        ...

    def is_idle(self) -> bool:
        """Say whether nothing is wanted and nothing runs."""
        ...

    def internals(self) -> dict[str, str]:
        """Return figures for people."""
        ...


class SteppedReplica(DrivenReplica, Protocol):
    """One that can be driven in steps, so that a loop turns between them."""

    def steps(self, event: Event, *, now_ms: int, wall_ms: int) -> Iterator[tuple[Effect, ...]]:
        """Yield what `handle` returns, step by step; no other event before the last one."""
        ...

    @property
    def last_entry(self) -> str:
        """The kind of the entry that was delivered last."""
        ...

    def active_addresses(self) -> tuple[VirtualAddress, ...]:
        """Return the virtual IPs that are active on any node."""
        ...
