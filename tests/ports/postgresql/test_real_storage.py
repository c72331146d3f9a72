"""The real `Copier` and `Archive`, after interruptions and with files in their way."""

import re
import shutil

import pytest
from tests.ports.postgresql.nodes import WAIT_S, diverge, start_streaming
from tests.ports.postgresql.real_nodes import SEGMENT_BYTES, RealNode

from paceline.adapters.postgresql.archive import SKIPPED_HISTORY, LocalArchive
from paceline.adapters.postgresql.instance import LocalInstance
from paceline.model.postgresql.wal import describe_surplus
from paceline.ports.postgresql.settings import AgentError
from paceline.ports.postgresql.storage import Wiring

pytestmark = [pytest.mark.lab, pytest.mark.large]


def test_base_backup_finishes_an_interrupted_discard(one: RealNode, two: RealNode) -> None:
    one.start_primary()
    (primary,), _ = two.queries.ask(["one"])
    shutil.chown(two.path / "base", "root")
    with pytest.raises(PermissionError):
        two.copier.discard()
    assert two.copier.is_unfinished()
    assert not two.files.has("global/pg_control")
    shutil.chown(two.path / "base", "postgres")
    said: list[str] = []
    assert two.copier.clone(primary, "", said.append) == ""
    assert re.fullmatch(r"100% of \d+ MB", said[-1])
    assert [each.name for each in two.path.parent.glob("data*")] == ["data"]


def test_occupied_tablespace_is_refused_before_a_discard(one: RealNode, two: RealNode) -> None:
    one.start_primary()
    folder = one.path.with_name("space")
    one.instance.run("/bin/mkdir", folder)
    one.sql(f"create tablespace space location '{folder}'")
    (primary,), _ = two.queries.ask(["one"])
    with pytest.raises(AgentError, match="space to be empty"):
        two.copier.check_room(primary, is_discarding=True)


@pytest.mark.parametrize("can_restore", [False, True])
def test_placeholder_fills_a_gap_and_leaves_a_real_history_alone(
    one: RealNode, *, can_restore: bool
) -> None:
    folder, archive = one.path.with_name("archive"), LocalArchive(LocalInstance(one.settings))
    one.instance.run("/bin/mkdir", folder)
    guard = "" if can_restore else f"test ! -e {folder}/%f && "
    one.add_settings(f"archive_mode = on\narchive_command = '{guard}cp %p {folder}/%f'")
    if can_restore:
        one.add_settings(f"restore_command = 'cp {folder}/%f %p'")
    one.start_standby()
    one.files.skip_timelines([2, 3])
    assert not archive.has_work()
    one.files.write(folder / "00000003.history", "# real")
    assert one.promote().position.timeline == 4
    one.wait_until(archive.has_work, "the history of timeline 4 in the archive")
    archive.push()
    assert (folder / "00000002.history").read_text() == SKIPPED_HISTORY
    assert (folder / "00000003.history").read_text() == "# real"
    assert not archive.has_work()


def test_directory_that_was_deleted_during_a_check_counts_as_empty(one: RealNode) -> None:
    assert not one.files.is_empty()
    shutil.rmtree(one.path)
    one.files.configure(Wiring(standby_names=""))
    assert one.files.is_empty()
    one.files.write("notes.txt", "")
    assert not one.files.is_empty()


@pytest.mark.parametrize("free_percent", [100, 10])
def test_kept_copy_has_the_lost_wal_after_a_rewind(
    one: RealNode, two: RealNode, monkeypatch: pytest.MonkeyPatch, free_percent: int
) -> None:
    disk = shutil.disk_usage(one.path)
    disk = disk._replace(free=disk.total * free_percent // 100)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: disk)
    diverge(one, two)
    two.queries.checkpoint(WAIT_S)
    one.start_standby()
    one.instance.shut_down(WAIT_S)
    surplus = describe_surplus(one.wal.find_state().position, two.state())
    kept = one.copier.keep_copy()
    one.copier.record_loss(kept, surplus)
    one.copier.rewind(two.state(), print)
    assert ("diverged-wal" in kept) == (free_percent < 50)
    assert one.copier.read_losses() == {kept: surplus}
    start, end = re.findall(r"\w+/\w+", surplus)
    records = one.instance.run("pg_waldump", "-p", kept, "-s", start, "-e", end, "-rTransaction")
    assert records.count("COMMIT") == 2


def test_standby_follows_another_primary_after_its_own_promotion_was_cut_short(
    one: RealNode, two: RealNode, three: RealNode
) -> None:
    start_streaming(one, two, three)
    one.commit()
    one.instance.shut_down(WAIT_S)
    end = two.vote_by_sql().lsn
    two.instance.kill()
    # A promotion flushes these two files before it writes the new timeline's first record.
    wal, segment = two.path / "pg_wal", f"{end // SEGMENT_BYTES:016X}"
    two.instance.run("/bin/cp", wal / f"00000001{segment}", wal / f"00000002{segment}")
    two.files.write("pg_wal/00000002.history", f"1\t0/{end:X}\tno recovery target specified\n")
    three.files.skip_timelines([2])
    three.promote()
    for _ in range(2):
        two.start_standby(three)
        two.wait_for_commit(three.commit())
        assert two.vote_by_files().timeline == 3
        two.instance.kill()
