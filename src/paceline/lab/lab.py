"""The Python interface of a lab, for tests, the demo and the benchmarks.

    with Lab("mine", nodes=2) as lab:             # up, and down at the end
        lab.node("worker1").run(["systemctl", "start", "corosync"])
        with lab.client.probe("http://192.168.222.30/") as probe:
            lab.crash("worker1")
        print(probe.outages)

Every call blocks. Errors of the lab itself are LabError; what a command in a node answers is in its
`Completed`.
"""

import json
import shlex
import sys
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from paceline.adapters.host.path_access import folders_to
from paceline.lab import launching, places, wire
from paceline.lab.launching import LaunchError
from paceline.lab.layout import (
    CLIENT,
    FENCE_CALL_S,
    LAB_NAME_DEFAULT,
    TOKEN_MS_DEFAULT,
    TOKEN_MS_OF_MACHINES,
    WATCHDOG,
    BmcSpec,
    LabPaths,
    LabSpec,
)
from paceline.lab.members import RUN_TIMEOUT_S, Completed, LabError, Member, Probe, Running
from paceline.lab.places import Record
from paceline.lab.wire import Answer, Request, WireError

__all__ = [
    "Completed",
    "Lab",
    "LabError",
    "LabState",
    "LedgerEntry",
    "Member",
    "Probe",
    "Running",
    "all_labs",
]

