"""The runner: one run of one agent, of whichever class, to one answer."""

import asyncio
import contextlib
import os
from collections.abc import Callable, Coroutine
from dataclasses import replace
from errno import ENOENT, ENOEXEC
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from paceline.adapters.executor.address_places import AddressPlaces, Sighting
from paceline.adapters.executor.environment import AgentFolders, ProgramLinks, base_environment
from paceline.adapters.executor.fence import (
    CONTROL_PREFIX,
    fence_command,
    find_fence_agent,
    find_plugin_call,
    missing_program,
)
from paceline.adapters.executor.fence_actions import METADATA_MS_MAX as FENCE_METADATA_MS_MAX
from paceline.adapters.executor.fence_actions import FenceActions, why_skipped, with_node_id
from paceline.adapters.executor.fence_plugins import PluginCallError
from paceline.adapters.executor.inspection import Inspector
from paceline.adapters.executor.lsb import lsb_command
from paceline.adapters.executor.mounts import probe_commands, wanted_uuid, why_not_mounted
from paceline.adapters.executor.ocf import agent_path, metadata_command, ocf_command
from paceline.adapters.executor.operation_log import (
    OpenOperation,
    OperationLog,
    read_open_operations,
)
from paceline.adapters.executor.orphans import settle_processes
from paceline.adapters.executor.reloading import Reloads
from paceline.adapters.executor.replica_keys import find_replica, with_own_key
from paceline.adapters.executor.results import (
    Answer,
    answer_of_fence_agent,
    answer_of_process,
    is_failure,
    not_installed,
    not_run,
    not_runnable_here,
    not_supported,
    with_last_error,
)
from paceline.adapters.executor.service import ServiceClasses, script_path
from paceline.adapters.executor.shortage import PATIENCE_MS, SHORT_PATIENCE_MS, Shortage
from paceline.adapters.executor.started import StartedBook
from paceline.adapters.executor.systemd import SystemdUnits
from paceline.adapters.executor.unit_journal import journal_commands
from paceline.adapters.executor.virtual_ip import (
    STOP_RUNS_MAX,
    as_failed_stop,
    as_local_failure,
    find_missing_interface,
    is_shared_by_instances,
    is_stop_in_doubt,
    is_virtual_ip,
    may_miss_address,
)
from paceline.adapters.node_paths import STARTED_FOLDER
from paceline.adapters.process import tool_calls
from paceline.adapters.process.diagnosis import DiagnosisFolder
from paceline.adapters.process.executables import find_fault
from paceline.adapters.process.spawn import (
    Command,
    Ended,
    RunningProcess,
    keep_descriptors_ours,
)
from paceline.adapters.storage.secret_values import (
    MissingSecretError,
    secrets_of_run,
    with_secret_values,
    without_secrets,
)
from paceline.adapters.thread_pool import start_threads
from paceline.cib.agents.metadata import AgentMetadata
from paceline.cib.fencing.agents import read_fence_agent
from paceline.cib.parse.attributes import number_or
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.identifiers import NodeId, NodeName, ResourceId
from paceline.model.operation import FenceOperation, Operation
from paceline.model.plan import Agent, PlannedAction
from paceline.model.secrecy.masking import Secrets
from paceline.model.status import OperationOutcome
from paceline.model.text.plain_text import without_colours
from paceline.model.values.agent_name import is_fence_plugin
from paceline.model.values.durations import parse_duration_ms
from paceline.ports.clock import Clock
from paceline.replica.activations import RELEASE_TASK
from paceline.replica.identity import Started

MONITOR_TRIES = 2
"""How often a fence device is asked whether it is well, where it does not say."""
OPERATIONS_FOLDER = "operations"
TOOL_ERRORS_FOLDER = "tool-errors"
SERVICES_FOLDER = "service-classes"
ADDRESSES_FOLDER = "address-places"
ORPHANED_JOB_SECONDS_MAX = 10.0
_MONITOR_TASKS = frozenset({"monitor", "status"})
_INSPECTED_TASKS = frozenset({"start", "stop"})
_ACTIVATING_TASKS = frozenset({"start", "promote", "migrate_from"})
"""Only these are refused if they cannot be logged: unseen, they could leave a second copy."""
AnswerHandler = Callable[[Answer], None]


