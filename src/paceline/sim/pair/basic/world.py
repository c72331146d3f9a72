"""The world of a pair whose clients are watched all the time. All other invariants apply too."""

from dataclasses import replace

from paceline.replica.effects import Effect
from paceline.replica.events import Event
from paceline.sim.chance import Chance
from paceline.sim.cibs import SERVER
from paceline.sim.daemon import ReplicaMaker
from paceline.sim.faults import Fault
from paceline.sim.machine import Machine
from paceline.sim.pair.basic.judge import PairJudge
from paceline.sim.pair.basic.scenario import PERIODS, draw_pair, draw_periods
from paceline.sim.planner import Planner
from paceline.sim.world import RunOptions, World

STICKINESS = 100
"""Without it, the scheduler moves services to balance the nodes."""


class BasicPairWorld(World):
    """One run in which nobody helps the cluster before the faults are over."""

    def __init__(
        self,
        seed: int,
        options: RunOptions,
        *,
        make: ReplicaMaker,
        planner: Planner,
        faults: tuple[Fault, ...] | None = None,
    ) -> None:
        """Make everything that the seed says; `faults` replaces those that it would draw."""
        if faults is None:
            count = PERIODS if options.count is None else options.count
            faults = draw_periods(Chance(seed, "periods"), count)
        super().__init__(seed, draw_pair(seed, options), make=make, planner=planner, faults=faults)
        chance = Chance(seed, "policy")
        policy = chance.pick(["stop", "stop", "freeze", "demote"])
        self._cib_options = replace(
            self._cib_options,
            stickiness=STICKINESS,
            no_quorum_policy=policy,
            is_all_stateless=chance.percent(50),
        )
        self._pair_judge = PairJudge(
            self.clock, self.engine, self.network, self.services, self.machines, self.judge.accuse
        )

    def _look(self, machine: Machine, event: Event, effects: tuple[Effect, ...]) -> None:
        super()._look(machine, event, effects)
        self._pair_judge.saw_effects(machine, effects)

    def _suffer(self) -> None:
        self._pair_judge.begin()
        super()._suffer()

    def _do(self, fault: Fault) -> None:
        machine = self.machines[fault.nodes[0] - 1]
        if fault.kind == "change":
            self.clients.add_marker(machine)
            return
        self._pair_judge.saw_fault()
        if fault.kind in ("server-dies", "shutdown", "kill-corosync"):
            self._pair_judge.saw_reason_to_stop(machine.name)
        if fault.kind == "server-dies":
            self.services.stop(SERVER, machine.name, what="died")
        else:
            super()._do(fault)
