"""PostgreSQL on two virtual machines with a witness and watchdogs, of which one is paused."""

from collections.abc import Iterator

import paf_guide
import pytest
from real_things import need_programs
from tests.harness.history import find_reset
from tests.harness.labs import CheckedLab

from paceline.lab.postgresql import pauses
from paceline.lab.postgresql.chores import Scene
from paceline.lab.postgresql.database import DISK_MIB, WAIT_S, Database, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.safety("0.8.0")]

either_clock = pytest.mark.parametrize("stops_clock", [True, False], ids=["stopped", "jump"])
either_clock_for_long = pytest.mark.parametrize(
    "stops_clock",
    [True, pytest.param(False, marks=pytest.mark.expects("paceline"))],
    ids=["stopped", "jump"],
)
"""After a jump beyond `WatchdogSec`, systemd may restart the daemon before it resets the node."""


@pytest.fixture(scope="module")
def database() -> Iterator[Database]:
    need_programs(*paf_guide.PROGRAMS, "/usr/bin/corosync-qnetd")
    options = {"nodes": 3, "disk_mib": DISK_MIB, "watchdogs": True, "stoppable_clocks": True}
    with CheckedLab("pgp", **options) as lab, lab.booting_at_once():
        database = Database(lab, has_witness=True)
        database.set_up_cluster()
        database.add("--rejoin=auto")
        with database.clients():
            yield database


def prepare(database: Database, *, primary: str, paused: str, stops_clock: bool) -> pauses.Pause:
    """Wait until this primary commits on both nodes."""
    (standby,) = set(database.names) - {primary}
    if database.wait_until_whole() != primary:
        words = ["paceline", "service", "switchover", "db", primary]
        database.lab.node(primary).run(words, timeout_s=WAIT_S).check()
    assert database.wait_until_whole() == primary
    wait_for("a guarantee", lambda: "copies=2" in database.shell(primary, "pcs node attribute"))
    database.wait_for_commits()
    scene = Scene(database=database, primary=primary, standby=standby)
    partner = standby if paused == primary else primary
    return pauses.Pause(scene=scene, node=paused, partner=partner, stops_clock=stops_clock)


@either_clock
@pytest.mark.parametrize("paused", ["worker1", "worker2"], ids=["primary", "standby"])
def test_pause_below_the_tolerance_resets_nobody(
    database: Database, paused: str, stops_clock: bool
) -> None:
    pause = prepare(database, primary="worker1", paused=paused, stops_clock=stops_clock)
    assert pauses.pause_briefly(pause) == []
    assert database.wait_until_whole() == "worker1"
    assert database.judge() == []


@either_clock_for_long
@pytest.mark.parametrize("paused", ["worker1", "worker2"])
def test_paused_primary_resets_itself_and_the_elected_one_stays(
    database: Database, paused: str, stops_clock: bool
) -> None:
    pause = prepare(database, primary=paused, paused=paused, stops_clock=stops_clock)
    assert pauses.pause_until_fenced(pause) == []
    assert database.wait_until_whole() == pause.partner
    assert database.judge() == []
    assert "reset itself" in find_reset(database.lab.node(pause.partner), paused)


@either_clock_for_long
@pytest.mark.parametrize("paused", ["worker1", "worker2"], ids=["primary", "standby"])
def test_paused_node_waits_for_a_partner_that_went_on_alone_and_died(
    database: Database, paused: str, stops_clock: bool
) -> None:
    pause = prepare(database, primary="worker1", paused=paused, stops_clock=stops_clock)
    assert pauses.pause_and_lose_partner(pause) == []
    assert database.wait_until_whole() == pause.partner
    assert database.judge() == []
