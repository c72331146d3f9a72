"""The launcher: a call has the same result with and without one, and never runs twice."""

import json
import os
import pty
import re
import signal
import socket
import socketserver
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import msgspec
import pytest
from tests.cli.slow_node import PATIENCE_S
from tests.commands.status_cib import CIB

from paceline.adapters.clients.command_socket import ALIVE_EVERY_S
from paceline.adapters.host.installation import is_our_program
from paceline.api.quick_calls import FRAME, LENGTH
from paceline.api.quick_workers import WORKERS_MAX
from paceline.cib.parse.document import read_status
from paceline.cib.tree import parse_cib
from paceline.model.host.quick_programs import LAUNCHER_PROTOCOL, QUICK_PROGRAMS

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="the service runs tools for root only")

INSTALLED = Path(sys.executable).parent
FELL_BACK = 99
ONLY_LAUNCHER = f"""#!{sys.executable}
import os, sys
from paceline.cli.launcher import hand_over
hand_over(os.path.basename(sys.argv[0]), sys.argv[1:])
sys.exit({FELL_BACK})
"""
WITHOUT_LAUNCHER = f"""#!{sys.executable}
import os, sys
from paceline.cli import main, tools
main.hand_over = lambda program, words: None
sys.exit(tools.main() if os.path.basename(sys.argv[0]) in tools.TOOLS else main.main())
"""
SERVICE = """
import os, socket, sys
from paceline.api.command_server import CommandServer
parent = os.getpid()
if os.fork() == 0:
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(os.environ["PACELINE_RUNTIME_DIR"] + "/api.sock")
    listener.listen()
    server = CommandServer(listener, dict(os.environ), ())
    server.serve(until=lambda: os.getppid() != parent)
sys.stdin.read()
"""
UPDATE = "attrd_updater -n x -U 4"
ANSWERED = (
    "crm_node -n",
    "crm_node -l",
    "crm_node --nonsense",
    "crm_attribute -n stonith-enabled -G",
    "crm_attribute -l reboot -n missing -G",
    "crm_attribute -l reboot -n missing -G -q -d grün\x1b",
    "crm_attribute -l reboot -n x -v 1 --output-as=xml",
    "crm_master -l reboot -r A -v 5",
    "crm_standby -G",
    "crm_failcount -G -r A -l reboot",
    UPDATE,
    "attrd_updater -n x -U 4 -N nowhere",
    "cibadmin -Q",
    "crm_mon -1",
    "crm_mon --one-shot --inactive --output-as xml",
    "crm_resource -W -r missing",
    "pcs status --full",
    "paceline status",
    "crm_attribute -n cluster-name -v other",
    "crm_master -l forever -r A -v 5",
    "crm_failcount -D -r A -l reboot",
    "crm_ticket -l",
    "crm_ticket -t T -g --force",
    "crm_verify -LV",
    "crmadmin -D",
    "pacemakerd -$",
    "pacemakerd --features",
    "stonith_admin -L",
    "stonith_admin -H * --output-as xml",
)
DECLINED = (
    "crm_node --version",
    "crm_attribute --help",
    "stonith_admin -H * --cleanup",
    "cibadmin -Q --user hacluster",
    "cibadmin -M -p",
    "CIB_file=/nonexistent crm_mon -1",
    "CIB_shadow=copy attrd_updater -n x -U 4",
    "CIB_user=nobody attrd_updater -n x -U 4",
    "CIB_port=1 cibadmin -Q",
    "TZ=:/opt/zone crm_mon -1",
    "LC_ALL=de_DE.ISO-8859-1 crm_node -n",
    "crm_attribute -l reboot -n x -v \udcff",
    f"crm_attribute -l reboot -n x -v {'1' * 70_000}",
    "pcs resource standards",
)
Result = tuple[int, bytes, bytes]


