"""`docs/guide/shared-storage.md` through a power cut, and agents that need our tools.

Agents and scripts are the distribution's, unchanged, on machines where Paceline is installed. Only
`controld` is ours, as wherever Pacemaker is not installed.
"""

import re
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from on_machines import Writer, boots, cluster_of_machines, done, wait_for
from tests.guide_pages import Block, section

from paceline.lab.lab import Lab, Member

DLM_POST_JOIN_DELAY_S = 30
pytestmark = pytest.mark.machines

CONSTRAINT = "drbd-fence-by-handler-data-copy-clone"
AS_POSTGRES = "runuser -u postgres --"
NO_DRBD = "ip rule {0} dport 7789 blackhole; ip rule {0} sport 7789 blackhole"
NOTIFIED = r"""#!/bin/sh
state=/run/notified
case $1 in
    meta-data) exec /usr/lib/ocf/resource.d/pacemaker/Stateful meta-data ;;
    monitor) exit "$(cat $state || echo 7)" ;;
    start) echo 0 >$state; [ "$(uname -n)" = worker2 ] || /usr/sbin/crm_master -l reboot -v 5 ;;
    promote) echo 8 >$state ;;
    demote) echo 0 >$state ;;
    stop) echo 7 >$state ;;
esac
[ $1 != notify ] || set -- "$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation"
env | sed -n "s/^OCF_RESKEY_CRM_meta_notify_/$1 /p" >>/root/notifications
"""


@pytest.fixture(scope="module")
def cluster() -> Iterator[Lab]:
    with cluster_of_machines() as made:
        yield made


@pytest.fixture
def lab(cluster: Lab) -> Iterator[Lab]:
    """The cluster; afterwards all stops cleanly, and it is configured as it was."""
    one = cluster.nodes[0]
    done(one, "pcs cluster cib >/root/before.xml; sync")
    yield cluster
    wait_for(one, "crm_mon -1", r"Online: \[ worker1 worker2 \]")
    done(one, "pcs property set stop-all-resources=true; crm_resource --wait")
    status = done(one, "crm_mon -1; pcs cluster cib-push /root/before.xml --config --wait")
    assert "Failed" not in status, status


def postgres_programs() -> Path:
    return max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent


def scripts(blocks: list[Block]) -> list[str]:
    """Return the blocks' commands, for the PostgreSQL that is installed."""
    programs = str(postgres_programs())
    return [block.text.replace("/usr/lib/postgresql/15/bin", programs) for block in blocks]


def holder_and_other(lab: Lab, resource: str, role: str = "") -> tuple[Member, Member]:
    """Wait until a resource runs and all is quiet; return its node, and the other."""
    one, two = lab.nodes
    pattern = rf"running on: (\w+) ?{role}$"
    text = wait_for(one, f"crm_resource --wait; crm_resource --locate -r {resource}", pattern)
    return (one, two) if one.name in re.findall(pattern, text, re.MULTILINE) else (two, one)


def sql(statement: str) -> str:
    return f'psql -U postgres -qtAX -c "{statement}"'


@contextmanager
def power_cut(lab: Lab, node: Member) -> Iterator[None]:
    """Take a machine's power. By the end its one fencing has switched it on again, and no other."""
    other = next(each for each in lab.nodes if each.name != node.name)
    done(other, "pcs stonith history cleanup")
    before = boots(lab, node.name), boots(lab, other.name)
    lab.crash(node.name)
    yield
    wait_for(other, "crm_mon -1", r"Online: \[ worker1 worker2 \]")
    (fencing,) = re.findall(
        r".*able to.*", done(other, "crm_resource --wait; stonith_admin -H '*'")
    )
    assert f"was able to reboot node {node.name} on behalf of paceline" in fencing
    assert (boots(lab, node.name) - 1, boots(lab, other.name)) == before


def test_a_file_system_moves_with_what_was_written(lab: Lab) -> None:
    [script] = scripts(section("shared-storage", "A file system on a shared disk"))
    done(lab.nodes[0], f"wipefs -qa /dev/vdb\n{script}")
    first, second = holder_and_other(lab, "files")
    done(first, f"echo kept >/srv/files/note; pcs resource ban site {first.name} --wait")
    assert done(second, "cat /srv/files/note") == "kept\n"
    assert not first.shell("mountpoint /srv/files").is_ok


def test_gfs2_goes_on_after_one_fencing_and_loses_nothing(lab: Lab, tmp_path: Path) -> None:
    one, two = lab.nodes
    lab.shell_everywhere("rm -f /usr/lib/ocf/resource.d/pacemaker/controld; sync")
    [script] = scripts(section("shared-storage", "GFS2"))
    done(one, script)
    # DLM asks for no fencing soon after a join, and never if the lost node is back by then.
    time.sleep(DLM_POST_JOIN_DELAY_S)
    # Without a lock, two nodes can append at one offset: see `gfs2_file_write_iter` in Linux.
    append = "echo {}-$i | flock /srv/shared/log dd of=/srv/shared/log oflag=append"
    append += " conv=notrunc,fsync"
    lost, left = (
        Writer(each, append.format(each.name), tmp_path / each.name) for each in lab.nodes
    )
    with lost.running, left.running:
        lost.wait_for_more()
        left.wait_for_more()
        with power_cut(lab, one):
            wait_for(two, "dlm_tool dump", r"fence result 1 pid \d+ result 0")
            left.wait_for_more()
    told = {f"{one.name}-{number}" for number in lost.acknowledged()}
    told |= {f"{two.name}-{number}" for number in left.acknowledged()}
    for node in lab.nodes:
        assert told <= set(done(node, "cat /srv/shared/log").split())


