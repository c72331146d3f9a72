"""A promotable clone on real nodes: its agent sets the scores, and `why` explains the roles.

Other placements are tested on virtual time, in `test_placements.py`.
"""

import contextlib
from collections.abc import Iterator

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab

pytestmark = pytest.mark.lab

NODES = ["worker1", "worker2"]
STATEFUL = "ocf:lab:Stateful op monitor interval=1s role=Promoted monitor interval=2s"


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """Two nodes of a cluster without resources, fencing off."""
    with CheckedLab("sched", nodes=2) as lab:
        set_up(lab, lambda line: None)
        pcs(lab, "property set stonith-enabled=false")
        yield lab


@contextlib.contextmanager
def resources(lab: Lab, *names: str) -> Iterator[None]:
    """Delete these resources, with their constraints, when the story ends."""
    try:
        yield
    finally:
        for name in names:
            lab.node("worker1").shell(f"pcs resource delete {name}")
    wait_until(lambda: not any(files(lab, node) for node in NODES), lambda: status(lab))


def pcs(lab: Lab, words: str) -> str:
    return lab.node("worker1").shell(f"pcs {words}").check().out


def status(lab: Lab) -> str:
    return lab.node("worker1").shell("pcs status --full 2>&1").out


def why(lab: Lab, resource: str) -> str:
    return lab.node("worker1").shell(f"paceline why {resource}").check().out


def files(lab: Lab, node: str) -> list[str]:
    """Return which services run on the node: their agents' state files."""
    return lab.node(node).shell("ls /run/logged /run/stateful 2>/dev/null | grep -v :").out.split()


def roles(lab: Lab, resource: str) -> dict[str, str]:
    """Return the role in which a `Stateful` is on each node, as its agent wrote it."""
    return {
        node: lab.node(node).shell(f"cat /run/stateful/{resource} 2>/dev/null").out.strip()
        for node in NODES
    }


def wait_for_roles(lab: Lab, resource: str, promoted: str) -> None:
    wanted = {node: "promoted" if node == promoted else "unpromoted" for node in NODES}
    wait_until(
        lambda: roles(lab, resource) == wanted,
        lambda: f"{roles(lab, resource)} instead of {wanted}\n{status(lab)}",
    )


def wait_for_reason(lab: Lab, resource: str, *reasons: str) -> None:
    """Wait until the reasons are told; results of agents come in a moment after their work."""
    wait_until(
        lambda: all(reason in why(lab, resource) for reason in reasons),
        lambda: f"{reasons} not in:\n{why(lab, resource)}",
    )


def other_than(node: str) -> str:
    return next(each for each in NODES if each != node)


def promoted_of(lab: Lab, resource: str) -> str:
    """Wait until exactly one is promoted and the other is not; return where."""
    wait_until(
        lambda: sorted(roles(lab, resource).values()) == ["promoted", "unpromoted"],
        lambda: f"{roles(lab, resource)}\n{status(lab)}",
    )
    return next(node for node, role in roles(lab, resource).items() if role == "promoted")


def test_the_other_is_promoted_when_the_promoted_one_is_banned_or_lost(lab: Lab) -> None:
    with resources(lab, "Db"):
        pcs(lab, f"resource create Db {STATEFUL} promotable")
        first = promoted_of(lab, "Db")
        second = other_than(first)
        wait_for_reason(lab, "Db", "promoted on", "promotion score")

        pcs(lab, f"resource ban Db-clone {first} --promoted")
        wait_for_roles(lab, "Db", promoted=second)
        wait_for_reason(lab, "Db", f"promoted on {second}")
        pcs(lab, "resource clear Db-clone")

        lab.node(second).shell("rm /run/stateful/Db").check()
        wait_for_reason(lab, "Db", f"on {second} failed at", "7 (not running)")
        promoted_of(lab, "Db")
        # Whatever failed after it, what began it is told.
        told = [line for line in why(lab, "Db").splitlines() if "failed" in line]
        assert any("monitor" in line and second in line for line in told), told


def test_simulate_reads_the_running_cluster(lab: Lab) -> None:
    with resources(lab, "Agent"):
        pcs(lab, "resource create Agent ocf:lab:Logged --wait")
        node = lab.node("worker1")
        why_lost = node.shell("paceline simulate --why --node-down worker1").check().out
        assert "worker1 cannot run it: the node is offline." in why_lost
        assert '"placements"' in node.shell("paceline simulate --json").check().out
        assert [files(lab, name) for name in NODES] == [["Agent"], []]
