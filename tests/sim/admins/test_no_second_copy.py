"""No command and no fault leaves a second copy of a service, or breaks an order.

The simulator's judge counts the copies at every start, and objects if the interlock was needed.
"""

import pytest
from calm_cluster import calm_cluster

from paceline.sim.admins.drawing import Line
from paceline.sim.agents import Trouble

SERVICE = "ocf:heartbeat:Dummy op stop timeout=60s"
PROMOTABLE = (
    "ocf:heartbeat:Stateful op demote timeout=60s monitor interval=10s role=Unpromoted"
    " monitor interval=9s role=Promoted promotable"
)
NODES = ("node1", "node2", "node3")
ELSEWHERE = (["node1"], ["node3"])
ALWAYS = 1000


@pytest.fixture
def cluster():
    """A copy that the cluster has forgotten outlives the deletion of all resources."""
    with calm_cluster(is_empty=True) as cluster:
        cluster.do("pcs cluster cib /root/empty.xml")
        yield cluster
        cluster.change("pcs cluster cib-push /root/empty.xml --config")
        assert services(cluster) == []
        assert cluster.violations() == []


def services(cluster):
    running = cluster.world.services.running()
    return [f"{c.resource} {c.identity} {c.node}" for c in running if "device:" not in c.resource]


def create(cluster, node, agent=SERVICE):
    cluster.push(
        f"pcs resource create R {agent}", f"pcs constraint location add prefer R {node} 50"
    )
    cluster.change()
    assert cluster.nodes_of("R") == [node]


def create_primary(cluster, name, *more):
    cluster.push(
        f"pcs resource create {name} {PROMOTABLE}",
        f"pcs constraint location {name}-clone rule role=Promoted score=5000 '#uname' eq node2",
        *more,
    )
    cluster.wait(20)
    assert cluster.nodes_of(name, is_promoted=True) == ["node2"]


def misbehave(cluster, node, resource, task, kind, runs=1):
    cluster.machine(node).agents.troubles[resource, task] = Trouble(kind, runs)


def cause_new_plan(cluster):
    """Have a plan made and run while whatever lingers is still in flight."""
    cluster.wait(5)
    cluster.do(f"pcs resource create marker {SERVICE} --disabled")
    cluster.wait(10)
    assert "marker" in cluster.do("cibadmin -Q -o status"), "it was probed"


def wait_online(cluster):
    cluster.wait(60)
    assert "Online: [ node1 node2 node3 ]" in cluster.do("pcs status --classic")


# A demotion or a stop that cannot run.


@pytest.mark.parametrize(
    "obstacle",
    [
        "pcs resource unmanage db",
        "pcs property set stonith-enabled=false",
        "pcs resource update data op stop on-fail=block",
    ],
    ids=["unmanaged", "stop-fails-without-fencing", "stop-fails-and-blocks"],
)
@pytest.mark.safety("0.2.0")
def test_no_second_primary_when_the_demotion_is_blocked(cluster, obstacle):
    create_primary(
        cluster,
        "P",
        f"pcs resource create data {SERVICE} --group base",
        f"pcs resource create db {SERVICE} --group base",
        "pcs constraint colocation add base with Promoted P-clone",
        "pcs constraint order promote P-clone then start base",
    )
    cluster.change(obstacle)
    misbehave(cluster, "node2", "data", "stop", "fail", ALWAYS)
    cluster.change("pcs node standby node2")
    assert cluster.nodes_of("P", is_promoted=True) == ["node2"]

    cluster.machine("node2").agents.troubles.clear()
    cluster.change("pcs resource manage db", "pcs resource cleanup data --strict")
    assert cluster.nodes_of("db") in ELSEWHERE
    assert cluster.nodes_of("P", is_promoted=True) == cluster.nodes_of("db")
    assert cluster.fenced() == []


def test_service_is_blocked_and_shown_when_it_does_not_stop_without_fencing(cluster):
    create(cluster, "node2")
    misbehave(cluster, "node2", "R", "stop", "fail")
    cluster.change("pcs property set stonith-enabled=false", "pcs resource disable R")
    assert "blocked" in cluster.do("pcs status --classic")
    assert cluster.nodes_of("R") == ["node2"]
    cluster.change("pcs resource cleanup R")
    assert cluster.nodes_of("R") == []


