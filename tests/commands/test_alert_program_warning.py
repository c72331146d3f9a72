"""pcs accepts any path for an alert, so a program that cannot start gets a warning."""

from pathlib import Path

from tests.commands.examples.example_cluster import ExampleCluster


def test_new_program_that_a_node_cannot_start_is_named_once(tmp_path: Path) -> None:
    cluster = ExampleCluster(tmp_path, resources=())
    cluster.network.nodes["node1"].system.programs.add("/opt/tell")
    said = cluster.run("pcs alert create id=tell path=/opt/tell")
    assert "cannot run on node2: /opt/tell is missing" in said and "node1" not in said
    assert "cannot run" not in cluster.run("pcs alert update tell description=mine")
