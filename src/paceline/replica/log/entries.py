"""Define the entries of the log, and encode and decode them.

An entry is one message that a daemon multicasts through Corosync. `Hello`, `Suspect` and `Vouched`
form a view. Every other entry names the view that it was made for, and is refused in any other. An
entry with a `request_id` comes from a client, and is applied only once however often it is sent.
`is_allowed_without_quorum` passes on `no-quorum-policy=ignore`, because the log does not read the
configuration.

The tags and field names are the wire format, so they never change. A new field needs a default,
because older releases do not send it.

A frame consists of the magic bytes, the format number, flags, the length of the uncompressed body,
and the body in msgpack. Any process can join a Corosync group and send anything, so invalid input
gives an `EntryError` value and never an exception.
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
"""The wire format that this release writes. It grows when older releases cannot read an entry."""
FEATURE_LEVEL = 9
"""The rules that this release can apply. The cluster works at the lowest level of its members.

A member may have the level before this one, and no lower one (docs/internals/releasing.md).
"""
COMPRESSED = 1
"""The flag of a frame whose body is compressed with zlib."""
COMPRESS_BYTES_MIN = 2048
"""Smaller bodies are sent uncompressed, because compressing them would gain little."""
BODY_BYTES_MAX = 256 * 1024 * 1024
"""The limit for a decompressed body: four times the largest entry that can be sent."""
HEADER_BYTES = len(MAGIC) + 2 + 4


class Lineage(Struct, frozen=True, gc=False, order=True, kw_only=True):
    """How recent a member's durable state is. The highest lineage wins in a merge (DESIGN 5).

    This corresponds to the term and index of the last entry in Raft. Lineages are compared field by
    field, in this order.
    """

    epoch: int = 0
    """The epoch of the last opened view."""
    number: int = 0
    """How many changes were made in opened views."""
    forced: int = 0
    """How many changes were made since in views that were not opened: by force without quorum, or
    before enough disks had the promise. The next opening resets it to 0."""
    epoch_id: str = ""
    """The id of the last opened view. Equal counts with different ids show a fork."""


class Unedited(Struct, frozen=True, gc=False, kw_only=True):
    """Marks a configuration that may be outdated, and that nobody has edited (`descendants`)."""

    version: str
    """The version with which the members went on without a node whose disk they had not seen."""
    has_node_changes: bool = False
    """Permanent node attributes have changed since. Agents do that, so it is not an edit."""
    seen: tuple[NodeId, ...] = ()
    """The nodes that have been members since."""


class CountedOff(Struct, frozen=True, gc=False, kw_only=True):
    """A node that a member has seen fenced or confirmed to be off (`stale_nodes`)."""

    node: NodeName
    boot_id: str
    own_boot_id: str
    """The member's own boot at that time."""


class Flight(Struct, frozen=True, gc=False, kw_only=True):
    """An action in flight: it has been released, and its result has not been delivered yet."""

    ref: str
    """Its name in the whole cluster: `VIEW/PLAN/ACTION`, or `VIEW/fence/NUMBER` for a fencing that
    a client has requested."""
    executor: NodeName
    """The member that runs it. Only its daemon with this `boot_id` and `incarnation` may do so."""
    action: PlannedAction
    boot_id: str
    incarnation: int
    position: int
    """The position at which it was released, or at which a later view took it over."""
    hold: Hold | None = None
    """For the fencing of a remote node, the newest lease when the fencing began. The fencing proves
    nothing about a later lease."""
    has_recorded: bool = False
    """Its release has created or promoted an activation record. That is undone if its agent never
    runs."""


class Owned(Struct, frozen=True, gc=False, kw_only=True):
    """The state for which one member is the authority: operation history, and its flights.

    The history is that of its own node, and of the nodes that it reports for (`State.reporters`).
    """

    history: tuple[tuple[NodeName, tuple[HistoryEntry, ...]], ...] = ()
    flights: tuple[Flight, ...] = ()