def test_start_waits_for_its_stop_when_ordered_sets_form_a_cycle(cluster):
    create(cluster, "node2")
    any_of = "sequential=false require-all=false"
    cluster.change(
        f"pcs resource create B {SERVICE} --disabled",
        f"pcs resource create C {SERVICE} --disabled",
        f"pcs constraint order set R C {any_of} set B setoptions symmetrical=false",
        f"pcs constraint order set B C {any_of} set R action=stop setoptions symmetrical=false",
    )
    misbehave(cluster, "node2", "R", "stop", "linger")
    cluster.push("pcs resource enable B", "pcs resource ban R node2")
    cause_new_plan(cluster)
    assert cluster.nodes_of("R") == ["node2"]
    cluster.change()
    assert len(cluster.nodes_of("R")) == 1


# A node leaves cleanly while a service runs on.


def leave_in_maintenance(cluster):
    create(cluster, "node2")
    cluster.change("pcs node maintenance node2")
    cluster.change("pcs cluster stop node2")


def come_back(cluster):
    cluster.do("pcs cluster start node2 --wait=60", "pcs node unmaintenance node2")
    wait_online(cluster)
    assert cluster.fenced() == []


@pytest.mark.safety("0.2.0")
def test_service_is_not_started_again_when_its_node_leaves_in_maintenance(cluster):
    leave_in_maintenance(cluster)
    for command in ("pcs status", "paceline why R"):
        assert "paceline release R node2" in cluster.do(command)
    come_back(cluster)
    assert cluster.events("R") == ["start R node2"]


def test_release_lets_a_service_start_that_was_stopped_by_hand(cluster):
    leave_in_maintenance(cluster)
    cluster.world.services.stop("R", "node2")
    cluster.wait(30)
    assert cluster.nodes_of("R") == []
    cluster.change("paceline release R node2 --force")
    assert cluster.nodes_of("R") in ELSEWHERE
    come_back(cluster)


def test_node_is_fenced_first_when_the_primary_it_left_behind_is_managed_again(cluster):
    create_primary(cluster, "P")
    cluster.change("pcs resource unmanage P-clone")
    cluster.change("pcs cluster stop node2")
    assert cluster.fenced() == []
    cluster.change("pcs resource manage P-clone")
    assert cluster.fenced() == ["node2"]
    wait_online(cluster)
    assert len(cluster.nodes_of("P", is_promoted=True)) == 1


def test_shutdown_lock_keeps_services_for_their_node(cluster):
    create(cluster, "node2")
    cluster.push(
        "pcs property set shutdown-lock=true",
        f"pcs resource create data {SERVICE} --group base",
        f"pcs resource create db {SERVICE} --group base",
        "pcs constraint location base prefers node2=50",
    )
    cluster.change()
    before = services(cluster)
    cluster.change("pcs cluster stop node2")
    assert services(cluster) == []
    assert "LOCKED" in cluster.do("pcs status resources")
    come_back(cluster)
    assert services(cluster) == before
    assert all(event.endswith("node2") for event in cluster.events("R", "data", "db"))


# No probe can find what was started.


@pytest.mark.safety("0.2.0")
def test_old_service_is_stopped_when_a_parameter_changes_before_a_refresh(cluster):
    create(cluster, "node2", "ocf:heartbeat:Dummy key=old")
    cluster.change(
        "pcs property set maintenance-mode=true",
        "pcs resource update R key=new",
        "pcs resource refresh R",
        "pcs property set maintenance-mode=false",
    )
    assert services(cluster) == ["R ocf:heartbeat:Dummy key=new node2"]


@pytest.mark.parametrize("node", ["node2", "node1"], ids=["in-place", "with-a-move"])
@pytest.mark.safety("0.2.0")
def test_old_agent_stops_the_service_when_the_agent_changes(cluster, node):
    create(cluster, "node2")
    cluster.push(
        "pcs resource delete R",
        "pcs resource create R ocf:heartbeat:Other",
        f"pcs constraint location R prefers {node}=500",
    )
    cluster.change()
    assert services(cluster) == [f"R ocf:heartbeat:Other {node}"]


# A new plan while an action is in flight.


def test_demotion_waits_for_the_demotion_in_flight_that_it_must_follow(cluster):
    create_primary(
        cluster,
        "Low",
        f"pcs resource create Up {PROMOTABLE}",
        "pcs constraint order promote Low-clone then promote Up-clone",
        "pcs constraint colocation add Promoted Up-clone with Promoted Low-clone",
    )
    misbehave(cluster, "node2", "Up", "demote", "linger")
    cluster.do("pcs resource meta Low-clone target-role=Unpromoted")
    cause_new_plan(cluster)
    assert cluster.world.services.working["Up", "node2"] == "demote"
    cluster.change()
    assert cluster.events("Up", "Low")[-2:] == ["demote Up node2", "demote Low node2"]


