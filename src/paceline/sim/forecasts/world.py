"""A run in which every command and fault is forecast first, and happens in a quiet cluster.

    quiet --ask for the forecast--> act --quiet again--> compare --repair--> quiet

Each trial is a fault of the kind `trial` with its own source of chance, so that a failing run can
be shrunk. The rules F1 to F3 are stated in docs/internals/simulator.md.
"""

from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace

from msgspec import structs

from paceline.cib.tree import parse_cib
from paceline.model.identifiers import NodeName, base_name
from paceline.model.status import ClusterStatus
from paceline.sim.admins.drawing import Line, draw
from paceline.sim.admins.host import COROSYNC_CONF
from paceline.sim.admins.operators import FOLDER
from paceline.sim.admins.repertoire import REPERTOIRE, Mark
from paceline.sim.admins.shell import Exit
from paceline.sim.admins.world import CommandWorld
from paceline.sim.agents import REPORT_MS, Trouble
from paceline.sim.chance import Chance
from paceline.sim.cibs import has_markers
from paceline.sim.clock import MS
from paceline.sim.daemon import ReplicaMaker
from paceline.sim.faults import Fault
from paceline.sim.forecasts.corosync import conf_with_device, quorum_report
from paceline.sim.forecasts.downtime import Downtime
from paceline.sim.forecasts.headline import Headlines, stops_on_purpose
from paceline.sim.forecasts.reading import PROMOTED, Promise, read_dry_run, read_foresee
from paceline.sim.machine import Machine
from paceline.sim.planner import Planner
from paceline.sim.rulebook import Rulebook
from paceline.sim.world import RunOptions, RunResult

KIND = "trial"
TRIAL_COUNT = 6
"""So many faults or sequences of commands are tried. Later ones add little."""
TRIALS = (
    ("commands", 44), ("apply", 4), ("crash", 12), ("cut", 10), ("service", 18), ("device", 7),
    ("qdevice", 5),
)  # fmt: skip
LOOK_MS = 500
QUIET_MS = 2_000
"""A quiet cluster is idle, and nothing has started or stopped in it for this long."""
QUIET_BY_MS = 150_000
"""Longer than any recovery takes here. Timers that end within this time are waited for."""
STUCK_MS = 30_000
"""A cluster that keeps trying to fence is left after nothing has changed for this long."""
COMMAND_MS_MAX = 120_000
NODE_DETECTED_MS = 5_000
"""Corosync takes up to 2.25 s to lose a node here, and its callbacks are up to 1.5 s late."""
DEVICE_VOTED_MS = 13_000
"""A quorum device takes up to 12 s more to vote, and until then nothing is delivered."""
FOR_EVER = 1_000_000
OWN_NODE_LIST = frozenset({Mark.CHANGES_NODES, Mark.VOUCHES_OFF})
ENTRIES = tuple(e for e in REPERTOIRE if "pcs" in e.line[:4] and not e.marks & OWN_NODE_LIST)
PARTIAL_FILE = b"resources: {extra: {agent: 'ocf:heartbeat:Dummy'}}\n"


