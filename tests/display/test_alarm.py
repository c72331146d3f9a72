"""When an alert is sent: a letter is one look, a second after the one before."""

import pytest
from msgspec.structs import replace

from paceline.display.alerts.alarm import Alarm
from paceline.display.alerts.redundancy import RedundancyAlarm
from paceline.display.alerts.troubles import Downtime, Troubles
from paceline.model.health.alert_message import AlertMessage
from paceline.model.health.problem import (
    Acknowledgement,
    Impact,
    Problem,
    Remedy,
    Severity,
    node,
    resource,
)

START_MS = 1_800_000_000_000
ERROR, OUTAGE, WARNING = Severity.ERROR, Severity.OUTAGE, Severity.WARNING
A = Problem(code="resource-failed", key="A", severity=ERROR, title="A is stopped")
B = Problem(code="resource-failed", key="B", severity=ERROR, title="B is stopped")
QUORUM = Problem(code="no-quorum", severity=ERROR, title="no quorum")
SHOP = (Impact(service="shop"),)
LOST = Problem(code="node-lost", subject=node("n1"), severity=OUTAGE, title="lost", affected=SHOP)
FENCED = replace(LOST, code="node-fenced", title="n1 was fenced")
CONFIRM = Remedy(text="Confirm", command="pcs stonith confirm n1", warning="It can corrupt data")
STUCK = replace(LOST, title="fencing n1 fails", remedies=(CONFIRM,))
LINK = Problem(code="link-down", key="1", severity=WARNING, title="link 1 is down")
UNFENCED = Problem(code="fencing-disabled", severity=WARNING, title="fencing is disabled")
STANDBY = Problem(code="node-standby", severity=WARNING, title="n1 is in standby")
ACK = Acknowledgement(until_ms=START_MS + 10**9, user="root", note="on purpose")

