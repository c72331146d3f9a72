"""The replicated state: private tables that only `apply` changes, with one way back.

Rows are frozen values; the containers are mutable because a copy of all results for each result
would be quadratic. Every change is noted in an undo list, so that the one border around `apply`
can take a failed entry back whole (DESIGN 2: it counts as refused, the same on every node).
"""

import hashlib
import zlib
from collections.abc import Callable
from enum import StrEnum
from typing import Generic, TypeVar

import msgspec
from msgspec import UNSET, Struct, UnsetType

from paceline.model.activation import Activation, Machine, Refusal
from paceline.model.identifiers import NodeId, NodeName, RequestId, ResourceId
from paceline.model.plan import NotifiedOperation
from paceline.model.status import ChangeOrigin, FencingRecord, HistoryEntry, Reach, TicketStatus
from paceline.replica.log.entries import BODY_BYTES_MAX, Flight, Lineage, Owned, Unedited
from paceline.replica.remote.messages import Hold
from paceline.replica.requests import RequestAnswer

ANSWERS_MAX = 1000
"""How many answered requests are remembered, so that asking again gets the same answer."""
FENCING_RECORDS_MAX = 500


K = TypeVar("K", bound=str | tuple[str, str] | tuple[int, int] | int)
V = TypeVar("V")


class Undo:
    """The way back of one transaction: closed outside of one."""

    def __init__(self) -> None:
        """Begin closed."""
        self._steps: list[Callable[[], None]] = []
        self.is_open = False

    def begin(self) -> None:
        """Note changes from here on."""
        self._steps.clear()
        self.is_open = True

    def commit(self) -> None:
        """Keep what was changed."""
        self._steps.clear()
        self.is_open = False

    def roll_back(self) -> None:
        """Take everything back, newest first."""
        for step in reversed(self._steps):
            step()
        self.commit()

    def note(self, step: Callable[[], None]) -> None:
        """Remember how one change is taken back."""
        if self.is_open:
            self._steps.append(step)


class Table(Generic[K, V]):
    """Rows by key; looked through in key order only, so that every node sees the same order.

    A status of many thousand rows is asked for often: they are put in order again only when there
    are others, not when one of them changes.
    """

    def __init__(self, undo: Undo) -> None:
        """Begin empty."""
        self._undo = undo
        self._rows: dict[K, V] = {}
        self._keys: tuple[K, ...] | None = ()
        self._items: tuple[tuple[K, V], ...] | None = ()
        self._values: tuple[V, ...] | None = ()
        self._touched: dict[K, None] | None = None
        self.changes = 0
        """Grows with every change. It is local, and not part of the replicated state."""

    def get(self, key: K) -> V | None:
        """Return a row, or None."""
        return self._rows.get(key)

    def put(self, key: K, row: V) -> None:
        """Set a row."""
        if self._undo.is_open:
            self._note(key)
        self._set(key, row)

    def load(self, rows: dict[K, V]) -> None:
        """Fill a table that was made in this very transaction: there is no way back to note."""
        self._replace(rows)

    def drop(self, key: K) -> None:
        """Take a row out, if it is there."""
        if key in self._rows:
            if self._undo.is_open:
                self._note(key)
            self._unset(key)

    def clear(self) -> None:
        """Take all rows out."""
        old = self._rows
        self._undo.note(lambda: self._replace(old))
        self._replace({})

    def items(self) -> tuple[tuple[K, V], ...]:
        """Return all rows with their keys, in key order."""
        if self._items is None:
            rows = self._rows
            self._items = tuple([(key, rows[key]) for key in self.keys()])
        return self._items

    def keys(self) -> tuple[K, ...]:
        """Return the keys in order."""
        if self._keys is None:
            self._keys = tuple(sorted(self._rows))
        return self._keys

    def values(self) -> tuple[V, ...]:
        """Return the rows in key order."""
        if self._values is None:
            rows = self._rows
            self._values = tuple([rows[key] for key in self.keys()])
        return self._values

    def take_touched(self, *, is_first: bool) -> tuple[K, ...]:
        """Return the keys that were set or dropped since this was last asked; at first, all."""
        touched, self._touched = self._touched, {}
        return tuple(self._rows if is_first or touched is None else touched)

    def __len__(self) -> int:
        """Return how many rows there are."""
        return len(self._rows)

    def __contains__(self, key: K) -> bool:
        """Say whether there is such a row."""
        return key in self._rows

    def _set(self, key: K, row: V) -> None:
        if key not in self._rows:
            self._keys = None
        if self._touched is not None:
            self._touched[key] = None
        self.changes += 1
        self._rows[key] = row
        self._items = self._values = None

    def _unset(self, key: K) -> None:
        if self._touched is not None:
            self._touched[key] = None
        self.changes += 1
        self._rows.pop(key, None)
        self._keys = self._items = self._values = None

    def _replace(self, rows: dict[K, V]) -> None:
        if self._touched is not None:
            self._touched.update(dict.fromkeys(self._rows | rows))
        self.changes += 1
        self._rows = rows
        self._keys = self._items = self._values = None

    def _note(self, key: K) -> None:
        if key in self._rows:
            old = self._rows[key]
            self._undo.note(lambda: self._set(key, old))
        else:
            self._undo.note(lambda: self._unset(key))


