"""On a simulated cluster, the overview names impact and cause, and its first command cures it.

The cluster has the group `grp` (a, b), `c` which follows it, `m`, the promotable `p-clone`, and
one fence device, `power`, for all nodes.
"""

import json
import re
from collections.abc import Callable, Iterator

import pytest
from calm_cluster import CalmCluster, calm_cluster

from paceline.commands.dispatch.rendering import with_program
from paceline.sim.agents import Trouble

WELL = "No problems found"
NODES = ("node1", "node2", "node3")
Step = str | Callable[[CalmCluster], None]


@pytest.fixture
def cluster() -> Iterator[CalmCluster]:
    with calm_cluster() as made:
        made.do("pcs resource move grp node2")
        assert look(made)["headline"] == WELL
        yield made


def look(cluster: CalmCluster) -> dict:
    """Return the overview with only the root causes, as people see it."""
    found = json.loads(cluster.do("paceline overview --json"))
    return found | {"concerns": [each for each in found["concerns"] if not each["root"]]}


def first_screen(cluster: CalmCluster) -> str:
    lines = cluster.do("paceline overview").splitlines()[:23]
    print(*lines, sep="\n")
    assert max(map(len, lines)) <= 80
    return " ".join(" ".join(lines).split())


def fails(resource: str, task: str, *nodes: str) -> Step:
    """Break the agent once on each node, so that a cleanup cures it."""

    def step(cluster: CalmCluster) -> None:
        for node in nodes:
            cluster.machine(node).agents.troubles[resource, task] = Trouble("fail", 1)

    return step


def new(name: str) -> str:
    return f"pcs resource create {name} ocf:heartbeat:Dummy"


