"""Elections with voters that take no connections, are slow, or were behind."""

from collections.abc import Iterator

import pytest
from postgresql_labs import (
    POSTMASTER,
    at_rest,
    overflow_snapshot,
    overview,
    service,
    signal_child,
    timed,
    wait_until_shown,
)

from paceline.lab.postgresql.database import DATA, Database, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.extra]


@pytest.fixture(scope="module")
def database() -> Iterator[Database]:
    with service(3, "--rejoin=auto") as made:
        yield made


def begin(database: Database, mode: str) -> tuple[str, list[str]]:
    database.shell(database.wait_until_whole(), f"paceline service update db --mode={mode}")
    found = at_rest(database)
    database.ask("insert into commits default values")
    return found


def rows(database: Database) -> set[str]:
    return set(database.ask("select id from commits").split())


def fail_over(database: Database, primary: str, what: str) -> None:
    before = rows(database)
    with timed(what):
        database.strike(lambda: database.lab.crash(primary))
        wait_for("a commit", database.acknowledges_commit)
    assert before < rows(database)


def test_crash_during_many_savepoints_restarts_no_standby(database: Database) -> None:
    primary, standbys = begin(database, "asynchronous")
    overflow_snapshot(database, primary)
    before, pids = rows(database), database.postmasters()
    with timed("crash during many savepoints"):
        database.shell(primary, f"kill -KILL {POSTMASTER}")
        wait_for("a commit", database.acknowledges_commit)
    database.wait_until_whole()
    assert before < rows(database)
    assert all(database.postmasters()[each] == pids[each] for each in standbys)


def test_standby_that_has_caught_up_since_the_last_monitor_is_promoted(database: Database) -> None:
    primary, standbys = begin(database, "asynchronous")
    for node in standbys:
        signal_child(database, node, "walreceiver", "STOP")
    database.write_ahead(primary)
    alone = f"lagging copies=1 nodes={primary}"
    record = f"crm_attribute -q -N {primary} -n db-guarantee"
    wait_for("the lag on record", lambda: alone in database.shell(primary, record))
    # The lock keeps the next monitor from seeing them catch up.
    hold = "flock /run/resource-agents/paceline-db/lock sleep 600"
    database.shell(primary, f"setsid -f {hold} >/dev/null 2>&1")
    written = database.ask("select pg_current_wal_lsn()")
    for node in standbys:
        signal_child(database, node, "walreceiver", "CONT")
    received = f"select 1 where pg_last_wal_receive_lsn() >= '{written}'"
    wait_for("the WAL", lambda: database.administer(standbys[0], received))
    assert alone in database.shell(primary, record)
    fail_over(database, primary, "failover after a short lag")
    database.lab.boot_fenced(primary)


def test_refused_promotion_restarts_no_standby_and_can_be_forced(database: Database) -> None:
    primary, standbys = begin(database, "asynchronous")
    database.shell(primary, "paceline service check failover db off")
    database.cut_replication(primary)
    database.write_ahead(primary)
    record = f"crm_attribute -q -N {primary} -n db-guarantee"
    wait_for("the lag on record", lambda: "copies=1" in database.shell(primary, record))
    pids = database.postmasters()
    database.strike(lambda: database.lab.crash(primary))
    for node in standbys:
        wait_until_shown(database, node, f"{node} is not promoted")
    assert "resource delete" not in overview(database, standbys[0])
    database.shell(standbys[1], f"paceline service switchover db {standbys[1]} --accept-data-loss")
    database.lab.boot_fenced(primary)
    assert database.wait_until_whole() == standbys[1]
    assert all(database.postmasters()[each] == pids[each] for each in standbys)
    database.shell(primary, "paceline service check failover db on")


def test_standby_that_does_not_replay_is_neither_chosen_nor_awaited(database: Database) -> None:
    primary, (slow, quick) = begin(database, "adaptive")
    database.shell(primary, "paceline service update db --vote-timeout=120s")
    signal_child(database, slow, "startup", "STOP")
    database.write_ahead(primary)
    score = f"crm_attribute -q -N {slow} -n master-db"
    wait_for("a lower score", lambda: int(database.shell(primary, score)) < 1000)
    fail_over(database, primary, "failover beside a slow standby")
    assert f"{slow} at " in database.shell(quick, f"crm_attribute -q -N {quick} -n db-election")
    signal_child(database, slow, "startup", "CONT")
    database.lab.boot_fenced(primary)
    assert database.wait_until_whole() == quick
    database.shell(primary, "paceline service update db --vote-timeout=10s")


def test_power_cut_of_all_nodes_during_many_savepoints_loses_nothing(database: Database) -> None:
    primary, standbys = begin(database, "synchronous")
    overflow_snapshot(database, primary)
    before = rows(database)
    for node in (primary, *standbys):
        database.lab.crash(node)
    with timed("boot after many savepoints"), database.lab.booting_at_once():
        for node in (primary, *standbys):
            database.lab.boot(node)
        wait_for("a commit", database.acknowledges_commit)
        database.wait_until_whole()
    assert before < rows(database)


def test_revoked_login_is_a_warning_and_blocks_no_failover(database: Database) -> None:
    primary, _ = begin(database, "synchronous")
    right = "connect on database postgres"
    database.administer(
        primary, f"grant {right} to client; revoke {right} from public, paceline_replication"
    )
    wait_for("a warning", lambda: "permission denied" in overview(database, primary))
    fail_over(database, primary, "failover with a revoked login")
    successor = wait_for("the primary", lambda: database.find_primary(1))
    database.administer(successor, f"grant {right} to paceline_replication")
    database.lab.boot_fenced(primary)
    at_rest(database)


def test_former_primary_that_is_started_by_hand_takes_no_writes(database: Database) -> None:
    primary, _ = begin(database, "asynchronous")
    database.shell(primary, f"pcs node standby {primary} --wait=120")
    pg_ctl = f"runuser -u postgres -- /usr/lib/postgresql/*/bin/pg_ctl -l /dev/null -D {DATA}"
    database.shell(primary, f"{pg_ctl} start")
    assert database.administer(primary, "select pg_is_in_recovery()") == "t"
    database.shell(primary, f"{pg_ctl} stop; pcs node unstandby {primary}")
    assert database.wait_until_whole() != primary
