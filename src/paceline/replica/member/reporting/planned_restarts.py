"""Distinguish a daemon that restarts as announced, for an upgrade, from one that has died.

The daemon announces the restart in a private node attribute, whose value is its incarnation. The
next daemon of that node deletes the attribute. Every member follows each daemon like this:

    present    --it goes missing after an announcement--> restarting
    restarting --it is in a new view--------------------> present
    restarting --RESTART_MS_MAX: log an error-----------> silent

This changes only what is reported, so that an upgrade raises no alarm (ADR 25). The scheduler and
fencing treat every missing daemon alike.
"""

from functools import partial

from paceline.model.identifiers import NodeName, RequestId
from paceline.model.restart import RESTART_ATTRIBUTE, RESTART_MS_MAX
from paceline.model.status import ClusterStatus, Reach
from paceline.replica.events import MemberAddress
from paceline.replica.identity import Identity
from paceline.replica.log.entries import AttributesSet
from paceline.replica.log.happenings import ViewEstablished
from paceline.replica.log.kept_failures import has_fail_count
from paceline.replica.log.log import Log
from paceline.replica.log.tables import NodeRow, Presence
from paceline.replica.log.views import View, holds_votes
from paceline.replica.log.volatile_state import is_unheard
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.remote.messages import Hold


class PlannedRestarts:
    """The planned restarts in progress, timed by this member's clock."""

    def __init__(self, identity: Identity, log: Log, outlet: Outlet) -> None:
        """Begin with the state that an earlier daemon left, if any."""
        self._identity, self._state, self._outlet = identity, log.state, outlet
        self._follows_planned_restart = bool(self._announced(identity.node))
        """The previous daemon of this node announced a restart. Cleared after the first view."""
        self._in_time: dict[NodeName, bool] = {}
        """For each missing daemon, whether its restart was planned and is not overdue. A new view
        adds or removes the node, and `_report_overdue` sets the value to False."""
        self._holds: dict[NodeName, Hold] = {}
        """By remote node, the lease that a planned restart has ended. Added by `_time_holds`, and
        removed `RESTART_MS_MAX` later."""

    @property
    def nodes(self) -> tuple[NodeName, ...]:
        """The restarting members. This one counts until the old announcement is deleted."""
        return tuple(
            row.name
            for row in self._state.nodes.values()
            if (row.presence is Presence.MISSING and self._in_time.get(row.name))
            or (row.name == self._identity.node and self._is_announcement_outdated())
        )

    @property
    def holds(self) -> tuple[Hold, ...]:
        """The leases that a planned restart has ended, and that are expected to be taken again.

        That is no longer expected if the holder's Corosync is gone, or the connection has failed.
        """
        members = self._state.nodes.keys()
        return tuple(
            hold
            for node, hold in self._holds.items()
            if (row := self._state.remotes.get(node))
            and (row.hold, row.reach) == (hold, Reach.LOST)
            if (holder := self._state.nodes.get(hold.member)) and holder.is_ring_member
            if not any(has_fail_count(self._state, member, node) for member in members)
        )

    def view_established(self, happening: ViewEstablished) -> None:
        """Time the restarts that have begun, and delete the previous daemon's announcement."""
        for row in self._state.nodes.values():
            timer = Timer(name=f"restart {row.name}", owner=partial(self._report_overdue, row.name))
            if row.presence is not Presence.MISSING:
                self._in_time.pop(row.name, None)
                self._outlet.cancel_timer(timer)
            elif row.name not in self._in_time:
                self._in_time[row.name] = self._is_planned(row)
                if self._in_time[row.name]:
                    self._outlet.set_timer(timer, RESTART_MS_MAX)
        self._time_holds()
        self._follows_planned_restart = False
        if self._is_announcement_outdated():
            self._outlet.send(
                AttributesSet(
                    view=happening.view.id,
                    request_id=RequestId(""),
                    node=self._identity.node,
                    values=((RESTART_ATTRIBUTE, None),),
                )
            )

    def _time_holds(self) -> None:
        """Remember for a while each lease that was lost in a planned restart of its holder."""
        for node, row in self._state.remotes.items():
            hold = row.hold
            if hold is None or row.reach is not Reach.LOST or self._holds.get(node) == hold:
                continue
            holder = self._state.nodes.get(hold.member)
            is_back = holder is not None and holder.presence is Presence.PRESENT
            is_planned = self._follows_planned_restart or self._announced(hold.member)
            if self._in_time.get(hold.member) or (is_back and is_planned):
                self._holds[node] = hold
                timer = Timer(name=f"reconnect {node}", owner=partial(self._forget_hold, node))
                self._outlet.set_timer(timer, RESTART_MS_MAX)

    def _forget_hold(self, node: NodeName) -> None:
        del self._holds[node]

    def _is_planned(self, row: NodeRow) -> bool:
        """Return whether a missing daemon counts as restarting on purpose."""
        announced = self._announced(row.name)
        if is_unheard(row):  # It may have announced a restart while this node had no daemon.
            return bool(announced) or self._follows_planned_restart
        return announced == str(row.incarnation)

    def _is_announcement_outdated(self) -> bool:
        """Return whether this node still has the announcement of an earlier incarnation."""
        return self._announced(self._identity.node) not in ("", str(self._identity.incarnation))

    def _announced(self, node: NodeName) -> str:
        """Return the incarnation that has announced its restart on a node, or an empty text."""
        return dict(self._state.private_attributes.get(node) or ()).get(RESTART_ATTRIBUTE, "")

    def _report_overdue(self, node: NodeName) -> None:
        self._in_time[node] = False
        text = f"the daemon on {node} has not come back from its restart"
        self._outlet.note("error", "restart-overdue", text)


def holds_votes_after_restarts(view: View, status: ClusterStatus) -> bool:
    """Return whether the view will have quorum when the restarting daemons are back."""
    hellos = list(view.proposal.hellos)
    coming = (MemberAddress(each.node_id, 0) for each in status.nodes if each.is_restarting)
    members = (*view.proposal.members, *coming)
    return all(each.is_quorate for each in hellos) and holds_votes(hellos, members)
