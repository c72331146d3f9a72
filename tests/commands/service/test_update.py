"""`service update` changes all that depends on an option, and keeps the user's own changes."""

import json
from pathlib import Path

import pytest
from tests.commands.examples.example_cluster import ExampleCluster
from tests.commands.service.hosts_with_servers import RUNNING, install
from tests.commands.service.test_add import NODES, STATUS_PAGE, WEB, Cluster
from tests.commands.system_in_memory import MemorySystem

from paceline.ports.host_calls import HostChanged, Listener

UPDATE = "paceline service update web"


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    cluster = Cluster(tmp_path)
    for system in map(cluster.system, NODES):
        system.interfaces = {system.addresses[0]: "eth0"}
    return cluster


def shown(cluster):
    return json.loads(cluster.run("paceline service show web --json"))


def members(cluster):
    lines = cluster.run("paceline resource group list").split()
    return lines[lines.index("web:") + 1 :]


def test_address_changes_with_its_check_in_one_step_that_can_be_undone(cluster):
    cluster.run(WEB)
    cluster.run("paceline service check add web http://192.168.222.30/health --interval 7s")
    cluster.run("paceline resource update web-server testregex=shop")
    before = cluster.versions
    assert (
        "web-ip"
        in cluster.run(f"{UPDATE} --address 192.168.222.29 --dry-run").partition("Expected")[2]
    )
    assert cluster.versions == before
    cluster.run(f"{UPDATE} --address 192.168.222.29")
    assert cluster.versions == before + 1
    check, config = shown(cluster)["check"], cluster.run("paceline resource config web")
    assert (check["url"], check["interval_ms"]) == ("http://192.168.222.29/health", 7000)
    assert all(each in config for each in ("ip=192.168.222.29", "nic=eth0", "testregex=shop"))
    cluster.run("paceline config undo")
    assert shown(cluster)["check"]["url"] == "http://192.168.222.30/health"


@pytest.mark.parametrize(
    ("other", "status"),
    [(f"{UPDATE} --more-addresses 192.168.222.28", 1), ("pcs resource meta web priority=3", 0)],
)
def test_update_is_refused_if_another_changed_the_same_meanwhile(
    cluster, other, status, monkeypatch
):
    cluster.run(WEB)
    inspect, others = MemorySystem.inspect, [other]

    def overtake(system, request):
        while others:
            cluster.run(others.pop())
        return inspect(system, request)

    monkeypatch.setattr(MemorySystem, "inspect", overtake)
    said = cluster.run(f"{UPDATE} --address 192.168.222.29", status)
    assert ("someone else changed resource web" in said) == bool(status)
    if status:
        assert shown(cluster)["options"]["address"] == "192.168.222.30/24"
        cluster.run(f"{UPDATE} --address 192.168.222.29")
        assert shown(cluster)["options"]["more-addresses"].startswith("192.168.222.28")
    else:
        assert "priority=3" in cluster.run("pcs resource config web")
    assert shown(cluster)["check"]["url"].startswith("http://192.168.222.29")


def test_address_that_was_changed_by_hand_can_be_changed_back(cluster):
    cluster.run(WEB)
    cluster.run("paceline resource update web-ip ip=192.168.222.29")
    assert shown(cluster)["options"]["address"] == "192.168.222.29/24"
    assert "update web-ip ip=192.168.222.30" in cluster.run(f"{UPDATE} --address 192.168.222.30/24")


def test_further_addresses_come_before_the_server_and_go_again(cluster):
    cluster.run(f"{WEB} --more-addresses 192.168.222.28")
    cluster.run(f"{UPDATE} --more-addresses 192.168.222.28,192.168.222.27,192.168.222.26")
    names = [f"web-ip-192.168.222.{n}" for n in (28, 27, 26)]
    assert members(cluster) == ["web-ip", *names, "web-server"]
    cluster.run(f"{UPDATE} --more-addresses none")
    assert members(cluster) == ["web-ip", "web-server"]