class Hello(Struct, frozen=True, gc=False, kw_only=True, tag="Hello"):
    """A member's report from which the next view is derived (`views`).

    It says who the member is, what Corosync has told it, and how recent its state is. A member
    sends one whenever Corosync reports a change.
    """

    node: NodeName
    node_id: NodeId
    boot_id: str
    incarnation: int
    number: int
    """Counts the Hellos of this incarnation, which makes each view's id unique."""
    version: str
    """The sender's release of Paceline. The configuration's version is in `content`."""
    level: int = FEATURE_LEVEL
    members: tuple[MemberAddress, ...]
    """The process group as the sender saw it. The Hello counts only while that is the group."""
    group_changes: int = 0
    """How many changes of the process group this incarnation has seen."""
    ring_id: RingId
    ring_nodes: tuple[NodeId, ...]
    away: tuple[NodeId, ...] = ()
    """The nodes whose daemons the sender has seen drop out together with their Corosync, since its
    last view. They may be back in the ring, but were out of sight meanwhile."""
    is_quorate: bool
    """What the sender's Corosync reports, as are the next four fields."""
    quorum_votes: int
    """How many votes quorum needs."""
    votes: tuple[tuple[NodeId, int], ...] = ()
    device_votes: int = 0
    """The votes that a quorum device gives to this partition."""
    is_two_node: bool = False
    cluster_name: str = ""
    nodes: tuple[tuple[NodeId, NodeName], ...] = ()
    """The node list of the sender's corosync.conf."""
    lineage: Lineage
    """How recent the sender's durable state is. The highest one is the base of the view."""
    promised: int = 0
    """The highest epoch that the sender has promised."""
    electorate: tuple[NodeId, ...] = ()
    """The nodes that may have acknowledged changes which the sender lacks (`Core.electorate`)."""
    voters: tuple[NodeId, ...] = ()
    """The nodes that had votes when the sender's newest opened view was opened."""
    is_current: bool = False
    """The sender was in an opened view during its present boot. Since then it has neither left
    cleanly nor fed its watchdog without quorum, nor can it have missed a view during a pause
    (`member.views.device_connection`). So no other node can have counted it as off."""
    may_start_alone: bool = False
    """The sender has a quorum device's vote, and may run resources although a node is awaited."""
    may_waive_quorum: bool = False
    """The sender is alone, and prefers a view without quorum to waiting for an absent journal."""
    is_damaged: bool = False
    """The sender's journal was damaged, so it may lack changes that it had reported as durable."""
    is_blank: bool = False
    """No client has ever changed the sender's configuration (`ancestry`)."""
    position: int = 0
    digest: str = ""
    """With `lineage` and `position`, it shows whether the sender is in sync with the base."""
    last_view: str = ""
    """The id of the last view of this incarnation, or "" if it has had none."""
    was_quorate: bool = False
    """That view had quorum."""
    owned: Owned | None = None
    """The sender's owned state. It is None if no member has joined since the sender's last view,
    because all members have it then."""
    time_ms: int = 0
    """The sender's wall clock."""
    format: int = 1
    """The newest wire format that the sender reads."""
    machine_id: str = ""
    is_bare_metal: bool = False
    """No rule of the log reads this. Each member remembers it for its own fencings."""
    activations: tuple[Activation, ...] = ()
    """The sender's own activation records, unless all members have them from its last view."""
    attributes: tuple[tuple[str, str], ...] = ()
    private_attributes: tuple[tuple[str, str], ...] = ()
    """These two are the sender's transient attributes, for a base that does not know its boot."""
    on_remotes: tuple[Activation, ...] = ()
    """The activation records of remote nodes, if the sender has run resources with a configuration
    that may be outdated. The base may not know of those nodes."""
    left_running: tuple[Activation, ...] = ()
    """The records of absent nodes that may have disarmed their watchdog or sbd (`custody`)."""
    has_stayed: bool = False
    """The sender was in an opened view during its present boot, and has not left since."""
    counted_off: tuple[CountedOff, ...] = ()
    """The nodes that the sender has counted as off, and has not shared a view with since."""
    needs_fencing: bool = False
    """The sender has stayed, and may run a resource that others recover only after its fencing. It
    is reported only together with `owned`."""
    content: str = ""
    """The version of the sender's configuration. This and the next two are for `descendants`."""
    ancestry: tuple[str, ...] = ()
    unedited: Unedited | None = None


