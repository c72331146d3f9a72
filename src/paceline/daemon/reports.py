"""Send this node's `NodeReport` to the other members when it changes, and keep theirs.

A report travels as a private attribute: it needs no disk, and causes no new plan. While a member
is too old for private attributes nothing is sent, and each node knows only its own report.
"""

import asyncio
import contextlib
import threading
import traceback
from collections.abc import Callable, Mapping
from itertools import count

import msgspec
from msgspec.structs import replace

from paceline.daemon.driver import Driver
from paceline.daemon.self_check import SelfCheck
from paceline.model.health.node_report import CLOCK_APART_MS, REPORT_ATTRIBUTE, NodeReport
from paceline.model.health.reset import Reset
from paceline.model.identifiers import RequestId
from paceline.model.values.stored_json import parse_stored
from paceline.ports.clock import Clock
from paceline.replica.identity import Identity
from paceline.replica.member.reporting.status import SharedReports
from paceline.replica.requests import SetAttributes
from paceline.services.failover.marks import find_unattended_marks

LOOK_MS = 2_000
REPEAT_MS = 600_000
"""An unchanged report is sent again this often, so that a drifting clock is noticed."""
CLOCK_STEP_MS = 2_000
"""A report is sent at once if this node's clock was set by more than this."""
UNCHANGED_MS_MAX = 60_000
"""While nothing changes here or in the cluster, the loop hears of a look only this often."""
ANSWER_MS_MAX = 70_000
"""Longer than a request waits for a view."""


class ReportExchange:
    """Decides what to send, and keeps what was received. No I/O.

    Clocks are compared by causality: a report that was sent later than it arrived comes from a
    clock that is ahead. A delay can only hide a difference, never invent one.
    """

    def __init__(self, identity: Identity) -> None:
        """Begin with no reports."""
        self._identity = identity
        self._own: NodeReport | None = None
        self._received: dict[str, tuple[str, NodeReport]] = {}
        self._booted_ms: dict[str, int] = {}
        """What each member's clock showed, at least, when this node's monotonic clock was 0."""
        self._sent: tuple[NodeReport, Mapping[str, int]] | None = None
        self._sent_ms = self._sent_wall_ms = 0

    def receive(self, shared: SharedReports, now_ms: int) -> tuple[NodeReport, ...]:
        """Return the reports of the present members, by name. An earlier daemon's are ignored."""
        before, self._received = self._received, {}
        for node, text in shared.texts.items():
            if node in before and before[node][0] == text:
                self._received[node] = before[node]
                continue
            with contextlib.suppress(ValueError):
                report = replace(parse_stored(text, NodeReport), node=node)
                self._received[node] = text, report
                self._booted_ms[node] = report.sent_ms - now_ms
        self._received = {
            node: each
            for node, each in self._received.items()
            if each[1].incarnation == shared.incarnations.get(node)
        }
        reports = {node: report for node, (_, report) in self._received.items()}
        if self._own is not None:
            reports[self._identity.node] = self._own
        return tuple(reports[node] for node in sorted(reports))

    def update(
        self, found: NodeReport, shared: SharedReports, *, now_ms: int, wall_ms: int
    ) -> SetAttributes | None:
        """Take the result of a look at this node; return the request to send, if any."""
        node = self._identity.node
        self.receive(shared, now_ms)
        ahead = (
            (other, self._booted_ms[other] + now_ms - wall_ms)
            for other in sorted(self._received.keys() - {node})
        )
        own = self._own = replace(
            found,
            incarnation=self._identity.incarnation,
            clocks_ahead=tuple(self._steady(x, ms) for x, ms in ahead if ms > CLOCK_APART_MS),
        )
        if marks := find_unattended_marks(own, shared.attributes):
            return SetAttributes(node=node, values=tuple((name, None) for name in marks))
        if not shared.can_share or node not in shared.incarnations:
            return None
        passed_ms = now_ms - self._sent_ms
        is_stepped = abs(wall_ms - self._sent_wall_ms - passed_ms) > CLOCK_STEP_MS
        is_delivered = node in self._received and replace(self._received[node][1], sent_ms=0) == own
        # A member that has just joined needs a fresh time, too.
        is_known = self._sent == (own, shared.incarnations)
        if is_delivered and is_known and not is_stepped and passed_ms < REPEAT_MS:
            return None
        self._sent, self._sent_ms, self._sent_wall_ms = (own, shared.incarnations), now_ms, wall_ms
        text = msgspec.json.encode(replace(own, sent_ms=wall_ms)).decode()
        return SetAttributes(node=node, values=((REPORT_ATTRIBUTE, text),), is_private=True)

    def _steady(self, other: str, ahead_ms: int) -> tuple[str, int]:
        """Keep the last figure while it is about right, or each report would cause another."""
        last = dict(self._own.clocks_ahead if self._own else ()).get(other, 0)
        is_about_right = abs(ahead_ms - 1000 * last) < CLOCK_APART_MS // 2
        return other, last if is_about_right else ahead_ms // 1000


