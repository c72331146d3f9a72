"""Keep the marks by which services avoid this node (`model.service.service_failover`)."""

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache
from ipaddress import ip_address

from paceline.adapters.clients.resolver import resolve_all
from paceline.adapters.interfaces import InterfaceMemory, InterfaceWatch
from paceline.cib.parse.attributes import score_or
from paceline.model.errors import UnreachableError
from paceline.model.identifiers import base_name
from paceline.model.resource_tree import virtual_ips
from paceline.model.service.check_settings import parse_target
from paceline.model.service.decision import AVOID_PREFIX
from paceline.model.serving import Service, serving_in
from paceline.model.snapshot import Snapshot
from paceline.model.status import NodeKind, OperationOutcome
from paceline.ports.daemon import Daemon
from paceline.services.checks.configured import Checked
from paceline.services.checks.results import results_of, verdict_of
from paceline.services.databases import Database, find_database, outlasts_restart
from paceline.services.failover.handover import Failures
from paceline.services.failover.marks import FAILED_MARKS, NETWORK_MARKS, marks_of
from paceline.services.failover.per_node import Evidence, Memory, decide, find_dead_addresses
from paceline.services.readiness import find_avoided

PUBLISH_MS_MAX = 5_000

Holders = Sequence[set[str]]
"""For each primitive of a resource, the nodes on which it serves."""


def evidence_of(snapshot: Snapshot, checked: Checked, holders: Holders) -> Evidence:
    """Return what the local node knows about a service."""
    status, check = snapshot.status, checked.check
    local, results = status.local_node, results_of(status, check)
    members = [each for each in status.nodes if each.kind is NodeKind.MEMBER and each.has_joined]
    is_failing = any(each.problem for each in results)
    history = (row for each in members if each.name == local for row in each.history)
    pending = (each for each in history if each.outcome is OperationOutcome.PENDING)
    stopping = {base_name(each.resource) for each in pending if each.task in ("stop", "demote")}
    evidence = Evidence(
        node=local,
        marks=marks_of(members, check.resource),
        holder=min(set[str]().union(*holders), default=""),
        is_up=all(holders),
        is_managed=not is_failing or _is_managed(snapshot, check.resource),
        host=parse_target(check.url).host,
        addresses=checked.addresses,
        routes={
            each.node: each.has_default_route
            for each in status.readiness
            if each.resource == check.resource
        },
        is_ready=local not in find_avoided(status.readiness, check.resource),
        is_cut_off=any(each.is_cut_off for each in results if each.node == local),
        verdict=verdict_of(results),
        is_stopping=not stopping.isdisjoint(checked.parts),
    )
    database = checked.is_promotable and find_database(
        snapshot.configuration, status, check.resource
    )
    if not database:
        return evidence
    return replace(
        evidence,
        addresses=(database.address,),
        is_up=evidence.is_up and _has_address(snapshot, database),
        failures=_read_failures(snapshot, database),
        handover=database.handover(
            cut_off=[node for node, mark in evidence.marks.items() if mark in NETWORK_MARKS],
            reaching=[each.node for each in results if each.reaches_node],
        ),
    )


def _read_failures(snapshot: Snapshot, database: Database) -> Failures:
    local, prefix = snapshot.status.local_node, f"fail-count-{database.name}#monitor_"
    own = [each for each in snapshot.status.nodes if each.name == local]
    pairs = (pair for each in own for pair in each.attributes)
    count = sum(score_or(value, 0) for name, value in pairs if name.startswith(prefix))
    if not count or not _is_managed(snapshot, database.top):
        return Failures()
    rows = (row for each in own for row in each.history if base_name(row.resource) == database.name)
    return Failures(
        count=count,
        is_hang=any(outlasts_restart(row.exit_reason) for row in rows),
        is_last_primary=database.election is not None and database.election.node == local,
    )


