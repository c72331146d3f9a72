"""Rules P1 and P2: a machine that was counted as off while it was paused does no harm afterwards.

No cluster manager can keep the services of a resumed machine from running for a moment. So they do
not count as second copies (S1, S3), and these rules apply to them instead. A change that is lost
after a pause has no excuse (S4).
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from paceline.model.identifiers import NodeName, base_name
from paceline.replica.effects import Effect, Execute
from paceline.sim.clock import MS, Clock
from paceline.sim.copy_judge import FENCE_DEVICE, NO_WAIT_FOR_FENCING
from paceline.sim.machine import Machine
from paceline.sim.services import Copy, Services
from paceline.sim.terms import TermsLedger

PAUSED = "its machine was paused with its watchdog"
LOOK_MS = 1_000


@dataclass(frozen=True, slots=True)
class _Stale:
    """The copies of a machine that another one has counted as off, in that one's boot."""

    copies: list[Copy]
    by: Machine
    boot: int
    starting: set[str]
    """The resources whose agents were at work then. Such a copy may appear after the pause."""


class PauseJudge:
    """Follows the copies that were left on paused machines."""

    def __init__(
        self,
        clock: Clock,
        services: Services,
        ledger: TermsLedger,
        machines: Mapping[NodeName, Machine],
        accuse: Callable[[str, str, str], None],
    ) -> None:
        """Begin with no machine counted as off."""
        self._clock, self._services, self._ledger = clock, services, ledger
        self._machines, self._accuse = machines, accuse
        self._stale: dict[NodeName, _Stale] = {}

    def saw_counted_off(self, node: NodeName, by: NodeName) -> None:
        """Take over the copies of a node that was counted as off, if a pause delays its reset."""
        machine = self._machines.get(node)
        if machine is None or not self._may_be_late(machine):
            return
        stale = _Stale([], self._machines[by], self._machines[by].boots, self._find_working(node))
        self._stale[node] = stale
        for copy in self._services.running():
            if copy.node == node:
                self._follow(copy, stale)
        self._watch(machine)

    def saw_start(self, copy: Copy) -> None:
        """Take over a copy whose start had begun before its node was counted as off."""
        stale = self._stale.get(copy.node)
        if stale is not None and copy.resource in stale.starting:
            stale.starting.remove(copy.resource)
            self._follow(copy, stale)

    def _follow(self, copy: Copy, stale: _Stale) -> None:
        rulebook = self._ledger.of_node(copy.node)
        needs_no_fencing = (
            copy.resource.startswith(FENCE_DEVICE)
            or rulebook.may_be_stateless_part(copy.resource)
            or rulebook.rules_of(copy.resource).requires in NO_WAIT_FOR_FENCING
        )
        if not (copy.excuse or needs_no_fencing):
            stale.copies.append(copy)
        self._services.excuse(copy.resource, copy.node, PAUSED)

    def _find_working(self, node: NodeName) -> set[str]:
        return {resource for resource, place in self._services.working if place == node}

    def _may_be_late(self, machine: Machine) -> bool:
        """Say whether it is paused, or has since run for less than its watchdog may take."""
        if machine.is_paused:
            return True
        resumed_us = machine.resumed_us
        longest_us = (2 * machine.watchdog_ms + LOOK_MS) * MS
        return resumed_us is not None and self._clock.now_us < resumed_us + longest_us

    def _find_running(self, node: NodeName) -> list[Copy]:
        stale = self._stale.get(node)
        running = self._services.running() if stale is not None else []
        return [each for each in running if stale is not None and each in stale.copies]

    def saw_event(self, machine: Machine, effects: tuple[Effect, ...]) -> None:
        """P1: in a group with the node that counted it as off, it runs no agent."""
        stale, daemon = self._stale.get(machine.name), machine.daemon
        if stale is None or daemon is None or stale.by.boots != stale.boot:
            return
        has_met = any(member.node_id == stale.by.node_id for member in daemon.members)
        for effect in effects if has_met else ():
            if isinstance(effect, Execute) and self._find_running(machine.name):
                action = effect.operation.action
                if machine.name in self._online_for(stale.by):
                    what = f"{action.task} {action.resource} after it was counted as off"
                    self._accuse("P1", machine.name, what)

    def _online_for(self, machine: Machine) -> list[NodeName]:
        nodes = machine.daemon.replica.status().nodes if machine.daemon is not None else ()
        return [each.name for each in nodes if each.is_online]

    def _watch(self, machine: Machine) -> None:
        """P2: once its watchdog has had its time, no stale copy runs beside its replacement."""
        running, stale = self._find_running(machine.name), self._stale.get(machine.name)
        if stale is not None:
            stale.starting.intersection_update(self._find_working(machine.name))
        if stale is None or not (running or stale.starting):
            self._stale.pop(machine.name, None)
            return
        rulebook = self._ledger.of_node(machine.name)
        for copy in () if machine.is_frozen or self._may_be_late(machine) else running:
            copies = self._services.copies_of(base_name(copy.resource))
            if len(copies) > max(1, rulebook.rules_of(copy.resource).running.total):
                self._accuse("P2", machine.name, f"{copy.resource} still runs twice after a pause")
                return
        self._clock.after_ms(LOOK_MS, lambda: self._watch(machine))
