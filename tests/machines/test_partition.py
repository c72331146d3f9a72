"""Two machines lose contact, and both reach the BMCs: the delay that `init` has derived decides."""

import re

import pytest
from on_machines import boots, done, machines, wait_for, wait_until

from paceline.lab.cluster import PASSWORD, set_password
from paceline.lab.layout import controller_of
from paceline.lab.machines import controller

pytestmark = [pytest.mark.machines, pytest.mark.long]

INIT = f"""
echo {PASSWORD} >/root/password
echo {controller.PASSWORD} >/root/bmc
paceline init worker1 worker2 --password-file /root/password --fencing ipmi --test-fencing \
  --fence-address worker1={controller_of("worker1")},worker2={controller_of("worker2")} \
  --fence-user {controller.USER} --fence-password-file /root/bmc 2>&1
"""
PARTITIONS = 3


@pytest.mark.expects("node loss")
def test_only_the_first_node_survives_a_partition():
    with machines() as lab:
        first = lab.nodes[0]
        set_password(lab)
        print(said := done(first, INIT))
        assert re.search(r"stonith update fence-worker1 pcmk_delay_base=worker1:\d+ms", said)
        done(first, "pcs resource create service ocf:heartbeat:Dummy")
        done(first, "pcs constraint location service prefers worker2=100")
        for _ in range(PARTITIONS):
            wait_for(first, "pcs status wait; pcs resource", "Started worker2")
            before = boots(lab, "worker2")
            lab.cut("worker1", "worker2")
            wait_for(first, "pcs resource", "Started worker1")
            wait_until(lambda old=before: boots(lab, "worker2") > old, "worker2 to be reset")
            lab.heal()
            assert {each.plug for each in lab.ledger()} == {"worker2"}
            assert boots(lab, "worker1") == 1
