"""An election outlasts two confirmations, with real commands and daemons."""

import pytest
from tests.sim.admins.calm_cluster import calm_cluster


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize(("first", "second"), [("node1", "node2"), ("node2", "node1")])
def test_election_of_a_configuration_that_loses_is_taken_over(first, second):
    election = f"timeline=2 time=2 follows={first}:1"
    with calm_cluster(nodes=2, is_empty=True) as cluster:
        cluster.do(
            f"pcs node attribute --force {first} 'db-election=timeline=1 time=1 follows=none'"
        )
        cluster.unplug(first)
        cluster.wait(20)
        cluster.do(f"pcs stonith confirm {first} --force", on=second)
        cluster.do(f"pcs node attribute --force {second} 'db-election={election}'", on=second)
        cluster.unplug(second)
        cluster.machine(first).power_on()
        cluster.wait(40)
        cluster.do(f"pcs stonith confirm {second} --force", on=first)
        cluster.do("pcs property set cluster-recheck-interval=14min", on=first)
        cluster.machine(second).power_on()
        cluster.wait(40)
        for node in (first, second):
            assert election in cluster.do("pcs node attribute", on=node)
            assert "14min" in cluster.do("pcs property config", on=node)
