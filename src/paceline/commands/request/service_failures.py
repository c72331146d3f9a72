"""Remember for a while that a service failed on a node.

A fail count expires soon, so that the node can be tried again. That proves nothing about the
cause, which an examination may be unable to see. So the node's readiness keeps the failure until
the service runs there, an obstacle has been repaired, the user cleans up, or some time has passed.
"""

from collections.abc import Collection

import msgspec
from msgspec.structs import replace

from paceline.display.status.view import StatusView, find_resources, primitives
from paceline.model.identifiers import base_name
from paceline.model.service.decision import AVOID_PREFIX
from paceline.model.service.readiness import READINESS_PREFIX, Readiness
from paceline.model.serving import is_serving
from paceline.model.snapshot import Snapshot
from paceline.model.state import ResourceState
from paceline.model.status import ClusterStatus
from paceline.model.values.scores import INFINITY
from paceline.ports.cib_store import CibStore
from paceline.ports.daemon import Daemon
from paceline.services.failover.marks import FAILED_MARKS, marks_of
from paceline.services.readiness import find_result

FAILED_MS_MAX = 300_000
"""A cold standby cannot prove its repair, so the doubt must end by itself."""


def with_failure(result: Readiness, now: Snapshot, view: StatusView) -> Readiness:
    """Return a node's new result with the failure that drove the service off it, if any."""
    node = result.node
    parts = _parts(view, result.resource)
    stopped = [
        each.id
        for each in parts
        if not any(x.node == node and is_serving(each, x, as_promoted=False) for x in each.active)
    ]
    failed = {
        str(each.resource): each.last_failure_ms
        for each in view.fail_counts
        if each.node == node and each.count >= (each.threshold or INFINITY)
    }
    if earlier := find_result(now.status.readiness, result.resource, node):
        is_repaired = earlier.obstacles and not result.obstacles and not result.unchecked
        if not is_repaired and abs(now.status.now_ms - earlier.failed_ms) < FAILED_MS_MAX:
            failed.setdefault(earlier.failed, earlier.failed_ms)
    part = next((each for each in stopped if each in failed), "")
    return replace(result, failed=part, failed_ms=failed.get(part, 0))


def publish_readiness(daemon: Daemon, result: Readiness) -> bool:
    """Store a result in its node's attribute; say whether the cluster has accepted that."""
    values = {READINESS_PREFIX + result.resource: msgspec.json.encode(result).decode()}
    return daemon.set_attributes(values, node=result.node, private=True).is_ok


def clear_service_failures(
    daemon: Daemon, cib: CibStore, view: StatusView, resources: Collection[str], node: str
) -> list[str]:
    """Forget where the services of these primitives, or all, have failed: on one node or on all.

    Return a warning for each failure that stays, as when the user lacks the right.
    """
    status, kept = cib.read().status, list[str]()
    if status is None:
        return kept
    for name, place in _failures(status):
        parts = {base_name(each.id) for each in primitives(find_resources(view.resources, name))}
        is_meant = not resources or not parts.isdisjoint(map(base_name, resources))
        if is_meant and node in ("", place) and not _clear(daemon, status, name, place):
            kept.append(f"the failure of service '{name}' on {place} was kept; try it as root")
    return kept


def _failures(status: ClusterStatus) -> list[tuple[str, str]]:
    """Return the main resource and the node of each failure."""
    marked = {
        (name.removeprefix(AVOID_PREFIX), str(node.name))
        for node in status.nodes
        for name, mark in node.attributes
        if name.startswith(AVOID_PREFIX) and mark in FAILED_MARKS
    }
    return sorted(marked | {(each.resource, each.node) for each in status.readiness if each.failed})


def _clear(daemon: Daemon, status: ClusterStatus, name: str, node: str) -> bool:
    is_marked = marks_of(status.nodes, name).get(node) in FAILED_MARKS
    if is_marked and not daemon.set_attributes({AVOID_PREFIX + name: None}, node=node).is_ok:
        return False
    result = find_result(status.readiness, name, node)
    if result is None or not result.failed:
        return True
    return publish_readiness(daemon, replace(result, failed="", failed_ms=0))


def _parts(view: StatusView, name: str) -> list[ResourceState]:
    """A clone has none: its instances are started again on a standby, which shows their state."""
    found = (each for each in find_resources(view.resources, name) if each.kind != "clone")
    return list(primitives(tuple(found)))
