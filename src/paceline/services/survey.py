"""Read from the cluster's state which services are watched, and how each of them stands."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from ipaddress import ip_address

from paceline.cib.parse.attributes import score_or
from paceline.model.configuration import Configuration
from paceline.model.failures import Failures as CountedFailures
from paceline.model.identifiers import base_name
from paceline.model.resource_tree import primitives_in, virtual_ips, with_inner
from paceline.model.service.check_result import CheckResult, runs_checks
from paceline.model.service.check_settings import ServiceCheck
from paceline.model.service.decision import AVOID_PREFIX, Decision, find_decision
from paceline.model.service.observation import OBSERVATION_PREFIX
from paceline.model.service.preference import Preference
from paceline.model.service.server_answer import find_call_id
from paceline.model.serving import CHANGING_TASKS, serving_in
from paceline.model.snapshot import Snapshot
from paceline.model.status import NodeKind, NodeStatus, OperationOutcome
from paceline.services.checks.configured import read_checked
from paceline.services.checks.results import results_of, verdict_of
from paceline.services.databases import Database, database_in, outlasts_restart, read_databases
from paceline.services.failover.handover import Failures
from paceline.services.failover.rule import find_failover_rules
from paceline.services.maintenance import find_resuming
from paceline.services.needs import Need, read_needs
from paceline.services.preference import read_preferences
from paceline.services.readiness import find_avoided, find_file_lacks, find_obstacles
from paceline.services.records import is_timer, read_services

FOLLOWS_MS_MAX = 60_000
"""A service may fail this much later than one that it needs, because of caches and timeouts."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Watched:
    """A resource that has checks to run, or addresses that are to follow their network."""

    resource: str
    parts: tuple[str, ...]
    checks: tuple[ServiceCheck, ...]
    addresses: tuple[str, ...]
    """Its virtual IPs. Without any, the addresses that its checks ask."""
    has_own_addresses: bool
    is_promotable: bool
    is_warm: bool
    may_move: bool
    needs: tuple[Need, ...] = ()
    timers: tuple[str, ...] = ()
    """The `parts` that run timers."""
    server: str = ""
    """The primitive of a warm server."""
    preference: Preference | None = None
    nodes: tuple[str, ...] = ()
    """The nodes that may run it; none stands for all."""

    @property
    def requests(self) -> list[ServiceCheck]:
        """The checks that ask through the network."""
        return [each for each in self.checks if not each.command]

    @property
    def command(self) -> ServiceCheck | None:
        """The check that runs the administrator's command."""
        return next((each for each in self.checks if each.command), None)

    @property
    def failover_after_ms(self) -> int:
        """The administrator's least wait before a failing check moves the service."""
        return max((each.failover_after_ms for each in self.checks), default=0)


def read_watched(configuration: Configuration) -> list[Watched]:
    """Return the resources with a check that runs, the failover rule or a preferred node."""
    checked = {each.check.resource: each for each in read_checked(configuration)}
    rules = find_failover_rules(configuration)
    preferences = read_preferences(configuration)
    by_name = read_services(configuration)
    services = {each.resources[0]: each for each in by_name.values()}
    resources = {str(each.id): each for each in with_inner(configuration.resources)}
    found = []
    for name in sorted(resources.keys() & {*checked, *rules, *preferences}):
        service, checks = services.get(name), checked[name].checks if name in checked else ()
        members = service.resources if service else (name,)
        own = _keep_addresses(*virtual_ips(resources[each] for each in members).values())
        parts = primitives_in((resources[name],))
        is_warm = service is not None and service.is_warm and len(members) > 1
        servers = primitives_in((resources[members[-1]],)) if is_warm else []
        watched = Watched(
            resource=name,
            parts=tuple(each.id for each in parts),
            checks=checks,
            addresses=own or _keep_addresses(*(each.target.host for each in checks)),
            has_own_addresses=bool(own),
            is_promotable=(
                checked[name].is_promotable if checks else bool(database_in(configuration, name))
            ),
            is_warm=bool(service and service.moves_only_addresses),
            may_move=name in rules,
            needs=read_needs(configuration, by_name, service.name) if service else (),
            timers=tuple(each.id for each in parts if is_timer(each)),
            server=servers[-1].id if servers else "",
            nodes=service.nodes if service else (),
            preference=preferences.get(name),
        )
        found.append(watched)
    return found


