"""One member as the keeper holds it: its bubblewrap process, its disk, on, off or frozen.

off --boot--> booting --init is ready--> on --freeze--> frozen --thaw--> on
on or frozen --crash, power off, or its init leaves--> off --and it left to reboot--> booting

A machine is on as soon as its kernel is started. It may also have panicked. Any member may
hang or be paused, until thaw.
"""

import asyncio
import contextlib
import json
import os
import signal
import time
import uuid
from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path

from paceline.adapters.host.path_access import closed_folders
from paceline.lab import clocks, enclosure, network, wire
from paceline.lab.disks import Disk
from paceline.lab.enclosure import Enclosure
from paceline.lab.layout import CLOCK_OFFSET, MACHINE_PARTS, NODE_RUN, PAUSED, LabPaths
from paceline.lab.machines import kernel, system
from paceline.lab.netadmin import ip_batch
from paceline.lab.spawning import spawn
from paceline.lab.wire import Request, WireError

BOOT_TIMEOUT_S = 30.0
GONE_TIMEOUT_S = 10.0
_BOARD_TIMEOUT_S = 50.0
# Each pass stops what the one before could not know; a node of a lab is never this busy.
_FREEZE_PASSES_MAX = 50


NODES_PER_PROCESSOR_MIN = 4
"""From how many on each node is kept to one processor."""


class PowerState(StrEnum):
    """What a member's power light shows."""

    OFF = "off"
    BOOTING = "booting"
    ON = "on"
    FROZEN = "frozen"
    HUNG = "hung"
    PAUSED = "paused"
    PANICKED = "panicked"


