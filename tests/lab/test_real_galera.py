"""MariaDB with Galera under the unchanged agent: after a power cut of all, no row is lost."""

import pytest
from real_things import need_programs, run, settle, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab, Member

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.extra]

MEMBERS = "gcomm://worker1,worker2,worker3"
PREPARE = """set -e
install -d -o mysql -g mysql /var/lib/mysql /run/mysqld /var/log/mysql
cat >/etc/mysql/mariadb.conf.d/60-galera.cnf <<END
[mysqld]
bind-address=0.0.0.0
binlog_format=ROW
innodb_autoinc_lock_mode=2
innodb_log_file_size=8M
innodb_buffer_pool_size=16M
innodb_use_native_aio=0
wsrep_on=ON
wsrep_sst_method=rsync
wsrep_provider=/usr/lib/galera/libgalera_smm.so
wsrep_provider_options="gcache.size=8M;gcache.page_size=8M"
wsrep_cluster_address={members}
wsrep_node_address={address}
END
mariadb-install-db --user=mysql --wsrep-on=OFF --skip-test-db
"""
CREATE = (
    f"pcs resource create db galera enable_creation=true wsrep_cluster_address={MEMBERS}"
    " meta master-max=3 ordered=true op promote timeout=300s on-fail=block --master"
)


def query(node: Member, sql: str) -> str:
    return node.shell(f'mariadb -N -B -e "{sql}"').out.strip()


def wait_for_members(lab: Lab, *nodes: Member) -> None:
    sql = "show status where variable_name in ('wsrep_cluster_size', 'wsrep_local_state_comment')"
    wanted = {"wsrep_cluster_size", str(len(nodes)), "wsrep_local_state_comment", "Synced"}
    wait_until(
        lambda: all(set(query(node, sql).split()) == wanted for node in nodes), lambda: status(lab)
    )
    settle(nodes[0])


def test_node_with_the_last_write_bootstraps_after_a_power_cut_of_all() -> None:
    need_programs("/usr/sbin/mariadbd", "/usr/lib/galera/libgalera_smm.so", "/usr/bin/rsync")
    with CheckedLab("galera", nodes=3) as lab:
        one, two, three = lab.nodes
        set_up(lab, lambda line: None)
        for node in lab.nodes:
            run(node, PREPARE.format(members=MEMBERS, address=node.address))
        run(one, "pcs stonith create power fence_lab pcmk_reboot_action=off")
        run(one, CREATE)
        wait_for_members(lab, one, two, three)
        query(one, "create database app; create table app.t (n int primary key)")
        query(one, "insert into app.t values (1)")

        lab.crash(one.name)
        wait_for_members(lab, two, three)
        run(two, "mariadb -e 'insert into app.t values (2)'")
        lab.crash(two.name)
        lab.crash(three.name)
        for node in lab.nodes:
            lab.boot(node.name)
        wait_for_members(lab, one, two, three)
        assert [query(node, "select sum(n) from app.t") for node in lab.nodes] == ["3"] * 3
        logs = "".join(run(node, "paceline agent-log db --full") for node in lab.nodes)
        assert "to be our bootstrap node" in logs
