"""Phase: nothing starts on top of an unmanaged resource that has never been seen running.

After a failed probe a resource counts as active, because it may be. A managed one is restarted
before its dependents start. An unmanaged one is not, so they wait for a probe that finds it. Those
that run already are left alone. The same holds if it ends with a guest that is being fenced. Only a
running cluster has the records that this needs.
"""

from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.scheduler.actions import UNCONFIRMED, pseudo, tie
from paceline.scheduler.work import Action, Node, Resource, Tie, Work

RUNNING = (0, 8, 190, 191)
"""The exit statuses of a probe that has found the resource: also promoted, and degraded."""


def hold_dependents_of_unconfirmed(work: Work) -> None:
    """Block new starts that depend on such a resource. Call this when the orders are applied."""
    doubtful = [
        start
        for rsc in (work.primitives() if work.is_live else ())
        if not rsc.is_managed
        for start in rsc.actions_of("start")
        if start.node is not None and _is_unconfirmed(rsc, start.node)
    ]
    counts: dict[Action, int] = {}
    for first in doubtful:  # It grows by the groups and clones that are not up without them.
        _hold_dependents(work, first)
        for whole in (each for each in first.parents if each.task == "running"):
            counts[whole] = counts.get(whole, 0) + 1
            if counts[whole] == (1 if whole.needs_all else len(whole.children)):
                doubtful.append(whole)


def _hold_dependents(work: Work, first: Action) -> None:
    gate = pseudo(work, UNCONFIRMED, runnable=False)
    for then, kind in first.before:
        is_other = then.resource is not first.resource and then.task in ("start", "promote")
        if is_other and kind & (Tie.BLOCKS | Tie.ASYMMETRIC):
            tie(gate, then, Tie.ORDER | Tie.ASYMMETRIC)


def _is_unconfirmed(rsc: Resource, node: Node) -> bool:
    if node.is_guest and node.is_unclean and rsc.running_on == [node]:
        return True
    rows = rsc.history.get(node.name, ())
    if not rows or not all(map(_is_failed_probe, rows)) or node.status is None:
        return False
    return all(record.resource != rsc.agent_id for record in node.status.activations)


def _is_failed_probe(row: HistoryEntry) -> bool:
    has_found = row.outcome is OperationOutcome.DONE and row.rc in RUNNING
    return row.task == "monitor" and not row.interval_ms and not has_found
