"""A lab with the PostgreSQL service, and what several tests do to it."""

import time
from collections.abc import Iterator
from contextlib import contextmanager

import paf_guide
from real_things import need_programs
from tests.harness.labs import CheckedLab

from paceline.lab.postgresql.database import DATA, DISK_MIB, LOCAL_PSQL, Database, wait_for

POSTMASTER = f"$(head -n 1 {DATA}/postmaster.pid)"
SAVEPOINTS = (
    "begin; do $$ begin for n in 1..100 loop begin insert into commits default values;"
    " exception when others then null; end; end loop; end $$; select pg_sleep(600)"
)


@contextmanager
def service(nodes: int, *options: str) -> Iterator[Database]:
    need_programs(*paf_guide.PROGRAMS)
    with CheckedLab("pgn", nodes=nodes, disk_mib=DISK_MIB) as lab:
        database = Database(lab)
        database.set_up_cluster()
        database.add(*options)
        assert database.wait_until_whole() == "worker1"
        yield database


def wait_until_shown(database: Database, node: str, text: str) -> None:
    wait_for(f"'{text}'", lambda: text in database.shell(node, "paceline service show db"))


def overview(database: Database, node: str) -> str:
    return " ".join(database.lab.node(node).shell("paceline overview").out.split())


def at_rest(database: Database) -> tuple[str, list[str]]:
    """Return the primary and the standbys, once nothing is wrong."""
    primary = database.wait_until_whole()
    database.shell(primary, "pcs resource cleanup db-clone && pcs stonith history cleanup")
    database.delete_old_data()
    wait_for("a green overview", lambda: database.is_green(primary))
    primary = database.wait_until_whole()
    return primary, [each for each in database.lab.spec.node_names if each != primary]


def signal_child(database: Database, node: str, title: str, signal: str) -> None:
    database.shell(node, f"pkill -{signal} -P {POSTMASTER} -f 'postgres: {title}'")


def overflow_snapshot(database: Database, primary: str) -> None:
    """From now on, a standby that starts takes no connections until the transaction has ended."""
    database.shell(primary, f"setsid -f {LOCAL_PSQL} -c '{SAVEPOINTS}' >/dev/null 2>&1")
    sleeping = (
        "select 1 from pg_stat_activity where wait_event = 'PgSleep' and backend_xid::text > ''"
    )
    wait_for("the savepoints", lambda: database.administer(primary, sleeping))
    written = database.administer(primary, "checkpoint; select pg_current_wal_lsn()")
    replayed = f"select 1 where pg_last_wal_replay_lsn() >= '{written}'"
    for node in set(database.lab.spec.node_names) - {primary}:
        wait_for("the checkpoint", lambda node=node: database.administer(node, replayed))
        database.administer(node, "checkpoint")


@contextmanager
def timed(what: str) -> Iterator[None]:
    began = time.monotonic()
    yield
    print(f"{what}: {time.monotonic() - began:.1f} s")
