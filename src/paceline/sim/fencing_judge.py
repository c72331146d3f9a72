"""Rules N5 to N7: a fencing belongs to one incident, and leaves a survivor.

The harm judge asks whether a fencing had a reason at all. This one looks at its timing: at who
sent which command to a device when, and at where the nodes were at that moment.
"""

from collections.abc import Mapping

from paceline.model.identifiers import NodeName
from paceline.model.operation import FenceOperation
from paceline.replica.effects import Effect, ExecuteFence, Note
from paceline.replica.events import EngineConnected, Event, LoopStalled, Submitted
from paceline.replica.requests import FenceNode
from paceline.sim.cibs import BMC_DELAY_MS
from paceline.sim.client_network import GATEWAY, ClientNetwork
from paceline.sim.clock import MS, Clock
from paceline.sim.daemon import Daemon
from paceline.sim.devices import FenceDevices, LedgerEntry
from paceline.sim.engine import SimulatedEngine
from paceline.sim.harm_judge import HarmJudge
from paceline.sim.invariants import OFF_TASKS, Judge
from paceline.sim.machine import Machine

REJOINED_MS = 3_000
"""After this time in one ring, the daemons have agreed on a view."""
COMMAND_MS_MAX = BMC_DELAY_MS + 2_000
"""The longest delay that a run configures, and the time to ask a healthy device a question."""
DEFAULT_LEAD_MS, RETRY_MS = 12_000, 6_000
"""One of two nodes waits for a lead, twice if priorities count, and for the other's retry."""
RECONNECTED_MS = 10_000
"""For so long after a node has reached its Corosync, it may still wait for others to rejoin."""
STALLS_MIN, STALLS_MS = 3, 600_000
"""A node that was really frozen so often within this time may be fenced after its return."""
BY_HAND_MS = 600_000
"""A request by hand may go from node to node for so long, each with its timeouts."""


