"""Play a history with the real product, and record what can be seen from outside.

set up --> faults --> wait until all is well, or give up --> start what is left, read changes
"""

import gc
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from paceline.model.errors import InvariantError, check
from paceline.replica.effects import Effect
from paceline.replica.events import Event
from paceline.sim.admins.shell import Exit
from paceline.sim.clock import MS
from paceline.sim.machine import Machine
from paceline.sim.pair.clusters import Cluster, Init, read_recorded
from paceline.sim.pair.console import Console
from paceline.sim.pair.history import NODES, Fault, History, Kind, Service, Setup
from paceline.sim.pair.host import CHECK_COMMAND, DEVICE
from paceline.sim.pair.judge import Harms, judge
from paceline.sim.pair.node import Node
from paceline.sim.pair.record import Record, Scene
from paceline.sim.pair.site import Site
from paceline.sim.pair.web import ADDRESS, DISK, SERVICE, VIRTUAL_IP, Web

LOOK_MS = 1_000
WARM_UP_MS = 70_000
"""The faults hit a service that is no longer new."""
CALM_MS, WAIT_MS_MAX = 75_000, 900_000
"""After the last repair, a run ends when all has been well for so long, or at the latest."""
_SERVICE_OPTIONS = {
    Service.STATELESS: "--stateless",
    Service.WARM: "--warm",
    Service.DATA: f"--device {DEVICE} --directory /srv/uploads",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Run:
    """The result of a history. `lines` is its timeline, for `trace.format_story`."""

    record: Record
    harms: Harms
    lines: tuple[tuple[int, str, str], ...]


def play(history: History, init: Init = read_recorded) -> Run:
    """Play a history. Raises InvariantError if its pair cannot be set up."""
    cluster = init(history.setup.fencing, history.setup.is_virtual)
    world, was_enabled = _World(history, cluster), gc.isenabled()
    gc.disable()  # A run makes few cycles, and the search for them is slow.
    try:
        return world.play()
    finally:
        world.console.close()
        if was_enabled:
            gc.enable()


def _add_command(setup: Setup) -> str:
    line = f"paceline service add web --address {VIRTUAL_IP}/24 --sync-files no"
    if setup.has_commands:
        line += f" --check-command {CHECK_COMMAND} --on-active /bin/true --on-standby /bin/true"
    if setup.preferred:
        line += f" --prefer {setup.preferred}"
    return f"{line} {_SERVICE_OPTIONS[setup.service]}"


class _World:
    def __init__(self, history: History, cluster: Cluster) -> None:
        self._history = history
        self._site = site = Site(history, cluster, self._pass_event)
        self._clock, self._web = site.clock, Web(site)
        self.console = Console(site, self._web)
        self._nodes = {x.name: Node(x, site, self._web, self.console) for x in site.machines}
        self._scenes: list[tuple[int, Scene]] = []

    def play(self) -> Run:
        site, clock = self._site, self._clock
        self._set_up()
        zero_ms = clock.now_ms
        site.followers.append(self._observe)
        self._observe()
        for fault in self._history.faults:
            clock.after_ms(fault.at_ms, partial(self._begin, fault))
        self._run_ms(self._history.end_ms)
        self._wait_for(self._is_well, for_ms=CALM_MS)
        record = self._finish(zero_ms)
        lines = ((at_us - zero_ms * MS, node, text) for at_us, node, text in site.trace.lines)
        timeline = tuple(each for each in lines if each[0] >= 0)
        return Run(record=record, harms=judge(self._history, record), lines=timeline)

    def _set_up(self) -> None:
        first = self._site.machines[0]
        self._start_both()
        if first.daemon is None:
            raise InvariantError(f"the daemon does not start: {self._site.exceptions}")
        change = self.console.load_cluster(first, first.daemon)
        self._wait_for(lambda: change.outcome is not None)
        self._require(first, _add_command(self._history.setup))
        self._require(first, f"paceline service verify {SERVICE}")
        self._run_ms(WARM_UP_MS)

    def _require(self, machine: Machine, line: str) -> None:
        ends: list[Exit] = []
        command = self.console.run(machine, line, ends.append)
        self._wait_for(lambda: not command.is_alive)
        is_done = bool(ends) and ends[0].status == 0
        check(is_done, f"'{line}' has failed: {ends or self._site.exceptions}")

    def _finish(self, zero_ms: int) -> Record:
        """What an administrator's start of a node changes counts only for the forbidden harms."""
        site, end_ms = self._site, self._clock.now_ms - zero_ms
        scenes = tuple((at_ms - zero_ms, scene) for at_ms, scene in self._scenes)
        resets = tuple((at_ms - zero_ms, node) for at_ms, node in site.resets)
        left_out = frozenset(each.name for each in site.machines if not site.is_member(each))
        self._start_both()
        return Record(
            scenes=scenes,
            end_ms=end_ms,
            last_scenes=tuple(scene for _, scene in self._scenes[len(scenes) :]),
            resets=resets,
            left_out=left_out,
            acknowledged=self.console.acknowledged(),
            kept=self.console.kept(),
            exceptions=tuple(site.exceptions),
        )

    def _start_both(self) -> None:
        for machine in self._site.machines:
            if machine.is_on:
                machine.start_stack()
            machine.power_on()
        self._wait_for(self._are_both_members, for_ms=10_000)

    def _begin(self, fault: Fault) -> None:
        self._site.begin(fault)
        if fault.kind is Kind.CHANGE:
            self._type(fault.node, f"pcs node attribute {fault.node} changed={fault.at_ms}")
        elif fault.kind is Kind.MOVE:
            self._type(fault.node, f"paceline service move {SERVICE} {fault.node}")

    def _type(self, node: str, line: str) -> None:
        machine = self._site.machine(node)

        def report(end: Exit) -> None:
            machine.tell(f"{line}: exit status {end.status} {' '.join(end.err.split())}")

        if machine.daemon is not None and not machine.is_frozen:
            self.console.run(machine, line, report)

    def _pass_event(self, machine: Machine, event: Event, _: tuple[Effect, ...]) -> None:
        if machine.daemon is not None:
            self._nodes[machine.name].saw_event(machine.daemon, event)

    def _observe(self) -> None:
        scene = Scene(
            serving=self._web.find_serving(),
            holding=self._web.nodes_of(ADDRESS),
            writing=self._web.nodes_of(DISK),
            connected=frozenset(x for x in self._nodes if self._site.network.is_connected(x)),
            hooked=frozenset(name for name, node in self._nodes.items() if node.is_hooked),
        )
        if not self._scenes or scene.serving != self._scenes[-1][1].serving:
            self._site.trace.tell("", f"CLIENTS: served by {scene.serving or 'nobody'}")
        self._scenes.append((self._clock.now_ms, scene))

    def _are_both_members(self) -> bool:
        return all(map(self._site.is_member, self._site.machines))

    def _is_well(self) -> bool:
        (_, scene), preferred = self._scenes[-1], self._history.setup.preferred
        is_served = scene.serving in ((preferred,) if preferred else NODES)
        return is_served and len(scene.holding) == 1 and self._are_both_members()

    def _wait_for(self, is_reached: Callable[[], bool], *, for_ms: int = LOOK_MS) -> None:
        """Run until a condition has held for a time, or for `WAIT_MS_MAX`."""
        held_ms = 0
        for _ in range(WAIT_MS_MAX // LOOK_MS):
            self._run_ms(LOOK_MS)
            held_ms = held_ms + LOOK_MS if is_reached() else 0
            if held_ms >= for_ms:
                return

    def _run_ms(self, duration_ms: int) -> None:
        self._clock.run_until_us(self._clock.now_us + duration_ms * MS)
