"""Run the end-to-end checks that fall to this node, and publish their results.

`model.service.service_checks` says which those are.

Without a check in the configuration this only looks at one file's date every two seconds. With one,
it sleeps until the cluster's state changes, and each check that runs here has a thread. A result is
published only when it changes. What the results mean for this node is left to `service_failover`.
"""

import logging
import threading
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from ipaddress import ip_address
from pathlib import Path

import msgspec

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.clients.service_probe import probe
from paceline.adapters.host.neighbors import Neighbors
from paceline.adapters.host.system import LocalSystem
from paceline.adapters.node_paths import CIB_NAME, node_paths
from paceline.api.service_failover import PUBLISH_MS_MAX, Holders, Marks, evidence_of
from paceline.cib.options.service_meta import CHECK
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib
from paceline.model.configuration import Configuration
from paceline.model.errors import UnreachableError
from paceline.model.identifiers import base_name
from paceline.model.service.check_result import RESULT_PREFIX, CheckResult, results_in, runs_checks
from paceline.model.service.check_settings import ServiceCheck, Target, parse_target
from paceline.model.serving import serving_in
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus, NodeKind
from paceline.ports.daemon import Daemon
from paceline.services.checks.configured import Checked, read_checked
from paceline.services.checks.results import Observer, choose_checkers, results_of, verdict_of
from paceline.services.databases import read_databases
from paceline.services.failover.marks import Mark, marks_of
from paceline.services.failover.per_node import find_unplugged

LOG = logging.getLogger("paceline.api")

IDLE_S = 2.0
PAUSE_S_MIN, PAUSE_FACTOR = 0.25, 10
"""After a look at the state, wait ten times as long as it took: a large cluster is slow to read."""
WATCH_MS, BUSY_MS = 30_000, 250
NETWORK_S = 2.0
"""How long a node relies on an answer from its network."""
LEARN_S = 60.0
"""How often a node notes the hosts that it can ask in an outage."""

Publish = Callable[[str, CheckResult | None], bool]


def start_service_checks(environment: Mapping[str, str]) -> None:
    """Keep checking, in threads that end with the process."""
    cib_file = node_paths(environment).state / CIB_NAME
    watch = CheckWatch(DaemonClient(environment), cib_file, LocalSystem(environment))
    threading.Thread(target=watch.run, name="checks", daemon=True).start()


