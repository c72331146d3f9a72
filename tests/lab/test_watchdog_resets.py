"""A reset comes before the services start elsewhere, and the node says afterwards what happened."""

import json
import re
from collections.abc import Iterator

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab
from paceline.lab.layout import NODE_RUN
from paceline.lab.watchdogs import TWICE

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.safety("0.8.0")]

RESET_S = 10
VICTIM = "worker3"
COUNTED = "watchdogs-that-count: worker1, worker2, worker3"
DAEMON = "pkill -{} -of paceline-daemon"


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """The victim's chip counts twice. Without quorum, only the reset ends its service."""
    with CheckedLab("resets", nodes=3, watchdogs=True) as lab:
        for node in lab.nodes:
            device = NODE_RUN / TWICE if node.name == VICTIM else "/dev/watchdog"
            settings = f"PACELINE_WATCHDOG={device}\nPACELINE_WATCHDOG_TIMEOUT={RESET_S}\n"
            node.run(["tee", "-a", "/etc/paceline/paceline.conf"], text=settings).check()
        set_up(lab, lambda line: None)
        ask(
            lab, f"pcs property set stonith-watchdog-timeout={2 * RESET_S}s no-quorum-policy=freeze"
        )
        ask(lab, "pcs resource create service ocf:lab:Logged")
        ask(lab, f"pcs constraint location service prefers {VICTIM}=INFINITY")
        yield lab


def ask(lab: Lab, line: str, node: str = "worker1") -> str:
    return lab.node(node).shell(line).check().out


def wait_for(lab: Lab, line: str, text: str, node: str = "worker1") -> str:
    wait_until(lambda: text in ask(lab, line, node), lambda: ask(lab, line, node))
    return ask(lab, line, node)


def wait_until_whole(lab: Lab) -> int:
    """Return the number of resets so far."""
    wait_for(lab, "pcs resource status service", f"Started {VICTIM}")
    wait_for(lab, "paceline status --internals", COUNTED)
    return len(lab.watchdog_resets())


def wait_for_failover(lab: Lab) -> None:
    status = "pcs resource status service"
    wait_until(lambda: ask(lab, status).split()[-1] in ("worker1", "worker2"), "a failover")


@pytest.mark.expects("paceline")
def test_restarted_daemon_takes_the_device_over(lab: Lab) -> None:
    before = wait_until_whole(lab)
    ask(lab, DAEMON.format("KILL"), VICTIM)
    wait_for(lab, "grep -c watchdog-fed /var/log/paceline/paceline.log", "2", VICTIM)
    ask(lab, f"sleep {RESET_S}")
    assert wait_until_whole(lab) == before
    assert (
        ask(lab, "pgrep -cf 'sleep [2]147483647'; ls /var/lib/paceline | grep -c reset-; :", VICTIM)
        == "1\n0\n"
    )


@pytest.mark.expects("node loss", "paceline")
def test_daemon_and_feeder_that_are_killed_late_do_not_put_the_reset_off(lab: Lab) -> None:
    before = wait_until_whole(lab)
    lab.cut(VICTIM)
    record = "cat /var/lib/paceline/reset-by-watchdog.json; :"
    wait_for(lab, record, "quorum", VICTIM)
    lab.node(VICTIM).shell(f"sleep 4; pkill -KILL paceline-feeder; {DAEMON.format('KILL')}")
    wait_for_failover(lab)
    assert lab.watchdog_resets()[before:] == [VICTIM]
    lab.heal()
    lab.boot_fenced(VICTIM)
    wait_for(lab, f"paceline why {VICTIM}", "could not confirm that it had quorum")


@pytest.mark.expects("node loss", "paceline")
def test_node_says_that_its_daemon_hung_and_the_history_has_the_whole_downtime(lab: Lab) -> None:
    before = wait_until_whole(lab)
    ask(lab, DAEMON.format("STOP"), VICTIM)
    wait_for_failover(lab)
    assert lab.watchdog_resets()[before:] == [VICTIM]
    lab.boot_fenced(VICTIM)
    for node in ("worker1", VICTIM):
        for line in ("history", f"why {VICTIM}", "overview"):
            said = wait_for(lab, f"paceline {line} | tr -s ' \\n' ' '", "daemon hung", node)
            assert "a power loss" not in said
    down_ms = lab.ledger()[-1].begun_ms
    outages = re.findall(
        r'"resource": "service", "began_ms": (\d+)', ask(lab, "pcs history --json")
    )
    assert any(abs(int(each) - down_ms) < 1000 * RESET_S for each in outages)


def first_commands(lab: Lab, node: str) -> dict[str, str]:
    listed = json.loads(ask(lab, "paceline problem list --json", node))["problems"]
    return {x["id"]: x["remedies"][0]["command"] for x in listed if x["code"].startswith("recent")}


@pytest.mark.expects("node loss", "paceline")
def test_reset_without_a_listed_fencing_is_reported_until_it_is_cleared(lab: Lab) -> None:
    cured_on = {"recently-reset:worker3": "worker1"}
    wait_until_whole(lab)
    ask(lab, DAEMON.format("STOP"), VICTIM)
    wait_for_failover(lab)
    ask(lab, "pcs stonith history cleanup")
    lab.boot_fenced(VICTIM)
    for name, node in cured_on.items():
        wait_for(lab, "paceline problem list --json", name, node)
        ask(lab, first_commands(lab, node)[name], node)
    wait_until(lambda: not any(first_commands(lab, x.name) for x in lab.nodes), "no warning")


@pytest.mark.expects("node loss")
def test_node_that_resets_itself_says_why(lab: Lab) -> None:
    wait_until_whole(lab)
    ask(lab, "pcs property set no-quorum-policy=suicide")
    boots = dict(lab.state.boots)[VICTIM]
    lab.cut(VICTIM)
    wait_until(lambda: dict(lab.state.boots)[VICTIM] > boots, "a reset")
    lab.heal()
    said = wait_for(lab, f"paceline why {VICTIM}", f"{VICTIM} reset itself at")
    assert "no-quorum-policy=fence" in said
