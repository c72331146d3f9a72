"""A sync does not harm the active node unasked, and one changing file does not stop the others."""

import os
import shutil
from dataclasses import replace

import pytest
from msgspec import structs
from tests.commands.service.synced_nodes import ACTIVATION, WRITER, FolderCluster, FolderNode
from tests.commands.service.test_sync import MAIN, PAGE, as_root, texts

from paceline.adapters.service_files.store import Store
from paceline.commands.service.sync.syncing import carry_out, prepare
from paceline.model.errors import InvalidRequestError
from paceline.model.service.file_tree import ACL_USER, Entry, Harm, Kind
from paceline.ports.file_calls import Activation, Apply, Examine, Read, Restore, Shelf, Usage
from paceline.ports.host_calls import HostInspected
from paceline.services.files.merge import Choice
from paceline.services.files.protection import Application

DATA, LOG, PROGRAM = "srv/www/site.sqlite", "srv/www/debug.log", "srv/www/index.php"


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    """Node b is active."""
    made = FolderCluster(tmp_path, monkeypatch, "ab")
    for path in (MAIN, PAGE, DATA, LOG):
        made.nodes["a"].write(path, f"old {path}")
    made.sync("a")
    return made


def harm(cluster, **options):
    planned = cluster.prepare("a", **options).plans["b"].planned
    return {why: x.count for why, x in planned.harm.items()}


def keep_writing(cluster, names, path):
    def append(*_):
        for name in names:
            with (cluster.nodes[name].root / path).open("a") as file:
                file.write(name)

    cluster.before_call = append


@pytest.mark.parametrize("path", [DATA, f"{DATA}-wal"])
@pytest.mark.parametrize(("mode", "found"), [("r+", {Harm.OPEN: 1}), ("r", {})])
@pytest.mark.safety("0.6.0")
def test_file_that_is_open_for_writing_is_protected_with_its_journal(cluster, path, mode, found):
    cluster.nodes["a"].write(path, "new")
    with (cluster.nodes["b"].root / DATA).open(mode):
        assert harm(cluster) == found


@pytest.mark.parametrize(
    ("owner", "group", "mode", "acl", "may"),
    [
        ("www", "root", 0o644, (), True),
        ("root", "www", 0o664, (), True),
        ("root", "www", 0o644, (), False),
        ("root", "root", 0o666, (), True),
        ("root", "root", 0o664, ((ACL_USER, "www", 6),), True),
        ("root", "root", 0o664, ((ACL_USER, "www", 4),), False),
    ],
)
def test_application_writes_what_its_rights_allow(owner, group, mode, acl, may):
    application = Application(users=("www",), groups=("www",), open_files=())
    assert application.may_write(Entry(Kind.FILE, mode, owner, group, acl=acl)) == may


@as_root
@pytest.mark.parametrize(("cgroup", "count"), [("system.slice/app.service", 1), ("user.slice", 0)])
def test_user_of_a_running_service_is_a_writer_but_not_of_configuration(cluster, cgroup, count):
    a, b = cluster.nodes.values()
    for path in (DATA, MAIN):
        shutil.chown(a.root / path, "daemon")
    cluster.sync("a")
    shutil.chown(b.write("proc/7/cgroup", f"0::/{cgroup}\n").parent, "daemon")
    for path in (DATA, MAIN):
        a.write(path, "new")
    assert harm(cluster).get(Harm.WRITTEN, 0) == count


@pytest.mark.parametrize(
    ("files", "lost", "is_deleted", "is_large"),
    [(27, 10, False, True), (28, 10, True, False), (9, 9, True, False), (40, 12, True, True)],
)
def test_large_part_of_a_tree_is_protected_only_if_it_was_changed_there(
    cluster, monkeypatch, files, lost, is_deleted, is_large
):
    monkeypatch.setattr("paceline.services.files.protection.DELETED_MANY", 12)
    made = [cluster.nodes["a"].write(f"srv/www/{number}", "1") for number in range(files)]
    cluster.sync("a")
    for each in made[:lost]:
        each.unlink() if is_deleted else each.write_text("2")
    assert not harm(cluster)
    for each in made[:lost]:
        cluster.nodes["b"].write(f"srv/www/{each.name}", "own")
    assert harm(cluster, overwrites=True) == ({Harm.MANY: lost} if is_large else {})


