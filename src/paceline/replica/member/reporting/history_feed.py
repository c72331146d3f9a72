"""Report the changes of this member's state to the recorder behind `paceline history`.

After each event the recorder (`adapters.history.recorder`) polls a `HistoryFeed`.
Its method `look` yields what has changed since the last call, as a series of deltas (`Sight`). The
last delta of each call is a `Glance`, which marks a consistent state. `history.builder` rebuilds
the past states from them.

Large changes come in portions. Between two of them the daemon serves its sockets, but passes no
event to the replica (`replica.steps`). Observing affects no decision. Of the large tables (the
operation histories, flights and activation records) only the changed rows are read. The rest of the
status, its *outline*, is built and compared as a whole.
"""

from collections.abc import Callable, Iterator

from msgspec import Struct
from msgspec.structs import replace

from paceline.model.activation import Activation
from paceline.model.history import SIGN_MS
from paceline.model.identifiers import NodeName
from paceline.model.plan import PlannedAction
from paceline.model.status import ClusterStatus, HistoryEntry
from paceline.replica.log.entries import Flight, HistoryCleared
from paceline.replica.log.log import Log
from paceline.replica.member.reporting.status import RowsOf
from paceline.replica.steps import in_portions

PORTION = 200
"""The most rows, flights or actions in one delta: less than a millisecond to gather or encode."""
Records = tuple[tuple[str, tuple[Activation, ...]], ...]
"""Activation records without their parameters, by configured resource; empty if all have ended."""


class RowsSeen(Struct, frozen=True, gc=False, kw_only=True, tag="RowsSeen"):
    """The changed rows of a node's history by (resource, entry id); None for a removed one."""

    node: NodeName
    rows: tuple[tuple[tuple[str, str], HistoryEntry | None], ...]


class FlightsSeen(Struct, frozen=True, gc=False, kw_only=True, tag="FlightsSeen"):
    """The changed in-flight actions by their `ref`; None for one that is no longer in flight."""

    flights: tuple[tuple[str, Flight | None], ...]


class ActionsSeen(Struct, frozen=True, gc=False, kw_only=True, tag="ActionsSeen"):
    """A portion of the actions of a new plan."""

    actions: tuple[PlannedAction, ...]


class Outline(Struct, frozen=True, gc=False, kw_only=True):
    """A status without its time and operation histories.

    `with_history` are the nodes whose operation history belongs in it. The reader adds those from
    the `RowsSeen` deltas.
    """

    status: ClusterStatus
    with_history: tuple[NodeName, ...]


class Glance(Struct, frozen=True, gc=False, kw_only=True, tag="Glance"):
    """The last delta of one call of `look`, with everything that is not sent in portions.

    An optional field is None if its value has not changed since the last glance.
    """

    time_ms: int
    position: int
    view: str
    wanted: str
    """Why a new plan is needed; empty if none is."""
    is_at_rest: bool
    """There is a view, no plan is needed or running, and nothing is in flight."""
    outline: Outline | None = None
    configuration: bytes | None = None
    based_position: int | None = None
    """If a plan has begun, the position of its input."""
    records: Records = ()
    """The activation records that have changed."""
    cleanup: HistoryCleared | None = None
    """The last cleanup or refresh that was applied."""
    answering: tuple[str, ...] | None = None
    """The resources of stateless services for whose address another host answers."""
    has_engine: bool = True
    """The local Corosync is up. Without it, all other nodes seem to be lost."""

    @property
    def has_news(self) -> bool:
        """Whether it reports more than the time, the position, the view and the planning state.

        The recorder uses this to tell a mere heartbeat from a change.
        """
        told = (self.outline, self.configuration, self.based_position, self.cleanup, self.answering)
        return bool(self.records) or any(each is not None for each in told)


Sight = RowsSeen | FlightsSeen | ActionsSeen | Glance


