"""The guide's resolver, gateway, load balancer and playbook, with Debian's packages."""

import json
from collections.abc import Sequence
from pathlib import Path

import pytest
from ansible_runs import ANSIBLE, play, way_in
from real_things import need_programs
from stateless_pairs import Pair, in_lab, make_pair
from tests.guide_pages import Block, parse, read, section
from tests.harness.waiting import wait_until
from two_systemd_nodes import run

from paceline.lab.systemd_node import SystemdNode

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long]

PREPARE = "systemctl enable --now paceline-api; echo hacluster:secret | chpasswd"
LOCAL_UNBOUND = """set -e
rm -f /etc/unbound/unbound.conf.d/root-auto-trust-anchor-file.conf
echo ROOT_TRUST_ANCHOR_UPDATE=false >/etc/default/unbound
printf 'server:\\n local-zone: "." static\\n' >/etc/unbound/unbound.conf.d/no-recursion.conf
systemctl enable --now unbound
"""
RESOLVE = "host -t A -W 1 dns.home.arpa 192.168.77.53"
SERVE = "systemd-run {} python3 -m http.server -d /srv 8080"


def wait_for(pair: Pair, node: SystemdNode, line: str) -> None:
    wait_until(
        lambda: node.run(f"{line} || ! sleep 1").returncode == 0,
        lambda: (
            f"{node.name}: {line}\n"
            + pair.two.run("paceline overview; paceline service list; crm_mon -1Af").stdout
        ),
    )


def wait_for_service(pair: Pair, node: SystemdNode, address: str, request: str) -> None:
    """Wait until only this node has the address, and the client's request succeeds."""
    for each in (x for x in (pair.one, pair.two) if x.pid):
        wait_for(pair, each, "! " * (each is not node) + f"ip address | grep -F ' {address}/'")
    wait_for(pair, pair.client, request)


def wait_for_successor(pair: Pair) -> None:
    wait_for(pair, pair.two, "sleep 2; paceline service list | grep 'worker2 can take it over'")


def fail_back(pair: Pair, address: str, request: str) -> None:
    wait_for(pair, pair.two, "sleep 2; paceline service list | grep 'The node is healthy now'")
    wait_for_service(pair, pair.two, address, request)
    wait_for_service(pair, pair.one, address, request)
    wait_for_successor(pair)


def hang_and_pull_plug(pair: Pair, trial: Sequence[Block], address: str, request: str) -> None:
    fault, cure = trial
    wait_for_service(pair, pair.one, address, request)
    wait_for_successor(pair)
    pair.follow([fault])
    wait_for_service(pair, pair.two, address, request)
    print(pair.two.run("paceline overview").stdout)
    pair.follow([cure])
    fail_back(pair, address, request)

    pair.one.power_off()
    wait_for_service(pair, pair.two, address, request)
    wait_for(pair, pair.two, "crm_mon -1 | grep OFFLINE")
    pair.boot(pair.one)
    fail_back(pair, address, request)
    print(run(pair.two, "paceline history; paceline service list; paceline service verify"))
    wait_for(pair, pair.two, "paceline service list | grep 'can fail over to worker2'")


@pytest.mark.expects("node loss")
def test_resolver_survives_a_hang_and_a_pulled_plug(tmp_path_factory) -> None:
    need_programs("/usr/sbin/unbound", "/usr/bin/host")
    with make_pair(tmp_path_factory) as pair:
        for node in (pair.one, pair.two):
            run(node, LOCAL_UNBOUND + PREPARE)
        pair.follow(section("dns-resolver", "Configure Unbound"))
        pair.follow(section("dns-resolver", "Add the service"))
        hang_and_pull_plug(pair, section("dns-resolver", "Try it"), "192.168.77.53", RESOLVE)

        record = 'local-data: "new.home.arpa. A 192.168.77.9"'
        run(pair.one, f"echo '{record}' >>/etc/unbound/unbound.conf.d/lan.conf")
        pair.follow(section("dns-resolver", "Change the configuration"))
        for node in (pair.one, pair.two):
            wait_for(pair, pair.client, f"host -t A -W 1 new.home.arpa {node.name}")

        pair.set_cable(pair.one, "down")
        wait_for(pair, pair.client, RESOLVE)
        wait_for(pair, pair.two, "crm_mon -1 | grep OFFLINE")
        pair.set_cable(pair.one, "up")
        fail_back(pair, "192.168.77.53", RESOLVE)