TROUBLES: dict[str, tuple[str, list[Step], str, str]] = {
    "leftover ban": (
        "leftover-constraint",
        ["pcs resource ban grp node1", "pcs resource ban grp node2", "pcs node standby node3"],
        "grp, c are DOWN: grp still has a constraint from a ban or a move",
        "pcs resource clear grp",
    ),
    "colocations that contradict each other": (
        "service-down",
        [
            new("x"),
            "pcs constraint colocation add x with grp",
            "pcs constraint colocation add x with c -INFINITY id=apart",
        ],
        "x is DOWN: colocation apart cannot hold, so no node can run x",
        "pcs constraint delete apart",
    ),
    "colocation against a ban": (
        "service-down",
        [
            new("x"),
            "pcs constraint location m avoids node2 node3",
            "pcs constraint location x avoids node1",
            "pcs constraint colocation add x with m id=together",
        ],
        "x is DOWN: colocation together cannot hold, so no node can run x",
        "pcs constraint delete together",
    ),
    "only allowed node in standby": (
        "node-standby",
        ["pcs constraint location m avoids node1 node2", "pcs node standby node3"],
        "m is DOWN: node3 is in standby",
        "pcs node unstandby node3",
    ),
    "only allowed node stopped": (
        "node-offline",
        ["pcs constraint location m avoids node1 node2", "pcs cluster stop node3"],
        "m is DOWN: node3 is offline",
        "pcs cluster start node3",
    ),
    "dependency disabled": (
        "dependency-disabled",
        ["pcs resource disable grp"],
        "c is DOWN: grp is disabled, and other resources need it",
        "pcs resource enable grp",
    ),
    "first member of a group disabled": (
        "dependency-disabled",
        ["pcs resource disable a"],
        "(grp, c|c, grp) are DOWN: a is disabled, and other resources need it",
        "pcs resource enable a",
    ),
    "start fails everywhere": (
        "resource-failed",
        [fails("a", "start", *NODES), "pcs resource disable grp --wait", "pcs resource enable grp"],
        r"grp, c are DOWN: a failed to start \(.*",
        ".*",
    ),
    "promotion banned everywhere": (
        "leftover-constraint",
        [f"pcs resource ban p-clone {node} --promoted" for node in NODES],
        "p-clone is DOWN: p-clone still has a constraint from a ban or a move",
        "pcs resource clear p-clone",
    ),
    "address of a database that is promoted nowhere": (
        "leftover-constraint",
        [
            new("x"),
            "pcs constraint colocation add x with Promoted p-clone",
            *(f"pcs resource ban p-clone {node} --promoted" for node in NODES),
        ],
        "p-clone, x are DOWN: p-clone still has a constraint from a ban or a move",
        "pcs resource clear p-clone",
    ),
    "partner's last member disabled": (
        "dependency-disabled",
        ["pcs constraint delete ord-grp-c", "pcs resource disable b"],
        "c is DOWN: b is disabled, and other resources need it",
        "pcs resource enable b",
    ),
    "stopped and unmanaged": (
        "unmanaged",
        [f"{new('x')} meta is-managed=false"],
        "x is DOWN: x is unmanaged",
        "pcs resource manage x",
    ),
    "no quorum": (
        "no-quorum",
        ["pcs cluster stop node2 node3 --force"],
        ".* are DOWN: no quorum, because node2, node3 are missing",
        "pcs cluster start node2 node3",
    ),
    "fenced and off": (
        "node-fenced",
        ["pcs stonith fence node3 --off"],
        "node3 was fenced and is powered off",
        "pcs stonith unfence node3",
    ),
    "typo in the host list": (
        "unfenceable",
        ["pcs stonith update power pcmk_host_list=node1,nod2,node3 --force"],
        r"grp, c.* at risk: node2 cannot be fenced \(pcmk_host_list of power has 'nod2', .*",
        "pcs stonith update power pcmk_host_list=node1,node2,node3",
    ),
    "device banned from the other nodes": (
        "unfenceable",
        ["pcs constraint location power avoids node1 node3"],
        r".* at risk: node2 cannot be fenced \(power is banned from node1, node3\)",
        "pcs constraint delete location-power-node3--INFINITY",
    ),
    "device disabled": (
        "unfenceable",
        ["pcs stonith disable power --force"],
        r".* at risk: node1, node2, node3 cannot be fenced \(power is disabled\)",
        "pcs stonith enable power",
    ),
    "fencing disabled": (
        "fencing-disabled",
        ["pcs property set stonith-enabled=false --force"],
        "fencing is disabled",
        "pcs property set stonith-enabled=true",
    ),
    "misspelt boolean": (
        "invalid-property",
        ["crm_attribute -n stonith-enabled -v ture"],
        "stonith-enabled has the invalid value 'ture'",
        "pcs property set stonith-enabled=true",
    ),
    "all nodes in maintenance": (
        "all-in-maintenance",
        ["pcs node maintenance --all"],
        "all nodes are in maintenance",
        "pcs node unmaintenance --all",
    ),
    "all nodes in standby": (
        "all-in-standby",
        ["pcs node standby --all"],
        ".* are DOWN: all nodes are in standby",
        "pcs node unstandby --all",
    ),
    "only allowed node unhealthy": (
        "node-unhealthy",
        [
            "pcs property set node-health-strategy=migrate-on-red",
            "pcs constraint location m avoids node1 node2",
            "attrd_updater -N node3 -n #health-disk -U red",
        ],
        r"m is DOWN: node3 is unhealthy \(#health-disk=red\)",
        "attrd_updater --node node3 --name '#health-disk' --update green",
    ),
    "opt-in cluster without constraints": (
        "opt-in-cluster",
        ["pcs property set symmetric-cluster=false"],
        ".* are DOWN: symmetric-cluster is false, and no location constraint allows a node",
        "pcs property set symmetric-cluster=true",
    ),
    "stopped by a default": (
        "stopped-by-default",
        ["pcs resource defaults update target-role=Stopped"],
        "grp, .* are kept stopped by the default target-role=Stopped",
        "pcs resource defaults set update .* meta target-role=",
    ),
    "attribute of a rule changed": (
        "service-down",
        [
            "pcs node attribute node3 site=b",
            "pcs constraint location m rule id=r constraint-id=site score=-INFINITY site ne a",
        ],
        "m is DOWN: the rule of site bans m, because site is not set on .* and 'b' on node3",
        "pcs node attribute node3 site=a",
    ),
    "typo in a rule's node": (
        "service-down",
        ["pcs constraint location m rule score=-INFINITY #uname ne nod2"],
        r"m is DOWN: .* allows m only on 'nod2', which is not a node \(did you mean node2\?\)",
        "pcs constraint delete location-m",
    ),
    "declared as failed": (
        "resource-failed",
        [
            "pcs resource meta m migration-threshold=1",
            "pcs constraint location m avoids node1 node2",
            "crm_resource --wait",
            "crm_resource --fail -r m -N node3",
        ],
        r"m is DOWN: m has failed \(it was reported as failed on node3 by .*",
        "pcs resource cleanup m",
    ),
    "maintenance mode": (
        "maintenance-mode",
        ["pcs property set maintenance-mode=true"],
        "the cluster is in maintenance mode",
        "pcs property set maintenance-mode=false",
    ),
}


