"""The fixed list of files: owner and mode, and what goes with a cluster."""

import os
from pathlib import Path

import pytest
from tests.forgetful_disk import ForgetfulDisk

from paceline.adapters.host.node_files import LocalNodeFiles
from paceline.adapters.node_paths import NodePaths, node_paths
from paceline.ports.node_calls import FileName

WITH_INSTANCES = (
    FileName.COROSYNC_UIDGID,
    FileName.BOOTH_CONFIG,
    FileName.BOOTH_KEY,
    FileName.RESOURCE_SECRET,
)


@pytest.fixture
def paths(tmp_path: Path) -> NodePaths:
    """Folders of a node; none of them is there yet."""
    return NodePaths(
        state=tmp_path / "state",
        runtime=tmp_path / "run",
        corosync=tmp_path / "etc" / "corosync",
        uidgid=tmp_path / "etc" / "corosync" / "uidgid.d",
        booth=tmp_path / "etc" / "booth",
        sbd_config=tmp_path / "etc" / "default" / "sbd",
    )


@pytest.mark.parametrize(
    ("name", "mode"),
    [
        (FileName.COROSYNC_CONF, 0o644),
        (FileName.COROSYNC_AUTHKEY, 0o400),
        (FileName.REMOTE_AUTHKEY, 0o400),
        (FileName.CLUSTER_CA_KEY, 0o600),
    ],
)
def test_a_file_is_written_with_its_mode_and_replaced(
    paths: NodePaths, name: FileName, mode: int
) -> None:
    files = LocalNodeFiles(paths)
    assert files.read(name) is None
    files.write(name, b"one")
    files.write(name, b"two")
    assert files.read(name) == b"two"
    (written,) = (p for p in paths.state.parent.rglob("*") if p.is_file())
    assert written.stat().st_mode & 0o777 == mode


def test_removing_a_cluster_keeps_what_is_the_nodes_own(paths: NodePaths) -> None:
    files = LocalNodeFiles(paths)
    assert not files.has_cluster_state()
    for name in set(FileName) - set(WITH_INSTANCES):
        files.write(name, b"x")
    files.write(FileName.RESOURCE_SECRET, b"x", "R:passwd")
    (secret,) = paths.secrets.iterdir()
    assert secret.stat().st_mode & 0o777 == 0o600
    (paths.state / "journal").mkdir()
    (paths.state / "journal" / "000").write_bytes(b"x")
    own = {"node.key", "node.crt", "tokens", "known-hosts", "web.pem"}
    for name in own:
        (paths.state / name).write_bytes(b"x")
    assert files.has_cluster_state()
    files.remove_cluster()
    assert not files.has_cluster_state()
    assert {path.name for path in paths.state.iterdir()} == own
    assert list(paths.corosync.iterdir()) == []


def test_what_was_removed_does_not_come_back_with_the_power(
    paths: NodePaths, disk: ForgetfulDisk, tmp_path: Path
) -> None:
    """A node with its old corosync.conf would start in the cluster that it has left."""
    files = LocalNodeFiles(paths)
    names = (FileName.COROSYNC_CONF, FileName.COROSYNC_AUTHKEY, FileName.CLUSTER_CA_KEY)
    for name in (*names, FileName.DR_CONFIG):
        files.write(name, b"old")
    files.remove(FileName.DR_CONFIG)
    disk.lose_power(tmp_path)
    assert files.read(FileName.DR_CONFIG) is None
    assert [files.read(name) for name in names] == [b"old"] * 3
    files.remove_cluster()
    disk.lose_power(tmp_path)
    assert [files.read(name) for name in names] == [None] * 3
    assert not files.has_cluster_state()


def test_public_folder_is_readable_by_all_under_a_strict_umask(paths: NodePaths) -> None:
    before = os.umask(0o077)
    try:
        LocalNodeFiles(paths).write(FileName.BOOTH_CONFIG, b"port = 1\n", "shop")
    finally:
        os.umask(before)
    assert paths.booth.stat().st_mode & 0o777 == 0o755


def test_files_of_a_kind_with_instances_are_written_listed_and_removed(paths: NodePaths) -> None:
    files = LocalNodeFiles(paths)
    assert files.instances(FileName.BOOTH_CONFIG) == ()
    files.write(FileName.BOOTH_CONFIG, b"port = 1\n", "shop")
    files.write(FileName.BOOTH_KEY, b"secret", "shop.key")
    assert files.instances(FileName.BOOTH_CONFIG) == ("shop",)
    assert files.read(FileName.BOOTH_CONFIG, "shop") == b"port = 1\n"
    assert (paths.booth / "shop.key").stat().st_mode & 0o777 == 0o600
    assert paths.booth.stat().st_mode & 0o777 == 0o755
    files.remove(FileName.BOOTH_CONFIG, "shop")
    files.remove(FileName.BOOTH_CONFIG, "shop")
    assert files.read(FileName.BOOTH_CONFIG, "shop") is None


@pytest.mark.parametrize("instance", ["", "../x", "a/b", ".hidden", "a\nb", "x" * 200])
def test_an_instance_is_a_name_and_no_path(paths: NodePaths, instance: str) -> None:
    with pytest.raises(ValueError, match="is not a valid name for a"):
        LocalNodeFiles(paths).write(FileName.COROSYNC_UIDGID, b"", instance)
    with pytest.raises(ValueError, match="there is only one"):
        LocalNodeFiles(paths).read(FileName.COROSYNC_CONF, "other")


def test_files_are_where_the_names_of_pcs_say() -> None:
    paths = node_paths({"PCS.SETTINGS.corosync_uidgid_dir": "/a", "PACELINE_BOOTH_DIR": "/b"})
    assert (paths.uidgid, paths.booth) == (Path("/a"), Path("/b"))
    assert node_paths({"PACELINE_COROSYNC_DIR": "/c"}).uidgid == Path("/c/uidgid.d")


def test_keys_that_others_could_read_are_closed_and_named(paths: NodePaths) -> None:
    files = LocalNodeFiles(paths)
    files.write(FileName.COROSYNC_CONF, b"totem {}")
    files.write(FileName.COROSYNC_AUTHKEY, b"key")
    paths.state.mkdir(mode=0o750, exist_ok=True)
    paths.known_hosts.write_text("{}")
    paths.known_hosts.chmod(0o666)
    assert files.close_secrets() == (paths.known_hosts,)
    assert paths.known_hosts.stat().st_mode & 0o777 == 0o600
    (paths.corosync / "authkey").chmod(0o444)
    assert files.close_secrets() == (paths.corosync / "authkey",)
    assert files.close_secrets() == ()


def test_the_remote_key_is_linked_for_bundles_while_there_is_a_cluster(paths: NodePaths) -> None:
    files = LocalNodeFiles(paths)
    files.write(FileName.REMOTE_AUTHKEY, b"ours")
    files.link_remote_key()
    files.link_remote_key()
    assert paths.pacemaker_authkey.read_bytes() == b"ours"
    files.remove_cluster()
    files.link_remote_key()
    assert not paths.pacemaker_authkey.is_symlink()


def test_another_key_in_the_links_place_is_named_and_kept(paths: NodePaths) -> None:
    files = LocalNodeFiles(paths)
    files.write(FileName.REMOTE_AUTHKEY, b"ours")
    files.write(FileName.PACEMAKER_AUTHKEY, b"theirs")
    with pytest.raises(ValueError, match="authkey is not the cluster's key:  ln -sf"):
        files.link_remote_key()
    files.remove_cluster()
    assert paths.pacemaker_authkey.read_bytes() == b"theirs"
