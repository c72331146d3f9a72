"""systemd units over D-Bus: jobs are awaited until systemd says that they are done.

Before a start a drop-in in /run keeps systemd from restarting the unit by itself and stops it
before the cluster software at shutdown; a stop takes it away again.

ActiveState says whether a unit runs: masking a unit or removing its file stops nothing. A stop
also waits for the processes that systemd has given up on and may not kill.
If systemd cannot be asked, the state is unknown, and that is never reported as stopped.

Source: org.freedesktop.systemd1(5).
"""

import asyncio
import contextlib
import time
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from dbus_fast import BusType, Message, MessageType
from dbus_fast.aio import MessageBus
from dbus_fast.errors import AuthError, DBusError

from paceline.adapters.executor.service import find_name_problem, unit_name
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.history import STOPPED_OUTSIDE
from paceline.model.status import OperationOutcome

_NAME = "org.freedesktop.systemd1"
_PATH = "/org/freedesktop/systemd1"
_MANAGER = "org.freedesktop.systemd1.Manager"
_UNIT = "org.freedesktop.systemd1.Unit"
_SERVICE = "org.freedesktop.systemd1.Service"
_PROPERTIES = "org.freedesktop.DBus.Properties"
OVERRIDE_NAME = "50-paceline.conf"
_OVERRIDE_NAMES = (OVERRIDE_NAME, "50-pacemaker.conf")
CALL_SECONDS_MAX = 20.0
CANCEL_SECONDS_MIN = 2.0
RETRY_SECONDS = 0.2
JOB_POLL_SECONDS = 1.0
WATCH_SECONDS = 2.0
"""How long a service must stay up for its start to count; Pacemaker 2 waits as long."""
USUAL_START_SECONDS = 100.0
"""A start that may take longer gets `Before=` only afterwards, which costs another reload. With it,
systemd would not restart the daemon until that start has ended. A reload during the start is no
alternative: systemd then forgets that the unit has extended its timeout."""
TRANSITION_POLL_SECONDS = 0.2
JOBS_KEPT_MAX = 1000
OK, GENERIC, NOT_INSTALLED = 0, 1, 5
_RUNNING_STATES = frozenset({"active", "reloading", "refreshing"})
_STOPPED_STATES = frozenset({"inactive", "failed"})
"""Values of ActiveState. Any other, such as activating or deactivating, is waited for."""
_NO_SUCH_UNIT = "org.freedesktop.systemd1.NoSuchUnit"
_ABSENT_STATES = frozenset({"not-found", "masked"})
_MONITORS = ("monitor", "status")
_PASSING_ERRORS = tuple(
    f"org.freedesktop.DBus.Error.{name}"
    for name in (
        "NoReply", "Disconnected", "ServiceUnknown", "NameHasNoOwner", "NoServer", "Timeout",
        "TimedOut", "LimitsExceeded", "NoMemory", "Spawn.",
    )
)  # fmt: skip
"""What the bus says while systemd is not on it, or is overloaded."""


@dataclass(frozen=True, slots=True, kw_only=True)
class UnitAnswer:
    """What came of a task on a unit, in OCF's numbers."""

    outcome: OperationOutcome
    rc: int
    reason: str = ""
    is_unconfirmed: bool = False
    """The job is over, but its result was lost with the bus."""


class SystemdError(Exception):
    """The bus or systemd refused; `error_name` is D-Bus's word, empty where nothing answered."""

    def __init__(self, text: str, error_name: str = "") -> None:
        """Keep both."""
        super().__init__(text)
        self.error_name = error_name

    @property
    def is_passing(self) -> bool:
        """Say whether the trouble is the bus's, so that the same call may succeed in a moment."""
        return not self.error_name or self.error_name.startswith(_PASSING_ERRORS)


