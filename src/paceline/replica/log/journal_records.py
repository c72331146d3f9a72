"""Define the journal's records, and convert between them and the replicated state.

The journal stores states, not entries. A record is either the whole durable state after a change,
or only the new epoch if the content is unchanged. `member.storage.disk` decides when to write one.

Results and transient attributes are not durable, because the nodes report them again. Activation
records are normally not either. The exception is those of a node that may never report them and
will not be fenced, such as one that left with resources running.

The tags and field names of these classes are the format on disk, and must not change.
"""

import zlib
from collections.abc import Container

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from paceline.model.activation import Activation
from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.model.status import ChangeOrigin, Reach, TicketStatus
from paceline.replica.log.apply_activations import load_activation
from paceline.replica.log.entries import BODY_BYTES_MAX, CountedOff, Lineage, Unedited
from paceline.replica.log.tables import ANSWERS_MAX, Answered, NodeRow, Presence, RemoteRow, State

DURABLE_ANSWERS_MAX = 50
"""How many answers to changes survive a power loss. It is small because every write of the whole
state repeats them."""


class LeftRunning(Struct, frozen=True, gc=False, kw_only=True):
    """The activation records of an absent node, without parameters, which may hold passwords."""

    node: NodeName
    node_id: NodeId
    records: tuple[Activation, ...]


class DurableState(Struct, frozen=True, gc=False, kw_only=True, tag="state"):
    """Everything that must survive a power loss. Most fields are those of `Core` and `State`."""

    lineage: Lineage
    promised: int = 0
    electorate: tuple[NodeId, ...] = ()
    voters: tuple[NodeId, ...] = ()
    version: str
    configuration: bytes
    last_change: ChangeOrigin = ChangeOrigin()
    tickets: tuple[TicketStatus, ...] = ()
    cluster_name: str = ""
    answered: tuple[tuple[RequestId, Answered], ...] = ()
    """The answers to the latest changes, so that a retry after a power loss gets the same
    answer."""
    left_running: tuple[LeftRunning, ...] = ()
    """The activation records that must survive a restart of all daemons (`find_left_running`)."""
    left_on_remotes: tuple[Activation, ...] = ()
    """The same for remote nodes, whose names may lead to other machines after a restart."""
    ancestry: tuple[str, ...] = ()
    has_left: bool = False
    """This node has begun a clean leave, and has not been in an opened view since."""
    unedited: Unedited | None = None
    bare_metal: tuple[NodeName, ...] = ()
    """The nodes that were no virtual machines when this node last shared a view with them."""
    counted_off: tuple[CountedOff, ...] = ()
    """The nodes that this one has counted as off, and has not shared a view with since."""
    disarmed: tuple[NodeName, ...] = ()


class EpochRecord(Struct, frozen=True, gc=False, kw_only=True, tag="epoch"):
    """A view has promised an epoch, or was opened. The content is that of the previous record.

    `members` are the members of that view (DESIGN 5).
    """

    lineage: Lineage
    promised: int = 0
    electorate: tuple[NodeId, ...] = ()
    voters: tuple[NodeId, ...] = ()
    members: tuple[NodeName, ...] = ()
    unedited: Unedited | None = None
    bare_metal: tuple[NodeName, ...] = ()


class SupersededState(Struct, frozen=True, gc=False, kw_only=True, tag="superseded"):
    """A state that lost in a merge although it had changes of its own. It is never used again."""

    state: DurableState
    why: str


JournalRecord = DurableState | EpochRecord | SupersededState

_ENCODER = msgspec.msgpack.Encoder()
_RECORDS: msgspec.msgpack.Decoder[JournalRecord] = msgspec.msgpack.Decoder(JournalRecord)


def encode_record(record: JournalRecord) -> bytes:
    """Return a journal record as bytes. The storage adapter adds the checksum."""
    return zlib.compress(_ENCODER.encode(record), 1)


