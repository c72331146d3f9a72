"""The PostgreSQL service under several faults in a row, and through an interrupted setup.

The tests share three nodes and run in order. A fenced node stays off until a test boots it.
"""

import re
import shlex
from collections.abc import Iterator

import paf_guide
import pytest
from real_things import need_programs, run
from tests.harness.labs import CheckedLab

from paceline.lab.lab import Member
from paceline.lab.postgresql.database import ADDRESS, DISK_MIB, Database, wait_for

pytestmark = [
    pytest.mark.lab,
    pytest.mark.large,
    pytest.mark.long,
    pytest.mark.extra,
    pytest.mark.in_order,
]

DATA = f"/var/lib/postgresql/{paf_guide.VERSION}/db"
OPTIONS = ("--synchronous", "--rejoin=auto")
ADD = f"paceline service add postgresql db --address={ADDRESS}/24 {' '.join(OPTIONS)}"
PSQL = ("runuser", "-u", "postgres", "--", "psql", "-qAtX")
BULK = r"begin; select pg_logical_emit_message(false, 'test', repeat('x', 9000)) \watch 0.05"
BULK_LOAD = ("bash", "-c", f"cd / && {shlex.join(PSQL)} <<<{shlex.quote(BULK)} >/dev/null")
"""One long transaction. Its WAL is flushed and sent by whole pages, so it ends inside a record."""


@pytest.fixture(scope="module")
def database() -> Iterator[Database]:
    need_programs(*paf_guide.PROGRAMS)
    with CheckedLab("pgq", nodes=3, disk_mib=DISK_MIB) as lab:
        database = Database(lab)
        database.set_up_cluster()
        run(lab.nodes[0], "pcs property set stonith-action=off")
        yield database


def sql(node: Member, text: str) -> str:
    return node.run(PSQL, text=text, folder="/").check().out.strip()


def succeed(node: Member, line: str) -> str:
    return node.shell(line, timeout_s=600).check().out


def wait_until_shown(node: Member, text: str) -> None:
    wait_for(f"'{text}'", lambda: text in node.shell("paceline service show db").out)


def roles(database: Database) -> list[Member]:
    """Return the primary, and then the standbys."""
    primary = database.wait_until_whole()
    return sorted(database.lab.nodes, key=lambda node: node.name != primary)


def commit(database: Database) -> str:
    return database.ask("insert into commits default values returning id")


def has_everywhere(database: Database, row: str) -> bool:
    query = f"select id from commits where id = '{row}'"
    nodes = roles(database)
    return wait_for(f"the row {row}", lambda: all(sql(node, query) for node in nodes))


def diverge_and_crash(database: Database) -> tuple[Member, Member]:
    """Cut the primary's power when it has WAL of its own. Return it and its successor."""
    lab, (old, *standbys) = database.lab, roles(database)
    for standby in standbys:
        lab.cut(old.name, standby.name, device="ens33")
    sql(old, "set synchronous_commit = local; insert into commits default values")
    lab.crash(old.name)
    lab.heal()
    return old, lab.node(wait_for("a new primary", lambda: database.find_primary(1)))


def test_setup_continues_after_an_interruption_and_a_restart_of_the_primary(
    database: Database,
) -> None:
    node = database.lab.nodes[0]
    run(node, "pcs node standby worker2 worker3")
    with node.start(ADD.split()):
        wait_until_shown(node, "Last election")
    wait_until_shown(node, "worker1  primary")
    succeed(node, "pcs node standby worker1 --wait=300 && pcs node unstandby --all")
    wait_until_shown(node, "Restart of the primary on worker1")
    succeed(node, "crm_resource --wait")  # The primary serves, and the standbys have failed.
    assert "already configured" in database.add(*OPTIONS)
    assert database.wait_until_whole() == "worker1"


def test_failover_in_the_middle_of_a_wal_record(database: Database) -> None:
    lab, (primary, *standbys) = database.lab, roles(database)
    row = commit(database)
    has_part = "select pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn()"
    with primary.start(BULK_LOAD):
        wait_for("a part of a record", lambda: all(sql(one, has_part) == "t" for one in standbys))
        lab.crash(primary.name)
    new = lab.node(wait_for("a new primary", lambda: database.find_primary(1)))
    assert "not promoted" not in run(new, "paceline agent-log")
    lab.boot(primary.name)
    assert has_everywhere(database, row)


