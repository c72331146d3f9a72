"""`stonith test` and its schedule, on real replicas whose power is made up."""

import json
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from types import SimpleNamespace

import pytest
from tests.commands.quorum_reports import report
from tests.history.kept_cluster import KeptCluster, Prompt

from paceline.cib.features.fence_tests import DAY_MS, parse_schedule
from paceline.commands.dispatch.run import Places
from paceline.commands.request.contract import Ports
from paceline.model.values.json import JsonRecord
from paceline.ports.node_calls import Service, ServicesRead, ServiceState
from paceline.replica.requests import DeclareFailed

ALWAYS = "stonith schedule set every=30d window=00:00-23:59"
NODES = "".join(f"node {{\nname: {name}\nnodeid: {n}\n}}\n" for n, name in enumerate("abc", 1))
CONF = f"nodelist {{\n{NODES}}}\n"


class Admin(Prompt):
    """On node a. A device resets the machine that `wires` names, else the right one."""

    def __init__(self, cluster: KeptCluster) -> None:
        super().__init__(cluster, "a")
        self.wires: dict[str, str] = {}
        self.enabled = "enabled"
        self.is_lost_while_waiting = False
        self.fenced: list[tuple[str, list[str]]] = []
        """Each node that was to be fenced, and what ran there then."""

    def _ports(self, places: Places) -> Ports:
        up = {"abc".index(name) + 1: 1 for name in self.cluster.groups[0]}
        quorum = report(up, expected=3, needed=2)
        read = ServicesRead(states=(ServiceState(service=Service.PACELINE, enabled=self.enabled),))
        return replace(
            super()._ports(places),
            files=SimpleNamespace(read=lambda _: CONF),
            open_engine_tools=lambda: SimpleNamespace(quorum_text=lambda: quorum),
            open_peers=lambda: SimpleNamespace(
                ask=lambda asked, _, **__: [(asked[0][0], read)], is_local=lambda name: name == "a"
            ),
            open_node=lambda: SimpleNamespace(
                services=SimpleNamespace(begin_states=lambda _: tuple)
            ),
        )

    def ask(self, request: JsonRecord, *, timeout_ms: int = 0) -> JsonRecord:
        if request["do"] == "wait" and self.is_lost_while_waiting:
            self.is_lost_while_waiting = False
            raise ConnectionResetError
        if request["do"] != "fence":
            return super().ask(request)
        cluster, node = self.cluster, request["node"]
        running = [name for (name, on), rc in cluster.states.items() if on == node and rc != 7]
        self.fenced.append((node, running))
        answer = super().ask(request)
        if answer["ok"]:
            hit = self.wires.get(node, node)
            if hit:
                cluster.cut_power(hit)
                cluster.settle()
            cluster.start(*dict.fromkeys((node, hit or node)))
            cluster.rest()
        return answer


@pytest.fixture
def pcs(tmp_path: Path) -> Admin:
    return Admin(KeptCluster(tmp_path))


def test_node_is_emptied_fenced_and_taken_back(pcs: Admin) -> None:
    assert "Expected outage" in pcs.ok("stonith test b --dry-run")
    assert "  b: never, a test is overdue" in pcs.ok("status --full")
    assert pcs.ok("stonith test b --yes").endswith("b: fencing works\n")
    assert pcs.fenced == [("b", [])]
    assert b"fence-test" not in pcs.read().document
    last = json.loads(pcs.ok("status --json"))["last_fenced"]
    assert [each["is_overdue"] for each in last] == [True, False, True]
    assert "stonith test on a asked the cluster to fence b" in pcs.ok("history")


def test_plain_status_is_as_scripts_know_it_until_there_is_a_schedule(pcs: Admin) -> None:
    _, out, err = pcs("status")
    assert ("WARNINGS" in out, "Fenced" in out, err) == (False, False, "")
    pcs.ok(ALWAYS)
    assert "WARNINGS:\nFencing has not been tested recently for: a (never), b (never)" in pcs.ok(
        "status"
    )


