"""A node whose Corosync or daemon hangs reports no health, and a renamed link keeps no address."""

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up

pytestmark = [pytest.mark.lab, pytest.mark.expects("node loss")]

ADDRESS = "10.30.0.30"
SETUP = f"""set -e
pcs property set stonith-enabled=false
pcs resource create web ocf:pacemaker:Dummy
pcs constraint location web prefers worker1
pcs resource create vip IPaddr2 ip={ADDRESS} nic=public0 cidr_netmask=24 op monitor interval=2s
pcs constraint location vip prefers worker1
pcs status wait
"""


@pytest.fixture(scope="module")
def lab():
    with CheckedLab("hung", nodes=2) as made:
        set_up(made, print)
        made.shell_everywhere(
            "ip link add public0 up type veth peer name public1; ip link set public1 up;"
            "ip address add 10.30.0.1/24 dev public0"
        )
        made.nodes[0].shell(SETUP).check()
        yield made


def codes(node, *paths):
    ask = "curl -skm 30 -o /dev/null -w '%{http_code}' https://localhost:2224"
    return {int(node.shell(f"{ask}/{path}").out) for path in paths}


@pytest.mark.safety("0.8.0")
def test_address_leaves_a_renamed_link(lab):
    one, two = lab.nodes
    one.shell("pcs resource move vip worker1 --wait; pcs resource clear vip")
    wait_until(lambda: ADDRESS in one.shell("ip -o address").out, "the address on worker1")
    one.shell("ip link set public0 down; ip link set public0 name other up").check()
    wait_until(lambda: ADDRESS in two.shell("ip -o address").out, "the address on worker2")
    assert ADDRESS not in one.shell("ip -o address").out


def test_hung_daemon_fails_the_health_checks(lab):
    one = lab.nodes[0]
    wait_until(lambda: codes(one, "health", "resource/web") == {200}, "health")
    pid = one.shell("pgrep -of '[p]aceline-daemon'").check().out.strip()
    one.shell(f"kill -STOP {pid}").check()
    try:
        wait_until(lambda: codes(one, "health", "resource/web") == {503}, "no health")
    finally:
        one.shell(f"kill -CONT {pid}").check()


def test_hung_corosync_fails_the_health_checks_until_it_answers(lab):
    one = lab.nodes[0]
    wait_until(lambda: codes(one, "health", "resource/web", "metrics") == {200}, "health")
    one.shell("kill -STOP $(pidof corosync)").check()
    try:
        wait_until(lambda: codes(one, "health") == {503}, "no health")
        assert codes(one, "resource/web", "metrics") == {503}
        for command in ("pcs status", "paceline overview"):
            said = one.shell(command).out
            assert "Corosync on worker1 does not answer" in said and "with quorum" not in said
    finally:
        one.shell("kill -CONT $(pidof corosync)").check()
    wait_until(lambda: codes(one, "health", "metrics") == {200}, "health again")
