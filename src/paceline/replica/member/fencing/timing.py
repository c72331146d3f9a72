"""Collect the inputs of `delays` from the cluster's state, and start a run with those delays.

A plan's fencing goes through the gate if its target is lost, and so may be about to rejoin. So does
that of an unseen node which may be fencing this one. Any other run simply waits for its configured
delay and, unless it is manual, for the backoff.
"""

from paceline.cib.fencing.agents import Levels
from paceline.cib.fencing.devices import CONNECT_MS_MAX, FenceDevice, levels_for
from paceline.model.client_network import VirtualAddress, find_virtual_address
from paceline.model.corosync.watchdog_times import shared_vote_ms
from paceline.model.identifiers import NodeName
from paceline.model.plan import PlannedAction
from paceline.replica.effects import Effect
from paceline.replica.identity import Identity
from paceline.replica.log.apply_fencing import OFF_TASKS
from paceline.replica.log.log import Log
from paceline.replica.log.tables import Presence, State
from paceline.replica.log.views import View
from paceline.replica.member.fencing.delays import (
    Delays,
    Race,
    agent_delay_ms,
    backoff_ms,
    default_delay_ms,
    priority_delay_ms,
    racing_delay_ms,
    rejoin_ms,
)
from paceline.replica.member.fencing.run import FenceRun
from paceline.replica.member.fencing.watchdog_fencing import (
    TIMES_MIN,
    excludes_others,
    find_watchdog,
)
from paceline.replica.member.outlet import Outlet
from paceline.replica.member.settings import SettingsReader

BOOT_MS_MAX = 120_000
"""The longest wait for a reboot. A node that takes longer is not hit by the next command."""


