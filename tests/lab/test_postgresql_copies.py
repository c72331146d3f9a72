"""Base backups on small disks, the archive after a skipped timeline, and the data after a removal.

The tests share three nodes and run in order.
"""

import os
import re
from collections.abc import Iterator

import paf_guide
import pytest
from real_things import need_programs
from tests.harness.labs import CheckedLab

from paceline.lab.postgresql.database import ADDRESS, DISK_MIB, Database, wait_for

pytestmark = [
    pytest.mark.lab,
    pytest.mark.large,
    pytest.mark.long,
    pytest.mark.extra,
    pytest.mark.in_order,
]

HOME, WAL, ARCHIVE = "/srv/disk", "/srv/wal", "/srv/archive"
DATA = f"{HOME}/db"
BIN = os.environ.get("PACELINE_TEST_POSTGRESQL_BINDIR", paf_guide.BIN)
AS_POSTGRES = "runuser -u postgres --"
DISKS = f"""set -e
mkdir -p {HOME} {WAL} {ARCHIVE}
mount -t tmpfs -o size=400m tmpfs {HOME}
mount -t tmpfs -o size=400m tmpfs {WAL}
chown postgres: {HOME} {WAL} {ARCHIVE}
"""
REJOIN = "paceline service rejoin db worker2 --base-backup"


@pytest.fixture(scope="module")
def database() -> Iterator[Database]:
    need_programs(*paf_guide.PROGRAMS[1:])
    with CheckedLab("pgc", nodes=3, disk_mib=DISK_MIB) as lab:
        database = Database(lab)
        database.set_up_cluster()
        lab.shell_everywhere(DISKS)
        database.add(f"--data-dir={DATA}", f"--bin-dir={BIN}", "--locale=C", "--vote-timeout=20s")
        yield database


def refused(database: Database, line: str) -> str:
    done = database.lab.node("worker1").shell(line, timeout_s=200)
    assert done.code == 1, done
    return done.err


def fill(database: Database, folder: str, free_mib: int) -> None:
    free = int(database.shell("worker2", f"df -m --output=avail {folder}").split()[1])
    database.shell("worker2", f"fallocate -l {free - free_mib}M {folder}/filler")


def test_locale_is_used_and_a_timeout_changes_without_a_restart(database: Database) -> None:
    sql = "select distinct datcollate, pg_encoding_to_char(encoding) from pg_database"
    assert database.ask(sql) == "C|UTF8"
    before = database.postmasters(DATA)
    database.shell("worker1", "paceline service update db --disk-timeout 2min")
    assert database.postmasters(DATA) == before


def test_old_wal_at_the_top_of_a_disk_can_be_deleted_after_a_copy(database: Database) -> None:
    database.shell(
        "worker2",
        f"pcs node standby --wait && mv {DATA}/pg_wal/* {WAL} && rmdir {DATA}/pg_wal"
        f" && ln -s {WAL} {DATA}/pg_wal && pcs node unstandby --wait",
    )
    assert "Rebuilt by base backup" in database.shell("worker1", REJOIN)
    old, live = database.shell("worker2", f"readlink {DATA}.repl*/pg_wal {DATA}/pg_wal").split()
    database.shell("worker2", f"ls {old}/0* && rm -r {old} {DATA}.replaced-*")
    assert database.shell("worker2", f"ls -d {WAL}/*").split() == [live]


@pytest.mark.parametrize("disk", [WAL, HOME])
def test_standby_keeps_running_if_a_copy_has_no_room(database: Database, disk: str) -> None:
    before = database.postmasters(DATA)
    fill(database, disk, 18)
    said = refused(database, REJOIN)
    database.shell("worker2", f"rm {disk}/filler")
    assert re.search(rf"needs \d+ MB in {disk}\S*, and only \d+ MB are free", said)
    assert "--discard-old-data" in said
    assert database.postmasters(DATA) == before


def test_failed_copy_leaves_nothing_and_the_standby_returns(database: Database) -> None:
    before = database.shell("worker2", f"ls {HOME} {WAL}")
    database.shell("worker1", f"install -m 600 /dev/null {DATA}/unreadable")
    said = refused(database, REJOIN)
    database.shell("worker1", f"rm {DATA}/unreadable")
    assert "unreadable" in said
    assert database.wait_until_whole() == "worker1"
    assert database.shell("worker2", f"ls {HOME} {WAL}") == before


