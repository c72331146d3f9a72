"""Shut this member down cleanly, so that the others need not fence it (DESIGN 3, 7; ADR 14).

The member sets its `shutdown` attribute, and the scheduler stops or moves its resources. When the
plan allows it to shut down, it sends `Left`. A member that disappears without a delivered `Left` is
unclean.

    staying    --a Shutdown request: set the attribute-------------------> announced
    announced  --the plan reaches this node's shutdown action------------> allowed
    allowed    --its vote is not needed, and its operations have ended---> journaling
    journaling --the journal has the leave, or DISK_MS: send Left--------> sent
    sent       --Left is delivered---------------------------------------> clean exit
    sent       --the same, but a node is to be disarmed------------------> awaiting disks
    awaiting disks --the set is acknowledged, or ANSWERS_MS--> exit, clean if idle or with its note

A new view repeats these steps from the announcement. `needed_votes` decides whether the vote is
needed, and `disarming` keeps the note. Only a clean exit disarms the watchdog and sbd.

The daemon exits without a clean leave if `shutdown-escalation` expires, if there is no view to
leave from, or if the log says that this node has been fenced.
"""

from paceline.model.errors import check
from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.model.stateless import may_give_up_fencing, may_leave_unfenced
from paceline.replica.effects import EXIT_STAYS_DOWN, KeepVolatile, Leave, Reply
from paceline.replica.events import Submitted
from paceline.replica.identity import Identity
from paceline.replica.log.apply_activations import activations_on
from paceline.replica.log.disarmed import WITH_DISARMED
from paceline.replica.log.entries import AttributesSet, Left, Pong
from paceline.replica.log.happenings import (
    NodeChanged,
    NodeLeft,
    PlanBegan,
    PongHeard,
    ShutdownReached,
    ViewEstablished,
    ViewOpened,
)
from paceline.replica.log.log import Log
from paceline.replica.log.tables import Presence
from paceline.replica.log.views import View
from paceline.replica.log.volatile_state import encode_binding, encode_known_leave
from paceline.replica.member.fencing.orders import FenceOrders
from paceline.replica.member.fencing.self_fencing import SelfFencing
from paceline.replica.member.fencing.watchdog import OwnWatchdog
from paceline.replica.member.operations.execution import Execution
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.shutdown.disarming import Disarming, uses_sbd
from paceline.replica.member.shutdown.left_running import are_records_known
from paceline.replica.member.shutdown.needed_votes import find_need_for_vote
from paceline.replica.member.stateless.pair import is_pair
from paceline.replica.member.storage.disk import Disk
from paceline.replica.member.views.node_waits import NodeWaits
from paceline.replica.requests import Outcome, RequestAnswer
from paceline.scheduler.state.nodes import remote_names

NO_VIEW_MS = 30_000
"""How often a node that is shutting down checks for a view. If it has none then, it gives up."""
DISK_MS = 2000
"""How long it waits for its journal. After that its `Left` promises nothing about its disk."""
ANSWERS_MS = 30_000
"""How long it waits for the others' journals."""
VOTE_MS_MAX = 25 * 60_000
"""The longest wait for other nodes, whatever `shutdown-escalation` says. After 30 minutes systemd
kills the daemon, which would leave the watchdog armed."""


