"""The daemon starts a crashed Corosync, with scripts in the places of systemctl and its tools."""

import asyncio
import time
from pathlib import Path
from types import SimpleNamespace

import pytest

from paceline.adapters.clock import SystemClock
from paceline.daemon import engine_restart
from paceline.daemon.engine_restart import EngineRestarter
from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.corosync.restarts import (
    QUORUM_KEPT_MS,
    SERIES_ENDS_MS,
    Restarts,
    why_no_restart,
)
from paceline.model.status import EngineOutage
from paceline.replica.events import (
    EngineConnected,
    EngineLost,
    MemberAddress,
    QuorumChanged,
    RingChanged,
    RingId,
)
from paceline.replica.member import engine_crashes
from paceline.replica.member.engine_crashes import EngineCrashes

CIB = b"<cib><configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>"
KILLED, STOPPED = "ExecMainCode=2\nExecMainStatus=9", "ExecMainCode=1\nExecMainStatus=0"
SYSTEMCTL = """#!/bin/sh
[ "$1" = show ] && exec cat "${0%/*}/unit"
echo "$@" >>"${0%/*}/calls"
echo ActiveState=active >"${0%/*}/unit"
"""
CMAPCTL = """#!/bin/sh
[ "$1" = -s ] && echo "$2" >>"${0%/*}/calls"
echo "runtime.votequorum.wait_for_all_status (u8) = 1"
"""
START, CANCEL = "start corosync.service", "quorum.cancel_wait_for_all"


def conf_text(quorum="two_node: 1", nodes=2, more=""):
    listed = "".join(f"node {{\nnodeid: {n}\nname: n{n}\n}}\n" for n in range(1, nodes + 1))
    return f"nodelist {{\n{listed}}}\nquorum {{\n{quorum}\n}}\n{more}"


def join(restarter, *node_ids, is_quorate):
    ring = RingId(1, 1)
    restarter.hear(EngineConnected(address=MemberAddress(1, 1)))
    restarter.hear(RingChanged(ring_id=ring, node_ids=node_ids))
    restarter.hear(QuorumChanged(ring_id=ring, is_quorate=is_quorate, quorum_votes=1))


@pytest.fixture
def crash(tmp_path: Path, monkeypatch):
    """Return what ends Corosync in one ring and lets it return in another; it returns the calls."""
    monkeypatch.setattr(engine_restart, "LOOK_S_MIN", 0.005)
    monkeypatch.setattr("paceline.model.corosync.restarts.PAUSES_MS", (5,))
    monkeypatch.setattr(engine_crashes, "PARTNER_WAIT_MS", 10)
    for name, text in (("systemctl", SYSTEMCTL), ("corosync-cmapctl", CMAPCTL)):
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    calls = tmp_path / "calls"
    calls.touch()

    async def play(expected, before, after, *, had_quorum=True, end=KILLED, quorum="two_node: 1"):
        (tmp_path / "corosync.conf").write_text(conf_text(quorum))
        (tmp_path / "unit").write_text(f"ActiveState=failed\n{end}\n")
        environment = {"PATH": f"{tmp_path}:/usr/bin:/bin", "PACELINE_COROSYNC_DIR": str(tmp_path)}
        restarter = EngineRestarter(environment, SystemClock(), lambda *_: None)
        join(restarter, *before, is_quorate=had_quorum)
        restarter.hear(EngineLost())
        running = asyncio.ensure_future(restarter.run(1, lambda: CIB, lambda: 0, lambda: False))
        deadline_s, looks = time.monotonic() + 30, 0
        while looks < 30 and time.monotonic() < deadline_s:  # A wrong call gets some time too.
            await asyncio.sleep(0.01)
            made = calls.read_text().splitlines()
            if START in made and restarter.outage:
                join(restarter, *after, is_quorate=False)
            looks += len(made) >= len(expected)
        running.cancel()
        assert calls.read_text().splitlines() == expected

    return lambda *arguments, **options: asyncio.run(play(*arguments, **options))


def test_last_node_gets_its_corosync_and_its_quorum_back(crash):
    crash([START, CANCEL], (1,), (1,))


@pytest.mark.parametrize(
    ("before", "after", "had_quorum"),
    [((1, 2), (1,), True), ((1,), (1,), False), ((1,), (1, 2), True)],
)
def test_no_other_node_is_given_quorum(crash, before, after, had_quorum):
    crash([START], before, after, had_quorum=had_quorum)


def test_client_of_the_quorum_device_is_started_too(crash):
    crash([START, "start corosync-qdevice.service"], (1, 2), (1,), quorum="device {\nvotes: 1\n}")


def test_stopped_corosync_stays_stopped_although_its_unit_has_failed(crash):
    crash([], (1,), (1,), end=STOPPED)


def test_node_that_would_fence_its_partner_stays_out(crash):
    crash([], (1, 2), (1,), quorum="two_node: 1\nwait_for_all: 0")


@pytest.mark.parametrize(
    ("text", "ignores_quorum", "may_act_alone", "stays_down"),
    [
        (conf_text(), False, False, False),
        (conf_text("", 3), False, False, False),
        (conf_text("", 3), True, False, True),
        (conf_text("", 1), True, False, False),
        (conf_text("two_node: 1\nwait_for_all: 0"), False, True, False),
        (conf_text("auto_tie_breaker: 1"), False, False, True),
        (conf_text("auto_tie_breaker: 1", 4), False, False, False),
        (conf_text(more="resources {\nwatchdog_device: /dev/watchdog\n}\n"), False, True, True),
    ],
)
def test_corosync_stays_down_only_if_a_start_does_harm(
    text, ignores_quorum, may_act_alone, stays_down
):
    conf = parse_corosync_conf(text)
    why = why_no_restart(conf, 1, ignores_quorum=ignores_quorum, may_act_alone=may_act_alone)
    assert bool(why) == stays_down


def test_pause_grows_in_a_series_of_crashes_and_ends_with_it():
    assert [Restarts(n, 0).at(1000).pause_ms for n in (0, 1, 3, 99)] == [500, 1000, 4000, 60_000]
    assert Restarts(99, 0).at(SERIES_ENDS_MS).pause_ms == 500


@pytest.mark.parametrize(
    ("down_ms", "is_owed"), [(QUORUM_KEPT_MS - 1, True), (QUORUM_KEPT_MS, False)]
)
def test_quorum_is_not_given_back_after_a_long_time(down_ms, is_owed):
    crashes = EngineCrashes()
    join(SimpleNamespace(hear=lambda event: crashes.hear(event, 0)), 1, is_quorate=True)
    crashes.hear(EngineLost(), 0)
    join(SimpleNamespace(hear=lambda event: crashes.hear(event, down_ms)), 1, is_quorate=False)
    assert crashes.is_owed_quorum(down_ms) == is_owed


def test_status_has_the_outage_until_the_new_corosync_can_have_quorum():
    clock = SimpleNamespace(now_ms=lambda: 0, wall_ms=lambda: 7)
    restarter = EngineRestarter({}, clock, lambda *_: None)
    join(restarter, 1, is_quorate=True)
    assert restarter.find_outage() is None
    restarter.hear(EngineLost())
    assert restarter.find_outage() == EngineOutage(since_ms=7)
    join(restarter, 1, is_quorate=False)
    clock.now_ms = lambda: engine_crashes.wait_for_links_ms(0) + 500
    assert restarter.find_outage() == EngineOutage(since_ms=7, is_over=True)
    clock.now_ms = lambda: 60_000
    assert restarter.find_outage() is None
