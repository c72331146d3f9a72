"""The effects that `Replica.handle` returns: all the I/O that a replica can ask for.

The driver must carry them out in order. If an effect has a result, that comes back as an event
(`events`), which the effect's docstring names.
"""

from msgspec import Struct

from paceline.model.address_probe import AddressProbe
from paceline.model.client_network import VirtualAddress
from paceline.model.identifiers import NodeId, NodeName, RequestId, ResourceId
from paceline.model.operation import FenceOperation, Operation
from paceline.model.status import ClusterStatus
from paceline.replica.remote.messages import ToNode
from paceline.replica.requests import RequestAnswer


class Send(Struct, frozen=True, gc=False, kw_only=True):
    """Multicast one entry to the process group. The driver fragments and queues it as needed."""

    payload: bytes


class WriteJournal(Struct, frozen=True, gc=False, kw_only=True):
    """Append these records to the journal with one sync; `JournalWritten(sequence)` follows.

    If that fails, `JournalFailed` follows instead. A `checkpoint` is the whole durable state. With
    one, the driver may replace the journal atomically by a new file that begins with it.
    """

    sequence: int
    records: tuple[bytes, ...]
    checkpoint: bytes | None = None


class WriteCib(Struct, frozen=True, gc=False, kw_only=True):
    """Replace cib.xml atomically. It is a copy for users and tools; the journal is the original."""

    configuration: bytes
    version: str


class KeepCib(Struct, frozen=True, gc=False, kw_only=True):
    """Save a configuration that was discarded in a merge, so that an administrator can read it."""

    configuration: bytes
    version: str
    winner: bytes = b""
    """The configuration that replaces it; empty if tickets were lost too.

    The driver compares the two, because some differences are not worth a file.
    """


class KeepStanding(Struct, frozen=True, gc=False, kw_only=True):
    """Store until the next reboot whether this node's journal is current.

    No acknowledged change can have bypassed a current journal (`member.storage.disk`). `promised`
    is the epoch that the journal had promised by then. Both must be stored before any later effect.
    The next daemon of this boot gets them as `Stored.was_current` and `Stored.promised`, and
    `connection` as `Stored.connection`.
    """

    is_current: bool
    promised: int = 0
    connection: str = ""
    """The last connection to the quorum device that is known to have begun before this node last
    heard from the others (`member.views.device_connection`)."""


class KeepVolatile(Struct, frozen=True, gc=False, kw_only=True):
    """Store the volatile state until the next reboot, before carrying out any later effect.

    The next daemon gets it as `Stored.volatile`. If it cannot be stored, the older content must be
    removed, because that would be stale.
    """

    content: bytes


class FeedWatchdog(Struct, frozen=True, gc=False, kw_only=True):
    """Allow the watchdog to be fed until this time on the boot-time clock.

    The first of these effects opens the device, which arms it, and `WatchdogArmed` follows.
    """

    until_ms: int


class ReconnectQuorumDevice(Struct, frozen=True, gc=False, kw_only=True):
    """Restart this node's client of the quorum device. The node loses the device's vote by that."""


class ReadDeviceConnection(Struct, frozen=True, gc=False, kw_only=True):
    """Find out which connection to the quorum device this node has now.

    `DeviceConnectionRead` with the same number always follows.
    """

    number: int


class Execute(Struct, frozen=True, gc=False, kw_only=True):
    """Start an operation. `OperationFinished` follows; for a recurring one, at each new result.

    `at_once` sets how many non-recurring operations may run in parallel from now on. With 0,
    `adapters.executor` uses its own limit.
    """

    operation: Operation
    at_once: int = 0


class CancelRecurring(Struct, frozen=True, gc=False, kw_only=True):
    """Cancel a recurring operation. A run in progress may finish, but is not reported."""

    resource: ResourceId
    task: str
    interval_ms: int


class Dial(Struct, frozen=True, gc=False, kw_only=True):
    """Open a mutually authenticated connection to a remote node.

    `line` is the number that identifies the connection in `Say`, `HangUp`, and the events
    `LineHeard` and `LineClosed` that follow.
    """

    line: int
    node: NodeName
    address: str
    port: int


class Say(Struct, frozen=True, gc=False, kw_only=True):
    """Send a message to a remote node, in order, once the connection is open.

    If the connection has closed, the message is dropped.
    """

    line: int
    message: ToNode


class HangUp(Struct, frozen=True, gc=False, kw_only=True):
    """Close a connection to a remote node."""

    line: int


class WaitFenceDelay(Struct, frozen=True, gc=False, kw_only=True):
    """Wait for `delay_ms`; `FenceDelayOver` follows."""

    operation_id: str
    delay_ms: int


class HoldDeviceChecks(Struct, frozen=True, gc=False, kw_only=True):
    """Postpone the starts and monitors of fence devices, to keep the devices free for fencing."""

    lasts_ms: int


class ExecuteFence(Struct, frozen=True, gc=False, kw_only=True):
    """Run a fence agent; `FenceFinished` follows."""

    operation: FenceOperation


