"""Remember that a service failed on a node, until it runs there again or the user cleans up.

Fail counts and marks expire, so that the node can be tried again. That proves nothing about the
cause, which an examination may be unable to see. So the node's readiness keeps the failure.
"""

from collections.abc import Collection

import msgspec
from msgspec.structs import replace

from paceline.display.status.view import StatusView, find_resources, primitives, view_of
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


def with_failure(result: Readiness, now: Snapshot) -> Readiness:
    """Return a node's new result with the failure that drove the service off it, if any."""
    node, view = result.node, view_of(now, updated_ms=now.status.now_ms)
    parts = _parts(view, result.resource)
    stopped = [
        each.id
        for each in parts
        if not any(x.node == node and is_serving(each, x, as_promoted=False) for x in each.active)
    ]
    failed = {
        each.resource
        for each in view.fail_counts
        if each.node == node and each.count >= (each.threshold or INFINITY)
    }
    if marks_of(now.status.nodes, result.resource).get(node) in FAILED_MARKS:
        failed.update(stopped[-1:])  # A check does not tell which part has failed.
    earlier = find_result(now.status.readiness, result.resource, node) or result
    return replace(result, failed=next((x for x in stopped if x in {*failed, earlier.failed}), ""))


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
    return not (result and result.failed) or publish_readiness(daemon, replace(result, failed=""))


def _parts(view: StatusView, name: str) -> list[ResourceState]:
    """A clone has none: its instances are started again on a standby, which shows their state."""
    found = (each for each in find_resources(view.resources, name) if each.kind != "clone")
    return list(primitives(tuple(found)))
