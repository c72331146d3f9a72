"""Send the requests of this node's clients to the log, and answer them (DESIGN 5).

A request is sent again in each view with quorum until the log has applied or refused it.
`pending_requests` keeps the books, and draws the states. Most requests are answered as soon as they
are applied.

A change of the configuration or of a ticket takes effect at once too, but is acknowledged only
when enough members have reported it on their disks (`log.durability`). If that is not possible, or
takes too long, the client is told "not yet safe", and what is missing.
"""

from msgspec.structs import replace

from paceline.model.errors import check
from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.replica.effects import Reply
from paceline.replica.events import MemberAddress, Submitted
from paceline.replica.identity import Identity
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
from paceline.replica.log.tables import Presence, RemoteRow
from paceline.replica.log.views import View
from paceline.replica.member.fencing.relay import FenceRelay
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.remotes.remote_addresses import (
    configured_addresses,
    why_address_must_wait,
    why_probe_must_come_first,
)
from paceline.replica.member.requests.pending_requests import (
    REFUSALS,
    PendingRequests,
    make_entry,
    refusal_of,
    refused,
    unknown,
    wants_durable,
)
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.stateless.withdrawal import Withdrawals
from paceline.replica.member.storage.disk import Disk
from paceline.replica.member.views.adoption import changes_only_nodes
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
"""How often a change with `wants_durable` is checked. Some things that end its wait, such as a
fencing or a local write without quorum, send this component no notification."""


