"""Run a program on a node, apart from the API service, and follow its output.

An update may restart the API service, and must not die with it. So a small script starts the
program in a unit of its own and leaves its exit status in a file. These files are in /run, so
their absence also shows that the node has rebooted.
"""

import shlex
from collections.abc import Sequence
from enum import Enum, auto

from paceline.commands.request.contract import Ports, Request
from paceline.model.errors import InvalidRequestError, refusal
from paceline.ports.host_calls import (
    ChangeHost,
    HostChange,
    HostChanged,
    RemoveFile,
    RunProgram,
    WriteFile,
)
from paceline.ports.peers import PeerProblem

POLL_MS = 1000
ASK_MS_MAX = 10_000
START_MS_MAX = 60_000
_AS_UNIT = ("systemd-run", "--quiet", "--collect", "--uid=root", "--description=Paceline patch run")
"""Without a user, systemd sets no HOME, which git and many scripts need."""
_SCRIPT = """\
exec </dev/null >/dev/null 2>&1 9>{base}.lock
flock --wait 5 9 || exit
rm -f {base}.sh
umask 077
exec >{log} 2>&1
umask 022
DEBIAN_FRONTEND=noninteractive {command} 9>&-
echo $? >{base}.new && mv {base}.new {base}.status
"""


class State(Enum):
    """What has become of a job since its node last booted."""

    UNREACHABLE = auto()
    NONE = auto()
    """It was not started, or was killed before it ended."""
    RUNNING = auto()
    ENDED = auto()


class Job:
    """The job of one name on one node. Methods raise InvalidRequestError."""

    def __init__(self, request: Request, ports: Ports, node: str, name: str) -> None:
        """The job may exist already, from an interrupted command."""
        self._request, self._ports, self._node = request, ports, node
        self._peers = ports.open_peers()
        self._base = f"/run/paceline-{name}"
        self.log = f"/var/log/paceline-{name}.log"
        self._lines_shown = 0

    def start(self, command: Sequence[str]) -> None:
        """Start the command, unless the job is still running."""
        if self.state() is State.RUNNING:
            return
        text = _SCRIPT.format(base=self._base, log=self.log, command=shlex.join(command))
        script = f"{self._base}.sh"
        self.forget()
        self._must(RemoveFile(path=self.log))
        self._must(WriteFile(path=script, text=text, mode=0o600))
        as_unit = self._send(RunProgram(argv=(*_AS_UNIT, "sh", script), timeout_ms=START_MS_MAX))
        if isinstance(as_unit, PeerProblem) or as_unit.has_timed_out:  # It may yet be started.
            raise self._not_started(_reason(as_unit) or "systemd-run timed out")
        if as_unit.status:  # There is no systemd, as in a container.
            self._must(RunProgram(argv=("setsid", "--fork", "sh", script), timeout_ms=START_MS_MAX))
        deadline_ms = self._ports.monotonic_ms() + START_MS_MAX
        while self.state() is State.NONE and self._ports.monotonic_ms() < deadline_ms:
            self._ports.pause(POLL_MS // 10)

    def forget(self) -> None:
        """Remove the exit status of an earlier job."""
        self._must(RemoveFile(path=f"{self._base}.status"))

    def state(self) -> State:
        """Ask the node. The script holds its lock until it has written the status."""
        for argv, status, state in (
            (("flock", "--nonblock", "--shared", f"{self._base}.lock", "true"), 1, State.RUNNING),
            (("test", "-e", f"{self._base}.status"), 0, State.ENDED),
        ):
            answer = self._run(*argv)
            if answer is None or answer.status not in (0, 1):  # A shutdown kills programs.
                return State.UNREACHABLE
            if answer.status == status:
                return state
        return State.NONE

    def follow(self, wait_ms: int) -> str:
        """Show the output until the job ends; return what went wrong, or "" if it succeeded."""
        deadline_ms = self._ports.monotonic_ms() + wait_ms
        while True:
            state = self.state()
            if state is not State.UNREACHABLE:
                self._show_output()
            if state is State.NONE:
                return "was killed before it ended, or the node rebooted meanwhile"
            if state is State.ENDED and (read := self._run("cat", f"{self._base}.status")):
                status = read.out.strip()
                return "" if status == "0" else f"failed with exit status {status}"
            if self._ports.monotonic_ms() >= deadline_ms:
                return "has not ended in time; it may still be running"
            self._ports.pause(POLL_MS)

    def _show_output(self) -> None:
        read = self._run("tail", f"--lines=+{self._lines_shown + 1}", self.log)
        lines = read.out.split("\n")[:-1] if read is not None else []
        self._lines_shown += len(lines)
        for line in lines:
            self._request.progress(f"  {self._node}: {line.rstrip().rpartition(chr(13))[2]}")

    def _run(self, *argv: str) -> HostChanged | None:
        answer = self._send(RunProgram(argv=argv, timeout_ms=ASK_MS_MAX))
        return None if isinstance(answer, PeerProblem) else answer

    def _must(self, change: HostChange) -> None:
        answer = self._send(change)
        if isinstance(answer, PeerProblem) or answer.status:
            raise self._not_started(_reason(answer))

    def _not_started(self, reason: str) -> InvalidRequestError:
        return refusal("job-not-started", f"cannot run a command on {self._node}: {reason}")

    def _send(self, change: HostChange) -> HostChanged | PeerProblem:
        asked = [(self._node, ChangeHost(change=change))]
        wait_ms = ASK_MS_MAX + (change.timeout_ms if isinstance(change, RunProgram) else ASK_MS_MAX)
        ((_, answer),) = self._peers.ask(asked, HostChanged, wait_ms_max=wait_ms)
        return answer


def _reason(answer: HostChanged | PeerProblem) -> str:
    if isinstance(answer, PeerProblem):
        return answer.detail or answer.trouble.value
    return answer.err.strip()
