"""Recurring operations: when each runs next, and which of its results say something new."""

import zlib
from asyncio import TimerHandle
from dataclasses import dataclass

from paceline.cib.parse.attributes import number_or
from paceline.model.identifiers import ResourceId
from paceline.model.idle_monitors import ACTION_META
from paceline.model.operation import Operation
from paceline.model.status import OperationOutcome

RecurringKey = tuple[ResourceId, str, int]
"""Resource, task, interval in milliseconds."""
PLACES = 20
"""In each interval. Operations that share a place also share the daemon's wake-ups."""


@dataclass(slots=True)
class Recurring:
    """One recurring operation of this node, from its first run until it is cancelled."""

    operation: Operation
    last_rc: int | None = None
    last_outcome: OperationOutcome | None = None
    last_rc_change_ms: int = 0
    last_output_crc: int | None = None
    is_cancelled: bool = False
    timer: TimerHandle | None = None
    """None while a run waits for its turn, or is under way."""
    is_hurried: bool = False
    """Something has changed since that run was asked for, so the next one follows at once."""
    rests_until_ms: int = 0
    """Until then, a run is left out if its result is known to be the same as the last one's."""

    @property
    def key(self) -> RecurringKey:
        """What it is known by."""
        action = self.operation.action
        return action.resource, action.task, action.interval_ms

    @property
    def idle_ms(self) -> int:
        """Its idle interval; 0 if it has none."""
        return number_or(dict(self.operation.action.meta).get(ACTION_META), 0)

    def begin_rest(self, now_ms: int) -> None:
        """Begin the idle interval after a run, if the operation has one."""
        action = self.operation.action
        if idle_ms := self.idle_ms:
            self.rests_until_ms = now_ms + wait_ms((action.resource, action.task, idle_ms), now_ms)

    def take(self, outcome: OperationOutcome, rc: int, *, run_ms: int) -> bool:
        """Take a run's answer; say whether it is new. `run_ms`: when it ran, since 1970."""
        is_new = (outcome, rc) != (self.last_outcome, self.last_rc)
        if is_new:
            self.last_outcome, self.last_rc, self.last_rc_change_ms = outcome, rc, run_ms
        return is_new

    def take_output(self, rc: int, output: str) -> bool:
        """Take a run's output; say whether it, or the exit status, differs from the last run's."""
        crc = zlib.crc32(f"{rc} {output}".encode(errors="replace"))
        is_new, self.last_output_crc = crc != self.last_output_crc, crc
        return is_new


def wait_ms(key: RecurringKey, now_ms: int) -> int:
    """Return how long to wait from now until the next run.

    Each operation has a fixed place in its interval, from its name, so that a thousand of them are
    spread evenly and stay so; the next place that is at least half an interval away is taken.
    """
    resource, task, interval_ms = key
    place = zlib.crc32(f"{resource}_{task}".encode()) % PLACES * interval_ms // PLACES
    half = interval_ms // 2
    return half + (place - now_ms - half) % interval_ms
