"""Decide whether a member that leaves resources running may disarm its watchdog and sbd (ADR 28).

It may if it has the *note*: it has seen its entry in the set of disarmed nodes acknowledged
(`log.disarmed`). Otherwise they stay armed, and reset the node. The note is kept in /run, because a
node that stays behind without quorum cannot get another.

    armed --its own `Left`, or that of a member whose vote it needs--> listed
    listed --the entry is acknowledged--> noted
    noted --another daemon joins--> listed
    listed, noted --an opened view with others, in which nobody leaves: send Rearmed--> armed

The note is deleted before `Rearmed` is sent, and before a `Hello` goes to a daemon that has joined:
if that is of an older release, their view has no set.
"""

from collections.abc import Container

from paceline.cib.fencing.devices import SELF_FENCING_AGENTS, read_devices
from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.events import GroupChanged, MemberAddress
from paceline.replica.identity import Identity
from paceline.replica.log.apply_activations import activations_on
from paceline.replica.log.entries import Rearmed
from paceline.replica.log.happenings import Happening
from paceline.replica.log.log import Log
from paceline.replica.log.tables import Presence, State
from paceline.replica.log.views import View, votes_of
from paceline.replica.log.volatile_state import has_known_leave
from paceline.replica.member.outlet import Outlet, Turn
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.shutdown.needed_votes import is_losing_quorum, is_staying


def uses_sbd(settings: SettingsReader) -> bool:
    """Return whether a fence device relies on a service on its target, as `fence_sbd` does."""
    configuration = settings.whole()
    devices = read_devices(configuration) if configuration is not None else ()
    return any(each.agent_type in SELF_FENCING_AGENTS for each in devices)


def is_enough_for_sbd(state: State, view: View, informed: Container[NodeId]) -> bool:
    """Return whether the nodes that are not `informed` could never run `fence_sbd` by themselves.

    An acknowledgement does not prove that. A quorum device's vote lets them fence a node whose
    journal they still await, unless they have journaled a leave (`Disk.may_start_alone`).
    """
    waiting = {
        row.node_id
        for row in state.nodes.values()
        if row.presence is Presence.LEFT and row.name in (state.witnesses.get(row.name) or ())
    }
    votes = votes_of(view.proposal.hellos)
    held = sum(count for node_id, count in votes if node_id in informed)
    unusable = sum(count for node_id, count in votes if node_id in informed or node_id in waiting)
    has_half = 2 * held >= sum(count for _, count in votes)
    return has_half and unusable >= view.proposal.hellos[0].quorum_votes


class Disarming:
    """This member's entry in the set of disarmed nodes, and its note."""

    def __init__(
        self, identity: Identity, log: Log, outlet: Outlet, settings: SettingsReader, *, kept: bytes
    ) -> None:
        """Begin with the note of the previous daemon, whose volatile state is `kept`."""
        self._identity, self._log, self._outlet, self._settings = identity, log, outlet, settings
        self.has_note = has_known_leave(kept, identity.boot_id)
        """`volatile_keeper` writes it to /run, before any other turn of an event."""
        self._group: tuple[MemberAddress, ...] = ()
        self._rearming_in = ""
        """The view in which this member's `Rearmed` is on its way. It takes no note meanwhile."""
        self._unsent: Rearmed | None = None

    def find_entries(self, view: View, unmanaged_on: Container[NodeName]) -> tuple[NodeName, ...]:
        """Return the members that this one's `Left` must add to the set.

        That includes those which could not get an entry of their own acknowledged afterwards. If
        they keep quorum, as with `lms`, they may have to fence each other, so only those with
        unmanaged resources are added.
        """
        state, votes = self._log.state, dict(votes_of(view.proposal.hellos))
        rows = [row for row in state.nodes.values() if row.name in view.nodes]
        active = {row.name for row in rows if activations_on(state, row.name)}
        staying = {row.name: votes.get(row.node_id, 0) for row in rows if is_staying(state, row)}
        entries = active & {self._identity.node}
        if is_losing_quorum(self._log):
            entries = active | staying.keys()
        elif 2 * sum(staying.values()) < sum(votes.values()):
            entries |= {name for name in active if name in unmanaged_on}
        return tuple(sorted(entries))

    def is_acknowledged(self, view: View) -> bool:
        """Return whether every node that could count on a watchdog or sbd will find the set."""
        log = self._log
        if not log.is_safe:
            return False
        return not uses_sbd(self._settings) or is_enough_for_sbd(log.state, view, log.up_to_date())

    def group_changed(self, event: GroupChanged) -> None:
        """Delete the note if another daemon has joined."""
        joined = {each.node_id for each in event.members if each not in self._group}
        self._group = event.members
        self.has_note &= joined <= {self._identity.node_id}

    def follow(self, _: Happening) -> None:
        """Take or delete the note, because the set or a member's disk may have changed."""
        view = self._log.view
        if view is None or not view.is_quorate:
            return
        if self._identity.node not in self._log.state.disarmed.value:
            self.has_note, self._rearming_in = False, ""
        elif self._rearming_in == view.id:
            return
        elif self._log.is_open and len(view.nodes) > 1 and self._are_all_staying(view):
            self.has_note, self._rearming_in = False, view.id
            self._unsent = Rearmed(view=view.id)
            self._outlet.want(Turn.REARM)
        elif self.is_acknowledged(view):
            self.has_note = True

    def _are_all_staying(self, view: View) -> bool:
        state = self._log.state
        return all(is_staying(state, row) for row in state.nodes.values() if row.name in view.nodes)

    def send_rearmed(self) -> None:
        """Remove this node's entry. This is a turn, so the note is already gone from /run."""
        entry, self._unsent = self._unsent, None
        if entry is not None:
            self._outlet.send(entry)
