"""MariaDB's replication under the unchanged agent: the standby takes over with the last row."""

import time

import pytest
from real_things import need_programs, run, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab import layout
from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.extra]

ADDRESS = layout.virtual_address()
YOUNG_S = 10
"""The primary is lost this soon after its first promotion, before the standby's next monitor."""
PREPARE = """set -e
install -d -o mysql -g mysql /var/lib/mysql /run/mysqld /var/log/mysql
cat >/etc/mysql/mariadb.conf.d/60-replication.cnf <<END
[mysqld]
bind-address=0.0.0.0
skip-name-resolve
server_id={number}
log_bin=binlog
innodb_log_file_size=8M
innodb_buffer_pool_size=16M
innodb_use_native_aio=0
END
mariadb-install-db --user=mysql --skip-test-db --skip-log-bin
setsid -f mariadbd --user=mysql >/dev/null 2>&1 </dev/null
until mariadb-admin ping 2>/dev/null; do sleep 0.2; done
mariadb <<END
set sql_log_bin = 0;
create database app; create table app.t (n int primary key);
grant select, insert on app.* to app identified by 'secret';
grant all on *.* to repl identified by 'secret', repl@localhost identified by 'secret';
set global gtid_slave_pos = '0-1-1'; -- The agent elects no server that has no position.
shutdown;
END
while [ -e /run/mysqld/mysqld.pid ]; do sleep 0.2; done
"""
CREATE = f"""set -e
pcs stonith create power fence_lab pcmk_reboot_action=off
pcs resource create db ocf:heartbeat:mariadb 'node_list=worker1 worker2' \\
    replication_user=repl replication_passwd=secret promotable notify=true --disabled
pcs resource create vip IPaddr2 ip={ADDRESS} cidr_netmask=24
pcs constraint colocation add vip with Promoted db-clone
pcs constraint order promote db-clone then start vip
pcs resource enable db-clone
"""


def query(lab: Lab, sql: str) -> str:
    login = f"--connect-timeout=1 -h {ADDRESS} -u app -psecret"
    return lab.client.shell(f'mariadb --no-defaults {login} -N -B -e "{sql}"').out.strip()


def test_standby_takes_over_soon_after_the_first_promotion() -> None:
    need_programs("/usr/sbin/mariadbd", "/usr/bin/bc")
    with CheckedLab("maria", nodes=2) as lab:
        set_up(lab, lambda line: None)
        for number, node in enumerate(lab.nodes, start=1):
            run(node, PREPARE.format(number=number))
        run(lab.nodes[0], CREATE)
        primary = wait_until(lambda: query(lab, "select @@hostname"), lambda: status(lab))
        time.sleep(YOUNG_S)
        assert query(lab, "insert into app.t values (1); select sum(n) from app.t") == "1"

        lab.crash(primary)
        began = time.monotonic()
        write = "insert ignore into app.t values (2); select sum(n) from app.t"
        total = wait_until(lambda: query(lab, write), lambda: status(lab))
        print(f"writable again after {time.monotonic() - began:.1f} s")
        assert total == "3"
