"""A command that cannot ask the daemon, or another node, names the real cause."""

import errno
import socket
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from paceline.adapters.clients import daemon, peer_https
from paceline.cli.local import run_locally
from paceline.commands.peers.trouble import report_problem
from paceline.ports.peers import Place
from paceline.runtime.overview_client import watch

COMMANDS = ("overview", "status", "why web", "foresee", "service list", "cluster patch")


@pytest.fixture
def folder(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> Path:
    made = tmp_path_factory.mktemp("node")
    for name in ("RUNTIME", "STATE", "COROSYNC"):
        monkeypatch.setenv(f"PACELINE_{name}_DIR", str(made))
    return made


@pytest.fixture
def denied(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    class Denied(socket.socket):
        def connect(self, _address: object) -> None:
            raise PermissionError(errno.EACCES, "Permission denied")

    monkeypatch.setattr(socket, "socket", Denied)


@pytest.fixture
def mute(folder: Path) -> Iterator[None]:
    """A daemon that accepts connections, and closes them without an answer."""
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(folder / "daemon.sock"))
        listener.listen()

        def serve() -> None:
            try:
                while True:
                    listener.accept()[0].close()
            except OSError:
                return

        threading.Thread(target=serve, daemon=True).start()
        yield
        listener.shutdown(socket.SHUT_RDWR)


@pytest.mark.parametrize("line", [*COMMANDS, "overview --json", "monitoring health"])
def test_missing_permission_is_no_stopped_cluster(denied, capfd, line: str) -> None:
    assert run_locally("paceline", line.split()) == 1
    said = "".join(capfd.readouterr())
    assert "permission denied" in said and "haclient" in said and "running" not in said


def test_top_leaves_a_missing_permission_to_its_first_command(denied) -> None:
    assert watch(daemon.DaemonClient(), "", 0) == ""


@pytest.mark.parametrize("line", COMMANDS)
def test_daemon_that_does_not_answer_is_no_stopped_cluster(mute, capfd, line: str) -> None:
    run_locally("paceline", line.split())
    said = "".join(capfd.readouterr())
    assert "respon" in said and "cluster start" not in said and "currently running" not in said


@pytest.mark.parametrize("error", [OSError(errno.EHOSTUNREACH, "No route to host"), TimeoutError()])
@pytest.mark.parametrize(("flags", "is_up"), [("0x0", False), ("0x2", True)])
def test_only_a_machine_that_answers_arp_may_have_a_firewall(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, error: OSError, flags: str, is_up: bool
) -> None:
    def connect(*_arguments: object, **_options: object) -> None:
        raise error

    table = tmp_path / "arp"
    table.write_text(f"IP address HW type Flags\n127.0.0.2 0x1 {flags} 00:00:00:00:00:00 * eth0\n")
    monkeypatch.setattr(peer_https, "ARP_TABLE", str(table))
    monkeypatch.setattr(socket, "create_connection", connect)
    with pytest.raises(peer_https.LinkError) as raised:
        peer_https.greet(Place(name="n2", address="127.0.0.2"))
    first = report_problem("n2", raised.value.problem, suspects_firewall=True).advice
    assert ("firewall" in first, "powered off" in first) == (is_up, not is_up)
    assert "firewall-cmd" not in report_problem("n2", raised.value.problem).advice
