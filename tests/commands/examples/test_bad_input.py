"""Bad input to a running cluster is named in the error, and changes nothing."""

import pytest
from tests.commands.examples.example_cluster import ExampleCluster

BAD_INPUT = (
    ("pcs resorce create A ocf:heartbeat:Dummy", "resorce"),
    ("pcs resource create A ocf:heartbeat:Dummy --no-such-option", "no-such-option"),
    ("pcs resource create vip ocf:heartbeat:Dummy", "vip"),
    ("pcs resource create A ocf:heartbeat:NoSuchAgent", "NoSuchAgent"),
    ("pcs resource create A ocf:heartbeat:IPaddr2", "ip"),
    ("pcs resource create A ocf:heartbeat:IPaddr2 ip=192.168.222.99 nicc=ens33", "nicc"),
    ("pcs constraint location vip prefers node1=much", "much"),
    ("pcs constraint location NoSuch prefers node1=50", "NoSuch"),
    ("pcs constraint order vip then NoSuch", "NoSuch"),
    ("pcs constraint colocation add NoSuch with vip", "NoSuch"),
    ("pcs constraint remove no-such-constraint", "no-such-constraint"),
    ("pcs property set no-such-property=1", "no-such-property"),
    ("pcs resource delete NoSuch", "NoSuch"),
    ("pcs cluster setup again node1 node2", "node1"),
    ("pcs cluster start node9", "node9"),
    ("pcs stonith fence node9", "node9"),
    ("pcs host auth node2 addr=1.2.3.x -u hacluster -p x", "1.2.3.x"),
    ("pcs host auth node2 port=1 -u hacluster -p x", "port"),
    ("paceline why NoSuch", "NoSuch"),
)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    return ExampleCluster(tmp_path_factory.mktemp("cluster"))


@pytest.mark.parametrize(("command", "named"), BAD_INPUT, ids=[line for line, _ in BAD_INPUT])
def test_bad_input_is_named_and_changes_nothing(cluster, command, named):
    def configuration():
        return cluster.run("pcs cluster cib").partition("<status")[0]

    before = configuration()
    assert named in cluster.run(command, 1)
    assert configuration() == before
