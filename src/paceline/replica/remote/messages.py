"""The messages between a member and a remote node (ADR 16, docs/guide/remote-nodes.md).

A `Hold` is a lease: one member's exclusive right to run operations on the node. It begins when that
member starts the node's connection resource. It has no expiry, and survives the loss of a TCP
connection (a `line` in the code). It ends when it is released or a newer lease replaces it.

    member                                 remote node
    Take                 ------------->    ends the previous lease, and waits for its operations
                         <-------------    Taken, with each resource's last operation; or Denied
    Run, Cancel, Beat    <------------>    Ended, Beat
    Release              <------------>    Released

A new field must have a default, so that different releases understand each other.
"""

from msgspec import Struct

from paceline.model.activation import REMOTE_PORT
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.operation import Operation, OperationResult
from paceline.model.plan import Agent, PlannedAction
from paceline.model.status import HistoryEntry, OperationOutcome

PORT = REMOTE_PORT
CONNECTION_AGENT = Agent(agent_class="ocf", provider="pacemaker", agent_type="remote")
"""The agent of a connection resource. It is not a program: the member that runs the resource holds
the lease on the remote node of the same name.
"""
INTERRUPTED = "the remote node's service ended while this ran"
"""The exit reason of an interrupted operation. Members compare it, so it must not change."""


class Hold(Struct, frozen=True, gc=False, order=True, kw_only=True):
    """The identity of a lease that `member` has on `node`.

    `epoch` and `position` are those of the log when the member ran the connection's start. So a
    newer lease compares as greater, which makes it a fencing token.
    """

    epoch: int
    position: int
    member: NodeName
    node: NodeName


class Deed(Struct, frozen=True, gc=False, kw_only=True):
    """A resource's last non-recurring operation on the node, without its parameters.

    The node keeps these until it reboots. They tell a new lease holder what is running there.
    """

    action: PlannedAction
    result: OperationResult


class Take(Struct, frozen=True, gc=False, kw_only=True, tag="Take"):
    """The first message on a connection: begin this lease, or resume it after a reconnect.

    With `is_resumed`, the node accepts only if this is still its current lease.
    """

    hold: Hold
    is_resumed: bool = False


class Run(Struct, frozen=True, gc=False, kw_only=True, tag="Run"):
    """Run an operation. If a non-recurring one is sent again, it is not run a second time."""

    operation: Operation
    at_once: int = 0
    """The limit for parallel operations, as in `Execute`."""
    only_if_begun: bool = False
    """Only ask for the result. If the node never received the operation, report it as cancelled."""
    secrets: tuple[tuple[str, str], ...] = ()
    """The values of the operation's `lrm://` parameters. They are added just before it is sent."""

    def __repr__(self) -> str:
        """Return a representation without the secrets."""
        return f"Run({self.operation.operation_id})"


class Cancel(Struct, frozen=True, gc=False, kw_only=True, tag="Cancel"):
    """Cancel a recurring operation."""

    resource: ResourceId
    task: str
    interval_ms: int


class Release(Struct, frozen=True, gc=False, kw_only=True, tag="Release"):
    """End the lease. `is_moving` means that another member is about to take the node."""

    is_moving: bool = False


class Beat(Struct, frozen=True, gc=False, kw_only=True, tag="Beat"):
    """A heartbeat, which the node answers. In an answer, `is_leaving` asks for a shutdown."""

    is_leaving: bool = False


class Taken(Struct, frozen=True, gc=False, kw_only=True, tag="Taken"):
    """The lease is granted.

    For a new lease, no operation is running any more, and `deeds` covers every resource that has
    had an operation in this boot. For a resumed one, only `boot_id` is set.
    """

    boot_id: str
    deeds: tuple[Deed, ...] = ()
    machine_id: str = ""


class Denied(Struct, frozen=True, gc=False, kw_only=True, tag="Denied"):
    """The sender does not hold the lease. `holder` had it last; "" if none has since the boot."""

    holder: NodeName


class Ended(Struct, frozen=True, gc=False, kw_only=True, tag="Ended"):
    """An operation has ended, or a recurring one has changed its result."""

    result: OperationResult


class Released(Struct, frozen=True, gc=False, kw_only=True, tag="Released"):
    """The answer to `Release`: the lease has ended, and the recurring operations are cancelled."""


ToNode = Take | Run | Cancel | Release | Beat
ToMember = Taken | Denied | Ended | Released | Beat


def is_interrupted(result: HistoryEntry) -> bool:
    """Return whether the result is unknown because the remote node's daemon died meanwhile."""
    return result.outcome is OperationOutcome.UNKNOWN and result.exit_reason == INTERRUPTED


def plain_result(
    operation: Operation, outcome: OperationOutcome, rc: int, *, wall_ms: int, reason: str = ""
) -> OperationResult:
    """Return a result that Paceline makes up itself, because no agent has given one."""
    action = operation.action
    agent = action.agent or CONNECTION_AGENT
    entry = HistoryEntry(
        entry_id="",
        resource=action.resource,
        agent_class=agent.agent_class,
        provider=agent.provider,
        agent_type=agent.agent_type,
        task=action.task,
        interval_ms=action.interval_ms,
        call_id=operation.call_id,
        outcome=outcome,
        rc=rc,
        target_rc=action.target_rc,
        exit_reason=reason,
        last_run_ms=wall_ms,
        last_rc_change_ms=wall_ms,
    )
    return OperationResult(operation_id=operation.operation_id, action_id=action.id, entry=entry)
