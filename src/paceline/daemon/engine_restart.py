"""Start Corosync again after a crash. `replica.member.engine_crashes` decides.

    running --lost--> down --its unit has crashed, a pause--> started --connected--> running
                      down --it was stopped, or a start is unsafe--> down, and reported

The daemon does this, and no `Restart=` in Corosync's unit: systemd would restart the daemon with
it, and knows nothing of the cluster's quorum.
"""

import asyncio
import threading
from collections.abc import Callable, Mapping
from concurrent.futures import Future
from contextlib import suppress
from typing import TypeVar

from paceline.adapters.host.systemctl import SystemctlServices
from paceline.adapters.node_paths import node_paths
from paceline.adapters.programs.quorumtool import QuorumTool
from paceline.model.corosync.corosync_conf import Section, parse_corosync_conf
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.status import EngineOutage
from paceline.ports.clock import Clock
from paceline.ports.node_calls import Service, ServiceAction
from paceline.replica.events import EngineConnected, EngineLost, Event
from paceline.replica.member.engine_crashes import EngineCrashes, wait_for_links_ms

LOOK_S_MIN, LOOK_S_MAX = 0.1, 2.0
"""The pause between two looks at the unit doubles. systemd may still be saving a core dump."""
QUORUM_MS_MAX = 2_000
"""After its links are up, a new Corosync has quorum within this time, or it lacks other nodes."""

T = TypeVar("T")


