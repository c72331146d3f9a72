"""Command lines are drawn for the cluster at hand."""

from collections.abc import Iterator
from dataclasses import replace

import pytest
from calm_cluster import calm_cluster
from msgspec import structs

from paceline.cib.xml_text import EMPTY_CIB
from paceline.sim.admins.drawing import Sight, draw
from paceline.sim.admins.repertoire import REPERTOIRE
from paceline.sim.chance import Chance


@pytest.fixture(scope="module")
def sight() -> Iterator[Sight]:
    with calm_cluster() as cluster:
        yield cluster.world.operators.sight(cluster.machine("node1"))


def words_of(sight: Sight, count: int) -> set[str]:
    chance = Chance(1, "test")
    return {word for _ in range(count) for line in draw(sight, chance) for word in line.argv}


def test_untouched_resources_and_their_parents_are_never_named(sight: Sight) -> None:
    protected = {"a", "b", "grp", "power"}
    assert protected <= words_of(sight, 300)
    site = replace(sight.site, untouched=frozenset({"a", "power"}))
    assert not protected & words_of(replace(sight, site=site), 300)


def test_resources_are_created_when_the_configuration_is_empty(sight: Sight) -> None:
    assert {"create", "standby"} <= words_of(replace(sight, cib=EMPTY_CIB), 100)


def test_follow_ups_are_about_the_same_node(sight: Sight) -> None:
    beginnings = ("pcs node maintenance $node", "pcs cluster stop $node")
    entries = [entry for entry in REPERTOIRE if entry.line.startswith(beginnings)]
    chance, longest = Chance(1, "test"), 0
    for _ in range(50):
        lines = draw(sight, chance, entries)
        assert len({word for line in lines for word in line.argv if word[-1].isdigit()}) == 1
        longest = max(longest, len(lines))
    assert longest >= 4


def test_lines_name_the_local_node_when_it_knows_no_members_yet(sight: Sight) -> None:
    alone = replace(sight, status=structs.replace(sight.status, nodes=()))
    assert {"kill", "node1"} <= words_of(alone, 300)
