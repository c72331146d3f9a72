"""What a member and a remote node say to each other (docs/guide/remote-nodes.md).

A *line* is one TCP connection. A *hold* is one member's sole right to have operations run on the
node: it begins with the start of the connection resource, and outlives lines.

    member                                 remote node
    Take                 ------------->    the hold before is over; its operations end
                         <-------------    Taken, with the last deed of each resource; or Denied
    Run, Cancel, Beat    <------------>    Ended, Beat
    Release              <------------>    Released

Fields may be added with a default; that is how two releases talk.
"""

from msgspec import Struct

from paceline.model.activation import REMOTE_PORT
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.operation import Operation, OperationResult
from paceline.model.plan import Agent, PlannedAction
from paceline.model.status import HistoryEntry, OperationOutcome

PORT = REMOTE_PORT
CONNECTION_AGENT = Agent(agent_class="ocf", provider="pacemaker", agent_type="remote")
"""No program: the member that runs this resource holds the node of the same name."""
INTERRUPTED = "the remote node's service ended while this ran"


class Hold(Struct, frozen=True, gc=False, order=True, kw_only=True):
    """Names one hold by where the log ordered it; a later one is greater."""

    epoch: int
    position: int
    member: NodeName
    node: NodeName


class Deed(Struct, frozen=True, gc=False, kw_only=True):
    """The last one-time operation of a resource on the node, without its parameters."""

    action: PlannedAction
    result: OperationResult


class Take(Struct, frozen=True, gc=False, kw_only=True, tag="Take"):
    """The first word on a line. `is_resumed`: only if nobody else had the node meanwhile."""

    hold: Hold
    is_resumed: bool = False


class Run(Struct, frozen=True, gc=False, kw_only=True, tag="Run"):
    """Begin an operation; one that is said again is not run again."""

    operation: Operation
    at_once: int = 0
    only_if_begun: bool = False
    """Asks for its end, and begins nothing."""
    secrets: tuple[tuple[str, str], ...] = ()
    """The values of its `lrm://` parameters, put in as it leaves the member."""

    def __repr__(self) -> str:
        """Return it without its secrets."""
        return f"Run({self.operation.operation_id})"


class Cancel(Struct, frozen=True, gc=False, kw_only=True, tag="Cancel"):
    """End a recurring operation."""

    resource: ResourceId
    task: str
    interval_ms: int


class Release(Struct, frozen=True, gc=False, kw_only=True, tag="Release"):
    """The hold ends. `is_moving`: another member is about to take the node."""

    is_moving: bool = False


class Beat(Struct, frozen=True, gc=False, kw_only=True, tag="Beat"):
    """A sign of life; the node answers each. `is_leaving`: its service was asked to stop."""

    is_leaving: bool = False


class Taken(Struct, frozen=True, gc=False, kw_only=True, tag="Taken"):
    """The hold stands. For a new one nothing is under way, and `deeds` are all of this boot's."""

    boot_id: str
    deeds: tuple[Deed, ...] = ()
    machine_id: str = ""


class Denied(Struct, frozen=True, gc=False, kw_only=True, tag="Denied"):
    """The hold does not stand. `holder` has the node; nobody, where it has booted."""

    holder: NodeName


class Ended(Struct, frozen=True, gc=False, kw_only=True, tag="Ended"):
    """An operation ended, or a recurring one changed its result."""

    result: OperationResult


class Released(Struct, frozen=True, gc=False, kw_only=True, tag="Released"):
    """The hold has ended, and nothing is under way."""


ToNode = Take | Run | Cancel | Release | Beat
ToMember = Taken | Denied | Ended | Released | Beat


def is_interrupted(result: HistoryEntry) -> bool:
    """Say whether the result is unknown because the remote node's daemon ended meanwhile."""
    return result.outcome is OperationOutcome.UNKNOWN and result.exit_reason == INTERRUPTED


def plain_result(
    operation: Operation, outcome: OperationOutcome, rc: int, *, wall_ms: int, reason: str = ""
) -> OperationResult:
    """Return a result that no agent gave."""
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