class Cell(Generic[V]):
    """One replicated value."""

    def __init__(self, undo: Undo, value: V) -> None:
        """Begin with `value`."""
        self._undo = undo
        self._value = value

    @property
    def value(self) -> V:
        """What it is now."""
        return self._value

    @value.setter
    def value(self, value: V) -> None:
        old = self._value
        self._undo.note(lambda: setattr(self, "_value", old))
        self._value = value


class Presence(StrEnum):
    """Where a member node stands.

    unseen --Hello--> present --Left--> left
    present --lost with its Corosync--> lost --confirmed off--> off
    present --daemon lost, Corosync lives--> missing --grace over--> failed --confirmed off--> off
    missing, failed --its Corosync goes too--> lost;   any --Hello--> present
    """

    UNSEEN = "unseen"
    PRESENT = "present"
    LEFT = "left"
    MISSING = "missing"
    FAILED = "failed"
    LOST = "lost"
    OFF = "off"


class NodeRow(Struct, frozen=True, gc=False, kw_only=True):
    """What all know of one member node. Times in ms since 1970, of the cluster's clock."""

    name: NodeName
    node_id: NodeId
    presence: Presence = Presence.UNSEEN
    boot_id: str = ""
    incarnation: int = 0
    is_ring_member: bool = False
    is_fenced: bool = False
    since_ms: int = 0
    ring_since_ms: int = 0
    version: str = ""
    machine: Machine | UnsetType = UNSET
    """Unset below feature level 5, so that the row encodes as in earlier releases."""


class RemoteRow(Struct, frozen=True, gc=False, kw_only=True):
    """What all know of one remote node: `hold` is the newest there was, in the boot `boot_id`."""

    reach: Reach = Reach.UNSEEN
    hold: Hold | None = None
    boot_id: str = ""
    machine: Machine | UnsetType = UNSET

    @property
    def holder(self) -> NodeName | None:
        """The one member that may have operations run there."""
        return self.hold.member if self.hold is not None and self.reach is Reach.HELD else None


class Watchdog(Struct, frozen=True, gc=False, kw_only=True):
    """What a life of a node said of its watchdog: it is fed on proof only (`entries.Guarded`)."""

    boot_id: str
    incarnation: int
    reset_ms: int


class ShutdownLock(Struct, frozen=True, gc=False, kw_only=True):
    """A resource is kept for the node whose shutdown stopped it (`shutdown-lock`)."""

    node: NodeName
    since_ms: int


class Core(Struct, frozen=True, gc=False, kw_only=True):
    """The single values of the state.

    `time_ms` is the cluster's time, by the coordinator's clock (`cluster_time`).
    `version` names the configuration's content (the write that made it); `lineage` how far the copy
    is. `wanted_at` is the position of the last change that may call for another plan.

    `promised` is the highest epoch that this copy has promised to a view: none below is opened with
    its help any more. `electorate` are the nodes that took part in the newest opened view, or
    promised one since, and were not confirmed off: less than a majority may go on without a word
    from them only where it knows that they did not. `voters` are all that had votes in that view:
    who was added since does not make a majority with an old copy.
    """

    lineage: Lineage = Lineage()
    promised: int = 0
    electorate: tuple[NodeId, ...] = ()
    voters: tuple[NodeId, ...] = ()
    version: str = "0.0"
    position: int = 0
    time_ms: int = 0
    level: int = 1
    is_seen_deadline_over: bool = False
    was_quorate: bool = False
    last_change: ChangeOrigin = ChangeOrigin()
    cluster_name: str = ""
    wanted_at: int = 0
    wanted_why: str = ""
    plans: int = 0
    fences: int = 0


