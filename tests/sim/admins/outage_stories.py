"""Outages of the switch and of either node, single and repeated, drawn from a seed."""

from dataclasses import dataclass
from random import Random

from calm_cluster import calm_cluster
from test_switch_outages import outage, set_up

from paceline.replica import Replica
from paceline.sim.faults import RETRY_GAPS_MS

OUTAGE_S_MAX, GAP_S_MAX = 7200, 900
SETTLE_S = 90


@dataclass(frozen=True, kw_only=True)
class Story:
    """`part` is "switch", a node's "cable", or its "rack": the cables of a node and of its BMC."""

    seed: int = 1
    setup: str = "base"
    is_local: bool = True
    has_gateway: bool = True
    agent: str = "ipmitool"
    nodes: int = 2
    part: str = "switch"
    node: str = "node1"
    outages_s: tuple[float, ...]
    gap_s: float = 30


def draw(seed, part):
    """Return a story in which the nodes can test the way to their fence devices."""
    chance = Random(seed)

    def duration_s(most_s):
        return round(most_s ** chance.random(), 1)

    return Story(
        seed=seed,
        setup=chance.choice(["base", "default", "max", "agent", "priority", "levels"]),
        has_gateway=chance.random() < 0.7,
        agent=chance.choice(list(RETRY_GAPS_MS)),
        nodes=chance.choice([2, 2, 2, 3]),
        part=part,
        node=chance.choice(["node1", "node2"]),
        outages_s=tuple(duration_s(OUTAGE_S_MAX) for _ in range(chance.choice([1, 2, 3, 5]))),
        gap_s=4 + duration_s(GAP_S_MAX),
    )


def unplug(cluster, name, seconds, *, with_bmc=True):
    """Take a node off the network for a while. It keeps its power."""
    world, devices = cluster.world, cluster.world.devices
    world.engine.cut([frozenset({cluster.machine(name).node_id})])
    world.network.disconnect(name, int(seconds * 1000))
    devices.cut_off, devices.unplugged = {name}, {name} if with_bmc else set()
    cluster.wait(seconds)
    devices.cut_off, devices.unplugged = set(), set()
    world.engine.heal()


def play(story, make=Replica):
    """Return the nodes that were switched off, in order."""
    with calm_cluster(story.seed, nodes=story.nodes, is_empty=True, make=make) as cluster:
        set_up(cluster, story.setup, has_gateway=story.has_gateway, is_local=story.is_local)
        cluster.world.devices.retry_gaps_ms = RETRY_GAPS_MS[story.agent]
        for seconds in story.outages_s:
            if story.part == "switch":
                outage(cluster, seconds, story.agent)
            else:
                unplug(cluster, story.node, seconds, with_bmc=story.part == "rack")
            cluster.wait(story.gap_s)
        cluster.wait(SETTLE_S)
        return cluster.fenced()
