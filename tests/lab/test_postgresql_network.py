"""The primary's network fails while Corosync has another link, judged by a client that writes."""

import time
from collections.abc import Iterator

import paf_guide
import pytest
from real_things import need_programs, run
from tests.harness.labs import CheckedLab

from paceline.lab import layout
from paceline.lab.postgresql.database import (
    ADDRESS,
    DATA,
    DISK_MIB,
    LOCAL_PSQL,
    Database,
    connection_string,
    wait_for,
)
from paceline.model.corosync.ring_timers import TOKEN_MS_DEFAULT
from paceline.model.postgresql.report import HANGS

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.extra]

DEVICE = layout.PUBLIC.device
ROUTE = f"ip route replace default via {layout.address(layout.CLIENT, layout.PUBLIC)}"
BLOCK = (
    "nft 'add table inet trouble;"
    " add chain inet trouble in {{ type filter hook input priority 0; }};"
    " add rule inet trouble in iifname {} tcp dport 5432 drop'"
)
TROUBLES = {
    "no carrier": f"ip link set {DEVICE} down",
    "port blocked for clients": BLOCK.format(DEVICE),
}
REPAIR = f"nft delete table inet trouble; ip link set {DEVICE} up; {ROUTE}"
NEW_CLIENT = (
    f"until timeout 0.1 bash -c '</dev/tcp/{ADDRESS}/5432' && psql '{connection_string(ADDRESS)}'"
    " -c 'insert into commits default values'; do sleep 0.05; done"
)
"""The other client needs 3 s to give up its old connection, whatever the cluster does."""


@pytest.fixture(scope="module", params=["asynchronous", "synchronous"])
def database(request) -> Iterator[Database]:
    need_programs(*paf_guide.PROGRAMS, "/usr/sbin/nft")
    nodes = 3 if request.param == "synchronous" else 2
    with CheckedLab("pgn", nodes=nodes, token_ms=TOKEN_MS_DEFAULT, disk_mib=DISK_MIB) as lab:
        database = Database(lab)
        database.set_up_cluster()
        for node in lab.nodes:
            run(node, ROUTE)
        database.add(f"--mode={request.param}")
        with database.clients():
            yield database
        assert not any(each.is_done for each in lab.ledger()), "a node was fenced"


def signal_server(name: str) -> str:
    return f"pid=$(head -n 1 {DATA}/postmaster.pid); kill -{name} $pid $(pgrep -P $pid); true"


def at_rest(database: Database) -> str:
    """Return the primary, once all standbys stream and no node is marked."""
    one = database.lab.node(database.wait_until_whole())
    run(one, "pcs resource cleanup db-clone")
    wait_for("no marks", lambda: "paceline-avoid" not in run(one, "crm_mon -1 -A"))
    database.delete_old_data()
    wait_for("a green overview", lambda: database.is_green(one.name))
    database.wait_for_commits()
    return database.wait_until_whole()


def wait_until_served(database: Database, trouble: str) -> None:
    """The downtime is the longest pause between two commits of any client."""
    began = time.time()
    time.sleep(1)
    database.lab.client.shell(NEW_CLIENT).check()
    database.wait_for_commits()
    pause = database.ask(
        "select extract(epoch from max(pause)) from (select at, at - lag(at) over (order by at)"
        f" as pause from commits) as pauses where at > to_timestamp({began})"
    )
    print(f"{database.mode}, {trouble}: served again after {float(pause):.1f} s")


@pytest.mark.parametrize("trouble", [*TROUBLES, "dead path"])
def test_primary_moves_and_needs_no_rebuild(database: Database, trouble: str) -> None:
    old = database.lab.node(at_rest(database))
    if trouble in TROUBLES:
        run(old, TROUBLES[trouble])
    else:
        database.lab.cut(old.name, device=DEVICE)
    # No standby receives this row. After a lost carrier there is no time to write it.
    insert = "set synchronous_commit = local; insert into commits (at) values (null) returning id"
    rows = set() if trouble == "no carrier" else {database.administer(old.name, insert)}
    wait_until_served(database, trouble)
    assert rows <= set(database.ask("select id from commits").split())
    database.lab.heal()
    run(old, REPAIR)
    assert database.wait_until_whole() != old.name
    assert database.judge() == []