class Answered(Struct, frozen=True, gc=False, kw_only=True):
    """A request that was applied: `lineage` is what must be durable before it is acknowledged."""

    answer: RequestAnswer
    lineage: Lineage | None = None
    fence_ref: str = ""


class Photograph(Struct, frozen=True, gc=False, kw_only=True, omit_defaults=True):
    """The whole replicated state as one value: what a state transfer carries."""

    core: Core
    configuration: bytes
    nodes: tuple[NodeRow, ...]
    attributes: tuple[tuple[NodeName, tuple[tuple[str, str], ...]], ...]
    tickets: tuple[TicketStatus, ...]
    fencing: tuple[FencingRecord, ...]
    answers: tuple[tuple[RequestId, Answered], ...]
    owned: tuple[tuple[NodeName, Owned], ...]
    watchdogs: tuple[tuple[NodeName, Watchdog], ...] = ()
    remotes: tuple[tuple[NodeName, RemoteRow], ...] = ()
    activations: tuple[tuple[str, tuple[Activation, ...]], ...] = ()
    locks: tuple[tuple[ResourceId, ShutdownLock], ...] = ()
    unnotified: tuple[tuple[str, NotifiedOperation], ...] = ()
    refusals: tuple[Refusal, ...] = ()
    private_attributes: tuple[tuple[NodeName, tuple[tuple[str, str], ...]], ...] = ()
    witnesses: tuple[tuple[NodeName, tuple[NodeName, ...]], ...] = ()
    ancestry: tuple[str, ...] = ()
    unedited: Unedited | None = None


_OPTIONAL = frozenset(each.name for each in msgspec.structs.fields(Photograph) if not each.required)
_ENCODER = msgspec.msgpack.Encoder()
_PHOTOGRAPHS: msgspec.msgpack.Decoder[Photograph] = msgspec.msgpack.Decoder(Photograph)


