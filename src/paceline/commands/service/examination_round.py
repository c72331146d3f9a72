"""Examine several services at once, and publish the results.

Each node does this all day. So the cluster is read only before and after, and a node is asked once
for what its services have in common.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from msgspec import convert, structs

from paceline.commands.peers.hosts import Hosts
from paceline.commands.request.service_failures import publish_readiness, with_failure
from paceline.commands.request.snapshots import cluster_of
from paceline.commands.service.examining import examine, without_moves
from paceline.commands.service.recipe import Job, address_of
from paceline.commands.service.sync.watching import with_differences, with_fingerprints
from paceline.commands.service.unit_settings import show_command
from paceline.display.status.view import StatusView, view_of
from paceline.model.errors import InvalidRequestError, InvariantError
from paceline.model.resource_tree import primitives_in
from paceline.model.service.readiness import Connection, Readiness
from paceline.model.service.services import Service
from paceline.model.snapshot import Snapshot
from paceline.model.status import NodeStatus
from paceline.ports.cib_store import CibSnapshot, PushOutcome
from paceline.ports.host_calls import (
    ITEMS_MAX,
    Handshake,
    HostChanged,
    HostInspected,
    InspectHost,
    RunProgram,
)
from paceline.services.checks.configured import find_lacking_failover
from paceline.services.own_answers import OwnAnswers, read_own_answers
from paceline.services.readiness import find_result, with_seen


def examine_services(services: Sequence[tuple[Service, Job]]) -> list[Readiness]:
    """Examine the nodes of each job that are online, and publish what has changed."""
    if not services:
        return []
    _, first = services[0]
    ports, read = first.ports, first.ports.cib.read()
    before, view = _evaluate(read, ports.now_ms())
    by_main = {service.resources[0]: service for service, _ in services}
    hosts = _RememberedHosts(first, _units_of(before, [service for service, _ in services]))
    fixed = replace(ports, cib=FixedCib(read))
    answers = _read_record(first)
    online = {each.name for each in before.status.nodes if each.has_joined}
    results = [
        examine(replace(job, hosts=hosts, ports=fixed, own_answers=answers), service, node, view)
        for service, job in services
        for node in job.nodes
        if node in online
    ]
    earlier = before.status.readiness
    virtual_ips = {service.resources[0]: address_of(job) for service, job in services}
    targets = _merge([each for each in earlier if _may_still_hold(each, view)], results)
    results = _with_connections(first.hosts, results, targets, virtual_ips)
    known = _merge(earlier, results)
    results = [
        with_differences(ports, by_main[x.resource], x, known[x.resource], earlier) for x in results
    ]
    jobs = {service.resources[0]: job for service, job in services}
    results = [with_fingerprints(jobs[x.resource], x, known[x.resource]) for x in results]
    known = _merge(earlier, results)
    # A cleanup or a move may have run meanwhile.
    now, view_now, again = before, view, ports.cib.read()
    if _essence(again) != _essence(read):
        now, view_now = _evaluate(again, ports.now_ms())
    results = [with_seen(each, known[each.resource]) for each in results]
    results = [without_moves(each, by_main[each.resource], view, view_now) for each in results]
    results = [with_failure(each, now, view_now) for each in results]
    lacking = find_lacking_failover(now.configuration)
    results = [
        structs.replace(x, is_outdated=True) if x.resource in lacking else x for x in results
    ]
    _publish(first, results, earlier, now.status.readiness)
    return results


def _read_record(job: Job) -> OwnAnswers:
    """The record can be seconds old, and a user may have just changed the server."""
    if not job.request.has("routine"):
        return {}
    nodes = job.ports.daemon.state("status", with_private=True, with_history=False).nodes
    return read_own_answers(convert(nodes, list[NodeStatus]))


def _publish(
    job: Job, results: Sequence[Readiness], before: Sequence[Readiness], now: Sequence[Readiness]
) -> None:
    for each in results:
        old, new = (find_result(x, each.resource, each.node) for x in (before, now))
        # A slow periodic examination must not replace what the user has just been shown.
        is_overtaken = old != new and job.request.has("local")
        if each != new and not is_overtaken:
            publish_readiness(job.ports.daemon, each)


def _evaluate(read: CibSnapshot, now_ms: int) -> tuple[Snapshot, StatusView]:
    snapshot = cluster_of(read, now_ms)
    return snapshot, view_of(snapshot, updated_ms=now_ms)


def _essence(read: CibSnapshot) -> object:
    return read.document, read.status and (read.status.nodes, read.status.readiness)


def _units_of(snapshot: Snapshot, services: Sequence[Service]) -> tuple[str, ...]:
    names = {name for each in services for name in each.resources}
    parts = primitives_in(each for each in snapshot.configuration.resources if each.id in names)
    return tuple(x.agent.agent_type for x in parts if x.agent.agent_class == "systemd")[:ITEMS_MAX]


def _merge(old: Sequence[Readiness], new: Sequence[Readiness]) -> dict[str, list[Readiness]]:
    """Return each node's latest result, by resource."""
    latest = {(each.resource, each.node): each for each in (*old, *new)}
    found: dict[str, list[Readiness]] = {}
    for resource, node in sorted(latest):
        found.setdefault(resource, []).append(latest[resource, node])
    return found


