"""A database that an earlier release has stored without a mode becomes adaptive."""

import asyncio
import json
from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from tests.commands.examples.example_cluster import NODES, RESOURCES, ExampleCluster
from tests.commands.service.hosts_with_postgresql import install_postgresql

from paceline.cib.parse.document import read_configuration
from paceline.daemon.database_mode import look
from paceline.model.postgresql.guarantee import Mode, read_policy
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
    within_limit(made, NODES)
    assert due(made) == ["pg"]
    return made


def within_limit(cluster, nodes):
    guarantee = f"timeline=0 lagging copies={len(nodes)} nodes={','.join(nodes)}"
    cluster.run(f"pcs node attribute {NODES[0]} 'pg-guarantee={guarantee}' --force")


def configuration(cluster):
    return cluster.run("paceline cluster cib").encode()


def push(cluster, document):
    cluster.files.write("new.xml", document.decode())
    cluster.run("paceline cluster cib-push new.xml --config")


def read_status(cluster):
    replica = cluster.replicas.replica(NODES[0])
    return replica.status_for_client(with_private=False, with_history=True)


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


def test_stored_service_without_a_limit_is_updated_as_an_asynchronous_one(cluster):
    push(cluster, configuration(cluster).replace(b"max-lag=1MB ", b""))
    cluster.run("paceline service update pg --mode adaptive")
    assert shown(cluster)["mode"] == "adaptive"


@pytest.mark.parametrize(
    "choice",
    [
        "service update pg --mode asynchronous",
        "service update pg --max-lag 1MB",
        "service set pg synchronous_commit=off",
        "resource update pg max_lag=5",
        "resource update pg synchronous=true",
    ],
)
def test_choice_is_kept(cluster, choice):
    cluster.run(f"paceline {choice}")
    assert due(cluster) == []
    assert with_adaptive_mode(configuration(cluster), ["pg"]) is None


def test_other_records_are_left_alone(cluster):
    stored = configuration(cluster)
    assert with_adaptive_mode(stored, ["pg"])
    for old, new in (
        (b"max-lag=1MB", b"max-lag=none"),
        (b"max-lag=1MB", b"synchronous=yes"),
        (b'kind" value="postgresql"', b'kind" value="other"'),
        (b'name="rejoin" value="manual"', b'name="settings" value="{"'),
    ):
        assert with_adaptive_mode(stored.replace(old, new), ["pg"]) is None, new


def test_change_waits_for_a_node_that_is_away_or_has_not_reported(cluster):
    status = read_status(cluster)
    away = replace(status.nodes[-1], is_online=False)
    assert due(cluster, replace(status, nodes=(*status.nodes[:-1], away))) == []
    assert due(cluster, replace(status, databases=status.databases[:-1])) == []


def test_change_waits_for_reports_also_while_nothing_runs(cluster):
    cluster.run("paceline service stop pg")
    assert due(cluster) == ["pg"]
    assert due(cluster, replace(read_status(cluster), databases=())) == []


def test_change_waits_for_a_standby_that_lags(cluster):
    within_limit(cluster, NODES[:2])
    assert due(cluster) == []
    why = "is still asynchronous, because the standby on node3 lags"
    assert f"pg: It {why}" in cluster.run("paceline service list")
    assert f"pg {why}" in " ".join(cluster.attempt("paceline overview")[1].split())


def test_old_export_and_old_command_line_keep_the_new_mode(cluster):
    cluster.run("paceline cluster export > old.yaml")
    cluster.run("paceline service update pg --mode adaptive")
    said = cluster.run("paceline cluster apply old.yaml")
    assert "names no mode for pg" in said and "--mode none" not in said
    assert "keep their values: --mode adaptive" in cluster.run(f"{ADD} --update")
    assert shown(cluster)["mode"] == "adaptive"


def test_resource_without_a_mode_is_adaptive_unless_it_limits_the_lag():
    assert read_policy({}).mode is Mode.ADAPTIVE
    assert read_policy({"max_lag": "5"}).mode is Mode.ASYNCHRONOUS


@pytest.mark.parametrize(
    "command",
    ["property set maintenance-mode=true", "resource unmanage pg", "node maintenance node2"],
)
def test_change_waits_for_the_end_of_maintenance(cluster, command):
    cluster.run(f"pcs {command}")
    assert due(cluster) == []


class Daemon:
    """The driver, the replica, the answerer and the log. It notes what it is asked to do."""

    version = "1"

    def __init__(self, cluster, level=9, **changes):
        self.replica, self.level, self.configuration = self, level, configuration(cluster)
        status = read_status(cluster)
        self.shown = replace(status, **{"coordinator": status.local_node, **changes})
        self.asked, self.refreshed = [], set()

    def status(self, **_):
        return self.shown

    status_for_client = status

    async def wait_for_whole(self):
        pass

    async def wait_until(self, is_reached, **_):
        return is_reached()

    async def submit(self, _id, request, **_):
        self.asked.append(f"refresh {request.resources[0]}")

    async def answer(self, ask, _peer):
        self.configuration = ask.configuration.encode()
        return b'{"ok": true}'

    def look(self):
        notes = SimpleNamespace(say=lambda _level, code, _text: self.asked.append(code))
        return asyncio.run(look(self, self, notes, self.refreshed))


def test_only_the_coordinator_of_an_upgraded_cluster_makes_the_change(cluster):
    for waiting in (Daemon(cluster, level=8), Daemon(cluster, coordinator="other")):
        assert (waiting.look(), waiting.asked) == (False, [])
    daemon = Daemon(cluster)
    assert (daemon.look(), daemon.look(), daemon.asked) == (False, True, ["mode-adaptive"])


def test_database_that_would_restart_is_probed_again_first_and_only_once(cluster):
    daemon = Daemon(cluster)
    probed, node = daemon.shown, daemon.shown.nodes[0]
    rows = tuple(replace(each, agent_type="paf", restart_digest="") for each in node.history)
    daemon.shown = replace(probed, nodes=(replace(node, history=rows), *probed.nodes[1:]))
    assert (daemon.look(), daemon.look(), daemon.asked) == (False, False, ["refresh pg"])
    daemon.shown = probed
    daemon.look()
    assert daemon.asked == ["refresh pg", "mode-adaptive"]
