"""Whether a resource serves on a node, by its results there: what an outage is measured by.

It serves from the end of its start until its stop begins, a monitor finds it broken, or its node is
lost. That is less than the scheduler's "active", which has to count what may still run.
"""

from collections.abc import Iterable
from typing import NamedTuple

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


class Service(NamedTuple):
    """What clients need somewhere: a resource, any instance of a clone, or a promoted one."""

    resource: str
    is_promotion: bool = False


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
