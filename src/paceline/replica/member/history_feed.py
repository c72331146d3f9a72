"""What changed in this member's state since it was last looked at: for who keeps the past.

Looking changes nothing that decides, and costs as much as has changed, not as much as there is.
What is large comes in portions; a `Glance` ends what belongs to one moment.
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
from paceline.replica.member.status import RowsOf
from paceline.replica.steps import in_portions

PORTION = 200
"""Rows, flights or actions of one sight: less than a millisecond to gather, or to encode."""
Records = tuple[tuple[str, tuple[Activation, ...]], ...]
"""Activation records without their parameters, by configured resource; none where they ended."""


class RowsSeen(Struct, frozen=True, gc=False, kw_only=True, tag="RowsSeen"):
    """Rows of a node's history by (resource, entry id); None for one that is gone."""

    node: NodeName
    rows: tuple[tuple[tuple[str, str], HistoryEntry | None], ...]


class FlightsSeen(Struct, frozen=True, gc=False, kw_only=True, tag="FlightsSeen"):
    """Actions in flight by their names; None for one that is no more."""

    flights: tuple[tuple[str, Flight | None], ...]


class ActionsSeen(Struct, frozen=True, gc=False, kw_only=True, tag="ActionsSeen"):
    """Actions of a plan that began."""

    actions: tuple[PlannedAction, ...]


class Outline(Struct, frozen=True, gc=False, kw_only=True):
    """A status without its time and its histories, and the nodes whose histories belong in it."""

    status: ClusterStatus
    with_history: tuple[NodeName, ...]


class Glance(Struct, frozen=True, gc=False, kw_only=True, tag="Glance"):
    """The rest of a moment. `outline` and `configuration` are None where they are as before.

    `wanted` says why a plan is, if one is. Where one began, `based_position` is that of its input.
    `answering` are the parts of stateless services that answer from elsewhere, if that changed.
    """

    time_ms: int
    position: int
    view: str
    wanted: str
    is_at_rest: bool
    outline: Outline | None = None
    configuration: bytes | None = None
    based_position: int | None = None
    records: Records = ()
    cleanup: HistoryCleared | None = None
    answering: tuple[str, ...] | None = None

    @property
    def has_news(self) -> bool:
        """Whether it tells more than the time and how the member stands."""
        told = (self.outline, self.configuration, self.based_position, self.cleanup, self.answering)
        return bool(self.records) or any(each is not None for each in told)


Sight = RowsSeen | FlightsSeen | ActionsSeen | Glance


class Witness:
    """Looks at a member between events. The first look tells everything."""

    def __init__(
        self,
        log: Log,
        read_status: Callable[[RowsOf], ClusterStatus],
        has_quorum: Callable[[], bool],
        is_at_rest: Callable[[], bool],
    ) -> None:
        """Begin with nothing seen; an earlier witness of this member must look no more."""
        self._log = log
        self._read_status = read_status
        self._has_quorum, self._is_at_rest = has_quorum, is_at_rest
        self._seen: object = None
        self._outline: Outline | None = None
        self._configuration = b""
        self._plan = ("", 0)
        self._standing = ("", "", False)
        self._told_ms = 0
        self._cleanup = log.last_cleanup
        self._answering: tuple[str, ...] = ()

    def look(self, wall_ms: int, answering: tuple[str, ...] = ()) -> Iterator[Sight]:
        """Yield what has changed, if anything. No event may be handled before the last of it."""
        log, is_at_rest = self._log, self._is_at_rest()
        core, view = log.state.core.value, log.view.id if log.view is not None else ""
        is_sign_due = abs(wall_ms - self._told_ms) >= SIGN_MS
        # Every entry of a view moves the core; most events are no entries.
        seen, self._seen = self._seen, (core, view, log.awaited, self._has_quorum(), is_at_rest)
        new_answers = None if answering == self._answering else answering
        self._answering = answering
        if seen == self._seen and view and not is_sign_due and new_answers is None:
            return
        has_changed = False
        for sight in self._tables():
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
            or (view, wanted, is_at_rest) != self._standing
            or is_sign_due
        ):
            self._standing, self._told_ms = (view, wanted, is_at_rest), wall_ms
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
            )

    def _tables(self) -> Iterator[Sight]:
        state, is_first = self._log.state, self._outline is None
        for node, table in tuple(state.history.items()):
            for keys in in_portions(table.take_touched(is_first=is_first), PORTION):
                yield RowsSeen(node=node, rows=tuple([(key, table.get(key)) for key in keys]))
        flights = state.flights
        for refs in in_portions(flights.take_touched(is_first=is_first), PORTION):
            yield FlightsSeen(flights=tuple([(ref, flights.get(ref)) for ref in refs]))

    def _find_new_records(self) -> Records:
        table = self._log.state.activations
        return tuple(
            (name, tuple([replace(each, parameters=None) for each in table.get(name) or ()]))
            for name in table.take_touched(is_first=self._outline is None)
        )

    def _find_new_outline(self) -> Outline | None:
        asked: list[NodeName] = []

        def note_node(node: NodeName) -> tuple[HistoryEntry, ...]:
            asked.append(node)
            return ()

        status = replace(self._read_status(note_node), now_ms=0)
        before, self._outline = self._outline, Outline(status=status, with_history=tuple(asked))
        return None if self._outline == before else self._outline

    def _find_new_configuration(self) -> bytes | None:
        before, self._configuration = self._configuration, self._log.state.configuration.value
        return None if self._configuration == before else self._configuration