class AgentRunner:
    """Runs agents; every run is noted in /run before it begins and after its end.

    Each `on_answer` is called exactly once, later, from the loop.
    """

    def __init__(
        self,
        *,
        folders: AgentFolders,
        clock: Clock,
        incarnation: int,
        node_id: NodeId,
        loop: asyncio.AbstractEventLoop,
    ) -> None:
        """Read what earlier daemons of this boot left. Raises OSError."""
        keep_descriptors_ours()
        self._folders = folders
        self._clock = clock
        self._node_id = node_id
        self._loop = loop
        self._base = base_environment(folders, os.environ)
        self._programs = ProgramLinks(folders)
        self._diagnosis = DiagnosisFolder(folders.diagnosis)
        self._inspector = Inspector(loop)
        self._locator = start_threads("addresses")  # A stop must not wait for other work.
        self._places = AddressPlaces(folders.boot_files(ADDRESSES_FOLDER))
        self._systemd = SystemdUnits(folders.systemd)
        self._services = ServiceClasses(
            folders.boot_files(SERVICES_FOLDER), folders.lsb, folders.systemd
        )
        self._devices: set[ResourceId] = set()
        self._tasks: set[asyncio.Task[None]] = set()
        self._running = 0
        self._idle = asyncio.Event()
        self._idle.set()
        self._logs = folders.boot_files(OPERATIONS_FOLDER)
        self._old_logs, self._old_operations = read_open_operations(self._logs)
        self._log = OperationLog(self._logs, incarnation)
        self._started = StartedBook(folders.boot_files(STARTED_FOLDER))
        self.shortage = Shortage(loop)
        self._reloads = Reloads(self._ask_metadata)
        self._fence_actions = FenceActions(self._ask_fence_metadata)

    async def settle_orphans(self) -> tuple[str, ...]:
        """End or wait for everything that an earlier daemon of this boot began; once."""
        with_process = tuple(one for one in self._old_operations if not one.unit)
        with_unit = tuple(one for one in self._old_operations if one.unit)
        jobs = asyncio.gather(
            *(
                self._systemd.settle(one.unit, wait_seconds=ORPHANED_JOB_SECONDS_MAX)
                for one in with_unit
            )
        )
        processes = await settle_processes(with_process, self._clock)
        units = await jobs
        for name in self._old_logs:
            with contextlib.suppress(OSError):  # The next daemon finds its processes gone.
                self._logs.remove(name)
        self._old_logs, self._old_operations = (), ()
        return (*processes, *units)

    def run(
        self, operation: Operation, on_answer: AnswerHandler, patience_ms: int = PATIENCE_MS
    ) -> None:
        """Run the agent of an operation once; a resource is stopped as it was started."""
        operation = self._started.as_started(operation)
        agent = operation.action.agent
        if agent is None:
            self._later(on_answer, not_run("the operation names no agent"))
            return
        if agent.agent_class == "stonith":
            self._run_device(operation, agent.agent_type, on_answer)
            return
        try:
            is_first = self._started.begins(operation.action)
        except OSError as error:
            retry = partial(self.run, operation, on_answer)
            if not self.shortage.postpone(error, patience_ms, retry):
                self._later(on_answer, self._no_room(error))
            return

        path = agent_path(self._folders.ocf_root, agent.provider, agent.agent_type)
        if agent.agent_class == "ocf":
            self._reloads.look(agent, path)

        def answered(answer: Answer) -> None:
            with contextlib.suppress(OSError):  # then it is stopped as it was noted before
                self._started.ended(operation.action, answer.outcome, answer.rc, is_first=is_first)
            self._reloads.record(operation.action, path, answer, on_answer)

        if operation.action.task == RELEASE_TASK:
            self._later(answered, Answer(outcome=OperationOutcome.DONE, rc=0))
        else:
            self._run_agent(operation, agent, answered, patience_ms)

    def started(self) -> tuple[Started, ...]:
        """Return what this boot has started and not stopped since."""
        return self._started.started()

    def is_quiet(self) -> bool:
        """Say whether no agent and no systemd job is running, or waiting for another attempt."""
        return not (self._running or self._tasks or self.shortage.reason)

    def _ask_metadata(self, path: Path, on_text: Callable[[bytes], None]) -> None:
        command = metadata_command(path, self._folders.ocf_root, self._base)
        self._start(
            f"{path} meta-data",
            "meta-data",
            command,
            lambda how: on_text(how.output),
            lambda _answer: on_text(b""),
        )

    def _no_room(self, error: OSError) -> Answer:
        return not_run(f"cannot record the operation in {self._folders.runtime}: {error}")

    def _log_begun(self, operation: OpenOperation) -> None:
        """Log an operation. Raises OSError if that fails and the operation must not run then."""
        try:
            self._log.begun(operation)
        except OSError:
            if operation.task in _ACTIVATING_TASKS:
                self._log.ended(operation.operation_id)
                raise

    def _run_agent(
        self, operation: Operation, agent: Agent, on_answer: AnswerHandler, patience_ms: int
    ) -> None:
        action = operation.action
        try:
            parameters = with_secret_values(
                self._folders.secrets, action.resource, action.parameters
            )
        except MissingSecretError as problem:
            retry = partial(self._run_agent, operation, agent, on_answer)
            if self.shortage.postpone(problem.__cause__, patience_ms, retry):
                return
            if action.task != "stop":
                self._later(on_answer, not_runnable_here(str(problem)))
                return
            parameters = without_secrets(action.parameters)  # A stop has to be tried.
        names = (action.resource, operation.node, agent.agent_type)
        secrets = secrets_of_run(action.parameters, parameters, names)
        action = msgspec.structs.replace(action, parameters=parameters)
        operation = msgspec.structs.replace(operation, action=action)
        agent_class = agent.agent_class
        if agent_class == "service":
            agent_class = self._services.class_of(agent.agent_type)
            try:
                on_answer = self._following(agent.agent_type, agent_class, action.task, on_answer)
            except OSError as error:
                self._later(on_answer, self._no_room(error))
                return
        match agent_class:
            case "ocf" if replica := find_replica(operation):
                self._spawn_task(self._run_container(operation, agent, replica, secrets, on_answer))
            case "ocf" if is_virtual_ip(action):
                self._run_address(operation, agent, secrets, on_answer)
            case "ocf" if wanted_uuid(action):
                self._spawn_task(self._run_mount(operation, agent, secrets, on_answer))
            case "ocf":
                self._run_ocf(operation, agent, secrets, on_answer)
            case "lsb":
                self._run_lsb(operation, agent, on_answer)
            case "systemd":
                self._spawn_task(self._run_unit(operation, agent.agent_type, on_answer))
            case _:
                self._later(on_answer, not_run(f"unknown agent class '{agent_class}'"))

    def _following(
        self, service: str, agent_class: str, task: str, on_answer: AnswerHandler
    ) -> AnswerHandler:
        """Return a handler that keeps a service with its class while it runs. Raises OSError."""
        if task == "start":
            self._services.remember(service, agent_class)

        def answered(answer: Answer) -> None:
            rc = answer.rc if answer.outcome is OperationOutcome.DONE else None
            with contextlib.suppress(OSError):  # then what was noted before stays
                if task in _MONITOR_TASKS and rc == 0:
                    self._services.remember(service, agent_class)
                elif (task == "stop" and rc == 0) or (task in _MONITOR_TASKS and rc == NOT_RUNNING):
                    self._services.forget(service, agent_class)
            on_answer(answer)

        return answered

    def fence(self, operation: FenceOperation, on_answer: AnswerHandler) -> None:
        """Run a fence agent against its target; `NOT_SUPPORTED` if its metadata rules that out."""

        def run(agent: AgentMetadata, text: bytes) -> None:
            if operation.task == "metadata":
                output = text.decode(errors="replace")
                self._later(on_answer, Answer(outcome=OperationOutcome.DONE, rc=0, output=output))
                return
            if why := why_skipped(operation, agent):
                self._later(on_answer, not_supported(why))
                return
            self._run_fence_agent(
                operation.agent_type,
                device=operation.device,
                operation_id=operation.operation_id,
                task=operation.task,
                target=operation.target,
                parameters=with_node_id(operation, agent),
                timeout_ms=operation.timeout_ms,
                on_answer=on_answer,
            )

        path = self._find_agent_to_ask(operation.agent_type)
        if path is None:
            run(read_fence_agent(operation.agent_type, b""), b"")
        else:
            self._fence_actions.when_known(path, operation, run)

    def _find_agent_to_ask(self, agent_type: str) -> Path | None:
        """Return the agent whose metadata names its actions. That of a plug-in names none."""
        if is_fence_plugin(agent_type):
            return None
        return find_fence_agent(self._folders.fence, agent_type)

    def _ask_fence_metadata(self, path: Path, on_text: Callable[[bytes | None], None]) -> None:
        command = fence_command(
            path,
            operation_id=f"{path} metadata",
            task="metadata",
            target=NodeName(""),
            parameters=(),
            timeout_ms=FENCE_METADATA_MS_MAX,
            base=self._base,
        )
        self._start(
            f"{path} metadata",
            "metadata",
            command,
            lambda how: on_text(None if how.has_timed_out or how.signal else how.output),
            lambda _answer: on_text(None),
        )

    async def close(self, *, wait_ms_max: int) -> None:
        """Wait for what runs, at most this long; agents are not ended."""
        self.shortage.cancel()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(wait_ms_max / 1000):
                await asyncio.gather(*self._tasks)
                await self._idle.wait()
        self._locator.shutdown(wait=False)
        self._systemd.close()
        self._log.close()

    # The classes

    def _run_ocf(
        self, operation: Operation, agent: Agent, secrets: Secrets, on_answer: AnswerHandler
    ) -> None:
        command = ocf_command(operation, self._folders.ocf_root, self._base, node_id=self._node_id)
        if not _is_program(path := command.argv[0]):
            name = f"agent ocf:{agent.provider}:{agent.agent_type}"
            self._later(on_answer, self._find_fault(path) or not_installed(name))
            return
        missing = find_missing_interface(operation.action)

        def answered(answer: Answer) -> None:
            on_answer(as_local_failure(answer, operation.action, missing))

        self._run_command(operation, command, secrets, answered, is_lsb=False)

    def _run_address(
        self, operation: Operation, agent: Agent, secrets: Secrets, on_answer: AnswerHandler
    ) -> None:
        """Run the agent of a virtual IP, and keep the note of the address's place up to date."""
        action, places = operation.action, self._places
        is_probe = action.task == "monitor" and not action.interval_ms

        async def update(change: Callable[[PlannedAction], None]) -> None:
            await self._loop.run_in_executor(self._locator, change, action)

        def answered(answer: Answer) -> None:
            rc = answer.rc if answer.outcome is OperationOutcome.DONE else None
            is_gone = rc == 0 if action.task == "stop" else is_probe and rc == NOT_RUNNING
            is_new = action.task == "start" or not places.is_noted(action)
            if is_gone or (rc == 0 and is_new):
                self._spawn_task(update(places.forget if is_gone else places.note))
            on_answer(answer)

        if action.task == "stop":
            self._spawn_task(self._stop_address(operation, agent, secrets, answered))
        elif is_probe and (may_miss_address(action) or places.is_noted(action)):
            self._spawn_task(self._probe_address(operation, agent, secrets, answered))
        else:
            self._run_ocf(operation, agent, secrets, answered)

    async def _look_for_address(self, operation: Operation) -> Sighting:
        look = partial(self._places.look, operation.action, self._started.started())
        return await self._loop.run_in_executor(self._locator, look)

    async def _probe_address(
        self, operation: Operation, agent: Agent, secrets: Secrets, on_answer: AnswerHandler
    ) -> None:
        seen = await self._look_for_address(operation)
        self._run_ocf(_with_parameters(operation, seen.parameters), agent, secrets, on_answer)

    async def _stop_address(
        self, operation: Operation, agent: Agent, secrets: Secrets, on_answer: AnswerHandler
    ) -> None:
        """Repeat a stop that the kernel contradicts. One that leaves the address has failed."""
        action, seen = operation.action, await self._look_for_address(operation)
        for _ in range(STOP_RUNS_MAX):
            ended: asyncio.Future[Answer] = self._loop.create_future()
            located = _with_parameters(operation, seen.parameters)
            self._run_ocf(located, agent, secrets, ended.set_result)
            answer = await asyncio.shield(ended)
            if answer.outcome is not OperationOutcome.DONE or is_shared_by_instances(action):
                break
            seen = await self._look_for_address(operation)
            if answer.rc == 0 and seen.own:
                answer = as_failed_stop(answer, action, seen.own)
            elif not is_stop_in_doubt(answer, action):
                break
        on_answer(answer)

    async def _run_mount(
        self, operation: Operation, agent: Agent, secrets: Secrets, on_answer: AnswerHandler
    ) -> None:
        output = b""
        for command in probe_commands(operation.action, self._base):
            output = await self._output_of(f"{operation.operation_id} {command.name}", command)
        if why := why_not_mounted(operation.action, output):
            on_answer(not_run(why))
        else:
            self._run_ocf(operation, agent, secrets, on_answer)

    async def _run_container(
        self,
        operation: Operation,
        agent: Agent,
        replica: str,
        secrets: Secrets,
        on_answer: AnswerHandler,
    ) -> None:
        try:
            operation = await asyncio.to_thread(with_own_key, operation, replica, self._folders)
        except (OSError, ValueError) as problem:
            why = f"cannot derive the key for {replica} from {self._folders.remote_key}: {problem}"
            on_answer(not_runnable_here(why))
        else:
            self._run_ocf(operation, agent, secrets, on_answer)

    def _run_lsb(self, operation: Operation, agent: Agent, on_answer: AnswerHandler) -> None:
        if not _is_program(path := script_path(self._folders.lsb, agent.agent_type)):
            name = f"init script {agent.agent_type}"
            self._later(on_answer, self._find_fault(str(path)) or not_installed(name))
            return
        command = lsb_command(operation, self._folders.lsb, self._base)
        self._run_command(operation, command, command.secrets, on_answer, is_lsb=True)

    def _run_command(
        self,
        operation: Operation,
        command: Command,
        secrets: Secrets,
        on_answer: AnswerHandler,
        *,
        is_lsb: bool,
    ) -> None:
        task, timeout_ms = operation.action.task, operation.action.timeout_ms
        name = operation.operation_id.replace("/", "_")
        path = f"{self._folders.runtime}/{TOOL_ERRORS_FOLDER}/{name}"
        environment = {**command.environment, tool_calls.VARIABLE: path}
        command = replace(command, environment=environment, secrets=secrets, tool_errors=path)

        def ended(how: Ended) -> None:
            answer = answer_of_process(how, task=task, timeout_ms=timeout_ms, is_lsb=is_lsb)
            is_bundles_start = task == "start" and "bundle" in dict(operation.action.meta)
            answer = with_last_error(answer) if is_bundles_start else answer
            if task in _INSPECTED_TASKS and is_failure(answer, operation.action):
                self._spawn_task(self._inspect(operation, answer, command.secrets, on_answer))
            else:
                on_answer(answer)

        self._start(operation.operation_id, task, command, ended, on_answer, PATIENCE_MS)

    async def _inspect(
        self, operation: Operation, answer: Answer, secrets: Secrets, on_answer: AnswerHandler
    ) -> None:
        action = operation.action
        found = await self._inspector.inspect(action.task, dict(action.parameters), answer.output)
        if found:
            output = f"{answer.output.rstrip()}\n{without_colours(secrets.mask(found))}".lstrip()
            answer = msgspec.structs.replace(answer, output=output)
        on_answer(answer)

    async def _read_journal(self, operation: Operation, unit: str, began_ms: int) -> str:
        """Return what a unit logged during a run, or since the monitor before it."""
        action, output = operation.action, b""
        since_ms = began_ms - 2 * action.interval_ms
        is_fresh = action.task not in _MONITOR_TASKS
        for command in journal_commands(unit, self._base, since_ms=since_ms, is_fresh=is_fresh):
            output = await self._output_of(f"{operation.operation_id} journal", command)
        return without_colours(Secrets().mask_all(output).decode(errors="replace"))

    def _output_of(self, operation_id: str, command: Command) -> asyncio.Future[bytes]:
        """Run a program; the result is empty if it fails."""
        result: asyncio.Future[bytes] = self._loop.create_future()
        self._start(
            operation_id,
            command.name,
            command,
            lambda how: result.set_result(b"" if how.status else how.output),
            lambda _answer: result.set_result(b""),
        )
        return asyncio.shield(result)

    async def _run_unit(self, operation: Operation, unit: str, on_answer: AnswerHandler) -> None:
        action, began = operation.action, self._loop.time()
        noted = OpenOperation(
            operation_id=operation.operation_id,
            unit=unit,
            task=action.task,
            until_ms=self._clock.now_ms() + action.timeout_ms,
        )
        try:
            self._log_begun(noted)
        except OSError as error:
            on_answer(self._no_room(error))
            return
        began_ms = self._clock.wall_ms()
        ended = await self._systemd.run(unit, action.task, timeout_ms=action.timeout_ms)
        if ended.outcome is not OperationOutcome.UNKNOWN:
            self._log.ended(operation.operation_id)
        answer = Answer(
            outcome=ended.outcome,
            rc=ended.rc,
            exit_reason=ended.reason,
            exec_ms=round((self._loop.time() - began) * 1000),
        )
        if answer.outcome is OperationOutcome.NOT_INSTALLED or not is_failure(answer, action):
            on_answer(answer)
            return
        output = await self._read_journal(operation, unit, began_ms)
        answer = msgspec.structs.replace(answer, output=output)
        await self._inspect(operation, answer, Secrets(), on_answer)

    def _run_device(self, operation: Operation, agent_type: str, on_answer: AnswerHandler) -> None:
        """Run a fence device as a resource: it is active where it is registered.

        A start asks the device first; a probe only looks; a recurring monitor asks again. A device
        that does not answer well is asked again within the time limit: its network may be busy.
        """
        action = operation.action
        resource = action.resource
        done = Answer(outcome=OperationOutcome.DONE, rc=0)
        path = self._find_agent_to_ask(agent_type)
        if path is not None:
            self._fence_actions.look(path)
        if action.task == "stop":
            self._devices.discard(resource)
            self._later(on_answer, done)
            return
        if action.task in _MONITOR_TASKS and resource not in self._devices:
            self._later(on_answer, Answer(outcome=OperationOutcome.DONE, rc=NOT_RUNNING))
            return
        if action.task in _MONITOR_TASKS and not action.interval_ms:
            self._later(on_answer, done)
            return

        def ask(tries: int, timeout_ms: int) -> None:
            def asked_once(answer: Answer) -> None:
                rest_ms = timeout_ms - answer.exec_ms
                is_refused = answer.outcome is OperationOutcome.DONE and answer.rc != 0
                if is_refused and tries > 1 and rest_ms > 0:
                    ask(tries - 1, rest_ms)
                else:
                    asked(answer)

            self._run_fence_agent(
                agent_type,
                device=resource,
                operation_id=operation.operation_id,
                task="monitor",
                target=NodeName(""),
                parameters=action.parameters,
                timeout_ms=timeout_ms,
                on_answer=asked_once,
            )

        def asked(answer: Answer) -> None:
            if action.task == "start" and answer.outcome is OperationOutcome.DONE and not answer.rc:
                self._devices.add(resource)
            on_answer(answer)

        retries = dict(action.parameters).get(f"{CONTROL_PREFIX}monitor_retries")
        ask(number_or(retries, MONITOR_TRIES), action.timeout_ms)

    def _run_fence_agent(
        self,
        agent_type: str,
        *,
        device: ResourceId,
        operation_id: str,
        task: str,
        target: NodeName,
        parameters: tuple[tuple[str, str], ...],
        timeout_ms: int,
        on_answer: AnswerHandler,
    ) -> None:
        path = find_fence_agent(self._folders.fence, agent_type)
        if path is None:
            self._later(on_answer, not_installed(missing_program(agent_type)))
            return
        try:
            configured = parameters
            parameters = with_secret_values(self._folders.secrets, device, configured)
            own_limit = dict(parameters).get(f"{CONTROL_PREFIX}{task}_timeout", "")
            plugin = find_plugin_call(agent_type, task, parameters)
            command = fence_command(
                path,
                operation_id=operation_id,
                task=task,
                target=target,
                parameters=parameters,
                timeout_ms=_duration_ms(own_limit, timeout_ms),
                base=self._base,
                plugin=plugin,
            )
        except (MissingSecretError, PluginCallError) as problem:
            self._later(on_answer, not_run(str(problem)))
            return

        def ended(how: Ended) -> None:
            how = plugin.as_agent(how) if plugin else how
            on_answer(answer_of_fence_agent(how, timeout_ms=command.timeout_ms))

        secrets = secrets_of_run(configured, parameters, (device, target, agent_type))
        command = replace(command, secrets=secrets)
        patience_ms = SHORT_PATIENCE_MS if target else PATIENCE_MS
        self._start(operation_id, task, command, ended, on_answer, patience_ms)

    # Processes

    def _start(
        self,
        operation_id: str,
        task: str,
        command: Command,
        on_end: Callable[[Ended], None],
        on_failure: AnswerHandler,
        patience_ms: int = SHORT_PATIENCE_MS,
    ) -> None:
        """Start a process, noted in /run before and after; one of the two is called, once."""

        def ended(how: Ended) -> None:
            self._running -= 1
            if not self._running:
                self._idle.set()
            if how.is_gone:
                self._log.ended(operation_id)
            on_end(how)

        noted = OpenOperation(
            operation_id=operation_id,
            argv=command.argv,
            task=task,
            until_ms=self._clock.now_ms() + command.timeout_ms,
        )
        self._programs.update()
        try:
            self._log_begun(noted)
            process = RunningProcess(command, ended, loop=self._loop, diagnosis=self._diagnosis)
        except (OSError, ValueError) as error:
            self._log.ended(operation_id)
            retry = partial(self._start, operation_id, task, command, on_end, on_failure)
            if self.shortage.postpone(error, patience_ms, retry):
                return
            # Like a missing agent: as a plain error, a probe would lead to a stop and a fencing.
            is_unstartable = isinstance(error, OSError) and error.errno in (ENOENT, ENOEXEC)
            fault = self._find_fault(command.argv[0]) if is_unstartable else None
            plain = not_run(f"cannot run {command.argv[0]}: {error}")
            self._later(on_failure, fault or plain)
            return
        self._running += 1
        self._idle.clear()
        self._log.spawned(operation_id, process.pid, process.start_time)

    def _find_fault(self, path: str) -> Answer | None:
        """Return the answer for an agent that is there, but cannot be started."""
        fault = find_fault(path, self._base["PATH"]).removeprefix(path)
        return not_runnable_here(f"cannot run {path}: it{fault}") if fault else None

    def _later(self, on_answer: AnswerHandler, answer: Answer) -> None:
        self._loop.call_soon(on_answer, answer)

    def _spawn_task(self, work: Coroutine[Any, Any, None]) -> None:
        task = self._loop.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)


def _with_parameters(operation: Operation, more: dict[str, str]) -> Operation:
    parameters = tuple((dict(operation.action.parameters) | more).items())
    action = msgspec.structs.replace(operation.action, parameters=parameters)
    return msgspec.structs.replace(operation, action=action)


def _is_program(path: Path | str) -> bool:
    return os.access(path, os.X_OK) and not os.path.isdir(path)


def _duration_ms(text: str, otherwise_ms: int) -> int:
    """Return the duration that a device parameter says, where it says one."""
    try:
        return parse_duration_ms(text) if text else otherwise_ms
    except ValueError:
        return otherwise_ms