def _keep_addresses(*hosts: str) -> tuple[str, ...]:
    found = []
    for host in hosts:
        with suppress(ValueError):  # A host name says nothing about the network.
            found.append(str(ip_address(host)))
    return tuple(dict.fromkeys(found))


@dataclass(frozen=True, slots=True, kw_only=True)
class Standing:
    """What the cluster's state says about one service."""

    marks: Mapping[str, str]
    """Of every member that has joined; "" for none."""
    published: Mapping[str, str]
    """The observation of every member whose API service is up; "" for none."""
    holders: frozenset[str]
    """The nodes on which any part serves. For a database, that is the primary."""
    is_up: bool
    """All parts serve, according to their agents."""
    is_changing: bool
    stopping: frozenset[str]
    not_ready: Mapping[str, frozenset[str]]
    """The codes of the obstacles of each node that is not ready, except for those in `lacking`."""
    lacking: frozenset[str]
    """The standbys that only lack some files. They are avoided, but that delays no failover."""
    routes: Mapping[str, bool | None]
    """Whether each examined node has a default route. The check passes without one."""
    results: tuple[CheckResult, ...]
    decision: Decision | None
    database: Database | None = None
    failures: Mapping[str, Failures] = field(default_factory=dict)
    down_needs: tuple[str, ...] = ()
    """The services that it needs and that are down."""
    running: frozenset[str] = frozenset()
    """The nodes on which its software runs, and so its check command."""

    @property
    def holder(self) -> str:
        """The active node; "" if there is none."""
        return min(self.holders, default="")