_CONTROL_TIMEOUT_S = 60.0
_CONSOLE_SHOWN = 3000
_MACHINE_TIMEOUT_S = 300.0
"""For a machine to boot, or to install Paceline, on a host that is busy with other things."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LedgerEntry:
    """One thing the power switch did, or failed to do, and who asked. Times are Unix time."""

    begun_ms: int
    ended_ms: int
    asker: str
    verb: str
    plug: str
    is_done: bool
    error: str


class Lab:
    """A lab by its name. Making the object does nothing; `up` does."""

    def __init__(
        self,
        name: str = LAB_NAME_DEFAULT,
        *,
        nodes: int = 2,
        token_ms: int | None = None,
        disk_mib: int = 256,
        disk_folder: str = "",
        machines: bool = False,
        controllers: bool = False,
        is_installed: bool = True,
        bmcs: BmcSpec | None = None,
        watchdogs: bool = False,
        stoppable_clocks: bool = False,
    ) -> None:
        """Describe the lab; one that is up already is what it was made as.

        With `machines` each node has a kernel of its own. Without `is_installed` the nodes have
        nothing of Paceline, and a package can be installed in them. With `controllers` plain nodes
        are switched by IPMI, as machines are. `bmcs` says how the BMCs of either kind behave.
        With `watchdogs` each plain node has a /dev/watchdog. With `stoppable_clocks`, `pause` can
        stop a node's clock.
        """
        if token_ms is None:
            token_ms = TOKEN_MS_OF_MACHINES if machines else TOKEN_MS_DEFAULT
        wanted = LabSpec(
            name=name,
            nodes=nodes,
            token_ms=token_ms,
            disk_mib=disk_mib,
            disk_folder=disk_folder and str(Path(disk_folder).absolute()),
            has_machines=machines,
            has_controllers=controllers,
            has_watchdogs=watchdogs,
            has_stoppable_clocks=stoppable_clocks,
            has_own_system=not (is_installed or machines),
            bmcs=bmcs or BmcSpec(),
        )
        self.paths = LabPaths(places.labs_folder() / name)
        record = places.read_record(self.paths)
        self.spec = record.spec if record is not None and places.is_alive(record) else wanted
        self._wanted = wanted
        self._is_installed = is_installed

    def __enter__(self) -> "Lab":
        self.up()
        return self

    def __exit__(self, *_: object) -> None:
        self.down()

    # ---- the whole lab ----

    @property
    def is_up(self) -> bool:
        """Say whether the lab lives."""
        record = places.read_record(self.paths)
        return record is not None and places.is_alive(record)

    def up(self) -> None:
        """Make the lab and boot its nodes; no cluster is made (`cluster.set_up` does).

        Raises LabError if it is up, if the request is wrong, or if this machine cannot.
        """
        problems = [*self._wanted.problems(), *places.problems(self.paths)]
        if problems:
            raise LabError("\n".join(problems))
        if self.is_up:
            raise LabError(
                f"lab '{self._wanted.name}' is already up; remove it with 'paceline lab down', or"
                " use another name"
            )
        try:
            launching.check_machine(
                for_machines=self._wanted.has_machines, for_controllers=self._wanted.has_controllers
            )
            launching.check_disks(self._wanted.disk_folder)
            if self._wanted.has_stoppable_clocks and not self._wanted.has_machines:
                launching.check_clocks()
            self._launch()
        except LaunchError as error:
            raise LabError(str(error)) from error
        if self.spec.has_machines:
            self._bring_up_machines()
        elif self._is_installed:
            self.wait_for_node_services()

    @property
    def install_script(self) -> str:
        """The script that installs the Paceline that runs here on a machine, as from a wheel."""
        programs = shlex.quote(str(Path(sys.executable).parent))
        return (
            # In the machine only: they may lie in a home, and hacluster has to run them.
            f"chmod o+x {shlex.join(map(str, folders_to()))} && "
            f"{programs}/paceline install && systemctl enable --now --no-reload paceline-api"
            # Also where the host has another pcs.
            f" && ln -sf {programs}/pcs /usr/local/sbin/pcs && sync"
        )

    def _bring_up_machines(self) -> None:
        """Wait for them, and install Paceline."""
        try:
            self.shell_everywhere(self.install_script if self._is_installed else "true")
        except BaseException as error:
            console = self.console(self.spec.node_names[0])[-_CONSOLE_SHOWN:]
            self.down()
            if isinstance(error, LabError):
                raise LabError(f"the machines did not come up: {error}\n{console}") from error
            raise

    def _launch(self) -> None:
        self._clear_remains()
        self.spec = self._wanted
        Record(spec=self.spec).write(self.paths)
        launch = launching.start_keeper(self.paths)
        try:
            # At once: whatever happens to us now, `down` must find the lab.
            Record(
                spec=self.spec,
                pid=launch.pid,
                started=places.process_start(launch.pid),
                boot=places.host_boot(),
            ).write(self.paths)
            launching.wait_ready(launch, self.paths)
        except BaseException:
            places.end_process(launch.pid)
            launch.held.wait()
            places.remove_folder(self.paths)
            raise

    def wait_for_node_services(self) -> None:
        """Wait until every node's service answers; one that cannot start is the user's to see."""
        started = [node.start(["systemctl", "start", "paceline-api"]) for node in self.nodes]
        for running in started:
            with running:
                running.communicate("", timeout_s=RUN_TIMEOUT_S)

    def _clear_remains(self) -> None:
        """Remove what a lab of this name left when the machine went down under it."""
        places.remove_folder(self.paths)
        self.paths.root.mkdir(mode=0o700, parents=True)

    def down(self) -> None:
        """End everything of the lab and remove its files; a lab that is not up is fine."""
        record = places.read_record(self.paths)
        if record is not None and places.is_alive(record) and not places.end_process(record.pid):
            raise LabError(f"lab '{self.spec.name}' does not stop (process {record.pid})")
        places.remove_folder(self.paths)

    @property
    def state(self) -> "LabState":
        """What the keeper knows now."""
        return LabState.parse(self._ask("status").out)

    # ---- its members ----

    @property
    def nodes(self) -> tuple[Member, ...]:
        """All nodes, in order."""
        return tuple(Member(name, self.paths) for name in self.spec.node_names)

    @property
    def client(self) -> Member:
        """The client: on the networks, not in the cluster."""
        return Member(CLIENT, self.paths)

    def node(self, name: str) -> Member:
        """Return a node or the client. Raises LabError."""
        if name not in self.spec.member_names:
            known = ", ".join(self.spec.member_names)
            raise LabError(f"there is no '{name}' in lab '{self.spec.name}' (it has {known})")
        return Member(name, self.paths)

    def shell_everywhere(self, script: str, *, timeout_s: float = _MACHINE_TIMEOUT_S) -> None:
        """Run a bash script in all nodes at once. Raises LabError if it fails in one."""
        with ExitStack() as stack:
            words = ["bash", "-c", script]
            for running in [stack.enter_context(node.start(words)) for node in self.nodes]:
                running.communicate("", timeout_s=timeout_s).check()

    def console(self, name: str) -> str:
        """Return what a member wrote to its console in all its boots: a machine's kernel too."""
        return self.paths.console(self.node(name).name).read_text(errors="replace")

    def logs(self, name: str) -> dict[str, str]:
        """Return a plain node's log files by their paths in /var/log, also if it is off."""
        self._ask("read-logs", self.node(name).name)
        return dict(json.loads(self.paths.logs(name).read_text()))

    # ---- what can be done to them ----

    def crash(self, name: str) -> int:
        """Take a node's power away: cables first, then everything killed at once.

        With `disk_folder`, it loses what it has not flushed, as it does when it is fenced.
        Returns when nothing of it ran any more, in Unix milliseconds.
        """
        return int(self._ask("crash", name).out)

    def boot(self, name: str) -> None:
        """Give a node its power back; returns when it takes commands."""
        self._ask("boot", name)
        if self.spec.is_machine(name):
            self.node(name).run(["true"], timeout_s=_MACHINE_TIMEOUT_S)

    def freeze(self, name: str) -> None:
        """Stop all of a node's processes; its links stay up."""
        self._ask("freeze", name)

    def thaw(self, name: str) -> None:
        """Let a node that is frozen, hangs or is paused go on."""
        self._ask("thaw", name)

    def pause(self, name: str, *, stops_clock: bool = False) -> None:
        """Stop a node as a hypervisor does: its processes, its packets and its watchdog.

        At `thaw` its clock jumps, or with `stops_clock` goes on where it has stopped.
        """
        self._ask("pause", name, "stop-clock" if stops_clock else "jump")

    def hang(self, name: str) -> None:
        """Make a node do and answer nothing; its power stays on, and its watchdog counts on."""
        self._ask("hang", name)

    def panic(self, name: str) -> None:
        """Make a machine's kernel panic; its power stays on, and its watchdog counts on."""
        self._ask("panic", name)

    def cut(
        self, first: str, second: str = "", *, device: str = "", is_one_way: bool = False
    ) -> None:
        """Drop all packets between two members, or one and all, on one link or on both.

        `is_one_way`: only those that `first` sends.
        """
        self._ask("cut", first, second, device, "one-way" if is_one_way else "both-ways")

    def set_cable(self, name: str, *, is_plugged: bool) -> None:
        """Pull a plain node's cable to the clients' network, or plug it in, as a boot does."""
        self._ask("cable", name, "up" if is_plugged else "down")

    def spoil(
        self,
        name: str,
        *,
        loss_percent: float = 0.0,
        delay_ms: int = 0,
        jitter_ms: int = 0,
        is_one_way: bool = False,
    ) -> None:
        """Lose packets of a member by chance, and hold them, each way; up to `jitter_ms` longer.

        `is_one_way`: only those that it sends; it must be a machine.
        """
        verb = "spoil-one-way" if is_one_way else "spoil"
        self._ask(verb, name, str(round(loss_percent * 10)), str(delay_ms), str(jitter_ms))

    def fill(self, name: str) -> None:
        """Fill a node's disk; `heal` gives it room again."""
        self._ask("fill", name)

    def heal(self, name: str = "") -> None:
        """Undo cuts, spoils, full disks and broken plugs, of one member or of all."""
        self._ask("heal", name)

    def break_power(self, name: str) -> None:
        """Make the power switch fail for a node's plug, until `heal` or `mend_power`."""
        self._ask("break-power", name)

    def mend_power(self, name: str) -> None:
        """Make the power switch work for a node's plug again."""
        self._ask("mend-power", name)

    def slow_fencing(self, call_s: float) -> None:
        """Add this time to each further call of a fence agent on plain nodes, until it is set to 0.

        It applies to `fence_lab`, and to `fence_ipmilan` with `controller.SLOW_OPTION`. The time
        passes before the device is contacted, also for `status` and `monitor`.
        """
        for name in self.spec.node_names:
            # An agent must not read a half-written file.
            new = self.paths.run(name) / f"{FENCE_CALL_S}.new"
            new.write_text(f"{call_s}\n")
            new.replace(new.with_name(FENCE_CALL_S))

    def hold_boots(self, *, is_held: bool = True) -> None:
        """Let a node that a fence device switches on wait for `boot`; the device reports it as on.

        A plain node otherwise boots in a moment, which no real server does.
        """
        self._ask("hold-boots", "yes" if is_held else "no")

    def ledger(self) -> tuple[LedgerEntry, ...]:
        """Return what the power switch did, oldest first."""
        try:
            lines = self.paths.ledger.read_text().splitlines()
        except FileNotFoundError:
            return ()
        return tuple(LedgerEntry(**json.loads(line)) for line in lines)

    def watchdog_resets(self) -> list[str]:
        """Return the plain nodes that their watchdogs have reset, oldest first."""
        return [entry.plug for entry in self.ledger() if entry.asker == WATCHDOG]

    def _ask(self, verb: str, *words: str) -> Answer:
        request = Request(verb=verb, words=words)
        try:
            answer = wire.ask(self.paths.control, request, timeout_s=_CONTROL_TIMEOUT_S)
        except (FileNotFoundError, ConnectionRefusedError) as error:
            raise LabError(f"lab '{self.spec.name}' is not up") from error
        except (OSError, WireError) as error:
            raise LabError(f"lab '{self.spec.name}' does not respond: {error}") from error
        if answer.code:
            raise LabError(answer.err)
        return answer


