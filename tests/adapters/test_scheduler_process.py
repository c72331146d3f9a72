"""The scheduler's process: answers, newest first, replaced where it dies or hangs."""

import asyncio
import os
import signal
from collections.abc import Awaitable, Callable
from pathlib import Path
from unittest.mock import patch

from msgspec.structs import replace

from paceline.adapters.scheduler.process import PART_ROWS, SchedulerProcess
from paceline.model.identifiers import NodeId, NodeName, ResourceId
from paceline.model.status import ClusterStatus, HistoryEntry, NodeStatus
from paceline.replica.effects import ComputePlan
from paceline.replica.events import PlanComputed
from paceline.replica.packed_plans import actions_of

CIB = b"""<cib epoch="1" num_updates="0" admin_epoch="0" validate-with="pacemaker-3.9">
<configuration>
<crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/>
</cluster_property_set></crm_config>
<nodes><node id="1" uname="worker1"/><node id="2" uname="worker2"/></nodes>
<resources><primitive id="R" class="ocf" provider="heartbeat" type="Dummy"/></resources>
<constraints/></configuration></cib>"""
RC_NOT_RUNNING = 7
STATUS = ClusterStatus(
    now_ms=1_700_000_000_000,
    is_quorate=True,
    coordinator="worker1",
    local_node="worker1",
    nodes=tuple(
        NodeStatus(
            name=NodeName(f"worker{number}"),
            node_id=NodeId(number),
            is_member=True,
            is_online=True,
            is_expected=True,
            is_seen=True,
        )
        for number in (1, 2)
    ),
)


class Answers:
    """Collects what the planner says."""

    def __init__(self) -> None:
        self.events: list[PlanComputed] = []
        self._arrived = asyncio.Event()

    def take(self, event: PlanComputed) -> None:
        self.events.append(event)
        self._arrived.set()

    async def wait_for(self, count: int) -> list[PlanComputed]:
        async with asyncio.timeout(20):
            while len(self.events) < count:
                self._arrived.clear()
                await self._arrived.wait()
        return self.events


def request(token: int, *, version: str = "1", configuration: bytes = CIB) -> ComputePlan:
    return ComputePlan(token=token, version=version, configuration=configuration, status=STATUS)


def play(story: Callable[[SchedulerProcess, Answers], Awaitable[None]]) -> None:
    """Play a story with a planner, then close it."""

    async def run() -> None:
        answers = Answers()
        planner = SchedulerProcess(answers.take)
        try:
            await story(planner, answers)
        finally:
            await planner.close()

    asyncio.run(run())


def worker_pids() -> list[int]:
    """Return the pids of this process's planners."""
    found = []
    for name in os.listdir("/proc"):
        if name.isdigit():
            try:
                words = Path(f"/proc/{name}/cmdline").read_bytes()
                parent = Path(f"/proc/{name}/stat").read_text().rpartition(")")[2].split()[1]
            except OSError:
                continue
            if b"scheduler.worker" in words and int(parent) == os.getpid():
                found.append(int(name))
    return found


def test_plan_starts_what_is_configured() -> None:
    async def story(planner: SchedulerProcess, answers: Answers) -> None:
        planner.compute(request(1))
        event = (await answers.wait_for(1))[0]
        assert event.token == 1
        assert event.error == ""
        assert event.plan is not None
        assert {action.resource for action in actions_of(event.plan)} >= {"R"}

    play(story)


def test_known_version_needs_no_configuration() -> None:
    async def story(planner: SchedulerProcess, answers: Answers) -> None:
        planner.compute(request(1))
        first = (await answers.wait_for(1))[0]
        planner.compute(request(2, configuration=b"not sent"))
        assert (await answers.wait_for(2))[1].plan == first.plan

    play(story)


def ran(resource: str, task: str, rc: int) -> HistoryEntry:
    return HistoryEntry(
        entry_id=f"{resource}_last_0",
        resource=ResourceId(resource),
        agent_class="ocf",
        provider="heartbeat",
        agent_type="Dummy",
        task=task,
        rc=rc,
        target_rc=rc,
        call_id=1,
    )


def known(rows: int) -> ClusterStatus:
    """Return a status that says where R runs, after `rows` of resources that are gone."""
    others = [ran(f"old{number:04d}", "monitor", RC_NOT_RUNNING) for number in range(rows)]
    histories = {
        "worker1": (*others, ran("R", "start", 0)),
        "worker2": (*others, ran("R", "monitor", RC_NOT_RUNNING)),
    }
    nodes = tuple(replace(node, history=histories[node.name]) for node in STATUS.nodes)
    return replace(STATUS, nodes=nodes)


