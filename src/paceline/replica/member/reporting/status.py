"""Build the `ClusterStatus` from the replicated state, for the scheduler and for display.

This is where the log's view of a node (`log.tables.Presence`) becomes what the scheduler acts on:
online, unclean, pending or in maintenance. `_member_status` has those rules. The status for display
gets further additions from `presumed` and `planned_restarts`.

Activation records appear without their parameters, which can contain passwords.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from functools import lru_cache, partial
from types import MappingProxyType
from typing import NamedTuple

from msgspec.structs import replace

from paceline.model.activation import Activation
from paceline.model.health.node_report import REPORT_ATTRIBUTE
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.plan import ActionKind
from paceline.model.service.check_result import RESULT_PREFIX, CheckResult, results_in, runs_checks
from paceline.model.service.databases import REPORT_PREFIX, DatabaseReport
from paceline.model.service.decision import DECISION_PREFIX, Decision, decisions_in
from paceline.model.service.readiness import READINESS_PREFIX, Readiness, readiness_in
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
from paceline.replica.log.apply_fencing import OFF_TASKS
from paceline.replica.log.history_rows import pending_row
from paceline.replica.log.plan_run import PlanRun
from paceline.replica.log.tables import NodeRow, Presence, State
from paceline.replica.log.views import View
from paceline.replica.log.volatile_state import is_unheard as is_unheard_since_restart
from paceline.replica.member.fencing.watchdog_fencing import has_watchdog_fencing
from paceline.replica.member.requests.cib_root import FEATURE_SET
from paceline.replica.member.settings import Settings
from paceline.replica.member.stateless.pair import is_pair

FLIGHTS_SHOWN_MAX = 10
"""How many in-flight actions `status --internals` lists."""

_PUBLISHED_PREFIXES = (RESULT_PREFIX, READINESS_PREFIX, DECISION_PREFIX, REPORT_PREFIX)

Attributes = tuple[tuple[str, str], ...]
RowsOf = Callable[[NodeName], tuple[HistoryEntry, ...]]
"""Returns the operation history that a status is to show for a node."""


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
    pausable: tuple[NodeName, ...] = (),
    repetitions: tuple[Repetition, ...] = (),
    now_ms: int,
    rows_of: RowsOf | None = None,
) -> ClusterStatus:
    """Return the status at the current position.

    With `rows_of`, the result is an outline, which is cheap enough to take after every entry
    (`history_feed`). It gets its operation histories from that function. It has activation records
    only for unreachable nodes; the others change with every start and stop, and are sent
    separately.

    With fencing off, a lost node counts as empty, so its records are left out.
    """
    core = state.core.value
    is_outline = rows_of is not None
    rows_of = rows_of or partial(_rows, state, pending=_pending_rows(state))
    being_fenced = [
        flight.action.node
        for flight in state.flights.values()
        if flight.action.kind is ActionKind.FENCE and flight.action.task in OFF_TASKS
    ]
    members = [
        _member_status(state, row, settings, rows_of, is_being_fenced=row.name in being_fenced)
        for row in state.nodes.values()
    ]
    if restarting:
        members = [replace(x, is_restarting=True) if x.name in restarting else x for x in members]
    remotes = _remote_statuses(state, rows_of)
    nodes = sorted((*members, *remotes), key=lambda node: node.name) if remotes else members
    with_records = {
        node.name
        for node in nodes
        if (settings.is_fencing_on or not is_lost(state, node.name))
        and not (is_outline and is_reachable(state, node.name))
    }
    coordinator = view.coordinator if view is not None else NodeName("")
    row = state.nodes.get(coordinator)
    published = _gather_published(state, members)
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
        pausable=pausable,
        is_losing_quorum=is_losing_quorum,
        is_quorum_exclusive=bool(view and not any(x.is_two_node for x in view.proposal.hellos)),
        is_pair=is_pair(view, settings),
        dc_version=row.version if row is not None else "",
        feature_set=FEATURE_SET,
        awaited=awaited,
        behind=behind,
        disarmed=tuple(name for name in state.disarmed.value if name in state.nodes),
        refusals=state.refusals.value,
        repetitions=repetitions,
        checks=published.checks,
        readiness=published.readiness,
        decisions=published.decisions,
        databases=published.databases,
    )


def _remote_statuses(state: State, rows_of: RowsOf) -> list[NodeStatus]:
    """Return the remote nodes, and any other name that has a history or attributes."""
    unknown = {*state.history, *state.attributes.keys()}.difference(state.nodes.keys())
    if not unknown and not len(state.remotes):
        return []
    names = {name for name in unknown if len(state.history_of(name)) or name in state.attributes}
    reaches = {name: row.reach for name, row in state.remotes.items()}
    return [
        NodeStatus(
            name=name,
            kind=NodeKind.REMOTE,
            is_seen=True,
            is_fenced=reaches.get(name) is Reach.DOWN,
            reach=reaches.get(name, Reach.UNSEEN),
            attributes=state.attributes.get(name) or (),
            history=rows_of(name),
        )
        for name in sorted(names.union(reaches))
    ]


def _databases(attributes: Attributes) -> Iterator[DatabaseReport]:
    """Yield the reports that database agents have stored in a node's attributes."""
    for name, value in attributes:
        if name.startswith(REPORT_PREFIX):
            with suppress(ValueError):
                yield parse_stored(value, dict[str, object])