class Node:
    """A daemon that records the changes it gets, and answers them once `go` is set."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.service = folder, 0
        self.environment = {"PATH": os.environ["PATH"], "PACELINE_RUNTIME_DIR": str(folder)}
        self.changes: list[dict[str, object]] = []
        self.configuration = CIB.decode()
        self.go = threading.Event()
        self.go.set()
        status = msgspec.to_builtins(read_status(parse_cib(CIB), now_ms=1_700_000_000_000))
        status["last_change"] = {"time_ms": 1_700_000_000_000}
        self._status = {**status, "local_node": status["nodes"][0]["name"]}

    def answer(self, request: dict[str, object]) -> dict[str, object]:
        if request["do"] != "state":
            self.changes.append({k: v for k, v in request.items() if k != "request_id"})
            self.go.wait(PATIENCE_S)
        state = {"configuration": self.configuration, "status": self._status}
        return {"ok": True, "version": "1", **state}

    def start(self, programs: Path, line: str, **more: int) -> "subprocess.Popen[bytes]":
        words = line.split(" ")
        own = dict([words.pop(0).split("=")]) if "=" in words[0] else {}
        streams = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE) | more
        words[0] = str(programs / words[0])
        # Tests that run in the background have SIGINT ignored.
        words = ["env", "--default-signal=INT", *words]
        return subprocess.Popen(words, env=self.environment | own, **streams)

    def run(self, programs: Path, line: str) -> Result:
        return finish(self.start(programs, line))

    def shell(self, line: str) -> Result:
        streams = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        return finish(subprocess.Popen(["bash", "-c", line], env=self.environment, **streams))

    def run_in_worker(self, alone: Path, line: str) -> Result:
        """Try again while a busy machine makes the launcher give up."""
        deadline = time.monotonic() + PATIENCE_S
        while (result := self.run(alone, line))[0] == FELL_BACK:
            assert time.monotonic() < deadline, "no worker answers this call"
        return result

    def start_change(self, alone: Path) -> "subprocess.Popen[bytes]":
        """Return a launcher whose change has reached the daemon, which does not answer yet."""
        self.go.clear()
        count, process = len(self.changes), self.start(alone, UPDATE)
        deadline = time.monotonic() + PATIENCE_S
        while len(self.changes) == count:
            assert time.monotonic() < deadline
            if process.poll() is not None:
                assert finish(process)[0] == FELL_BACK
                process = self.start(alone, UPDATE)
            time.sleep(0.01)
        return process


def finish(process: "subprocess.Popen[bytes]") -> Result:
    out, err = process.communicate(b"<nodes/>", timeout=PATIENCE_S)
    return process.returncode, re.sub(rb"\d\d:\d\d:\d\d", b"TIME", out or b""), err


def wait_until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


@contextmanager
def running_node(folder: Path, *, is_served: bool = True) -> Iterator[Node]:
    node = Node(folder)

    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            answer = node.answer(json.loads(self.rfile.readline()))
            with suppress(ConnectionError):
                self.wfile.write(json.dumps(answer).encode() + b"\n")

    with ExitStack() as stack:
        daemon = socketserver.ThreadingUnixStreamServer(str(folder / "daemon.sock"), Handler)
        stack.enter_context(daemon)
        threading.Thread(target=daemon.serve_forever, args=(0.02,)).start()
        stack.callback(daemon.shutdown)
        stack.callback(node.go.set)
        if is_served:
            words = [sys.executable, "-c", SERVICE]
            service = subprocess.Popen(
                words, env=node.environment, process_group=0, stdin=subprocess.PIPE
            )
            node.service = stack.enter_context(service).pid
            stack.callback(os.killpg, node.service, signal.SIGKILL)
            wait_until((folder / "calls.sock").exists)
        yield node


def write_programs(folder: Path, text: str) -> Path:
    for name in QUICK_PROGRAMS:
        (folder / name).write_text(text)
        (folder / name).chmod(0o755)
    return folder


@pytest.fixture(scope="module")
def plain(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Programs that never ask a worker."""
    return write_programs(tmp_path_factory.mktemp("plain"), WITHOUT_LAUNCHER)


