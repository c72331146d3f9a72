"""The real adapters, on servers whose clients or administrators get in the way."""

import os
import signal
import time
from types import SimpleNamespace

import pytest
from tests.ports.postgresql.nodes import WAIT_S, diverge, start_streaming
from tests.ports.postgresql.real_nodes import RealNode

from paceline.adapters.postgresql import instance
from paceline.adapters.postgresql.instance import SENDERS_WAIT_S

pytestmark = [pytest.mark.lab, pytest.mark.large]


@pytest.mark.parametrize("is_returning", [False, True])
def test_consumer_that_never_confirms_delays_a_shutdown_only_by_its_timeout(
    one: RealNode, two: RealNode, *, is_returning: bool
) -> None:
    # Without a timeout of its own, the server would wait until it is killed.
    one.add_settings("wal_level = logical\nwal_sender_timeout = 0")
    start_streaming(one, two)
    one.sql("select pg_create_logical_replication_slot('changes', 'test_decoding')")
    consumer = one.client("pg_recvlogical", "-dpostgres", "--slot=changes", "--start", "--file=-")
    one.commit()
    assert consumer.stdout.readline().startswith("BEGIN")
    consumer.send_signal(signal.SIGSTOP)
    one.commit()
    began_s = one.clock.now_s()
    one.instance.shut_down(WAIT_S / 2, is_returning=is_returning)
    assert one.settings.timeouts.consumer_s <= one.clock.now_s() - began_s < WAIT_S / 2
    assert one.instance.control().is_clean
    assert two.vote_by_sql() == one.wal.find_state().position


def test_demotion_returns_with_the_last_wal_sent_and_without_a_fixed_wait(
    one: RealNode, two: RealNode, monkeypatch: pytest.MonkeyPatch
) -> None:
    one.add_settings("archive_mode = on\narchive_command = '/bin/sleep 600'")
    start_streaming(one, two)
    one.commit()
    # The archiver keeps the server running, and a wait for any time would never end.
    stopped_clock = SimpleNamespace(monotonic=lambda: 1.0, sleep=time.sleep)
    with monkeypatch.context() as patch:
        patch.setattr(instance, "time", stopped_clock)
        one.instance.shut_down(WAIT_S, is_returning=True)
    assert one.instance.is_running()
    assert one.instance.control().is_clean
    assert two.vote_by_sql() == one.wal.find_state().position
    one.instance.shut_down(WAIT_S, is_cut_off=True)


def test_primary_that_is_cut_off_does_not_wait_for_its_standby(
    one: RealNode, two: RealNode
) -> None:
    one.add_settings("wal_sender_timeout = 0")
    start_streaming(one, two)
    (receiver,) = two.instance.titles("walreceiver")
    os.kill(receiver, signal.SIGSTOP)
    one.commit()
    began_s = one.clock.now_s()
    one.instance.shut_down(2 * SENDERS_WAIT_S, is_cut_off=True)
    os.kill(receiver, signal.SIGCONT)
    assert one.clock.now_s() - began_s < SENDERS_WAIT_S
    assert one.instance.control().is_clean


def test_primary_without_a_free_sender_answers(one: RealNode, two: RealNode) -> None:
    one.start_standby()
    before = one.promote()
    assert one.queries.observe().has_free_sender
    for _ in range(int(one.sql("show max_wal_senders"))):
        one.session("", "replication=database")
    seen, (asked, errors) = one.queries.observe(), two.queries.ask(["one"])
    assert not seen.has_free_sender
    assert not errors
    for state in (seen.server, *asked):
        assert (state.is_primary, state.system) == (True, before.system)
        assert (state.position.timeline, state.position.ancestors) == (2, before.position.ancestors)


def test_server_answers_after_connect_is_revoked_from_public(one: RealNode, two: RealNode) -> None:
    one.start_primary()
    one.sql("revoke connect on database postgres from public")
    asked, errors = two.queries.ask(["one"])
    assert ([each.node for each in asked], errors) == (["one"], {})


READ = "select count(*) from numbers \\gset\n"
CONFLICTS = {
    "snapshot": (f"begin isolation level repeatable read; {READ}", "delete from numbers; vacuum"),
    "lock below a savepoint": (f"begin; {READ} savepoint s", "truncate numbers"),
    "pinned buffer": ("begin; declare c cursor for table numbers; move c", "vacuum numbers"),
    "lock on logins": ("begin; lock pg_authid in access share mode", "vacuum full pg_authid"),
}


@pytest.mark.parametrize("conflict", CONFLICTS)
def test_conflict_is_ended_and_idle_sessions_stay(
    one: RealNode, two: RealNode, conflict: str
) -> None:
    query, change = CONFLICTS[conflict]
    start_streaming(one, two)
    one.sql("begin; insert into numbers values (0); rollback")
    two.wait_for_commit(one.commit())
    idle = two.session("")
    two.session(query)
    one.sql(change)
    commit = one.commit()
    two.wait_until(two.instance.is_replay_blocked, "the conflict")
    two.instance.end_standby_transactions()
    two.wait_until(lambda: not two.instance.is_replay_blocked(), "its end")
    two.wait_for_commit(commit)
    assert idle.communicate("select 1")[0] == "1\n"


DEFAULTS = (
    "default_transaction_isolation = serializable",
    "default_transaction_deferrable = on",
    "default_transaction_read_only = on",
    "statement_timeout = 1",
    "lock_timeout = 1",
    "idle_session_timeout = 1",
    "search_path = public, pg_catalog",
    "standard_conforming_strings = off",
    "datestyle = german",
    "client_encoding = latin1",
    "jit_above_cost = 0",
    "role = pg_signal_backend",
)


def test_remote_apply_is_seen_wherever_it_is_set(one: RealNode, two: RealNode) -> None:
    start_streaming(one, two)
    one.sql("create role app")
    for target in ("role app", "database template1", "role all"):
        assert not one.queries.observe().needs_apply
        one.sql(f"alter {target} set synchronous_commit = 'Remote_Apply'")
        assert one.queries.observe().needs_apply
        one.sql(f"alter {target} reset all")


def test_defaults_of_the_user_do_not_reach_the_agents_sessions(
    one: RealNode, two: RealNode
) -> None:
    diverge(one, two)
    two.sql("create table public.pg_settings (); create role 应用")
    two.sql("alter role 应用 set synchronous_commit = off")
    two.sql("".join(f"alter database postgres set {each};" for each in DEFAULTS))
    two.queries.checkpoint(WAIT_S)
    two.queries.switch_wal()
    one.copier.rewind(two.state(), print)
    one.copier.finish_rewind()
    one.start_standby(two)
    two.wait_for_confirmation(one)
    one.vote_by_sql()
    for node in (one, two):
        assert [x.name for x in node.queries.observe().activity.overrides] == ['ROLE "应用"']
        assert not node.queries.ask(["one", "two"])[1]
