"""systemd units over a real D-Bus, with a made-up systemd behind it."""

import asyncio
import shutil
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest
from dbus_fast.aio import MessageBus
from fake_systemd import NAME, Manager, Unit, fake_systemd

from paceline.adapters.executor.systemd import SystemdUnits
from paceline.model.status import OperationOutcome

pytestmark = pytest.mark.skipif(not shutil.which("dbus-daemon"), reason="needs dbus-daemon")
TIMEOUT_MS = 5000
Story = Callable[[SystemdUnits, Manager], Awaitable[None]]


def play(folder: Path, story: Story, *units: Unit, watch_seconds: float = 0) -> None:
    """Play a story with these units."""

    async def run() -> None:
        async with fake_systemd(folder, *units) as (manager, address):
            runtime = folder / "system"
            runtime.mkdir()
            systemd = SystemdUnits(runtime, bus_address=address, watch_seconds=watch_seconds)
            try:
                await story(systemd, manager)
            finally:
                systemd.close()

    asyncio.run(run())


def test_unit_is_stopped_and_started_although_run_is_full(tmp_path: Path) -> None:
    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        await systemd.run("web", "start", timeout_ms=TIMEOUT_MS)
        manager.is_run_full = True
        assert (await systemd.run("web", "stop", timeout_ms=TIMEOUT_MS)).rc == 0
        assert manager.calls[-1] == "StopUnit web.service ignore-dependencies"
        (tmp_path / "system/web.service.d").touch()  # No drop-in can be written.
        assert (await systemd.run("web", "start", timeout_ms=TIMEOUT_MS)).rc == 0
        manager.is_run_full = False
        await systemd.run("web", "stop", timeout_ms=TIMEOUT_MS)
        assert manager.calls[-2:] == ["Reload", "StopUnit web.service replace"]

    play(tmp_path, story, Unit("web.service"))


def test_start_waits_for_the_job_and_keeps_systemd_from_restarting(tmp_path: Path) -> None:
    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        override = tmp_path / "system" / "web.service.d" / "50-paceline.conf"
        answer = await systemd.run("web", "start", timeout_ms=TIMEOUT_MS)
        assert (answer.outcome, answer.rc) == (OperationOutcome.DONE, 0), answer.reason
        assert "Restart=no" in override.read_text()
        assert manager.calls[-2:] == ["Reload", "StartUnit web.service replace"]
        assert (await systemd.run("web", "monitor", timeout_ms=TIMEOUT_MS)).rc == 0
        assert (await systemd.run("web", "stop", timeout_ms=TIMEOUT_MS)).rc == 0
        assert not override.parent.exists()
        assert manager.calls[-2:] == ["Reload", "StopUnit web.service replace"]
        assert (await systemd.run("web", "monitor", timeout_ms=TIMEOUT_MS)).rc == 7

    play(tmp_path, story, Unit("web.service"))


def test_start_fails_when_the_job_does(tmp_path: Path) -> None:
    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        answer = await systemd.run("web", "start", timeout_ms=TIMEOUT_MS)
        assert (answer.outcome, answer.rc) == (OperationOutcome.DONE, 1)
        assert "journalctl -u web.service" in answer.reason
        answer = await systemd.run("web", "monitor", timeout_ms=TIMEOUT_MS)
        assert (answer.rc, answer.reason) == (7, "unit web.service is failed")

    play(tmp_path, story, Unit("web.service", start="failed"))


def test_start_fails_when_systemd_passed_it_over_and_the_unit_does_not_run(tmp_path: Path) -> None:
    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        answer = await systemd.run("web", "start", timeout_ms=TIMEOUT_MS)
        assert answer.rc != 0 and "web.service is failed right after its start" in answer.reason
        manager.units["web.service"].is_up = True
        assert (await systemd.run("web", "start", timeout_ms=TIMEOUT_MS)).rc == 0

    play(tmp_path, story, Unit("web.service", start="skipped"))