class SystemdUnits:
    """The units of this node. The connection is made when first needed and after each loss."""

    def __init__(
        self, runtime: Path, *, bus_address: str = "", watch_seconds: float = WATCH_SECONDS
    ) -> None:
        """Write drop-ins below `runtime`, which exists where systemd runs (sd_booted(3)).

        `bus_address` names another bus than the system's.
        """
        self._runtime = runtime
        self._bus_address = bus_address
        self._watch_seconds = watch_seconds
        self._bus_problem = ""
        """Why the last call did not reach systemd; empty if it did."""
        self._bus: MessageBus | None = None
        self._connecting = asyncio.Lock()
        self._waiting: dict[str, asyncio.Future[str]] = {}
        self._removed: dict[str, str] = {}
        self._seen_running_us: dict[str, int] = {}
        """When a start or a monitor last found each unit running, until the cluster stops it."""
        self._is_reload_due = False
        """systemd refused to reload, as it does when /run is nearly full."""

    async def run(self, name: str, task: str, *, timeout_ms: int) -> UnitAnswer:
        """Carry out start, stop, monitor, status or reload; never raises for what systemd does."""
        if not self._runtime.is_dir():
            return UnitAnswer(
                outcome=OperationOutcome.NOT_INSTALLED,
                rc=NOT_INSTALLED,
                reason="systemd is not running on this node",
            )
        unit = unit_name(name)
        if find_name_problem(unit):
            return _impossible(unit, task)
        until = asyncio.get_running_loop().time() + timeout_ms / 1000
        try:
            async with asyncio.timeout_at(until):
                answer = await self._run(unit, task, until)
        except TimeoutError:
            return await self._timed_out(unit, task, timeout_ms)
        except (SystemdError, OSError) as error:
            return UnitAnswer(outcome=OperationOutcome.ERROR, rc=GENERIC, reason=str(error))
        if answer.rc == OK and task in ("start", *_MONITORS):
            self._seen_running_us[unit] = time.time_ns() // 1000
        return answer

    async def settle(self, name: str, *, wait_seconds: float) -> str:
        """Wait until no job of the unit is left, else cancel it; return a line for the log."""
        unit = unit_name(name)
        try:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(wait_seconds):
                    path = await self._unit_path(unit)
                    while await self._job_of(path):  # noqa: ASYNC110  # systemd's state, not ours
                        await asyncio.sleep(TRANSITION_POLL_SECONDS)
                    return f"the previous daemon's job for {unit} has finished"
            await self._cancel_within(unit, wait_seconds)
        except (SystemdError, TimeoutError) as error:
            return f"cannot check the previous daemon's job for {unit}: {self._why(error)}"
        return f"the previous daemon's job for {unit} was cancelled"

    def close(self) -> None:
        """Close the connection."""
        if self._bus is not None:
            self._bus.disconnect()
            self._bus = None

    # Tasks

    async def _run(self, unit: str, task: str, until: float) -> UnitAnswer:
        if task in _MONITORS:
            return await self._monitor(unit)
        if task == "stop":
            interference = await self._find_interference(unit)
            self._seen_running_us.pop(unit, None)
            answer = await self._stop(unit)
            return replace(answer, reason=answer.reason or interference)
        if await self._property(await self._unit_path(unit), "LoadState") in _ABSENT_STATES:
            return _absent(unit)
        if task == "start":
            is_usual = until - asyncio.get_running_loop().time() <= USUAL_START_SECONDS
            await self._write_override(unit, is_ordered=is_usual)
            return await self._start(unit, until)
        if task in ("reload", "reload-agent"):
            return await self._reload(unit)
        return UnitAnswer(
            outcome=OperationOutcome.NOT_SUPPORTED,
            rc=3,
            reason=f"systemd units do not support '{task}'",
        )

    async def _start(self, unit: str, until: float) -> UnitAnswer:
        """Start a unit; it is a success only if the unit then runs.

        A job is also `done` if a condition is not met, and for a simple service before its program
        is even looked for. So a service is watched for a moment, within the timeout.
        """
        answer = await self._job(unit, "StartUnit")
        if answer.rc != OK:
            return answer
        path, clock = await self._unit_path(unit), asyncio.get_running_loop().time
        state = await self._settled_state(path)
        seconds = min(self._watch_seconds, (until - clock()) / 2)
        watched_until = clock() + (seconds if unit.endswith(".service") else 0)
        await self._write_override(unit, is_ordered=True)
        while state in _RUNNING_STATES and (left := watched_until - clock()) > 0:
            await asyncio.sleep(min(left, TRANSITION_POLL_SECONDS))
            state = await self._property(path, "ActiveState")
        if state in _RUNNING_STATES:
            return answer
        reason = f"unit {unit} is {state} right after its start (systemctl status {unit})"
        return UnitAnswer(outcome=OperationOutcome.DONE, rc=GENERIC, reason=reason)

    async def _reload(self, unit: str) -> UnitAnswer:
        """Reload a unit; if the job's result was lost, the unit's state decides."""
        answer = await self._job(unit, "ReloadUnit")
        return await self._monitor(unit) if answer.is_unconfirmed else answer

    async def _stop(self, unit: str) -> UnitAnswer:
        """Stop a unit; it is a success only if systemd then reports that the unit is stopped."""
        # First the drop-in: with its `Before=` the unit's stop would wait for the end of the
        # daemon's own stop, which waits for the unit's.
        await self._remove_override(unit)
        # If systemd still has the drop-in loaded, the job must not wait for that order.
        mode = "ignore-dependencies" if self._is_reload_due else "replace"
        try:
            answer = await self._job(unit, "StopUnit", mode)
        except SystemdError as error:
            # systemd takes no job for a unit that is neither loaded nor active.
            if error.error_name != _NO_SUCH_UNIT:
                raise
            answer = UnitAnswer(outcome=OperationOutcome.DONE, rc=OK)
        if answer.rc != OK:
            return answer
        state = await self._settled_state(await self._unit_path(unit))
        while state == "failed" and await self._is_abandoned(unit):  # noqa: ASYNC110  # not ours
            await asyncio.sleep(TRANSITION_POLL_SECONDS)
        if state in _STOPPED_STATES:
            return answer
        reason = f"unit {unit} is still {state} after its stop (systemctl status {unit})"
        return UnitAnswer(outcome=OperationOutcome.DONE, rc=GENERIC, reason=reason)

    async def _is_abandoned(self, unit: str) -> bool:
        """Say whether systemd has given up on a failed service that it may not kill, and it runs.

        Databases set `SendSIGKILL=no`. With another `KillMode=` than the default, processes may be
        meant to stay, unless the stop has timed out. Source: systemd.kill(5).
        """
        if not unit.endswith(".service"):
            return False
        path = await self._unit_path(unit)
        (values,) = await self._call("GetAll", "s", [_SERVICE], path=path, interface=_PROPERTIES)
        must_end = (
            values["KillMode"].value == "control-group" or values["Result"].value == "timeout"
        )
        if values["SendSIGKILL"].value or not must_end:
            return False
        (processes,) = await self._call("GetUnitProcesses", "s", [unit])
        return bool(processes)

    async def _monitor(self, unit: str) -> UnitAnswer:
        """Say what the unit is; one that is on its way is waited for."""
        path = await self._unit_path(unit)
        state = await self._settled_state(path)
        if state in _RUNNING_STATES:
            return UnitAnswer(outcome=OperationOutcome.DONE, rc=OK)
        if await self._property(path, "LoadState") == "not-found":
            return _absent(unit)
        reason = f"unit {unit} is {state}" if state == "failed" else ""
        reason = reason or await self._find_interference(unit)
        return UnitAnswer(outcome=OperationOutcome.DONE, rc=NOT_RUNNING, reason=reason)

    async def _find_interference(self, unit: str) -> str:
        """Say if somebody else has stopped or restarted a service since it was last seen running.

        A crash leaves it failed. Of an inactive unit systemd usually forgets everything, so a stop
        that is over looks like an exit without an error.
        """
        if (seen_us := self._seen_running_us.get(unit)) is None or not unit.endswith(".service"):
            return ""
        with contextlib.suppress(SystemdError):
            path = await self._unit_path(unit)
            state = await self._property(path, "ActiveState")
            if state == "inactive":
                return f"{unit} was stopped {STOPPED_OUTSIDE}, or has exited without an error"
            if state == "deactivating" and await self._job_of(path):
                return f"{unit} was stopped {STOPPED_OUTSIDE}"
            if state in _RUNNING_STATES or state == "activating":  # The drop-in has Restart=no.
                left_us = int(await self._property(path, "ActiveExitTimestamp"))
                if left_us > seen_us:
                    return f"{unit} was restarted {STOPPED_OUTSIDE}"
        return ""

    async def _settled_state(self, path: str) -> str:
        """Return ActiveState once the unit runs, or is stopped with no job that could start it."""
        while True:
            has_job = await self._job_of(path)  # First: a job that ends now shows in the state.
            state = await self._property(path, "ActiveState")
            if state in _RUNNING_STATES or (state in _STOPPED_STATES and not has_job):
                return state
            await asyncio.sleep(TRANSITION_POLL_SECONDS)

    async def _job(self, unit: str, method: str, mode: str = "replace") -> UnitAnswer:
        """Queue a job and wait for its end; a newer job for the unit may replace it."""
        (job,) = await self._call(method, "ss", [unit, mode])
        result = self._removed.pop(job, None) or await self._wait_for_job(unit, job)
        if result in ("done", "skipped", None):
            return UnitAnswer(outcome=OperationOutcome.DONE, rc=OK, is_unconfirmed=result is None)
        return UnitAnswer(
            outcome=OperationOutcome.DONE,
            rc=GENERIC,
            reason=f"systemd's job for {unit} ended with '{result}' (journalctl -u {unit})",
        )

    async def _wait_for_job(self, unit: str, job: str) -> str | None:
        """Return the job's result; None if it ended while the bus was down, and nobody heard."""
        waiting: asyncio.Future[str] = asyncio.get_running_loop().create_future()
        self._waiting[job] = waiting
        try:
            while not waiting.done():
                await asyncio.wait([waiting], timeout=JOB_POLL_SECONDS)
                if not waiting.done():
                    current = await self._job_of(await self._unit_path(unit))
                    if str(current) != job.rpartition("/")[2]:
                        break
        finally:
            self._waiting.pop(job, None)
        return waiting.result() if waiting.done() else None

    async def _timed_out(self, unit: str, task: str, timeout_ms: int) -> UnitAnswer:
        """Cancel the unit's job; until that is certain, nobody knows what will come of it."""
        reason = f"{unit} was not ready within {timeout_ms / 1000:g}s"
        outcome = OperationOutcome.TIMED_OUT
        if task in _MONITORS:  # It has queued no job, and must not cancel somebody else's.
            if self._bus_problem:
                outcome = OperationOutcome.ERROR
                reason = f"the state of {unit} is unknown: {self._bus_problem}"
            return UnitAnswer(outcome=outcome, rc=GENERIC, reason=reason)
        try:
            await self._cancel_within(unit, timeout_ms / 1000)
        except (SystemdError, TimeoutError) as error:
            outcome = OperationOutcome.UNKNOWN
            reason = f"{reason}, and its job could not be cancelled: {self._why(error)}"
        return UnitAnswer(outcome=outcome, rc=GENERIC, reason=reason)

    def _why(self, error: Exception) -> str:
        return str(error) or self._bus_problem or "systemd is not responding"

    # Drop-ins

    async def _write_override(self, unit: str, *, is_ordered: bool) -> None:
        """Write the drop-in if there is room for it: a unit without it is better than none."""
        folder = self._runtime / f"{unit}.d"
        text = (
            "# Written by Paceline while the cluster runs this unit; removed when it stops.\n"
            f"[Unit]\nDescription=Cluster-controlled {unit}\n"
        )
        if is_ordered:
            text += "Before=paceline.service paceline-remote.service\n"
        if unit.endswith(".service"):
            text += "\n[Service]\nRestart=no\n"
        path = folder / OVERRIDE_NAME
        is_changed = False
        with contextlib.suppress(OSError):
            if not path.exists() or path.read_text(encoding="utf-8") != text:
                folder.mkdir(mode=0o755, parents=True, exist_ok=True)
                path.write_text(text, encoding="utf-8")
                is_changed = True
        if is_changed or self._is_reload_due:
            await self._reload_manager()

    async def _remove_override(self, unit: str) -> None:
        """Remove our drop-in, and Pacemaker's if it started the unit before an adoption."""
        folder = self._runtime / f"{unit}.d"
        paths = [folder / name for name in _OVERRIDE_NAMES if (folder / name).exists()]
        with contextlib.suppress(OSError):
            for path in paths:
                path.unlink()
            if paths:
                folder.rmdir()
        if paths or self._is_reload_due:
            await self._reload_manager()

    async def _reload_manager(self) -> None:
        try:
            await self._call("Reload", "", [])
        except SystemdError:
            self._is_reload_due = True
        else:
            self._is_reload_due = False

    # D-Bus

    async def _unit_path(self, unit: str) -> str:
        (path,) = await self._call("LoadUnit", "s", [unit])
        return str(path)

    async def _property(self, path: str, name: str) -> str:
        (value,) = await self._call("Get", "ss", [_UNIT, name], path=path, interface=_PROPERTIES)
        return str(value.value)

    async def _job_of(self, path: str) -> int:
        (value,) = await self._call("Get", "ss", [_UNIT, "Job"], path=path, interface=_PROPERTIES)
        return int(value.value[0])

    async def _cancel_within(self, unit: str, seconds: float) -> None:
        """Cancel the unit's job, if it has one. Raises SystemdError and TimeoutError."""
        async with asyncio.timeout(min(CALL_SECONDS_MAX, max(CANCEL_SECONDS_MIN, seconds))):
            if job := await self._job_of(await self._unit_path(unit)):
                await self._call("CancelJob", "u", [job])

    async def _call(
        self,
        member: str,
        signature: str,
        body: list[Any],  # what D-Bus carries has no better type
        *,
        path: str = _PATH,
        interface: str = _MANAGER,
    ) -> list[Any]:
        """Call systemd; return the answer's values. Raises SystemdError if it refuses.

        While the bus restarts or systemd executes itself again, the call is repeated until the
        caller's timeout. Every call that is made here may safely arrive twice.
        """
        while True:
            message = Message(
                destination=_NAME,
                path=path,
                interface=interface,
                member=member,
                signature=signature,
                body=body,
            )
            try:
                async with asyncio.timeout(CALL_SECONDS_MAX):
                    values = await _ask(await self._connected(), message)
            except SystemdError as error:
                if not error.is_passing:
                    self._bus_problem = ""
                    raise
                self._bus_problem = str(error)
            except (DBusError, AuthError, OSError, EOFError) as error:
                why = str(error) or type(error).__name__
                self._bus_problem = f"cannot reach systemd over D-Bus: {why}"
            else:
                self._bus_problem = ""
                return values
            await asyncio.sleep(RETRY_SECONDS)

    async def _connected(self) -> MessageBus:
        async with self._connecting:
            if self._bus is not None and self._bus.connected:
                return self._bus
            bus = await MessageBus(self._bus_address or None, bus_type=BusType.SYSTEM).connect()
            bus.add_message_handler(self._on_message)
            try:
                await _subscribe(bus)
                self._bus = bus
            finally:
                if self._bus is not bus:
                    bus.disconnect()
            return bus

    def _on_message(self, message: Message) -> None:
        """Take JobRemoved; a job may be over before the answer that names it was read."""
        if message.message_type is not MessageType.SIGNAL or message.member != "JobRemoved":
            return
        _, job, _, result = message.body
        waiting = self._waiting.get(job)
        if waiting is not None and not waiting.done():
            waiting.set_result(result)
        else:
            self._removed[job] = result
            while len(self._removed) > JOBS_KEPT_MAX:
                del self._removed[next(iter(self._removed))]


