"""Define the replicated state, its snapshot and its digest, and the undo log that protects it.

Apart from what a daemon restores when it starts, only delivered entries change the state. Rows are
frozen values, but the tables are mutable, because copying all results for each new result would
take quadratic time. So every change is noted in an undo log, by which `log.Log` rolls back an entry
that raises an exception (DESIGN 2).

The names and the order of the fields of the structs here are transmitted in snapshots and hashed
into the digest. They must stay as they are, or members of different releases would disagree.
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
"""How many answered requests are remembered, so that a retry gets the same answer."""
FENCING_RECORDS_MAX = 500
"""The length of the fencing history. It is limited because every snapshot carries it."""


K = TypeVar("K", bound=str | tuple[str, str] | tuple[int, int] | int)
V = TypeVar("V")


class Undo:
    """The undo log of one transaction. Outside a transaction, it records nothing."""

    def __init__(self) -> None:
        """Start outside a transaction."""
        self._steps: list[Callable[[], None]] = []
        self.is_open = False

    def begin(self) -> None:
        """Begin a transaction."""
        self._steps.clear()
        self.is_open = True

    def commit(self) -> None:
        """End the transaction, and keep its changes."""
        self._steps.clear()
        self.is_open = False

    def roll_back(self) -> None:
        """End the transaction, and undo its changes in reverse order."""
        for step in reversed(self._steps):
            step()
        self.commit()

    def note(self, step: Callable[[], None]) -> None:
        """Store a function that undoes one change, if a transaction is open."""
        if self.is_open:
            self._steps.append(step)


class Table(Generic[K, V]):
    """A mapping whose changes can be rolled back, and that is always iterated in key order.

    The fixed order makes every member process the rows alike. The status reads many thousands of
    rows often, so the sorted keys are cached until a key is added or removed.
    """

    def __init__(self, undo: Undo) -> None:
        """Start empty."""
        self._undo = undo
        self._rows: dict[K, V] = {}
        self._keys: tuple[K, ...] | None = ()
        """The sorted keys, or None after a change. `_items` and `_values` are cached likewise."""
        self._items: tuple[tuple[K, V], ...] | None = ()
        self._values: tuple[V, ...] | None = ()
        self._touched: dict[K, None] | None = None
        """The keys that have changed since `take_touched`, or None before its first call."""
        self.changes = 0
        """Grows with every change, so that readers can cache. It is local, and not replicated."""

    def get(self, key: K) -> V | None:
        """Return a row, or None."""
        return self._rows.get(key)

    def put(self, key: K, row: V) -> None:
        """Set a row."""
        if self._undo.is_open:
            self._note(key)
        self._set(key, row)

    def load(self, rows: dict[K, V]) -> None:
        """Replace all rows, without an undo.

        Use this only outside a transaction, or on a table that the same transaction has created or
        cleared.
        """
        self._replace(rows)

    def drop(self, key: K) -> None:
        """Remove a row, if it exists."""
        if key in self._rows:
            if self._undo.is_open:
                self._note(key)
            self._unset(key)

    def clear(self) -> None:
        """Remove all rows."""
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
        """Return the keys that were set or dropped since the last call.

        On the first call, or with `is_first`, return all keys. Only one reader can use this.
        """
        touched, self._touched = self._touched, {}
        return tuple(self._rows if is_first or touched is None else touched)

    def __len__(self) -> int:
        """Return how many rows there are."""
        return len(self._rows)

    def __contains__(self, key: K) -> bool:
        """Return whether there is a row with this key."""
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
        """Add the row's present value, or its absence, to the undo log."""
        if key in self._rows:
            old = self._rows[key]
            self._undo.note(lambda: self._set(key, old))
        else:
            self._undo.note(lambda: self._unset(key))


class Cell(Generic[V]):
    """A single value whose changes can be rolled back."""

    def __init__(self, undo: Undo, value: V) -> None:
        """Start with `value`."""
        self._undo = undo
        self._value = value

    @property
    def value(self) -> V:
        """The present value."""
        return self._value

    @value.setter
    def value(self, value: V) -> None:
        old = self._value
        self._undo.note(lambda: setattr(self, "_value", old))
        self._value = value