def test_stop_waits_for_the_stop_in_flight_of_a_clone_without_monitor(cluster):
    primitive = '<primitive id="Up" class="ocf" provider="heartbeat" type="Dummy"/>'
    cluster.change(
        "pcs resource op defaults update timeout=60s",
        f"pcs resource create base {SERVICE}",
        f"""cibadmin --create -o resources --xml-text '<clone id="Up-clone">{primitive}</clone>'""",
        "pcs constraint order base then Up-clone",
    )
    for node in NODES:
        misbehave(cluster, node, "Up", "stop", "linger")
    cluster.do("pcs resource disable base")
    cause_new_plan(cluster)
    assert [cluster.world.services.working["Up", node] for node in NODES] == ["stop"] * 3
    cluster.change()
    last = [event.rpartition(" ")[0] for event in cluster.events("Up", "base")[-4:]]
    assert last == ["stop Up"] * 3 + ["stop base"]


# Fencing.


def lose_node3_with_its_power_switch(cluster):
    """Cut off the node that runs R. It keeps R running, and fencing it fails."""
    cluster.do("pcs property set no-quorum-policy=freeze")
    create(cluster, "node3")
    cluster.world.devices.trouble = "fail"
    cluster.world.engine.cut([frozenset({3})])
    cluster.wait(20)
    assert ("node3", "failed") in [(e.target, e.said) for e in cluster.world.devices.ledger]


def check_recovery_waits_for_confirmation(cluster):
    cause_new_plan(cluster)
    assert "node3" in cluster.do("pcs status")
    assert cluster.nodes_of("R") == ["node3"]
    cluster.do(Line(argv=("pcs", "stonith", "confirm", "node3", "--force"), vouches_off="node3"))
    cluster.wait(20)
    assert cluster.nodes_of("R") in (["node1"], ["node2"])
    cluster.world.devices.trouble = ""
    cluster.world.engine.heal()


@pytest.mark.safety("0.2.0")
def test_expired_rule_does_not_turn_fencing_off(cluster):
    cluster.do("""cibadmin --create -o crm_config --xml-text '
        <cluster_property_set id="window">
          <rule id="window-rule" score="INFINITY">
            <date_expression id="window-end" operation="lt" end="2020-01-01"/>
          </rule>
          <nvpair id="window-fencing" name="stonith-enabled" value="false"/>
        </cluster_property_set>'""")
    cluster.do(
        "cibadmin --delete --xpath //nvpair[@id=\\'cib-bootstrap-options-stonith-enabled\\']"
    )
    lose_node3_with_its_power_switch(cluster)
    cluster.run("pcs resource refresh R")  # It cannot reach node3, so its exit status says nothing.
    check_recovery_waits_for_confirmation(cluster)
    wait_online(cluster)


def test_lost_nodes_are_fenced_without_quorum_when_the_policy_is_ignore(cluster):
    cluster.do("pcs property set no-quorum-policy=ignore")
    create(cluster, "node2")
    for node in ("node2", "node3"):
        cluster.machine(node).power_off("a power cut")
        cluster.machine(node).unplugged += 1
    cluster.wait(30)
    assert cluster.nodes_of("R") == ["node1"]
    assert sorted(cluster.fenced()) == ["node2", "node3"]
    for node in ("node2", "node3"):
        cluster.machine(node).unplugged -= 1
        cluster.machine(node).power_on()
    wait_online(cluster)


def test_node_is_not_fenced_at_a_cold_start_when_only_its_daemon_is_late(cluster):
    create(cluster, "node2")
    cluster.do("pcs property set dc-deadtime=3s", "pcs cluster stop --all")
    cluster.world.engine.start(3)
    cluster.do("pcs cluster start node1 node2")
    cluster.wait(20)
    status = cluster.do("pcs status --classic")
    assert "with quorum" in status
    assert "node3: pending" in status
    cluster.machine("node3").start_stack()
    wait_online(cluster)
    assert cluster.fenced() == []
    assert cluster.nodes_of("R") == ["node2"]


# A node disappears from the configuration.


def test_recovery_waits_when_the_entry_of_a_lost_node_is_deleted(cluster):
    lose_node3_with_its_power_switch(cluster)
    cluster.do(
        "pcs constraint delete prefer",
        """cibadmin --delete --xml-text '<node id="3" uname="node3"/>'""",
    )
    check_recovery_waits_for_confirmation(cluster)
    wait_online(cluster)


def test_recovery_waits_when_a_lost_node_is_removed(cluster):
    lose_node3_with_its_power_switch(cluster)
    cluster.do("pcs cluster node remove node3 --skip-offline")
    check_recovery_waits_for_confirmation(cluster)
