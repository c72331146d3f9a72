"""What travels on the ring: the closed union of entries, and the codec that reads them safely.

Every entry but `Hello`, `Suspect` and `Vouched` names the view it was made for and is refused in
another. The frame is: magic, format number, flags, length of the unpacked body, body (msgpack).
Garbled input is an `EntryError` value, never an exception: any process may join a Corosync group.
"""

import zlib
from enum import StrEnum

import msgspec
from msgspec import Struct

from paceline.model.activation import Activation, Machine
from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.model.plan import PlannedAction
from paceline.model.status import ChangeOrigin, HistoryEntry
from paceline.replica.events import MemberAddress, RingId
from paceline.replica.log.interlock import Limits
from paceline.replica.packed_plans import PackedPlan
from paceline.replica.remote.messages import Hold

MAGIC = b"PCLN"
FORMAT = 1
"""The newest format that is written; it grows when an old reader could not read an entry."""
FEATURE_LEVEL = 7
"""What this release's `apply` can do; the cluster works at its lowest member's level.

2: an order to fence names who can carry it out; attributes may be given time to settle.
3: tickets may change without quorum; members hold remote nodes.
4: activation records, the interlock and shutdown locks; fencing with `no-quorum-policy=ignore`;
   a partition without quorum can leave a silent daemon out; a notification that follows a
   carried-over operation is not held.
5: stricter proofs for activation records, the configuration's ancestry, a cluster time that
   follows the clock, and a node that starts alone with a quorum device (docs/reference/formats.md).
6: the additions of release 0.5.0, which the same page lists.
"""
COMPRESSED = 1
COMPRESS_BYTES_MIN = 2048
BODY_BYTES_MAX = 256 * 1024 * 1024
"""Refuse to unpack more: four times the largest entry that the engine takes."""
HEADER_BYTES = len(MAGIC) + 2 + 4


class Lineage(Struct, frozen=True, gc=False, order=True, kw_only=True):
    """How far a copy of the configuration is: the order of truth (DESIGN 5), highest wins.

    `epoch` is that of the last view that was opened: enough disks had promised it. `number` counts
    the changes made in opened views, `forced` those made since in views that were not (without
    quorum, or before they were opened). `epoch_id` names the view: equal counts with another id are
    a fork.
    """

    epoch: int = 0
    number: int = 0
    forced: int = 0
    epoch_id: str = ""


class Unedited(Struct, frozen=True, gc=False, kw_only=True):
    """The version with which nodes went on without an unseen one, while nobody has edited it."""

    version: str
    has_node_changes: bool = False
    """Node attributes were changed since. Agents do that, so it is no edit."""
    seen: tuple[NodeId, ...] = ()
    """The nodes that have been members since."""


class Flight(Struct, frozen=True, gc=False, kw_only=True):
    """An action in flight: its last dependency was delivered, its one result was not.

    `ref` names it for the whole cluster (view, plan, action), `executor` the member that runs it.
    """

    ref: str
    executor: NodeName
    action: PlannedAction
    boot_id: str
    incarnation: int
    position: int
    hold: Hold | None = None
    """Of a remote node's fencing: its last hold then. It says nothing of a later one."""
    has_recorded: bool = False
    """It began an activation record, or promoted one: that is undone if its agent never runs."""


class Owned(Struct, frozen=True, gc=False, kw_only=True):
    """What a member alone knows of itself and the places it reports for, replaced whole."""

    history: tuple[tuple[NodeName, tuple[HistoryEntry, ...]], ...] = ()
    flights: tuple[Flight, ...] = ()


