"""Remote and guest nodes in the simulator: what a fault may cost, and what it must."""

import re

import pytest
from sampled import sampled

from paceline.sim.faults import Fault
from paceline.sim.run import run_seed
from paceline.sim.world import RunOptions

CALM = RunOptions(nodes=3, remotes=1, guests=1, fencing=True, has_clients=False, shapes=())
REMOTE, GUEST = 1, 2


def story_after(kind: str, *nodes: int, lasts_ms: int = 3_000) -> list[tuple[int, str]]:
    """Return what is told, and when (ms), once a fault has met a settled cluster."""
    result = run_seed(1, CALM, faults=(Fault(60_000, kind, nodes, lasts_ms),))
    assert not result.violations, [str(violation) for violation in result.violations]
    lines = [(at_us // 1000, f"{node}: {text}") for at_us, node, text in result.lines]
    first = next(n for n, (_, text) in enumerate(lines) if "FAULT" in text)
    before = {text for _, text in lines[:first]}
    assert {"remote1: d runs", "guest1: a runs", "remote1: held by node1"} <= before
    return lines[first:]


def costs(story: list[tuple[int, str]]) -> list[str]:
    return [text for _, text in story if re.search(r": [\w-]+ runs$|POWER OFF", text)]


@pytest.mark.parametrize(
    "kind", sampled(["remote-reset", "remote-kill", "remote-cut", "kill-daemon"], one_in=4)
)
@pytest.mark.parametrize("node", [REMOTE, GUEST])
def test_nothing_is_fenced_or_started_when_only_a_connection_breaks(kind: str, node: int) -> None:
    assert costs(story_after(kind, node)) == []


def test_the_next_member_holds_within_a_second_when_the_holder_dies() -> None:
    story = story_after("crash", 1)
    lost_ms = next(at_ms for at_ms, text in story if "remote1: held -> lost" in text)
    held_ms = next(at_ms for at_ms, text in story if "remote1: lost -> held" in text)
    assert held_ms - lost_ms < 1000
    assert not [text for text in costs(story) if text.startswith("remote1: POWER")]


def test_a_guest_that_moves_holds_up_no_other_service() -> None:
    paid = costs(story_after("shutdown", 2))
    assert "node3: vm-guest1 runs" in paid
    assert not [text for text in paid if text.endswith("d runs")]


def test_a_silent_guest_is_fenced_by_the_stop_of_its_machine() -> None:
    story = story_after("remote-cut", GUEST, lasts_ms=40_000)
    assert costs(story)[0] == "guest1: POWER OFF: vm-guest1: stop"


@pytest.mark.long
@pytest.mark.parametrize("seed", range(1, 9))
def test_every_promise_holds_with_remote_and_guest_nodes(seed: int) -> None:
    result = run_seed(seed, RunOptions(remotes=1, guests=2))
    assert not result.violations, [str(violation) for violation in result.violations]


def test_all_members_can_leave_while_a_connection_moves() -> None:
    options = RunOptions(nodes=3, remotes=1, guests=0, fencing=True, has_clients=False, shapes=())

    def story(*faults: Fault) -> list[tuple[int, str]]:
        result = run_seed(1, options, faults=faults)
        assert not result.violations, [str(violation) for violation in result.violations]
        begun_us = next(at_us for at_us, _, text in result.lines if "FAULT" in text)
        lines = [((at_us - begun_us) // 1000, text) for at_us, _, text in result.lines]
        return [(at_ms, text) for at_ms, text in lines if 0 <= at_ms < 30_000]

    holder_leaves = Fault(60_000, "shutdown", (1,), 40_000)
    moves_ms = next(at_ms for at_ms, text in story(holder_leaves) if "held -> idle" in text)
    others_leave = Fault(60_000 + moves_ms - 20, "shutdown", (2, 3), 40_000)
    texts = [text for _, text in story(holder_leaves, others_leave)]
    assert texts.count("daemon leaves: 0 left the cluster") == 3
    assert not [text for text in texts if "POWER OFF" in text]
