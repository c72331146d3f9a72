"""What the cluster says about commits is true, and its advice works as printed."""

import re
from collections.abc import Iterator
from contextlib import closing

import paf_guide
import pytest
from postgresql_labs import at_rest, overview, service, wait_until_shown
from real_things import need_programs
from terminal_screen import Terminal
from tests.harness.labs import CheckedLab
from web_ui import signed_in

from paceline.lab.postgresql.database import (
    ADDRESS,
    DISK_MIB,
    Database,
    wait_for,
)
from paceline.lab.postgresql.faults import Task
from paceline.lab.postgresql.main import play

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long]

RESET, TERMINATE = (f"runuser .* -c '{verb}[^']*'" for verb in ("ALTER", "SELECT"))
NOTED_OVERRIDE = "grep -r 'ROLE client' /run/resource-agents/paceline-db"
TEN_MB = "select pg_logical_emit_message(true, 'lost', repeat('x', 10 << 20))"


def test_dialogue_and_web_ui_propose_the_adaptive_mode() -> None:
    need_programs(*paf_guide.PROGRAMS)
    with CheckedLab("pgq", nodes=2, disk_mib=DISK_MIB) as lab:
        Database(lab).set_up_cluster()
        one, add = lab.nodes[0], "paceline service add postgresql db"
        with closing(Terminal(one, f"{add} --address {ADDRESS}/24 --dry-run", "xterm")) as script:
            script.sees("ended 0")
            assert b"synchronous=adaptive" in script.sent
        with signed_in(lab, address="#add-service/postgresql") as browser:
            browser.fill("[name=address]", f"{ADDRESS}/24")
            browser.check_view("add-service-postgresql")
            browser.click("button", "Add the service")
            browser.sees("#action-command", "--mode=adaptive")
            browser.sees("#confirm:enabled")
        with closing(Terminal(one, add, "xterm")) as terminal:
            terminal.sees("Virtual IP address")
            terminal.press(f"{ADDRESS}/24\n")
            terminal.sees(r"\[adaptive\]:")
            terminal.press("\n")
            terminal.sees("ended 0")
        assert "Replication: adaptive" in one.shell("paceline service show db").out


@pytest.mark.safety("0.4.0")
def test_no_commit_is_lost_after_alter_system_has_ended_the_wait_for_standbys() -> None:
    step = Task(chore="ALTER SYSTEM ends the waiting, then a power cut")
    with (
        service(3, "--mode=synchronous", "--rejoin=auto") as database,
        database.clients(),
        database.lab.booting_at_once(),
    ):
        assert play(database, [step], print) == []


@pytest.fixture(scope="module")
def database() -> Iterator[Database]:
    with service(2, "--mode=adaptive", "--rejoin=auto") as made:
        yield made


def follow_advice(database: Database, node: str, command: str) -> None:
    def find() -> re.Match[str] | None:
        return re.search(command, database.lab.node(node).shell("paceline overview").out)

    found = wait_for(f"the advice {command}", find)
    database.shell(node, found[0])


@pytest.mark.expects("paceline")
@pytest.mark.safety("0.6.0")
def test_no_commit_is_lost_after_the_advice_on_a_lowered_role(database: Database) -> None:
    lab, (primary, (standby,)) = database.lab, at_rest(database)
    database.administer(primary, "alter role client set synchronous_commit = off")
    wait_until_shown(database, primary, "ROLE client lowers")
    # The standby's monitor would miss a setting that comes and goes between two of its runs.
    wait_for("the standby's monitor", lambda: database.shell(standby, NOTED_OVERRIDE))
    with database.clients():
        database.wait_for_commits()
        follow_advice(database, primary, RESET)
        wait_until_shown(database, primary, f"open sessions of client on {primary}")
        database.shell(primary, "kill -KILL $(pgrep -o -f bin/paceline-daemon)")
        wait_until_shown(database, primary, "No standby could take over")
        database.wait_until_whole()
        for node in (primary, standby):
            follow_advice(database, node, TERMINATE)
            wait_for("their end", lambda x=node: f"client on {x}" not in overview(database, x))
        at_rest(database)
        database.wait_for_commits()
        database.cut_replication(primary)
        assert not database.acknowledges_commit()
        database.strike(lambda: lab.crash(primary))
        wait_for("a new primary", lambda: database.find_primary(0) == standby)
        lab.boot_fenced(primary)
        assert database.wait_until_whole() == standby
        assert database.judge() == []
        assert "lost commits" not in overview(database, standby)


@pytest.mark.parametrize("rejoin", ["auto", "manual"])
def test_wal_of_a_cut_off_primary_is_reported_and_kept(database: Database, rejoin: str) -> None:
    database.shell("worker1", f"paceline service update db --mode asynchronous --rejoin {rejoin}")
    lab, (old, (new,)) = database.lab, at_rest(database)
    database.shell(old, f"pcs stonith update power 'pcmk_delay_base={old}:40s;{new}:90s' --wait")

    def write_alone() -> None:
        lab.cut(old, new)
        database.ask(TEN_MB)
        wait_until_shown(database, old, f"lost contact with {new}")
        wait_for("a monitor", lambda: "copies=1" in database.shell(old, "pcs node attribute"))
        said = (
            lab.node(old)
            .shell("paceline overview; paceline service show db; paceline service list")
            .out
        )
        assert f"new commits of db on {old} may be lost" in " ".join(said.split())
        assert not re.search("standby could take over|cannot fail over", said)
        assert database.acknowledges_commit()

    database.strike(write_alone)
    wait_for("a new primary", lambda: database.find_primary(0) == new)
    lab.boot_fenced(old)
    surplus = rf"10\.\d MB of WAL that {new} lacks \((\S+) to (\S+) on timeline (\d+)\)"
    if rejoin == "manual":
        wait_for("the amount", lambda: re.search(surplus, overview(database, new)))
        said = database.shell(new, f"paceline service rejoin db {old} --base-backup")
        assert re.search(surplus, said)
    warning = rf"{surplus}\. It is kept in (\S+\d)"
    found = wait_for("the warning", lambda: re.search(warning, overview(database, new)))
    start, end, timeline, kept = found.groups()
    assert ("diverged" if rejoin == "auto" else "replaced") in kept
    dump = f"$(ls /usr/lib/postgresql/*/bin/pg_waldump | tail -n 1) -p {kept} -t {timeline}"
    records = database.shell(old, f"{dump} -s {start} -e {end} -r Transaction")
    assert records.count("COMMIT") >= 2
    with signed_in(lab, new, address="#services/db") as browser:
        browser.sees("#view", f"loss of contact and the fencing.*Last rejoin of {old}.*MB of WAL")
        browser.check_view("service-postgresql")
    follow_advice(database, old, r"rm /\S+paceline.lost")
    wait_for("its end", lambda: "lost commits" not in overview(database, new))
    assert "set aside" not in overview(database, new)
