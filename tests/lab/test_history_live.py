"""The past and tests of fencing, on real nodes."""

import json
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta

import pytest
from real_things import need_programs, run, settle, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab, Member

pytestmark = pytest.mark.lab

WORKER = "$(pgrep -f '[a]dapters.history.worker')"
"""A node sees its own processes only."""


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """Two nodes with fencing; web has a password and likes worker2."""
    with CheckedLab("past", nodes=2) as lab:
        set_up(lab, lambda line: None)
        node = lab.nodes[0]
        run(node, "pcs stonith create power fence_lab && pcs property set stonith-enabled=true")
        run(node, "pcs resource create web ocf:heartbeat:Dummy passwd=sesame --force --disabled")
        run(node, "pcs constraint location web prefers worker2=10 && pcs resource enable web")
        settle(node)
        yield lab


def told(node: Member, line: str, words: str) -> str:
    """Wait until a command says these words; return the last line that has them."""

    def said() -> str:
        return node.shell(f"{line} 2>&1").out

    wait_until(lambda: words in said(), said)
    return [each for each in said().splitlines() if words in each][-1]


@pytest.mark.long
@pytest.mark.expects("node loss")
def test_schedule_has_one_node_tested_by_the_other(lab: CheckedLab) -> None:
    """It stands first: after any fencing the schedule rests."""
    opens, closes = (datetime.now(UTC) + timedelta(hours=hours) for hours in (-1, 1))
    run(lab.nodes[0], f"pcs stonith schedule set every=90d window={opens:%H:%M}-{closes:%H:%M}")

    def has_passed() -> bool:
        return any(n.shell("grep -rq 'fencing works' /var/log/lab").is_ok for n in lab.nodes)

    lab.boot_fenced(*wait_until(lambda: lab.state.held, lambda: status(lab)))
    wait_until(has_passed, lambda: status(lab))
    last = json.loads(run(lab.nodes[0], "pcs stonith schedule --json"))["last_fenced"]
    assert sorted(each["is_overdue"] for each in last) == [False, True]
    run(lab.nodes[0], "pcs stonith schedule remove")


@pytest.mark.long
@pytest.mark.expects("node loss")
def test_node_is_really_fenced_and_can_tell_of_it_afterwards(lab: CheckedLab) -> None:
    one, two = lab.nodes
    told(one, "pcs stonith test worker2 --dry-run", "Would put")  # It may have just booted.
    with lab.booting_at_once():
        assert "worker2: fencing works" in run(one, "pcs stonith test worker2 --yes")
    assert "ago)" in run(two, "pcs status --full").splitlines()[-1]
    # It may have kept the beginning itself; the whole of it only the other has.
    name = told(two, "paceline history | grep '^ *worker1/'", "fenced worker2").split()[0]
    assert " fence worker2\n" in run(two, f"paceline history show {name}")
    moved = told(one, "paceline history", "web on worker1;").split()[0]
    assert "standby" in run(one, f"paceline why web worker2 --at {moved}")
    assert "worker2 -> worker1" in run(two, f"paceline simulate --at worker1/{moved}")


@pytest.mark.long
def test_cluster_goes_on_while_the_keeper_hangs_dies_or_has_no_room(lab: Lab) -> None:
    one = lab.nodes[0]
    told(one, "paceline history", "web added")
    run(one, "pcs resource meta web awake=yes")  # After two quiet minutes there is no process.
    told(one, "paceline events", "awake")
    run(one, f"kill -STOP {WORKER} && pcs resource restart web && kill -KILL {WORKER}")
    told(one, "paceline history", "is not recording history")
    told(one, "cat /var/log/paceline/paceline.log", "history-kept")
    run(one, "fallocate -l $(( $(df --output=avail /var | tail -1) - 5000 ))K /var/ballast")
    run(one, "pcs resource create more ocf:heartbeat:Dummy --wait")
    told(one, "paceline history", "reserved for the journal")
    run(one, "rm /var/ballast && pcs resource delete more")
    told(one, "paceline events", "more added")


@pytest.mark.long
def test_readers_see_what_their_roles_allow_and_nobody_what_is_stashed(lab: Lab) -> None:
    one = lab.nodes[0]
    then = run(one, "date +@%s.%N").strip()
    run(one, "useradd -G haclient ann")
    run(one, "pcs acl role create most read xpath /cib deny id web-instance_attributes")
    run(one, "pcs acl user create ann most && pcs acl enable")
    ann = "setpriv --reuid ann --regid haclient --init-groups"
    for node in lab.nodes:
        told(node, f"paceline history cib {then}", "sesame")
    for moment in (then, "worker2/" + told(lab.nodes[1], "paceline history", "acl").split()[0]):
        assert "sesame" not in run(one, f"cd /; {ann} paceline history cib {moment}")
    assert "web" in run(one, f"cd /; {ann} paceline simulate --at {then}")
    assert not one.shell(f"{ann} ls /var/lib/paceline/history").is_ok
    run(one, "cibsecret stash web passwd")
    for node in lab.nodes:
        told(node, f"paceline history cib {then}", "lrm://")


@pytest.mark.large
def test_crmsh_reads_an_export(lab: Lab) -> None:
    need_programs("/usr/sbin/crm")
    one = lab.nodes[0]
    run(one, "mkdir -p /var/log/crmsh && crm_resource --fail -r web -N worker2")
    told(one, "paceline history | grep 'web failed'", "web down for")
    run(one, "paceline history export /tmp/night")
    crm = "crm -H /tmp/night.tar.bz2 history"
    last = run(one, f"{crm} peinputs </dev/null").split()[-1]
    assert "Recover" in run(one, f"crm_simulate -R -x {last}")
    assert "primitive web" in run(one, f"{crm} show 0 </dev/null")
