"""`why` and `service list` say in plain words that a service waits for quorum."""

import pytest
from tests.commands.service.test_add import WEB, Cluster


@pytest.fixture
def alone(tmp_path):
    """After a power failure only node1 has booted. It has no quorum, and fencing is enabled."""
    made = Cluster(tmp_path)
    made.run(WEB)
    made.run("paceline stonith create power fence_ipmilan ip=a pcmk_host_list=node1,node2 --force")
    made.run("paceline property set stonith-enabled=true")
    made.replicas.failing.add(("reboot", "node2"))
    for name in ("node1", "node2"):
        made.replicas.cut_power(name)
    made.corosync.members = 1
    made.network.silent.add("node2")
    made.replicas.start("node1")
    made.replicas.rest()
    return made


def test_service_without_quorum_is_explained_in_plain_words(alone):
    told = "cannot start here: this node has no quorum, because node2 is missing."
    said = alone.run("paceline why web")
    assert f"web {told}" in said and "no-quorum-policy" not in said
    assert f"web: It {told}" in alone.run("paceline service list")


def test_service_is_not_promised_a_start_without_quorum(tmp_path):
    cluster = Cluster(tmp_path, ("node1", "node2", "node3"))
    cluster.run(WEB)
    cluster.lose("node2", "node3")
    assert "web cannot start here: this node has no" in cluster.run("paceline why web")