def decode_record(packed: bytes) -> JournalRecord:
    """Return the record in these bytes. Raises ValueError if they are not one."""
    try:
        return _RECORDS.decode(zlib.decompressobj().decompress(packed, BODY_BYTES_MAX))
    except (zlib.error, msgspec.MsgspecError) as problem:
        raise ValueError(f"no journal record: {problem}") from problem


def durable_state(state: State) -> DurableState:
    """Return the part of the state that the journal keeps."""
    core = state.core.value
    return DurableState(
        lineage=core.lineage,
        promised=core.promised,
        electorate=core.electorate,
        voters=core.voters,
        version=core.version,
        configuration=state.configuration.value,
        last_change=core.last_change,
        tickets=tuple(state.tickets.values()),
        cluster_name=core.cluster_name,
        answered=_durable_answers(state),
        ancestry=state.ancestry.value,
        unedited=state.unedited.value,
        disarmed=state.disarmed.value,
    )


def find_left_running(
    state: State, *, also_of: Container[NodeName] = ()
) -> tuple[LeftRunning, ...]:
    """Return the activation records of cluster nodes that must survive a restart of all daemons.

    These are the records of nodes that have left or are unseen, all stranded records, and those of
    the nodes in `also_of`. Any other node either reports its records after such a restart, or is
    fenced.
    """
    rows, away = state.nodes.values(), (Presence.LEFT, Presence.UNSEEN)
    kept = {row.name for row in rows if row.presence in away or row.name in also_of}
    by_node: dict[NodeName, list[Activation]] = {}
    for records in state.activations.values():  # Only once: this runs after every request.
        for each in records:
            if each.is_stranded or each.node in kept:
                by_node.setdefault(each.node, []).append(replace(each, parameters=None))
    return tuple(
        LeftRunning(node=row.name, node_id=row.node_id, records=tuple(by_node[row.name]))
        for row in rows
        if row.name in by_node
    )


def find_left_on_remotes(state: State, *, also_of: Container[NodeName]) -> tuple[Activation, ...]:
    """Return the activation records of remote nodes that must survive a restart of all daemons.

    These are the records that a new connection may not find again: stranded ones, those of unseen
    nodes, and those of the nodes in `also_of`, whose address may change.
    """
    unseen = {name for name, row in state.remotes.items() if row.reach is Reach.UNSEEN}
    return tuple(
        replace(each, parameters=None)
        for records in (state.activations.values() if len(state.remotes) else ())
        for each in records
        if each.node in state.remotes
        and (each.is_stranded or each.node in unseen or each.node in also_of)
    )


def _durable_answers(state: State) -> tuple[tuple[RequestId, Answered], ...]:
    """Return the latest answers to requests that changed the durable state."""
    newest = state.answer_order.value[-ANSWERS_MAX:]
    pairs = [(request_id, state.answers.get(request_id)) for request_id in newest]
    durable = [
        (request_id, answered)
        for request_id, answered in pairs
        if answered is not None and answered.lineage is not None
    ]
    return tuple(durable[-DURABLE_ANSWERS_MAX:])


def restore(state: State, durable: DurableState) -> None:
    """Load a journal's durable state into a new `State`, when the daemon starts."""
    state.core.value = replace(
        state.core.value,
        lineage=durable.lineage,
        promised=durable.promised,
        electorate=durable.electorate,
        voters=durable.voters,
        version=durable.version,
        last_change=durable.last_change,
        cluster_name=durable.cluster_name,
    )
    state.configuration.value = durable.configuration
    state.ancestry.value = durable.ancestry
    state.unedited.value = durable.unedited
    state.disarmed.value = durable.disarmed
    for ticket in durable.tickets:
        state.tickets.put(ticket.ticket, ticket)
    for request_id, answered in durable.answered:
        state.remember_answer(request_id, answered)
    for left in durable.left_running:
        boot_id = left.records[0].boot_id
        state.nodes.put(left.node, NodeRow(name=left.node, node_id=left.node_id, boot_id=boot_id))
        for record in left.records:
            load_activation(state, record)
    for record in durable.left_on_remotes:
        state.remotes.put(record.node, RemoteRow())
        load_activation(state, record)
