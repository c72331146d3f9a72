"""Send this member's entries of the view protocol, and watch the other members (DESIGN 3, 11).

`log.views` derives the views from the delivered entries. This module decides when to send them:

- `Hello`, whenever Corosync's group, ring, quorum or node list changes. It is also sent when this
  member learns that it was excluded, or that an excluded member is back.
- `Transfer`, when the log asks this member for a snapshot of its state.
- `Suspect`, for a member that blocks the next view or has stopped sending heartbeats.
- `Ping` as a heartbeat, and `Digest` to compare the members' states.

A daemon whose event loop has stalled may have been dropped by the others without knowing it yet. So
it is barred: it launches no start and no fencing until it knows that its view still exists.

    free --the loop stalls: send Ping--> barred --another member's Pong in this view--> free
                                         barred --a new view: send Ping again--> barred
"""

from collections.abc import Callable

from paceline.model.activation import Activation
from paceline.model.errors import check
from paceline.model.identifiers import NodeId, NodeName
from paceline.model.status import ChangeOrigin
from paceline.replica.events import (
    Departure,
    EngineConnected,
    GroupChanged,
    LoopStalled,
    MemberAddress,
    NodesConfigured,
    QuorumChanged,
    RingChanged,
    RingId,
)
from paceline.replica.identity import Identity
from paceline.replica.log.ancestry import is_blank
from paceline.replica.log.durability import pick_base
from paceline.replica.log.entries import FORMAT, Digest, Hello, Owned, Ping, Pong, Suspect, Transfer
from paceline.replica.log.happenings import (
    DigestDue,
    DigestHeard,
    HelloWanted,
    MemberDropped,
    PingHeard,
    PongHeard,
    TransferWanted,
    ViewClosed,
    ViewEstablished,
)
from paceline.replica.log.log import Log
from paceline.replica.log.tables import decode_photograph, encode_photograph
from paceline.replica.log.unheard_migrations import find_arrivals, without_arrivals
from paceline.replica.log.views import View
from paceline.replica.member.fencing.self_fencing import SelfFencing
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.requests.cib_root import BOOTSTRAP_CLIENT, BOOTSTRAP_USER
from paceline.replica.member.stateless.pair import LoneNode
from paceline.replica.member.storage.disk import Disk
from paceline.replica.member.views.adoption import adopt_configuration, adopt_elections
from paceline.replica.member.views.device_connection import DeviceConnection
from paceline.replica.member.views.liveness import HEARTBEAT_MS, Liveness
from paceline.replica.member.views.local_word import CorosyncCallbacks, LocalReport

SETTLE_MS = 2000
"""How long to wait for Corosync's callbacks to agree, before the latest of each is used as it is.
"""
HELLO_TIMEOUT_MS = 2 * SETTLE_MS
"""A member that blocks the next view for this long is suspected. A healthy one may need `SETTLE_MS`
before it can send its `Hello`."""
STALL_MS_MIN = 400
"""The shortest stall that bars this member: a little less than half of a token timeout of 1 s."""


