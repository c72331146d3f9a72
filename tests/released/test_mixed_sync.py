"""`service sync` between a node with the code of 0.5.0 and one with today's."""

from importlib import import_module
from types import SimpleNamespace

import msgspec
import pytest
from tests.commands.service.synced_nodes import FolderCluster
from tests.commands.service.test_sync import MAIN, PAGE, texts
from tests.released.old_release import old_release
from tests.released.old_replica import modules_of

from paceline.commands.service.sync.older_nodes import judge_plan
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.service.file_tree import Harm

RELEASE = "8f639dd6"


@pytest.fixture(scope="module")
def old():
    names = (
        "adapters.service_files.requests",
        "commands.service.sync.syncing",
        "model.errors",
        "ports.file_calls",
    )
    with modules_of(old_release(RELEASE)):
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


def test_old_active_node_takes_configuration_unasked_and_content_with_consent(cluster):
    cluster.active = "a"
    for path in (MAIN, PAGE):
        cluster.nodes["b"].write(path, "2")
    planned = cluster.sync("b").plans["a"].planned
    assert planned.harm[Harm.UNKNOWN].first == (f"/{PAGE}",)
    with pytest.raises(InvalidRequestError, match="could write to the shared folder /srv/www"):
        judge_plan(cluster.site(), "a", planned, [b"/srv/www"])
    cluster.sync("b", "/etc/site")
    assert (texts(cluster, MAIN), texts(cluster, PAGE)) == (["2", "2"], ["1", "2"])
    cluster.sync("b", has_consent=True)
    assert texts(cluster, PAGE) == ["2", "2"]


def test_old_standby_is_synced_and_keeps_its_base_through_the_upgrade(cluster):
    a, b = cluster.nodes.values()
    for text, files in (("2", a.files), ("3", a.files.upgraded), ("4", a.files)):
        a.files = files
        b.write(PAGE, text)
        assert not cluster.sync("b").plans["a"].planned.unproven.count
        assert texts(cluster, PAGE) == [text, text]


def test_old_command_cannot_harm_a_new_active_node(cluster, old):
    def sync():
        site = cluster.site()
        prepared = old.syncing.prepare(
            site, "a", old.syncing.Choice(), is_dry_run=False, is_forced=False
        )
        return old.syncing.carry_out(site, prepared)

    cluster.nodes["a"].write(PAGE, "2")
    with (cluster.nodes["b"].root / PAGE).open("r+"):
        assert "on this node, which has a newer release" in sync()["b"].message
        cluster.catch_up("b")
    assert texts(cluster, PAGE) == ["2", "1"]
    assert not sync()
    assert texts(cluster, PAGE) == ["2", "2"]