class ChassisError(Exception):
    """A member could not be brought to the wanted state; the text says why."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Pipes:
    """What the keeper holds of a booting member: bwrap's words, its brake, init's readiness."""

    info: int
    release: int
    ready: int


class Chassis:
    """One member."""

    is_machine = False

    def __init__(
        self,
        name: str,
        paths: LabPaths,
        disk: Disk,
        shared_device: str,
        processors: frozenset[int],
        *,
        has_stoppable_clock: bool = False,
    ) -> None:
        """Describe a member that is off, and the processors that it will have."""
        self.name = name
        self.state = PowerState.OFF
        self.boots = 0
        self.power_losses = 0
        self.self_resets = 0
        self.has_stoppable_clock = has_stoppable_clock
        self.is_held = False
        """It has power again but is still `OFF`, like a server that counts its memory."""
        self.lock = asyncio.Lock()
        self.outer_pid = 0
        self._paths = paths
        self._disk = disk
        self._shared_device = shared_device
        self._processors = processors
        self._init_pid = 0
        self._clock_stopped_at_s: float | None = None
        self._clock_behind_s = 0.0
        self._gone = asyncio.Event()
        self._gone.set()

    # ---- boot, in three phases so that many can boot together ----

    def begin_boot(self) -> _Pipes:
        """Start bubblewrap; it waits for the network before it runs init."""
        self._disk.flush()  # As the installer or an orderly shutdown has done.
        self.state, self.boots = PowerState.BOOTING, self.boots + 1
        self.is_held = False
        self._gone.clear()
        run = self._paths.run(self.name)
        run.mkdir(parents=True, exist_ok=True)
        (run / "boot-id").write_text(f"{uuid.uuid4()}\n")
        (run / PAUSED).unlink(missing_ok=True)
        self._clock_stopped_at_s, self._clock_behind_s = None, 0.0
        if self.has_stoppable_clock:
            clocks.write_offset(run / CLOCK_OFFSET, 0.0)
        info_in, info_out = os.pipe()
        block_in, block_out = os.pipe()
        ready_in, ready_out = os.pipe()
        view = Enclosure(
            member=self.name,
            paths=self._paths,
            top=enclosure.host_top(),
            needed=enclosure.needed_paths(),
            closed=tuple(closed_folders(enclosure.needed_paths())),
            info_file=info_out,
            block_file=block_in,
            is_machine=self.is_machine,
        )
        first = str(MACHINE_PARTS / "board") if self.is_machine else "/usr/sbin/paceline-lab-init"
        command = (first, self.name, str(ready_out), *self._device_numbers())
        given = (info_out, block_in, ready_out)
        self.outer_pid = _spawn_with(view.arguments(command), self._paths.console(self.name), given)
        for number in given:
            os.close(number)
        return _Pipes(info=info_in, release=block_out, ready=ready_in)

    def _device_numbers(self) -> tuple[str, ...]:
        """Return major and minor of the shared disk, if there is one."""
        if not self._shared_device:
            return ()
        device = os.stat(self._shared_device).st_rdev
        return str(os.major(device)), str(os.minor(device))

    async def plug(self, pipes: _Pipes) -> str:
        """Wait for the namespaces and return the commands that plug the member in."""
        text = await _read_all(pipes.info, timeout_s=BOOT_TIMEOUT_S)
        try:
            self._init_pid = int(json.loads(text)["child-pid"])
        except (ValueError, KeyError) as error:
            raise ChassisError(f"{self.name} did not start: {self.console_tail()}") from error
        os.sched_setaffinity(self._init_pid, self._processors)
        return network.plug_commands(self.name, self._init_pid)

    async def finish_boot(self, pipes: _Pipes) -> None:
        """Let init run and wait until it is ready."""
        os.write(pipes.release, b"1")
        os.close(pipes.release)
        answer = await _read_some(pipes.ready, timeout_s=BOOT_TIMEOUT_S)
        os.close(pipes.ready)
        if answer != b"1":
            raise ChassisError(f"{self.name} did not boot: {self.console_tail()}")
        self.state = PowerState.ON

    # ---- the end ----

    async def crash(self) -> int:
        """Take the power away; return when nothing of it ran any more, in Unix milliseconds.

        Everything is stopped and unplugged before it is killed: a process that is killed closes its
        connections, and the kernel would say goodbye for it. It may be gone much later than it
        stood still, where the processors are busy. A disk image loses what was not flushed.
        """
        self.power_losses += 1
        self.is_held = False
        if self._init_pid:
            with contextlib.suppress(FileNotFoundError):  # It goes down by itself just now.
                self._stop_processes()
        stood_still_ms = time.time_ns() // 1_000_000
        if self.state is PowerState.OFF:
            return stood_still_ms
        try:
            try:
                self._disk.cut_power()
            finally:
                await self._kill()
            self._disk.restore_power()
        except OSError as error:
            raise ChassisError(f"the power cut of {self.name}'s disk failed: {error}") from error
        return stood_still_ms

    async def _kill(self) -> None:
        ip_batch(network.unplug_commands(self.name), is_forced=True)
        with contextlib.suppress(ProcessLookupError):
            os.kill(self._init_pid or self.outer_pid, signal.SIGKILL)
        try:
            await asyncio.wait_for(self._gone.wait(), GONE_TIMEOUT_S)
        except TimeoutError as error:
            raise ChassisError(f"{self.name} does not shut down") from error

    def has_gone(self) -> None:
        """Take note that bubblewrap ended."""
        self.state, self.outer_pid, self._init_pid = PowerState.OFF, 0, 0
        ip_batch(network.unplug_commands(self.name), is_forced=True)
        self._gone.set()

    def has_reset_itself(self) -> None:
        """Take note that a program has called reboot(2), which flushes nothing."""
        self.self_resets += 1
        try:
            self._disk.cut_power()
            self._disk.restore_power()
        except OSError as error:
            raise ChassisError(f"the reset of {self.name}'s disk failed: {error}") from error

    # ---- frozen or paused ----

    async def pause(self, *, stops_clock: bool) -> None:
        """Stop every process of the member, and perhaps its clock, until `resume`."""
        self._stop_processes()
        self._clock_stopped_at_s = time.monotonic() if stops_clock else None
        self.state = PowerState.PAUSED

    async def resume(self) -> None:
        """End a pause."""
        if (since_s := self._clock_stopped_at_s) is not None:
            await asyncio.sleep(max(0.0, since_s + clocks.STOP_S_MIN - time.monotonic()))
            self._clock_behind_s += time.monotonic() - since_s
            clocks.write_offset(self._paths.run(self.name) / CLOCK_OFFSET, self._clock_behind_s)
        await self.thaw()

    async def freeze(self) -> None:
        """Stop every process of the member."""
        self._stop_processes()
        self.state = PowerState.FROZEN

    def _stop_processes(self) -> None:
        """Stop every process of the member, init first, until no running one is found."""
        namespace = os.readlink(f"/proc/{self._init_pid}/ns/pid")
        stopped: set[int] = set()
        for _ in range(_FREEZE_PASSES_MAX):
            found = {self._init_pid, *processes_in(namespace)} - stopped
            if not found:
                break
            for pid in sorted(found, key=lambda pid: pid != self._init_pid):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGSTOP)
            stopped |= found

    async def thaw(self) -> None:
        """Let every process go on, init last."""
        namespace = os.readlink(f"/proc/{self._init_pid}/ns/pid")
        for pid in sorted(processes_in(namespace), key=lambda pid: pid == self._init_pid):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)
        self.state = PowerState.ON

    def console_tail(self, bytes_max: int = 2000) -> str:
        """Return the last words of bubblewrap and init."""
        try:
            text = self._paths.console(self.name).read_bytes()[-bytes_max:]
        except OSError:
            return ""
        return text.decode(errors="replace").strip()


class Machine(Chassis):
    """A member with a kernel of its own: what happens inside is asked of its board."""

    is_machine = True
    _faults = system.faults_script(None, is_full=False)

    async def plug(self, pipes: _Pipes) -> str:
        """Wait for the namespaces and return the commands that plug the machine in."""
        return await super().plug(pipes) + kernel.port_commands(self.name)

    async def freeze(self) -> None:
        """Stop every process of the machine; its kernel goes on."""
        await self._ask("freeze")
        self.state = PowerState.FROZEN

    async def hang(self) -> None:
        """Stop the kernel; its watchdog counts on."""
        await self._ask("hang")
        self.state = PowerState.HUNG

    async def thaw(self) -> None:
        """Let the kernel and every process go on."""
        await self._ask("thaw")
        self.state = PowerState.ON
        await self._apply_faults()

    async def pause(self, *, stops_clock: bool) -> None:
        """Stop the kernel and its watchdog, and perhaps its clock, until `resume`."""
        if stops_clock:
            await self._ask("exec", "sh", "-c", kernel.use_clock_script(is_stoppable=True))
        await self._ask("hang")
        (self._paths.run(self.name) / PAUSED).touch()
        self._clock_stopped_at_s = time.monotonic() if stops_clock else None
        self.state = PowerState.PAUSED

    async def resume(self) -> None:
        """End a pause."""
        (self._paths.run(self.name) / PAUSED).unlink()
        await self._ask("resume")
        self.state = PowerState.ON
        with contextlib.suppress(ChassisError):  # It may reset itself at once.
            if self._clock_stopped_at_s is not None:
                await self._ask("exec", "sh", "-c", kernel.use_clock_script(is_stoppable=False))
            await self._apply_faults()

    async def panic(self) -> None:
        """Make the kernel panic."""
        await self._ask("panic")
        self.state = PowerState.PANICKED

    async def set_faults(self, script: str) -> None:
        """Have the machine run the script: now if it can, and at every boot."""
        if script == self._faults:
            return
        self._faults = script
        (self._paths.run(self.name) / "faults.sh").write_text(script)
        if self.state is PowerState.ON:
            await self._apply_faults()

    async def _apply_faults(self) -> None:
        if (self._paths.run(self.name) / "faults.sh").exists():
            await self._ask("exec", "sh", str(NODE_RUN / "faults.sh"))

    async def _ask(self, verb: str, *words: str) -> None:
        board, request = self._paths.init_socket(self.name), Request(verb=verb, words=words)
        try:
            answer = await asyncio.to_thread(wire.ask, board, request, timeout_s=_BOARD_TIMEOUT_S)
        except (OSError, WireError) as error:
            raise ChassisError(f"{self.name} does not respond: {error}") from error
        if answer.code:
            raise ChassisError(f"{self.name} failed: {answer.err or self.console_tail()}")


def processors_of(place: int, members: int, available: Sequence[int]) -> frozenset[int]:
    """Return the processors of the member at this place of all: one, where many share each.

    The kernel moves waiting processes to another processor every 32 ms only. Until then one had a
    queue of daemons, and the other time for their agents. With few members a lab is faster where
    each may use all.
    """
    if members < NODES_PER_PROCESSOR_MIN * len(available):
        return frozenset(available)
    return frozenset({available[place % len(available)]})


def _spawn_with(argv: Sequence[str], console: Path, given: Sequence[int]) -> int:
    """Start a program whose output goes to a file and which inherits the given open files."""
    for number in given:
        os.set_inheritable(number, True)
    with open(os.devnull, "rb") as nothing, open(console, "ab") as log:
        return spawn(
            argv,
            environment=dict(os.environ),
            files=(nothing.fileno(), log.fileno(), log.fileno()),
        )


def processes_in(namespace: str) -> list[int]:
    """Return the processes of a pid namespace (what `/proc/PID/ns/pid` links to), as seen here."""
    found = []
    for name in os.listdir("/proc"):
        if name.isdigit():
            with contextlib.suppress(OSError):
                if os.readlink(f"/proc/{name}/ns/pid") == namespace:
                    found.append(int(name))
    return found


async def _read_some(number: int, *, timeout_s: float) -> bytes:
    """Wait until an open file has something, or ends; return it."""
    loop = asyncio.get_running_loop()
    waiting: asyncio.Future[None] = loop.create_future()

    def readable() -> None:
        if not waiting.done():
            waiting.set_result(None)

    loop.add_reader(number, readable)
    try:
        await asyncio.wait_for(waiting, timeout_s)
        return os.read(number, 65536)
    except TimeoutError:
        return b""
    finally:
        loop.remove_reader(number)


async def _read_all(number: int, *, timeout_s: float) -> bytes:
    """Read until the other side closes, or the time is over; then close."""
    text, deadline = b"", time.monotonic() + timeout_s
    while chunk := await _read_some(number, timeout_s=deadline - time.monotonic()):
        text += chunk
        if text.rstrip().endswith(b"}"):
            break
    os.close(number)
    return text
