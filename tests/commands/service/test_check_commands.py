"""A service with several checks, or with none."""

import pytest
from tests.commands.service.test_add import WEB, Cluster

from paceline.api.web.commands import may_stage
from paceline.cib.parse.document import read_configuration
from paceline.services.checks.configured import read_checked
from paceline.services.failover.rule import find_failover_rules

ADD, REMOVE = "paceline service check add web", "paceline service check remove web"
UNIT = "paceline service add unit app --unit redis-server --address 192.168.222.30/24"
URL = "http://192.168.222.30/"


@pytest.fixture
def cluster(tmp_path):
    return Cluster(tmp_path)


def configuration(cluster):
    return read_configuration(cluster.replicas.pcs.read().document)


def checks(cluster):
    return {x.name: x for each in read_checked(configuration(cluster)) for x in each.checks}


def moves(cluster):
    return bool(find_failover_rules(configuration(cluster)))


def test_replaced_check_can_be_kept_under_a_name_and_each_is_removed_alone(cluster):
    cluster.run(WEB)
    advice = cluster.run(f"{ADD} {URL} --host blog.test").partition("under a name: ")[2]
    assert "Warning" not in cluster.run(advice.strip().replace("NAME", "shop.test"))
    found = [(x.name, x.host, x.timeout_ms) for x in checks(cluster).values()]
    assert found == [("", "blog.test", 5000), ("shop.test", "", 4000)]
    assert "a name has" in cluster.refused(f"{ADD} {URL} --name a=b")
    assert "shop.test" in cluster.refused(f"{REMOVE} --name shop")
    cluster.run(REMOVE)
    assert list(checks(cluster)) == ["shop.test"]
    said = cluster.run(f"{ADD} {URL}?token=hunter2hunter2 --name shop.test")
    assert "hunter2" not in said + cluster.run(f"{ADD} {URL} --name shop.test")
    cluster.run(f"{REMOVE} --name shop.test")
    assert (checks(cluster), moves(cluster)) == ({}, True)


def test_checks_follow_their_own_address_and_keep_their_strictness(cluster):
    cluster.run(f"{WEB} --more-addresses 192.168.222.28")
    cluster.run(f"{ADD} {URL}api --name api --no-strict")
    cluster.run(f"{ADD} tcp://192.168.222.28:25 --name mail")
    cluster.run("paceline service update web --address 192.168.222.29")
    assert [(each.url, each.becomes_strict) for each in checks(cluster).values()] == [
        ("http://192.168.222.29:80/", True),
        ("http://192.168.222.29/api", False),
        ("tcp://192.168.222.28:25", False),
    ]
    assert "live cluster" not in cluster.run("paceline service update web --more-addresses none")
    assert checks(cluster)["mail"].url == "tcp://192.168.222.29:25"


def test_address_without_a_check_follows_its_network_unless_that_is_turned_off(cluster):
    cluster.run(UNIT)
    assert moves(cluster)
    cluster.run("paceline service check failover app off")
    cluster.run("paceline service repair")
    assert not moves(cluster)
    cluster.run("paceline service check failover app on")
    assert moves(cluster)
    cluster.run("paceline constraint delete location-app-serves-clients")
    cluster.run("paceline resource meta app paceline-failover-chosen=")  # As 0.4.0 has made it.
    cluster.run("paceline service repair")
    assert moves(cluster)


def test_failover_stays_off_when_the_check_is_removed(cluster):
    cluster.run(f"{UNIT} --port 6379")
    cluster.run("paceline service check failover app off")
    cluster.run("paceline service check remove app")
    cluster.run("paceline service repair")
    assert not moves(cluster)


def test_failures_expire_also_with_the_users_own_threshold(cluster):
    cluster.run("paceline resource defaults update migration-threshold=1")
    said = cluster.run(f"{UNIT} --dry-run")
    assert ("failure-timeout=60s" in said, "migration-threshold" in said) == (True, False)


def test_web_ui_may_change_a_named_check():
    assert may_stage(["service", "check", "add", "--name=blog", "--no-strict", "web", URL])


def test_wait_before_a_failover_is_set_shown_kept_and_removed(cluster):
    def wait_ms():
        return read_checked(configuration(cluster))[0].check.failover_after_ms

    command = "paceline service check failover web"
    cluster.run(WEB)
    cluster.run(f"{command} on --after 45s")
    assert "if it fails for at least 45" in cluster.run("paceline service show web")
    assert "not a duration" in cluster.run(f"{command} on --after soon", 1)
    assert "use it with 'on'" in cluster.run(f"{command} off --after 5s", 1)
    cluster.run(f"{ADD} {URL}health")
    cluster.run("paceline service update web")
    assert (wait_ms(), bool(moves(cluster))) == (45_000, True)
    cluster.run(f"{command} on --after default")
    assert (wait_ms(), bool(moves(cluster))) == (0, True)
