"""Network troubles under a virtual IP, judged by a client outside the cluster."""

import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from real_things import run
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab import layout
from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab, Member

pytestmark = [pytest.mark.lab, pytest.mark.long]

ADDRESS, DEVICE = layout.virtual_address(), layout.PUBLIC.device
NEEDLESS_MOVE_S = 12
"""Longer than the decision waits for any trouble of the network."""
ROUTE = f"ip route replace default via {layout.address(layout.CLIENT, layout.PUBLIC)}"
SERVER = f"""set -e
{ROUTE}
mkdir -p /tmp/site; hostname >/tmp/site/index.html
setsid -f python3 -m http.server -d /tmp/site 8080 >/dev/null 2>&1 </dev/null
"""
SETUP = f"""set -e
pcs stonith create power fence_lab
pcs resource create vip ocf:heartbeat:IPaddr2 ip={ADDRESS} cidr_netmask=24 nic={DEVICE}
pcs resource meta vip resource-stickiness=100
paceline service check add vip http://{ADDRESS}:8080/
paceline service check failover vip on
"""


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    with CheckedLab("moves", nodes=2) as lab:
        set_up(lab, lambda _: None)
        for node in lab.nodes:
            run(node, SERVER)
        run(lab.nodes[0], SETUP)
        yield lab


def server_of(lab: Lab) -> str:
    return lab.client.shell(f"curl -s --noproxy '*' -m 0.3 http://{ADDRESS}:8080/").out.strip()


def at_rest(lab: Lab) -> tuple[Member, Member]:
    """Return the active node and the standby, once no node is marked."""
    one = lab.nodes[0]
    wait_until(lambda: "passing" in run(one, "paceline service list"), "the check")
    wait_until(lambda: "paceline-avoid" not in run(one, "crm_mon -1 -A"), "no marks")
    return (
        lab.nodes
        if f"running on {one.name}" in run(one, "paceline service show vip")
        else lab.nodes[::-1]
    )


def wait_until_served(lab: Lab, node: Member, trouble: str) -> None:
    began = time.monotonic()
    wait_until(lambda: server_of(lab) == node.name, f"an answer from {node.name}")
    print(f"{trouble}: served again after {time.monotonic() - began:.1f} s")


def test_standby_that_is_cut_off_raises_no_alarm(lab: Lab) -> None:
    active, standby = at_rest(lab)
    lab.cut(standby.name, device=DEVICE)
    wait_until(lambda: "cut-off" in run(active, "crm_mon -1 -A"), "the standby's mark")
    wait_until(lambda: "which runs it" in run(active, "paceline service show vip"), "a local check")
    assert "DOWN" not in active.shell("paceline overview").out
    assert "could not reach" not in run(active, "paceline history")
    lab.heal()
    assert at_rest(lab)[0].name == active.name


def test_address_leaves_an_interface_that_is_down(lab: Lab) -> None:
    active, standby = at_rest(lab)
    run(active, f"ip link set {DEVICE} down")
    wait_until_served(lab, standby, "no carrier")
    assert "no-carrier" in run(standby, "crm_mon -1 -A")
    run(active, f"ip link set {DEVICE} up; {ROUTE}")
    assert at_rest(lab)[0].name == standby.name


def test_address_leaves_a_dead_path(lab: Lab) -> None:
    active, standby = at_rest(lab)
    lab.cut(active.name, device=DEVICE)
    wait_until_served(lab, standby, "dead path")
    lab.heal()
    assert at_rest(lab)[0].name == standby.name
    run(standby, f"paceline service move vip {active.name}")
    assert at_rest(lab)[0].name == server_of(lab) == active.name


def has(node: Member, address: str) -> bool:
    return f" {address}/" in run(node, "ip -o address")


def test_removed_address_is_restored_without_a_failure_unless_it_is_unmanaged(lab: Lab) -> None:
    active, _ = at_rest(lab)
    remove, failures = f"ip address delete {ADDRESS}/24 dev {DEVICE}", "crm_mon -1 --failcounts"
    run(active, f"pcs resource update vip op monitor interval=1h --wait; {remove}")
    wait_until_served(lab, active, "address removed")
    assert "fail-count" not in run(active, failures)
    run(active, f"pcs resource unmanage vip; pcs status wait; {remove}")
    wait_until(lambda: "fail-count" in run(active, failures), "the failure")
    assert not has(active, ADDRESS)
    run(active, "pcs resource manage vip; pcs status wait; pcs resource cleanup; pcs status wait")