class State:
    """All replicated tables of one member."""

    def __init__(self, configuration: bytes) -> None:
        """Begin as a node that knows nothing but a configuration."""
        self.undo = Undo()
        undo = self.undo
        self.core: Cell[Core] = Cell(undo, Core())
        self.configuration: Cell[bytes] = Cell(undo, configuration)
        self.nodes: Table[NodeName, NodeRow] = Table(undo)
        self.attributes: Table[NodeName, tuple[tuple[str, str], ...]] = Table(undo)
        self.private_attributes: Table[NodeName, tuple[tuple[str, str], ...]] = Table(undo)
        self.tickets: Table[str, TicketStatus] = Table(undo)
        self.fencing: Cell[tuple[FencingRecord, ...]] = Cell(undo, ())
        self.answers: Table[RequestId, Answered] = Table(undo)
        self.answer_order: Cell[tuple[RequestId, ...]] = Cell(undo, ())
        self.flights: Table[str, Flight] = Table(undo)
        self.unnotified: Table[str, NotifiedOperation] = Table(undo)
        self.history: dict[NodeName, Table[tuple[str, str], HistoryEntry]] = {}
        self.reporters: Table[NodeName, NodeName] = Table(undo)
        self.watchdogs: Table[NodeName, Watchdog] = Table(undo)
        self.remotes: Table[NodeName, RemoteRow] = Table(undo)
        self.activations: Table[str, tuple[Activation, ...]] = Table(undo)
        """The records of all nodes, by the configured name of their resource."""
        self.locks: Table[ResourceId, ShutdownLock] = Table(undo)
        self.refusals: Cell[tuple[Refusal, ...]] = Cell(undo, ())
        self.witnesses: Table[NodeName, tuple[NodeName, ...]] = Table(undo)
        """By member that left: the members whose records its journal keeps (`Left.witness_of`)."""
        self.ancestry: Cell[tuple[str, ...]] = Cell(undo, ())
        """The versions that the configuration descends from (`ancestry`)."""
        self.unedited: Cell[Unedited | None] = Cell(undo, None)

    # Looking

    def history_of(self, node: NodeName) -> Table[tuple[str, str], HistoryEntry]:
        """Return a node's rows by (resource, entry id); an empty table where nothing is known."""
        table = self.history.get(node)
        if table is None:
            table = self.history[node] = Table(self.undo)
        return table

    def owned_by(self, member: NodeName) -> Owned:
        """Return what a member reported: of itself, and of the places it reports for."""
        places = [member, *(place for place, via in self.reporters.items() if via == member)]
        return Owned(
            history=tuple((place, self.history_of(place).values()) for place in places),
            flights=tuple(f for f in self.flights.values() if f.executor == member),
        )

    # Changing

    def update_core(self, **changes: object) -> None:
        """Replace some of the single values."""
        self.core.value = msgspec.structs.replace(self.core.value, **changes)

    def want_plan(self, why: str) -> None:
        """Note that this position may call for another plan."""
        self.update_core(wanted_at=self.core.value.position, wanted_why=why)

    def set_attributes(self, node: NodeName, values: dict[str, str]) -> None:
        """Replace a node's transient attributes."""
        if values:
            self.attributes.put(node, tuple(sorted(values.items())))
        else:
            self.attributes.drop(node)

    def set_private_attributes(self, node: NodeName, values: dict[str, str]) -> None:
        """Replace a node's private attributes."""
        if values:
            self.private_attributes.put(node, tuple(sorted(values.items())))
        else:
            self.private_attributes.drop(node)

    def forget_attributes(self, node: NodeName) -> None:
        """Drop all transient attributes of a node, public and private."""
        self.attributes.drop(node)
        self.private_attributes.drop(node)

    def replace_owned(self, member: NodeName, owned: Owned) -> None:
        """Put what a member says of itself in the place of what was believed."""
        for place, via in self.reporters.items():
            if via == member:
                self.history_of(place).clear()
                self.reporters.drop(place)
        self.history_of(member).clear()
        self.drop_flights(member)
        for place, rows in owned.history:
            if place != member:
                self.reporters.put(place, member)
            table = self.history_of(place)
            for row in rows:
                table.put((row.resource, row.entry_id), row)
        for flight in owned.flights:
            # Its position was one of another log, perhaps: here it is older than all that follows.
            at = self.core.value.position
            self.flights.put(flight.ref, msgspec.structs.replace(flight, position=at))

    def forget_resource(self, node: NodeName, resource: str) -> None:
        """Forget all results of a resource on a node."""
        table = self.history_of(node)
        for key, _row in table.items():
            if key[0] == resource:
                table.drop(key)

    def drop_flights(self, executor: NodeName) -> None:
        """Forget what is in flight at a member."""
        for flight in self.flights.values():
            if flight.executor == executor:
                self.flights.drop(flight.ref)

    def remember_answer(self, request_id: RequestId, answered: Answered) -> None:
        """Keep an answer; the oldest goes where there are too many."""
        if not request_id:
            return
        order = tuple(known for known in self.answer_order.value if known != request_id)
        self.answers.put(request_id, answered)
        self.answer_order.value = (*order, request_id)[-ANSWERS_MAX:]
        for old in order[: max(0, len(order) + 1 - ANSWERS_MAX)]:
            self.answers.drop(old)

    def record_fencing(self, record: FencingRecord) -> None:
        """Add to the fencing history; a pending one for the same target and action is replaced."""
        self.drop_pending_fencing(record.target, record.action)
        self.fencing.value = (*self.fencing.value, record)[-FENCING_RECORDS_MAX:]

    def drop_pending_fencing(self, target: NodeName, action: str) -> None:
        """Forget a fencing that is not under way any more."""
        pending = ("pending", target, action)
        self.fencing.value = tuple(
            each for each in self.fencing.value if (each.state, each.target, each.action) != pending
        )

    def forget_fencing(self, target: NodeName) -> None:
        """Drop what ended, of one target or (an empty name) of all."""
        self.fencing.value = tuple(
            each
            for each in self.fencing.value
            if each.state == "pending" or target not in ("", each.target)
        )

    # As a whole

    def photograph(self, *, with_owned: bool = True) -> Photograph:
        """Return the whole state as one value; without what each owns, it is what all share."""
        members = self._owners() if with_owned else []
        return Photograph(
            core=self.core.value,
            configuration=self.configuration.value,
            nodes=self.nodes.values(),
            attributes=self.attributes.items(),
            tickets=self.tickets.values(),
            fencing=self.fencing.value,
            answers=tuple(
                (request_id, answered)
                for request_id in self.answer_order.value
                if (answered := self.answers.get(request_id)) is not None
            ),
            owned=tuple((member, self.owned_by(member)) for member in members),
            watchdogs=self.watchdogs.items(),
            remotes=self.remotes.items(),
            activations=self.activations.items(),
            locks=self.locks.items(),
            unnotified=self.unnotified.items(),
            refusals=self.refusals.value,
            private_attributes=self.private_attributes.items(),
            witnesses=self.witnesses.items(),
            ancestry=self.ancestry.value,
            unedited=self.unedited.value,
        )

    def _owners(self) -> list[NodeName]:
        places = [place for place in self.history if self.reporters.get(place) is None]
        executors = [flight.executor for flight in self.flights.values()]
        return sorted({*places, *executors, *self.reporters.values()})

    def adopt(self, photograph: Photograph) -> None:
        """Become what another member is."""
        self.core.value = photograph.core
        self.configuration.value = photograph.configuration
        for table in (self.nodes, self.attributes, self.tickets, self.answers):
            table.clear()
        self.flights.clear()
        self.reporters.clear()
        self.watchdogs.clear()
        self.remotes.clear()
        self.activations.clear()
        self.locks.clear()
        self.unnotified.clear()
        self.private_attributes.clear()
        for history in self.history.values():
            history.clear()
        for row in photograph.nodes:
            self.nodes.put(row.name, row)
        for node, values in photograph.attributes:
            self.attributes.put(node, values)
        for ticket in photograph.tickets:
            self.tickets.put(ticket.ticket, ticket)
        self.fencing.value = photograph.fencing
        self.answer_order.value = tuple(request_id for request_id, _ in photograph.answers)
        for request_id, answered in photograph.answers:
            self.answers.put(request_id, answered)
        for member, owned in photograph.owned:
            self.replace_owned(member, owned)
        for member, watchdog in photograph.watchdogs:
            self.watchdogs.put(member, watchdog)
        for node, remote in photograph.remotes:
            self.remotes.put(node, remote)
        self.activations.load(dict(photograph.activations))
        self.locks.load(dict(photograph.locks))
        self.unnotified.load(dict(photograph.unnotified))
        self.refusals.value = photograph.refusals
        self.private_attributes.load(dict(photograph.private_attributes))
        self.witnesses.load(dict(photograph.witnesses))
        self.ancestry.value = photograph.ancestry
        self.unedited.value = photograph.unedited

    def digest(self) -> str:
        """Return what two members compare: everything but what each owns, as a short digest."""
        shared = msgspec.structs.replace(self.photograph(with_owned=False), configuration=b"")
        # As a dict: a struct of more than 15 fields gets a longer header than in older releases,
        # even if they are all omitted.
        fields = msgspec.structs.asdict(shared).items()
        given = {name: value for name, value in fields if value or name not in _OPTIONAL}
        summed = hashlib.sha256(_ENCODER.encode(given))
        summed.update(self.configuration.value)
        return summed.hexdigest()[:24]


def encode_photograph(photograph: Photograph) -> bytes:
    """Return a photograph as bytes, compressed."""
    return zlib.compress(_ENCODER.encode(photograph), 1)


def decode_photograph(packed: bytes) -> Photograph:
    """Return the photograph. Raises ValueError where the bytes hold none."""
    try:
        opened = zlib.decompressobj()
        plain = opened.decompress(packed, BODY_BYTES_MAX)
        return _PHOTOGRAPHS.decode(plain)
    except (zlib.error, msgspec.MsgspecError) as problem:
        raise ValueError(f"no state: {problem}") from problem
