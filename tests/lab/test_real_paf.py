"""PostgreSQL under the unchanged PAF agent, set up by its quick start (`paf_guide`).

The tests share three nodes and run in order. After each fault, every row that the client saw
committed must be on the primary.
"""

from collections.abc import Iterator

import paf_guide
import pytest
from real_things import need_programs, run, settle, status
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import PASSWORD, set_password
from paceline.lab.lab import Lab, Member

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.in_order]

ADDRESS = "192.168.222.30"
ROWS_PER_WRITE = 1000


class Database:
    """The cluster as its client sees it."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.committed = 0

    def ask(self, sql: str) -> str:
        return self.lab.client.shell(paf_guide.psql(ADDRESS, sql)).out.strip()

    def wait_for(self, primary: str, standbys: str) -> None:
        """Wait until this node answers as the primary and streams to those, and all is at rest."""
        sql = (
            "select current_setting('primary_conninfo'),"
            " string_agg(application_name, ' ' order by application_name)"
            " from pg_stat_replication where state = 'streaming' and not pg_is_in_recovery()"
        )
        wanted = f"application_name={primary}|{standbys}"
        wait_until(lambda: self.ask(sql).endswith(wanted), lambda: status(self.lab))
        settle(self.lab.node(primary))

    def write(self) -> None:
        insert = f"insert into rows select generate_series(1, {ROWS_PER_WRITE})"
        run(self.lab.client, paf_guide.psql(ADDRESS, insert))
        self.committed += ROWS_PER_WRITE

    def check_rows(self) -> None:
        assert self.ask("select count(*) from rows") == str(self.committed)


def set_up_cluster(lab: Lab) -> None:
    first, names = lab.nodes[0], " ".join(lab.spec.node_names)
    # Two links, as the guide advises: the last test cuts the one that replication uses.
    nodes = " ".join(f"{one.name} addr={' addr='.join(one.addresses)}" for one in lab.nodes)
    set_password(lab)
    lines = [
        f"pcs host auth -u hacluster -p {PASSWORD} {names}",
        f"pcs cluster setup cluster_pgsql {nodes}",
        "pcs cluster disable --all",
        "pcs cluster start --all --wait",
        *paf_guide.DEFAULTS,
        "pcs cluster cib fencing.xml",
    ]
    for name in lab.spec.node_names:
        lines += [
            f"pcs -f fencing.xml stonith create fence_vm_{name} fence_lab"
            f" pcmk_host_check=static-list pcmk_host_list={name} port={name}",
            f"pcs -f fencing.xml constraint location fence_vm_{name} avoids {name}=INFINITY",
        ]
    lines += ["pcs cluster cib-push scope=configuration fencing.xml"]
    lines += paf_guide.resource_lines(ADDRESS)
    for line in lines:
        first.shell(f"cd /root && {line}", timeout_s=300).check()


@pytest.fixture(scope="module")
def database() -> Iterator[Database]:
    need_programs(*paf_guide.PROGRAMS)
    with CheckedLab("paf", nodes=3) as lab:
        paf_guide.set_up_replication(lab.nodes, run, ADDRESS, "ens33")
        set_up_cluster(lab)
        database = Database(lab)
        database.wait_for("worker1", "worker2 worker3")
        run(lab.client, paf_guide.psql(ADDRESS, "create table rows (number int)"))
        yield database


def score(node: Member, of: str) -> int:
    line = f"crm_attribute -N {of} -l forever -n master-pgsqld -G -q"
    return int(node.shell(line).out or -1)


def test_switchover_promotes_the_chosen_standby_without_a_failure(database: Database) -> None:
    node = database.lab.node("worker1")
    database.write()
    wait_until(lambda: score(node, "worker2") > 0, lambda: status(database.lab))
    node.shell("pcs resource move --wait --master pgsqld-clone worker2", timeout_s=600).check()
    run(node, "pcs resource clear pgsqld-clone")
    database.wait_for("worker2", "worker1 worker3")
    database.check_rows()
    assert "fail-count" not in run(node, "cibadmin -Q")


def test_private_attribute_is_read_on_every_node_and_shown_nowhere(database: Database) -> None:
    first = database.lab.node("worker1")
    run(first, "attrd_updater --private --name unseen --update 42")
    for node in database.lab.nodes:
        query = "attrd_updater --name unseen --query --node worker1"
        wait_until(lambda n=node, q=query: 'value="42"' in n.shell(q).out, lambda: "not read")
    assert "unseen" not in run(first, "cibadmin -Q; pcs status --full; paceline history")


def test_killed_primary_is_recovered_in_place(database: Database) -> None:
    primary = database.lab.node("worker2")
    database.write()
    run(primary, f"kill -9 $(head -n 1 {paf_guide.DATA}/postmaster.pid)")
    wait_until(lambda: "fail-count" in run(primary, "cibadmin -Q"), lambda: status(database.lab))
    database.wait_for("worker2", "worker1 worker3")
    database.check_rows()


def test_power_cut_promotes_the_standby_that_has_all_rows(database: Database) -> None:
    lab = database.lab
    node, standbys = lab.node("worker1"), ("worker1", "worker3")
    wait_until(lambda: all(score(node, one) > 0 for one in standbys), lambda: status(lab))
    # The cluster would choose the standby with the better score, so that one is made to lag.
    current, lagging = sorted(standbys, key=lambda one: score(node, one))
    lab.cut("worker2", lagging, device="ens33")
    database.write()
    lab.crash("worker2")
    database.wait_for(current, lagging)
    database.check_rows()
    assert "worker2" in run(node, "pcs stonith history")
    database.write()
    database.check_rows()
