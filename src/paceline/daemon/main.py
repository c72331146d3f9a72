"""`paceline-daemon`: put the parts together, run until the replica says that we leave.

    lock, log --> Corosync reached, orphans settled, journal read --> replica --> socket, READY
              --> Corosync away, a daemon of this boot died --> EngineLost --> (the same)
        SIGTERM --> Shutdown --> Leave --> everything closed --> exit status

Services run on whenever the daemon ends otherwise (DESIGN 6): nothing here ends an agent.
"""

import asyncio
import gc
import os
import signal
import sys
import traceback
from collections import deque
from collections.abc import Callable
from functools import partial
from pathlib import Path

from msgspec import structs

from paceline import __version__
from paceline.adapters.alerts.agents import AlertSender
from paceline.adapters.clock import DaemonLife, SystemClock, read_boot_id
from paceline.adapters.corosync.engine import CorosyncEngine
from paceline.adapters.corosync.ring_sampler import RingWatch
from paceline.adapters.executor.address_repair import AddressRepair
from paceline.adapters.executor.environment import AgentFolders
from paceline.adapters.executor.executor import AgentExecutor
from paceline.adapters.history.messages import Limits
from paceline.adapters.history.recorder import Recorder
from paceline.adapters.host.hook_runner import HookRunner
from paceline.adapters.host.node_files import LocalNodeFiles
from paceline.adapters.host.own_build import full_version
from paceline.adapters.host.platform import read_platform
from paceline.adapters.host.reset import reset_machine
from paceline.adapters.machine_id import read_machine_id
from paceline.adapters.node_paths import HISTORY_FOLDER, node_paths
from paceline.adapters.process.free_memory import return_free_pages
from paceline.adapters.process.loop_turns import LoopTurns
from paceline.adapters.process.requirements import find_unmet_requirement
from paceline.adapters.process.sched_priority import Urgency, go_first, is_engine_urgent
from paceline.adapters.programs.quorumtool import QuorumTool
from paceline.adapters.remote.dialer import Dialer
from paceline.adapters.remote.secrets import with_secrets
from paceline.adapters.scheduler.process import SchedulerProcess
from paceline.adapters.storage.boot_files import spare_folder
from paceline.adapters.storage.durable_files import make_folder
from paceline.adapters.storage.journal import FileJournal
from paceline.adapters.storage.offline_cib import StoppedCib
from paceline.adapters.storage.plan_input import save_plan_input
from paceline.adapters.storage.volatile_file import VolatileFile
from paceline.adapters.thread_pool import start_threads
from paceline.adapters.watchdog.feeder import WatchdogFeeder
from paceline.adapters.watchdog.inventory import choose_devices
from paceline.adapters.watchdog.last_reset import keep_reset, take_last_reset
from paceline.adapters.watchdog.reset_record import BY_DAEMON, ResetRecord
from paceline.daemon.abandoned_changes import AbandonedChanges
from paceline.daemon.address_watch import AddressWatch
from paceline.daemon.addresses import repair_policy
from paceline.daemon.announcement import make_announcement
from paceline.daemon.answers import Answerer, Checker, PlanTrial
from paceline.daemon.checking import (
    check_configuration,
    check_watchdog_timeout,
)
from paceline.daemon.database_mode import keep_default_mode
from paceline.daemon.device_checks import DeviceChecks
from paceline.daemon.driver import Driver
from paceline.daemon.engine_link import EngineLink
from paceline.daemon.hooks import Hooks
from paceline.daemon.late_edit import LateEdit
from paceline.daemon.lifetimes import LifetimeKeeper
from paceline.daemon.loop import StallMeter, make_loop
from paceline.daemon.network_survey import NetworkSurvey
from paceline.daemon.notes import NoteLog
from paceline.daemon.notify import ServiceNotifier
from paceline.daemon.remote.first_process import leave_reaper_behind
from paceline.daemon.remote_key import report_remote_key
from paceline.daemon.reports import Reporter
from paceline.daemon.self_check import SelfCheck
from paceline.daemon.server import SocketServer
from paceline.daemon.settings import LEVELS, Settings, read_settings
from paceline.daemon.start_state import apply_start_state
from paceline.daemon.stateless import StatelessAddresses
from paceline.daemon.tool_links import link_tools
from paceline.daemon.upgrade import Upgrade
from paceline.display.reasons.fencing import reset_text
from paceline.model.client_network import VirtualAddress
from paceline.model.corosync.platforms import BARE_METAL
from paceline.model.errors import InvariantError, UnreachableError
from paceline.model.health.reset import Reset
from paceline.model.host.watchdog_devices import NO_WAY_OUT
from paceline.model.identifiers import NodeId, NodeName, RequestId, ResourceId
from paceline.ports.node_calls import FileName
from paceline.replica.effects import KeepPlanInput, Leave, Note, RaiseAlert
from paceline.replica.events import EngineLost, Event, StartsHeld, WatchdogArmed
from paceline.replica.identity import Identity, Stored
from paceline.replica.replica import Replica
from paceline.replica.requests import Shutdown

