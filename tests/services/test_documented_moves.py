"""The table of ADR 22 says when the real watches give a service away."""

from dataclasses import dataclass, field
from functools import cache

import pytest
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.documented_tables import read_table
from tests.services.still_cluster import UNPLUGGED, StillCluster

from paceline.commands.request.snapshots import cluster_of
from paceline.model.service.decision import Condition
from paceline.model.service.observation import Answer, Hearing, Outcome, Traffic
from paceline.services.observer import Interfaces

ROWS = read_table(22, "condition")
WARM, ALIKE, COLD = "a warm standby works", "it has the same fault", "the standby is cold"
LATE_S = 3
"""The nodes repeat their questions and their reports every second or two."""


@dataclass
class Fault:
    """What a node with the fault answers to others and to itself, and what it hears."""

    outcome: Outcome = Outcome.SERVED
    own: Outcome | None = None
    command: Outcome | None = None
    late: Outcome | None = None
    traffic: Traffic = field(default_factory=Traffic)
    is_cut_off: bool = False
    is_unplugged: bool = False
    is_from_the_start: bool = False


FAULTS = {
    "loses its carrier": Fault(Outcome.UNREACHABLE, Outcome.SERVED, is_unplugged=True),
    "hears nobody, and the standby does": Fault(
        Outcome.UNREACHABLE, Outcome.SERVED, is_cut_off=True
    ),
    "answers only itself": Fault(Outcome.UNREACHABLE, Outcome.SERVED),
    "has closed its port": Fault(Outcome.REFUSED),
    "fails the check command twice": Fault(command=Outcome.ERROR),
    "answers with errors": Fault(Outcome.ERROR),
    "answers with errors, while many requests wait": Fault(
        Outcome.ERROR, traffic=Traffic(working=50)
    ),
    "answers nothing": Fault(Outcome.NO_ANSWER),
    "answers nothing, and accepts no connection": Fault(
        Outcome.NO_ANSWER, traffic=Traffic(queued=5)
    ),
    "answers late, but right": Fault(Outcome.NO_ANSWER, late=Outcome.SERVED),
    "shows a maintenance page": Fault(Outcome.MAINTENANCE),
    "has never passed the check": Fault(Outcome.ERROR, is_from_the_start=True),
    "turns away only the checking node": Fault(Outcome.ERROR, Outcome.SERVED),
}


@pytest.fixture(scope="module")
def add(tmp_path_factory):
    @cache
    def add(options):
        cluster = Cluster(tmp_path_factory.mktemp("site"))
        for node in NODES:
            cluster.system(node).programs.add("ask")
        cluster.run(f"{WEB} {options}")
        return cluster_of(cluster.replicas.pcs.read(), 0)

    return add


def own_address(node):
    return (f"192.168.222.{NODES.index(node) + 1}/24",)


def strike(still, fault, nodes):
    """Return a list that gets the time of the first sign of the fault."""
    signs_ms, lost = [], nodes if fault.is_cut_off or fault.is_unplugged else ()

    def answer(node, question):
        server = question.place or "node1"
        outcome = fault.own or fault.outcome if server == node else fault.outcome
        if question.target.command:
            outcome = fault.command or Outcome.SERVED
        if server not in nodes and (node == server or node not in lost):
            outcome = Outcome.SERVED
        signs_ms.extend([still.now_ms] * (server == "node1" and not outcome.passes))
        return Answer(outcome=outcome, text=str(outcome))

    def hear(node):
        hears = node not in lost
        return Hearing(gateway=hears, others=hears, address=node != "node1" and not lost)

    still.answer, still.hear = answer, hear
    still.traffic, still.late_outcome = fault.traffic, fault.late
    for node in nodes if fault.is_unplugged else ():
        signs_ms.append(still.now_ms)
        dead = Interfaces(dead=UNPLUGGED.dead, addresses=own_address(node))
        still.watches[node].follow_interfaces(dead, still.now_ms)
    return signs_ms


@pytest.mark.parametrize("standby", [WARM, ALIKE, COLD])
@pytest.mark.parametrize("row", ROWS, ids=lambda row: row["the active node"])
def test_service_is_given_away_when_the_table_says(add, row, standby):
    fault = FAULTS[row["the active node"]]
    options = "--warm " * (standby != COLD) + "--check-command ask" * bool(fault.command)
    still = StillCluster(add(options))
    for node, watch in still.watches.items():
        watch.follow_interfaces(Interfaces(addresses=own_address(node)), 0)
    still.wait(0 if fault.is_from_the_start else 4)
    signs_ms = strike(still, fault, NODES if standby == ALIKE else ("node1",))
    is_moved = still.seconds_until_marked(36)
    if row[standby] == "stays":
        assert not is_moved
    else:
        took_s = (still.now_ms - signs_ms[0]) / 1000
        assert is_moved
        assert 0 <= took_s - float(row[standby].removesuffix(" s")) <= LATE_S
    if standby != ALIKE:
        assert still.status.decisions[0].condition == row["condition"]


def test_table_has_each_condition_that_a_check_or_a_link_can_show():
    others = {Condition.SERVING, Condition.UNCONFIRMED, Condition.NO_ROUTE, Condition.CRASHED}
    assert {row["condition"] for row in ROWS} == set(Condition) - others