@pytest.mark.parametrize("trouble", TROUBLES)
def test_headline_names_the_cause_and_the_first_command_cures_it(cluster, trouble):
    code, steps, headline, command = TROUBLES[trouble]
    for step in steps:
        cluster.do(step) if isinstance(step, str) else step(cluster)
    cluster.wait(30)
    screen, found = first_screen(cluster), look(cluster)
    first = found["concerns"][0]
    assert first["code"] == code and re.fullmatch(headline, found["headline"])
    shown = with_program(first["command"], "paceline")
    assert re.fullmatch(command, first["command"]) and f"# {shown}" in screen
    others = [each["id"] for each in found["concerns"][1:]]
    assert others == (["node-standby:node3"] if trouble == "leftover ban" else [])
    if trouble == "start fails everywhere":
        assert "fail count" not in screen
        first["command"] = first["remedies"][-1]["command"]
    cluster.do(first["command"])
    cluster.wait(40)
    left = [each["id"] for each in look(cluster)["concerns"]]
    assert [each for each in left if each not in others and "recently-fenced" not in each] == []


def test_lost_node_that_cannot_be_fenced_is_one_incident_with_confirm_first(cluster):
    cluster.world.devices.trouble = "fail"
    cluster.machine("node2").power_off("the test")
    cluster.wait(45)
    screen, found = first_screen(cluster), look(cluster)
    assert re.match(
        r"X sim: grp, c.* DOWN.*: node2 stopped responding, and fencing it fails", screen
    )
    (incident,) = found["concerns"]
    assert incident["id"] == "node-lost:node2" and "confirm" not in incident["command"]
    assert incident["remedies"][0]["command"] == "pcs stonith confirm node2"
    assert screen.index("DANGER") < screen.index("paceline stonith confirm")
    states = {item["state"] for item in found["columns"][1]["items"]}
    assert states == {"DOWN (node lost)"}


def test_service_is_called_down_during_the_whole_failover(cluster):
    cluster.machine("node2").power_off("the test")
    seen = set()
    for _ in range(150):
        cluster.wait(0.1)
        found = look(cluster)
        items = [each for node in found["columns"] for each in node["items"]]
        if not any(each["name"] == "c" and each["state"] == "started" for each in items):
            assert re.match("[^:]*c[^:]* DOWN: node2 ", found["headline"])
            seen.add(found["concerns"][0]["code"])
    assert seen == {"node-lost", "node-fenced"}


def test_lost_majority_is_one_incident_whose_last_resort_is_the_real_cure(cluster):
    for node in ("node2", "node3"):
        cluster.machine(node).power_off("the test")
    cluster.wait(20)
    screen = first_screen(cluster)
    (incident,) = look(cluster)["concerns"]
    assert "DOWN or out of reach" in screen and incident["id"] == "no-quorum"
    assert screen.index("corrupt data") < screen.index("paceline stonith confirm node2 node3")


def test_remote_node_that_was_disconnected_is_not_called_fenced():
    with calm_cluster(is_empty=True, remotes=1) as cluster:
        cluster.change("pcs resource disable remote1")
        assert cluster.fenced() == []
        assert "was fenced" not in cluster.run("paceline overview").out


def test_change_is_not_blamed_for_a_single_failure_that_the_resource_recovered_from(cluster):
    cluster.change("pcs resource update c fake=new --force")
    fails("c", "monitor", "node2")(cluster)
    cluster.wait(20)
    screen = first_screen(cluster)
    assert "c has failed" in screen
    assert "changed the configuration:" not in screen.partition("Recent")[0]
    assert "ndo the change" not in screen
