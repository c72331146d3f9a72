"""What a sync does to real files: conflicts, attributes, links, and nodes that were away."""

import dataclasses
import hashlib
import os
import pwd
import shutil
import struct
from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.commands.service.synced_nodes import ACTIVATION, FolderCluster

from paceline.adapters.service_files import attributes
from paceline.adapters.service_files.store import Store
from paceline.commands.service.sync.syncing import carry_out
from paceline.model.errors import InvalidRequestError
from paceline.model.service.file_paths import why_forbidden
from paceline.ports.file_calls import (
    BATCH_BYTES_MAX,
    Apply,
    Declared,
    Examine,
    ListBackups,
    Restore,
    Write,
)
from paceline.ports.host_calls import HostInspected, InspectHost

MAIN, PAGE = "etc/site/main", "srv/www/index"
as_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file away")


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FolderCluster:
    made = FolderCluster(tmp_path, monkeypatch)
    for path in (MAIN, PAGE):
        made.nodes["a"].write(path, "1")
    made.sync("a")
    made.log.clear()
    return made


def texts(cluster: FolderCluster, path: str) -> list[str | None]:
    return [each.tree().get(path) for each in cluster.nodes.values()]


def test_standbys_test_and_reload_before_the_active_node(cluster: FolderCluster) -> None:
    cluster.nodes["c"].write(MAIN, "2")
    cluster.sync("c")
    assert texts(cluster, MAIN) == ["2", "2", "2"]
    assert cluster.log == ["c test", *(f"{x} {y}" for x in "abc" for y in ("test", "reload"))]


def test_site_that_is_slow_after_its_reload_keeps_the_new_files(cluster: FolderCluster) -> None:
    def inspect(request: InspectHost) -> HostInspected:
        is_late = "c reload" in cluster.log and not request.waits_long
        return HostInspected(sites=("no answer within 2 s" * is_late,))

    cluster.nodes["c"].inspect = inspect
    cluster.nodes["c"].write(MAIN, "2")
    cluster.sync("c")
    assert texts(cluster, MAIN) == ["2", "2", "2"]


def test_content_needs_no_reload(cluster: FolderCluster) -> None:
    cluster.nodes["a"].write(PAGE, "2")
    cluster.sync("a")
    assert texts(cluster, PAGE) == ["2", "2", "2"]
    assert cluster.log == ["a test"]


def test_failed_test_on_the_last_node_takes_all_back(cluster: FolderCluster) -> None:
    cluster.nodes["a"].write(MAIN, "NOT c")
    with pytest.raises(InvalidRequestError, match="on c, 'test' failed\n  syntax error"):
        cluster.sync("a")
    assert texts(cluster, MAIN) == ["NOT c", "1", "1"]
    assert cluster.current.number == 1
    assert cluster.log[-1] == "b reload"


def test_standby_that_is_broken_already_does_not_hold_back_the_others(
    cluster: FolderCluster,
) -> None:
    cluster.nodes["a"].write("etc/site/own", "BAD")
    cluster.nodes["c"].write(MAIN, "renewed")
    assert "also with its old files, 'test' failed" in cluster.sync("c").failures["a"].message
    assert texts(cluster, MAIN) == ["1", "renewed", "renewed"]
    assert cluster.log[-1] == "c reload"


def test_failed_check_takes_the_content_back(cluster: FolderCluster) -> None:
    cluster.nodes["c"].write(PAGE, "FATAL")
    with pytest.raises(
        InvalidRequestError, match=r"on a, the check of http://site/ failed: .* 500"
    ):
        cluster.sync("c")
    assert texts(cluster, PAGE) == ["1", "1", "FATAL"]


