"""`config undo` reverts a whole command, however many changes it made."""

import pytest
from calm_cluster import calm_cluster

DUMMY = "ocf:heartbeat:Dummy"


@pytest.fixture
def cluster():
    with calm_cluster(is_empty=True) as cluster:
        cluster.change(f"pcs resource create web {DUMMY}")
        yield cluster
        assert cluster.violations() == []


@pytest.mark.parametrize(
    "line", ["pcs resource restart web", "crm_resource --restart -r web", "pcs resource move web"]
)
def test_command_that_leaves_the_configuration_as_it_was_has_nothing_to_undo(cluster, line):
    cluster.change(line)
    events = cluster.events("web")
    cluster.do("pcs config undo", on="node2")
    cluster.wait(10)
    assert cluster.events("web") == events
    assert cluster.nodes_of("web")


@pytest.mark.parametrize(
    "line", ["pcs resource delete web", "pcs config batch 'resource delete web'"]
)
def test_deleted_resource_runs_again_after_one_undo(cluster, line):
    cluster.change(line)
    cluster.change("pcs config undo")
    assert cluster.nodes_of("web")
    cluster.change("pcs config undo")
    assert "web" not in cluster.do("pcs resource config")


@pytest.mark.parametrize("step", [1, 2])
def test_any_epoch_of_a_command_names_all_of_it(cluster, step):
    epoch = int(cluster.do("pcs cluster cib").partition(' epoch="')[2].partition('"')[0])
    cluster.change("pcs resource delete web", "pcs node attribute node1 rack=1")
    cluster.change(f"pcs config undo {epoch + step}")
    assert cluster.nodes_of("web")
    assert "rack=1" in cluster.do("pcs node attribute")


def test_two_commands_are_undone_one_by_one(cluster):
    cluster.change("pcs resource disable web", "pcs resource enable web", "pcs config undo")
    assert cluster.nodes_of("web") == []
