"""What the state says as a `ClusterStatus`: for the scheduler, for displays, for files."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from functools import partial
from types import MappingProxyType
from typing import NamedTuple, TypeVar

from msgspec.structs import replace

from paceline.model.activation import Activation
from paceline.model.health.node_report import REPORT_ATTRIBUTE
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.plan import ActionKind
from paceline.model.service.check_result import results_in, runs_checks
from paceline.model.service.databases import REPORT_PREFIX, DatabaseReport
from paceline.model.service.decision import decisions_in
from paceline.model.service.readiness import readiness_in
from paceline.model.status import (
    ClusterStatus,
    HistoryEntry,
    NodeKind,
    NodeStatus,
    Reach,
    Repetition,
)
from paceline.model.values.stored_json import parse_stored
from paceline.replica.log.apply_activations import is_lost, is_reachable
from paceline.replica.log.apply_attributes import WITH_PRIVATE_ATTRIBUTES
from paceline.replica.log.apply_fencing import OFF_TASKS
from paceline.replica.log.history_rows import pending_row
from paceline.replica.log.plan_run import PlanRun
from paceline.replica.log.tables import NodeRow, Presence, State
from paceline.replica.log.views import View
from paceline.replica.log.volatile_state import is_unheard as is_unheard_since_restart
from paceline.replica.member.cib_root import FEATURE_SET
from paceline.replica.member.fencing.watchdog_fencing import has_watchdog_fencing
from paceline.replica.member.settings import Settings
from paceline.replica.member.stateless.pair import is_pair

FLIGHTS_SHOWN_MAX = 10

T = TypeVar("T")
RowsOf = Callable[[NodeName], tuple[HistoryEntry, ...]]


def read_status(
    state: State,
    view: View | None,
    settings: Settings,
    *,
    local_node: NodeName,
    is_quorate: bool,
    is_losing_quorum: bool = False,
    awaited: tuple[NodeName, ...],
    behind: tuple[NodeName, ...],
    restarting: tuple[NodeName, ...] = (),
    repetitions: tuple[Repetition, ...] = (),
    now_ms: int,
    rows_of: RowsOf | None = None,
) -> ClusterStatus:
    """Return the whole status at this position.

    `rows_of` gives other histories than the state, for an outline that is taken after every entry.
    That has the activation records only of nodes that are out of reach: those of the others change
    with every start and stop, and are sent as changes.
    """
    core = state.core.value
    is_outline = rows_of is not None
    rows_of = rows_of or partial(_rows, state, pending=_pending_rows(state))
    barred = [
        flight.action.node
        for flight in state.flights.values()
        if flight.action.kind is ActionKind.FENCE and flight.action.task in OFF_TASKS
    ]
    members = [
        _member(state, row, settings, rows_of, is_barred=row.name in barred)
        for row in state.nodes.values()
    ]
    members = [replace(x, is_restarting=True) if x.name in restarting else x for x in members]
    known = [row.name for row in state.nodes.values()]
    others = sorted(
        {
            name
            for name in (*state.history, *state.attributes.keys())
            if name not in known and (len(state.history_of(name)) or name in state.attributes)
        }.union(state.remotes.keys())
    )
    reaches = {name: row.reach for name, row in state.remotes.items()}
    remotes = [
        NodeStatus(
            name=name,
            kind=NodeKind.REMOTE,
            is_seen=True,
            is_fenced=reaches.get(name) is Reach.DOWN,
            reach=reaches.get(name, Reach.UNSEEN),
            attributes=state.attributes.get(name) or (),
            history=rows_of(name),
        )
        for name in others
    ]
    nodes = sorted((*members, *remotes), key=lambda node: node.name)
    with_records = {
        node.name
        for node in nodes
        if (settings.is_fencing_on or not is_lost(state, node.name))
        and not (is_outline and is_reachable(state, node.name))
    }
    coordinator = view.coordinator if view is not None else NodeName("")
    row = state.nodes.get(coordinator)
    return ClusterStatus(
        now_ms=now_ms,
        is_quorate=is_quorate,
        coordinator=coordinator,
        local_node=local_node,
        nodes=_with_records(state, nodes, with_records),
        tickets=tuple(state.tickets.values()),
        fencing=state.fencing.value,
        last_change=core.last_change,
        cluster_name=core.cluster_name,
        has_watchdog_fencing=has_watchdog_fencing(state, view, settings),
        is_losing_quorum=is_losing_quorum,
        is_quorum_exclusive=bool(view and not any(x.is_two_node for x in view.proposal.hellos)),
        is_pair=is_pair(state, view, settings),
        dc_version=row.version if row is not None else "",
        feature_set=FEATURE_SET,
        awaited=awaited,
        behind=behind,
        refusals=state.refusals.value,
        repetitions=repetitions,
        checks=tuple(x for node in members for x in _published(state, node, results_in)),
        readiness=tuple(x for node in members for x in _published(state, node, readiness_in)),
        decisions=tuple(x for node in members for x in _published(state, node, decisions_in)),
        databases=tuple(x for node in members if node.is_online for x in _databases(state, node)),
    )


def _databases(state: State, node: NodeStatus) -> Iterator[DatabaseReport]:
    for name, value in (*(state.private_attributes.get(node.name) or ()), *node.attributes):
        if name.startswith(REPORT_PREFIX):
            with suppress(ValueError):
                yield parse_stored(value, dict[str, object])


def _published(
    state: State, node: NodeStatus, read: Callable[[Iterable[tuple[str, str]]], list[T]]
) -> list[T]:
    """Return what a member's API service has found, unless nothing there keeps it up to date."""
    # They are public attributes while a member of an earlier release is present.
    attributes = (*(state.private_attributes.get(node.name) or ()), *node.attributes)
    results = read(attributes) if node.is_online and not node.is_unresponsive else []
    return results if results and runs_checks(attributes) else []


