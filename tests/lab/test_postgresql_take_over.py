"""A database with Debian's layout is taken over, and its cluster is later rebuilt without it."""

import paf_guide
import pytest
from real_things import need_programs, run
from tests.harness.labs import CheckedLab

from paceline.lab.postgresql.database import ADDRESS, DISK_MIB, Database, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.safety("0.8.0")]

ETC = f"/etc/postgresql/{paf_guide.VERSION}"
ADD = f"paceline service add postgresql db --address {ADDRESS}/24"
INSTALL = f"""set -e
rm -rf {ETC} {paf_guide.DATA}
install -d -o postgres -g postgres /var/lib/postgresql /etc/postgresql /run/postgresql
install -d -m 1775 -g postgres /var/log/postgresql
pg_createcluster --locale C -o ssl=off {paf_guide.VERSION} main -- --no-sync
echo 'host all all all scram-sha-256' >>{ETC}/main/pg_hba.conf
{paf_guide.CONTROL} start
"""
LOG_IN = "psql -w 'host={} dbname=postgres user=client password=campaign' -Atc 'select 42' 2>&1"


def test_nobody_new_logs_in_and_a_restore_elects_no_empty_database() -> None:
    need_programs(*paf_guide.PROGRAMS)
    with CheckedLab("pgt", nodes=2, disk_mib=DISK_MIB) as lab:
        database, (one, two) = Database(lab), lab.nodes
        database.set_up_cluster()
        run(one, INSTALL)
        database.administer("worker1", "create table old ()")
        run(one, f"{paf_guide.CONTROL} stop")
        assert "add --from worker1" in one.shell(f"{ADD} --take-over").err
        assert "--clients NETWORK" in one.shell(f"{ADD} --from worker1").err
        database.add("--from=worker1", f"--clients={lab.client.address}/32")
        assert database.wait_until_whole() == "worker1"
        assert lab.client.shell(LOG_IN.format(ADDRESS)).out == "42\n"
        for host in (ADDRESS, one.address, two.address):
            assert "rejects connection" in two.shell(LOG_IN.format(host)).out
        assert "sslmode=require" in database.administer("worker2", "show primary_conninfo")

        database.shell("worker1", "pcs config backup /root/all && paceline service remove db")
        run(two, f"rm -rf {paf_guide.DATA}")
        run(one, INSTALL)
        database.shell("worker1", "pcs config restore /root/all.tar.bz2")
        wait_for("the wait", lambda: "waits for its data" in one.shell("paceline overview").out)
        print(one.shell("pcs status wait 60; paceline overview; paceline service show db").out)
        assert "db-election" not in run(one, "pcs node attribute")
        assert not lab.client.shell(f"pg_isready -t 2 -h {ADDRESS}").is_ok
