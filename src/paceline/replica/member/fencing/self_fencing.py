"""Reset this node at once, without stopping anything. There are two kinds of cause.

- The others have counted it as off, or may have, while it runs something that needs fencing
  (ADR 14). Its copies are then stale, and a clean stop would write their data over newer data. It
  learns that from the Hellos (`log.stale_nodes`), from the log (`leaving`), or from its clock
  (`watchdog`).
- With `no-quorum-policy=fence`, it had quorum and has lost it. That needs no fence device and no
  view, because a node that is cut off may have neither. A node that never had quorum stays up, or
  it would reboot for ever. The other nodes do not count on this reset: they fence it as usual.
"""

from collections.abc import Callable

from paceline.model.activation import Activation
from paceline.replica.effects import EXIT_STAYS_DOWN, Leave
from paceline.replica.events import QuorumChanged
from paceline.replica.identity import Identity
from paceline.replica.log.apply_activations import activations_on
from paceline.replica.log.happenings import FoundStale
from paceline.replica.log.tables import State
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.planning.copy_limits import LimitsReader
from paceline.replica.member.settings import SettingsReader

CONFIRM_MS = 1000
"""How long quorum must stay lost. Corosync's callbacks can be late: a newer one may be queued."""
NAMES_MAX = 3
"""How many resources a message names."""


class SelfFencing:
    """Decides whether this node must reset itself, and makes it do so."""

    def __init__(
        self,
        identity: Identity,
        state: State,
        outlet: Outlet,
        settings: SettingsReader,
        *,
        own_activations: Callable[[], tuple[Activation, ...]],
        end: Callable[[Leave], None],
    ) -> None:
        """Start as a node that has never had quorum. `end` makes the daemon exit."""
        self._node = identity.node
        self._state = state
        self._outlet = outlet
        self._settings = settings
        self._own_activations = own_activations
        self._end = end
        self._limits = LimitsReader()
        self._had_quorum = False
        self._timer = Timer(name="quorum-lost", owner=self._quorum_stayed_lost)

    # Counted as off

    def find_needing_fencing(self) -> list[str]:
        """Return the resources that may be active here, and that only a fencing lets others run.

        A stop counts only once the log has its result. Until then, a plan would see two copies.
        """
        records = (*self._own_activations(), *activations_on(self._state, self._node))
        if not records or not self._settings.read().is_fencing_on:
            return []
        limits = self._limits.read(self._state.configuration.value, ())
        names = sorted({each.resource for each in records})
        return [name for name in names if limits.allowance_of(name).needs_fencing]

    def found_stale(self, happening: FoundStale) -> None:
        """Reset this node if it is the stale one. No view forms until that one is gone."""
        if happening.node == self._node:
            cause = f"{happening.by} had counted it as off"
            self._reset(cause, self.find_needing_fencing(), is_stale=True)
        else:
            text = (
                f"{happening.node} has returned with resources running, although it was counted as "
                "off: waiting for it to reset itself"
            )
            self._outlet.note("warning", "stale-node", text)

    def reset_if_active(self, cause: str) -> bool:
        """Reset this node if it runs something that needs fencing. Return whether it does."""
        active = self.find_needing_fencing()
        if active:
            self._reset(cause, active, is_stale=False)
        return bool(active)

    def _reset(self, cause: str, active: list[str], *, is_stale: bool) -> None:
        """If the reset fails, the daemon stays down: the next one would stop the copies cleanly."""
        names = ", ".join(active[:NAMES_MAX]) or "resources"
        more = f" and {len(active) - NAMES_MAX} more" if len(active) > NAMES_MAX else ""
        why = f"{cause}, while it was still running {names}{more}"
        self._outlet.note("error", "counted-off", f"this node is {self._what}: {why}")
        self._end(
            Leave(exit_status=EXIT_STAYS_DOWN, why=why, self_fencing=self._task, is_stale=is_stale)
        )

    @property
    def _task(self) -> str:
        return "off" if self._settings.read().fence_action == "off" else "reboot"

    @property
    def _what(self) -> str:
        return "powering itself off" if self._task == "off" else "rebooting itself"

    # no-quorum-policy=fence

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
        why = "it had lost quorum (no-quorum-policy=fence)"
        self._outlet.note("error", "self-fencing", f"this node is {self._what}: {why}")
        self._end(Leave(exit_status=1, why=why, self_fencing=self._task))
