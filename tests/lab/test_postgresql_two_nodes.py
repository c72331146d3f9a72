"""PostgreSQL on two nodes, in the mode that the guide recommends for them."""

import pytest
from postgresql_labs import POSTMASTER, overview, service

from paceline.lab.postgresql.database import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.large]


def test_survivor_goes_on_alone_and_the_other_node_rejoins_with_every_commit() -> None:
    with service(2, "--mode=adaptive", "--rejoin=auto") as database, database.clients():
        lab = database.lab
        wait_for(
            "a guarantee", lambda: "copies=2" in database.shell("worker1", "pcs node attribute")
        )
        database.wait_for_commits()
        database.strike(lambda: lab.crash("worker1"))
        wait_for("a new primary", lambda: database.find_primary(0) == "worker2")
        database.wait_for_commits()
        lab.boot_fenced("worker1")
        assert database.wait_until_whole() == "worker2"
        assert database.judge() == []


@pytest.mark.long
def test_servers_that_were_stopped_in_maintenance_return_with_every_commit() -> None:
    with service(2, "--mode=adaptive") as database, database.clients():
        database.wait_for_commits()
        database.shell("worker1", "paceline service maintenance db")
        for node in ("worker2", "worker1"):
            database.shell(node, f"kill -INT {POSTMASTER}")
        wait_for("the check", lambda: "does not serve clients" in overview(database, "worker1"))
        assert "DOWN" not in overview(database, "worker1")
        print(database.shell("worker1", "paceline service unmaintenance db; paceline history"))
        database.wait_until_whole()
        database.wait_for_commits()
        assert "Failed" not in database.shell("worker1", "pcs status")
        assert database.judge() == []
