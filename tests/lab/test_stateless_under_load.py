"""The README's cluster on busy processors and a lossy network: the address stays where it is."""

import os
import subprocess
import sys
import time
from contextlib import ExitStack

import pytest
from tests.harness.labs import CheckedLab

from paceline.lab.cluster import PASSWORD, set_password
from paceline.lab.layout import CLIENT, PUBLIC, address, controller_of
from paceline.lab.machines import controller

pytestmark = [pytest.mark.lab, pytest.mark.long]

VIRTUAL_IP = "192.168.222.30"
MINUTES = 10


def set_up_as_in_the_readme(lab, fencing):
    first, names = lab.nodes[0], lab.spec.node_names
    set_password(lab)
    lab.shell_everywhere(f"ip route replace default via {address(CLIENT, PUBLIC)}")
    for node in lab.nodes:
        node.write_text("/var/www/html/index.html", "the same page")
    first.write_text("/root/password", PASSWORD)
    first.write_text("/root/bmc", controller.PASSWORD)
    bmcs = ",".join(f"{name}={controller_of(name)}" for name in names)
    if fencing == "ipmi":
        fencing += f" --fence-address {bmcs} --fence-user {controller.USER}"
        fencing += " --fence-password-file /root/bmc"
    first.shell(
        f"paceline init {' '.join(names)} --password-file /root/password --fencing {fencing}"
        f" && paceline service add web --address {VIRTUAL_IP}/24 --stateless",
        timeout_s=600,
    ).check()
    assert fencing == "none" or "consensus: 2200" in first.read_text("/etc/corosync/corosync.conf")


def holders(lab):
    return [x.name for x in lab.nodes if f" {VIRTUAL_IP}/" in x.shell("ip -o address").out]


def count_starts(lab):
    logs = (text for node in lab.nodes for text in lab.logs(node.name).values())
    return sum(text.count("Adding inet address") for text in logs)


@pytest.mark.timeout(60 * (MINUTES + 15))
@pytest.mark.parametrize("fencing", ["ipmi", "none"])
def test_busy_processors_and_packet_loss_move_nothing(fencing):
    with CheckedLab("busy", nodes=2, controllers=fencing == "ipmi") as lab, ExitStack() as stack:
        set_up_as_in_the_readme(lab, fencing)
        (holder,), starts = holders(lab), count_starts(lab)
        assert starts
        lab.spoil(holder, loss_percent=1)
        for _ in range(os.cpu_count()):
            burner = subprocess.Popen([sys.executable, "-c", "while True: pass"])
            stack.callback(stack.enter_context(burner).kill)
        for _ in range(MINUTES * 6):
            time.sleep(10)
            assert (holders(lab), count_starts(lab)) == ([holder], starts)
        assert [each for each in lab.ledger() if each.verb in ("off", "reboot")] == []
