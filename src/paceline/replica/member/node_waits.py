"""The waits that end by the coordinator's clock: lost daemons, nodes not seen at a cold start."""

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
    """Timers for nodes; every member keeps them, only the coordinator's word counts."""

    def __init__(
        self, identity: Identity, log: Log, outlet: Outlet, settings: SettingsReader
    ) -> None:
        """Begin without timers."""
        self._identity = identity
        self._log = log
        self._state = log.state
        self._outlet = outlet
        self._settings = settings
        self._deadline = Timer(name="dc-deadtime", owner=self._end_deadline)
        self._in_grace: dict[NodeName, bool] = {}
        """For each missing daemon, whether its grace time still runs."""

    @property
    def is_daemon_awaited(self) -> bool:
        """Say whether the cluster changes nothing for now, because a daemon may yet return.

        A plan made without it would do harm that nothing calls for, in three cases:

        - It is not known what runs on its node, so what depends on that would be stopped.
        - Corosync has quorum and only the daemons lack the votes, so `no-quorum-policy` would stop
          resources that no other partition can start.
        - All others are leaving, so nobody could tell it that they left cleanly.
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

    def _grace(self, node: NodeName) -> Timer:
        return Timer(name=f"grace {node}", owner=lambda: self._end_grace(node))

    def view_established(self, happening: ViewEstablished) -> None:
        """Start and stop timers as the nodes stand now."""
        rows = self._state.nodes.values()
        for row in rows:
            if row.presence is Presence.MISSING:
                wait_ms = self._settings.read().daemon_grace_ms
                self._outlet.set_timer_once(self._grace(row.name), wait_ms)
                self._in_grace.setdefault(row.name, True)
            else:
                self._in_grace.pop(row.name, None)
                self._outlet.cancel_timer(self._grace(row.name))
        has_unseen = any(row.presence is Presence.UNSEEN for row in rows)
        is_over = self._state.core.value.is_seen_deadline_over
        if has_unseen and happening.view.is_quorate and not is_over:
            self._wait_for_unseen()
        else:
            self._outlet.cancel_timer(self._deadline)

    def fencing_too_early(self, _: FencingTooEarly) -> None:
        """A node that was never seen is to be fenced: it may yet come."""
        self._wait_for_unseen()

    def _wait_for_unseen(self) -> None:
        """Give nodes that were not seen their time; it is not begun anew while it runs."""
        self._outlet.set_timer_once(self._deadline, self._settings.read().dc_deadtime_ms)

    def _end_deadline(self) -> None:
        """Nodes that were not seen had their time; where nobody can act on it, it begins again."""
        view = self._coordinated_view()
        if view is None:
            self._outlet.set_timer(self._deadline, self._settings.read().dc_deadtime_ms)
        else:
            self._outlet.send(SeenDeadline(view=view.id))

    def _end_grace(self, node: NodeName) -> None:
        """A lost daemon had its time; where nobody can act on it, or before they do, it goes on."""
        self._in_grace[node] = False
        self._outlet.want(Turn.LEAVE, Turn.PLAN)
        view, row = self._coordinated_view(), self._state.nodes.get(node)
        if view is not None and (row is None or row.presence is not Presence.MISSING):
            return
        self._outlet.set_timer(self._grace(node), self._settings.read().daemon_grace_ms)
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