class _Published(NamedTuple):
    checks: tuple[CheckResult, ...] = ()
    readiness: tuple[Readiness, ...] = ()
    decisions: tuple[Decision, ...] = ()
    databases: tuple[DatabaseReport, ...] = ()


_NOTHING_PUBLISHED = _Published()


def _gather_published(state: State, members: list[NodeStatus]) -> _Published:
    """Return what the online members have published. Of an unresponsive one, only its databases."""
    found = _NOTHING_PUBLISHED
    for node in members:
        if not node.is_online:
            continue
        # The results are public attributes while a member of an earlier release is present.
        own = _read_published(state.private_attributes.get(node.name) or (), node.attributes)
        if own is not _NOTHING_PUBLISHED:
            current = _NOTHING_PUBLISHED if node.is_unresponsive else own
            found = _Published(
                found.checks + current.checks,
                found.readiness + current.readiness,
                found.decisions + current.decisions,
                found.databases + own.databases,
            )
    return found


@lru_cache(maxsize=32)  # The history reads the status after every entry.
def _read_published(private: Attributes, public: Attributes) -> _Published:
    """Return what a member's database agents have published, and its API service if that is up."""
    attributes = (*private, *public)
    own = tuple([each for each in attributes if each[0].startswith(_PUBLISHED_PREFIXES)])
    if not own:
        return _NOTHING_PUBLISHED
    databases = tuple(_databases(own))
    if len(own) == len(databases) or not runs_checks(attributes):
        return _Published(databases=databases)
    return _Published(
        tuple(results_in(own)), tuple(readiness_in(own)), tuple(decisions_in(own)), databases
    )


def with_private_attributes(status: ClusterStatus, state: State) -> ClusterStatus:
    """Return the status with each node's private attributes merged into its public ones."""
    nodes = (
        replace(node, attributes=tuple(sorted((dict(private) | dict(node.attributes)).items())))
        if (private := state.private_attributes.get(node.name))
        else node
        for node in status.nodes
    )
    return replace(status, nodes=tuple(nodes))


class SharedReports(NamedTuple):
    """The health reports that the present members have shared, not yet decoded.

    `can_share` says that there is a view. `texts` are the reports by node. `attributes` has the
    public attributes of each present member. `is_reset_cleared` says that this node's fencing
    history was cleaned up since its daemon started.
    """

    can_share: bool
    incarnations: Mapping[str, int]
    texts: Mapping[str, str]
    attributes: Mapping[str, tuple[tuple[str, str], ...]] = MappingProxyType({})
    is_reset_cleared: bool = False


