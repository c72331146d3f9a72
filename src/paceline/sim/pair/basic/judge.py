"""Rules A5 to A7: clients are served, by one node, and nothing that serves them is stopped.

The judge sees machines, processes and cables. It knows nothing of quorum, fencing or plans.
"""

from collections.abc import Callable, Sequence

from paceline.model.identifiers import NodeName, base_name
from paceline.replica.effects import Effect, Execute
from paceline.sim.cibs import ADDRESSES, SERVER
from paceline.sim.client_network import ClientNetwork
from paceline.sim.clock import MS, Clock
from paceline.sim.engine import SimulatedEngine
from paceline.sim.machine import Machine
from paceline.sim.services import Services

LOOK_MS = 250
RECOVERY_MS = 25_000
"""Enough for a monitor's interval of 10 s or a new ring, and then for several slow agents."""


class PairJudge:
    """Watches the stateless service as its clients see it."""

    def __init__(
        self,
        clock: Clock,
        engine: SimulatedEngine,
        network: ClientNetwork,
        services: Services,
        machines: Sequence[Machine],
        accuse: Callable[[str, str, str], None],
    ) -> None:
        """Begin without watching."""
        self._clock, self._engine, self._network = clock, engine, network
        self._services, self._machines, self._accuse = services, machines, accuse
        self._able: list[NodeName] = []
        self._right_ms: dict[tuple[str, str], int] = {}
        """By rule and address: when all was last as it should be, or a new fault came."""
        self._may_stop_ms: dict[NodeName, int] = {}
        """Until when each node has a reason to stop what it runs."""
        self._stops: dict[str, tuple[NodeName, int]] = {}
        """Where and when each resource was last stopped, since the last fault."""
        self._is_watching = False

    def begin(self) -> None:
        """Watch from now on."""
        self._is_watching = True
        self._look()

    def saw_fault(self) -> None:
        """Give the recovery its whole time again."""
        self._right_ms.clear()
        self._stops.clear()

    def saw_reason_to_stop(self, node: NodeName) -> None:
        """Note that a node was told to stop, or has lost its Corosync or its server."""
        self._may_stop_ms[node] = self._clock.now_ms + RECOVERY_MS

    def saw_effects(self, machine: Machine, effects: tuple[Effect, ...]) -> None:
        """A7: no running server is stopped, nor the only holder of the addresses, nor both."""
        node = machine.name
        if not self._is_watching or self._clock.now_ms < self._may_stop_ms.get(node, 0):
            return
        for action in (each.operation.action for each in effects if isinstance(each, Execute)):
            if action.task != "stop" or not self._has_server(node):
                continue
            self._check_both_stop(action.resource, node)
            is_only = all(self._network.holders(each) == [node] for each in ADDRESSES.values())
            if base_name(action.resource) == SERVER or (action.resource in ADDRESSES and is_only):
                self._accuse("A7", node, f"{action.resource} is stopped although it works")

    def _check_both_stop(self, resource: str, node: NodeName) -> None:
        now_ms = self._clock.now_ms
        other, at_ms = self._stops.get(resource, (node, 0))
        self._stops[resource] = node, now_ms
        if resource in ADDRESSES and other != node and now_ms - at_ms < RECOVERY_MS:
            self._accuse("A7", node, f"{resource} is stopped on both nodes")

    def _look(self) -> None:
        self._clock.after_ms(LOOK_MS, self._look)
        able = [each.name for each in self._machines if self._could_serve(each)]
        if set(self._able) - set(able):
            self.saw_fault()
        self._able = able
        together_us = self._engine.together_us(*(each.node_id for each in self._machines))
        are_together = len(able) > 1 and together_us > LOOK_MS * MS
        for address in ADDRESSES.values():
            if self._lasts("A5", address, is_wrong=bool(able) and not self._is_served(address)):
                self._accuse("A5", able[0], f"could serve {address}, and clients get no answer")
            is_double = are_together and len(self._network.holders(address)) > 1
            if self._lasts("A6", address, is_wrong=is_double):
                self._accuse("A6", "", f"both nodes are connected, and both still hold {address}")

    def _lasts(self, rule: str, address: str, *, is_wrong: bool) -> bool:
        now_ms = self._clock.now_ms
        is_overdue = now_ms - self._right_ms.setdefault((rule, address), now_ms) > RECOVERY_MS
        if is_overdue or not is_wrong:
            self._right_ms[rule, address] = now_ms
        return is_wrong and is_overdue

    def _could_serve(self, machine: Machine) -> bool:
        is_started = machine.daemon is not None and self._engine.is_up(machine.node_id)
        return is_started and self._network.is_connected(machine.name)

    def _is_served(self, address: str) -> bool:
        node = self._network.learned.get(address)
        return (
            node is not None
            and node in self._network.holders(address)
            and self._network.is_connected(node)
            and self._has_server(node)
        )

    def _has_server(self, node: NodeName) -> bool:
        return any(copy.node == node for copy in self._services.copies_of(SERVER))
