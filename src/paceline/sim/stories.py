"""Short stories of stops, crashes and cuts, on nodes that fence themselves.

Random faults rarely line up the few steps that make one node count wrongly on another. So
`./dev stories` plays every sequence of the steps below. There is one resource, which prefers the
last node, its *home*. After each step every partition is asked for a change, so that a node that
was away has old data.

    at rest --steps--> the others may recover --they reboot--> they may again --all return--> judged

The usual judge watches all of it. This module adds the rule S14.
"""

from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial

from paceline.model.corosync.watchdog_times import DEVICE_TIMEOUT_MS_MIN, ring_ms
from paceline.model.errors import check
from paceline.model.identifiers import RequestId
from paceline.replica import Replica
from paceline.replica.effects import Effect
from paceline.replica.events import Event, GroupChanged, QuorumChanged, WatchdogArmed
from paceline.replica.requests import ConfirmOff, Outcome
from paceline.scheduler import schedule
from paceline.sim.chance import Chance
from paceline.sim.cibs import manage_cib, markers
from paceline.sim.clock import MS, Act
from paceline.sim.daemon import TOKEN_MS
from paceline.sim.machine import Machine
from paceline.sim.options import RunOptions
from paceline.sim.planner import Planner
from paceline.sim.wiring import Wiring
from paceline.sim.world import SETTLES_BY_MS, World

CLUSTERS = {
    "pair": RunOptions(nodes=2, quorum_device="ffsplit", has_watchdogs=True),
    "three": RunOptions(nodes=3, devices="sbd", fencing=True),
}
PACES = ("calm", "hasty")
"""The next step waits until the cluster has done all it can, or comes in the middle of that."""
HASTY_MS = (50, 500, 3_000)
RESOURCE = "R"
CONFIGURATION = """<configuration>
  <crm_config><cluster_property_set>
    <nvpair id="deadtime" name="dc-deadtime" value="5s"/>
  </cluster_property_set></crm_config>
  <resources><primitive id="R" class="ocf" provider="heartbeat" type="Dummy"/></resources>
  <constraints><rsc_location id="home" rsc="R" node="{home}" score="50"/></constraints>
</configuration>"""
WATCHDOG_MS, WATCHDOG_WAIT_S = 7_000, 15
"""What `init` chooses for a pair with a witness."""
BOOT_MS = 5_000
LOOK_MS = 1_000
UNSEEN_MS = 6_000
"""A little more than the `dc-deadtime` above, after which a node that was not seen is fenced."""
WAIT_MS_MAX = 50_000
"""Enough for the 30 s that a leaving node waits for answers, and for its reset after that."""
SPREAD_MS = 4_000
"""By then a node has an acknowledged change, or knows that it is cut off."""


