"""The daemon from its start to its exit status, on a made-up Corosync."""

import asyncio
import contextlib
import dataclasses
import gc
import signal
import socket
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from pathlib import Path

import pytest
from tests.adapters.corosync.corosync_in_memory import VOTES, CorosyncInMemory, node_list
from tests.fips_mode import enter_fips_mode
from tests.forgetful_disk import ForgetfulDisk
from tests.full_disk import small_disk
from tests.harness.waiting import wait_until

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.clock import BOOT_ID_FILE_VARIABLE, DaemonLife
from paceline.adapters.corosync import engine
from paceline.adapters.executor.environment import AgentFolders
from paceline.adapters.history.reader import HistoryFileReader
from paceline.adapters.service_files.store import RECOVERING, Store
from paceline.daemon import main as daemon
from paceline.daemon.loop import StallMeter, make_loop
from paceline.model.errors import UnreachableError
from paceline.model.identifiers import NodeId, NodeName

CIB = """<cib validate-with="pacemaker-3.9" epoch="5" admin_epoch="0" num_updates="0">
<configuration><crm_config><cluster_property_set id="o">
<nvpair id="no-fencing" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes/><resources/><constraints/></configuration></cib>"""


class Node:
    """One node's folders, its Corosync, and what systemd hears of its daemon."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.corosync = CorosyncInMemory()
        self.corosync.nodes = node_list("worker1")
        self.corosync.votes = dataclasses.replace(VOTES, expected=1, total=1, quorum=1)
        self.systemd = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.systemd.bind(str(folder / "notify"))
        self.systemd.settimeout(60)
        self._handlers: dict[int, Callable[[], None]] = {}

    def connect(self, *given: object) -> object:
        """Let the daemon in, and form a ring with it."""
        made = self.corosync.connect(*given)  # type: ignore[arg-type]  # as the engine gives it
        self.corosync.form_ring()
        return made

    def make_loop(self, meter: StallMeter) -> asyncio.AbstractEventLoop:
        """Return the daemon's loop; signals are those of `signal`, not this process's."""
        self._loop = make_loop(meter)
        self._loop.add_signal_handler = self._handlers.__setitem__  # type: ignore[method-assign]
        return self._loop

    def signal(self, number: int) -> None:
        """Let the daemon have a signal."""
        self._loop.call_soon_threadsafe(self._handlers[number])

    def ask(self, do: str, **more: object) -> Mapping[str, object]:
        client = DaemonClient({"PACELINE_RUNTIME_DIR": str(self.folder / "run")})
        return client.ask({"do": do, **more})

    def run(self, story: Callable[[], None]) -> int:
        """Run the daemon until it leaves; ask it to after the story. Return its exit status."""
        failed: list[BaseException] = []

        def tell() -> None:
            try:
                self.systemd.recv(1000)
                story()
            except BaseException as error:  # it is raised again below
                failed.append(error)
            self.signal(signal.SIGTERM)

        telling = threading.Thread(target=tell)
        telling.start()
        status = daemon.main()
        telling.join()
        if failed:
            raise failed[0]
        assert self.systemd.recv(1000) == b"STOPPING=1"
        return status


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Node]:
    """Return a node whose daemon runs in this process, with this process's priority."""
    node = Node(tmp_path)
    (tmp_path / "boot").write_text("first\n")
    monkeypatch.setenv(BOOT_ID_FILE_VARIABLE, str(tmp_path / "boot"))
    monkeypatch.setenv("NOTIFY_SOCKET", str(tmp_path / "notify"))
    for name in ("RUNTIME", "STATE", "LOG"):
        monkeypatch.setenv(f"PACELINE_{name}_DIR", str(tmp_path / name.lower().replace("time", "")))
    monkeypatch.setattr(engine, "Connection", node.connect)
    monkeypatch.setattr(daemon, "make_loop", node.make_loop)
    monkeypatch.setattr(daemon, "go_first", lambda **_: "ordinary")
    before = tuple(gc.callbacks)
    yield node
    gc.callbacks[:] = before
    gc.unfreeze()
    node.systemd.close()


def test_daemon_takes_a_configuration_keeps_it_and_leaves_cleanly(node: Node) -> None:
    def story() -> None:
        assert node.ask("wait", until="settled")["is_reached"] is True
        state = node.ask("state")
        answer = node.ask("configure", configuration=CIB, based_on=state["version"])
        assert answer["outcome"] == "acknowledged"
        figures = node.ask("internals")["internals"]
        assert isinstance(figures, dict)
        assert (figures["node"], figures["boot-id"]) == ("worker1", "first")
        assert figures["engine"] == "connected"
        assert (node.folder / "run" / "node").exists(), "what runs here is known to the next one"

    assert node.run(story) == 0
    assert not (node.folder / "run" / "node").exists()
    assert not (node.folder / "run" / "daemon.sock").exists()
    assert b"no-fencing" in (node.folder / "state" / "cib.xml").read_bytes()
    assert node.corosync.joined == []

    def again() -> None:
        assert "no-fencing" in str(node.ask("state")["configuration"])
        assert node.ask("internals")["internals"]["incarnation"] == "2"  # type: ignore[index]

    assert node.run(again) == 0


