"""Forecasts for PostgreSQL, compared with what its agent then does in the simulator.

The commands run on replicas in memory, which get the simulated agents' attributes and reports.
"""

import json
import re
from dataclasses import asdict
from itertools import pairwise
from random import Random
from typing import NamedTuple

import pytest
from tests.commands.examples.example_cluster import ExampleCluster
from tests.commands.service.hosts_with_postgresql import install_postgresql, publish

from paceline.model.postgresql.guarantee import Mode
from paceline.sim.postgresql.faults import FAULTS, end_all
from paceline.sim.postgresql.judge import COMMIT_S
from paceline.sim.postgresql.world import World

ADD = "paceline service add postgresql db --address 192.168.222.60/24"
WATCH_S = 60
NONE, BRIEF, LASTING = "no outage", "down", "stays down"


class Outcome(NamedTuple):
    """The nodes that are promoted, in their order, and what the clients notice."""

    promoted: list[str]
    outage: str


class Twins:
    """One database twice: for the commands, and in the simulator."""

    def __init__(self, folder, count, mode):
        self.world = world = World(Random(1), count, mode)
        assert world.kernel.wait_for(world.find_primary, 60)
        end_all(world)
        world.fence_choices_s = (1,)
        world.kernel.sleep(40)
        self._writable = []
        for name, host in world.hosts.items():
            host.on_writable.append(lambda _, name=name: self._writable.append(name))
        nodes = tuple(world.hosts)
        fencing = f"stonith create pdu fence_apc pcmk_host_list={','.join(nodes)} --force"
        sticky = "resource defaults update resource-stickiness=1"
        self.cluster = ExampleCluster(folder, nodes, (fencing, sticky))
        self.cluster.corosync.members = self.cluster.corosync.expected = count
        self.cluster.corosync.is_two_node = count == 2
        self.cluster.replicas.quorum_votes = count - 1
        plain = self.cluster.replicas.agent
        install_postgresql(self.cluster, "db")
        self.cluster.run(f"{ADD} --mode {mode}")
        self.cluster.replicas.agent = lambda op: 0 if op.action.task == "notify" else plain(op)
        self.copy_records()

    def copy_records(self):
        partition = self.world.membership.find_working()
        for (node, name), value in partition.configuration.attributes.items():
            self.cluster.run(f"pcs node attribute {node} '{name}={value}' --force")
        for node, report in partition.reports.items():
            assert self.cluster.set_attributes({"master-db": None}, node=node).is_ok
            fields = {k: v for k, v in asdict(report).items() if k not in ("resource", "node")}
            publish(self.cluster, node, "db", **fields)
        self.cluster.replicas.rest()

    def foresee(self, command):
        said = self.said = self.cluster.run(f"paceline {command} --dry-run")
        assert "Expected outage if" not in said and "Expected outage when" not in said
        promoted = re.findall(r"\* Promote +db\S* +\(.* (n\d) \)", said)
        length = re.search(r"^  db \(promoted\): (.*)", said, re.MULTILINE)
        is_lasting = length and re.match("stays down|commits wait", length[1])
        return Outcome(promoted, LASTING if is_lasting else BRIEF if length else NONE)

    def what_if(self):
        rows = json.loads(self.cluster.attempt("paceline foresee table --json")[1])["rows"]
        words = {"down": BRIEF, "lost": LASTING, "at-risk": BRIEF, None: NONE}
        return {
            (row["kind"], re.search(r"n\d", row["fault"])[0]): words[cell.get("outcome")]
            for row in rows
            if row["kind"] in ("node-crashes", "node-returns")
            for cell in [row["cells"].get("db (promoted)", {})]
        }

    def watch(self, act):
        kernel = self.world.kernel
        began_s, self._writable[:] = kernel.now_s, []
        act()
        kernel.sleep(WATCH_S)
        times = [at_s for at_s, _ in self.world.judge.acknowledged if at_s > began_s]
        if not self.world.judge.has_served_since(kernel.now_s - 5):
            return Outcome([*self._writable], LASTING)
        gap_s = max(b - a for a, b in pairwise((began_s, *times)))
        return Outcome([*self._writable], BRIEF if gap_s > 1.5 * COMMIT_S else NONE)

    def fault(self, kind, node):
        return self.watch(lambda: FAULTS[kind](self.world, self.world.hosts[node]))


