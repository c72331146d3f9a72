"""Run the hooks of services as the executor runs agents, but in none of its slots.

They have their own operation log. So neither a move nor a daemon's start waits for a hook, and the
next daemon still finds one that was left running.
"""

import asyncio
import os
from contextlib import suppress
from urllib.parse import quote, unquote

import msgspec

from paceline.adapters.executor.environment import OPERATION_VARIABLE, AgentFolders
from paceline.adapters.executor.operation_log import (
    OpenOperation,
    OperationLog,
    read_open_operations,
)
from paceline.adapters.executor.orphans import settle_processes
from paceline.adapters.host.user_commands import prepare_command, program_environment
from paceline.adapters.process.diagnosis import DiagnosisFolder
from paceline.adapters.process.spawn import Command, Ended, RunningProcess
from paceline.model.service.user_commands import UserCommand, failure_text
from paceline.ports.clock import Clock
from paceline.services.hooks import Hook

FINISHED_FOLDER, RUNNING_FOLDER = "hooks", "hook-operations"


class HookRunner:
    """Keeps each service's last hook in /run, from its success until the next one begins."""

    def __init__(self, folders: AgentFolders, clock: Clock, incarnation: int) -> None:
        """Read what earlier daemons of this boot left. Raises OSError."""
        self._clock, self._diagnosis = clock, DiagnosisFolder(folders.diagnosis)
        self._base = {**folders.variables, **program_environment(os.environ)}
        self._files, self._logs = map(folders.boot_files, (FINISHED_FOLDER, RUNNING_FOLDER))
        self._old_logs, self._orphans = read_open_operations(self._logs)
        self._log = OperationLog(self._logs, incarnation)
        self.finished: dict[str, Hook] = {}
        for name in self._files.names():
            with suppress(msgspec.DecodeError):  # Then the hook runs again.
                stored = self._files.read(name) or b""
                self.finished[unquote(name)] = msgspec.json.decode(stored, type=Hook)

    async def settle_orphans(self) -> tuple[str, ...]:
        """Wait for or end the hooks of an earlier daemon. Return lines for the log."""
        lines = await settle_processes(self._orphans, self._clock)
        for name in self._old_logs:
            with suppress(OSError):
                self._logs.remove(name)
        return lines

    async def run(self, service: str, hook: Hook) -> str:
        """Run a hook to its end. Return how it has failed, or ""."""
        self.forget(service)
        name, failure = quote(service, safe=""), ""
        if hook.command is not None:
            try:
                failure = await self._run(f"{name}_{hook.option}", hook.command)
            except (OSError, ValueError) as error:
                failure = str(error)
        if not failure:
            self.finished[service] = hook
            with suppress(OSError):  # Then the next daemon repeats it.
                self._files.write(name, msgspec.json.encode(hook))
        return failure

    def forget(self, service: str) -> None:
        """Remove the record of a service's last hook."""
        if self.finished.pop(service, None):
            with suppress(OSError):
                self._files.remove(quote(service, safe=""))

    def close(self) -> None:
        """Leave a hook that still runs to the next daemon."""
        self._log.close()

    async def _run(self, name: str, hook: UserCommand) -> str:
        base, loop = self._base | {OPERATION_VARIABLE: name}, asyncio.get_running_loop()
        argv, environment = await asyncio.to_thread(prepare_command, hook, base)
        command = Command(
            argv=argv,
            environment=environment,
            timeout_ms=hook.timeout_ms,
            name=name,
            job_label=name,
        )
        until_ms = self._clock.now_ms() + hook.timeout_ms
        with suppress(OSError):  # A full /run must not keep it from running.
            noted = OpenOperation(operation_id=name, argv=argv, task="hook", until_ms=until_ms)
            self._log.begun(noted)
        ending: asyncio.Future[Ended] = loop.create_future()
        process = RunningProcess(command, ending.set_result, loop=loop, diagnosis=self._diagnosis)
        self._log.spawned(name, process.pid, process.start_time)
        ended = await asyncio.shield(ending)
        self._log.ended(name)
        status, output = -ended.signal or ended.status, ended.output.decode(errors="replace")
        return failure_text(status, output, has_timed_out=ended.has_timed_out)
