"""The WAL reader on awkward files. PostgreSQL's own replay says where they end."""

import os
import shutil
import signal
import socket
from pathlib import Path

import pytest
from tests.ports.postgresql.nodes import WAIT_S, diverge, start_streaming
from tests.ports.postgresql.real_nodes import PAGE_BYTES, PORT, SEGMENT_BYTES, VIRTUAL_IP, RealNode

from paceline.model.postgresql.wal import parse_lsn
from paceline.ports.postgresql.storage import BACKUP_LABEL, STANDBY_SIGNAL

pytestmark = [pytest.mark.lab, pytest.mark.large]


def write_record(node: RealNode, size: int) -> int:
    """Write a record and then a commit. Return the end of the record."""
    return parse_lsn(node.sql(f"select pg_logical_emit_message(true, '', repeat('x', {size}))"))


def fill(node: RealNode, unit: int, left: int, then: str) -> int:
    """End a record `left` bytes before the end of a page or a segment, and return that LSN."""
    found = node.sql(f"""
        do $$ declare room int; begin loop
          room = {unit} - (pg_current_wal_insert_lsn() - '0/0' + {left}) % {unit};
          -- A message of 256 bytes or more takes 54 more.
          exit when (pg_logical_emit_message(false, '',
            repeat('x', case when room between 400 and 4000 then room - 54 else 2000 end))
            - '0/0' + {left}) % {unit} = 0;
        end loop; end $$;
        select pg_current_wal_insert_lsn() as filled, {then} \\gset
        \\echo :filled""")
    return (parse_lsn(found) + left) // unit * unit - left


def segment(node: RealNode, lsn: int) -> Path:
    return node.path / f"pg_wal/00000001{lsn // SEGMENT_BYTES:016X}"


def overwrite(node: RealNode, lsn: int, content: bytes) -> None:
    with segment(node, lsn).open("r+b") as file:
        file.seek(lsn % SEGMENT_BYTES)
        file.write(content)


def crash_at(node: RealNode, lsn: int) -> None:
    """Kill the server, and erase its WAL from an LSN on."""
    node.instance.kill()
    overwrite(node, lsn, bytes(SEGMENT_BYTES - lsn % SEGMENT_BYTES))
    segment(node, lsn + SEGMENT_BYTES).unlink(missing_ok=True)


def check_against_replay(node: RealNode) -> int:
    """Read the files of the killed server, replay them, and return the end on which both agree."""
    node.instance.kill()
    read = node.wal.find_state()
    node.start_standby()
    assert read.position == node.vote_by_sql() == node.vote_by_files()
    return read.position.lsn


def restore_timeline_2(source: RealNode, target: RealNode) -> None:
    """Do what `restore_command` does."""
    for path in source.path.glob("pg_wal/00000002*"):
        shutil.chown(shutil.copy(path, target.path / "pg_wal"), "postgres")


@pytest.mark.parametrize("unit", [PAGE_BYTES, SEGMENT_BYTES])
@pytest.mark.parametrize("left", [0, 8, 16])
def test_record_that_ends_near_a_boundary_is_the_last(one: RealNode, unit: int, left: int) -> None:
    one.start_primary()
    end = fill(one, unit, left, then="pg_logical_emit_message(true, '', '')")
    crash_at(one, end + left)
    assert check_against_replay(one) == end