@pytest.fixture
def twins(tmp_path):
    made = []

    def make(count, mode):
        made.append(Twins(tmp_path, count, mode))
        return made[0]

    yield make
    made[0].world.kernel.close()


SET_UPS = [(2, Mode.ADAPTIVE), (2, Mode.SYNCHRONOUS), (2, Mode.ASYNCHRONOUS), (3, Mode.SYNCHRONOUS)]


def test_switchover_is_foreseen_to_happen_once_in_both_directions(twins):
    both = twins(2, Mode.ADAPTIVE)
    for node in ("n2", "n1"):
        foreseen = both.foresee(f"service switchover db {node}")
        assert f"chosen for promotion on {node}" in both.said
        assert "dry-run" not in both.said.partition("Why:")[2]
        assert foreseen == both.fault("switchover", node) == ([node], BRIEF)
        both.cluster.attempt(f"pcs resource move db-clone {node} --promoted")
        both.copy_records()


@pytest.mark.parametrize(("count", "mode"), SET_UPS)
@pytest.mark.parametrize("node", ["n1", "n2"])
def test_crash_and_return_are_foreseen(twins, count, mode, node):
    both = twins(count, mode)
    foreseen, table = both.foresee(f"stonith fence {node}"), both.what_if()
    happened = both.fault("power-cut", node)
    assert foreseen == happened
    assert table["node-crashes", node] == happened.outage
    both.world.allow_rejoin(is_allowed=True)
    after = both.watch(lambda: both.world.boot(node))
    assert not after.promoted and table["node-returns", node] == NONE
    assert after.outage == NONE or happened.outage == LASTING


@pytest.mark.parametrize(("count", "mode"), SET_UPS)
@pytest.mark.parametrize("node", ["n1", "n2"])
def test_standby_mode_is_foreseen(twins, count, mode, node):
    both = twins(count, mode)
    assert both.foresee(f"node standby {node}") == both.fault("node-standby", node)


def test_end_of_standby_mode_is_foreseen_to_move_nothing(twins):
    both = twins(2, Mode.ADAPTIVE)
    both.fault("node-standby", "n1")
    both.cluster.run("pcs node standby n1")
    both.copy_records()
    both.world.allow_rejoin(is_allowed=True)
    assert both.foresee("node unstandby n1") == both.watch(both.world.placement.banned.clear)


def test_standby_that_lacks_commits_is_promoted_only_by_force(twins):
    both = twins(2, Mode.ADAPTIVE)
    world = both.world
    both.fault("stall", "n2")
    both.copy_records()
    assert both.foresee("stonith fence n1") == both.fault("power-cut", "n1") == ([], LASTING)
    both.copy_records()
    both.cluster.replicas.local = "n2"
    both.cluster.log_in("n2")
    both.cluster.lose("n1")
    foreseen = both.foresee("service switchover db n2 --accept-data-loss")
    assert "Commits that only n1 has would be lost" in both.said
    assert re.search(r"Start +db-ip +\( +n2 \)", both.said)
    assert (
        foreseen.promoted == both.watch(lambda: world.accept_data_loss("n2", 60)).promoted == ["n2"]
    )


@pytest.mark.parametrize(
    ("agent", "scores"), [("ocf:heartbeat:Stateful", (10, 5)), ("ocf:linbit:drbd", (10000, 10000))]
)
def test_role_of_other_known_agents_is_not_foreseen_to_return(tmp_path, agent, scores):
    fencing = "stonith create pdu fence_apc pcmk_host_list=node1,node2,node3 --force"
    cluster = ExampleCluster(tmp_path, resources=(fencing,))
    for node, score in zip(("node1", "node2", "node3"), (*scores, scores[1]), strict=True):
        assert cluster.set_attributes({"master-p": str(score)}, node=node).is_ok
        if node == "node1":
            cluster.run(f"pcs resource create p {agent} promotable --force --wait")
    said = cluster.run("pcs resource move p-clone node2 --promoted --dry-run")
    assert re.findall(r"\* Promote .* (node\d) \)", said) == ["node2"]
    assert "rejoins" not in cluster.run("pcs stonith fence node1 --dry-run")
    assert "fails back" not in cluster.attempt("paceline foresee --single --full")[1]