class Survey:
    """One state of the cluster, indexed once for all services. It has the private attributes."""

    def __init__(self, snapshot: Snapshot) -> None:
        """Index the status."""
        self._snapshot, status = snapshot, snapshot.status
        self.node = status.local_node
        self._members = [x for x in status.nodes if x.kind is NodeKind.MEMBER and x.has_joined]
        self.attributes = {str(each.name): dict(each.attributes) for each in self._members}
        up = {each.name for each in self._members if runs_checks(each.attributes)}
        self._watching = [x.name for x in self._members if x.name == self.node or x.name in up]
        self.is_left_out = bool(up) and self.node not in up
        """The other nodes do not know yet that this one's API service is back."""
        self._serving: dict[tuple[str, bool], set[str]] = {}
        for service, nodes in serving_in(status).items():
            key = base_name(service.resource), service.is_promotion
            self._serving.setdefault(key, set()).update(nodes)
        self._pending: dict[str, list[tuple[str, str]]] = {}
        for node, row in ((each, one) for each in self._members for one in each.history):
            if row.outcome is OperationOutcome.PENDING and row.task in CHANGING_TASKS:
                self._pending.setdefault(base_name(row.resource), []).append((node.name, row.task))
        self._databases = {x.top: x for x in read_databases(snapshot.configuration, status)}

    def standing_of(self, watched: Watched) -> Standing:
        """Return how a service stands."""
        name, status = watched.resource, self._snapshot.status
        needed = (each for each in watched.parts if each not in watched.timers)
        places = [self._serving.get((each, watched.is_promotable), set()) for each in needed]
        pending = [each for part in watched.parts for each in self._pending.get(part, ())]
        examined = [each for each in status.readiness if each.resource == name]
        lacking = frozenset(find_file_lacks(examined, name))
        standing = Standing(
            marks={node: own.get(AVOID_PREFIX + name, "") for node, own in self.attributes.items()},
            published={
                node: self.attributes[node].get(OBSERVATION_PREFIX + name, "")
                for node in self._watching
            },
            holders=frozenset[str]().union(*places),
            is_up=all(places),
            running=self._find_running(watched, places),
            is_changing=bool(pending),
            stopping=frozenset(node for node, task in pending if task in ("stop", "demote")),
            not_ready={
                node: frozenset(each.code for each in find_obstacles(examined, name)[node])
                for node in find_avoided(examined, name) - lacking
            },
            lacking=lacking,
            routes={each.node: each.has_default_route for each in examined},
            results=tuple(results_of(status, watched.checks[0])) if watched.checks else (),
            decision=find_decision(status.decisions, name),
            down_needs=tuple(x.name for x in watched.needs if self.why_down(x, name)),
        )
        if (database := self._databases.get(name)) is None:
            return standing
        return replace(
            standing,
            is_up=standing.is_up and self._has_address(database),
            database=database,
            failures={each.name: _read_failures(each, database) for each in self._members},
        )

    def _find_running(self, watched: Watched, places: list[set[str]]) -> frozenset[str]:
        if watched.server:
            return frozenset(self._serving.get((watched.server, False), ()))
        nodes = frozenset(watched.nodes or self.attributes)
        return nodes if watched.is_warm else nodes.intersection(*places)

    def find_own_call(self, server: str) -> int | None:
        """Return the call that has started or found a server here; None unless it runs."""
        if self.node not in self._serving.get((server, False), ()):
            return None
        rows = (row for each in self._members if each.name == self.node for row in each.history)
        return find_call_id(rows, server)

    def has_own_failure(self, watched: Watched) -> bool:
        """Say whether the cluster counts a failure of any part on this node."""
        counted = CountedFailures(resources=watched.parts)
        return any(map(counted.include_attribute, self.attributes.get(self.node, ())))

    def why_down(self, need: Need, dependent: str) -> str:
        """Return a clause that says how a needed service is down; "" if it is up.

        Its check may be wrong. So that counts only while the check of the `dependent` resource
        does not show otherwise, by passing meanwhile.
        """
        if not all(self._serving.get(each) for each in need.parts):
            return "is not running"
        verdict, own = self._find_verdict(need.resource), self._find_verdict(dependent)
        if verdict is None and need.is_in_maintenance:
            return "is in maintenance"  # Nothing would notice that it is stopped.
        if verdict is None or not verdict.is_outage:
            return ""
        has_served = own and (not own.problem or own.since_ms - verdict.since_ms > FOLLOWS_MS_MAX)
        return "" if has_served else "does not answer"

    def _find_verdict(self, resource: str) -> CheckResult | None:
        return verdict_of([x for x in self._snapshot.status.checks if x.resource == resource])

    def _has_address(self, database: Database) -> bool:
        """A database's virtual IP is no part of its clone, and can be stopped by itself."""
        addresses = virtual_ips(self._snapshot.configuration.resources)
        own = (name for name, address in addresses.items() if address == database.address)
        return all(database.primary in self._serving.get((name, False), ()) for name in own)

    def is_managed(self, watched: Watched, node: str) -> bool:
        """Say whether the cluster may stop a service on a node. The first call is slow."""
        if watched.resource in find_resuming(self._snapshot.configuration):
            return False
        resources, nodes = self.unmanaged
        return node not in nodes and resources.isdisjoint(watched.parts)

    @cached_property
    def unmanaged(self) -> tuple[set[str], set[str]]:
        """The primitives that are not managed, and the nodes that are in maintenance."""
        # The scheduler takes memory, and is needed only in an outage.
        from paceline.scheduler.state.intentions import read_intentions

        work = read_intentions(self._snapshot)
        return (
            {base_name(each.id) for each in work.primitives() if not each.is_managed},
            {each.name for each in work.nodes if each.in_maintenance},
        )


def find_down_needs(snapshot: Snapshot, resource: str) -> dict[Need, str]:
    """Return what the service with this main resource needs and lacks, each with `why_down`."""
    services = read_services(snapshot.configuration)
    names = [each.name for each in services.values() if each.resources[0] == resource]
    if not names or not (needs := read_needs(snapshot.configuration, services, names[0])):
        return {}
    survey = Survey(snapshot)
    return {each: why for each in needs if (why := survey.why_down(each, resource))}


def _read_failures(node: NodeStatus, database: Database) -> Failures:
    prefix = f"fail-count-{database.name}#monitor_"
    rows = (row for row in node.history if base_name(row.resource) == database.name)
    return Failures(
        count=sum(score_or(value, 0) for name, value in node.attributes if name.startswith(prefix)),
        is_hang=any(outlasts_restart(row.exit_reason) for row in rows),
        is_last_primary=database.election is not None and database.election.node == node.name,
    )
