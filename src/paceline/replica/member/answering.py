"""Clients' requests on their way: sent into each view until applied, answered when safe."""

from msgspec.structs import replace

from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.replica.effects import Reply
from paceline.replica.events import MemberAddress, Submitted
from paceline.replica.identity import Identity
from paceline.replica.log.apply_activations import has_activations
from paceline.replica.log.apply_nodes import EXECUTOR_RESTARTED
from paceline.replica.log.durability import Missing
from paceline.replica.log.entries import Changed, Lineage, Vouched
from paceline.replica.log.happenings import (
    CopiesAwaited,
    DurabilityMoved,
    Refused,
    RequestApplied,
    ViewEstablished,
)
from paceline.replica.log.log import Log
from paceline.replica.log.tables import Presence
from paceline.replica.log.views import View
from paceline.replica.member.adoption import changes_only_nodes
from paceline.replica.member.disk import Disk
from paceline.replica.member.fencing.relay import FenceRelay
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.pending_requests import (
    REFUSALS,
    PendingRequests,
    make_entry,
    refusal_of,
    refused,
    wants_durable,
)
from paceline.replica.member.remote_addresses import (
    configured_addresses,
    why_address_must_wait,
    why_probe_must_come_first,
)
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.stateless.withdrawal import Withdrawals
from paceline.replica.requests import (
    SURVIVORS_ONLY,
    Configure,
    ConfirmOff,
    FenceNode,
    Outcome,
    Request,
    RequestAnswer,
)

DURABLE_POLL_MS = 200
"""How often a change that waits to become durable is checked, for what no entry announces."""


