"""The command line's side: words in, lines out, from a warm process that forks."""

import json
import os
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from paceline.adapters.clients.command_socket import run_command
from paceline.api.command_places import COMMANDS_OF_ROOT_MAX
from paceline.api.command_server import SocketTerminal
from paceline.commands.request.contract import UsageError

SERVER = """
import os, socket, sys
from paceline.api.command_server import CommandServer
parent = os.getpid()
if os.fork() == 0:
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(sys.argv[1])
    listener.listen()
    print("ready", flush=True)
    environment = {"PATH": "/usr/bin", "PACELINE_RUNTIME_DIR": "/nonexistent"}
    CommandServer(listener, environment, ()).serve(until=lambda: os.getppid() != parent)
sys.stdin.read()
"""


@pytest.fixture
def server(tmp_path: Path) -> Iterator[Path]:
    """A server in a process of its own; it ends when its parent does."""
    path = tmp_path / "api.sock"
    with subprocess.Popen(
        [sys.executable, "-c", SERVER, str(path)], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as process:
        assert process.stdin is not None
        assert process.stdout is not None
        assert process.stdout.readline() == b"ready\n"
        yield path
        process.stdin.close()
        process.wait(timeout=10)


def _run(path: Path, line: bytes) -> list[dict[str, object]]:
    with socket.socket(socket.AF_UNIX) as link:
        link.settimeout(60)
        link.connect(str(path))
        link.sendall(line + b"\n")
        with link.makefile("rb") as answers:
            return [json.loads(answer) for answer in answers]


def _words(*words: str, **more: object) -> bytes:
    return json.dumps({"words": words, "program": "pcs", "cwd": "/", **more}).encode()


root_only = pytest.mark.skipif(os.geteuid() != 0, reason="the service serves root and haclient")


@root_only
def test_words_are_run_and_their_status_comes_last(server: Path) -> None:
    answers = _run(server, _words("resource", "standards"))
    assert "ocf" in str(answers[0]["out"])
    assert answers[-1] == {"exit": 0}


@root_only
def test_several_commands_are_served_one_after_another(server: Path) -> None:
    first = _run(server, _words("nonsense"))
    assert first[-1] == {"exit": 1}
    assert _run(server, _words("nonsense")) == first


@root_only
@pytest.mark.parametrize(
    "words", [("-f", "/etc/shadow"), ("--corosync_conf=/etc/x",), ("--corosync_c", "/etc/x")]
)
def test_what_works_on_files_is_refused(server: Path, words: tuple[str, ...]) -> None:
    answers = _run(server, _words(*words, "resource"))
    assert "cannot be run through the API service" in str(answers[0]["err"])
    assert answers[-1] == {"exit": 1}


@root_only
def test_command_on_its_users_files_is_left_to_him(server: Path) -> None:
    assert _run(server, _words("cluster", "cib", "saved.xml")) == [{"in_place": True}]


@root_only
def test_the_clients_paths_do_not_count(server: Path) -> None:
    environment = {"PATH": "/tmp/evil", "OCF_ROOT": "/tmp/evil", "COLUMNS": "80"}
    answers = _run(server, _words("resource", "providers", environment=environment, user="root"))
    assert "heartbeat" in str(answers)


@root_only
@pytest.mark.parametrize(
    ("environment", "is_in_place"),
    [
        ({"OCF_ROOT": "/opt/ocf"}, True),
        ({"PACELINE_FENCE_DIR": "/opt/fence"}, True),
        ({"TZ": ":/opt/zone"}, True),
        ({"OCF_ROOT": "/usr/lib/ocf", "TZ": "Europe/Paris"}, False),
    ],
)
def test_root_runs_a_command_itself_if_it_names_its_own_files(
    server: Path, environment: dict[str, str], is_in_place: bool
) -> None:
    answers = _run(server, _words("resource", "standards", environment=environment))
    assert answers[-1] == ({"in_place": True} if is_in_place else {"exit": 0})


def test_too_many_arguments_are_refused_with_the_limit(server: Path) -> None:
    answers = _run(server, _words("service", "set", "db", *["a.b=c"] * 20_000))
    assert "up to 10000 arguments and 1 MiB" in str(answers[0]["err"])


def test_too_many_bytes_are_refused_with_the_limit() -> None:
    said: list[str] = []
    ours, theirs = socket.socketpair()
    theirs.close()
    request: dict[str, object] = {"words": ["config", "batch", *["x" * 1100] * 1000]}
    assert run_command(ours, request, out=said.append, err=said.append, ask=lambda *_: None) == 1
    assert "up to 10000 arguments and 1 MiB" in said[0]


def test_a_line_that_is_no_request_is_refused(server: Path) -> None:
    answers = _run(server, b"{")
    assert "invalid request" in str(answers[0]["err"])
    assert answers[-1] == {"exit": 1}


@root_only
def test_low_level_tools_are_run_and_answer_with_their_own_status(server: Path) -> None:
    answers = _run(server, _words("-1", "-f", program="crm_mon"))
    assert "cluster is not currently running" in str(answers[0]["err"])
    assert answers[-1] == {"exit": 102}


@root_only
def test_low_level_tool_is_left_to_its_user_when_it_needs_a_file(server: Path) -> None:
    asked = _words("-R", "-x", "/etc/shadow", program="cibadmin")
    assert _run(server, asked) == [{"in_place": True}]


@root_only
def test_questions_that_nobody_answers_are_in_nobodys_way(server: Path) -> None:
    question = _words("host", "auth", "nowhere", is_terminal=True)
    links = [socket.socket(socket.AF_UNIX) for _ in range(COMMANDS_OF_ROOT_MAX + 2)]
    try:
        for link in links:
            link.settimeout(60)
            link.connect(str(server))
            link.sendall(question + b"\n")
            assert b'"ask"' in link.recv(1 << 16)
        assert _run(server, _words("resource", "standards"))[-1] == {"exit": 0}
    finally:
        for link in links:
            link.close()


@root_only
def test_command_runs_in_roots_own_process_when_there_is_no_place(server: Path) -> None:
    links = [socket.socket(socket.AF_UNIX) for _ in range(COMMANDS_OF_ROOT_MAX)]
    try:
        for link in links:  # they take a place each, and say nothing
            link.connect(str(server))
        assert _run(server, _words("resource", "standards")) == [{"in_place": True}]
    finally:
        for link in links:
            link.close()


def test_answers_reach_the_command_one_by_one_until_nobody_is_there() -> None:
    ours, theirs = socket.socketpair()
    waits: list[bool] = []
    with ours, theirs:
        terminal = SocketTerminal(ours, waits.append)
        theirs.sendall(b'{"answer":"secret"}\n{"answer":""}\n{"answer":null}\n')
        theirs.shutdown(socket.SHUT_WR)
        assert terminal.ask("Password: ", is_secret=True) == "secret"
        assert json.loads(theirs.recv(1000)) == {"ask": "Password: ", "secret": True}
        assert waits == [True, False]
        assert terminal.ask("Sure? ", is_secret=False) == ""
        for _ in ("end of his input", "end of the connection"):
            with pytest.raises(UsageError, match="cannot prompt for an answer"):
                terminal.ask("Sure? ", is_secret=False)


@root_only
def test_command_is_not_begun_when_its_time_is_over(server: Path) -> None:
    answers = _run(server, _words("node", "standby", "--wait=1", typed_ms=-3_600_000))
    assert "nothing was done" in str(answers) and answers[-1] == {"exit": 1}
