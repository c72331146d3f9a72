"""What the executor leaves for the next daemon, and what it must not leave: files and processes."""

import asyncio
import errno
import gc
import os
import subprocess
import time
import tracemalloc
from functools import partial
from pathlib import Path
from types import SimpleNamespace

import pytest
from executor_site import Site

from paceline.adapters.clock import SystemClock
from paceline.adapters.executor import operation_log, runner
from paceline.adapters.executor.operation_log import read_open_operations
from paceline.adapters.executor.service import ServiceClasses
from paceline.adapters.executor.started import StartedBook
from paceline.adapters.executor.systemd import SystemdUnits, UnitAnswer
from paceline.adapters.process import spawn as processes
from paceline.adapters.process.diagnosis import DiagnosisFolder, describe_tree, find_process
from paceline.adapters.process.spawn import Command, Ended, RunningProcess, spawn_worker
from paceline.adapters.storage.boot_files import BootFiles
from paceline.model.secrecy.masking import Secrets
from paceline.model.status import OperationOutcome


def run_all(site, *operations, incarnation=1):
    """Run operations in turn in one life of an executor; return their rows."""
    faults = []

    async def play():
        asyncio.get_running_loop().set_exception_handler(lambda _, fault: faults.append(fault))
        life = Site(site.folder)
        executor = life.executor(incarnation=incarnation)
        for count, operation in enumerate(operations, 1):
            executor.execute(operation)
            await life.wait_for(count)
            executor.cancel_all_recurring()
        await executor.close(wait_ms_max=20_000)
        return [event.result.entry for event in life.events]

    entries = asyncio.run(play())
    assert (faults, len(entries)) == ([], len(operations))
    return entries


def open_operations(site):
    return read_open_operations(site.folders.boot_files("operations"))[1]


def descriptors():
    gc.collect()
    return len(os.listdir("/proc/self/fd"))


def test_no_descriptor_and_no_log_is_left_however_operations_end(site, make_operation, monkeypatch):
    monkeypatch.setattr(operation_log, "LOG_BYTES_MAX", 1)
    site.agent("agent", "echo done")
    site.agent("broken", "").write_text("#!/no/such/shell\n")
    site.agent("fence_test", "cat", kind="fence")
    site.agent("folder", "").unlink()
    (site.folders.ocf_root / "resource.d/test/folder").mkdir()
    before = descriptors()
    entries = run_all(
        site,
        make_operation("start"),
        make_operation("start", "broken"),
        make_operation("start", "folder"),
        make_operation("start", parameters=(("nul", "\0"),)),
        make_operation("start", "fence_test", agent_class="stonith"),
    )
    assert [entry.outcome for entry in entries] == [
        "done",
        "not-installed",
        "not-installed",
        "error",
        "done",
    ]
    assert descriptors() == before
    assert list((site.folders.runtime / "operations").iterdir()) == []


def test_running_agent_is_on_record_with_its_process_and_close_waits_for_it(site, make_operation):
    go = site.folder / "go"
    site.agent("agent", f"until [ -e {go} ]; do sleep 0.01; done")
    site.agent("quick", "")

    async def play():
        executor, began_ms = site.executor(), SystemClock().now_ms()
        executor.execute(make_operation("start", timeout_ms=90_000))
        executor.execute(make_operation("start", "quick", resource="other"))
        await site.wait_for(1)
        (noted,) = open_operations(site)
        assert noted.until_ms >= began_ms + 90_000
        assert noted.start_time == find_process(noted.pid).start_time
        go.touch()
        await executor.close(wait_ms_max=20_000)
        assert site.events[1].result.entry.exec_ms <= SystemClock().now_ms() - began_ms + 1

    try:
        asyncio.run(play())
    finally:
        go.touch()
    assert open_operations(site) == ()


