"""Decide whether a node without quorum is *empty*, so that its watchdog need not reset it.

After their wait, the other nodes treat it as off and start its resources (ADR 14). That is safe
without a reset only if it runs none of them, and cannot start any. Fence devices do not count. Nor
do the stateless services of a pair, because a probe keeps their addresses apart.
"""

from collections.abc import Sequence
from itertools import chain

from paceline.model.activation import Activation
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.identifiers import NodeName
from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.status import HistoryEntry, OperationOutcome
from paceline.replica.log.history_rows import MONITORS
from paceline.replica.log.log import Log
from paceline.replica.log.views import View
from paceline.replica.member.operations.execution import Execution
from paceline.replica.member.operations.results import RC_OK
from paceline.replica.member.settings import SettingsReader


class Emptiness:
    """The test that nothing which needs fencing runs on this node, or can start here."""

    def __init__(
        self, node: NodeName, log: Log, settings: SettingsReader, execution: Execution
    ) -> None:
        """Store the components that know what runs. This class has no state of its own."""
        self._node, self._log, self._settings = node, log, settings
        self._execution = execution

    def is_proved(self) -> bool:
        """Return whether the node is empty now.

        It must be unable to start anything: its view has no quorum, or it has no view because it
        awaits an absent node. In any other gap between views the answer is no, because the next
        view may have quorum and merely be delivered late. In addition, no operation may be running,
        no activation record may exist, and the history must show every resource as stopped.
        """
        view = self._log.view
        is_barred = bool(self._log.awaited) if view is None else not view.is_quorate
        if not is_barred or self._settings.read().no_quorum_policy == "ignore":
            return False
        if self.has_activity() or (view is not None and not self._is_plan_carried_out(view)):
            return False
        rows, lone = self._log.state.history_of(self._node).values(), self._execution.lone
        return runs_nothing([x for x in rows if not lone.needs_no_quorum(x.resource)])

    def has_activity(self) -> bool:
        """Return whether a resource that needs quorum has an operation or an activation record."""
        own = self._execution
        running = any(map(self._counts, own.under_way()))
        return running or any(map(self._counts, own.activations.all()))

    def _is_plan_carried_out(self, view: View) -> bool:
        """Return whether this view has a plan whose probes and stops have all finished."""
        run = self._log.plans.run
        if run is None or run.view != view.id:
            return False
        actions = chain((x.action for x in self._log.state.flights.values()), run.unfinished())
        return not any(x.kind is ActionKind.RESOURCE and self._counts(x) for x in actions)

    def _counts(self, subject: PlannedAction | Activation) -> bool:
        is_device = subject.agent is not None and subject.agent.agent_class == "stonith"
        return not is_device and not self._execution.lone.needs_no_quorum(subject.resource)


def runs_nothing(rows: Sequence[HistoryEntry]) -> bool:
    """Return whether a node's history shows every resource but fence devices as stopped."""
    last = {row.resource: row.call_id for row in rows if row.entry_id.endswith("_last_0")}
    for row in rows:
        if row.agent_class == "stonith":
            continue
        if row.interval_ms == 0 and row.call_id < last.get(row.resource, 0):
            continue  # An old failure or migration, which a later operation has superseded.
        is_done = row.outcome is OperationOutcome.DONE and row.interval_ms == 0
        is_stop = row.task == "stop" and row.rc == RC_OK
        is_probe = row.task in MONITORS and row.rc == NOT_RUNNING
        if not is_done or not (is_stop or is_probe):
            return False
    return True