@pytest.fixture(scope="module")
def alone(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Launchers that exit with FELL_BACK where the tool would run without a worker."""
    return write_programs(tmp_path_factory.mktemp("alone"), ONLY_LAUNCHER)


@pytest.fixture(scope="module")
def shared_node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    with running_node(tmp_path_factory.mktemp("node")) as node:
        yield node


@pytest.fixture
def node(shared_node: Node) -> Iterator[Node]:
    shared_node.changes.clear()
    shared_node.configuration = CIB.decode()
    yield shared_node
    shared_node.go.set()


@pytest.mark.parametrize("line", ANSWERED)
def test_worker_does_what_the_program_does(node: Node, alone: Path, line: str, plain: Path) -> None:
    expected, changes = node.run(plain, line), list(node.changes)
    node.changes.clear()
    assert node.run_in_worker(alone, line) == expected
    assert node.changes == changes


@pytest.mark.parametrize("line", DECLINED, ids=lambda line: ascii(line[:50]))
def test_other_calls_are_left_to_the_caller(
    node: Node, alone: Path, line: str, plain: Path
) -> None:
    assert node.run(alone, line) == (FELL_BACK, b"", b"")
    assert node.changes == []
    expected, count = node.run(plain, line), len(node.changes)
    assert node.run(INSTALLED, line) == expected
    assert len(node.changes) == 2 * count


def test_disabling_fencing_is_left_to_the_caller(node: Node, alone: Path) -> None:
    assert node.run_in_worker(alone, "crm_attribute -n stonith-enabled -v true")[0] == 0
    node.configuration = str(node.changes.pop()["configuration"])
    assert node.run(alone, "crm_attribute -n stonith-enabled -v false") == (FELL_BACK, b"", b"")
    assert node.changes == []


def test_failure_is_noted_for_the_daemon(
    node: Node, alone: Path, tmp_path: Path, plain: Path
) -> None:
    line = "crm_attribute -l reboot -n missing -G"
    node.run(plain, f"PACELINE_TOOL_ERRORS={tmp_path}/python {line}")
    node.run_in_worker(alone, f"PACELINE_TOOL_ERRORS={tmp_path}/worker {line}")
    assert (tmp_path / "worker").read_text() == (tmp_path / "python").read_text()


def test_agents_variables_count_for_its_own_call_only(node: Node, alone: Path, plain: Path) -> None:
    assert node.run_in_worker(alone, "OCF_RESKEY_CRM_meta_on_node=g crm_node -n")[1] == b"g\n"
    assert node.run_in_worker(alone, "crm_node -n") == node.run(plain, "crm_node -n")


@pytest.mark.parametrize("line", ["crm_mon -1", "pcs status"])
def test_time_zone_counts_for_its_own_call_only(
    node: Node, alone: Path, line: str, plain: Path
) -> None:
    def times(programs: Path, variables: str) -> bytes:
        return node.shell(f"{variables} {programs}/{line} | sed -n 's/.*Last change: *//p'")[1]

    node.run_in_worker(alone, line)
    usual, east = times(alone, ""), times(alone, "TZ=AAA-9:17")
    assert usual != east == times(plain, "TZ=AAA-9:17")
    assert times(alone, "") == usual


def test_bare_value_is_escaped_on_a_terminal(node: Node) -> None:
    ours, theirs = pty.openpty()
    line = "crm_attribute -l reboot -n missing -G -q -d \x1b"
    assert finish(node.start(INSTALLED, line, stdout=theirs))[0] == 0
    assert os.read(ours, 100) == b"\\x1b\r\n"
    os.close(ours)
    os.close(theirs)


@pytest.mark.parametrize("closed", ["<&-", ">&-", "2>&-", "<&- >&- 2>&-"])
@pytest.mark.parametrize("line", ["crm_node -n", "cibadmin -Q", "pcs resource status"])
def test_call_succeeds_with_closed_streams(node: Node, line: str, closed: str, plain: Path) -> None:
    _, out, _ = node.run(plain, line)
    done = node.shell(f"{INSTALLED}/{line} {closed}")
    assert done == (0, b"" if ">&-" in closed.split() else out, b"")


@pytest.mark.parametrize("line", ["cibadmin -Q", "cibadmin -B", "pcs resource status"])
def test_call_succeeds_in_a_removed_folder(
    node: Node, line: str, tmp_path: Path, plain: Path
) -> None:
    done = node.shell(f"cd {tmp_path} && rmdir {tmp_path} && {INSTALLED}/{line}")
    assert done == node.run(plain, line)


def test_reader_that_has_gone_gives_the_same_status(node: Node, plain: Path) -> None:
    reading, writing = os.pipe()
    os.close(reading)
    for line in ("crm_node -n", "cibadmin -Q", "pcs status"):
        for programs in (plain, INSTALLED):
            assert finish(node.start(programs, line, stdout=writing)) == (1, b"", b"")
    os.close(writing)


@pytest.mark.parametrize("line", ["crm_node -n", "cibadmin -Q", "pcs status", "pcs resource"])
def test_full_disk_is_reported(node: Node, line: str, plain: Path) -> None:
    said = (1, b"", b"Error: cannot write the output: No space left on device\n")
    for programs in (plain, INSTALLED):
        assert node.shell(f"{programs}/{line} >/dev/full") == said


@pytest.mark.parametrize("line", ["cibadmin -Q", "pcs resource status"])
def test_call_succeeds_with_bytes_that_are_not_utf8(
    node: Node, line: str, tmp_path: Path, plain: Path
) -> None:
    (folder := tmp_path / "\udcff").mkdir()
    for start in (f"cd {folder} &&", "OCF_RESKEY_x=\udcff PACELINE_X=\udcff"):
        assert node.shell(f"{start} {INSTALLED}/{line}") == node.run(plain, line)


def test_tool_under_another_name_says_so(node: Node, tmp_path: Path) -> None:
    (tmp_path / "mon").symlink_to(INSTALLED / "crm_mon")
    status, _, err = node.run(tmp_path, "mon -1")
    assert status == 64
    assert b"only under its own name" in err


def test_input_is_left_for_the_caller(node: Node) -> None:
    line = f"echo rest | {{ {INSTALLED}/crm_node -q >/dev/null; cat; }}"
    assert node.shell(line) == (0, b"rest\n", b"")


def test_other_commands_of_pcs_do_not_ask_for_a_worker(tmp_path: Path, alone: Path) -> None:
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(tmp_path / "calls.sock"))
        listener.listen()
        listener.setblocking(False)
        assert Node(tmp_path).run(alone, "pcs resource")[0] == FELL_BACK
        with pytest.raises(BlockingIOError):
            listener.accept()


def test_only_root_may_connect(node: Node) -> None:
    assert (node.folder / "calls.sock").stat().st_mode & 0o777 == 0o600


def test_interrupt_ends_the_call(node: Node, alone: Path) -> None:
    process = node.start_change(alone)
    process.send_signal(signal.SIGINT)
    assert finish(process) == (130, b"", b"")


def test_calls_go_on_while_every_worker_waits(node: Node, alone: Path) -> None:
    waiting = [node.start_change(alone) for _ in range(WORKERS_MAX)]
    assert node.run(INSTALLED, "crm_node -n")[0] == 0
    node.go.set()
    assert [finish(each)[0] for each in waiting] == [0] * WORKERS_MAX
    assert len(node.changes) == WORKERS_MAX


def test_no_change_is_made_for_a_launcher_that_gives_up(node: Node) -> None:
    request = "\0".join(
        (LAUNCHER_PROTOCOL, "attrd_updater", "0 0 0 0 2", "-nx", "-U4", "")
    ).encode()
    with socket.socket(socket.AF_UNIX) as link:
        link.settimeout(PATIENCE_S)
        link.connect(str(node.folder / "calls.sock"))
        link.sendall(LENGTH.pack(len(request)) + request)
        link.shutdown(socket.SHUT_WR)
        with link.makefile("rb") as answer:
            assert FRAME.pack(ord("C"), 0) in answer.read()
    assert node.changes == []


def test_tools_work_without_the_service(tmp_path: Path) -> None:
    with running_node(tmp_path, is_served=False) as node:
        assert node.run(INSTALLED, UPDATE) == (0, b"", b"")
        assert len(node.changes) == 1


def test_tools_work_once_while_the_service_hangs(tmp_path: Path, alone: Path) -> None:
    with running_node(tmp_path) as node:
        node.environment["OCF_RESOURCE_INSTANCE"] = "A"
        os.killpg(node.service, signal.SIGSTOP)
        for line in (UPDATE, "crm_attribute -n cluster-name -v other", "cibadmin -Q"):
            assert node.run(INSTALLED, line)[0] == 0
        os.killpg(node.service, signal.SIGCONT)
        node.run_in_worker(alone, "crm_node -n")  # The abandoned calls come before this one.
        assert [each["do"] for each in node.changes] == ["set-attributes", "configure"]


def test_change_is_not_repeated_when_the_worker_dies(tmp_path: Path, alone: Path) -> None:
    with running_node(tmp_path) as node:
        process = node.start_change(alone)
        os.killpg(node.service, signal.SIGKILL)
        status, _, err = finish(process)
        assert status == 102
        assert b"whether it took effect is unknown" in err


def test_served_tool_fails_as_not_connected_when_the_service_dies(
    tmp_path: Path, plain: Path
) -> None:
    with running_node(tmp_path) as node:
        node.go.clear()
        process = node.start(plain, "crm_attribute -n cluster-name -v other")
        wait_until(lambda: node.changes)
        os.killpg(node.service, signal.SIGKILL)
        status, _, err = finish(process)
        assert status == 102
        assert b"whether it took effect is unknown" in err


def test_served_tool_waits_for_a_slow_daemon_but_not_for_a_hung_service(tmp_path: Path) -> None:
    impatient = f"""
import sys
from paceline.adapters.clients import command_socket
command_socket.SILENCE_S_MAX = {ALIVE_EVERY_S + 3}
from paceline.cli.tools import run_tool
sys.exit(run_tool("crm_attribute", "-n cluster-name -v other".split()))
"""
    with running_node(tmp_path) as node:
        node.go.clear()
        with subprocess.Popen([sys.executable, "-c", impatient], env=node.environment) as process:
            wait_until(lambda: node.changes)
            with pytest.raises(subprocess.TimeoutExpired):
                process.wait(ALIVE_EVERY_S + 4)
            os.killpg(node.service, signal.SIGSTOP)
            assert process.wait(PATIENCE_S) == 102


def test_pcs_works_while_the_service_hangs(tmp_path: Path) -> None:
    with running_node(tmp_path) as node:
        os.killpg(node.service, signal.SIGSTOP)
        assert node.run(INSTALLED, "pcs status")[0] == 0


def test_change_finishes_when_the_service_is_stopped(tmp_path: Path, alone: Path) -> None:
    with running_node(tmp_path) as node:
        process = node.start_change(alone)
        os.killpg(node.service, signal.SIGTERM)
        node.go.set()
        assert finish(process) == (0, b"", b"")


def test_installation_links_the_programs() -> None:
    assert all(is_our_program(INSTALLED / name) for name in QUICK_PROGRAMS)
    assert not is_our_program(Path("/bin/sh"))