EXIT_BUG = 70
"""Our own error (EX_SOFTWARE): the supervisor starts us again."""
EXIT_NOT_STARTED = 1
EARLY_EVENTS_MAX = 200_000
LOG_SECONDS_MAX, RECORD_SECONDS_MAX = 0.1, 0.2
"""How long a reset waits for its reason to be logged, and on disk. Services still run meanwhile."""
SHUTDOWN_MS_MAX = 30 * 60 * 1000
"""A clean leave waits for the agents' stops; systemd's own limit comes before this."""
THREADS = 4
"""For what holds the loop too long: a look at a submitted configuration, at files, at processes."""
RETURN_MEMORY_S = 60
"""The C library would keep what the largest change or status has needed."""
CLOSE_MS_MAX = 2_000
JOIN_MS_MAX = 10_000
"""After a planned restart, clients wait so long for a daemon that has joined the others."""


class Inlet:
    """Takes events before there is a replica, and hands them on afterwards."""

    def __init__(self) -> None:
        """Begin to collect."""
        self._early: deque[Event] = deque(maxlen=EARLY_EVENTS_MAX)
        self._driver: Driver | None = None

    def __call__(self, event: Event) -> None:
        """Take one event."""
        if self._driver is None:
            self._early.append(event)
        else:
            self._driver.feed(event)

    def open(self, driver: Driver) -> None:
        """Hand on what came early, in order; what comes now goes straight through."""
        self._driver = driver
        while self._early:
            driver.feed(self._early.popleft())


