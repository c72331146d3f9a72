"""A world whose administrators use the real commands.

configured --faults and commands--> healed --commands undone--> settled, or time over --> judged
"""

from paceline.model.identifiers import NodeId, NodeName
from paceline.sim.admins.drills import Drills
from paceline.sim.admins.network import Network
from paceline.sim.admins.operators import KIND, Operators, with_sequences
from paceline.sim.admins.rebuild import Rebuild
from paceline.sim.admins.stale_start import PATIENCE_MS, StaleStart
from paceline.sim.chance import Chance
from paceline.sim.daemon import ReplicaMaker
from paceline.sim.faults import Fault
from paceline.sim.machine import Machine
from paceline.sim.planner import Planner
from paceline.sim.world import (
    FAULTS_FROM_MS,
    SETTLES_BY_MS,
    SMALLEST_TO_REMOVE_FROM,
    RunOptions,
    RunResult,
    World,
)

REPAIR_LOOK_MS = 1_000
NEIGHBOUR_PERCENT = 15


class CommandWorld(World):
    """One run with real commands. There is always a spare machine that can be added."""

    def __init__(
        self,
        seed: int,
        options: RunOptions,
        *,
        make: ReplicaMaker,
        planner: Planner,
        faults: tuple[Fault, ...] | None = None,
    ) -> None:
        """Make everything that the seed says; `faults` replaces faults and commands."""
        super().__init__(seed, options, make=make, planner=planner, faults=faults)
        if faults is None:
            chance = Chance(seed, "sequences")
            self.faults = with_sequences(self.faults, chance, FAULTS_FROM_MS, options)
        self._is_rebuilt = False
        self._stale_until_ms = 0
        network = Network(self.machines, [self._make_spare()], self.engine, self._configure_nodes)
        network.on_destroyed = self.judge.saw_destroyed
        self.operators = Operators(
            seed,
            network,
            clients=self.clients,
            judge=self.judge,
            clock=self.clock,
            trace=self.trace,
            nodes_min=SMALLEST_TO_REMOVE_FROM - 1 + options.has_watchdogs,
        )
        self.clients.hurry = self.operators.hurry
        if options.is_swarm:
            self.operators.crash = self._crash

    def _crash(self, machine: Machine, lasts_ms: int) -> None:
        self._doer(Fault(self.clock.now_ms, "crash", (machine.node_id,), lasts_ms))()

    def _make_spare(self) -> Machine:
        self._spare_id = NodeId(len(self.machines) + 1)
        name = NodeName(f"node{self._spare_id}")
        self.names = tuple(dict.fromkeys((*self.names, name)))
        spare = self._make_machine(self._spare_id, self.machines[0].node_list)
        spare.devices, spare.has_cluster = self.devices, False
        self._by_name[name] = self._powers[name] = spare
        ids = tuple(machine.node_id for machine in self.machines)
        self.engine.configure((*ids, self._spare_id))  # Gives it a Corosync, which does not run.
        self.engine.configure(ids)
        spare.power_on()
        return spare

    def run(self) -> RunResult:
        """Run it all and return what came of it."""
        try:
            return super().run()
        finally:
            self.operators.network.close()

    def begin(self) -> bool:
        """Switch all on; say whether the first configuration was taken."""
        is_taken = super().begin()
        self.operators.begin()
        return is_taken

    def _do(self, fault: Fault) -> None:
        if fault.kind == KIND:
            self.operators.begin_sequence(fault.detail, self.options.entries)
        elif fault.kind == "rebuild":
            self._rebuild(fault)
        elif fault.kind == "stale-start":
            self._start_stale(fault)
        elif fault.kind in ("add-node", "remove-node"):
            self.operators.change_nodes(fault)
        else:
            super()._do(fault)

    def _rebuild(self, fault: Fault) -> None:
        """Rebuild the cluster, once: a second time would destroy the evidence of the first."""
        for old in self.machines:
            if old.node_id in fault.nodes and not self._is_rebuilt:
                self._is_rebuilt = True
                Rebuild(self.operators, self.judge, self.clock, old).begin()

    def _start_stale(self, fault: Fault) -> None:
        """Let nodes go on with an old configuration, unless the last such fault still lasts."""
        for first in self.machines:
            if first.node_id in fault.nodes and self.clock.now_ms >= self._stale_until_ms:
                self._stale_until_ms = self.clock.now_ms + PATIENCE_MS
                StaleStart(self.operators, self.clock, first, int(fault.detail)).go_on()

    def _drill(self) -> None:
        self.operators.check_nothing_left()
        drills = Drills(self.operators, self.judge, self.services, self.clock)
        chance = Chance(self.seed, "neighbour")
        if any(fault.kind == "wrong-clock" for fault in self.faults):
            drills.fail_over()
        elif self.options.is_swarm and self._may_start_alone():
            drills.start_alone(*self._chance.shuffled(self.machines))
        elif self.options.is_swarm and chance.percent(NEIGHBOUR_PERCENT):
            drills.edit_neighbour(chance)
        else:
            super()._drill()

    def _may_start_alone(self) -> bool:
        """Say whether one of two nodes gets quorum alone, and may fence one that it never saw."""
        has_quorum = self.engine.device is not None and not self.engine.waits_for_all
        may_fence = self.clients.may_fence and not self.options.has_watchdogs
        return len(self.machines) == 2 and has_quorum and may_fence and not self.remotes

    def _clean_up(self) -> bool:
        """Deal with the former machines of remote nodes, and then refresh."""
        return self.operators.retire_machines() and super()._clean_up()

    def _settle(self) -> None:
        """Undo what the commands did: it may legitimately keep resources from running."""
        self.operators.stop_work()
        end_ms = self.clock.now_ms + SETTLES_BY_MS
        while missing := self.operators.repair():
            if self.clock.now_ms >= end_ms:
                self.judge.accuse("L1", "", f"the commands cannot be undone: {missing}")
                return
            self._start_all()
            self._run_ms(REPAIR_LOOK_MS)
        super()._settle()
