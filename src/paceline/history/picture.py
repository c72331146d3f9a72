"""A status that is kept up by changes, so that the status of any moment can be made again."""

from collections.abc import Iterable

from msgspec import Struct
from msgspec.structs import replace

from paceline.model.activation import Activation
from paceline.model.identifiers import NodeName
from paceline.model.status import ClusterStatus, HistoryEntry, NodeStatus, Reach
from paceline.replica.log.entries import Flight
from paceline.replica.log.history_rows import pending_row
from paceline.replica.member.reporting.history_feed import FlightsSeen, Outline, Records, RowsSeen

RowKey = tuple[NodeName, str, str]
"""Node, resource, entry id."""
Rows = tuple[tuple[RowKey, HistoryEntry | None], ...]


class Change(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """How one moment differs from the one before; this is what is stored.

    `configuration` is the number of the moment at which the one that counts was first seen.
    """

    moment: int
    time_ms: int
    configuration: int
    outline: Outline | None = None
    rows: Rows = ()
    records: Records = ()


class Picture:
    """The status after the changes that were applied."""

    def __init__(self) -> None:
        """Begin empty."""
        self.outline = Outline(status=ClusterStatus(now_ms=0, is_quorate=False), with_history=())
        self._rows: dict[NodeName, dict[str, dict[str, HistoryEntry]]] = {}
        self._records: dict[str, tuple[Activation, ...]] = {}

    def apply(self, change: Change) -> None:
        """Go on to the next moment."""
        self.outline = change.outline or self.outline
        for name, records in change.records:
            if records:
                self._records[name] = records
            else:
                self._records.pop(name, None)
        for (node, resource, entry_id), row in change.rows:
            rows = self._rows.setdefault(node, {}).setdefault(resource, {})
            if row is not None:
                rows[entry_id] = row
            else:
                rows.pop(entry_id, None)
            if not rows:
                del self._rows[node][resource]

    def share_fencing(self, outline: Outline) -> Outline:
        """Return an equal outline that reuses the current one's fencing records.

        Each outline has the whole fencing history, and many outlines wait for one write.
        """
        fencing = self.outline.status.fencing
        if outline.status.fencing != fencing:
            known = {record: record for record in fencing}
            fencing = tuple(known.get(record, record) for record in outline.status.fencing)
        return replace(outline, status=replace(outline.status, fencing=fencing))

    def resources_on(self, node: NodeName) -> Iterable[str]:
        """Return the resources of which a node has results."""
        return self._rows.get(node, {})

    def rows_of(self, node: NodeName, resource: str) -> dict[str, HistoryEntry]:
        """Return a resource's rows on a node, by entry id."""
        return self._rows.get(node, {}).get(resource, {})

    def as_whole(self, change: Change) -> Change:
        """Return the change that was applied last as one that needs none before it."""
        rows = tuple(
            ((node, row.resource, row.entry_id), row)
            for node in self._rows
            for row in self._history(node)
        )
        return replace(
            change, outline=self.outline, rows=rows, records=tuple(self._records.items())
        )

    def status(self, now_ms: int) -> ClusterStatus:
        """Return the status as the daemon gave it out."""
        outline = self.outline
        records: dict[NodeName, list[Activation]] = {}
        for _, of_resource in sorted(self._records.items()):
            for record in of_resource:
                if not record.is_stranded:
                    records.setdefault(record.node, []).append(record)
        nodes = tuple(
            replace(
                node,
                history=self._history(node.name) if node.name in outline.with_history else (),
                # The outline has the records of the other nodes, as far as they count.
                activations=(
                    tuple(records.get(node.name, ())) if _is_reachable(node) else node.activations
                ),
            )
            for node in outline.status.nodes
        )
        return replace(outline.status, now_ms=now_ms, nodes=nodes)

    def _history(self, node: NodeName) -> tuple[HistoryEntry, ...]:
        by_resource = sorted(self._rows.get(node, {}).items())
        return tuple(rows[name] for _, rows in by_resource for name in sorted(rows))


def _is_reachable(node: NodeStatus) -> bool:
    return node.reach is Reach.HELD or (node.is_online and not node.is_silent)


class Tables:
    """The member's results and flights. In a status, what is in flight hides the result before."""

    def __init__(self) -> None:
        """Begin empty."""
        self._results: dict[RowKey, HistoryEntry] = {}
        self._flights: dict[str, Flight] = {}
        self._pending: dict[RowKey, dict[str, HistoryEntry]] = {}
        self._touched: dict[RowKey, None] = {}
        self.begun: list[Flight] = []
        self.ended: list[Flight] = []
        self.results: dict[RowKey, HistoryEntry] = {}
        """With `begun` and `ended`: what is new since `clear_news`."""
        self.later_calls: set[RowKey] = set()
        """Those of `results` that replace the result of another call, and are not just resent."""

    def see_rows(self, sight: RowsSeen) -> None:
        """Take in results."""
        for (resource, entry_id), row in sight.rows:
            key = (sight.node, resource, entry_id)
            if row == (old := self._results.get(key)):
                continue
            if row is not None and old is not None and row.call_id != old.call_id:
                self.later_calls.add(key)
            self._touched[key] = None
            if row is None:
                del self._results[key]
            else:
                self._results[key] = self.results[key] = row

    def find_result(self, node: str, resource: str) -> HistoryEntry | None:
        """Return the result of a resource's last start, stop or other single operation."""
        return self._results.get((NodeName(node), resource, f"{resource}_last_0"))

    def see_flights(self, sight: FlightsSeen) -> None:
        """Take in flights."""
        for ref, flight in sight.flights:
            old = self._flights.pop(ref, None)
            if old is not None:
                self._show(old, is_in_flight=False)
            if flight is not None:
                self._flights[ref] = flight
                self._show(flight, is_in_flight=True)
            if old is None and flight is not None:
                self.begun.append(flight)
            elif old is not None and flight is None:
                self.ended.append(old)

    def _show(self, flight: Flight, *, is_in_flight: bool) -> None:
        row = pending_row(flight)
        if row is None:
            return
        key = (flight.action.node, row.resource, row.entry_id)
        self._touched[key] = None
        rows = self._pending.setdefault(key, {})
        if is_in_flight:
            rows[flight.ref] = row
        else:
            del rows[flight.ref]
        if not rows:
            del self._pending[key]

    def changed_rows(self) -> Rows:
        """Return the rows of the status that may be others since `clear_news`."""
        return tuple(
            (key, rows[max(rows)] if (rows := self._pending.get(key)) else self._results.get(key))
            for key in self._touched
        )

    def clear_news(self) -> None:
        """A moment is over."""
        self._touched, self.begun, self.ended, self.results = {}, [], [], {}
        self.later_calls = set()