class Suspect(Struct, frozen=True, gc=False, kw_only=True, tag="Suspect"):
    """The sender has not heard from the daemon `target` for too long, and wants to exclude it.

    It counts only while `members` is the process group.
    """

    target: MemberAddress
    members: tuple[MemberAddress, ...]


class Vouched(Struct, frozen=True, gc=False, kw_only=True, tag="Vouched"):
    """An administrator confirms that an awaited node is off, so that a view can form without it.

    It counts only while `members` is the process group. Within a view, `ConfirmedOff` is used.
    """

    target: NodeId
    members: tuple[MemberAddress, ...]


class Transfer(Struct, frozen=True, gc=False, kw_only=True, tag="Transfer"):
    """A state transfer: the base's snapshot, for the members that are out of sync.

    If the base is to adopt another member's configuration or elections, that member first sends
    its own snapshot in such an entry (`descendants`).
    """

    view: str
    state: bytes


class Changed(Struct, frozen=True, gc=False, kw_only=True, tag="Changed"):
    """Replace the configuration, if its version is still `based_on` (compare and set)."""

    view: str
    request_id: RequestId
    based_on: str
    configuration: bytes
    origin: ChangeOrigin
    is_forced: bool = False
    """Apply it even without quorum, or while a node is awaited. It is then not acknowledged."""
    time_ms: int = 0
    is_nodes_only: bool = False
    """It changes only the `<nodes>` section. The sender checks that only while `State.unedited` is
    set."""


class AttributesSet(Struct, frozen=True, gc=False, kw_only=True, tag="AttributesSet"):
    """Set transient attributes of a node. None deletes one, and `++` and `+=N` add to one."""

    view: str
    request_id: RequestId
    node: NodeName
    values: tuple[tuple[str, str | None], ...]
    delay_ms: int = 0
    """How long the next plan waits for further changes."""
    is_private: bool = False
    """New attributes are private (`apply_attributes`)."""


class HistoryCleared(Struct, frozen=True, gc=False, kw_only=True, tag="HistoryCleared"):
    """A cleanup (`only_failed`) or a refresh: remove operation history and fail counts."""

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
    """Count a resource as failed on a node, at a client's request."""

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
    """Apply it even without quorum."""


class FencingForgotten(Struct, frozen=True, kw_only=True, tag="FencingForgotten"):
    """Remove finished fencings from the history: those of `target`, or all if that is empty."""

    view: str
    request_id: RequestId
    target: NodeName


class NodeForgotten(Struct, frozen=True, gc=False, kw_only=True, tag="NodeForgotten"):
    """Remove all state of a node that has been removed from the cluster."""

    view: str
    request_id: RequestId
    node: NodeName
    is_off: bool = False
    """Do so even if the node was lost and has not been fenced."""
    is_fencing_on: bool = True
    """If false, a lost node counts as empty, so its activation records do not prevent this."""


class ActivationReleased(Struct, frozen=True, gc=False, kw_only=True, tag="ActivationReleased"):
    """An administrator confirms that a resource is not active on a node, which ends its record."""

    view: str
    request_id: RequestId
    resource: str
    node: NodeName
    user: str
    is_allowed_without_quorum: bool = False


class FenceWanted(Struct, frozen=True, gc=False, kw_only=True, tag="FenceWanted"):
    """A client asks for a node to be fenced. The executor is chosen when this is applied."""

    view: str
    request_id: RequestId
    target: NodeName
    task: str
    client: str
    origin: NodeName
    delay_ms: int = 0
    fencers: tuple[NodeName, ...] = ()
    """The members that can carry it out, best first."""
    is_allowed_without_quorum: bool = False


class ConfirmedOff(Struct, frozen=True, gc=False, kw_only=True, tag="ConfirmedOff"):
    """An administrator confirms that a node is off, which has the effect of a fencing."""

    view: str
    request_id: RequestId
    target: NodeName
    user: str
    origin: NodeName
    time_ms: int
    is_allowed_without_quorum: bool = False


