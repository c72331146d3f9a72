"""Watch the cluster for the built-in alerts, and send their messages.

After a change, and during an incident, it looks once a second. Otherwise it sleeps until the daemon
reports the next change.

It is here and not in the daemon, which must never wait for a mail server. Each receiver has a queue
of its own; a message that is not taken is tried again, unless the receiver refuses it for good.
"""

import asyncio
import contextlib
import logging
import threading
import time
from collections import deque
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor

from msgspec.structs import replace

from paceline.api.monitoring.sharing import Shared
from paceline.cib.features.builtin_alerts import Receiver, find_fault
from paceline.commands.dispatch.rendering import with_program
from paceline.display.alerts.alarm import Alarm
from paceline.display.alerts.redundancy import RedundancyAlarm
from paceline.display.alerts.troubles import Troubles
from paceline.model.health.alert_message import AlertMessage
from paceline.model.health.problem import flattened
from paceline.ports.alerts import Refused
from paceline.ports.daemon import Daemon
from paceline.runtime.overview_client import FRESH_S, watch

LOG = logging.getLogger("paceline.api")

LOOK_S = 1.0
SETTLED_S = FRESH_S + 10
"""Some problems appear only seconds after their cause, so one fresh look must follow a change."""
REST_MS_MAX = 300_000
"""What neither a change nor an acknowledgement announces, such as a certificate's expiry, is
noticed within this time."""
WATCH_MS_MAX = 30_000
"""A daemon that hangs is noticed within this time."""
PAUSES_S = (2, 5, 15, 30, *(60,) * 60)
"""Between the tries of one message: about an hour."""
RETRY_AFTER_S_MAX, TRYING_S_MAX = 600, 3700
"""A receiver may ask for longer pauses, but they do not keep a message for longer."""
WAITING_MAX = 20
"""Messages for one receiver; the oldest give way."""

Send = Callable[[Receiver, AlertMessage], str]


class Outbox:
    """The messages for one receiver, in order."""

    def __init__(
        self, receiver: Receiver, send: Send, pauses_s: Sequence[float] = PAUSES_S
    ) -> None:
        """`receiver` may be replaced: the next try has its new options."""
        self.receiver, self._send, self._pauses_s = receiver, send, pauses_s
        self._thread = ThreadPoolExecutor(1, thread_name_prefix="alert")
        self._waiting: deque[AlertMessage] = deque(maxlen=WAITING_MAX)
        self._task: asyncio.Task[None] | None = None

    def put(self, message: AlertMessage) -> None:
        """Send it after those before."""
        lines = tuple(with_program(each, "paceline") for each in message.lines)
        self._waiting.append(replace(message, lines=lines))
        if self._task is None or self._task.done():
            self._task = asyncio.create_task(self._send_all())

    def clear(self) -> None:
        """Try nothing of it again."""
        self._waiting.clear()
        if self._task is not None:
            self._task.cancel()

    async def _send_all(self) -> None:
        while self._waiting:
            message = self._waiting.popleft()
            outcome = "sent" if await self._try_hard(message) else "delivery failed"
            LOG.info("alert %s: %s: %s", self.receiver.id, outcome, message.title)

    async def _try_hard(self, message: AlertMessage) -> bool:
        loop = asyncio.get_running_loop()
        asked_s = waited_s = 0.0
        for usual_s in (0, *self._pauses_s):
            pause_s = max(usual_s, asked_s)
            waited_s += pause_s
            if waited_s > TRYING_S_MAX:
                break
            await asyncio.sleep(pause_s)
            problem = await loop.run_in_executor(self._thread, self._send, self.receiver, message)
            if not problem:
                return True
            LOG.warning("alert %s: not sent: %s", self.receiver.id, problem)
            if isinstance(problem, Refused) and problem.is_final:
                break
            asked_s = min(problem.retry_s, RETRY_AFTER_S_MAX) if isinstance(problem, Refused) else 0
        return False


