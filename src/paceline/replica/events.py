"""The events that `Replica.handle` takes: everything that can happen to a replica.

Most are results of earlier effects (`effects`). The *engine* events come from Corosync or its
simulation, in the order in which the driver received them. Only `Delivered` and `GroupChanged` have
the same order on all members. `RingChanged` and `QuorumChanged` arrive on other sockets, and can
fall anywhere between those: they were measured up to 9,900 messages late. So they must never decide
whether an entry is accepted.
"""

from enum import StrEnum

from msgspec import Struct

from paceline.model.address_probe import AddressProbe, Obstacle
from paceline.model.client_network import Connection
from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.model.operation import FenceResult, OperationResult
from paceline.replica.packed_plans import PackedPlan
from paceline.replica.remote.messages import ToMember
from paceline.replica.requests import Request


class MemberAddress(Struct, frozen=True, gc=False, order=True):
    """A daemon in the process group: Corosync's node id and the daemon's process id."""

    node_id: NodeId
    pid: int


class RingId(Struct, frozen=True, gc=False, order=True):
    """Corosync's id of one membership. Compare it only for equality: a newer one can be lower."""

    node_id: int
    sequence: int


class Departure(StrEnum):
    """The reason that Corosync gives for a member's departure from the process group."""

    LEFT = "left"
    PROCESS_DOWN = "process-down"
    NODE_DOWN = "node-down"


class EngineConnected(Struct, frozen=True, gc=False, kw_only=True):
    """This daemon has joined the process group. What it knew of an earlier ring is now invalid."""

    address: MemberAddress


class EngineLost(Struct, frozen=True, gc=False, kw_only=True):
    """Corosync has died or cannot be reached, so this member has lost quorum."""


class Delivered(Struct, frozen=True, gc=False, kw_only=True):
    """Corosync has delivered one complete entry, in total order. That includes our own entries."""

    sender: MemberAddress
    payload: bytes


class GroupChanged(Struct, frozen=True, gc=False, kw_only=True):
    """The process group's membership has changed. This event is ordered with the entries."""

    members: tuple[MemberAddress, ...]
    joined: tuple[MemberAddress, ...] = ()
    left: tuple[tuple[MemberAddress, Departure], ...] = ()


class RingChanged(Struct, frozen=True, gc=False, kw_only=True):
    """Corosync has formed a new ring of these nodes. Their daemons need not be running."""

    ring_id: RingId
    node_ids: tuple[NodeId, ...]


class QuorumChanged(Struct, frozen=True, gc=False, kw_only=True):
    """Corosync reports the quorum state of this ring.

    `quorum_votes` is how many votes quorum needs, `votes` are each node's configured votes, and
    `device_votes` are those of the quorum device.
    """

    ring_id: RingId
    is_quorate: bool
    quorum_votes: int
    votes: tuple[tuple[NodeId, int], ...] = ()
    device_votes: int = 0
    is_two_node: bool = False


class NodesConfigured(Struct, frozen=True, gc=False, kw_only=True):
    """The node list of corosync.conf, at startup and after each reload.

    Another node that has no name in that file has the name "" here.
    """

    cluster_name: str
    nodes: tuple[tuple[NodeId, NodeName], ...]
    token_ms: int = 0
    """Corosync's token timeout; 0 if it is not known."""
    device_timeout_ms: int = 0
    """The `timeout` of the quorum device; 0 without one."""


class Submitted(Struct, frozen=True, gc=False, kw_only=True):
    """A local client has made a request. Exactly one `Reply` with this id follows."""

    request_id: RequestId
    request: Request


class OperationFinished(Struct, frozen=True, gc=False, kw_only=True):
    """An operation has ended, or a recurring one has changed its result."""

    result: OperationResult


class LineHeard(Struct, frozen=True, gc=False, kw_only=True):
    """A remote node has sent a message on the connection `line`."""

    line: int
    node: NodeName
    message: ToMember


class LineClosed(Struct, frozen=True, gc=False, kw_only=True):
    """A connection to a remote node has closed, or could not be opened."""

    line: int
    why: str
    is_refused: bool = False
    """The connection was refused: the machine is up, but nothing listens on the port."""


