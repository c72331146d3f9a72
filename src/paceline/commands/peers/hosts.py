"""Inspect and prepare the operating system of nodes, through their API services."""

import shlex
from collections.abc import Sequence
from contextlib import suppress
from typing import assert_never

from msgspec.structs import replace

from paceline.commands.peers.trouble import report_problem
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.steps import Steps
from paceline.commands.request.unfenced import is_lost
from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.reports import Report
from paceline.ports.host_calls import (
    ChangeHost,
    HostChange,
    HostChanged,
    HostInspected,
    InspectHost,
    MakeDirectory,
    RemoveFile,
    RunProgram,
    WriteFile,
)
from paceline.ports.peers import CALL_MS_MAX, PeerProblem

ERROR_LINES_MAX = 10


class Hosts:
    """The nodes' operating systems, for one command. All methods raise InvalidRequestError."""

    def __init__(self, request: Request, ports: Ports, steps: Steps) -> None:
        """Print changes through `steps`, which skips them in a dry run."""
        self._request, self._steps, self._peers = request, steps, ports.open_peers()
        self._ports = ports

    def inspect(self, nodes: Sequence[str], wanted: InspectHost) -> dict[str, HostInspected]:
        """Look at all nodes at once. Every node must answer."""
        found, reports = {}, []
        for node, answer in self._peers.ask([(node, wanted) for node in nodes], HostInspected):
            if isinstance(answer, PeerProblem):
                reports.append(self._report(node, answer))
            else:
                found[node] = answer
        if reports:
            raise InvalidRequestError(*reports)
        return found

    def query(self, node: str, program: RunProgram) -> HostChanged:
        """Run a program that changes nothing, also in a dry run. It is not printed and may fail."""
        return self._send(node, program)

    def change(self, node: str, change: HostChange) -> None:
        """Print and make a change. A program that fails is an error that quotes its output."""

        def make() -> None:
            done = self._send(node, change)
            if done.status or done.has_timed_out:
                how = "timed out" if done.has_timed_out else f"failed (exit status {done.status})"
                lines = (done.err.strip() or done.out.strip()).splitlines()[-ERROR_LINES_MAX:]
                said = "".join(f"\n  {line}" for line in lines)
                raise refusal("step-failed", f"{node}: '{describe(change)}' {how}{said}")

        self._steps.do(f"{node}: {describe(change)}", make)

    def record(self, node: str, change: WriteFile) -> None:
        """Write one of Paceline's own records. That is no step, so it is not printed."""
        if not self._steps.is_dry_run:
            self._send(node, change)

    def _report(self, node: str, problem: PeerProblem) -> Report:
        """Advice about firewalls does not help with a node that the cluster has lost too."""
        report = report_problem(node, problem)
        with suppress(UnreachableError):
            if report.code == "node-unreachable" and is_lost(self._ports, node, or_fenced=True):
                advice = (
                    "  The cluster has lost this node. Repeat the command when it is back.\n"
                    "  'service add' and 'service update' can leave it out with --nodes.\n"
                    f"  To see its state:  {self._request.program} why {node}"
                )
                return replace(report, advice=advice)
        return report

    def _send(self, node: str, change: HostChange) -> HostChanged:
        wait_ms = CALL_MS_MAX + (change.timeout_ms if isinstance(change, RunProgram) else 0)
        asked = [(node, ChangeHost(change=change))]
        ((_, answer),) = self._peers.ask(asked, HostChanged, wait_ms_max=wait_ms)
        if isinstance(answer, PeerProblem):
            raise InvalidRequestError(report_problem(node, answer))
        return answer


def describe(change: HostChange) -> str:
    """Return a change as one line, without file contents or standard input."""
    match change:
        case WriteFile():
            return f"write {change.path}"
        case RemoveFile():
            return shlex.join(("rm", "-f", change.path))
        case MakeDirectory():
            return shlex.join(("mkdir", "-p", change.path))
        case RunProgram():
            as_user = () if change.user == "root" else ("runuser", "-u", change.user, "--")
            return shlex.join((*as_user, *change.argv))
        case _:
            assert_never(change)
