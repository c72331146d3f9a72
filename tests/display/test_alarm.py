"""When a ready alert speaks: a letter is one look, a second after the one before."""

import pytest

from paceline.display.alerts.alarm import Alarm
from paceline.display.alerts.troubles import Troubles

LOOKS = {
    ".": Troubles(),
    ",": Troubles(is_sender=False),
    "a": Troubles(is_sender=False, broken={"A": "A is stopped."}),
    "~": Troubles(is_busy=True),
    "A": Troubles(broken={"A": "A is stopped."}),
    "B": Troubles(broken={"A": "A is stopped.", "B": "B is stopped."}),
    "m": Troubles(mishaps={"m": "A failed."}),
    "Q": Troubles(is_quorate=False, broken={"cluster": "No quorum."}),
    "L": Troubles(is_quorate=False, is_leaving=True, broken={"cluster": "No quorum."}),
}
STORIES = {
    "planned work": (0, ".~~~.......", []),
    "a fail-over": (0, ".AA~.......", ["alarm 1", "over 8"]),
    "a short one, quietly": (9, ".AA~.......", ["over 8"]),
    "one that hangs in a start": (4, ".A~~~~~......", ["alarm 5", "over 11"]),
    "healed between two looks": (0, ".mmmmmmmmm", ["alarm 1", "over 6"]),
    "an old failure": (0, "mmmmmmmm", []),
    "flapping": (0, ".A..A..A......", ["alarm 1", "over 12"]),
    "another node sends": (0, "a,,,,,,", []),
    "the sender goes": (0, "aA......", ["over 6"]),
    "a split heals": (0, "A,,,,,,", ["alarm 0", "over 5"]),
    "it lasts": (0, "A" * 200, ["alarm 0"]),
    "it gets worse": (0, "AA" + "B" * 200, ["alarm 0", "alarm 60"]),
    "twice": (0, "A.....A.....", ["alarm 0", "over 5", "alarm 6", "over 11"]),
    "the cluster starts and stops": (0, "QQQ~..LL  QQmmmmmmm", []),
    "the others never come": (0, "Q" * 130, ["alarm 120"]),
    "quorum is lost": (0, ".Q", ["alarm 1"]),
    "the daemon restarts meanwhile": (0, "A  A......", ["alarm 0", "over 8"]),
}


@pytest.mark.parametrize(("quiet_s", "looks", "expected"), STORIES.values(), ids=STORIES)
def test_what_is_said_when(quiet_s: int, looks: str, expected: list[str]) -> None:
    alarm, said = Alarm(0), []
    for second, letter in enumerate(looks):
        if letter == " ":
            alarm.pause(second * 1000)
        elif message := alarm.handle(LOOKS[letter], quiet_ms=quiet_s * 1000, now_ms=second * 1000):
            said.append(f"{'over' if message.is_over else 'alarm'} {second}")
    assert said == expected
