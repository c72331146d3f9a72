"""Every example that edits the configuration does the same in a batch, and can be undone.

A rehearsal's ports refuse any other effect, so a command that had one would fail here.
"""

import shlex
from pathlib import Path

import pytest
from tests.commands.examples.example_cluster import ExampleCluster
from tests.commands.examples.test_examples import LINES, prepare

from paceline.adapters.clients.live_cib import LiveCib
from paceline.cib.diff.carry_over import Settings, settings_of
from paceline.cib.tree import parse_cib
from paceline.commands.config.batch import NOT_IN_A_BATCH, is_edit
from paceline.commands.dispatch.reading import read_words
from paceline.commands.dispatch.table import AREAS


def is_batched(line: str) -> bool:
    if line.split()[0] not in AREAS:
        return False
    parsed, route = read_words(shlex.split(line))
    is_plain = not parsed.options.keys() & {"f", "lifetime", *NOT_IN_A_BATCH}
    return route is not None and is_edit(route.command) and is_plain and "lifetime=" not in line


@pytest.mark.long
@pytest.mark.parametrize("line", list(filter(is_batched, LINES)))
def test_batch_equals_the_typed_command(line: str, tmp_path: Path) -> None:
    cluster = ExampleCluster(tmp_path)

    def settings() -> Settings:
        return settings_of(parse_cib(LiveCib(cluster, user="root", client="test").read().document))

    prepare(cluster, line)
    before = settings()
    _, undoes, undo = cluster.run(f"pcs config batch {shlex.quote(line)}").partition("this change:")
    batched = settings()
    if undoes:
        cluster.run(undo)
    assert settings() == before
    cluster.run(f"pcs {line}")
    assert settings() == batched


def test_restart_leaves_nothing_to_undo(tmp_path: Path) -> None:
    cluster = ExampleCluster(tmp_path)
    cluster.run("pcs resource create again ocf:heartbeat:Dummy")
    cluster.run("pcs resource restart again")
    assert "Nothing to undo" in cluster.run("pcs config undo")
    assert "target-role" not in cluster.run("pcs resource config again")