class Answering:
    """Takes each client request from its submission to its one reply."""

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
        """The last version that is known to be on enough disks. Set by `durability_moved`. The
        journal's version counts at first, unless it has forced changes."""
        self._pending = PendingRequests()
        self._first_addresses: dict[str, str] | None = None
        """The remote nodes' addresses in this daemon's first view with quorum; None before that."""
        self._adopted_remotes: dict[str, RemoteRow] = {}
        """The remote nodes in that view, or when another member's state last replaced this one."""
        self._relay = FenceRelay(log, settings)
        self._confirmed: set[tuple[NodeId, tuple[MemberAddress, ...]]] = set()
        """The nodes for which `Vouched` was sent, each with the process group at that time, so that
        it is sent once. Cleared when requests can be sent again."""
        self._deadline_timer = Timer(name="requests", owner=self._give_up_overdue)
        self._disks_timer = Timer(name="disks", owner=self._answer_all)
        self._poll_timer = Timer(name="durable", owner=self._answer_all)
        self.has_device = False
        """Whether corosync.conf has a quorum device. Set by `Replica`."""
        self.withdrawals = Withdrawals(log)
        self._withdrawal_timer = Timer(name="withdrawn", owner=self._answer_all)

    @property
    def waiting(self) -> tuple[RequestId, ...]:
        """The ids of the unanswered requests."""
        return self._pending.waiting()

    @property
    def is_change_pending(self) -> bool:
        """Whether the configuration has a change that is not yet as safe as it can become."""
        core, view = self._log.state.core.value, self._log.view
        if core.version == self._safe_version:
            return False
        if view is None:
            return True
        is_safe = view.is_quorate and self._missing(view, core.lineage).is_safe
        return not is_safe and not self._is_on_all_survivors(view, core.lineage)

    @property
    def _is_final(self) -> bool:
        """Whether a change that this configuration lacks cannot come back with an absent node."""
        return self._log.is_open and self._log.state.unedited.value is None

    def submitted(self, event: Submitted) -> None:
        """Accept a client's request. A retry of one that was applied gets the stored answer."""
        request_id = event.request_id
        if self._relay.is_handed_on(request_id):
            return
        refusal = self._pending.ask(request_id, event.request, self._outlet.now_ms)
        if refusal is not None:
            self.reply(request_id, refusal)
            return
        self._answer(request_id)
        self._set_deadline_timer()
        self._outlet.want(Turn.REQUESTS)

    def reply(self, request_id: RequestId, answer: RequestAnswer) -> None:
        """Reply to a client under the id that it knows, also if the request was relayed."""
        self._outlet.emit(Reply(request_id=self._relay.end(request_id), answer=answer))

    def _give_up_overdue(self) -> None:
        """Answer the requests whose deadline has passed."""
        for request_id, answer in self._pending.overdue(self._outlet.now_ms):
            self.reply(request_id, answer)
        self._set_deadline_timer()

    def _set_deadline_timer(self) -> None:
        deadline_ms = self._pending.next_deadline_ms()
        if deadline_ms is not None:
            self._outlet.set_timer_once(
                self._deadline_timer, max(0, deadline_ms - self._outlet.now_ms)
            )

    def send(self) -> None:
        """Send each request that was not sent in this view, or refuse it. This is the turn.

        While an absent node is awaited and there is no view with quorum, an administrator's
        confirmation that it is off goes first.
        """
        view = self._log.view
        if not self._pending.waiting():
            return
        if view is None:
            if not self._send_confirmations() and self._log.awaited:
                self._refuse_confirmations()
            return
        if not view.is_quorate and self._send_confirmations():
            return
        self._confirmed.clear()
        settings = self._settings.read()
        policy = settings.no_quorum_policy
        state = self._log.state
        for request_id, request, was_sent in self._pending.unsent(view.id):
            if request_id in state.answers:
                continue  # It was applied earlier, and waits for disks or a fence device.
            if was_sent and not view.is_quorate:
                # Another partition may have applied it, so a refusal could be wrong. It must not
                # wait for quorum either: its client may be an agent that holds up a stop.
                self._pending.answered(request_id)
                self.reply(request_id, unknown("this node lost quorum after it sent the request"))
                continue
            fencers = (
                self._relay.begin(request_id, request.target)
                if isinstance(request, FenceNode)
                else ()
            )
            entry_or_refusal = self._find_refusal(view, request) or make_entry(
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
            if isinstance(entry_or_refusal, RequestAnswer):
                self._pending.answered(request_id)
                self.reply(
                    request_id, refusal_of(request, entry_or_refusal, is_final=self._is_final)
                )
            elif isinstance(entry_or_refusal, Changed) and state.unedited.value is not None:
                is_nodes_only = changes_only_nodes(
                    state.configuration.value, entry_or_refusal.configuration
                )
                self._outlet.send(replace(entry_or_refusal, is_nodes_only=is_nodes_only))
            else:
                self._outlet.send(entry_or_refusal)

    def _find_refusal(self, view: View, request: Request) -> RequestAnswer | None:
        """Return a refusal if a change of remote nodes could make a resource run twice."""
        state = self._log.state
        version = state.core.value.version
        if not isinstance(request, Configure) or request.is_forced or request.based_on != version:
            return None
        why = why_address_must_wait(
            view, state.configuration.value, request.configuration, has_device=self.has_device
        )
        if not why and self._first_addresses and self._settings.read().is_fencing_on:
            why = why_probe_must_come_first(
                state, self._first_addresses, self._adopted_remotes, request.configuration
            )
        return refused("node-absent", why, version) if why else None

    def _send_confirmations(self) -> bool:
        """Send `Vouched` for each awaited node that an administrator confirms to be off.

        An ordinary request needs a view, but here the view is waiting for that node. `Vouched`
        needs none, and lets the view form. The request itself is sent afterwards. Return whether
        there is such a request.
        """
        hellos, is_waiting = self._log.hellos, False
        for request_id in self._pending.waiting():
            request = self._pending.find(request_id)
            if not isinstance(request, ConfirmOff):
                continue
            target = hellos.find_node_id(request.target)
            if target is None or request.target not in self._log.awaited:
                continue
            is_waiting = True
            if (target, hellos.members) not in self._confirmed:
                self._confirmed.add((target, hellos.members))
                self._outlet.send(Vouched(target=target, members=hellos.members))
        return is_waiting

    def _refuse_confirmations(self) -> None:
        """Refuse the waiting confirmations, because there is no view in which to apply them.

        Other nodes are still awaited. The answer names them, so that the client can confirm those.
        """
        detail = f"waiting for {', '.join(self._log.awaited)}, which may have a newer configuration"
        for request_id in self._pending.waiting():
            is_unapplied = request_id not in self._log.state.answers
            if is_unapplied and isinstance(self._pending.find(request_id), ConfirmOff):
                self._pending.answered(request_id)
                version = self._log.state.core.value.version
                self.reply(request_id, refused("copy-awaited", detail, version))

    def refused(self, happening: Refused) -> None:
        """Answer a request whose entry the log has refused within its view."""
        request_id: RequestId | None = getattr(happening.entry, "request_id", None)
        if not request_id or self._log.view is None:
            return
        request = self._pending.find(request_id)
        if self._pending.answered(request_id):
            detail = happening.detail or REFUSALS.get(happening.code, "")
            if happening.code == "copy-awaited":
                detail = f"waiting for {', '.join(self._log.awaited)}: {detail}"
            answer = refused(happening.code, detail, self._log.state.core.value.version)
            self.reply(request_id, refusal_of(request, answer, is_final=self._is_final))

    def copies_awaited(self, _: CopiesAwaited) -> None:
        """Check for a confirmation that is already waiting, now that absent nodes are awaited."""
        self._outlet.want(Turn.REQUESTS)

    def view_established(self, happening: ViewEstablished) -> None:
        """Answer the requests that the new view's state has applied, and send the others."""
        if self._first_addresses is None or happening.was_replaced:
            self._adopted_remotes = dict(self._log.state.remotes.items())
        if self._first_addresses is None and happening.view.is_quorate:
            self._first_addresses = configured_addresses(self._log.state)
        self._answer_all()
        self._outlet.want(Turn.REQUESTS)

    def durability_moved(self, _: DurabilityMoved) -> None:
        """Acknowledge the changes that a member's `Durable` has made safe."""
        core, view = self._log.state.core.value, self._log.view
        is_new = core.version != self._safe_version
        if is_new and view and view.is_quorate and self._missing(view, core.lineage).is_safe:
            self._safe_version = core.version
        self._answer_all()

    def request_applied(self, happening: RequestApplied) -> None:
        """Answer a request that the log has applied, unless it must wait for disks."""
        self._answer(happening.request_id)

    def _answer_all(self) -> None:
        for request_id in self._pending.waiting():
            self._answer(request_id)

    def _answer(self, request_id: RequestId) -> None:
        """Reply to a request if it is this node's, was applied, and has nothing left to wait for.

        A fencing waits for its result. If it has failed, another member may get a try
        (`fencing.relay`).
        """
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
        """Return the answer for an applied change, or None if it should wait longer.

        - On enough disks, it is acknowledged, once no successor of a stateless address can act on
          the plan before it (`stateless.withdrawal`).
        - An ordinary request waits only while a member of a view with quorum is still writing.
        - A request with `wants_durable` also waits for absent nodes to return or be fenced, unless
          waiting cannot make it any safer.

        The last two waits have a limit, after which the answer is "not yet safe".
        """
        view = self._log.view
        if view is None:
            return None
        missing = self._missing(view, lineage)
        if view.is_quorate and missing.is_safe:
            check(self._log.is_open, "only an opened view acknowledges a change")
            if wait_ms := self.withdrawals.wait_ms(lineage, self._outlet.now_ms):
                self._outlet.set_timer_once(self._withdrawal_timer, wait_ms)
            return None if wait_ms else answer
        waits_for = missing.in_words() if view.is_quorate else "quorum"
        wants_to_wait = wants_durable(self._pending.find(request_id))
        if wants_to_wait and self._is_on_all_survivors(view, lineage):
            return _not_yet_safe(answer, waits_for, code=SURVIVORS_ONLY)
        # A partition that has stopped for lack of quorum answers at once. booth revokes tickets
        # there, and is blocked while it waits.
        may_improve = (
            self._keeps_running(view) if wants_to_wait else view.is_quorate and missing.writing
        )
        if may_improve and (
            wait_ms := self._pending.wait_for_disks(request_id, self._outlet.now_ms)
        ):
            if wants_to_wait:
                self._outlet.set_timer_once(self._poll_timer, min(wait_ms, DURABLE_POLL_MS))
            else:
                self._outlet.set_timer_once(self._disks_timer, wait_ms)
            return None
        return _not_yet_safe(answer, waits_for)

    def _missing(self, view: View, lineage: Lineage) -> Missing:
        """Return the disks and absent nodes that keep a change from being acknowledged.

        Until the view is opened, the members that count are those that have stored its epoch.
        """
        log = self._log
        durable = [
            node_id
            for node_id, report in sorted(log.durable.items())
            if report.lineage.epoch_id == view.id and report.lineage.number >= lineage.number
        ]
        return log.missing(view, durable if log.is_open else log.promised())

    def _keeps_running(self, view: View) -> bool:
        """Return whether this partition runs resources: it has quorum, or ignores its loss."""
        return view.is_quorate or self._settings.read().no_quorum_policy == "ignore"

    def _is_on_all_survivors(self, view: View, lineage: Lineage) -> bool:
        """Return whether a change that is not safe cannot become safer by waiting.

        That is so if this partition keeps running, all its members have the change on disk, and no
        absent node will be fenced. Without quorum the members do not report their disks, so only
        this node's disk is checked.
        """
        log = self._log
        rows = (log.state.nodes.get(NodeName(name)) for name in self._missing(view, lineage).absent)
        are_down = all(row and row.presence in (Presence.LEFT, Presence.OFF) for row in rows)
        if not self._keeps_running(view) or (self._settings.read().is_fencing_on and not are_down):
            return False
        if not view.is_quorate:
            on_disk = self._disk.journal.on_disk
            return on_disk is not None and on_disk.lineage >= lineage
        disks = (log.durable.get(member.node_id) for member in view.proposal.members)
        has_absent = bool(log.missing(view, log.promised()).absent)
        return has_absent and all(
            report is not None and report.lineage >= lineage for report in disks
        )


def _not_yet_safe(
    answer: RequestAnswer, waits_for: str, *, code: str = "not-on-enough-disks"
) -> RequestAnswer:
    return RequestAnswer(
        outcome=Outcome.NOT_YET_SAFE,
        code=code,
        detail=waits_for,
        version=answer.version,
    )
