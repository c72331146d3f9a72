"""Random stops, crashes and cuts never start a second copy beside a node that sbd cannot reset.

The general simulator rarely draws the beginning that these stories share: a custodian of node2
leaves, and node2 then starts another resource.
"""

import random

import pytest
from calm_cluster import calm_cluster
from test_unheard_leaves import USE_SBD, create

from paceline.sim.admins.drawing import Line

STEPS = {"stop": 5, "start": 2, "crash": 4, "cut": 4, "heal": 0.7, "change": 1.5}
CHANGES = (
    "pcs resource enable S",
    "pcs resource unmanage S",
    "pcs resource unmanage R",
    "pcs resource manage R S",
    "pcs node maintenance {node}",
    "pcs node unmaintenance --all",
    "pcs node standby {node}",
    "pcs node unstandby --all",
    "pcs property set maintenance-mode=true",
    "pcs property set maintenance-mode=false",
)
LAST_CHANGES = (
    "pcs property set maintenance-mode=false",
    "pcs node unmaintenance --all",
    "pcs resource manage R S",
    "pcs resource enable S",
)


def type_on(cluster, line, *machines):
    for machine in machines:
        print(f"{cluster.world.clock.now_ms / 1000:.1f} {machine.name}: {line}")
        cluster.world.operators.type(Line(argv=tuple(line.split())), machine)


def take_step(cluster, machines, chance):
    [step] = chance.choices(list(STEPS), list(STEPS.values()))
    running = [each for each in machines if each.daemon]
    stopped = [each for each in machines if each.is_on and not each.daemon]
    target = chance.choice(machines)
    print(f"{cluster.world.clock.now_ms / 1000:.1f} {step}")
    if step == "stop" and running:
        type_on(cluster, "pcs cluster stop --force", chance.choice(running))
    elif step == "start":
        type_on(cluster, "pcs cluster start", *(x for x in stopped if chance.random() < 0.7))
    elif step == "crash" and target.is_on:
        print(f"  of {target.name}")
        target.power_off("it has crashed")
        cluster.wait(1)
        target.power_on()
    elif step == "cut":
        part = chance.choice([{2}, {2}, {target.node_id}, {2, target.node_id}])
        print(f"  of {part}")
        cluster.world.engine.cut([frozenset(part)])
    elif step == "heal":
        cluster.world.engine.heal()
    elif step == "change" and running:
        line = chance.choice(CHANGES).format(node=chance.choice(["node2", target.name]))
        type_on(cluster, line, chance.choice(running))
    cluster.wait(chance.choice([0.05, 0.5, 3, 3, 8, 8, 35]))


@pytest.mark.long
@pytest.mark.parametrize("seed", range(1, 121))
def test_no_rule_is_violated(seed):
    chance = random.Random(seed)
    count, has_watchdogs = chance.choice([3, 3, 3, 4, 5]), chance.random() < 0.35
    with calm_cluster(seed, nodes=count, is_empty=True, has_watchdogs=has_watchdogs) as cluster:
        machines = [cluster.machine(f"node{number}") for number in range(1, count + 1)]
        others = [each for each in machines if each.name != "node2"]
        create(cluster, "node2")
        cluster.push(
            "pcs resource create S ocf:heartbeat:Dummy key=s --disabled",
            "pcs constraint location S prefers node2=50",
            f"pcs property set no-quorum-policy={chance.choice(['stop', 'freeze', 'freeze'])}",
        )
        if not has_watchdogs:
            cluster.change(USE_SBD)
            cluster.world.devices.runs_sbd = lambda name: cluster.machine(name).runs_sbd
        cluster.change("pcs resource unmanage R")
        custodians = chance.sample(others, chance.randint(1, (count - 1) // 2))
        type_on(cluster, "pcs cluster stop --force", *custodians)
        cluster.wait(chance.choice([0.1, 3, 3, 3]))
        for line in ("pcs resource enable S", *chance.sample(CHANGES, chance.randint(0, 2))):
            type_on(cluster, line.format(node="node2"), cluster.machine("node2"))
            cluster.wait(2)
        for _ in range(chance.randint(2, 7)):
            take_step(cluster, machines, chance)
        type_on(cluster, "pcs cluster start", *(x for x in others if x.is_on and not x.daemon))
        cluster.wait(40)
        for line in LAST_CHANGES:
            type_on(cluster, line, *[each for each in others if each.daemon][:1])
            cluster.wait(1)
        cluster.wait(40)
        assert cluster.violations() == []