LEVEL_BEFORE_VIEW = 4
"""`Core.level` until the first view. Release 0.7.0 drops the activation records of a snapshot whose
level is lower."""


class Presence(StrEnum):
    """The state of a cluster node, as far as the log knows. `apply_nodes` changes it.

        any --it is in a new view--> present --its Left entry--> left
        present --its Corosync leaves the ring--> lost
        present --only its daemon is gone or excluded--> missing --GraceOver--> failed
        missing, failed --its Corosync leaves the ring too--> lost
        any --it is fenced, or confirmed to be off--> off
        left, off --a member that may have seen it return is gone--> unseen

    A node starts as unseen.
    """

    UNSEEN = "unseen"
    PRESENT = "present"
    LEFT = "left"
    MISSING = "missing"
    FAILED = "failed"
    LOST = "lost"
    OFF = "off"


class NodeRow(Struct, frozen=True, gc=False, kw_only=True):
    """The replicated facts about one cluster node. Times are cluster time, in ms since 1970."""

    name: NodeName
    node_id: NodeId
    presence: Presence = Presence.UNSEEN
    boot_id: str = ""
    """From the node's Hello in its latest view, as are `incarnation` and `version`. They stay when
    the node goes down, so that a fencing can name the incarnation that it ends."""
    incarnation: int = 0
    is_ring_member: bool = False
    """Its Corosync is in the ring, with or without a daemon. Updated with each view."""
    is_fenced: bool = False
    """Set when the node is fenced or confirmed to be off. Cleared when it is present or unseen."""
    since_ms: int = 0
    """When the node entered its present state."""
    ring_since_ms: int = 0
    """When its Corosync joined the ring, or 0 while it is not in the ring."""
    version: str = ""
    """The release of Paceline that the node runs."""
    machine: Machine | UnsetType = UNSET
    """The machine behind the node's name, from its Hello. It is unset until then."""


class RemoteRow(Struct, frozen=True, gc=False, kw_only=True):
    """The replicated facts about one remote node. `apply_remotes` changes them."""

    reach: Reach = Reach.UNSEEN
    hold: Hold | None = None
    """The newest lease. It stays after it has ended, so that an older one can be rejected."""
    boot_id: str = ""
    """What the node reported when that lease was taken, as is `machine`."""
    machine: Machine | UnsetType = UNSET

    @property
    def holder(self) -> NodeName | None:
        """The only member that may run operations on the node, or None if no lease is in force."""
        return self.hold.member if self.hold is not None and self.reach is Reach.HELD else None


class Watchdog(Struct, frozen=True, gc=False, kw_only=True):
    """A daemon's promise that its watchdog resets the node without quorum (`entries.Guarded`).

    It holds only for this boot and incarnation.
    """

    boot_id: str
    incarnation: int
    reset_ms: int


class ShutdownLock(Struct, frozen=True, gc=False, kw_only=True):
    """Reserves a resource for the node whose shutdown has stopped it (`shutdown-lock`)."""

    node: NodeName
    since_ms: int


