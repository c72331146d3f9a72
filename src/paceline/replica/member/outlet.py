"""Where effects go: in order, with the event's time; timers, turns, entries to the ring.

Without an engine, entries to the group are entries to ourselves: a member alone, in a view of its
own, goes on through the same log.
"""

from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from enum import IntEnum

from paceline.model.identifiers import NodeName
from paceline.replica.effects import CancelTimer, Effect, Note, RaiseAlert, Send, SetTimer
from paceline.replica.log.entries import Entry, encode_entry
from paceline.replica.log.tables import State
from paceline.replica.member.liveness import Liveness


@dataclass(frozen=True, slots=True, kw_only=True)
class Timer:
    """Something that is due after a while: `owner` is the method of the part that waits for it."""

    name: str
    owner: Callable[[], None]


class Turn(IntEnum):
    """What is done at the end of an event that brought its part something new; in this order."""

    VOLATILE_STATE = 0
    HELLO = 1
    RESULTS = 2
    FENCINGS = 3
    REQUESTS = 4
    LEAVE = 5
    PLAN = 6


class Outlet:
    """Collects the effects of one event, and who has a turn at its end."""

    def __init__(self, state: State, liveness: Liveness) -> None:
        """Begin without an engine and with nothing to do."""
        self._state = state
        self._liveness = liveness
        self._effects: list[Effect] = []
        self._to_self: deque[bytes] = deque()
        self._timers: dict[str, tuple[Timer, int]] = {}
        self._turns: set[Turn] = set()
        self.is_engine_up = False
        self.now_ms = 0
        self.wall_ms = 0

    def begin(self, now_ms: int, wall_ms: int) -> None:
        """A new event: its effects begin here."""
        self.now_ms, self.wall_ms = now_ms, wall_ms
        self._effects = []

    def take(self) -> tuple[Effect, ...]:
        """Return the effects of the event that were not taken yet, in order."""
        effects, self._effects = tuple(self._effects), []
        return effects

    def emit(self, *effects: Effect) -> None:
        """Add effects."""
        self._effects.extend(effects)

    # Turns

    def want(self, *turns: Turn) -> None:
        """Something new came to these: they have a turn when the event was taken.

        Who wants its own turn again while it has it gets it after the next event.
        """
        self._turns.update(turns)

    def take_turns(self) -> Iterator[Turn]:
        """Yield the turns that are wanted, in their order."""
        for turn in Turn:
            if turn in self._turns:
                self._turns.remove(turn)
                yield turn

    # Entries

    def send(self, entry: Entry) -> None:
        """Multicast an entry."""
        payload = encode_entry(entry)
        self._liveness.sent(self.now_ms)
        if self.is_engine_up:
            self.emit(Send(payload=payload))
        else:
            self._to_self.append(payload)

    def next_to_self(self) -> bytes | None:
        """Return the next entry to ourselves, where there is no engine."""
        return self._to_self.popleft() if self._to_self else None

    def switch(self, *, is_engine_up: bool) -> None:
        """The engine came or went: what was under way to ourselves is void."""
        self.is_engine_up = is_engine_up
        self._to_self.clear()

    # Timers

    def set_timer(self, timer: Timer, wait_ms: int) -> None:
        """Let a timer fire after a while; it replaces one of the same name."""
        self._timers[timer.name] = (timer, self.now_ms + wait_ms)
        self.emit(SetTimer(name=timer.name, at_ms=self.now_ms + wait_ms))

    def set_timer_once(self, timer: Timer, wait_ms: int) -> None:
        """Let a timer fire after a while, unless it runs already."""
        if timer.name not in self._timers:
            self.set_timer(timer, wait_ms)

    def cancel_timer(self, timer: Timer) -> None:
        """Forget a timer."""
        if self._timers.pop(timer.name, None) is not None:
            self.emit(CancelTimer(name=timer.name))

    def has_timer(self, timer: Timer) -> bool:
        """Say whether a timer runs."""
        return timer.name in self._timers

    def fire(self, name: str) -> None:
        """A timer fired: tell its owner, unless it was forgotten or set anew meanwhile."""
        timer, at_ms = self._timers.get(name, (None, 0))
        if timer is not None and at_ms <= self.now_ms:
            del self._timers[name]
            timer.owner()

    # People

    def note(self, level: str, code: str, message: str) -> None:
        """Add a line for the log."""
        position = self._state.core.value.position
        self.emit(Note(level=level, code=code, message=message, position=position))

    def alert(self, kind: str, node: NodeName, facts: tuple[tuple[str, str], ...]) -> None:
        """Tell alert agents."""
        position = self._state.core.value.position
        self.emit(RaiseAlert(kind=kind, node=node, facts=facts, position=position))
