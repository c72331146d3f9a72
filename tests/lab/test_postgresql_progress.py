"""Commits go on despite queries on standbys, locked catalogs and failed connections."""

import shlex
import time
from collections.abc import Iterator

import pytest
from postgresql_labs import POSTMASTER, at_rest, overview, service, timed, wait_until_shown

from paceline.lab import layout
from paceline.lab.postgresql.database import ADDRESS, LOCAL_PSQL, Database, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long]

REPORT = "select count(*), pg_sleep(3000) from sales"
REPORTS = "select pid from pg_stat_activity where wait_event = 'PgSleep' and query like '%sales'"


def block_replay(database: Database, primary: str, standby: str, change: str) -> None:
    """Run a report that reconnects at once, and make changes that conflict with it."""
    database.administer(primary, "create table sales as select generate_series(1, 1000) as n")
    wait_for("the table", lambda: database.administer(standby, "table sales"))
    for source in ("streaming", "archive"):
        database.administer(standby, f"alter system set max_standby_{source}_delay = -1")
    database.administer(standby, "select pg_reload_conf()")
    loop = f"while [ -e /run/report ]; do {LOCAL_PSQL} -c '{REPORT}'; done"
    database.shell(
        standby, f"touch /run/report; setsid -f sh -c {shlex.quote(loop)} >/dev/null 2>&1"
    )
    report = wait_for("the report", lambda: database.administer(standby, REPORTS))
    database.administer(primary, "".join(f"{change.format(n=n)};\n" for n in range(1, 100)))
    wait_for("the cause", lambda: "hold up its replay" in overview(database, primary))
    assert database.acknowledges_commit()
    assert database.administer(standby, REPORTS) == report


def end_reports(database: Database, node: str) -> None:
    database.shell(node, "rm /run/report")
    database.administer(node, f"select pg_terminate_backend(pid) from ({REPORTS}) as reports")


def fail_over(database: Database, primary: str) -> None:
    with timed("from the power cut to a commit"):
        database.strike(lambda: database.lab.crash(primary))
        wait_for("a commit", database.acknowledges_commit)


def test_report_does_not_keep_a_standby_from_confirming_for_the_new_primary() -> None:
    with service(3, "--mode=synchronous") as database:
        block_replay(database, "worker1", "worker3", "alter table sales add c{n} int")
        fail_over(database, "worker1")
        assert database.find_primary(1) == "worker2"


@pytest.fixture(scope="module")
def pair() -> Iterator[Database]:
    with service(2, "--mode=adaptive", "--rejoin=auto") as made:
        yield made


def test_report_does_not_block_a_promotion(pair: Database) -> None:
    old, (new,) = at_rest(pair)
    block_replay(pair, old, new, "delete from sales where n = {n}; vacuum sales")
    fail_over(pair, old)
    assert pair.administer(new, "select min(n) from sales") == "100"
    end_reports(pair, new)
    pair.lab.boot_fenced(old)


def test_primary_that_cannot_fork_for_a_while_keeps_its_sessions(pair: Database) -> None:
    primary, _ = at_rest(pair)
    prlimit, before = f"runuser -u postgres -- prlimit --pid {POSTMASTER}", pair.postmasters()
    limit = pair.shell(primary, f"{prlimit} --nproc --output=SOFT --noheadings").strip()
    with pair.clients():
        pair.wait_for_commits()
        pair.shell(primary, f"{prlimit} --nproc=1:")
        wait_for("a monitor", lambda: "cannot be checked" in overview(pair, primary))
        time.sleep(12)
        assert not pair.acknowledges_commit()
        pair.wait_for_commits()
        pair.shell(primary, f"{prlimit} --nproc={limit}:")
    assert at_rest(pair)[0] == primary
    assert pair.postmasters() == before


@pytest.mark.parametrize("mode", ["adaptive", "synchronous"])
def test_fenced_standby_is_dropped_behind_a_catalog_lock(pair: Database, mode: str) -> None:
    primary, (standby,) = at_rest(pair)
    pair.shell(primary, f"paceline service update db --mode {mode}")
    pair.lab.crash(standby)
    pair.shell(primary, f"setsid -f {LOCAL_PSQL} -c 'vacuum full pg_authid' >/dev/null 2>&1")
    waits = "pgrep -f 'VACUUM [w]aiting for'"
    wait_for("a commit that holds the lock", lambda: pair.shell(primary, waits))
    if mode == "synchronous":
        advice = "paceline service update db --mode adaptive"
        wait_until_shown(pair, primary, "Commits wait for standbys")
        wait_for("the fencing", lambda: "OFFLINE" in pair.shell(primary, "crm_mon -1"))
        assert pair.shell(primary, waits)
        pair.shell(primary, advice)
    with timed("until a commit"):
        wait_for("a commit", pair.acknowledges_commit)
    assert f"copies=1 nodes={primary}" in pair.shell(primary, "pcs node attribute")
    pair.lab.boot_fenced(standby)
    assert pair.wait_until_whole() == primary


def test_former_primary_confirms_commits_without_the_clients_network(pair: Database) -> None:
    old, (new,) = at_rest(pair)
    pair.shell(old, "paceline service update db --mode synchronous")
    pair.shell(old, f"ip link set {layout.PUBLIC.device} down")
    with timed("from the lost link to a commit"):
        wait_for("a commit", pair.acknowledges_commit)
    pair.shell(old, f"ip link set {layout.PUBLIC.device} up")
    upstream = "show primary_conninfo"
    wait_for("the virtual IP", lambda: ADDRESS in pair.administer(old, upstream))
    assert pair.wait_until_whole() == new
