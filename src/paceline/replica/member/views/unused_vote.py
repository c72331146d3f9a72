"""Give back a quorum device's vote that this node cannot use (ADR 10).

The device may vote for a node that is out of date. That node starts nothing if it has no view, or
if it cannot fence the nodes that it awaits. The device keeps voting for it, although another
partition could serve. So the node reconnects to the device, which then votes for a partition that
has stayed connected. If there is none, the vote returns at once.

A node cannot see who else is connected. It therefore repeats the offer, with a pause that doubles.
"""

from paceline.model.stateless import find_needing_fencing
from paceline.replica.effects import ReconnectQuorumDevice
from paceline.replica.log.happenings import FencingEnded, Happening, ViewOpened
from paceline.replica.log.log import Log
from paceline.replica.log.tables import Presence
from paceline.replica.member.fencing.emptiness import Emptiness
from paceline.replica.member.fencing.orders import FenceOrders
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.views.local_word import CorosyncCallbacks
from paceline.replica.member.views.node_waits import NodeWaits

FIRST_PAUSE_MS = 10_000
"""After a network outage, the other nodes have rejoined or reached the device within this time."""
PAUSE_MS_MAX = 600_000


class UnusedVote:
    """Decides when this node offers the quorum device's vote to the nodes that it awaits."""

    def __init__(
        self,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        *,
        corosync: CorosyncCallbacks,
        fencing: FenceOrders,
        emptiness: Emptiness,
        waits: NodeWaits,
    ) -> None:
        """Begin without a wait."""
        self._log, self._outlet, self._settings = log, outlet, settings
        self._corosync, self._fencing, self._emptiness = corosync, fencing, emptiness
        self._waits = waits
        self._pause_ms = FIRST_PAUSE_MS
        """The wait before the next offer. Doubled by each offer, and reset by an opened view."""
        self._has_fencing_failed = False
        """A fencing has failed in the current wait."""
        self._timer = Timer(name="unused-vote", owner=self._offer_if_stuck)

    def copies_awaited(self, _: Happening) -> None:
        """Start the pause, because this node has just got quorum and awaits absent nodes."""
        self._has_fencing_failed = False
        self._outlet.set_timer(self._timer, self._pause_ms)

    def fencing_ended(self, happening: FencingEnded) -> None:
        """Note a failure. Until then, a fencing in progress may end the wait."""
        self._has_fencing_failed |= not happening.is_done

    def view_opened(self, _: ViewOpened) -> None:
        """End the series of offers, because no node is awaited any more."""
        self._pause_ms = FIRST_PAUSE_MS
        self._outlet.cancel_timer(self._timer)

    def _offer_if_stuck(self) -> None:
        """Reconnect to the device, if this node has its vote and can start nothing with it."""
        report = self._corosync.find_report()
        if report is None or not (report.is_quorate and report.device_votes and self._is_waiting()):
            return
        is_fencing = self._fencing.is_busy and not self._has_fencing_failed
        if not is_fencing and not self._emptiness.has_activity():
            text = (
                f"this node can start nothing without {', '.join(self._log.awaited)}: reconnecting "
                "to the quorum device, so that it can vote for another partition"
            )
            self._outlet.note("notice", "vote-offered", text)
            self._waits.vote_offered()
            self._outlet.emit(ReconnectQuorumDevice())
            self._pause_ms = min(2 * self._pause_ms, PAUSE_MS_MAX)
        self._outlet.set_timer(self._timer, self._pause_ms)

    def _is_waiting(self) -> bool:
        """Return whether awaited nodes prevent a view, or resources wait for their fencing."""
        awaited, configuration = self._log.awaited, self._settings.whole()
        if self._log.view is None:
            return bool(awaited)
        if configuration is None or not find_needing_fencing(configuration):
            return False
        rows = (row for row in self._log.state.nodes.values() if row.name in awaited)
        is_unfenced = any(row.presence is not Presence.OFF for row in rows)
        return is_unfenced and self._settings.read().is_fencing_on
