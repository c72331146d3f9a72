"""A running cluster goes to a placement that the next plan does not change."""

import random
from collections.abc import Mapping, Sequence

import pytest
from checked import schedule
from scenes import snapshot_of

from paceline.foresight.world import carry_out
from paceline.sim.generators.scene import Scene

PLANS_MAX = 4


def cluster(
    strategy: str,
    capacities: Sequence[int],
    needs: Mapping[str, int],
    *,
    cycle: Sequence[str] = (),
    stickiness: str = "1",
    likes_n1: str = "",
) -> Scene:
    """Return a cluster where nothing runs. `cycle` has the scores of a with b, and of b with a."""
    scene = Scene(random.Random(0), nodes=len(capacities), placement_strategy=strategy)
    for node, cpu in zip(scene.nodes, capacities, strict=True):
        scene.pairs(node, "utilization", {"cpu": str(cpu)})
    for name, cpu in needs.items():
        resource = scene.primitive(name, meta={"resource-stickiness": stickiness})
        scene.pairs(resource, "utilization", {"cpu": str(cpu)})
        scene.absent(name, *scene.names)
    for (dependent, primary), score in zip(("ab", "ba"), cycle, strict=False):
        scene.constraint("colocation", rsc=dependent, with_rsc=primary, score=score)
    if likes_n1:
        scene.constraint("location", rsc=likes_n1, node="n1", score="50")
    return scene


def changes(scene: Scene, *, is_live: bool = True) -> list[tuple[set[str], bool]]:
    """Return the starts and stops of plan after plan, and whether each asks for the next."""
    snapshot, found = snapshot_of(scene, is_live=is_live), []
    for _ in range(PLANS_MAX):
        plan = schedule(snapshot)
        steps = {
            f"{each.task} {each.resource} {each.node}"
            for each in plan.actions
            if each.task in ("start", "stop") and each.resource != "Fence"
        }
        if not steps:
            break
        found.append((steps, plan.has_more))
        snapshot = carry_out(snapshot, plan).snapshot
    return found


def test_resource_starts_where_the_next_plan_would_move_it() -> None:
    scene = cluster("utilization", [4, 4], {"a": 3, "b": 1, "c": 1}, stickiness="0", likes_n1="a")
    assert changes(scene) == [({"start a n1", "start b n2", "start c n1"}, False)]


def test_file_gets_the_plans_that_pacemaker_makes() -> None:
    scene = cluster("utilization", [4, 4], {"a": 3, "b": 1, "c": 1}, stickiness="0", likes_n1="a")
    assert [steps for steps, _ in changes(scene, is_live=False)] == [
        {"start a n1", "start b n2", "start c n2"},
        {"stop c n2", "start c n1"},
    ]


def test_start_is_not_left_to_the_next_event() -> None:
    scene = cluster("minimal", [3], {"a": 1, "b": 2}, cycle=["-INFINITY", "100"])
    assert changes(scene) == [({"start a n1", "start b n1"}, False)]


@pytest.mark.parametrize("running", ["a", "b"])
def test_resources_do_not_take_turns_on_a_full_node(running: str) -> None:
    scene = cluster("minimal", [4], {"a": 3, "b": 3}, cycle=["100", "INFINITY"])
    scene.ran(running, "n1", "start")
    assert len(changes(scene, is_live=False)) == PLANS_MAX
    assert changes(scene) == []


def test_resource_that_every_other_plan_would_stop_keeps_running() -> None:
    scene = cluster("minimal", [2, 4], {"a": 2, "b": 3}, cycle=["INFINITY", "-100"])
    assert changes(scene) == [({"start a n1", "start b n2"}, False)]


def test_healthy_resource_moves_only_after_the_start_that_is_the_reason() -> None:
    scene = cluster("utilization", [3, 3], {"a": 2, "b": 3, "c": 2}, likes_n1="b")
    scene.ran("a", "n1", "start")
    first, second = changes(scene)
    assert first == ({"start b n2"}, True)
    assert "stop a n1" in second[0]


@pytest.mark.parametrize("seed", range(30))
def test_nothing_is_left_to_do_once_no_plan_asks_for_another(seed: int) -> None:
    chance = random.Random(seed)
    scene = cluster(
        chance.choice(["utilization", "balanced", "minimal"]),
        [chance.randint(2, 6) for _ in range(chance.randint(2, 3))],
        {name: chance.randint(1, 3) for name in "abcd"},
        cycle=chance.choices(["INFINITY", "-INFINITY", "100", "-100"], k=chance.choice([0, 2])),
        stickiness=chance.choice(["0", "1"]),
        likes_n1=chance.choice(["", "a", "c"]),
    )
    for name in chance.sample("abcd", 2):
        scene.ran(name, chance.choice(scene.names), "start")
    plans = changes(scene)
    assert len(plans) < PLANS_MAX
    assert all(has_more for _, has_more in plans[:-1])
