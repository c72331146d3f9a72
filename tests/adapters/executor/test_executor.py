"""The executor with real processes."""

import asyncio
import gc
import os
from pathlib import Path

import pytest
from executor_site import OperationMaker, Site
from stuck_disk import StuckDisk

from paceline.adapters.executor.lanes import Turn
from paceline.adapters.executor.recurring import Recurring
from paceline.adapters.process.diagnosis import find_process
from paceline.model.identifiers import NodeName, OperationId, ResourceId
from paceline.model.operation import FenceOperation, OperationResult
from paceline.model.status import OperationOutcome
from paceline.ports.executor import ExecutorEvent
from paceline.replica.events import FenceDelayOver, FenceFinished, OperationFinished
from paceline.scheduler.state.digests import digest_of


def result_of(event: ExecutorEvent) -> OperationResult:
    assert isinstance(event, OperationFinished)
    return event.result


def test_start_reports_exit_status_and_reason_when_the_agent_fails(
    site: Site, make_operation: OperationMaker
) -> None:
    reason = r"ocf-exit-reason:\033[1;31mno such\033[0m disk\007\n"
    site.agent("agent", f"printf '{reason}' >&2; echo other; exit 1")

    async def play() -> None:
        site.executor().execute(make_operation("start"))
        result = result_of((await site.wait_for(1))[0])
        assert (result.entry.outcome, result.entry.rc) == (OperationOutcome.DONE, 1)
        assert result.entry.exit_reason == r"no such disk\x07"
        assert result.entry.entry_id == "R_last_0"
        assert "other" in result.output

    asyncio.run(play())


@pytest.mark.parametrize("agent_class", ["ocf", "lsb", "service"])
def test_agent_given_by_its_path_is_run(
    site: Site, make_operation: OperationMaker, agent_class: str
) -> None:
    site.agent("agent", "exit 0")
    site.agent("agent", "exit 0", kind="lsb")
    script = site.folder / "app.sh"
    script.write_text(f"#!/bin/sh\necho $1 >> {site.folder}/calls\n")
    script.chmod(0o755)
    relative = "../../../app.sh" if agent_class == "ocf" else "../app.sh"
    outcomes = {
        str(script): OperationOutcome.DONE,
        relative: OperationOutcome.DONE,
        f"{site.folder}/{'missing/' * 40}app.sh": OperationOutcome.NOT_INSTALLED,
    }

    async def play() -> None:
        executor = site.executor()
        for number, (name, outcome) in enumerate(outcomes.items(), start=1):
            start = make_operation("start", name, agent_class=agent_class, resource=f"R{number}")
            executor.execute(start)
            assert result_of((await site.wait_for(number))[-1]).entry.outcome is outcome

    asyncio.run(play())
    assert (site.folder / "calls").read_text().split().count("start") == 2


def test_what_ended_does_not_wait_for_the_garbage_collector(
    site: Site, make_operation: OperationMaker
) -> None:
    """With hundreds of resources the collector would hold the daemon's loop."""
    site.agent("agent", "exit 0")

    async def play() -> None:
        site.executor().execute(make_operation("start"))
        await site.wait_for(1)
        assert not [each for each in gc.get_objects() if isinstance(each, Turn)]

    gc.collect()
    gc.disable()
    try:
        asyncio.run(play())
    finally:
        gc.enable()


