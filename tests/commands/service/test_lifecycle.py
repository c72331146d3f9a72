"""What happens to a service after `service add`: moves, repeats, changes with pcs, removal."""

import json
from pathlib import Path

import msgspec
import pytest
from tests.commands.service.test_add import STATUS_PAGE, WEB, Cluster

from paceline.model.service.check_result import RESULT_PREFIX, CheckResult
from paceline.ports.host_calls import UnitState


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path)


def nodes_of(cluster: Cluster) -> list[str]:
    cluster.replicas.rest()
    return json.loads(cluster.run("paceline service show web --json"))["nodes"]


@pytest.mark.parametrize("line", [WEB, "paceline service add unit web --unit redis-server"])
def test_service_does_not_move_back_to_a_node_that_returns(cluster: Cluster, line: str) -> None:
    cluster.run(line)
    cluster.run("paceline node standby node1 --wait")
    cluster.run("paceline resource create other ocf:pacemaker:Dummy meta priority=1")
    cluster.run("paceline constraint location other prefers node2")
    cluster.run("paceline node unstandby node1 --wait")
    assert nodes_of(cluster) == ["node2"]


def test_default_stickiness_is_not_overridden(cluster: Cluster) -> None:
    cluster.run("paceline resource defaults update resource-stickiness=0")
    assert "stickiness" not in cluster.run(WEB)


@pytest.mark.parametrize(
    ("more", "error"),
    [("--wait=soon", "'soon' is not a valid number"), ("'a b'", "invalid service name 'a b'")],
)
def test_mistake_is_found_before_any_change(cluster: Cluster, more: str, error: str) -> None:
    assert error in cluster.refused(f"{WEB} {more}")


def test_ban_of_another_node_causes_no_warning_about_files(cluster: Cluster) -> None:
    assert "Validation" not in cluster.run(f"{WEB} --nodes node2")


def test_take_over_that_fails_puts_back_what_it_found(cluster: Cluster) -> None:
    cluster.replicas.failing = {("start", "node1"), ("start", "node2")}
    assert "apache2 runs as before" in " ".join(cluster.run(WEB, 1).split())
    assert cluster.changes("node2")[-2:] == ["systemctl enable apache2", "systemctl start apache2"]
    assert not any("paceline-status" in path for path in cluster.system("node2").paths)
    assert "No services" in cluster.run("paceline service list")


def test_repeated_add_tries_a_failed_start_again(cluster: Cluster) -> None:
    for node in ("node1", "node2"):
        cluster.system(node).units["apache2"] = UnitState(is_installed=True)
        cluster.system(node).listeners = ()
    cluster.replicas.failing = {("start", "node1"), ("start", "node2")}
    assert "is configured, but is not running" in cluster.run(WEB, 1)
    cluster.replicas.failing = set()
    assert "Service 'web' is running on" in cluster.run(WEB)


def test_repeated_add_leaves_a_disabled_service_and_says_so(cluster: Cluster) -> None:
    cluster.run(WEB)
    cluster.run("paceline resource disable web --wait")
    assert "To start it: paceline resource enable web" in cluster.refused(WEB)


@pytest.mark.parametrize(
    "line",
    ["property set maintenance-mode=true", "resource unmanage web", "node maintenance node1"],
)
def test_service_that_cannot_be_stopped_is_not_removed(cluster: Cluster, line: str) -> None:
    cluster.run(WEB)
    cluster.run(f"paceline {line}")
    assert "would keep running on node1" in cluster.refused("paceline service remove web")


def test_silent_node_does_not_keep_the_others_from_being_cleaned(cluster: Cluster) -> None:
    cluster.run(WEB)
    cluster.network.silent.add("node2")
    assert "node2 was not cleaned up" in cluster.run("paceline service remove web")
    assert STATUS_PAGE not in cluster.system("node1").paths


def fail_check(cluster: Cluster, url: str, problem: str = "no route") -> str:
    cluster.replicas.rest()
    result = CheckResult(
        node="node2", resource="web", url=url, since_ms=cluster.replicas.wall_ms, problem=problem
    )
    attributes = {f"{RESULT_PREFIX}web": msgspec.json.encode(result).decode()}
    assert cluster.set_attributes(attributes, node="node2", private=True).is_ok
    return cluster.replicas.pcs("overview --json")[1]


def test_check_of_the_former_address_is_no_outage(cluster: Cluster) -> None:
    url = "http://192.168.222.30:80/health"
    cluster.run(WEB)
    cluster.run(f"paceline service check add web {url}")
    cluster.run("paceline resource update web-ip ip=192.168.222.29")
    said = fail_check(cluster, url)
    assert "is DOWN" not in said
    assert "paceline service update web" in said
    assert "already configured" in cluster.run(WEB.replace(".30", ".29"))
    cluster.run("paceline service update web")
    assert "http://192.168.222.29:80/health" in cluster.run("paceline service list")


def test_check_through_another_address_is_an_outage(cluster: Cluster) -> None:
    cluster.run(WEB)
    cluster.run("paceline service check add web http://192.0.2.1/")
    assert "web is DOWN" in fail_check(cluster, "http://192.0.2.1/")


def test_undo_skips_what_an_agent_has_changed_since(cluster: Cluster) -> None:
    cluster.run("paceline resource create mine ocf:pacemaker:Dummy")
    cluster.run("crm_attribute --node node1 --name master-db --update 990")
    cluster.run("paceline config undo")
    document = cluster.run("paceline cluster cib")
    assert ('id="mine"' in document, "master-db" in document) == (False, True)


def test_wrong_option_is_named_as_it_was_typed(cluster: Cluster) -> None:
    assert "option '--ip' is not" in cluster.refused("paceline service add web --ip 192.0.2.1")


def test_place_in_a_group_is_not_ignored_after_the_keyword(cluster: Cluster) -> None:
    cluster.run(WEB)
    cluster.run("paceline resource create x ocf:pacemaker:Dummy group web --before web-server")
    assert "web-ip x web-server" in cluster.run("paceline resource group list")


def test_outage_in_maintenance_is_blamed_on_it(cluster: Cluster) -> None:
    cluster.run(WEB)
    cluster.run("paceline property set maintenance-mode=true")
    first = json.loads(fail_check(cluster, "http://192.168.222.30:80/"))["concerns"][0]
    assert (first["impact"], first["code"]) == ("", "maintenance-mode")
    assert first["consequences"][0]["title"] == "web is in maintenance, and does not serve clients"


def test_overview_calls_a_move_a_move_and_leaves_out_the_bookkeeping(cluster: Cluster) -> None:
    cluster.run(WEB)
    cluster.run("paceline service move web node2")
    cluster.run("crm_attribute --node node1 --name master-db --update 990")
    cluster.replicas.rest()
    newest = json.loads(cluster.run("paceline overview --json"))["happenings"][0]
    assert newest["what"].endswith(" asked to move web to node2. web moved from node1 to node2.")
