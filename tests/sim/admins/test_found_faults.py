"""Faults that real commands found in the simulator, each reduced to a few commands."""

import pytest
from calm_cluster import calm_cluster

from paceline.model.identifiers import NodeId
from paceline.sim.admins.drawing import Line
from paceline.sim.agents import Trouble
from paceline.sim.faults import Fault


def test_change_is_not_reported_as_refused_when_it_is_sent_again_without_quorum() -> None:
    with calm_cluster() as cluster:
        world, first, second = cluster.world, cluster.machine("node1"), cluster.machine("node2")
        assert second.daemon is not None
        replica, before = second.daemon.replica, second.daemon.replica.version
        first.disk.is_failing = True
        job = world.operators.type(Line(argv=("pcs", "resource", "disable", "d")), first)
        while replica.version == before:
            cluster.wait(0.0001)
        world.engine.cut([frozenset({NodeId(1)})])
        world.devices.trouble = "fail"
        first.kill_daemon()
        cluster.wait(60)
        assert "Stopped (disabled)" in cluster.do("pcs status resources", on="node2")
        assert job.end is not None
        assert "it is unknown whether it took effect" in job.end.err


def test_new_agent_is_probed_on_every_node_when_the_agent_was_changed() -> None:
    with calm_cluster() as cluster:
        cluster.do("""cibadmin --modify --xml-text '<primitive id="d" type="Stateful"/>'""")
        cluster.wait(30)
        status = cluster.world.operators.sight(cluster.machine("node1")).status
        for node in status.nodes:
            assert {row.agent_type for row in node.history if row.resource == "d"} == {"Stateful"}


NEW_DEFINITIONS = pytest.mark.parametrize(
    ("change", "identity"),
    [
        ("pcs resource update m key=other", "ocf:heartbeat:Dummy key=other"),
        ("""cibadmin -M -X '<primitive id="m" type="Stateful"/>'""", "ocf:heartbeat:Stateful"),
    ],
)


@NEW_DEFINITIONS
def test_migrated_copy_is_stopped_when_its_definition_changes_during_the_migration(
    change: str, identity: str
) -> None:
    with calm_cluster() as cluster:
        services = cluster.world.services
        (source,) = services.nodes_of("m")
        cluster.machine(source).agents.troubles[("m", "migrate_to")] = Trouble("slow", 1)
        cluster.do(f"pcs resource ban m {source}")
        cluster.wait(0.3)
        cluster.do(change)
        cluster.wait(60)
        assert [copy.identity for copy in services.copies_of("m")] == [identity]
        assert not cluster.violations()


@NEW_DEFINITIONS
@pytest.mark.parametrize("move", ["pcs resource ban m", "pcs node standby"])
def test_resource_restarts_when_it_is_to_move_with_a_new_definition(
    move: str, change: str, identity: str
) -> None:
    with calm_cluster() as cluster:
        (source,) = cluster.world.services.nodes_of("m")
        cluster.do(
            "pcs property set maintenance-mode=true",
            f"{move} {source}",
            change,
            "pcs property unset maintenance-mode",
        )
        cluster.wait(60)
        (copy,) = cluster.world.services.copies_of("m")
        assert (copy.identity, copy.node == source) == (identity, False)
        assert not cluster.violations()


@pytest.mark.parametrize("options", ["", "--skip-offline"])
def test_node_is_not_removed_from_a_stopped_cluster_while_it_runs_resources(options: str) -> None:
    with calm_cluster() as cluster:
        cluster.do("pcs constraint location d prefers node3")
        cluster.wait(10)
        cluster.do("pcs node maintenance node3", "pcs cluster stop node1 node2 --force")
        cluster.do("pcs cluster stop node3 --force")
        end = cluster.run(f"pcs cluster node remove node3 {options}")
        assert end is not None
        assert end.status == 1
        assert "may still be running there" in end.err
        assert cluster.machine("node3").has_cluster

        cluster.machine("node3").power_off("reboot")
        cluster.machine("node3").power_on()
        cluster.wait(40)
        cluster.do("pcs cluster stop --all", "pcs cluster node remove node3")


