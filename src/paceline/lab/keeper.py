"""The process that holds a lab: its switch, its power switch, its nodes' disks and processes.

It is process 1 of a pid namespace and sits in a mount and a network namespace of its own (for an
ordinary user in a user namespace too), so its end is the end of everything. It answers requests on
`control.sock` for the people outside, and on each node's `power.sock` for `fence_lab`
(where the nodes have controllers, on theirs).
"""

import asyncio
import contextlib
import json
import os
import shutil
import signal
import sys
from collections.abc import Awaitable, Callable
from functools import partial, reduce
from itertools import product
from pathlib import Path

from paceline.lab import fresh_install, layout, network, own_system, places, programs, wire
from paceline.lab.chassis import Chassis, ChassisError, Machine, PowerState, processors_of
from paceline.lab.disks import Disk, mount_memory
from paceline.lab.enclosure import needed_paths
from paceline.lab.layout import LabPaths, LabSpec
from paceline.lab.machines import system
from paceline.lab.netadmin import NetAdminError, ip_batch, nft, run_checked
from paceline.lab.network import Cut, Faults, Spoil
from paceline.lab.power_switch import PowerSwitch
from paceline.lab.private_files import mount_readable_copies
from paceline.lab.spawning import spawn
from paceline.lab.watchdogs import Watchdog
from paceline.lab.wire import Answer, Request, WireError
from paceline.model.errors import InvariantError

_SHARED_DISK_MIB = 64
# Exit codes of bwrap that mean "boot again": init's own word, and reboot(2) in the namespace.
_EXIT_RESET = 128 + signal.SIGHUP
_REBOOT_CODES = (layout.EXIT_REBOOT, _EXIT_RESET)


class RefusedError(Exception):
    """A request that cannot be done; the text is for the asker."""


