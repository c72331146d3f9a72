"""Delay the acknowledgement of a change until no successor can act on an earlier plan.

A change of the configuration, such as disabling the address, ends a successor's right to take over
as soon as it is delivered there. But two of three nodes can acknowledge a change that the third has
missed, because its links failed at that moment. That node would see the holder fall silent, and
take over.

So the client's answer waits until every successor has stored the change, or for one token timeout,
after which a successor no longer acts (`successor`).
"""

from paceline.model.identifiers import NodeId
from paceline.replica.log.entries import Lineage
from paceline.replica.log.happenings import PlanBegan, ViewEstablished
from paceline.replica.log.log import Log


class Withdrawals:
    """Tracks the successors that the plans of this view have named."""

    def __init__(self, log: Log) -> None:
        """Start with no successors."""
        self._log = log
        self.token_ms = 0
        """Corosync's token timeout, set by `Replica`."""
        self._named: set[NodeId] = set()
        """Every successor of this view so far. Each plan adds to it, and a new view clears it."""
        self._waiting_since_ms: dict[Lineage, int] = {}
        """When each change began to wait. Removed when its wait ends, and by a new view."""

    def view_established(self, _: ViewEstablished) -> None:
        """Forget all successors, because their rights have ended with the previous view."""
        self._named.clear()
        self._waiting_since_ms.clear()

    def plan_began(self, _: PlanBegan) -> None:
        """Add the plan's successors. Earlier ones stay, as they may not have seen this plan."""
        run, nodes = self._log.plans.run, self._log.state.nodes
        rows = (nodes.get(each.successor) for each in (run.head.successions if run else ()))
        self._named.update(row.node_id for row in rows if row is not None)

    def wait_ms(self, lineage: Lineage, now_ms: int) -> int:
        """Return the longest time that this change's acknowledgement may still have to wait."""
        stored = {node for node, report in self._log.durable.items() if report.lineage >= lineage}
        if self._named <= stored | {self._log.node_id}:
            self._waiting_since_ms.pop(lineage, None)
            return 0
        rest_ms = self._waiting_since_ms.setdefault(lineage, now_ms) + self.token_ms - now_ms
        if rest_ms <= 0:
            del self._waiting_since_ms[lineage]
        return max(0, rest_ms)
