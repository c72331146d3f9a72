"""Access control on real nodes, as users in haclient meet it with pcs and Pacemaker's tools."""

import shlex
from collections.abc import Iterator

import pytest
from real_things import run, settle
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up
from paceline.lab.lab import Member

pytestmark = pytest.mark.lab

ROLES = {
    "al": "read xpath /cib write xpath /cib/configuration/alerts",
    "nd": "read xpath /cib write xpath /cib/configuration/nodes write id web",
    "op": "read xpath /cib write xpath /cib/status deny xpath /cib/status/tickets"
    " deny xpath \"/cib/status/node_state[@uname='worker2']\"",
    "aud": "read xpath /cib deny id Vault deny xpath \"//nvpair[@name='pin']\"",
    "st": "read xpath /cib/status",
}
OUTPUTS = (
    "cibadmin -Q -o status", "pcs status --full", "pcs status --json", "crm_mon -1 -A -f",
    "crm_mon --output-as=xml", "pcs history", "pcs events", "pcs monitoring metrics",
    "pcs overview",
)  # fmt: skip


@pytest.fixture(scope="module")
def node() -> Iterator[Member]:
    """The first of two nodes, with a user for each role."""
    with CheckedLab("acl", nodes=2) as lab:
        set_up(lab, lambda line: None)
        one = lab.nodes[0]
        run(one, "pcs stonith create power fence_lab && pcs property set stonith-enabled=true")
        run(one, "pcs resource create web ocf:heartbeat:Dummy")
        run(one, "pcs resource create Vault ocf:heartbeat:Dummy fake=CANARY1")
        for user, role in ROLES.items():
            run(one, f"useradd -G haclient {user} && pcs acl role create r_{user} {role}")
            run(one, f"pcs acl user create {user} r_{user}")
        run(one, "pcs acl enable && attrd_updater -n pin -U CANARY2 && crm_ticket -t site -g -f")
        settle(one)
        yield one


def _as(user: str, line: str) -> str:
    return f"cd /; setpriv --reuid {user} --regid {user} --init-groups {line} 2>&1"


def _refused(node: Member, user: str, line: str) -> str:
    done = node.shell(_as(user, line))
    assert not done.is_ok, line
    return done.out


@pytest.mark.smoke
def test_write_with_a_guarded_effect_is_refused_by_every_tool(node: Member) -> None:
    for user, line in (
        ("al", "pcs alert create path=/bin/true options LD_DEBUG=files"),
        ("nd", "pcs node attribute worker2 terminate=true"),
        ("nd", "crm_attribute -N worker2 -n terminate -v true"),
        ("nd", "pcs resource update web trace_file=/root/x"),
        ("op", "crm_attribute -l reboot -N worker1 -n terminate -v true"),
        ("op", "attrd_updater -n shutdown -U 5"),
    ):
        assert "needs write on everything" in _refused(node, user, line)


@pytest.mark.smoke
def test_ordinary_delegation_works(node: Member) -> None:
    run(node, _as("nd", "pcs node standby worker2"))
    run(node, _as("nd", "pcs node unstandby worker2"))
    run(node, _as("nd", "pcs resource update web fake=1"))
    run(node, _as("op", "pcs resource refresh web node=worker1"))
    run(node, _as("op", "crm_attribute -l reboot -N worker1 -n by_op -v 1"))
    settle(node)


@pytest.mark.parametrize("option", ["", "--dry-run"])
def test_refused_deletion_leaves_the_resource_running(node: Member, option: str) -> None:
    run(node, "pcs resource enable web --wait")
    assert "no permission" in _refused(node, "nd", f"pcs resource delete web {option}")
    assert "Stopped" not in run(node, "pcs resource config web")


def test_denials_in_the_status_hold(node: Member) -> None:
    assert "ticket 'site'" in _refused(node, "op", "crm_ticket -t site -r --force")
    assert "of worker2" in _refused(node, "op", "crm_attribute -l reboot -N worker2 -n a -v 1")
    assert "CANARY" not in _refused(node, "aud", "crm_attribute -l reboot -N worker1 -n pin -G")
    for line in OUTPUTS:
        said = run(node, _as("aud", line))
        assert "Vault" not in said and "CANARY" not in said, line
        assert "worker1" in said, line


@pytest.mark.smoke
def test_root_acts_with_the_permissions_of_a_named_user(node: Member) -> None:
    for line in ("crm_attribute -n batch-limit -v 3", "attrd_updater -n tried -U 1"):
        assert run(node, f"CIB_user=aud {line} 2>/dev/null; echo $?").strip() == "4"
    run(node, "CIB_user=nd crm_attribute -N worker2 -n rack -v 3")
    assert "CANARY1" in run(node, "cibadmin -Q")
    assert "CANARY1" not in run(node, "cibadmin -Q -U aud")


def test_role_that_reads_only_the_status_sees_it(node: Member) -> None:
    for line in OUTPUTS:
        assert "worker1" in run(node, _as("st", line)), line
    assert "CANARY1" not in run(node, _as("st", "cibadmin -Q"))


def test_deleted_resource_stays_hidden_in_old_versions(node: Member) -> None:
    then = run(node, "date +@%s.%N").strip()
    run(node, "pcs resource delete Vault")
    numbers = "$(pcs config checkpoint | grep -oP '^checkpoint \\K\\d+' | tail -n 16)"
    every = "sh -c " + shlex.quote(f"for n in {numbers}; do pcs config checkpoint view $n; done")
    for line in (every, f"pcs history cib {then}"):
        assert "CANARY1" in run(node, line)
        said = run(node, _as("aud", line))
        assert "web" in said and "CANARY1" not in said


@pytest.mark.expects("node loss")
def test_fencing_by_terminate_names_its_user(node: Member) -> None:
    """It stands last: the other node is rebooted."""
    run(node, "useradd -G haclient boss && pcs acl role create r_boss write xpath /cib")
    run(node, "pcs acl user create boss r_boss")
    run(node, _as("boss", "pcs node attribute worker2 terminate=true"))

    def history() -> str:
        return run(node, "pcs stonith history")

    wait_until(lambda: "worker2" in history(), history)
    assert "boss" in history()