def with_private_attributes(status: ClusterStatus, state: State) -> ClusterStatus:
    """Return the status with each node's private attributes among its others."""
    nodes = (
        replace(node, attributes=tuple(sorted((dict(private) | dict(node.attributes)).items())))
        if (private := state.private_attributes.get(node.name))
        else node
        for node in status.nodes
    )
    return replace(status, nodes=tuple(nodes))


class SharedReports(NamedTuple):
    """The members' reports on their hosts, undecoded, and the present members' incarnations.

    `public` are the nodes whose report was stored as an ordinary attribute. `attributes` has
    the ordinary attributes of each present member.
    """

    can_share: bool
    incarnations: Mapping[str, int]
    texts: Mapping[str, str]
    public: tuple[str, ...] = ()
    attributes: Mapping[str, tuple[tuple[str, str], ...]] = MappingProxyType({})


def read_shared_reports(state: State, view: View | None) -> SharedReports:
    """Return the reports, at a cost that does not grow with the number of resources."""
    present = [row for row in state.nodes.values() if row.presence is Presence.PRESENT]
    return SharedReports(
        can_share=view is not None and state.core.value.level >= WITH_PRIVATE_ATTRIBUTES,
        incarnations={row.name: row.incarnation for row in present},
        texts={
            row.name: text
            for row in present
            for name, text in state.private_attributes.get(row.name) or ()
            if name == REPORT_ATTRIBUTE
        },
        public=tuple(
            row.name
            for row in present
            if any(name == REPORT_ATTRIBUTE for name, _ in state.attributes.get(row.name) or ())
        ),
        attributes={row.name: state.attributes.get(row.name) or () for row in present},
    )


def _with_records(
    state: State, nodes: list[NodeStatus], shown: set[NodeName]
) -> tuple[NodeStatus, ...]:
    """Add the activation records of the nodes in `shown`, and all shutdown locks."""
    records: dict[NodeName, list[Activation]] = {}
    stranded: dict[NodeName, list[Activation]] = {}
    for of_resource in state.activations.values():
        for record in of_resource:
            if record.is_stranded:
                stranded.setdefault(record.node, []).append(replace(record, parameters=None))
            elif record.node in shown:
                records.setdefault(record.node, []).append(replace(record, parameters=None))
    locks: dict[NodeName, list[tuple[ResourceId, int]]] = {}
    for resource, lock in state.locks.items():
        if not is_lost(state, lock.node):
            locks.setdefault(lock.node, []).append((resource, lock.since_ms))
    return tuple(
        replace(
            node,
            activations=tuple(records.get(node.name, ())),
            stranded=tuple(stranded.get(node.name, ())),
            shutdown_locks=tuple(locks.get(node.name, ())),
        )
        if node.name in records or node.name in stranded or node.name in locks
        else node
        for node in nodes
    )


