"""A database that an earlier release has stored without a mode becomes adaptive."""

import json

import pytest
from msgspec.structs import replace
from tests.commands.examples.example_cluster import NODES, RESOURCES, ExampleCluster
from tests.commands.service.hosts_with_postgresql import install_postgresql, publish

from paceline.cib.parse.document import read_configuration
from paceline.services.database_mode import find_due, with_adaptive_mode

pytestmark = pytest.mark.safety("0.8.0")

ADD = "paceline service add postgresql pg --address 192.168.222.60/24"


@pytest.fixture
def cluster(tmp_path):
    """A service as `service add` of 0.7.0 stored it."""
    made = ExampleCluster(tmp_path, NODES, RESOURCES[:3])
    install_postgresql(made)
    made.run(f"{ADD} --mode asynchronous")
    stored = configuration(made)
    assert b"mode=asynchronous " in stored
    push(made, stored.replace(b"mode=asynchronous ", b""))
    return made


def configuration(cluster):
    return cluster.run("paceline cluster cib").encode()


def push(cluster, document):
    cluster.files.write("new.xml", document.decode())
    cluster.run("paceline cluster cib-push new.xml --config")


def read_status(cluster):
    return cluster.replicas[NODES[0]].replica.status_for_client(
        with_private=False, with_history=True
    )


def due(cluster, status=None):
    return find_due(read_configuration(configuration(cluster)), status or read_status(cluster))


def shown(cluster):
    return json.loads(cluster.run("paceline service show pg --output-format=json"))


def test_service_without_a_mode_becomes_adaptive_once(cluster):
    cluster.run("paceline service update pg --rejoin auto")
    assert (shown(cluster)["mode"], due(cluster)) == ("asynchronous", ["pg"])
    push(cluster, with_adaptive_mode(configuration(cluster), ["pg"]))
    assert (shown(cluster)["mode"], shown(cluster)["max_lag_bytes"]) == ("adaptive", None)
    assert "already configured" in cluster.run(ADD)
    stored = cluster.run("paceline resource config pg-clone")
    assert "mode=adaptive" in stored and "max-lag" not in stored
    cluster.run("paceline resource update pg synchronous=false")
    assert due(cluster) == []


@pytest.mark.parametrize(
    "choice",
    [
        "service update pg --mode asynchronous",
        "service update pg --max-lag 1MB",
        "service update pg --max-lag none",
        "service set pg synchronous_commit=off",
        "resource update pg max_lag=5",
        "resource update pg synchronous=true",
    ],
)
def test_choice_is_kept(cluster, choice):
    cluster.run(f"paceline {choice}")
    assert due(cluster) == []
    assert with_adaptive_mode(configuration(cluster), ["pg"]) is None


def test_change_waits_for_a_node_that_is_away_or_has_an_older_agent(cluster):
    status = read_status(cluster)
    away = replace(status.nodes[-1], is_online=False)
    assert due(cluster, replace(status, nodes=(*status.nodes[:-1], away))) == []
    publish(cluster, NODES[1], "pg", since_s=0)
    cluster.replicas.rest()
    assert due(cluster) == []