class Durable(Struct, frozen=True, gc=False, kw_only=True, tag="Durable"):
    """The sender's journal has all changes up to this lineage, and has promised this epoch."""

    view: str
    lineage: Lineage
    promised: int = 0


class Planned(Struct, frozen=True, gc=False, kw_only=True, tag="Planned"):
    """The coordinator's plan, computed from the state at `based_position`.

    The log does not read the configuration, because two releases could read it differently. So the
    coordinator adds the interlock's limits and the options that the log needs. It reads them
    independently of the scheduler.
    """

    view: str
    number: int
    based_position: int
    plan: PackedPlan
    time_ms: int
    """The coordinator's wall clock, which becomes the cluster time."""
    limits: Limits = Limits()
    is_fencing_on: bool = True
    is_allowed_without_quorum: bool = False


class Halted(Struct, frozen=True, gc=False, kw_only=True, tag="Halted"):
    """The coordinator halts the plan with this number, in order to compute the next one."""

    view: str
    plan: int


class FailureCount(Struct, frozen=True, gc=False, kw_only=True):
    """The change of a fail count that a result causes, as decided by the sender.

    The attribute `name` is changed by `value`, which is `++` or `INFINITY`. The attribute
    `last_name` is set to `last_value`, the time of the failure.
    """

    name: str
    last_name: str
    value: str
    last_value: str


class HoldStep(StrEnum):
    """An event in a member's lease on a remote node."""

    TAKEN = "taken"
    """The member has connected, and the lease begins."""
    LEAVING = "leaving"
    """The remote node asks to shut down. The lease continues."""
    HANDED_ON = "handed-on"
    """The member has given up the lease, so that another member can take it."""
    CLOSED = "closed"
    """The member has closed the connection in an orderly way."""
    LOST = "lost"
    """The connection has failed, so it is not known what runs on the node."""


class Recalled(Struct, frozen=True, gc=False, kw_only=True):
    """A remote node's last one-time operation on one resource, as rows of the history."""

    rows: tuple[HistoryEntry, ...]
    failure: FailureCount | None = None


class HoldChange(Struct, frozen=True, gc=False, kw_only=True):
    """A change of a lease on a remote node.

    With `HoldStep.TAKEN`, it includes what the node has reported: its boot id, its machine, and its
    last operation on each resource (`deeds`).
    """

    hold: Hold
    step: HoldStep
    boot_id: str = ""
    deeds: tuple[Recalled, ...] = ()
    machine: Machine | None = None


class Reported(Struct, frozen=True, gc=False, kw_only=True):
    """The result of one operation on `node`, as its executor reports it."""

    node: NodeName
    ref: str = ""
    """The flight that this result ends. It is empty if there is none, as when the result of a
    recurring monitor changes."""
    rows: tuple[HistoryEntry, ...] = ()
    """The rows to add to the operation history."""
    forgets: tuple[tuple[str, str], ...] = ()
    """The rows to remove from it, as (resource, entry id)."""
    failure: FailureCount | None = None
    is_expected: bool = True
    """The result is the one that the plan expected. If not, a new plan is requested."""
    was_begun: bool = True
    """False if the executor dropped the action before its agent ran."""
    change: HoldChange | None = None
    """What the result means for a lease on a remote node."""
    proofs: tuple[Activation, ...] = ()
    """The activation records that the result changes, in their new form. The role Stopped ends
    one."""


class Results(Struct, frozen=True, gc=False, kw_only=True, tag="Results"):
    """A batch of one member's results. `number` counts the batches of its incarnation."""

    view: str
    node: NodeName
    boot_id: str
    incarnation: int
    number: int
    results: tuple[Reported, ...]


class FenceReported(Struct, frozen=True, gc=False, kw_only=True, tag="FenceReported"):
    """The result of a fencing.

    It marks the target as off only if the target's boot id and incarnation are still the ones given
    here. Otherwise the node has returned since, and may be running resources again.
    """

    view: str
    ref: str
    target: NodeName
    boot_id: str
    incarnation: int
    is_done: bool
    is_needless: bool = False
    """The fencing was cancelled before any command was sent, because its reason had gone."""
    device: str = ""
    exit_reason: str = ""
    time_ms: int = 0
    is_deviceless: bool = False
    """It failed because no device could be used."""


