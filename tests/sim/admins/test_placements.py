"""What the scheduler decides really happens, and `why` explains it: clones, groups and more."""

import pytest
from calm_cluster import calm_cluster

DUMMY = "ocf:heartbeat:Dummy"
OTHER = {"node1": "node2", "node2": "node1"}


@pytest.fixture
def cluster():
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.change("pcs property set stonith-enabled=false")
        yield cluster
        assert cluster.violations() == []


def check_why(cluster, resource, *reasons):
    said = cluster.do(f"paceline why {resource}")
    assert all(reason in said for reason in reasons), said


def test_clone_runs_once_a_node_and_leaves_the_one_in_standby(cluster):
    cluster.change(f"pcs resource create Agent {DUMMY} clone")
    assert cluster.nodes_of("Agent") == ["node1", "node2"]
    check_why(cluster, "Agent", "and will stay there")
    cluster.change("pcs node standby node2")
    assert cluster.nodes_of("Agent") == ["node1"]
    check_why(cluster, "Agent", "node2 cannot run it: the node is in standby.")
    cluster.change("pcs node unstandby node2")
    assert cluster.nodes_of("Agent") == ["node1", "node2"]


def test_group_starts_in_order_and_moves_as_a_whole(cluster):
    members = ("Disk", "Mount", "Server")
    cluster.do(*(f"pcs resource create {name} {DUMMY} --group Web --disabled" for name in members))
    cluster.change(*(f"pcs resource enable {name}" for name in reversed(members)))
    (first,) = cluster.nodes_of("Disk")
    second = OTHER[first]
    cluster.change(f"pcs constraint location Web prefers {second}=INFINITY")
    assert cluster.events(*members) == [
        *(f"start {name} {first}" for name in members),
        *(f"stop {name} {first}" for name in reversed(members)),
        *(f"start {name} {second}" for name in members),
    ]
    check_why(cluster, "Disk", f"{second} was chosen", f"location-Web-{second}-INFINITY")


def test_service_follows_its_ticket(cluster):
    cluster.change(
        f"pcs resource create Site {DUMMY} --disabled",
        "pcs constraint ticket add TicketA Site loss-policy=stop",
        "pcs resource enable Site",
    )
    check_why(cluster, "Site", "Site is stopped", "Ticket TicketA is not granted")
    assert cluster.nodes_of("Site") == []
    cluster.change("crm_ticket --ticket TicketA --grant --force")
    assert len(cluster.nodes_of("Site")) == 1
    check_why(cluster, "Site", "and will stay there")
    cluster.change("crm_ticket --ticket TicketA --revoke --force")
    assert cluster.nodes_of("Site") == []
    check_why(cluster, "Site", "Site is stopped", "Ticket TicketA is not granted")


def test_resource_that_does_not_fit_waits_until_there_is_room(cluster):
    cluster.do(
        "pcs property set placement-strategy=balanced",
        "pcs node utilization node1 memory=1000",
        "pcs node utilization node2 memory=500",
    )
    for name, memory, priority in (("Large", 900, 3), ("Small", 400, 2), ("Last", 300, 1)):
        cluster.do(
            f"pcs resource create {name} {DUMMY} meta priority={priority} --disabled",
            f"pcs resource utilization {name} memory={memory}",
        )
    cluster.change("pcs resource enable Large Small Last")
    assert [*map(cluster.nodes_of, ("Large", "Small", "Last"))] == [["node1"], ["node2"], []]
    check_why(cluster, "Last", "Last is stopped", "not enough capacity is left")
    cluster.change("pcs node utilization node2 memory=700")
    assert cluster.nodes_of("Last") == ["node2"]


def test_simulations_of_the_running_cluster_change_nothing(cluster):
    cluster.change(f"pcs resource create Agent {DUMMY}")
    (here,) = cluster.nodes_of("Agent")
    nothing = cluster.do("crm_simulate -L -S")
    assert "Transition Summary:" in nothing
    assert "Agent" not in nothing.partition("Transition Summary:")[2].partition("Revised")[0]
    lost = cluster.do(f"crm_simulate -L -S -d {here}")
    assert f"Taking node {here} offline" in lost
    assert f"Started {OTHER[here]}" in lost.partition("Revised Cluster Status:")[2]
    assert f"  {here}: " in cluster.do("paceline why Agent --scores")
    cluster.wait(10)
    assert cluster.events("Agent") == [f"start Agent {here}"]


def test_option_makes_no_watchdog_and_status_says_so(cluster):
    cluster.do("crm_attribute -t crm_config -n have-watchdog -v true")
    assert "this cluster has no watchdog fencing" in cluster.do("pcs status --full")
    assert "have-watchdog=true has no effect" in cluster.run("crm_verify -L -V").err
    cluster.do("crm_attribute -t crm_config -n have-watchdog -v false")
    assert "watchdog fencing" not in cluster.do("pcs status --full")


@pytest.mark.safety("0.3.1")
def test_dry_run_of_a_push_shows_the_stop_and_changes_nothing(cluster):
    cluster.change(f"pcs resource create Agent {DUMMY}")
    cluster.do("pcs cluster cib new.xml", "pcs -f new.xml resource disable Agent")
    said = cluster.do("pcs cluster cib-push new.xml --config --dry-run")
    cluster.wait(10)
    assert len(cluster.nodes_of("Agent")) == 1
    assert "Stop Agent" in " ".join(said.split())