def _member(
    state: State,
    row: NodeRow,
    settings: Settings,
    rows_of: RowsOf,
    *,
    is_barred: bool,
) -> NodeStatus:
    """Return a member node as the scheduler is to see it.

    A missing daemon's node is shown online and in maintenance: what runs there is left as it is.
    With fencing on it is unclean after the grace time; without, it stays so and blocked. A node not
    seen since the cold start, or since it was lost, may run anything, also where its Corosync
    lives. With fencing on a lost one is unclean, and one that was never seen is pending while its
    Corosync lives. With fencing off both are kept like a missing one while their Corosync lives.
    Either way nothing starts before the daemon has reported.
    """
    presence = row.presence
    is_fencing_on = settings.is_fencing_on
    is_unheard = is_unheard_since_restart(row) or (
        row.is_ring_member and presence in (Presence.UNSEEN, Presence.LOST)
    )
    is_kept = presence is Presence.MISSING or (
        (is_unheard or presence is Presence.FAILED) and not is_fencing_on
    )
    is_gone = not is_kept and presence in (Presence.LOST, Presence.FAILED)
    is_late = presence is Presence.UNSEEN and row.is_ring_member
    is_unseen = presence is Presence.UNSEEN and not is_late and settings.has_startup_fencing
    is_online = presence is Presence.PRESENT or is_kept
    return NodeStatus(
        name=row.name,
        node_id=row.node_id,
        is_member=row.is_ring_member,
        is_online=is_online,
        is_expected=is_online or (is_gone and is_fencing_on),
        is_unclean=is_barred or ((is_gone or is_unseen) and is_fencing_on),
        is_seen=is_kept or is_late or presence is not Presence.UNSEEN,
        is_lost=is_gone,
        is_unheard=is_late or (is_kept and is_unheard),
        is_fenced=row.is_fenced,
        in_maintenance=is_kept,
        member_since_ms=row.ring_since_ms,
        online_since_ms=row.since_ms if presence is Presence.PRESENT else 0,
        boot_id=row.boot_id,
        incarnation=row.incarnation,
        attributes=state.attributes.get(row.name) or (),
        # What ran there when it was lost says nothing of what it began alone.
        history=() if is_kept and is_unheard else rows_of(row.name),
    )


def _pending_rows(state: State) -> dict[NodeName, dict[tuple[str, str], HistoryEntry]]:
    found: dict[NodeName, dict[tuple[str, str], HistoryEntry]] = {}
    for flight in state.flights.values():
        row = pending_row(flight)
        if row is not None:
            found.setdefault(flight.action.node, {})[row.resource, row.entry_id] = row
    return found


def _rows(
    state: State,
    node: NodeName,
    pending: dict[NodeName, dict[tuple[str, str], HistoryEntry]],
) -> tuple[HistoryEntry, ...]:
    table = state.history_of(node)
    extra = pending.get(node)
    if not extra:
        return table.values()
    rows = dict(table.items())
    rows.update(extra)
    return tuple(rows[key] for key in sorted(rows))


def read_internals(state: State, view: View | None, run: PlanRun | None) -> dict[str, str]:
    """Return the replicated half of what people may want to see of the inside."""
    core = state.core.value
    lineage = core.lineage
    forced = f" +{lineage.forced} forced" if lineage.forced else ""
    flights = [
        f"{flight.action.task} {flight.action.resource or flight.action.node} by {flight.executor}"
        for flight in state.flights.values()[:FLIGHTS_SHOWN_MAX]
    ]
    return {
        "view": view.id if view is not None else "none",
        "view-members": ", ".join(view.nodes) if view is not None else "",
        "view-quorate": str(view.is_quorate) if view is not None else "",
        "coordinator": view.coordinator if view is not None else "",
        "position": str(core.position),
        "epoch": f"{lineage.epoch}.{lineage.number}.{lineage.epoch_id}{forced}",
        "promised": str(core.promised),
        "electorate": " ".join(str(node_id) for node_id in core.electorate),
        "version": core.version,
        "feature-level": str(core.level),
        "formats-read": " ".join(
            f"{hello.node}={hello.format}" for hello in (view.proposal.hellos if view else ())
        ),
        "node-versions": " ".join(
            f"{hello.node}={hello.version}" for hello in (view.proposal.hellos if view else ())
        ),
        "plan": f"{run.number}: {run.counts()}" if run is not None else "none",
        "in-flight": ", ".join(flights),
    }
