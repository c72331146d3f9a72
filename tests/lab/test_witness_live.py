"""The guide's page about the witness, with real ssh and witnesses that have only corosync-qnetd."""

from collections.abc import Iterator

import pytest
from real_things import need_programs, run, status
from tests.guide_pages import Block, section
from tests.harness.labs import CheckedLab
from tests.harness.waiting import WAIT_SECONDS_MAX, wait_until

from paceline.lab.lab import Lab
from paceline.lab.ssh import allow_ssh
from paceline.model.text.tool_output import read_arbiter_clients

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long]

WITHOUT_PACELINE = """set -e
systemctl disable --now paceline-api
for name in paceline pcs; do
    for path in $(type -aP $name | xargs realpath | sort -u); do mount --bind /dev/null $path; done
done
"""
AS_DEBIAN_INSTALLS_IT = "corosync-qnetd-certutil -i -G && systemctl enable --now corosync-qnetd"
CA = "cat /etc/corosync/qnetd/nssdb/qnetd-cacert.crt"
REINSTALL = """set -e
systemctl stop paceline-api
systemctl disable paceline corosync corosync-qdevice
rm -rf /var/lib/paceline/* /etc/corosync/{authkey,*.conf,qdevice} /etc/pacemaker/authkey
systemctl start paceline-api
"""


@pytest.fixture
def lab() -> Iterator[CheckedLab]:
    """worker3 and worker4 are witnesses. Only on worker3 has a package started qnetd."""
    need_programs("/usr/sbin/sshd", "/usr/bin/corosync-qnetd", "/usr/sbin/corosync-qdevice")
    with CheckedLab("witness", nodes=4, watchdogs=True) as lab:
        allow_ssh(lab.nodes[0], lab.nodes[1:])
        for witness in lab.nodes[2:]:
            run(witness, WITHOUT_PACELINE)
        run(lab.node("worker3"), AS_DEBIAN_INSTALLS_IT)
        yield lab


def type_in(lab: Lab, line: str, code: int = 0) -> str:
    done = lab.nodes[0].shell(line, timeout_s=WAIT_SECONDS_MAX)
    print(f"$ {line}\n{done.out}{done.err}")
    assert done.code == code, status(lab)
    return done.out + done.err


def follow(lab: Lab, blocks: list[Block]) -> str:
    return "".join(type_in(lab, block.text) for block in blocks)


def has_three_votes(lab: Lab) -> bool:
    return all("Total votes:      3" in x.shell("pcs quorum status").out for x in lab.nodes[:2])


def test_new_pair_gets_a_witness_and_later_another_one_and_another_node(lab: CheckedLab) -> None:
    second, witness = lab.nodes[1:3]
    authority = run(witness, CA)
    run(witness, "touch /etc/corosync/qnetd/nssdb/cluster-cluster-worker1.crt")
    create = section("witness", "Two machines and a witness")
    assert "this one is 'cluster-worker1-2'" in follow(lab, create)
    assert "Total votes:      3" in follow(lab, section("witness", "Check it"))
    assert run(witness, CA) == authority
    clients = read_arbiter_clients(run(witness, "corosync-qnetd-tool -l"))
    assert clients == {"cluster-worker1-2": ["192.168.222.31", "192.168.222.32"]}
    assert "+ " not in follow(lab, create)

    lab.crash("worker3")
    wait_until(lambda: "Total votes:      2" in run(second, "pcs quorum status"), "a lost vote")
    assert "left as it is" in follow(lab, create)
    follow(lab, section("witness", "Replace the witness"))
    assert has_three_votes(lab)

    type_in(lab, "pcs cluster stop worker2")
    run(second, REINSTALL)
    type_in(lab, "pcs cluster node replace worker2")
    wait_until(lambda: has_three_votes(lab), lambda: status(lab))
    assert lab.watchdog_resets() == []