class ForecastWorld(CommandWorld):
    """One run of trials."""

    def __init__(
        self,
        seed: int,
        options: RunOptions,
        *,
        make: ReplicaMaker,
        planner: Planner,
        faults: tuple[Fault, ...] | None = None,
    ) -> None:
        """Make everything that the seed says; `faults` replaces the trials."""
        super().__init__(seed, options, make=make, planner=planner, faults=())
        count = TRIAL_COUNT if options.count is None else options.count
        drawn = (Fault(n, KIND, (), 0, str(n)) for n in range(1, count + 1))
        self.faults = tuple(drawn) if faults is None else faults
        self.counts: Counter[str] = Counter()
        self._downtime = Downtime(self.clock, self.services)
        self._headlines = Headlines(planner)
        self._is_fault = False
        self._before: list[tuple[Machine, bytes, ClusterStatus]] = []
        self._detected_us: int | None = None
        """From when on the headline is checked; None while it is not."""
        self._at_first: ClusterStatus | None = None
        network = self.operators.network
        network.quorum_report = lambda machine: quorum_report(machine, self.engine)
        for machine in self.machines:
            network.hosts[machine.name].content[COROSYNC_CONF] = conf_with_device(
                machine, self.engine
            )

    def run(self) -> RunResult:
        """Run all trials, and return what came of them."""
        try:
            if self.begin():
                self.clients.set_ticket("grant")
                for trial in self.faults:
                    self._try(Chance(self.seed, f"{KIND}-{trial.detail}"))
            self.counts["headlines checked"] = self._headlines.asked
            return replace(self._result(), counts=dict(self.counts))
        finally:
            self.operators.network.close()

    def _try(self, chance: Chance) -> None:
        self._repair()
        able = self._able()
        if not able:
            return
        home, other = chance.pick(able), chance.pick(able)
        kind = chance.weighted(list(TRIALS))
        self.trace.tell("", f"TRIAL {kind}")
        match kind:
            case "commands":
                for line in draw(self.operators.sight(home), chance, ENTRIES):
                    self._try_command(line, home)
            case "apply":
                self._try_apply(home)
            case "service":
                self._try_service(home, chance)
            case "device":
                with self._broken_devices():
                    self._try_node(home, other, "node-crashes")
                self._try_command(Line(argv=("pcs", "stonith", "cleanup")), home)
            case "qdevice" if self.engine.device is not None:
                self.engine.device.cut_off(frozenset(m.node_id for m in self.machines))
                self._wait(QUIET_MS)
                self._try_node(home, other, "node-crashes")
                self.engine.device.repair()
            case _:
                self._try_node(home, other, "node-cut-off" if kind == "cut" else "node-crashes")

    def _repair(self) -> None:
        """Start what the trial before has left stopped."""
        if any(machine.daemon is None for machine in self.machines):
            self._start_all()
            self._wait_until(lambda: all(machine.daemon for machine in self.machines))
        self._wait_for_quiet()

    # Commands.

    def _try_command(self, line: Line, home: Machine, *, is_broken: bool = False) -> None:
        """Compare a command with its `--dry-run`. `is_broken`: what has failed will fail again."""
        able = self._able()
        needs_files = any(word.startswith(FOLDER) for word in line.argv)
        machine = home if home in able or needs_files or not able else able[0]
        machine = self._by_name.get(NodeName(line.on), machine)
        if not machine.is_on:
            return
        is_quiet = self._wait_for_quiet()
        promise = None
        if "-f" not in line.argv:
            said = self._ask(replace(line, argv=(*line.argv, "--dry-run")), machine)
            promise = read_dry_run(said, do_failures_recur=is_broken)
        self._begin_watching(is_fault=False, detection_ms=0)
        self._type(line, machine)
        is_quiet = self._wait_for_quiet() and is_quiet
        self._detected_us = None
        if promise is None:
            self.counts["commands without a forecast"] += 1
        elif self._count("dry runs", is_compared=is_quiet):
            self._compare("F1", f"{line} --dry-run", promise)

    def _try_apply(self, home: Machine) -> None:
        """Apply a file that leaves nearly everything out, and then the whole configuration."""
        whole, part = f"{FOLDER}/whole.xml", f"{FOLDER}/part.yaml"
        self._type(Line(argv=("pcs", "cluster", "cib", whole)), home)
        apply = ("pcs", "cluster", "apply", part, "--wait=60")
        self._try_command(Line(argv=apply, files=((part, PARTIAL_FILE),)), home)
        self._try_command(Line(argv=("pcs", "cluster", "cib-push", whole, "--config")), home)

    # Faults.

    def _try_node(self, home: Machine, victim: Machine, kind: str) -> None:
        is_quiet = self._wait_for_quiet()
        promise = self._foresee(home, victim.name, kind, victim.name)
        detection_ms = NODE_DETECTED_MS + DEVICE_VOTED_MS * (self.engine.device is not None)
        with self._nodes_stay_off():
            self.trace.tell("", f"FAULT {kind} {victim.name}")
            self._begin_watching(is_fault=True, detection_ms=detection_ms)
            if kind == "node-crashes":
                victim.power_off("crash")
            else:
                self.engine.cut([frozenset({victim.node_id})])
            self._wait(detection_ms)
            self._compare_recovery(f"{kind} {victim.name}", promise, was_quiet=is_quiet)
            self.engine.heal()

    def _try_service(self, home: Machine, chance: Chance) -> None:
        """Break a service on its node. Often, clean up before the cause is fixed."""
        is_quiet = self._wait_for_quiet()
        configured = self._configured()
        copies = [each for each in self.services.running() if each.resource in configured]
        if not copies:
            return
        copy = chance.pick(copies)
        name, agents = copy.resource, self._by_name[copy.node].agents
        promise = self._foresee(home, name, "service-breaks", copy.node)
        detection_ms = agents.detection_ms(name)
        with self._nodes_stay_off():
            self.trace.tell("", f"FAULT {name} breaks on {copy.node}")
            self._begin_watching(is_fault=True, detection_ms=detection_ms)
            agents.troubles[name, "start"] = Trouble("refuse", FOR_EVER)
            self.services.stop(name, copy.node, what="died")
            self._wait(detection_ms or 0)
            self._compare_recovery(f"{name} fails on {copy.node}", promise, was_quiet=is_quiet)
        cleanup = Line(argv=("pcs", "resource", "cleanup", name))
        if self._has_failed_start(copy.node, name) and chance.percent(60):
            self._try_command(cleanup, home, is_broken=True)
        agents.troubles.clear()
        if detection_ms is None:  # Nothing will ever notice it, so no forecast can know of it.
            self._type(Line(argv=("pcs", "resource", "refresh", "--force")), home)
        elif chance.percent(75):
            self._try_command(cleanup, home)

    def _has_failed_start(self, node: str, resource: str) -> bool:
        count = f"fail-count-{resource}#start_0"
        nodes = (each for _, _, status in self._states()[:1] for each in status.nodes)
        return any(each.name == node and count in dict(each.attributes) for each in nodes)

    @contextmanager
    def _broken_devices(self) -> Iterator[None]:
        """Let all fence devices fail, as with a wrong password, and have the cluster notice it."""
        self.devices.trouble = "fail"
        primitives = self.judge.ledger.newest.primitives.items()
        names = [name for name, each in primitives if each.agent.agent_class == "stonith"]
        for machine in self.machines:
            for name in names:
                for task in ("start", "monitor"):
                    machine.agents.troubles[name, task] = Trouble("refuse", FOR_EVER)
        waits = (m.agents.detection_ms(name) for m in self.machines for name in names)
        if wait_ms := max((each or 0 for each in waits), default=0):
            self._wait(wait_ms)
            yield
            self._repair_devices()
        else:
            self._repair_devices()
            yield

    def _repair_devices(self) -> None:
        self.devices.trouble = ""
        for machine in self.machines:
            machine.agents.troubles.clear()
        self._repair()

    @contextmanager
    def _nodes_stay_off(self) -> Iterator[None]:
        """`foresee` assumes that a node which has crashed or was fenced stays off."""
        for machine in self.machines:
            machine.unplugged += 1
        yield
        for machine in self.machines:
            machine.unplugged -= 1

    def _foresee(self, home: Machine, subject: str, kind: str, node: str) -> Promise | None:
        line = Line(argv=("paceline", "foresee", "--only", subject, "--output-format=json"))
        said = self._ask(line, home)
        return read_foresee(said, kind, node) if said else None

    def _compare_recovery(self, what: str, promise: Promise | None, *, was_quiet: bool) -> None:
        """A cluster that keeps trying is never quiet: there, what has never come back counts."""
        downtime, began_us = self._downtime, self.clock.now_us

        def is_kept() -> bool:
            calm_us = self.clock.now_us - max(began_us, downtime.changed_us)
            return calm_us >= STUCK_MS * MS and not (promise and downtime.not_back(promise))

        is_quiet = self._wait_for_quiet(unless=is_kept)
        self._detected_us = None
        long_ago_us = self.clock.now_us - QUIET_BY_MS * MS // 2
        since = self._downtime.down_since_us.values()
        is_clear = is_quiet or (max(since, default=0) < long_ago_us and not downtime.down_again)
        is_compared = promise is not None and was_quiet and is_clear
        if self._count("failure forecasts", is_compared=is_compared) and promise is not None:
            self._compare("F2", f"foresee ({what})", promise)

    # Asking and comparing.

    def _ask(self, line: Line, machine: Machine) -> str:
        """Return what a forecast prints."""
        network = self.operators.network
        network.distort = self._distorted
        end = self._type(line, machine)
        network.distort = None
        if end is None or (end.status and "foresee" not in line.argv):
            return ""
        return end.out

    def _distorted(self, status: ClusterStatus) -> ClusterStatus:
        """Return the status that forecasts get; it differs only with an injected bug."""
        if not self._wiring.forecasts_see_placement:
            self._at_first = self._at_first or status
            return self._at_first
        return status if self._wiring.forecasts_see_failures else _without_failures(status)

    def _count(self, what: str, *, is_compared: bool) -> bool:
        self.counts[f"{what} asked"] += 1
        self.counts[f"{what} compared"] += is_compared
        return is_compared

    def _compare(self, rule: str, forecast: str, promise: Promise) -> None:
        downtime = self._downtime
        if wrong := downtime.unannounced(promise):
            self.judge.accuse(rule, "", f"{forecast} announced no outage of {', '.join(wrong)}")
        elif wrong := downtime.not_back(promise):
            self.judge.accuse(rule, "", f"{forecast} promised the recovery of {', '.join(wrong)}")
        self.counts["compared with an outage"] += bool(downtime.interrupted)
        self.counts["too pessimistic"] += bool(promise.lost & downtime.not_down)

    def _begin_watching(self, *, is_fault: bool, detection_ms: int | None) -> None:
        self._downtime.begin(self._configured())
        self._is_fault, self._before = is_fault, self._states()
        self._detected_us = None if detection_ms is None else self.clock.now_us + detection_ms * MS

    def _check_headlines(self) -> None:
        now_us = self.clock.now_us
        if self._detected_us is None or now_us < self._detected_us:
            return
        since = self._downtime.down_since_us
        down = sorted(name for name in since if now_us - since[name] >= REPORT_MS * MS)
        if not down:
            return
        states = self._states() if self._wiring.headline_is_fresh else self._before
        if not self._is_fault:
            states = [each for each in states if self._is_unwanted(down, *each[1:])]
        for machine, text in self._headlines.find_reassuring(states, down):
            self.judge.accuse("F3", machine.name, f"'{text}' while {', '.join(down)} is down")

    def _is_unwanted(self, down: list[str], configuration: bytes, status: ClusterStatus) -> bool:
        """Say whether a service is down that the administrator has neither removed nor stopped."""
        book = Rulebook(self.planner.read(configuration), status.now_ms)
        is_configured = any(
            book.rules_of(name.removesuffix(PROMOTED)).is_promotable
            if name.endswith(PROMOTED)
            else name in book.primitives and not self.services.copies_of(base_name(name))
            for name in down
        )
        return is_configured and not stops_on_purpose(configuration, status)

    # Time.

    def _able(self) -> list[Machine]:
        return [
            m for m in self.machines if m.daemon and has_markers(m.daemon.replica.configuration)
        ]

    def _configured(self) -> set[str]:
        """Return the ids of the primitives."""
        roots = (parse_cib(configuration) for _, configuration, _ in self._states()[:1])
        return {each.get("id", "") for root in roots for each in root.iter("primitive")}

    def _states(self) -> list[tuple[Machine, bytes, ClusterStatus]]:
        daemons = ((machine, machine.daemon) for machine in self._able())
        return [(m, d.replica.configuration, d.replica.status()) for m, d in daemons if d]

    def _type(self, line: Line, machine: Machine) -> Exit | None:
        job = self.operators.type(line, machine)
        self._run_ms(5)
        if not self._wait_until(lambda: not job.process.is_alive, COMMAND_MS_MAX):
            job.process.kill()
        return job.end

    def _wait(self, wait_ms: int) -> None:
        self._wait_until(lambda: False, wait_ms)

    def _wait_until(self, is_reached: Callable[[], bool], limit_ms: int = QUIET_BY_MS) -> bool:
        end_ms = self.clock.now_ms + limit_ms
        while not is_reached():
            if self.clock.now_ms >= end_ms:
                return False
            self._run_ms(LOOK_MS)
            self._check_headlines()
        return True

    def _wait_for_quiet(self, unless: Callable[[], bool] = lambda: False) -> bool:
        """Wait until nothing happens, and nothing is about to; say whether it came to that."""
        since_us = self.clock.now_us

        def is_quiet() -> bool:
            nonlocal since_us
            if self._is_busy():
                since_us = self.clock.now_us
            calm_us = self.clock.now_us - max(since_us, self._downtime.changed_us)
            if calm_us >= QUIET_MS * MS and self._has_timer():
                since_us = self.clock.now_us
                return False
            return calm_us >= QUIET_MS * MS

        return self._wait_until(lambda: is_quiet() or unless())

    def _is_busy(self) -> bool:
        running = [m for m in self.machines if m.is_on and (m.is_stack_wanted or m.daemon)]
        for machine in running:
            daemon = machine.daemon
            linked = [m for m in running if self.engine.are_linked(m.node_id, machine.node_id)]
            if daemon is None or len(daemon.members) != len(linked) or not daemon.replica.is_idle():
                return True
        return any(task != "monitor" for task in self.services.working.values())

    def _has_timer(self) -> bool:
        """Say whether a failure or a constraint is about to expire."""
        return any(
            0 < self.planner.plan(configuration, status).recheck_at_ms - status.now_ms < QUIET_BY_MS
            for _, configuration, status in self._states()[:1]
        )


def _without_failures(status: ClusterStatus) -> ClusterStatus:
    nodes = tuple(
        structs.replace(
            node,
            attributes=tuple(pair for pair in node.attributes if "fail" not in pair[0]),
            history=tuple(row for row in node.history if "failure" not in row.entry_id),
        )
        for node in status.nodes
    )
    return structs.replace(status, nodes=nodes)
