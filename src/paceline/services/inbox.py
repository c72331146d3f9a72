"""The other nodes' observations of one service, and which of those nodes have fallen silent.

While all is well, nothing is published, so a watch that hangs looks like one without news. A node
with a new alarm speaks again and again, and all answer. One that does not is left out till it does.
"""

from contextlib import suppress
from dataclasses import replace

from paceline.model.service.observation import Observation
from paceline.model.values.stored_json import parse_stored
from paceline.services.failover.evidence import on_own_clock
from paceline.services.survey import Standing

SILENCE_MS = 8_000
"""Several repetitions, and room for a node that is very busy."""


class Inbox:
    """Notes when each observation has arrived."""

    def __init__(self, node: str) -> None:
        """`node` is the one that receives."""
        self._node = node
        self._arrived: dict[str, tuple[str, int]] = {}
        """Each node's last text, and when it first arrived. It is kept while the node is away.

        After a partition, the merged state can have that text again, and it must not seem new.
        """
        self._present: set[str] = set()
        self.silent: set[str] = set()
        self.observations: dict[str, Observation] = {}
        """Of the other nodes, by this node's clock."""

    def receive(self, standing: Standing, urgent_since_ms: int | None, now_ms: int) -> Standing:
        """Take what is published, and return the standing without the silent nodes.

        Since `urgent_since_ms`, all nodes should have been speaking.
        """
        for node in self._present - standing.published.keys():
            self.observations.pop(node, None)
        for node, text in standing.published.items():
            if node not in self._arrived or self._arrived[node][0] != text:
                self._take(node, text, now_ms)
            elif node not in self._present:
                self._take(node, *self._arrived[node])
        self._present = set(standing.published)
        if urgent_since_ms is not None and self._node in self._arrived:
            # This node's own observation shows until when the cluster has delivered messages.
            _, working_ms = self._arrived[self._node]
            for node, seen in tuple(self.observations.items()):
                if working_ms - max(seen.sent_ms, urgent_since_ms) >= SILENCE_MS:
                    self.silent.add(node)
                    del self.observations[node]
        if not (silent := self.silent):
            return standing
        decision = standing.decision
        return replace(
            standing,
            published={node: x for node, x in standing.published.items() if node not in silent},
            results=tuple(each for each in standing.results if each.node not in silent),
            decision=None if decision and decision.node in silent else decision,
        )

    def is_called(self, since_ms: int) -> bool:
        """Say whether a node with a new alarm has spoken since then, and awaits an answer."""
        return any(x.is_urgent and x.sent_ms > since_ms for x in self.observations.values())

    def _take(self, node: str, text: str, arrived_ms: int) -> None:
        self._arrived[node] = text, arrived_ms
        self.silent.discard(node)
        self.observations.pop(node, None)
        if text and node != self._node:
            with suppress(ValueError):
                self.observations[node] = on_own_clock(parse_stored(text, Observation), arrived_ms)