class FenceDelayOver(Struct, frozen=True, gc=False, kw_only=True):
    """A `WaitFenceDelay` has ended. The replica checks the view again before it goes on."""

    operation_id: str


class FenceFinished(Struct, frozen=True, gc=False, kw_only=True):
    """A fence agent has exited or timed out."""

    result: FenceResult


class NetworkProbed(Struct, frozen=True, gc=False, kw_only=True):
    """The answer to `ProbeNetwork`."""

    operation_id: str
    connection: Connection
    is_device_unreachable: bool = False


FenceEvent = FenceDelayOver | FenceFinished | NetworkProbed


class AddressProbed(Struct, frozen=True, gc=False, kw_only=True):
    """The answer to `ProbeAddress`. `hardware` is the MAC address of the host in the way, if any.

    `is_heard` means that there is no obstacle, and the gateway or another host has answered.
    """

    probe: AddressProbe
    obstacle: Obstacle
    hardware: str = ""
    is_heard: bool = False


class LinksChanged(Struct, frozen=True, gc=False, kw_only=True):
    """The watched nodes that now have a silent link, each with the time when it was last heard."""

    silent: tuple[tuple[NodeId, int], ...]


class PlanComputed(Struct, frozen=True, gc=False, kw_only=True):
    """The answer to the `ComputePlan` with this token: a plan, or the scheduler's `error`."""

    token: int
    plan: PackedPlan | None
    error: str = ""


class JournalWritten(Struct, frozen=True, gc=False, kw_only=True):
    """Every `WriteJournal` up to this sequence number is on disk."""

    sequence: int


class JournalFailed(Struct, frozen=True, gc=False, kw_only=True):
    """A write to the journal has failed. Nothing after the last `JournalWritten` counts as stored.

    The replica retries later.
    """

    sequence: int
    error: str


class TimerFired(Struct, frozen=True, gc=False, kw_only=True):
    """A timer set by `SetTimer` is due."""

    name: str


class WatchdogArmed(Struct, frozen=True, gc=False, kw_only=True):
    """The watchdog device is open, and resets the machine `reset_ms` after it was last fed.

    `reset_ms` is 0 if the device does not report its timeout, or has failed. `token_ms` is
    Corosync's token timeout, or 0 if that is unknown. `ring_ms` is the longest time for which
    Corosync may deliver nothing after a node is lost, including consensus and the quorum device; if
    it is 0, it is derived from the token. The watchdog must outlast that time, because no proof of
    quorum is possible during it. The event is repeated when Corosync's timers change.
    """

    reset_ms: int
    token_ms: int
    ring_ms: int = 0


class DeviceConnectionRead(Struct, frozen=True, gc=False, kw_only=True):
    """The answer to `ReadDeviceConnection`.

    `connection` differs for each connection to the quorum device. It is empty if there is none, or
    if that is not known.
    """

    number: int
    connection: str


class InboxEmpty(Struct, frozen=True, gc=False, kw_only=True):
    """The driver has no more events queued, so the replica's knowledge is as fresh as it can be.

    Starts, promotions and fence commands are launched only at this event.
    """


class StartsHeld(Struct, frozen=True, gc=False, kw_only=True):
    """Hold back this node's starts, or allow them again, while it puts itself in standby mode."""

    is_held: bool


class LoopStalled(Struct, frozen=True, gc=False, kw_only=True):
    """The daemon's event loop has not run for this long, measured on the boot-time clock."""

    stalled_ms: int


EngineEvent = EngineConnected | EngineLost | Delivered | GroupChanged | RingChanged | QuorumChanged
Event = (
    EngineEvent
    | NodesConfigured
    | Submitted
    | OperationFinished
    | LineHeard
    | LineClosed
    | FenceDelayOver
    | FenceFinished
    | NetworkProbed
    | AddressProbed
    | LinksChanged
    | PlanComputed
    | JournalWritten
    | JournalFailed
    | TimerFired
    | WatchdogArmed
    | DeviceConnectionRead
    | InboxEmpty
    | StartsHeld
    | LoopStalled
)