class FencingJudge:
    """Checks each command to a fence device."""

    def __init__(
        self,
        clock: Clock,
        engine: SimulatedEngine,
        devices: FenceDevices,
        network: ClientNetwork,
        harm: HarmJudge,
        judge: Judge,
        machines: Mapping[NodeName, Machine],
    ) -> None:
        """Begin to watch; `machines` are the cluster's nodes at any time."""
        self._clock, self._engine, self._devices, self._network = clock, engine, devices, network
        self._harm, self._judge, self._machines = harm, judge, machines
        self._requested_us: dict[NodeName, int] = {}
        """When an administrator last asked to fence each node."""
        self._began: dict[NodeName, tuple[int, object, int]] = {}
        """Of each node's fencing that has sent no command: its start, ring and longest wait."""
        self._attempts_us: list[int] = []
        """When all fencings began, also those that failed without asking a device."""
        self._thawed_us: dict[NodeName, list[int]] = {}
        """When the daemon of each node went on after it was frozen."""
        self._connected_us: dict[NodeName, int] = {}
        """When each node's daemon last connected to its Corosync."""
        self._lives_us: dict[NodeName, dict[Daemon, tuple[int, int]]] = {}
        """When each daemon of each node handled its first event, and its latest."""
        devices.on_off = self._check_survivor

    def saw_event(self, machine: Machine, event: Event, effects: tuple[Effect, ...]) -> None:
        """Note requests by hand and stalls, and check each command."""
        if machine.daemon is not None:
            lives, now_us = self._lives_us.setdefault(machine.name, {}), self._clock.now_us
            lives[machine.daemon] = (lives.get(machine.daemon, (now_us,))[0], now_us)
        if isinstance(event, Submitted) and isinstance(event.request, FenceNode):
            self._requested_us[event.request.target] = self._clock.now_us
        if isinstance(event, EngineConnected):
            self._connected_us[machine.name] = self._clock.now_us
        if isinstance(event, LoopStalled):
            self._thawed_us.setdefault(machine.name, []).append(self._clock.now_us)
        for effect in effects:
            if isinstance(effect, Note) and effect.code == "fencing-began":
                ring, limit_ms = self._ring_of(machine), self._longest_wait_ms(machine)
                self._began[machine.name] = (self._clock.now_us, ring, limit_ms)
                self._attempts_us.append(self._clock.now_us)
            elif isinstance(effect, ExecuteFence) and effect.operation.task in OFF_TASKS:
                self._check_command(machine, effect.operation)

    def _check_command(self, executor: Machine, operation: FenceOperation) -> None:
        target = self._machines.get(operation.target)
        began_us, ring, limit_ms = self._began.pop(executor.name, (0, None, 0))
        if target is None or self._is_requested(target.name):
            return
        stalls = sum(x > began_us - STALLS_MS * MS for x in self._thawed_us.get(target.name, ()))
        if self._has_rejoined(executor, target) and stalls < STALLS_MIN:
            self._judge.accuse("N6", target.name, f"fenced by {executor.name} after it rejoined")
        is_undisturbed = ring is self._ring_of(executor) and self._harm.is_sound(executor)
        is_undisturbed &= not any(
            self._network.was_disconnected(each, began_us) for each in (executor.name, GATEWAY)
        )
        is_undisturbed &= began_us > self._connected_us.get(executor.name, 0) + RECONNECTED_MS * MS
        waited_ms = (self._clock.now_us - began_us) // MS
        if is_undisturbed and waited_ms > limit_ms and self._has_only_old_failures(began_us):
            what = f"waited {waited_ms} ms to fence {target.name} with a device that works"
            self._judge.accuse("N7", executor.name, what)

    def _longest_wait_ms(self, executor: Machine) -> int:
        if len(self._machines) != 2:
            return COMMAND_MS_MAX
        rulebook = self._judge.ledger.of_node(executor.name)
        values = (rulebook.values(each.parameters) for each in rulebook.primitives.values())
        lead_ms = BMC_DELAY_MS if any("pcmk_delay_base" in x for x in values) else DEFAULT_LEAD_MS
        return lead_ms * (2 if "priority-fencing-delay" in rulebook.options else 1) + RETRY_MS

    def _ring_of(self, machine: Machine) -> object:
        return self._engine.nodes[machine.node_id].ring

    def _is_requested(self, target: NodeName) -> bool:
        requested_us = self._requested_us.get(target)
        return requested_us is not None and self._clock.now_us < requested_us + BY_HAND_MS * MS

    def _has_rejoined(self, executor: Machine, target: Machine) -> bool:
        """Say whether the target is back, and nothing can have been recovered without it.

        Its Corosync alone is not enough: only its daemon can say what has run there meanwhile.
        """
        if self._judge.has_copy_behind_lie(executor.name, target.name):
            return False
        if self._judge.has_surplus_copy(target.name):
            return False
        rulebook = self._judge.ledger.of_node(executor.name)
        waits_for_fencing = rulebook.no_quorum_policy != "ignore" and all(
            rulebook.rules_of(name).requires not in ("quorum", "nothing")
            for name in rulebook.service_names
        )
        now_us = self._clock.now_us
        met_us = now_us - self._engine.together_us(executor.node_id, target.node_id)
        is_back = any(
            (now_us if daemon is target.daemon else last_us) - max(first_us, met_us)
            > REJOINED_MS * MS
            for daemon, (first_us, last_us) in self._lives_us.get(target.name, {}).items()
        )
        return is_back and waits_for_fencing and self._harm.is_sound(target)

    def _has_only_old_failures(self, began_us: int) -> bool:
        """Say whether a device has had trouble, and the cluster has been at rest since.

        It must also have been since the attempt before this one, whose failure earns a backoff.
        """
        troubles = [each.said_us for each in self._devices.ledger if each.has_had_trouble]
        earlier = [each for each in self._attempts_us if each < began_us]
        return bool(troubles) and self._harm.has_rested_since(max(troubles + earlier))

    def _check_survivor(self, command: LedgerEntry) -> None:
        """N5: a command takes effect after its target has switched its sender off.

        Where the devices answered all the time, that means only that the configured delay is too
        short for them.
        """
        pair = {command.executor, command.target}
        if len(pair) < 2 or any(map(self._is_requested, pair)):
            return
        between = [each for each in self._devices.ledger if {each.executor, each.target} == pair]
        is_mutual = any(
            each.target == command.executor
            and each.task in OFF_TASKS
            and each.acted_us > command.asked_us
            for each in between
        )
        outages = [each.asked_us for each in between if each.was_unreachable]
        if is_mutual and outages and not self._harm.has_rested_since(max(outages)):
            self._judge.accuse("N5", "", f"{' and '.join(sorted(pair))} have fenced each other")
