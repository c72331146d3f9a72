"""Sixteen remote nodes on two members, of which one dies."""

import pytest
from real_things import run, settle, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import PASSWORD, set_password

pytestmark = [pytest.mark.lab, pytest.mark.long]

REMOTES = [f"worker{number}" for number in range(3, 19)]
LOG = "/var/log/paceline/paceline.log"


def test_the_other_member_takes_all_over_and_no_service_is_touched() -> None:
    with CheckedLab("many", nodes=2 + len(REMOTES)) as lab:
        lab.wait_for_node_services()
        set_password(lab)
        first = lab.node("worker1")
        for line in (
            *(f"pcs host auth {name} -u hacluster -p {PASSWORD}" for name in lab.spec.node_names),
            "pcs cluster setup shop worker1 worker2 totem token=5000 --start --wait=60",
            "pcs stonith create power fence_lab",
            *(f"pcs cluster node add-remote {name}" for name in REMOTES),
            "pcs resource create D ocf:heartbeat:Dummy op monitor interval=1h clone",
        ):
            run(first, line)
        settle(first)
        assert "remote):\t Started worker2" in run(first, "pcs status")
        lab.crash("worker2")
        wait_until(
            lambda: run(first, "pcs status").count("remote):\t Started worker1") == len(REMOTES),
            lambda: status(lab),
        )
        settle(first)
        for name in REMOTES:
            began = run(lab.node(name), f"grep operation-began {LOG}")
            assert (began.count("start D"), began.count("stop D")) == (1, 0), began
        assert {each.plug for each in lab.ledger() if each.verb in ("off", "reboot")} == {"worker2"}
        # For who looks (pytest -s): no test depends on time.
        print(run(first, f"grep -E 'held -> lost|lost -> held' {LOG}"))