def test_job_is_cancelled_at_the_time_limit(tmp_path: Path) -> None:
    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        answer = await systemd.run("web", "start", timeout_ms=200)
        assert answer.outcome is OperationOutcome.TIMED_OUT
        assert manager.calls[-1] == "CancelJob"

    play(tmp_path, story, Unit("web.service", start="hang"))


def test_nobody_knows_what_comes_of_a_job_that_cannot_be_cancelled(tmp_path: Path) -> None:
    """It may still start the service: to count it as ended would start it twice."""

    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        manager.is_stuck = True
        answer = await systemd.run("web", "start", timeout_ms=200)
        assert (answer.outcome, answer.rc) == (OperationOutcome.UNKNOWN, 1)
        assert "could not be cancelled: CancelJob: it does not listen" in answer.reason
        line = await systemd.settle("web", wait_seconds=0.1)
        assert "cannot check the previous daemon's job" in line

    play(tmp_path, story, Unit("web.service", start="hang"))


def test_units_cannot_be_promoted(tmp_path: Path) -> None:
    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        answer = await systemd.run("web", "promote", timeout_ms=TIMEOUT_MS)
        assert (answer.outcome, answer.rc) == (OperationOutcome.NOT_SUPPORTED, 3)

    play(tmp_path, story, Unit("web.service"))


def test_absent_unit_is_not_installed_and_stopped(tmp_path: Path) -> None:
    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        for task in ("start", "monitor"):
            answer = await systemd.run("web", task, timeout_ms=TIMEOUT_MS)
            assert (answer.outcome, answer.rc) == (OperationOutcome.NOT_INSTALLED, 5)
        assert (await systemd.run("web", "stop", timeout_ms=TIMEOUT_MS)).rc == 0

    play(tmp_path, story, Unit("web.service", is_there=False))


def test_monitor_waits_while_the_unit_is_on_its_way(tmp_path: Path) -> None:
    unit = Unit("web.service")

    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        unit.active_state = "activating"
        asking = asyncio.ensure_future(systemd.run("web", "monitor", timeout_ms=TIMEOUT_MS))
        await asyncio.sleep(0.1)
        unit.active_state = "active"
        assert (await asking).rc == 0
        assert unit.looks <= 3, "systemd is not asked without a pause"

    play(tmp_path, story, unit)


def test_orphaned_job_is_cancelled_when_it_does_not_end(tmp_path: Path) -> None:
    unit = Unit("web.service", start="hang")

    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        starting = asyncio.ensure_future(systemd.run("web", "start", timeout_ms=TIMEOUT_MS))
        while not unit.job:  # noqa: ASYNC110  # the made-up systemd sets it
            await asyncio.sleep(0.005)
        line = await systemd.settle("web", wait_seconds=0.1)
        assert "was cancelled" in line
        assert (await starting).rc == 1

    play(tmp_path, story, unit)


def test_without_systemd_nothing_is_installed(tmp_path: Path) -> None:
    async def run() -> None:
        answer = await SystemdUnits(tmp_path / "absent").run("web", "monitor", timeout_ms=1000)
        assert (answer.outcome, answer.rc) == (OperationOutcome.NOT_INSTALLED, 5)

    asyncio.run(run())


def test_bus_that_is_not_there_is_an_error(tmp_path: Path) -> None:
    async def run() -> None:
        systemd = SystemdUnits(tmp_path, bus_address=f"unix:path={tmp_path}/none")
        answer = await systemd.run("web", "monitor", timeout_ms=1000)
        assert answer.outcome is OperationOutcome.ERROR
        assert "cannot reach systemd over D-Bus" in answer.reason

    asyncio.run(run())


@pytest.mark.parametrize("error", [EOFError, BrokenPipeError])
def test_bus_that_goes_away_in_a_call_does_not_end_the_daemon(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, error: type[Exception]
) -> None:
    async def gone(*_given: object) -> None:
        raise error

    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        assert "has finished" in await systemd.settle("web", wait_seconds=20)
        monkeypatch.setattr(MessageBus, "call", gone)
        monkeypatch.setattr("paceline.adapters.executor.systemd.CALL_SECONDS_MAX", 0.1)
        answer = await systemd.run("web", "stop", timeout_ms=100)
        assert (answer.outcome, answer.rc) == (OperationOutcome.UNKNOWN, 1)
        assert "cannot check the previous daemon's job" in await systemd.settle(
            "web", wait_seconds=0.1
        )

    play(tmp_path, story, Unit("web.service"))


