"""One look at the cluster for alerts: the finder's problems, and what happened between looks."""

from collections.abc import Iterator, Sequence
from typing import TypeVar

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.features.fence_tests import TEST_CLIENT, is_fencing_a_test
from paceline.cib.options.node_attributes import SHUTDOWN, WHOLE_STOP
from paceline.display.history_entries import entry_line, is_planned
from paceline.display.problems import advice_text, problem_line
from paceline.display.status.history import task_text
from paceline.display.status.view import StatusView, primitives
from paceline.model.configuration import Configuration
from paceline.model.health.problem import Impact, Problem, Severity, flattened
from paceline.model.history import Entry
from paceline.model.identifiers import base_name
from paceline.model.status import ClusterStatus, NodeKind
from paceline.model.values.numbers import clamped_int
from paceline.services.databases import is_first_start
from paceline.services.records import read_services

RECENT_ENTRIES = 20
"""An incident's downtime and cause are looked up in this many entries of the history."""
WHOLE_STOP_S_MAX = 120
"""A node's shutdown belongs to a stop of the whole cluster if it began this close to that."""
SETTLE_MS = 15_000
"""A service gets this long to answer after planned work. Then it counts as down."""
CHECK_LAG_MS = 1_000
"""A request that begins this close to a planned outage may fail because of it."""
_OF_A_STOP = (
    "service-down",
    "resource-stopped",
    "resource-changing",
    "node-leaving",
    "node-offline",
    "node-standby",
)
_OF_A_STANDBY_SERVER = ("commits-wait", "standby-not-streaming")
"""A primary takes some seconds to go on without a standby server that was stopped."""
_OF_A_START = ("began", "node-joined", "quorum-gained")
_KEYS = {"interlock-refused": "interlock", "no-progress": "progress"}


class Downtime(Struct, frozen=True, kw_only=True):
    """A finished outage of a service, as the history measured it."""

    service: str
    began_ms: int
    ended_ms: int
    is_upper_bound: bool = False


_Named = TypeVar("_Named", Impact, Downtime)


class Story(Struct, frozen=True, kw_only=True):
    """A fault that affected services, in the history's words. It has ended."""

    ended_ms: int
    text: str


class Troubles(Struct, frozen=True, kw_only=True):
    """One look at the cluster, which `monitoring troubles` prints as JSON.

    `broken` and `remarks` repeat the critical `problems` and the warnings as text, followed by
    their consequences. `mishaps` are on record, and show what healed between two looks.
    `unreported` are the members whose hosts nothing is known about. `services` has the name of the
    service to which a top-level resource belongs. `settling` are the ids of the problems that may
    be only the last moments of planned work.
    """

    cluster: str = ""
    node: str = ""
    time_ms: int = 0
    is_sender: bool = True
    is_quorate: bool = True
    is_leaving: bool = False
    is_busy: bool = False
    broken: dict[str, str] = {}
    mishaps: dict[str, str] = {}
    remarks: tuple[str, ...] = ()
    problems: tuple[Problem, ...] = ()
    downtimes: tuple[Downtime, ...] = ()
    unreported: tuple[str, ...] = ()
    stories: tuple[Story, ...] = ()
    services: dict[str, str] = {}
    settling: tuple[str, ...] = ()


def by_service_names(look: Troubles) -> Troubles:
    """Return a look that speaks of services, and not of the resources that they consist of."""

    def renamed(each: _Named) -> _Named:
        return replace(each, service=look.services.get(each.service, each.service))

    problems = tuple(replace(x, affected=tuple(map(renamed, x.affected))) for x in look.problems)
    return replace(look, problems=problems, downtimes=tuple(map(renamed, look.downtimes)))


def critical_of(problems: Sequence[Problem]) -> list[Problem]:
    """Return the problems that are worth waking somebody for."""
    severities = (Severity.OUTAGE, Severity.ERROR)
    return [each for each in problems if each.severity in severities and not each.acknowledged]


