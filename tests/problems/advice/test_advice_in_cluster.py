"""Follow the advice about nodes, resources and settings, in the simulator.

The cluster has the group `grp` (a, b), `c` which follows it, `m`, the promotable `p-clone`, and
one fence device, `power`, for all nodes.
"""

from functools import partial

import pytest
from msgspec.structs import replace
from tests.problems.advice.following import Case, Step, follow
from tests.sim.admins.calm_cluster import CalmCluster, calm_cluster

from paceline.display.overview.situation import Situation, situation_of
from paceline.model.errors import check
from paceline.model.health.node_report import DeviceFault, NodeReport
from paceline.model.plan import Plan
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus
from paceline.sim.agents import Trouble
from paceline.sim.planner import Planner

NEW = "pcs resource create x ocf:heartbeat:Dummy"
NO_FENCING = "pcs property set stonith-enabled=false --force"
PAIR = {"nodes": 2, "is_empty": True}
GUESTS = {"is_empty": True, "has_watchdogs": True}
MOUNT = "pcs resource create x ocf:heartbeat:Filesystem device=/dev/vdb --force"
ON_THREE = "pcmk_host_list=node1,node2,node3 --force"


class Cluster(CalmCluster):
    def __init__(self, made: CalmCluster, patch: pytest.MonkeyPatch) -> None:
        super().__init__(made.world)
        self.patch = patch

    def type(self, line: str, on: str) -> tuple[int, str]:
        end = self.run(line, on)
        assert end is not None, line
        return end.status, end.out + end.err


def fails(task: str, node: str, kind: str = "fail") -> Step:
    return lambda x: x.machine(node).agents.troubles.update({("x", task): Trouble(kind, 1)})


def devices(trouble: str) -> Step:
    return lambda x: setattr(x.world.devices, "trouble", trouble)


def waits(seconds: int) -> Step:
    return lambda x: x.wait(seconds)


def unplug(node: str) -> Step:
    return lambda x: (x.unplug(node), setattr(x.machine(node), "unplugged", 1))


def plug_in(node: str) -> Step:
    def step(cluster: Cluster) -> None:
        cluster.world.devices.unplugged.discard(node)
        cluster.machine(node).unplugged = 0
        cluster.machine(node).power_on()
        cluster.wait(90)

    return step


def boot_without_cluster(node: str) -> Step:
    def step(cluster: Cluster) -> None:
        cluster.machine(node).has_cluster = False
        plug_in(node)(cluster)
        cluster.machine(node).has_cluster = True

    return step


def report(*faults: DeviceFault) -> Step:
    """The simulated daemons do not ask the devices, so node1 is made to report this."""
    reports = (NodeReport(node="node1", device_faults=faults),)
    return lambda x: setattr(
        x.world.operators.network, "distort", partial(replace, reports=reports)
    )


def scheduler_fails_on_x(cluster: Cluster) -> None:
    def with_bug(snapshot: Snapshot) -> Situation:
        check(all(each.id != "x" for each in snapshot.configuration.resources), "an injected bug")
        return situation_of(snapshot)

    cluster.patch.setattr("paceline.commands.problems.gather.situation_of", with_bug)


def scheduler_forgets_stops(cluster: Cluster) -> None:
    real = Planner.plan

    def with_bug(planner: Planner, configuration: bytes, status: ClusterStatus) -> Plan:
        plan = real(planner, configuration, status)
        return replace(plan, actions=tuple(x for x in plan.actions if x.task != "stop"))

    cluster.patch.setattr(Planner, "plan", with_bug)


def start_by_hand(cluster: Cluster) -> None:
    (copy,) = cluster.world.services.copies_of("x")
    cluster.world.services.start("x", "node1", copy.life, copy.identity)


def stop_by_hand(cluster: Cluster) -> None:
    cluster.world.services.stop("x", "node1")


X_ON_NODE2 = (f"{NEW} --disabled", "pcs constraint location x prefers node2=INFINITY",
              "pcs resource enable x --wait")  # fmt: skip
