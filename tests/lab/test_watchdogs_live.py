"""Three real nodes without a fence device: their watchdogs fence them."""

from collections.abc import Callable, Iterator

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab, LabError

pytestmark = [pytest.mark.lab, pytest.mark.long]

RESET_SECONDS = 10
"""Long enough for a machine that has much else to do."""
SETTINGS = f"PACELINE_WATCHDOG=/dev/watchdog\nPACELINE_WATCHDOG_TIMEOUT={RESET_SECONDS}\n"


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """Three nodes with a watchdog each, and a service that runs on one of them."""
    with CheckedLab("dogs", nodes=3, watchdogs=True) as lab:
        for node in lab.nodes:
            node.run(["tee", "-a", "/etc/paceline/paceline.conf"], text=SETTINGS).check()
        set_up(lab, lambda line: None)
        first = lab.node("worker1")
        short = first.shell("pcs property set stonith-watchdog-timeout=15s")
        assert short.code == 1 and "must be at least 20s" in short.err
        first.shell("pcs property set stonith-watchdog-timeout=20s").check()
        first.shell("pcs resource create service ocf:lab:Logged").check()
        wait_for(lab, lambda: bool(place(lab, "worker1")))
        wait_for(lab, lambda: "count: worker1, worker2, worker3" in internals(lab))
        yield lab


def wait_for(lab: Lab, is_so: Callable[[], bool]) -> None:
    wait_until(is_so, lambda: "".join(said(lab, node.name) for node in lab.nodes))


def said(lab: Lab, name: str) -> str:
    """Return what a node says of the cluster, and the end of its log; nothing where it is off."""
    try:
        return lab.node(name).shell("pcs status; tail -30 /var/log/paceline/paceline.log").out
    except LabError as problem:
        return f"{name}: {problem}\n"


def internals(lab: Lab) -> str:
    """Return what the first node's daemon says of itself, and so of whose watchdogs count."""
    return lab.node("worker1").shell("paceline status --internals").out


def place(lab: Lab, asked: str) -> str:
    """Return where the service runs, by a node's word; nothing while it does not."""
    words = lab.node(asked).shell("pcs resource status service").out.split()
    return words[words.index("Started") + 1] if "Started" in words else ""


def test_frozen_node_is_reset_and_only_then_its_service_starts_elsewhere(
    lab: Lab,
) -> None:
    owner = place(lab, "worker1")
    other = next(node.name for node in lab.nodes if node.name != owner)
    assert "No stonith devices" not in said(lab, other)
    before = len(lab.watchdog_resets())
    lab.freeze(owner)
    wait_for(lab, lambda: place(lab, other) not in ("", owner))
    assert lab.watchdog_resets()[before:] == [owner], "it was reset before"
    history = lab.node(other).shell("pcs stonith history show").out
    assert owner in history and "watchdog" in history
    lab.boot(owner)
    wait_for(lab, lambda: all_online(lab, other))


def test_node_that_is_cut_off_stops_its_service_and_is_not_reset_for_nothing(
    lab: Lab,
) -> None:
    owner = place(lab, "worker1")
    other = next(node.name for node in lab.nodes if node.name != owner)
    before = len(lab.watchdog_resets())
    lab.cut(owner)
    try:
        wait_for(lab, lambda: place(lab, other) not in ("", owner))
    finally:
        lab.heal()
    wait_for(lab, lambda: all_online(lab, other))
    assert lab.watchdog_resets()[before:] == []


def all_online(lab: Lab, asked: str) -> bool:
    return "Online: [ worker1 worker2 worker3 ]" in lab.node(asked).shell("pcs status").out
