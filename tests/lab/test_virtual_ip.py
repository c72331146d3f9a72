"""The unchanged IPaddr2 leaves no address behind on an interface that has lost its route."""

import pytest
from tests.harness.labs import CheckedLab

from paceline.lab.cluster import set_up

pytestmark = pytest.mark.lab

ADDRESS, OWN = "10.30.0.30", "10.30.0.1/24"
DISABLE = "ip link set public0 down"


@pytest.fixture(scope="module")
def lab():
    with CheckedLab("address", nodes=1) as made:
        set_up(made, print)
        made.nodes[0].shell("pcs property set stonith-enabled=false").check()
        yield made


@pytest.mark.parametrize(
    ("options", "trouble"),
    [
        ("", DISABLE),
        ("cidr_netmask=24", DISABLE),
        ("nic=public0 iflabel=web", DISABLE),
        ("cidr_netmask=24", f"{DISABLE}; pcs resource refresh vip"),
        ("cidr_netmask=32", f"ip address del {OWN} dev public0"),
        ("cidr_netmask=24", f"{DISABLE}; ip address add 10.30.0.2/24 dev public1"),
    ],
)
@pytest.mark.safety("0.4.0")
def test_stop_removes_the_address(lab, options, trouble):
    def run(script):
        return lab.nodes[0].shell(f"set -e; {script}").check().out

    run("ip link add public0 up type veth peer name public1; ip link set public1 up")
    run(f"ip address add {OWN} dev public0")
    run(f"pcs resource create vip IPaddr2 ip={ADDRESS} {options} op monitor interval=1h --wait")
    run(trouble)
    run("pcs resource delete vip; pcs status wait")
    assert ADDRESS not in run("ip -o address; ip link delete public0")
