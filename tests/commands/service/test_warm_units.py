"""Any unit without a disk can be warm or stateless."""

import pytest
from tests.commands.service.hosts_with_servers import DISK
from tests.commands.service.pairs import DNS, Pair
from tests.commands.service.test_intents import told

from paceline.ports.host_calls import UnitState


@pytest.fixture
def pair(tmp_path):
    return Pair(tmp_path)


def test_unit_becomes_stateless_and_cold_again_without_a_restart(pair):
    pair.run(f"{DNS} --port 53")
    sentence = "made the server of dns run on all nodes (warm), made dns stateless"
    assert told(pair, "update dns --stateless") == [sentence]
    assert pair.shown("dns")["stateless"]["successor"] == "node2"
    assert "encing is disabled" not in pair.run("paceline overview")
    pair.system("node2").answer_site = lambda _url, _name: "refused"
    assert "on node2 does not answer" in pair.refused("paceline service move dns")
    pair.run("paceline service update dns --stateless=no --warm=no")
    assert pair.shown("dns")["resources"] == ["dns"]
    assert not [x for x in pair.replicas["node1"].executed if x.action.task == "stop"]


def test_it_is_refused_with_a_disk_or_without_an_address(pair):
    disk = f"--device {DISK} --format xfs --directory /srv/dns"
    assert "cannot be warm" in pair.refused(f"{DNS} {disk} --warm")
    assert "cannot be stateless" in pair.refused(f"{DNS} {disk} --stateless")
    bare = "paceline service add unit dns --unit unbound"
    assert "--address" in pair.refused(f"{bare} --stateless")
    pair.run(bare)
    assert "First run" in pair.refused("pcs service update dns --address 192.168.222.53 --warm")


def test_sockets_of_a_warm_unit_run_with_it_on_all_nodes(pair):
    drop_in = "/etc/systemd/system/unbound.service.d/00-paceline-sockets.conf"
    for system in pair.systems:
        system.units["unbound"] = UnitState(is_installed=True, triggers=("unbound.socket",))
    pair.run(f"{DNS} --stateless")
    assert pair.shown("dns")["stateless"]["successor"] == "node2"
    assert "Wants=unbound.socket" in pair.system("node2").paths[drop_in].text
    assert "unbound.socket" in pair.refused("pcs service update dns --stateless=no --warm=no")
    pair.run("paceline service remove dns")
    assert drop_in not in pair.system("node2").paths


def test_update_does_not_wait_for_the_slow_start_of_another_service(pair):
    pair.run(f"{DNS} --warm")
    plain = pair.replicas.agent
    pair.replicas.agent = lambda x: (
        None if (x.action.resource, x.action.task) == ("db", "start") else plain(x)
    )
    pair.run("pcs resource create db systemd:redis-server op start timeout=2h")
    pair.run("paceline service update dns --warm=no")
    assert pair.shown("dns")["resources"] == ["dns"]
    assert "Starting" in pair.run("pcs status resources db")