def test_nothing_is_kept_of_a_wait_for_a_job_however_it_ends(tmp_path: Path) -> None:
    """A daemon runs for years."""

    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        await systemd.run("web", "start", timeout_ms=TIMEOUT_MS)
        await systemd.run("slow", "start", timeout_ms=200)
        assert not systemd._waiting

    play(tmp_path, story, Unit("web.service"), Unit("slow.service", start="hang"))


@pytest.mark.parametrize("load_state", ["masked", "not-found"])
def test_unit_that_runs_is_found_and_stopped_whatever_became_of_its_file(
    tmp_path: Path, load_state: str
) -> None:
    unit = Unit("web.service")
    unit.load_state, unit.active_state = load_state, "active"

    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        assert (await systemd.run("web", "monitor", timeout_ms=TIMEOUT_MS)).rc == 0
        assert (await systemd.run("web", "stop", timeout_ms=TIMEOUT_MS)).rc == 0
        assert unit.active_state == "inactive"
        after = await systemd.run("web", "monitor", timeout_ms=TIMEOUT_MS)
        assert after.rc == (7 if load_state == "masked" else 5)

    play(tmp_path, story, unit)


@pytest.mark.parametrize("state", ["active", "deactivating"])
def test_stop_fails_when_its_job_is_done_and_the_unit_is_not_stopped(
    tmp_path: Path, state: str
) -> None:
    unit = Unit("web.service")
    unit.active_state, unit.state_after_stop = "active", state

    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        assert (await systemd.run("web", "stop", timeout_ms=500)).rc == 1

    play(tmp_path, story, unit)


def test_probe_waits_for_a_start_job_that_is_still_queued(tmp_path: Path) -> None:
    unit = Unit("web.service")
    unit.job = 99

    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        unit.looks = 0
        asking = asyncio.ensure_future(systemd.run("web", "monitor", timeout_ms=TIMEOUT_MS))
        while not unit.looks:  # noqa: ASYNC110  # the made-up systemd counts them
            await asyncio.sleep(0.005)
        unit.active_state, unit.job = "active", 0
        assert (await asking).rc == 0

    play(tmp_path, story, unit)


@pytest.mark.parametrize("task", ["reload", "reload-agent"])
def test_reload_is_a_job_of_systemd(tmp_path: Path, task: str) -> None:
    """This job is over before the answer that names it arrives."""

    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        assert (await systemd.run("web", task, timeout_ms=TIMEOUT_MS)).rc == 0
        assert manager.calls == ["Subscribe", "ReloadUnit web.service replace"]

    play(tmp_path, story, Unit("web.service"))


@pytest.mark.parametrize(("state", "rc"), [("reloading", 0), ("refreshing", 0), ("inactive", 7)])
def test_status_is_a_monitor_and_a_unit_that_reloads_is_running(
    tmp_path: Path, state: str, rc: int
) -> None:
    unit = Unit("web.service")
    unit.active_state = state

    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        answer = await systemd.run("web", "status", timeout_ms=TIMEOUT_MS)
        assert (answer.rc, answer.reason) == (rc, "")

    play(tmp_path, story, unit)


def test_systemd_is_reloaded_only_when_the_drop_in_changes(tmp_path: Path) -> None:
    override = tmp_path / "system" / "web.timer.d" / "50-paceline.conf"

    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        override.parent.mkdir()
        override.write_text("# of an older release")
        for _ in range(2):
            await systemd.run("web.timer", "start", timeout_ms=TIMEOUT_MS)
        assert manager.calls.count("Reload") == 1
        assert "[Unit]" in override.read_text() and "[Service]" not in override.read_text()

    play(tmp_path, story, Unit("web.timer"))