def test_diverged_node_gets_a_base_backup_if_the_wal_since_the_fork_is_gone(
    database: Database,
) -> None:
    old, new = diverge_and_crash(database)
    for name in ("wal_keep_size", "max_slot_wal_keep_size"):
        sql(new, f"alter system set {name} = '1MB'; select pg_reload_conf()")
    for _ in range(3):
        row = commit(database)
        sql(new, "select pg_switch_wal(); checkpoint")
    for name in ("wal_keep_size", "max_slot_wal_keep_size"):
        sql(new, f"alter system reset {name}; select pg_reload_conf()")
    database.lab.boot(old.name)
    assert has_everywhere(database, row)
    wait_until_shown(new, f"Last rejoin of {old.name}: base backup")
    run(old, f"test -f {DATA}.replaced-*/PG_VERSION && ! test -e {DATA}.diverged-*")


def test_rewound_node_that_gets_no_wal_does_not_wait_for_ever(database: Database) -> None:
    old, new = diverge_and_crash(database)
    row = commit(database)
    succeed(new, "pcs resource disable db-ip --wait=300")
    with new.start(BULK_LOAD):
        database.lab.boot(old.name)
        gave_up = "s for WAL; taking a base backup instead"
        wait_for(f"'{gave_up}'", lambda: gave_up in run(old, "paceline agent-log"))
    succeed(new, "pcs resource enable db-ip")
    assert has_everywhere(database, row)


def test_power_cut_of_all_nodes_with_one_behind_and_the_primary_back_last(
    database: Database,
) -> None:
    lab, (primary, stale, current) = database.lab, roles(database)
    with database.clients():
        lab.cut(primary.name, stale.name, device="ens33")
        database.wait_for_commits()
        for node in (primary, current, stale):
            lab.crash(node.name)
        lab.heal()
        for node in (stale, current):
            lab.boot(node.name)
        wait_for("a new primary", lambda: database.find_primary(1))
        lab.boot(primary.name)
        database.wait_until_whole()
        database.wait_for_commits()
        assert database.judge() == []


def test_nothing_is_promoted_or_rebuilt_while_the_only_good_copy_is_down(
    database: Database,
) -> None:
    lab, (primary, stale, wiped) = database.lab, roles(database)
    lab.cut(primary.name, stale.name, device="ens33")
    row = commit(database)
    succeed(stale, f"pcs node standby {wiped.name} --wait=300")
    run(wiped, f"rm -r {DATA}")
    lab.crash(primary.name)
    lab.heal()
    succeed(stale, f"pcs node unstandby {wiped.name}")
    wait_until_shown(stale, "not promoted: the latest commits may be only on")
    refused = stale.shell(f"paceline service rejoin db {stale.name} --base-backup")
    assert (refused.code, "no primary to copy from" in refused.err) == (1, True)
    lab.boot(primary.name)
    assert has_everywhere(database, row)


def test_stale_first_primary_is_not_promoted_after_the_attributes_are_lost(
    database: Database,
) -> None:
    stale = database.lab.node("worker1")
    forget = "for n in 1 2 3; do pcs node attribute worker$n db-election= --force; done"
    database.wait_until_whole()
    succeed(stale, "paceline service switchover db worker2 && pcs node standby worker1 --wait=300")
    wait_for("a standby", lambda: database.find_primary(1))
    row = commit(database)
    succeed(stale, forget)
    wait_until_shown(stale, "Last election: worker2")
    succeed(stale, "pcs node standby worker2 worker3 --wait=300")
    succeed(stale, f"{forget}; pcs node unstandby worker1")
    wait_until_shown(stale, "not promoted: the latest commits may be only on worker2 or worker3")
    succeed(stale, "pcs node unstandby --all")
    assert has_everywhere(database, row)


def test_removed_service_comes_back_with_the_printed_options(database: Database) -> None:
    node, row = roles(database)[1], commit(database)
    printed = re.search(r"--from .*--replace-data", succeed(node, "paceline service remove db"))
    assert printed
    assert "End-to-end check: " in succeed(node, f"{ADD} {printed[0]}")
    assert has_everywhere(database, row)
