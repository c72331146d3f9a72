"""Two members and a remote node, through their life together: the tests go on from one another."""

from collections.abc import Iterator

import pytest
from real_things import run, settle, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_password
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.in_order]

FAR = "worker3"
AGENT = """#!/bin/sh
state=/run/told.$OCF_RESOURCE_INSTANCE
[ $1 = monitor -o $1 = meta-data ] || echo $1 >> $state.log
case $1 in
meta-data) echo '<resource-agent name="Told"><version>1.0</version></resource-agent>';;
start) while [ -e /run/slow ]; do sleep 0.1; done
    echo 0 > $state
    echo "$OCF_RESKEY_word" > $state.word
    [ -z "$OCF_RESKEY_CRM_meta_clone" ] || crm_master -l reboot -v $(crm_node -n | tr -d a-z)0;;
promote) echo 8 > $state;;
demote) echo 0 > $state;;
stop) rm -f $state;;
monitor) exit $(cat $state || echo 7);;
esac
"""
SETUP = (
    f"pcs host auth worker1 worker2 {FAR} -u hacluster -p paceline",
    "pcs cluster setup shop worker1 worker2 totem token=5000 --start --enable --wait=60",
    "pcs resource defaults update resource-stickiness=1",
    *(
        f"pcs stonith create fence-{name} fence_lab plug={name} pcmk_host_list={name}"
        for name in ("worker2", FAR)
    ),
)


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """A cluster of two, and a third machine."""
    with CheckedLab("remote", nodes=3) as lab:
        lab.wait_for_node_services()
        set_password(lab)
        agent = lab.paths.own_agents / "lab" / "Told"
        agent.write_text(AGENT)
        agent.chmod(0o755)
        for line in SETUP:
            _do(lab, line)
        yield lab


def _do(lab: Lab, line: str) -> str:
    return run(lab.node("worker1"), line)


def _wait_for(lab: Lab, name: str, line: str, text: str) -> None:
    wait_until(lambda: text in lab.node(name).shell(line).out, lambda: status(lab))


def _wait_until_on(lab: Lab, resource: str, node: str) -> None:
    _wait_for(lab, "worker1", f"crm_resource --locate -r {resource}", f"on: {node}")
    settle(lab.node("worker1"))


def _tasks(lab: Lab, resource: str, name: str = FAR) -> list[str]:
    return lab.node(name).shell(f"cat /run/told.{resource}.log").out.split()


def _shots(lab: Lab) -> int:
    return sum(each.plug == FAR and each.verb in ("off", "reboot") for each in lab.ledger())


@pytest.mark.parametrize(
    ("words", "why"),
    [
        (f"{FAR.upper()} worker2", "does not respond at address"),
        (f"{FAR} port=70000", "not a valid port"),
        ("worker2", "already exists"),
    ],
)
def test_a_refused_node_gets_nothing(lab: Lab, words: str, why: str) -> None:
    done = lab.node("worker1").shell(f"pcs cluster node add-remote {words}")
    assert (done.code, why in done.err) == (1, True), done.err
    assert run(lab.node(FAR), "ls /etc/pacemaker") == ""


@pytest.mark.smoke
def test_an_added_node_runs_promotes_and_notifies(lab: Lab) -> None:
    _do(lab, f"pcs cluster node add-remote {FAR} op monitor interval=30s timeout=20s --wait")
    operations = "op monitor interval=1s start timeout=200s"
    _do(lab, f"pcs resource create A ocf:lab:Told {operations} --disabled --force")
    _do(lab, f"pcs constraint location A prefers {FAR}=100 && pcs resource enable A")
    _do(lab, "pcs resource create P ocf:lab:Told promotable meta notify=true --force")
    _wait_until_on(lab, "A", FAR)
    _wait_for(lab, FAR, "cat /run/told.P", "8")
    assert "notify" in _tasks(lab, "P")
    assert f"RemoteOnline: [ {FAR} ]" in _do(lab, "pcs status")


def test_its_tools_reach_its_own_work_and_no_further(lab: Lab) -> None:
    far = lab.node(FAR)
    run(far, f"attrd_updater -n seen -U 1 && crm_attribute -N {FAR} -l forever -n rack -v 7")
    assert _do(lab, f"crm_attribute -N {FAR} -l reboot -n seen -G -q").strip() == "1"
    assert _do(lab, f"crm_attribute -N {FAR} -l forever -n rack -G -q").strip() == "7"
    run(far, "attrd_updater -N worker1 -n P-seen -U 1 && crm_attribute -s s -n P_REPL_INFO -v me")
    assert _do(lab, "crm_attribute -n P_REPL_INFO -G -q").strip() == "me"
    assert "plug" in _do(lab, "cibadmin -Q -o resources")
    assert "plug" not in run(far, "cibadmin -Q -o resources")
    for line in (
        "attrd_updater -N worker1 -n seen -U 1",
        "crm_attribute -n stonith-enabled -v false",
        "stonith_admin --reboot worker2",
    ):
        done = far.shell(line)
        assert (done.is_ok, "a remote node can" in done.err) == (False, True), done.err


def test_it_administers_no_member_however_it_is_authenticated(lab: Lab) -> None:
    far, auth = lab.node(FAR), f"pcs host auth worker1 worker2 {FAR} -u hacluster -p paceline"
    assert not far.shell("pcs cluster disable worker2").is_ok
    assert f"{FAR} is a remote node" in _do(lab, f"{auth} 2>&1")
    assert f"'{FAR}' is a remote node" in far.shell(auth).err
    assert not far.shell("pcs cluster disable worker2").is_ok
    assert "needs write on everything" in far.shell("attrd_updater -n terminate -U true").err