def test_agent_sees_the_standards_variables(site: Site, make_operation: OperationMaker) -> None:
    site.agent("agent", 'env | sort; echo "args $@"; ls -l /proc/self/fd')
    inherited = site.folder / "inherited"

    async def play() -> None:
        os.set_inheritable(os.open(inherited, os.O_CREAT | os.O_RDONLY), True)
        operation = make_operation(
            "monitor", parameters=(("ip", "10.0.0.1"),), interval_ms=30_000, timeout_ms=20_000
        )
        executor = site.executor()
        executor.execute(operation)
        output = result_of((await site.wait_for(1))[0]).output
        executor.cancel_all_recurring()
        for line in (
            "OCF_RESKEY_ip=10.0.0.1",
            "OCF_RESOURCE_INSTANCE=R",
            "OCF_RESOURCE_TYPE=agent",
            "OCF_RESOURCE_PROVIDER=test",
            "OCF_RA_VERSION_MAJOR=1",
            "OCF_RA_VERSION_MINOR=1",
            "OCF_RESKEY_CRM_meta_interval=30000",
            "OCF_RESKEY_CRM_meta_timeout=20000",
            "OCF_RESKEY_CRM_meta_on_node=worker1",
            f"OCF_ROOT={site.folders.ocf_root}",
            "args monitor",
        ):
            assert line in output.splitlines()
        assert str(inherited) not in output
        assert f"PATH={site.folders.tools}:" in output

    asyncio.run(play())


def test_operation_ends_at_exit_when_a_daemon_holds_the_output(
    site: Site, make_operation: OperationMaker
) -> None:
    """The daemon lives until the test has the result, so the result did not wait for it."""
    held = site.folder / "held"
    held.touch()
    daemon = f"while [ -e {held} ]; do sleep 0.05; done"
    site.agent("agent", f"setsid sh -c '{daemon}' & exit 0")

    async def play() -> None:
        site.executor().execute(make_operation("start"))
        assert result_of((await site.wait_for(1))[0]).entry.rc == 0

    try:
        asyncio.run(play())
    finally:
        held.unlink()


def test_output_is_bounded_when_the_agent_prints_without_end(
    site: Site, make_operation: OperationMaker
) -> None:
    site.agent(
        "agent",
        "head -c 100000000 /dev/zero | tr '\\0' x; echo; echo 'ocf-exit-reason:full'; exit 1",
    )

    async def play() -> None:
        site.executor().execute(make_operation("start"))
        result = result_of((await site.wait_for(1))[0])
        assert len(result.output) <= 8192
        assert result.entry.exit_reason == "full"

    asyncio.run(play())


def test_time_limit_ends_the_group_and_saves_a_diagnosis(
    site: Site, make_operation: OperationMaker
) -> None:
    site.agent("agent", f"sleep 1000 & echo $! > {site.folder}/child; wait")

    async def play() -> None:
        site.executor().execute(make_operation("start", timeout_ms=300))
        result = result_of((await site.wait_for(1))[0])
        assert (result.entry.outcome, result.entry.rc) == (OperationOutcome.TIMED_OUT, 1)
        assert "300ms" in result.entry.exit_reason
        text = Path(result.diagnosis).read_text()  # noqa: ASYNC240
        assert "sleep 1000" in text
        assert "pressure cpu" in text
        child = int((site.folder / "child").read_text())
        facts = find_process(child)
        assert facts is None or facts.state == "Z"

    asyncio.run(play())


def test_agent_that_survives_kill_is_unknown_and_found_again_by_the_next_life(
    site: Site, make_operation: OperationMaker, stuck_disk: StuckDisk
) -> None:
    """It may still write: to count it as stopped would start the service twice."""
    site.agent("agent", "trap '' TERM; sleep 1000; sleep 1000")

    async def play() -> None:
        site.executor(incarnation=1).execute(make_operation("stop", timeout_ms=100))
        entry = result_of((await site.wait_for(1))[0]).entry
        assert (entry.outcome, entry.rc) == (OperationOutcome.UNKNOWN, 1)
        assert "still running after its timeout (100ms) and SIGKILL" in entry.exit_reason
        [line] = await site.executor(incarnation=2).settle_orphans()
        assert "is still running after SIGKILL" in line

    asyncio.run(play())


def test_missing_agent_is_not_installed(site: Site, make_operation: OperationMaker) -> None:
    async def play() -> None:
        site.executor().execute(make_operation("monitor", "absent", target_rc=7))
        entry = result_of((await site.wait_for(1))[0]).entry
        assert (entry.outcome, entry.rc) == (OperationOutcome.NOT_INSTALLED, 5)
        assert "ocf:test:absent" in entry.exit_reason

    asyncio.run(play())