class Hello(Struct, frozen=True, gc=False, kw_only=True, tag="Hello"):
    """A member says who it is, what Corosync told it, and how far its state is.

    `number` grows with each Hello of one incarnation. `owned` is None where everybody in the group
    was in the sender's last view and so has it. `nodes` is the sender's corosync.conf.
    """

    node: NodeName
    node_id: NodeId
    boot_id: str
    incarnation: int
    number: int
    version: str
    level: int = FEATURE_LEVEL
    members: tuple[MemberAddress, ...]
    group_changes: int = 0
    """How many changes of the group this life of the sender has seen."""
    ring_id: RingId
    ring_nodes: tuple[NodeId, ...]
    away: tuple[NodeId, ...] = ()
    """Whose Corosync was lost since the sender's last view, though it may be back."""
    is_quorate: bool
    quorum_votes: int
    votes: tuple[tuple[NodeId, int], ...] = ()
    device_votes: int = 0
    is_two_node: bool = False
    cluster_name: str = ""
    nodes: tuple[tuple[NodeId, NodeName], ...] = ()
    lineage: Lineage
    promised: int = 0
    """The highest epoch that the sender's copy has promised."""
    electorate: tuple[NodeId, ...] = ()
    """Whose copies may have acknowledged alone what the sender's lacks (`Core.electorate`)."""
    voters: tuple[NodeId, ...] = ()
    """Who had votes when the newest view that the sender's copy knows was opened."""
    is_current: bool = False
    """This boot of the sender took part in an opened view, and did not say goodbye since."""
    may_start_alone: bool = False
    """With a quorum device's vote, it may serve while copies that may be newer are absent."""
    may_waive_quorum: bool = False
    """It is alone, and forms a view without quorum if it may not serve without an absent copy."""
    is_damaged: bool = False
    is_blank: bool = False
    """No client has ever changed its configuration (`ancestry`)."""
    position: int = 0
    digest: str = ""
    last_view: str = ""
    was_quorate: bool = False
    """The last view that this life of the sender was in was quorate."""
    owned: Owned | None = None
    time_ms: int = 0
    format: int = 1
    """The newest format that the sender reads."""
    machine_id: str = ""
    activations: tuple[Activation, ...] = ()
    """The sender's own records, unless all others have them from its last view."""
    attributes: tuple[tuple[str, str], ...] = ()
    private_attributes: tuple[tuple[str, str], ...] = ()
    """The sender's own transient attributes, for a base that does not know this boot."""
    on_remotes: tuple[Activation, ...] = ()
    """The records of remote nodes, if the sender has served with a copy that may be outdated."""
    content: str = ""
    """The version of the sender's configuration. This and the next two are for `descendants`."""
    ancestry: tuple[str, ...] = ()
    unedited: Unedited | None = None


class Suspect(Struct, frozen=True, gc=False, kw_only=True, tag="Suspect"):
    """The sender has not heard from a member's daemon for too long."""

    target: MemberAddress
    members: tuple[MemberAddress, ...]


class Vouched(Struct, frozen=True, gc=False, kw_only=True, tag="Vouched"):
    """A person vouches that a node is off, where no view can be agreed on without its copy."""

    target: NodeId
    members: tuple[MemberAddress, ...]


class Transfer(Struct, frozen=True, gc=False, kw_only=True, tag="Transfer"):
    """The base's whole state, for those who are not in step with it.

    Before that, a member whose configuration the base adopts sends its own state to the base.
    """

    view: str
    state: bytes


class Changed(Struct, frozen=True, gc=False, kw_only=True, tag="Changed"):
    """Replace the configuration (compare and set)."""

    view: str
    request_id: RequestId
    based_on: str
    configuration: bytes
    origin: ChangeOrigin
    is_forced: bool = False
    time_ms: int = 0
    is_nodes_only: bool = False
    """It changes only the `<nodes>` section. The sender looks only while that matters."""


class AttributesSet(Struct, frozen=True, gc=False, kw_only=True, tag="AttributesSet"):
    """Set transient attributes of a node; None deletes, `++` and `+=N` add."""

    view: str
    request_id: RequestId
    node: NodeName
    values: tuple[tuple[str, str | None], ...]
    delay_ms: int = 0
    """The next plan waits so long for more of them; while a member is below level 2 it does not."""
    is_private: bool = False
    """New attributes are private (`apply_attributes`); ignored while a member is below level 4."""


class HistoryCleared(Struct, frozen=True, gc=False, kw_only=True, tag="HistoryCleared"):
    """Forget results and fail counts; the fields are those of the request."""

    view: str
    request_id: RequestId
    resources: tuple[str, ...]
    nodes: tuple[NodeName, ...]
    only_failed: bool
    task: str
    interval_ms: int | None
    user: str = ""
    origin: str = ""


class FailureDeclared(Struct, frozen=True, gc=False, kw_only=True, tag="FailureDeclared"):
    """Count a resource as failed on a node, because somebody says so."""

    view: str
    request_id: RequestId
    resource: str
    node: NodeName
    time_ms: int


class TicketSet(Struct, frozen=True, gc=False, kw_only=True, tag="TicketSet"):
    """Change or remove a ticket."""

    view: str
    request_id: RequestId
    ticket: str
    values: tuple[tuple[str, str | None], ...]
    is_removed: bool
    time_ms: int
    is_forced: bool = False
    """It counts without quorum too; while a member is below level 3 it does not."""


class FencingForgotten(Struct, frozen=True, kw_only=True, tag="FencingForgotten"):
    """Drop the record of fencing that ended, of one target or (an empty name) of all."""

    view: str
    request_id: RequestId
    target: NodeName


class NodeForgotten(Struct, frozen=True, gc=False, kw_only=True, tag="NodeForgotten"):
    """Drop a node that was removed from the cluster.

    `is_off`: also where it was lost, and nobody here knows that it is off.
    """

    view: str
    request_id: RequestId
    node: NodeName
    is_off: bool = False
    is_fencing_on: bool = True