class EngineRestarter:
    """Follows Corosync's events, and starts it when it has crashed."""

    def __init__(
        self, environment: Mapping[str, str], clock: Clock, say: Callable[[str, str, str], None]
    ) -> None:
        """Know nothing of Corosync yet. `say` takes a level, a code and a message for the log."""
        self._clock, self._say = clock, say
        self._services, self._tool = SystemctlServices(environment), QuorumTool(environment)
        self._conf = node_paths(environment).corosync / "corosync.conf"
        self._is_lost = asyncio.Event()
        self._crashes = EngineCrashes()
        self.outage: EngineOutage | None = None
        """None while Corosync runs."""
        self._links_ms = wait_for_links_ms(0)
        self._last: tuple[EngineOutage, int] | None = None
        """The last outage, and when it ended."""
        self._reconnecting: asyncio.Future[None] | None = None

    def find_outage(self) -> EngineOutage | None:
        """Return the outage for the status, which has it until the new Corosync can have quorum."""
        if self.outage is None and self._last is not None:
            outage, ended_ms = self._last
            if self._clock.now_ms() - ended_ms < self._links_ms + QUORUM_MS_MAX:
                return EngineOutage(since_ms=outage.since_ms, is_over=True)
        return self.outage

    def hear(self, event: Event) -> None:
        """Take one of Corosync's events."""
        self._crashes.hear(event, self._clock.now_ms())
        match event:
            case EngineLost():
                self.outage = EngineOutage(since_ms=self._clock.wall_ms())
                self._is_lost.set()
            case EngineConnected():
                if self.outage is not None:
                    self._last = self.outage, self._clock.now_ms()
                self.outage = None
                self._is_lost.clear()

    def reconnect_device(self) -> None:
        """Restart the quorum device's client in the background (`member.views.unused_vote`)."""
        if self._reconnecting is None or self._reconnecting.done():
            self._reconnecting = asyncio.ensure_future(self._restart_device())

    async def _restart_device(self) -> None:
        if failure := await _in_thread(self._services.restart_if_running, Service.QDEVICE):
            self._say("error", "engine-restart-failed", f"{Service.QDEVICE}: {failure}")

    async def run(
        self,
        node_id: int,
        read_document: Callable[[], bytes],
        read_token_ms: Callable[[], int],
        is_stopping: Callable[[], bool],
    ) -> None:
        """Keep Corosync running until cancelled. `read_document` returns the configuration."""
        look_s = LOOK_S_MIN
        while True:
            if self.outage is None:
                look_s, self._links_ms = LOOK_S_MIN, wait_for_links_ms(read_token_ms())
                await self._end_wait_for_all()
                await self._is_lost.wait()
            await asyncio.sleep(look_s)
            look_s = min(LOOK_S_MAX, 2 * look_s)
            if not await self._is_wanted(is_stopping):
                self._report()
                continue
            document = read_document()
            if why := await _in_thread(self._find_obstacle, node_id, document):
                if self.outage is not None and self.outage.why_left_down != why:
                    self._say("error", "engine-left-down", f"Corosync is not restarted: {why}")
                self._report(why_left_down=why)
            elif await self._restart(is_stopping):
                look_s = LOOK_S_MIN

    async def _is_wanted(self, is_stopping: Callable[[], bool]) -> bool:
        has_crashed = await _in_thread(self._services.has_crashed, Service.COROSYNC)
        return has_crashed and self.outage is not None and not is_stopping()

    def _report(self, *, restart_ms: int = 0, why_left_down: str = "") -> None:
        if self.outage is not None:
            self.outage = EngineOutage(
                since_ms=self.outage.since_ms, restart_ms=restart_ms, why_left_down=why_left_down
            )

    def _read_conf(self) -> Section:
        return parse_corosync_conf(self._conf.read_text(errors="replace"))

    def _find_obstacle(self, node_id: int, document: bytes) -> str:
        try:
            conf = self._read_conf()
            return self._crashes.find_obstacle(conf, node_id, document, self._clock.wall_ms())
        except (OSError, InvalidRequestError) as problem:
            return f"its configuration cannot be read ({problem})"

    async def _restart(self, is_stopping: Callable[[], bool]) -> bool:
        """Wait for the pause, and start Corosync if that is still wanted; say whether it runs."""
        pause_ms = self._crashes.plan_start(self._clock.now_ms())
        self._report(restart_ms=self._clock.wall_ms() + pause_ms)
        await asyncio.sleep(pause_ms / 1000)
        if not await self._is_wanted(is_stopping):
            return False
        self._crashes.note_start(self._clock.now_ms())
        self._say("warning", "engine-restarted", "Corosync has crashed: starting it again")
        if failure := await _in_thread(self._start):
            self._say("error", "engine-restart-failed", failure)
        return not failure

    def _start(self) -> str:
        """The client of a quorum device ends with Corosync. Return why a start failed, or ""."""
        if failure := self._services.act(ServiceAction.START, Service.COROSYNC):
            return failure
        try:
            has_device = any(self._read_conf().whole("quorum").all_named("device"))
        except (OSError, InvalidRequestError) as problem:
            return str(problem)
        return self._services.act(ServiceAction.START, Service.QDEVICE) if has_device else ""

    async def _end_wait_for_all(self) -> None:
        """Give a last node back the quorum that it had, unless another node appears."""
        with suppress(TimeoutError):
            await asyncio.wait_for(self._is_lost.wait(), self._links_ms / 1000)
        try:
            is_waiting = self._is_owed_quorum() and await _in_thread(self._tool.is_waiting_for_all)
            if is_waiting and self._is_owed_quorum():
                await _in_thread(self._tool.cancel_waiting_for_all)
                text = "this node had quorum alone before Corosync ended, and continues alone"
                self._say("notice", "quorum-restored", text)
        except UnreachableError as problem:
            self._say("error", "engine-restart-failed", str(problem))

    def _is_owed_quorum(self) -> bool:
        return self._crashes.is_owed_quorum(self._clock.now_ms())


async def _in_thread(function: Callable[..., T], *arguments: object) -> T:
    """A thread of a pool would delay the daemon's exit, for which `systemctl start` may wait."""
    result: Future[T] = Future()

    def call() -> None:
        if result.set_running_or_notify_cancel():
            try:
                result.set_result(function(*arguments))
            except Exception as error:  # The caller gets it.
                result.set_exception(error)

    thread = threading.Thread(target=call, name="engine-restart", daemon=True)
    while thread.ident is None:
        try:
            thread.start()
        except RuntimeError:  # The lack of memory that killed Corosync may last.
            await asyncio.sleep(LOOK_S_MAX)
    return await asyncio.wrap_future(result)
