"""`paceline tune` on real Corosync, and `fence_ipmilan` on a node that hangs."""

import json
from collections.abc import Iterator

import pytest
from real_things import need_programs, run, settle, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import fence_device_command, set_up
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.lab, pytest.mark.long]

TOKEN = "corosync-cmapctl -g runtime.config.totem.token"
CONSENSUS = "corosync-cmapctl -g runtime.config.totem.consensus"
CONF = "cat /etc/corosync/corosync.conf"
APPLY = "paceline tune --apply --force --without-fencing --watch"


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """Two nodes with so long a token that a quicker one is advised on the slowest host."""
    with CheckedLab("tune", token_ms=10_000) as lab:
        set_up(lab, print)
        run(lab.nodes[0], "pcs property set stonith-enabled=false")
        run(lab.nodes[0], "pcs resource create A ocf:lab:Logged --wait")
        yield lab


def seen(lab: Lab) -> dict[str, object]:
    return json.loads(run(lab.nodes[0], "paceline tune --json"))["nodes"]["worker2"]


def test_trial_is_taken_back_without_a_lost_node_and_the_next_one_knows_better(lab: Lab) -> None:
    one, two = lab.nodes
    before = run(one, CONF)
    wait_until(lambda: bool(seen(lab)["links"]), lambda: str(seen(lab)))
    with one.start([*APPLY.split(), "100"]) as trial:
        wait_until(lambda: "10000" not in run(two, TOKEN), lambda: status(lab))
        run(two, "p=$(pidof corosync); kill -STOP $p; sleep 2; kill -CONT $p")
        ended = trial.communicate("", timeout_s=200)
    assert (ended.code, "The old timers were restored" in ended.err) == (1, True), ended
    assert run(two, CONF) == before
    assert "10000" in run(two, TOKEN)
    assert max(map(int, seen(lab)["standstills"])) >= 2000

    said = run(one, f"{APPLY} 1")
    token_ms = int(run(two, TOKEN).split()[-1])
    consensus_ms = int(run(two, CONSENSUS).split()[-1])
    assert token_ms + consensus_ms > 5000  # Twice the stall, and the token's rest before it.
    assert f"All nodes now use token {token_ms} ms" in said
    assert "Members left" not in one.read_text("/var/log/corosync/corosync.log")

    run(two, "systemctl stop paceline; test ! -e /run/paceline/ring-record.json")
    assert max(map(int, seen(lab)["standstills"])) >= 2000


@pytest.mark.expects("node loss")
def test_corosync_does_not_wait_for_the_token_of_a_node_that_was_switched_off() -> None:
    with CheckedLab("hurry") as lab:
        set_up(lab, print)
        one = lab.nodes[0]
        run(one, "pcs stonith create power fence_lab --wait")
        run(one, "pcs stonith fence worker2 --off")
        log = one.read_text("/var/log/corosync/corosync.log")
        assert log.count("Forcing into GATHER state") == 1


@pytest.mark.machines
def test_hung_node_is_fenced_by_an_off_and_gets_its_power_back() -> None:
    need_programs("/usr/bin/ipmi_sim", "/usr/bin/ipmitool", "/usr/sbin/fence_ipmilan")
    with CheckedLab("ipmi", controllers=True) as lab:
        set_up(lab, print)
        one = lab.nodes[0]
        run(one, fence_device_command("worker2"))
        settle(one)
        lab.freeze("worker2")
        wait_until(lambda: len(lab.ledger()) >= 2, lambda: status(lab))
        assert [entry.verb for entry in lab.ledger()] == ["off", "on"]
        assert "ipmi-worker2: off took" in run(one, "pcs stonith history")
