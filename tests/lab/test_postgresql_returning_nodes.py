"""Two nodes are each confirmed to be off while the other runs, and then they meet again."""

import pytest
from postgresql_labs import overview, service, wait_until_shown

from paceline.lab.postgresql.database import DATA, Database, wait_for

pytestmark = [
    pytest.mark.lab,
    pytest.mark.large,
    pytest.mark.long,
    pytest.mark.extra,
    pytest.mark.safety("0.8.0"),
]
STARTED = "select pg_postmaster_start_time()"
ROWS = "select string_agg(word, ' ' order by word) from words"


def confirm_off(database: Database, survivor: str, absent: str) -> None:
    line = f"paceline stonith confirm {absent} --yes"
    wait_for("the confirmation", lambda: database.lab.node(survivor).shell(line).is_ok)


def serve_alone_in_turn(database: Database, first: str, second: str) -> None:
    """`second` takes over and commits. In the end `first` runs alone, and has not heard of that."""
    lab = database.lab
    # After a pulled plug, no fence device answers.
    database.shell(first, "pcs stonith disable power --force")
    if database.wait_until_whole() != first:
        database.shell(first, f"paceline service switchover db {first}")
    assert database.wait_until_whole() == first
    database.administer(first, "create table words (word text)")
    wait_for("the table", lambda: database.administer(second, "select count(*) from words"))
    lab.crash(first)
    confirm_off(database, second, first)
    wait_for("a new primary", lambda: database.find_primary(0) == second)
    database.administer(second, f"insert into words values ('{second}')")
    lab.crash(second)
    lab.boot(first)
    confirm_off(database, first, second)
    wait_until_shown(database, first, "No node is promoted")


@pytest.mark.parametrize(("first", "second"), [("worker1", "worker2"), ("worker2", "worker1")])
def test_node_with_the_later_election_becomes_the_primary_when_it_returns(first, second) -> None:
    with service(2, "--rejoin=auto") as database:
        serve_alone_in_turn(database, first, second)
        database.shell(first, "pcs property set cluster-recheck-interval=14min")
        database.lab.boot(second)
        assert database.wait_until_whole() == second
        assert database.administer(second, ROWS) == second


@pytest.mark.parametrize("chosen", ["worker1", "worker2"])
def test_split_brain_waits_for_the_choice_of_a_copy(chosen) -> None:
    with service(2, "--rejoin=auto") as database:
        serve_alone_in_turn(database, "worker1", "worker2")
        database.shell("worker1", "paceline service switchover db worker1 --accept-data-loss")
        database.administer("worker1", "insert into words values ('worker1')")
        serving = database.administer("worker1", STARTED)
        database.lab.boot("worker2")
        wait_for("the problem", lambda: "split brain" in overview(database, "worker1"))
        database.shell("worker1", "pcs status wait 120")
        command = f"paceline service switchover db {chosen} --accept-data-loss"
        print(database.lab.node("worker1").shell("paceline overview; paceline service show db").out)
        assert command in overview(database, "worker1")
        assert database.administer("worker1", STARTED) == serving
        assert not database.shell("worker2", f"ls -d {DATA}.*ed-* 2>/dev/null || true")

        print(database.shell("worker1", command))
        assert database.wait_until_whole() == chosen
        assert [database.administer(node, ROWS) for node in database.names] == [chosen] * 2
        assert "split brain:" not in overview(database, "worker1")
