"""A stateless web service on two real nodes with two Corosync links and no fence device."""

import time

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import PASSWORD, set_password
from paceline.lab.layout import CLIENT, PUBLIC, address
from paceline.model.address_lifetime import LIFETIME_S

pytestmark = [pytest.mark.lab, pytest.mark.long]

VIRTUAL_IP, OTHER_GATEWAY = "192.168.222.30", "192.168.222.200"
PAGE = f"http://{VIRTUAL_IP}/"


@pytest.fixture(scope="module")
def cluster():
    with CheckedLab("unfenced", nodes=2) as made:
        set_password(made)
        for node in made.nodes:
            node.write_text("/var/www/html/index.html", "the page")
        made.nodes[0].write_text("/root/password", PASSWORD)
        made.nodes[0].shell(
            "paceline init worker1 worker2 --password-file /root/password --fencing none"
            f" && paceline service add web --address {VIRTUAL_IP}/24 --stateless",
            timeout_s=400,
        ).check()
        yield made


@pytest.fixture
def lab(cluster):
    cluster.shell_everywhere(f"ip route replace default via {address(CLIENT, PUBLIC)}")
    return cluster


def shown(node):
    return node.shell(f"ip -o address show to {VIRTUAL_IP}").out


def at_rest(lab):
    """Return the holder and its successor."""
    line = "pcs status wait 60 && paceline service list"
    for node in lab.nodes:
        wait_until(lambda x=node: "can take it over" in x.shell(line).out, "a successor")
    other, holder = sorted(lab.nodes, key=shown)
    assert not shown(other)
    wait_until(lambda: "dynamic" in shown(holder), "a lifetime")
    return holder, other


def count(lab, node, words="Adding inet address"):
    return sum(text.count(words) for text in lab.logs(node.name).values())


def is_served(lab):
    return lab.client.run(["curl", "-s", "-m", "1", PAGE]).out == "the page"


@pytest.mark.expects("paceline")
@pytest.mark.parametrize(
    "fault",
    [
        "kill -KILL $daemon",
        "kill -KILL $daemon $(pgrep -f '[a]ddress_renewer')",
        f"kill -STOP $daemon; sleep {LIFETIME_S + 2}; kill -CONT $daemon",
    ],
    ids=["killed", "killed with the renewer", "stopped"],
)
def test_address_outlasts_its_daemon(lab, fault):
    holder, _ = at_rest(lab)
    starts = [count(lab, node) for node in lab.nodes]
    holder.shell(f"daemon=$(pgrep -o -f bin/paceline-daemon); {fault}").check()
    time.sleep(LIFETIME_S + 2)
    assert at_rest(lab)[0].name == holder.name
    assert [count(lab, node) for node in lab.nodes] == starts


def test_standby_that_flaps_without_a_gateway_does_not_draw_the_address(lab):
    lab.shell_everywhere("ip route delete default")
    holder, other = at_rest(lab)
    starts = count(lab, holder)
    with lab.client.probe(PAGE) as probe:
        for _ in range(2):
            lab.cut(other.name)
            wait_until(lambda: shown(other), "the standby to take the address")
            lab.heal()
            wait_until(lambda: not (shown(holder) and shown(other)), "one holder")
            assert at_rest(lab)[0].name == holder.name
    print(probe.outages)
    assert is_served(lab) and count(lab, holder) == starts


def test_paused_holder_gives_way_without_a_gateway(lab):
    lab.shell_everywhere("ip route delete default; ip neighbor flush all")
    holder, other = at_rest(lab)
    with lab.client.probe(PAGE) as probe:
        lab.hang(holder.name)
        wait_until(lambda: is_served(lab), "the takeover")
        time.sleep(1)
        lab.thaw(holder.name)
        wait_until(lambda: not (shown(holder) and shown(other)), "one holder")
        assert at_rest(lab)[0].name == other.name
    print(probe.outages)


def test_successor_takes_over_from_a_dead_port_despite_a_gateway_that_never_answers(lab):
    holder, other = at_rest(lab)
    other.shell(f"ip route replace default via {OTHER_GATEWAY}").check()
    wait_until(lambda: count(lab, other, "has never answered"), "the warning")
    lab.client.shell(f"ping -c1 {address(other.name, PUBLIC)}").check()
    takeovers = count(lab, other, "taking over")
    lab.cut(holder.name, device=PUBLIC.device)
    wait_until(lambda: is_served(lab), "the takeover")
    lab.heal()
    assert count(lab, other, "taking over") > takeovers


