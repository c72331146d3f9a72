"""Two members and Debian's unchanged pacemaker-remoted: the tests go on from one another."""

import sys
from collections.abc import Iterator

import pytest
from real_things import need_programs, run, settle, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_password
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.in_order]

FAR = "worker3"
PROGRAMS = "/usr/local/lib/pacemaker-remote/usr/sbin"
THEIRS = f"export HA_SBIN_DIR={PROGRAMS} PATH={PROGRAMS}:$PATH; "
START = THEIRS + "setsid pacemaker-remoted </dev/null >/dev/null 2>&1 & echo $! >/run/remoted.pid"
KEY = "/etc/pacemaker/authkey"
OWN_KEY = "/run/far.key"
LOG = "/var/log/paceline/paceline.log"
AGENT = """#!/bin/sh
state=/run/noted.$OCF_RESOURCE_INSTANCE
[ $1 = monitor -o $1 = meta-data ] || echo $1 >> $state.log
case $1 in
meta-data) echo '<resource-agent name="Noted"><version>1.0</version></resource-agent>';;
start) while [ -e $state.slow ]; do sleep 0.1; done
    [ -z "$OCF_RESKEY_fails" ] || { echo "ocf-exit-reason:$OCF_RESKEY_fails" >&2; exit 1; }
    printf 'no text: \\377\\001'; echo 0 > $state
    [ -z "$OCF_RESKEY_CRM_meta_clone" ] || crm_master -l reboot -v $(crm_node -n | tr -d a-z)0;;
promote) echo 8 > $state;;
demote) echo 0 > $state;;
stop) rm -f $state;;
monitor) env > $state.new; mv $state.new $state.env; exit $(cat $state || echo 7);;
esac
"""
ANOTHER_TAKES = f"""
import asyncio, os
from paceline.adapters.pacemaker_remoted.connection import serve_line
from paceline.replica.remote.messages import Beat, Hold, Take
orders = asyncio.Queue()
orders.put_nowait(Take(hold=Hold(epoch=0, position=0, member="another", node="{FAR}")))
orders.put_nowait(Beat())
keys = [open("{OWN_KEY}", "rb").read()]
asyncio.run(serve_line(("192.168.222.33", 3121), keys, tools=None,
    next_order=orders.get, on_message=lambda heard: isinstance(heard, Beat) and os._exit(0)))
"""
SETUP = (
    "pcs host auth worker1 worker2 -u hacluster -p paceline",
    "pcs cluster setup shop worker1 worker2 totem token=5000 --start --enable --wait=60",
    "pcs resource defaults update resource-stickiness=1",
    "pcs property set stonith-enabled=false",
)


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """A cluster of two, and a third machine."""
    need_programs(f"{PROGRAMS}/pacemaker-remoted")
    with CheckedLab("remoted", nodes=3) as lab:
        lab.wait_for_node_services()
        set_password(lab)
        agent = lab.paths.own_agents / "lab" / "Noted"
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


def _create_on_far(lab: Lab, name: str, words: str) -> None:
    _do(lab, f"pcs resource create {name} {words} --disabled --force")
    _do(lab, f"pcs constraint location {name} prefers {FAR}=100 && pcs resource enable {name}")


def _tasks(lab: Lab, resource: str, name: str = FAR) -> list[str]:
    return lab.node(name).shell(f"cat /run/noted.{resource}.log").out.split()


def _begin_anew_with(lab: Lab, members_file: str) -> None:
    key = _do(lab, f"base64 -w0 {members_file}")
    run(lab.node(FAR), f"kill -9 $(cat /run/remoted.pid); echo {key} | base64 -d >{KEY}")
    _wait_for(lab, FAR, "ss -ltn | grep -c :3121", "0")
    run(lab.node(FAR), START)


def test_it_is_connected_with_the_clusters_key_and_not_with_a_strange_one(lab: Lab) -> None:
    far = lab.node(FAR)
    run(far, f"mkdir -p /etc/pacemaker; head -c 256 /dev/urandom >{KEY}; {START}")
    _wait_for(lab, FAR, "ss -ltn", ":3121")
    _do(lab, f"pcs cluster node add-remote {FAR} op monitor interval=30s timeout=20s")
    _wait_for(lab, "worker1", f"cat {LOG}", f"with this cluster's {KEY}")
    assert not far.shell(THEIRS + "crm_node -n").is_ok
    _begin_anew_with(lab, KEY)
    _wait_for(lab, FAR, THEIRS + "crm_node -n", FAR)