def test_operations_of_one_resource_do_not_overlap(
    site: Site, make_operation: OperationMaker
) -> None:
    log = site.folder / "log"
    site.agent("agent", f"echo begin $1 >> {log}; sleep 0.1; echo end $1 >> {log}")

    async def play() -> None:
        executor = site.executor()
        for task in ("start", "notify", "stop"):
            executor.execute(make_operation(task))
        await site.wait_for(3)
        words = log.read_text().split("\n")
        assert words[:-1] == [
            "begin start", "end start", "begin notify", "end notify", "begin stop", "end stop",
        ]  # fmt: skip

    asyncio.run(play())


def test_recurring_says_only_changes(site: Site, make_operation: OperationMaker) -> None:
    flag, count = site.folder / "flag", site.folder / "count"
    site.agent("agent", f"echo x >> {count}; test -e {flag} && exit 7; exit 0")

    async def play() -> None:
        executor = site.executor()
        executor.execute(make_operation("monitor", interval_ms=40))
        await site.wait_for(1)
        while not count.exists() or len(count.read_text().split()) < 4:  # noqa: ASYNC110
            await asyncio.sleep(0.01)
        assert len(site.events) == 1
        flag.touch()
        entry = result_of((await site.wait_for(2))[1]).entry
        assert (entry.rc, entry.entry_id) == (7, "R_monitor_40")
        executor.cancel_recurring(ResourceId("R"), "monitor", 40)
        flag.unlink()
        seen = len(count.read_text().split())
        await asyncio.sleep(0.15)
        assert len(count.read_text().split()) <= seen + 1
        assert len(site.events) == 2

    asyncio.run(play())


def test_what_a_cancelled_monitor_finds_is_not_told(
    site: Site, make_operation: OperationMaker
) -> None:
    """It looked before the stop that follows, and would say that the resource runs."""
    begun, go_on = site.folder / "begun", site.folder / "go-on"
    wait = f"until [ -e {go_on} ]; do sleep 0.01; done"
    site.agent("agent", f'[ "$1" = stop ] && exit 0; touch {begun}; {wait}; exit 1')

    async def play() -> None:
        executor = site.executor()
        executor.execute(make_operation("monitor", interval_ms=50))
        while not begun.exists():  # noqa: ASYNC110  # another process makes it
            await asyncio.sleep(0.01)
        executor.cancel_recurring(ResourceId("R"), "monitor", 50)
        executor.execute(make_operation("stop"))
        go_on.touch()
        assert result_of((await site.wait_for(1))[0]).entry.task == "stop"
        assert executor.internals()["recurring-operations"] == "0"
        await executor.close(wait_ms_max=10_000)
        assert len(site.events) == 1

    asyncio.run(play())


def test_a_cancelled_monitor_is_freed_before_it_would_be_due(
    site: Site, make_operation: OperationMaker
) -> None:
    site.agent("agent", "exit 0")

    def kept() -> int:
        gc.collect()
        return sum(isinstance(each, Recurring) for each in gc.get_objects())

    async def play() -> None:
        executor, before = site.executor(), kept()
        executor.execute(make_operation("monitor", interval_ms=86_400_000))
        await site.wait_for(1)
        assert kept() == before + 1
        executor.cancel_recurring(ResourceId("R"), "monitor", 86_400_000)
        assert kept() == before

    asyncio.run(play())


def test_cancel_action_is_answered(site: Site, make_operation: OperationMaker) -> None:
    site.agent("agent", "exit 0")

    async def play() -> None:
        executor = site.executor()
        executor.execute(make_operation("monitor", interval_ms=60_000))
        await site.wait_for(1)
        executor.execute(make_operation("cancel", cancels="monitor", interval_ms=60_000))
        assert result_of((await site.wait_for(2))[1]).entry.rc == 0
        assert executor.internals()["recurring-operations"] == "0"

    asyncio.run(play())


