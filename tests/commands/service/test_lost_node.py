"""Everyday commands with an unplugged node: each works, or refuses before it changes anything."""

import json

import pytest
from tests.commands.examples import example_cluster
from tests.commands.service import test_postgresql as postgresql
from tests.commands.service.test_add import NFS, WEB, Cluster

COMMAND_MS_MAX = 120_000
"""Of virtual time. A command that takes longer waits for the fencing."""
CONFIRM = "stonith confirm node2"
UNIT = "paceline service add unit web --unit redis-server"
ADDRESS = "service add address web --address 192.168.222.30/24"
WITH_DATA = {"cold": WEB, "warm": f"{WEB} --warm", "unit": UNIT, "disk": f"{NFS} web --format xfs"}


@pytest.fixture(autouse=True)
def _short_waits(monkeypatch):
    """These clusters are never idle, so each of the daemon's waits runs to its end."""
    monkeypatch.setattr(example_cluster, "ROUNDS_MAX", 2)


class Admin:
    """Types commands on node1."""

    def __init__(self, cluster):
        self.cluster, self.replicas = cluster, cluster.replicas
        self._ask, cluster.ask = cluster.ask, self._ask_in_time
        self._deadline_ms = 0

    def _ask_in_time(self, request, **options):
        if self.replicas.now_ms > self._deadline_ms:
            pytest.fail("the command does not end")
        return self._ask(request, **options)

    def unplug(self, node="node2"):
        self.replicas.failing |= {("reboot", node), ("off", node)}
        self.replicas.do_waits_last = True
        self.cluster.lose(node)
        for _ in range(15):
            self.replicas.rest()

    def run(self, line, status=0):
        self._deadline_ms = self.replicas.now_ms + COMMAND_MS_MAX
        return self.cluster.run(f"paceline {line.removeprefix('paceline ')}", status)

    def refused(self, line):
        before = self._state()
        said = self.run(line, 1)
        assert self._state() == before, said
        return said

    def _state(self):
        return len(self.replicas["node1"].cibs), dict(self.replicas.states)

    def running(self):
        """Return what the agents run of `web` on node1."""
        active = (place for place, rc in self.replicas.states.items() if not rc)
        return sorted(name for name, node in active if node == "node1" and name.startswith("web"))


def pair(folder, add, holder="node1"):
    admin = Admin(Cluster(folder))
    admin.replicas.quorum_votes, admin.replicas.is_two_node = 1, True
    for line in (*example_cluster.RESOURCES[:2], "property set stonith-enabled=true", add):
        admin.run(line)
    if holder and json.loads(admin.run("service show web --json"))["nodes"] != [holder]:
        admin.run(f"resource move web {holder}")
    return admin


@pytest.mark.parametrize("holder", ["node1", "node2"])
def test_commands_for_a_stateless_service_work(tmp_path, holder):
    admin, up = pair(tmp_path, f"{WEB} --stateless", holder), ["web-ip", "web-server"]
    admin.unplug()
    for line in ("service move web", "service move web node2"):
        assert "paceline why" in admin.refused(line)
    assert "--nodes node1" in admin.refused("service update web --port 81")
    assert CONFIRM in admin.refused("cluster patch true")
    assert CONFIRM in admin.refused("service add unit --unit redis-server --nodes node1")
    for line, running in (
        ("service restart web", up),
        ("resource restart web-server-clone", up),
        ("resource refresh web-server", up),
        ("service verify web", up),
        ("resource ban web node2 --wait", up),
        ("node standby node2 --wait", up),
        ("node standby node1 --wait", []),
        ("node unstandby node1 --wait", up),
        ("service stop web", []),
        ("config undo --wait", up),
        ("resource disable web-server --wait", []),
        ("service start web", up),
        ("service update web --nodes node1 --address 192.168.222.35/24", up),
        ("service remove web", []),
        (f"{WEB} --stateless --nodes node1", up),
    ):
        assert CONFIRM not in admin.run(line), line
        assert admin.running() == running, line


@pytest.mark.parametrize("kind", WITH_DATA)
def test_service_on_the_survivor_is_not_stopped_if_it_could_not_start_again(tmp_path, kind):
    admin = pair(tmp_path, WITH_DATA[kind])
    admin.unplug()
    for line in ("service restart web --force", "resource restart web"):
        assert CONFIRM in admin.refused(line)
    admin.refused("service move web")
    admin.run("resource cleanup web")
    assert admin.running()
    if kind == "warm":
        for line in ("service stop web", "service remove web"):
            assert CONFIRM in admin.refused(line)
    else:
        assert "cannot start until node2 is fenced" in admin.run("service stop web")
        assert not admin.running()
        assert "resource enable web" in admin.refused("service start web")
        assert CONFIRM in admin.run("config undo")
        assert not admin.running()
    admin.run(f"{CONFIRM} --force")
    admin.run("service start web")
    admin.run("resource restart web")


@pytest.mark.parametrize("kind", WITH_DATA)
def test_survivor_stops_and_says_what_its_next_start_needs(tmp_path, kind):
    admin = pair(tmp_path, WITH_DATA[kind])
    admin.unplug()
    said = admin.run("cluster stop --all", 1)  # The lost node cannot be told.
    assert "cannot start again until node2 is fenced" in said
    assert CONFIRM in said
    assert not admin.running()


