"""The daemon goes before its own agents: else hundreds of them keep its loop from turning.

It runs with the lowest real-time priorities where Corosync runs with the highest; else with a
niceness; where that is not allowed either (a lab of an ordinary user), nothing is lost but speed.
A person who gave the daemon a policy or a niceness has decided otherwise. What the daemon starts,
and so every service, runs as if by anybody. Measured in `docs/internals/adr/0013`.

`posix_spawn` holds the whole daemon until the new program is loaded. So a process is started in
real time, one step behind the daemon's, and made ordinary right after that:

    with loading_first() as loading:
        pid = os.posix_spawn(..., **loading)
        make_ordinary(pid)
"""

import contextlib
import os
from collections.abc import Iterator
from enum import StrEnum
from pathlib import Path
from typing import TypedDict

from paceline.model.corosync.corosync_conf import parse_corosync_conf

DAEMON_PRIORITY, LOADING_PRIORITY = 2, 1
"""Real-time; the daemon's is the higher, so that on a single processor, too, it goes on at once."""
ORDINARY_NICE, DAEMON_NICE = 0, -15
_THIS_THREAD = 0
AUTOGROUP = Path("/proc/self/autogroup")
"""Source: sched(7), "The autogroup feature"."""


class Urgency(StrEnum):
    """How the daemon gets its processor."""

    REAL_TIME = "real-time"
    NICENESS = "niceness"
    ORDINARY = "ordinary"


class Loading(TypedDict, total=False):
    """What `os.posix_spawn` is to be given beside everything else."""

    scheduler: tuple[int, os.sched_param]


_LOADING: Loading = {"scheduler": (os.SCHED_RR, os.sched_param(LOADING_PRIORITY))}


def is_engine_urgent(corosync_conf: Path) -> bool:
    """Say whether Corosync is to run with real-time priority: unless `sched_rr: no` is set.

    Where it is not, the daemon must not either: a Corosync that waits for daemons forms its ring
    again and again, and that gives them more to do. Source: corosync.conf(5), `system`.
    """
    try:
        root = parse_corosync_conf(corosync_conf.read_text(encoding="utf-8"))
    except (OSError, ValueError):
        return False
    settings = [section.find_option("sched_rr") for section in root.all_named("system")]
    return "no" not in settings


def go_first(*, is_engine_urgent: bool) -> Urgency:
    """Let this thread, and those that it starts, go before others; say how."""
    is_ordinary = os.sched_getscheduler(_THIS_THREAD) == os.SCHED_OTHER
    if not is_ordinary or os.getpriority(os.PRIO_PROCESS, _THIS_THREAD) != ORDINARY_NICE:
        return Urgency.ORDINARY
    if is_engine_urgent:
        with contextlib.suppress(OSError):
            os.sched_setscheduler(_THIS_THREAD, os.SCHED_RR, os.sched_param(DAEMON_PRIORITY))
            return Urgency.REAL_TIME
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, _THIS_THREAD, DAEMON_NICE)
        _go_first_as_a_session()
        return Urgency.NICENESS
    return Urgency.ORDINARY


def _go_first_as_a_session() -> None:
    """Where the kernel shares the processor out by session first, niceness counts within one."""
    if os.getsid(0) == os.getpid():
        with contextlib.suppress(OSError):
            AUTOGROUP.write_text(str(DAEMON_NICE), encoding="ascii")


@contextlib.contextmanager
def loading_first() -> Iterator[Loading]:
    """Within this, processes are loaded in real time, one step behind this thread.

    Only if this thread goes first. Where it does so by a niceness, it is in real time meanwhile,
    too: else its own children kept it from a processor until they had ended, still in real time.
    """
    if os.sched_getscheduler(_THIS_THREAD) == os.SCHED_RR:
        yield _LOADING
        return
    if os.getpriority(os.PRIO_PROCESS, _THIS_THREAD) != DAEMON_NICE:
        yield {}
        return
    try:
        os.sched_setscheduler(_THIS_THREAD, os.SCHED_RR, os.sched_param(DAEMON_PRIORITY))
    except OSError:
        yield {}
        return
    try:
        yield _LOADING
    finally:  # the niceness is still there
        os.sched_setscheduler(_THIS_THREAD, os.SCHED_OTHER, os.sched_param(0))


def make_ordinary(group: int) -> None:
    """Take the urgency from a process that was just started and leads its group.

    It has hardly begun by then, and has started nothing itself.
    """
    with contextlib.suppress(OSError):  # it may have ended
        if os.sched_getscheduler(group) == os.SCHED_RR:
            os.sched_setscheduler(group, os.SCHED_OTHER, os.sched_param(0))
        if os.getpriority(os.PRIO_PROCESS, group) == DAEMON_NICE:
            os.setpriority(os.PRIO_PGRP, group, ORDINARY_NICE)
