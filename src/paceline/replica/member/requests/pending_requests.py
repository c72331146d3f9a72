"""Track the requests of this node's clients until they are answered, and turn them into entries.

    submitted --there is a view: send the entry--> sent --the log applies it--> applied
    sent      --a new view with quorum: send it again--> sent
    sent      --a new view without quorum--> answered "unknown"
    sent      --the log refuses it--> answered "refused"
    applied   --enough disks have it, or it needs none--> answered "acknowledged"
    applied   --the disks take too long, or too few are present--> answered "not yet safe"
    submitted --`REQUEST_WAIT_MS`--> answered "refused"; once it was sent, "unknown"

Every request has an id, under which the log remembers its answer. So sending it again never applies
it twice, and a client that got "not yet safe" or "unknown" can ask again with the same id (DESIGN
5). `answering` drives these steps.
"""

from msgspec import Struct

from paceline.model.errors import check
from paceline.model.identifiers import NodeName, RequestId
from paceline.replica.log.entries import (
    ActivationReleased,
    AttributesSet,
    Changed,
    ConfirmedOff,
    FailureDeclared,
    FenceWanted,
    FencingForgotten,
    HistoryCleared,
    NodeForgotten,
    RequestEntry,
    TicketSet,
)
from paceline.replica.member.requests.cib_root import EpochError, stamp
from paceline.replica.requests import (
    ClearHistory,
    Configure,
    ConfirmOff,
    DeclareFailed,
    FenceNode,
    ForgetFencing,
    ForgetNode,
    Outcome,
    ReleaseActivation,
    Request,
    RequestAnswer,
    SetAttributes,
    SetTicket,
    Shutdown,
)

REQUESTS_MAX = 1000
"""The most requests that may wait at once. It limits memory while there is no view."""
REFUSALS = {
    "version-moved": "someone else changed the configuration first: read it again",
    "no-quorum": "this node has no quorum, so the request is refused and nothing was changed; "
    "start or reconnect the missing nodes (see 'pcs quorum status')",
    "copy-awaited": "an absent node may have a newer configuration, so nothing was changed; start "
    "that node, or if it is off, give up what only it has: paceline stonith confirm NODE",
    "unknown-node": "the node is unknown",
    "node-present": "the node is still a cluster member",
    "node-unclean": "the node was lost and may be running resources until it is fenced or "
    "confirmed to be off (pcs stonith confirm NODE)",
    "node-active": "resources may still be active there, so the cluster fences the node if it can "
    "and otherwise waits; once it is off, confirm that (pcs stonith confirm NODE), or release each "
    "resource that you have stopped (paceline release RESOURCE NODE)",
    "no-record": "the cluster has no record that it is active there; for a group or clone, name "
    "the primitives as  pcs status  shows them",
    "operation-running": "an operation of the resource is running on that node; wait for it to "
    "finish",
    "not-active": "the resource has no history on that node",
    "no-executor": "no cluster node can perform the request",
    "internal": "internal error; see /var/log/paceline/paceline.log",
}
"""The explanation that a client gets for each code of a refusal."""
REQUEST_WAIT_MS = 60_000
"""How long a request may go unanswered before it is given up, usually for lack of a view."""
DISKS_WAIT_MS = 4000
"""How long an applied change waits for the members' disks, before it is answered "not yet safe".

That is longer than a busy disk needs, and longer than it takes to detect a lost member with a token
timeout of 1 s. A full disk may never catch up, so the wait needs a limit.
"""
DURABLE_WAIT_MS = 30_000
"""How long a change that `wants_durable` waits for disks and for the fencing of absent nodes.

It is how long Pacemaker's cibadmin waits for an answer, and well below `REQUEST_WAIT_MS`.
"""


class PendingRequest(Struct, kw_only=True):
    """A request that has not been answered yet."""

    request: Request
    until_ms: int
    """When it is given up. Set when it is first submitted."""
    sent_in: str = ""
    """The view in which it was last sent. Set by `unsent`, like `was_sent`."""
    was_sent: bool = False
    disks_until_ms: int | None = None
    """The end of the wait for the members' disks. Set by the first `wait_for_disks`."""

    @property
    def has_deadline(self) -> bool:
        """Whether `until_ms` applies. A fencing that was sent may take as long as its devices."""
        return not (self.was_sent and isinstance(self.request, FenceNode))


