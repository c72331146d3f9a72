"""The timeouts that a cluster with a quorum device and watchdogs has, and those it could have."""

from collections.abc import Mapping
from dataclasses import dataclass

from msgspec import Struct
from msgspec.structs import replace

from paceline.model.corosync.corosync_conf import Section
from paceline.model.corosync.watchdog_times import (
    STOP_MS,
    WatchdogTimes,
    fit_watchdog,
    read_device_times,
    stop_room_ms,
    takeover_ms,
    with_device_times,
)
from paceline.ports.node_calls import NodeFacts

STOP_S_MAX = 120
_OFFERED_STOPS_MS = (4000, 6000, STOP_MS, 20_000)


class Row(Struct, frozen=True, kw_only=True):
    """One set of timeouts, and what follows from it."""

    stop_ms: int
    watchdog_s: int
    wait_s: int
    takeover_ms: int
    is_current: bool = False
    is_recommended: bool = False


def row_of(conf: Section, times: WatchdogTimes) -> Row:
    """Return what these times mean with a corosync.conf."""
    return Row(
        stop_ms=max(0, stop_room_ms(conf, times.watchdog_s)),
        watchdog_s=times.watchdog_s,
        wait_s=times.wait_s,
        takeover_ms=takeover_ms(conf, times.wait_s),
    )


@dataclass(frozen=True, slots=True, kw_only=True)
class Guard:
    """The present timeouts of a cluster with a quorum device and watchdog fencing."""

    conf: Section
    watchdogs_s: Mapping[str, int]
    wait_s: int

    def has(self, conf: Section, times: WatchdogTimes) -> bool:
        """Say whether these times, and the device's of `conf`, are in effect."""
        is_device_same = read_device_times(conf) == read_device_times(self.conf)
        own = {WatchdogTimes(each, self.wait_s) for each in self.watchdogs_s.values()}
        return is_device_same and own == {times}

    @property
    def chosen_stop_ms(self) -> int:
        """The time to stop from which an earlier run derived these timeouts; else the usual one."""
        conf = with_device_times(self.conf)
        choices = sorted(range(1000, 1000 * STOP_S_MAX + 1, 1000), key=lambda x: abs(x - STOP_MS))
        return next((x for x in choices if self.has(conf, fit_watchdog(conf, x))), STOP_MS)


def find_guard(conf: Section, facts: Mapping[str, NodeFacts], wait_ms: int) -> Guard | None:
    """Return the timeouts; None unless the cluster has a quorum device and watchdog fencing."""
    watchdogs_s = {name: x.watchdog_ms // 1000 for name, x in facts.items() if x.watchdog_ms}
    if not (watchdogs_s and wait_ms and read_device_times(conf).timeout_ms):
        return None
    return Guard(conf=conf, watchdogs_s=watchdogs_s, wait_s=-(-wait_ms // 1000))


@dataclass(frozen=True, slots=True, kw_only=True)
class Fit:
    """The recommended corosync.conf and times for a cluster that has `guard` now."""

    guard: Guard
    conf: Section
    times: WatchdogTimes

    @property
    def is_in_effect(self) -> bool:
        """Whether the device and the watchdogs need no change."""
        return self.guard.has(self.conf, self.times)

    @property
    def rows(self) -> list[Row]:
        """The present times and some choices, the quickest failover first."""
        guard = self.guard
        now = row_of(guard.conf, WatchdogTimes(min(guard.watchdogs_s.values()), guard.wait_s))
        advised = row_of(self.conf, self.times)
        offered = (row_of(self.conf, fit_watchdog(self.conf, each)) for each in _OFFERED_STOPS_MS)
        rows = sorted({now, advised, *offered}, key=lambda row: (row.takeover_ms, row.stop_ms))
        return [replace(x, is_current=x == now, is_recommended=x == advised) for x in rows]