def _may_still_hold(result: Readiness, view: StatusView) -> bool:
    """A node that is fenced, or has stopped its server since, would seem to have a firewall."""
    node = view.node(result.node)
    if node is None or node.is_unclean:
        return False
    return not (node.is_standby and any(is_listening for _, is_listening in result.ports))


def _with_connections(
    hosts: Hosts,
    results: Sequence[Readiness],
    known: Mapping[str, Sequence[Readiness]],
    virtual_ips: Mapping[str, str],
) -> list[Readiness]:
    """Have each examined node try the other nodes' ports, for all services at once."""
    made: dict[tuple[str, str], list[Connection]] = {}
    for node in dict.fromkeys(each.node for each in results):
        attempts = [
            (other, address, port)
            for own in results
            if own.node == node and own.address
            for other in known[own.resource]
            if other.node != node and other.address
            for address in (
                other.address,
                *([virtual_ips[own.resource]] if other.is_active else []),
            )
            for port, _ in other.ports
        ]
        answers = _try(hosts, node, tuple((address, port) for _, address, port in attempts))
        for (other, address, port), answer in zip(attempts, answers, strict=False):
            connection = Connection(
                node=other.node,
                port=port,
                is_answered=answer in (Handshake.ACCEPTED, Handshake.RESET),
                is_reset=answer is Handshake.RESET,
                is_virtual=address != other.address,
            )
            if answer is not Handshake.UNSENT:
                made.setdefault((other.resource, node), []).append(connection)
    return [
        structs.replace(x, connections=tuple(made.get((x.resource, x.node), ()))) for x in results
    ]


def _try(hosts: Hosts, node: str, places: tuple[tuple[str, int], ...]) -> Iterator[Handshake]:
    """A node that is lost meanwhile gives no answers."""
    with suppress(InvalidRequestError):
        for start in range(0, len(places), ITEMS_MAX):
            wanted = InspectHost(connections=places[start : start + ITEMS_MAX])
            yield from hosts.inspect((node,), wanted)[node].handshakes


@dataclass(frozen=True, slots=True)
class FixedCib:
    """The cluster as it was when an examination began."""

    snapshot: CibSnapshot
    is_live: bool = True

    def read(self) -> CibSnapshot:
        """Return the same snapshot each time."""
        return self.snapshot

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        """Raise InvariantError."""
        raise InvariantError("an examination changes nothing")


class _RememberedHosts(Hosts):
    """Asks each node once for its network and for all units, and runs no program twice."""

    def __init__(self, job: Job, units: tuple[str, ...]) -> None:
        super().__init__(job.request, job.ports, job.steps)
        self._units = units
        self._common: dict[str, HostInspected | InvalidRequestError] = {}
        self._outputs: dict[tuple[str, RunProgram], HostChanged] = {}

    def inspect(self, nodes: Sequence[str], wanted: InspectHost) -> dict[str, HostInspected]:
        return {node: self._inspect(node, wanted) for node in nodes}

    def query(self, node: str, program: RunProgram) -> HostChanged:
        # A check command that has failed gets a real second run.
        if program.is_user_command or (node, program) not in self._outputs:
            self._outputs[node, program] = super().query(node, program)
        return self._outputs[node, program]

    def _inspect(self, node: str, wanted: InspectHost) -> HostInspected:
        if node not in self._common:
            self._common[node] = self._read_common(node)
        if isinstance(common := self._common[node], InvalidRequestError):
            raise common
        others = tuple(each for each in wanted.units if each not in common.units)
        rest = structs.replace(wanted, units=others, with_network=False)
        found = common if rest == InspectHost() else super().inspect((node,), rest)[node]
        return structs.replace(
            found,
            units={each: found.units.get(each) or common.units[each] for each in wanted.units},
            addresses=common.addresses,
            interfaces=common.interfaces,
            listeners=common.listeners,
        )

    def _read_common(self, node: str) -> HostInspected | InvalidRequestError:
        try:
            common = super().inspect((node,), InspectHost(units=self._units, with_network=True))
            shown = self.query(node, show_command(*self._units)).out if self._units else ""
        except InvalidRequestError as error:
            return error
        if len(paragraphs := shown.split("\n\n")) == len(self._units):
            for unit, paragraph in zip(self._units, paragraphs, strict=True):
                self._outputs[node, show_command(unit)] = HostChanged(out=paragraph)
        return common[node]