@contextmanager
def unchecked_service(lab: Lab, addresses: dict[str, str]) -> Iterator[tuple[Member, Member]]:
    """Yield the active node and the standby of a group of addresses, each on its interface."""
    one = lab.nodes[0]
    for number, (address, nic) in enumerate(addresses.items()):
        options = f"ip={address} cidr_netmask={64 if ':' in address else 24} nic={nic}"
        options += " op monitor interval=1s"
        run(one, f"pcs resource create ip{number} IPaddr2 {options} --group g")
    run(one, "pcs resource meta g resource-stickiness=100; paceline service check failover g on")
    observed = "pcs status wait; attrd_updater --query --all --name paceline-observed-g"
    wait_until(lambda: one.shell(observed).out.count("hearing") == 2 * len(addresses), "the watch")
    yield lab.nodes if has(one, next(iter(addresses))) else lab.nodes[::-1]
    run(one, "pcs resource delete g; pcs status wait")


@pytest.mark.parametrize("trouble", ["ip link set second down", "ip link delete second"])
def test_service_follows_the_interface_of_its_second_address(lab: Lab, trouble: str) -> None:
    for number, node in enumerate(lab.nodes, start=1):
        node.shell("ip link delete second")
        run(node, f"ip link add second link {DEVICE} up type macvlan")
        run(node, f"ip address add 10.40.0.{number}/24 dev second")
    addresses = {f"{layout.PUBLIC.prefix}.29": DEVICE, "10.40.0.30": "second"}
    with unchecked_service(lab, addresses) as (active, standby):
        run(active, trouble)
        wait_until(lambda: all(has(standby, each) for each in addresses), "the move")


def test_ipv6_address_leaves_a_dead_path_to_a_link_local_gateway(lab: Lab) -> None:
    run(lab.client, f"ip address add fe80::1/64 dev {DEVICE} nodad")
    for number, node in enumerate(lab.nodes, start=1):
        run(node, f"ip address add fd40::{number}/64 dev {DEVICE} nodad")
        run(node, f"ip route add default via fe80::1 dev {DEVICE}")
    with unchecked_service(lab, {"fd40::30": DEVICE}) as (active, standby):
        lab.cut(active.name, device=DEVICE)
        wait_until(lambda: has(standby, "fd40::30"), "the move")
        lab.heal()


def test_unplugged_standby_that_hears_its_own_guest_gets_nothing(lab: Lab) -> None:
    active, standby = at_rest(lab)
    own, guest = f"{layout.address(standby.name, layout.PUBLIC)}/24", f"{layout.PUBLIC.prefix}.77"
    bridge = f"""set -e
        ip link add br0 up type bridge; ip link set {DEVICE} master br0
        ip address delete {own} dev {DEVICE}; ip address add {own} dev br0; {ROUTE}
        ip netns add guest; ip link add guest0 up master br0 type veth peer name eth0 netns guest
        ip -n guest address add {guest}/24 dev eth0; ip -n guest link set eth0 up
    """
    run(standby, bridge)
    meet = f"bash -c 'echo >/dev/udp/{guest}/9'; ip neighbor show {guest}"
    wait_until(lambda: "lladdr" in run(standby, meet), "the guest")
    at_rest(lab)
    run(standby, f"ip link set {DEVICE} down")
    mark = f"attrd_updater --query --name paceline-avoid-vip --node {standby.name}"
    wait_until(lambda: "cut-off" in active.shell(mark).out, "the standby's mark")
    time.sleep(NEEDLESS_MOVE_S)
    assert has(active, ADDRESS)
    assert run(active, "crm_mon -1 -A").count("paceline-avoid") == 1
    run(standby, f"ip netns delete guest; ip link delete br0; ip link set {DEVICE} up")
    run(standby, f"ip address add {own} dev {DEVICE}; {ROUTE}")