def test_agent_that_survives_sigkill_stays_on_record(site, make_operation, monkeypatch):
    def unkillable(_command, on_end, *, loop, diagnosis):
        loop.call_soon(on_end, Ended(status=-1, has_timed_out=True, is_gone=False))
        return SimpleNamespace(pid=7, start_time=8)

    monkeypatch.setattr(runner, "RunningProcess", unkillable)
    site.agent("agent", "")
    run_all(site, make_operation("start"))
    assert [each.pid for each in open_operations(site)] == [7]


@pytest.mark.parametrize(
    ("outcome", "units"), [(OperationOutcome.DONE, []), (OperationOutcome.UNKNOWN, ["web"])]
)
def test_job_of_a_unit_stays_on_record_only_while_its_end_is_unknown(
    site, make_operation, monkeypatch, outcome, units
):
    async def job(_self, _unit, _task, *, timeout_ms):
        await asyncio.sleep(0.01)
        return UnitAnswer(outcome=outcome, rc=1)

    async def play():
        executor, began_ms = site.executor(), SystemClock().now_ms()
        executor.execute(make_operation("start", "web", agent_class="systemd"))
        while not open_operations(site) and not site.events:  # noqa: ASYNC110  # a file
            await asyncio.sleep(0)
        await executor.close(wait_ms_max=20_000)
        assert site.events[0].result.entry.exec_ms <= SystemClock().now_ms() - began_ms + 1
        assert all(each.until_ms > began_ms for each in open_operations(site))

    monkeypatch.setattr(SystemdUnits, "run", job)
    asyncio.run(play())
    assert [each.unit for each in open_operations(site)] == units


def test_torn_lines_and_foreign_files_in_the_log_folder_are_skipped(tmp_path):
    begun = '{"operation_id":"%s","begun":{"operation_id":"%s"}}\n'
    (tmp_path / "1.log").write_text('{"torn\n{"operation_id":"unknown","pid":5}\n')
    (tmp_path / "2.new").write_text(begun % ("a", "a"))
    (tmp_path / "notes.txt").write_text(begun % ("b", "b"))
    assert [each.operation_id for each in read_open_operations(BootFiles(tmp_path))[1]] == ["a"]


def test_next_daemon_knows_the_role_that_results_proved(site, make_operation):
    site.agent("agent", "test $1 != monitor || exit 8")
    site.agent("refuses", "exit 6")

    def roles():
        return [each.role for each in StartedBook(site.folders.boot_files("started")).started()]

    run_all(
        site,
        make_operation("start"),
        make_operation("monitor"),
        make_operation("start", "refuses", resource="other"),
    )
    assert roles() == ["Promoted"]
    run_all(site, make_operation("demote"), make_operation("notify"))
    assert roles() == ["Started"]
    run_all(site, make_operation("start", "refuses"))
    assert roles() == ["Started"], "a second start that is refused proves nothing"


def test_released_record_is_forgotten_without_running_the_agent(site, make_operation):
    site.agent("agent", f"echo $1 >> {site.folder}/calls")
    run_all(site, make_operation("start"), make_operation("delete"))
    assert StartedBook(site.folders.boot_files("started")).started() == ()
    assert (site.folder / "calls").read_text() == "start\n"


@pytest.mark.parametrize(
    ("task", "status", "was_started", "is_remembered"),
    [
        ("monitor", 0, False, True),
        ("status", 0, False, True),
        ("monitor", 4, False, False),
        ("monitor", 4, True, True),
        ("monitor", 3, True, False),
        ("stop", 1, False, False),
        ("stop", 7, True, True),
    ],
)
def test_service_stays_with_its_class_from_when_it_is_seen_running_until_it_is_seen_stopped(
    site, make_operation, task, status, was_started, is_remembered
):
    site.agent("web", f"test $1 = start || exit {status}", kind="lsb")
    run_all(
        site,
        *(
            make_operation(each, "web", agent_class="service")
            for each in ["start"] * was_started + [task]
        ),
    )
    assert (site.folders.runtime / "service-classes/web.lsb").exists() is is_remembered


