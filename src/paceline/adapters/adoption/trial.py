"""Probe the resources that run under Pacemaker with Paceline's tools, before a node is adopted.

Paceline's daemon does not run yet. So the tools are pointed at a socket of this process, which
answers from a copy of Pacemaker's CIB. What an agent writes changes only that copy.
"""

import socketserver
import sys
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

import msgspec
from msgspec.structs import replace

from paceline.adapters.adoption.paceline import without_status
from paceline.adapters.agents.manual_run import AgentsByHand
from paceline.adapters.host.installation import is_our_program
from paceline.adapters.process import tool_calls
from paceline.cib.access.acl_status import with_attributes
from paceline.foresight.input import snapshot_of_input
from paceline.model.agents.agent_output import find_tool_error
from paceline.model.agents.exit_status import rc_text
from paceline.model.identifiers import NodeName
from paceline.model.plan import ActionKind, Agent, PlannedAction
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus
from paceline.model.values.durations import format_duration
from paceline.ports.agents import AgentMetadataError, AgentRun
from paceline.ports.managers import TriedProbe
from paceline.replica.log.history_rows import counted, is_probe, is_stopped, rows_by_resource
from paceline.scheduler import schedule

TRIED_CLASSES = ("ocf", "lsb")
"""The classes whose agents are programs that may call the tools."""
RUNNING = (0, 8, 190, 191)


class _Request(msgspec.Struct, frozen=True, kw_only=True):
    """The fields of `ports.daemon_protocol` that a monitor's tools use."""

    do: str
    node: str = ""
    values: dict[str, str | None] = {}
    configuration: str = ""


class _ClusterCopy:
    """Answers the tools in the daemon's place."""

    def __init__(self, configuration: str, status: ClusterStatus) -> None:
        self._configuration, self._status = configuration, status

    def answer(self, request: _Request) -> dict[str, object]:
        if request.do == "state":
            state = {"configuration": self._configuration, "status": self._status}
            return {"ok": True, "version": "copy", **state}
        if request.do == "configure":
            self._configuration = request.configuration
        elif request.do == "set-attributes":
            self._set(NodeName(request.node or self._status.local_node), request.values)
        elif request.do != "clear-history":
            message = f"'{request.do}' is not available while adopt is testing the agents"
            return {"ok": False, "outcome": "refused", "code": "not-tried", "message": message}
        return {"ok": True, "outcome": "acknowledged", "version": "copy"}

    def _set(self, node: NodeName, values: Mapping[str, str | None]) -> None:
        nodes = self._status.nodes
        old = dict(pair for one in nodes if one.name == node for pair in one.attributes)
        new = {name: value and counted(old.get(name), value) for name, value in values.items()}
        self._status = with_attributes(self._status, node, new)


def try_probes(cib: bytes, node: str, environment: Mapping[str, str]) -> Iterator[TriedProbe]:
    """Probe each resource that the CIB shows as running on this node. Raises OSError."""
    snapshot = snapshot_of_input(cib, time.time_ns() // 1_000_000)
    probes = _probes_of_running(snapshot, node)
    if not probes:
        return
    status = replace(snapshot.status, local_node=node)
    with _serving(_ClusterCopy(without_status(cib).decode(), status)) as folder:
        errors = f"{folder}/tool-errors"
        own = {"PACELINE_RUNTIME_DIR": str(folder), tool_calls.VARIABLE: errors}
        agents = AgentsByHand({**environment, **own})
        for action, agent in probes:
            failure = _probe(agents, action, agent)
            calls = tool_calls.take_failed_calls(errors).decode(errors="replace")
            yield TriedProbe(
                resource=action.resource,
                failure=failure,
                tool_error=find_tool_error(calls),
            )


def _probes_of_running(snapshot: Snapshot, node: str) -> list[tuple[PlannedAction, Agent]]:
    """Return the probes that the scheduler will plan once the node has no history."""
    status = snapshot.status
    history = [row for each in status.nodes if each.name == node for row in each.history]
    running = {name for name, rows in rows_by_resource(history).items() if not is_stopped(rows)}
    nodes = tuple(replace(one, history=()) if one.name == node else one for one in status.nodes)
    plan = schedule(replace(snapshot, status=replace(status, nodes=nodes)))
    return [
        (action, action.agent)
        for action in plan.actions
        if action.kind is ActionKind.RESOURCE and is_probe(action) and action.node == node
        if action.agent is not None and action.agent.agent_class in TRIED_CLASSES
        if action.resource in running
    ]


def _probe(agents: AgentsByHand, action: PlannedAction, agent: Agent) -> str:
    """Return why the probe did not find the resource running, "" if it did."""
    run = AgentRun(
        standard=agent.agent_class,
        provider=agent.provider,
        agent_type=agent.agent_type,
        task=action.task,
        resource=action.resource,
        parameters=action.parameters,
        meta=(*action.meta, ("on_node", action.node)),
        timeout_ms=action.timeout_ms,
    )
    try:
        answer = agents.run(run)
    except AgentMetadataError as problem:
        return str(problem)
    if answer.has_timed_out:
        return f"no answer within {format_duration(action.timeout_ms)}"
    if answer.rc in RUNNING:
        return ""
    how = f"exit status {answer.rc} ({rc_text(answer.rc)})"
    return f"{how}: {answer.reason}" if answer.reason else how


@contextmanager
def _serving(copy: _ClusterCopy) -> Iterator[Path]:
    """Yield a runtime folder with Paceline's tools, and with a socket on which the copy answers."""

    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            request = msgspec.json.decode(self.rfile.readline(), type=_Request)
            self.wfile.write(msgspec.json.encode(copy.answer(request)) + b"\n")

    with tempfile.TemporaryDirectory(prefix="paceline-adopt-") as name:
        folder = Path(name)
        (folder / "tools").mkdir()
        for program in filter(is_our_program, Path(sys.executable).parent.iterdir()):
            (folder / "tools" / program.name).symlink_to(program)
        with socketserver.UnixStreamServer(f"{folder}/daemon.sock", Handler) as server:
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
            try:
                yield folder
            finally:
                server.shutdown()
