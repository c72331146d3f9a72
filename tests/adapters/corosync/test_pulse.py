"""A Corosync that does not answer counts as hung, but not one that is slow or synchronizes."""

from types import SimpleNamespace

from paceline.adapters.corosync.pulse import Pulse


class Watched:
    """A pulse whose beats the test gives. Corosync may be silent for 7 s, and pause for 60 s."""

    def __init__(self, limit_ms=7000):
        self.questions, self.told, self.is_paused = [], [], False
        self.pulse = Pulse(
            self,
            ask=self.questions.append,
            is_paused=lambda: self.is_paused,
            limit_ms=lambda has_paused: 60_000 if has_paused else limit_ms,
            on_hung=self.told.append,
        )

    def call_later(self, _seconds, beat):
        self._beat = beat
        return SimpleNamespace(cancel=lambda: None)

    def beat(self, count):
        for _ in range(count):
            self._beat()
        return self.told


def test_silence_is_a_hang_until_the_one_question_is_answered():
    watched = Watched()
    assert watched.beat(7) == []
    assert watched.beat(20) == [True]
    (answer,) = watched.questions
    answer(0)
    assert watched.told == [True, False]


def test_slow_answers_are_no_hang_even_with_short_timers():
    watched = Watched(limit_ms=500)
    for _ in range(10):
        watched.beat(5)
        watched.questions.pop()(0)
    assert watched.told == []


def test_corosync_is_not_asked_while_it_synchronizes_and_gets_more_time():
    watched = Watched()
    watched.is_paused = True
    assert (watched.beat(59), watched.questions) == ([], [])
    assert watched.beat(1) == [True]


def test_hang_ends_with_the_connection():
    watched = Watched()
    watched.beat(8)
    watched.pulse.close()
    assert watched.told == [True, False]
