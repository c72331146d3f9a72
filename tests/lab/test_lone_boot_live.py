"""Both nodes of the README's cluster lose power, and only one of them returns."""

import time

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import PASSWORD, set_password
from paceline.lab.layout import CLIENT, PUBLIC, address, controller_of
from paceline.lab.machines import controller

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.expects("node loss", "paceline")]

VIRTUAL_IP, PAGE = "192.168.222.30", "the same page"
ADD_GATEWAY = f"ip route replace default via {address(CLIENT, PUBLIC)}"
CUT_COROSYNC = """nft -f - <<END
table inet cut {
    chain in { type filter hook input priority 0; udp dport 5405-5412 drop; }
    chain out { type filter hook output priority 0; udp dport 5405-5412 drop; }
}
END"""


@pytest.fixture(params=["ipmi", "none"])
def lab(request):
    with CheckedLab("alone", nodes=2, controllers=True) as made:
        first, names, fencing = made.nodes[0], made.spec.node_names, request.param
        set_password(made)
        made.shell_everywhere(f"{ADD_GATEWAY}; echo {PAGE} >/var/www/html/index.html")
        first.write_text("/root/password", PASSWORD)
        first.write_text("/root/bmc", controller.PASSWORD)
        if fencing == "ipmi":
            bmcs = ",".join(f"{name}={controller_of(name)}" for name in names)
            fencing += f" --fence-address {bmcs} --fence-user {controller.USER}"
            fencing += " --fence-password-file /root/bmc"
        first.shell(
            f"paceline init {' '.join(names)} --password-file /root/password --fencing {fencing}"
            f" && paceline service add web --address {VIRTUAL_IP}/24 --stateless"
            " && pcs resource create data ocf:heartbeat:Dummy --wait",
            timeout_s=600,
        ).check()
        yield made


def boot(lab, node):
    lab.boot(node.name)
    node.shell(ADD_GATEWAY).check()


def is_served(lab):
    return PAGE in lab.client.shell(f"curl -s -m 1 http://{VIRTUAL_IP}/").out


def holds(node):
    return f" {VIRTUAL_IP}/" in node.shell("ip -o address").out


def server_of(node):
    return node.shell("pgrep -o -x apache2").check().out.strip()


def count_in_log(lab, node, text):
    return sum(each.count(text) for each in lab.logs(node.name).values())


def runs_data(node):
    return "is running on" in node.shell("crm_resource --locate -r data").out


def test_node_that_boots_alone_serves_the_site_and_nothing_else(lab):
    one, two = lab.nodes
    lab.crash(one.name)
    lab.crash(two.name)
    boot(lab, two)
    wait_until(lambda: is_served(lab), "the site on the lone node")
    overview = " ".join(two.shell("paceline overview").out.split())
    assert "which may be older than those of worker1" in overview
    assert "no quorum" in two.shell("pcs resource disable web").err

    # It keeps the site alive.
    server, views = server_of(two), count_in_log(lab, two, "WITHOUT quorum")
    two.shell("kill -9 $(pgrep -o -f 'paceline-[d]aemon')").check()
    wait_until(lambda: count_in_log(lab, two, "WITHOUT quorum") > views, "the next daemon")
    two.shell("pcs status wait 60").check()
    assert (server_of(two), is_served(lab)) == (server, True)
    two.shell(f"ip address del {VIRTUAL_IP}/24 dev {PUBLIC.device}").check()
    wait_until(lambda: holds(two), "the restored address")
    two.shell(f"kill {server}").check()
    wait_until(lambda: not is_served(lab), "the server's end")
    wait_until(lambda: is_served(lab), "the restarted server")
    assert not runs_data(two)

    # Its partner boots behind cut links, and takes the address only when this node dies.
    two.shell(CUT_COROSYNC).check()
    refusals = count_in_log(lab, one, "another host answers")
    boot(lab, one)
    wait_until(lambda: count_in_log(lab, one, "another host answers") > refusals, "a probe")
    time.sleep(3)
    assert (holds(one), holds(two)) == (False, True)
    lab.crash(two.name)
    wait_until(lambda: is_served(lab), "the takeover")

    # When they meet, the rest starts and the site is not touched.
    server, starts = server_of(one), count_in_log(lab, one, "Adding inet address")
    boot(lab, two)
    wait_until(lambda: runs_data(one), "the resource with data")
    one.shell("pcs status wait 60").check()
    assert (server_of(one), count_in_log(lab, one, "Adding inet address")) == (server, starts)
    assert (holds(one), holds(two), is_served(lab)) == (True, False, True)
    assert [each for each in lab.ledger() if each.verb in ("off", "reboot")] == []

    # An administrator can still start the rest on a lone node.
    lab.crash(one.name)
    lab.crash(two.name)
    boot(lab, one)
    wait_until(lambda: is_served(lab), "the site on the lone node")
    server = server_of(one)
    one.shell("pcs quorum unblock --yes").check()
    wait_until(lambda: runs_data(one), "the resource with data")
    assert (server_of(one), is_served(lab)) == (server, True)