class ActivationReleased(Struct, frozen=True, gc=False, kw_only=True, tag="ActivationReleased"):
    """An administrator confirms that a resource is not active on a node: its records there end."""

    view: str
    request_id: RequestId
    resource: str
    node: NodeName
    user: str
    is_allowed_without_quorum: bool = False


class FenceWanted(Struct, frozen=True, gc=False, kw_only=True, tag="FenceWanted"):
    """A person or a tool wants a node fenced; the executor is chosen where it is applied."""

    view: str
    request_id: RequestId
    target: NodeName
    task: str
    client: str
    origin: NodeName
    delay_ms: int = 0
    fencers: tuple[NodeName, ...] = ()
    """As in `PlannedAction`; empty while a member is below feature level 2."""
    is_allowed_without_quorum: bool = False


class ConfirmedOff(Struct, frozen=True, gc=False, kw_only=True, tag="ConfirmedOff"):
    """A person vouches that a node is off."""

    view: str
    request_id: RequestId
    target: NodeName
    user: str
    origin: NodeName
    time_ms: int
    is_allowed_without_quorum: bool = False


class Durable(Struct, frozen=True, gc=False, kw_only=True, tag="Durable"):
    """The sender's disk has everything up to this lineage, and has promised this epoch."""

    view: str
    lineage: Lineage
    promised: int = 0


class Planned(Struct, frozen=True, gc=False, kw_only=True, tag="Planned"):
    """The coordinator's plan, computed from the state at `based_position`.

    The log reads no configuration. The coordinator does, apart from the scheduler, and adds the
    limits and options by which the plan is carried out.
    """

    view: str
    number: int
    based_position: int
    plan: PackedPlan
    time_ms: int
    limits: Limits = Limits()
    is_fencing_on: bool = True
    is_allowed_without_quorum: bool = False


class Halted(Struct, frozen=True, gc=False, kw_only=True, tag="Halted"):
    """Nothing more of this plan becomes eligible."""

    view: str
    plan: int


class FailureCount(Struct, frozen=True, gc=False, kw_only=True):
    """What a result does to fail counts, decided by the sender: `value` is `++` or `INFINITY`."""

    name: str
    last_name: str
    value: str
    last_value: str


class HoldStep(StrEnum):
    """What became of a member's hold on a remote node."""

    TAKEN = "taken"
    LEAVING = "leaving"
    HANDED_ON = "handed-on"
    CLOSED = "closed"
    LOST = "lost"


class Recalled(Struct, frozen=True, gc=False, kw_only=True):
    """A remote node's last deed for one resource, as rows of the history."""

    rows: tuple[HistoryEntry, ...]
    failure: FailureCount | None = None


class HoldChange(Struct, frozen=True, gc=False, kw_only=True):
    """A step of a hold; when it is taken, with what the node said of itself."""

    hold: Hold
    step: HoldStep
    boot_id: str = ""
    deeds: tuple[Recalled, ...] = ()
    machine: Machine | None = None


class Reported(Struct, frozen=True, gc=False, kw_only=True):
    """One result of an operation.

    `ref` is empty where a recurring operation changed its result by itself. `rows` are put into
    the history, `forgets` are entry ids taken out of it. `is_expected` is the sender's judgement by
    the plan's words. `is_late` results settle nothing and are not put into the history.
    `proofs` are the activation records as the result leaves them.
    """

    node: NodeName
    ref: str = ""
    rows: tuple[HistoryEntry, ...] = ()
    forgets: tuple[tuple[str, str], ...] = ()
    failure: FailureCount | None = None
    is_expected: bool = True
    was_begun: bool = True
    change: HoldChange | None = None
    proofs: tuple[Activation, ...] = ()


class Results(Struct, frozen=True, gc=False, kw_only=True, tag="Results"):
    """A batch of results of one member's operations; `number` grows per incarnation."""

    view: str
    node: NodeName
    boot_id: str
    incarnation: int
    number: int
    results: tuple[Reported, ...]


class FenceReported(Struct, frozen=True, gc=False, kw_only=True, tag="FenceReported"):
    """How a fencing ended. It clears only the life that it names.

    `is_needless`: no device was asked, as the reason for it had gone.
    """

    view: str
    ref: str
    target: NodeName
    boot_id: str
    incarnation: int
    is_done: bool
    is_needless: bool = False
    device: str = ""
    exit_reason: str = ""
    time_ms: int = 0
    is_deviceless: bool = False
    """No device could be used; ignored while a member is below level 4."""


