"""A check of a fence device leaves the processors to the services that waited for a fencing."""

from collections.abc import Callable

from paceline.adapters.executor.device_turns import DeviceTurns
from paceline.model.identifiers import ResourceId

BOARD = ResourceId("board")


class Clock:
    """As much of an event loop as turns need; its time passes when the test says so."""

    def __init__(self) -> None:
        self.now = 0.0
        self.calls: list[tuple[float, Callable[[], None]]] = []

    def call_later(self, seconds: float, call: Callable[[], None]) -> None:
        self.calls.append((self.now + seconds, call))

    def go_to(self, now: float) -> None:
        self.now = now
        while self.calls and self.calls[0][0] <= now:
            self.calls.pop(0)[1]()


def test_a_check_waits_for_a_second_after_the_last_fencing() -> None:
    clock, begun = Clock(), []
    turns = DeviceTurns(clock)
    turns.ask(BOARD, 1, lambda: begun.append("first"))
    turns.ask_to_check(lambda: begun.append("check"))
    turns.done(BOARD)
    clock.go_to(0.5)
    turns.ask(BOARD, 1, lambda: begun.append("second"))
    turns.done(BOARD)
    clock.go_to(1.4)
    assert begun == ["first", "second"]
    clock.go_to(1.5)
    assert begun == ["first", "second", "check"]


def test_a_check_waits_for_a_hold_and_a_fencing_does_not() -> None:
    clock, begun = Clock(), []
    turns = DeviceTurns(clock)
    turns.hold_checks(5)
    turns.ask_to_check(lambda: begun.append("check"))
    turns.ask(BOARD, 1, lambda: begun.append("fencing"))
    turns.done(BOARD)
    clock.go_to(5)
    assert begun == ["fencing", "check"]