@dataclass(frozen=True, slots=True, kw_only=True)
class LabState:
    """What the keeper knows: each member's power state and boots, the faults.

    `shared_disk` is the device that all nodes share, as they see it; "" if there is none.
    `held` are the nodes that have power and wait for `Lab.boot`.
    `self_resets` says how often a program of each plain node has called reboot(2).
    """

    members: tuple[tuple[str, str], ...]
    boots: tuple[tuple[str, int], ...]
    cuts: tuple[tuple[str, ...], ...]
    spoils: tuple[tuple[str, int, int], ...]
    full: tuple[str, ...]
    shared_disk: str
    held: tuple[str, ...] = ()
    self_resets: tuple[tuple[str, int], ...] = ()

    @classmethod
    def parse(cls, text: str) -> "LabState":
        """Return the state of the keeper's JSON."""
        told = json.loads(text)
        return cls(
            members=tuple((name, member["state"]) for name, member in told["members"].items()),
            boots=tuple((name, member["boots"]) for name, member in told["members"].items()),
            cuts=tuple(tuple(cut) for cut in told["cuts"]),
            spoils=tuple((spoil[0], spoil[1], spoil[2]) for spoil in told["spoils"]),
            full=tuple(told["full"]),
            shared_disk=told["shared_disk"],
            held=tuple(told.get("held", ())),
            self_resets=tuple((x, y.get("self_resets", 0)) for x, y in told["members"].items()),
        )

    def power(self, name: str) -> str:
        """Return a member's power state: off, booting, on, frozen, hung, paused, panicked."""
        return dict(self.members)[name]


def all_labs() -> tuple[Lab, ...]:
    """Return this user's labs that live; what dead ones left is removed."""
    folder = places.labs_folder()
    found = []
    for path in sorted(folder.iterdir()) if folder.is_dir() else ():
        record = places.read_record(LabPaths(path))
        if record is not None and places.is_alive(record):
            found.append(Lab(path.name))
        elif record is not None and record.pid:
            places.remove_folder(LabPaths(path))
    return tuple(found)