def test_discarded_data_makes_room_and_the_wal_stays_on_its_disk(database: Database) -> None:
    fill(database, HOME, 10)
    assert "Rebuilt by" in database.shell("worker1", f"{REJOIN} --discard-old-data")
    assert database.shell("worker2", f"rm {HOME}/filler; ls {HOME}").split() == ["db"]
    assert database.shell("worker2", f"readlink {DATA}/pg_wal").startswith(WAL)


def test_each_primary_waits_for_the_slots_of_the_others(database: Database) -> None:
    if int(database.ask("show server_version_num")) < 170_000:
        pytest.skip("needs PostgreSQL 17")
    slots = [f"paceline_{node}" for node in database.lab.spec.node_names]
    line = f"paceline service set db synchronized_standby_slots={','.join(slots)}"
    database.shell("worker1", line)
    for node in ("worker2", "worker1"):
        database.shell("worker1", f"paceline service switchover db {node}")
        assert database.wait_until_whole() == node
        others = [each for each in slots if each != f"paceline_{node}"]
        assert database.ask("show synchronized_standby_slots").split(",") == others


def test_skipped_timeline_leaves_no_gap_and_blocks_no_archiving(database: Database) -> None:
    # Each node has its own archive here, and that of worker2 gets the others' files by hand.
    command = f"test ! -e {ARCHIVE}/down && test ! -e {ARCHIVE}/%f && cp %p {ARCHIVE}/%f"
    settings = f"archive_mode=on 'archive_command={command}' 'restore_command=cp {ARCHIVE}/%f %p'"
    database.shell("worker1", f"paceline service set db {settings} --restart")
    skipped = int(database.ask("select pg_walfile_name(pg_current_wal_lsn())")[:8], 16) + 1
    names = [f"{timeline:08X}.history" for timeline in (skipped, skipped + 1)]
    # Without the address, no standby learns of worker2's timeline.
    database.shell(
        "worker2",
        f"touch {ARCHIVE}/down && pcs resource disable db-ip --wait"
        " && pcs resource move db-clone worker2 --promoted --wait=300"
        " && pcs node standby worker2 --wait=300 && pcs resource enable db-ip",
    )
    primary = "worker1"
    database.shell(primary, f"paceline service switchover db {primary} --accept-data-loss")
    wait_for("the placeholder", lambda: database.shell(primary, f"cat {ARCHIVE}/{names[0]}"))
    for name in names:
        text = database.shell(primary, f"cat {ARCHIVE}/{name}")
        database.lab.node("worker2").run(["tee", f"{ARCHIVE}/{name}"], text=text).check()
    database.shell("worker2", f"rm {ARCHIVE}/down && pcs node unstandby --wait=300")
    assert "by pg_rewind" in database.shell("worker2", "paceline service rejoin db worker2")
    wait_for("the archive", lambda: "unarchived" not in database.shell("worker2", f"ls {HOME}"))
    database.shell("worker2", f"ls {ARCHIVE}/{skipped:08X}0* {DATA}.{names[0]}")


def test_data_is_used_again_after_pcs_has_deleted_the_resources(database: Database) -> None:
    primary = database.wait_until_whole()
    database.ask("insert into commits default values")
    database.shell(primary, f"pcs resource delete db-clone db-ip && ls {DATA}/standby.signal")
    options = f"--from {primary} --data-dir {DATA} --bin-dir {BIN} --replace-data"
    database.shell(primary, f"paceline service add postgresql db --address {ADDRESS}/24 {options}")
    assert database.ask("select count(*) from commits") == "1"


def test_only_the_last_primary_starts_writable_after_a_removal(database: Database) -> None:
    database.shell("worker1", "paceline service switchover db")
    primary = database.wait_until_whole()
    database.shell("worker1", "paceline service remove db")
    control = f"{AS_POSTGRES} {BIN}/pg_ctl -D {DATA} -l /dev/null"
    for node in database.lab.spec.node_names:
        database.shell(node, f"{control} start")
        is_standby = database.administer(node, "select pg_is_in_recovery()") == "t"
        database.shell(node, f"{control} stop")
        assert is_standby == (node != primary)