class ProbeNetwork(Struct, frozen=True, gc=False, kw_only=True):
    """Test the carrier and the gateway on the networks of `addresses`; `NetworkProbed` follows.

    `devices` are the addresses of the fence devices for `target`, which are tested by ARP or NDP.
    If `is_for_clients` is false, only they are tested.
    """

    operation_id: str
    addresses: tuple[VirtualAddress, ...]
    target: NodeName
    devices: tuple[str, ...]
    is_for_clients: bool = True


class ProbeAddress(Struct, frozen=True, gc=False, kw_only=True):
    """Ask the network whether an address is free; `AddressProbed` follows."""

    probe: AddressProbe


class ClaimAddress(Struct, frozen=True, gc=False, kw_only=True):
    """Keep sending the requests of a successful probe for `lasts_ms`; 0 stops them.

    They make other nodes' probes fail while the agent is still adding the address.
    """

    address: str
    lasts_ms: int


class AnnounceAddress(Struct, frozen=True, gc=False, kw_only=True):
    """Announce on the network that this node has the address, if it really has it."""

    address: str


class LimitLifetimes(Struct, frozen=True, gc=False, kw_only=True):
    """Give exactly these addresses a lifetime, so that the kernel removes them unless renewed.

    The choice stays in effect after the daemon exits.
    """

    addresses: tuple[str, ...]


class WatchLinks(Struct, frozen=True, gc=False, kw_only=True):
    """From now on, report `LinksChanged` when one of these nodes falls silent or is heard again."""

    node_ids: tuple[NodeId, ...]


class ComputePlan(Struct, frozen=True, gc=False, kw_only=True):
    """Run the scheduler; `PlanComputed(token)` follows. A newer request replaces an older one.

    The driver need not pass `configuration` on if the scheduler already has that `version`.
    """

    token: int
    version: str
    configuration: bytes
    status: ClusterStatus


class KeepPlanInput(Struct, frozen=True, gc=False, kw_only=True):
    """Save the scheduler's input for a bug report, because the interlock has refused its plan."""

    configuration: bytes
    status: ClusterStatus


class SetTimer(Struct, frozen=True, gc=False, kw_only=True):
    """Deliver `TimerFired(name)` at `at_ms` on the boot-time clock.

    This replaces any timer of the same name.
    """

    name: str
    at_ms: int


class CancelTimer(Struct, frozen=True, gc=False, kw_only=True):
    """Cancel a timer. An unknown name is ignored."""

    name: str


class Reply(Struct, frozen=True, gc=False, kw_only=True):
    """Answer a local client's request."""

    request_id: RequestId
    answer: RequestAnswer


class Note(Struct, frozen=True, gc=False, kw_only=True):
    """Write one line about a decision or an observation to the daemon's log.

    `level` is debug, info, notice, warning or error. `code` is a stable identifier for programs,
    and `position` is the position in the replicated log at that time.
    """

    level: str
    code: str
    message: str
    facts: tuple[tuple[str, str], ...] = ()
    position: int = 0


class RaiseAlert(Struct, frozen=True, gc=False, kw_only=True):
    """Notify the alert agents. `kind` is node, fencing, resource or attribute."""

    kind: str
    node: NodeName
    facts: tuple[tuple[str, str], ...]
    position: int


EXIT_STAYS_DOWN = 100
"""The exit status after which systemd does not restart the daemon, because an administrator must
act first. Pacemaker uses the same.
"""


class Leave(Struct, frozen=True, gc=False, kw_only=True):
    """Leave the process group and exit. `exit_status` is 0 after a clean shutdown.

    `is_clean` says that nothing runs here without the others knowing it, so the watchdog and sbd
    may be stopped. If `self_fencing` is `reboot` or `off`, the driver first does that to the
    machine. If that fails, the daemon exits as usual.
    """

    exit_status: int = 0
    is_clean: bool = False
    why: str = ""
    self_fencing: str = ""
    is_stale: bool = False
    """It has joined a ring of nodes that had counted it as off, so its clock may be late too.

    Corosync leaves that ring before the reset. Otherwise the others would lose this node a second
    time, and a quorum device could give its next boot the vote before they have a new ring.
    """


AddressEffect = (
    ProbeNetwork | ProbeAddress | ClaimAddress | AnnounceAddress | WatchLinks | LimitLifetimes
)
Effect = (
    Send
    | WriteJournal
    | WriteCib
    | KeepCib
    | KeepStanding
    | KeepVolatile
    | FeedWatchdog
    | ReconnectQuorumDevice
    | ReadDeviceConnection
    | Execute
    | CancelRecurring
    | Dial
    | Say
    | HangUp
    | WaitFenceDelay
    | HoldDeviceChecks
    | ExecuteFence
    | AddressEffect
    | ComputePlan
    | KeepPlanInput
    | SetTimer
    | CancelTimer
    | Reply
    | Note
    | RaiseAlert
    | Leave
)
