"""Each exercise is unsolved at first, and solved by what its last hint says."""

import os
from collections.abc import Iterator

import pytest
from tests.harness.labs import need_lab

from paceline.lab.lab import Lab
from paceline.lab.learn.main import main

NAME = f"learn-{os.getpid()}"
SEEN_AT_FIRST = {
    1: "192.168.222.30 is unreachable",
    2: "It reaches worker1, but the web server is on worker2",
    3: "the agent said",
    4: "a second outage",
    5: "cli-ban-database",
    6: "in the middle of the upgrade",
    7: "was idle",
    8: "not enough capacity",
    9: "worker1 tried to fence worker2, but the power switch turned off worker1",
    10: "worker1 and worker2 at the same time",
}
Capture = pytest.CaptureFixture[str]


def learn(words: str) -> int:
    return main([*words.split(), "--name", NAME])


@pytest.fixture
def _ended() -> Iterator[None]:
    need_lab()
    yield
    Lab(NAME).down()


@pytest.mark.lab
@pytest.mark.usefixtures("_ended")
@pytest.mark.parametrize(
    "number", [pytest.param(n, marks=[pytest.mark.long] * (n > 1)) for n in SEEN_AT_FIRST]
)
def test_exercise_is_solved_by_its_last_hint_and_not_before(number: int, capsys: Capture) -> None:
    assert learn(f"start {number}") == 0
    assert learn("check") == 1
    assert SEEN_AT_FIRST[number] in capsys.readouterr().out.partition("Not yet")[2]
    while not (solution := capsys.readouterr().out.partition("(run it on a node):")[2]):
        assert learn("hint") == 0
    Lab(NAME).nodes[0].shell(f"set -e{solution}").check()
    assert learn("check") == 0, capsys.readouterr()
    assert learn("stop") == 0
    assert not Lab(NAME).is_up


@pytest.mark.lab
@pytest.mark.long
@pytest.mark.usefixtures("_ended")
def test_lab_that_is_no_exercise_is_left_alone() -> None:
    Lab(NAME, nodes=1).up()
    assert learn("start 1") == learn("stop") == 1
    assert Lab(NAME).is_up


@pytest.mark.parametrize("words", ["start", "start 0", "start 11", "hint", "check", "shell"])
def test_way_to_begin_is_told_when_there_is_no_exercise(words: str, capsys: Capture) -> None:
    assert learn(words) == 1
    assert "paceline learn start 1" in capsys.readouterr().err
