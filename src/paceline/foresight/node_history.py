"""A node's operation history while a plan is carried out in thought."""

import itertools
from collections.abc import Callable, Iterable

from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.identifiers import ResourceId, base_name
from paceline.model.status import HistoryEntry


class NodeHistory:
    """Rows that can be changed; a change looks at the rows of one resource, not at all."""

    def __init__(self, entries: Iterable[HistoryEntry] = ()) -> None:
        """Begin with what is on record."""
        self._places = itertools.count()
        self._rows: dict[str, dict[ResourceId, dict[int, HistoryEntry]]] = {}
        """By the name without an instance's number, by the whole name, by place in the history."""
        self.next_call_id = 1
        for entry in entries:
            self._append(entry)

    def entries(self) -> tuple[HistoryEntry, ...]:
        """Return all rows, in the order in which they were written."""
        by_place = {
            place: entry
            for names in self._rows.values()
            for rows in names.values()
            for place, entry in rows.items()
        }
        return tuple(by_place[place] for place in sorted(by_place))

    def name_of(self, resource: ResourceId) -> ResourceId:
        """Return the name that is on record for a resource.

        An instance of an anonymous clone may stand here with a number, under which it goes on: the
        one that runs, where there are several.
        """
        names = self._rows.get(resource, {})
        if names.get(resource) or not any(names.values()):
            return resource
        known = [each for rows in names.values() for each in rows.values()]
        active = [each for each in known if each.task != "stop" and each.rc != NOT_RUNNING]
        return max(active or known, key=lambda each: each.call_id).resource

    def write(self, entry: HistoryEntry) -> None:
        """Add a row; it replaces the row of its name."""
        self.drop(entry.resource, lambda each: each.entry_id == entry.entry_id)
        self._append(entry)

    def drop(self, resource: ResourceId, is_gone: Callable[[HistoryEntry], bool]) -> None:
        """Take some rows of a resource away."""
        rows = self._rows_of(resource)
        for place in [place for place, each in rows.items() if is_gone(each)]:
            del rows[place]

    def forget(self, resource: ResourceId) -> None:
        """Take all rows of a resource away."""
        self._rows_of(resource).clear()

    def _append(self, entry: HistoryEntry) -> None:
        self._rows_of(entry.resource)[next(self._places)] = entry
        self.next_call_id = max(self.next_call_id, entry.call_id + 1)

    def _rows_of(self, resource: ResourceId) -> dict[int, HistoryEntry]:
        return self._rows.setdefault(base_name(resource), {}).setdefault(resource, {})
