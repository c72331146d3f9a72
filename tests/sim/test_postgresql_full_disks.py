"""The agent on disks that refuse writes."""

from dataclasses import replace

import pytest
from tests.sim.test_postgresql_situations import inject, next_primary, start  # noqa: F401

from paceline.agents.postgresql.bring_up import BringUp
from paceline.model.postgresql import primary
from paceline.model.postgresql.guarantee import Mode, alone
from paceline.model.postgresql.report import DISK_UNWRITABLE
from paceline.ports.postgresql.settings import OwnJournalError
from paceline.sim.postgresql.faults import MB, end_all
from paceline.sim.postgresql.node_ports import ModelLink
from paceline.sim.postgresql.server import Full
from paceline.sim.postgresql.server_ports import ModelQueries
from paceline.sim.postgresql.storage_ports import ModelFiles

# ruff: noqa: F811  # The fixture `start` is imported.


def fill(world, full, *nodes, then_s=0):
    for node in nodes:
        world.hosts[node].full = full
    world.kernel.sleep(then_s)


def fault_of(world, node):
    return world.membership.find_working().reports[node].find_fault(DISK_UNWRITABLE)


def break_journal(monkeypatch, host):
    store, read = ModelLink.store, ModelLink.read

    def store_without_journal(link, values):
        store(link, values)
        if host.is_on:
            is_own = host.kernel.current.node == host.name
            raise OwnJournalError("not yet safe") if is_own else OSError("not yet safe")

    monkeypatch.setattr(ModelLink, "store", store_without_journal)
    monkeypatch.setattr(ModelLink, "read", lambda x: replace(read(x), is_settled=not host.is_on))


def recovers(world):
    end_all(world)
    is_whole = world.kernel.wait_for(world.is_healthy, 40)
    world.kernel.sleep(7)
    return is_whole and not any(fault_of(world, node) for node in world.hosts)


@pytest.mark.parametrize(
    ("nodes", "mode", "full"),
    [
        (2, Mode.ADAPTIVE, Full.DATA),
        (2, Mode.ASYNCHRONOUS, Full.TABLESPACE),
        (3, Mode.SYNCHRONOUS, Full.WAL),
    ],
)
def test_a_primary_hands_over_after_the_timeout_and_returns_as_a_standby(start, nodes, mode, full):
    world = start(nodes, mode)
    fill(world, full, "n1", then_s=55)
    assert world.last_primary.name == "n1"
    assert "of n1 is full" in fault_of(world, "n1").text
    world.kernel.sleep(25)
    assert next_primary(world, 0) != "n1"
    assert fault_of(world, "n1")
    assert not world.judge.lost
    assert recovers(world)


def test_a_disk_that_is_full_for_moments_moves_nothing(start):
    world = start(2, Mode.ADAPTIVE)
    server = world.find_primary()
    for _ in range(3):
        fill(world, Full.DATA, "n1", then_s=40)
        fill(world, None, "n1", then_s=8)
    assert world.find_primary() is server


def test_a_primary_stays_while_all_are_full_and_gets_time_to_be_freed_last(start):
    world = start(2, Mode.ADAPTIVE)
    server = world.find_primary()
    fill(world, Full.WAL, "n1", "n2", then_s=100)
    assert "no standby could take over" in fault_of(world, "n1").advice
    fill(world, None, "n2", then_s=30)
    assert recovers(world)
    assert world.find_primary() is server


def test_the_only_standby_with_room_takes_over_with_the_vote_of_a_full_one(start):
    world = start(3, Mode.ADAPTIVE)
    fill(world, Full.DATA, "n2")
    world.hosts["n2"].kill_server()
    fill(world, Full.DATA, "n1", then_s=90)
    assert next_primary(world, 0) == "n3"


def test_a_primary_keeps_commits_that_its_mode_would_allow_to_lose(start):
    world = start(2, Mode.ASYNCHRONOUS)
    server = world.find_primary()
    world.hosts["n2"].is_receiver_stalled = True
    fill(world, Full.DATA, "n1", then_s=90)
    assert world.find_primary() is server
    assert "all of its WAL" in fault_of(world, "n1").advice