def test_address_is_taken_over_when_the_gateway_is_lost_with_the_holder(lab):
    holder, other = at_rest(lab)
    gateway = f"{OTHER_GATEWAY}/32 dev {PUBLIC.device}"
    lab.client.shell(f"ip address add {gateway}").check()
    lab.shell_everywhere(f"ip route replace default via {OTHER_GATEWAY}")
    time.sleep(12)  # Each daemon tests its gateways every 5 s.
    with lab.client.probe(PAGE) as probe:
        lab.client.shell(f"ping -c1 {address(other.name, PUBLIC)}").check()
        lab.client.shell(f"ip address delete {gateway}").check()
        lab.cut(holder.name)
        wait_until(lambda: shown(other) and is_served(lab), "the takeover")
    print(probe.outages)
    lab.heal()
    wait_until(lambda: not (shown(holder) and shown(other)), "one holder")


def test_standby_that_is_cut_off_from_all_known_hosts_leaves_the_address_alone(lab):
    holder, other = at_rest(lab)
    lab.client.shell(f"ping -c1 {address(other.name, PUBLIC)}").check()
    starts = [count(lab, node) for node in lab.nodes]
    refusals = count(lab, other, "nor any other host")
    with lab.client.probe(PAGE) as probe:
        lab.cut(other.name)
        wait_until(lambda: count(lab, other, "nor any other host") > refusals, "the refusal")
        time.sleep(2 * LIFETIME_S)
        lab.heal()
        assert at_rest(lab)[0].name == holder.name
    print(probe.outages)
    assert [count(lab, node) for node in lab.nodes] == starts


def test_successor_is_not_promised_while_its_gateway_is_silent(lab):
    holder, other = at_rest(lab)
    time.sleep(12)  # A gateway that has never answered is ignored, and the route may be new.
    lab.cut(other.name, CLIENT)
    for command in ("service verify", "overview"):
        line = f"paceline {command}"
        wait_until(lambda x=line: "no answer from the gateway" in holder.shell(x).out, line)
    assert "no node could take it over" in holder.shell("paceline service list").out
    lab.heal()


def test_address_leaves_frozen_programs_and_does_not_return(lab):
    holder, other = at_rest(lab)
    with lab.client.probe(PAGE) as probe:
        lab.freeze(holder.name)
        wait_until(lambda: is_served(lab), "the takeover")
        starts = [count(lab, node) for node in lab.nodes]
        lab.thaw(holder.name)
        assert at_rest(lab)[0].name == other.name
    print(probe.outages, other.shell("paceline overview").out)
    assert is_served(lab) and [count(lab, node) for node in lab.nodes] == starts


def test_former_holder_keeps_the_route_that_networkmanager_would_add(lab):
    """The metric is the address's own, as it is with IPaddr2 from resource-agents 4.15 on."""
    six, route = "fd00:88::30", "ip -6 route show fd00:88::/64"

    def find_holder(flag=""):
        line = f"ip -o address show to {six} {flag}"
        return next((each for each in lab.nodes if each.shell(line).out), None)

    for number, node in enumerate(lab.nodes, 1):
        node.shell(
            f"ip address add fd00:88::{number}/64 dev {PUBLIC.device} noprefixroute nodad"
            f" && ip route add fd00:88::/64 dev {PUBLIC.device} proto kernel metric 256"
        ).check()
    before = lab.nodes[0].shell(route).out
    lab.nodes[0].shell(
        f"paceline service add address six --address {six}/64 --stateless"
        " --check-command 'test ! -e /run/broken'",
        timeout_s=200,
    ).check()
    holder = wait_until(lambda: find_holder("dynamic"), "a lifetime")
    holder.shell("touch /run/broken").check()
    wait_until(lambda: find_holder() not in (None, holder), "the failover")
    holder.shell("rm /run/broken").check()
    time.sleep(LIFETIME_S + 1)
    assert [each.shell(route).out for each in lab.nodes] == [before, before]
    holder.shell("paceline service remove six --yes", timeout_s=200).check()
