"""What resources did on a node, as the operations section of a status lists it."""

from collections.abc import Iterator

from msgspec import Struct

from paceline.display.status.view import StatusView, primitives
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.identifiers import NodeName, base_name
from paceline.model.state import FailCount, FailedOperation, ResourceState
from paceline.model.status import HistoryEntry

MIGRATION_THRESHOLD_DEFAULT = 1_000_000
RC_INVALID = 2
RC_NOT_INSTALLED = 5


class ResourceHistory(Struct, frozen=True, kw_only=True):
    """The operations of one resource on one node, in the order of their calls."""

    resource: str
    threshold: int
    count: FailCount | None
    operations: tuple[HistoryEntry, ...]


def node_histories(view: StatusView) -> Iterator[tuple[NodeName, tuple[ResourceHistory, ...]]]:
    """Yield what each node that is up has to tell."""
    for name, history in view.history:
        node = view.node(name)
        if node is not None and node.is_online:
            found = tuple(_histories(view, name, history))
            if found:
                yield name, found


def _histories(
    view: StatusView, node: NodeName, history: tuple[HistoryEntry, ...]
) -> Iterator[ResourceHistory]:
    known: dict[str, ResourceState] = {}
    for each in primitives(view.cluster.resources):
        id = each.id if each.is_unique else base_name(each.id)
        if id not in known or not each.is_removed:
            known[id] = each
    groups: dict[str, list[HistoryEntry]] = {}
    for entry in history:
        groups.setdefault(entry.resource, []).append(entry)
    counts = {each.resource: each for each in view.fail_counts if each.node == node}
    for name, entries in groups.items():
        shown = _shown_operations(entries)
        if not shown:
            continue
        resource = name if name in known else base_name(name)
        state = known.get(resource)
        threshold = state.migration_threshold if state is not None else 0
        yield ResourceHistory(
            resource=resource if state is not None else name,
            threshold=threshold or MIGRATION_THRESHOLD_DEFAULT,
            count=next((each for id, each in counts.items() if id == resource), None),
            operations=shown,
        )


def _shown_operations(entries: list[HistoryEntry]) -> tuple[HistoryEntry, ...]:
    """Return what a history shows, in the order of the calls: no notifications, no plain probes."""
    # What is under way has no number yet: it comes last.
    ordered = sorted(entries, key=lambda each: (each.call_id < 0, each.call_id))
    found = [each for each in ordered if each.task != "notify"]
    return tuple(each for each in found if not (is_probe(each) and each.rc == NOT_RUNNING))


def is_probe(entry: HistoryEntry | FailedOperation) -> bool:
    """Say whether an operation is a monitor that does not recur."""
    return entry.task == "monitor" and not entry.interval_ms


def task_text(entry: HistoryEntry | FailedOperation) -> str:
    """Return the operation's name; a monitor that does not recur is a probe."""
    return "probe" if is_probe(entry) else entry.task
