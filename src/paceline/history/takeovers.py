"""Find the takeovers of stateless addresses among the results, and date them.

The log hears of a takeover only when Corosync's ring works again, which can be seconds later. So
its times come from the successor's result, and not from the moment of delivery.
"""

from collections.abc import Collection
from typing import NamedTuple

from paceline.history.picture import Tables
from paceline.model.address_probe import TAKEOVER_MS
from paceline.model.history import HistoryEvent, Outage
from paceline.model.status import OperationOutcome

LATE_MS_MAX = 60_000
"""A result that seems this much older than a new ring comes from a node whose clock is behind."""


class Takeover(NamedTuple):
    """`node` has started an address of the silent `holder`, from `began_ms` to `ended_ms`.

    `silent_ms` is about when the holder fell silent.
    """

    resource: str
    node: str
    holder: str
    silent_ms: int
    began_ms: int
    ended_ms: int

    def as_event(self) -> HistoryEvent:
        """Return it as the cause of an episode."""
        return HistoryEvent(
            time_ms=self.began_ms,
            kind="address-taken-over",
            text=f"{self.node} took over {self.resource} from the silent {self.holder}",
            node=self.node,
            resource=self.resource,
        )

    def as_outage(self) -> Outage:
        """Return the time in which nobody answered for the address."""
        return Outage(
            resource=self.resource, began_ms=self.silent_ms, ended_ms=self.ended_ms, node=self.node
        )


class Takeovers:
    """The last takeover of each address."""

    def __init__(self) -> None:
        """Know none yet."""
        self._seen: dict[str, tuple[str, int]] = {}
        self._unresolved: dict[str, Takeover] = {}

    def find_new(
        self,
        tables: Tables,
        observed: Collection[str],
        now_ms: int,
        notice_ms: int,
    ) -> list[Takeover]:
        """Return the new takeovers by the `observed` nodes. Those of others are old news."""
        found = []
        for (node, resource, _), row in tables.results.items():
            if not row.taken_from or row.rc or row.outcome is not OperationOutcome.DONE:
                continue
            seen, self._seen[resource] = self._seen.get(resource), (node, row.last_run_ms)
            if seen != self._seen[resource] and node in observed:
                earliest_ms = now_ms - notice_ms - LATE_MS_MAX
                end_ms = max(earliest_ms, min(row.last_run_ms + row.exec_ms, now_ms))
                began_ms, holder = end_ms - row.exec_ms, row.taken_from
                silent_ms, last = began_ms - TAKEOVER_MS, tables.find_result(holder, resource)
                if last and last.task == "stop" and earliest_ms < last.last_run_ms < silent_ms:
                    silent_ms = last.last_run_ms
                found.append(Takeover(resource, node, holder, silent_ms, began_ms, end_ms))
                self._unresolved[resource] = found[-1]
        return found

    def find_resolved(self, task: str, resource: str, node: str) -> Takeover | None:
        """Take in an action that went well. Return the takeover if it has stopped either holder."""
        taken = self._unresolved.pop(resource, None) if task in ("start", "stop") else None
        return taken if taken and task == "stop" and node in (taken.holder, taken.node) else None