class Daemon:
    """One daemon, from its lock to its exit status."""

    def __init__(
        self,
        settings: Settings,
        *,
        life: DaemonLife,
        boot_id: str,
        clock: SystemClock,
        meter: StallMeter,
        loop: asyncio.AbstractEventLoop,
        notifier: ServiceNotifier,
        urgency: Urgency,
    ) -> None:
        """Prepare; nothing is opened yet."""
        self._settings = settings
        self._life = life
        self._boot_id = boot_id
        self._clock = clock
        self._meter = meter
        self._loop = loop
        self._turns = LoopTurns(loop)
        self._notifier = notifier
        self._urgency = urgency
        self._version = full_version()
        self._is_stop_wanted = asyncio.Event()
        self._failure: BaseException | None = None
        self._has_left = False
        self._driver: Driver | None = None
        self._feeder: WatchdogFeeder | None = None
        self._reset_ms = 0
        self._start_state = settings.start_state
        self._announcement = make_announcement()
        self._notes = NoteLog(
            settings,
            node=os.uname().nodename.partition(".")[0],
            clock=clock,
            is_journal="JOURNAL_STREAM" in os.environ,
        )
        self._volatile = VolatileFile(
            settings.runtime_dir, lambda why: self._notes.say("warning", "volatile-state-lost", why)
        )
        self._lifetimes = LifetimeKeeper(self._settings.runtime_dir, self._notes, loop)
        self._survey = NetworkSurvey(self._notes, loop)
        self._address_watch = AddressWatch(clock)

    async def run(self) -> int:
        """Run until we leave; return the exit status."""
        self._loop.set_exception_handler(self._on_exception)
        for number in (signal.SIGTERM, signal.SIGINT):
            self._loop.add_signal_handler(number, self._on_stop)
        self._loop.add_signal_handler(signal.SIGHUP, self._on_reload)
        self._notes.say(
            "notice",
            "daemon-started",
            f"paceline {self._version} is starting",
            pid=str(os.getpid()),
            priority=self._urgency,
        )
        self._warn_of_mistakes(self._settings)
        if ignored := ", ".join(self._settings.ignored):
            self._notes.say("warning", "variables-ignored", f"no effect on Paceline: {ignored}")
        find_obstacle = self._roll_back_syncs()
        has_crashed = self._life.find_node() is not None
        inlet = Inlet()
        link: EngineLink = EngineLink(
            inlet,
            self._notes,
            self._clock,
            on_ring=self._address_watch.ask_all,
            on_timers=lambda: self._tell_watchdog_times(link.engine, inlet),
        )
        engine = link.engine
        journal = FileJournal(
            inlet, self._settings.state_dir, on_problem=self._on_disk_problem, loop=self._loop
        )
        planner = SchedulerProcess(inlet, loop=self._loop)
        engine.start()
        executor: AgentExecutor | None = None
        recorder: Recorder | None = None
        hooks: Hooks | None = None
        try:
            stored = await self._loop.run_in_executor(None, journal.read)
            stored = structs.replace(
                stored,
                was_current=self._life.was_current,
                promised=self._life.promised,
                connection=self._life.connection,
                volatile=self._volatile.found,
            )
            self._note_stored(stored)
            found = await link.wait_for_node(self._life.find_node(), self._is_stop_wanted.is_set)
            if found is None:
                return 0
            identity = self._identify(*found)
            self._life.keep_node(identity.node_id, identity.node)
            if engine.is_away:
                link.hear(EngineLost())
            folders = _folders(self._settings, self._boot_id)
            executor = AgentExecutor(
                inlet,
                folders=folders,
                clock=self._clock,
                incarnation=identity.incarnation,
                node_id=identity.node_id,
                loop=self._loop,
                turns=self._turns,
            )
            for line in await executor.settle_orphans():
                self._notes.say("warning", "orphan-settled", line)
            stored = structs.replace(stored, started=executor.started())
            if has_crashed and stored.started:
                self._start_state = ""  # The node has not left: its services run on.
            reset = self._take_last_reset(identity.node)
            self._feeder = self._start_feeder(engine, inlet)
            replica = Replica(identity, stored)
            if find_obstacle:
                executor.find_start_obstacle = partial(find_obstacle, lambda: replica.configuration)
            recorder = self._make_recorder(replica, engine)
            driver = self._make_driver(replica, recorder, engine)
            edit = LateEdit(StoppedCib(node_paths(os.environ)), planner, self._notes)
            driver.attach(engine=engine, executor=executor, journal=journal, planner=edit)

            def figures() -> dict[str, str]:
                agents = executor.internals() if executor is not None else {}
                past = recorder.internals() if recorder is not None else {}
                return {
                    **engine.internals(),
                    **agents,
                    **past,
                    **planner.internals(),
                    **journal.internals(),
                }

            def check(running: bytes, submitted: bytes, *, is_forced: bool) -> str:
                return check_configuration(
                    running, submitted, is_forced=is_forced
                ) or check_watchdog_timeout(
                    running,
                    submitted,
                    ring_ms=engine.ring_ms(),
                    reset_ms=self._reset_ms,
                    now_ms=self._clock.wall_ms(),
                )

            devices = DeviceChecks(executor.check_device, self._clock.wall_ms)
            runner = HookRunner(folders, self._clock, identity.incarnation)
            hooks = Hooks(identity.node, runner, lambda: replica.configuration, self._notes.say)
            own = SelfCheck(
                identity.node,
                folders,
                self._settings.log_dir,
                os.environ,
                executor.shortage,
                planner.last_error,
                devices.faults,
                self._survey.unreached,
                hooks.faults,
                self._address_watch.obstacles,
            )
            reporter = Reporter(
                driver,
                identity,
                self._clock,
                own,
                replica.shared_reports,
                reset,
                recorder.hear_reports,
                partial(keep_reset, self._settings.runtime_dir, None),
            )
            upgrade = Upgrade(
                executor,
                self._settings.runtime_dir,
                self._notes,
                is_idle=lambda: not driver.is_busy and replica.is_idle(),
                is_stopping=lambda: self._is_stop_wanted.is_set() or driver.leaving.done(),
                leave=lambda status: driver.leaving.set_result(
                    Leave(exit_status=status, why="restarting; resources keep running")
                ),
                announcement=self._announcement,
            )
            driver.leaving.add_done_callback(lambda _: upgrade.close())
            return await self._serve(
                driver,
                identity,
                inlet,
                figures,
                edit,
                check=check,
                trial=planner.find_plan_error,
                reporter=reporter,
                devices=devices,
                addresses=executor.addresses,
                read_addresses=replica.active_addresses,
                link=link,
            )
        finally:
            self._notifier.tell("STOPPING=1")
            if executor is not None:
                executor.cancel_all_recurring()
                await executor.close(wait_ms_max=CLOSE_MS_MAX)
            engine.close()
            await journal.close()
            await planner.close()
            self._volatile.close()
            if recorder is not None:
                await recorder.close()
            if hooks is not None:  # Last, so that no other node waits for them.
                await hooks.close(waits=self._has_left)
            self._notes.close()

    def _roll_back_syncs(self) -> Callable[[Callable[[], bytes], ResourceId], str] | None:
        """No server may start with the files of a sync that a power cut has interrupted."""
        state = node_paths(os.environ).state
        if not any(state.glob("files/*/journal")):
            return None
        from paceline.daemon.interrupted_syncs import InterruptedSyncs  # rare

        syncs = InterruptedSyncs(state)
        for line in syncs.rollbacks.wait():
            self._notes.say("warning", "sync-interrupted", line)
        return syncs.find_start_obstacle

    def _link_remote_key(self) -> None:
        try:
            LocalNodeFiles(node_paths(os.environ)).link_remote_key()
        except (OSError, ValueError) as problem:
            self._notes.say("warning", "no-key-for-bundles", str(problem))

    def _note_stored(self, stored: Stored) -> None:
        level = "warning" if stored.was_damaged else "info"
        detail = stored.detail or f"{len(stored.records)} records since the checkpoint"
        self._notes.say(level, "journal-read", detail)

    def _on_disk_problem(self, problem: str) -> None:
        self._notes.say("warning", "cib-file", problem)

    def _identify(self, node_id: NodeId, node: NodeName) -> Identity:
        return Identity(
            node=node,
            node_id=node_id,
            boot_id=self._boot_id,
            incarnation=self._life.incarnation,
            version=f"paceline-{self._version}",
            has_watchdog=self._settings.watchdog is not None,
            machine_id=read_machine_id(),
            is_bare_metal=(self._settings.platform or read_platform()) == BARE_METAL,
        )

    def _tell_watchdog_times(self, engine: CorosyncEngine, inlet: Inlet) -> None:
        """Tell the replica what an armed watchdog has to outlast."""
        if self._reset_ms:
            token_ms, ring_ms = engine.token_ms(), engine.ring_ms()
            inlet(WatchdogArmed(reset_ms=self._reset_ms, token_ms=token_ms, ring_ms=ring_ms))

    def _make_recorder(self, replica: Replica, engine: CorosyncEngine) -> Recorder:
        def on_problem(problem: str) -> None:
            if problem:
                self._notes.say("warning", "history-not-kept", problem)
            else:
                self._notes.say("notice", "history-kept", "history is being recorded again")

        settings = self._settings
        return Recorder(
            settings.state_dir / HISTORY_FOLDER,
            Limits.of(days=settings.history_days, mib=settings.history_mib),
            make_feed=replica.make_history_feed,
            notice_ms=engine.notice_ms,
            clock=self._clock,
            on_problem=on_problem,
            loop=self._loop,
            read_answering=self._address_watch.answering,
        )

    def _make_driver(self, replica: Replica, recorder: Recorder, engine: CorosyncEngine) -> Driver:
        alerts = AlertSender(
            version=__version__,
            on_problem=self._on_alert_problem,
            variables=self._settings.variables,
        )

        def on_alert(alert: RaiseAlert) -> None:
            alerts.send(
                alert, replica.configuration, replica.version, wall_ms=self._clock.wall_ms()
            )

        def on_gone(node: NodeName) -> None:
            if engine.hurry():
                self._notes.say(
                    "info",
                    "ring-hurried",
                    f"{node} is powered off: asked Corosync to form a new membership without "
                    "waiting",
                )

        def on_plan_input(kept: KeepPlanInput) -> None:
            folder = self._settings.log_dir / "interlock"

            def saved(done: asyncio.Future[None]) -> None:
                if problem := done.exception():
                    self._notes.say("error", "plan-input-lost", f"cannot write {folder}: {problem}")
                else:
                    self._notes.say(
                        "notice", "plan-input-saved", f"the scheduler input was saved in {folder}"
                    )

            self._loop.run_in_executor(None, save_plan_input, folder, kept).add_done_callback(saved)

        return Driver(
            replica,
            loop=self._loop,
            clock=self._clock,
            meter=self._meter,
            turns=self._turns,
            on_note=self._notes.write,
            on_alert=on_alert,
            on_gone=on_gone,
            on_plan_input=on_plan_input,
            after_event=recorder.look,
            on_standing=lambda x: self._life.keep_standing(x.is_current, x.promised, x.connection),
            on_volatile=self._volatile.write,
            on_feed=self._feeder.feed if self._feeder is not None else lambda until_ms: None,
        )

    def _take_last_reset(self, node: NodeName) -> Reset | None:
        """Read it before the feeder starts, which removes the record."""
        booted_ms = self._clock.wall_ms() - self._clock.now_ms()
        state, runtime = self._settings.state_dir, self._settings.runtime_dir
        if reset := take_last_reset(state, runtime, self._boot_id, booted_ms=booted_ms):
            self._notes.say("warning", "node-was-reset", reset_text(node, reset))
        return reset

    def _start_feeder(self, engine: CorosyncEngine, inlet: Inlet) -> WatchdogFeeder | None:
        """Start the feeder of the machine's watchdog, where one is named. Raises OSError."""
        path = self._settings.watchdog
        if path is None:
            return None
        devices = choose_devices(path)
        for each in (each for each in devices if not each.can_be_disarmed):
            self._notes.say("warning", "watchdog-unstoppable", f"{each.path} {NO_WAY_OUT}")
        paths = (path, *(Path(each.path) for each in devices[1:]))
        names = " with ".join(map(str, paths))

        def on_armed(reset_ms: int) -> None:
            self._notes.say("notice", "watchdog-fed", f"watchdog {names} is armed")
            self._reset_ms = reset_ms
            inlet(
                WatchdogArmed(
                    reset_ms=reset_ms, token_ms=engine.token_ms(), ring_ms=engine.ring_ms()
                )
            )

        def on_problem(problem: str) -> None:
            self._notes.say("error", "watchdog-failed", problem)
            self._reset_ms = 0
            inlet(WatchdogArmed(reset_ms=0, token_ms=0))

        return WatchdogFeeder(
            paths,
            self._settings.watchdog_seconds,
            state_dir=self._settings.state_dir,
            on_armed=on_armed,
            on_problem=on_problem,
            loop=self._loop,
        )

    def _on_alert_problem(self, problem: str) -> None:
        self._loop.call_soon_threadsafe(
            self._notes.write, Note(level="warning", code="alert-failed", message=problem)
        )

    async def _serve(
        self,
        driver: Driver,
        identity: Identity,
        inlet: Inlet,
        figures: Callable[[], dict[str, str]],
        edit: LateEdit,
        *,
        check: Checker,
        trial: PlanTrial,
        reporter: Reporter,
        devices: DeviceChecks,
        addresses: AddressRepair,
        read_addresses: Callable[[], tuple[VirtualAddress, ...]],
        link: EngineLink,
    ) -> int:
        """Serve until the replica leaves; return its exit status."""
        self._driver = driver
        answerer = Answerer(
            driver,
            identity=identity,
            notes=self._notes,
            clock=self._clock,
            check_configuration=check,
            find_plan_error=trial,
            probe_network=self._survey.hear,
            figures=figures,
            is_engine_blocked=lambda: link.is_blocked or link.engine.is_hung,
            is_engine_hung=lambda: link.engine.is_hung,
            find_engine_outage=link.restarter.find_outage,
            reports=lambda: self._address_watch.refresh(reporter.reports(), identity.node),
        )
        server = SocketServer(self._settings.runtime_dir, answerer, self._notes.say)
        restart = self._announcement.file
        is_awaited = restart.is_current()
        if not is_awaited:
            await server.open()
        self._link_remote_key()
        read_key = partial(LocalNodeFiles(node_paths(os.environ)).read, FileName.REMOTE_AUTHKEY)
        dialer = Dialer(inlet, read_key, answerer.answer_remote)
        secrets = node_paths(os.environ).secrets
        driver.on_line = lambda effect: dialer.carry_out(with_secrets(secrets, effect))
        stateless = StatelessAddresses(
            inlet,
            self._clock,
            self._survey.networks,
            self._lifetimes.choose,
            self._address_watch.hear,
        )
        driver.on_address = stateless.carry_out
        driver.on_reconnect = link.restarter.reconnect_device
        driver.on_read_connection = link.read_device_connection
        if self._start_state == "standby":
            driver.feed(StartsHeld(is_held=True))
        inlet.open(driver)
        gc.collect()
        gc.freeze()
        self._loop.call_soon(self._meter.begin_anew)  # once this turn is over
        if is_awaited:  # Before its first view, a daemon knows less than the last one has stored.
            await driver.wait_until(lambda: _has_view(driver), timeout_ms=JOIN_MS_MAX)
            await server.open()
        restart.remove()
        self._notifier.tell(f"READY=1\nSTATUS=node {identity.node}")
        restarting = link.restarter.run(
            identity.node_id,
            lambda: driver.replica.configuration,
            link.engine.token_ms,
            self._is_stop_wanted.is_set,
        )
        keepers = [
            asyncio.ensure_future(restarting),
            asyncio.ensure_future(self._feed_watchdog()),
            asyncio.ensure_future(_keep_returning_memory()),
            asyncio.ensure_future(self._leave_when_asked(driver, identity)),
            asyncio.ensure_future(edit.bring_in(driver, answerer)),
            asyncio.ensure_future(report_remote_key(driver, identity, read_key)),
            asyncio.ensure_future(self._survey.run(driver, read_addresses)),
            asyncio.ensure_future(self._address_watch.run(driver, self._survey.networks)),
            asyncio.ensure_future(devices.run(driver, identity)),
            asyncio.ensure_future(AbandonedChanges(driver, answerer, self._notes.say).run()),
            asyncio.ensure_future(keep_default_mode(driver, answerer, self._notes)),
            asyncio.ensure_future(addresses.follow(repair_policy(driver, self._notes))),
            asyncio.ensure_future(reporter.run(lambda why: self._notes.say("error", "bug", why))),
        ]
        if self._start_state:
            setting = apply_start_state(self._start_state, identity, driver, answerer, self._notes)
            keepers.append(asyncio.ensure_future(setting))
        watch = RingWatch(
            self._clock,
            stateless.silence,
            runtime=self._settings.runtime_dir,
            state=self._settings.state_dir,
        )
        is_clean, why = False, ""
        try:
            leave: Leave = await driver.leaving
            is_clean, why = leave.is_clean, leave.why
            if leave.self_fencing:
                self._fence_self(leave)
        finally:
            for keeper in keepers:
                keeper.cancel()
            await server.close()
            await dialer.close()
            if self._feeder is not None:
                await self._feeder.close(is_clean=is_clean, why=why)
            watch.close()
        if self._failure is not None:
            raise self._failure
        if leave.is_clean:
            self._has_left = True
            self._life.forget_node()
        self._notes.say(
            "notice", "daemon-leaves", leave.why or "left", status=str(leave.exit_status)
        )
        return leave.exit_status

    def _fence_self(self, leave: Leave) -> None:
        """Reset or power off this machine; this returns only if that fails.

        It holds the loop, so that nothing is started or stopped meanwhile. Only the record is
        flushed: a shared file system may be mounted here with stale contents.
        """
        record = ResetRecord(self._settings.state_dir / BY_DAEMON, self._boot_id)
        record.write(leave.why, 0 if leave.is_stale else self._clock.wall_ms())
        if leave.is_stale:
            QuorumTool(os.environ).halt()
        self._notes.wait_until_written(LOG_SECONDS_MAX)
        record.wait(RECORD_SECONDS_MAX)
        text = f"this node cannot fence itself: {reset_machine(leave.self_fencing)}"
        self._notes.say("error", "self-fencing-failed", text)
        record.withdraw()

    async def _feed_watchdog(self) -> None:
        """Tell systemd that the loop turns, twice as often as it wants to hear it."""
        while self._notifier.watchdog_ms:
            self._notifier.tell("WATCHDOG=1")
            await asyncio.sleep(self._notifier.watchdog_ms / 2000)

    async def _leave_when_asked(self, driver: Driver, identity: Identity) -> None:
        await self._is_stop_wanted.wait()
        self._notes.say("notice", "stop-asked", "stop requested: moving or stopping resources")
        name = RequestId(f"{identity.node}/{identity.boot_id}/{identity.incarnation}/stop")
        answer = await driver.submit(name, Shutdown(), timeout_ms=SHUTDOWN_MS_MAX)
        self._notes.say("info", "stop-answered", answer.detail or answer.outcome.value)

    def _on_stop(self) -> None:
        self._is_stop_wanted.set()

    def _on_reload(self) -> None:
        """Read the settings anew: the level of notes is the one that can change meanwhile."""
        settings = read_settings(os.environ)
        self._notes.say(
            "notice", "settings-read", f"settings reloaded; the log level is {settings.log_level}"
        )
        self._notes.set_level(settings.log_level)
        self._warn_of_mistakes(settings)

    def _warn_of_mistakes(self, settings: Settings) -> None:
        for text in settings.mistakes:
            self._notes.say("warning", "invalid-setting", text)
        if settings.unknown_level:
            self._notes.say(
                "warning",
                "unknown-level",
                f"PACELINE_LOG_LEVEL={settings.unknown_level} is not one of {', '.join(LEVELS)}; "
                f"using {settings.log_level}",
            )

    def _on_exception(self, loop: asyncio.AbstractEventLoop, context: dict[str, object]) -> None:
        """End the daemon for what no callback may raise; services run on."""
        error = context.get("exception")
        failure = error if isinstance(error, BaseException) else None
        words = "".join(traceback.format_exception(failure)) if failure else context.get("message")
        self._notes.say("error", "bug", str(words))
        if failure is None or isinstance(failure, OSError):
            return
        self._failure = self._failure or failure
        if self._driver is None:
            loop.stop()
        elif not self._driver.leaving.done():
            self._driver.leaving.set_result(Leave(exit_status=EXIT_BUG, why="internal error"))


