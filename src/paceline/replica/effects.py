"""What a replica asks of the world: the closed union of effects that `handle` returns, in order."""

from msgspec import Struct

from paceline.model.address_probe import AddressProbe
from paceline.model.client_network import VirtualAddress
from paceline.model.identifiers import NodeId, NodeName, RequestId, ResourceId
from paceline.model.operation import FenceOperation, Operation
from paceline.model.status import ClusterStatus
from paceline.replica.remote.messages import ToNode
from paceline.replica.requests import RequestAnswer


class Send(Struct, frozen=True, gc=False, kw_only=True):
    """Multicast one entry to the group (the engine fragments and queues)."""

    payload: bytes


class WriteJournal(Struct, frozen=True, gc=False, kw_only=True):
    """Append these records to the journal, one sync for all; then `JournalWritten(sequence)`.

    `checkpoint`, where it is not None, is the whole durable state: the journal may begin anew with
    it (written aside and renamed), before the records.
    """

    sequence: int
    records: tuple[bytes, ...]
    checkpoint: bytes | None = None


class WriteCib(Struct, frozen=True, gc=False, kw_only=True):
    """Write cib.xml aside and rename it (for people and tools; the journal is the truth)."""

    configuration: bytes
    version: str


class KeepCib(Struct, frozen=True, gc=False, kw_only=True):
    """Keep a configuration that lost at a merge in a file of its own: for people, never used."""

    configuration: bytes
    version: str
    winner: bytes = b""
    """What replaces it, unless tickets were lost too. Some differences from it need no file."""


class KeepStanding(Struct, frozen=True, gc=False, kw_only=True):
    """Keep, until this machine's boot ends, whether this boot took part in an opened view.

    Before the effects that follow. A daemon that starts again in the same boot gets it back as
    `Stored.was_current`, and with it the epoch that this disk had promised by then.
    """

    is_current: bool
    promised: int = 0


class KeepVolatile(Struct, frozen=True, gc=False, kw_only=True):
    """Keep this until the machine's boot ends, before the effects that follow.

    The next daemon gets it as `Stored.volatile`. If it cannot be kept, nothing older may remain.
    """

    content: bytes


class FeedWatchdog(Struct, frozen=True, gc=False, kw_only=True):
    """The machine's watchdog may be fed until this moment of the boot-time clock.

    The first one opens the device, which arms it; then `WatchdogArmed`.
    """

    until_ms: int


class Execute(Struct, frozen=True, gc=False, kw_only=True):
    """Begin an operation; `OperationFinished` follows (for a recurring one at each change).

    From now on at most `at_once` that are not recurring run beside one another; 0: the executor's
    own limit.
    """

    operation: Operation
    at_once: int = 0


class CancelRecurring(Struct, frozen=True, gc=False, kw_only=True):
    """End a recurring operation; a run that is under way is let finish and not reported."""

    resource: ResourceId
    task: str
    interval_ms: int


class Dial(Struct, frozen=True, gc=False, kw_only=True):
    """Open a line to a remote node, both sides verified; `LineHeard` or `LineClosed` follow."""

    line: int
    node: NodeName
    address: str
    port: int


class Say(Struct, frozen=True, gc=False, kw_only=True):
    """Send on a line, in order, as soon as it is open; on one that has ended it is lost."""

    line: int
    message: ToNode


class HangUp(Struct, frozen=True, gc=False, kw_only=True):
    """End a line."""

    line: int


class WaitFenceDelay(Struct, frozen=True, gc=False, kw_only=True):
    """Wait, then say `FenceDelayOver`."""

    operation_id: str
    delay_ms: int


class HoldDeviceChecks(Struct, frozen=True, gc=False, kw_only=True):
    """Let the starts and monitors of fence devices wait for so long, as during a fence agent."""

    lasts_ms: int


class ExecuteFence(Struct, frozen=True, gc=False, kw_only=True):
    """Run a fence agent; `FenceFinished` follows."""

    operation: FenceOperation


class ProbeNetwork(Struct, frozen=True, gc=False, kw_only=True):
    """Test the carrier and the gateway on the clients' networks; `NetworkProbed` follows.

    `devices` are the addresses of the fence devices for `target`, to be asked by ARP or NDP.
    Without `is_for_clients`, only they are tested.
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
    """Let the requests of a probe that has just succeeded go on for so long; 0 ends them."""

    address: str
    lasts_ms: int


class AnnounceAddress(Struct, frozen=True, gc=False, kw_only=True):
    """Tell the network that this node has the address, if it has."""

    address: str


class LimitLifetimes(Struct, frozen=True, gc=False, kw_only=True):
    """From now on, exactly these addresses expire unless renewed. This outlasts the daemon."""

    addresses: tuple[str, ...]


class WatchLinks(Struct, frozen=True, gc=False, kw_only=True):
    """From now on, say `LinksChanged` when one of these nodes falls silent or is heard again."""

    node_ids: tuple[NodeId, ...]


class ComputePlan(Struct, frozen=True, gc=False, kw_only=True):
    """Ask the scheduler; `PlanComputed(token)` follows. A newer request replaces an older one.

    `configuration` may be left out by the driver where the scheduler has that `version` already.
    """

    token: int
    version: str
    configuration: bytes
    status: ClusterStatus


class KeepPlanInput(Struct, frozen=True, gc=False, kw_only=True):
    """Save what the scheduler was asked, for a bug report: the interlock refused its plan."""

    configuration: bytes
    status: ClusterStatus


class SetTimer(Struct, frozen=True, gc=False, kw_only=True):
    """Fire `TimerFired(name)` at `at_ms` of the boot-time clock; replaces one of the same name."""

    name: str
    at_ms: int


class CancelTimer(Struct, frozen=True, gc=False, kw_only=True):
    """Forget a timer; unknown names are fine."""

    name: str


class Reply(Struct, frozen=True, gc=False, kw_only=True):
    """Answer a local client's request."""

    request_id: RequestId
    answer: RequestAnswer


class Note(Struct, frozen=True, gc=False, kw_only=True):
    """A decision or an observation for the log, as data; one line each.

    `level` is debug, info, notice, warning or error; `code` a stable word.
    """

    level: str
    code: str
    message: str
    facts: tuple[tuple[str, str], ...] = ()
    position: int = 0


class RaiseAlert(Struct, frozen=True, gc=False, kw_only=True):
    """Something that alert agents are told: `kind` is node, fencing, resource or attribute."""

    kind: str
    node: NodeName
    facts: tuple[tuple[str, str], ...]
    position: int


EXIT_STAYS_DOWN = 100
"""Pacemaker's habit for states that only a person can end."""


class Leave(Struct, frozen=True, gc=False, kw_only=True):
    """Leave the group and end the daemon; `exit_status` 0 after a clean shutdown.

    `EXIT_STAYS_DOWN` asks the service runner not to start it again.
    `is_clean` says that nothing runs here unknown to the others, so watchdog and sbd may stop.
    `self_fencing` (`reboot` or `off`) is done to the machine first. If that fails, the next daemon
    stops the services.
    """

    exit_status: int = 0
    is_clean: bool = False
    why: str = ""
    self_fencing: str = ""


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
