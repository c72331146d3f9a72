"""What can happen to a replica: the closed union of events that `handle` takes.

Engine events come from Corosync (or the simulator) in the order in which it gave them. The ring's
own order holds for `Delivered` and `GroupChanged` only: `RingChanged` and `QuorumChanged` come from
other sockets, at any place between them (measured: up to 9,900 messages late).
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
    """Corosync's name for one membership. Compared for equality only: it is no order."""

    node_id: int
    sequence: int


class Departure(StrEnum):
    """Why a member is out of the group, as Corosync says it."""

    LEFT = "left"
    PROCESS_DOWN = "process-down"
    NODE_DOWN = "node-down"


class EngineConnected(Struct, frozen=True, gc=False, kw_only=True):
    """This daemon joined the group (again); what was known of the ring before is void."""

    address: MemberAddress


class EngineLost(Struct, frozen=True, gc=False, kw_only=True):
    """Corosync died or cannot be reached: quorum is lost at once."""


class Delivered(Struct, frozen=True, gc=False, kw_only=True):
    """One entry, whole, in the ring's order; also our own."""

    sender: MemberAddress
    payload: bytes


class GroupChanged(Struct, frozen=True, gc=False, kw_only=True):
    """The members of the process group from here on, in the ring's order."""

    members: tuple[MemberAddress, ...]
    joined: tuple[MemberAddress, ...] = ()
    left: tuple[tuple[MemberAddress, Departure], ...] = ()


class RingChanged(Struct, frozen=True, gc=False, kw_only=True):
    """Corosync's own membership: the nodes whose Corosync is in this ring."""

    ring_id: RingId
    node_ids: tuple[NodeId, ...]


class QuorumChanged(Struct, frozen=True, gc=False, kw_only=True):
    """Corosync's word on quorum, as of this ring id. `votes` are those configured, node by node."""

    ring_id: RingId
    is_quorate: bool
    quorum_votes: int
    votes: tuple[tuple[NodeId, int], ...] = ()
    device_votes: int = 0
    is_two_node: bool = False


class NodesConfigured(Struct, frozen=True, gc=False, kw_only=True):
    """The node list of corosync.conf, at the start and after each reload.

    A node that the file has no name for is called "", but by itself.
    """

    cluster_name: str
    nodes: tuple[tuple[NodeId, NodeName], ...]
    token_ms: int = 0
    """Corosync's token timeout; 0 if it is not known."""
    device_timeout_ms: int = 0
    """The `timeout` of the quorum device; 0 without one."""


class Submitted(Struct, frozen=True, gc=False, kw_only=True):
    """A local client wants something; exactly one `Answer` with this id follows."""

    request_id: RequestId
    request: Request


class OperationFinished(Struct, frozen=True, gc=False, kw_only=True):
    """An operation ended, or a recurring one changed its result."""

    result: OperationResult


class LineHeard(Struct, frozen=True, gc=False, kw_only=True):
    """A remote node said something."""

    line: int
    node: NodeName
    message: ToMember


class LineClosed(Struct, frozen=True, gc=False, kw_only=True):
    """A line to a remote node ended, or never came about."""

    line: int
    why: str
    is_refused: bool = False
    """The machine answers, and nothing listens on the port."""


class FenceDelayOver(Struct, frozen=True, gc=False, kw_only=True):
    """The delay of a fencing is over; the replica looks at the view again before it goes on."""

    operation_id: str


class FenceFinished(Struct, frozen=True, gc=False, kw_only=True):
    """A fence agent answered, or its time was over."""

    result: FenceResult


class NetworkProbed(Struct, frozen=True, gc=False, kw_only=True):
    """The answer to `ProbeNetwork`."""

    operation_id: str
    connection: Connection
    is_device_unreachable: bool = False


FenceEvent = FenceDelayOver | FenceFinished | NetworkProbed


class AddressProbed(Struct, frozen=True, gc=False, kw_only=True):
    """The answer to `ProbeAddress`. `hardware` is the MAC of the host that is in the way.

    `is_heard`: the gateway or another host has answered this node, and nothing is in the way.
    """

    probe: AddressProbe
    obstacle: Obstacle
    hardware: str = ""
    is_heard: bool = False


class LinksChanged(Struct, frozen=True, gc=False, kw_only=True):
    """The watched nodes with a link that has fallen silent, and when it was last heard."""

    silent: tuple[tuple[NodeId, int], ...]


class PlanComputed(Struct, frozen=True, gc=False, kw_only=True):
    """The scheduler's answer to `ComputePlan` with this token; `error` where it failed."""

    token: int
    plan: PackedPlan | None
    error: str = ""


class JournalWritten(Struct, frozen=True, gc=False, kw_only=True):
    """Everything up to this sequence number is on disk."""

    sequence: int


class JournalFailed(Struct, frozen=True, gc=False, kw_only=True):
    """The disk refused; what was not confirmed is not on it. Writing is tried again later."""

    sequence: int
    error: str


class TimerFired(Struct, frozen=True, gc=False, kw_only=True):
    """A timer set by `SetTimer` is due."""

    name: str


class WatchdogArmed(Struct, frozen=True, gc=False, kw_only=True):
    """The machine's watchdog is open: it resets the machine `reset_ms` after it was fed last.

    `reset_ms` is 0 where the device does not say it, or fails. `token_ms` is the time limit of
    Corosync's token (0: not known): so long and longer nothing is proved when a node is lost.
    `ring_ms` is how long at most, with consensus and quorum device (0: by the token alone). The
    event comes again when Corosync's timers change.
    """

    reset_ms: int
    token_ms: int
    ring_ms: int = 0


class InboxEmpty(Struct, frozen=True, gc=False, kw_only=True):
    """Nothing more waits to be dispatched: starts and promotes may be released."""


class StartsHeld(Struct, frozen=True, gc=False, kw_only=True):
    """Hold this node's starts back while it changes its own standby state, or allow them again."""

    is_held: bool


class LoopStalled(Struct, frozen=True, gc=False, kw_only=True):
    """The loop did not turn for this long (boot-time clock)."""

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
    | InboxEmpty
    | StartsHeld
    | LoopStalled
)
