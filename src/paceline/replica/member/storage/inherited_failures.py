"""Carry resource failures across a restart of the daemon, or a change of a remote node's holder.

A probe can find out what is running, but not what has failed. So the history of each failed
resource is kept in /run (`log.kept_failures`), and the next daemon reports it in its first `Hello`.

Members that stayed up know better in three cases, and then a correction follows the first view:

- The failure was cleaned up meanwhile. Its rows are removed.
- This node was fenced or confirmed off without a reboot. All inherited rows are removed.
- The previous daemon was of a release that kept no failures. The others' rows are reported again.

The log drops parts of a remote node's history when its lease holder is lost. So every member also
remembers the failures on remote nodes. The next holder reports them again, if the remote node
confirms that nothing has happened to the resource since.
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
    """The failures on this node and on the remote nodes, from one daemon to the next."""

    def __init__(self, identity: Identity, state: State, kept: Kept | None) -> None:
        """Begin with `kept`, from /run. It is None if the previous daemon kept no failures."""
        self._identity, self._state = identity, state
        self._rows = dict(kept or ())
        """The rows to keep, by node. It begins as `kept`, and `to_keep` brings it up to date."""
        self._inherited = None if kept is None else self._rows.get(identity.node, ())
        """This node's rows from the previous daemon; None like `kept`. It never changes."""
        self._has_joined = False
        """Set by the first view of this daemon, the only one that can need corrections."""
        self._versions: dict[NodeName, tuple[int, int]] = {}
        """By node, the change counters of its history and of the flights at the last update."""
        self._has_failures: dict[NodeName, bool] = {}
        """By node, whether its history had a failure at the last update."""
        self._kept: Kept = ()
        self._kept_at: tuple[int, int, int] | None = None
        """The change counters of the histories, flights and remote nodes that `_kept` was made for.
        """
        self._last_call_ids = {identity.node: _last_call_id(self._inherited or ())}
        """By node, the highest inherited call id. A row up to it is from before this daemon, or
        before its lease. Set here, by `find_corrections` and by `find_on_remote`."""

    @property
    def last_call_id(self) -> int:
        """The highest inherited call id. New operations need higher ones, to be sorted after it."""
        return max(self._last_call_ids.values())

    def to_keep(self) -> Kept:
        """Return the rows for the next daemon, from a cache unless the state has changed."""
        state = self._state
        histories = sum([table.changes for table in state.history.values()])
        versions = histories, state.flights.changes, state.remotes.changes
        if versions != self._kept_at:
            self._kept, self._kept_at = self._find_rows(), versions
        return self._kept

    def _find_rows(self) -> Kept:
        """Update and return `_rows`.

        A remote node without a holder keeps its last rows, until it is down or removed.
        """
        remotes = self._state.remotes
        for node in (self._identity.node, *(x for x, row in remotes.items() if row.holder)):
            self._update_rows(node)
        for node in self._rows.keys() - {self._identity.node}:
            if (row := remotes.get(node)) is None or row.reach is Reach.DOWN:
                del self._rows[node]
        return tuple((node, rows) for node, rows in sorted(self._rows.items()) if rows)

    def _update_rows(self, node: NodeName) -> None:
        """Update a node's rows. This runs after most entries, so it skips what has not changed."""
        history, flights = self._state.history_of(node), self._state.flights
        before, self._versions[node] = self._versions.get(node), (history.changes, flights.changes)
        if before is None or before[0] != history.changes:
            self._has_failures[node] = any(map(is_failure_row, history.values()))
        if not self._has_failures[node]:
            self._rows.pop(node, None)
        elif before != self._versions[node]:
            here = (each for each in flights.values() if each.action.node == node)
            self._rows[node] = rows_to_keep(history.values(), here)

    def find_corrections(self, happening: ViewEstablished) -> list[Reported]:
        """Return the reports that correct the inherited failures; none except after the first view.

        They follow from what the base knew of this node before its `Hello` replaced that.
        """
        is_first, self._has_joined = not self._has_joined, True
        row, node = happening.own_row_before, self._identity.node
        if not is_first or row is None or row.boot_id != self._identity.boot_id:
            return []
        if row.presence is Presence.OFF:  # An administrator may have stopped what ran here.
            return _forget(node, self._inherited or ())
        if row.presence not in (Presence.PRESENT, Presence.MISSING, Presence.FAILED):
            return []
        if is_unheard(row):  # The others have restarted too.
            return []
        if self._inherited is None:
            adopted = rows_to_keep(happening.own_history_before)
            self._last_call_ids[node] = _last_call_id(adopted)
            return [_report_again(node, rows) for rows in rows_by_resource(adopted).values()]
        failed = {each.resource for each in happening.own_history_before if is_failure_row(each)}
        return _forget(node, (each for each in self._inherited if each.resource not in failed))

    def find_on_remote(self, taken: HoldChange) -> Iterator[Reported]:
        """Yield the reports that restore a remote node's failures, after its lease was taken.

        A resource's rows are restored if the node has not rebooted, the log has dropped some of
        them, the node's last operation on the resource is among them, and the fail count still
        exists.
        """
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
            # A cleanup would have deleted the fail count.
            if is_lost and is_unchanged and has_fail_count(self._state, node, resource):
                yield _report_again(node, rows)

    def without_repetition(self, report: Reported) -> Reported:
        """Remove the failure from a monitor's first result, if it only repeats an inherited one.

        The previous daemon's monitor would have seen no change, and reported nothing. So the fail
        count and the time of the failure must stay as they are.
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
        # As in `results`, the monitor's own row is dated just before its failure.
        before_ms = old.last_rc_change_ms - 1
        monitor = replace(report.rows[1], call_id=old.call_id, last_rc_change_ms=before_ms)
        return replace(report, rows=(monitor,), failure=None)


def _report_again(node: NodeName, rows: Sequence[HistoryEntry]) -> Reported:
    """Return a report that restores old rows. It counts no failure, and requests a new plan."""
    return Reported(node=node, rows=tuple(rows), is_expected=False)


def _forget(node: NodeName, rows: Iterable[HistoryEntry]) -> list[Reported]:
    """Return a report that removes these rows, so that their resources are probed again."""
    forgets = tuple((row.resource, row.entry_id) for row in rows)
    return [Reported(node=node, forgets=forgets, is_expected=False)] if forgets else []


def _last_call_id(rows: Iterable[HistoryEntry]) -> int:
    return max((row.call_id for row in rows), default=0)


def _symptom(row: HistoryEntry) -> tuple[object, ...]:
    return row.task, row.interval_ms, row.outcome, row.rc