async def _ask(bus: MessageBus, message: Message) -> list[Any]:
    """Make one call; return the answer's values. Raises SystemdError, and what the bus raises."""
    reply = await bus.call(message)
    if reply is None:
        raise SystemdError(f"systemd did not respond to {message.member}")
    if reply.message_type is MessageType.ERROR:
        text = reply.body[0] if reply.body else reply.error_name
        raise SystemdError(f"{message.member}: {text}", reply.error_name or "")
    return list(reply.body)


async def _subscribe(bus: MessageBus) -> None:
    """Ask the bus for JobRemoved, then systemd to send its signals at all."""
    rule = f"type='signal',sender='{_NAME}',interface='{_MANAGER}',member='JobRemoved'"
    match = Message(
        destination="org.freedesktop.DBus",
        path="/org/freedesktop/DBus",
        interface="org.freedesktop.DBus",
        member="AddMatch",
        signature="s",
        body=[rule],
    )
    await _ask(bus, match)
    try:
        await _ask(
            bus, Message(destination=_NAME, path=_PATH, interface=_MANAGER, member="Subscribe")
        )
    except SystemdError as error:
        # After a restart of the bus, systemd may remember a subscriber that had our new name.
        if error.error_name != f"{_NAME}.AlreadySubscribed":
            raise


def _impossible(unit: str, task: str) -> UnitAnswer:
    """Answer for a name that no unit can have: nothing runs, so a stop has nothing to do."""
    if task == "stop":
        return UnitAnswer(outcome=OperationOutcome.DONE, rc=OK)
    reason = find_name_problem(unit)
    return UnitAnswer(outcome=OperationOutcome.NOT_INSTALLED, rc=NOT_INSTALLED, reason=reason)


def _absent(unit: str) -> UnitAnswer:
    return UnitAnswer(
        outcome=OperationOutcome.NOT_INSTALLED,
        rc=NOT_INSTALLED,
        reason=f"unit {unit} is not installed on this node",
    )