def test_service_that_systemd_runs_is_not_handed_to_an_init_script_that_appears(site):
    classes = ServiceClasses(
        BootFiles(site.folder / "classes"), site.folders.lsb, site.folders.systemd
    )
    classes.remember("web", "systemd")
    site.agent("web", "", kind="lsb")
    assert classes.class_of("web") == "systemd"
    for _ in range(2):
        classes.forget("web", "systemd")
    assert classes.class_of("web") == "lsb"


def test_service_is_not_started_when_its_class_cannot_be_noted(site, make_operation):
    site.agent("web", f"touch {site.folder}/ran", kind="lsb")
    site.folders.runtime.mkdir()
    (site.folders.runtime / "service-classes").touch()
    (entry,) = run_all(site, make_operation("start", "web", agent_class="service"))
    assert "cannot record" in entry.exit_reason and not (site.folder / "ran").exists()


@pytest.mark.parametrize(
    ("task", "meta", "reason"),
    [
        ("start", (("bundle", "b"),), "no such folder"),
        ("stop", (("bundle", "b"),), ""),
        ("start", (), ""),
    ],
)
def test_logged_error_is_the_reason_only_for_the_start_of_a_bundle(
    site, make_operation, task, meta, reason
):
    site.agent("agent", "echo 'ERROR: no such folder'; exit 1")
    assert run_all(site, make_operation(task, meta=meta))[0].exit_reason == reason


def device(site, body):
    """Write a fence agent; return a function that counts how often it was monitored."""
    asked = site.folder / "asked"
    asked.touch()
    site.agent(
        "fence_test", f"grep -q action=monitor || exit 0; echo >> {asked}; {body}", kind="fence"
    )
    return lambda: len(asked.read_text())


def test_fence_device_is_contacted_by_its_start_and_its_recurring_monitor_only(
    site, make_operation
):
    count = device(site, "")
    make = partial(make_operation, agent_type="fence_test", agent_class="stonith")
    entries = run_all(
        site,
        make("start"),
        make("monitor"),
        make("status"),
        make("monitor", interval_ms=3_600_000),
        make("stop"),
        make("status"),
    )
    assert ([entry.rc for entry in entries], count()) == ([0, 0, 0, 0, 0, 7], 2)


@pytest.mark.parametrize(
    ("body", "parameters", "tries"),
    [("exit 1", (), 2), ("exit 1", (("pcmk_monitor_retries", "3"),), 3), ("kill -9 $$", (), 1)],
)
def test_fence_device_that_refuses_is_asked_as_often_as_configured(
    site, make_operation, body, parameters, tries
):
    count = device(site, body)
    run_all(
        site, make_operation("start", "fence_test", agent_class="stonith", parameters=parameters)
    )
    assert count() == tries


@pytest.mark.parametrize(
    ("parameters", "timeouts"),
    [
        ((), [1000, 400]),
        ((("pcmk_monitor_timeout", "5s"),), [5000, 5000]),
        ((("pcmk_monitor_timeout", "soon"),), [1000, 400]),
    ],
)
def test_tries_of_a_fence_device_share_the_timeout_unless_it_has_its_own(
    site, make_operation, monkeypatch, parameters, timeouts
):
    seen = []

    def slow_refusal(command, on_end, *, loop, diagnosis):
        if b"action=monitor" in command.input:
            seen.append(command.timeout_ms)
        loop.call_soon(on_end, Ended(status=1, exec_ms=600))
        return SimpleNamespace(pid=7, start_time=8)

    monkeypatch.setattr(runner, "RunningProcess", slow_refusal)
    device(site, "")
    parameters = (("pcmk_monitor_retries", "5"), *parameters)
    run_all(
        site,
        make_operation(
            "start", "fence_test", agent_class="stonith", parameters=parameters, timeout_ms=1000
        ),
    )
    assert seen == timeouts


# Processes


def command(script, **more):
    return Command(
        argv=("/bin/sh", "-c", script),
        environment={"PATH": "/usr/bin:/bin"},
        name="test",
        **{"timeout_ms": 20_000, **more},
    )