CASES = {
    "scheduler has a bug": Case("planning-failed", [NEW, scheduler_fails_on_x], options=PAIR),
    "plan would start a second copy": Case(
        "interlock-refused",
        [*X_ON_NODE2, scheduler_forgets_stops, "pcs constraint location x avoids node2 --force"],
        fix=[lambda x: x.patch.undo()],
        options=PAIR,
    ),
    "all resources stopped": Case(
        "stop-all-resources", ["pcs property set stop-all-resources=true"]
    ),
    "node in maintenance": Case("node-maintenance", ["pcs node maintenance node2"]),
    "standby after a failure": Case(
        "node-standby",
        [
            f"{NEW} op monitor interval=5s on-fail=standby --disabled",
            *X_ON_NODE2[1:],
            fails("monitor", "node2"),
        ],
    ),
    "process has died": Case(
        "resource-failed",
        [
            *X_ON_NODE2,
            "crm_resource --fail -r x -N node2",
        ],
        options=PAIR,
    ),
    "banned everywhere": Case(
        "service-down", [NEW, "pcs constraint location x avoids node1 node2 node3"]
    ),
    "no constraint in an opt-in cluster": Case(
        "service-down",
        [
            "pcs constraint location power prefers node1=0 node2=0",
            "pcs property set symmetric-cluster=false",
            NEW,
        ],
        options=PAIR,
    ),
    "fence device banned everywhere": Case(
        "resource-stopped",
        ["pcs constraint location power avoids node1 node2"],
        then="unfenceable",
        options=PAIR,
    ),
    "two copies": Case(
        "multiple-active",
        [
            *X_ON_NODE2,
            "pcs resource meta x multiple-active=block",
            start_by_hand,
            "pcs resource refresh x",
        ],
        fix=[stop_by_hand],
        options=PAIR,
    ),
    "fencing test has failed": Case(
        "fence-test-failed",
        [
            devices("fail"),
            lambda x: x.run("pcs stonith test node2 --yes"),
        ],
        fix=[devices(""), waits(90)],
        options=PAIR,
    ),
    "fencing test is overdue": Case(
        "fence-test-overdue",
        ["pcs stonith schedule set every=90d window=02:00-04:00"],
        fix=[lambda x: x.do("pcs stonith test node1", on="node2")],
        options=PAIR,
    ),
    "device does not answer": Case(
        "fence-device-unreachable",
        [report(DeviceFault(device="power", target="node2", reason="no answer"))],
        shows="pcmk_host_list",
    ),
    "device controls another machine": Case(
        "plug-off",
        [report(DeviceFault(device="power", target="node2", is_off=True))],
        shows="pcmk_host_list",
    ),
    "fenced and back": Case(
        "recently-fenced", ["pcs stonith fence node3", waits(90)], shows="(?i)node3 was .*fenced"
    ),
    "left running": Case(
        "recorded-active",
        [
            NO_FENCING,
            *X_ON_NODE2,
            "pcs property set maintenance-mode=true",
            "pcs cluster stop node2 --force",
            "pcs property set maintenance-mode=false",
        ],
        then="node-offline fencing-disabled",
        options=PAIR,
    ),
    "started without the other node": Case(
        "configuration-unconfirmed",
        [NO_FENCING, *X_ON_NODE2, unplug("node1"), waits(40), unplug("node2"), plug_in("node1")],
        fix=[boot_without_cluster("node2")],
        then="fencing-disabled",
        options=PAIR | {"quorum_device": "ffsplit"},
    ),
    "lost without fencing": Case(
        "node-assumed-down",
        [NO_FENCING, *X_ON_NODE2, unplug("node2")],
        fix=[boot_without_cluster("node2")],
        steps=(1,),
        then="fencing-disabled",
        options=PAIR,
    ),
    "other daemon not started": Case(
        "waiting-for-node",
        [
            "pcs cluster stop --all",
            lambda x: x.world.engine.start(2),
            "pcs cluster start node1",
        ],
        options=PAIR,
    ),
    "remote node disconnected": Case(
        "node-offline",
        ["pcs resource disable remote1 --wait"],
        shows="target-role|disabled",
        options={"is_empty": True, "remotes": 1},
    ),
    "stateless by default": Case(
        "stateless-ignored", [NEW, "pcs resource defaults update paceline-stateless=true --force"]
    ),
    "stateless without an address": Case(
        "stateless-ignored", [f"{NEW} meta paceline-stateless=true --force"]
    ),
    "shared disk of a guest has no reservations": Case(
        "unfenceable",
        [f"pcs stonith create scsi fence_scsi devices=/dev/vdc {ON_THREE}", MOUNT],
        options=GUESTS,
    ),
    "hypervisor of a guest with a shared disk is disabled": Case(
        "unfenceable",
        [f"pcs stonith create kvm fence_virsh {ON_THREE} --disabled", MOUNT],
        options=GUESTS,
    ),
    "guest with a shared disk is lost": Case(
        "node-lost",
        [f"{MOUNT} --disabled", *X_ON_NODE2[1:], unplug("node2"), waits(60)],
        then="node-fenced unfenceable",
        options=GUESTS,
    ),
    "node is lost while its fence device is disabled": Case(
        "node-lost",
        [*X_ON_NODE2, "pcs stonith disable power --force", unplug("node2"), waits(60)],
        fix=[lambda x: x.world.devices.unplugged.discard("node2")],
        then="node-fenced",
    ),
    "partner cannot be fenced": Case(
        "node-lost", [*X_ON_NODE2, unplug("node2"), waits(60)], then="node-fenced", options=PAIR
    ),
    "stop has failed, and so has fencing": Case(
        "node-unclean",
        [*X_ON_NODE2, devices("fail"), fails("stop", "node2"), "pcs resource disable x", waits(60)],
        fix=[unplug("node2")],
        then="node-fenced",
        options=PAIR,
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_first_step_works(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    with calm_cluster(**CASES[name].options or {}) as made:
        follow(Cluster(made, monkeypatch), CASES[name])
