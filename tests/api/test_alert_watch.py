"""The alert watch sleeps while nothing changes, and misses nothing by that."""

import asyncio
import threading
import time
from collections.abc import Awaitable, Callable

import pytest
from msgspec.structs import replace

from paceline.api.monitoring import watch
from paceline.api.monitoring.watch import AlertWatch
from paceline.cib.features.builtin_alerts import Receiver
from paceline.display.alerts import redundancy
from paceline.display.alerts.troubles import Troubles
from paceline.model.health.alert_message import AlertMessage
from paceline.model.health.problem import Acknowledgement, Problem, Severity

RECEIVER = Receiver(id="hook", path="paceline:webhook", address="http://hook.test/", options={})
ERROR = Problem(code="service-down", severity=Severity.ERROR, title="web is down")
WARNING = Problem(code="disk-low", severity=Severity.WARNING, title="a disk is nearly full")


class Cluster:
    """A daemon's mark, the troubles, and what a watch does with them."""

    def __init__(self, *problems: Problem) -> None:
        self.problems, self.mark, self.looks, self.is_watched = problems, 0, 0, False
        self.sent: list[AlertMessage] = []
        self._changed = threading.Condition()

    def watch(self, seen: str, *, timeout_ms: int) -> str:
        with self._changed:
            self.is_watched = timeout_ms > 0
            self._changed.wait_for(lambda: str(self.mark) != seen, timeout_ms / 1000)
            return str(self.mark)

    def change(self, *problems: Problem) -> None:
        with self._changed:
            self.problems, self.mark, self.is_watched = problems, self.mark + 1, False
            self._changed.notify_all()

    def look(self) -> Troubles:
        self.looks += 1
        now_ms = time.time_ns() // 1_000_000
        return Troubles(
            problems=tuple(
                replace(x, acknowledged=None)
                if x.acknowledged and x.acknowledged.until_ms <= now_ms
                else x
                for x in self.problems
            )
        )

    def send(self, _receiver: Receiver, message: AlertMessage) -> str:
        self.sent.append(message)
        return ""

    def play(self, story: Callable[[], Awaitable[None]]) -> None:
        async def both() -> None:
            alerts = AlertWatch(lambda: (RECEIVER,), self.look, self.send, self)
            task = asyncio.create_task(alerts.run())
            async with asyncio.timeout(60):
                await story()
            task.cancel()

        asyncio.run(both())


async def until(is_so: Callable[[], object]) -> None:
    while not is_so():  # noqa: ASYNC110  # Threads make it so.
        await asyncio.sleep(0.001)


@pytest.fixture(autouse=True)
def short_times(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(watch, "LOOK_S", 0.001)
    monkeypatch.setattr(watch, "SETTLED_S", 0.01)
    monkeypatch.setattr(redundancy, "HOLD_MS", 100)


def test_nothing_is_read_until_the_cluster_changes() -> None:
    cluster = Cluster()

    async def story() -> None:
        await until(lambda: cluster.is_watched)
        looks = cluster.looks
        await asyncio.sleep(0.1)
        assert cluster.looks == looks
        cluster.change(ERROR)
        await until(lambda: cluster.sent)
        await until(lambda: cluster.looks > looks + 50)
        assert not cluster.is_watched, "an incident is followed by the clock"

    cluster.play(story)


def test_warning_is_sent_when_it_has_lasted_and_is_not_resolved_by_one_look(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(redundancy, "GONE_MS", 300)
    cluster = Cluster(WARNING)

    async def story() -> None:
        await until(lambda: cluster.sent and cluster.is_watched)
        await asyncio.sleep(0.4)
        gone_s = time.monotonic()
        cluster.change()
        await until(lambda: cluster.sent[-1].is_over)
        assert time.monotonic() - gone_s >= 0.29

    cluster.play(story)


def test_acknowledged_error_is_sent_when_the_acknowledgement_expires() -> None:
    until_ms = time.time_ns() // 1_000_000 + 500
    cluster = Cluster(replace(ERROR, acknowledged=Acknowledgement(until_ms=until_ms)))
    cluster.play(lambda: until(lambda: cluster.sent))
