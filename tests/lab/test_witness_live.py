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
    """worker3 is a witness, as Debian's package leaves it."""
    need_programs("/usr/sbin/sshd", "/usr/bin/corosync-qnetd", "/usr/sbin/corosync-qdevice")
    with CheckedLab("witness", nodes=4, watchdogs=True) as lab:
        allow_ssh(lab.nodes[0], lab.nodes[1:])
        run(lab.node("worker3"), WITHOUT_PACELINE + AS_DEBIAN_INSTALLS_IT)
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
    assert "worker3 cannot be reached" in type_in(lab, create[0].text, 1)
    run(lab.node("worker4"), WITHOUT_PACELINE)
    assert "corosync-qdevice at boot" not in follow(lab, section("witness", "Replace the witness"))
    assert has_three_votes(lab)

    type_in(lab, "pcs cluster stop worker2")
    run(second, REINSTALL)
    type_in(lab, "pcs cluster node replace worker2")
    wait_until(lambda: has_three_votes(lab), lambda: status(lab))
    assert lab.watchdog_resets() == []


def test_running_pair_gets_both_without_a_stop_and_then_survives_a_pulled_plug(
    lab: CheckedLab,
) -> None:
    first = lab.nodes[0]
    assert "--qdevice HOST --fencing watchdog" in type_in(
        lab, "paceline init worker1 worker2 --fencing none"
    )
    run(first, "pcs resource create data ocf:lab:Logged --disabled")
    run(first, "pcs constraint location data prefers worker2=50; pcs resource enable data --wait")
    book = lab.paths.agent_log("worker2").read_text()
    later = section("witness", "Add both to a running pair")
    assert "pcs cluster stop" not in follow(lab, later)
    assert has_three_votes(lab)
    assert "2Node" not in run(first, "pcs quorum status")
    assert lab.paths.agent_log("worker2").read_text() == book
    assert "+ " not in follow(lab, later)

    lab.crash("worker2")
    wait_until(lambda: "worker1" in first.shell("crm_resource -W -r data").out, lambda: status(lab))
    assert "watchdog" in run(first, "pcs stonith history")
    lab.boot("worker2")
    wait_until(lambda: has_three_votes(lab), lambda: status(lab))

    assert "get a certificate" in type_in(lab, "paceline init --add worker4")
    wait_until(lambda: "A,V" in run(first, "pcs quorum status | grep worker4"), "its vote")
    assert lab.watchdog_resets() == []


def test_node_that_is_out_of_date_gives_the_vote_back_and_starts_nothing(lab: CheckedLab) -> None:
    first, second = lab.nodes[:2]
    follow(lab, section("witness", "Two machines and a witness"))
    run(first, "pcs resource create data ocf:lab:Logged --disabled")
    run(first, "pcs constraint location data prefers worker1=50; pcs resource enable data --wait")

    def is_served() -> bool:
        return "worker1" in first.shell("crm_resource -W -r data").out

    def count_offers() -> int:
        return run(second, "cat /var/log/paceline/paceline.log").count("vote-offered")

    lab.cut("worker1", "worker2")
    wait_until(lambda: "watchdog" in run(first, "pcs stonith history"), lambda: status(lab))
    run(first, "systemctl stop corosync-qdevice")
    wait_until(lambda: not is_served(), lambda: status(lab))
    wait_until(lambda: "Quorate:          Yes" in second.shell("pcs quorum status").out, "the vote")
    run(first, "systemctl start corosync-qdevice")
    wait_until(is_served, lambda: status(lab))

    offers = count_offers()
    assert offers
    run(first, "pcs resource unmanage data && pcs cluster stop worker1 --force")
    wait_until(lambda: count_offers() >= offers + 2, "a wait longer than that for a watchdog")
    assert "starting" not in lab.paths.agent_log("worker2").read_text()
    assert lab.watchdog_resets() == []
