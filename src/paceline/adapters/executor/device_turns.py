"""Whose turn it is at a fence device: many take one login at a time (`pcmk_action_limit`).

A fencing goes before the check whether a device is well, and never waits for one: that may hang.
"""

import asyncio
from collections import Counter, deque
from collections.abc import Callable

from paceline.model.identifiers import ResourceId

CHECKS_WAIT_SECONDS = 1.0
"""After a fencing the processors are for the services that waited for it. Fence agents are Python
programs: two checks beside them make their starts take twice as long on two processors."""


class DeviceTurns:
    """Gives turns, first come, first served. `done` must be called for each that began."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        """Begin with all devices free."""
        self._loop = loop
        self._running: Counter[ResourceId] = Counter()
        self._waiting: dict[ResourceId, deque[Callable[[], None]]] = {}
        self._before_checks = 0
        self._checks: list[Callable[[], None]] = []

    def ask(self, device: ResourceId, at_once: int, begin: Callable[[], None]) -> None:
        """Call `begin` when fewer than `at_once` runs are under way there; 0: at once."""
        self._before_checks += 1
        if at_once and self._running[device] >= at_once:
            self._waiting.setdefault(device, deque()).append(begin)
            return
        self._running[device] += 1
        begin()

    def ask_to_check(self, begin: Callable[[], None]) -> None:
        """Call `begin` when no run is under way at any device: two are often one switch."""
        if self._before_checks:
            self._checks.append(begin)
        else:
            begin()

    def hold_checks(self, seconds: float) -> None:
        """Let the checks wait for so long, although no run is under way."""
        self._before_checks += 1
        self._loop.call_later(seconds, self._make_way)

    def done(self, device: ResourceId) -> None:
        """A run ended: who has waited longest takes its place."""
        self._loop.call_later(CHECKS_WAIT_SECONDS, self._make_way)
        waiting = self._waiting.get(device)
        if waiting:
            waiting.popleft()()
        else:
            self._running[device] -= 1

    def _make_way(self) -> None:
        self._before_checks -= 1
        checks, self._checks = self._checks, []
        for begin in checks:
            self.ask_to_check(begin)