class FenceTiming:
    """Computes the delays of this member's fencings, and tracks the events that lengthen them."""

    def __init__(
        self, identity: Identity, log: Log, outlet: Outlet, settings: SettingsReader
    ) -> None:
        """Start without knowledge of views or of Corosync's timeouts."""
        self._identity, self._log, self._state = identity, log, log.state
        self._outlet, self._settings = outlet, settings
        self.token_ms = 0
        """Corosync's token timeout; 0 if it is not known. `orders` sets this and the next field."""
        self.device_timeout_ms = 0
        """The quorum device's timeout; 0 without one."""
        self._had_no_quorum = False
        """The last established view had no quorum."""
        self._stall_counts_until_ms = 0
        self._awaited_until_ms: dict[NodeName, int] = {}
        """Lost nodes that are expected back, and until when their fencing is postponed.

        Set when quorum returns and by `await_reboot`. A view removes nodes that are no longer lost.
        """

    def view_established(self, view: View) -> None:
        """When quorum returns, give the nodes that are still lost time to rejoin.

        After a network outage, nodes return one by one.
        """
        until = self._awaited_until_ms
        if view.is_quorate and self._had_no_quorum:
            end_ms = self._outlet.now_ms + rejoin_ms(self.token_ms)
            until = dict.fromkeys(self._state.nodes.keys(), end_ms)
        self._awaited_until_ms = {name: at for name, at in until.items() if self._is_lost(name)}
        self._had_no_quorum = not view.is_quorate

    def stalled(self, stalled_ms: int) -> None:
        """Record a stall of this member, if it was long enough for the others to lose this node.

        After such a stall, its Corosync may form a ring alone before its links are up again.
        """
        if stalled_ms >= self.token_ms > 0:
            self._stall_counts_until_ms = self._outlet.now_ms + rejoin_ms(self.token_ms)

    @property
    def has_just_stalled(self) -> bool:
        """Whether such a stall can explain a loss that is noticed now."""
        return self._outlet.now_ms < self._stall_counts_until_ms

    def reset_ms(self, target: NodeName) -> int:
        """Return how long to wait until the target's watchdog has certainly reset it.

        That is `stonith-watchdog-timeout`, or longer with a quorum device: the target may go on
        counting the device's vote for a while, and feeds its watchdog until then.
        """
        watchdog = find_watchdog(self._state, target)
        is_quorum_new = target in self._awaited_until_ms
        least_ms = shared_vote_ms(self.device_timeout_ms, may_have_restarted=is_quorum_new)
        least_ms += TIMES_MIN * watchdog.reset_ms if watchdog is not None else 0
        return max(self._settings.read().watchdog_timeout_ms, least_ms)

    def await_reboot(self, run: FenceRun) -> None:
        """Give a target that has rebooted during its fencing as much time to boot once more.

        The command may have hit the new boot, so that the node is lost again. Fencing it at once
        could hit the following boot too, and so on.
        """
        now_ms = self._outlet.now_ms
        took_ms = min(now_ms - run.incident.began_ms, BOOT_MS_MAX)
        self._awaited_until_ms[run.target] = now_ms + took_ms + rejoin_ms(self.token_ms)

    def begin(self, run: FenceRun, levels: Levels) -> tuple[Effect, ...]:
        """Compute a run's delays, and start it with these levels. A waiting run is restarted."""
        action = run.flight.action
        waited_ms = 0 if is_manual(action) else backoff_ms(run.incident.failures)
        if action.task not in OFF_TASKS:
            return run.begin(levels, delay_ms=waited_ms)
        first = levels[0][0] if levels and levels[0] else None
        usual_ms = max(0, action.fencing_delay_ms)
        usual_ms += self.device_delay_ms(action, first) if first is not None else 0
        if first is None or is_manual(action) or not self._needs_gate(run.target):
            return run.begin(levels, delay_ms=usual_ms + waited_ms)
        theirs = self._find_other_levels(run.target)
        race = None
        if theirs is not None and self._may_others_fence():
            race = self._race(action, levels, theirs)
        usual_ms += agent_delay_ms(first) + (race.default_ms if race else 0)
        usual_ms += max(0, self._awaited_until_ms.get(run.target, 0) - self._outlet.now_ms)
        default_ms = self._settings.read().fence_timeout_ms
        devices = (each for level in (*levels, *(theirs or ())) for each in level)
        timeout_ms = max(each.timeout_ms(action.task, default_ms) for each in devices)
        # Keep querying a silent device during the backoff, to notice soon when it is back.
        patience_ms = waited_ms if levels[-1] in run.incident.silences else 0
        delays = Delays(
            usual_ms=usual_ms,
            timeout_ms=min(timeout_ms, CONNECT_MS_MAX),
            patience_ms=patience_ms,
            rejoin_ms=rejoin_ms(self.token_ms),
            race=race,
            ignores_quorum=self._settings.read().no_quorum_policy == "ignore",
            addresses=find_active_addresses(self._state),
        )
        return run.begin(levels, delay_ms=waited_ms - patience_ms, gate_delays=delays)

    def device_delay_ms(self, action: PlannedAction, device: FenceDevice) -> int:
        """Return a device's configured delay; 0 if `stonith_admin --delay=-1` has disabled it."""
        if is_manual(action) and action.fencing_delay_ms < 0:
            return 0
        return device.delay_ms(action.node, *self._rank())

    def _rank(self) -> tuple[int, int]:
        """Return this node's index among all nodes sorted by id, and the number of nodes."""
        node_ids = sorted(row.node_id for row in self._state.nodes.values())
        me = self._identity.node_id
        return (node_ids.index(me) if me in node_ids else 0), len(node_ids)

    def _is_lost(self, target: NodeName) -> bool:
        """Return whether the target has left the ring uncleanly, so it may be alive but cut off."""
        row = self._state.nodes.get(target)
        return row is not None and row.presence is Presence.LOST

    def _needs_gate(self, target: NodeName) -> bool:
        row = self._state.nodes.get(target)
        is_unseen = row is not None and row.presence is Presence.UNSEEN
        return self._is_lost(target) or (is_unseen and self._may_others_fence())

    def _may_others_fence(self) -> bool:
        """Return whether a node outside the view may be fencing too.

        A majority, or the vote of a quorum device, rules that out unless quorum is ignored.
        """
        view, is_ignored = self._log.view, self._settings.read().no_quorum_policy == "ignore"
        return view is None or is_ignored or not excludes_others(view)

    def _find_other_levels(self, other: NodeName) -> Levels | None:
        """Return the levels with which the other node would fence this one, if there are two."""
        configuration, me = self._settings.whole(), self._identity.node
        if self._rank()[1] != 2 or configuration is None:
            return None
        return levels_for(configuration, me, self._state.attributes.get(me) or (), executor=other)

    def _race(self, action: PlannedAction, levels: Levels, theirs: Levels) -> Race:
        """Compute both nodes' delays. `levels` are this node's, and `theirs` the other node's."""
        (rank, _), me, settings = self._rank(), self._identity.node, self._settings.read()
        other = action.node
        own_default_ms = default_delay_ms(levels, theirs, me, other, rank)
        own_ms = own_default_ms + racing_delay_ms(levels, other, rank)
        other_ms = default_delay_ms(theirs, levels, other, me, 1 - rank)
        other_ms += racing_delay_ms(theirs, me, 1 - rank)
        priority_ms = priority_delay_ms(settings.priority_fencing_delay_ms, abs(own_ms - other_ms))
        # Another release may assume a shorter default here, and so raise its priority delay too
        # little. This node then comes last whatever the priorities are.
        is_mixed = len({row.version for row in self._state.nodes.values() if row.version}) > 1
        is_last = is_mixed and own_default_ms > 0 and priority_ms > 0
        has_priority_delay = action.fencing_delay_ms > 0 or is_last
        raised_ms = max(0, priority_ms - action.fencing_delay_ms) if has_priority_delay else 0
        return Race(
            own_ms=own_ms,
            other_ms=other_ms,
            default_ms=own_default_ms + raised_ms,
            priority_ms=priority_ms,
            has_priority_delay=has_priority_delay,
            has_higher_id=rank > 0,
        )


def find_active_addresses(state: State) -> tuple[VirtualAddress, ...]:
    """Return the virtual IPs that are active on any node."""
    found = (
        find_virtual_address(each.agent.agent_type, dict(each.parameters or ()))
        for records in state.activations.values()
        for each in records
    )
    return tuple(dict.fromkeys(each for each in found if each is not None))


def is_manual(action: PlannedAction) -> bool:
    """Return whether an administrator or a tool has requested this fencing, and not a plan."""
    return any(name == "client" for name, _ in action.meta)