def warnings_of(problems: Sequence[Problem]) -> list[Problem]:
    """Return the warnings that are not acknowledged."""
    return [x for x in problems if x.severity is Severity.WARNING and not x.acknowledged]


def troubles_of(
    view: StatusView,
    status: ClusterStatus,
    problems: Sequence[Problem],
    entries: Sequence[Entry] = (),
    configuration: Configuration | None = None,
) -> Troubles:
    """Return the look, with the problems that the finder found."""
    here, entries = view.node(status.local_node), entries[-RECENT_ENTRIES:]
    if _is_stopped_as_whole(status):
        problems = [_as_planned(each) for each in problems]
    records = read_services(configuration).values() if configuration else ()
    services = {top: each.name for each in records for top in each.resources}
    new = {x.name for x in records if configuration and is_first_start(configuration, x.name)}
    broken: dict[str, str] = {}
    consequences = (x for root in problems if not root.acknowledged for x in root.consequences)
    listed = [*problems, *flattened(consequences)]
    for each in critical_of(listed):
        key = f"{_KEYS.get(each.code, each.subject.kind)} {each.subject.name}"
        broken[each.id if key in broken else key] = _text(each)
    reporting = {each.node for each in status.reports}
    members = (each.name for each in status.nodes if each.kind is NodeKind.MEMBER)
    return Troubles(
        cluster=view.cluster_name,
        node=status.local_node,
        time_ms=status.now_ms,
        is_sender=_sender(status) == status.local_node,
        is_quorate=view.is_quorate,
        is_leaving=here is not None and here.is_shutting_down,
        is_busy=any(each.severity is Severity.BUSY for each in flattened(problems)),
        broken=broken,
        mishaps=dict(_mishaps(view, status)),
        remarks=tuple(map(_text, warnings_of(listed))),
        problems=tuple(problems),
        downtimes=tuple(_downtimes(view, entries)),
        unreported=tuple(name for name in members if name not in reporting),
        stories=tuple(_stories(entries, status.now_ms)),
        services=services,
        settling=tuple(
            each.id
            for each in problems
            if (each.code == "service-down" and services.get(each.subject.name) in new)
            or _is_of_planned_outage(each, entries)
            or _is_of_stopped_standby(each, entries, status.now_ms)
            or (each.code == "node-joining" and _was_stopped_on_purpose(entries))
        ),
    )


def _stories(entries: Sequence[Entry], now_ms: int) -> Iterator[Story]:
    """The last look of an incident may come just before the history has stored its end."""
    for each in (one for one in entries if one.whole.has_fault and one.whole.effects):
        whole = each.whole
        if not (whole.ended_ms or whole.is_cut) and all(x.is_up for x in whole.effects):
            whole = replace(whole, ended_ms=now_ms)
        if whole.ended_ms:
            yield Story(ended_ms=whole.ended_ms, text=entry_line(replace(each, whole=whole)))


def _is_of_planned_outage(problem: Problem, entries: Sequence[Entry]) -> bool:
    """Say whether a check began to fail while its service was moved, and nothing else is wrong."""
    return all(each.code == "check-failed" for each in flattened((problem,))) and any(
        outage.began_ms - CHECK_LAG_MS <= problem.since_ms
        and (not outage.ended_ms or problem.since_ms <= outage.ended_ms + CHECK_LAG_MS)
        for entry in entries
        if is_planned(entry.whole)
        for effect in entry.whole.effects
        if problem.subject.name in effect.resources
        for outage in entry.whole.outages
        if effect.has(outage) and (outage.ended_ms or entry is entries[-1])
    )


def _is_of_stopped_standby(problem: Problem, entries: Sequence[Entry], now_ms: int) -> bool:
    """Say whether a database misses a standby server during planned work, and nothing more."""
    grave = critical_of(problem.consequences)
    if problem.code not in _OF_A_STOP or not grave:  # A root has its consequences' severity.
        grave.append(problem)
    return all(each.code in _OF_A_STANDBY_SERVER for each in grave) and any(
        now_ms - each.ended_ms <= SETTLE_MS if each.ended_ms else not each.is_cut
        for each in (entry.whole for entry in entries)
        if is_planned(each)
    )


