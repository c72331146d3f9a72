"""The PostgreSQL service made from an existing database, and the faults that need a decision.

The tests share three nodes and run in order.
"""

from collections.abc import Iterator

import paf_guide
import pytest
from real_things import need_programs, run
from tests.harness.labs import CheckedLab

from paceline.lab.lab import Member
from paceline.lab.postgresql.database import ADDRESS, DISK_MIB, Database, wait_for
from paceline.lab.postgresql.judge import find_violations

pytestmark = [
    pytest.mark.lab,
    pytest.mark.large,
    pytest.mark.long,
    pytest.mark.extra,
    pytest.mark.in_order,
]

DATA = paf_guide.DATA
ADD = f"paceline service add postgresql db --address {ADDRESS}/24"
NO_DATABASES = "ipproto tcp dport 5432 prohibit"
CREATE = f"""set -e
rm -rf /etc/postgresql/{paf_guide.VERSION}
install -d -o postgres -g postgres /var/lib/postgresql /etc/postgresql /run/postgresql
install -d -m 1775 -g postgres /var/log/postgresql
pg_createcluster --locale C -o ssl=off -o work_mem=7MB {paf_guide.VERSION} main
{paf_guide.CONTROL} start
cd / && runuser -u postgres -- psql -c "create table old as select '$(hostname)' as origin"
{paf_guide.CONTROL} stop
"""


@pytest.fixture(scope="module")
def database() -> Iterator[Database]:
    need_programs(*paf_guide.PROGRAMS)
    with CheckedLab("pge", nodes=3, disk_mib=DISK_MIB) as lab:
        database = Database(lab)
        database.set_up_cluster()
        for node in lab.nodes[:2]:
            run(node, CREATE)
        yield database


def sql(node: Member, text: str) -> str:
    return node.run(["runuser", "-u", "postgres", "--", "psql", "-qAtc", text], folder="/").out


def wait_until_shown(node: Member, text: str) -> None:
    wait_for(f"'{text}'", lambda: text in node.shell("paceline service show db").out)


def succeed(node: Member, line: str) -> str:
    return node.shell(line, timeout_s=600).check().out


def cut_replication(database: Database, primary: str, standby: Member) -> None:
    """Without the rule, the standby would soon catch up over the second link."""
    database.lab.cut(primary, standby.name, device="ens33")
    run(standby, f"ip rule add {NO_DATABASES}")


def heal_replication(database: Database, standby: Member) -> None:
    database.lab.heal()
    run(standby, f"ip rule del {NO_DATABASES}")


def test_data_is_never_replaced_without_the_option(database: Database) -> None:
    node = database.lab.node("worker3")
    for options, advice in (
        (f"--data-dir {DATA}", "--from worker1"),
        ("--from worker2", "--replace-data"),
        ("--from worker3", "worker3 has no database"),
    ):
        done = node.shell(f"{ADD} {options}")
        assert (done.code, advice in done.err) == (1, True), done.err
    assert "+ pcs resource create db" in run(node, f"{ADD} --from worker2 --replace-data --dry-run")
    assert "db-clone" not in run(node, "cibadmin -Q")


def test_existing_database_and_its_settings_reach_every_node(database: Database) -> None:
    database.add("--from=worker2", "--replace-data", "--synchronous", "--clients=192.168.222.0/24")
    assert database.wait_until_whole() == "worker2"
    for node in database.lab.nodes:
        assert sql(node, "select origin, current_setting('work_mem') from old") == "worker2|7MB\n"
    run(database.lab.node("worker1"), f"test -f {DATA}.replaced-*/PG_VERSION")
    assert "already configured" in succeed(database.lab.node("worker1"), ADD)


