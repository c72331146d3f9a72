"""Phase history: migrations of which the histories of both nodes must be read.

`migrate_to` stands in the history of the node that a resource leaves, `migrate_from` in that of the
node it comes to. Both done: it runs on the target, and the source still wants a stop (it *dangles*
there) unless something newer was recorded. Only the first done: the migration is *partial* and may
be gone on with. The second failed: it may run on both.
"""

from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.status import HistoryEntry, OperationOutcome, Reach
from paceline.scheduler.state.op_history_effects import Found, add_running
from paceline.scheduler.work import Node, OnFail, Resource, Role, Work

OK = 0
DONE = OperationOutcome.DONE
HistoryIndex = dict[str, dict[str, list[HistoryEntry]]]
"""The histories by node and by the resource's name there."""


class Migrations:
    """Judges migrations, with the histories of all nodes at hand."""

    def __init__(self, work: Work, index: HistoryIndex) -> None:
        """Keep what all of them look at."""
        self._work = work
        self._index = index

    def _entries(self, rsc: Resource, node: Node) -> list[HistoryEntry]:
        index = self._index[node.name]
        own = index.get(rsc.agent_id) or index.get(rsc.id)
        return own or []

    def take_departure(
        self,
        found: Found,
        rsc: Resource,
        node: Node,
        entry: HistoryEntry,
        entries: list[HistoryEntry],
    ) -> None:
        """A migration away succeeded here: what became of it on the target decides."""
        target = self._work.node_by_name.get(entry.migrate_target)
        if target is None:
            found.role = max(found.role, Role.STARTED)
            return
        later = [e for e in entries if _follows(e, entry) and e.task != "migrate_to"]
        there = self._entries(rsc, target)
        if any(e.task in ("stop", "start", "migrate_from") for e in later):
            is_over = any(e.task != "stop" for e in later) or not there or not _is_there(target)
            is_over = is_over or self._was_started_since(rsc, entry)
            has_arrived = any(e.task == "migrate_from" and not _is_before(e, entry) for e in there)
            is_probed = any(_is_before(entry, e) and e.outcome is DONE for e in there)
            if not (is_over or has_arrived or is_probed or _state_after(there, entry, None)):
                # It was sent there and nothing is known of it since: it must begin anew.
                add_running(rsc, target, Role.STARTED)
                rsc.wants_stop = True
            return
        arrival = next(
            (
                e
                for e in reversed(there)
                if e.task == "migrate_from"
                and e.migrate_source in (node.name, "")
                and not _is_before(e, entry)
            ),
            None,
        )
        newer = _state_after(there, entry, arrival)
        if any(e.task == "monitor" and e.rc == NOT_RUNNING and e.interval_ms == 0 for e in later):
            # Seen stopped here later: nothing dangles.
            found.role = Role.STOPPED
            return
        has_ended = arrival is not None and arrival.outcome is not OperationOutcome.PENDING
        if arrival is not None and has_ended and arrival.rc == OK:
            found.role = Role.STOPPED
            if not _was_started_again(later):
                found.is_dangling = True
            return
        found.role = Role.STARTED
        if has_ended and not newer and _is_there(target):
            # The target's own history says that it failed there, and what follows from that.
            return
        if newer or not _is_there(target):
            # It left, and did not arrive: nothing can be gone on with, only recovered.
            found.is_failed = True
            found.on_fail = max(found.on_fail, OnFail.RESTART)
            if target.is_guest and target.reach is Reach.LOST and not newer:
                # Even with fencing off, a guest is empty only when its container has stopped.
                found.also_on.append(target)
        elif arrival is not None or any(e.outcome is not OperationOutcome.PENDING for e in there):
            found.partial_target = target

    def _was_started_since(self, rsc: Resource, departure: HistoryEntry) -> bool:
        """Say whether it has started anywhere since. In a clone, that may be another instance."""
        rows = (each for node in self._work.nodes for each in self._entries(rsc, node))
        starts = (each for each in rows if each.task == "start")
        return rsc.clone is None and any(_is_before(departure, each) for each in starts)

    def take_lost_departure(self, rsc: Resource, node: Node, entry: HistoryEntry) -> None:
        """A node was lost while it sent the resource away: where it may have come, it is stopped.

        What the cluster's order of events shows to be known there since is known.
        """
        target = self._work.node_by_name.get(entry.migrate_target)
        if node.is_online or target is None or not _is_there(target):
            return
        there = self._entries(rsc, target)
        if any(each.position > entry.position for each in there):
            return
        rsc.dangling_on.append(target)

    def is_cut_off(self, arrival: HistoryEntry, target: Node) -> bool:
        """Say whether only this unfinished arrival shows that the resource may run on the target.

        That is so if the source no longer reports the departure or has stopped the resource since,
        or if the target has left the cluster: a clean leave stops nothing by itself.
        """
        if not (target.is_remote or target.is_online or target.is_unclean):
            return True
        source = self._work.node_by_name.get(arrival.migrate_source)
        if source is None or not (source.is_remote or source.is_online or source.is_unclean):
            return True
        if source.reach is Reach.LOST and not self._work.options.fencing_enabled:
            return True  # Like a lost member, it counts as empty.
        rows = self._index[source.name].get(arrival.resource, ())
        departures = [each.call_id for each in rows if each.task == "migrate_to"]
        return not departures or any(
            each.task == "stop" and each.call_id > max(departures) for each in rows
        )

    def take_failure(self, found: Found, rsc: Resource, node: Node, entry: HistoryEntry) -> None:
        """A migration failed: unless newer history says otherwise it may run on both sides."""
        if entry.task == "migrate_to":
            found.role = max(found.role, Role.STARTED)
            target = self._work.node_by_name.get(entry.migrate_target)
            if target is not None and _is_there(target):
                there = self._entries(rsc, target)
                has_ended = any(
                    e.task == "migrate_from" and not _is_before(e, entry) for e in there
                )
                if not _state_after(there, entry, None) and not has_ended:
                    found.also_on.append(target)
            return
        found.role = max(found.role, Role.STARTED)
        source = self._work.node_by_name.get(entry.migrate_source)
        if source is not None and _is_there(source):
            here = self._entries(rsc, source)
            departure = next((e for e in reversed(here) if e.task == "migrate_to"), None)
            later = [
                e
                for e in here
                if departure is not None
                and e.call_id > departure.call_id
                and e.task in ("stop", "start", "monitor")
            ]
            if departure is not None and not later:
                found.also_on.append(source)


