"""A deliberate problem can be acknowledged for a time, and an outage cannot."""

import json
from collections.abc import Iterator

import pytest
from calm_cluster import CalmCluster, calm_cluster

STANDBY = "node-standby:node3"
ACK = f"paceline problem ack {STANDBY} --for 5min --reason 'new memory'"


@pytest.fixture
def cluster() -> Iterator[CalmCluster]:
    with calm_cluster() as made:
        made.do("pcs node standby node3")
        made.wait(15)
        yield made


def headline(cluster: CalmCluster, on: str = "node2") -> str:
    return json.loads(cluster.do("paceline overview --json", on=on))["headline"]


def test_acknowledged_problem_leaves_the_headline_until_it_expires(cluster: CalmCluster) -> None:
    assert f"warning  {STANDBY}" in cluster.do("paceline problem")
    cluster.do(ACK)
    assert headline(cluster) == "No new problems (1 acknowledged)"
    listed = cluster.do("paceline problem list", on="node2")
    assert f"acked    {STANDBY}" in listed
    assert "by root: new memory" in listed
    assert json.loads(cluster.do("pcs monitoring troubles --output-format=json"))["remarks"] == []
    cluster.wait(300)
    assert headline(cluster) == "node3 is in standby"
    assert json.loads(cluster.do("paceline problem list --json"))["acknowledgements"] == []


def test_acknowledgement_is_not_exported_and_can_be_removed(cluster: CalmCluster) -> None:
    cluster.do(ACK)
    assert "new memory" not in cluster.do("paceline cluster export")
    cluster.do(f"paceline problem unack {STANDBY}")
    assert headline(cluster) == "node3 is in standby"
    assert "paceline-acknowledged" not in cluster.do("pcs cluster cib")


def test_outage_is_never_hidden(cluster: CalmCluster) -> None:
    others = "node-standby:node1 node-standby:node2"
    cluster.do(ACK, f"paceline problem ack {others} --for 1h --reason later --force")
    cluster.do("pcs node standby --all")
    cluster.wait(15)
    assert "DOWN" in headline(cluster)
    worst = json.loads(cluster.do("paceline problem list --json"))["problems"][0]["id"]
    end = cluster.run(f"paceline problem ack {worst} --for 1h --reason x --force")
    assert (end.status, "an outage cannot be acknowledged" in end.err) == (1, True)


def test_bad_input_is_refused_and_changes_nothing(cluster: CalmCluster) -> None:
    before = cluster.do("pcs cluster cib scope=crm_config")
    for arguments, message in {
        f"ack {STANDBY} --reason x": "--for 7d",
        f"ack {STANDBY} --for 1h": "--reason TEXT",
        f"ack {STANDBY} --for soon --reason x": "'soon' is not a duration",
        f"ack {STANDBY} --for 400d --reason x": "from 1s to 366d",
        f"ack {STANDBY} --for 1h --reason {'x' * 201}": "up to 200",
        f"ack {STANDBY} node-standby:node9 --for 1h --reason x": "no problem 'node-standby:node9'",
        f"unack {STANDBY}": "is not acknowledged",
    }.items():
        end = cluster.run(f"paceline problem {arguments}")
        assert (end.status, message in end.err) == (1, True), end.err
    assert cluster.do("pcs cluster cib scope=crm_config") == before
