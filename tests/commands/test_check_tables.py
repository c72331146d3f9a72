"""`stonith coverage` and `foresee table`, which the web UI shows."""

import json
from pathlib import Path

import pytest
from tests.history.kept_cluster import KeptCluster

from paceline.commands.foresee import RESOURCES_MAX


@pytest.fixture
def cluster(tmp_path: Path) -> KeptCluster:
    return KeptCluster(tmp_path)


def test_coverage_has_the_levels_and_the_nodes_that_cannot_be_fenced(cluster: KeptCluster) -> None:
    cluster.pcs.ok("stonith update power pcmk_host_list=a,b")
    cluster.pcs.ok("stonith create pdu fence_lab ip=pdu pcmk_host_list=b")
    cluster.pcs.ok("stonith level add 1 b pdu")
    cluster.pcs.ok("stonith level add 2 b power")
    rows = [" ".join(line.split()) for line in cluster.pcs.ok("stonith coverage").splitlines()]
    assert "b pdu, then power never" in rows
    assert "c - never no other node has a device for it" in rows
    assert "pdu fence_lab working b" in rows
    cluster.pcs.ok("stonith disable pdu")
    assert "disabled" in cluster.pcs.ok("stonith coverage")
    cluster.pcs.ok("stonith fence b")
    assert " ago" in cluster.pcs.ok("stonith coverage")


def test_preview_of_cancelling_a_fencing_test_changes_nothing(cluster: KeptCluster) -> None:
    cluster.pcs.ok("node attribute b paceline-fence-test=failed")
    cluster.pcs.ok("stonith test b --cancel --dry-run")
    assert "last test: failed" in cluster.pcs.ok("stonith coverage")
    cluster.pcs.ok("stonith test b --cancel")
    assert "last test" not in cluster.pcs.ok("stonith coverage")


def test_table_has_the_worst_failure_and_service_first(cluster: KeptCluster) -> None:
    cluster.pcs.ok("resource create zoo ocf:pacemaker:Dummy")
    cluster.pcs.ok("constraint location zoo avoids a b")
    record = json.loads(cluster.pcs.ok("foresee table --json"))
    rows = {row["fault"]: row for row in record["rows"]}
    assert record["services"][0] == "zoo"
    assert record["rows"][0]["cells"]["zoo"] == {"outcome": "lost", "text": "stays down"}
    assert rows["c crashes"]["change"]
    assert {name: cell["outcome"] for name, cell in rows["b crashes"]["cells"].items()} == {
        "ip": "down",
        "web": "down",
    }
    assert "another failure" in rows["web fails to stop"]["why"]
    assert "stays down" in cluster.pcs.ok("foresee table")


def test_of_many_resources_only_the_named_ones_fail(cluster: KeptCluster) -> None:
    for number in range(RESOURCES_MAX - 1):
        cluster.pcs.ok(f"resource create job{number} ocf:pacemaker:Dummy")
    record = json.loads(cluster.pcs.ok("foresee table web --json"))
    faults = [row["fault"] for row in record["rows"]]
    assert "b crashes" in faults
    assert [each.split()[0] for each in faults if " fails on " in each] == ["web"]
    assert len(record["skipped"]) == RESOURCES_MAX