def _has_address(snapshot: Snapshot, database: Database) -> bool:
    """A database's virtual IP is no part of its clone, and can be stopped by itself."""
    serving, addresses = serving_in(snapshot.status), virtual_ips(snapshot.configuration.resources)
    own = (name for name, address in addresses.items() if address == database.address)
    return all(database.primary in serving.get(Service(name), ()) for name in own)


def _is_managed(snapshot: Snapshot, resource: str) -> bool:
    # This loads the scheduler, which is needed only in an outage.
    from paceline.display.status.view import find_resources, primitives, view_of

    view = view_of(snapshot, updated_ms=snapshot.status.now_ms)
    return all(each.is_managed for each in primitives(find_resources(view.resources, resource)))


class Marks:
    """Decides about this node, and sets its attributes."""

    def __init__(self, daemon: Daemon, abort_connections: Callable[[str], None]) -> None:
        """`abort_connections` ends the TCP connections of a local address."""
        self._daemon, self._abort_connections = daemon, abort_connections
        self._aborted: set[str] = set()
        self._watch, self._interfaces = InterfaceWatch(), InterfaceMemory()
        self._evidence: Mapping[str, Evidence] = {}
        self._memories: dict[str, Memory] = {}
        self._published: dict[str, str] = {}

    @property
    def is_busy(self) -> bool:
        """Say whether there is a carrier to watch, or a mark to remove."""
        return bool(self._evidence or self._published)

    def follow(self, evidence: Mapping[str, Evidence], attributes: Mapping[str, str]) -> None:
        """Take the evidence by resource, and the attributes that this node has."""
        self._evidence = {name: _with_own_address(each) for name, each in evidence.items()}
        self._published = {
            name.removeprefix(AVOID_PREFIX): value
            for name, value in attributes.items()
            if name.startswith(AVOID_PREFIX)
        }
        self._memories = {name: self._memories.get(name) or self._recall(name) for name in evidence}

    def _recall(self, resource: str) -> Memory:
        """Go on with the mark of an earlier process."""
        mark = self._published.get(resource, "")
        is_kept = mark in FAILED_MARKS
        return Memory(mark=mark, marked_ms=_now_ms()) if is_kept else Memory()

    def update(self) -> None:
        """Decide, publish what has changed, and abort the connections that delay a move."""
        wanted, dead = dict.fromkeys(self._published, ""), set[str]()
        # The daemon's report has the interfaces too, but up to four seconds later.
        with suppress(OSError):
            if self._evidence and (interfaces := self._watch.read_if_changed()) is not None:
                self._interfaces.update(interfaces)
        for name, known in self._evidence.items():
            evidence = replace(known, dead_interfaces=self._interfaces.dead())
            self._memories[name], wanted[name] = decide(self._memories[name], evidence, _now_ms())
            dead |= find_dead_addresses(self._memories[name], evidence, _now_ms())
        for name, mark in wanted.items():
            if mark != self._published.get(name, "") and self._publish(name, mark):
                self._published = {n: m for n, m in (self._published | {name: mark}).items() if m}
        for address in sorted(dead - self._aborted):
            self._abort_connections(address)
        self._aborted = dead

    def _publish(self, resource: str, mark: str) -> bool:
        values = {AVOID_PREFIX + resource: str(mark) or None}
        try:
            return self._daemon.set_attributes(values, timeout_ms=PUBLISH_MS_MAX).is_ok
        except UnreachableError:
            return False


def _with_own_address(evidence: Evidence) -> Evidence:
    """Resolve the name of a primary's node ahead of time: without a carrier, DNS may not work."""
    handover = evidence.handover
    if handover is None or not handover.primary_host or evidence.holder != evidence.node:
        return evidence
    return replace(
        evidence, handover=replace(handover, primary_host=_address_of(handover.primary_host))
    )


@cache
def _address_of(host: str) -> str:
    return next((each for each in resolve_all(host) if not ip_address(each).is_loopback), host)


def _now_ms() -> int:
    return time.monotonic_ns() // 1_000_000
