"""A node with diverged or old data confirms no commit, and does not become the primary."""

import json
import time

import pytest
from postgresql_labs import service, wait_until_shown

from paceline.lab.postgresql.chores import NOTICE_S
from paceline.lab.postgresql.database import DATA, LOCAL_PSQL, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.extra]

REFUSE_VOTES = """table inet votes {
  chain input { type filter hook input priority 0; iif != lo tcp dport 5432 drop; }
}
"""


@pytest.mark.safety("0.5.0")
def test_diverged_primary_confirms_nothing_and_is_not_elected_until_it_is_rewound() -> None:
    with service(2, "--mode=synchronous") as database, database.clients():
        lab = database.lab
        database.wait_for_commits()
        database.cut_replication("worker1")
        database.write_ahead("worker1")
        database.strike(lambda: lab.crash("worker1"))
        wait_for("a new primary", lambda: database.find_primary(0) == "worker2")
        lab.boot_fenced("worker1")
        wait_until_shown(database, "worker2", "has diverged")
        assert not database.acknowledges_commit()

        database.strike(lambda: lab.crash("worker2"))
        wait_until_shown(database, "worker1", "not promoted: the WAL on worker1 is not known")
        lab.boot_fenced("worker2")
        wait_for("the old primary", lambda: database.find_primary(0) == "worker2")
        wait_until_shown(database, "worker2", "has diverged")
        assert not database.acknowledges_commit()

        database.shell("worker2", "paceline service rejoin db worker1")
        database.wait_for_commits()
        assert database.judge_isolated("worker2") + database.judge() == []


def test_running_standby_that_missed_the_election_with_more_wal_confirms_nothing() -> None:
    with service(3, "--mode=synchronous") as database:
        lab = database.lab
        database.shell("worker1", "paceline service check failover db off")
        database.shell("worker1", "pcs resource ban db-clone worker3 --promoted")
        before = database.postmasters()["worker3"]
        lab.cut("worker1", "worker2", device="ens33")
        lab.node("worker3").run(["nft", "-f", "-"], text=REFUSE_VOTES).check()
        database.write_ahead("worker1")
        database.ask("insert into commits default values")
        database.shell("worker2", "pcs node standby worker1")
        wait_until_shown(database, "worker2", "--accept-data-loss")
        forcing = ["paceline", "service", "switchover", "db", "worker2", "--accept-data-loss"]
        with lab.node("worker2").start(forcing):
            wait_for("a new primary", lambda: database.find_primary(0) == "worker2")
        lab.heal()
        wait_until_shown(database, "worker2", "has diverged")
        has_connected = f"cat {DATA}/log/*"
        wait_for("a connection", lambda: "forked off" in database.shell("worker3", has_connected))
        assert database.postmasters()["worker3"] == before
        assert not database.acknowledges_commit()
        database.shell("worker2", "paceline service rejoin db worker3 --base-backup")
        wait_for("a commit", database.acknowledges_commit)


@pytest.mark.safety("0.5.0")
def test_no_stored_configuration_promotes_a_stale_standby() -> None:
    with service(2, "--mode=adaptive", "--rejoin=auto") as database, database.clients():
        lab = database.lab

        def run(line: str) -> str:
            return database.shell("worker2", f"cd /root && {line}")

        wait_for("a guarantee", lambda: "copies=2" in run("pcs node attribute"))
        run("pcs cluster export c.yaml && pcs cluster cib c.xml && crm_shadow --create c")
        run("pcs property set batch-limit=20 --wait")
        checkpoint = json.loads(run("pcs config checkpoint list --json"))["checkpoints"][-1]
        run("pcs node standby worker2 --wait=120")
        database.wait_for_commits()
        database.strike(lambda: lab.crash("worker1"))
        run("pcs node unstandby worker2")
        wait_until_shown(database, "worker2", "not promoted: the latest commits may be only on")
        records = run("pcs node attribute worker1")
        for line in (
            "pcs cluster apply c.yaml",
            f"pcs config checkpoint restore {checkpoint['number']}",
            "pcs cluster cib-push c.xml --config",
            "cibadmin --replace --scope nodes --xml-file c.xml",
            "crm_shadow --commit c --force",
        ):
            run(line)
            assert run("pcs node attribute worker1") == records, line
        time.sleep(NOTICE_S)
        assert "Last election: worker1" in run("paceline service show db")
        lab.boot_fenced("worker1")
        database.wait_until_whole()
        assert database.judge() == []
        assert "nothing to do" in run("pcs cluster plan c.yaml")


