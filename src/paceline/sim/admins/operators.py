"""Administrators who type real commands while the faults go on, and undo them at the end.

Each sequence of commands is a fault of the kind `commands`, with its own source of chance. So a
failing run can be shrunk to the sequences that matter.
"""

import traceback
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial

from paceline.model.identifiers import NodeName
from paceline.model.status import NodeKind
from paceline.sim.admins.abandoned import Searches
from paceline.sim.admins.daemon_socket import DaemonSocket
from paceline.sim.admins.drawing import Line, Sight, Site, draw, restore
from paceline.sim.admins.host import conf_of
from paceline.sim.admins.network import Network
from paceline.sim.admins.procedures import UPGRADE_APPLICATION
from paceline.sim.admins.process import Breakpoint, Process
from paceline.sim.admins.receipts import NOT_SAFE_WARNING, Receipts, setting_ids
from paceline.sim.admins.repertoire import REPERTOIRE, Entry, Mark
from paceline.sim.admins.shell import Exit, Shell
from paceline.sim.chance import Chance
from paceline.sim.cibs import has_markers
from paceline.sim.clients import Administrators
from paceline.sim.clock import MS, Clock, Moment
from paceline.sim.faults import Fault
from paceline.sim.invariants import Judge
from paceline.sim.machine import Machine
from paceline.sim.options import RunOptions
from paceline.sim.remotes import successor_of
from paceline.sim.trace import Trace

KIND = "commands"
AGENTS = ("ocf:heartbeat:Dummy", "ocf:heartbeat:Stateful")
FOLDER = "/root"
SPACING_MS = 16_000
SEQUENCE_MS = 15_000
"""About how long a sequence takes: the faults are not over before."""
PAUSES_MS = [((0, 50), 25), ((200, 3_000), 45), ((3_000, 15_000), 30)]
"""Between two commands: a script, a quick person, a slow one."""
PATIENCE_MS = 20_000
"""After this time an administrator leaves a command running and types the next one."""
LOOK_MS = 250
COMPUTING_MS = (1, 40)
"""From reading the configuration to submitting the change."""
KILLED_PERCENT, STEPS_MAX = 60, 12
"""How many of the commands with a temporary change are to be killed, and how late at most."""
TOLD_CHARACTERS_MAX = 300


@dataclass(slots=True)
class Job:
    """One command that was typed; `end` is None until it exits."""

    line: Line
    process: Process
    receipts: Receipts
    end: Exit | None = None


