"""A promotable group serves only if each of its members is promoted somewhere."""

import random

import pytest
from lxml import etree

from paceline.cib.parse.document import snapshot_of_file
from paceline.problems.finder import find_problems, known_from
from paceline.sim.generators.mixed import NOW_S
from paceline.sim.generators.scene import STATEFUL, Scene


@pytest.mark.parametrize(("task", "outages"), [("promote", []), ("start", ["all"])])
def test_group_is_down_while_its_last_member_cannot_be_promoted(
    task: str, outages: list[str]
) -> None:
    scene = Scene(random.Random(0), nodes=1)
    group = etree.SubElement(scene.collective("clone", "all", promotable="true"), "group", id="g")
    scene.primitive("disk", STATEFUL, parent=group, meta={"is-managed": "false"})
    scene.primitive("db", STATEFUL, parent=group)
    for name, last_task in (("disk", "promote"), ("db", task)):
        scene.attribute("n1", f"master-{name}", "10")
        scene.ran(name, "n1", last_task)
    scene.primitive("gate", meta={"target-role": "Stopped"})
    scene.absent("gate", "n1")
    order = {"first": "gate", "then": "all", "then-action": "promote", "symmetrical": "false"}
    scene.constraint("order", **order)
    snapshot = snapshot_of_file(etree.tostring(scene.root), NOW_S * 1000)
    problems = find_problems(known_from(snapshot))
    assert [impact.service for each in problems for impact in each.affected] == outages