@pytest.mark.parametrize("is_cold", [True, False], ids=["unseen", "lost"])
def test_unseen_node_that_is_removed_is_fenced_before_its_resources_are_recovered(is_cold):
    with calm_cluster() as cluster:
        cluster.do("pcs constraint location d prefers node3")
        cluster.wait(10)
        cluster.world.devices.trouble = "fail"
        cluster.machine("node3").power_off("crash")
        cluster.wait(10)
        for machine in (cluster.machine("node1"), cluster.machine("node2")):
            machine.kill_daemon()
            if is_cold:
                machine.disk.volatile = b""
        cluster.wait(10)
        end = cluster.run("pcs cluster node remove node3 --skip-offline")
        assert "pcs stonith confirm node3" in end.err
        cluster.wait(30)
        assert cluster.nodes_of("d") == []

        cluster.do("pcs stonith confirm node3 --yes", "pcs cluster node clear node3")
        cluster.wait(20)
        assert "Started" in cluster.do("pcs status resources d")
        assert "node3" not in cluster.do("pcs status nodes")


def test_dependent_does_not_start_on_a_promotion_whose_demotion_has_lost_its_daemon() -> None:
    with calm_cluster(is_empty=True) as cluster:
        cluster.change(
            "pcs resource create P ocf:heartbeat:Stateful promotable",
            "pcs resource create D ocf:heartbeat:Dummy",
            "pcs constraint order promote P-clone then D",
            "pcs constraint location D prefers node2",
            "pcs resource move P-clone node3 --promoted",
        )
        before = len(cluster.events("D"))
        cluster.do("pcs resource clear P-clone", "crm_resource -B -r P-clone --promoted -N node3")
        while cluster.world.services.working.get(("P", "node3")) != "demote":
            cluster.wait(0.002)
        cluster.machine("node3").kill_daemon()
        cluster.wait(60)
        assert cluster.events("D")[before:] == ["stop D node2", "start D node2"]
        assert cluster.violations() == []


def test_repairs_drop_the_entry_of_a_removed_node_that_an_old_file_has_brought_back() -> None:
    with calm_cluster(nodes=4, is_empty=True, has_watchdogs=True) as cluster:
        cluster.change("pcs cluster cib /root/old.xml", "pcs cluster node remove node4")
        cluster.do("pcs cluster cib-push /root/old.xml --config")
        while cluster.world.operators.repair():
            cluster.wait(1)
        assert "node4" not in cluster.do("cibadmin --query --scope nodes")


def test_repairs_wait_for_a_node_that_still_stops_for_an_interrupted_removal() -> None:
    with calm_cluster(nodes=4, is_empty=True) as cluster:
        operators, leaving = cluster.world.operators, cluster.machine("node4")
        cluster.change("pcs resource create R ocf:heartbeat:Dummy", "pcs resource move R node4")
        leaving.agents.troubles["R", "stop"] = Trouble("hang", 1)
        remove = Line(argv=("pcs", "cluster", "node", "remove", "node4"))
        operators.type(remove, cluster.machine("node1"))
        while cluster.world.services.working.get(("R", "node4")) != "stop":
            cluster.wait(0.01)
        operators.stop_work()
        assert operators.repair() == "a call of an interrupted command does not end on node4"


@pytest.mark.parametrize(("kind", "first"), [("Mandatory", "base"), ("Optional", "R")])
def test_dependent_does_not_start_on_the_old_state_of_a_lost_remote_node(kind, first) -> None:
    with calm_cluster(nodes=2, is_empty=True, remotes=1) as cluster:
        cluster.push(
            "pcs resource create base ocf:heartbeat:Dummy",
            "pcs resource create R ocf:heartbeat:Dummy",
            "pcs constraint location base prefers remote1",
            "pcs constraint location R prefers node1=20",
            "pcs constraint location add no-R R remote1 score=-INFINITY resource-discovery=never",
            "pcs constraint location remote1 prefers node1=20",
            f"pcs constraint order base then R kind={kind}",
        )
        cluster.change()
        cluster.world.remotes["remote1"].suffer(Fault(0, "remote-crash", (), 20_000), [])
        cluster.machine("node1").power_off("crash")
        cluster.wait(120)
        starts = [each for each in cluster.events("base", "R") if each.startswith("start")]
        assert [each.split()[1] for each in starts[:3]] == ["base", "R", first]


def test_dead_instance_whose_failed_demotion_is_ignored_is_started_again():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.change(
            "pcs resource create db ocf:heartbeat:Stateful op monitor interval=10s role=Promoted"
            " on-fail=ignore promotable meta clone-max=1 --no-default-ops"
        )
        (node,) = cluster.nodes_of("db")
        cluster.world.services.stop("db", node, what="died")
        cluster.wait(15)
        cluster.do("pcs resource meta db-clone target-role=Unpromoted")
        cluster.wait(2)
        cluster.do("pcs resource meta db-clone target-role=")
        cluster.wait(30)
        assert len(cluster.nodes_of("db", is_promoted=True)) == 1
