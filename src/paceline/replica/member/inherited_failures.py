"""Keep failures for the next daemon, and take over those of the previous one (`log.kept_failures`).

This node's come from /run, and this daemon's first Hello reports them. Members that stayed up know
better in three cases: they have cleaned a failure up meanwhile, this node was fenced or confirmed
off without a reboot, or the previous daemon was of a release that kept none. Then the first view is
followed by a correction.

The log doubts a remote node's history when its holder goes. So every member remembers its failures,
and the next holder reports them again, if the remote node confirms that nothing has happened since.
"""

from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from paceline.model.identifiers import NodeName
from paceline.model.status import HistoryEntry, Reach
from paceline.replica.identity import Identity
from paceline.replica.log.entries import HoldChange, Reported
from paceline.replica.log.happenings import ViewEstablished
from paceline.replica.log.history_rows import rows_by_resource
from paceline.replica.log.kept_failures import Kept, has_fail_count, is_failure_row, rows_to_keep
from paceline.replica.log.tables import Presence, State
from paceline.replica.log.volatile_state import is_unheard


class InheritedFailures:
    """The failures of this node and of the remote nodes, from one daemon to the next."""

    def __init__(self, identity: Identity, state: State, kept: Kept | None) -> None:
        """`kept` is from /run; None if the previous daemon did not write that."""
        self._identity, self._state = identity, state
        self._rows = dict(kept or ())
        self._inherited = None if kept is None else self._rows.get(identity.node, ())
        self._has_joined = False
        self._seen: dict[NodeName, tuple[int, int]] = {}
        """The versions of each node's history and of the flights that `_rows` was made from."""
        self._has_failures: dict[NodeName, bool] = {}
        self._kept: Kept = ()
        self._kept_at: tuple[int, int, int] | None = None
        """The versions of all histories, the flights and the remote nodes that `_kept` is for."""
        self._last_call_ids = {identity.node: _last_call_id(self._inherited or ())}

    @property
    def last_call_id(self) -> int:
        """This daemon's calls must be numbered after it: call ids order a node's results."""
        return max(self._last_call_ids.values())

    def to_keep(self) -> Kept:
        """Return the rows for the next daemon. A remote node out of reach keeps its last."""
        state = self._state
        histories = sum([table.changes for table in state.history.values()])
        versions = histories, state.flights.changes, state.remotes.changes
        if versions != self._kept_at:
            self._kept, self._kept_at = self._find_rows(), versions
        return self._kept

    def _find_rows(self) -> Kept:
        remotes = self._state.remotes
        for node in (self._identity.node, *(x for x, row in remotes.items() if row.holder)):
            self._look_at(node)
        for node in self._rows.keys() - {self._identity.node}:
            if (row := remotes.get(node)) is None or row.reach is Reach.DOWN:
                del self._rows[node]
        return tuple((node, rows) for node, rows in sorted(self._rows.items()) if rows)

    def _look_at(self, node: NodeName) -> None:
        """Search a history only when it has changed, and the flights only for one with failures."""
        history, flights = self._state.history_of(node), self._state.flights
        before, self._seen[node] = self._seen.get(node), (history.changes, flights.changes)
        if before is None or before[0] != history.changes:
            self._has_failures[node] = any(map(is_failure_row, history.values()))
        if not self._has_failures[node]:
            self._rows.pop(node, None)
        elif before != self._seen[node]:
            here = (each for each in flights.values() if each.action.node == node)
            self._rows[node] = rows_to_keep(history.values(), here)

    def find_corrections(self, happening: ViewEstablished) -> list[Reported]:
        """Return what to report of this node after a view was established."""
        is_first, self._has_joined = not self._has_joined, True
        row, node = happening.own_row_before, self._identity.node
        if not is_first or row is None or row.boot_id != self._identity.boot_id:
            return []
        if row.presence is Presence.OFF:  # Somebody may have stopped what ran here.
            return _forget(node, self._inherited or ())
        if row.presence not in (Presence.PRESENT, Presence.MISSING, Presence.FAILED):
            return []
        if is_unheard(row):  # The others have restarted too.
            return []
        if self._inherited is None:
            adopted = rows_to_keep(happening.own_history_before)
            self._last_call_ids[node] = _last_call_id(adopted)
            return [_again(node, rows) for rows in rows_by_resource(adopted).values()]
        failed = {each.resource for each in happening.own_history_before if is_failure_row(each)}
        return _forget(node, (each for each in self._inherited if each.resource not in failed))

    def find_on_remote(self, taken: HoldChange) -> Iterator[Reported]:
        """Yield what to report of a remote node, after the report that it was taken."""
        node = taken.hold.node
        kept, row = self._rows.get(node, ()), self._state.remotes.get(node)
        if row is None or row.boot_id != taken.boot_id:
            return
        self._last_call_ids[node] = _last_call_id(kept)
        last_calls = {(x.rows[-1].resource, x.rows[-1].call_id) for x in taken.deeds if x.rows}
        history = self._state.history_of(node)
        for resource, rows in rows_by_resource(kept).items():
            is_lost = any((resource, each.entry_id) not in history for each in rows)
            is_unchanged = any((resource, each.call_id) in last_calls for each in rows)
            # A cleanup meanwhile has deleted the fail count.
            if is_lost and is_unchanged and has_fail_count(self._state, node, resource):
                yield _again(node, rows)

    def without_repetition(self, report: Reported) -> Reported:
        """Return a monitor's first result without its failure, if that only goes on.

        The previous daemon's monitor would have reported nothing, so the fail count and the time
        of the failure stay as they are.
        """
        if report.failure is None or not report.ref:
            return report
        new, history = report.rows[0], self._state.history_of(report.node)
        old = history.get((new.resource, new.entry_id))
        last = history.get((new.resource, f"{new.resource}_last_0"))
        if old is None or old.call_id > self._last_call_ids.get(report.node, 0):
            return report
        has_changed_since = last is not None and last.call_id >= old.call_id
        if not new.interval_ms or _symptom(new) != _symptom(old) or has_changed_since:
            return report
        # As ever, the monitor's own row is dated just before its failure.
        before_ms = old.last_rc_change_ms - 1
        monitor = replace(report.rows[1], call_id=old.call_id, last_rc_change_ms=before_ms)
        return replace(report, rows=(monitor,), failure=None)


def _again(node: NodeName, rows: Sequence[HistoryEntry]) -> Reported:
    """Return the report of old rows: it counts no failure, and calls for a new plan."""
    return Reported(node=node, rows=tuple(rows), is_expected=False)


def _forget(node: NodeName, rows: Iterable[HistoryEntry]) -> list[Reported]:
    """Return the report that these rows are void, so that their resources are probed."""
    forgets = tuple((row.resource, row.entry_id) for row in rows)
    return [Reported(node=node, forgets=forgets, is_expected=False)] if forgets else []


def _last_call_id(rows: Iterable[HistoryEntry]) -> int:
    return max((row.call_id for row in rows), default=0)


def _symptom(row: HistoryEntry) -> tuple[object, ...]:
    return row.task, row.interval_ms, row.outcome, row.rc