class AlertWatch:
    """Two alarms and an outbox for each receiver."""

    def __init__(
        self,
        read_receivers: Callable[[], tuple[Receiver, ...]],
        look: Callable[[], Troubles | None],
        send: Send,
        daemon: Daemon,
    ) -> None:
        """The three functions may block. `daemon` is only asked whether something has changed."""
        self._receivers, self._look = Shared(read_receivers, keep_s=0), Shared(look, keep_s=0)
        self._send, self._daemon = send, daemon
        self._known: dict[str, tuple[Alarm, RedundancyAlarm, Outbox]] = {}

    async def run(self) -> None:
        """Watch until it is cancelled."""
        mark, settled_s, rest_ms = "", 0.0, 0
        receivers: tuple[Receiver, ...] = ()
        look: Troubles | None = None
        while True:
            try:
                before, mark = mark, await self._wait_for_change(mark, rest_ms)
                if rest_ms:  # The alarms must know that the last look has held until now.
                    self._handle(receivers, look)
                if not mark or mark != before:
                    settled_s = time.monotonic() + SETTLED_S
                is_settled = time.monotonic() >= settled_s
                receivers = await self._receivers.get()
                look = await self._look.get() if receivers else None
                self._handle(receivers, look)
                rest_ms = self._rest_ms(look) if is_settled else 0
            except Exception:
                rest_ms = 0
                LOG.exception("checking for alerts failed")
            if not rest_ms:
                await asyncio.sleep(LOOK_S)

    def _rest_ms(self, look: Troubles | None) -> int:
        """Return how long no message can become due, unless the cluster changes."""
        if look is None:
            return 0 if self._known else REST_MS_MAX
        is_waiting = any(
            alarm.is_waiting or redundancy.is_waiting
            for alarm, redundancy, _ in self._known.values()
        )
        if not look.is_quorate or look.is_busy or is_waiting:
            return 0
        ends_ms = (x.acknowledged.until_ms for x in flattened(look.problems) if x.acknowledged)
        return max(0, min((REST_MS_MAX, *(end_ms - _wall_ms() for end_ms in ends_ms))))

    async def _wait_for_change(self, seen: str, wait_ms: int) -> str:
        """Return the daemon's mark once it is not `seen`, or after the time; "" if it has none."""
        loop = asyncio.get_running_loop()
        answer: asyncio.Future[str] = loop.create_future()

        def wait() -> None:
            mark, left_ms = "", wait_ms
            try:
                while (mark := watch(self._daemon, seen, min(left_ms, WATCH_MS_MAX))) == seen:
                    if (left_ms := left_ms - WATCH_MS_MAX) <= 0:
                        break
            finally:
                with contextlib.suppress(RuntimeError):  # The loop has ended meanwhile.
                    loop.call_soon_threadsafe(answer.set_result, mark)

        # Not in a pool: the process would wait for that at its exit.
        threading.Thread(target=wait, name="alert-watch", daemon=True).start()
        return await asyncio.shield(answer)

    def _handle(self, receivers: tuple[Receiver, ...], look: Troubles | None) -> None:
        now_ms = int(time.monotonic() * 1000)
        # A look is reused while nothing changes, and durations need the present time.
        look = look and replace(look, time_ms=_wall_ms())
        for name in self._known.keys() - {each.id for each in receivers}:
            self._known.pop(name)[-1].clear()
        for each in receivers:
            if each.id not in self._known:
                self._known[each.id] = (
                    Alarm(now_ms),
                    RedundancyAlarm(now_ms),
                    Outbox(each, self._send),
                )
                LOG.info("alert %s: %s", each.id, find_fault(each) or "watching the cluster")
            alarm, redundancy, outbox = self._known[each.id]
            outbox.receiver = each
            if look is None:
                alarm.pause(now_ms)
                redundancy.pause(now_ms)
                continue
            quiet_ms = 0 if find_fault(each) else each.quiet_ms
            if message := alarm.handle(look, quiet_ms=quiet_ms, now_ms=now_ms):
                outbox.put(message)
            for warning in redundancy.handle(look, quiet_ms=quiet_ms, now_ms=now_ms):
                outbox.put(warning)


def _wall_ms() -> int:
    return time.time_ns() // 1_000_000
