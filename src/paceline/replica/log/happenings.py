"""Define the happenings: the notifications that `Log` returns after it has applied an entry.

The log only changes the state. A happening tells the local half that there may be something to do,
such as running an agent, writing the journal or answering a client. `Replica` passes each one to
the components in `member` after the entry's transaction is committed.

Happenings are neither sent nor stored, and handling one never changes the replicated state. Most
occur on every member, so a receiver checks whether it is the one that has to act.
"""

from msgspec import Struct

from paceline.model.activation import Activation, Refusal
from paceline.model.identifiers import NodeName, RequestId
from paceline.model.status import HistoryEntry, Reach
from paceline.replica.events import MemberAddress
from paceline.replica.log.entries import EntryError, Flight, Hello, Lineage, ViewEntry
from paceline.replica.log.journal_records import DurableState
from paceline.replica.log.tables import NodeRow
from paceline.replica.log.views import View


class ViewClosed(Struct, frozen=True, gc=False, kw_only=True):
    """The view has ended. Until the next one, only entries that form a view are applied."""


class HelloWanted(Struct, frozen=True, gc=False, kw_only=True):
    """An excluded member has returned, so every member must send a new Hello."""


class TransferWanted(Struct, frozen=True, gc=False, kw_only=True):
    """This member must send its snapshot, `state`, in a `Transfer` for the forming view.

    It is the base, or a member from which the base takes something over (`descendants`). The base
    gets this happening last, with the snapshots of those members in `contributed`.
    """

    view: str
    state: bytes
    contributed: tuple[bytes, ...] = ()
    has_descendant: bool = False
    """The first of `contributed` has the configuration that the base must adopt."""


class ViewEstablished(Struct, frozen=True, gc=False, kw_only=True):
    """A view is established, so plans can run and requests can be sent."""

    view: View
    was_replaced: bool
    """This member's state was replaced by the base's snapshot."""
    own_row_before: NodeRow | None = None
    own_history_before: tuple[HistoryEntry, ...] = ()
    """These two are what the base knew about this member before its Hello was applied."""
    superseded: DurableState | None = None
    """This member's previous durable state, if it had changes that the base's may lack."""
    why_superseded: str = ""


class ViewOpened(Struct, frozen=True, gc=False, kw_only=True):
    """Enough disks have promised the view's epoch, so changes can now be acknowledged."""

    view: View


class CopiesAwaited(Struct, frozen=True, gc=False, kw_only=True):
    """The members have quorum, but wait for these nodes, whose journals may be newer."""

    nodes: tuple[NodeName, ...]


class FoundStale(Struct, frozen=True, gc=False, kw_only=True):
    """A member still runs resources, although the member `by` has counted it as off."""

    node: NodeName
    by: NodeName


class FoundTooOld(Struct, frozen=True, gc=False, kw_only=True):
    """No view forms, because these members run a release before the last one (`old_members`)."""

    hellos: tuple[Hello, ...]
    can_keep_out: bool


class StateTaken(Struct, frozen=True, gc=False, kw_only=True):
    """The configuration or a ticket has changed, so the journal must be written."""


class RecordReleased(Struct, frozen=True, gc=False, kw_only=True):
    """An administrator has ended an activation record, so its node must drop its own copy too."""

    record: Activation
    user: str


class InterlockRefused(Struct, frozen=True, gc=False, kw_only=True):
    """The interlock has refused a start or promotion of a plan that was not outdated."""

    refusal: Refusal


class EpochRaised(Struct, frozen=True, gc=False, kw_only=True):
    """The epoch or the electorate has changed, but not the content. The journal must be written."""


class FlightBegan(Struct, frozen=True, gc=False, kw_only=True):
    """An action is now in flight, so its executor must run it."""

    flight: Flight


class FlightsHalted(Struct, frozen=True, gc=False, kw_only=True):
    """The plan was halted, so each executor must drop the starts that it has not yet begun."""


class FencingTooEarly(Struct, frozen=True, gc=False, kw_only=True):
    """The fencing of a node that was never seen is held, so the `dc-deadtime` timer must run."""


class BatchApplied(Struct, frozen=True, gc=False, kw_only=True):
    """A batch of results was applied, so its sender may send the next one."""

    node: NodeName
    incarnation: int
    number: int


class RequestApplied(Struct, frozen=True, gc=False, kw_only=True):
    """A request's answer is in the state, so its client can perhaps be answered now."""

    request_id: RequestId


class FencingCleared(Struct, frozen=True, gc=False, kw_only=True):
    """An administrator has cleaned up the fencing history of `target`, or of all if it is empty."""

    target: NodeName


