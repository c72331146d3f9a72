"""Simulations and dry runs grow with the work. Lines of Python are counted, not seconds."""

import collections
import random
import sys
from types import FrameType
from typing import Any

from lxml import etree

from paceline.foresight.dry_run import foresee
from paceline.foresight.events import Events
from paceline.foresight.input import snapshot_of_input
from paceline.foresight.report import Asked, simulation_text
from paceline.foresight.simulation import simulate
from paceline.sim.generators.mixed import NOW_S
from paceline.sim.generators.scene import ERROR, Scene

FEW, TIMES = 8, 4
GROWTH_MAX = 2 * TIMES
"""What grows with the square comes close to TIMES * TIMES."""


def cluster(count: int) -> bytes:
    """Return so many of each: what failed, what follows that, what runs on n3, new clones."""
    scene = Scene(random.Random(0), nodes=3)
    for number in range(count):
        failed, follower, lost = (f"{name}{number}" for name in ("failed", "follower", "lost"))
        for name, node in ((failed, "n1"), (follower, "n2"), (lost, "n3")):
            scene.primitive(name, monitors=["10s"], meta={"resource-stickiness": "1"})
            scene.ran(name, node, "start")
        scene.ran(failed, "n1", "monitor", interval_ms=10_000, rc=ERROR)
        scene.failed(failed, "n1", "monitor", "1", 10_000)
        scene.constraint("order", first=failed, then=follower)
        scene.primitive(f"new{number}", parent=scene.collective("clone", f"all{number}"))
    return etree.tostring(scene.root)


def lines_by_function(document: bytes) -> collections.Counter[str]:
    """Return how many lines each function runs to foresee the loss of n3."""
    counts: collections.Counter[str] = collections.Counter()

    def count(frame: FrameType, _event: str, _argument: object) -> Any:
        counts[frame.f_code.co_qualname] += 1
        return count

    before = sys.gettrace()
    sys.settrace(count)
    try:
        start = snapshot_of_input(document, NOW_S * 1000)
        done = simulate(start, Events(nodes_failed=("n3",)), is_decided=True, is_carried_out=True)
        assert "Fencing n3" in simulation_text(done, Asked())
        assert "Why:" in foresee(start, done.snapshot)
    finally:
        sys.settrace(before)
    return counts


def test_no_function_grows_with_the_square_when_resources_become_more() -> None:
    few, many = (lines_by_function(cluster(count)) for count in (FEW, FEW * TIMES))
    assert [name for name in few if many[name] > GROWTH_MAX * few[name]] == []
