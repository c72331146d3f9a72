"""`--needs`: the order of two services, and the cause that is named when one is down."""

import json
import re

import pytest
from tests.commands.service.hosts_with_postgresql import install_postgresql
from tests.commands.service.test_add import NFS, NODES, WEB, Cluster, mistakes
from tests.services.still_cluster import StillCluster

from paceline.commands.request.snapshots import cluster_of
from paceline.model.service.check_result import RESULT_PREFIX
from paceline.model.service.decision import DECISION_PREFIX, Reason, find_decision
from paceline.model.service.observation import Outcome
from paceline.problems.finder import find_problems, known_from

DB = "paceline service add unit db --unit redis-server --address 192.168.222.40/24 --port 6379"


@pytest.fixture
def cluster(tmp_path):
    cluster = Cluster(tmp_path)
    cluster.run(DB)
    return cluster


def where(cluster, name):
    return json.loads(cluster.run(f"paceline service show {name} --json"))["nodes"]


def orders(cluster):
    return [x.strip() for x in cluster.run("pcs constraint order").splitlines() if " then " in x]


def watch(cluster, *failing):
    """Return the real watches, ten seconds after these services have begun to fail."""
    still = StillCluster(cluster_of(cluster.replicas.pcs.read(), 0)).wait(5)
    still.answer = lambda _node, x: Outcome.ERROR if x.resource in failing else Outcome.SERVED
    return still.wait(10)


def publish(cluster, still):
    for node, attributes in still.attributes.items():
        own = {
            k: v for k, v in attributes.items() if k.startswith((RESULT_PREFIX, DECISION_PREFIX))
        }
        assert cluster.set_attributes(own, node=node, private=True).is_ok


@pytest.mark.parametrize("options", ["", pytest.param("--stateless", marks=pytest.mark.long)])
def test_server_outlasts_what_it_needs_and_starts_only_after_it(cluster, options):
    cluster.run(f"{WEB} --needs db {options}")
    assert not [each for each in mistakes(cluster) if "web" in each]
    assert "web" not in cluster.run("paceline service move db --dry-run")
    assert "service 'web' needs 'db', and keeps running" in cluster.run("paceline service stop db")
    assert where(cluster, "web")
    assert "service start db" in cluster.refused("paceline service restart web")
    cluster.run("paceline service stop web")
    assert "service start db" in cluster.refused("paceline service start web")
    cluster.run("pcs resource enable web" + " web-server-clone" * bool(options))
    assert not where(cluster, "web")
    assert "db is disabled" in cluster.replicas.pcs("overview")[1]
    assert "web: It needs db, which is not running." in cluster.run("paceline service list")
    cluster.run("paceline service start db")
    assert where(cluster, "web")


@pytest.mark.long
def test_order_follows_updates(cluster):
    cluster.run(WEB)
    cluster.run("paceline service update web --needs db")
    assert orders(cluster) == ["start resource 'db-unit' then start resource 'web'"]
    cluster.run("paceline service update web --warm")
    assert "start resource 'db-unit' then start resource 'web-server-clone'" in orders(cluster)
    cluster.run("paceline service update web --warm=no")
    assert orders(cluster) == ["start resource 'db-unit' then start resource 'web'"]
    cluster.run("paceline service update web --needs none")
    assert not orders(cluster)
    cluster.run("paceline service remove db")


def test_unknown_name_cycle_and_removal_are_refused(cluster):
    assert "service 'sql' does not exist" in cluster.refused(f"{WEB} --needs db,sql")
    assert "cannot need itself" in cluster.refused(f"{WEB} --needs web")
    assert "different names" in cluster.refused(f"{WEB} --needs db,")
    cluster.run(f"{WEB} --needs db")
    assert "'web' needs 'db', so" in cluster.refused("paceline service update db --needs web")
    cluster.run(f"{NFS} --format xfs --needs web,db")
    cluster.run("paceline service update nfs --needs web")
    assert "through another" in cluster.refused("paceline service update db --needs nfs")
    assert "service update web --needs none" in cluster.refused("paceline service remove db")


@pytest.mark.long
def test_primary_and_its_address_are_awaited(tmp_path):
    cluster = Cluster(tmp_path)
    install_postgresql(cluster)
    cluster.run("paceline service add postgresql pg --address 192.168.222.60/24 --without-fencing")
    cluster.run(f"{WEB} --needs pg")
    assert {x for x in orders(cluster) if x.endswith("'web'")} == {
        "promote resource 'pg-clone' then start resource 'web'",
        "start resource 'pg-ip' then start resource 'web'",
    }


def test_stopped_database_is_named_as_the_cause_and_nothing_moves(cluster):
    cluster.run(f"{WEB} --needs db")
    cluster.run("paceline service stop db")
    still = watch(cluster, "web")
    decision = find_decision(still.status.decisions, "web")
    assert (decision.reason, decision.needs) == (Reason.NEEDS_DOWN, ("db",))
    assert not any(map(still.mark, NODES))
    publish(cluster, still)
    overview = cluster.replicas.pcs("overview")[1]
    assert re.search("web is DOWN.*: web needs db, which is stopped", overview)
    assert "paceline service start db" in overview
    assert "restart" not in overview
    assert "Note: It needs db, which is not running." in cluster.run("paceline service show web")


@pytest.mark.long
def test_database_that_fails_its_check_is_the_root_of_both_outages(cluster):
    cluster.run(f"{WEB} --needs db")
    still = watch(cluster, "web", "db")
    assert find_decision(still.status.decisions, "web").reason is Reason.NEEDS_DOWN
    publish(cluster, still)
    root, *_ = find_problems(known_from(cluster_of(cluster.replicas.pcs.read(), 0)))
    assert (root.id, {x.service for x in root.affected}) == ("check-failed:db", {"db", "web"})
    assert [x.title for x in root.consequences] == ["web needs db, which does not answer"]
    assert "web: It needs db, which does not answer." in cluster.run("paceline service list")


@pytest.mark.long
def test_lost_cable_moves_the_service_whatever_it_needs(cluster):
    cluster.run(f"{WEB} --needs db")
    still, (node,) = watch(cluster, "web", "db"), where(cluster, "web")
    still.unplug(node)
    assert find_decision(still.wait(3).status.decisions, "web").targets


@pytest.mark.parametrize(
    ("served_s", "moves"), [pytest.param(0, False, marks=pytest.mark.long), (70, True)]
)
def test_failing_check_of_a_need_explains_only_a_failure_that_begins_with_it(
    cluster, served_s, moves
):
    cluster.run(f"{WEB} --needs db")
    cluster.run("paceline service check failover db off")
    still = watch(cluster, "db")
    still.now_ms += served_s * 1000
    still.wait(2).answer = lambda *_: Outcome.ERROR
    assert bool(find_decision(still.wait(36).status.decisions, "web").targets) is moves
