"""What this member says of itself and of the others' silence: Hello, Suspect, signs of life.

quiet --Corosync's word changed--> Hello;  left out --> Hello again
stalled --Ping--> barred --another member's Pong in this view--> free
"""

from collections.abc import Callable

from paceline.model.activation import Activation
from paceline.model.identifiers import NodeId, NodeName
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
from paceline.replica.log.apply_activations import has_activations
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
from paceline.replica.member.adoption import adopt_configuration
from paceline.replica.member.disk import Disk
from paceline.replica.member.liveness import HEARTBEAT_MS, Liveness
from paceline.replica.member.local_word import CorosyncCallbacks, LocalReport
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.stateless.pair import LoneNode

SETTLE_MS = 2000
"""How long Corosync's callbacks may disagree before the newest of each counts as it is."""
SILENT_MS = 2 * SETTLE_MS
"""How long a daemon may hold a view up before the others go on without it."""
STALL_MS_MIN = 400
"""A loop that stood this long may act on what is over: half a token of one second, and less."""


class Membership:
    """This member's own word, and its ear for the others."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        liveness: Liveness,
        disk: Disk,
        own_activations: Callable[[], tuple[Activation, ...]],
        lone: LoneNode,
    ) -> None:
        """Begin with nothing heard and nothing said."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._liveness = liveness
        self._disk = disk
        self._own_activations = own_activations
        self._lone = lone
        self._said: LocalReport | None = None
        self._hellos = 0
        self._group_changes = 0
        self._has_joined_since_view = True
        self._last_view: View | None = None
        self._away: tuple[NodeId, ...] = ()
        self._pings = 0
        self._bar: int | None = None
        self._settle = Timer(name="settle", owner=self._callbacks_settled)
        self._silent = Timer(name="silent", owner=self._suspect_silent)
        self._alive = Timer(name="alive", owner=self._show_life)
        self.corosync = CorosyncCallbacks()

    # Corosync's words

    def engine_connected(self, event: EngineConnected) -> None:
        """The group is joined (again)."""
        self._begin_anew(event.address)
        self._outlet.note("notice", "engine-connected", "connected to Corosync")

    def engine_lost(self) -> tuple[MemberAddress, ...]:
        """Quorum is lost at once; return the group of one in which this node goes on alone."""
        me = self._identity.node_id
        quorum = self.corosync.quorum
        address = MemberAddress(me, 0)
        self._begin_anew(address)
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

    def _begin_anew(self, address: MemberAddress) -> None:
        self.corosync.connect(address)
        self._say_anew()
        self._has_joined_since_view = True

    def group_changed(self, event: GroupChanged) -> None:
        """The group is another."""
        old = self.corosync.members
        self._group_changes += 1
        self.corosync.take_group(event)
        downed = {address.node_id for address, why in event.left if why is Departure.NODE_DOWN}
        self._away = tuple(sorted(downed.union(self._away)))
        if event.joined or any(member not in old for member in self.corosync.members):
            self._has_joined_since_view = True
        self._say_anew()
        self._outlet.set_timer(self._settle, SETTLE_MS)
        self._outlet.set_timer(self._silent, SILENT_MS)

    def ring_or_quorum_changed(self, event: RingChanged | QuorumChanged) -> None:
        """Corosync's membership or its word on quorum is another; they may not fit for a while."""
        if isinstance(event, RingChanged):
            self.corosync.take_ring(event)
        else:
            self.corosync.take_quorum(event)
        if self.corosync.find_report() is None:
            self._outlet.set_timer_once(self._settle, SETTLE_MS)
        self._outlet.want(Turn.HELLO)

    def nodes_configured(self, event: NodesConfigured) -> None:
        """Corosync's node list is another."""
        self.corosync.configure(event)
        self._outlet.want(Turn.HELLO)

    def _callbacks_settled(self) -> None:
        """They had their time to fit together: what each said last counts."""
        self.corosync.settle()
        self._outlet.want(Turn.HELLO)

    # Hello

    def _say_anew(self) -> None:
        """What was said does not count any more."""
        self._said = None
        self._outlet.want(Turn.HELLO)

    def send_hello(self) -> None:
        """Say Hello, where there is something new to say."""
        report = self.corosync.find_report()
        if report is None or report == self._said:
            return
        self._said = report
        self._hellos += 1
        state, me, view = self._log.state, self._identity, self._last_view
        core = state.core.value
        is_new = (
            self._has_joined_since_view
            or view is None
            or self.corosync.address not in view.proposal.members
        )
        row = state.nodes.get(me.node)
        has_own = is_new and row is not None and row.boot_id == me.boot_id
        self._outlet.send(
            Hello(
                node=me.node,
                node_id=me.node_id,
                boot_id=me.boot_id,
                incarnation=me.incarnation,
                number=self._hellos,
                version=me.version,
                machine_id=me.machine_id,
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
                is_current=self._disk.is_copy_current,
                may_start_alone=report.device_votes > 0 and self._disk.may_start_alone,
                may_waive_quorum=not self._disk.is_copy_current
                and self._lone.may_waive_quorum(report, self._own_activations()),
                is_damaged=self._disk.is_copy_damaged,
                is_blank=is_blank(core.version, state.ancestry.value),
                content=core.version,
                ancestry=state.ancestry.value,
                unedited=state.unedited.value,
                position=core.position,
                digest=state.digest(),
                last_view=view.id if view is not None else "",
                was_quorate=view is not None and view.is_quorate,
                owned=self._owned() if is_new else None,
                time_ms=self._outlet.wall_ms,
                format=FORMAT,
                activations=self._own_activations() if is_new or not has_activations(state) else (),
                attributes=state.attributes.get(me.node) or () if has_own else (),
                private_attributes=state.private_attributes.get(me.node) or () if has_own else (),
                on_remotes=self._disk.unshared_remote_records,
            )
        )

    def _owned(self) -> Owned:
        """Return what is known here of this node, but where somebody may have sent a resource."""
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
        """Somebody who was left out is back: everybody says Hello anew."""
        self._say_anew()
        self._has_joined_since_view = True

    def member_dropped(self, happening: MemberDropped) -> None:
        """A silent daemon is left out; if it is this one, it was not: it says Hello."""
        text = (
            f"the daemon of node {happening.address.node_id} is not responding and was dropped "
            "from the membership"
        )
        self._outlet.note("warning", "member-silent", text)
        if happening.address == self.corosync.address:
            self._say_anew()

    def transfer_wanted(self, happening: TransferWanted) -> None:
        """This member has the newest state: it sends it to the others."""
        state = happening.state
        if happening.descendant:
            own, other = decode_photograph(state), decode_photograph(happening.descendant)
            state = encode_photograph(
                adopt_configuration(own, other, happening.view, self._outlet.wall_ms)
            )
            text = f"adopting the newer configuration {other.core.version} of a node that returned"
            self._outlet.note("notice", "configuration-adopted", text)
        self._outlet.send(Transfer(view=happening.view, state=state))

    def view_closed(self, _: ViewClosed) -> None:
        """No view: somebody may be too silent to agree on the next one."""
        self._outlet.set_timer_once(self._silent, SILENT_MS)

    def view_established(self, happening: ViewEstablished) -> None:
        """Everybody said Hello."""
        view = happening.view
        self._last_view = view
        self._away = ()
        self._has_joined_since_view = False
        self._outlet.cancel_timer(self._silent)
        self._outlet.set_timer(self._alive, HEARTBEAT_MS)
        self._liveness.begin_view(view.proposal.members, self._outlet.now_ms)
        self._ask_after_stall()

    # Silence

    def _suspect_silent(self) -> None:
        """Suspect the members without a Hello that fits ours, or the base without its state.

        Until our own Hello is back, theirs may be waiting too: Corosync delivers nothing while it
        synchronizes, which lasts as long as a quorum device takes to answer.
        """
        me = self.corosync.address
        if self._log.view is not None or me is None:
            return
        own = self._log.hellos.find_hello(me)
        if own is not None and own.number == self._hellos:
            for target in self._log.holding_up(me):
                self._outlet.send(Suspect(target=target, members=self.corosync.members))
        self._outlet.set_timer(self._silent, SILENT_MS)

    def _show_life(self) -> None:
        """Say that we are there, and name those of whom nothing was heard for too long."""
        view = self._log.view
        if view is None:
            return
        now_ms = self._outlet.now_ms
        if self._liveness.is_heartbeat_due(now_ms):
            position = self._log.state.core.value.position
            self._outlet.send(Ping(view=view.id, nonce=0, wants_answer=False, position=position))
        for target in self._liveness.silent(self.corosync.address, now_ms):
            self._outlet.send(Suspect(target=target, members=self.corosync.members))
        self._outlet.set_timer(self._alive, HEARTBEAT_MS)

    # After a stall

    @property
    def is_barred(self) -> bool:
        """Say whether nothing may start: what is known may be over."""
        return self._bar is not None

    def stalled(self, event: LoopStalled) -> None:
        """Start nothing until another member answered in this view (DESIGN 11)."""
        if event.stalled_ms < STALL_MS_MIN:
            return
        self._outlet.note(
            "warning", "loop-stalled", f"the daemon stalled for {event.stalled_ms} ms"
        )
        self._liveness.reset_after_stall(self._outlet.now_ms)
        if self._outlet.has_timer(self._silent):  # the others' Hellos may wait behind it
            self._outlet.set_timer(self._silent, SILENT_MS)
        self._bar = 0
        self._ask_after_stall()

    def _ask_after_stall(self) -> None:
        view = self._log.view
        if self._bar is None or view is None:
            return
        self._pings += 1
        self._bar = self._pings
        self._outlet.send(Ping(view=view.id, nonce=self._pings, wants_answer=True))

    def ping_heard(self, happening: PingHeard) -> None:
        """The lowest other member answers; alone, the own entry's delivery must do."""
        view = self._log.view
        if view is None:
            return
        others = [m for m in view.proposal.members if m != happening.sender]
        if not others:
            self._answered(happening.nonce)
        elif min(others) == self.corosync.address:
            self._outlet.send(
                Pong(view=view.id, to=happening.sender.node_id, nonce=happening.nonce)
            )

    def pong_heard(self, happening: PongHeard) -> None:
        """Another member answered."""
        self._answered(happening.nonce)

    def _answered(self, nonce: int) -> None:
        """What this node knows is of now."""
        if nonce and nonce == self._bar:
            self._bar = None

    # Digests

    def digest_due(self, happening: DigestDue) -> None:
        """Say what our state came to."""
        view = self._log.view
        if view is not None and self._identity.node in view.nodes:
            self._outlet.send(
                Digest(view=view.id, position=happening.position, digest=happening.digest)
            )

    def has_diverged(self, happening: DigestHeard) -> bool:
        """Say whether this member's state differs from the others'."""
        view = self._log.view
        if view is None:
            return False
        self._liveness.note_digest(happening.sender, happening.position, happening.digest)
        members = sorted(view.proposal.members)
        first = next(
            member
            for member, hello in zip(members, view.proposal.hellos, strict=True)
            if hello.node == view.coordinator
        )
        return self._liveness.has_diverged(self.corosync.address, happening.position, first)