def test_a_standby_that_lags_now_and_then_does_not_put_the_handover_off(start):
    """The other standby is full too, which must not restart the timeout at each such moment."""
    world = start(3, Mode.ASYNCHRONOUS)
    fill(world, Full.DATA, "n1", "n2", then_s=30)
    for is_stalled in (True, False):
        for node in ("n2", "n3"):
            world.hosts[node].is_receiver_stalled = is_stalled
        world.kernel.sleep(15)
    world.kernel.sleep(25)
    assert next_primary(world, 0) == "n3"


def test_commits_that_a_failed_shutdown_has_not_sent_are_not_given_up(start):
    world = start(2, Mode.ASYNCHRONOUS)
    fill(world, Full.DATA, "n1")
    while world.instances["n1"].pending != "demote":
        assert world.kernel.now_s < 200
        world.kernel.sleep(0.05)
    world.hosts["n2"].is_receiver_stalled = True
    assert world.hosts["n1"].server.commit().is_acknowledged
    world.kernel.sleep(90)
    assert recovers(world)
    assert not world.judge.lost


@pytest.mark.parametrize("full", [Full.DATA, Full.WAL])
def test_a_primary_that_runs_out_of_wal_is_replaced_at_once(start, full):
    world = start(3, Mode.SYNCHRONOUS)
    fill(world, full, "n1")
    world.find_primary().commit(20 * MB)
    assert next_primary(world, 25) != "n1"
    assert not world.judge.full_promotions


def test_a_synchronous_pair_waits_for_the_wal_of_its_full_primary(start):
    world = start(2, Mode.SYNCHRONOUS)
    fill(world, Full.DATA, "n1")
    world.find_primary().commit(20 * MB)
    world.kernel.sleep(90)
    assert not world.judge.full_promotions
    assert recovers(world)


def test_a_start_is_repeated_at_once_if_the_disk_was_freed_as_it_failed(start, monkeypatch):
    world, start_server = start(2, Mode.ADAPTIVE), BringUp.start_standby

    def fail_and_free(job):
        try:
            start_server(job)
        finally:
            world.hosts["n2"].full = None

    monkeypatch.setattr(BringUp, "start_standby", fail_and_free)
    fill(world, Full.DATA, "n2")
    world.hosts["n2"].kill_server()
    assert world.kernel.wait_for(world.is_healthy, 40)


def test_a_full_tablespace_on_all_nodes_prevents_no_failover(start):
    world = start(3, Mode.SYNCHRONOUS)
    fill(world, Full.TABLESPACE, *world.hosts, then_s=10)
    world.membership.power_off("n1")
    assert next_primary(world, 40) != "n1"


@pytest.mark.parametrize(
    ("mode", "victim", "is_fenced"),
    [
        (Mode.ASYNCHRONOUS, "n1", True),
        (Mode.ADAPTIVE, "n2", True),
        (Mode.ASYNCHRONOUS, "n2", False),
        (Mode.SYNCHRONOUS, "n1", False),
    ],
)
def test_a_node_whose_journal_fails_too_is_fenced_if_that_helps(
    start, monkeypatch, mode, victim, is_fenced
):
    world = start(2, mode)
    host = world.hosts[victim]
    break_journal(monkeypatch, host)
    fill(world, Full.DATA, victim, then_s=7)
    if victim == "n2":
        host.kill_server()
    world.kernel.sleep(90)
    assert host.is_on is not is_fenced
    assert world.judge.has_served_since(world.kernel.now_s - 2)


def test_a_node_whose_journal_fails_is_not_fenced_at_the_cost_of_quorum(start, monkeypatch):
    world = start(3, Mode.ASYNCHRONOUS)
    world.membership.power_off("n3")
    world.kernel.sleep(20)
    break_journal(monkeypatch, world.hosts["n1"])
    fill(world, Full.DATA, "n1", then_s=100)
    assert world.hosts["n1"].is_on


