"""Acknowledge a change only when no successor can still act on the plan before it.

Any change ends a successor's right as soon as it is delivered there. Of three nodes, two can
acknowledge one that the third has missed because its links failed at that moment. So the answer
waits until each successor has stored the change, or until its time to act is over (`successor`).
"""

from paceline.model.identifiers import NodeId
from paceline.replica.log.entries import Lineage
from paceline.replica.log.happenings import PlanBegan, ViewEstablished
from paceline.replica.log.log import Log


class Withdrawals:
    """The successors that this view has had."""

    def __init__(self, log: Log) -> None:
        """Begin without any."""
        self._log = log
        self.token_ms = 0
        self._named: set[NodeId] = set()
        self._waiting_since_ms: dict[Lineage, int] = {}

    def view_established(self, _: ViewEstablished) -> None:
        """The plans of earlier views name nobody any more."""
        self._named.clear()
        self._waiting_since_ms.clear()

    def plan_began(self, _: PlanBegan) -> None:
        """Add the plan's successors. One that lags may still follow an earlier plan."""
        run, nodes = self._log.plans.run, self._log.state.nodes
        rows = (nodes.get(each.successor) for each in (run.head.successions if run else ()))
        self._named.update(row.node_id for row in rows if row is not None)

    def wait_ms(self, lineage: Lineage, now_ms: int) -> int:
        """Return how much longer the acknowledgement of this change has to wait at most."""
        stored = {node for node, report in self._log.durable.items() if report.lineage >= lineage}
        if self._named <= stored | {self._log.node_id}:
            self._waiting_since_ms.pop(lineage, None)
            return 0
        rest_ms = self._waiting_since_ms.setdefault(lineage, now_ms) + self.token_ms - now_ms
        if rest_ms <= 0:
            del self._waiting_since_ms[lineage]
        return max(0, rest_ms)
