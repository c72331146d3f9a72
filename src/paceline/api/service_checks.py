"""Drive `services.watch` on this node: ask its questions, and publish what it finds and decides.

One thread follows the cluster, one owns the watch, and each open question has one. Without a
check or a service in the configuration, this only looks at one file's date every two seconds.
"""

import logging
import threading
import time
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from ipaddress import ip_address
from pathlib import Path
from queue import Empty, SimpleQueue
from typing import assert_never

import msgspec

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.clients.resolver import resolve_all
from paceline.adapters.clients.service_probe import Overtime, probe
from paceline.adapters.host.network_tables import read_addresses
from paceline.adapters.host.system import LocalSystem
from paceline.adapters.host.traffic import TrafficMeter
from paceline.adapters.interfaces import InterfaceMemory, InterfaceWatch
from paceline.adapters.node_paths import CIB_NAME, node_paths
from paceline.adapters.storage.passed_checks import read_passes, write_passes
from paceline.api.watched_work import WatchedWork
from paceline.cib.options.service_meta import CHECK
from paceline.cib.parse.document import read_configuration
from paceline.model.configuration import Configuration
from paceline.model.errors import UnreachableError
from paceline.model.resource_tree import virtual_ips
from paceline.model.service.decision import AVOID_PREFIX
from paceline.model.service.observation import Answer, Hearing
from paceline.model.service.preference import FAILBACK_PREFIX
from paceline.model.service.user_commands import CHECK_COMMAND
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus
from paceline.ports.daemon import Daemon
from paceline.services.observer import Interfaces
from paceline.services.questions import (
    AbortConnections,
    AskKernel,
    AskNetwork,
    AskServer,
    Effect,
    LateAnswer,
    Publish,
    Question,
    Reply,
    Resolve,
    SavePasses,
)
from paceline.services.watch import NodeWatch

LOG = logging.getLogger("paceline.api")

IDLE_S, AFTER_BUG_S = 2.0, 5.0
CARRIER_S = 0.25
"""How often the kernel's news about the interfaces is read."""
PAUSE_S_MIN, PAUSE_FACTOR = 0.1, 10
"""After a look at the state, wait ten times as long as it took: a large cluster is slow to read."""
WATCH_MS, PUBLISH_MS_MAX = 30_000, 5_000
PROBES_MAX = 48
"""How many of the daemon's 200 connections may wait for a probe of the network: so many for this
node's own addresses, and so many for others, which take turns there and must not delay the own."""
_SIGNS = tuple(each.encode() for each in (CHECK, AVOID_PREFIX, FAILBACK_PREFIX, CHECK_COMMAND))


def start_service_checks(environment: Mapping[str, str]) -> None:
    """Keep checking, in threads that end with the process."""
    state = node_paths(environment).state
    driver = WatchDriver(DaemonClient(environment), state, LocalSystem(environment))
    follower = StateFollower(DaemonClient(environment), state / CIB_NAME, driver.follow)
    for name, step in (("checks", driver.step), ("state", follower.step)):
        threading.Thread(target=_repeat, args=(step,), name=name, daemon=True).start()


def _repeat(step: Callable[[], None]) -> None:
    while True:
        try:
            step()
        except Exception:  # The border: a bug in one step must not end all checks.
            LOG.exception("running the end-to-end checks failed")
            time.sleep(AFTER_BUG_S)


class StateFollower:
    """Passes on each new state of the cluster, or None when the daemon is gone."""

    def __init__(
        self, daemon: Daemon, cib_file: Path, deliver: Callable[[Snapshot | None], None]
    ) -> None:
        """`cib_file` is the daemon's copy of the configuration."""
        self._daemon, self._work, self._deliver = daemon, WatchedWork(cib_file, _SIGNS), deliver
        self._mark = ""
        self._stored: tuple[str, Configuration] | None = None
        self._is_clean = False
        """Nothing is watched, and no attribute of that is left, not even of an earlier process."""

    def step(self) -> None:
        """Wait for one change, and pass it on."""
        has_work = self._work.exists()
        if self._is_clean and not has_work:
            time.sleep(IDLE_S)
            return
        try:
            timeout_ms = WATCH_MS if has_work else int(IDLE_S * 1000)
            mark = self._daemon.watch(self._mark, timeout_ms=timeout_ms)
            began_s, is_new = time.thread_time(), mark != self._mark
            if is_new:
                self._deliver(self._read())
            self._mark, self._is_clean = mark, not has_work and not is_new
            time.sleep(max(PAUSE_S_MIN, PAUSE_FACTOR * (time.thread_time() - began_s)))
        except UnreachableError:
            self._deliver(None)
            self._mark, self._stored, self._is_clean = "", None, not has_work
            time.sleep(IDLE_S)

    def _read(self) -> Snapshot:
        answer = self._daemon.state("status", with_private=True)
        if not answer.status:
            raise UnreachableError("the daemon has no status yet")
        if self._stored is None or answer.version != self._stored[0]:
            stored = self._daemon.state("configuration")
            has_work = any(each in stored.configuration for each in _SIGNS)
            read = read_configuration(stored.configuration) if has_work else Configuration()
            self._stored = stored.version, read
        status = msgspec.convert(answer.status, ClusterStatus)
        return Snapshot(configuration=self._stored[1], status=status)


