"""The status as displays need it: nodes, resources, failures and counts, ready to be laid out.

`view_of` makes it from a configuration and a status; the layouts (`text`, `classic`,
`xml`) only arrange it. Times are milliseconds since 1970.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence, Set
from datetime import datetime

from msgspec import Struct, structs

from paceline.cib.names import BY_HAND
from paceline.cib.parse.option_names import FENCE_TESTS, HOLD
from paceline.cib.parse.options import find_value, own_value, values_in_force
from paceline.cib.rule_evaluation import Moment
from paceline.display.status.activations import BlockingRecord, blocking_records
from paceline.display.status.bundles import with_replicas
from paceline.display.status.connectivity import expected_connectivity
from paceline.model.activation import Refusal
from paceline.model.configuration import Configuration, LocationConstraint, Tag, TicketConstraint
from paceline.model.identifiers import NodeName, ResourceId, base_name
from paceline.model.serving import find_left_running
from paceline.model.snapshot import Snapshot
from paceline.model.state import (
    ActiveOn,
    BannedNode,
    FailCount,
    FailedOperation,
    NodeState,
    ResourceState,
)
from paceline.model.stateless import AddressWait, find_address_waits, find_without_quorum
from paceline.model.status import (
    ChangeOrigin,
    ClusterStatus,
    FencingRecord,
    HistoryEntry,
    Repetition,
    TicketStatus,
)
from paceline.model.values.node_name import is_same_name
from paceline.scheduler.options import Options, parse_options
from paceline.scheduler.query.current import Current, read_current

UNPROMOTED_WORDS = ("Unpromoted", "Slave")
WRITTEN = "%a %b %d %H:%M:%S %Y"
"""How a CIB says when it was written, in the zone of who wrote it."""


class StatusView(Struct, frozen=True, kw_only=True):
    """Everything a status shows. `updated_ms` is when it was asked for."""

    cluster_name: str
    stack: str
    version: str
    is_quorate: bool
    updated_ms: int
    last_change: ChangeOrigin
    nodes: tuple[NodeState, ...]
    resources: tuple[ResourceState, ...]
    failures: tuple[FailedOperation, ...] = ()
    fail_counts: tuple[FailCount, ...] = ()
    bans: tuple[BannedNode, ...] = ()
    tickets: tuple[TicketStatus, ...] = ()
    fencing: tuple[FencingRecord, ...] = ()
    history: tuple[tuple[NodeName, tuple[HistoryEntry, ...]], ...] = ()
    moved: tuple[ResourceId, ...] = ()
    """Resources that a move or a ban still holds: its constraint is there."""
    replicas: frozenset[str] = frozenset()
    """The nodes that bundles make: they run what the bundle holds, and nothing else."""
    options: tuple[tuple[str, str], ...] = ()
    levels: tuple[tuple[str, int, tuple[ResourceId, ...]], ...] = ()
    tags: tuple[Tag, ...] = ()
    has_devices: bool = False
    has_watchdogs: bool = False
    """It runs, and lost nodes are fenced by their own watchdogs."""
    lost: tuple[NodeName, ...] = ()
    """Nodes that went without a goodbye."""
    silent: tuple[NodeName, ...] = ()
    """Members whose daemon does not answer, while their Corosync does."""
    restarting: tuple[NodeName, ...] = ()
    """Those of them whose daemon restarts as planned."""
    awaited: tuple[NodeName, ...] = ()
    """Nodes without whose copies of the configuration nothing goes on here."""
    disarmed: tuple[NodeName, ...] = ()
    """Nodes whose watchdog and sbd do not count as fencing."""
    without_quorum: frozenset[str] = frozenset()
    """The parts of a pair's stateless services, while they run although there is no quorum."""
    address_waits: Mapping[str, AddressWait] = {}
    """The stateless addresses that the network does not show to be free, by top-level resource."""
    left_running: Mapping[str, Set[NodeName]] = {}
    """The stopped members on which a resource may still be running, by its name."""
    is_engine_blocked: bool = False
    """Corosync takes no messages here."""
    is_engine_hung: bool = False
    blocking_records: tuple[BlockingRecord, ...] = ()
    refusals: tuple[Refusal, ...] = ()
    repetitions: tuple[Repetition, ...] = ()
    feature_set: str = ""
    connectivity: Mapping[tuple[NodeName, str], int] = {}
    """What an attribute of a node would be if all that a ping resource tries answered."""
    failures_by_name: Mapping[str, Sequence[FailedOperation]] = {}
    """All failures by resource, without instance numbers; a selection does not narrow them."""
    local_node: str = ""
    """The node that was asked; empty for a file."""
    descriptions: Mapping[str, str] = {}
    """The resources' descriptions by id, where they are to be shown."""
    unfiltered: "StatusView | None" = None
    """The complete view, if this one was narrowed by `selection`."""
    selected: frozenset[str] = frozenset()
    """The resources that were selected by name or tag; empty if there was no such selection."""

    @property
    def cluster(self) -> "StatusView":
        """The view of the whole cluster, whatever was selected."""
        return self if self.unfiltered is None else self.unfiltered

    def complete(self, resource: ResourceState) -> ResourceState:
        """Return a group, clone or bundle with all its parts, whatever was selected."""
        if self.unfiltered is None or resource.kind == "primitive":
            return resource
        return next(iter(find_resources(self.unfiltered.resources, resource.id)), resource)

    def is_held_elsewhere(self, top: str) -> bool:
        """Say whether a stateless address answers from a node that is out of contact."""
        return top in self.address_waits and self.address_waits[top].is_answered

    def is_left_running(self, resource: ResourceState, node: str) -> bool:
        """Say whether a node was stopped, and has left a primitive running."""
        return node in self.left_running.get(base_name(resource.id), ())

    def description(self, resource: ResourceState) -> str:
        """Return a resource's description, "" if it has none or none is to be shown."""
        return self.descriptions.get(base_name(resource.id), "")

    def option(self, name: str) -> str:
        """Return the value of a cluster option, by any of its names; "" if it is not set."""
        return find_value(dict(self.options), name) or ""

    @property
    def settings(self) -> Options:
        """The cluster options as the scheduler understands them."""
        return parse_options(dict(self.options))

    @property
    def coordinator(self) -> NodeState | None:
        """The node that decides, if there is one."""
        return next((node for node in self.cluster.nodes if node.is_coordinator), None)

    @property
    def is_fencing_enabled(self) -> bool:
        """Say whether fencing is switched on."""
        return self.settings.fencing_enabled

    @property
    def is_mixed(self) -> bool:
        """Say whether the members run releases that can do different things."""
        members = (node for node in self.cluster.nodes if node.is_online and node.kind == "member")
        return len({node.feature_set for node in members}) > 1

    def node(self, name: str) -> NodeState | None:
        """Return the node of that name, if it is known."""
        nodes = self.cluster.nodes
        found = next((node for node in nodes if node.name == name), None)
        return found or next((n for n in nodes if is_same_name(n.name, name)), None)