class Membership:
    """This member's side of the view protocol."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        liveness: Liveness,
        disk: Disk,
        own_activations: Callable[[], tuple[Activation, ...]],
        lone: LoneNode,
        self_fencing: SelfFencing,
    ) -> None:
        """Begin before the first connection to Corosync."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._liveness = liveness
        self._disk = disk
        self._own_activations = own_activations
        self._lone = lone
        self._self_fencing = self_fencing
        self._last_report: LocalReport | None = None
        """The report in the last `Hello`. `_request_hello` clears it, which forces another one."""
        self._hello_number = 0
        """The number of the last `Hello`. It never goes back within this incarnation."""
        self._group_changes = 0
        """How many changes of the process group this incarnation has seen."""
        self._has_joined_since_view = True
        """Whether some member may lack this member's owned state, so that `Hello` must carry it.
        Set when this daemon connects, another joins, or an excluded one returns. Cleared when a
        view is established."""
        self._last_view: View | None = None
        """Set by `view_established`. Unlike `Log.view`, it is kept when that view closes."""
        self._away: tuple[NodeId, ...] = ()
        """The nodes that went down since the last view, even if they are back. Added by
        `group_changed`, and cleared when a view is established."""
        self._last_nonce = 0
        """The nonce of the last `Ping` after a stall. The watchdog's pings use negative ones."""
        self._awaited_nonce: int | None = None
        """None unless this member is barred. A stall sets it to 0, each `Ping` to its nonce, and
        the answer to the latest `Ping` clears it."""
        self._settle_timer = Timer(name="settle", owner=self._callbacks_settled)
        self._hello_timer = Timer(name="silent", owner=self._suspect_blocking_members)
        self._heartbeat_timer = Timer(name="alive", owner=self._heartbeat)
        self.corosync = CorosyncCallbacks()
        self.device = DeviceConnection(log, outlet, disk)

    # Corosync's callbacks

    def engine_connected(self, event: EngineConnected) -> None:
        """Start again with a new connection to Corosync."""
        self._reset_connection(event.address)
        self._outlet.note("notice", "engine-connected", "connected to Corosync")

    def engine_lost(self) -> tuple[MemberAddress, ...]:
        """Continue alone and without quorum, and return that process group of one.

        Corosync sends no more callbacks, so this makes them up. The member can then form a view
        with itself, in which the scheduler applies `no-quorum-policy`.
        """
        me = self._identity.node_id
        quorum = self.corosync.quorum
        address = MemberAddress(me, 0)
        self._reset_connection(address)
        ring_id = RingId(0, 0)
        self.corosync.take_group(GroupChanged(members=(address,)))
        self.corosync.take_ring(RingChanged(ring_id=ring_id, node_ids=(me,)))
        self.corosync.take_quorum(
            QuorumChanged(
                ring_id=ring_id,
                is_quorate=False,
                quorum_votes=quorum.quorum_votes if quorum is not None else 1,
                votes=quorum.votes if quorum is not None else (),
            )
        )
        self._outlet.note("error", "engine-lost", "Corosync cannot be reached: quorum is lost")
        return (address,)

    def _reset_connection(self, address: MemberAddress) -> None:
        self.corosync.connect(address)
        self._request_hello()
        self._has_joined_since_view = True

    def group_changed(self, event: GroupChanged) -> None:
        """Request a new `Hello`, because a change of the process group voids all earlier ones."""
        old = self.corosync.members
        self._group_changes += 1
        self.corosync.take_group(event)
        downed = {address.node_id for address, why in event.left if why is Departure.NODE_DOWN}
        self._away = tuple(sorted(downed.union(self._away)))
        if event.joined or any(member not in old for member in self.corosync.members):
            self._has_joined_since_view = True
        self._request_hello()
        self._outlet.set_timer(self._settle_timer, SETTLE_MS)
        self._outlet.set_timer(self._hello_timer, HELLO_TIMEOUT_MS)

    def ring_or_quorum_changed(self, event: RingChanged | QuorumChanged) -> None:
        """Store the callback. If it disagrees with the others, limit the wait for the rest."""
        if isinstance(event, RingChanged):
            self.corosync.take_ring(event)
        else:
            self.corosync.take_quorum(event)
        if self.corosync.find_report() is None:
            self._outlet.set_timer_once(self._settle_timer, SETTLE_MS)
        self._outlet.want(Turn.HELLO)

    def nodes_configured(self, event: NodesConfigured) -> None:
        """Store the node list of corosync.conf. If it has changed, a new `Hello` follows."""
        self.corosync.configure(event)
        self._outlet.want(Turn.HELLO)

    def _callbacks_settled(self) -> None:
        """Stop waiting for the callbacks to agree, so that `Hello` can be sent."""
        self.corosync.settle()
        self._outlet.want(Turn.HELLO)

    # Hello

    def _request_hello(self) -> None:
        """Send a `Hello` at the end of this event, even if the report has not changed."""
        self._last_report = None
        self._outlet.want(Turn.HELLO)

    def send_hello(self) -> None:
        """Send `Hello` if Corosync's callbacks agree, and their report has not been sent yet.

        The entry describes what Corosync told this member, and how recent its state is. If some
        member was not in the last view with this one, it also carries what only this node knows for
        certain: its operation history, activation records and transient attributes.
        """
        report = self.corosync.find_report()
        if not self.device.is_ready_for(report) or report is None or report == self._last_report:
            return
        self._last_report = report
        self._hello_number += 1
        state, me, view = self._log.state, self._identity, self._last_view
        core = state.core.value
        must_send_owned = (
            self._has_joined_since_view
            or view is None
            or self.corosync.address not in view.proposal.members
        )
        row = state.nodes.get(me.node)
        must_send_attributes = must_send_owned and row is not None and row.boot_id == me.boot_id
        is_current = self._is_current()
        self._outlet.send(
            Hello(
                node=me.node,
                node_id=me.node_id,
                boot_id=me.boot_id,
                incarnation=me.incarnation,
                number=self._hello_number,
                version=me.version,
                machine_id=me.machine_id,
                is_bare_metal=me.is_bare_metal,
                members=report.members,
                group_changes=self._group_changes,
                ring_id=report.ring_id,
                ring_nodes=report.ring_nodes,
                away=self._away,
                is_quorate=report.is_quorate,
                quorum_votes=report.quorum_votes,
                votes=report.votes,
                device_votes=report.device_votes,
                is_two_node=report.is_two_node,
                cluster_name=report.cluster_name,
                nodes=report.nodes,
                lineage=core.lineage,
                promised=core.promised,
                electorate=core.electorate,
                voters=core.voters,
                is_current=is_current,
                may_start_alone=report.device_votes > 0 and self._disk.may_start_alone,
                may_waive_quorum=not is_current
                and self._lone.may_waive_quorum(report, self._own_activations()),
                is_damaged=self._disk.is_journal_damaged,
                is_blank=is_blank(core.version, state.ancestry.value),
                content=core.version,
                ancestry=state.ancestry.value,
                unedited=state.unedited.value,
                position=core.position,
                digest=state.digest(),
                last_view=view.id if view is not None else "",
                was_quorate=view is not None and view.is_quorate,
                owned=self._owned() if must_send_owned else None,
                time_ms=self._outlet.wall_ms,
                format=FORMAT,
                activations=self._own_activations() if must_send_owned else (),
                attributes=state.attributes.get(me.node) or () if must_send_attributes else (),
                private_attributes=state.private_attributes.get(me.node) or ()
                if must_send_attributes
                else (),
                on_remotes=self._disk.unshared_remote_records,
                left_running=self._disk.find_custody(),
                has_stayed=self._disk.has_stayed,
                counted_off=self._disk.counted_off,
                needs_fencing=must_send_owned
                and self._disk.has_stayed
                and bool(self._self_fencing.find_needing_fencing()),
            )
        )

    def _is_current(self) -> bool:
        """Return whether no other node can have counted this one as off, and log a new doubt."""
        if not self.device.may_have_missed_a_view():
            return self._disk.is_journal_current
        text = (
            "the connection to the quorum device was interrupted since this node last heard from "
            "the others, so they may have gone on without it"
        )
        self._outlet.note("warning", "may-be-outdated", text)
        return False

    def _owned(self) -> Owned:
        """Return this member's owned state, without the rows that a migration may have outdated.

        A node that has gone may have been migrating a resource to this one. The resource may have
        arrived unnoticed, so its rows are left out, and it is probed again.
        """
        state, view = self._log.state, self._last_view
        owned = state.owned_by(self._identity.node)
        stayed: list[NodeName] = []
        if view is not None:
            members = sorted(view.proposal.members)
            pairs = zip(members, view.proposal.hellos, strict=True)
            stayed = [hello.node for member, hello in pairs if member in self.corosync.members]
        gone = [row.name for row in state.nodes.values() if row.name not in stayed]
        return without_arrivals(owned, find_arrivals(state, gone))

    def hello_wanted(self, _: HelloWanted) -> None:
        """Send a full `Hello` again, as all members do when an excluded one is back."""
        self._request_hello()
        self._has_joined_since_view = True

    def member_dropped(self, happening: MemberDropped) -> None:
        """Log that a silent member was excluded. If it is this one, send `Hello` to rejoin."""
        text = (
            f"the daemon of node {happening.address.node_id} is not responding and was dropped "
            "from the membership"
        )
        self._outlet.note("warning", "member-silent", text)
        if happening.address == self.corosync.address:
            self._request_hello()

    def transfer_wanted(self, happening: TransferWanted) -> None:
        """Send a snapshot of this member's state to the members of the forming view.

        If the log passes other members' snapshots, this member is the base, and first adopts what
        must not be lost of them (`adoption`).
        """
        state = self._merge(happening) if happening.contributed else happening.state
        self._outlet.send(Transfer(view=happening.view, state=state))

    def _merge(self, happening: TransferWanted) -> bytes:
        own, *others = map(decode_photograph, (happening.state, *happening.contributed))
        view, wall_ms = happening.view, self._outlet.wall_ms
        if happening.has_descendant:
            own, version = (
                adopt_configuration(own, others[0], view, wall_ms),
                others[0].core.version,
            )
            text = f"adopting the newer configuration {version} of a node that returned"
            self._outlet.note("notice", "configuration-adopted", text)
        origin = ChangeOrigin(
            user=BOOTSTRAP_USER, client=BOOTSTRAP_CLIENT, node=self._identity.node, time_ms=wall_ms
        )
        merged = adopt_elections(own, others, view, origin)
        if merged is not own:
            text = "adopting the elections that only a node that returned knew of"
            self._outlet.note("notice", "elections-adopted", text)
        return encode_photograph(merged)

    def view_closed(self, _: ViewClosed) -> None:
        """Limit how long a silent member can block the next view."""
        self._outlet.set_timer_once(self._hello_timer, HELLO_TIMEOUT_MS)

    def view_established(self, happening: ViewEstablished) -> None:
        """Start the heartbeats of a new view. If this member is barred, send a new `Ping` in it."""
        view = happening.view
        check(
            self._log.state.core.value.lineage >= pick_base(view.proposal.hellos).lineage,
            "a view continues from the newest state of its members",
        )
        self._last_view = view
        self._away = ()
        self._has_joined_since_view = False
        self._outlet.cancel_timer(self._hello_timer)
        self._outlet.set_timer(self._heartbeat_timer, HEARTBEAT_MS)
        self._liveness.begin_view(view.proposal.members, self._outlet.now_ms)
        self._ping_after_stall()

    # Heartbeats and suspicion

    def _suspect_blocking_members(self) -> None:
        """Suspect the members that block the next view, and repeat that until there is one.

        Those are the members without a `Hello` for our ring, or the one whose snapshot is awaited.
        No member is suspected until our own latest `Hello` has been delivered, because theirs may
        be queued too: Corosync delivers nothing while it synchronizes, and that lasts as long as a
        quorum device takes to answer.
        """
        me = self.corosync.address
        if self._log.view is not None or me is None:
            return
        own = self._log.hellos.find_hello(me)
        if own is not None and own.number == self._hello_number:
            for target in self._log.holding_up(me):
                self._outlet.send(Suspect(target=target, members=self.corosync.members))
        self._outlet.set_timer(self._hello_timer, HELLO_TIMEOUT_MS)

    def _heartbeat(self) -> None:
        """Send a heartbeat if one is due, and suspect the members whose heartbeats have stopped."""
        view = self._log.view
        if view is None:
            return
        now_ms = self._outlet.now_ms
        if self._liveness.is_heartbeat_due(now_ms):
            position = self._log.state.core.value.position
            self._outlet.send(Ping(view=view.id, nonce=0, wants_answer=False, position=position))
        for target in self._liveness.silent(self.corosync.address, now_ms):
            self._outlet.send(Suspect(target=target, members=self.corosync.members))
        self._outlet.set_timer(self._heartbeat_timer, HEARTBEAT_MS)

    # After a stall

    @property
    def is_barred(self) -> bool:
        """Whether starts and fencing must wait, because the view may have ended in a stall."""
        return self._awaited_nonce is not None

    def stalled(self, event: LoopStalled) -> None:
        """After a long stall, bar this member until another one answers in the view (DESIGN 11)."""
        if event.stalled_ms < STALL_MS_MIN:
            return
        self._outlet.note(
            "warning", "loop-stalled", f"the daemon stalled for {event.stalled_ms} ms"
        )
        self._liveness.reset_after_stall(self._outlet.now_ms)
        if self._outlet.has_timer(self._hello_timer):  # The others' Hellos may be queued.
            self._outlet.set_timer(self._hello_timer, HELLO_TIMEOUT_MS)
        self._awaited_nonce = 0
        self._ping_after_stall()

    def _ping_after_stall(self) -> None:
        """If this member is barred and has a view, ask for proof that the view still exists."""
        view = self._log.view
        if self._awaited_nonce is None or view is None:
            return
        self._last_nonce += 1
        self._awaited_nonce = self._last_nonce
        self._outlet.send(Ping(view=view.id, nonce=self._last_nonce, wants_answer=True))

    def ping_heard(self, happening: PingHeard) -> None:
        """Answer a `Ping`, if this member has the lowest address of all except the sender.

        In a view of one no other member can answer, so the delivery of the `Ping` is the answer.
        """
        view = self._log.view
        if view is None:
            return
        others = [m for m in view.proposal.members if m != happening.sender]
        if not others:
            self._ping_answered(happening.nonce)
        elif min(others) == self.corosync.address:
            self._outlet.send(
                Pong(view=view.id, to=happening.sender.node_id, nonce=happening.nonce)
            )

    def pong_heard(self, happening: PongHeard) -> None:
        """Take another member's answer to a `Ping`."""
        self._ping_answered(happening.nonce)

    def _ping_answered(self, nonce: int) -> None:
        """Lift the bar if this answers the latest `Ping`, which was sent after the stall."""
        if nonce and nonce == self._awaited_nonce:
            self._awaited_nonce = None

    # Digests

    def digest_due(self, happening: DigestDue) -> None:
        """Send the digest of this member's state, for the others to compare."""
        view = self._log.view
        if view is not None and self._identity.node in view.nodes:
            self._outlet.send(
                Digest(view=view.id, position=happening.position, digest=happening.digest)
            )

    def has_diverged(self, happening: DigestHeard) -> bool:
        """Store a member's digest, and return whether this member's state has proved different."""
        view = self._log.view
        if view is None:
            return False
        self._liveness.note_digest(happening.sender, happening.position, happening.digest)
        members = sorted(view.proposal.members)
        coordinator = next(
            member
            for member, hello in zip(members, view.proposal.hellos, strict=True)
            if hello.node == view.coordinator
        )
        return self._liveness.has_diverged(self.corosync.address, happening.position, coordinator)