@pytest.mark.parametrize("unit", [PAGE_BYTES, SEGMENT_BYTES])
@pytest.mark.parametrize("left", [8, 16, 24, 800])
def test_switch_ends_with_the_segment_of_its_last_byte(one: RealNode, unit: int, left: int) -> None:
    one.start_primary()
    last_byte = fill(one, unit, left, then="pg_switch_wal()") + 23
    end = (last_byte // SEGMENT_BYTES + 1) * SEGMENT_BYTES
    one.instance.kill()
    segment(one, end).unlink(missing_ok=True)
    assert check_against_replay(one) == end


@pytest.mark.parametrize("size", [101, 3 * PAGE_BYTES, 3 * SEGMENT_BYTES])
def test_whole_record_counts(one: RealNode, size: int) -> None:
    one.start_primary()
    end = write_record(one, size)
    crash_at(one, end)
    assert check_against_replay(one) == end


@pytest.mark.parametrize(
    "size", [101, 3 * PAGE_BYTES, pytest.param(3 * SEGMENT_BYTES, marks=pytest.mark.smoke)]
)
def test_half_a_record_does_not_count(one: RealNode, size: int) -> None:
    one.start_primary()
    end = write_record(one, size)
    crash_at(one, end - 64)
    assert check_against_replay(one) < end - size


def test_half_a_record_after_a_switch_does_not_count(one: RealNode) -> None:
    one.start_primary()
    one.queries.switch_wal()
    end = write_record(one, 1000)
    crash_at(one, end - 64)
    assert check_against_replay(one) < end - 1000


@pytest.mark.parametrize("size", [3 * PAGE_BYTES, 2 * SEGMENT_BYTES])
@pytest.mark.parametrize("begins_segment", [False, True])
def test_wal_goes_on_after_an_abandoned_record(
    one: RealNode, size: int, *, begins_segment: bool
) -> None:
    one.start_primary()
    if begins_segment:
        one.queries.switch_wal()
    crash_at(one, (write_record(one, size) - 1) // PAGE_BYTES * PAGE_BYTES)
    one.start_primary()
    end = write_record(one, 100)
    assert check_against_replay(one) > end


def test_wal_ends_before_a_torn_record(one: RealNode) -> None:
    one.start_primary()
    whole, torn, *_ = [write_record(one, 1000) for _ in range(4)]
    one.instance.kill()
    overwrite(one, torn - 600, bytes(512))
    assert whole < check_against_replay(one) < torn


def test_recycled_and_empty_segments_do_not_count(one: RealNode) -> None:
    one.add_settings("wal_keep_size = 0")
    one.start_primary()
    write_record(one, 4 * SEGMENT_BYTES)
    one.queries.checkpoint(WAIT_S)
    end = write_record(one, SEGMENT_BYTES)
    assert any(segment(one, end + SEGMENT_BYTES).read_bytes()), "the next segment is a recycled one"
    overwrite(one, (end // SEGMENT_BYTES + 2) * SEGMENT_BYTES, bytes(SEGMENT_BYTES))
    assert check_against_replay(one) > end
    assert one.wal.find_state().oldest_lsn == one.state().oldest_lsn


@pytest.mark.parametrize("megabytes", [16, 64])
def test_larger_segments_are_read_beyond_4_gb(one: RealNode, megabytes: int) -> None:
    one.create_database(megabytes << 20)
    one.instance.run("pg_resetwal", "-l", f"00000001{4096 // megabytes - 1:016X}", one.path)
    one.start_primary()
    one.queries.checkpoint(WAIT_S)
    one.queries.switch_wal()
    one.sql("insert into numbers select generate_series(1, 30000)")
    assert check_against_replay(one) > 1 << 32


def test_no_answer_if_a_segment_is_missing(one: RealNode) -> None:
    one.start_primary()
    end = write_record(one, 3 * SEGMENT_BYTES)
    one.instance.kill()
    segment(one, end - SEGMENT_BYTES).unlink()
    assert one.wal.find_state() is None


def test_no_answer_if_the_wal_ends_before_the_data(one: RealNode) -> None:
    one.start_primary()
    end = write_record(one, 100)
    one.queries.checkpoint(WAIT_S)
    crash_at(one, end)
    assert one.wal.find_state() is None


def test_no_answer_while_a_started_copy_lacks_the_end_of_its_backup(
    one: RealNode, two: RealNode
) -> None:
    one.start_primary()
    two.copier.clone(one.state(), "", print)
    records = two.instance.spawn("pg_waldump", segment(two, two.instance.control().reached.lsn))
    line = next(x for x in records.communicate()[0].splitlines() if "BACKUP_END" in x)
    crash_at(two, parse_lsn(line.split("lsn: ")[1].split(",")[0]))
    two.start_standby(may_stay_closed=True)
    two.wait_until(lambda: not two.files.has(BACKUP_LABEL), "the start of recovery")
    assert two.wal.find_state() is None


@pytest.mark.smoke
def test_diverged_node_never_claims_a_restored_timeline(one: RealNode, two: RealNode) -> None:
    diverge(one, two)
    restore_timeline_2(two, one)
    assert one.wal.find_state() is None
    # Once the control file is beyond the fork, there is no doubt about the branch.
    one.start_primary()
    one.instance.shut_down(WAIT_S)
    end = one.wal.find_state().position
    assert end.timeline == 1
    assert end.contains(one.instance.control().reached)


def test_timeline_counts_only_with_a_record_of_its_own(one: RealNode, two: RealNode) -> None:
    two.start_standby()
    ((_, fork),) = two.promote().position.ancestors
    two.instance.kill()
    restore_timeline_2(two, one)
    assert one.wal.find_state().position.timeline == 2
    path = min(one.path.glob("pg_wal/000000020*"))
    path.write_bytes(path.read_bytes()[: fork % SEGMENT_BYTES].ljust(SEGMENT_BYTES, b"\0"))
    assert check_against_replay(one) == fork


def test_server_that_recovers_without_standby_signal_is_a_primary(one: RealNode) -> None:
    one.start_standby()
    one.files.remove(STANDBY_SIGNAL)
    assert one.wal.find_state().is_primary


def test_replay_is_complete_while_the_receiver_hangs_in_connect(one: RealNode) -> None:
    with one.site.switch.call(socket.create_server, (VIRTUAL_IP, PORT)) as silent:
        silent.settimeout(WAIT_S)
        one.start_standby()
        with silent.accept()[0]:
            assert one.vote_by_files() == one.vote_by_sql()
            assert not one.wal.find_state().is_streaming


@pytest.mark.parametrize("size", [100, 2 * SEGMENT_BYTES])
def test_stalled_replay_is_not_complete(one: RealNode, two: RealNode, size: int) -> None:
    start_streaming(one, two)
    two.wait_for_commit(one.commit())
    (startup,) = two.instance.titles("startup")
    os.kill(startup, signal.SIGSTOP)
    write_record(one, size)
    confirmed = one.wait_for_confirmation(two)
    one.instance.kill()
    two.disconnect()
    stalled = two.wal.find_state()
    assert not stalled.has_replayed_all
    assert stalled.position.lsn >= confirmed
    os.kill(startup, signal.SIGCONT)
    assert two.vote_by_files() == two.vote_by_sql() == stalled.position


def test_replay_is_not_complete_while_it_asks_the_archive_for_the_last_segment(
    one: RealNode,
) -> None:
    one.start_primary()
    last = segment(one, write_record(one, 2 * SEGMENT_BYTES)).name
    one.instance.kill()
    hang = f"while [ %f = {last} ] && [ -e PG_VERSION ]; do sleep 0.1; done; false"
    one.add_settings(f"restore_command = '{hang}'")
    one.start_standby(may_stay_closed=True)
    one.wait_until(lambda: one.instance.titles(f"startup waiting for {last}"), "restore_command")
    assert not one.wal.find_state().has_replayed_all