def test_only_the_service_whose_files_are_being_rolled_back_cannot_start(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    agent = node.folder / "ocf/resource.d/test/Server"
    agent.parent.mkdir(parents=True)
    file = f'"{node.folder}/$OCF_RESOURCE_INSTANCE.started"'
    agent.write_text(
        f"#!/bin/sh\n[ $1 = start ] && touch {file}\n[ $1 = stop -o -e {file} ] || exit 7"
    )
    agent.chmod(0o755)
    services = "".join(
        f'<clone id="{x}"><meta_attributes id="{x}-m"><nvpair id="{x}-n" name="paceline-service" '
        f'value="{x}"/></meta_attributes>'
        f'<primitive id="{x}-server" class="ocf" provider="test" type="Server"/></clone>'
        for x in ("web", "other")
    )
    monkeypatch.setattr(daemon, "AgentFolders", partial(AgentFolders, ocf_root=node.folder / "ocf"))
    monkeypatch.setattr("paceline.adapters.service_files.recovery.WAIT_S_MAX", 0)
    store, stuck = Store(node.folder / "state", "web"), contextlib.ExitStack()
    for lock in ("lock", RECOVERING):
        stuck.enter_context(store.locked(0, lock))
    (store.folder / "journal").touch()

    def story() -> None:
        with stuck:
            node.ask("wait", until="settled")
            cib = CIB.replace("<resources/>", f"<resources>{services}</resources>")
            node.ask("configure", configuration=cib, based_on=node.ask("state")["version"])
            node.ask("wait", until="settled")
            assert [x.stem for x in node.folder.glob("*.started")] == ["other-server"]
            assert "'web' is still being rolled back" in str(node.ask("state"))
        wait_until(lambda: not (store.folder / "journal").exists(), "the rollback")

    assert node.run(story) == 0


def test_what_was_acknowledged_is_there_after_a_power_loss(node: Node, disk: ForgetfulDisk) -> None:
    def story() -> None:
        node.ask("wait", until="settled")
        answer = node.ask("configure", configuration=CIB, based_on=node.ask("state")["version"])
        assert answer["outcome"] == "acknowledged"

    def after_the_boot() -> None:
        assert "no-fencing" in str(node.ask("state")["configuration"])

    node.run(story)
    disk.lose_power(node.folder / "state")
    (node.folder / "boot").write_text("second\n")
    assert node.run(after_the_boot) == 0


def test_upgrade_pauses_the_daemon_and_then_ends_it_without_a_leave(node: Node) -> None:
    paused = node.folder / "run/paused"

    def story() -> None:
        node.systemd.recv(1000)
        node.ask("wait", until="settled")
        node.signal(signal.SIGUSR1)
        with contextlib.suppress(AssertionError):
            wait_until(paused.exists, "the pause")
        node.signal(signal.SIGUSR2 if paused.exists() else signal.SIGTERM)

    threading.Thread(target=story).start()
    assert daemon.main() == 75
    assert (node.folder / "run/node").exists(), "sbd and the next daemon know that it did not leave"
    assert not paused.exists()


def test_level_that_is_none_is_told(
    node: Node, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("PACELINE_LOG_LEVEL", "chatty")
    assert node.run(lambda: None) == 0
    said = capfd.readouterr().err + "".join(p.read_text() for p in (node.folder / "log").glob("*"))
    assert "PACELINE_LOG_LEVEL=chatty is not one of" in said


def test_second_daemon_does_not_start(node: Node, capsys: pytest.CaptureFixture[str]) -> None:
    life = DaemonLife(node.folder / "run", "first")
    assert daemon.main() == 1
    assert "another daemon is already running on this node" in capsys.readouterr().err
    life.close()


def test_services_of_a_daemon_that_died_are_looked_after_without_corosync(node: Node) -> None:
    life = DaemonLife(node.folder / "run", "first")
    life.keep_node(NodeId(1), NodeName("worker1"))
    life.close()
    node.corosync.is_away = True

    def story() -> None:
        figures = node.ask("internals")["internals"]
        assert isinstance(figures, dict)
        assert figures["node"] == "worker1"
        assert figures["engine"].startswith("disconnected: ")
        node.corosync.is_away = False
        assert node.ask("wait", until="settled")["is_reached"] is True

    assert node.run(story) == 0


def test_restarted_daemon_waits_for_a_corosync_that_is_synchronizing(node: Node) -> None:
    life = DaemonLife(node.folder / "run", "first")
    life.keep_node(NodeId(1), NodeName("worker1"))
    life.close()
    node.corosync.is_synchronizing = True

    def end_synchronization() -> None:
        wait_until(lambda: node.corosync.attempts > 20, "several attempts")
        node.corosync.is_synchronizing = False

    threading.Thread(target=end_synchronization).start()
    assert node.run(lambda: node.ask("wait", until="settled")) == 0
    assert "engine-away" not in (node.folder / "log/paceline.log").read_text()


def test_daemon_that_waits_for_corosync_can_be_stopped(node: Node) -> None:
    node.corosync.is_away = True

    def when_it_waits() -> None:
        while node.corosync.attempts < 2:
            time.sleep(0.001)
        node.signal(signal.SIGTERM)

    stop = threading.Thread(target=when_it_waits)
    stop.start()
    assert daemon.main() == 0
    stop.join()
    with pytest.raises(UnreachableError):
        node.ask("state")


def test_daemon_ends_with_an_error_when_corosync_takes_it_for_another_node(node: Node) -> None:
    """What runs here would be started as another node's."""

    def story() -> None:
        node.ask("wait", until="settled")
        node.corosync.first_id = 2
        node.corosync.break_down()
        node.corosync.is_away = False
        while (node.folder / "run" / "daemon.sock").exists():
            time.sleep(0.001)

    assert node.run(story) == daemon.EXIT_BUG
    assert (node.folder / "run" / "node").exists(), "its services run on"


def test_what_happened_is_kept_by_a_process_of_its_own(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    past = HistoryFileReader(node.folder / "state" / "history")

    def story() -> None:
        node.ask("wait", until="settled")
        node.ask("configure", configuration=CIB, based_on=node.ask("state")["version"], user="root")
        deadline = time.monotonic() + 60
        while not any(event.user == "root" for event in past.events()):
            assert time.monotonic() < deadline
            time.sleep(0.1)

    assert node.run(story) == 0
    moment = past.moment(past.spans()[0].ended_ms)
    assert moment is not None
    assert b"no-fencing" in moment.configuration
    monkeypatch.setenv("PACELINE_HISTORY_DAYS", "0")
    assert (node.run(lambda: None), past.events()) == (0, ())


def test_node_joins_in_its_start_state(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    def expect(value: str) -> None:
        deadline = time.monotonic() + 60
        while f'name="standby" value="{value}"' not in str(node.ask("state")["configuration"]):
            assert time.monotonic() < deadline
            time.sleep(0.05)

    for state, value in (("standby", "on"), ("default", "on"), ("online", "off")):
        monkeypatch.setenv("PCMK_node_start_state", state)
        assert node.run(lambda value=value: expect(value)) == 0


def test_daemon_runs_in_fips_mode_with_what_it_stored_before(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    def configure() -> None:
        node.ask("wait", until="settled")
        answer = node.ask("configure", configuration=CIB, based_on=node.ask("state")["version"])
        assert answer["outcome"] == "acknowledged"

    def in_fips_mode() -> None:
        assert node.ask("wait", until="settled")["is_reached"] is True
        assert "no-fencing" in str(node.ask("state")["configuration"])
        assert node.ask("internals")["internals"]["checksum"] == "sha256"  # type: ignore[index]

    assert node.run(configure) == 0
    enter_fips_mode(monkeypatch)
    assert node.run(in_fips_mode) == 0


@pytest.mark.parametrize(
    ("folder", "trouble"),
    [
        ("run", "full before"),
        ("run", "full"),
        ("log", "full before"),
        ("log", "read-only"),
        ("state", "full"),
        ("state", "read-only"),
    ],
)
def test_daemon_starts_and_reports_a_disk_that_it_cannot_write(
    node: Node, folder: str, trouble: str
) -> None:
    def story() -> None:
        node.ask("wait", until="quorate")
        wait_until(lambda: f"/{folder}'" in str(node.ask("state")["status"]), "the report")

    with small_disk(node.folder / folder) as disk:
        if trouble != "full before":
            node.run(lambda: node.ask("wait", until="settled"))
        disk.make_read_only() if trouble == "read-only" else disk.fill()
        assert node.run(story) == 0


def test_change_that_cannot_be_planned_is_refused_even_if_forced(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paceline.adapters.scheduler.process.TRIAL_SHARE", 0.02)
    endless = CIB.replace(
        "<resources/><constraints/>",
        f'<resources><primitive id="{"a" * 60}_" class="ocf" provider="heartbeat" type="Dummy"/>'
        '</resources><constraints><rsc_location id="l" rsc-pattern="^(a+)+$" node="worker1"'
        ' score="1"/></constraints>',
    )

    def story() -> None:
        node.ask("wait", until="settled")
        version = node.ask("state")["version"]
        answer = node.ask("configure", configuration=endless, based_on=version, force=True)
        assert "cannot compute a plan" in str(answer["message"])
        assert node.ask("state")["version"] == version

    assert node.run(story) == 0
