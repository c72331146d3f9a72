"""The kind `address` moves addresses, and leaves the software alone."""

import pytest
from tests.commands.service.pairs import ADDRESS, DNS, Pair
from tests.commands.service.test_add import WEB, mistakes
from tests.commands.system_in_memory import MemorySystem

from paceline.commands.dispatch import working_copy
from paceline.commands.resource import create as creating
from paceline.commands.service import parts
from paceline.commands.service.recipe import ADDRESS_META
from paceline.ports.host_calls import Listener


@pytest.fixture
def pair(tmp_path):
    return Pair(tmp_path)


def test_addresses_of_two_interfaces_and_versions_move_together(pair):
    line = f"{ADDRESS} --more-addresses 10.0.0.2/24,fd00::2/64 --stateless"
    said = pair.run(line)
    assert "ip=10.0.0.2 cidr_netmask=24 nic=eth1" in said
    assert "ip=fd00::2 cidr_netmask=64 nic=eth0" in said
    assert "vip can fail over to node2" in pair.run("paceline service list")
    assert not pair.changes() and not mistakes(pair)
    assert "+ " not in pair.run(line)
    assert "running on node2" in pair.run("paceline service move vip")
    assert "no server to restart" in pair.refused("paceline service restart vip")


def test_it_is_updated_and_comes_back_from_an_export(pair):
    pair.system("node1").listeners = (Listener(address="*", port=443, program="docker-proxy"),)
    pair.run(f"{ADDRESS} --port 443")
    update = "paceline service update vip"
    pair.run(f"{update} --stateless --port 8443 --more-addresses 10.0.0.2/24 --prefer node1")
    before = pair.shown("vip")
    assert before["check"]["url"] == "tcp://192.168.222.30:8443"
    assert before["stateless"]["successor"] == "node2"
    assert "has no such option" in pair.refused(f"{update} --warm")
    pair.run("paceline cluster export > saved.yaml")
    pair.run("paceline service remove vip")
    pair.run("paceline cluster apply saved.yaml --yes")
    assert pair.shown("vip")["options"] == before["options"]
    assert "It returns to node1" in pair.run("paceline why vip")
    pair.run(f"{update} --stateless=no")
    assert pair.shown("vip")["stateless"] is None


def test_standby_must_answer_only_if_the_active_node_does_at_its_own_address(pair):
    assert "invalid check" in pair.refused(f"{ADDRESS} --check ftp://192.168.222.30/")
    pair.run(f"{ADDRESS} --check https://192.168.222.30:6443/livez")
    assert "without this check" in pair.refused(f"{ADDRESS} --check tcp://192.168.222.30:1")
    dead = [each.addresses[0].replace("/24", ":") for each in pair.systems]
    for system in pair.systems:
        system.answer_site = lambda url, _name: "refused" * any(each in url for each in dead)
    assert "node2: ready" in pair.run("paceline service verify vip")
    del dead[0]
    assert "on node2 does not answer" in pair.refused("paceline service move vip")


def test_many_addresses_are_asked_for_together_and_each_is_validated_alone(tmp_path, monkeypatch):
    """The result is that of playing each command on the whole configuration."""
    more = [f"192.168.222.{number}" for number in range(40, 70)]
    line = f"{WEB} --more-addresses {','.join(more)}"

    def add(folder):
        (tmp_path / folder).mkdir()
        pair, asked, sizes = Pair(tmp_path / folder), [], []
        inspect, create = MemorySystem.inspect, creating.create_primitive

        def inspect_noting(system, wanted):
            asked.append(wanted.neighbors)
            return inspect(system, wanted)

        def create_counting(root, *arguments, **options):
            sizes.append(len(root.findall(".//primitive")))
            return create(root, *arguments, **options)

        with monkeypatch.context() as patch:
            patch.setattr(creating, "create_primitive", create_counting)
            patch.setattr(MemorySystem, "inspect", inspect_noting)
            pair.run(line)
        assert {len(each) for each in asked} == {0, 31}
        return pair.run("pcs resource config"), sorted(sizes)[-3]

    configured, size = add("excerpts")
    monkeypatch.setattr(working_copy, "FEW_COMMANDS", 100)
    monkeypatch.setattr(parts, "MEMBERS_ONE_BY_ONE_MAX", 100)
    assert size < 5 and configured == add("whole")[0]


def test_each_of_many_addresses_that_is_in_use_is_named(pair):
    more = [f"192.168.222.{number}" for number in range(40, 80)]
    pair.systems[0].neighbors |= dict.fromkeys((more[0], more[-1]), "02:00:00:00:00:07")
    said = pair.refused(f"{ADDRESS} --more-addresses {','.join(more)}")
    assert [each for each in more if f"{each} is already in use" in said] == [more[0], more[-1]]


def test_update_gives_an_older_service_the_idle_interval_and_keeps_the_users_own(pair):
    assert "meta paceline-idle-interval=30min" in pair.run(
        f"{ADDRESS} --more-addresses 10.0.0.2/24"
    )
    assert "Warning" not in pair.run("pcs resource meta vip-ip-10.0.0.2 paceline-idle-interval=0")
    pair.refused("pcs resource meta vip-ip paceline-idle-interval=soon")
    pair.run("pcs resource meta vip-ip paceline-idle-interval=")
    said = pair.run("paceline service update vip --dry-run")
    assert (
        said.count("idle-interval=") == said.count("meta vip-ip paceline-idle-interval=30min") > 0
    )
    assert "restart" not in said


def test_update_gives_many_older_addresses_the_idle_interval_through_their_group(pair, monkeypatch):
    more = ",".join(f"192.168.222.{number}" for number in range(60, 85))
    with monkeypatch.context() as earlier:
        earlier.delitem(ADDRESS_META, "paceline-idle-interval")
        assert "idle-interval" not in pair.run(f"{DNS} --more-addresses {more}")
    said = pair.run("paceline service update dns")
    assert said.count("idle-interval=") == said.count("meta dns paceline-idle-interval=30min") == 1
    assert "idle-interval" not in pair.run("paceline service update dns")


def test_update_replaces_many_addresses_in_their_place_with_two_changes_of_the_group(pair):
    def members(numbers):
        more = [f"192.168.222.{number}" for number in numbers]
        return ",".join(more), ["dns-ip", *(f"dns-ip-{each}" for each in more)]

    pair.run(f"{DNS} --more-addresses {members(range(40, 44))[0]}")
    more, wanted = members((40, *range(60, 85), 43))
    said = pair.run(f"paceline service update dns --more-addresses {more}")
    assert pair.run("pcs resource group list").split()[1:-1] == wanted
    assert (said.count(" group "), said.count("resource delete")) == (1, 1)