class Core(Struct, frozen=True, gc=False, kw_only=True):
    """The scalar values of the replicated state."""

    lineage: Lineage = Lineage()
    """How recent the durable state is, like the term and index of Raft's last entry. It advances
    with each change of the configuration or of a ticket, and when a view is opened."""
    promised: int = 0
    """The highest epoch that this state has promised, like Raft's `currentTerm`. It is raised when
    a view with quorum is established, and when an era is skipped. It never decreases."""
    electorate: tuple[NodeId, ...] = ()
    """The nodes that may have acknowledged changes without the others, so that a minority must wait
    for them. The members of a view with quorum are added when it is established, and replace the
    list when it is opened. A node is removed when it leaves cleanly or is off, unless it is the
    last one, or was fenced while it was awaited."""
    voters: tuple[NodeId, ...] = ()
    """The nodes that had votes when the newest view was opened; set at that moment. A majority must
    also be a majority of them, so that a node that was added later does not count."""
    version: str = "0.0"
    """The name of the configuration's content (`ancestry.say_version`). Set by each `Changed`."""
    position: int = 0
    """The position in the log. Each entry of a view, and each new view, increases it."""
    time_ms: int = 0
    """The cluster time, which each plan and each view take from the coordinator
    (`cluster_time`)."""
    level: int = LEVEL_BEFORE_VIEW
    """The lowest feature level among the members. Set when a view is established."""
    is_seen_deadline_over: bool = False
    """Nodes that were never seen may be fenced. Set by `SeenDeadline`. The journal does not store
    it, so it is false again after a cold start."""
    was_quorate: bool = False
    """Whether the latest view had quorum. Set when a view is established."""
    last_change: ChangeOrigin = ChangeOrigin()
    """Who made the latest change of the configuration. Set by each `Changed`."""
    cluster_name: str = ""
    """The name in corosync.conf. Set from the Hellos when a view is established."""
    wanted_at: int = 0
    """The position at which a new plan was last requested. `State.want_plan` sets it, with the
    reason in `wanted_why`. Neither is cleared: a plan from a later position makes them obsolete."""
    wanted_why: str = ""
    plans: int = 0
    """How many plans were accepted. It numbers the next one."""
    fences: int = 0
    """How many fencings were begun at a client's request. It numbers the next one."""


class Answered(Struct, frozen=True, gc=False, kw_only=True):
    """The stored answer to a request that was applied."""

    answer: RequestAnswer
    lineage: Lineage | None = None
    """What must be durable before the client gets the answer, or None if nothing must."""
    fence_ref: str = ""
    """The fencing that the request still waits for. Cleared when that fencing ends."""


class Photograph(Struct, frozen=True, gc=False, kw_only=True, omit_defaults=True):
    """A snapshot: the whole replicated state as one value, for a state transfer or a digest.

    The fields are those of `State`, except that `owned` has the histories, flights and reporters,
    and that `answers` is in the order of `answer_order`. A new field needs an empty default, and
    must stay empty while a member runs an older release.
    """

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
    disarmed: tuple[NodeName, ...] = ()


_OPTIONAL = frozenset(each.name for each in msgspec.structs.fields(Photograph) if not each.required)
_ENCODER = msgspec.msgpack.Encoder()
_PHOTOGRAPHS: msgspec.msgpack.Decoder[Photograph] = msgspec.msgpack.Decoder(Photograph)