class DurabilityMoved(Struct, frozen=True, gc=False, kw_only=True):
    """A member has reported a write to its journal, so a waiting change may now be acknowledged."""


class ShutdownReached(Struct, frozen=True, gc=False, kw_only=True):
    """The plan allows a node to shut down, because its managed resources have stopped or moved.

    `unmanaged_on` are the nodes with an active resource that the cluster would not stop.
    """

    node: NodeName
    unmanaged_on: tuple[str, ...] = ()


class NodeLeft(Struct, frozen=True, gc=False, kw_only=True):
    """A node's `Left` entry was applied."""

    node: NodeName
    boot_id: str
    incarnation: int


class NodeChanged(Struct, frozen=True, gc=False, kw_only=True):
    """A cluster node's `Presence` has changed. `before` is empty for a new node."""

    node: NodeName
    before: str
    after: str


class AttributeChanged(Struct, frozen=True, gc=False, kw_only=True):
    """A node's public transient attribute has changed. `value` is empty if it was deleted."""

    node: NodeName
    name: str
    value: str


class AttributesSettle(Struct, frozen=True, gc=False, kw_only=True):
    """Attributes have changed and more changes may follow, so plan only after this delay."""

    delay_ms: int


class PlanBegan(Struct, frozen=True, gc=False, kw_only=True):
    """A plan was accepted."""

    number: int
    actions: int


class PlanEnded(Struct, frozen=True, gc=False, kw_only=True):
    """A plan has nothing left to do. `is_done` is false if actions have failed or were held."""

    number: int
    is_done: bool


class Refused(Struct, frozen=True, gc=False, kw_only=True):
    """An entry was refused, on every member alike. `code` gives the reason."""

    sender: MemberAddress
    entry: ViewEntry
    code: str
    detail: str = ""


class Garbled(Struct, frozen=True, gc=False, kw_only=True):
    """A message was not a valid entry, or an entry that forms a view raised an exception."""

    sender: MemberAddress
    error: EntryError


class DigestDue(Struct, frozen=True, gc=False, kw_only=True):
    """The members compare their states at this position, so this member must send its digest."""

    position: int
    digest: str


class DigestHeard(Struct, frozen=True, gc=False, kw_only=True):
    """A member has sent its digest for a position."""

    sender: MemberAddress
    position: int
    digest: str


class PingHeard(Struct, frozen=True, gc=False, kw_only=True):
    """A member has asked for a `Pong`."""

    sender: MemberAddress
    nonce: int


class PongHeard(Struct, frozen=True, gc=False, kw_only=True):
    """A member has answered this node's `Ping`, or confirmed its `Left`."""

    sender: MemberAddress
    nonce: int


class MemberDropped(Struct, frozen=True, gc=False, kw_only=True):
    """A daemon that does not respond is excluded from views until it sends a Hello."""

    address: MemberAddress


class CopyDamaged(Struct, frozen=True, gc=False, kw_only=True):
    """A member of the forming view has a damaged journal, which could be read up to `lineage`."""

    node: NodeName
    lineage: Lineage


class FencingEnded(Struct, frozen=True, gc=False, kw_only=True):
    """A fencing has succeeded or failed."""

    target: NodeName
    action: str
    executor: NodeName
    is_done: bool
    device: str
    exit_reason: str


class RemoteChanged(Struct, frozen=True, gc=False, kw_only=True):
    """A lease on a remote node has begun or ended, or the node was fenced."""

    node: NodeName
    before: Reach
    after: Reach


class ResourceReported(Struct, frozen=True, gc=False, kw_only=True):
    """An operation's result was added to the history. `row` is its main row."""

    row: HistoryEntry
    node: NodeName
    executor: NodeName


Happening = (
    ViewClosed
    | HelloWanted
    | TransferWanted
    | ViewEstablished
    | ViewOpened
    | CopiesAwaited
    | FoundStale
    | FoundTooOld
    | StateTaken
    | RecordReleased
    | InterlockRefused
    | EpochRaised
    | FlightBegan
    | FlightsHalted
    | FencingTooEarly
    | BatchApplied
    | RequestApplied
    | FencingCleared
    | DurabilityMoved
    | ShutdownReached
    | NodeLeft
    | NodeChanged
    | RemoteChanged
    | AttributeChanged
    | AttributesSettle
    | PlanBegan
    | PlanEnded
    | Refused
    | Garbled
    | DigestDue
    | DigestHeard
    | PingHeard
    | PongHeard
    | MemberDropped
    | CopyDamaged
    | FencingEnded
    | ResourceReported
)