def test_conflict_is_settled_by_the_user_and_can_be_restored(cluster: FolderCluster) -> None:
    for name in "ab":
        cluster.nodes[name].write(PAGE, name)
    assert cluster.sync("a").plans["b"].planned.conflicts.first == (f"/{PAGE}",)
    assert texts(cluster, PAGE) == ["a", "b", "1"]
    cluster.nodes["a"].write(MAIN, "2")
    cluster.sync("a", "/etc/site")
    assert texts(cluster, MAIN) == ["2", "2", "2"]
    cluster.sync("a", overwrites=True)
    assert texts(cluster, PAGE) == ["a", "a", "a"]
    nodes = cluster.site().nodes
    newest = nodes.ask("b", ListBackups()).backups[0]
    nodes.ask("b", Restore(number=newest.number, activation=ACTIVATION, is_active=False))
    cluster.sync("b")
    assert texts(cluster, PAGE) == ["b", "b", "b"]


def test_first_sync_replaces_only_older_files(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = FolderCluster(tmp_path, monkeypatch)
    for name, time_s in (("a", 200), ("b", 100), ("c", 300)):
        os.utime(cluster.nodes[name].write(PAGE, name), (time_s, time_s))
    plans = cluster.prepare("a").plans
    assert plans["b"].planned.unproven.first == plans["c"].planned.conflicts.first == (f"/{PAGE}",)


def test_returning_node_gets_what_was_synced_and_no_later_edit(cluster: FolderCluster) -> None:
    cluster.nodes["c"].is_up = False
    cluster.nodes["a"].write(PAGE, "synced")
    cluster.sync("a")
    for name in "ab":
        cluster.nodes[name].write(PAGE, "later")
    cluster.nodes["a"].is_up = False
    cluster.nodes["c"].boot()
    cluster.catch_up("c")
    assert texts(cluster, PAGE)[2] == "synced"


def test_stale_source_overwrites_nothing_even_if_forced(cluster: FolderCluster) -> None:
    a, b, c = cluster.nodes.values()
    c.is_up = False
    a.write(PAGE, "newer")
    cluster.sync("a")
    a.is_up, b.is_up, c.is_up = False, False, True
    c.write(MAIN, "2")
    with pytest.raises(InvalidRequestError, match="no node that answers has generation 2"):
        cluster.sync("c")
    cluster.sync("c", is_forced=True)
    a.boot()
    cluster.catch_up("a")
    assert a.tree()[PAGE] == "newer"


def test_one_path_overwrites_the_file_that_its_folder_has_replaced(cluster: FolderCluster) -> None:
    source = cluster.nodes["a"]
    (source.root / PAGE).unlink()
    source.write(f"{PAGE}/inner", "2")
    cluster.sync("a", f"/{PAGE}/inner", overwrites=True)
    assert texts(cluster, f"{PAGE}/inner") == ["2", "2", "2"]


def test_only_one_of_two_syncs_at_once_wins(cluster: FolderCluster) -> None:
    cluster.nodes["a"].write(MAIN, "2")
    site, prepared = cluster.site(), cluster.prepare("a")
    cluster.nodes["b"].write(PAGE, "2")
    cluster.sync("b")
    with pytest.raises(InvalidRequestError, match="another sync"):
        carry_out(site, prepared)
    assert (texts(cluster, MAIN), texts(cluster, PAGE)) == (["2", "1", "1"], ["2", "2", "2"])


def test_dry_run_does_not_disturb_a_sync(cluster: FolderCluster) -> None:
    cluster.nodes["a"].write(MAIN, "2")
    site, prepared = cluster.site(), cluster.prepare("a")
    cluster.prepare("b")
    assert not carry_out(site, prepared)
    assert texts(cluster, MAIN) == ["2", "2", "2"]


def test_emptied_source_is_noticed_and_excluded_files_are_not_deleted(
    cluster: FolderCluster,
) -> None:
    (cluster.nodes["a"].root / PAGE).unlink()
    assert cluster.prepare("a").plans["b"].planned.emptied.first == ("/srv/www",)
    cluster.declared = Declared(paths=cluster.declared.paths, excludes=("ind*",))
    cluster.nodes["a"].write(MAIN, "2")
    cluster.sync("a")
    assert texts(cluster, PAGE) == [None, "1", "1"]


def test_large_file_and_odd_names_arrive(cluster: FolderCluster) -> None:
    files = {"srv/www/big": "0123456789" * (BATCH_BYTES_MAX // 9), "srv/www/-a b\n\udcff": ""}
    for path, text in files.items():
        cluster.nodes["a"].write(path, text)
    cluster.nodes["c"].is_up = False
    assert "/srv/www/-a b\\x0a\\xff" in cluster.sync("a").plans["b"].planned.added.first
    assert files.items() <= cluster.nodes["b"].tree().items()


@as_root
def test_owner_mode_time_acl_and_label_are_kept(cluster: FolderCluster) -> None:
    nobody, (source, target, _) = pwd.getpwnam("nobody"), cluster.nodes.values()
    file = source.write("srv/www/new/file", "x")
    rows = ((1, 7, -1), (2, 4, nobody.pw_uid), (4, 4, -1), (16, 4, -1), (32, 0, -1))
    acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *each) for each in rows)
    (link := file.with_name("link")).symlink_to("/etc/shadow")
    for each in (file, link, file.parent):
        os.lchown(each, nobody.pw_uid, nobody.pw_gid)
    os.setxattr(file, "system.posix_acl_access", acl)
    os.setxattr(file, "security.selinux", b"system_u:object_r:httpd_sys_content_t:s0\0")
    os.setxattr(file.parent, "system.posix_acl_default", acl)
    file.chmod(0o4740)
    cluster.sync("a")

    def facts(path: Path) -> object:
        status = path.lstat()
        names = os.listxattr(path, follow_symlinks=False)
        values = {x: os.getxattr(path, x, follow_symlinks=False) for x in names}
        return (
            status.st_mode,
            status.st_uid,
            status.st_gid,
            values,
            path.is_dir() or status.st_mtime_ns,
        )

    for each in (file, link, file.parent):
        assert facts(target.root / each.relative_to(source.root)) == facts(each)


@as_root
def test_owner_goes_by_name(cluster: FolderCluster, monkeypatch: pytest.MonkeyPatch) -> None:
    users, here, real = {"a": 7001, "b": 7002}, [""], pwd.getpwuid
    cluster.before_call = lambda node, _request: here.append(node)
    monkeypatch.setattr(
        attributes.pwd, "getpwuid", lambda x: ("app",) if x == users.get(here[-1]) else real(x)
    )
    monkeypatch.setattr(
        attributes.pwd, "getpwnam", lambda x: (x, "", users[here[-1]] if x == "app" else 0, 0)
    )
    os.chown(cluster.nodes["a"].root / PAGE, 7001, -1)
    with pytest.raises(InvalidRequestError, match="c: the user 'app', which the files need"):
        cluster.sync("a")
    users["c"] = 7003
    cluster.sync("a")
    assert [(x.root / PAGE).stat().st_uid for x in cluster.nodes.values()] == [7001, 7002, 7003]


def test_links_and_special_files_lead_nowhere_else(cluster: FolderCluster) -> None:
    source = cluster.nodes["a"]
    secret, up = source.write("private/key", "SECRET"), source.root / "srv/www/up"
    up.mkdir()
    up.chmod(0o777)
    (up / "link").symlink_to("../../../private")
    os.mkfifo(up / "fifo")
    if os.geteuid() == 0:
        (up / "hard").hardlink_to(secret)
    cluster.declared = Declared(paths=(*cluster.declared.paths, "/srv/www/up/link/key"))
    notes = "\n".join(cluster.sync("a").notes)
    assert "the link /srv/www/up/link, which others than root can change" in notes
    assert "/srv/www/up/fifo is left out" in notes
    assert cluster.nodes["b"].tree()["srv/www/up/link"] == "../../../private"
    assert "SECRET" not in cluster.nodes["b"].tree().values()


def test_folder_swapped_for_a_link_during_a_sync_is_not_written_through(
    cluster: FolderCluster,
) -> None:
    source, target, _ = cluster.nodes.values()
    source.write("srv/www/up/old", "1")
    cluster.sync("a")
    source.write("srv/www/up/new", "2")
    outside = target.write("private/old", "1").parent

    def swap(node: str, request: object) -> None:
        if node == "b" and isinstance(request, Apply):
            shutil.rmtree(target.root / "srv/www/up")
            (target.root / "srv/www/up").symlink_to(outside)

    cluster.before_call = swap
    assert not cluster.sync("a").failures
    assert "skip     /srv/www/up/new" in cluster.warnings[-1]
    assert os.listdir(outside) == ["old"]


def test_link_of_root_is_followed_and_missing_parents_are_made(cluster: FolderCluster) -> None:
    source = cluster.nodes["a"]
    source.write("opt/releases/2/page", "2").parent.parent.chmod(0o700)
    (source.root / "srv/current").symlink_to("../opt/releases/2")
    cluster.declared = Declared(paths=("/srv/current",))
    cluster.sync("a")
    assert (cluster.nodes["b"].root / "srv/current/page").read_text() == "2"
    assert (cluster.nodes["b"].root / "opt/releases").stat().st_mode & 0o777 == 0o700


def test_periodic_examination_rests_after_a_scan(
    cluster: FolderCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paceline.adapters.service_files.summary.REST_FACTOR", 10**9)
    nodes, periodic = cluster.site().nodes, Examine(declared=cluster.declared, is_periodic=True)
    before = nodes.ask("a", periodic).state
    assert before.digest == nodes.ask("b", periodic).state.digest
    cluster.nodes["a"].write(PAGE, "2")
    assert nodes.ask("a", periodic).state == before
    after = nodes.ask("a", Examine(declared=cluster.declared)).state
    assert (after.digest != before.digest, after.unsynced) == (True, 1)


def test_file_that_keeps_changing_gives_no_new_result_at_once(
    cluster: FolderCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("paceline.adapters.service_files.summary.REST_FACTOR", 0)
    nodes, periodic = cluster.site().nodes, Examine(declared=cluster.declared, is_periodic=True)
    before = nodes.ask("a", periodic).state
    cluster.nodes["a"].write(PAGE, "2")
    assert nodes.ask("a", periodic).state == before


def test_long_names_do_not_inflate_the_result(cluster: FolderCluster) -> None:
    os.mkfifo(
        cluster.nodes["a"].write("srv/www/" + ("x" * 250 + "/") * 10 + "a", "").with_name("b")
    )
    (note,) = cluster.site().nodes.ask("a", Examine(declared=cluster.declared)).state.notes
    assert len(note) < 500


@pytest.mark.parametrize(("is_up", "kept"), [(True, 1), (False, 3)])
def test_many_copies_are_kept_only_for_a_node_that_is_away(
    cluster: FolderCluster, monkeypatch: pytest.MonkeyPatch, is_up: bool, kept: int
) -> None:
    monkeypatch.setattr("paceline.adapters.service_files.requests.KEPT_FILES_FEW", 1)
    source, counts = cluster.nodes["a"], []
    cluster.nodes["c"].is_up = is_up
    for name in "xyz":
        source.write(f"srv/www/{name}", name)
    cluster.before_call = lambda *_: counts.append(
        len(os.listdir(source.state / "files/web/content"))
    )
    cluster.sync("a")
    assert max(counts) == kept + 1  # The configuration is always kept.


def test_backups_are_bounded(cluster: FolderCluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("paceline.adapters.service_files.store.BACKUPS_MAX", 2)
    for text in "2345":
        cluster.nodes["a"].write(PAGE, text)
        cluster.sync("a")
    kept = cluster.nodes["b"].state.glob("files/web/content/*")
    assert sorted(each.read_text() for each in kept) == ["1", "3", "4"]  # "1" is the configuration.


@pytest.mark.parametrize("remains", [b"", b"\0"], ids=["emptied", "zeroed"])
def test_received_contents_that_a_power_cut_has_damaged_are_sent_again(
    cluster: FolderCluster, remains: bytes
) -> None:
    kept = cluster.nodes["b"].state / "files/web/content"
    for name in "xyz":
        cluster.nodes["a"].write(f"srv/www/{name}", name)
        (kept / hashlib.sha256(name.encode()).hexdigest()).write_bytes(remains)
    assert not cluster.sync("a").failures
    assert cluster.nodes["b"].tree() == cluster.nodes["a"].tree()


def test_contents_are_in_no_repr(cluster: FolderCluster) -> None:
    seen: list[object] = []
    cluster.before_call = lambda _node, request: seen.append(request)
    cluster.nodes["a"].write(MAIN, "SECRET")
    prepared = cluster.sync("a")
    assert any(isinstance(each, Write) for each in seen)
    assert "SECRET" not in repr((seen, prepared))


@pytest.mark.parametrize(
    "path", ["/", "/etc", "/var/lib", "/proc/1", "/etc/corosync/authkey", "/a/../b"]
)
def test_paths_of_the_node_itself_are_forbidden(path: str) -> None:
    assert why_forbidden(path.encode())
    assert not why_forbidden(b"/etc/php")


def test_own_change_of_a_target_stays(cluster: FolderCluster) -> None:
    cluster.nodes["b"].write(PAGE, "own")
    cluster.nodes["a"].write(MAIN, "2")
    cluster.sync("a")
    assert texts(cluster, PAGE) == ["1", "own", "1"]


def test_file_that_appears_after_the_plan_stays(cluster: FolderCluster) -> None:
    cluster.nodes["a"].write("srv/www/new", "a")
    site, prepared = cluster.site(), cluster.prepare("a")
    cluster.nodes["b"].write("srv/www/new", "b")
    assert not carry_out(site, prepared)
    assert "skip     /srv/www/new" in cluster.warnings[-1]
    assert texts(cluster, "srv/www/new") == ["a", "b", "a"]


def test_sync_that_loses_the_record_goes_back_except_for_later_edits(
    cluster: FolderCluster,
) -> None:
    def lose(_generation: object) -> bool:
        cluster.nodes["b"].write(PAGE, "later")
        return False

    cluster.nodes["a"].write(PAGE, "2")
    with pytest.raises(InvalidRequestError, match="another sync has finished first"):
        carry_out(dataclasses.replace(cluster.site(), record=lose), cluster.prepare("a"))
    assert texts(cluster, PAGE) == ["2", "later", "1"]


def test_node_does_not_follow_a_record_that_has_gone_back(cluster: FolderCluster) -> None:
    first = cluster.current
    cluster.nodes["a"].write(PAGE, "2")
    cluster.sync("a")
    cluster.current = first
    cluster.catch_up("b")
    assert texts(cluster, PAGE) == ["2", "2", "2"]


def test_returning_node_needs_its_disk_and_remembers_its_conflict(cluster: FolderCluster) -> None:
    a, _, c = cluster.nodes.values()
    c.is_up = False
    a.write(PAGE, "synced")
    a.write(MAIN, "2")
    cluster.sync("a")
    c.write(PAGE, "own")
    c.boot()
    store = Store(c.state, "web")
    state = store.state()
    store.save("state", replace(state, mounts=(b"/etc/site",)))
    with pytest.raises(InvalidRequestError, match="/etc/site is no longer mounted"):
        cluster.catch_up("c")
    store.save("state", state)
    cluster.catch_up("c")
    assert cluster.sync("c").plans["c"].planned.conflicts.first == (f"/{PAGE}",)
    assert texts(cluster, PAGE) == ["synced", "synced", "own"]


def test_older_edit_of_a_synced_file_is_a_conflict(cluster: FolderCluster) -> None:
    os.utime(cluster.nodes["b"].write(PAGE, "b"), (0, 0))
    cluster.nodes["a"].write(PAGE, "a")
    assert cluster.sync("a").plans["b"].planned.conflicts.count == 1
