"""The rule for whether a resource is up: for the history, load balancers and the web UI.

A resource serves from the end of its start until its stop begins, a monitor finds it broken, or its
node is lost. That is less than the scheduler's "active", which has to count what may still run.

The rule is applied to two inputs. `why_not_serving` takes the scheduler's state, for the web UI and
load balancers. `services_by` takes the operations' results alone, because the history measures
downtime at every event and cannot run the scheduler each time. They differ in three cases:

                                            by the state    by the results
    live migration                          not serving     serving: it is no downtime
    failed monitor with on-fail=ignore      serving         not serving: the monitor found it broken
    promoted instance found unpromoted      not serving     serving, but not as promoted
"""

from collections.abc import Iterable
from typing import NamedTuple

from paceline.model.identifiers import NodeName
from paceline.model.state import ActiveOn, ResourceState
from paceline.model.status import (
    ClusterStatus,
    HistoryEntry,
    NodeKind,
    NodeStatus,
    OperationOutcome,
)

RUNNING_RCS, PROMOTED_RCS = (0, 190), (8, 191)
"""Exit statuses, each also as degraded. Source: the OCF resource agent standard."""
CHANGING_TASKS = ("start", "stop", "promote", "demote")
INTERRUPTING_TASKS = ("Starting", "Stopping", "Migrating")
"""The values of `ResourceState.pending_task` during which a resource does not serve."""


class Service(NamedTuple):
    """What clients need somewhere: a resource, any instance of a clone, or a promoted one."""

    resource: str
    is_promotion: bool = False


def why_not_serving(resource: ResourceState, on: ActiveOn) -> str:
    """Return "" if a primitive serves where it is active; else "unknown", "failed" or its task."""
    if not on.is_node_online:
        return "unknown"
    if resource.is_failed:
        return "failed"
    is_interrupted = resource.pending_task in INTERRUPTING_TASKS and not on.is_staying
    return resource.pending_task.lower() if is_interrupted else ""


def is_serving(resource: ResourceState, on: ActiveOn, *, as_promoted: bool) -> bool:
    """Say whether a primitive serves where it is active, in any role or `as_promoted`."""
    if why_not_serving(resource, on):
        return False
    if as_promoted:
        return on.role == "Promoted" and resource.pending_task not in ("Promoting", "Demoting")
    return on.role in ("Started", "Unpromoted", "Promoted")


def services_by(rows: Iterable[HistoryEntry]) -> tuple[Service, ...] | None:
    """Return what one resource offers on a node; None where its rows there do not tell.

    Fence devices offer nothing.
    """
    telling = [row for row in rows if not _is_pending(row) or row.task in CHANGING_TASKS]
    row = max(telling, key=_newness, default=None)
    if row is None:
        return None
    if row.agent_class == "stonith" or row.task == "stop":
        return ()
    running = Service(row.resource)
    if _is_pending(row):
        return () if row.task == "start" else (running,)
    if row.outcome is not OperationOutcome.DONE:
        return ()
    if row.rc in PROMOTED_RCS or (row.task == "promote" and row.rc in RUNNING_RCS):
        return (running, Service(row.resource, is_promotion=True))
    return (running,) if row.rc in RUNNING_RCS else ()


def _is_pending(row: HistoryEntry) -> bool:
    return row.outcome is OperationOutcome.PENDING


def _newness(row: HistoryEntry) -> tuple[bool, int, int, int]:
    """All runs of a recurring operation have one call."""
    return _is_pending(row), row.call_id, row.position, row.last_rc_change_ms


def can_serve(node: NodeStatus) -> bool:
    """Say whether what runs on a node counts."""
    return node.is_online if node.kind is NodeKind.MEMBER else not node.is_fenced


def has_left_cleanly(node: NodeStatus) -> bool:
    """Say whether a member was stopped. It has then left its unmanaged resources running."""
    is_gone = node.is_lost or node.is_fenced or node.is_unclean
    return node.kind is NodeKind.MEMBER and not (node.is_online or node.is_expected or is_gone)


def find_left_running(status: ClusterStatus) -> dict[str, set[NodeName]]:
    """Return the stopped members on which each resource may still be running."""
    found: dict[str, set[NodeName]] = {}
    for node in filter(has_left_cleanly, status.nodes):
        for each in node.activations:
            found.setdefault(each.resource, set()).add(node.name)
    return found


def serving_in(status: ClusterStatus) -> dict[Service, set[str]]:
    """Return the nodes on which each service is offered."""
    found: dict[Service, set[str]] = {}
    for node in filter(can_serve, status.nodes):
        rows: dict[str, list[HistoryEntry]] = {}
        for row in node.history:
            rows.setdefault(row.resource, []).append(row)
        for each in rows.values():
            for service in services_by(each) or ():
                found.setdefault(service, set()).add(node.name)
    return found