class WatchDriver:
    """Owns the watch. Other threads reach it only through a queue."""

    def __init__(self, daemon: Daemon, state: Path, system: LocalSystem) -> None:
        """`state` is the node's state folder."""
        self._daemon, self._state, self._system = daemon, state, system
        self._news: SimpleQueue[Callable[[], None]] = SimpleQueue()
        self._kernel, self._interfaces = InterfaceWatch(), InterfaceMemory()
        self._traffic = TrafficMeter()
        self._probes = {is_own: threading.Semaphore(PROBES_MAX) for is_own in (False, True)}
        self._writer = ThreadPoolExecutor(max_workers=1)  # A frozen disk must not stop the watch.
        self._watch: NodeWatch | None = None
        self._configuration: Configuration | None = None

    def follow(self, snapshot: Snapshot | None) -> None:
        """Take a new state, from any thread. None ends the watch until the next one."""
        self._news.put(partial(self._follow, snapshot, _now_ms()))

    def _follow(self, snapshot: Snapshot | None, read_ms: int) -> None:
        if snapshot is None:
            self._watch = None
            return
        if self._watch is None or snapshot.configuration is not self._configuration:
            self._watch = self._watch or NodeWatch(read_passes(self._state))
            self._configuration = snapshot.configuration
            self._interfaces.follow_virtual(virtual_ips(snapshot.configuration.resources).values())
            self._pass_interfaces(self._watch)
        self._watch.follow(snapshot, read_ms)

    def step(self) -> None:
        """Wait for news or for the next question, and act."""
        due_ms = self._watch.due_ms if self._watch else None
        wait_s = IDLE_S if due_ms is None else min(CARRIER_S, (due_ms - _now_ms()) / 1000)
        with suppress(Empty):
            self._news.get(timeout=max(wait_s, 0))()
            for _ in range(self._news.qsize()):
                self._news.get_nowait()()
        if (watch := self._watch) is None:
            return
        # The daemon's report has the interfaces too, but up to four seconds later.
        with suppress(OSError):
            if (interfaces := self._kernel.read_if_changed()) is not None:
                self._interfaces.update(interfaces)
                self._pass_interfaces(watch)
        for effect in watch.step(now_ms=_now_ms(), wall_ms=_wall_ms()):
            self._carry_out(watch, effect)

    def _pass_interfaces(self, watch: NodeWatch) -> None:
        known = Interfaces(dead=self._interfaces.dead(), addresses=self._interfaces.addresses())
        watch.follow_interfaces(known, _now_ms())

    def _carry_out(self, watch: NodeWatch, effect: Effect) -> None:
        match effect:
            case AskServer() | AskNetwork() | AskKernel() | Resolve():
                threading.Thread(target=self._ask, args=(watch, effect), daemon=True).start()
            case Publish():
                with suppress(UnreachableError):  # The watch repeats what has not arrived.
                    self._daemon.set_attributes(
                        dict(effect.values),
                        node=effect.node,
                        private=effect.is_private,
                        timeout_ms=PUBLISH_MS_MAX,
                    )
            case AbortConnections():
                self._system.abort_connections(effect.address)
            case SavePasses():
                self._writer.submit(write_passes, self._state, effect.passes)
            case _:
                assert_never(effect)

    def _ask(self, watch: NodeWatch, question: Question) -> None:
        def deliver(reply: Reply) -> None:
            take = partial(watch.take, question, reply, now_ms=_now_ms(), wall_ms=_wall_ms())
            self._news.put(take)

        reply = None
        try:
            reply = self._reply_to(question, deliver)
        except Exception:  # The border: a question without a reply would never be asked again.
            LOG.exception("a question about %s failed", question.resource)
        deliver(reply)

    def _reply_to(self, question: Question, deliver: Callable[[Reply], None]) -> Reply:
        match question:
            case AskServer():
                if command := question.target.command:
                    return self._system.run_check(command)
                return ask_server(question, deliver)
            case AskNetwork():
                return self._hear(question.address)
            case AskKernel():
                return self._traffic.measure(question.addresses, question.ports, question.ignored)
            case Resolve():
                found = resolve_all(question.name)
                return next((each for each in found if not ip_address(each).is_loopback), None)
            case _:
                assert_never(question)

    def _hear(self, address: str) -> Hearing | None:
        """Ask the daemon, which has the node's only probe of the network."""
        wanted = ip_address(address)
        with suppress(UnreachableError, OSError):
            is_own = any(each.address == wanted for each in read_addresses(wanted.version))
            with self._probes[is_own]:
                hearing = self._daemon.hear(address)
            return None if hearing is None else msgspec.convert(hearing, Hearing)
        return None


def ask_server(question: AskServer, deliver: Callable[[Reply], None]) -> Reply:
    """Return the last reply. If the request goes into overtime, `deliver` gets the first."""
    asked_ms, is_late = _now_ms(), False

    def report(answer: Answer) -> None:
        nonlocal is_late
        is_late = True
        deliver(answer)

    overtime = Overtime(question.overtime_ms, report) if question.overtime_ms else None
    answer = probe(question.target, question.timeout_ms, overtime)
    return LateAnswer(answer=answer, took_ms=_now_ms() - asked_ms) if is_late else answer


def _now_ms() -> int:
    return time.monotonic_ns() // 1_000_000


def _wall_ms() -> int:
    return time.time_ns() // 1_000_000