@pytest.mark.expects("node loss")
def test_gateway_survives_lost_forwarding_and_a_pulled_plug(tmp_path_factory) -> None:
    with make_pair(tmp_path_factory, is_gateway=True) as pair:
        # The server has no route to the inside, so it can answer only a translated request.
        run(pair.client, SERVE.format("ip netns exec outside"))
        run(pair.client, "ip route add 10.0.0.0/24 via 192.168.77.254")
        for node in (pair.one, pair.two):
            run(node, PREPARE)
        pair.follow(section("nat-gateway", "Configure routing"))
        pair.follow(section("nat-gateway", "Add the service"))
        fetch = "curl -fsm 1 http://10.0.0.1:8080/"
        hang_and_pull_plug(pair, section("nat-gateway", "Try it"), "10.0.0.2", fetch)


@pytest.mark.expects("node loss")
def test_haproxy_bound_to_its_address_survives_a_hang_and_a_pulled_plug(tmp_path_factory) -> None:
    need_programs("/usr/sbin/haproxy")
    with make_pair(tmp_path_factory) as pair:
        run(pair.client, "for n in 101 102; do ip address add 192.168.77.$n/24 dev service0; done")
        run(pair.client, SERVE.format(""))
        for node in (pair.one, pair.two):
            run(node, f"{PREPARE}; systemctl enable --now haproxy")
        pair.follow(section("haproxy", "Configure HAProxy"))
        pair.follow(section("haproxy", "Add the service"))
        fetch = "curl -fsm 1 http://192.168.77.40/"
        hang_and_pull_plug(pair, section("haproxy", "Try it"), "192.168.77.40", fetch)


def test_playbook_converges_and_can_be_checked(tmp_path_factory, tmp_path: Path) -> None:
    need_programs(ANSIBLE, "/usr/sbin/unbound", "/usr/bin/host")
    (block,) = parse(read("ansible"))
    (playbook := tmp_path / "resolvers.yml").write_text(in_lab(block.text))
    state = "cibadmin -Q -o configuration; pidof unbound corosync; cat /etc/corosync/corosync.conf"
    with make_pair(tmp_path_factory) as pair:
        nodes = pair.one, pair.two
        for node in nodes:
            run(node, LOCAL_UNBOUND)
        hosts = {node.name: way_in(node, tmp_path) for node in nodes}
        group = {"hosts": hosts, "vars": {"hacluster_password": "secret", "ansible_user": "root"}}
        (tmp_path / "hosts.json").write_text(json.dumps({"resolvers": group}))
        assert all(play(tmp_path, playbook, "--check"))
        assert pair.one.run("systemctl is-active paceline-api").returncode != 0
        first, second = play(tmp_path, playbook)
        assert first == second + 2  # The cluster and the service.
        wait_for_service(pair, pair.one, "192.168.77.53", RESOLVE)
        before = [run(node, state) for node in nodes]
        assert play(tmp_path, playbook, "--check") == play(tmp_path, playbook) == [0, 0]
        text = playbook.read_text().replace(" --prefer {{ groups.resolvers[0] }}", "")
        playbook.write_text(text.replace(".53/24", ".54/24"))
        assert play(tmp_path, playbook, "--check") == [1, 0]
        assert [run(node, state) for node in nodes] == before
        assert play(tmp_path, playbook) == [1, 0]
        wait_for(pair, pair.client, RESOLVE.replace(".53", ".54"))
        assert "--prefer" not in run(pair.one, "paceline service show dns")
        assert play(tmp_path, playbook) == [0, 0]
