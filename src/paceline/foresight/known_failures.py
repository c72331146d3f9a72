"""The operations that failed and have not succeeded since. They may well fail again."""

from paceline.foresight.events import OperationResult
from paceline.model.serving import Service, services_by
from paceline.model.status import ClusterStatus, HistoryEntry, NodeStatus

RC_ERROR = 1
_TASKS = ("start", "promote", "stop")


def known_failures(status: ClusterStatus) -> tuple[OperationResult, ...]:
    """Return the failed starts, promotions and stops that still have a fail count."""
    return tuple(each for node in status.nodes for each in _of(node))


def _of(node: NodeStatus) -> list[OperationResult]:
    found = []
    for name, _ in node.attributes:
        resource, _, operation = name.removeprefix("fail-count-").partition("#")
        task = operation.removesuffix("_0")
        if not name.startswith("fail-count-") or task not in _TASKS:
            continue
        rows = [row for row in node.history if row.resource == resource]
        if not _has_succeeded(resource, task, rows):
            rc = next((row.rc for row in rows if row.task == task and row.rc > 0), RC_ERROR)
            found.append(
                OperationResult(resource=resource, task=task, interval_ms=0, node=node.name, rc=rc)
            )
    return found


def _has_succeeded(resource: str, task: str, rows: list[HistoryEntry]) -> bool:
    last = max(rows, key=lambda row: row.call_id, default=None)
    if task == "stop":
        return last is None or last.task != "stop" or last.rc == 0
    if last is not None and last.agent_class == "stonith":
        return last.task != "stop" and last.rc == 0
    return Service(resource, is_promotion=task == "promote") in (services_by(rows) or ())