class Story(World):
    """One cluster, and the steps that it has been through."""

    def __init__(self, cluster: str, pace: str, seed: int, wiring: Wiring) -> None:
        """Start the cluster, and wait until the resource runs at home."""
        options = replace(CLUSTERS[cluster], shapes=(), has_clients=False, wiring=wiring)
        super().__init__(seed, options, make=Replica, planner=Planner(schedule), faults=())
        self.steps: list[str] = []
        self._gaps = Chance(seed, "gaps") if pace == "hasty" else None
        *self._others, self._home = self.machines
        self._is_managed, self._is_cut = True, False
        self._stopping: set[object] = set()
        """The daemons that were asked to stop."""
        self._given_up: set[str] = set()
        """The changes that a node lacked when it was told to go on without the others."""
        self._regrouped_ms = 0
        """When the group or the quorum of any daemon last changed, by the wall clock."""
        self._set_up()
        self.judge.on_start = lambda copy: self._check_data(self._by_name[copy.node])
        check(self.begin(), "a cluster without faults takes its first configuration")
        self._wait_for_rest()

    def _set_up(self) -> None:
        self._cib_options = replace(
            self._cib_options,
            generated=CONFIGURATION.format(home=self._home.name).encode(),
            no_quorum_policy="stop",
            stickiness=0,
            watchdog_timeout_s=WATCHDOG_WAIT_S if self.options.has_watchdogs else 0,
        )
        self.engine.waits_for_all = False
        if (witness := self.engine.device) is not None:
            witness.timeout_ms = DEVICE_TIMEOUT_MS_MIN
            witness.sync_timeout_ms = 2 * witness.timeout_ms
            self._configure_nodes(tuple(each.node_id for each in self.machines))
        stall_ms = ring_ms(TOKEN_MS, device_ms=witness.sync_timeout_ms if witness else 0)
        times = WatchdogArmed(reset_ms=WATCHDOG_MS, token_ms=TOKEN_MS, ring_ms=stall_ms)
        for machine in self.machines:
            machine.set_watchdog(times)
            machine.boot_us = BOOT_MS * MS

    # The steps

    def find_steps(self) -> dict[str, Act]:
        """Return the steps that would change something now, by name."""
        home, others, running = [self._home], self._others, self._running()
        staying = [each for each in running if each.daemon not in self._stopping]
        powered = [each for each in self.machines if each.is_on]
        down = [each for each in self.machines if not (each.is_on and each.is_stack_wanted)]
        writing = [each for each in running if not each.disk.is_failing]
        is_troubled = self._is_cut or any(x.is_paused or x.disk.is_failing for x in self.machines)
        is_missed = any(not each.is_on or not each.daemon for each in self.machines)

        def among(group: list[Machine], able: list[Machine]) -> list[Machine]:
            return [each for each in group if each in able]

        steps: dict[str, tuple[Callable[[Machine], None], list[Machine]]] = {
            "stop-home": (self._stop, among(home, staying)),
            "stop-other": (self._stop, among(others, staying)[:1]),
            "start-home": (self._start, among(home, down)),
            "start-others": (self._start, among(others, down)),
            "crash-home": (self._crash, among(home, powered)),
            "crash-other": (self._crash, among(others, powered)[:1]),
            "kill-daemon": (Machine.kill_daemon, among(home, running)),
            "pause-home": (partial(Machine.pause, does_clock_jump=False), among(home, running)),
            "cut-home": (self._cut, [] if self._is_cut else home),
            "cut-other": (self._cut, [] if self._is_cut else others[:1]),
            "fail-disks": (self._fail_disk, among(others, writing)),
            "heal": (self._repair, self.machines if is_troubled else []),
            "unmanage" if self._is_managed else "manage": (self._toggle, running[-1:]),
            "confirm": (self._confirm, running[-1:] if is_missed or is_troubled else []),
        }
        return {name: partial(_do_each, *step) for name, step in steps.items() if step[1]}

    def take(self, step: str) -> None:
        """Take one of `find_steps`, and let time pass."""
        self.steps.append(step)
        self.trace.tell("", f"STEP {step}")
        self.find_steps()[step]()
        if self._gaps is None:
            self._wait_for_rest()
        else:
            self._run_ms(self._gaps.pick(list(HASTY_MS)))
        for machine in self._find_speakers():
            self.clients.add_marker(machine)
        self._run_ms(HASTY_MS[0 if self._gaps else 1])

    def _running(self) -> list[Machine]:
        return [each for each in self.machines if each.daemon and not each.is_frozen]

    def _find_speakers(self) -> list[Machine]:
        """Return one running node of each partition."""
        by_group = {each.daemon.members: each for each in self._running() if each.daemon}
        return list(by_group.values())

    def _stop(self, machine: Machine) -> None:
        self._stopping.add(machine.daemon)
        self._stop_stack(machine)

    def _start(self, machine: Machine) -> None:
        if not machine.is_on:
            machine.power_on()
        elif not machine.is_stack_wanted:
            machine.start_stack()

    def _crash(self, machine: Machine) -> None:
        machine.power_off("it has crashed")
        machine.disk.is_failing = False

    def _cut(self, machine: Machine) -> None:
        """Cut a node off from the others and from the witness."""
        self._is_cut = True
        self.engine.cut([frozenset({machine.node_id})])
        if self.engine.device is not None:
            self.engine.device.silence(frozenset({machine.node_id}))

    def _fail_disk(self, machine: Machine) -> None:
        machine.disk.is_failing = True

    def _repair(self, machine: Machine) -> None:
        if self._is_cut:
            self._is_cut = False
            self.engine.heal()
            if self.engine.device is not None:
                self.engine.device.silence(frozenset())
        machine.disk.is_failing = False
        machine.thaw()

    def _toggle(self, machine: Machine) -> None:
        self._is_managed = not self._is_managed
        self._manage(machine, is_managed=self._is_managed)

    def _manage(self, machine: Machine, *, is_managed: bool) -> None:
        if machine.daemon is not None:
            edit = partial(manage_cib, name=RESOURCE, is_managed=is_managed)
            self.clients.edit(machine, machine.daemon, edit)

    def _confirm(self, machine: Machine) -> None:
        """Switch off the nodes that this one does not reach, and do as `stonith confirm` does."""
        reached = [x for x in self._running() if self.engine.reaches(x.node_id, machine.node_id)]
        absent = [each for each in self.machines if each not in reached]
        for each in absent:
            self._crash(each)
            self.judge.saw_confirmed_off(each.name)
        self._run_ms(SPREAD_MS)
        if (daemon := machine.daemon) is None:
            return
        self._given_up.update(self._find_lacking(machine, self.clock.now_us))
        if self.engine.device is None and 2 * len(reached) < len(self.machines):
            self.engine.expect(machine.node_id, len(reached))
            self._run_ms(SPREAD_MS)
        for each in absent:
            request_id = RequestId(f"confirm-{each.name}-{self.clock.now_us}")
            daemon.submit(request_id, ConfirmOff(target=each.name, user="root"), lambda _: None)

    # The end

    def end(self) -> None:
        """Invite the others to recover the resource, then let all return, and judge.

        If its home is away, they are invited again after a power cut, with only their disks.
        """
        self.trace.tell("", "END: the others start, and the resource is managed")
        self._invite_others()
        if not self._are_together(self.machines):
            self.trace.tell("", "END: the others lose power, and return")
            _do_each(self._crash, self._others)
            self._invite_others()
        self.trace.tell("", "END: all return")
        _do_each(self._repair, self.machines)
        until_ms = self.clock.now_ms + SETTLES_BY_MS
        while (left := self.judge.unsettled(self.machines, self.planner))[0]:
            if self.clock.now_ms >= until_ms:
                self.judge.accuse(left[0], "", "; ".join(left[1]))
                break
            _do_each(self._start, self.machines)
            self._run_ms(LOOK_MS)
        self.judge.check_history(self.machines, self.clients)

    def _invite_others(self) -> None:
        _do_each(self._start, self._others)
        self._wait_for_rest()
        for machine in self._find_speakers():
            is_quorate = machine.daemon and machine.daemon.replica.status().is_quorate
            if is_quorate and self.judge.ledger.of_node(machine.name).may_be_left_alone(RESOURCE):
                self._manage(machine, is_managed=True)
                self._wait_for_rest()

    def _wait_for_rest(self) -> None:
        """Let time pass until nothing more would happen. Then check the nodes that serve."""
        for _ in range(WAIT_MS_MAX // LOOK_MS):
            self._run_ms(LOOK_MS)
            if all(map(self._is_at_rest, self.machines)):
                break
        for machine in self._running():
            is_quorate = machine.daemon and machine.daemon.replica.status().is_quorate
            if is_quorate and self.services.find(RESOURCE, machine.name):
                self._check_data(machine)

    def _look(self, machine: Machine, event: Event, effects: tuple[Effect, ...]) -> None:
        """Ask only the judges of safety: each step is a reason to stop and to fence anyway."""
        self.judge.saw_event(machine, event, effects)
        self._pause_judge.saw_event(machine, effects)
        if isinstance(event, GroupChanged | QuorumChanged):
            self._regrouped_ms = machine.wall_ms()

    def _is_at_rest(self, machine: Machine) -> bool:
        """Say whether a machine would stay as it is, until the next step."""
        if not machine.is_on or machine.is_frozen:
            return True
        if (daemon := machine.daemon) is None:
            return machine.leave is not None and machine.leave.is_clean
        linked = [x for x in self._running() if self.engine.are_linked(x.node_id, machine.node_id)]
        if daemon in self._stopping or len(daemon.members) != len(linked):
            return False
        status = daemon.replica.status()
        is_starving = self.options.has_watchdogs and not status.is_quorate
        if is_starving and self.services.find(RESOURCE, machine.name):
            return False
        if any(
            x.state == "failed" and x.completed_ms >= self._regrouped_ms for x in status.fencing
        ):
            return True  # It is repeated for ever.
        knows_all = status.is_quorate and all(each.is_seen for each in status.nodes)
        if not knows_all and machine.wall_ms() < self._regrouped_ms + UNSEEN_MS:
            return False
        return daemon.replica.is_idle() or not status.coordinator

    def _check_data(self, machine: Machine) -> None:
        """S14: a node that serves has each acknowledged change, unless a person gave that up."""
        lacking = self._find_lacking(machine, self.clock.now_us - SPREAD_MS * MS)
        if lacking and self.services.find(RESOURCE, machine.name):
            self.judge.accuse("S14", machine.name, f"it serves without {', '.join(lacking)}")

    def _find_lacking(self, machine: Machine, before_us: int) -> list[str]:
        if machine.daemon is None:
            return []
        excused = {"", *markers(machine.daemon.replica.configuration), *self._given_up}
        return [
            each.marker
            for each in self.clients.changes
            if each.outcome is Outcome.ACKNOWLEDGED and each.answered_us <= before_us
            if each.marker not in excused
        ]


def _do_each(act: Callable[[Machine], None], machines: Iterable[Machine]) -> None:
    for machine in machines:
        act(machine)