def _was_stopped_on_purpose(entries: Sequence[Entry]) -> bool:
    """Say whether the last news before the nodes joined was a stop, and not a power failure."""
    earlier = (each.whole for each in reversed(entries))
    last = next((x for x in earlier if any(one.kind not in _OF_A_START for one in x.causes)), None)
    return bool(last and is_planned(last) and any(x.kind == "node-leaving" for x in last.causes))


def _is_stopped_as_whole(status: ClusterStatus) -> bool:
    """Say whether one command has asked all members to stop. A last node's reboot is an outage."""

    def is_asked(attributes: dict[str, str]) -> bool:
        asked, began = (attributes.get(each, "") for each in (WHOLE_STOP, SHUTDOWN))
        is_known = asked.isdecimal() and began.isdecimal()
        return is_known and abs(clamped_int(began) - clamped_int(asked)) <= WHOLE_STOP_S_MAX

    members = [x for x in status.nodes if x.kind is NodeKind.MEMBER and x.is_online]
    return bool(members) and all(is_asked(dict(each.attributes)) for each in members)


def _as_planned(problem: Problem) -> Problem:
    """Services are meant to go down with the cluster. Whatever fails meanwhile is still told."""
    is_explained = all(each.code in _OF_A_STOP for each in flattened((problem,)))
    if problem.severity is Severity.WARNING or not is_explained:
        return problem
    consequences = tuple(map(_as_planned, problem.consequences))
    return replace(problem, severity=Severity.BUSY, affected=(), consequences=consequences)


def _sender(status: ClusterStatus) -> str:
    """Return the longest-standing member whose API service runs.

    The coordinator would be a bad choice: it may be a node that has just joined and saw nothing.
    """
    mute = {each.node for each in status.reports if each.api_down_since_ms}
    members = (
        (node.name in mute, node.online_since_ms, str(node.name))
        for node in status.nodes
        if node.kind is NodeKind.MEMBER and node.is_online and not node.is_silent
    )
    return min(members, default=(False, 0, status.local_node))[2]


def _text(problem: Problem) -> str:
    return f"{problem_line(problem)}. {advice_text(problem)}".strip()


def _downtimes(view: StatusView, entries: Sequence[Entry]) -> Iterator[Downtime]:
    services = {
        base_name(each.id): top.id
        for top in view.resources
        for each in primitives((top,))
        if each.agent_class != "stonith"
    }
    services |= {top.id: top.id for top in view.resources if top.id in services.values()}
    outages = (one for x in entries for one in (*x.whole.outages, *x.whole.client_outages))
    for outage in (each for each in outages if each.ended_ms and not each.is_length_unknown):
        if service := services.get(base_name(outage.resource)):
            yield Downtime(
                service=service,
                began_ms=outage.began_ms,
                ended_ms=outage.ended_ms,
                is_upper_bound=outage.is_upper_bound,
            )


def _mishaps(view: StatusView, status: ClusterStatus) -> Iterator[tuple[str, str]]:
    """A key is what happened, the node or resource, and what tells it from other such events."""
    for node in view.lost:
        if not is_fencing_a_test(status, node):
            yield f"lost {node}", f"{node} was lost."
    for one in view.fencing:
        if one.state == "done" and one.action != "on" and one.client != TEST_CLIENT:
            yield f"fenced {one.target} {one.completed_ms}", f"{one.target} was fenced."
    for each in view.failures:
        if not each.is_ignored:
            name, said = base_name(each.resource), each.exit_reason.rstrip(".")
            text = f"The {task_text(each)} of {name} failed on {each.node}{said and ': '}{said}."
            yield f"failed {name} {each.node} {each.call_id} {each.last_rc_change_ms}", text