def test_port_changes_with_the_status_page_and_the_check(cluster):
    cluster.run(WEB)
    for system in map(cluster.system, NODES):
        system.write("/etc/apache2/ports.conf", "Listen 8080\n")
    assert "statusurl=http://127.0.0.2:8080/" in cluster.run(f"{UPDATE} --port 8080")
    assert "127.0.0.2:8080" in cluster.system("node2").paths[STATUS_PAGE].text
    assert shown(cluster)["check"]["url"] == "http://192.168.222.30:8080/"


def test_new_node_is_prepared_and_a_dropped_one_loses_the_service(cluster):
    cluster.run(f"{WEB} --nodes node1")
    assert "--take-over" in cluster.refused(f"{UPDATE} --nodes node2 --take-over=no")
    assert "is running on node2" in cluster.run(f"{UPDATE} --nodes node2")
    assert STATUS_PAGE in cluster.system("node2").paths
    assert cluster.system("node2").units["apache2"] != RUNNING


def test_unit_gets_an_address_and_a_check_that_moves_it(cluster):
    cluster.run("paceline service add unit web --unit redis-server")
    cluster.run(f"{UPDATE} --address 192.168.222.40/24 --port 6379")
    assert members(cluster) == ["web-ip", "web-unit"]
    check = shown(cluster)["check"]
    assert (check["url"], check["moves_service"]) == ("tcp://192.168.222.40:6379", True)


@pytest.mark.parametrize(
    ("options", "error"),
    [
        ("--address 192.168.222.32", "is already an address of node2"),
        ("--address 10.9.9.9", "has no interface in the network"),
        ("--more-addresses 192.168.222.30", "is given twice"),
        ("--port 25", "port 25 is already in use on node2"),
        ("--check ftp://192.168.222.30", "invalid check"),
        ("--nodes node9", "not one of the nodes"),
    ],
)
def test_bad_update_changes_nothing(cluster, options, error):
    cluster.run(WEB)
    cluster.system("node2").listeners = (Listener(address="*", port=25, program="exim"),)
    assert error in cluster.refused(f"{UPDATE} {options}")


def test_interface_is_named_only_if_all_nodes_have_it(cluster):
    system = cluster.system("node2")
    system.interfaces = {system.addresses[0]: "ens3"}
    assert "nic=" not in cluster.run(WEB)
    cluster.run("paceline resource update web-ip nic=eth0")
    assert "needs the interface eth0" in cluster.run("paceline service verify", 1)


def test_warm_is_switched_on_and_off_while_the_server_keeps_running(cluster):
    cluster.run(WEB)
    (node,) = shown(cluster)["nodes"]
    said = cluster.run(f"{UPDATE} --warm --more-addresses 192.168.222.28")
    assert "web-server" not in members(cluster)
    assert shown(cluster)["resources"] == ["web", "web-server-clone"]
    assert cluster.run("paceline status resources").count("Started: [ node1 node2 ]") == 1, said
    moved = cluster.run(f"paceline node standby {node} --dry-run").partition("Expected outage")[2]
    assert "web-ip" in moved
    assert "web-server:" not in moved.partition("Why")[0]
    cluster.run(f"{UPDATE} --warm=no")
    assert members(cluster)[-1] == "web-server"
    assert (shown(cluster)["nodes"], shown(cluster)["resources"]) == ([node], ["web"])
    tasks = [x.action for x in cluster.replicas[node].executed if "web-server" in x.action.resource]
    assert "stop" not in [each.task for each in tasks]
    assert "clone" not in cluster.run("paceline constraint --full")


def test_warm_is_offered_in_a_dialogue(cluster):
    cluster.files.write("answers", "192.168.222.30/24\ny\nn\ny\ny\n")
    assert "Warning" not in cluster.run("paceline service add web < answers")
    assert shown(cluster)["resources"] == ["web", "web-server-clone"]