def with_sequences(
    faults: tuple[Fault, ...], chance: Chance, from_ms: int, options: RunOptions
) -> tuple[Fault, ...]:
    """Return the faults with sequences of commands between them."""
    sequences, at_ms, spacing_ms = [], from_ms, SPACING_MS
    if options.is_swarm and faults:
        spacing_ms = max(SPACING_MS, faults[-1].at_ms // options.sequences)
    for number in range(1, options.sequences + 1 if options.entries else 1):
        at_ms += chance.between(0, spacing_ms)
        sequences.append(Fault(at_ms, KIND, (), SEQUENCE_MS, str(number)))
    return tuple(sorted((*faults, *sequences), key=lambda fault: fault.at_ms))


class Operators:
    """All administrators of a run who use real commands."""

    def __init__(
        self,
        seed: int,
        network: Network,
        *,
        clients: Administrators,
        judge: Judge,
        clock: Clock,
        trace: Trace,
        nodes_min: int,
    ) -> None:
        """No node is removed from a cluster that has only `nodes_min`."""
        self.network = network
        self.jobs: list[Job] = []
        self._seed, self._clients, self._judge = seed, clients, judge
        self._clock, self._trace, self._nodes_min = clock, trace, nodes_min
        self._chance = Chance(seed, "operators")
        self._first = b""
        self._pausing: list[Moment] = []
        self.is_over = False
        self._repair: list[Job] = []
        self.crash: Callable[[Machine, int], None] | None = None
        """Cuts a machine's power for so many milliseconds. Without it, no command is killed."""
        Searches(network, clients, clock)

    def begin(self) -> None:
        """Save the first configuration on every host, as a careful administrator does."""
        self._first = next((self.sight(machine).cib for machine in self._able()), b"")
        for host in self.network.hosts.values():
            host.content[f"{FOLDER}/saved.xml"] = self._first

    def begin_sequence(self, name: str, entries: Sequence[Entry] = REPERTOIRE) -> None:
        """Look at the cluster on some node, and begin to type what comes to mind."""
        chance = Chance(self._seed, f"{KIND}-{name}")
        able = self._able()
        if able and not self.is_over:
            machine = chance.pick(able)
            self._continue(list(draw(self.sight(machine), chance, entries)), machine, chance)

    def change_nodes(self, fault: Fault) -> None:
        """Carry out the fault `add-node` or `remove-node` with the real command."""
        words = f"pcs cluster node {fault.kind.removesuffix('-node')}"
        entries = [entry for entry in REPERTOIRE if entry.line.startswith(words)]
        self.begin_sequence(f"{fault.kind}-{fault.at_ms}", entries)

    def hurry(self) -> None:
        """Let an administrator who is pausing type now, so that a command meets a fault."""
        self._pausing = [moment for moment in self._pausing if moment.act is not None]
        if self._pausing:
            moment = self._chance.pick(self._pausing)
            act, moment.act = moment.act, None
            if act is not None:
                act()

    def sight(self, machine: Machine) -> Sight:
        """Return what an administrator sees on a machine whose daemon runs."""
        if machine.daemon is None:
            raise ValueError(f"no daemon runs on {machine.name}")
        replica, older = machine.daemon.replica, machine.written_cibs[:-1]
        return Sight(
            site=Site(
                agents=AGENTS,
                folder=FOLDER,
                spares=tuple(self.network.unused),
                successors=tuple(
                    (name, successor_of(name))
                    for name, remote in machine.remotes.items()
                    if remote.successor is not None
                ),
            ),
            cib=replica.configuration,
            status=replica.status(),
            checkpoints=tuple(number for number, cib in enumerate(older) if has_markers(cib)),
        )

    def type(self, line: Line, machine: Machine) -> Job:
        """Start one command on a machine."""

        def work(process: Process) -> None:
            computing_ms = partial(self._chance.between, *COMPUTING_MS)
            socket = DaemonSocket(process, receipts, computing_ms, self.network.stamps_on(machine))
            try:
                job.end = Shell(self.network, process, socket).run(line.argv)
            except Exception as error:  # whatever a handler raises is a finding
                place = traceback.extract_tb(error.__traceback__)[-1].name
                self._judge.accuse("raised", machine.name, f"{line}: {error!r} in {place}")
                return
            receipts.saw_exit(job.end, self._clock.now_us)
            problem = " ".join(job.end.err.split())[:TOLD_CHARACTERS_MAX] if job.end.status else ""
            machine.tell(f"[{number}] exit {job.end.status} {problem}".rstrip())

        number = len(self.jobs) + 1
        machine.tell(f"[{number}] $ {line}")
        self.network.hosts[machine.name].content.update(line.files)
        receipts = Receipts(self._clients, machine, number, str(line))
        job = Job(line, self.network.spawn(machine, work), receipts)
        self.jobs.append(job)
        if line.vouches_off:
            self._unplug(NodeName(line.vouches_off), job)
        return job

    def _able(self, *, may_be_blank: bool = False) -> list[Machine]:
        return [
            machine
            for machine in self.network.members
            if machine.daemon is not None
            and not machine.daemon.is_frozen
            and (may_be_blank or has_markers(machine.daemon.replica.configuration))
        ]

    def _continue(self, lines: list[Line], home: Machine, chance: Chance) -> None:
        """Type the next line; go on when it has ended, after a pause."""
        if not lines or self.is_over:
            return
        line, able = lines.pop(0), self._able()
        needs_files = any(word.startswith(FOLDER) for word in line.argv)
        machine = home if home in able or needs_files or not able else chance.pick(able)
        if line.on in self.network.hosts:
            machine = self.network.hosts[line.on].machine

        def pause(*, has_succeeded: bool) -> None:
            while lines and lines[0].needs_success and not has_succeeded:
                del lines[0]
            pause_ms = chance.between(*chance.weighted(PAUSES_MS))
            moment = self._clock.after_ms(pause_ms, lambda: self._continue(lines, home, chance))
            self._pausing.append(moment)

        if not machine.is_on or machine.is_frozen or not self._is_sensible(line):
            pause(has_succeeded=False)
            return
        if line.argv[0] == UPGRADE_APPLICATION:
            machine.tell(f"by hand: {line}")
            machine.services.homes[line.argv[1]] = line.argv[2]
            pause(has_succeeded=True)
            return
        job, until_ms = self.type(line, machine), self._clock.now_ms + PATIENCE_MS
        if self.crash and Mark.TEMPORARY in line.marks:
            self._maybe_kill(job, Chance(self._seed, f"kill-{len(self.jobs)}"))
        self._when(
            lambda: not job.process.is_alive or self._clock.now_ms >= until_ms,
            lambda: pause(has_succeeded=_is_safely_done(job)),
        )

    def _maybe_kill(self, job: Job, chance: Chance) -> None:
        """Kill a command before one of its steps, alone or with its node."""
        if not chance.percent(KILLED_PERCENT):
            return
        process, machine = job.process, job.process.machine
        held = process.breakpoint = Breakpoint(chance.between(1, STEPS_MAX))

        def kill() -> None:
            if process.is_alive and chance.percent(50):
                machine.tell(f"killed: {job.line}")
                process.kill()
            elif process.is_alive and self.crash:
                self.crash(machine, chance.between(1_000, SEQUENCE_MS))

        self._when(lambda: held.is_reached or not process.is_alive, kill)

    def check_nothing_left(self) -> None:
        """Accuse the cluster if a temporary change has outlived its command (C1)."""
        for machine in self._able()[:1]:
            left = setting_ids(self.sight(machine).cib) - setting_ids(self._first)
            for job in (each for each in self.jobs if Mark.TEMPORARY in each.line.marks):
                for name in sorted(left & job.receipts.added):
                    self._judge.accuse("C1", machine.name, f"{name} has outlived '{job.line}'")

    def _is_sensible(self, line: Line) -> bool:
        """Change the nodes one at a time, and only so that a node's id stays that of its name."""
        if line.vouches_off:
            return line.vouches_off in self.network.hosts
        if Mark.CHANGES_NODES not in line.marks or "node" not in line.argv:
            return True
        members = self.network.members
        is_busy = any(Mark.CHANGES_NODES in j.line.marks and j.process.is_alive for j in self.jobs)
        if is_busy or not all(machine.has_cluster for machine in members):
            return False
        if "add" in line.argv:
            next_id = max(machine.node_id for machine in members) + 1
            return f"node{next_id}" in line.argv and f"node{next_id}" in self.network.unused
        return len(members) > self._nodes_min

    def _unplug(self, name: NodeName, job: Job) -> None:
        """Make it true that a node is off, until the cluster has taken the statement or refused."""
        machine = self.network.hosts[name].machine
        machine.power_off("unplugged by an administrator")
        machine.unplugged += 1
        self._judge.saw_confirmed_off(name)

        def plug_in() -> None:
            machine.unplugged -= 1
            machine.power_on()

        self._when(lambda: not job.process.is_alive and job.receipts.is_answered(), plug_in)

    def _when(
        self, is_reached: Callable[[], bool], act: Callable[[], None], wait_ms: int = 5
    ) -> None:
        if is_reached():
            act()
        else:
            longer_ms = min(2 * wait_ms, LOOK_MS)
            self._clock.after_us(wait_ms * MS, lambda: self._when(is_reached, act, longer_ms))

    # When the faults are over.

    def stop_work(self) -> None:
        """Interrupt all commands; what they asked of daemons and services goes on."""
        self.is_over = True
        for job in self.jobs:
            job.process.kill()

    def repair(self) -> str:
        """Go on undoing what the commands did. Return what is still missing; empty when done."""
        members = self.network.members
        for host in self.network.hosts.values():
            if host.machine not in members:
                host.machine.power_off("it is not in the cluster")
                host.machine.is_gone = True
        if any(job.process.is_alive for job in self._repair):
            return f"{self._repair[-1].line} does not end"
        for call in (each for each in self.network.calls if each.is_alive):
            self._unblock_shutdown(call.machine)
            return f"a call of an interrupted command does not end on {call.machine.name}"
        able = self._able() or self._able(may_be_blank=True)
        able = [m for m in able if m.daemon and m.daemon.replica.status().is_quorate]
        if not able and not all(machine.has_cluster for machine in members):
            able = self._able()  # With wait_for_all, only finishing the removal restores quorum.
        if not able:
            return "no node has quorum"
        done = {job.line.argv for job in self._repair if _is_safely_done(job)}
        lines = self._repair_lines(able[0], done)
        if not lines:
            return ""
        self._repair.append(self.type(lines[0], able[0]))
        return f"{lines[0]} does not succeed"

    def _unblock_shutdown(self, machine: Machine) -> None:
        """Remove what holds up a shutdown: an unrecoverable failure, or an unmanaged service."""
        nodes = self.sight(machine).status.nodes if machine in self._able() else ()
        rulebook = self._judge.ledger.of_node(machine.name)
        may_fence = self._clients.may_fence and rulebook.is_fencing_on
        if any(
            row.is_unverified
            or (row.task == "stop" and not may_fence)
            or rulebook.may_be_left_alone(row.resource)
            for node in nodes
            for row in node.history
            if "_last_failure_" in row.entry_id
        ):
            self._repair.append(self.type(Line(argv=("pcs", "resource", "cleanup")), machine))
        elif nodes and self._judge.may_block_shutdown(machine.name):
            push, *_ = restore(self.sight(machine), self._first)
            self._repair.append(self.type(push, machine))
            self._clients.set_ticket("grant")

    def retire_machines(self) -> bool:
        """Switch off a remote node's former machine, and release its records. Say if that is done.

        With fencing on, a machine that the cluster does not report stays on, for the judge to find.
        """
        for machine in self._able()[:1]:
            status = self.sight(machine).status
            for node in (each for each in status.nodes if each.name in machine.remotes):
                stranded = [each.resource for each in node.stranded]
                former = machine.remotes[node.name].former
                if former is not None and (stranded or not self._clients.may_fence):
                    self._judge.saw_confirmed_off(former.name)
                    former.power_off("it was replaced")
                if stranded:
                    release = ("paceline", "release", stranded[0], node.name, "--force")
                    self.type(Line(argv=release), machine)
                    return False
        return True

    def _repair_lines(self, machine: Machine, done: set[tuple[str, ...]]) -> list[Line]:
        """Finish a removal that was left half done, then restore the first configuration."""
        members, sight = self.network.members, self.sight(machine)
        for destroyed in (each for each in members if not each.has_cluster):
            self.network.reload(conf_of(machine.node_list))
            if destroyed.name in sight.status.awaited:
                confirm = ("pcs", "stonith", "confirm", destroyed.name, "--force")
                return [Line(argv=confirm, vouches_off=destroyed.name)]
            last = self._repair[-1].end if self._repair else None
            if last is not None and f"reboot {destroyed.name}, or start" in last.err:
                destroyed.power_off("rebooted, as the refusal of its removal advises")
                destroyed.power_on()
            return [Line(argv=("pcs", "cluster", "node", "remove", destroyed.name))]
        names = {each.name for each in members}
        forget = [
            Line(argv=("pcs", *command.split(), node.name, "--force"), vouches_off=node.name)
            for node in sight.status.nodes
            if node.kind is NodeKind.MEMBER and node.name not in names
            for command in ("stonith confirm", "cluster node clear")
            if node.activations or command != "stonith confirm"
        ]
        push, *others = restore(sight, self._first)
        forced = replace(push, argv=(*push.argv, "--force"))
        is_refused = self._is_readdressing_refused()
        if forced.argv in done or (
            is_refused and not self._judge.has_copy_outside(self.network.hosts)
        ):
            push = forced
        elif is_refused:
            forget.append(Line(argv=("pcs", "property", "set", "maintenance-mode=false")))
        return [line for line in (*forget, push, *others) if line.argv not in done]

    def _is_readdressing_refused(self) -> bool:
        """Say whether the last line was refused for an unreached remote node.

        The configuration may keep that node's connection stopped, so waiting does not help. If a
        copy runs there, maintenance has to end first. Otherwise the change can be forced.
        """
        last = self._repair[-1].end if self._repair else None
        return last is not None and "has not been reached since a daemon" in last.err


def _is_safely_done(job: Job) -> bool:
    return job.end is not None and job.end.status == 0 and NOT_SAFE_WARNING not in job.end.err