def test_it_is_connected_with_a_key_of_its_own_and_not_with_anothers(lab: Lab) -> None:
    _do(lab, f"pcs resource disable {FAR} --wait; pcs cluster authkey remote other >{OWN_KEY}")
    _begin_anew_with(lab, OWN_KEY)
    _do(lab, f"pcs constraint location add far {FAR} worker1 100")
    _do(lab, f": >{LOG}; pcs resource enable {FAR}")
    _wait_for(lab, "worker1", f"cat {LOG}", f"with this cluster's {KEY}")
    _do(lab, f"pcs cluster authkey remote {FAR} >{OWN_KEY}")
    _begin_anew_with(lab, OWN_KEY)
    _wait_for(lab, FAR, THEIRS + "crm_node -n", FAR)
    _do(lab, "pcs constraint delete far")
    _do(lab, f"pcs stonith create power fence_lab pcmk_host_list=worker2,{FAR}")
    _do(lab, "pcs property set stonith-enabled=true")


def test_it_starts_monitors_promotes_and_notifies(lab: Lab) -> None:
    operations = "op monitor interval=1s OCF_CHECK_LEVEL=10 start timeout=200s"
    _create_on_far(lab, "A", f"ocf:lab:Noted 'word=<a & \"b\">' {operations}")
    _do(lab, "pcs resource create P ocf:lab:Noted promotable meta notify=true --force")
    _wait_until_on(lab, "A", FAR)
    _wait_for(lab, FAR, "cat /run/noted.P", "8")
    assert "notify" in _tasks(lab, "P")
    given = {'OCF_RESKEY_word=<a & "b">', "OCF_CHECK_LEVEL=10", "OCF_RESKEY_CRM_meta_interval=1000"}
    assert given <= set(run(lab.node(FAR), "cat /run/noted.A.env").splitlines())


def test_an_agent_gets_its_secret(lab: Lab) -> None:
    _create_on_far(lab, "S", "ocf:lab:Noted op monitor interval=1s")
    _do(lab, "cibsecret set S word sesame")
    _wait_for(lab, FAR, "cat /run/noted.S.env", "OCF_RESKEY_word=sesame")


@pytest.mark.parametrize(
    ("name", "words", "why"),
    [
        ("Sad", "ocf:lab:Noted fails=no-disk-für-it", "no-disk-f"),
        ("Slow", "ocf:lab:Noted op start timeout=2s", "no answer within 2s"),
        ("Odd", "ocf:lab:Noted 1st=x", "1st"),
    ],
)
def test_a_failed_start_says_why(lab: Lab, name: str, words: str, why: str) -> None:
    run(lab.node(FAR), "touch /run/noted.Slow.slow")
    _create_on_far(lab, name, words)
    _wait_for(lab, "worker1", f"pcs status | grep '{name}.* on {FAR}'", why)
    _do(lab, f"pcs resource delete {name}")
    assert not [each for each in lab.ledger() if each.verb in ("off", "reboot")]


@pytest.mark.parametrize(
    ("line", "printed"),
    [
        ("crm_node -n; crm_node -q; crm_node -N 2", f"{FAR}\n1\nworker2\n"),
        ("crm_node -l", "1 worker1 member\n2 worker2 member\n"),
        ("attrd_updater -n a -U 1 -d 1s; attrd_updater -n a -Q", f'host="{FAR}" value="1"'),
        ("attrd_updater -n a -D; attrd_updater -n a -Q || echo gone", "gone"),
        (
            "attrd_updater -p -n b -U 2; attrd_updater -n b -Q; cibadmin -Q | grep -c '\"b\"' || :",
            'value="2"\n0\n',
        ),
        ("crm_attribute -N worker2 -l reboot -n master-P -G -q", "20"),
        ("for v in 7 8; do crm_attribute -l forever -n r -v $v; done; cibadmin -Q -o nodes", '"8"'),
        ("crm_attribute -l forever -n r -D; crm_attribute -l forever -n r -G -d gone", "=gone"),
        ("cibadmin -Q --xpath //clone -e", "/resources/clone[@id='P-clone']"),
        ("crm_mon -1", f"RemoteOnline: [ {FAR} ]"),
        ("crm_mon --output-as=xml", '<status code="0"'),
        ("crm_resource --locate -r A", f"running on: {FAR}"),
        (f"crm_resource --refresh -r A -N {FAR}", "got reply"),
        (f"crm_resource --fail -r S -N {FAR}; crm_failcount -r S -G", "value=1"),
        (f"crm_resource --cleanup -r S -N {FAR}; crm_failcount -r S -G", "value=0"),
        ("for n in $(seq 20); do crm_node -n & done | wc -l", "20"),
    ],
)
def test_its_own_tools_are_answered(lab: Lab, line: str, printed: str) -> None:
    assert printed in run(lab.node(FAR), f"set -e; {THEIRS}{line}")


