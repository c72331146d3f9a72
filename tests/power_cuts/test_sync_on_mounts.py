"""`service sync` with real bind mounts, shared folders, and full or frozen file systems."""

import os
import subprocess

import pytest
from msgspec.structs import replace
from tests.commands.service.synced_nodes import ACTIVATION, FolderCluster, PowerCut
from tests.commands.service.test_sync import MAIN, PAGE
from tests.harness.disks import bind, unmount
from tests.harness.waiting import wait_until

from paceline.adapters.service_files import recovery
from paceline.adapters.service_files.store import Store
from paceline.commands.service.sync.shared import observe_one
from paceline.commands.service.sync.syncing import carry_out
from paceline.model.errors import InvalidRequestError
from paceline.model.service.file_tree import Harm
from paceline.ports.file_calls import Examine, RemoveMarkers, Restore


@pytest.fixture
def cluster(disks, tmp_path, monkeypatch):
    made = FolderCluster(tmp_path, monkeypatch, names="ab")
    made.nodes["a"].write(MAIN, "1")
    return made


def examine(cluster, node):
    return cluster.site().nodes.ask(node, Examine(declared=cluster.declared))


@pytest.mark.safety("0.6.0")
def test_missing_bind_mount_deletes_nothing(cluster):
    a, b = cluster.nodes.values()
    for node in (a, b):
        bind(node.write("var/data/one", "1").parent, node.root / "srv/www/my media")
        bind(node.write("var/own", node.name), node.write("srv/www/own", ""))
    assert "/srv/www/my media is left out" in "".join(cluster.sync("a").notes)
    unmount(a.root / "srv/www/my media")
    assert examine(cluster, "a").state.unmounted == ("/srv/www/my media",)
    assert not cluster.sync("a", overwrites=True, is_forced=True, has_consent=True).failures
    assert (b.tree()["var/data/one"], b.tree()["var/own"]) == ("1", "b")


def test_bind_mount_that_an_older_release_has_synced_stays_synced(cluster):
    a, b = cluster.nodes.values()
    old = a.write("srv/www/media/one", "1")
    cluster.sync("a")
    for node in (a, b):  # Release 0.5.0 has left these records, with or without the mounts.
        store = Store(node.state, "web")
        store.save("state", replace(store.state(), configuration={}))
        bind(node.write("var/data/one", "1").parent, node.root / "srv/www/media")
    a.write(MAIN, "renewed")
    cluster.sync("a", "/etc/site")
    for text in "23":
        old.write_text(text)
        cluster.sync("a")
        assert b.tree()["var/data/one"] == text
    unmount(a.root / "srv/www/media")
    assert cluster.sync("a").plans["a"].planned.unmounted.first == ("/srv/www/media",)


def test_bind_mount_that_is_missing_after_an_upgrade_does_not_empty_the_active_node(cluster):
    a, b = cluster.nodes.values()
    a.write(PAGE, "1")
    lost = a.write("srv/www/media/one", "1")
    cluster.sync("a")
    for node in (a, b):
        store = Store(node.state, "web")
        store.save("state", replace(store.state(), configuration={}))
    bind(b.write("var/data/one", "1").parent, b.root / "srv/www/media")
    lost.unlink()
    assert list(cluster.prepare("a").plans["b"].planned.harm) == [Harm.MANY]


def test_own_mounts_are_synced_also_where_they_hide_another(cluster):
    a, b = cluster.nodes.values()
    for node in (a, b):
        bind(node.root / "var/hidden", node.root / "srv/www/inner")
        bind(node.root / "var/data", node.root / "srv/www")
    a.write("srv/www/inner/page", "1")
    cluster.sync("a")
    assert b.tree()["var/data/inner/page"] == "1"
    os.utime(b.root / "srv/www", (0, 0))
    a.write(MAIN, "2")
    cluster.sync("a")
    assert not (b.root / "srv/www").stat().st_mtime, "a marker would hang on a frozen disk"


def test_mount_that_appears_after_the_plan_is_not_written(cluster):
    a, b = cluster.nodes.values()
    a.write(PAGE, "1")
    site, prepared = cluster.site(), cluster.prepare("a")
    bind(b.root / "var/data", b.root / "srv/www")
    assert "/srv/www was mounted after" in carry_out(site, prepared)["b"].message
    assert not os.listdir(b.root / "var/data")


@pytest.mark.parametrize("owner", "ab")
@pytest.mark.parametrize("is_remembered", [True, False])
@pytest.mark.safety("0.6.0")
def test_returning_node_does_not_rewrite_a_shared_folder(cluster, owner, is_remembered):
    """Only one node mounts it, as from an NFS server on the other."""
    a, b = cluster.nodes.values()
    bind(*(x.root / "srv/www" for x in ((a, b) if owner == "a" else (b, a))))
    a.write(PAGE, "usual")
    cluster.sync("a")
    if not is_remembered:
        (b.state / "files/web/sharing").unlink()
    b.is_up = False
    a.write(PAGE, "maintenance")
    a.write(MAIN, "2")
    cluster.sync("a")
    a.write(PAGE, "usual")
    b.boot()
    cluster.catch_up("b")
    assert (b.tree()[PAGE], b.tree()[MAIN]) == ("usual", "2")
    assert os.listdir(a.root / "srv/www") == ["index"]
    assert examine(cluster, "b").state.shared == ("/srv/www",)