def find_resources(resources: tuple[ResourceState, ...], name: str) -> tuple[ResourceState, ...]:
    """Return the resource of that name, or the instances that go by it."""
    for each in resources:
        if each.id == name:
            return (each,)
        inner = find_resources(each.children, name)
        if inner:
            return inner
    return tuple(each for each in primitives(resources) if base_name(each.id) == name)


def only_named(view: StatusView, name: str) -> tuple[ResourceState, ...]:
    """Return the top resources with what goes by a name, or by one that a tag of that name has.

    Of a group only those members are kept; a clone or a bundle is kept as a whole.
    """
    tagged = [one for tag in view.tags if tag.id == name for one in tag.references]
    return _only_named(view.resources, frozenset((name, *tagged)))


def _only_named(
    resources: tuple[ResourceState, ...], names: frozenset[str]
) -> tuple[ResourceState, ...]:
    kept = []
    for each in resources:
        inner = _only_named(each.children, names)
        if each.id in names or base_name(each.id) in names:
            kept.append(each)
        elif inner:
            kept.append(structs.replace(each, children=inner) if each.kind == "group" else each)
    return tuple(kept)


def primitives(resources: tuple[ResourceState, ...]) -> Iterator[ResourceState]:
    """Yield every primitive and instance, in order."""
    for resource in resources:
        if resource.kind == "primitive":
            yield resource
        else:
            yield from primitives(resource.children)