@pytest.mark.parametrize(
    ("name", "text", "is_protected"),
    [("page", "1", False), ("shop.db", "1", True), ("store", "SQLite format 3\0", True)],
)
@pytest.mark.parametrize("is_deleted", [False, True])
def test_unchanged_file_of_the_application_is_protected_only_as_a_database(
    cluster, name, text, is_protected, is_deleted
):
    file = cluster.nodes["a"].write(f"srv/www/{name}", text)
    file.chmod(0o666)
    cluster.sync("a")
    file.unlink() if is_deleted else file.write_text("2")
    assert harm(cluster) == ({Harm.WRITTEN: 1} if is_protected else {})


def test_file_that_only_the_active_node_has_is_protected(cluster):
    a, b = cluster.nodes.values()
    b.write("srv/www/upload", "own").chmod(0o666)
    assert harm(cluster, overwrites=True) == {Harm.WRITTEN: 1}
    a.is_up = False
    cluster.sync("b")
    a.is_up, cluster.current = True, None
    assert harm(cluster, overwrites=True) == {Harm.WRITTEN: 1}, "the source has missed that sync"


def test_last_copy_that_a_catch_up_has_left_stays_protected(cluster):
    a, b = cluster.nodes.values()
    (a.root / LOG).chmod(0o666)
    cluster.sync("a")
    b.is_up = False
    (a.root / LOG).unlink()
    cluster.sync("a")
    b.boot()
    with (b.root / LOG).open("r+"):
        cluster.catch_up("b")
    assert harm(cluster) == {Harm.WRITTEN: 1}


def test_first_sync_replaces_no_file_of_the_application_unasked(tmp_path, monkeypatch):
    cluster = FolderCluster(tmp_path, monkeypatch, "ab")
    for name in "ba":
        cluster.nodes[name].write(PAGE, name).chmod(0o666)
    assert harm(cluster) == {Harm.WRITTEN: 1}


@pytest.mark.parametrize("has_consent", [False, True])
def test_node_that_has_become_active_since_the_plan_refuses(cluster, has_consent):
    cluster.active = "a"
    cluster.nodes["a"].write(DATA, "new")
    site, prepared = cluster.site(), replace(cluster.prepare("a"), has_consent=has_consent)
    cluster.active = "b"
    with (cluster.nodes["b"].root / DATA).open("r+"):
        assert carry_out(site, prepared)["b"].code == "files-protected"
    assert texts(cluster, DATA) == ["new", f"old {DATA}"]


@as_root
@pytest.mark.parametrize("winner", "ab")
def test_active_node_catches_up_except_for_protected_files(cluster, winner):
    a, b = cluster.nodes.values()
    upload = "srv/www/uploads/index.db"
    shutil.chown(a.write(upload, "upload"), WRITER)
    cluster.sync("a")
    b.is_up = False
    shutil.rmtree(a.root / "srv/www/uploads")
    a.write(PAGE, "new")
    cluster.sync("a")
    b.boot()
    cluster.catch_up("b")
    assert (b.tree()[upload], b.tree()[PAGE]) == ("upload", "new")
    assert upload in cluster.warnings[-1]
    assert cluster.site().nodes.ask("b", Examine(declared=cluster.declared)).state.pending == 2

    a.write(MAIN, "renewed")
    assert not cluster.sync("a", "/etc/site").failures
    assert (b.tree()[upload], b.tree()[MAIN]) == ("upload", "renewed")
    cluster.sync(winner, overwrites=winner == "b", has_consent=winner == "a")
    assert a.tree() == b.tree()
    assert (upload in a.tree()) == (winner == "b")


def test_active_node_catches_up_to_a_whole_release(cluster):
    a, b = cluster.nodes.values()
    b.is_up = False
    shutil.rmtree(a.root / "srv/www")
    for path in ("srv/www/other", MAIN):
        a.write(path, "new")
    cluster.sync("a")
    b.boot()
    cluster.catch_up("b")
    assert b.tree() == a.tree()


def test_restore_needs_the_same_consent(cluster):
    cluster.nodes["a"].write(DATA, "new")
    cluster.sync("a")
    request = Restore(number=1, activation=ACTIVATION, is_active=True)
    with (
        (cluster.nodes["b"].root / DATA).open("r+"),
        pytest.raises(InvalidRequestError, match="could harm the running service"),
    ):
        cluster.site().nodes.ask("b", request)