def test_its_tools_reach_no_further_than_its_work(lab: Lab) -> None:
    far = lab.node(FAR)
    assert "pcmk_host_list" not in run(far, THEIRS + "cibadmin -Q")
    for line in (
        "attrd_updater -N worker1 -n terminate -U true",
        "crm_attribute -n stonith-enabled -v false",
        "cibadmin --erase --force",
        "cibadmin -Q --xpath '//['",
        "stonith_admin --reboot worker2",
    ):
        assert not far.shell(THEIRS + line).is_ok, line
    assert "terminate" not in _do(lab, "cibadmin -Q")
    assert _do(lab, "crm_attribute -n stonith-enabled -G -q").strip() == "true"


def test_services_are_untouched_when_the_connection_moves(lab: Lab) -> None:
    settle(lab.node("worker1"))
    _do(lab, f"pcs constraint location add unprobed A {FAR} 1 resource-discovery=never")
    for member in ("worker2", "worker1", "worker2"):
        _do(lab, f"pcs constraint location add far {FAR} {member} 100")
        _wait_until_on(lab, FAR, member)
        _do(lab, "pcs constraint delete far")
    assert _tasks(lab, "A") == ["start"]
    assert "demote" not in _tasks(lab, "P")


def test_a_member_lets_go_when_another_has_taken_the_node(lab: Lab) -> None:
    _do(lab, f"pcs constraint location add far {FAR} worker2 100")
    _do(lab, f"{sys.executable} -c '{ANOTHER_TAKES}'")
    _wait_for(
        lab, "worker2", f"cat {LOG}", f"closing the connection to {FAR}: another is connected to it"
    )
    _wait_for(lab, FAR, THEIRS + "crm_node -n", FAR)
    _wait_until_on(lab, FAR, "worker2")
    _do(lab, "pcs constraint delete far")
    assert _tasks(lab, "A") == ["start"]


def test_a_start_whose_end_was_not_heard_is_run_again(lab: Lab) -> None:
    far = lab.node(FAR)
    run(far, "touch /run/noted.A.slow; rm /run/noted.A")  # Its monitor notices.
    _wait_for(lab, FAR, "cat /run/noted.A.log", "stop\nstart")
    lab.cut(FAR)
    run(far, "rm /run/noted.A.slow")
    _wait_for(lab, "worker2", f"tail -n 1 {LOG}", "no answer")
    lab.heal()
    settle(lab.node("worker1"))
    assert _tasks(lab, "A") == ["start", "stop", "start", "start"]


def test_the_next_member_goes_on_when_the_holder_dies(lab: Lab) -> None:
    before = _tasks(lab, "A")
    lab.crash("worker2")
    _wait_until_on(lab, FAR, "worker1")
    assert (_tasks(lab, "A"), _tasks(lab, "A", "worker1")) == (before, [])
    assert run(lab.node(FAR), THEIRS + "crm_node -n") == f"{FAR}\n"
    assert FAR not in [each.plug for each in lab.ledger() if each.verb in ("off", "reboot")]


@pytest.mark.expects("node loss")
def test_the_node_is_fenced_when_its_service_is_gone(lab: Lab) -> None:
    _do(lab, "pcs constraint location A avoids worker2")
    _do(lab, f"pcs resource update {FAR} op start timeout=5s")
    run(lab.node(FAR), "kill -9 $(cat /run/remoted.pid)")
    _wait_for(lab, "worker1", "cat /run/noted.A", "0")
    assert FAR in [each.plug for each in lab.ledger() if each.verb in ("off", "reboot")]