def places(resource: ResourceState) -> tuple[ActiveOn, ...]:
    """Return where a primitive is active, without where it ended with the node."""
    return tuple(on for on in resource.active if not on.has_ended)


def is_active(resource: ResourceState) -> bool:
    """Say whether anything of it is active somewhere."""
    if resource.kind == "primitive":
        return bool(places(resource))
    return any(is_active(child) for child in resource.children)


def is_wholly_active(resource: ResourceState) -> bool:
    """Say whether all of it is active somewhere."""
    return all(places(each) for each in primitives((resource,)))


def is_held_back(resource: ResourceState) -> bool:
    """Say whether its target-role keeps it from what it could be: stopped, or not promoted."""
    return resource.is_disabled or (
        resource.is_promotable and resource.target_role in UNPROMOTED_WORDS
    )


def count_instances(resources: tuple[ResourceState, ...]) -> tuple[int, int, int]:
    """Return how many instances there are, how many are disabled, how many blocked."""
    every = [each for each in primitives(resources) if not each.is_removed or each.active]
    return (
        len(every),
        sum(is_held_back(each) for each in every),
        sum(each.is_blocked and not each.is_frozen for each in every),
    )


def view_of(snapshot: Snapshot, *, updated_ms: int, has_bans: bool = False) -> StatusView:
    """Return the view of a configuration and the status that goes with it.

    Bans are looked for only with `has_bans`: every location constraint must be evaluated.
    """
    now = read_current(snapshot, has_bans=has_bans)
    return view_of_current(snapshot, now, updated_ms=updated_ms)


def view_of_current(snapshot: Snapshot, now: Current, *, updated_ms: int) -> StatusView:
    """Return the view, if the scheduler has already read the state."""
    configuration, status = snapshot.configuration, snapshot.status
    resources = with_replicas(now.resources, configuration)
    options = values_in_force(configuration.options, Moment(status.now_ms))
    options |= {
        name: value
        for name in (FENCE_TESTS, HOLD)
        if (value := own_value(configuration.options, name))
    }
    left_running = find_left_running(status)
    change = status.last_change if status.last_change.time_ms else _written(configuration)
    return StatusView(
        cluster_name=status.cluster_name or options.get("cluster-name", ""),
        stack=options.get("cluster-infrastructure") or (status.stack if status.dc_version else ""),
        version=status.dc_version or options.get("dc-version", "") or "unknown",
        is_quorate=status.is_quorate,
        without_quorum=find_without_quorum(snapshot),
        address_waits=_address_waits(snapshot, resources, left_running),
        left_running=left_running,
        updated_ms=updated_ms,
        last_change=change,
        feature_set=status.feature_set if status.local_node else "",
        local_node=status.local_node,
        nodes=now.nodes,
        resources=resources,
        failures=now.failures,
        failures_by_name=_by_name(now.failures),
        fail_counts=now.fail_counts,
        bans=now.bans,
        tickets=_tickets(configuration, status),
        fencing=status.fencing,
        history=tuple(
            (node.name, node.history)
            for node in sorted(status.nodes, key=lambda each: each.file_order)
            if node.history
        ),
        moved=_moved(configuration),
        replicas=frozenset(
            str(each.id) for one in resources if one.kind == "bundle" for each in one.children
        ),
        options=tuple(options.items()),
        levels=_levels(configuration),
        tags=configuration.tags,
        has_devices=any(
            each.agent_class == "stonith" and not each.is_removed for each in primitives(resources)
        ),
        has_watchdogs=bool(status.local_node) and status.has_watchdog_fencing,
        awaited=status.awaited,
        disarmed=status.disarmed,
        blocking_records=_blocking(status, now),
        refusals=status.refusals,
        repetitions=status.repetitions,
        silent=tuple(node.name for node in status.nodes if node.is_silent),
        restarting=tuple(x.name for x in status.nodes if x.is_silent and x.is_restarting),
        is_engine_blocked=status.is_engine_blocked,
        is_engine_hung=status.is_engine_hung,
        connectivity=expected_connectivity(configuration, now.nodes),
        lost=tuple(node.name for node in status.nodes if node.is_lost and not node.is_online),
    )  # fmt: skip


