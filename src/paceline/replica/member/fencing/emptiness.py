"""Decide whether a node without quorum needs no reset (docs/internals/adr/0014).

The others count it as off after their wait, so it must run nothing that they would start again.
Fence devices do not count, nor do the stateless services of a pair, which a probe protects.
"""

from collections.abc import Sequence
from itertools import chain

from paceline.model.activation import Activation
from paceline.model.identifiers import NodeName
from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.replica.log.history_rows import MONITORS
from paceline.replica.log.log import Log
from paceline.replica.log.views import View
from paceline.replica.member.execution import Execution
from paceline.replica.member.results import RC_NOT_RUNNING, RC_OK
from paceline.replica.member.settings import SettingsReader


class Emptiness:
    """The proof that nothing which needs fencing runs on this node, or can start there."""

    def __init__(
        self, node: NodeName, log: Log, settings: SettingsReader, execution: Execution
    ) -> None:
        """Keep the parts that know it."""
        self._node, self._log, self._settings = node, log, settings
        self._execution = execution

    def is_proved(self) -> bool:
        """Say whether it holds now.

        Between two views it does not: the next one may have quorum, and be delivered late.
        """
        view = self._log.view
        is_barred = bool(self._log.awaited) if view is None else not view.is_quorate
        if not is_barred or self._settings.read().no_quorum_policy == "ignore":
            return False
        own = self._execution
        if any(map(self._counts, own.under_way())) or any(map(self._counts, own.activations.all())):
            return False
        if view is not None and not self._is_plan_carried_out(view):
            return False
        rows = self._log.state.history_of(self._node).values()
        return runs_nothing([x for x in rows if not own.lone.needs_no_quorum(x.resource)])

    def _is_plan_carried_out(self, view: View) -> bool:
        """Say whether the view has a plan, and its probes and stops have ended."""
        run = self._log.plans.run
        if run is None or run.view != view.id:
            return False
        actions = chain((x.action for x in self._log.state.flights.values()), run.unfinished())
        return not any(x.kind is ActionKind.RESOURCE and self._counts(x) for x in actions)

    def _counts(self, subject: PlannedAction | Activation) -> bool:
        is_device = subject.agent is not None and subject.agent.agent_class == "stonith"
        return not is_device and not self._execution.lone.needs_no_quorum(subject.resource)


def runs_nothing(rows: Sequence[HistoryEntry]) -> bool:
    """Say whether a node's history ends with "stopped" for every resource; fence devices aside."""
    last = {row.resource: row.call_id for row in rows if row.entry_id.endswith("_last_0")}
    for row in rows:
        if row.agent_class == "stonith":
            continue
        if row.interval_ms == 0 and row.call_id < last.get(row.resource, 0):
            continue  # A failure or a migration, and something was done since.
        is_done = row.outcome is OperationOutcome.DONE and row.interval_ms == 0
        is_stop = row.task == "stop" and row.rc == RC_OK
        is_probe = row.task in MONITORS and row.rc == RC_NOT_RUNNING
        if not is_done or not (is_stop or is_probe):
            return False
    return True