@pytest.mark.long
@pytest.mark.parametrize(
    ("before", "node", "words", "is_forceable"),
    [
        ("status", "a", "run this command on another node", False),
        ("property set stonith-enabled=false --force", "b", "fencing is disabled", False),
        ("stonith update power pcmk_host_list=a,c", "b", "no other node has a device", False),
        ("node maintenance b", "b", "b is in maintenance mode", False),
        ("resource unmanage web", "b", "web is unmanaged", False),
        ("lose c", "b", "lose quorum without it", False),
        ("node standby c", "b", "c is in standby", True),
        ("constraint location site avoids a c", "b", "web cannot run on any other node", True),
        ("fail web", "c", "web has failed on b", True),
        ("disable at boot", "b", "would not rejoin the cluster", True),
    ],
)
def test_nothing_is_done_when_something_speaks_against_it(
    pcs: Admin, before: str, node: str, words: str, is_forceable: bool
) -> None:
    match before:
        case "lose c":
            pcs.cluster.cut_power("c")
        case "fail web":
            pcs.cluster.ask("a", DeclareFailed(resource="web", node="b"))
        case "disable at boot":
            pcs.enabled = "disabled"
        case _:
            pcs.ok(before)
    pcs.cluster.rest()
    version = pcs.read().version
    status, _, err = pcs(f"stonith test {node} --yes")
    assert (status, pcs.fenced, pcs.read().version) == (1, [], version)
    assert words in err
    assert (pcs(f"stonith test {node} --dry-run --force")[0] == 0) == is_forceable


@pytest.mark.parametrize(
    ("failing", "wire", "words", "tries"),
    [
        ({("start", "a"), ("start", "c")}, "b", "ip did not start on another node", 0),
        ({("reboot", "b")}, "b", "it could not be fenced", 1),
        (set(), "c", "c went down during the test", 1),
        (set(), "", "but the node did not reboot", 1),
    ],
)
def test_failed_test_ends_the_standby_is_warned_of_and_halts_the_schedule(
    pcs: Admin, failing: set[tuple[str, str]], wire: str, words: str, tries: int
) -> None:
    pcs.ok(ALWAYS)
    pcs.cluster.failing, pcs.wires["b"] = failing, wire
    status, _, err = pcs("stonith test b --yes")
    assert (status, words in err) == (1, True), err
    assert b"standby" not in pcs.read().document
    assert words in pcs.ok("status")
    pcs.cluster.clock_ahead_ms += DAY_MS
    assert (pcs.ok("stonith test --due"), len(pcs.fenced)) == ("", tries)
    pcs.ok("stonith test b --cancel")
    assert words not in pcs.ok("status")


def test_broken_off_test_keeps_others_out_and_its_standby_ends_by_itself(pcs: Admin) -> None:
    pcs.is_lost_while_waiting = True
    pcs("stonith test b --yes")
    assert "a fencing test of b is in progress" in pcs("stonith test c --yes --force")[2]
    assert "Standby: b" in pcs.ok("status nodes")
    pcs.cluster.clock_ahead_ms += 3_600_000
    pcs.cluster.tick(6000)
    assert ("Online: a b c" in pcs.ok("status nodes"), pcs.fenced) == (True, [])


def test_expired_test_is_a_problem_also_while_another_runs(pcs: Admin) -> None:
    pcs.is_lost_while_waiting = True
    pcs("stonith test b --yes")
    pcs.cluster.clock_ahead_ms += 3_600_000
    pcs.cluster.tick(6000)
    pcs.is_lost_while_waiting = True
    pcs("stonith test c --yes")
    said = pcs.ok("monitoring troubles")
    assert "c is in standby" in said
    assert "test of b has not passed" in said
    assert "test of c has not passed" not in said


def test_schedule_takes_one_node_a_night_and_each_once_in_its_time(pcs: Admin) -> None:
    pcs.ok(ALWAYS)
    tested = []
    for days in (0, 0, 1, 1, 29):
        pcs.cluster.clock_ahead_ms += days * DAY_MS
        pcs.ok("stonith test --due")
        tested.append("".join(node for node, _ in pcs.fenced))
    assert tested == ["b", "b", "bc", "bc", "bcb"]
    pcs.ok("stonith schedule remove")
    assert "no fencing test schedule" in pcs("stonith test --due")[2]


@pytest.mark.parametrize(
    ("moment", "is_open"),
    [
        ("06 22:59", False),
        ("06 23:00", True),
        ("07 00:59", True),
        ("07 01:00", False),
        ("07 23:30", False),
    ],
)
def test_window_belongs_to_the_day_on_which_it_opens(moment: str, is_open: bool) -> None:
    now_ms = int(datetime.fromisoformat(f"2026-06-{moment}Z").timestamp()) * 1000
    assert parse_schedule("every=7d window=23:00-01:00 days=Sat").is_open(now_ms) == is_open


@pytest.mark.parametrize(
    "wrong", ["every=90", "every=x", "window=2-4", "window=2:00-02:00", "days=", "zone=../x", "a=1"]
)
def test_bad_schedule_is_refused(wrong: str) -> None:
    with pytest.raises(ValueError, match=r"\w"):
        parse_schedule(f"every=90d window=02:00-04:00 {wrong}")