class State:
    """One member's copy of the replicated state.

    A state transfer replaces all of it (`adopt`). The notes on the fields say what else changes
    them. `journal_records` and `volatile_state` say which parts survive a restart.
    """

    def __init__(self, configuration: bytes) -> None:
        """Start with a configuration, and nothing else."""
        self.undo = Undo()
        undo = self.undo
        self.core: Cell[Core] = Cell(undo, Core())
        self.configuration: Cell[bytes] = Cell(undo, configuration)
        """The CIB without its status. Each `Changed` replaces it, and the log never parses it."""
        self.nodes: Table[NodeName, NodeRow] = Table(undo)
        """The cluster nodes. A view adds those of corosync.conf, and `NodeForgotten` removes
        one."""
        self.attributes: Table[NodeName, tuple[tuple[str, str], ...]] = Table(undo)
        """Each node's transient attributes, including its fail counts. Set by `AttributesSet` and
        by results. Cleared when the node leaves, is fenced or has rebooted."""
        self.private_attributes: Table[NodeName, tuple[tuple[str, str], ...]] = Table(undo)
        """Like `attributes`, but not shown, and ignored by the scheduler (`apply_attributes`)."""
        self.tickets: Table[str, TicketStatus] = Table(undo)
        """Set and removed by `TicketSet`."""
        self.fencing: Cell[tuple[FencingRecord, ...]] = Cell(undo, ())
        """The fencing history, oldest first. A record is added as pending when a fencing begins,
        and replaced when it ends. `FencingForgotten` removes those that have ended."""
        self.answers: Table[RequestId, Answered] = Table(undo)
        """The answers to the latest requests. `remember_answer` adds one, and drops the oldest."""
        self.answer_order: Cell[tuple[RequestId, ...]] = Cell(undo, ())
        """The keys of `answers`, oldest first."""
        self.flights: Table[str, Flight] = Table(undo)
        """The actions in flight, by ref. One is added when it is released, and removed by its
        result or when its executor leaves the view. This is owned state of the executor."""
        self.unnotified: Table[str, NotifiedOperation] = Table(undo)
        """The clone operations whose post-notifications are outstanding (`unnotified`)."""
        self.history: dict[NodeName, Table[tuple[str, str], HistoryEntry]] = {}
        """Each node's operation history. Results add rows. A cleanup, a clean leave and a fencing
        remove them. A member's own history is owned state, which its Hello replaces."""
        self.reporters: Table[NodeName, NodeName] = Table(undo)
        """For a node whose results another member sends, that member, which then owns its history.
        This is a fallback for a name that is not in `remotes`, and is normally empty. Set by a
        result, and dropped when that member is down."""
        self.watchdogs: Table[NodeName, Watchdog] = Table(undo)
        """Each node's latest watchdog promise. Set by `Guarded`, and dropped when the node leaves
        with resources running."""
        self.remotes: Table[NodeName, RemoteRow] = Table(undo)
        """The remote and guest nodes. The first plan that concerns one adds it, and it is dropped
        after it has been removed from the cluster (`apply_remotes`)."""
        self.activations: Table[str, tuple[Activation, ...]] = Table(undo)
        """The activation records of all nodes, by their resource's configured name. A record is
        written when a start is released, and ended only by a proof (`apply_activations`)."""
        self.locks: Table[ResourceId, ShutdownLock] = Table(undo)
        """The shutdown locks. One is set when the stop is released. It ends when the resource
        becomes active, when a refresh or a plan clears its history, or when its node is fenced."""
        self.refusals: Cell[tuple[Refusal, ...]] = Cell(undo, ())
        """The interlock's latest refusals. Added by `apply_plans`, and removed by a cleanup."""
        self.witnesses: Table[NodeName, tuple[NodeName, ...]] = Table(undo)
        """Each member's `Left.witness_of`, until it returns."""
        self.disarmed: Cell[tuple[NodeName, ...]] = Cell(undo, ())
        """The nodes for which neither a watchdog nor sbd counts as fencing (`disarmed`)."""
        self.ancestry: Cell[tuple[str, ...]] = Cell(undo, ())
        """The versions that the configuration descends from. Extended by each `Changed`
        (`ancestry`)."""
        self.unedited: Cell[Unedited | None] = Cell(undo, None)
        """The version with which the members went on without a node that may have a newer one.
        While it is set, they adopt that node's configuration when it returns (`descendants`). Set
        by such a view, and cleared by a client's first edit, or when all nodes are present."""

    # Reading

    def history_of(self, node: NodeName) -> Table[tuple[str, str], HistoryEntry]:
        """Return a node's operation history by (resource, entry id), creating it if need be."""
        table = self.history.get(node)
        if table is None:
            table = self.history[node] = Table(self.undo)
        return table

    def owned_by(self, member: NodeName) -> Owned:
        """Return a member's owned state: its history, that of nodes it reports for, and flights."""
        places = [member, *(place for place, via in self.reporters.items() if via == member)]
        return Owned(
            history=tuple((place, self.history_of(place).values()) for place in places),
            flights=tuple(f for f in self.flights.values() if f.executor == member),
        )

    # Changing

    def update_core(self, **changes: object) -> None:
        """Replace some fields of `core`."""
        self.core.value = msgspec.structs.replace(self.core.value, **changes)

    def want_plan(self, why: str) -> None:
        """Request a new plan.

        `why` is a part of the digest, so its wording must be the same in every release.
        `model.replan_reasons` rewords it for users.
        """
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
        """Replace a member's history and flights by what the member itself has reported."""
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
            # Its position may be from the log of another partition. Give it the present one, so
            # that it is older than everything that follows.
            at = self.core.value.position
            self.flights.put(flight.ref, msgspec.structs.replace(flight, position=at))

    def forget_resource(self, node: NodeName, resource: str) -> None:
        """Remove a resource's history on a node, so that the next plan probes it there."""
        table = self.history_of(node)
        for key, _row in table.items():
            if key[0] == resource:
                table.drop(key)

    def drop_flights(self, executor: NodeName) -> None:
        """Remove all flights of an executor."""
        for flight in self.flights.values():
            if flight.executor == executor:
                self.flights.drop(flight.ref)

    def remember_answer(self, request_id: RequestId, answered: Answered) -> None:
        """Store a request's answer, and drop the oldest beyond `ANSWERS_MAX`.

        The daemons' own entries have no request id, and get no answer.
        """
        if not request_id:
            return
        order = self.answer_order.value
        if request_id in self.answers:
            order = tuple(known for known in order if known != request_id)
        self.answers.put(request_id, answered)
        self.answer_order.value = (*order, request_id)[-ANSWERS_MAX:]
        for old in order[: max(0, len(order) + 1 - ANSWERS_MAX)]:
            self.answers.drop(old)

    def record_fencing(self, record: FencingRecord) -> None:
        """Add a record to the fencing history, replacing a pending one for the same fencing."""
        self.drop_pending_fencing(record.target, record.action)
        self.fencing.value = (*self.fencing.value, record)[-FENCING_RECORDS_MAX:]

    def drop_pending_fencing(self, target: NodeName, action: str) -> None:
        """Remove the pending record of a fencing from the history."""
        pending = ("pending", target, action)
        self.fencing.value = tuple(
            each for each in self.fencing.value if (each.state, each.target, each.action) != pending
        )

    def forget_fencing(self, target: NodeName) -> None:
        """Remove the finished fencings of one target, or of all targets if the name is empty."""
        self.fencing.value = tuple(
            each
            for each in self.fencing.value
            if each.state == "pending" or target not in ("", each.target)
        )

    # Snapshots

    def photograph(self, *, with_owned: bool = True) -> Photograph:
        """Return a snapshot of the state, with or without the members' owned state."""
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
            disarmed=self.disarmed.value,
        )

    def _owners(self) -> list[NodeName]:
        """Return the names under which the owned state is listed in a snapshot."""
        places = [place for place in self.history if self.reporters.get(place) is None]
        executors = [flight.executor for flight in self.flights.values()]
        return sorted({*places, *executors, *self.reporters.values()})

    def adopt(self, photograph: Photograph) -> None:
        """Replace the whole state by a snapshot. Its flights get its position (`replace_owned`)."""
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
        self.witnesses.clear()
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
        self.disarmed.value = photograph.disarmed

    def digest(self) -> str:
        """Return a hash of the state, by which members find out whether they are in sync.

        Owned state is left out, because each member's Hello replaces that anyway.
        """
        shared = msgspec.structs.replace(self.photograph(with_owned=False), configuration=b"")
        # The bytes must be the same as in older releases, whose snapshot had fewer fields. msgspec
        # gives a struct with more than 15 fields a longer header, even if the new ones are omitted.
        # So encode a dict of the fields that are in use.
        fields = msgspec.structs.asdict(shared).items()
        given = {name: value for name, value in fields if value or name not in _OPTIONAL}
        summed = hashlib.sha256(_ENCODER.encode(given))
        summed.update(self.configuration.value)
        return summed.hexdigest()[:24]


def encode_photograph(photograph: Photograph) -> bytes:
    """Return a snapshot as compressed bytes."""
    return zlib.compress(_ENCODER.encode(photograph), 1)


def decode_photograph(packed: bytes) -> Photograph:
    """Return the snapshot in these bytes. Raises ValueError if they are not one."""
    try:
        opened = zlib.decompressobj()
        plain = opened.decompress(packed, BODY_BYTES_MAX)
        return _PHOTOGRAPHS.decode(plain)
    except (zlib.error, msgspec.MsgspecError) as problem:
        raise ValueError(f"no state: {problem}") from problem
