"""The status of a node after `resource cleanup`."""

from msgspec.structs import replace

from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.failures import Failures
from paceline.model.status import HistoryEntry, NodeStatus, OperationOutcome

FAILURE = "_last_failure_0"


def without_failures(node: NodeStatus, meant: Failures) -> NodeStatus:
    """Return the node without the fail counts and failed operations that are meant."""
    attributes = tuple(each for each in node.attributes if not meant.include_attribute(each[0]))
    cleared = [
        each
        for each in node.history
        if each.entry_id.endswith(FAILURE)
        and meant.include(each.resource, each.task, each.interval_ms)
    ]
    latest = {x.resource: x for x in sorted(node.history, key=lambda x: (x.call_id, x.position))}
    # The new probe will find stopped what the last monitor did, even if that failure was ignored.
    probes = {x.resource: _as_probe(x) for x in cleared if _is_found_stopped(latest[x.resource])}
    kept = (x for x in node.history if x not in cleared and x.resource not in probes)
    return replace(node, attributes=attributes, history=(*kept, *probes.values()))


def _is_found_stopped(row: HistoryEntry) -> bool:
    return (row.task, row.outcome, row.rc) == ("monitor", OperationOutcome.DONE, NOT_RUNNING)


def _as_probe(row: HistoryEntry) -> HistoryEntry:
    """Return a row of the same resource in which a probe finds it stopped."""
    return replace(
        row, entry_id=f"{row.resource}_last_0", task="monitor", interval_ms=0,
        outcome=OperationOutcome.DONE, rc=NOT_RUNNING, target_rc=NOT_RUNNING,
    )  # fmt: skip