def _address_waits(
    snapshot: Snapshot, resources: Sequence[ResourceState], left_running: Collection[str]
) -> dict[str, AddressWait]:
    """That an address answers is no sign of a partition if a stopped node has left it running."""
    waits = find_address_waits(snapshot)
    for top in resources if left_running else ():
        is_left = any(x.is_stateless and x.id in left_running for x in primitives((top,)))
        if is_left and top.id in waits and waits[top.id].is_answered:
            del waits[top.id]
    return waits


def _blocking(status: ClusterStatus, now: Current) -> tuple[BlockingRecord, ...]:
    """A lost node's record does not keep a stateless address from starting."""
    found = blocking_records(status, dict(now.waiting))
    stateless = {
        each.id for each in primitives(now.resources if found else ()) if each.is_stateless
    }
    lost = {node.name for node in status.nodes if node.is_lost}
    return tuple(x for x in found if not (x.record.resource in stateless and x.record.node in lost))


def _by_name(failures: Sequence[FailedOperation]) -> dict[str, list[FailedOperation]]:
    found: dict[str, list[FailedOperation]] = {}
    for each in failures:
        found.setdefault(base_name(each.resource), []).append(each)
    return found


def _tickets(configuration: Configuration, status: ClusterStatus) -> tuple[TicketStatus, ...]:
    """Return the tickets that are known, and those that only constraints name: nobody has them."""
    found = {each.ticket: each for each in status.tickets}
    for each in configuration.constraints:
        if isinstance(each, TicketConstraint):
            found.setdefault(each.ticket, TicketStatus(ticket=each.ticket))
    return tuple(found.values())


def _moved(configuration: Configuration) -> tuple[ResourceId, ...]:
    """Return the resources of constraints that a move or a ban made, by name."""
    found = {
        resource
        for each in configuration.constraints
        if isinstance(each, LocationConstraint) and each.id.startswith(BY_HAND)
        for resource in each.resources
    }
    return tuple(sorted(found))


def _levels(configuration: Configuration) -> tuple[tuple[str, int, tuple[ResourceId, ...]], ...]:
    """Return target, index and devices of all levels: nodes first, then patterns, attributes."""
    found = []
    for level in configuration.fencing_levels:
        if level.target:
            rank, shown = 0, f"Target (node): {level.target}"
        elif level.target_pattern:
            rank, shown = 1, f"Target (regexp): {level.target_pattern}"
        else:
            rank, shown = 2, f"Target (attribute): {level.target_attribute}={level.target_value}"
        found.append((rank, shown, level.index, level.devices))
    return tuple((shown, index, devices) for _rank, shown, index, devices in sorted(found))


def _written(configuration: Configuration) -> ChangeOrigin:
    """Return who changed a configuration last, as its root says."""
    text = configuration.find_root("cib-last-written")
    try:
        time_ms = int(datetime.strptime(text, WRITTEN).timestamp()) * 1000 if text else 0
    except ValueError:
        time_ms = 0
    return ChangeOrigin(
        time_ms=time_ms,
        user=configuration.find_root("update-user") or "",
        client=configuration.find_root("update-client") or "",
        node=configuration.find_root("update-origin") or "",
    )
