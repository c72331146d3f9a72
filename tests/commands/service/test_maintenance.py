"""`service maintenance` covers all parts of a service, and planned work raises no alarm."""

import json

import pytest
from msgspec.structs import replace
from tests.commands.service.hosts_with_postgresql import install_postgresql
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.commands.service.test_intents import told
from tests.commands.service.test_needs import DB, publish, watch

from paceline.commands.request.snapshots import cluster_of
from paceline.daemon.permissions import find_refusal
from paceline.display.alerts.troubles import critical_of
from paceline.display.status.view import primitives, view_of
from paceline.ports.daemon_protocol import AskConfigure
from paceline.problems.finder import find_problems, known_from

BEGIN, END = "paceline service maintenance", "paceline service unmaintenance"


@pytest.fixture
def cluster(tmp_path):
    return Cluster(tmp_path)


def managed(cluster):
    view = view_of(cluster_of(cluster.replicas.pcs.read(), 0), updated_ms=0)
    return {each.is_managed for each in primitives(view.resources)}


def alarms(still, later_ms=0):
    status = replace(still.status, now_ms=still.now_ms + later_ms)
    problems = find_problems(known_from(replace(still.snapshot, status=status)))
    return [each.id for each in critical_of(problems)]


def test_all_parts_enter_and_leave_it_and_other_commands_respect_it(cluster):
    cluster.run(f"{WEB} --stateless --more-addresses 192.168.222.29")
    cluster.run("pcs resource meta web-server maintenance=false")
    cluster.run(f"{BEGIN} web --dry-run")
    assert told(cluster, "maintenance web") == ["put web in maintenance"]
    assert managed(cluster) == {False}
    assert " maintenance " in cluster.run("paceline service list")
    shown = json.loads(cluster.run("paceline service show web --json"))
    assert shown["is_in_maintenance"] and not shown["stateless"]["successor"]
    assert f"{END} web" in cluster.replicas.pcs("overview")[1]
    for words in ("start", "stop", "restart", "move", "remove", "update --port 81"):
        assert f"{END} web" in cluster.refused(f"paceline service {words} web")
    cluster.run("paceline service update web --check http://192.168.222.30/up --force")
    assert managed(cluster) == {False}
    assert told(cluster, "unmaintenance web") == ["ended the maintenance of web"]
    assert "resumed the alerts for web" in " ".join(cluster.run("paceline history --full").split())
    assert managed(cluster) == {True}
    assert "no maintenance of its own" in cluster.run(f"{END} web")
    assert "does not exist" in cluster.refused(f"{BEGIN} shop")


@pytest.mark.long
def test_database_enters_it_with_its_address(cluster):
    install_postgresql(cluster)
    cluster.run("paceline service add postgresql pg --address 192.168.222.60/24 --without-fencing")
    cluster.run(f"{BEGIN} pg")
    assert managed(cluster) == {False}
    for words in ("switchover pg", "rejoin pg node2", "restart pg", "set pg work_mem=8MB"):
        assert f"{END} pg" in cluster.refused(f"paceline service {words}")


def test_pcs_warns_if_it_reaches_only_a_part(cluster):
    cluster.run(f"{WEB} --warm")
    for line, warning in (
        ("meta web maintenance=true", "web-server is not in maintenance"),
        ("meta web-server-clone maintenance=true", ""),
        ("meta web maintenance=", "web-server is still in maintenance"),
        ("unmanage web", "resource unmanage web web-server-clone"),
        ("disable web", "service stop web"),
    ):
        said = cluster.run(f"pcs resource {line}")
        assert warning in said and ("only a part" in said) == bool(warning)


def test_stopped_server_is_no_outage_under_any_maintenance_that_covers_it(cluster):
    cluster.run(f"{WEB} --warm")
    for begin, end, is_covered in (
        ("pcs node maintenance node2", "pcs node unmaintenance node2", False),
        ("pcs node maintenance node1", "pcs node unmaintenance node1", True),
        ("pcs property set maintenance-mode=true", "pcs property set maintenance-mode=", True),
        (f"{BEGIN} web", "paceline service list", True),
    ):
        cluster.run(begin)
        still = watch(cluster, "web")
        assert alarms(still) == ([] if is_covered else ["check-failed:web"]), begin
        cluster.run(end)
    publish(cluster, still)
    overview = cluster.replicas.pcs("overview")[1]
    assert "web is in maintenance, and does not serve clients" in overview
    assert "DOWN" not in overview and "restart" not in overview


def test_service_that_needs_it_raises_only_its_own_alarms(cluster):
    cluster.run(DB)
    cluster.run(f"{WEB} --needs db")
    assert "'web' needs 'db'" in cluster.run(f"{BEGIN} db")
    both = watch(cluster, "web", "db")
    assert not alarms(both, 60_000) and not any(map(both.mark, NODES))
    alone = watch(cluster, "web")
    assert (alarms(alone), alarms(alone, 60_000)) == ([], ["check-failed:web"])


@pytest.mark.long
def test_files_from_before_and_during_it_do_not_end_it(cluster):
    cluster.run(f"{WEB} --warm")
    cluster.run("paceline cluster export before.yaml --output-format=yaml")
    cluster.run(f"{BEGIN} web")
    cluster.run("paceline cluster export during.yaml --output-format=yaml")
    versions = cluster.versions
    assert "stays in maintenance" in cluster.run("paceline cluster apply before.yaml")
    cluster.run("paceline cluster apply during.yaml")
    assert (managed(cluster), cluster.versions) == ({False}, versions)
    cluster.run("pcs resource meta web priority=5")
    for _ in range(2):
        assert "stays in maintenance" in cluster.run("paceline cluster apply before.yaml")


def test_file_ends_the_maintenance_that_a_file_or_pcs_has_set(cluster):
    cluster.run(WEB)
    cluster.run("paceline cluster export before.yaml --output-format=yaml")
    cluster.run("pcs resource meta web maintenance=true")
    cluster.run("paceline cluster export during.yaml --output-format=yaml")
    for name, is_managed in (("before", True), ("during", False), ("before", True)):
        cluster.run(f"paceline cluster apply {name}.yaml")
        assert managed(cluster) == {is_managed}


@pytest.mark.long
def test_it_needs_write_permission_on_all_parts(cluster):
    cluster.run(f"{WEB} --warm")
    for user, more in (("ann", "write id web-server-clone"), ("bob", "")):
        cluster.run(f"pcs acl role create {user}-role read xpath /cib write id web {more}")
        cluster.run(f"pcs acl user create {user} {user}-role")
    cluster.run("pcs acl enable")
    for command in (BEGIN, END):
        before = cluster.replicas.pcs.read().document
        cluster.run(f"{command} web")
        after = cluster.replicas.pcs.read().document
        change = AskConfigure(configuration=after.decode(), based_on="1")
        assert find_refusal("ann", before, change) == ""
        assert "no permission" in find_refusal("bob", before, change)
