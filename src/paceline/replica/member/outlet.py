"""Collect the output of the member's components: effects, entries, timers and turns.

All components share one `Outlet`. While the replica handles an event they add effects to it, and
the driver then carries those out in the same order. The outlet also holds the time of the event, so
no component reads a clock.

While Corosync is down, entries are queued here, and the replica delivers them to itself. The member
then forms a view of one without quorum, and applies `no-quorum-policy` through the same log as
always.
"""

from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from enum import IntEnum

from paceline.model.identifiers import NodeName
from paceline.replica.effects import CancelTimer, Effect, Note, RaiseAlert, Send, SetTimer
from paceline.replica.log.entries import Entry, encode_entry
from paceline.replica.log.tables import State
from paceline.replica.member.views.liveness import Liveness


@dataclass(frozen=True, slots=True, kw_only=True)
class Timer:
    """A named timer. `owner` is the callback that runs when it fires."""

    name: str
    owner: Callable[[], None]


class Turn(IntEnum):
    """Work that a component defers to the end of an event. Turns run in this order.

    One event can give a component many reasons to act, such as a hundred results to send. With a
    turn it acts once, on the final state. The volatile state comes first, so that it is stored
    before a `Hello` can let the others go on (`volatile_keeper`).
    """

    VOLATILE_STATE = 0
    HELLO = 1
    RESULTS = 2
    FENCINGS = 3
    REQUESTS = 4
    LEAVE = 5
    REARM = 6
    PLAN = 7


class Outlet:
    """The effects of the current event, the running timers, and the requested turns."""

    def __init__(self, state: State, liveness: Liveness) -> None:
        """Begin with Corosync disconnected, and with no effects, timers or turns."""
        self._state = state
        self._liveness = liveness
        self._effects: list[Effect] = []
        """Added by `emit`, and removed by `take`."""
        self._to_self: deque[bytes] = deque()
        """The entries sent while Corosync is down. `next_to_self` and `switch` remove them."""
        self._timers: dict[str, tuple[Timer, int]] = {}
        """The running timers by name, with their deadlines. Firing or cancelling removes one."""
        self._turns: set[Turn] = set()
        """Added by `want`. Each is removed just before it runs."""
        self.is_engine_up = False
        """Whether the daemon is connected to Corosync. Set by `switch`."""
        self.now_ms = 0
        """The time of the current event on the boot-time clock. Set by `begin`."""
        self.wall_ms = 0
        """The time of the current event on the wall clock. Set by `begin`."""

    def begin(self, now_ms: int, wall_ms: int) -> None:
        """Start a new event at the given time, with no effects yet."""
        self.now_ms, self.wall_ms = now_ms, wall_ms
        self._effects = []

    def take(self) -> tuple[Effect, ...]:
        """Remove and return the effects that were added since the last call, in order."""
        effects, self._effects = tuple(self._effects), []
        return effects

    def emit(self, *effects: Effect) -> None:
        """Add effects for the driver to carry out."""
        self._effects.extend(effects)

    # Turns

    def want(self, *turns: Turn) -> None:
        """Request these turns for the end of the current event.

        If a running turn requests itself or an earlier turn, that runs after the next event. So a
        component can poll for a condition without causing an endless loop.
        """
        self._turns.update(turns)

    def take_turns(self) -> Iterator[Turn]:
        """Yield the requested turns in order, each at most once."""
        for turn in Turn:
            if turn in self._turns:
                self._turns.remove(turn)
                yield turn

    # Entries

    def send(self, entry: Entry) -> None:
        """Multicast an entry, or queue it for this member alone while Corosync is down.

        Every entry counts as a heartbeat, so it postpones the next `Ping` (`liveness`).
        """
        payload = encode_entry(entry)
        self._liveness.sent(self.now_ms)
        if self.is_engine_up:
            self.emit(Send(payload=payload))
        else:
            self._to_self.append(payload)

    def next_to_self(self) -> bytes | None:
        """Remove and return the oldest entry that was sent while Corosync was down."""
        return self._to_self.popleft() if self._to_self else None

    def switch(self, *, is_engine_up: bool) -> None:
        """Record that Corosync was connected or lost, and drop the queued entries.

        Their view ends with this change, so the log would refuse them.
        """
        self.is_engine_up = is_engine_up
        self._to_self.clear()

    # Timers

    def set_timer(self, timer: Timer, wait_ms: int) -> None:
        """Start a timer. A running timer of the same name is replaced."""
        self._timers[timer.name] = (timer, self.now_ms + wait_ms)
        self.emit(SetTimer(name=timer.name, at_ms=self.now_ms + wait_ms))

    def set_timer_once(self, timer: Timer, wait_ms: int) -> None:
        """Start a timer unless it is running, in which case it keeps its deadline."""
        if timer.name not in self._timers:
            self.set_timer(timer, wait_ms)

    def cancel_timer(self, timer: Timer) -> None:
        """Cancel a timer if it is running."""
        if self._timers.pop(timer.name, None) is not None:
            self.emit(CancelTimer(name=timer.name))

    def has_timer(self, timer: Timer) -> bool:
        """Return whether a timer is running."""
        return timer.name in self._timers

    def fire(self, name: str) -> None:
        """Call a timer's owner, unless the timer has been cancelled or postponed meanwhile.

        The driver must never fire a timer early, because that would look like a postponed one.
        """
        timer, at_ms = self._timers.get(name, (None, 0))
        if timer is not None and at_ms <= self.now_ms:
            del self._timers[name]
            timer.owner()

    # The daemon's log, and alerts

    def note(self, level: str, code: str, message: str) -> None:
        """Add a line to the daemon's log, marked with the current position."""
        position = self._state.core.value.position
        self.emit(Note(level=level, code=code, message=message, position=position))

    def alert(self, kind: str, node: NodeName, facts: tuple[tuple[str, str], ...]) -> None:
        """Raise an alert for the configured alert agents."""
        position = self._state.core.value.position
        self.emit(RaiseAlert(kind=kind, node=node, facts=facts, position=position))
