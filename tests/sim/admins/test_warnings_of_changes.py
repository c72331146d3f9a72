"""A change that introduces a mistake says so, and so do its previews."""

import json
from collections.abc import Iterator
from functools import partial

import pytest
from calm_cluster import CalmCluster, calm_cluster

from paceline.commands.dispatch.run import Session

ADDRESS = "pcs resource create vip ocf:heartbeat:IPaddr2 ip=192.0.2.30 --force"
SERVER = "pcs resource create web ocf:heartbeat:apache --force"
APART = "Nothing keeps the address vip on the same node as web"


@pytest.fixture
def cluster() -> Iterator[CalmCluster]:
    with calm_cluster() as made:
        yield made


def warned(cluster: CalmCluster, line: str) -> str:
    end = cluster.run(line)
    assert end is not None
    assert end.status == 0, end.err
    return end.err


def test_previews_warn_of_the_design_mistake_that_the_change_introduces(
    cluster: CalmCluster,
) -> None:
    cluster.do(ADDRESS)
    assert APART in warned(cluster, f"{SERVER} --dry-run")
    cluster.world.operators.network.hosts["node1"].write("/site.pcs", f"{ADDRESS}\n{SERVER}\n")
    assert APART in warned(cluster, "pcs cluster plan /site.pcs")
    assert APART in warned(cluster, "pcs cluster apply /site.pcs --dry-run")
    told = json.loads(cluster.do("pcs cluster plan /site.pcs --output-format=json"))
    assert APART in told["warnings"][0]
    assert APART in warned(cluster, SERVER)
    assert APART not in warned(cluster, "pcs resource meta web priority=1 --dry-run")


def test_resource_with_a_malformed_address_is_not_forecast_to_come_back(
    cluster: CalmCluster,
) -> None:
    cluster.do(ADDRESS)
    cluster.wait(10)
    line = "pcs resource update vip --force --dry-run ip="
    out = cluster.do(f"{line}192.0.2.300")
    assert "  vip: stays down\n" in out
    assert "vip: Its start would fail on every node" in out
    assert "resource cleanup" not in out
    assert "stays down" not in cluster.do(f"{line}192.0.2.31")


@pytest.mark.parametrize(
    ("line", "nodes"),
    [
        ("stonith disable power --force", "node1, node2, node3"),
        ("stonith delete power --force", "node1, node2, node3"),
        ("stonith update power pcmk_host_list=node1,node2,ndoe3 --force", "node3"),
        ("constraint location power avoids node2 node3", "node1"),
    ],
)
def test_change_that_leaves_a_node_without_fencing_warns(
    cluster: CalmCluster, line: str, nodes: str
) -> None:
    text = f"Warning: After this change, {nodes} cannot be fenced"
    assert text in warned(cluster, f"pcs {line} --dry-run")
    assert warned(cluster, f"pcs {line}").count(text) == 1
    assert "fenced" not in warned(cluster, "pcs resource meta a priority=1")


def test_fence_device_that_stops_only_during_the_command_is_no_reason_to_warn(
    cluster: CalmCluster,
) -> None:
    assert "fenced" not in warned(cluster, "pcs resource restart power --dry-run")
    assert "fenced" not in warned(cluster, "pcs resource restart power")


def test_preview_does_not_advise_enabling_what_is_deleted(cluster: CalmCluster) -> None:
    out = cluster.do("pcs resource delete c --dry-run")
    assert "due to its deletion" in out
    assert "resource enable" not in out


def test_status_on_a_terminal_names_a_problem_that_its_layout_hides(
    cluster: CalmCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paceline.sim.admins.shell.Session", partial(Session, is_terminal=True))
    cluster.do("pcs constraint location power avoids node2 node3")
    assert "node1 cannot be fenced" in warned(cluster, "pcs status")