class PendingRequests:
    """The unanswered requests of this node's clients."""

    def __init__(self) -> None:
        """Begin without requests."""
        self._requests: dict[RequestId, PendingRequest] = {}
        """Oldest first. Added by `ask`, and removed by `answered` and `overdue`."""

    def ask(self, request_id: RequestId, request: Request, now_ms: int) -> RequestAnswer | None:
        """Add a request. Return None, or a refusal if too many are waiting.

        A repeated id keeps its deadline, but its request is replaced. The new one may say that the
        client has meanwhile tried other nodes (`Configure.is_repeated`).
        """
        pending = self._requests.get(request_id)
        if pending is not None:
            pending.request = request
            return None
        if len(self._requests) >= REQUESTS_MAX:
            busy = refused("busy", f"too many requests: {REQUESTS_MAX} are already waiting")
            return refusal_of(request, busy, is_final=False)
        self._requests[request_id] = PendingRequest(
            request=request, until_ms=now_ms + REQUEST_WAIT_MS
        )
        return None

    def waiting(self) -> tuple[RequestId, ...]:
        """Return the ids of the unanswered requests, oldest first."""
        return tuple(self._requests)

    def unsent(self, view: str) -> tuple[tuple[RequestId, Request, bool], ...]:
        """Return the requests to send in this view, and mark them as sent.

        The third value says whether the request was sent in an earlier view.
        """
        found: list[tuple[RequestId, Request, bool]] = []
        for request_id, pending in self._requests.items():
            if pending.sent_in != view:
                found.append((request_id, pending.request, pending.was_sent))
                pending.sent_in, pending.was_sent = view, True
        return tuple(found)

    def answered(self, request_id: RequestId) -> bool:
        """Remove a request that is being answered. Return False if it was not waiting here."""
        return self._requests.pop(request_id, None) is not None

    def find(self, request_id: RequestId) -> Request | None:
        """Return the request with this id, if it is unanswered."""
        pending = self._requests.get(request_id)
        return pending.request if pending is not None else None

    def wait_for_disks(self, request_id: RequestId, now_ms: int) -> int:
        """Return how much longer an applied change waits for disks. The first call starts that."""
        pending = self._requests[request_id]
        if pending.disks_until_ms is None:
            pending.disks_until_ms = now_ms + (
                DURABLE_WAIT_MS if wants_durable(pending.request) else DISKS_WAIT_MS
            )
        return max(0, pending.disks_until_ms - now_ms)

    def overdue(self, now_ms: int) -> tuple[tuple[RequestId, RequestAnswer], ...]:
        """Remove the requests whose deadline has passed, and return their answers."""
        found: list[tuple[RequestId, RequestAnswer]] = []
        for request_id, pending in list(self._requests.items()):
            if pending.until_ms > now_ms or not pending.has_deadline:
                continue
            del self._requests[request_id]
            if pending.was_sent:
                answer = unknown("the request was sent and may still take effect")
            else:
                no_view = refused("no-view", "the nodes have not agreed on a membership yet")
                answer = refusal_of(pending.request, no_view, is_final=False)
            found.append((request_id, answer))
        return tuple(found)

    def next_deadline_ms(self) -> int | None:
        """Return the earliest deadline of a request, or None if there is none."""
        waiting = (pending.until_ms for pending in self._requests.values() if pending.has_deadline)
        return min(waiting, default=None)


def wants_durable(request: Request | None) -> bool:
    """Return whether the client asked to wait until its change is durable."""
    return isinstance(request, Configure | SetTicket) and request.wants_durable


def refused(code: str, detail: str = "", version: str = "") -> RequestAnswer:
    """Return a refusal."""
    return RequestAnswer(outcome=Outcome.REFUSED, code=code, detail=detail, version=version)


def unknown(detail: str) -> RequestAnswer:
    """Return the answer for a request that may or may not have taken effect."""
    detail = f"{detail}; retry with the same id"
    return RequestAnswer(outcome=Outcome.UNKNOWN, code="no-answer", detail=detail)


