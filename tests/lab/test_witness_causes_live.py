"""A witness that has Paceline gets no rights, and a vote that it does not give is explained."""

from collections.abc import Iterator

import pytest
from real_things import need_programs, run, status
from test_witness_live import has_three_votes, type_in
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.ssh import allow_ssh

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long]

INIT = "paceline init worker1 worker2 --qdevice worker3"
REINSTALL = """set -e
systemctl stop corosync-qnetd; mv /etc/corosync/qnetd/nssdb /root
corosync-qnetd-certutil -i -G; systemctl start corosync-qnetd
"""
BLOCK = """nft add table inet w; nft add chain inet w in '{ type filter hook input priority 0; }'
nft add rule inet w in tcp dport 5403 drop"""


@pytest.fixture
def lab() -> Iterator[CheckedLab]:
    """A pair without fencing, and worker3 as its witness."""
    need_programs("/usr/sbin/sshd", "/usr/bin/corosync-qnetd", "/usr/sbin/corosync-qdevice")
    with CheckedLab("causes", nodes=3) as lab:
        allow_ssh(lab.nodes[0], lab.nodes[1:])
        type_in(lab, f"{INIT} --fencing none")
        yield lab


def test_rights_and_votes(lab: CheckedLab) -> None:
    first, _, witness = lab.nodes
    assert witness.shell("pcs cluster disable worker2").code == 1
    assert "worker3" not in run(first, "cat /var/lib/paceline/tokens")

    type_in(lab, "pcs cluster stop --all; pcs cluster rename store")
    assert "does not vote" not in type_in(lab, "pcs cluster start --all --wait")
    wait_until(lambda: has_three_votes(lab), lambda: status(lab))

    run(witness, REINSTALL)
    wait_until(lambda: "does not accept" in first.shell("paceline overview").out, "the cause")
    assert INIT in type_in(lab, "paceline overview; true")
    assert INIT in type_in(lab, "paceline doctor; true")
    assert INIT in type_in(lab, "pcs quorum device status")
    type_in(lab, INIT)
    assert has_three_votes(lab)

    type_in(lab, "pcs cluster link remove 1")
    assert "LINK ID 1" not in run(lab.nodes[1], "corosync-cfgtool -s")

    type_in(lab, "pcs quorum device remove")
    run(witness, BLOCK)
    add = "pcs quorum device add model net host=worker3 algorithm=ffsplit"
    assert "cannot connect to worker3 on port 5403/tcp" in type_in(lab, add, 1)
    assert "2Node" in run(first, "pcs quorum status")
    run(witness, "nft delete table inet w")
    type_in(lab, add)
    assert "Total votes:      3" in run(first, "pcs quorum status")


@pytest.mark.safety("0.8.0")
def test_lone_node_starts_nothing_while_its_offline_edit_waits(lab: CheckedLab) -> None:
    first = lab.nodes[0]
    run(first, "mkdir -p /var/lib/pacemaker/cib && pcs resource create data ocf:lab:Logged --wait")
    run(first, "pcs cluster stop worker1 && pcs cluster stop worker2 --force")
    book = lab.paths.agent_log("worker1")
    starts = book.read_text().count("starting")
    run(first, "pcs -f /var/lib/pacemaker/cib/cib.xml resource disable data")
    log = "cat /var/log/paceline/paceline.log"
    for count in (1, 2):
        run(first, "pcs cluster start")
        wait_until(lambda n=count: run(first, log).count("edit-deferred") == n, "the edit's wait")
        # That is longer than plans are otherwise held.
        assert "offline edit" in type_in(lab, "sleep 12; paceline overview; true")
        if count == 1:
            run(first, "pcs cluster stop --force")
    run(first, "pcs cluster start worker2 --wait")
    wait_until(lambda: "edit-taken" in run(first, log), lambda: status(lab))
    assert "disabled" in run(first, "pcs status wait; pcs status")
    assert book.read_text().count("starting") == starts
