"""Debian's pcs, on a machine that is no member, makes and drives a cluster of Paceline nodes.

The tests are one story, in their order.
"""

from collections.abc import Iterator
from functools import partial

import pytest
from real_things import PCS_CODE, REAL_PCS, need_programs, run
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import PASSWORD, set_password
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.in_order]

NODES = "worker1 worker2 worker3"


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """Three nodes that know nobody."""
    need_programs(PCS_CODE)
    with CheckedLab("afar", nodes=3) as lab:
        lab.wait_for_node_services()
        set_password(lab)
        run(lab.client, "mkdir -p /var/log/pcsd")
        yield lab


def pcs(lab: Lab, words: str, *, status: int = 0) -> str:
    done = lab.client.shell(f"{REAL_PCS} {words} </dev/null 2>&1", timeout_s=300)
    assert done.code == status, f"pcs {words}\n{done.out}"
    return done.out


def states(lab: Lab, question: str = "is-active") -> list[str]:
    return [node.shell(f"systemctl {question} paceline").out.strip() for node in lab.nodes]


def test_host_auth_wants_the_right_password(lab: Lab) -> None:
    assert "incorrect" in pcs(lab, "host auth worker1 -u hacluster -p wrong", status=1)
    assert "Unable to authenticate" in pcs(lab, "status pcsd worker1", status=2)
    assert pcs(lab, f"host auth {NODES} -u hacluster -p {PASSWORD}").count("Authorized") == 3
    assert pcs(lab, f"status pcsd {NODES}").count("Online") == 3


def test_setup_makes_a_cluster_whose_nodes_know_each_other(lab: Lab) -> None:
    pcs(lab, f"cluster setup afar {NODES} --enable --start --wait=120")
    # pcs asks each node only about itself, so one may not yet see all the others.
    status = partial(run, lab.node("worker2"), "pcs status")
    wait_until(lambda: f"Online: [ {NODES} ]" in status(), status)
    assert states(lab, "is-enabled") == ["enabled"] * 3
    assert run(lab.node("worker3"), "pcs status pcsd").count("Online") == 3


def test_second_setup_is_refused(lab: Lab) -> None:
    assert "in a cluster already" in pcs(lab, "cluster setup other worker1", status=1)


def test_its_tokens_count_on_when_the_cluster_gets_certificates(lab: Lab) -> None:
    run(lab.node("worker1"), "pcs pcsd sync-certificates && pcs status pcsd")
    # For --all and for a stop pcs reads the nodes from a file of its own machine.
    run(lab.client, f"{REAL_PCS} cluster corosync worker1 >/etc/corosync/corosync.conf")
    assert pcs(lab, "cluster sync").count("Succeeded") == 3
    assert pcs(lab, f"host auth worker2 -u hacluster -p {PASSWORD}") == "worker2: Authorized\n"
    run(lab.node("worker1"), "pcs status pcsd")


def test_stop_looks_at_the_quorum(lab: Lab) -> None:
    pcs(lab, "cluster stop worker3")
    assert "will cause a loss of the quorum" in pcs(lab, "cluster stop worker2", status=1)
    pcs(lab, "cluster stop worker3")
    assert states(lab) == ["active", "active", "inactive"]


def test_all_are_stopped_started_and_disabled(lab: Lab) -> None:
    pcs(lab, "cluster stop --all")
    assert states(lab) == ["inactive"] * 3
    assert pcs(lab, "cluster start --all --wait=120").count("Started") == 3
    pcs(lab, "cluster disable --all")
    assert states(lab, "is-enabled") == ["disabled"] * 3


def test_destroy_empties_the_nodes_and_a_start_says_why_it_fails(lab: Lab) -> None:
    pcs(lab, "cluster destroy --all --force")
    assert states(lab) == ["inactive"] * 3
    assert "the node is not in a cluster" in pcs(lab, "--debug cluster start worker1", status=1)