def ends_of(script, diagnosis, *, then_s=0.0, **more):
    """Run a script; return each end that was reported until `then_s` after the first."""
    ends, faults = [], []

    async def play():
        loop, first = asyncio.get_running_loop(), asyncio.Event()
        loop.set_exception_handler(lambda _, fault: faults.append(fault))
        RunningProcess(
            command(script, **more),
            lambda end: (ends.append(end), first.set()),
            loop=loop,
            diagnosis=diagnosis,
        )
        await first.wait()
        await asyncio.sleep(then_s)

    asyncio.run(play())
    assert faults == []
    return ends


def test_agent_that_prints_more_than_a_pipe_holds_is_not_blocked_and_costs_little_memory(tmp_path):
    tracemalloc.start()
    try:
        (end,) = ends_of("head -c 4000000 /dev/zero; echo last", DiagnosisFolder(tmp_path))
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert (end.status, end.output[-5:], peak < 2_000_000) == (0, b"last\n", True)


def test_timeout_is_reported_once_even_when_no_diagnosis_can_be_saved(tmp_path):
    (tmp_path / "file").touch()
    (end,) = ends_of(
        "exec sleep 1000", DiagnosisFolder(tmp_path / "file"), timeout_ms=1, then_s=0.45
    )
    assert (end.has_timed_out, end.diagnosis) == (True, "")


def test_agent_is_ended_although_its_diagnosis_hangs(monkeypatch):
    monkeypatch.setattr(processes, "EXAMINE_SECONDS_MAX", 0.01)

    def save(_name, pid, _secrets):
        while processes.has_living_members(pid):
            time.sleep(0.005)
        return "late"

    (end,) = ends_of("exec sleep 1000", SimpleNamespace(save=save), timeout_ms=1)
    assert end.has_timed_out


def test_agent_is_ended_as_soon_as_its_diagnosis_is_saved(monkeypatch):
    monkeypatch.setattr(processes, "EXAMINE_SECONDS_MAX", 3600)
    (end,) = ends_of("exec sleep 1000", SimpleNamespace(save=lambda *_: "saved"), timeout_ms=1)
    assert end.diagnosis == "saved"


def test_process_that_cannot_be_watched_is_killed_and_collected(tmp_path, monkeypatch):
    pids = []

    def no_descriptor(pid):
        pids.append(pid)
        raise OSError(errno.EMFILE, "too many open files")

    monkeypatch.setattr(os, "pidfd_open", no_descriptor)
    before = descriptors()
    with pytest.raises(OSError, match="too many"):
        ends_of("exec sleep 1000", DiagnosisFolder(tmp_path))
    assert (find_process(pids[0]), descriptors()) == (None, before)


def test_worker_is_reached_through_two_pipes_that_never_block_the_daemon():
    before = descriptors()
    with pytest.raises(OSError):
        spawn_worker(("/no/such/program",), {})
    assert descriptors() == before
    pid, to_worker, from_worker = spawn_worker(("/bin/cat",), {})
    try:
        assert (os.get_blocking(to_worker), os.get_blocking(from_worker)) == (False, False)
        assert (descriptors(), os.getsid(pid)) == (before + 2, pid)
        os.write(to_worker, b"hello")
    finally:
        os.close(to_worker)
        os.waitpid(pid, 0)
    assert os.read(from_worker, 10) == b"hello"
    os.close(from_worker)


def test_diagnosis_shows_a_child_that_has_left_the_session(tmp_path):
    with subprocess.Popen(
        ("sh", "-c", "exec 3<&0; setsid sh -c 'echo $$; exec cat' <&3 & wait"),
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as agent:
        child = int(agent.stdout.readline())
        saved = DiagnosisFolder(tmp_path / "log" / "diagnosis").save("test", agent.pid, Secrets())
    assert f"pid {child} parent {agent.pid}" in Path(saved).read_text()
    assert describe_tree(agent.pid).startswith("pressure cpu"), "of what is gone, nothing is shown"
