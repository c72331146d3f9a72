"""A long group is placed in linear time, and as if each member had heard all later ones."""

import random
from unittest.mock import Mock

import pytest
from scenes import snapshot_of

from paceline.scheduler.placement import colocation, place
from paceline.scheduler.run import run
from paceline.sim.generators.scene import DUMMY, Scene

SCORES = ("-INFINITY", "-600000", "-5", "3", "600000", "INFINITY")


def make_scene(seed, count, disturbances):
    chance = random.Random(seed)
    scene = Scene(chance, nodes=3)
    stickiness = chance.choice(("0", "1", "300000", "INFINITY")) if disturbances else "1"
    group = scene.collective("group", "g", resource_stickiness=stickiness)
    members = [f"m{number}" for number in range(count)]
    for name in members:
        scene.primitive(name, DUMMY, parent=group)
    others = [chance.choice(("a", "z")) + str(number) for number in range(2)]
    for name in others:
        scene.primitive(name, DUMMY)
    scene.settle()
    for _ in range(disturbances):
        name, score, kind = chance.choice(("g", *members)), chance.choice(SCORES), chance.random()
        if kind < 0.65:
            scene.constraint("location", rsc=name, node=chance.choice(scene.names), score=score)
        elif kind < 0.9:
            one, other = chance.sample((name, chance.choice(others)), 2)
            scene.constraint("colocation", rsc=one, with_rsc=other, score=score)
        else:
            meta = {chance.choice(("critical", "is-managed")): "false"}
            scene.pairs(scene.root.find(f".//*[@id='{name}']"), "meta_attributes", meta)
    if disturbances and chance.random() < 0.3:
        scene.states[chance.choice(scene.names)].attrib.update(
            {"crmd": "offline", "in_ccm": "false"}
        )
    return scene


RARE_SEEDS = (219, 229, 396)
"""A node that can run nothing, a member placed out of turn, and a negative score in the sum."""


@pytest.mark.parametrize("seeds", [range(60), range(60, 120), RARE_SEEDS])
def test_every_choice_is_made_by_the_same_scores(seeds, monkeypatch):
    for seed in seeds:
        snapshot = snapshot_of(make_scene(seed, 7, 1 + seed % 7))
        summed = run(snapshot).choices
        with monkeypatch.context() as patch:
            patch.setattr(place, "sum_followers", Mock())
            assert run(snapshot).choices == summed, seed


def test_members_are_heard_in_linear_time(monkeypatch):
    snapshot = snapshot_of(make_scene(0, 40, 0))
    monkeypatch.setattr(colocation, "_merge", merge := Mock(wraps=colocation._merge))
    run(snapshot)
    assert 0 < merge.call_count <= 2 * 40