def test_service_on_the_lost_node_is_left_as_it_is(tmp_path):
    admin = pair(tmp_path, WEB, "node2")
    admin.unplug()
    for verb in ("restart", "start", "stop", "remove"):
        assert CONFIRM in admin.refused(f"service {verb} web")
    assert CONFIRM in admin.refused("service move web node1")
    assert CONFIRM in admin.run("node standby node2 --wait", 1)
    admin.run("property set batch-limit=9 --wait")
    assert CONFIRM in admin.run("resource disable web --wait", 1)
    admin.run(f"{CONFIRM} --force")
    admin.run("status wait")
    assert not admin.running()


def test_server_that_needs_another_service_waits_for_fencing(tmp_path):
    admin = pair(tmp_path, f"{WEB} --stateless")
    admin.run("service add unit cache --unit redis-server --nodes node1")
    admin.run("service update web --needs cache")
    admin.unplug()
    assert CONFIRM in admin.refused("service restart web")


def test_database_keeps_its_primary_when_a_standby_is_lost(tmp_path):
    cluster = postgresql.Cluster(tmp_path)
    cluster.run(postgresql.ADD)
    admin = Admin(cluster)
    assert admin.replicas.states["pg", "node1"] == 8
    admin.unplug()
    for line in ("restart pg", "switchover pg node3", "stop pg", "remove pg"):
        assert CONFIRM in admin.refused(f"service {line}")


def test_wait_for_a_database_ends_although_each_plan_repeats_its_notifications(tmp_path):
    cluster = postgresql.Cluster(tmp_path)
    cluster.run(postgresql.ADD)
    admin = Admin(cluster)
    admin.unplug()
    assert CONFIRM in admin.run("resource disable pg-clone --wait", 1)


def test_update_that_needs_nothing_of_the_lost_node_keeps_it_in_the_service(tmp_path):
    admin = pair(tmp_path, f"{WEB} --stateless")
    admin.unplug()
    constraints = admin.run("constraint config")
    for option in ("--address 192.168.222.35/24", "--check tcp://192.168.222.35:80"):
        assert "node2 is offline, and was not checked" in admin.run(f"service update web {option}")
    configured = admin.run("resource config web")
    assert "ip=192.168.222.35" in configured and "tcp://192.168.222.35:80" in configured
    assert admin.running() == ["web-ip", "web-server"]
    assert admin.run("constraint config") == constraints
    admin.run("service update web --prefer node2")
    assert "The node is offline." in admin.run("service list")


def test_update_of_a_service_with_data_does_not_skip_the_lost_node(tmp_path):
    admin = pair(tmp_path, WEB)
    admin.unplug()
    assert "node2" in admin.refused("service update web --check tcp://192.168.222.30:80 --force")


def confirmed(admin):
    admin.unplug()
    admin.run(f"{CONFIRM} --yes")
    return admin


@pytest.mark.parametrize("add", [*WITH_DATA.values(), f"{WEB} --stateless"])
def test_service_commands_work_once_the_lost_node_is_confirmed(tmp_path, add):
    admin = confirmed(pair(tmp_path, add, "node2"))
    constraints = admin.run("constraint config")
    for line in (
        add,
        "service update web",
        "service update web --check tcp://192.168.222.30:80 --force",
        *["service update web --address 192.168.222.35/24"] * (add != UNIT),
        *(f"service {x} web" for x in ("show", "repair", "stop", "start")),
        "service restart web --force",
        *(f"service {x} web" for x in ("maintenance", "unmaintenance")),
    ):
        assert "Unable to communicate" not in admin.run(line), line
        assert admin.run("constraint config") == constraints, line
    assert admin.running()
    assert "firewall" not in admin.run("service remove web")


@pytest.mark.parametrize("add", [WEB, f"{WEB} --warm", f"{WEB} --stateless", UNIT, ADDRESS])
def test_service_that_is_added_meanwhile_may_run_on_the_absent_node_later(tmp_path, add):
    admin = confirmed(pair(tmp_path, "service add address old --address 192.168.222.60/24", None))
    assert "node2 is offline, and was not checked" in admin.run(add)
    assert admin.running()
    assert "node2" not in admin.run("constraint config")
    admin.run("service verify web")


def test_disk_is_not_given_to_a_node_that_was_not_checked(tmp_path):
    admin = confirmed(pair(tmp_path, f"{ADDRESS} --stateless"))
    said = admin.refused(f"{NFS} files --format xfs")
    assert "--nodes" in said and "firewall" not in said
    admin.run(f"{NFS} files --format xfs --nodes node1")


def test_update_does_not_add_a_node_that_was_not_checked(tmp_path):
    admin = confirmed(pair(tmp_path, f"{WEB} --nodes node1", None))
    assert "node2" in admin.refused("service update web --nodes node1,node2")


def test_update_does_not_leave_an_absent_node_with_an_outdated_status_page(tmp_path):
    admin = confirmed(pair(tmp_path, WEB))
    assert "--nodes node1" in admin.refused("service update web --port 81 --force")
    admin.run("service update web --port 81 --force --nodes node1")


def test_database_is_updated_without_a_confirmed_node_and_keeps_it(tmp_path):
    cluster = postgresql.Cluster(tmp_path)
    cluster.run(postgresql.ADD)
    admin = confirmed(Admin(cluster))
    admin.run("service update pg --rejoin manual")
    admin.run("service repair pg")
    admin.run(postgresql.ADD)
    assert "node2=" in admin.run("resource config pg")