class Keeper:
    """All of one lab."""

    def __init__(self, spec: LabSpec, paths: LabPaths) -> None:
        """Describe; `set_up` does."""
        self._spec = spec
        self._paths = paths
        self._members: dict[str, Chassis] = {}
        self._faults = Faults()
        self._silent: set[str] = set()
        self._relays: dict[str, int] = {}
        self._power = PowerSwitch(
            self._members, paths.ledger, self._boot, self._later, delay_ms=spec.bmcs.delay_ms
        )
        self._shared_device = ""
        self._shared_file = -1
        self._disks: dict[str, Disk] = {}
        self._watchdogs: dict[str, Watchdog] = {}
        self._full: set[str] = set()
        self._tasks: set[asyncio.Task[None]] = set()
        self._over = asyncio.Event()

    # ---- the beginning ----

    async def set_up(self) -> None:
        """Make disks, switch and sockets, and boot every member."""
        self._make_disks()
        ip_batch(network.switch_commands())
        self._shared_device = self._make_shared_disk()
        loop = asyncio.get_running_loop()
        loop.add_signal_handler(signal.SIGCHLD, self._reap)
        loop.add_signal_handler(signal.SIGTERM, self._over.set)
        names, available = self._spec.member_names, sorted(os.sched_getaffinity(0))
        for place, name in enumerate(names):
            disk = self._disks[name]
            can_stop = self._spec.has_stoppable_clocks and layout.is_node(name)
            if self._spec.is_machine(name):
                # Each system call goes from a process to the kernel and back: on one processor
                # that takes half the time.
                own = frozenset({available[place % len(available)]})
                self._members[name] = Machine(
                    name, self._paths, disk, "", own, has_stoppable_clock=can_stop
                )
            else:
                processors = processors_of(place, self._spec.nodes + 1, available)
                self._members[name] = Chassis(
                    name,
                    self._paths,
                    disk,
                    self._shared_device,
                    processors,
                    has_stoppable_clock=can_stop,
                )
            self._paths.run(name).mkdir(parents=True, exist_ok=True)
        for name in self._spec.node_names if self._spec.has_watchdogs else ():
            settings = self._paths.disk(name) / "etc/paceline/paceline.conf"
            reset = partial(self._power.reset_by_watchdog, name)
            self._watchdogs[name] = Watchdog(self._paths.watchdog(name), settings, reset)
        for name in self._spec.controller_names or self._spec.node_names:
            await self._serve(
                self._paths.run(name) / "power.sock", partial(self._power.answer, name)
            )
        await self._boot(self._spec.member_names)
        await self._serve(self._paths.control, self._control)

    async def wait(self) -> None:
        """Wait for the end of the lab."""
        await self._over.wait()

    def _make_disks(self) -> None:
        paths = self._paths
        mount_memory(paths.disks, "64m")
        mount_readable_copies(needed_paths(), paths.copies)
        fresh_install.copy_template(Path("/etc"), paths.template)
        programs.write_programs(
            paths.programs, has_stoppable_clocks=self._spec.has_stoppable_clocks
        )
        paths.sbin.mkdir()
        lower = f"lowerdir={paths.programs}:{Path('/usr/sbin').resolve()}"
        run_checked(["mount", "-t", "overlay", "-o", lower, "paceline-lab", str(paths.sbin)])
        if layout.OCF_AGENTS.is_dir():
            programs.write_agents(paths.own_agents)
            paths.agents.mkdir()
            lower = f"lowerdir={paths.own_agents}:{layout.OCF_AGENTS.resolve()}"
            run_checked(["mount", "-t", "overlay", "-o", lower, "paceline-lab", str(paths.agents)])
        for name in self._spec.member_names:
            self._disks[name] = Disk(name, self._spec, paths)
            fresh_install.make_disk(paths.disk(name), paths.template, self._spec, name)
            if self._spec.is_machine(name):
                system.make_bootable(paths.disk(name))
                system.make_parts(paths.parts(name), name)
            elif self._spec.has_own_system and layout.is_node(name):
                own_system.mount(paths.system(name))

    def _make_shared_disk(self) -> str:
        """Return the loop device that all nodes see as /dev/vdb; "" where there is none."""
        if self._spec.has_machines:
            # Their kernels open the image themselves.
            system.make_image(self._paths.shared_image, system.DATA_DISK_MIB)
            return ""
        if not _is_real_root():
            return ""
        system.make_image(self._paths.shared_image, _SHARED_DISK_MIB)
        try:
            device = run_checked(["losetup", "--find", "--show", str(self._paths.shared_image)])
            self._shared_file = os.open(device, os.O_RDWR | os.O_CLOEXEC)
            # Detached while it is open, the device frees itself when its last user is gone: us.
            run_checked(["losetup", "--detach", device])
        except (NetAdminError, OSError) as error:
            print(f"no shared disk: {error}", flush=True)
            return ""
        return device

    # ---- boot and end ----

    async def _boot(self, names: tuple[str, ...]) -> None:
        members = [self._members[name] for name in names]
        pipes = [member.begin_boot() for member in members]
        commands = [await member.plug(held) for member, held in zip(members, pipes, strict=True)]
        try:
            ip_batch("".join(commands))
        except NetAdminError as error:
            ends = "\n".join(member.console_tail() for member in members)
            raise ChassisError(f"{error}\n{ends}") from error
        for name in names:
            self._silence(name, is_silent=False)
            if name in self._relays:
                self._start_relay(name)
        await asyncio.gather(
            *(member.finish_boot(held) for member, held in zip(members, pipes, strict=True))
        )

    def _reap(self) -> None:
        while True:
            try:
                pid, status = os.waitpid(-1, os.WNOHANG)
            except ChildProcessError:
                return
            if pid == 0:
                return
            found = next((m for m in self._members.values() if m.outer_pid == pid), None)
            if found is not None:
                self._member_gone(found, os.waitstatus_to_exitcode(status))

    def _member_gone(self, member: Chassis, code: int) -> None:
        was = member.state
        member.has_gone()
        if watchdog := self._watchdogs.get(member.name):
            watchdog.power_off()
        print(f"{member.name} is off (was {was}, exit {code})", flush=True)
        if code in _REBOOT_CODES:
            self._later(self._boot_again(member, member.power_losses, code))

    async def _boot_again(self, member: Chassis, power_losses: int, code: int) -> None:
        """Boot a machine that went down to reboot, unless its power was taken meanwhile."""
        async with member.lock:
            if member.state is PowerState.OFF and member.power_losses == power_losses:
                if code == _EXIT_RESET:
                    member.has_reset_itself()
                await self._boot((member.name,))

    def _later(self, work: Awaitable[None]) -> None:
        async def run() -> None:
            try:
                await work
            except (ChassisError, NetAdminError) as error:
                print(f"failed: {error}", flush=True)

        task = asyncio.create_task(run())
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    # ---- requests ----

    async def _serve(self, path: Path, answer: Callable[[Request], Awaitable[Answer]]) -> None:
        async def connected(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            try:
                request = wire.parse_request(await reader.readline())
                writer.write((await answer(request)).line())
                await writer.drain()
            except (WireError, OSError, ValueError) as error:
                print(f"{path.name}: {error}", flush=True)
            finally:
                writer.close()

        await asyncio.start_unix_server(connected, str(path), limit=wire.LINE_BYTES_MAX)

    async def _control(self, request: Request) -> Answer:
        try:
            answer = await self._do(request.verb, request.words)
            await self._tell_machines_their_faults()
            return answer
        except (RefusedError, ChassisError, NetAdminError) as error:
            return Answer(code=1, err=str(error))

    async def _do(self, verb: str, words: tuple[str, ...]) -> Answer:
        match verb, words:
            case "status", ():
                return Answer(out=json.dumps(self._status()))
            case "boot", (name,):
                await self._boot_one(self._member(name))
            case "crash", (name,):
                return Answer(out=str(await self._crash(self._member(name))))
            case "freeze" | "thaw" | "hang" | "panic", (name,):
                await self._halt_or_thaw(verb, self._member(name))
            case "pause", (name, "stop-clock" | "jump" as clock):
                await self._pause(self._member(name), stops_clock=clock == "stop-clock")
            case "cut", (first, second, device, ways):
                self._cut(first, second, device, is_one_way=ways == "one-way")
            case "spoil" | "spoil-one-way", (name, loss, delay, jitter):
                self._spoil(name, int(loss), int(delay), int(jitter), is_one_way=verb != "spoil")
            case "cable", (name, "up" | "down" as state):
                port = network.port(self._member(name).name, layout.PUBLIC)
                ip_batch(f"link set {port} {state}\n")
            case "heal", (name,):
                self._heal(name)
            case "fill", (name,):
                self._fill(name)
            case "break-power" | "mend-power", (name,):
                self._power.set_broken(self._member(name).name, is_broken=verb == "break-power")
            case "hold-boots", (answer,):
                self._power.holds_boots = answer == "yes"
            case "read-logs", (name,):
                self._paths.logs(name).write_text(json.dumps(self._disks[name].read_logs()))
            case "down", ():
                self._over.set()
            case _:
                raise RefusedError(f"the lab does not support '{verb}' with {len(words)} arguments")
        return Answer()

    def _status(self) -> dict[str, object]:
        has_shared_disk = self._shared_device or self._spec.has_machines
        return {
            "members": {
                name: {"state": str(x.state), "boots": x.boots, "self_resets": x.self_resets}
                for name, x in self._members.items()
            },
            "held": [name for name, member in self._members.items() if member.is_held],
            "cuts": [[cut.first, cut.second, *cut.devices] for cut in self._faults.cuts],
            "spoils": [
                [spoil.member, spoil.loss_permille, spoil.delay_ms] for spoil in self._faults.spoils
            ],
            "full": sorted(self._full),
            "shared_disk": layout.NODE_SHARED_DISK if has_shared_disk else "",
        }

    def _member(self, name: str) -> Chassis:
        found = self._members.get(name)
        if found is None:
            known = ", ".join(self._members)
            raise RefusedError(f"there is no '{name}' in this lab (it has {known})")
        return found

    def _machine(self, name: str, what: str) -> Machine:
        found = self._member(name)
        if not isinstance(found, Machine):
            raise RefusedError(
                f"{what} requires a separate kernel, which {name} does not have; create the lab"
                " with 'paceline lab up --machines'"
            )
        return found

    async def _boot_one(self, member: Chassis) -> None:
        async with member.lock:
            if member.state is not PowerState.OFF:
                raise RefusedError(f"{member.name} is already {member.state}")
            powered = self._spec.on_power_of(member.name)
            await self._boot(tuple(x for x in powered if self._members[x].state is PowerState.OFF))

    async def _crash(self, member: Chassis) -> int:
        async with member.lock:
            times_ms = [await self._members[x].crash() for x in self._spec.on_power_of(member.name)]
        return times_ms[0]

    async def _halt_or_thaw(self, verb: str, member: Chassis) -> None:
        async with member.lock:
            match verb, member.state:
                case "thaw", PowerState.ON:
                    pass
                case "thaw", PowerState.FROZEN | PowerState.HUNG:
                    self._silence(member.name, is_silent=False)
                    await member.thaw()
                case "thaw", PowerState.PAUSED:
                    self._silence(member.name, is_silent=False)
                    if watchdog := self._watchdogs.get(member.name):
                        watchdog.resume()
                    await member.resume()
                case "freeze", PowerState.ON | PowerState.FROZEN:
                    await member.freeze()
                case "hang", PowerState.ON | PowerState.FROZEN if isinstance(member, Machine):
                    await member.hang()
                case "hang", PowerState.ON | PowerState.FROZEN:
                    # A plain node has the host's kernel, which would go on answering ARP and ping.
                    self._silence(member.name, is_silent=True)
                    await member.freeze()
                case "panic", PowerState.ON | PowerState.FROZEN:
                    await self._machine(member.name, verb).panic()
                case _:
                    raise RefusedError(layout.why_silent(member.name, member.state))

    async def _pause(self, member: Chassis, *, stops_clock: bool) -> None:
        if stops_clock and not member.has_stoppable_clock:
            raise RefusedError(
                f"the clock of {member.name} cannot be stopped; that requires a node of a lab that"
                " was created with 'paceline lab up --stoppable-clocks'"
            )
        async with member.lock:
            if member.state is not PowerState.ON:
                raise RefusedError(layout.why_silent(member.name, member.state))
            await member.pause(stops_clock=stops_clock)
            if watchdog := self._watchdogs.get(member.name):
                watchdog.pause()
            # A plain node's kernel would answer, and a machine's cards would queue the packets.
            self._silence(member.name, is_silent=True)

    # ---- faults ----

    def _cut(self, first: str, second: str, device: str, *, is_one_way: bool) -> None:
        self._member(first)
        if second:
            self._member(second)
        devices = tuple(known.device for known in layout.NETWORKS)
        if device and device not in devices:
            raise RefusedError(f"there is no link '{device}' (valid links: {', '.join(devices)})")
        chosen = (device,) if device else devices
        faults = self._faults
        for one, other in product(*map(self._spec.on_network_of, (first, second))):
            cut = Cut(first=one, second=other, devices=chosen, is_one_way=is_one_way)
            faults = faults.with_cut(cut)
        self._set_faults(faults)

    def _spoil(
        self, name: str, loss_permille: int, delay_ms: int, jitter_ms: int, *, is_one_way: bool
    ) -> None:
        self._member(name)
        if is_one_way:
            self._machine(name, "one-way loss or delay")
        if not 0 <= loss_permille <= network.PERMILLE or not 0 <= delay_ms <= network.DELAY_MS_MAX:
            raise RefusedError(
                f"loss must be 0 to 100 percent, and delay 0 to {network.DELAY_MS_MAX} milliseconds"
            )
        if not 0 <= jitter_ms <= network.DELAY_MS_MAX:
            raise RefusedError(f"jitter must be 0 to {network.DELAY_MS_MAX} milliseconds")
        if jitter_ms and is_one_way:
            raise RefusedError("jitter cannot be combined with --one-way")
        wanted = Spoil(
            member=name,
            loss_permille=loss_permille,
            delay_ms=delay_ms,
            jitter_ms=jitter_ms,
            is_one_way=is_one_way,
        )
        self._set_faults(self._faults.with_spoil(wanted))

    def _heal(self, name: str) -> None:
        if name:
            self._member(name)
        for full in sorted(self._full):
            if name in ("", full):
                self._disks[full].free()
                self._full.discard(full)
        for plug in [name] if name else self._members:
            self._power.set_broken(plug, is_broken=False)
        self._set_faults(reduce(Faults.healed, self._spec.on_network_of(name), self._faults))

    def _silence(self, name: str, *, is_silent: bool) -> None:
        """Drop all packets of a node that hangs or is paused, or stop that. `heal` leaves it."""
        if is_silent != (name in self._silent):
            self._silent ^= {name}
            self._set_faults(self._faults)

    def _set_faults(self, faults: Faults) -> None:
        before, self._faults = self._faults, faults
        silences = (Cut(first=name) for name in sorted(self._silent))
        nft(network.filter_rules(reduce(Faults.with_cut, silences, faults)))
        for name in self._members:
            if before.held_ms(name) != faults.held_ms(name):
                self._stop_relay(name)
                if any(faults.held_ms(name)):
                    self._start_relay(name)

    def _start_relay(self, name: str) -> None:
        """Hold a member's packets; a member that is off gets its relay when it boots."""
        self._relays.setdefault(name, 0)
        if self._members[name].state is PowerState.OFF:
            return
        if self._relays[name] == 0:
            ip_batch(network.relay_commands(name))
        else:
            self._end_relay_process(name)
            ip_batch(
                "".join(f"link set {network.port(name, net)} nomaster\n" for net in layout.NETWORKS)
            )
        pairs = [
            f"{network.port(name, net)}={network.relay_port(name, net)}" for net in layout.NETWORKS
        ]
        argv = [
            sys.executable,
            "-m",
            "paceline.lab.relay",
            *map(str, self._faults.held_ms(name)),
            *pairs,
        ]
        with open(os.devnull, "rb") as nothing:
            self._relays[name] = spawn(
                argv, environment=dict(os.environ), files=(nothing.fileno(), 1, 2)
            )

    def _stop_relay(self, name: str) -> None:
        if self._relays.get(name):
            self._end_relay_process(name)
            ip_batch(network.unrelay_commands(name), is_forced=True)
        self._relays.pop(name, None)

    def _end_relay_process(self, name: str) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(self._relays[name], signal.SIGKILL)

    def _fill(self, name: str) -> None:
        self._member(name)
        if not self._spec.is_machine(name):
            self._disks[name].fill()
        self._full.add(name)

    async def _tell_machines_their_faults(self) -> None:
        """A machine's own kernel spoils what it sends, and fills its disk."""
        for name, member in self._members.items():
            if isinstance(member, Machine):
                spoil = self._faults.find_spoil(name, is_one_way=True)
                await member.set_faults(system.faults_script(spoil, is_full=name in self._full))


def _is_real_root() -> bool:
    """Say whether our root is the machine's: an ordinary user's lab has a map of its own."""
    return Path("/proc/self/uid_map").read_text().split()[:2] == ["0", "0"]


async def _keep(spec: LabSpec, paths: LabPaths, ready_file: int) -> None:
    keeper = Keeper(spec, paths)
    try:
        await keeper.set_up()
    except (ChassisError, NetAdminError, OSError, shutil.Error) as error:
        os.write(ready_file, f"{error}\n".encode())
        return
    os.write(ready_file, b"ready\n")
    os.close(ready_file)
    await keeper.wait()


def main() -> int:
    """Hold a lab: `python -m paceline.lab.keeper FOLDER READY_FILE_NUMBER`."""
    paths = LabPaths(Path(sys.argv[1]))
    record = places.read_record(paths)
    if record is None:
        raise InvariantError("whoever starts a keeper wrote what is wanted")
    ready_file = int(sys.argv[2])
    os.set_inheritable(ready_file, False)
    os.umask(0o022)  # The nodes' files are for all their users, whatever the caller's umask is.
    asyncio.run(_keep(record.spec, paths, ready_file))
    return 0


if __name__ == "__main__":
    # Process 1's end is the lab's end: nothing to tidy up is worth waiting for.
    os._exit(main())
