"""The loop's own account: how long it stood, and with what."""

import selectors
import time

import pytest

from paceline.daemon.loop import BEAT_MS, SLACK_MS, MeasuringSelector, StallMeter, make_loop


class HandClock:
    """A clock that moves by hand."""

    def __init__(self) -> None:
        self.ms = 1000

    def now_ms(self) -> int:
        return self.ms

    def wall_ms(self) -> int:
        return self.ms


def spend(ms: int) -> None:
    """Use the processor for so long."""
    until = time.perf_counter() + ms / 1000
    while time.perf_counter() < until:
        pass


def test_longest_turn_names_what_it_was_spent_with() -> None:
    clock = HandClock()
    meter = StallMeter(clock)
    stalls: list[int] = []
    meter.on_stall = stalls.append
    loop = make_loop(meter)

    def work_long() -> None:
        clock.ms += 70
        mark = meter.begin()
        spend(4)
        meter.end(mark, "the inner part")
        spend(2)

    loop.call_soon(work_long)
    loop.call_soon(loop.stop)
    loop.run_forever()
    loop.run_until_complete(loop.shutdown_asyncgens())
    loop.close()
    assert stalls == [70] and meter.longest_ms == 70 and meter.count == 1
    words = meter.turns[0].in_words()
    assert words.startswith("70 ms (") and "until 1.070 s" in words
    assert "the inner part" in words and "work_long" in words


def test_late_waking_up_is_among_the_longest_turns() -> None:
    clock = HandClock()
    meter = StallMeter(clock)
    slept_from_ms = meter.before_wait()
    clock.ms += 130
    meter.after_wait(slept_from_ms, timeout_ms=30)
    assert meter.longest_ms == 100
    assert meter.turns[0].in_words() == "100 ms (0 of processor) until 1.130 s: waking up"


def test_collector_is_named_as_what_it_is() -> None:
    meter = StallMeter(HandClock())
    mark = meter.begin()
    meter._collector_said("start", {})
    spend(2)
    meter._collector_said("stop", {})
    meter.end(mark, "the rest")
    meter.before_wait()
    assert "garbage collection" in meter.turns[0].parts


def test_idle_loop_wakes_for_each_beat_but_makes_no_turn(monkeypatch: pytest.MonkeyPatch) -> None:
    clock, asked_ms = HandClock(), []
    meter = StallMeter(clock)
    stalls: list[int] = []
    meter.on_stall = stalls.append
    frozen_ms = {30: 700}

    def sleep(_selector: object, timeout: float) -> list[object]:
        asked_ms.append(round(timeout * 1000))
        clock.ms += asked_ms[-1] + frozen_ms.get(len(asked_ms), 0)
        return []

    monkeypatch.setattr(selectors.EpollSelector, "select", sleep)
    with MeasuringSelector(meter) as selector:
        selector.select(2.05)
        assert (asked_ms, stalls) == ([BEAT_MS] * 10 + [50], [])
        selector.select(None)  # Only the freeze ends this.
    assert (len(asked_ms), max(asked_ms), stalls) == (30, BEAT_MS, [700 - SLACK_MS])
