"""`why` of a group is short, finds a ban anywhere in it, and shows the overview's problems."""

import json
from pathlib import Path

import pytest
from tests.history.kept_cluster import KeptCluster


@pytest.fixture
def cluster(tmp_path: Path) -> KeptCluster:
    cluster = KeptCluster(tmp_path)
    for name in ("db", "app"):
        cluster.pcs.ok(f"resource create {name} ocf:pacemaker:Dummy --group site")
    return cluster


def test_healthy_group_of_four_takes_three_lines(cluster: KeptCluster) -> None:
    assert cluster.pcs.ok("why site").splitlines() == [
        "Group site (ip, web, db, app) is started on b and will stay there.",
        "b was chosen, with score 0.",
        "a, c could run it, with score 0.",
    ]
    assert "a, c cannot run it: it must run with db in group site." in cluster.pcs.ok("why app")


@pytest.mark.parametrize("banned", ["site", "ip", "app"])
def test_member_is_told_of_a_ban_elsewhere_in_its_group(cluster: KeptCluster, banned: str) -> None:
    cluster.pcs.ok(f"resource ban {banned} b")
    assert f"location constraint cli-ban-{banned}-on-b" in cluster.pcs.ok("why web b")


def test_ban_is_followed_through_a_colocation(cluster: KeptCluster) -> None:
    cluster.pcs.ok("resource create backup ocf:pacemaker:Dummy")
    cluster.pcs.ok("constraint colocation add backup with site")
    cluster.pcs.ok("constraint location site avoids a")
    assert "cannot run there: location constraint location-site-a" in cluster.pcs.ok("why backup a")


def test_no_node_is_said_once_and_not_of_what_is_disabled(cluster: KeptCluster) -> None:
    cluster.pcs.ok("resource disable site")
    said = cluster.pcs.ok("why site")
    assert "no node" not in said.lower() and "`pcs resource enable site`" in said
    cluster.pcs.ok("resource enable site")
    cluster.pcs.ok("constraint location site avoids a b c")
    assert cluster.pcs.ok("why site").partition("Problem:")[0].lower().count("no node can") == 1


def test_failure_comes_with_the_change_before_it_and_the_undo_cures_it(
    cluster: KeptCluster,
) -> None:
    cluster.pcs.ok("constraint location site avoids a c")
    cluster.failing.add(("start", "b"))
    cluster.pcs.ok("resource update app trace_file=/typo")
    said = cluster.pcs.ok("why site")
    assert "root (pcs on a) changed the configuration: resource app trace_file: (not set)" in said
    problem = json.loads(cluster.pcs.ok("why app --json"))["problems"][0]
    command = problem["remedies"][0]["command"]
    assert command == "pcs resource update app trace_file=" and f"  {command}\n" in said
    cluster.failing.clear()
    cluster.pcs.ok(command.removeprefix("pcs "))
    assert cluster.pcs.ok("why site").startswith("Group site (ip, web, db, app) is started on ")