@pytest.mark.parametrize("writing", ["a", "ab"])
def test_growing_log_is_skipped_and_named_and_arrives_later(cluster, writing):
    cluster.nodes["a"].write(PAGE, "new")
    keep_writing(cluster, writing, LOG)
    assert not cluster.sync("a").failures
    assert texts(cluster, PAGE) == ["new", "new"]
    assert f"skip     /{LOG}" in cluster.warnings[0]
    keep_writing(cluster, "", LOG)
    cluster.sync("a", overwrites="b" in writing)
    assert len({*texts(cluster, LOG)}) == 1


def test_file_that_changes_on_the_receiver_meanwhile_is_skipped(cluster):
    a, b = cluster.nodes.values()
    for path in (PAGE, LOG):
        a.write(path, "new")
    cluster.before_call = lambda _, x: isinstance(x, Apply) and b.write(LOG, "own")
    assert not cluster.sync("a").failures
    assert (b.tree()[PAGE], b.tree()[LOG]) == ("new", "own")


CACHE_CHANGES = {
    "purge": shutil.rmtree,
    "chmod": lambda cache: (cache / "old").chmod(0o400),
    "create": lambda cache: (cache / "new").write_text("own"),
    "link": lambda cache: (cache / "new").symlink_to("old"),
}


@pytest.mark.parametrize("change", CACHE_CHANGES)
@pytest.mark.parametrize("node", "ab")
def test_cache_that_changes_meanwhile_stops_no_other_file(cluster, node, change):
    """The page has the same content as the files of the cache, and comes after them."""
    a, b = cluster.nodes.values()
    a.write("srv/www/cache/old", "old")
    cluster.sync("a")
    for path in ("srv/www/cache/old", "srv/www/cache/new", PAGE):
        a.write(path, "new")
    site, prepared = cluster.site(), cluster.prepare("a")
    if (node, change) == ("a", "link"):
        (a.root / "srv/www/cache/new").unlink()
    CACHE_CHANGES[change](cluster.nodes[node].root / "srv/www/cache")
    assert not carry_out(site, prepared)
    assert b.tree()[PAGE] == "new"


def test_configuration_is_not_skipped_with_a_folder_that_changes_meanwhile(cluster):
    a, b = cluster.nodes.values()
    for path in (MAIN, "srv/www/conf/included"):
        a.write(path, "new")
    site = replace(cluster.site(), usage=Usage(configuration=("/srv/www/conf/included",)))
    prepared = prepare(site, "a", Choice(), is_dry_run=False, is_forced=False)
    b.write("srv/www/conf/own", "own")
    before = b.tree()
    assert "changed during the sync" in carry_out(site, prepared)["b"].message
    assert b.tree() == before


def test_open_database_of_the_source_is_not_copied_in_part(cluster):
    a, b = cluster.nodes.values()
    b.write(DATA, "own")
    before = b.tree()
    for path in (PAGE, DATA, f"{DATA}-journal"):
        a.write(path, "new")
    with (a.root / DATA).open("r+"):
        cluster.sync("a", overwrites=True)
    assert b.tree() == before | {PAGE: "new"}


def test_changing_configuration_stops_everything(cluster):
    cluster.nodes["a"].write(PAGE, "new")
    before = cluster.nodes["b"].tree()
    keep_writing(cluster, "a", MAIN)
    with pytest.raises(InvalidRequestError, match=f"{MAIN} has changed again"):
        cluster.sync("a")
    assert cluster.nodes["b"].tree() == before


def test_program_that_fails_once_the_cache_of_php_has_expired_is_taken_back(cluster, monkeypatch):
    a, b = cluster.nodes.values()
    b.write(PROGRAM, "old")
    cluster.sync("b")
    b.write(PROGRAM, "FATAL")
    waits = []
    monkeypatch.setattr("paceline.adapters.service_files.trial.time.sleep", waits.append)
    a.inspect = lambda x: FolderNode.inspect(a, x) if sum(waits) > 2 else HostInspected()
    with pytest.raises(InvalidRequestError, match=r"on a, the check of .* HTTP status 500"):
        cluster.sync("b")
    assert a.tree()[PROGRAM] == "old"


def test_standby_that_stays_broken_is_reported(cluster):
    a, b = cluster.nodes.values()
    a.write("srv/app/code", "FATAL")
    b.write(PAGE, "new")
    cluster.sync("b")
    assert "the site is broken on a" in cluster.warnings[0]


@pytest.mark.parametrize("path", [PAGE, PROGRAM])
def test_program_that_a_cold_standby_cannot_test_is_reported(cluster, path):
    cluster.nodes["b"].write(path, "new")
    site = replace(cluster.site(), online={"a": Activation(), "b": ACTIVATION})
    carry_out(site, cluster.prepare("b"))
    assert ("no running server to test" in "".join(cluster.warnings)) == (path == PROGRAM)