def test_lone_stale_standby_is_not_promoted_until_the_other_returns(database: Database) -> None:
    stale = database.lab.node("worker1")
    cut_replication(database, "worker2", stale)
    database.ask("insert into commits default values")
    succeed(stale, "pcs node standby worker3 --wait && pcs node standby worker2")
    wait_until_shown(stale, "not promoted: the latest commits may be only on worker2 or worker3")
    assert sql(stale, "select pg_is_in_recovery()") != "f\n"
    heal_replication(database, stale)
    succeed(stale, "pcs resource ban db-clone worker3 --promoted && pcs node unstandby worker3")
    assert wait_for("a primary", lambda: database.find_primary(1)) == "worker1"
    assert database.ask("select count(*) from commits") == "1"
    wait_until_shown(stale, "Fetched the missing WAL from worker3")
    succeed(stale, "pcs resource clear db-clone && pcs node unstandby worker2")
    succeed(stale, "paceline service rejoin db worker2 --base-backup")
    assert database.wait_until_whole() == "worker1"


def test_accepted_loss_promotes_and_the_others_rejoin_by_command(database: Database) -> None:
    lab, stale = database.lab, database.lab.node("worker3")
    cut_replication(database, "worker1", stale)
    database.ask("insert into commits default values")
    succeed(stale, "pcs node standby worker2 --wait && pcs node standby worker1")
    # After the network is healed, worker3 would catch up from a server that still runs.
    wait_for("worker1's stop", lambda: not run(lab.node("worker1"), "pgrep -x postgres || true"))
    wait_until_shown(stale, "--accept-data-loss")
    heal_replication(database, stale)
    succeed(stale, "paceline service switchover db worker3 --accept-data-loss")
    succeed(stale, "pcs node unstandby worker1 worker2")
    for name in ("worker1", "worker2"):
        wait_until_shown(stale, f"run 'paceline service rejoin db {name}'")
        assert sql(lab.node(name), "select count(*) from commits") == "2\n"
        assert "pg_rewind" in succeed(stale, f"paceline service rejoin db {name}")
    assert database.wait_until_whole() == "worker3"
    assert database.ask("select count(*) from commits") == "1"
    assert "=yes" not in run(stale, "pcs node attribute")


def test_timeline_that_no_standby_saw_is_not_used_again(database: Database) -> None:
    node = database.lab.node("worker3")
    timeline = "select substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)"
    before = int(database.ask(timeline), 16)
    # Without the address, no standby learns of worker1's timeline.
    succeed(node, "pcs resource disable db-ip --wait")
    succeed(node, "pcs resource move db-clone worker1 --promoted --wait=300")
    succeed(node, "pcs node standby worker1 --wait=300 && pcs resource enable db-ip")
    wait_for("a primary", lambda: database.find_primary(1))
    assert int(database.ask(timeline), 16) == before + 2
    succeed(node, "pcs node unstandby worker1 --wait=300 && paceline service rejoin db worker1")
    database.wait_until_whole()


def test_killed_primary_recovers_without_fencing(database: Database) -> None:
    primary = database.lab.node(database.wait_until_whole())
    run(primary, f"kill -9 $(head -n 1 {DATA}/postmaster.pid)")
    database.wait_until_whole()
    assert database.ask("select count(*) from commits") == "1"
    assert not database.lab.ledger()


def test_judge_notices_a_standby_that_is_promoted_by_hand(database: Database) -> None:
    primary = database.wait_until_whole()
    other = next(node for node in database.lab.nodes if node.name != primary)
    succeed(other, "pcs resource unmanage db-clone")
    with database.clients():
        sql(other, "select pg_promote()")
        wait_for("two primaries", lambda: find_violations([], {}, database.terms()))
    succeed(other, "pcs resource manage db-clone")


def test_remove_keeps_the_data_and_leaves_no_attribute(database: Database) -> None:
    node = database.lab.node("worker1")
    assert "was the last primary" in succeed(node, "paceline service remove db")
    assert "db" not in run(node, "pcs node attribute; pcs constraint")
    run(node, f"test -f {DATA}/PG_VERSION")