def _is_there(node: Node) -> bool:
    """Say whether the other end is online; a remote node is settled only after the members."""
    return node.is_online or node.reach in (Reach.HELD, Reach.IDLE)


def _is_before(one: HistoryEntry, other: HistoryEntry) -> bool:
    """Say whether one is older by the cluster's order: an earlier migration went the same way."""
    return 0 < one.position < other.position


def _follows(one: HistoryEntry, departure: HistoryEntry) -> bool:
    """Say whether a row of the source is newer than its departure.

    A pending start has no call id yet, and has replaced the row of the migration's final stop.
    """
    return one.call_id > departure.call_id or (one.task == "start" and _is_before(departure, one))


def _is_after(one: HistoryEntry, other: HistoryEntry) -> bool:
    """Say whether one is newer: by the cluster's order, else by the nodes' clocks."""
    if one.position and other.position:
        return one.position > other.position
    return one.last_rc_change_ms > other.last_rc_change_ms > 0


def _was_started_again(later: list[HistoryEntry]) -> bool:
    return any(e.task == "start" for e in later)


def _state_after(
    there: list[HistoryEntry], entry: HistoryEntry, arrival: HistoryEntry | None
) -> str:
    """Return what the target's history says after the migration: active, inactive or ''."""
    result = ""
    for each in there:
        if each is arrival:
            continue
        if arrival is not None and each.call_id > arrival.call_id > 0:
            pass
        elif not _is_after(each, entry):
            continue
        if each.task == "stop" or each.rc == NOT_RUNNING:
            result = "inactive"
        elif each.rc == OK and each.task != "monitor":
            result = "active"
    return result