def test_lsb_status_is_told_in_ocf_numbers(site: Site, make_operation: OperationMaker) -> None:
    site.agent("svc", '[ "$1" = status ] && exit 3; exit 0', kind="lsb")

    async def play() -> None:
        executor = site.executor()
        executor.execute(make_operation("monitor", "svc", agent_class="lsb"))
        assert result_of((await site.wait_for(1))[0]).entry.rc == 7
        executor.execute(make_operation("start", "svc", agent_class="lsb"))
        assert result_of((await site.wait_for(2))[1]).entry.rc == 0

    asyncio.run(play())


def test_fence_agent_reads_options_and_answers(site: Site) -> None:
    site.agent(
        "fence_test", f"cat > {site.folder}/input; echo 'it is stuck' >&2; exit 1", kind="fence"
    )

    async def play() -> None:
        site.executor().fence(
            FenceOperation(
                operation_id=OperationId("f1"),
                device=ResourceId("dev"),
                agent_type="fence_test",
                task="reboot",
                target=NodeName("worker2"),
                parameters=(
                    ("ip", "10.0.0.9"), ("passwd", "s3cret"), ("plug", "7"),
                    ("pcmk_reboot_action", "off"),
                ),
                timeout_ms=5000,
            )
        )  # fmt: skip
        event = (await site.wait_for(1))[0]
        assert isinstance(event, FenceFinished)
        assert (event.result.rc, event.result.exit_reason) == (1, "it is stuck")
        assert (site.folder / "input").read_text() == (
            "action=off\nip=10.0.0.9\npasswd=s3cret\nplug=7\n"
        )

    asyncio.run(play())


def test_long_list_of_a_fence_agent_is_told_whole(site: Site) -> None:
    site.agent("fence_test", "seq -f 'machine-%g,' 20000", kind="fence")

    async def play() -> None:
        site.executor().fence(
            FenceOperation(
                operation_id=OperationId("f1"),
                device=ResourceId("dev"),
                agent_type="fence_test",
                task="list",
                target=NodeName("worker2"),
                parameters=(),
                timeout_ms=5000,
            )
        )
        event = (await site.wait_for(1))[0]
        assert isinstance(event, FenceFinished)
        assert event.result.output.splitlines()[0] == "machine-1,"
        assert len(event.result.output.splitlines()) == 20_000

    asyncio.run(play())


def test_fence_device_is_active_where_it_was_started(
    site: Site, make_operation: OperationMaker
) -> None:
    site.agent("fence_test", "grep -q action=monitor || exit 1", kind="fence")

    async def play() -> None:
        executor = site.executor()
        device = {"agent_class": "stonith", "resource": "dev"}
        for task in ("monitor", "start", "monitor", "stop", "monitor"):
            executor.execute(make_operation(task, "fence_test", **device))
        rcs = [result_of(event).entry.rc for event in await site.wait_for(5)]
        assert rcs == [7, 0, 0, 0, 7]

    asyncio.run(play())


def test_fence_device_is_well_when_it_answers_the_second_time(
    site: Site, make_operation: OperationMaker
) -> None:
    once = site.folder / "asked"
    site.agent("fence_test", f"test -e {once} || {{ touch {once}; exit 1; }}", kind="fence")

    async def play() -> None:
        device = {"agent_class": "stonith", "resource": "dev"}
        executor = site.executor()
        executor.execute(make_operation("start", "fence_test", **device))
        assert result_of((await site.wait_for(1))[0]).entry.rc == 0

    asyncio.run(play())


def test_fence_device_that_refuses_is_not_active(
    site: Site, make_operation: OperationMaker
) -> None:
    site.agent("fence_test", "exit 1", kind="fence")

    async def play() -> None:
        executor = site.executor()
        for task in ("start", "monitor"):
            executor.execute(make_operation(task, "fence_test", agent_class="stonith"))
        assert [result_of(event).entry.rc for event in await site.wait_for(2)] == [1, 7]

    asyncio.run(play())


