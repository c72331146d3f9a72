"""What cannot be run is answered all the same, once, and no agent runs in its place."""

import asyncio
import errno
from typing import NoReturn

import pytest
from executor_site import OperationMaker, Site
from msgspec.structs import replace

from paceline.adapters.executor import service
from paceline.model.operation import Operation
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.replica.events import OperationFinished


def only_answer(site: Site, operation: Operation) -> HistoryEntry:
    """Run an operation in one life of an executor; nothing may fail after its answer."""
    faults: list[object] = []

    async def play() -> None:
        asyncio.get_running_loop().set_exception_handler(lambda _, fault: faults.append(fault))
        executor = site.executor()
        executor.execute(operation)
        await site.wait_for(1)
        await executor.close(wait_ms_max=20_000)

    asyncio.run(play())
    assert faults == []
    (event,) = site.events
    assert isinstance(event, OperationFinished)
    return event.result.entry


def no_room(*_given: object) -> NoReturn:
    raise OSError(errno.ENOSPC, "no room")


@pytest.mark.parametrize("agent_class", ["ocf", "systemd"])
@pytest.mark.parametrize("note", ["started.StartedBook.begins", "operation_log.OperationLog.begun"])
def test_nothing_is_started_of_which_a_next_daemon_would_not_know(
    site: Site,
    make_operation: OperationMaker,
    monkeypatch: pytest.MonkeyPatch,
    note: str,
    agent_class: str,
) -> None:
    site.agent("agent", f"touch {site.folder}/$1")
    monkeypatch.setattr(f"paceline.adapters.executor.{note}", no_room)
    entry = only_answer(site, make_operation("start", agent_class=agent_class))
    assert entry.outcome is OperationOutcome.ERROR
    assert "no room" in entry.exit_reason
    assert not (site.folder / "start").exists()


def test_agent_without_its_interpreter_is_an_error(
    site: Site, make_operation: OperationMaker
) -> None:
    site.agent("agent", "").write_text("#!/no/such/shell\n")
    assert "cannot run" in only_answer(site, make_operation("start")).exit_reason


def test_operation_without_an_agent_is_an_error(site: Site, make_operation: OperationMaker) -> None:
    operation = make_operation("start")
    operation = replace(operation, action=replace(operation.action, agent=None))
    assert only_answer(site, operation).exit_reason == "the operation names no agent"


@pytest.mark.parametrize(
    ("agent_class", "words"),
    [
        ("upstart", "unknown agent class 'upstart'"),
        ("systemd", "systemd is not running"),
        ("service", "init script agent"),
        ("stonith", "fence agent agent"),
    ],
)
def test_what_is_missing_is_named(
    site: Site, make_operation: OperationMaker, agent_class: str, words: str
) -> None:
    entry = only_answer(site, make_operation("start", agent_class=agent_class))
    assert entry.rc != 0
    assert words in entry.exit_reason


def test_fence_device_is_not_asked_without_its_secret(
    site: Site, make_operation: OperationMaker
) -> None:
    site.agent("fence_test", f"cat >> {site.folder}/input", kind="fence")
    secret = (("passwd", SECRET_WORD),)
    start = make_operation("start", "fence_test", agent_class="stonith", parameters=secret)
    assert "cibsecret sync" in only_answer(site, start).exit_reason
    assert "passwd" not in (site.folder / "input").read_text()


def test_monitor_under_way_is_let_finish_and_not_told_when_the_daemon_leaves(
    site: Site, make_operation: OperationMaker
) -> None:
    began, go, ended = (site.folder / name for name in ("began", "go", "ended"))
    body = f"touch {began}; until [ -e {go} ]; do sleep 0.01; done; touch {ended}"
    site.agent("agent", body, kind="lsb")

    async def play() -> None:
        executor = site.executor()
        executor.execute(make_operation("monitor", agent_class="lsb", interval_ms=10))
        while not began.exists():  # noqa: ASYNC110  # another process makes it
            await asyncio.sleep(0.005)
        go.touch()
        await executor.close(wait_ms_max=20_000)

    asyncio.run(asyncio.wait_for(play(), 30))
    assert (ended.exists(), site.events) == (True, [])


@pytest.mark.parametrize(
    ("name", "has_systemd", "has_script", "expected"),
    [
        ("web", True, True, "systemd"),
        ("web", False, True, "lsb"),
        ("backup@home", True, True, "systemd"),
        ("backup", True, True, "lsb"),
        ("other", True, False, "systemd"),
        ("other", False, False, "lsb"),
    ],
)
def test_service_is_a_unit_before_it_is_a_script(
    site: Site,
    monkeypatch: pytest.MonkeyPatch,
    name: str,
    has_systemd: bool,
    has_script: bool,
    expected: str,
) -> None:
    monkeypatch.setattr(service, "UNIT_FOLDERS", (site.folder / "empty", site.folder))
    for unit in ("web.service", "backup@.service"):
        (site.folder / unit).touch()
    if has_systemd:
        site.folders.systemd.mkdir()
    if has_script:
        site.agent(name, "", kind="lsb")
    assert service.resolve_service(name, site.folders.lsb, site.folders.systemd) == expected


def test_service_stays_with_the_init_script_that_started_it(
    site: Site, make_operation: OperationMaker, monkeypatch: pytest.MonkeyPatch
) -> None:
    """An upgrade brings a unit file, and systemd knows nothing of what the script started."""

    def run(task: str, timeout_ms: int = 20_000) -> HistoryEntry:
        operation = make_operation(task, "web", agent_class="service", timeout_ms=timeout_ms)
        return only_answer(Site(site.folder), operation)

    monkeypatch.setattr(service, "UNIT_FOLDERS", (site.folder,))
    monkeypatch.setenv("DBUS_SYSTEM_BUS_ADDRESS", f"unix:path={site.folder}/no-bus")
    site.folders.systemd.mkdir()
    script = site.agent("web", f"echo $1 >> {site.folder}/calls", kind="lsb")
    assert run("start").rc == 0
    (site.folder / "web.service").touch()
    assert run("monitor").rc == 0
    script.rename(site.folder / "aside")
    assert run("stop").outcome is OperationOutcome.NOT_INSTALLED
    (site.folder / "aside").rename(script)
    assert run("stop").rc == 0
    assert "systemd" in run("start", timeout_ms=100).exit_reason
    assert (site.folder / "calls").read_text().split() == ["start", "status", "stop"]