def test_returning_standby_counts_although_a_waiting_commit_blocks_the_primarys_monitor() -> None:
    with service(2, "--mode=synchronous") as database:
        database.shell("worker2", "pcs node standby worker1 --wait=120")
        wait_for("a new primary", lambda: database.find_primary(0) == "worker2")
        locking = ["sh", "-c", f"cd /; {LOCAL_PSQL} -c 'vacuum full pg_attribute'"]
        with database.lab.node("worker2").start(locking):
            wait_until_shown(database, "worker2", "cannot be checked")
            database.shell("worker2", "pcs node unstandby worker1")
            wait_for("a commit", database.acknowledges_commit)


def test_backup_in_a_cluster_without_records_promotes_no_stale_or_empty_node() -> None:
    with service(2, "--mode=adaptive", "--rejoin=auto") as database:

        def run(line: str) -> str:
            return database.shell("worker1", line)

        run("pcs node standby worker1 --wait=120")
        wait_for("a commit", database.acknowledges_commit)
        rows = database.ask("select count(*) from commits")
        run("pcs resource update db synchronous=true && pcs config backup /root/b")
        restore = "paceline service remove db && pcs config restore /root/b.tar.bz2"
        run(f"{restore} && pcs node standby worker2 && pcs node unstandby worker1")
        wait_until_shown(database, "worker1", "not promoted: the latest commits may be only on")

        run(f"pcs node standby worker1 --wait=120 && rm -r {DATA} && pcs node unstandby worker1")
        wait_until_shown(database, "worker1", "waiting for the service's database")
        run("pcs node unstandby worker2")
        wait_until_shown(database, "worker1", "worker2 is not promoted")
        run("paceline service switchover db worker2 --accept-data-loss")
        assert database.wait_until_whole() == "worker2"
        assert database.ask("select count(*) from commits") == rows


def test_export_sets_up_a_new_database_on_empty_nodes_only_with_permission() -> None:
    with service(2, "--mode=adaptive") as database:
        database.shell("worker1", "cibsecret unstash db replication_password; pcs status wait")
        database.shell("worker1", "pcs cluster export /root/c.yaml --with-secrets")
        database.shell("worker1", "paceline service remove db")
        database.lab.shell_everywhere(f"rm -r {DATA}")
        database.shell("worker1", "pcs cluster apply /root/c.yaml")
        wait_until_shown(database, "worker1", "node attribute worker1 db-may-begin=yes")
        database.shell("worker1", "pcs node attribute worker1 db-may-begin=yes")
        wait_until_shown(database, "worker1", "streaming;")


def test_agent_reports_what_it_may_not_do_to_make_commits_safe() -> None:
    with service(2, "--mode=synchronous") as database:

        def run(line: str) -> str:
            return database.shell("worker1", line)

        reload = f"kill -HUP $(head -n 1 {DATA}/postmaster.pid)"
        run("pcs resource unmanage db-clone && pcs status wait")
        run(f"""sed -i 's/"worker2"/"unverified worker2"/' {DATA}/paceline.conf && {reload}""")
        wait_until_shown(database, "worker1", "worker2 cannot confirm commits")
        run("pcs resource manage db-clone")
        wait_for("a commit", database.acknowledges_commit)

        run(f"sed -i '/^local/s/peer/md5/' {DATA}/pg_hba.conf && {reload}")
        run(f"rm {DATA}/paceline.verified")
        wait_until_shown(database, "worker1", "may not wait for standbys until its next WAL file")
        assert "copies=1" in run("pcs node attribute")
        run(f"sed -i '/^local/s/md5/peer/' {DATA}/pg_hba.conf && {reload}")
        wait_for("the guarantee", lambda: "copies=2" in run("pcs node attribute"))