def test_a_tablespace_that_is_full_everywhere_moves_nothing_and_hides_no_frozen_disk(start):
    world = start(2, Mode.ADAPTIVE)
    server = world.find_primary()
    fill(world, Full.TABLESPACE, *world.hosts, then_s=80)
    assert world.find_primary() is server
    inject(world, "long-freeze", "n1", then_s=1)
    assert next_primary(world, 150) == "n2"


def test_a_synchronous_primary_stays_if_its_successor_would_wait_for_a_full_tablespace(start):
    """Both other nodes would exit at the first write to it, and then no commit would complete."""
    world = start(3, Mode.SYNCHRONOUS)
    server = world.find_primary()
    fill(world, Full.TABLESPACE, "n1", "n2", then_s=100)
    assert world.find_primary() is server


def test_a_standby_with_a_full_tablespace_takes_over_from_a_primary_that_is_worse_off(start):
    world = start(2, Mode.ADAPTIVE)
    fill(world, Full.TABLESPACE, "n2")
    fill(world, Full.DATA, "n1", then_s=80)
    assert next_primary(world, 0) == "n2"


def test_no_guarantee_is_recorded_while_a_standby_gets_past_half_a_record(start, monkeypatch):
    """PostgreSQL lets it confirm the commits in the segment that it has skipped."""
    world, switch_wal, at_switch = start(3, Mode.SYNCHRONOUS), ModelQueries.switch_wal, []

    def recorded():
        return world.membership.find_working().configuration.attributes["n1", "db-guarantee"]

    def note_guarantee(queries):
        at_switch.append(recorded())
        switch_wal(queries)

    before = recorded()
    monkeypatch.setattr(ModelQueries, "switch_wal", note_guarantee)
    monkeypatch.setattr(primary, "awaits_half_record", lambda *_: not at_switch)
    with monkeypatch.context() as patched:
        patched.setattr(primary, "may_skip_segment", lambda *_: bool(at_switch))
        world.kernel.sleep(20)
    assert at_switch == [recorded()] == [str(alone("n1", 1))]
    world.kernel.sleep(20)
    assert recorded() == before


def test_a_primary_with_recycled_segments_stays_and_is_restarted(start, monkeypatch):
    world, try_write = start(2, Mode.ADAPTIVE), ModelFiles.try_write

    def recycle(files, *, may_recycle):
        return None if may_recycle else try_write(files, may_recycle=False)

    monkeypatch.setattr(ModelFiles, "try_write", recycle)
    server = world.find_primary()
    fill(world, Full.WAL, *world.hosts, then_s=20)
    assert fault_of(world, "n2")
    assert not fault_of(world, "n1")
    inject(world, "node-standby", "n1", then_s=20)
    world.placement.banned.clear()
    assert next_primary(world, 40) == "n1"
    assert world.find_primary() is not server


def test_a_standby_whose_journal_fails_is_not_fenced_while_it_streams(start, monkeypatch):
    world = start(2, Mode.ADAPTIVE)
    break_journal(monkeypatch, world.hosts["n2"])
    fill(world, Full.TABLESPACE, "n2", then_s=30)
    assert world.hosts["n2"].is_on


def test_a_full_primary_is_demoted_without_a_checkpoint(start, monkeypatch):
    world, asked = start(2, Mode.ASYNCHRONOUS), []
    monkeypatch.setattr(ModelQueries, "checkpoint", lambda *_: asked.append(world.kernel.current))
    fill(world, Full.DATA, "n1", then_s=80)
    assert [each.node for each in asked] == ["n2"]


def test_a_candidate_whose_disk_has_just_filled_refuses_its_promotion(start):
    world = start(3, Mode.ASYNCHRONOUS)
    world.membership.power_off("n1")
    assert world.kernel.wait_for(lambda: world.instances["n2"].pending == "promote", 40)
    fill(world, Full.WAL, "n2")
    assert next_primary(world, 40) == "n3"
    assert ("n2", "db-election") not in world.membership.find_working().configuration.attributes