@pytest.mark.parametrize(
    ("body", "outcome", "rc"),
    [
        ("exit 0", OperationOutcome.DONE, 0),
        ("exit 1", OperationOutcome.DONE, 1),
        ("kill -9 $$", OperationOutcome.ERROR, 1),
        ("exec sleep 1000", OperationOutcome.TIMED_OUT, 1),
    ],
)
def test_node_is_off_only_when_the_agent_says_so_itself(
    site: Site, body: str, outcome: OperationOutcome, rc: int
) -> None:
    site.agent("fence_test", body, kind="fence")
    operation = FenceOperation(
        operation_id=OperationId("f"), device=ResourceId("dev"), agent_type="fence_test",
        task="off", target=NodeName("worker2"), parameters=(),
        timeout_ms=300 if outcome is OperationOutcome.TIMED_OUT else 20_000,
    )  # fmt: skip

    async def play() -> None:
        site.executor().fence(operation)
        [event] = await site.wait_for(1)
        assert isinstance(event, FenceFinished)
        assert (event.result.outcome, event.result.rc) == (outcome, rc)

    asyncio.run(play())


def test_fence_device_is_not_checked_while_a_node_is_fenced(
    site: Site, make_operation: OperationMaker
) -> None:
    """The lost node had the devices, so their starts stand in the plan that fences it."""
    asked, may_end = site.folder / "asked", site.folder / "may-end"
    site.agent(
        "fence_test",
        f"""case $(grep action=) in
        *=off) until [ -e {may_end} ]; do sleep 0.01; done; echo off >>{asked};;
        *=monitor) echo monitor >>{asked};;
        esac""",
        kind="fence",
    )
    site.agent("agent", "sleep 0.2")

    async def play() -> None:
        executor = site.executor()
        executor.fence(
            FenceOperation(
                operation_id=OperationId("f1"), device=ResourceId("dev"), agent_type="fence_test",
                task="off", target=NodeName("worker2"), parameters=(), timeout_ms=20_000,
            )
        )  # fmt: skip
        executor.execute(make_operation("start", "fence_test", agent_class="stonith"))
        executor.execute(make_operation("start", resource="Other"))
        await site.wait_for(1)
        may_end.touch()
        await site.wait_for(3)

    asyncio.run(play())
    assert asked.read_text().split() == ["off", "monitor"]


def test_fence_device_is_asked_one_thing_after_the_other(site: Site) -> None:
    running = site.folder / "running"
    site.agent("fence_test", f"mkdir {running} && sleep 0.05 && rmdir {running}", kind="fence")

    async def play() -> None:
        executor = site.executor()
        for target in ("worker1", "worker2", "worker3"):
            executor.fence(
                FenceOperation(
                    operation_id=OperationId(target),
                    device=ResourceId("dev"),
                    agent_type="fence_test",
                    task="off",
                    target=NodeName(target),
                    parameters=(),
                    timeout_ms=5000,
                    at_once=1,
                )
            )
        events = await site.wait_for(3)
        assert [event.result.rc for event in events if isinstance(event, FenceFinished)] == [0] * 3

    asyncio.run(play())


def test_fence_delay_is_waited(site: Site) -> None:
    async def play() -> None:
        site.executor().wait_fence_delay("f1", 20)
        assert await site.wait_for(1) == [FenceDelayOver(operation_id="f1")]

    asyncio.run(play())


def test_orphan_is_settled_before_the_next_life(site: Site, make_operation: OperationMaker) -> None:
    """A start that outlives its daemon is waited for; a monitor is ended."""
    site.agent(
        "agent", f'[ "$1" = monitor ] && exec sleep 1000; sleep 0.5; echo x > {site.folder}/done'
    )

    async def play() -> None:
        first = site.executor(incarnation=1)
        first.execute(make_operation("start", resource="A"))
        first.execute(make_operation("monitor", resource="B", timeout_ms=60_000))
        for _ in range(4):
            await asyncio.sleep(0)  # one begins in each turn at least
        second = site.executor(incarnation=2)
        lines = sorted(await second.settle_orphans())
        assert (site.folder / "done").exists()
        assert len(lines) == 2
        assert "previous daemon has finished" in "".join(lines)
        assert "killed with SIGTERM" in "".join(lines)
        assert not (site.folders.runtime / "operations" / "1.log").exists()

    asyncio.run(play())


