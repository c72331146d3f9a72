"""Follow the advice about the README's web site, in the simulator of the pair."""

import pytest
from tests.problems.advice.following import Case, Step, concerns, do, follow
from tests.problems.advice.simulated_pair import Pair, simulated_pair

from paceline.sim.agents import Trouble
from paceline.sim.pair.history import Kind, Service

NO_FAILOVER = "paceline service check failover web off"
DATA = {"service": Service.DATA}


def fault(kind: Kind, node: str = "", seconds: int = 86_400) -> Step:
    return lambda pair: pair.fault(kind, node, seconds)


def waits(seconds: int) -> Step:
    return lambda pair: pair.wait(seconds)


def hangs_until_restart(node: str) -> Step:
    return lambda pair: pair.hang_until_restart(node)


def stop_fails(pair: Pair) -> None:
    pair.machine("node1").agents.troubles["web-server", "stop"] = Trouble("refuse", 9)


CASES = {
    "both nodes in standby": Case("all-in-standby", ["paceline node standby --all"]),
    "server disabled": Case("part-disabled", ["paceline resource disable web-server"]),
    "maintenance": Case("service-maintenance", ["paceline service maintenance web"]),
    "errors without failover": Case(
        "check-failed", [NO_FAILOVER, fault(Kind.ERRORS, "node1")], options=DATA
    ),
    "both servers hang": Case(
        "check-failed", [hangs_until_restart("node1"), hangs_until_restart("node2")]
    ),
    "standby's server hangs": Case("not-ready", [hangs_until_restart("node2")]),
    "cable without failover": Case(
        "address-unreachable",
        [NO_FAILOVER, fault(Kind.CABLE, "node1")],
        on="node2",
        options={"has_direct_link": True},
    ),
    "only one node is allowed": Case(
        "failover-in-doubt",
        ["paceline constraint location web rule score=-INFINITY '#uname' ne node1"],
        shows="node2.*location-web",
    ),
    "server starts nowhere": Case(
        "service-down",
        [fault(Kind.NO_START, "", 60), waits(20)],
        fix=[waits(41)],
        within_s=3,
    ),
    "pulled plug": Case(
        "node-lost",
        [fault(Kind.UNPLUG, "node1"), waits(60)],
        on="node2",
        then="node-fenced",
        options=DATA,
    ),
    "started alone": Case(
        "no-quorum",
        ["paceline cluster stop --all", "paceline cluster start", waits(20)],
        options=DATA,
    ),
    "stop fails, and so does the BMC": Case(
        "node-unclean",
        [fault(Kind.BMC, "node1"), stop_fails, "paceline node standby node1", waits(60)],
        fix=[fault(Kind.UNPLUG, "node1"), waits(10)],
        on="node2",
        then="node-fenced",
        options=DATA,
    ),
    "powered off": Case(
        "node-fenced", ["paceline stonith fence node2 --off"], then="recently-fenced"
    ),
    "stopped": Case("node-offline", ["paceline cluster stop node2"]),
}


@pytest.mark.parametrize("name", CASES)
def test_first_step_works(name: str) -> None:
    with simulated_pair(**CASES[name].options or {}) as pair:
        follow(pair, CASES[name], is_of_service=True)


def test_people_read_the_service_and_scripts_keep_the_resources() -> None:
    with simulated_pair() as pair:
        do(pair, ["paceline node standby --all", waits(10)], "node1")
        root = concerns(pair, "node1")[0]
        assert root["impact"] == "web is DOWN"
        assert {each["service"] for each in root["affected"]} == {"web", "web-server-clone"}
        assert root["command"] == "pcs node unstandby --all"
        assert "# pcs node unstandby --all" in pair.type("pcs overview", "node1")[1]


def test_restart_of_one_server_leaves_the_other_alone() -> None:
    with simulated_pair() as pair:
        first, second = pair.servers()
        assert pair.type("paceline service restart web node9", "node1")[0] == 1
        do(pair, ["paceline service restart web node2"], "node1")
        assert (pair.servers()[0] is first, pair.servers()[1] is second) == (True, False)
    with simulated_pair(**DATA) as pair:
        assert "is not warm" in pair.type("paceline service restart web node1", "node1")[1]