class _Runner:
    """One check on this node."""

    def __init__(
        self, check: ServiceCheck, observer: Observer, publish: Publish, neighbors: Neighbors
    ) -> None:
        self.check, self._observer, self._publish = check, observer, publish
        self._neighbors = neighbors
        self._connected_until_s = 0.0
        self._wake, self._is_stopped = threading.Event(), False
        self._published: CheckResult | None = None
        self._holders: Holders = ()
        self._primary: Target | None = None
        self._is_local = self._is_unplugged = self._is_holder_unplugged = False
        self.thread = threading.Thread(target=self._run, name="check", daemon=True)

    def follow(
        self,
        published: CheckResult | None,
        holders: Holders,
        status: ClusterStatus,
        primary_host: str = "",
    ) -> None:
        """Take what the cluster has from this node; ask at once if the resource has moved.

        `primary_host` is the address of the node that has a database's primary.
        """
        self._published, target = published, parse_target(self.check.url)
        self._primary = replace(target, host=primary_host) if primary_host else None
        self._is_local = any(status.local_node in nodes for nodes in holders)
        unplugged = find_unplugged(status.nodes, target.host)
        self._is_holder_unplugged = any(unplugged & nodes for nodes in holders)
        mark = marks_of(status.nodes, self.check.resource).get(status.local_node)
        self._is_unplugged = mark == Mark.NO_CARRIER
        if self.thread.ident is None:
            self.thread.start()
        if holders != self._holders:
            self._holders = holders
            self._wake.set()

    def stop(self) -> None:
        self._is_stopped = True
        self._wake.set()

    def _run(self) -> None:
        check, observer = self.check, self._observer
        target = parse_target(check.url, check.host)
        problem, is_cut_off = "", False
        while not self._is_stopped:
            self._wake.clear()
            # This comes first: a repair between the two requests must not look like a way out.
            reaches_node = bool(problem) and not is_cut_off and self._reaches_primary()
            began_ms = _now_ms()
            problem = probe(target, check.timeout_ms, is_strict=check.is_strict)
            is_local, was_cut_off = self._is_local, is_cut_off
            if not problem:
                self._connected_until_s = 0.0
            is_cut_off = bool(problem) and self._is_cut_off(target.host)
            if problem and was_cut_off and not is_cut_off:
                continue  # The network may have come back only after this request had failed.
            result = observer.see(
                problem,
                is_local=is_local,
                is_cut_off=is_cut_off,
                began_ms=began_ms,
                now_ms=_now_ms(),
            )
            if result is not None and result.problem and reaches_node:
                result = msgspec.structs.replace(result, reaches_node=True)
            if result is not None and result != self._published and not self._is_stopped:
                self._published = result if self._publish(check.resource, result) else None
            self._wake.wait(observer.pause_ms(check.interval_ms, _now_ms()) / 1000)

    def _reaches_primary(self) -> bool:
        primary = self._primary if self.check.moves_service and not self._is_local else None
        return primary is not None and not probe(primary, self.check.timeout_ms)

    def _is_cut_off(self, host: str) -> bool:
        """Say whether this node may be the cause of a failure. It is not if the cause is known."""
        may_be_cause = not self._is_local and not self._is_holder_unplugged
        if may_be_cause and self._is_unplugged:
            return True
        if not may_be_cause or not all(self._holders):
            self._connected_until_s = 0.0
        elif time.monotonic() > self._connected_until_s:
            with suppress(ValueError):  # A host name says nothing about the network.
                if self._neighbors.is_cut_off_from(ip_address(host)):
                    return True
            self._connected_until_s = time.monotonic() + NETWORK_S
        return False


