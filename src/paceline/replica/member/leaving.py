"""The clean way out (DESIGN 7): the plan moves everything away, then `Left`, then the end.

staying --Shutdown--> asking (the node's `shutdown` attribute) --plan lets it go--> allowed
allowed --nobody needs its vote (`needed_votes`), or it has waited too long--> free
free --own operations ended--> journaled --> Left sent --delivered--> gone
Left delivered, resources left under a watchdog or sbd --all answered--> gone (`left_running`)
asking, free --shutdown-escalation over, or no view for too long--> gone, and said so
any --fenced, and alive--> gone, and said so
"""

from paceline.model.identifiers import NodeId, NodeName, RequestId
from paceline.model.stateless import may_give_up_fencing, may_leave_unfenced
from paceline.replica.effects import EXIT_STAYS_DOWN, KeepVolatile, Leave, Reply
from paceline.replica.events import Submitted
from paceline.replica.identity import Identity
from paceline.replica.log.apply_activations import activations_on
from paceline.replica.log.apply_nodes import WITH_ANSWERED_LEAVES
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
from paceline.replica.member.disk import Disk
from paceline.replica.member.execution import Execution
from paceline.replica.member.fencing.orders import FenceOrders
from paceline.replica.member.fencing.watchdog import OwnWatchdog
from paceline.replica.member.left_running import find_unanswered, find_unaware, uses_sbd
from paceline.replica.member.needed_votes import find_need_for_vote
from paceline.replica.member.node_waits import NodeWaits
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.stateless.pair import is_pair
from paceline.replica.requests import Outcome, RequestAnswer
from paceline.scheduler.state.nodes import remote_names

NO_VIEW_MS = 30_000
"""How long a node that wants to leave waits for a view in which it could."""
DISK_MS = 2000
"""How long it waits for its journal. Without that it leaves as nobody's witness."""
VOTE_MS_MAX = 25 * 60_000
"""The longest wait for other nodes, whatever `shutdown-escalation` says. After 30 minutes systemd
kills the daemon, which leaves the watchdog armed."""


