"""Clients' requests on their way: sent into each view until applied, answered when safe."""

from paceline.model.identifiers import NodeId, RequestId
from paceline.replica.effects import Reply
from paceline.replica.events import MemberAddress, Submitted
from paceline.replica.identity import Identity
from paceline.replica.log.entries import Lineage, Vouched
from paceline.replica.log.happenings import (
    CopiesAwaited,
    DurabilityMoved,
    Refused,
    RequestApplied,
    ViewEstablished,
)
from paceline.replica.log.log import Log
from paceline.replica.member.fence_relay import FenceRelay
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.pending_requests import (
    REFUSALS,
    PendingRequests,
    make_entry,
    refusal_of,
    refused,
)
from paceline.replica.member.settings import SettingsReader
from paceline.replica.requests import ConfirmOff, FenceNode, Outcome, RequestAnswer


class Answering:
    """What this node's clients asked."""

    def __init__(
        self, identity: Identity, log: Log, outlet: Outlet, settings: SettingsReader
    ) -> None:
        """Begin without requests."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self._pending = PendingRequests(identity.node)
        self._relay = FenceRelay(log, settings)
        self._vouched: set[tuple[NodeId, tuple[MemberAddress, ...]]] = set()
        self._deadline = Timer(name="requests", owner=self._give_up_overdue)
        self._disks = Timer(name="disks", owner=self._answer_all)

    @property
    def waiting(self) -> tuple[RequestId, ...]:
        """The requests without an answer."""
        return self._pending.waiting()

    def submitted(self, event: Submitted) -> None:
        """Take a request; asked again, it gets the answer that it had."""
        request_id = event.request_id
        if self._relay.is_handed_on(request_id):
            return
        at_once = self._pending.ask(request_id, event.request, self._outlet.now_ms)
        if at_once is not None:
            self.reply(request_id, at_once)
            return
        self._answer(request_id)
        self._watch()
        self._outlet.want(Turn.REQUESTS)

    def reply(self, request_id: RequestId, answer: RequestAnswer) -> None:
        """Answer a client."""
        self._outlet.emit(Reply(request_id=self._relay.end(request_id), answer=answer))

    def _give_up_overdue(self) -> None:
        """Some waited too long for a view."""
        for request_id, answer in self._pending.overdue(self._outlet.now_ms):
            self.reply(request_id, answer)
        self._watch()

    def _watch(self) -> None:
        deadline_ms = self._pending.next_deadline_ms()
        if deadline_ms is not None:
            self._outlet.set_timer_once(self._deadline, max(0, deadline_ms - self._outlet.now_ms))

    def send(self) -> None:
        """Send what was not sent in this view."""
        view = self._log.view
        if not self._pending.waiting():
            return
        if view is None:
            self._vouch()
            return
        self._vouched.clear()
        settings = self._settings.read()
        policy = settings.no_quorum_policy
        state = self._log.state
        for request_id, request in self._pending.unsent(view.id, is_quorate=view.is_quorate):
            if request_id in state.answers:
                continue  # It was applied before this view, and waits for disks or a device.
            fencers = (
                self._relay.begin(request_id, request.target)
                if isinstance(request, FenceNode)
                else ()
            )
            made = make_entry(
                request_id,
                request,
                view=view.id,
                node=self._identity.node,
                configuration=state.configuration.value,
                version=state.core.value.version,
                is_quorate=view.is_quorate,
                is_quorum_ignored=not view.is_quorate and policy == "ignore",
                is_fencing_on=settings.is_fencing_on,
                wall_ms=self._outlet.wall_ms,
                fencers=fencers,
            )
            if isinstance(made, RequestAnswer):
                self._pending.answered(request_id)
                is_open = self._log.is_open
                self.reply(request_id, refusal_of(request, made, is_open=is_open))
            else:
                self._outlet.send(made)

    def _vouch(self) -> None:
        """Where no view comes without a node's copy: say that a person vouches for its being off.

        The request itself waits for the view that comes of it.
        """
        hellos = self._log.hellos
        for request_id in self._pending.waiting():
            request = self._pending.find(request_id)
            if not isinstance(request, ConfirmOff):
                continue
            target = hellos.find_node_id(request.target)
            if target is None or request.target not in self._log.awaited:
                continue
            if (target, hellos.members) not in self._vouched:
                self._vouched.add((target, hellos.members))
                self._outlet.send(Vouched(target=target, members=hellos.members))

    def refused(self, happening: Refused) -> None:
        """An entry of ours was refused for good: so is its request."""
        request_id: RequestId | None = getattr(happening.entry, "request_id", None)
        if not request_id or self._log.view is None:
            return
        request = self._pending.find(request_id)
        if self._pending.answered(request_id):
            detail = happening.detail or REFUSALS.get(happening.code, "")
            answer = refused(happening.code, detail, self._log.state.core.value.version)
            is_open = self._log.is_open
            self.reply(request_id, refusal_of(request, answer, is_open=is_open))

    def copies_awaited(self, _: CopiesAwaited) -> None:
        """No view comes without a node's copy: a person may have said that it is off."""
        self._outlet.want(Turn.REQUESTS)

    def view_established(self, _: ViewEstablished) -> None:
        """Requests can be sent, and what was applied may be safe."""
        self._answer_all()
        self._outlet.want(Turn.REQUESTS)

    def durability_moved(self, _: DurabilityMoved) -> None:
        """More disks have what some wait for."""
        self._answer_all()

    def request_applied(self, happening: RequestApplied) -> None:
        """A request has its answer in the state."""
        self._answer(happening.request_id)

    def _answer_all(self) -> None:
        for request_id in self._pending.waiting():
            self._answer(request_id)

    def _answer(self, request_id: RequestId) -> None:
        """Answer a request if its answer stands: applied, and as safe as it can be now."""
        answered = self._log.state.answers.get(request_id)
        request = self._pending.find(request_id)
        if answered is None or answered.fence_ref or request is None:
            return
        if isinstance(request, FenceNode) and answered.answer.outcome is Outcome.FAILED:
            next_id = self._relay.hand_on(request_id, request)
            if next_id is not None:
                self._pending.answered(request_id)
                self.submitted(Submitted(request_id=next_id, request=request))
                return
        answer: RequestAnswer | None = answered.answer
        if answered.lineage is not None:
            answer = self._safe_answer(request_id, answered.answer, answered.lineage)
        if answer is not None and self._pending.answered(request_id):
            self.reply(request_id, answer)

    def _safe_answer(
        self, request_id: RequestId, answer: RequestAnswer, lineage: Lineage
    ) -> RequestAnswer | None:
        view = self._log.view
        if view is None:
            return None
        if not view.is_quorate:
            return _not_yet_safe(answer, "quorum")
        log = self._log
        durable = [
            node_id
            for node_id, said in sorted(log.durable.items())
            if said.lineage.epoch_id == view.id and said.lineage.number >= lineage.number
        ]
        missing = log.missing(view, durable if log.is_open else log.promised())
        if missing.is_safe:
            return answer
        if missing.writing:
            wait_ms = self._pending.wait_for_disks(request_id, self._outlet.now_ms)
            if wait_ms:
                self._outlet.set_timer_once(self._disks, wait_ms)
                return None
        return _not_yet_safe(answer, missing.in_words())


def _not_yet_safe(answer: RequestAnswer, waits_for: str) -> RequestAnswer:
    return RequestAnswer(
        outcome=Outcome.NOT_YET_SAFE,
        code="not-on-enough-disks",
        detail=waits_for,
        version=answer.version,
    )