LOOKS = {
    ".": Troubles(),
    ",": Troubles(is_sender=False),
    "a": Troubles(is_sender=False, problems=(A,)),
    "~": Troubles(is_busy=True),
    "A": Troubles(problems=(A,)),
    "c": Troubles(problems=(A,), settling=(A.id,)),
    "B": Troubles(problems=(A, B)),
    "K": Troubles(problems=(replace(A, acknowledged=ACK),)),
    "D": Troubles(problems=(LOST, A), mishaps={"lost n1": "n1 was lost."}),
    "N": Troubles(problems=(LOST,), mishaps={"lost n1": "n1 was lost."}),
    "F": Troubles(problems=(FENCED,), mishaps={"fenced n1 5": "n1 was fenced."}),
    "S": Troubles(problems=(STUCK,), mishaps={"lost n1": "n1 was lost."}),
    "m": Troubles(mishaps={"failed A n1 1 1": "A failed."}),
    "Q": Troubles(is_quorate=False, problems=(QUORUM,)),
    "L": Troubles(is_quorate=False, is_leaving=True, problems=(QUORUM,)),
    "w": Troubles(problems=(LINK,)),
    "r": Troubles(problems=(replace(LINK, code="not-ready"),)),
    "R": Troubles(problems=tuple(replace(LINK, code="not-ready", key=each) for each in "123")),
    "p": Troubles(problems=(replace(LINK, code="no-successor"),)),
    "P": Troubles(problems=(replace(LINK, code="no-successor", severity=Severity.BUSY),)),
    "k": Troubles(problems=(replace(LINK, acknowledged=ACK),)),
    "u": Troubles(unreported=("n2",)),
    "f": Troubles(problems=(UNFENCED,)),
    "s": Troubles(problems=(STANDBY,)),
}
STORIES = {
    "planned work": (0, ".~~~" + "s" * 30, []),
    "a check recovers after a planned move": (0, ".~ccccc......", []),
    "it does not recover": (0, "c" * 20, ["PROBLEM 15"]),
    "a node is lost meanwhile": (0, "ccD", ["PROBLEM 2"]),
    "a failover": (0, ".AA~.......", ["PROBLEM 1", "RESOLVED 8"]),
    "a short one, quietly": (9, ".AA~.......", ["RESOLVED 8"]),
    "one that hangs in a start": (4, ".A~~~~~......", ["PROBLEM 5", "RESOLVED 11"]),
    "healed between two looks": (0, ".mmmmmmmmm", ["PROBLEM 1", "RESOLVED 6"]),
    "an old failure": (0, "mmmmmmmm", []),
    "flapping": (0, ".A..A..A......", ["PROBLEM 1", "RESOLVED 12"]),
    "another node sends": (0, "a,,,,,,", []),
    "the sender goes": (0, "aA......", ["RESOLVED 6"]),
    "a split heals": (0, "A,,,,,,", ["PROBLEM 0", "RESOLVED 5"]),
    "it lasts": (0, "A" * 200, ["PROBLEM 0"]),
    "more of the same waits": (0, "AA" + "B" * 200, ["PROBLEM 0", "PROBLEM 60"]),
    "a lost node does not wait": (0, "AAA" + "D" * 200, ["PROBLEM 0", "PROBLEM 3"]),
    "lost, fenced and recovered is one alert": (0, ".NNFF~......", ["PROBLEM 1", "RESOLVED 10"]),
    "fencing that fails does not wait": (0, ".NN" + "S" * 99, ["PROBLEM 1", "PROBLEM 3"]),
    "up again, with an error left": (0, ".DD" + "A" * 99, ["PROBLEM 1", "UPDATE 7"]),
    "down again after that": (
        0, ".DDAAAAAA" + "D" * 99, ["PROBLEM 1", "UPDATE 7", "PROBLEM 67"]
    ),
    "twice": (0, "A.....A.....", ["PROBLEM 0", "RESOLVED 5", "PROBLEM 6", "RESOLVED 11"]),
    "acknowledged": (0, "A" + "K" * 99, ["PROBLEM 0", "ACKNOWLEDGED 5"]),
    "the cluster starts and stops": (0, "QQQ~..LL  QQmmmmmmm", []),
    "the others never come": (0, "Q" * 130, ["PROBLEM 120"]),
    "quorum is lost": (0, ".Q", ["PROBLEM 1"]),
    "the daemon restarts meanwhile": (0, "A  A......", ["PROBLEM 0", "RESOLVED 8"]),
    "a link is down": (0, "w" * 100 + "." * 20, ["WARNING 5", "RESOLVED 109"]),
    "a standby is not ready": (0, "r" * 20, ["WARNING 5"]),
    "three services lack the same": (0, "r" * 3 + "R" * 20, ["WARNING 5"]),
    "no standby could be promoted": (0, "p" * 20, ["WARNING 5"]),
    "a standby server starts": (0, "pp" + "P" * 20 + "pp" + "." * 20, []),
    "a link flickers": (0, "www..www.." * 9, []),
    "a link is down, quietly": (30, "w" * 20 + "." * 20, []),
    "its node leaves": (0, "w" * 9 + "u" * 99, ["WARNING 5"]),
    "a link is acknowledged": (0, "w" * 9 + "k" * 99, ["WARNING 5", "ACKNOWLEDGED 9"]),
    "the acknowledgement expires": (0, "k" * 9 + "w" * 9, ["WARNING 14"]),
    "fencing has always been off": (0, "f" * 99, []),
    "an old setting's node restarts": (0, "f" * 20 + "u" * 15 + ".." + "f" * 20, []),
    "fencing is turned off": (0, "." * 20 + "f" * 99, ["WARNING 25"]),
}  # fmt: skip


def sent(looks: list[Troubles | None], quiet_s: int = 0) -> list[tuple[int, AlertMessage]]:
    alarm, redundancy, found = Alarm(0), RedundancyAlarm(0), []
    for second, look in enumerate(looks):
        times = {"quiet_ms": quiet_s * 1000, "now_ms": second * 1000}
        if look is None:
            alarm.pause(second * 1000)
            continue
        dated = replace(look, cluster="c", time_ms=START_MS + second * 1000)
        messages = (alarm.handle(dated, **times), *redundancy.handle(dated, **times))
        found += [(second, each) for each in messages if each]
    return found


@pytest.mark.parametrize(("quiet_s", "looks", "expected"), STORIES.values(), ids=STORIES)
def test_what_is_said_when(quiet_s: int, looks: str, expected: list[str]) -> None:
    said = sent([None if letter == " " else LOOKS[letter] for letter in looks], quiet_s)
    assert [f"{each.title.split()[1].rstrip(':')} {second}" for second, each in said] == expected