class Leaving:
    """The state of this member's shutdown."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        execution: Execution,
        fencing: FenceOrders,
        disk: Disk,
        waits: NodeWaits,
        watchdog: OwnWatchdog,
        self_fencing: SelfFencing,
        disarming: Disarming,
    ) -> None:
        """Begin with no shutdown requested."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self._execution = execution
        self._fencing = fencing
        self._disk = disk
        self._waits = waits
        self._watchdog = watchdog
        self._self_fencing = self_fencing
        self._disarming = disarming
        self._unmanaged_on: tuple[str, ...] = ()
        """The nodes with active unmanaged resources. Set when a plan allows this node to leave."""
        self._answered: set[NodeId] | None = None
        """The members that have answered this node's `Left` beside 0.7.0. It is None until that
        entry is delivered, and again after a new view."""
        self._disarms: tuple[NodeName, ...] = ()
        """The nodes that this member's last `Left` adds to the set of disarmed nodes."""
        self._is_leaving = False
        """Set by a request, or when a plan reaches this node's shutdown. Never cleared."""
        self._allowed_to_leave: set[NodeName] = set()
        """The members whose shutdown the newest plan has reached. Cleared when a plan begins."""
        self._wait_reason = ""
        """Why this member's vote is needed, or empty. Set by `_stays_for_others`, and cleared by
        `_stop_waiting`."""
        self._is_vote_wait_over = False
        """Set by `_stop_waiting`, and never cleared."""
        self._announced_in = ""
        """The last view in which this member sent its `shutdown` attribute."""
        self._left_in = ""
        """The last view in which it wrote its leave to the journal, so that `Left` follows."""
        self._disk_timer = Timer(name="shutdown-journal", owner=self._leave_without_journal)
        self._answers_timer = Timer(name="shutdown-answers", owner=lambda: outlet.want(Turn.LEAVE))
        self._escalation_timer = Timer(name="shutdown", owner=self._escalate)
        self._vote_timer = Timer(name="shutdown-vote", owner=self._stop_waiting)
        self._no_view_timer = Timer(name="shutdown-without-view", owner=self._leave_if_no_view)
        self.is_over = False
        """Set when the daemon is told to exit. The replica handles no event after that."""

    def shutdown_requested(self, event: Submitted) -> None:
        """Begin the shutdown and its timeouts. The client gets its answer at once."""
        self._is_leaving = True
        self._outlet.set_timer(self._escalation_timer, self._settings.read().shutdown_escalation_ms)
        self._limit_vote_wait()
        self._outlet.set_timer(self._no_view_timer, NO_VIEW_MS)
        version = self._log.state.core.value.version
        answer = RequestAnswer(outcome=Outcome.ACKNOWLEDGED, version=version)
        self._outlet.emit(Reply(request_id=event.request_id, answer=answer))
        self._outlet.want(Turn.LEAVE)

    def shutdown_reached(self, happening: ShutdownReached) -> None:
        """Record that the plan allows a node, this one or another, to shut down."""
        self._allowed_to_leave.add(happening.node)
        if happening.node == self._identity.node:
            self._is_leaving = True
            self._unmanaged_on = happening.unmanaged_on
            self._outlet.want(Turn.LEAVE)

    def plan_began(self, _: PlanBegan) -> None:
        """Forget which nodes may leave, because the new plan may have more work for them."""
        self._allowed_to_leave.clear()

    def view_established(self, _: ViewEstablished) -> None:
        """Repeat a shutdown in progress in the new view, whose members may not know of it."""
        self._answered = None
        self._outlet.want(Turn.LEAVE)

    def advance(self) -> None:
        """Take the next step of the shutdown, if there is one. This is the component's turn.

        While it waits for a condition that no happening announces, it requests its turn again.
        """
        view = self._log.view
        if not self._is_leaving or view is None:
            return
        if self._answered is not None:
            self._leave_when_written(view, self._answered)
            return
        self._announce_shutdown(view)
        me = self._identity
        if (
            me.node not in self._allowed_to_leave
            or self._left_in == view.id
            or self._waits.is_daemon_awaited
        ):
            return
        if self._stays_for_others() or not self._execution.is_quiet:
            self._outlet.want(Turn.LEAVE)
            return
        self._left_in, unmanaged_on = view.id, self._find_unmanaged(view)
        self._disk.prepare_to_leave(unmanaged_on)
        self._disk.mark_not_current()
        is_needed = self._has_set and self._is_counted_on
        self._disarms = self._disarming.find_entries(view, unmanaged_on) if is_needed else ()
        in_custody = () if self._has_set else unmanaged_on
        self._disk.send_when_written(self._left(witness_of=(me.node, *in_custody)))
        self._outlet.set_timer(self._disk_timer, DISK_MS)

    @property
    def _has_set(self) -> bool:
        return self._log.state.core.value.level >= WITH_DISARMED

    @property
    def _is_counted_on(self) -> bool:
        """Whether the others may rely on this node's watchdog or sbd."""
        return self._watchdog.is_bound or uses_sbd(self._settings)

    def _leave_without_journal(self) -> None:
        """If `Left` still waits for the disk, send one instead that promises nothing."""
        if self._disk.cancel_sending(Left):
            self._outlet.send(self._left(witness_of=()))

    def _left(self, *, witness_of: tuple[NodeName, ...]) -> Left:
        return Left(
            view=self._left_in,
            node=self._identity.node,
            boot_id=self._identity.boot_id,
            incarnation=self._identity.incarnation,
            disarms=self._disarms,
            witness_of=witness_of,
            journaled=self._disk.member_records,
        )

    def _stays_for_others(self) -> bool:
        """Return whether other members still need this one's vote, and log each new reason."""
        reason = ""
        if not self._is_vote_wait_over:
            reason = find_need_for_vote(
                self._log, self._allowed_to_leave, ignores_lost=self._ignores_lost()
            )
        if reason and reason != self._wait_reason:
            self._limit_vote_wait()
            text = f"this node stays in the cluster to keep its quorum: {reason}"
            self._outlet.note("notice", "shutdown-waits", text)
        self._wait_reason = reason
        return bool(reason)

    def _ignores_lost(self) -> bool:
        """Return whether this member may leave before a lost node is fenced.

        It may if all resources are stateless. So may the last node of a pair, which fences its
        partner at its next start, if it has a stateless service or its attempt to fence has failed.
        """
        configuration, settings, state = (
            self._settings.whole(),
            self._settings.read(),
            self._log.state,
        )
        if configuration is None:
            return False
        is_one_of_two = is_pair(self._log.view, settings)
        is_fenced_at_startup = settings.has_startup_fencing
        if may_leave_unfenced(
            configuration, is_pair=is_one_of_two, has_startup_fencing=is_fenced_at_startup
        ):
            return True
        others = (row.name for row in state.nodes.values() if row.name != self._identity.node)
        return (is_one_of_two and is_fenced_at_startup) and all(
            may_give_up_fencing(configuration, state.fencing.value, name) for name in others
        )

    def _limit_vote_wait(self) -> None:
        wait_ms = min(self._settings.read().shutdown_escalation_ms, VOTE_MS_MAX)
        self._outlet.set_timer_once(self._vote_timer, wait_ms)

    def _stop_waiting(self) -> None:
        """Stop waiting for other nodes. This one has stopped everything, so it leaves cleanly."""
        self._is_vote_wait_over = True
        if self._wait_reason:
            text = f"this node stops waiting and leaves, although {self._wait_reason}"
            self._wait_reason = ""
            self._outlet.note("error", "shutdown-wait-over", text)
            self._outlet.set_timer(self._escalation_timer, NO_VIEW_MS)
            self._outlet.want(Turn.LEAVE)

    def _find_unmanaged(self, view: View) -> tuple[NodeName, ...]:
        """Return the members and remote nodes that may later leave with resources running.

        This member journals their records, so that it knows of them if it returns first and does
        not fence. They are the nodes with unmanaged resources. In maintenance mode, or if this node
        leaves resources running itself, they are all nodes with records: the whole cluster may be
        stopping that way.
        """
        state, me = self._log.state, self._identity.node
        is_for_all = self._settings.read().is_in_maintenance or activations_on(state, me)
        active = {record.node for records in state.activations.values() for record in records}
        # Guest nodes are left out, because their machines are resources of a member.
        configuration = self._settings.whole() if len(state.remotes) else None
        kinds = remote_names(configuration) if configuration is not None else ()
        remotes = (NodeName(name) for name, kind in kinds if kind == "remote")
        return tuple(
            node
            for node in (*view.nodes, *remotes)
            if node != me and node in active and (is_for_all or node in self._unmanaged_on)
        )

    def _announce_shutdown(self, view: View) -> None:
        """Set this node's `shutdown` attribute, once in each view."""
        if self._announced_in == view.id:
            return
        self._announced_in = view.id
        value = str(self._outlet.wall_ms // 1000)
        self._outlet.send(
            AttributesSet(
                view=view.id,
                request_id=RequestId(""),
                node=self._identity.node,
                values=(("shutdown", value),),
            )
        )

    def view_opened(self, happening: ViewOpened) -> None:
        """Mark the journal as current, unless this node has already journaled its leave there."""
        if self._left_in != happening.view.id:
            self._disk.mark_current()

    def node_left(self, happening: NodeLeft) -> None:
        """Wait for the disks after this member's own `Left`. Beside 0.7.0, answer another's."""
        state, view = self._log.state, self._log.view
        row, is_running = state.nodes.get(happening.node), activations_on(state, happening.node)
        self._outlet.want(Turn.LEAVE)
        if not self._identity.is_life(happening.node, happening.boot_id, happening.incarnation):
            if view and row and is_running and not self._has_set:
                self._disk.send_when_written(Pong(view=view.id, to=row.node_id, nonce=0))
        elif self._disarms or (is_running and self._is_counted_on):
            self._answered = set()
            self._outlet.set_timer(self._answers_timer, ANSWERS_MS)
        else:
            self.leave("left the cluster", is_clean=True)

    def pong_heard(self, happening: PongHeard) -> None:
        """Count an answer to this node's `Left`, which is a `Pong` with the nonce 0."""
        if self._answered is not None and not happening.nonce:
            self._answered.add(happening.sender.node_id)
            self._outlet.want(Turn.LEAVE)

    def _leave_when_written(self, view: View, answered: set[NodeId]) -> None:
        """Exit once the members' disks have what they need, or have had the time to.

        The watchdog and sbd are disarmed only if no other node could start a second copy of what is
        left running. Otherwise they reset this node.
        """
        state, me = self._log.state, self._identity
        if self._awaits_disks(view, answered) and self._outlet.has_timer(self._answers_timer):
            self._outlet.want(Turn.LEAVE)
            return
        running = ", ".join(record.resource for record in activations_on(state, me.node))
        has_sbd = uses_sbd(self._settings)
        if self._disarming.has_note or are_records_known(
            state, view, me.node, answered, has_sbd=has_sbd
        ):
            self.leave("left the cluster", is_clean=True, kept=encode_known_leave(me.boot_id))
        elif not running:
            self.leave("left the cluster", is_clean=True)
        else:
            text = (
                f"{running} may still be running here, and too few nodes have stored that, so they "
                "could start a second copy: the watchdog stays armed and will reset this node"
            )
            self._outlet.note("error", "watchdog-kept", text)
            self.leave("left with resources running, which some nodes do not know")

    def _awaits_disks(self, view: View, answered: set[NodeId]) -> bool:
        """Return whether a member's write is still to come that could let a node disarm."""
        rows = [row for row in self._log.state.nodes.values() if row.name in view.nodes]
        if not self._has_set:
            return any(x.presence is Presence.PRESENT and x.node_id not in answered for x in rows)
        is_writing = view.is_quorate and len(self._log.up_to_date()) < len(rows)
        return is_writing and not self._disarming.is_acknowledged(view)

    def node_changed(self, happening: NodeChanged) -> None:
        """Exit if the log says that this node was fenced, although it is still running.

        The others are about to start what still runs here. If any of that needs fencing, the node
        resets itself. Otherwise it depends on the cause:

        - Its fence device cuts off storage or the network. Rejoining would unfence the node with
          its resources still running, so the daemon stays down until an administrator or a reboot
          has ended them.
        - The device has switched off another machine. The daemon is restarted, and its probes find
          what is running twice.
        """
        if (happening.node, happening.after) != (self._identity.node, Presence.OFF):
            return
        if self._self_fencing.reset_if_active("it was reported as fenced"):
            return
        if self._fencing.has_unfencing_device(self._identity.node):
            text = (
                "was cut off from storage or network by its fence device: reboot it, or stop what "
                "is still running here"
            )
            status = EXIT_STAYS_DOWN
        else:
            text = (
                "was reported as fenced but is still running: its fence device may control the "
                "wrong machine"
            )
            status = 1
        self._outlet.note("error", "fenced-and-alive", f"this node {text}")
        self.leave("this node was fenced but is still running", exit_status=status)

    def _escalate(self) -> None:
        """Handle `shutdown-escalation`: stop waiting for others, or else exit uncleanly."""
        if self._wait_reason:
            self._stop_waiting()
            return
        self._outlet.note("error", "shutdown-escalated", "the resources did not stop in time")
        self.leave("shutdown-escalation has expired")

    def _leave_if_no_view(self) -> None:
        """Exit uncleanly if there is no view in which to send `Left`; else check again later."""
        if self._log.view is not None:
            self._outlet.set_timer(self._no_view_timer, NO_VIEW_MS)
            return
        text = "stopping without a clean shutdown: the nodes have not agreed on a membership"
        self._outlet.note("error", "shutdown-without-view", text)
        self.leave("no agreed membership")

    def leave(
        self, why: str, *, exit_status: int = 0, is_clean: bool = False, kept: bytes = b""
    ) -> None:
        """End the daemon. Only with `is_clean` may its watchdog and sbd be disarmed."""
        check(not (is_clean and self._disk.is_journal_current), "a node that left is not current")
        self.is_over = True
        # The node may stay down for long, or its state may be wrong. So the next daemon must not
        # start from the volatile state. But the others may still rely on an armed watchdog.
        is_bound = not is_clean and self._watchdog.is_bound
        kept = kept or encode_binding(self._identity.boot_id, is_bound=is_bound)
        self._outlet.emit(KeepVolatile(content=kept))
        self._outlet.emit(Leave(exit_status=exit_status, is_clean=is_clean, why=why))