class Left(Struct, frozen=True, gc=False, kw_only=True, tag="Left"):
    """The sender's operations have ended, and it goes. Its records say what it leaves running.

    `witness_of` are the members whose records its journal keeps, because they may leave
    resources running after it has gone. It names the sender too if its journal says that it left.
    """

    view: str
    node: NodeName
    boot_id: str
    incarnation: int
    witness_of: tuple[NodeName, ...] = ()


class GraceOver(Struct, frozen=True, gc=False, kw_only=True, tag="GraceOver"):
    """The coordinator's clock says that a lost daemon did not come back in time."""

    view: str
    node: NodeName
    boot_id: str
    incarnation: int
    is_allowed_without_quorum: bool = False


class SeenDeadline(Struct, frozen=True, gc=False, kw_only=True, tag="SeenDeadline"):
    """The wait for nodes that were not seen since the cold start is over (`dc-deadtime`)."""

    view: str


class Guarded(Struct, frozen=True, gc=False, kw_only=True, tag="Guarded"):
    """The sender's machine has a watchdog, and from now on it is fed on proof only.

    `reset_ms` is the device's own time limit: it resets the machine so long after it was fed last;
    0 takes the word back, for the device fails.
    """

    view: str
    node: NodeName
    boot_id: str
    incarnation: int
    reset_ms: int


class Digest(Struct, frozen=True, gc=False, kw_only=True, tag="Digest"):
    """What the sender's state came to at a position; who is alone with his begins anew."""

    view: str
    position: int
    digest: str


class Ping(Struct, frozen=True, gc=False, kw_only=True, tag="Ping"):
    """Ask for an answer in this view: after a stall, and from time to time as a sign of life."""

    view: str
    nonce: int
    wants_answer: bool
    position: int = 0


class Pong(Struct, frozen=True, gc=False, kw_only=True, tag="Pong"):
    """The answer of the lowest other member to a Ping; with nonce 0, of any member to a `Left`."""

    view: str
    to: NodeId
    nonce: int


RequestEntry = (
    Changed
    | AttributesSet
    | HistoryCleared
    | FailureDeclared
    | TicketSet
    | FencingForgotten
    | NodeForgotten
    | ActivationReleased
    | FenceWanted
    | ConfirmedOff
)
ViewEntry = (
    Transfer
    | RequestEntry
    | Durable
    | Planned
    | Halted
    | Results
    | FenceReported
    | Left
    | GraceOver
    | SeenDeadline
    | Guarded
    | Digest
    | Ping
    | Pong
)
Entry = Hello | Suspect | Vouched | ViewEntry

_ENCODER = msgspec.msgpack.Encoder()
_DECODER: msgspec.msgpack.Decoder[Entry] = msgspec.msgpack.Decoder(Entry)


class EntryError(Struct, frozen=True, gc=False, kw_only=True):
    """Why bytes from the ring are no entry: `code` is not-ours, format, length or garbled."""

    code: str
    detail: str


def pack(body: bytes) -> tuple[int, bytes]:
    """Return (flags, body), compressed where that is worth it."""
    if len(body) < COMPRESS_BYTES_MIN:
        return 0, body
    return COMPRESSED, zlib.compress(body, 1)


def unpack(flags: int, body: bytes, length: int) -> bytes | None:
    """Return the body of exactly `length` bytes, None where it is not that."""
    if flags == 0:
        return body if len(body) == length else None
    if flags != COMPRESSED or length > BODY_BYTES_MAX:
        return None
    try:
        opened = zlib.decompressobj()
        plain = opened.decompress(body, length + 1)
    except zlib.error:
        return None
    return plain if len(plain) == length and opened.eof else None


def encode_entry(entry: Entry) -> bytes:
    """Return the frame of an entry; what is packed inside already is not packed again."""
    plain = _ENCODER.encode(entry)
    flags, body = (0, plain) if isinstance(entry, Planned | Transfer) else pack(plain)
    return MAGIC + bytes((FORMAT, flags)) + len(plain).to_bytes(4, "big") + body


def decode_entry(payload: bytes) -> Entry | EntryError:
    """Return the entry of a frame, or why there is none. Never raises on what others sent."""
    if len(payload) < HEADER_BYTES or not payload.startswith(MAGIC):
        return EntryError(code="not-ours", detail=f"{len(payload)} bytes")
    form, flags = payload[len(MAGIC)], payload[len(MAGIC) + 1]
    if form != FORMAT:
        return EntryError(code="format", detail=f"format {form}, this release reads {FORMAT}")
    length = int.from_bytes(payload[len(MAGIC) + 2 : HEADER_BYTES], "big")
    plain = unpack(flags, payload[HEADER_BYTES:], length)
    if plain is None:
        return EntryError(code="length", detail=f"not {length} bytes after unpacking")
    try:
        return _DECODER.decode(plain)
    except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError) as error:
        return EntryError(code="garbled", detail=str(error)[:200])