def test_unplugged_standby_blocks_no_checkpoint(database: Database) -> None:
    primary = database.lab.node(at_rest(database))
    standby = next(each for each in database.lab.nodes if each.name != primary.name)
    run(primary, "paceline service set db max_slot_wal_keep_size=32MB wal_keep_size=0")
    run(standby, TROUBLES["no carrier"])
    for _ in range(5):
        database.administer(primary.name, "select txid_current(), pg_switch_wal(); checkpoint")
    run(standby, REPAIR)
    run(primary, "paceline service set db max_slot_wal_keep_size= wal_keep_size=")
    wait_for("the advice", lambda: "service rejoin" in primary.shell("paceline overview").out)
    run(primary, f"paceline service rejoin db {standby.name}")
    assert database.wait_until_whole() == primary.name
    assert database.judge() == []


def test_second_crash_moves_the_primary(database: Database) -> None:
    old = database.lab.node(at_rest(database))
    for trouble, stays in (("first crash", True), ("second crash", False)):
        run(old, signal_server("KILL"))
        wait_until_served(database, trouble)
        assert (database.wait_until_whole() == old.name) is stays
    assert database.judge() == []


def test_hung_primary_moves_each_time_and_can_be_switched_back(database: Database) -> None:
    at_rest(database)
    for _ in range(2):
        old = database.lab.node(database.wait_until_whole())
        run(old, signal_server("STOP"))
        wait_until_served(database, "hang")
        assert database.wait_until_whole() != old.name
        mark = f"attrd_updater -Q -n paceline-avoid-db-clone -N {old.name}"
        run(old, f"while {mark} | grep -q '\"failed\"'; do sleep 1; done")
    run(old, f"paceline service switchover db {old.name}")
    assert database.wait_until_whole() == old.name
    assert database.judge() == []


def test_primary_that_answers_slowly_keeps_running(database: Database) -> None:
    old = database.lab.node(at_rest(database))
    before = database.postmasters()
    database.administer(old.name, "alter system set pre_auth_delay = 7; select pg_reload_conf()")
    time.sleep(30)
    database.administer(old.name, "alter system reset pre_auth_delay; select pg_reload_conf()")
    assert database.wait_until_whole() == old.name
    assert database.postmasters() == before


def test_primary_whose_logins_wait_for_a_lock_keeps_running(database: Database) -> None:
    old, before = at_rest(database), database.postmasters()
    database.administer(old, "begin; lock pg_authid; select pg_sleep(25); commit")
    assert database.wait_until_whole() == old
    assert database.postmasters() == before


@pytest.mark.parametrize("catalog", ["pg_authid", "pg_class"])
def test_crash_during_a_catalog_lock_ends_with_a_primary(database: Database, catalog: str) -> None:
    old = database.lab.node(at_rest(database))
    lock = f"{LOCAL_PSQL} -c 'begin; lock {catalog}; select pg_sleep(60)'"
    run(old, f"cd /; {lock} & sleep 2; {signal_server('KILL')}")
    wait_until_served(database, f"crash with {catalog} locked")
    database.wait_until_whole()
    assert database.judge() == []


def test_unmanaged_primary_is_not_killed_when_it_hangs(database: Database) -> None:
    old = database.lab.node(at_rest(database))
    before = database.postmasters()
    run(old, "pcs resource unmanage db-clone")
    run(old, signal_server("STOP"))
    wait_for("a failed monitor", lambda: HANGS in " ".join(run(old, "paceline why db").split()))
    run(old, signal_server("CONT"))
    run(old, "pcs resource cleanup db-clone && pcs resource manage db-clone")
    assert at_rest(database) == old.name
    assert database.postmasters() == before


def test_primary_that_no_standby_reaches_moves_only_if_they_have_all(database: Database) -> None:
    old = database.lab.node(at_rest(database))
    before = database.postmasters()
    run(old, BLOCK.format("!= lo"))
    if database.mode == "synchronous":
        wait_until_served(database, "port blocked for all")
        run(old, REPAIR)
        run(old, f"paceline service rejoin db {old.name}")
        run(old, f"paceline service switchover db {old.name}")
    else:
        time.sleep(40)
        assert database.postmasters() == before
        assert "can get all" in " ".join(old.shell("paceline overview").out.split())
        run(old, REPAIR)
    assert database.wait_until_whole() == old.name
    database.wait_for_commits()
    assert database.judge() == []
