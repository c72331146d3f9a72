"""`service sync` between a node with the last release's code and one with today's."""

from importlib import import_module
from types import SimpleNamespace

import msgspec
import pytest
from tests.commands.service.synced_nodes import FolderCluster
from tests.commands.service.test_sync import MAIN, PAGE, texts
from tests.released.old_release import old_release
from tests.released.old_replica import modules_of

from paceline.model.errors import refusal


@pytest.fixture(scope="module")
def old():
    names = ("adapters.service_files.requests", "model.errors", "ports.file_calls")
    with modules_of(old_release()):
        modules = {x.rpartition(".")[2]: import_module(f"paceline.{x}") for x in names}
    return SimpleNamespace(**modules)


def convert(value, kind):
    return msgspec.json.decode(msgspec.json.encode(value), type=kind)


@pytest.fixture
def cluster(old, tmp_path, monkeypatch):
    """Node a is old, and b is active."""
    made = FolderCluster(tmp_path, monkeypatch, "ab")
    a = made.nodes["a"]
    files = old.requests.LocalServiceFiles(a.state, a, a.root)

    def handle(call):
        try:
            return files.handle(convert(call, old.file_calls.HandleFiles))
        except (msgspec.DecodeError, old.errors.InvalidRequestError) as error:
            raise refusal("bad-request", str(error)) from error

    a.files = SimpleNamespace(handle=handle, upgraded=a.files)
    for path in (MAIN, PAGE):
        a.write(path, "1")
    made.sync("a")
    return made


def test_old_standby_is_synced_and_keeps_its_base_through_the_upgrade(cluster):
    a, b = cluster.nodes.values()
    for text, files in (("2", a.files), ("3", a.files.upgraded), ("4", a.files)):
        a.files = files
        b.write(PAGE, text)
        assert not cluster.sync("b").plans["a"].planned.unproven.count
        assert texts(cluster, PAGE) == [text, text]