def parameter_file(number: int) -> tuple[tuple[str, str], ...]:
    return (("ip", f"10.0.0.{number}"),)


def test_resource_is_stopped_as_it_was_started(site: Site, make_operation: OperationMaker) -> None:
    """Its parameters have changed, and the daemon has begun anew; then it is over."""
    site.agent("agent", f'echo "$1 $OCF_RESKEY_ip" >> {site.folder}/calls')

    async def play() -> None:
        first = site.executor(incarnation=1)
        first.execute(make_operation("start", parameters=parameter_file(1)))
        await site.wait_for(1)
        second = site.executor(incarnation=2)
        assert [each.resource for each in second.started()] == ["R"]
        second.execute(make_operation("stop", parameters=parameter_file(2)))
        await site.wait_for(2)
        assert second.started() == ()
        second.execute(make_operation("stop", parameters=parameter_file(3)))
        await site.wait_for(3)

    asyncio.run(play())
    calls = (site.folder / "calls").read_text().splitlines()
    assert calls == ["start 10.0.0.1", "stop 10.0.0.1", "stop 10.0.0.3"]


def test_reloaded_resource_is_stopped_with_what_it_was_reloaded_with(
    site: Site, make_operation: OperationMaker
) -> None:
    site.agent("agent", f'echo "$1 $OCF_RESKEY_ip" >> {site.folder}/calls')

    async def play() -> None:
        executor = site.executor()
        for number, task in enumerate(("start", "reload-agent", "stop"), 1):
            executor.execute(make_operation(task, parameters=parameter_file(number)))
            await site.wait_for(number)

    asyncio.run(play())
    calls = (site.folder / "calls").read_text().splitlines()
    assert calls == ["start 10.0.0.1", "reload-agent 10.0.0.2", "stop 10.0.0.2"]


METADATA = """<resource-agent name="agent" version="1"><version>1.1</version><parameters>
<parameter name="soft" reloadable="1"/><parameter name="state"/></parameters><actions>
<action name="start"/><action name="reload-agent"/></actions></resource-agent>"""


@pytest.mark.parametrize("task", ["start", "demote"])
def test_result_has_on_record_which_parameters_need_a_restart(
    site: Site, make_operation: OperationMaker, task: str
) -> None:
    """Also those that are not set; the agent is asked once."""
    site.agent(
        "agent",
        f'echo "$1" >> {site.folder}/calls\n[ $1 = meta-data ] && sleep 0.2 && cat <<X\n'
        f"{METADATA}\nX\n[ $1 = monitor ] && exit 7; exit 0",
    )

    async def play() -> None:
        executor = site.executor()
        parameters = (("other", "1"), ("soft", "2"))
        executor.execute(make_operation("monitor", parameters=parameters))
        await site.wait_for(1)
        executor.execute(make_operation("start", parameters=parameters))
        await site.wait_for(2)
        executor.execute(make_operation(task, parameters=(("other", "1"), ("soft", "3"))))
        first, second = (result_of(each).entry for each in (await site.wait_for(3))[1:])
        assert first.restart_parameters == " other state "
        assert first.restart_digest == digest_of({"other": "1"}) == second.restart_digest

    asyncio.run(play())
    assert (site.folder / "calls").read_text().split().count("meta-data") == 1


def test_resource_that_is_found_stopped_was_not_started(
    site: Site, make_operation: OperationMaker
) -> None:
    site.agent("agent", '[ "$1" = monitor ] && exit 7; exit 0')

    async def play() -> None:
        executor = site.executor()
        executor.execute(make_operation("start"))
        await site.wait_for(1)
        executor.execute(make_operation("monitor"))
        await site.wait_for(2)
        assert executor.started() == ()

    asyncio.run(play())