class HistoryFeed:
    """Observes a member between events. The first look reports the whole state."""

    def __init__(
        self,
        log: Log,
        read_status: Callable[[RowsOf], ClusterStatus],
        has_quorum: Callable[[], bool],
        is_at_rest: Callable[[], bool],
        has_engine: Callable[[], bool],
    ) -> None:
        """Begin with nothing reported.

        An earlier observer of this member must not be used again, because each table tracks its
        changes for only one reader.
        """
        self._log = log
        self._read_status = read_status
        self._has_quorum, self._is_at_rest = has_quorum, is_at_rest
        self._has_engine = has_engine
        self._change_markers: object = None
        """Cheap values from the last look. While they are equal, nothing else has changed."""
        self._outline: Outline | None = None
        """The last outline that was reported; None before the first look."""
        self._configuration = b""
        self._plan = ("", 0)
        """The view and number of the last plan that was reported."""
        self._last_summary = ("", "", False)
        """`view`, `wanted` and `is_at_rest` of the last glance."""
        self._last_glance_ms = 0
        """When the last glance was sent. After `SIGN_MS` another is sent as a heartbeat, to show
        that the daemon was up.
        """
        self._cleanup = log.last_cleanup
        self._answering: tuple[str, ...] = ()

    def look(self, wall_ms: int, answering: tuple[str, ...] = ()) -> Iterator[Sight]:
        """Yield what has changed, if anything. No event may be handled before the last delta."""
        log, is_at_rest = self._log, self._is_at_rest()
        core, view = log.state.core.value, log.view.id if log.view is not None else ""
        is_heartbeat_due = abs(wall_ms - self._last_glance_ms) >= SIGN_MS
        # Every entry in a view changes the core, and most events are not entries.
        markers, self._change_markers = (
            self._change_markers,
            (core, view, log.awaited, self._has_quorum(), is_at_rest),
        )
        new_answers = None if answering == self._answering else answering
        self._answering = answering
        if (
            markers == self._change_markers
            and view
            and not is_heartbeat_due
            and new_answers is None
        ):
            return
        has_changed = False
        for sight in self._table_changes():
            has_changed = True
            yield sight
        run, based = log.plans.run, None
        if run is not None and (run.view, run.number) != self._plan:
            self._plan, based = (run.view, run.number), log.plans.based.value
            for portion in in_portions(tuple(run.actions.values()), PORTION):
                yield ActionsSeen(actions=tuple(portion))
        records = self._find_new_records()
        outline, configuration = self._find_new_outline(), self._find_new_configuration()
        wanted = core.wanted_why if log.plans.is_wanted else ""
        cleanup = None if log.last_cleanup is self._cleanup else log.last_cleanup
        self._cleanup = log.last_cleanup
        if (
            has_changed
            or cleanup
            or records
            or (based, outline, configuration, new_answers) != (None, None, None, None)
            or (view, wanted, is_at_rest) != self._last_summary
            or is_heartbeat_due
        ):
            self._last_summary, self._last_glance_ms = (view, wanted, is_at_rest), wall_ms
            yield Glance(
                time_ms=wall_ms,
                position=core.position,
                view=view,
                wanted=wanted,
                is_at_rest=is_at_rest,
                outline=outline,
                configuration=configuration,
                based_position=based,
                records=records,
                cleanup=cleanup,
                answering=new_answers,
                has_engine=self._has_engine(),
            )

    def _table_changes(self) -> Iterator[Sight]:
        """Yield the changed history rows and in-flight actions, in portions."""
        state, is_first = self._log.state, self._outline is None
        for node, table in tuple(state.history.items()):
            if touched := table.take_touched(is_first=is_first):
                for keys in in_portions(touched, PORTION):
                    yield RowsSeen(node=node, rows=tuple([(key, table.get(key)) for key in keys]))
        flights = state.flights
        if touched_refs := flights.take_touched(is_first=is_first):
            for refs in in_portions(touched_refs, PORTION):
                yield FlightsSeen(flights=tuple([(ref, flights.get(ref)) for ref in refs]))

    def _find_new_records(self) -> Records:
        table = self._log.state.activations
        return tuple(
            (name, tuple([replace(each, parameters=None) for each in table.get(name) or ()]))
            for name in table.take_touched(is_first=self._outline is None)
        )

    def _find_new_outline(self) -> Outline | None:
        """Return the outline if it has changed since the last look.

        `note_node` is asked for each history that the status would show. It lists the node instead.
        """
        with_history: list[NodeName] = []

        def note_node(node: NodeName) -> tuple[HistoryEntry, ...]:
            with_history.append(node)
            return ()

        status = replace(self._read_status(note_node), now_ms=0)
        before, self._outline = (
            self._outline,
            Outline(status=status, with_history=tuple(with_history)),
        )
        return None if self._outline == before else self._outline

    def _find_new_configuration(self) -> bytes | None:
        before, self._configuration = self._configuration, self._log.state.configuration.value
        return None if self._configuration == before else self._configuration