class Leaving:
    """Whether and how far this node is on its way out."""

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
    ) -> None:
        """Begin staying."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self._execution = execution
        self._fencing = fencing
        self._disk = disk
        self._waits = waits
        self._watchdog = watchdog
        self._unmanaged_on: tuple[str, ...] = ()
        self._answered: set[NodeId] | None = None
        """Who has answered this node's leave in the current view; None before it is delivered."""
        self._is_known_to_have_left = disk.has_left_running(identity.boot_id)
        self._is_leaving = False
        self._let_go: set[NodeName] = set()
        """The members whose shutdown the newest plan has reached."""
        self._waited_for = ""
        self._has_waited_enough = False
        self._asked_in = ""
        self._prepared_in = ""
        self._left_in = ""
        self._witness_of: tuple[NodeName, ...] = ()
        self._disk_wait = Timer(name="shutdown-journal", owner=lambda: outlet.want(Turn.LEAVE))
        self._escalation = Timer(name="shutdown", owner=self._escalate)
        self._vote_wait = Timer(name="shutdown-vote", owner=self._stop_waiting)
        self._no_view = Timer(name="shutdown-without-view", owner=self._look_for_view)
        self.is_over = False

    def shutdown_requested(self, event: Submitted) -> None:
        """Somebody wants this node to leave."""
        self._is_leaving = True
        self._outlet.set_timer(self._escalation, self._settings.read().shutdown_escalation_ms)
        self._limit_vote_wait()
        self._outlet.set_timer(self._no_view, NO_VIEW_MS)
        version = self._log.state.core.value.version
        answer = RequestAnswer(outcome=Outcome.ACKNOWLEDGED, version=version)
        self._outlet.emit(Reply(request_id=event.request_id, answer=answer))
        self._outlet.want(Turn.LEAVE)

    def shutdown_reached(self, happening: ShutdownReached) -> None:
        """The plan lets a node go."""
        self._let_go.add(happening.node)
        if happening.node == self._identity.node:
            self._is_leaving = True
            self._unmanaged_on = happening.unmanaged_on
            self._outlet.want(Turn.LEAVE)

    def plan_began(self, _: PlanBegan) -> None:
        """Another plan: what the one before allowed may not hold any more."""
        self._let_go.clear()

    def view_established(self, happening: ViewEstablished) -> None:
        """Ask and tell the members of the new view."""
        self._answered = None
        self._is_known_to_have_left &= not happening.view.is_quorate
        self._outlet.want(Turn.LEAVE)

    def advance(self) -> None:
        """Ask in this view, or say goodbye, where that was not done yet."""
        view = self._log.view
        if not self._is_leaving or view is None:
            return
        if self._answered is not None:
            self._leave_when_answered(view, self._answered)
            return
        self._ask(view)
        me = self._identity
        if me.node not in self._let_go or self._left_in == view.id or self._waits.is_daemon_awaited:
            return
        if self._stays_for_others() or not self._execution.is_quiet:
            self._outlet.want(Turn.LEAVE)
            return
        if self._prepared_in != view.id:
            self._prepared_in, self._witness_of = view.id, self._find_witnessed(view)
            self._disk.prepare_to_leave(self._witness_of)
            self._outlet.set_timer(self._disk_wait, DISK_MS)
        is_writing = self._disk.journal.is_writing
        if is_writing and self._outlet.has_timer(self._disk_wait):
            self._outlet.want(Turn.LEAVE)
            return
        self._left_in = view.id
        self._disk.mark_not_current()
        self._outlet.send(
            Left(
                view=view.id,
                node=me.node,
                boot_id=me.boot_id,
                incarnation=me.incarnation,
                witness_of=() if is_writing else (me.node, *self._witness_of),
            )
        )

    def _stays_for_others(self) -> bool:
        """Say whether other members still need this one's vote, and log what for."""
        need = ""
        if not self._has_waited_enough:
            need = find_need_for_vote(self._log, self._let_go, ignores_lost=self._ignores_lost())
        if need and need != self._waited_for:
            self._limit_vote_wait()
            text = f"this node stays in the cluster to keep its quorum: {need}"
            self._outlet.note("notice", "shutdown-waits", text)
        self._waited_for = need
        return bool(need)

    def _ignores_lost(self) -> bool:
        """Say whether this member may leave before a lost node is fenced."""
        configuration, settings, state = (
            self._settings.whole(),
            self._settings.read(),
            self._log.state,
        )
        if configuration is None:
            return False
        is_one_of_two = is_pair(state, self._log.view, settings)
        is_repeated = settings.has_startup_fencing
        if may_leave_unfenced(
            configuration, is_pair=is_one_of_two, has_startup_fencing=is_repeated
        ):
            return True
        others = (row.name for row in state.nodes.values() if row.name != self._identity.node)
        return (is_one_of_two and is_repeated) and all(
            may_give_up_fencing(configuration, state.fencing.value, name) for name in others
        )

    def _limit_vote_wait(self) -> None:
        wait_ms = min(self._settings.read().shutdown_escalation_ms, VOTE_MS_MAX)
        self._outlet.set_timer_once(self._vote_wait, wait_ms)

    def _stop_waiting(self) -> None:
        """Give up on the other nodes. This one has stopped everything, so it leaves cleanly."""
        self._has_waited_enough = True
        if self._waited_for:
            text = f"this node stops waiting and leaves, although {self._waited_for}"
            self._waited_for = ""
            self._outlet.note("error", "shutdown-wait-over", text)
            self._outlet.set_timer(self._escalation, NO_VIEW_MS)
            self._outlet.want(Turn.LEAVE)

    def _find_witnessed(self, view: View) -> tuple[NodeName, ...]:
        """Return the members and remote nodes that may keep resources after this one has gone.

        If this one leaves any itself, the whole cluster may be stopping that way.
        """
        state, me = self._log.state, self._identity.node
        is_for_all = self._settings.read().is_in_maintenance or activations_on(state, me)
        active = {record.node for records in state.activations.values() for record in records}
        # A guest is no such node: its container is a member's resource.
        configuration = self._settings.whole() if len(state.remotes) else None
        kinds = remote_names(configuration) if configuration is not None else ()
        remotes = (NodeName(name) for name, kind in kinds if kind == "remote")
        return tuple(
            node
            for node in (*view.nodes, *remotes)
            if node != me and node in active and (is_for_all or node in self._unmanaged_on)
        )

    def _ask(self, view: View) -> None:
        if self._asked_in == view.id:
            return
        self._asked_in = view.id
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
        """Changes count in this view, and this copy is one of its own: if this node stays in it."""
        if self._prepared_in != happening.view.id:
            self._disk.mark_current()

    def node_left(self, happening: NodeLeft) -> None:
        """A leave was delivered: answer another member's, and end with our own."""
        state, view = self._log.state, self._log.view
        row, is_running = state.nodes.get(happening.node), activations_on(state, happening.node)
        self._outlet.want(Turn.LEAVE)
        if not self._identity.is_life(happening.node, happening.boot_id, happening.incarnation):
            if view and row and is_running and state.core.value.level >= WITH_ANSWERED_LEAVES:
                self._outlet.send(Pong(view=view.id, to=row.node_id, nonce=0))
        elif is_running and (self._watchdog.is_bound or uses_sbd(self._settings)):
            self._answered = set()
        else:
            self.leave("left the cluster", is_clean=True)

    def pong_heard(self, happening: PongHeard) -> None:
        """A member may have answered this node's leave."""
        if self._answered is not None and not happening.nonce:
            self._answered.add(happening.sender.node_id)
            self._outlet.want(Turn.LEAVE)

    def _leave_when_answered(self, view: View, answered: set[NodeId]) -> None:
        """End, and stop watchdog and sbd only if the others know what is left running."""
        state, me = self._log.state, self._identity.node
        if find_unanswered(state, view, answered):
            return
        unaware = find_unaware(state, view, me, answered, has_sbd=uses_sbd(self._settings))
        if not unaware or self._is_known_to_have_left:
            self.leave("left the cluster", is_clean=True)
            return
        running = ", ".join(record.resource for record in activations_on(state, me))
        text = (
            f"{running} may still be running here, and {', '.join(unaware)} would start a second "
            "copy without knowing that: the watchdog stays armed and will reset this node"
        )
        self._outlet.note("error", "watchdog-kept", text)
        self.leave("left with resources running, which some nodes do not know")

    def node_changed(self, happening: NodeChanged) -> None:
        """This node was fenced, and is alive: the others start elsewhere what still runs here.

        Where it was shut out of a disk or a network, what runs here must not be let in again: a
        person or a boot ends that first. Else its device switched another machine: a daemon that
        begins anew sees what runs twice.
        """
        if (happening.node, happening.after) != (self._identity.node, Presence.OFF):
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
        """It takes too long: say so, and leave."""
        if self._waited_for:
            self._stop_waiting()
            return
        self._outlet.note("error", "shutdown-escalated", "the resources did not stop in time")
        self.leave("shutdown-escalation has expired")

    def _look_for_view(self) -> None:
        """Where there is still no view, there will be none to leave from."""
        if self._log.view is not None:
            self._outlet.set_timer(self._no_view, NO_VIEW_MS)
            return
        text = "stopping without a clean shutdown: the nodes have not agreed on a membership"
        self._outlet.note("error", "shutdown-without-view", text)
        self.leave("no agreed membership")

    def leave(self, why: str, *, exit_status: int = 0, is_clean: bool = False) -> None:
        """End the daemon; with `is_clean` its watchdog and sbd may stop too."""
        self.is_over = True
        # It may stay down for long, or distrust its state: the next daemon starts cold.
        self._outlet.emit(KeepVolatile(content=b""))
        self._outlet.emit(Leave(exit_status=exit_status, is_clean=is_clean, why=why))
