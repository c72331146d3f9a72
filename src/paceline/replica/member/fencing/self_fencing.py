"""`no-quorum-policy=fence`: a node that had quorum and lost it resets itself.

It needs no fence device and no view, because a node that is cut off may have neither. A node that
never had quorum stays up, or it would reboot for ever. The other nodes do not count on the reset:
they fence the node as usual.
"""

from collections.abc import Callable

from paceline.replica.effects import Leave
from paceline.replica.events import QuorumChanged
from paceline.replica.identity import Identity
from paceline.replica.log.tables import State
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.settings import SettingsReader

CONFIRM_MS = 1000
"""How long quorum must stay lost. Corosync's callbacks can be late: a newer one may be queued."""


class SelfFencing:
    """Follows Corosync's quorum, and resets this node when the policy demands it."""

    def __init__(
        self,
        identity: Identity,
        state: State,
        outlet: Outlet,
        settings: SettingsReader,
        end: Callable[[Leave], None],
    ) -> None:
        """Start as a node that has never had quorum. `end` makes the daemon exit."""
        self._node = identity.node
        self._state = state
        self._outlet = outlet
        self._settings = settings
        self._end = end
        self._had_quorum = False
        self._timer = Timer(name="quorum-lost", owner=self._quorum_stayed_lost)

    def quorum_changed(self, event: QuorumChanged) -> None:
        """Start the timer if quorum is lost and the policy applies; cancel it if quorum is back."""
        if event.is_quorate:
            self._had_quorum = True
            self._outlet.cancel_timer(self._timer)
        elif self._had_quorum and self._is_demanded():
            self._outlet.set_timer_once(self._timer, CONFIRM_MS)

    def engine_lost(self) -> None:
        """Forget that there was quorum. A restarted Corosync begins without it, as after a boot."""
        self._had_quorum = False

    def _is_demanded(self) -> bool:
        """Return whether the policy applies. It does not in maintenance mode or a shutdown."""
        settings = self._settings.read()
        is_stopping = dict(self._state.attributes.get(self._node) or ()).get("shutdown", "0") != "0"
        is_exempt = settings.is_in_maintenance or is_stopping
        return settings.no_quorum_policy == "fence" and not is_exempt

    def _quorum_stayed_lost(self) -> None:
        if not self._is_demanded():
            return
        task = "off" if self._settings.read().fence_action == "off" else "reboot"
        what = "is powering itself off" if task == "off" else "is rebooting itself"
        why = f"this node lost quorum and {what} (no-quorum-policy=fence)"
        self._outlet.note("error", "self-fencing", why)
        self._end(Leave(exit_status=1, why=why, self_fencing=task))