def test_warm_address_leaves_before_its_server_stops(cluster):
    cluster.run(f"{WEB} --warm")
    (node,) = shown(cluster)["nodes"]
    cluster.run(f"paceline node standby {node} --wait")
    stops = [x.action.resource for x in cluster.replicas[node].executed if x.action.task == "stop"]
    assert [each for each in stops if each.startswith("web-")] == ["web-ip", "web-server"]
    cluster.run("paceline service remove web")
    assert "web" not in cluster.run("paceline resource config").replace("website", "")


def test_warm_address_does_not_wait_for_the_server_of_a_third_node(tmp_path):
    nodes = ("node1", "node2", "node3")
    cluster = ExampleCluster(tmp_path, nodes, ("property set stonith-enabled=false --force",))
    for name in nodes:
        install(cluster.network.nodes[name].system, cluster.network.nodes[name].addresses[0])
    cluster.run(f"{WEB} --warm")
    (active,) = shown(cluster)["nodes"]
    healthy, slow = (name for name in nodes if name != active)
    cluster.run(f"paceline constraint location web prefers {healthy}=1")
    cluster.run(f"paceline node standby {slow} --wait")
    usual, hanging = cluster.replicas.agent, ("start", slow)
    cluster.replicas.agent = lambda x: (
        None if (x.action.task, x.action.node) == hanging else usual(x)
    )
    cluster.run(f"paceline node unstandby {slow}")
    cluster.run(f"paceline node standby {active}")
    executed = [x.action for x in cluster.replicas[healthy].executed]
    assert ("web-ip", "start") in [(each.resource, each.task) for each in executed]


def test_stop_and_update_in_maintenance_mode_change_nothing(cluster):
    cluster.run(WEB)
    cluster.run("paceline property set maintenance-mode=true")
    before = cluster.versions
    for line in ("paceline service stop web", f"{UPDATE} --address 192.168.222.29"):
        assert "in maintenance" in cluster.run(line, 1)
    assert cluster.versions == before


@pytest.mark.parametrize("options", ["", "--warm"])
def test_restart_leaves_a_server_running_that_would_not_start_again(cluster, options):
    cluster.run(f"{WEB} {options}")
    cluster.system("node1").run = lambda _: HostChanged(status=1, err="Invalid command 'Lisen'")
    assert "Invalid command 'Lisen'" in cluster.refused("paceline service restart web")
    assert "successfully restarted" in cluster.run("paceline service restart web --force")


def test_warm_service_stays_with_the_only_server_that_answers(cluster):
    cluster.run(f"{WEB} --warm")
    cluster.system("node2").answer_site = lambda _, name: "HTTP status 503" * name.endswith(".30")
    for line in ("move web", "move web node2"):
        assert "node2 does not answer" in cluster.refused(f"paceline service {line}")
    assert "the one on node1 was left running" in cluster.run("paceline service restart web", 1)
    actions = [x.action for x in cluster.replicas["node1"].executed]
    assert not [x for x in actions if x.task == "stop" and x.resource.startswith("web-")]


@pytest.mark.parametrize("options", ["", "--warm", "--warm=no"])
def test_update_removes_the_ban_that_a_killed_one_of_an_older_release_has_left(cluster, options):
    cluster.run(f"{WEB} --warm")
    rule = "constraint-id=location-web-server-clone-ending score=-INFINITY '#uname ne node1'"
    cluster.run(f"pcs constraint location web-server-clone rule {rule}")
    assert "can fail over to node2" in cluster.run(f"{UPDATE} {options}")


def test_start_tries_again_after_it_has_failed_everywhere(cluster):
    cluster.run(WEB)
    cluster.run("paceline service stop web")
    assert "'web' is stopped" in cluster.refused("paceline service move web")
    cluster.replicas.failing = {("start", "node1"), ("start", "node2")}
    cluster.run("paceline service start web", 1)
    cluster.replicas.failing = set()
    assert "is running on" in cluster.run("paceline service start web")
