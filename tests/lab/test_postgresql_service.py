"""`paceline service add postgresql` on empty nodes, and a short part of `./dev postgresql`.

The tests share three nodes and run in order.
"""

import json
from collections.abc import Iterator

import paf_guide
import pytest
from real_things import need_programs, run
from tests.harness.labs import CheckedLab

from paceline.lab.postgresql.database import DISK_MIB, Database, wait_for
from paceline.lab.postgresql.faults import Fault, Kind, inject
from paceline.lab.postgresql.main import play

pytestmark = [pytest.mark.lab, pytest.mark.large]


@pytest.fixture(scope="module")
def added() -> Iterator[tuple[Database, str]]:
    need_programs(*paf_guide.PROGRAMS)
    with CheckedLab("pgs", nodes=3, disk_mib=DISK_MIB) as lab:
        database = Database(lab)
        database.set_up_cluster()
        yield database, database.add("--synchronous", "--rejoin=auto")


def test_replication_password_is_not_shown_anywhere(added: tuple[Database, str]) -> None:
    database, printed = added
    node = database.lab.nodes[1]
    password = run(node, "cibsecret get db replication_password").strip()
    assert len(password) >= 32
    shown = run(node, "cibadmin -Q; paceline agent-log; cat /var/lib/postgresql/*/db/*.conf")
    assert "paceline_replication" in shown
    assert password not in printed + shown


def test_no_commit_is_lost_in_a_power_cut_a_partition_and_a_switchover(
    added: tuple[Database, str],
) -> None:
    database = added[0]
    node = database.lab.nodes[0]
    # Both standbys are cut off before the power cut, so that the primary diverges.
    power_cut, *others = (Fault(kind=k, hits_primary=True, standby=0, lagging=2) for k in Kind)
    with database.clients():
        database.wait_for_commits()
        inject(database, power_cut, node.name)
        wait_for("a new primary", lambda: database.find_primary(1))
        database.lab.boot_fenced(node.name)
        with database.lab.booting_at_once():
            assert database.judge_isolated(database.wait_until_whole()) == []
            assert run(node, "cat /var/lib/postgresql/*/db.diverged-*/PG_VERSION")
            assert play(database, others, print) == []

    def find_shown() -> dict | None:
        shown = json.loads(run(node, "paceline service show db --output-format=json"))
        return shown if sum(one["state"] == "streaming" for one in shown["members"]) == 2 else None

    shown = wait_for("both standbys in 'service show'", find_shown)
    assert shown["primary"] == shown["last_election"]["node"] == database.find_primary(2)
    assert f"Compared {shown['members'][0]['node']} at " in shown["last_election"]["reason"]
    assert "pg_rewind" in shown["members"][0]["last_rejoin"]


def test_standbys_follow_a_new_primary_without_waiting_for_their_next_try(
    added: tuple[Database, str],
) -> None:
    database = added[0]
    old = database.wait_until_whole()
    never = "alter system set wal_retrieve_retry_interval = '1h'; select pg_reload_conf()"
    for name in database.lab.spec.node_names:
        database.administer(name, never)
    inject(database, Fault(kind=Kind.SWITCHOVER, hits_primary=True, standby=0, lagging=0), old)
    assert database.wait_until_whole() != old