def test_drbd_loses_no_committed_row_and_its_scripts_place_and_lift_their_constraint(
    lab: Lab, tmp_path: Path
) -> None:
    on_both, *on_one = scripts(section("shared-storage", "DRBD"))
    for node in lab.nodes:
        done(
            node,
            f"echo 'global {{ usage-count no; }}' >/etc/drbd.d/global_common.conf\n{on_both}sync",
        )
    for block in on_one:
        done(lab.nodes[0], block)
    first, second = holder_and_other(lab, "db")
    done(first, sql("create table rows (number int)"))
    writer = Writer(first, sql("insert into rows values ($i)"), tmp_path / "committed")
    with writer.running:
        writer.wait_for_more()
        with power_cut(lab, first):
            # Until the constraint was seen, the peer must not come back and catch up.
            done(second, NO_DRBD.format("add"))
            wait_for(second, "journalctl -b -t crm-fence-peer.sh", "placed constraint")
            rows = wait_for(second, sql("select number from rows"), "^1$")
    assert writer.acknowledged() <= set(rows.split())
    assert CONSTRAINT in done(first, "cibadmin -Q -o constraints")
    done(second, sql("insert into rows values (0)") + "; " + NO_DRBD.format("del"))
    wait_for(first, "journalctl -b -t crm-unfence-peer.sh", f"Removed constraint '{CONSTRAINT}'")
    assert CONSTRAINT not in done(second, "cibadmin -Q -o constraints")
    assert "ds:UpToDate/UpToDate" in done(first, "cat /proc/drbd")


def test_postgresql_is_promoted_and_has_a_synchronous_standby(lab: Lab) -> None:
    one, two = lab.nodes
    programs, folder = postgres_programs(), "/var/lib/postgresql/data"
    done(one, f"""{AS_POSTGRES} {programs}/initdb --no-sync {folder}
        echo "listen_addresses = '*'" >>{folder}/postgresql.conf
        echo "wal_keep_size = 64MB" >>{folder}/postgresql.conf
        echo host replication all samenet trust >>{folder}/pg_hba.conf
        {AS_POSTGRES} {programs}/pg_ctl -D {folder} -l /dev/null start""")  # fmt: skip
    done(two, f"{AS_POSTGRES} {programs}/pg_basebackup -N -c fast -h {one.address} -D {folder}")
    done(one, f"""{AS_POSTGRES} {programs}/pg_ctl -D {folder} stop
        # With equal data the agent would let either be promoted.
        crm_attribute -l forever -N worker2 -n pg-data-status -v DISCONNECT
        pcs resource create pg ocf:heartbeat:pgsql pgctl={programs}/pg_ctl pgdata={folder} \
            rep_mode=sync node_list='worker1 worker2' master_ip={one.address} xlog_check_count=1 \
            tmpdir=/var/lib/postgresql/tmp op monitor interval=10s timeout=120s \
            monitor interval=9s timeout=120s role=Promoted promotable notify=true""")  # fmt: skip
    wait_for(one, "sleep 4; attrd_updater -Q -n pg-status", "PRI")
    wait_for(one, "sleep 4; attrd_updater -Q -n pg-status -N worker2", "HS:sync")
    done(one, sql("create table answers as select 42"))
    wait_for(two, sql("table answers"), "^42$")


def test_redis_is_promoted_and_then_its_replica(lab: Lab) -> None:
    for node in lab.nodes:
        done(node, r"printf 'protected-mode no\ndir /var/lib/redis\n' >/etc/redis.conf")
    done(lab.nodes[0], "pcs resource create store ocf:heartbeat:redis config=/etc/redis.conf "
                       "promotable notify=true")  # fmt: skip
    first, second = holder_and_other(lab, "store-clone", "Promoted")
    assert done(first, "redis-cli set answer 42") == "OK\n"
    wait_for(second, "redis-cli get answer", "^42$")
    done(first, f"pcs resource ban store-clone {first.name}")
    wait_for(second, "redis-cli role", "^master$")
    assert done(second, "redis-cli incr answer") == "43\n"


def test_every_action_of_a_clone_that_notifies_is_told_who_does_what(lab: Lab) -> None:
    one, agent = lab.nodes[0], "/usr/lib/ocf/resource.d/test/notified"
    for node in lab.nodes:
        script = f"mkdir -p {Path(agent).parent}; cat >{agent}; chmod +x {agent}; sync"
        node.run(["sh", "-ec", script], text=NOTIFIED).check()
    done(one, "pcs resource create notified ocf:test:notified promotable notify=true")
    holder_and_other(lab, "notified-clone", "Promoted")
    done(one, "pcs resource disable notified-clone --wait")
    seen = dict(line.split("=", 1) for line in done(one, "cat /root/notifications").splitlines())
    for both in ("start start_uname", "promote active_uname", "stop stop_uname"):
        assert sorted(seen[both].split()) == ["worker1", "worker2"], both
    for first in ("pre-promote promote_uname", "promote promote_uname", "demote master_uname"):
        assert seen[first].split() == ["worker1"], first
    assert seen["start master_uname"] == seen["post-start stop_uname"] == " "
