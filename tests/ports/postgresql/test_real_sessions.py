"""Sessions of a real server that outlive a lower `synchronous_commit`, and the advice for them."""

import shlex
import subprocess

import pytest
from tests.ports.postgresql.nodes import WAIT_S
from tests.ports.postgresql.real_nodes import RealNode

from paceline.agents.postgresql.premises import broken_premises
from paceline.model.postgresql.report import Fault
from paceline.model.postgresql.sessions import Lowered
from paceline.model.postgresql.wal import parse_lsn

pytestmark = [pytest.mark.lab, pytest.mark.large]


class Checks:
    def __init__(self, node: RealNode) -> None:
        self.node, self._lowered = node, Lowered()

    def faults(self) -> list[Fault]:
        seen = self.node.queries.observe()
        self._lowered = self._lowered.updated(seen.activity)
        return list(broken_premises(self.node.settings, seen, self._lowered))

    def follow_advice(self, code: str) -> None:
        (fault,) = self.faults()
        assert fault.code.startswith(code)
        self.node.sql(shlex.split(fault.command)[-1])


@pytest.fixture
def checks(one: RealNode) -> Checks:
    one.files.write("pg_hba.conf", "local all all trust\n")
    one.start_primary()
    one.sql("create role app login; create role other login")
    return Checks(one)


def level_in(session: "subprocess.Popen[str]") -> str:
    return session.communicate("show synchronous_commit", timeout=WAIT_S)[0].strip()


@pytest.mark.parametrize(
    ("scope", "removal"),
    [
        ("role app", ""),
        ("role app in database template1", ""),
        ("database template1", ""),
        ("role all", ""),
        ("role app", "alter role app set synchronous_commit = on"),
        ("role app", "alter role app rename to shop; alter role shop reset all"),
        ("role app", "drop role app"),
    ],
)
def test_advice_ends_only_the_sessions_with_the_old_value(
    one: RealNode, checks: Checks, scope: str, removal: str
) -> None:
    spared = [one.session("", "user=app dbname=template1")]
    assert not checks.faults()
    one.sql(f"alter {scope} set synchronous_commit = off")
    assert checks.faults()
    shown, ended = (one.session("", "user=app dbname=template1") for _ in range(2))
    if scope != "role all":
        spared.append(one.session("", "user=other"))
    if removal:
        one.sql(removal)
    else:
        checks.follow_advice("override-")
    assert level_in(shown) == "off"
    assert checks.faults()
    spared.append(one.session("", "user=other dbname=template1"))
    checks.follow_advice("old-sessions")
    one.wait_until(lambda: not checks.faults(), "the end of the fault")
    assert level_in(ended) == ""
    assert {level_in(each) for each in spared} == {"on"}


@pytest.mark.safety("0.6.0")
def test_running_statement_keeps_the_servers_old_value(one: RealNode, checks: Checks) -> None:
    def set_level(level: str) -> None:
        one.sql(f"alter system set synchronous_commit = {level}; select pg_reload_conf()")
        one.wait_until(lambda: one.sql("show synchronous_commit") == level, "the reload")

    set_level("off")
    idle = one.session("")
    loop = "insert into numbers select count(*) from numbers; commit; perform pg_sleep(0.05)"
    one.client("psql", "-qXc", f"do $$ begin loop {loop}; end loop; end $$")
    one.wait_until(one.numbers, "the first commit")
    assert [each.code for each in checks.faults()] == ["synchronous_commit"]
    set_level("on")
    one.set_standby_names("nobody")
    count = len(one.numbers())
    one.wait_until(lambda: len(one.numbers()) > count + 10, "commits that do not wait")
    checks.follow_advice("old-statements")
    one.wait_until(lambda: not checks.faults(), "the end of the fault")
    assert level_in(idle) == "on"


def test_commit_of_an_ended_session_may_be_only_in_memory(one: RealNode) -> None:
    one.add_settings("wal_writer_delay = 10s\nsynchronous_commit = off")
    one.start_primary()

    def is_unflushed() -> bool:
        end = one.sql("insert into numbers values (1); select pg_current_wal_insert_lsn()")
        seen = one.queries.observe()
        assert seen.inserted_lsn >= parse_lsn(end)
        return seen.lsn < parse_lsn(end)

    one.wait_until(is_unflushed, "a commit that is not flushed")


@pytest.mark.parametrize("scope", ["role postgres", "database postgres"])
def test_monitors_own_setting_does_not_hide_that_of_the_server(
    one: RealNode, checks: Checks, scope: str
) -> None:
    one.sql(f"alter {scope} set synchronous_commit = on")
    assert not checks.faults()
    one.add_settings("synchronous_commit = off")
    one.instance.reload()
    client = "user=app dbname=template1"
    one.wait_until(lambda: level_in(one.session("", client)) == "off", "the reload")
    assert [each.text for each in checks.faults()] == ["synchronous_commit is off on one"]