def reinstall(node):
    shutil.rmtree(node.state)
    for path in (MAIN, PAGE, DATA, LOG):
        (node.root / path).unlink()


def test_new_node_gets_all_configuration_and_the_unchanged_content(cluster):
    a, b = cluster.nodes.values()
    synced = a.tree()
    reinstall(a)
    for path in (MAIN, LOG):
        b.write(path, "later")
    cluster.catch_up("a")
    assert a.tree() == {path: text for path, text in synced.items() if path != LOG}
    assert not cluster.sync("b", "/etc/site").failures
    b.is_up = False
    cluster.sync("a")
    b.boot()
    cluster.catch_up("b")
    assert texts(cluster, LOG) == [None, "later"]
    cluster.sync("b")
    assert a.tree() == b.tree()


def test_nothing_is_skipped_because_its_source_is_lost(cluster):
    a, b = cluster.nodes.values()
    a.is_up = False
    b.write(PAGE, "new")
    cluster.sync("b")
    a.boot()

    def lose(_node, request):
        b.is_up = not (isinstance(request, Read) and request.shelf is Shelf.CONTENT)

    cluster.before_call = lose
    with pytest.raises(InvalidRequestError, match="no node that answers has the synced"):
        cluster.catch_up("a")


def test_large_backup_outlasts_later_syncs_and_displaces_no_other(cluster, monkeypatch):
    monkeypatch.setattr("paceline.adapters.service_files.store.BACKUP_BYTES_MAX", 100)
    for text in ("x" * 500, "2", "y" * 400, "4"):
        cluster.nodes["a"].write(PAGE, text)
        cluster.sync("a")
    store = Store(cluster.nodes["b"].state, "web")
    assert store.backup_numbers() == [4, 3, 2, 1]
    os.unlink(cluster.nodes["a"].root / PAGE)
    cluster.sync("a")
    assert store.backup_numbers() == [5, 4, 3, 1]


@pytest.mark.parametrize(("own", "synced"), [(f"{DATA}-wal", DATA), (DATA, f"{DATA}-journal")])
@pytest.mark.parametrize("was_away", [False, True])
def test_standby_never_pairs_a_database_with_anothers_journal(cluster, own, synced, was_away):
    a, b = cluster.nodes.values()
    a.write(own, "from before the failover")
    b.write(synced, "from after it")
    before, a.is_up = (a.tree(), b.tree()), not was_away
    cluster.sync("b")
    a.boot()
    cluster.catch_up("a")
    for source in "ab":
        plans = cluster.sync(source).plans.values()
        assert (a.tree(), b.tree()) == before
        assert any(f"/{DATA}" in each.planned.conflicts.first for each in plans)
    cluster.sync("b", f"/{DATA}", overwrites=True)
    assert a.tree() == b.tree() == before[1]


def test_configuration_that_an_older_release_has_synced_is_kept_from_the_next_sync(cluster):
    a, b = cluster.nodes.values()
    store = Store(b.state, "web")
    store.save("state", structs.replace(store.state(), configuration={}))
    store.prune(())
    b.write(PAGE, "new")
    cluster.sync("b")
    reinstall(a)
    b.write(MAIN, "later")
    cluster.catch_up("a")
    assert a.tree()[MAIN] == f"old {MAIN}"


def test_closed_database_of_the_application_gets_no_journal_unasked(cluster):
    (cluster.nodes["a"].root / DATA).chmod(0o666)
    cluster.sync("a")
    cluster.nodes["a"].write(f"{DATA}-wal", "new")
    assert harm(cluster) == {Harm.WRITTEN: 1}


def test_database_is_skipped_with_a_journal_that_changes_in_the_transfer(cluster):
    cluster.nodes["a"].write(DATA, "new")
    before = cluster.nodes["b"].tree()
    keep_writing(cluster, "a", f"{DATA}-wal")
    assert not cluster.sync("a").failures
    assert cluster.nodes["b"].tree() == before


def test_active_node_does_not_catch_up_to_half_of_a_configuration(cluster):
    a, b = cluster.nodes.values()
    b.is_up, before = False, b.tree()
    for path in (MAIN, "etc/site/other"):
        a.write(path, "new")
    cluster.sync("a")
    b.boot()
    with (b.root / MAIN).open("r+"):
        cluster.catch_up("b")
    assert b.tree() == before