def test_an_agent_there_gets_its_secret_and_its_time_out_is_diagnosed(lab: Lab) -> None:
    far = lab.node(FAR)
    _do(lab, "pcs resource create S ocf:lab:Told op start timeout=3s --disabled --force")
    _do(lab, "pcs constraint location S avoids worker1 worker2 && cibsecret set S word hush")
    run(far, "touch /run/slow")
    _do(lab, "pcs resource enable S")
    _wait_for(lab, "worker1", "pcs resource failcount show S", "INFINITY")
    assert f"diagnosis on {FAR}" in _do(lab, "paceline why S")
    assert "Told" in run(far, "cat /var/log/paceline/diagnosis/*; rm /run/slow")
    _do(lab, "pcs resource update S op start timeout=60s --force && pcs resource cleanup S")
    _wait_for(lab, FAR, "cat /run/told.S.word", "hush")
    _do(lab, "pcs resource delete S")


def test_services_are_untouched_when_the_connection_moves(lab: Lab) -> None:
    for member in ("worker2", "worker1", "worker2"):
        _do(lab, f"pcs constraint location add far {FAR} {member} 100")
        _wait_until_on(lab, FAR, member)
        _do(lab, "pcs constraint delete far")
    assert _tasks(lab, "A") == ["start"]
    assert "demote" not in _tasks(lab, "P")


@pytest.mark.expects("paceline-remote")
def test_a_killed_service_and_a_short_cut_cost_nothing(lab: Lab) -> None:
    count = "grep -c remote-line-back /var/log/paceline/paceline.log"
    run(lab.node(FAR), "kill -9 $(cat /run/paceline/daemon.lock)")
    _wait_for(lab, "worker2", f"[ $({count}) -ge 1 ] && echo yes", "yes")
    before = int(run(lab.node("worker2"), count))
    lab.cut(FAR)
    _wait_for(lab, "worker2", "tail -n 1 /var/log/paceline/paceline.log", "no answer")
    lab.heal()
    _wait_for(lab, "worker2", f"[ $({count}) -gt {before} ] && echo yes", "yes")
    assert (_tasks(lab, "A"), _shots(lab)) == (["start"], 0)


def test_a_start_goes_on_and_counts_when_the_holder_dies(lab: CheckedLab) -> None:
    run(lab.node(FAR), "touch /run/slow; rm /run/told.A")  # Its monitor notices.
    _wait_for(lab, FAR, "cat /run/told.A.log", "stop\nstart")
    lab.crash("worker2")
    _wait_for(lab, FAR, "grep member-connected /var/log/paceline/paceline.log | tail -1", "worker1")
    run(lab.node(FAR), "rm /run/slow")
    _wait_until_on(lab, FAR, "worker1")
    assert (_tasks(lab, "A"), _shots(lab)) == (["start", "stop", "start"], 0)
    assert _tasks(lab, "A", "worker1") == []
    assert "demote" not in _tasks(lab, "P")
    lab.boot_fenced("worker2")
    _wait_for(lab, "worker1", "crm_mon -1", "Online: [ worker1 worker2 ]")


def test_a_node_that_leaves_is_emptied_and_not_fenced(lab: Lab) -> None:
    _do(lab, "pcs constraint location A avoids worker2")
    run(lab.node(FAR), "systemctl stop paceline-remote && test ! -e /run/told.A")
    _wait_for(lab, "worker1", "cat /run/told.A", "0")
    run(lab.node(FAR), "systemctl start paceline-remote")
    _wait_until_on(lab, "A", FAR)
    assert _shots(lab) == 0


def test_a_node_that_stays_silent_is_fenced_before_recovery(lab: CheckedLab) -> None:
    lab.break_power(FAR)
    lab.cut(FAR)
    _wait_for(lab, "worker1", "cat /var/log/paceline/paceline.log", f"{FAR} could not be fenced")
    _do(lab, "test ! -e /run/told.A")
    lab.mend_power(FAR)
    _wait_for(lab, "worker1", "cat /run/told.A", "0")
    lab.heal()
    lab.boot_fenced(FAR)
    _wait_until_on(lab, "A", FAR)


def test_it_is_unfenced_once(lab: Lab) -> None:
    def count() -> int:
        settle(lab.node("worker1"))
        return sum(each.plug == FAR and each.verb == "on" for each in lab.ledger())

    before = count()
    _do(lab, "pcs stonith create disk fence_lab meta provides=unfencing")
    assert count() == before + 1
    _do(lab, f"pcs resource ban {FAR} --wait && pcs resource clear {FAR}")
    assert count() == before + 1


def test_a_removed_node_keeps_nothing(lab: Lab) -> None:
    lab.wait_for_node_services()
    _do(lab, f"pcs cluster node remove-remote {FAR} --wait")
    far = lab.node(FAR)
    assert run(far, "test ! -e /run/told.A && ls /etc/pacemaker") == ""
    assert far.shell("systemctl is-active paceline-remote").out.strip() == "inactive"
    assert f'uname="{FAR}"' not in _do(lab, "cibadmin -Q")


def test_a_resource_becomes_a_guest_node_and_is_emptied_when_it_is_none_again(lab: Lab) -> None:
    shots = _shots(lab)
    _do(lab, "pcs resource create vm ocf:lab:Told --force")
    _do(lab, f"pcs cluster node add-guest {FAR} vm && pcs constraint location A prefers {FAR}=100")
    _wait_for(lab, FAR, "cat /run/told.A", "0")
    _do(lab, f"pcs cluster node remove-guest {FAR} --wait")
    _wait_for(lab, "worker1", "cat /run/told.A", "0")
    assert run(lab.node(FAR), "test ! -e /run/told.A && ls /etc/pacemaker") == ""
    assert _shots(lab) == shots