@pytest.mark.parametrize(
    ("looks", "link"),
    [
        ("..NNFF~......", "#problem/node-lost:n1?at=1800000002"),
        (".mmmmmmmmm", "#episode?at=1800000001"),
        ("w" * 9 + "." * 20, "#problem/link-down:1"),
    ],
)
def test_alarm_and_its_end_link_to_the_same_page(looks: str, link: str) -> None:
    assert [each.link for _, each in sent([LOOKS[letter] for letter in looks])] == [link, link]


def test_link_of_an_old_problem_has_the_time_when_it_began() -> None:
    old = replace(A, key="<a> @b", since_ms=START_MS - 3_600_000)
    ((_, alarm),) = sent([Troubles(problems=(old,))])
    assert alarm.link == "#problem/resource-failed:%3Ca%3E%20%40b?at=1799996400"


def test_outage_that_began_with_a_hanging_start_is_measured_from_there() -> None:
    failed = replace(LOST, affected=(Impact(service="shop", since_ms=START_MS),))
    measured = Downtime(service="shop", began_ms=START_MS, ended_ms=START_MS + 51_000)
    looks = [LOOKS["~"]] * 48 + [Troubles(problems=(failed,))] * 3
    (_, first), (_, last) = sent([*looks, *[Troubles(downtimes=(measured,))] * 9])
    assert first.title == "[c] PROBLEM: shop is DOWN for 48 s: lost"
    assert last.title == "[c] RESOLVED: shop was down for 51 s"


def test_downtime_leaves_out_earlier_outages_and_the_time_in_between() -> None:
    old = Downtime(service="shop", began_ms=START_MS - 90_000, ended_ms=START_MS - 30_000)
    looks = [replace(LOOKS[letter], downtimes=(old,)) for letter in "NNNN...NNN......"]
    assert sent(looks)[-1][1].title == "[c] RESOLVED: shop was down for 5.0 s"


def test_resolution_names_the_cause_and_not_the_last_step_of_the_recovery() -> None:
    starting = replace(LOST, code="service-down", subject=resource("shop"), title="web is starting")
    looks = [LOOKS["A"], LOOKS["N"], LOOKS["F"], Troubles(problems=(starting, B))]
    _, last = sent([*looks, *[LOOKS["."]] * 9])[-1]
    assert [line for line in last.lines if line.startswith("Cause")] == ["Cause: lost."]


def test_planned_stop_is_not_blamed_on_an_error_that_was_open_meanwhile() -> None:
    planned = Downtime(service="shop", began_ms=START_MS, ended_ms=START_MS + 2_000)
    looks = [replace(LOOKS[letter], downtimes=(planned,)) for letter in "AAAA......"]
    assert sent(looks)[-1][1].title == "[c] RESOLVED after 3.0 s: A is stopped"


def test_resolution_says_what_is_still_wrong() -> None:
    _, last = sent([LOOKS["N"], LOOKS["N"], *[LOOKS["s"]] * 9])[-1]
    assert last.title.endswith("; 1 warning remains")
    assert "Not resolved:\nn1 is in standby." in last.text


def test_alert_has_the_cause_and_the_remedies_in_order_with_their_conditions() -> None:
    fix = Remedy(text="Correct the password", command="pcs stonith update ipmi1 password=...")
    problem = replace(STUCK, cause="Cannot log in.", evidence=("RAKP 2",), remedies=(fix, CONFIRM))
    ((_, message),) = sent([Troubles(problems=(problem,))])
    assert message.lines[1:5] == (
        "Cannot log in.",
        "> RAKP 2",
        "1. Correct the password:  pcs stonith update ipmi1 password=...",
        "2. DANGER: It can corrupt data. Confirm:  pcs stonith confirm n1",
    )


def test_open_warning_does_not_keep_an_outage_from_paging() -> None:
    said = sent([LOOKS["w"]] * 9 + [Troubles(problems=(LOST, LINK))])
    assert [(each.key, each.severity) for _, each in said] == [
        ("paceline-c-link-down:1", "warning"),
        ("paceline-c", "critical"),
    ]


def test_failure_that_healed_between_two_looks_is_sent_with_its_cause() -> None:
    left = replace(A, severity=WARNING, subject=resource("A"), title="A has failed (out of memory)")
    said = sent([LOOKS["."], replace(LOOKS["m"], problems=(STANDBY, left))])
    assert said[0][1].title == "[c] PROBLEM: A has failed (out of memory)"