def test_folder_stays_shared_while_the_other_node_lacks_its_mount(cluster):
    a, b = cluster.nodes.values()
    bind(b.write(PAGE, "live").parent, a.root / "srv/www")
    cluster.sync("a")
    unmount(a.root / "srv/www")
    cluster.sync("a", is_forced=True, has_consent=True)
    assert b.tree()[PAGE] == "live"
    a.write("srv/www/later", "no longer shared")
    assert cluster.sync("a").plans["b"].planned.harm
    cluster.sync("a", has_consent=True)
    assert "srv/www/later" in b.tree()


def test_shared_configuration_is_reloaded_everywhere_and_not_restored(cluster):
    a, b = cluster.nodes.values()
    for text in "12":
        a.write(MAIN, text)
        cluster.sync("a")
    bind(a.root / "etc/site", b.root / "etc/site")
    dry_run = Restore(number=1, activation=ACTIVATION, is_dry_run=True, is_active=False)
    observe_one(cluster.site(), "b", cluster.site().nodes.ask("b", dry_run).planned)
    with pytest.raises(InvalidRequestError, match="which the nodes share"):
        cluster.site().nodes.ask("b", Restore(number=1, activation=ACTIVATION, is_active=False))
    a.write(MAIN, "3")
    cluster.log.clear()
    cluster.sync("a")
    assert {"a reload", "b reload"} <= {*cluster.log}


def test_markers_of_a_killed_command_are_removed_by_the_next(cluster):
    def kill(_node, request):
        if isinstance(request, RemoveMarkers):
            cluster.before_call = lambda *_: None
            raise PowerCut()

    folders = [each.root / "srv/www" for each in cluster.nodes.values()]
    bind(*folders)
    cluster.before_call = kill
    with pytest.raises(PowerCut):
        cluster.sync("a")
    assert os.listdir(folders[0])
    cluster.sync("a")
    assert not os.listdir(folders[0])


@pytest.mark.parametrize("is_full_before", [True, False])
def test_files_that_do_not_fit_leave_no_partial_copy(cluster, is_full_before):
    a, b = cluster.nodes.values()
    for name in "xyz":
        a.write(f"srv/www/{name}", name * 500_000)
    site, prepared = cluster.site(), cluster.prepare("a")
    with (b.state / "ballast").open("w") as file:
        os.posix_fallocate(file.fileno(), 0, Store(b.state, "web").free_bytes() - 1_200_000)
    failures = cluster.prepare("a").failures if is_full_before else carry_out(site, prepared)
    assert ("need 1.5 MB" if is_full_before else "No space left") in failures["b"].message
    assert not os.listdir(b.state / "files/web/content")


@pytest.fixture
def interrupted(disks, tmp_path, monkeypatch):
    """Node b has lost its power with a new page in place. Its site is on the first disk."""
    cluster = FolderCluster(disks[1].root, monkeypatch, names="ab")
    a, b = cluster.nodes.values()
    bind(disks[0].root, b.root / "srv/www")
    a.write(PAGE, "old")
    cluster.sync("a")
    for path in (PAGE, MAIN):
        a.write(path, "new")

    def cut(_program):
        b.is_up = False
        raise PowerCut()

    b.change = cut
    cluster.sync("a")
    b.is_up = True
    return cluster


def test_interrupted_sync_waits_for_its_mount(interrupted, disks):
    b = interrupted.nodes["b"]
    unmount(b.root / "srv/www")
    assert "/srv/www was unmounted after" in recovery.roll_back(b.state, b.root, "web")
    bind(disks[0].root, b.root / "srv/www")
    assert "its files was rolled back" in recovery.Rollbacks(b.state, b.root).wait()[0]
    assert b.tree()[PAGE] == "old"


def test_frozen_document_root_does_not_hold_up_the_start(interrupted, disks, monkeypatch):
    b = interrupted.nodes["b"]
    monkeypatch.setattr(recovery, "WAIT_S_MAX", 0)
    subprocess.run(["fsfreeze", "--freeze", disks[0].root], check=True)
    try:
        first = recovery.Rollbacks(b.state, b.root)
        assert "still being rolled back" in first.wait()[0]
        wait_until(Store(b.state, "web").is_recovering, "the rollback")
        restarted = recovery.Rollbacks(b.state, b.root)
        assert first.find_running() == restarted.find_running() == ["web"]
        assert examine(interrupted, "b").is_interrupted
    finally:
        subprocess.run(["fsfreeze", "--unfreeze", disks[0].root], check=True)
    monkeypatch.setattr(recovery, "WAIT_S_MAX", 60)
    assert all("was rolled back" in each.wait()[0] for each in (first, restarted))
    assert not restarted.find_running()
    assert b.tree()[PAGE] == "old"


def test_server_is_reloaded_once_after_the_daemons_rollback(interrupted):
    b = interrupted.nodes["b"]
    del b.change
    interrupted.current = Store(b.state, "web").state().generation
    b.boot()
    b.write(PAGE, "new")
    interrupted.log.clear()
    assert examine(interrupted, "b").is_interrupted
    for _ in range(2):
        interrupted.catch_up("b")
    assert interrupted.log == ["b reload"]
    assert not examine(interrupted, "b").is_interrupted
    assert b.tree()[PAGE] == "new", "an edit after the rollback stays"


def test_active_node_without_the_mount_of_its_root_empties_no_standby(cluster):
    a, b = cluster.nodes.values()
    b.write(PAGE, "hidden by the mount")
    bind(b.write("var/data/one", "1").parent, b.root / "srv/www")
    cluster.sync("b")
    unmount(b.root / "srv/www")
    assert cluster.sync("b").plans["b"].planned.unmounted.first == ("/srv/www",)
    assert a.tree()["srv/www/one"] == "1"