def test_history_is_sent_in_parts_and_counts_until_it_changes() -> None:
    async def story(planner: SchedulerProcess, answers: Answers) -> None:
        told = replace(request(1), status=known(2 * PART_ROWS))
        asked = [told, replace(told, token=2), request(3), replace(told, token=4)]
        is_probed = []
        for number, each in enumerate(asked, 1):
            planner.compute(each)
            plan = (await answers.wait_for(number))[-1].plan
            assert plan is not None
            is_probed.append(any(action.task == "monitor" for action in actions_of(plan)))
        assert is_probed == [False, False, True, False], "where nothing is known it is probed"

    play(story)


def test_newest_replaces_one_that_waits() -> None:
    async def story(planner: SchedulerProcess, answers: Answers) -> None:
        for token in (1, 2, 3):
            planner.compute(request(token))
        assert [event.token for event in await answers.wait_for(2)] == [1, 3]

    play(story)


def test_broken_configuration_is_told_and_the_process_goes_on() -> None:
    async def story(planner: SchedulerProcess, answers: Answers) -> None:
        planner.compute(request(1, version="broken", configuration=b"<cib"))
        event = (await answers.wait_for(1))[0]
        assert event.plan is None
        assert event.error
        planner.compute(request(2))
        assert (await answers.wait_for(2))[1].plan is not None
        assert planner.internals()["scheduler-restarts"] == "0"

    play(story)


def test_process_is_replaced_when_it_dies_and_learns_all_again() -> None:
    async def story(planner: SchedulerProcess, answers: Answers) -> None:
        told = replace(request(1), status=known(0))
        planner.compute(told)
        await answers.wait_for(1)
        (pid,) = worker_pids()
        os.kill(pid, signal.SIGSTOP)
        planner.compute(request(2))
        os.kill(pid, signal.SIGKILL)
        event = (await answers.wait_for(2))[1]
        assert event.plan is None
        assert "exited" in event.error
        planner.compute(replace(told, token=3))
        plan = (await answers.wait_for(3))[2].plan
        assert plan is not None
        assert all(action.task != "monitor" for action in actions_of(plan)), "it knows where R runs"

    play(story)


def test_process_is_replaced_when_it_hangs() -> None:
    async def run() -> None:
        answers = Answers()
        planner = SchedulerProcess(answers.take)
        planner.compute(request(1))
        await answers.wait_for(1)
        planner.time_limit_seconds = 0.2
        (pid,) = worker_pids()
        os.kill(pid, signal.SIGSTOP)
        planner.compute(request(2))
        assert "timed out after" in (await answers.wait_for(2))[1].error
        planner.compute(request(3))
        planner.time_limit_seconds = 20.0
        await answers.wait_for(3)
        await planner.close()

    asyncio.run(run())


ENDLESS = CIB.replace(b'id="R"', b'id="%b_"' % (b"a" * 60)).replace(
    b"<constraints/>",
    b'<constraints><rsc_location id="l" rsc-pattern="^(a+)+$" node="worker1" score="1"/>'
    b"</constraints>",
)
"""Matching this pattern never ends."""


def test_trial_names_only_a_failure_that_the_change_brings_in() -> None:
    async def story(planner: SchedulerProcess, _answers: Answers) -> None:
        assert await planner.find_plan_error(CIB, CIB, STATUS) == ""
        assert await planner.find_plan_error(CIB, b"<cib", STATUS) != ""
        assert await planner.find_plan_error(b"<cib", b"<cib ", STATUS) == ""

    play(story)


def test_endless_trial_is_given_up_and_delays_no_plan() -> None:
    async def story(planner: SchedulerProcess, answers: Answers) -> None:
        trial = asyncio.ensure_future(planner.find_plan_error(CIB, ENDLESS, STATUS))
        planner.time_limit_seconds = 20
        await asyncio.sleep(0)
        planner.compute(request(1))
        assert (await answers.wait_for(1))[0].plan is not None
        assert not trial.done()
        assert "planning takes more than 1 s" in await trial
        assert planner.restarts == 0

    with patch("paceline.adapters.scheduler.process.TRIAL_SHARE", 0.05):
        play(story)


def test_process_that_cannot_be_started_refuses_no_change_and_is_tried_again() -> None:
    async def story() -> None:
        answers = Answers()
        with patch("os.posix_spawn", side_effect=BlockingIOError(11, "no more processes")):
            planner = SchedulerProcess(answers.take)
            assert await planner.find_plan_error(CIB, b"<cib", STATUS) == ""
            planner.compute(request(1))
            await answers.wait_for(1)
            assert "no more processes" in planner.last_error()
        planner.compute(request(2))
        assert (await answers.wait_for(2))[1].plan is not None
        assert planner.last_error() == ""
        await planner.close()

    asyncio.run(story())
