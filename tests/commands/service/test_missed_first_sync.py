"""A node that misses a service's first sync catches up, and keeps what is its own."""

import pytest
from tests.commands.service.synced_nodes import FolderCluster
from tests.commands.service.test_sync_commands import SYNC, VERIFY
from tests.commands.service.test_sync_commands import cluster as added  # noqa: F401 (a fixture)

from paceline.commands.service.sync.watching import note_common
from paceline.ports.file_calls import Examine

PAGE, EDITED, OWN, GONE = (f"srv/www/{each}" for each in ("index", "edited", "own", "gone"))


@pytest.fixture
def pair(tmp_path, monkeypatch):
    made = FolderCluster(tmp_path, monkeypatch, "ab")
    for node in made.nodes.values():
        for path in (PAGE, EDITED, GONE):
            node.write(path, "1")
    return made


def examine(pair):
    nodes, request = pair.site().nodes, Examine(declared=pair.declared)
    note_common(nodes, {x: nodes.ask(x, request).state.digest for x in pair.nodes})


def miss_sync(pair):
    pair.nodes["a"].is_up = False
    for path in (PAGE, EDITED, OWN):
        pair.nodes["b"].write(path, "2")
    (pair.nodes["b"].root / GONE).unlink()
    pair.sync("b")
    pair.nodes["a"].boot()
    pair.catch_up("a")
    return [pair.nodes["a"].tree().get(each) for each in (PAGE, EDITED, OWN, GONE)]


@pytest.mark.parametrize("is_edit_seen", [False, True])
def test_only_files_that_were_the_same_on_both_nodes_are_replaced(pair, is_edit_seen):
    pair.nodes["a"].write(OWN, "mine")
    examine(pair)
    pair.nodes["a"].write(EDITED, "edit")
    if is_edit_seen:
        examine(pair)
    assert miss_sync(pair) == ["2", "edit", "mine", "1"]


def test_change_of_the_source_before_the_loss_arrives_too(pair):
    examine(pair)
    pair.nodes["b"].write(PAGE, "earlier")
    examine(pair)
    assert miss_sync(pair) == ["2", "2", "2", "1"]


def test_without_a_comparison_nothing_is_replaced(pair):
    assert miss_sync(pair) == ["1", "1", "2", "1"]


def test_service_add_makes_the_record_once_and_the_first_sync_ends_it(added, tmp_path):  # noqa: F811
    def records():
        return {each: each.stat().st_ino for each in tmp_path.rglob("common")}

    assert len(first := records()) == 2
    added.run(VERIFY)
    assert records() == first
    added.run(SYNC)
    added.run(VERIFY)
    assert records() == {}
