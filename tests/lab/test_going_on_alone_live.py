"""A node dies with its BMC, and real Corosync goes on after one confirmation."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from real_things import need_programs, run, status
from test_first_pages import FETCH, OVERVIEW, wait_for
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import PASSWORD, Shape, set_up
from paceline.lab.layout import BmcSpec
from paceline.lab.machines.controller import fence_options

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.expects("node loss")]

PAGE = "/var/www/html/index.html"
CONFIRM = "paceline stonith confirm worker1"
WHERE = "crm_resource --locate --resource data"


def confirm(lab: CheckedLab, command: str) -> None:
    wait_for(lab, "worker2", OVERVIEW, command)
    print(lab.node("worker2").shell(f"paceline overview; {command} --yes 2>&1").check().out)
    wait_for(lab, "worker2", WHERE, "worker2")


def check_alone(lab: CheckedLab) -> None:
    wait_for(lab, "worker2", OVERVIEW, "worker1 is off, as you confirmed")
    print(shown := lab.node("worker2").shell("paceline overview").out)
    assert "# " not in shown and "bmc-worker1" not in shown.partition("nodes online")[0]


def test_survivor_goes_on_reboots_and_its_partner_catches_up() -> None:
    need_programs("/usr/bin/ipmi_sim", "/usr/bin/ipmitool", "/usr/sbin/fence_ipmilan")
    with CheckedLab("alone", nodes=2, controllers=True, bmcs=BmcSpec(shares_power=True)) as lab:
        set_up(lab, print)
        two = lab.node("worker2")
        for node in lab.nodes:
            run(node, f"echo 'Version 1' >{PAGE}; sync")
            options = " ".join(fence_options(node.name))
            device = f"bmc-{node.name} fence_ipmilan {options}"
            run(two, f"pcs stonith create {device}")
        run(two, "pcs cluster enable --all; pcs resource create data ocf:heartbeat:Dummy")
        run(two, "paceline service add web --address 192.168.222.30/24 --stateless")
        assert "still a cluster member" in two.shell(f"{CONFIRM} --force").err
        lab.crash("worker1")
        confirm(lab, CONFIRM)
        print(run(two, "paceline service add address more --address 192.168.222.29/24 2>&1"))
        run(two, f"echo 'Version 2' >{PAGE}; paceline service sync web")
        check_alone(lab)

        lab.crash("worker2")
        lab.boot("worker2")
        wait_for(lab, "worker2", OVERVIEW, "1. DANGER")
        confirm(lab, CONFIRM)
        check_alone(lab)

        lab.boot("worker1")
        wait_for(lab, "worker1", f"cat {PAGE}", "Version 2")
        wait_for(lab, "worker2", "paceline service list", "more can fail over to worker")
        wait_for(lab, "client", FETCH, "Version 2")
        print(two.shell("paceline overview").out)


def test_one_of_three_nodes_returns_after_a_power_cut() -> None:
    with CheckedLab("last", nodes=3) as lab:
        set_up(lab, print)
        two = lab.node("worker2")
        run(two, "pcs cluster enable --all; pcs stonith create power fence_lab")
        run(two, "pcs resource create data ocf:heartbeat:Dummy --wait")
        for node in lab.nodes:
            lab.crash(node.name)
        lab.boot("worker2")
        confirm(lab, f"{CONFIRM} worker3")
        run(two, "pcs resource meta data note=kept")
        lab.boot("worker1")
        wait_until(
            lambda: "[ worker1 worker2 ]" in two.shell("crm_mon -1").out, lambda: status(lab)
        )
        assert "Quorum: 2" in " ".join(run(two, "pcs quorum status").split())
        assert "note=kept" in run(lab.node("worker1"), "pcs resource config data")
        assert [each for each in lab.ledger() if each.verb in ("off", "reboot")] == []


@contextmanager
def keeping_quorum(lab: CheckedLab) -> Iterator[None]:
    losses = "grep 'WITHOUT quorum' /var/log/paceline/paceline.log"
    before = run(lab.node("worker2"), losses)
    yield
    assert run(lab.node("worker2"), losses) == before


def wait_for_votes(lab: CheckedLab, votes: str) -> None:
    for name in ("worker1", "worker2"):
        wait_for(lab, name, "corosync-quorumtool -s | xargs", votes)
    wait_for(lab, "worker2", "crm_mon -1", "[ worker1 worker2 ]")


def test_one_confirmation_is_enough_if_the_witness_is_dead_too() -> None:
    need_programs("/usr/bin/corosync-qnetd", "/usr/sbin/corosync-qdevice")
    with CheckedLab("both", nodes=3) as lab:
        set_up(lab, print, Shape(names={"worker1": "worker1", "worker2": "worker2"}))
        _, two, witness = lab.nodes
        run(witness, "pcs qdevice setup model net --enable --start")
        run(two, f"pcs cluster enable --all; pcs host auth worker3 -u hacluster -p {PASSWORD}")
        run(two, "pcs quorum device add model net host=worker3 algorithm=ffsplit")
        run(two, "pcs stonith create power fence_lab")
        run(two, "pcs resource create data ocf:heartbeat:Dummy --wait")
        wait_for(lab, "worker2", "pcs quorum status", "Total votes:      3")
        lab.crash("worker3")
        lab.crash("worker1")
        confirm(lab, CONFIRM)
        check_alone(lab)
        run(two, "paceline cluster start")
        assert "stop its services" in two.shell("paceline cluster reload corosync").err

        # The partner's return restores the votes, so a second loss takes a second confirmation.
        with keeping_quorum(lab):
            lab.boot("worker1")
            wait_for_votes(lab, "Expected votes: 3 Highest expected: 3 Total votes: 2 Quorum: 2")
        wait_for(lab, "worker2", OVERVIEW, "on worker3 does not vote for any node")
        lab.crash("worker1")
        confirm(lab, CONFIRM)

        with keeping_quorum(lab):
            lab.boot("worker3")
            lab.boot("worker1")
            wait_for_votes(lab, "Expected votes: 3 Highest expected: 3 Total votes: 3 Quorum: 2")
        lab.crash("worker1")
        wait_for(lab, "worker2", OVERVIEW, "worker1 was fenced and has not rejoined")
        wait_for(lab, "worker2", WHERE, "worker2")

        # If both are gone for good, the witness is removed while the services run.
        lab.crash("worker3")
        lab.crash("worker2")
        lab.boot("worker2")
        confirm(lab, CONFIRM)
        with keeping_quorum(lab):
            run(two, "paceline quorum device remove --skip-offline")
            wait_for(lab, "worker2", "corosync-quorumtool -s", "2Node Quorate")
            run(two, "paceline resource meta data note=accepted --wait")
