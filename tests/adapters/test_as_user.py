"""A user's files are touched with his rights, and ours come back afterwards."""

import os
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from paceline.adapters.host.report_files import LocalReportFiles
from paceline.adapters.process.as_user import SETPRIV, UserFiles, UserReportFiles, words_as_user
from paceline.adapters.process.user_ids import UserIds
from paceline.adapters.storage.local_files import LocalFiles

ANN = UserIds(uid=64_998, gid=64_997, groups=(64_996,))

root_only = pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")


@pytest.fixture
def tmp_path() -> Iterator[Path]:
    """A folder that other users reach, as they do not pytest's."""
    with TemporaryDirectory() as name:
        Path(name).chmod(0o755)
        yield Path(name)


@root_only
def test_files_are_read_and_written_with_the_users_rights(tmp_path: Path) -> None:
    own = tmp_path / "home"
    own.mkdir()
    os.chown(own, ANN.uid, ANN.gid)
    (tmp_path / "keys").write_text("secret")
    (tmp_path / "keys").chmod(0o600)
    (tmp_path / "shared").write_text("for the group")
    (tmp_path / "shared").chmod(0o640)
    os.chown(tmp_path / "shared", 0, 64_996)
    before = (os.getgroups(), os.getegid(), os.geteuid())
    files = UserFiles(LocalFiles(str(tmp_path)), ANN)
    with pytest.raises(PermissionError):
        files.read("keys")
    with pytest.raises(PermissionError):
        files.write("new", "text")
    assert files.read("shared") == "for the group"
    files.write("home/new", "text")
    found = (own / "new").stat()
    assert (found.st_uid, found.st_gid) == (ANN.uid, ANN.gid)
    assert files.names_in("home") == ("new",)
    assert files.exists("home/new")
    own.chmod(0o700)
    os.chown(own, 0, 0)
    assert files.names_in("home") is None
    assert not files.exists("home/new")
    assert (os.getgroups(), os.getegid(), os.geteuid()) == before


def test_program_is_run_with_his_groups_and_no_others() -> None:
    start = (SETPRIV, "--reuid=64998", "--regid=64997")
    assert words_as_user(("id", "-u"), ANN) == (*start, "--groups=64996", "--", "id", "-u")
    alone = UserIds(uid=64_998, gid=64_997, groups=())
    assert words_as_user(("id",), alone) == (*start, "--clear-groups", "--", "id")


@root_only
def test_reports_and_backups_reach_no_file_of_roots(tmp_path: Path) -> None:
    log = tmp_path / "paceline.log"
    log.write_text("for root")
    log.chmod(0o600)
    files = UserReportFiles(LocalReportFiles({"PACELINE_LOG_DIR": str(tmp_path)}), ANN)
    with pytest.raises(PermissionError):
        files.read(str(log), bytes_max=100)
    with pytest.raises(PermissionError):
        files.write(str(log), b"hers", replaces=True)
    assert f"{log}.unreadable"[1:] in dict(files.collect(0, 1))