class Left(Struct, frozen=True, gc=False, kw_only=True, tag="Left"):
    """A clean leave: the sender's operations have ended, and its daemon is about to exit.

    Its activation records remain, and show what it has left running.
    """

    view: str
    node: NodeName
    boot_id: str
    incarnation: int
    disarms: tuple[NodeName, ...] = ()
    """The members to add to the set of disarmed nodes. Empty below feature level 9."""
    witness_of: tuple[NodeName, ...] = ()
    """The sender, if its journal records its leave. Beside 0.7.0, also the nodes whose custodian it
    is (`custody`)."""
    journaled: tuple[Activation, ...] | None = None
    """The members' records in the sender's journal (`custody`)."""


class Rearmed(Struct, frozen=True, gc=False, kw_only=True, tag="Rearmed"):
    """Remove the sender from the set of disarmed nodes. Its watchdog and sbd count again."""

    view: str


class GraceOver(Struct, frozen=True, gc=False, kw_only=True, tag="GraceOver"):
    """A missing daemon has not returned within its grace time, by the coordinator's clock."""

    view: str
    node: NodeName
    boot_id: str
    incarnation: int
    is_allowed_without_quorum: bool = False


class SeenDeadline(Struct, frozen=True, gc=False, kw_only=True, tag="SeenDeadline"):
    """The wait for nodes that have not been seen since the cold start is over (`dc-deadtime`)."""

    view: str


class Guarded(Struct, frozen=True, gc=False, kw_only=True, tag="Guarded"):
    """The sender promises that its watchdog resets the node if it loses quorum (ADR 14).

    From now on it feeds the watchdog only after a proof of quorum, or while it runs nothing that
    needs fencing. So the others may count the expiry of the watchdog as a fencing.
    """

    view: str
    node: NodeName
    boot_id: str
    incarnation: int
    reset_ms: int
    """The watchdog's timeout. 0 withdraws the promise, because the device has failed."""


class Digest(Struct, frozen=True, gc=False, kw_only=True, tag="Digest"):
    """The digest of the sender's state at a position. A member that differs restarts its daemon."""

    view: str
    position: int
    digest: str


class Ping(Struct, frozen=True, gc=False, kw_only=True, tag="Ping"):
    """A heartbeat or, with `wants_answer`, a request for a `Pong`.

    The answer proves that the view still exists. A member asks for one after a stall, and before it
    feeds its watchdog.
    """

    view: str
    nonce: int
    wants_answer: bool
    position: int = 0


class Pong(Struct, frozen=True, gc=False, kw_only=True, tag="Pong"):
    """The answer to a `Ping`, from the other member with the lowest node id.

    With the nonce 0, it says that a member's journal has the records of a `Left` (`custody`).
    """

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
    | Rearmed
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
    """The reason why a delivered message is not a valid entry.

    `code` is not-ours, format, length or garbled. `log.Log` also uses it, with the code internal,
    for an entry that raised an exception while a view was being formed.
    """

    code: str
    detail: str


def pack(body: bytes) -> tuple[int, bytes]:
    """Return the flags and the body of a frame. A large body is compressed."""
    if len(body) < COMPRESS_BYTES_MIN:
        return 0, body
    return COMPRESSED, zlib.compress(body, 1)


def unpack(flags: int, body: bytes, length: int) -> bytes | None:
    """Return the uncompressed body, or None if it is invalid or does not have `length` bytes."""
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
    """Return the frame of an entry. Plans and snapshots are already compressed."""
    plain = _ENCODER.encode(entry)
    flags, body = (0, plain) if isinstance(entry, Planned | Transfer) else pack(plain)
    return MAGIC + bytes((FORMAT, flags)) + len(plain).to_bytes(4, "big") + body


def decode_entry(payload: bytes) -> Entry | EntryError:
    """Return the entry in a frame, or the reason why it is invalid. This never raises."""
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
