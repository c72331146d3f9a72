"""`--stateless` marks a web service's addresses, and is refused where that would be unsafe."""

import json

import pytest
from tests.commands.service.test_add import NFS, NODES, WEB, Cluster

from paceline.ports.host_calls import HostChanged

UPDATE = "paceline service update web"
MARK = "+ pcs resource meta web paceline-stateless=true"
ROUTES = "default via 192.168.222.1 dev eth0 proto static\n"


def set_routes(system, routes):
    usual = system.run
    system.run = lambda x: HostChanged(out=routes) if x.argv[0] == "ip" else usual(x)


@pytest.fixture
def cluster(tmp_path):
    cluster = Cluster(tmp_path)
    for system in map(cluster.system, NODES):
        system.interfaces = {system.addresses[0]: "eth0"}
        set_routes(system, ROUTES)
    return cluster


def shown(cluster):
    return json.loads(cluster.run("paceline service show web --json"))


def test_foresee_does_not_count_on_a_successor_that_is_not_ready(cluster):
    cluster.run(f"{WEB} --stateless")
    cluster.system("node2").programs.discard("apache2ctl")
    cluster.run("paceline service verify web", 1)
    assert "web cannot fail over" in cluster.run("paceline service list")
    assert "node2 is not ready to take over web" in cluster.run("paceline foresee --only node1", 1)


def test_new_service_is_warm_and_marked_and_has_a_successor(cluster):
    said = cluster.run(f"{WEB} --stateless")
    assert MARK in said
    assert "Warning" not in said
    record = shown(cluster)
    assert (record["options"]["warm"], record["options"]["stateless"]) == ("yes", "yes")
    assert record["stateless"]["successor"] == "node2"
    assert "web is stateless: node2 can take it over at once." in cluster.run(
        "paceline service list"
    )
    assert "already configured" in cluster.run(f"{WEB} --stateless")
    cluster.run("paceline node standby node2 --wait")
    assert "because no other node is ready" in cluster.run("paceline service show web")
    cluster.run("paceline service remove web")
    assert "stateless" not in cluster.run("paceline config")


def test_update_switches_it_on_and_off_without_a_restart_of_the_address(cluster):
    cluster.run(WEB)
    assert shown(cluster)["stateless"] is None
    assert MARK in cluster.run(f"{UPDATE} --stateless")
    assert shown(cluster)["resources"] == ["web", "web-server-clone"]
    cluster.run(UPDATE)
    assert shown(cluster)["stateless"]["successor"] == "node2"
    assert "update web --stateless=no --warm=no" in cluster.refused(f"{UPDATE} --warm=no")
    cluster.run(f"{UPDATE} --stateless=no")
    record = shown(cluster)
    assert (record["stateless"], record["options"]["warm"]) == (None, "yes")
    actions = [x.action for x in cluster.replicas["node1"].executed]
    assert not [x for x in actions if (x.resource, x.task) == ("web-ip", "stop")]


def test_mark_is_the_only_state_and_survives_an_export(cluster):
    cluster.run(f"{WEB} --warm")
    assert "Warning" not in cluster.run("pcs resource meta web paceline-stateless=true")
    assert shown(cluster)["options"]["stateless"] == "yes"
    assert "neither true nor false" in cluster.refused("pcs resource meta web paceline-stateless=x")
    cluster.run("paceline cluster export > saved.yaml")
    cluster.run("pcs resource meta web paceline-stateless=")
    assert "stateless" not in shown(cluster)["options"]
    cluster.run("paceline cluster apply saved.yaml --yes")
    assert shown(cluster)["stateless"]["successor"] == "node2"


@pytest.mark.parametrize(("answer", "is_stateless"), [("y", True), ("", False)])
def test_it_is_offered_in_a_dialogue_after_warm(cluster, answer, is_stateless):
    cluster.files.write("answers", f"192.168.222.30/24\ny\n{answer}\ny\ny\n")
    assert (MARK in cluster.run("paceline service add web < answers")) == is_stateless


def test_it_is_refused_for_other_kinds_without_warm_and_in_a_cloud(cluster):
    assert "not for a service of the kind 'nfs'" in cluster.refused(f"{NFS} --stateless")
    assert "cannot be used with --warm=no" in cluster.refused(f"{WEB} --stateless --warm=no")
    cluster.network.nodes["node2"].platform = "aws"
    assert "node2 runs on AWS" in cluster.refused(f"{WEB} --stateless")


def test_it_is_refused_for_an_address_that_others_depend_on_and_with_a_disk(cluster):
    cluster.run(f"{WEB} --warm")
    cluster.run("pcs resource create db ocf:pacemaker:Dummy")
    cluster.run("pcs constraint colocation add db with web id=tie")
    assert "the constraint tie ties it" in cluster.refused(f"{UPDATE} --stateless")
    cluster.run("pcs constraint delete tie")
    cluster.run("pcs resource group add web db")
    assert "db is not an IPaddr2 address" in cluster.refused(f"{UPDATE} --stateless")


def test_network_without_a_gateway_gets_a_warning(cluster):
    set_routes(cluster.system("node2"), "default via 10.0.0.1 dev eth1\n")
    assert "192.168.222.30 has no gateway on node2." in cluster.run(f"{WEB} --stateless")


def test_disabled_fencing_is_a_problem_only_for_what_is_not_stateless(cluster):
    views = ("overview", "status --full", "stonith coverage")
    cluster.run(f"{WEB} --stateless")
    for view in views:
        assert "encing is disabled" not in cluster.run(f"paceline {view}")
    said = cluster.run("paceline service add unit cache --unit redis-server")
    assert "Fencing is disabled, but is now needed for cache:" in said
    for view in views:
        assert "encing is disabled" in cluster.run(f"paceline {view}")
    assert "Fencing is needed for cache." in cluster.run("paceline overview --json")