@pytest.mark.parametrize(
    ("stop", "reason"), [("failed", "ended with 'failed'"), ("refused", "access denied")]
)
def test_stop_that_systemd_does_not_carry_out_has_failed(
    tmp_path: Path, stop: str, reason: str
) -> None:
    unit = Unit("web.service")
    unit.stop = stop

    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        answer = await systemd.run("web", "stop", timeout_ms=TIMEOUT_MS)
        assert answer.rc == 1 and reason in answer.reason

    play(tmp_path, story, unit)


def test_connection_is_made_again_after_it_broke_and_ends_with_close(tmp_path: Path) -> None:
    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        for end in (lambda: systemd._bus.disconnect(), systemd.close):
            assert (await systemd.run("web", "monitor", timeout_ms=TIMEOUT_MS)).rc == 7
            bus = systemd._bus
            end()
            await bus.wait_for_disconnect()
        assert manager.calls == ["Subscribe", "Subscribe"]

    play(tmp_path, story, Unit("web.service"))


def test_only_the_newest_jobs_of_other_programs_are_remembered(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paceline.adapters.executor.systemd.JOBS_KEPT_MAX", 2)

    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        await systemd.run("web", "monitor", timeout_ms=TIMEOUT_MS)
        for number in (7, 8, 9):
            manager.JobRemoved(number, f"/job/{number}", "other.service", "done")
        await systemd.run("web", "start", timeout_ms=TIMEOUT_MS)
        assert "/job/7" not in systemd._removed and "/job/9" in systemd._removed

    play(tmp_path, story, Unit("web.service"))


@pytest.mark.parametrize("error", [EOFError, BrokenPipeError, TimeoutError])
def test_job_is_unknown_when_the_bus_fails_while_it_is_cancelled(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, error: type[Exception]
) -> None:

    async def fail(*_given: object) -> None:
        raise error

    monkeypatch.setattr("paceline.adapters.executor.systemd.CALL_SECONDS_MAX", 0.1)
    monkeypatch.setattr(SystemdUnits, "_connected", fail)
    answer = asyncio.run(SystemdUnits(tmp_path).run("web", "start", timeout_ms=100))
    assert answer.outcome is OperationOutcome.UNKNOWN


def test_bus_that_hangs_up_while_connecting_is_named(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def hang_up(_bus: MessageBus) -> None:
        raise EOFError

    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        monkeypatch.setattr(MessageBus, "connect", hang_up)
        answer = await systemd.run("web", "monitor", timeout_ms=300)
        assert "cannot reach systemd over D-Bus" in answer.reason

    play(tmp_path, story)


def test_start_fails_when_the_service_ends_while_it_is_watched(tmp_path: Path) -> None:
    unit = Unit("web.service")

    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        starting = asyncio.ensure_future(systemd.run("web", "start", timeout_ms=600_000))
        while unit.looks < 3 and not starting.done():  # noqa: ASYNC110  # the made-up systemd counts
            await asyncio.sleep(0.005)
        unit.active_state = "inactive"
        answer = await starting
        assert answer.rc == 1 and "is inactive right after its start" in answer.reason

    play(tmp_path, story, unit, watch_seconds=300)


@pytest.mark.parametrize("task", ["monitor", "start", "stop", "reload"])
def test_operation_waits_while_systemd_is_off_the_bus(tmp_path: Path, task: str) -> None:
    unit = Unit("web.service")
    unit.active_state = "active"

    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        await manager.bus.release_name(NAME)
        asking = asyncio.ensure_future(systemd.run("web", task, timeout_ms=60_000))
        await asyncio.wait([asking], timeout=0.1)
        await manager.bus.request_name(NAME)
        assert (await asking).rc == 0

    play(tmp_path, story, unit)


@pytest.mark.parametrize(("state", "rc"), [("inactive", 0), ("active", 1)])
def test_state_decides_a_stop_whose_result_was_lost(tmp_path: Path, state: str, rc: int) -> None:
    unit = Unit("web.service")
    unit.active_state, unit.stop = "active", "hang"

    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        stopping = asyncio.ensure_future(systemd.run("web", "stop", timeout_ms=60_000))
        while not unit.job:  # noqa: ASYNC110  # the made-up systemd sets it
            await asyncio.sleep(0.005)
        unit.active_state, unit.job = state, 0
        answer = await stopping
        assert (answer.outcome, answer.rc) == (OperationOutcome.DONE, rc)

    play(tmp_path, story, unit)


def test_monitor_that_times_out_leaves_somebody_else_s_job_alone(tmp_path: Path) -> None:
    unit = Unit("web.service")
    unit.job = 99

    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        answer = await systemd.run("web", "monitor", timeout_ms=300)
        assert answer.outcome is OperationOutcome.TIMED_OUT
        assert "CancelJob" not in manager.calls

    play(tmp_path, story, unit)


def test_stop_removes_the_drop_in_that_pacemaker_left(tmp_path: Path) -> None:
    """At shutdown its `Before=` would make the stop wait for the daemon's own."""

    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        folder = tmp_path / "system" / "web.service.d"
        folder.mkdir()
        (folder / "50-pacemaker.conf").touch()
        assert (await systemd.run("web", "stop", timeout_ms=TIMEOUT_MS)).rc == 0
        assert not folder.exists() and "Reload" in manager.calls

    play(tmp_path, story, Unit("web.service"))


@pytest.mark.parametrize("name", ["app@", "app@.timer", "@a", "a b", "a@b.mount", "é", "a" * 250])
def test_name_that_no_unit_can_have_is_not_installed_and_stops(tmp_path: Path, name: str) -> None:
    systemd = SystemdUnits(tmp_path, bus_address=f"unix:path={tmp_path}/none")
    tasks = ("monitor", "start", "stop")
    assert [asyncio.run(systemd.run(name, task, timeout_ms=100)).rc for task in tasks] == [5, 5, 0]


def test_slow_start_does_not_hold_back_a_restart_of_the_daemon(tmp_path: Path) -> None:
    unit = Unit("web.service", start="hang")

    async def story(systemd: SystemdUnits, manager: Manager) -> None:
        override = tmp_path / "system" / "web.service.d" / "50-paceline.conf"
        starting = asyncio.create_task(systemd.run("web", "start", timeout_ms=900_000))
        while not unit.job:  # noqa: ASYNC110  # the made-up systemd sets it
            await asyncio.sleep(0.005)
        assert "Before=" not in override.read_text() and "Restart=no" in override.read_text()
        unit.active_state, unit.job = "active", 0
        assert (await starting).rc == 0
        assert "Before=paceline.service" in override.read_text()
        assert manager.calls[-3:] == ["Reload", "StartUnit web.service replace", "Reload"]

    play(tmp_path, story, unit)


@pytest.mark.parametrize(
    ("sends_sigkill", "kill_mode", "result", "is_awaited"),
    [
        (False, "control-group", "exit-code", True),
        (False, "process", "timeout", True),
        (False, "process", "signal", False),
        (True, "control-group", "timeout", False),
    ],
)
@pytest.mark.safety("0.7.0")
def test_stop_waits_for_a_server_that_systemd_has_given_up_on(
    tmp_path: Path, sends_sigkill: bool, kill_mode: str, result: str, is_awaited: bool
) -> None:
    unit = Unit("db.service")
    unit.state_after_stop, service = "failed", unit.service
    service.sends_sigkill, service.kill_mode, service.result = sends_sigkill, kill_mode, result
    service.pids = [99]

    async def story(systemd: SystemdUnits, _manager: Manager) -> None:
        if is_awaited:
            answer = await systemd.run("db", "stop", timeout_ms=300)
            assert answer.outcome is OperationOutcome.TIMED_OUT
            service.pids = []
        assert (await systemd.run("db", "stop", timeout_ms=TIMEOUT_MS)).rc == 0

    play(tmp_path, story, unit)
