"""Local clients' requests: made entries of, sent again in a new view, answered once (DESIGN 5).

asked --view--> sent --applied--> applied --safe, or known not to be--> answered
applied --disks take too long--> answered (not yet safe; asked again, acknowledged once it is)
sent --another view--> sent again;   asked --no view in time--> answered (refused or unknown)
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
from paceline.replica.member.cib_root import EpochError, stamp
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
REFUSALS = {
    "version-moved": "someone else changed the configuration first: read it again",
    "no-quorum": "this node has no quorum, so the request is refused and nothing was changed; "
    "start or reconnect the missing nodes (see 'pcs quorum status')",
    "copy-awaited": "an absent node may have a newer configuration, so nothing was changed; start "
    "that node, or give up what only it has with 'pcs quorum unblock'",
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
    "too-old": "a cluster node runs a release that keeps no activation records; upgrade all nodes",
    "not-active": "the resource has no history on that node",
    "no-executor": "no cluster node can perform the request",
    "internal": "internal error; see /var/log/paceline/paceline.log",
}
"""What the codes of refused entries mean."""
REQUEST_WAIT_MS = 60_000
"""How long a request waits for a view before it is given up."""
DISKS_WAIT_MS = 4000
"""How long an applied change waits for members' disks before it is answered as not yet safe.

Longer than a disk takes that is merely busy, and than it takes to detect with a token of 1 s that
a member is lost; a disk that is full takes as long as it takes.
"""
DURABLE_WAIT_MS = 30_000
"""How long a change that `wants_durable` waits for disks and for the fencing of absent nodes.

It is how long Pacemaker's cibadmin waits for an answer, and well below `REQUEST_WAIT_MS`.
"""


class Asked(Struct, kw_only=True):
    """One request that has no answer yet. `sent_in` is the view it was sent in last."""

    request: Request
    until_ms: int
    sent_in: str = ""
    was_sent: bool = False
    disks_until_ms: int | None = None
    """Until when an applied change waits for members' disks; None before it was applied."""

    @property
    def has_deadline(self) -> bool:
        """Say whether it can wait too long. A fencing under way lasts as long as its devices."""
        return not (self.was_sent and isinstance(self.request, FenceNode))


class PendingRequests:
    """The requests of this node's clients."""

    def __init__(self, node: NodeName) -> None:
        """Begin without requests."""
        self._node = node
        self._asked: dict[RequestId, Asked] = {}

    def ask(self, request_id: RequestId, request: Request, now_ms: int) -> RequestAnswer | None:
        """Take a request; an answer at once means that it cannot be taken.

        Asked again, the newer words count: they may tell that others were asked meanwhile.
        """
        asked = self._asked.get(request_id)
        if asked is not None:
            asked.request = request
            return None
        if len(self._asked) >= REQUESTS_MAX:
            busy = refused("busy", f"too many requests: {REQUESTS_MAX} are already waiting")
            return refusal_of(request, busy, is_open=False)
        self._asked[request_id] = Asked(request=request, until_ms=now_ms + REQUEST_WAIT_MS)
        return None

    def waiting(self) -> tuple[RequestId, ...]:
        """Return the requests without an answer, oldest first."""
        return tuple(self._asked)

    def unsent(self, view: str, *, is_quorate: bool) -> tuple[tuple[RequestId, Request], ...]:
        """Return what was not sent in this view, and note that it is.

        What was sent in an earlier view may have been applied there. Only a quorate view knows;
        in another it waits, as a refusal there could be untrue.
        """
        found: list[tuple[RequestId, Request]] = []
        for request_id, asked in self._asked.items():
            if asked.sent_in != view and (is_quorate or not asked.was_sent):
                asked.sent_in, asked.was_sent = view, True
                found.append((request_id, asked.request))
        return tuple(found)

    def answered(self, request_id: RequestId) -> bool:
        """Forget a request that has its answer; False where nobody here asked it."""
        return self._asked.pop(request_id, None) is not None

    def find(self, request_id: RequestId) -> Request | None:
        """Return a request without an answer."""
        asked = self._asked.get(request_id)
        return asked.request if asked is not None else None

    def wait_for_disks(self, request_id: RequestId, now_ms: int) -> int:
        """Note that a request was applied; return how long it waits for disks from now on."""
        asked = self._asked[request_id]
        if asked.disks_until_ms is None:
            asked.disks_until_ms = now_ms + (
                DURABLE_WAIT_MS if wants_durable(asked.request) else DISKS_WAIT_MS
            )
        return max(0, asked.disks_until_ms - now_ms)

    def overdue(self, now_ms: int) -> tuple[tuple[RequestId, RequestAnswer], ...]:
        """Return the answers of what waited too long for a view."""
        found: list[tuple[RequestId, RequestAnswer]] = []
        for request_id, asked in list(self._asked.items()):
            if asked.until_ms > now_ms or not asked.has_deadline:
                continue
            del self._asked[request_id]
            if asked.was_sent:
                answer = unknown("the request was sent and may still take effect")
            else:
                no_view = refused("no-view", "the nodes have not agreed on a membership yet")
                answer = refusal_of(asked.request, no_view, is_open=False)
            found.append((request_id, answer))
        return tuple(found)

    def next_deadline_ms(self) -> int | None:
        """Return when the oldest request has waited too long."""
        waiting = (asked.until_ms for asked in self._asked.values() if asked.has_deadline)
        return min(waiting, default=None)


def wants_durable(request: Request | None) -> bool:
    """Say whether the client waits until its change is durable."""
    return isinstance(request, Configure | SetTicket) and request.wants_durable


def refused(code: str, detail: str = "", version: str = "") -> RequestAnswer:
    """Return a refusal."""
    return RequestAnswer(outcome=Outcome.REFUSED, code=code, detail=detail, version=version)


def unknown(detail: str) -> RequestAnswer:
    """Return the answer of somebody who cannot know what became of a request."""
    detail = f"{detail}; retry with the same id"
    return RequestAnswer(outcome=Outcome.UNKNOWN, code="no-answer", detail=detail)


def refusal_of(request: Request | None, refusal: RequestAnswer, *, is_open: bool) -> RequestAnswer:
    """Return how a refusal is told: as unknown, where the request may have been applied elsewhere.

    Only an opened view knows of all that counts.
    """
    if isinstance(request, Configure) and request.is_repeated and not is_open:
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
    has_activations: bool = True,
) -> RequestEntry | RequestAnswer:
    """Return the entry that a request becomes in this view, or why it cannot become one."""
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
                # What runs on without quorum must still stop when its ticket goes.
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
            if not has_activations:
                return refused("too-old", REFUSALS["too-old"], version)
            return ActivationReleased(
                view=view,
                request_id=request_id,
                resource=request.resource,
                node=request.node,
                user=request.user,
                is_allowed_without_quorum=is_quorum_ignored,
            )
        case Shutdown():
            check(False, "a shutdown is no entry: it is answered where it is asked")
            return refused("shutdown")