def read_shared_reports(state: State, view: View | None) -> SharedReports:
    """Return the reports, at a cost that does not grow with the number of resources."""
    present = [row for row in state.nodes.values() if row.presence is Presence.PRESENT]
    return SharedReports(
        can_share=view is not None,
        incarnations={row.name: row.incarnation for row in present},
        texts={
            row.name: text
            for row in present
            for name, text in state.private_attributes.get(row.name) or ()
            if name == REPORT_ATTRIBUTE
        },
        attributes={row.name: state.attributes.get(row.name) or () for row in present},
    )


def _with_records(
    state: State, nodes: list[NodeStatus], shown: set[NodeName]
) -> tuple[NodeStatus, ...]:
    """Add to the nodes their stranded records, their shutdown locks, and their other records.

    Only the nodes in `shown` get the other records, and a lost node gets no locks.
    """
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
    if not (records or stranded or locks):
        return tuple(nodes)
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


def _member_status(
    state: State,
    row: NodeRow,
    settings: Settings,
    rows_of: RowsOf,
    *,
    is_being_fenced: bool,
) -> NodeStatus:
    """Return a cluster node as the scheduler must see it.

    A node whose daemon cannot report may be running anything. It is either *left as is*, which
    means online and in maintenance, so that nothing there is touched or recovered elsewhere. Or it
    is unclean, so that it is fenced first:

        the node                                fencing on        fencing off
        daemon missing, in its grace time       left as is        left as is
        daemon failed, after its grace time     unclean           left as is
        lost, and its Corosync is back          unclean           left as is
        lost                                    unclean           down
        never seen, but its Corosync runs       pending           left as is
        never seen                              unclean           down

    A node that was never seen is unclean only with `startup-fencing`. Any node is unclean while it
    is being fenced. If a node is unheard, and is pending or left as is, its resources are unknown,
    and the scheduler starts nothing that could be running there until its daemon has reported.
    """
    presence = row.presence
    is_fencing_on = settings.is_fencing_on
    is_unheard = is_unheard_since_restart(row) or (
        row.is_ring_member and presence in (Presence.UNSEEN, Presence.LOST)
    )
    is_left_as_is = presence is Presence.MISSING or (
        (is_unheard or presence is Presence.FAILED) and not is_fencing_on
    )
    is_gone = not is_left_as_is and presence in (Presence.LOST, Presence.FAILED)
    is_pending = presence is Presence.UNSEEN and row.is_ring_member
    is_unseen = presence is Presence.UNSEEN and not is_pending and settings.has_startup_fencing
    is_online = presence is Presence.PRESENT or is_left_as_is
    return NodeStatus(
        name=row.name,
        node_id=row.node_id,
        is_member=row.is_ring_member,
        is_online=is_online,
        is_expected=is_online or (is_gone and is_fencing_on),
        is_unclean=is_being_fenced or ((is_gone or is_unseen) and is_fencing_on),
        is_seen=is_left_as_is or is_pending or presence is not Presence.UNSEEN,
        is_lost=is_gone,
        is_unheard=is_pending or (is_left_as_is and is_unheard),
        is_fenced=row.is_fenced,
        in_maintenance=is_left_as_is,
        member_since_ms=row.ring_since_ms,
        online_since_ms=row.since_ms if presence is Presence.PRESENT else 0,
        boot_id=row.boot_id,
        incarnation=row.incarnation,
        attributes=state.attributes.get(row.name) or (),
        # An unheard node's old history says nothing about what it has started since.
        history=() if is_left_as_is and is_unheard else rows_of(row.name),
    )


def _pending_rows(state: State) -> dict[NodeName, dict[tuple[str, str], HistoryEntry]]:
    """Return, by node, the history rows that show the operations in flight."""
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
    """Return a node's history, in which an operation in flight replaces its last result."""
    table = state.history_of(node)
    extra = pending.get(node)
    if not extra:
        return table.values()
    rows = dict(table.items())
    rows.update(extra)
    return tuple(rows[key] for key in sorted(rows))


def read_internals(state: State, view: View | None, run: PlanRun | None) -> dict[str, str]:
    """Return the view, the epochs and the plan, for `status --internals`."""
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
