"""The cluster at rest, before any fault: all that is pending is done, and what serves is known."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.fencing.ability import DeviceFailures, device_failures
from paceline.cib.parse.attributes import number_or
from paceline.display.status.view import view_of
from paceline.foresight.agent_effects import attribute_of_agent
from paceline.foresight.course import Change, Course
from paceline.foresight.duration import Length, measured_lengths
from paceline.foresight.events import Events, OperationResult, apply_events
from paceline.foresight.known_failures import known_failures
from paceline.foresight.standbys import Standbys, failing_starts, find_standbys
from paceline.foresight.survey.ring import Ring, Side
from paceline.foresight.takeover import find_successions
from paceline.model.configuration import ConfiguredNode, TicketConstraint
from paceline.model.history import Timings
from paceline.model.identifiers import NodeName, base_name
from paceline.model.plan import Succession
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus, HistoryEntry, NodeStatus
from paceline.scheduler.options import Options
from paceline.scheduler.reading import read_state
from paceline.scheduler.state.failures import find_operation
from paceline.scheduler.state.parameters import resource_parameters
from paceline.scheduler.work import Resource, Role, Work
from paceline.services.readiness import find_file_lacks
from paceline.services.records import read_services

PROMOTION_SCORE = "1"
"""Of an instance whose agent has named none: it can be promoted, and any other goes first."""


class Copy(NamedTuple):
    """A resource on a node. A promoted instance counts twice: as it runs, and as promoted."""

    resource: str
    node: str
    is_promoted: bool = False


class Steady(Struct, frozen=True, kw_only=True):
    """What every case begins with."""

    snapshot: Snapshot
    ring: Ring
    length_of: Length
    options: Options
    is_assumed: bool
    """No status was given: all nodes are taken to be up, all tickets granted."""
    online: Side
    remotes: tuple[str, ...]
    hosts: Mapping[str, str]
    """By guest node, where its container runs."""
    attributes: Mapping[str, Mapping[str, str]]
    services: Mapping[str, str]
    """By resource, the service that it gives. Fence devices and connections give none."""
    copies: tuple[Copy, ...]
    sole: frozenset[str]
    """The services that must not be there twice."""
    monitors: Mapping[Copy, HistoryEntry]
    """The quickest monitor of all that is watched."""
    failing: tuple[OperationResult, ...]
    """The operations that have failed and are taken to fail again, and starts on unfit nodes."""
    standbys: tuple[Standbys, ...]
    """Of the services that have a standby which is not ready."""
    device_failures: Mapping[str, DeviceFailures]
    """By the node to be fenced, the fence devices that are known not to work."""
    stateless: frozenset[str] = frozenset()
    """The services that a probe of the network guards, instead of fencing."""
    successions: tuple[Succession, ...] = ()
    moves: tuple[str, ...] = ()
    """What leads from the present placement to this one."""
    is_typical: bool = False
    """Detection and failing steps take their usual time, instead of the longest possible."""

    def service_of(self, copy: Copy) -> str:
        """Return what is away when no such copy is left."""
        return service_name(self.services[copy.resource], is_promoted=copy.is_promoted)

    def machine_of(self, node: str) -> str:
        """Return the host of a guest node; of any other, itself."""
        return self.hosts.get(node, node)


def service_name(name: str, *, is_promoted: bool) -> str:
    """Return what a service is called; any instance can be the promoted one."""
    return f"{base_name(name)} (promoted)" if is_promoted else name


def members_of(snapshot: Snapshot) -> tuple[str, ...]:
    """Return the nodes that vote, in the order of their ids."""
    work, _ = read_state(snapshot)
    nodes = sorted(work.nodes, key=lambda node: number_or(node.cib_id, 0))
    return tuple(node.name for node in nodes if not node.is_remote)


def watchdog_ms(options: Options) -> int:
    """Return after which time a lost node counts as reset by its watchdog; 0: never."""
    return options.watchdog_timeout_ms


def come_to_rest(snapshot: Snapshot, ring: Ring, timings: Timings) -> Steady:
    """Return the cluster when it has done what it wants to do now."""
    status = snapshot.status
    is_assumed = not any(node.is_online for node in status.nodes)
    snapshot = _with_agents_attributes(_all_up(snapshot, ring) if is_assumed else snapshot)
    standbys = _find_unready(snapshot)
    failing = (*known_failures(snapshot.status), *failing_starts(standbys))
    names = [str(node.name) for node in snapshot.status.nodes]
    return _steady(
        _settled(snapshot, ring, failing),
        ring,
        length_of=measured_lengths(status, timings),
        is_assumed=is_assumed,
        failing=failing,
        standbys=standbys,
        devices={name: device_failures(snapshot.status, name) for name in names},
    )


def after_changes(steady: Steady, changes: Sequence[Change]) -> Steady:
    """Return the cluster at rest after some changes, each made when it was at rest."""
    snapshot = steady.snapshot
    for change in changes:
        snapshot = _settled(change(snapshot), steady.ring, steady.failing)
    return _steady(
        snapshot,
        steady.ring,
        length_of=steady.length_of,
        is_assumed=steady.is_assumed,
        failing=steady.failing,
        standbys=steady.standbys,
        devices=steady.device_failures,
    )


def _find_unready(now: Snapshot) -> tuple[Standbys, ...]:
    if not (services := read_services(now.configuration)):
        return ()
    found = find_standbys(now, view_of(now, updated_ms=now.status.now_ms), services.values())
    narrowed = (each._replace(unfit=_unable(now, each)) for each in found)
    return tuple(each for each in narrowed if each.unfit)


def _unable(now: Snapshot, standbys: Standbys) -> dict[str, str]:
    """A node that only lacks some files is not ready, but it does take over."""
    lacks = find_file_lacks(now.status.readiness, standbys.service.resources[0])
    return {node: why for node, why in standbys.unfit.items() if why != lacks.get(node)}


def _settled(snapshot: Snapshot, ring: Ring, failing: Sequence[OperationResult]) -> Snapshot:
    course = Course(snapshot, Timings(), ring, failing=failing)
    course.settle(is_thorough=True)
    return course.snapshot


def _steady(
    snapshot: Snapshot,
    ring: Ring,
    *,
    length_of: Length,
    is_assumed: bool,
    failing: tuple[OperationResult, ...],
    standbys: tuple[Standbys, ...],
    devices: Mapping[str, DeviceFailures],
) -> Steady:
    work, _ = read_state(snapshot)
    serving = [rsc for rsc in work.primitives() if _is_service(rsc)]
    up = {str(node.name): node for node in work.nodes if node.is_online}
    return Steady(
        snapshot=snapshot,
        ring=ring,
        length_of=length_of,
        options=work.options,
        is_assumed=is_assumed,
        online=tuple(name for name in ring.votes if name in up),
        remotes=tuple(name for name, node in up.items() if node.is_remote and not node.is_guest),
        hosts=dict(_hosts(work)),
        attributes={node.name: node.attributes for node in work.nodes},
        services={rsc.agent_id: _service(rsc) for rsc in serving},
        copies=tuple(dict.fromkeys(copy for rsc in serving for copy in _copies(rsc))),
        sole=frozenset(name for rsc in serving for name in _sole(rsc)),
        monitors=dict(_monitors(work)),
        failing=failing,
        standbys=standbys,
        device_failures=devices,
        stateless=frozenset(_service(rsc) for rsc in serving if rsc.stateless_address),
        successions=find_successions(snapshot),
    )


def _all_up(snapshot: Snapshot, ring: Ring) -> Snapshot:
    configuration = snapshot.configuration
    known = {node.name for node in configuration.nodes}
    more = (ConfiguredNode(id=n, name=NodeName(n)) for n in ring.votes if n not in known)
    configuration = replace(configuration, nodes=(*configuration.nodes, *more))
    status = ClusterStatus(
        now_ms=snapshot.status.now_ms, is_quorate=True, coordinator=next(iter(ring.votes))
    )
    fresh = Snapshot(configuration=configuration, status=status)
    events = Events(
        nodes_up=tuple(ring.votes),
        granted=tuple(
            each.ticket for each in configuration.constraints if isinstance(each, TicketConstraint)
        ),
        watchdog=watchdog_ms(read_state(fresh)[0].options) > 0 and not ring.is_two_node,
    )
    return apply_events(fresh, events)[0]


def _with_agents_attributes(snapshot: Snapshot) -> Snapshot:
    """Add what agents would set on the nodes, where the status does not say."""
    work, _ = read_state(snapshot)
    wanted: dict[str, str] = {}
    said = {name for node in work.nodes for name in node.attributes}
    for rsc in work.primitives():
        if rsc.is_promotable:
            wanted[f"master-{rsc.agent_id}"] = PROMOTION_SCORE
        if rsc.agent is not None:
            given = resource_parameters(work, rsc, None)
            own = attribute_of_agent(rsc.agent.agent_type, rsc.agent_id, given)
            wanted |= {name: value for name, value in own.items() if name not in said}
    nodes = {node.name: node for node in snapshot.status.nodes}
    for node in work.nodes:
        more = [(name, value) for name, value in wanted.items() if name not in node.attributes]
        if more:
            state = nodes.get(node.name, NodeStatus(name=node.name))
            nodes[node.name] = replace(state, attributes=tuple(sorted((*state.attributes, *more))))
    status = replace(snapshot.status, nodes=tuple(nodes[name] for name in sorted(nodes)))
    return replace(snapshot, status=status)


def _is_service(rsc: Resource) -> bool:
    is_address = any(replica.address is rsc for replica in rsc.top.replicas)
    return not (rsc.is_fence_device or rsc.is_remote_connection or rsc.is_removed or is_address)


def _service(rsc: Resource) -> str:
    """Return one name for all that can stand in for each other: instances, containers."""
    if rsc.bundle is None:
        return rsc.agent_id
    return rsc.bundle.id if rsc.is_bundle_container else base_name(rsc.agent_id)


def _copies(rsc: Resource) -> Iterator[Copy]:
    for node in rsc.running_on:
        if node.is_online:
            yield Copy(rsc.agent_id, node.name)
            if rsc.role_on.get(node.name) is Role.PROMOTED:
                yield Copy(rsc.agent_id, node.name, is_promoted=True)


def _sole(rsc: Resource) -> Iterator[str]:
    if rsc.bundle is None and (rsc.clone is None or rsc.is_unique):
        yield _service(rsc)
    if rsc.clone is not None and rsc.clone.promoted_max == 1:
        yield service_name(_service(rsc), is_promoted=True)


def _hosts(work: Work) -> Iterator[tuple[str, str]]:
    for node in work.nodes:
        container = node.remote_resource.container if node.remote_resource else None
        if container is not None and container.running_on:
            yield node.name, container.running_on[0].name


def _monitors(work: Work) -> Iterator[tuple[Copy, HistoryEntry]]:
    for rsc in work.primitives():
        for node in rsc.running_on:
            found = [
                each
                for each in rsc.history.get(node.name, ())
                if each.interval_ms and find_operation(rsc, each.task, each.interval_ms)
            ]
            if found:
                yield Copy(rsc.agent_id, node.name), min(found, key=lambda each: each.interval_ms)