class Answering:
    """What this node's clients asked."""

    def __init__(
        self, identity: Identity, log: Log, outlet: Outlet, settings: SettingsReader, disk: Disk
    ) -> None:
        """Begin without requests."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self._disk = disk
        core = log.state.core.value
        self._safe_version = "" if core.lineage.forced else core.version
        self._pending = PendingRequests(identity.node)
        self._inherited: dict[str, str] | None = None
        """The remote nodes' addresses when this member first had quorum."""
        self._relay = FenceRelay(log, settings)
        self._vouched: set[tuple[NodeId, tuple[MemberAddress, ...]]] = set()
        self._deadline = Timer(name="requests", owner=self._give_up_overdue)
        self._disks = Timer(name="disks", owner=self._answer_all)
        self._durable = Timer(name="durable", owner=self._answer_all)
        self.withdrawals = Withdrawals(log)
        self._withdrawn = Timer(name="withdrawn", owner=self._answer_all)

    @property
    def waiting(self) -> tuple[RequestId, ...]:
        """The requests without an answer."""
        return self._pending.waiting()

    @property
    def is_change_pending(self) -> bool:
        """Say whether the configuration has a change that is not yet as safe as it can become."""
        core, view = self._log.state.core.value, self._log.view
        if core.version == self._safe_version:
            return False
        if view is None:
            return True
        is_safe = view.is_quorate and self._missing(view, core.lineage).is_safe
        return not is_safe and not self._is_on_all_survivors(view, core.lineage)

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
        if not view.is_quorate and self._vouch():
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
            made = self._find_refusal(view, request) or make_entry(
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
                has_activations=has_activations(state),
            )
            if isinstance(made, RequestAnswer):
                self._pending.answered(request_id)
                is_open = self._log.is_open
                self.reply(request_id, refusal_of(request, made, is_open=is_open))
            elif isinstance(made, Changed) and state.unedited.value is not None:
                is_nodes_only = changes_only_nodes(state.configuration.value, made.configuration)
                self._outlet.send(replace(made, is_nodes_only=is_nodes_only))
            else:
                self._outlet.send(made)

    def _find_refusal(self, view: View, request: Request) -> RequestAnswer | None:
        """Return the refusal of a change of remote nodes that could make a resource run twice."""
        state = self._log.state
        version = state.core.value.version
        if not isinstance(request, Configure) or request.is_forced or request.based_on != version:
            return None
        why = why_address_must_wait(view, state.configuration.value, request.configuration)
        if not why and self._inherited and self._settings.read().is_fencing_on:
            why = why_probe_must_come_first(state, self._inherited, request.configuration)
        return refused("node-absent", why, version) if why else None

    def _vouch(self) -> bool:
        """Where quorum needs a node's copy: say that a person vouches for its being off.

        The request itself waits for the view that comes of it. Return whether there is one.
        """
        hellos, is_asked = self._log.hellos, False
        for request_id in self._pending.waiting():
            request = self._pending.find(request_id)
            if not isinstance(request, ConfirmOff):
                continue
            target = hellos.find_node_id(request.target)
            if target is None or request.target not in self._log.awaited:
                continue
            is_asked = True
            if (target, hellos.members) not in self._vouched:
                self._vouched.add((target, hellos.members))
                self._outlet.send(Vouched(target=target, members=hellos.members))
        return is_asked

    def refused(self, happening: Refused) -> None:
        """An entry of ours was refused for good: so is its request."""
        request_id: RequestId | None = getattr(happening.entry, "request_id", None)
        if not request_id or self._log.view is None:
            return
        request = self._pending.find(request_id)
        if self._pending.answered(request_id):
            detail = happening.detail or REFUSALS.get(happening.code, "")
            if happening.code == "copy-awaited":
                detail = f"waiting for {', '.join(self._log.awaited)}: {detail}"
            answer = refused(happening.code, detail, self._log.state.core.value.version)
            is_open = self._log.is_open
            self.reply(request_id, refusal_of(request, answer, is_open=is_open))

    def copies_awaited(self, _: CopiesAwaited) -> None:
        """No view comes without a node's copy: a person may have said that it is off."""
        self._outlet.want(Turn.REQUESTS)

    def view_established(self, happening: ViewEstablished) -> None:
        """Requests can be sent, and what was applied may be safe."""
        if self._inherited is None and happening.view.is_quorate:
            self._inherited = configured_addresses(self._log.state)
        self._answer_all()
        self._outlet.want(Turn.REQUESTS)

    def durability_moved(self, _: DurabilityMoved) -> None:
        """More disks have what some wait for."""
        core, view = self._log.state.core.value, self._log.view
        is_new = core.version != self._safe_version
        if is_new and view and view.is_quorate and self._missing(view, core.lineage).is_safe:
            self._safe_version = core.version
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
        if answered.answer.detail == EXECUTOR_RESTARTED:
            text = "the node that was executing the fencing has restarted its daemon or was cut off"
            answer = replace(answered.answer, detail=text)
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
        missing = self._missing(view, lineage)
        if view.is_quorate and missing.is_safe:
            if wait_ms := self.withdrawals.wait_ms(lineage, self._outlet.now_ms):
                self._outlet.set_timer_once(self._withdrawn, wait_ms)
            return None if wait_ms else answer
        waits_for = missing.in_words() if view.is_quorate else "quorum"
        is_patient = wants_durable(self._pending.find(request_id))
        if is_patient and self._is_on_all_survivors(view, lineage):
            return _not_yet_safe(answer, waits_for, code=SURVIVORS_ONLY)
        # A partition that has stopped for lack of quorum answers at once: booth, which revokes
        # tickets there, does nothing else while it waits.
        may_improve = self._carries_on(view) if is_patient else view.is_quorate and missing.writing
        if may_improve and (
            wait_ms := self._pending.wait_for_disks(request_id, self._outlet.now_ms)
        ):
            if is_patient:
                self._outlet.set_timer_once(self._durable, min(wait_ms, DURABLE_POLL_MS))
            else:
                self._outlet.set_timer_once(self._disks, wait_ms)
            return None
        return _not_yet_safe(answer, waits_for)

    def _missing(self, view: View, lineage: Lineage) -> Missing:
        log = self._log
        durable = [
            node_id
            for node_id, said in sorted(log.durable.items())
            if said.lineage.epoch_id == view.id and said.lineage.number >= lineage.number
        ]
        return log.missing(view, durable if log.is_open else log.promised())

    def _carries_on(self, view: View) -> bool:
        return view.is_quorate or self._settings.read().no_quorum_policy == "ignore"

    def _is_on_all_survivors(self, view: View, lineage: Lineage) -> bool:
        """Say whether the members have a change on disk, and no absent node will be fenced.

        Without quorum members do not report their disks, so only this node's disk is known.
        """
        log = self._log
        rows = (log.state.nodes.get(NodeName(name)) for name in self._missing(view, lineage).absent)
        are_down = all(row and row.presence in (Presence.LEFT, Presence.OFF) for row in rows)
        if not self._carries_on(view) or (self._settings.read().is_fencing_on and not are_down):
            return False
        if not view.is_quorate:
            on_disk = self._disk.journal.on_disk
            return on_disk is not None and on_disk.lineage >= lineage
        disks = (log.durable.get(member.node_id) for member in view.proposal.members)
        has_absent = bool(log.missing(view, log.promised()).absent)
        return has_absent and all(said is not None and said.lineage >= lineage for said in disks)


def _not_yet_safe(
    answer: RequestAnswer, waits_for: str, *, code: str = "not-on-enough-disks"
) -> RequestAnswer:
    return RequestAnswer(
        outcome=Outcome.NOT_YET_SAFE,
        code=code,
        detail=waits_for,
        version=answer.version,
    )