def _has_view(driver: Driver) -> bool:
    status = driver.replica.status_for_client(with_private=False, with_history=False)
    return bool(status.coordinator)


def _folders(settings: Settings, boot_id: str) -> AgentFolders:
    return AgentFolders(
        tools=link_tools(Path(sys.executable).parent, settings.runtime_dir),
        runtime=settings.runtime_dir,
        spare=spare_folder(settings.state_dir, boot_id),
        diagnosis=settings.log_dir / "diagnosis",
        secrets=node_paths(os.environ).secrets,
        variables=settings.variables,
    )


async def _keep_returning_memory() -> None:
    while True:
        await asyncio.sleep(RETURN_MEMORY_S)
        return_free_pages()


def main() -> int:
    """Run the daemon of this node, or with `--remote` the service of a remote node.

    It is that too by the name `pacemaker-remoted`, which bundles run in their containers.
    Both take the same lock: no machine is both. Returns the exit status.
    """
    settings = read_settings(os.environ)
    if unmet := find_unmet_requirement():
        print(f"paceline-daemon: {unmet}", file=sys.stderr)
        return EXIT_NOT_STARTED
    try:
        leave_reaper_behind()
        boot_id = read_boot_id()
        make_folder(settings.state_dir)
        life = DaemonLife(settings.runtime_dir, boot_id, spare_folder(settings.state_dir, boot_id))
        if "--remote" in sys.argv[1:] or Path(sys.argv[0]).name == "pacemaker-remoted":
            from paceline.daemon.remote.service import serve  # a member needs none of it

            folders = _folders(settings, boot_id)
            return asyncio.run(serve(settings, folders, boot_id, life.incarnation))
    except (UnreachableError, OSError) as problem:
        print(f"paceline-daemon: {problem}", file=sys.stderr)
        return EXIT_NOT_STARTED
    conf = node_paths(os.environ).corosync / "corosync.conf"
    urgency = go_first(is_engine_urgent=is_engine_urgent(conf))
    clock = SystemClock()
    meter = StallMeter(clock)
    meter.watch_collector()
    loop = make_loop(meter)
    loop.set_default_executor(start_threads("daemon", THREADS))
    asyncio.set_event_loop(loop)
    notifier = ServiceNotifier(os.environ, os.getpid())
    try:
        daemon = Daemon(
            settings,
            life=life,
            boot_id=boot_id,
            clock=clock,
            meter=meter,
            loop=loop,
            notifier=notifier,
            urgency=urgency,
        )
        return loop.run_until_complete(daemon.run())
    except (InvariantError, RuntimeError):
        traceback.print_exc()
        return EXIT_BUG
    except OSError as problem:
        print(f"paceline-daemon: {problem}", file=sys.stderr)
        return EXIT_NOT_STARTED
    finally:
        life.close()


if __name__ == "__main__":
    sys.exit(main())
