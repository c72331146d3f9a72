"""What was seen of a campaign from outside of the nodes, as values. Times are Unix milliseconds."""

import json
import re
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from pathlib import Path

import msgspec

from paceline.lab.lab import Lab, LabError
from paceline.lab.layout import PUBLIC, LabSpec, hardware_address
from paceline.lab.members import member_python
from paceline.model.status import ClusterStatus, FencingRecord, OperationOutcome

KEY_PREFIX = "campaign-"
"""What the writers' attributes begin with."""
_VALUE = re.compile(rf'name="{KEY_PREFIX}(\w+)" value="(\d+)"')
# The constraints that a move leaves while it works, by their ids.
_MOVE = re.compile(r'<rsc_location id="cli-[^>]* rsc="([^"]+)"')
_NO_STATUS = ClusterStatus(now_ms=0, is_quorate=False)
_LOOK_TIMEOUT_S = 20.0
SOURCE = str(Path(__file__).resolve().parents[3])
"""What PYTHONPATH has to name for the campaign's own programs in the lab."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Mark:
    """A line of a lab agent: `event` is starting, started, stopped, absent, fail-stop, ...

    `service` is `AGENT:KEY` for an agent whose parameters identify the service, else empty.
    """

    at_ms: int
    node: str
    boot: str
    resource: str
    event: str
    service: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class PowerLoss:
    """A node's power was taken; nothing in it ran any more from `ended_ms` on.

    `is_fence`: by the fence device, for the cluster; else by the campaign.
    """

    node: str
    begun_ms: int
    ended_ms: int
    is_fence: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class Owners:
    """From `at_ms` on these nodes answered for the address, until the next of its kind."""

    at_ms: int
    nodes: tuple[str, ...]


class Outcome(StrEnum):
    """What a client knows of his change."""

    ACKNOWLEDGED = "acknowledged"
    NOT_YET_SAFE = "not-yet-safe"
    REFUSED = "refused"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True, kw_only=True)
class Write:
    """A client set its key to a number that nobody used before."""

    key: str
    number: int
    node: str
    asked_ms: int
    answered_ms: int
    outcome: Outcome
    said: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Command:
    """A command line that the administrator ran. `code` is None if its node did not answer."""

    node: str
    line: str
    name: str
    asked_ms: int
    answered_ms: int
    code: int | None
    said: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Window:
    """A round: from its first strike until all was well again. `settled_ms` 0: it never was.

    `waives_fencing`: an administrator turned fencing off in it, for the cluster or for a resource.
    """

    title: str
    begun_ms: int
    settled_ms: int
    parts_nodes: bool
    waives_fencing: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Look:
    """What one node's daemon said of itself.

    `leftovers`: resources with a move's constraint. `late`: resources of which an operation ran out
    of time. `started_ms`: when, by its record, each resource's last start ended.
    """

    node: str
    error: str = ""
    is_settled: bool = False
    version: str = ""
    online: tuple[str, ...] = ()
    values: Mapping[str, int]
    leftovers: tuple[str, ...] = ()
    late: tuple[str, ...] = ()
    started_ms: Mapping[str, int] = field(default_factory=dict)
    fencing: tuple[FencingRecord, ...] = ()
    configuration: bytes = b""
    status: ClusterStatus = _NO_STATUS


def read_marks(book: Path, node: str) -> list[Mark]:
    """Return a node's lines; one that a crash cut off is left out."""
    marks = []
    for line in _lines(book):
        words = line.split()
        if len(words) in (4, 5) and words[0].isdigit():
            at_ms, boot, resource, event, *service = words
            marks.append(
                Mark(
                    at_ms=int(at_ms),
                    node=node,
                    boot=boot,
                    resource=resource,
                    event=event,
                    service="".join(service),
                )
            )
    return marks


def read_all_marks(lab: Lab) -> list[Mark]:
    """Return the lines of all nodes, oldest first."""
    nodes = lab.spec.node_names
    marks = (mark for node in nodes for mark in read_marks(lab.paths.agent_log(node), node))
    return sorted(marks, key=lambda mark: mark.at_ms)


def read_fencings(lab: Lab) -> list[PowerLoss]:
    """Return when the fence device really took a node's power."""
    return [
        PowerLoss(node=entry.plug, begun_ms=entry.begun_ms, ended_ms=entry.ended_ms, is_fence=True)
        for entry in lab.ledger()
        if entry.is_done and entry.verb in ("off", "reboot")
    ]


def read_owners(book: Path, spec: LabSpec) -> tuple[list[Owners], list[Owners]]:
    """Return who answered for the address, change by change, and who announced it."""
    names = {hardware_address(name, PUBLIC): name for name in spec.node_names}
    owners: list[Owners] = []
    announced: list[Owners] = []
    for line in _lines(book):
        told = json.loads(line)
        if "announced" in told:
            macs, into = [told["announced"]], announced
        else:
            macs, into = told["owners"], owners
        nodes = tuple(names.get(mac, mac) for mac in macs)
        into.append(Owners(at_ms=told["at_ms"], nodes=nodes))
    return owners, announced


def look_at(lab: Lab, node: str) -> Look:
    """Ask a node's daemon, after waiting up to a second for it to settle."""
    command = [*member_python(), "-m", "paceline.lab.campaign.look"]
    try:
        done = lab.node(node).run(
            command, environment={"PYTHONPATH": SOURCE}, timeout_s=_LOOK_TIMEOUT_S
        )
    except LabError as error:
        return Look(node=node, error=str(error), values={})
    return parse_look(node, done.out)


def parse_look(node: str, text: str) -> Look:
    """Return what `look` printed in a node."""
    try:
        told = json.loads(text)
    except ValueError:
        told = {"error": "no answer"}
    if "error" in told:
        return Look(node=node, error=told["error"], values={})
    state = told["state"]
    configuration: str = state["configuration"]
    status = msgspec.convert(state["status"], ClusterStatus)
    return Look(
        node=node,
        is_settled=told["waited"]["is_reached"],
        version=state["version"],
        online=tuple(seen.name for seen in status.nodes if seen.is_online),
        values={key: int(value) for key, value in _VALUE.findall(configuration)},
        started_ms=_starts(status),
        leftovers=tuple(sorted(set(_MOVE.findall(configuration)))),
        late=_late(status),
        fencing=status.fencing,
        configuration=configuration.encode(),
        status=status,
    )


def _late(status: ClusterStatus) -> tuple[str, ...]:
    history = (entry for node in status.nodes for entry in node.history)
    late = (entry for entry in history if entry.outcome is OperationOutcome.TIMED_OUT)
    return tuple(sorted({entry.resource for entry in late}))


def _starts(status: ClusterStatus) -> dict[str, int]:
    found: dict[str, int] = {}
    for node in status.nodes:
        for entry in node.history:
            if entry.task == "start" and entry.outcome is OperationOutcome.DONE:
                ended_ms = entry.last_run_ms + entry.exec_ms
                found[entry.resource] = max(found.get(entry.resource, 0), ended_ms)
    return found


def now_ms() -> int:
    """Return the time of the machine that holds the lab, which all evidence uses."""
    return time.time_ns() // 1_000_000


def _lines(book: Path) -> list[str]:
    try:
        text = book.read_text(encoding="utf-8", errors="replace")
    except FileNotFoundError:
        return []
    # What follows the last newline is being written.
    return text.split("\n")[:-1]