class CheckWatch:
    """Starts and stops this node's runners as the cluster changes."""

    def __init__(self, daemon: Daemon, cib_file: Path, system: LocalSystem) -> None:
        """`cib_file` is the daemon's copy of the configuration."""
        self._daemon, self._cib_file, self._neighbors = daemon, cib_file, system.neighbors
        self._marks = Marks(daemon, system.abort_connections)
        self._learning_due_s = 0.0
        self._configuration: Configuration | None = None
        self._file_mark: tuple[int, int] | None = None
        self._file_has_checks = False
        self._version, self._mark = "", ""
        self._checked: tuple[Checked, ...] = ()
        self._runners: dict[str, _Runner] = {}
        self._stopping: list[_Runner] = []
        self._is_clean = False
        """No runner and no result of this node is left, not even from an earlier process."""

    def run(self) -> None:
        """Watch for ever."""
        while True:
            try:
                time.sleep(self.step())
            except Exception:  # The border: a bug in one look must not end all checks.
                LOG.exception("running the end-to-end checks failed")
                time.sleep(WATCH_MS / 1000)

    def step(self) -> float:
        """Wait for a change and act on it. Return how many seconds to pause before the next."""
        if not self._has_checks() and (self._is_clean or self._file_mark is None):
            return IDLE_S
        try:
            timeout_ms = WATCH_MS if self._checked else int(IDLE_S * 1000)
            timeout_ms = BUSY_MS if self._marks.is_busy else timeout_ms
            mark = self._daemon.watch(self._mark, timeout_ms=timeout_ms)
            began = time.thread_time()
            if mark != self._mark or self._stopping:
                self._look()
                self._mark = mark
            self._marks.update()
            self._learn_neighbors()
        except UnreachableError:
            self._keep_only({})
            self._version = self._mark = ""
            self._is_clean = not self._file_has_checks
            return IDLE_S
        return max(PAUSE_S_MIN, PAUSE_FACTOR * (time.thread_time() - began))

    def _learn_neighbors(self) -> None:
        if self._checked and time.monotonic() >= self._learning_due_s:
            self._learning_due_s = time.monotonic() + LEARN_S
            for check in (each.check for each in self._checked if each.check.moves_service):
                with suppress(ValueError):  # A host name says nothing about the network.
                    self._neighbors.learn(ip_address(parse_target(check.url).host))

    def _has_checks(self) -> bool:
        try:
            status = self._cib_file.stat()
            if (mark := (status.st_ino, status.st_mtime_ns)) != self._file_mark:
                self._file_has_checks = CHECK.encode() in self._cib_file.read_bytes()
                self._file_mark = mark
        except OSError:
            self._file_mark, self._file_has_checks = None, False
            self._keep_only({})
        return self._file_has_checks

    def _look(self) -> None:
        answer = self._daemon.state("status", with_private=True)
        if not answer.status:
            raise UnreachableError("the daemon has no status yet")
        if answer.version != self._version:
            stored = self._daemon.state("configuration")
            document, self._version = stored.configuration, stored.version
            has_checks = CHECK.encode() in document
            self._configuration = read_configuration(parse_cib(document)) if has_checks else None
            self._checked = read_checked(self._configuration) if self._configuration else ()
        status = msgspec.convert(answer.status, ClusterStatus)
        attributes = next((n.attributes for n in status.nodes if n.name == status.local_node), ())
        own = {each.resource: each for each in results_in(attributes)}
        holders = _find_holders(status, self._checked)
        self._assign(status, own, holders)
        evidence = {}
        if self._configuration is not None:
            snapshot = Snapshot(configuration=self._configuration, status=status)
            moving = ((x, x.check.resource) for x in self._checked if x.check.moves_service)
            evidence = {name: evidence_of(snapshot, each, holders[name]) for each, name in moving}
        self._marks.follow(evidence, dict(attributes))
        self._stopping = [each for each in self._stopping if each.thread.is_alive()]
        for resource in own.keys() - self._runners.keys():
            self._publish(resource, None)
        self._is_clean = not (own or self._runners or self._stopping or self._marks.is_busy)

    def _assign(
        self, status: ClusterStatus, own: Mapping[str, CheckResult], found: Mapping[str, Holders]
    ) -> None:
        local = status.local_node
        nodes = [
            node.name
            for node in status.nodes
            if node.kind is NodeKind.MEMBER
            and node.is_online
            and not node.is_silent
            and (node.name == local or runs_checks(node.attributes))
        ]
        mine = {}
        for each in self._checked:
            check, holders = each.check, found[each.check.resource]
            seen = results_of(status, check)
            if local in choose_checkers(nodes, set().union(*holders), seen, is_up=all(holders)):
                mine[check.resource] = check, holders, verdict_of(seen)
        self._keep_only({resource: check for resource, (check, _, _) in mine.items()})
        databases = read_databases(self._configuration, status) if self._configuration else ()
        hosts = {each.top: each.hosts.get(each.primary, "") for each in databases}
        for resource, (check, holders, verdict) in mine.items():
            if resource not in self._runners:
                observer = Observer(node=local, check=check, before=verdict)
                self._runners[resource] = _Runner(check, observer, self._publish, self._neighbors)
            self._runners[resource].follow(
                own.get(resource), holders, status, hosts.get(resource, "")
            )

    def _keep_only(self, wanted: Mapping[str, ServiceCheck]) -> None:
        for resource, runner in tuple(self._runners.items()):
            if wanted.get(resource) != runner.check:
                runner.stop()
                self._stopping.append(self._runners.pop(resource))

    def _publish(self, resource: str, result: CheckResult | None) -> bool:
        values = {
            RESULT_PREFIX + resource: msgspec.json.encode(result).decode() if result else None
        }
        try:
            return self._daemon.set_attributes(
                values, private=True, timeout_ms=PUBLISH_MS_MAX
            ).is_ok
        except UnreachableError:
            return False


def _find_holders(status: ClusterStatus, checked: tuple[Checked, ...]) -> dict[str, Holders]:
    serving: dict[tuple[str, bool], set[str]] = {}
    for service, where in serving_in(status).items() if checked else ():
        serving.setdefault((base_name(service.resource), service.is_promotion), set()).update(where)
    return {
        each.check.resource: [serving.get((part, each.is_promotable), set()) for part in each.parts]
        for each in checked
    }


def _now_ms() -> int:
    return time.time_ns() // 1_000_000
