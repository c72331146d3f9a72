"""Time the waits for absent nodes, after which they may be fenced (DESIGN 3, 6).

- A daemon that is gone while its Corosync runs has a grace time to return. Then the coordinator
  sends `GraceOver`, and the daemon counts as failed.
- A node that has not been seen since the cluster started has `dc-deadtime` to appear. Then the
  coordinator sends `SeenDeadline`, and the log no longer holds back its fencing.

The log has no clock, so each timeout has to be an entry. Every member runs the timers, because any
of them may become the coordinator, but only the coordinator sends the entries.
"""

from paceline.model.identifiers import NodeName
from paceline.replica.identity import Identity
from paceline.replica.log.apply_nodes import SHUTDOWN_ATTRIBUTE
from paceline.replica.log.entries import GraceOver, SeenDeadline
from paceline.replica.log.happenings import FencingTooEarly, ViewEstablished
from paceline.replica.log.log import Log
from paceline.replica.log.tables import Presence
from paceline.replica.log.views import View
from paceline.replica.log.volatile_state import is_unheard
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.settings import SettingsReader


class NodeWaits:
    """This member's timers for missing daemons and unseen nodes."""

    def __init__(
        self, identity: Identity, log: Log, outlet: Outlet, settings: SettingsReader
    ) -> None:
        """Begin without timers."""
        self._identity = identity
        self._log = log
        self._state = log.state
        self._outlet = outlet
        self._settings = settings
        self._unseen_timer = Timer(name="dc-deadtime", owner=self._end_wait_for_unseen)
        self._in_grace: dict[NodeName, bool] = {}
        """For each missing daemon, whether its grace time still runs on this member's clock. A new
        view adds or removes the node, and `_end_grace` sets the value to False."""
        self._has_offered_vote = False
        """This node has given up its quorum device's vote, and has not had quorum again since."""

    @property
    def is_daemon_awaited(self) -> bool:
        """Whether planning and clean leaves must wait, because a daemon may still return.

        While a daemon is in its grace time, going on without it would do needless harm in three
        cases:

        - It is unheard, so the resources on its node are unknown, and those that depend on them
          would be stopped.
        - Corosync has quorum and only the daemons lack the votes. `no-quorum-policy` would stop
          resources that no other partition can start.
        - All members are shutting down. None would remain to tell it that they left cleanly.
        """
        view = self._log.view
        rows = [self._state.nodes.get(name) for name, runs in self._in_grace.items() if runs]
        missing = [row for row in rows if row is not None and row.presence is Presence.MISSING]
        if view is None or not missing:
            return False
        lacks_votes = not view.is_quorate and all(each.is_quorate for each in view.proposal.hellos)
        attributes = (dict(self._state.attributes.get(name) or ()) for name in view.nodes)
        are_leaving = all(SHUTDOWN_ATTRIBUTE in each for each in attributes)
        return lacks_votes or are_leaving or any(map(is_unheard, missing))

    def _grace_timer(self, node: NodeName) -> Timer:
        return Timer(name=f"grace {node}", owner=lambda: self._end_grace(node))

    def view_established(self, happening: ViewEstablished) -> None:
        """Start or cancel the timers, according to the nodes' states in the new view."""
        rows = self._state.nodes.values()
        for row in rows:
            if row.presence is Presence.MISSING:
                wait_ms = self._settings.read().daemon_grace_ms
                self._outlet.set_timer_once(self._grace_timer(row.name), wait_ms)
                self._in_grace.setdefault(row.name, True)
            else:
                self._in_grace.pop(row.name, None)
                self._outlet.cancel_timer(self._grace_timer(row.name))
        has_unseen = any(row.presence is Presence.UNSEEN for row in rows)
        is_over = self._state.core.value.is_seen_deadline_over
        self._has_offered_vote &= not happening.view.is_quorate
        if has_unseen and happening.view.is_quorate and not is_over:
            self._wait_for_unseen()
        elif not self._has_offered_vote:
            self._outlet.cancel_timer(self._unseen_timer)

    def vote_offered(self) -> None:
        """Let `dc-deadtime` go on through the moment without quorum, so that no offer delays it."""
        self._has_offered_vote = True

    def fencing_too_early(self, _: FencingTooEarly) -> None:
        """Start the wait for unseen nodes, because the log has held back the fencing of one."""
        self._wait_for_unseen()

    def _wait_for_unseen(self) -> None:
        """Start the `dc-deadtime` timer, unless it is running."""
        self._outlet.set_timer_once(self._unseen_timer, self._settings.read().dc_deadtime_ms)

    def _end_wait_for_unseen(self) -> None:
        """Send `SeenDeadline` if this member is the coordinator. Otherwise restart the timer."""
        view = self._coordinated_view()
        if view is None:
            self._outlet.set_timer(self._unseen_timer, self._settings.read().dc_deadtime_ms)
        elif view.is_quorate or not self._has_offered_vote:  # Otherwise quorum starts a new wait.
            self._outlet.send(SeenDeadline(view=view.id))

    def _end_grace(self, node: NodeName) -> None:
        """End a daemon's grace time, and send `GraceOver` if this member is the coordinator.

        The timer is restarted, because the entry may be refused, or this member may become the
        coordinator later. It stops in a new view where the daemon is not missing, or when it fires
        on the coordinator and the daemon is no longer missing.
        """
        self._in_grace[node] = False
        self._outlet.want(Turn.LEAVE, Turn.PLAN)
        view, row = self._coordinated_view(), self._state.nodes.get(node)
        if view is not None and (row is None or row.presence is not Presence.MISSING):
            return
        self._outlet.set_timer(self._grace_timer(node), self._settings.read().daemon_grace_ms)
        if view is not None and row is not None:
            self._outlet.send(
                GraceOver(
                    view=view.id,
                    node=node,
                    boot_id=row.boot_id,
                    incarnation=row.incarnation,
                    is_allowed_without_quorum=self._settings.read().no_quorum_policy == "ignore",
                )
            )

    def _coordinated_view(self) -> View | None:
        """Return the view if this member coordinates it."""
        view = self._log.view
        return view if view is not None and view.coordinator == self._identity.node else None