def refusal_of(request: Request | None, refusal: RequestAnswer, *, is_final: bool) -> RequestAnswer:
    """Return the refusal, or "unknown" if another partition may have applied the request.

    That can be so if the client has submitted it before. Only an opened view is sure to know all
    acknowledged changes, and even that may adopt others later (`log.descendants`).
    """
    if isinstance(request, Configure) and request.is_repeated and not is_final:
        return unknown(
            "the request was sent before, and may have taken effect in another partition"
        )
    return refusal


def make_entry(
    request_id: RequestId,
    request: Request,
    *,
    view: str,
    node: NodeName,
    configuration: bytes,
    version: str,
    is_quorate: bool,
    is_quorum_ignored: bool,
    is_fencing_on: bool,
    wall_ms: int,
    fencers: tuple[NodeName, ...] = (),
) -> RequestEntry | RequestAnswer:
    """Return the entry for a request in this view, or a refusal if it is certain to fail.

    The log reads neither the configuration nor a clock. So the entry carries the time, and the
    cluster properties that decide how it is applied.
    """
    match request:
        case Configure():
            if not (is_quorate or request.is_forced or is_quorum_ignored):
                return refused("no-quorum", REFUSALS["no-quorum"], version)
            if request.based_on != version:
                return refused("version-moved", REFUSALS["version-moved"], version)
            try:
                stamped = stamp(
                    request.configuration, configuration, request.origin, wall_ms, request.continues
                )
            except EpochError as problem:
                return refused(problem.code, str(problem))
            return Changed(
                view=view,
                request_id=request_id,
                based_on=request.based_on,
                configuration=stamped,
                origin=request.origin,
                is_forced=request.is_forced or is_quorum_ignored,
                time_ms=wall_ms,
            )
        case SetAttributes():
            return AttributesSet(
                view=view,
                request_id=request_id,
                node=request.node,
                values=request.values,
                delay_ms=request.delay_ms,
                is_private=request.is_private,
            )
        case ClearHistory():
            return HistoryCleared(
                view=view,
                request_id=request_id,
                resources=request.resources,
                nodes=request.nodes,
                only_failed=request.only_failed,
                task=request.task,
                interval_ms=request.interval_ms,
                user=request.user,
                origin=request.origin,
            )
        case DeclareFailed():
            return FailureDeclared(
                view=view,
                request_id=request_id,
                resource=request.resource,
                node=request.node,
                time_ms=wall_ms,
            )
        case SetTicket():
            return TicketSet(
                view=view,
                request_id=request_id,
                ticket=request.ticket,
                values=request.values,
                is_removed=request.is_removed,
                # Resources that keep running without quorum must stop if a ticket is revoked.
                is_forced=is_quorum_ignored or ("granted", "false") in request.values,
                time_ms=wall_ms,
            )
        case FenceNode():
            return FenceWanted(
                view=view,
                request_id=request_id,
                target=request.target,
                task=request.task,
                client=request.client,
                origin=node,
                delay_ms=request.delay_ms,
                fencers=fencers,
                is_allowed_without_quorum=is_quorum_ignored,
            )
        case ConfirmOff():
            return ConfirmedOff(
                view=view,
                request_id=request_id,
                target=request.target,
                user=request.user,
                origin=node,
                time_ms=wall_ms,
                is_allowed_without_quorum=is_quorum_ignored,
            )
        case ForgetFencing():
            return FencingForgotten(view=view, request_id=request_id, target=request.target)
        case ForgetNode():
            return NodeForgotten(
                view=view,
                request_id=request_id,
                node=request.node,
                is_off=request.is_off or not is_fencing_on,
                is_fencing_on=is_fencing_on,
            )
        case ReleaseActivation():
            return ActivationReleased(
                view=view,
                request_id=request_id,
                resource=request.resource,
                node=request.node,
                user=request.user,
                is_allowed_without_quorum=is_quorum_ignored,
            )
        case Shutdown():
            check(False, "a shutdown request is handled by Leaving, and never becomes an entry")
            return refused("shutdown")