class Reporter:
    """Runs the self-check in a thread of its own, where a hung disk or Corosync harms nothing."""

    def __init__(
        self,
        driver: Driver,
        identity: Identity,
        clock: Clock,
        check: SelfCheck,
        read_shared: Callable[[], SharedReports],
        reset: Reset | None = None,
        on_reports: Callable[[tuple[NodeReport, ...]], None] = lambda reports: None,
        forget_reset: Callable[[], None] = lambda: None,
    ) -> None:
        """Start nothing yet. `read_shared` reads the replica, and `reset` goes into the report.

        When the node's fencing history is cleaned up, the reset is dropped with `forget_reset`.
        """
        self._reset, self._on_reports, self._forget_reset = reset, on_reports, forget_reset
        self._driver, self._identity, self._clock = driver, identity, clock
        self._check, self._read_shared = check, read_shared
        self._exchange = ReportExchange(identity)
        self._configuration = driver.replica.configuration
        self._found: NodeReport | None = None
        self._has_looked = asyncio.Event()
        self._stopping = threading.Event()

    def reports(self) -> tuple[NodeReport, ...]:
        """Return all members' reports. The replica must be readable."""
        return self._exchange.receive(self._read_shared(), self._clock.now_ms())

    async def run(self, on_failure: Callable[[str], None]) -> None:
        """Look and send until cancelled. `on_failure` is told once of each bug in a look."""
        arguments = (asyncio.get_running_loop(), on_failure)
        threading.Thread(target=self._look, args=arguments, name="self-check", daemon=True).start()
        me = self._identity
        try:
            for number in count(1):
                await self._has_looked.wait()
                self._has_looked.clear()
                await self._driver.wait_for_whole()
                self._configuration = self._driver.replica.configuration
                shared = self._read_shared()
                if self._reset and shared.is_reset_cleared:
                    self._reset = None
                    self._forget_reset()
                request = self._found and self._exchange.update(
                    replace(self._found, reset=self._reset),
                    shared,
                    now_ms=self._clock.now_ms(),
                    wall_ms=self._clock.wall_ms(),
                )
                self._on_reports(self.reports())
                if request:
                    name = RequestId(f"{me.node}/{me.boot_id}/{me.incarnation}/report-{number}")
                    await self._driver.submit(name, request, timeout_ms=ANSWER_MS_MAX)
        finally:
            self._stopping.set()

    def _look(self, loop: asyncio.AbstractEventLoop, on_failure: Callable[[str], None]) -> None:
        failure = ""
        told: object = None
        # The loop refuses calls once it is closed.
        with contextlib.closing(self._check), contextlib.suppress(RuntimeError):
            while not self._stopping.wait(LOOK_MS / 1000):
                try:
                    self._found = self._check.look(
                        self._configuration,
                        now_ms=self._clock.now_ms(),
                        wall_ms=self._clock.wall_ms(),
                    )
                except Exception:  # A report is never worth a daemon, and the next look may work.
                    if failure != (failure := traceback.format_exc()):
                        loop.call_soon_threadsafe(on_failure, failure)
                if told != (told := self._summary()):
                    loop.call_soon_threadsafe(self._has_looked.set)

    def _summary(self) -> object:
        """Return a value that changes whenever there may be something to send or to receive."""
        now_ms = self._clock.now_ms()
        clock_offset = (self._clock.wall_ms() - now_ms) // CLOCK_STEP_MS
        return self._found, self._driver.changes, clock_offset, now_ms // UNCHANGED_MS_MAX
