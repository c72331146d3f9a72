"""A cleanup removes the results of what runs. Until the new probe, that is not an outage."""

import pytest
from calm_cluster import calm_cluster
from test_stateless_shown import snapshot

from paceline.model.health.problem import flattened
from paceline.problems.finder import find_problems, known_from
from paceline.sim.admins.drawing import Line
from paceline.sim.agents import Trouble


@pytest.mark.parametrize("name", ["p", "b"])
def test_resource_that_waits_for_its_probe_is_not_down(name):
    with calm_cluster(nodes=2) as cluster:
        cluster.do("pcs resource defaults update resource-stickiness=100 failure-timeout=0")
        (node,) = cluster.nodes_of(name, is_promoted=name == "p")
        cluster.world.services.stop(name, node, what="died")
        cluster.wait(30)
        cluster.machine(node).agents.troubles[name, "monitor"] = Trouble("linger", 2)
        cleanup = Line(argv=("pcs", "resource", "cleanup", name))
        cluster.world.operators.type(cleanup, cluster.machine("node1"))
        cluster.wait(1)
        found = list(flattened(find_problems(known_from(snapshot(cluster)))))
        assert any(f"is being probed on {node}" in each.title for each in found)
        assert not any(impact.is_down for each in found for impact in each.affected)
