"""The links that `paceline init` chooses on real dual-stack nodes."""

import re

import pytest
from real_things import run
from tests.harness.labs import CheckedLab
from tests.harness.waiting import WAIT_SECONDS_MAX, wait_until

from paceline.lab.cluster import PASSWORD, set_password

pytestmark = [pytest.mark.lab, pytest.mark.long]

DUAL_STACK = "ip address add fd00:222::N/64 dev ens33 nodad"
SECOND_NETWORK = """
echo 2 >/proc/sys/net/ipv6/conf/ens37/use_tempaddr
ip address add fd00:1::N/64 dev ens37 nodad
ip address add fd00:1::aN/64 dev ens37 nodad mngtmpaddr valid_lft 9000 preferred_lft 9000
ip address show dev ens37 | grep temporary
"""
"""A static address, one as from SLAAC, and the privacy address that the kernel derives from it."""


def on_all(lab, script):
    for number, node in enumerate(lab.nodes, start=1):
        run(node, script.replace("N", str(number)))


def init(lab, words="worker1 worker2"):
    set_password(lab)
    lab.nodes[0].write_text("/root/password", PASSWORD)
    line = f"paceline init {words} --password-file /root/password --fencing none"
    return lab.nodes[0].shell(line, timeout_s=2 * WAIT_SECONDS_MAX).check().out


def second_link(node):
    return re.findall(r"ring1_addr: (\S+)", node.read_text("/etc/corosync/corosync.conf"))


def wait_for_two_links(lab):
    def is_connected():
        said = lab.nodes[0].shell("paceline doctor").out
        return said.count("over 2 link(s)") == len(lab.nodes) and "link add" not in said

    wait_until(is_connected, "two links on all nodes")


def test_ipv6_on_the_first_interface_does_not_cost_the_second_link():
    with CheckedLab("links", nodes=2) as lab:
        on_all(lab, DUAL_STACK)
        assert "link add" not in init(lab)
        assert second_link(lab.nodes[0]) == ["172.16.1.31", "172.16.1.32"]
        wait_for_two_links(lab)


def test_one_interface_gets_one_link_and_the_advised_command_adds_another():
    with CheckedLab("links", nodes=3) as lab:
        one = lab.nodes[0]
        on_all(lab, f"{DUAL_STACK} && ip -4 address flush dev ens37")
        assert "* Corosync has only one link." in init(lab)
        assert second_link(one) == []
        run(one, "pcs resource create R ocf:heartbeat:Dummy --wait")
        assert init(lab, "--add worker3").count("link add") == 1
        on_all(lab, SECOND_NETWORK)
        run(one, re.search(r"Add a link:  (.*)", run(one, "paceline doctor"))[1])
        assert second_link(one) == ["fd00:1::1", "fd00:1::2", "fd00:1::3"]
        wait_for_two_links(lab)


def test_second_network_with_several_ipv6_addresses_is_used_by_all_nodes():
    with CheckedLab("links", nodes=3) as lab:
        on_all(lab, f"ip -4 address flush dev ens37 {SECOND_NETWORK}")
        init(lab)
        init(lab, "--add worker3")
        assert second_link(lab.nodes[0]) == ["fd00:1::1", "fd00:1::2", "fd00:1::3"]
        wait_for_two_links(lab)
