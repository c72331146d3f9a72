"""How a patch run starts its command on a node, and reads what has become of it."""

from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from paceline.commands.cluster.patch import cycle
from paceline.commands.cluster.patch.jobs import Job, State
from paceline.model.errors import InvalidRequestError
from paceline.ports.host_calls import HostChanged, RunProgram

KILLED = HostChanged(status=-15)
NO = HostChanged(status=1)


class Node:
    """A node whose programs succeed, unless `answers` has the beginning of their command line."""

    def __init__(self, answers: dict[str, HostChanged]) -> None:
        self.answers, self.programs = answers, []
        self.ports = SimpleNamespace(open_peers=lambda: self, monotonic_ms=self.programs.__len__)
        self.job = Job(SimpleNamespace(), self.ports, "node1", "patch")

    def ask(self, asked, _type, **_):
        ((name, call),) = asked
        argv = call.change.argv if isinstance(call.change, RunProgram) else ("",)
        self.programs.append(argv[0])
        found = (each for start, each in self.answers.items() if " ".join(argv).startswith(start))
        return [(name, next(found, HostChanged()))]


@pytest.mark.parametrize(
    ("answers", "state"),
    [
        ({"flock": NO}, State.RUNNING),
        ({}, State.ENDED),
        ({"test -e": NO}, State.NONE),
        ({"test -e": KILLED}, State.UNREACHABLE),
        ({"flock": KILLED, "test -e": NO}, State.UNREACHABLE),
    ],
)
def test_probe_that_a_shutdown_killed_is_no_proof_of_a_reboot(answers, state) -> None:
    assert Node(answers).job.state() is state


def test_command_is_not_started_twice_if_systemd_run_times_out() -> None:
    node = Node({"systemd-run": HostChanged(status=-9, has_timed_out=True)})
    with pytest.raises(InvalidRequestError, match="systemd-run timed out"):
        node.job.start(("true",))
    assert "setsid" not in node.programs


def test_command_is_detached_where_there_is_no_systemd() -> None:
    node = Node({"systemd-run": NO})
    node.job.start(("true",))
    assert "setsid" in node.programs


def test_node_that_does_not_answer_at_first_is_still_rebooted() -> None:
    node = Node({"flock": KILLED})

    def pause(_ms: int) -> None:
        node.answers = {"test -e": NO} if "systemctl" in node.programs else {}

    node.ports.pause = pause
    request = SimpleNamespace(progress=print, waits=SimpleNamespace(saying=nullcontext))
    steps = SimpleNamespace(run=print)
    cycle._reboot(SimpleNamespace(request=request, ports=node.ports, steps=steps, wait_ms=99), "n1")
    assert node.programs.count("systemctl") == 1
