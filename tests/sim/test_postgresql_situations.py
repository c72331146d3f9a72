"""Rare situations that random histories have found, as fixed steps that no seed has to reach."""

from dataclasses import replace
from itertools import pairwise
from random import Random

import pytest

from paceline.agents.postgresql.node import Topic
from paceline.model.postgresql.attributes import VOTE
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.sessions import Activity, Session
from paceline.model.postgresql.votes import Vote
from paceline.model.postgresql.wal import Server
from paceline.ports.postgresql.settings import AgentError
from paceline.ports.postgresql.storage import STANDBY_SIGNAL
from paceline.sim.postgresql import controller, server_ports
from paceline.sim.postgresql.executor import Recovery
from paceline.sim.postgresql.faults import FAULTS, end_all
from paceline.sim.postgresql.node_ports import ModelJobs, ModelLink
from paceline.sim.postgresql.server_ports import ModelInstance, ModelQueries
from paceline.sim.postgresql.storage_ports import ModelCopier, ModelFiles
from paceline.sim.postgresql.world import World


@pytest.fixture
def start():
    worlds = []

    def start_world(nodes, mode):
        worlds.append(world := World(Random(1), nodes, mode))
        assert world.kernel.wait_for(world.find_primary, 60)
        end_all(world)
        world.fence_choices_s = (1,)
        world.kernel.sleep(40)
        assert world.is_healthy()
        return world

    yield start_world
    for world in worlds:
        world.kernel.close()
        assert not world.judge.violations


def inject(world, kind, node, then_s=0):
    FAULTS[kind](world, world.hosts[node])
    world.kernel.sleep(then_s)


def next_primary(world, limit_s):
    assert world.kernel.wait_for(world.find_primary, limit_s)
    return world.last_primary.name


@pytest.mark.parametrize("condition", ["paused-replay", "blocked-replay"])
def test_a_standby_that_stands_still_takes_over_from_a_frozen_primary(start, condition):
    world = start(2, Mode.ADAPTIVE)
    inject(world, condition, "n2")
    world.find_primary().commit(5 << 20)
    world.kernel.sleep(10)
    inject(world, "long-freeze", "n1")
    assert next_primary(world, 150) == "n2"


def test_a_candidate_that_hangs_gives_way(start):
    world = start(3, Mode.ASYNCHRONOUS)
    inject(world, "power-cut", "n1")
    while not world.hosts["n2"].server.is_promoting:
        assert world.kernel.now_s < 100
        world.kernel.sleep(0.005)
    inject(world, "hang", "n2")
    assert world.kernel.wait_for(world.find_primary, 60)


def test_a_slow_candidate_gives_way_to_one_that_takes_no_connections(start):
    world = start(3, Mode.SYNCHRONOUS)
    inject(world, "slow-replay", "n2", then_s=10)
    inject(world, "catalog-lock", "n1", then_s=20)
    inject(world, "power-cut", "n1")
    assert next_primary(world, 90) == "n3"


def test_a_cold_start_of_two_nodes_leaves_either_able_to_take_over(start):
    world = start(2, Mode.SYNCHRONOUS)
    inject(world, "power-cut", "n1")
    inject(world, "power-cut", "n2")
    world.boot("n2")
    world.kernel.sleep(30)
    world.boot("n1")
    assert next_primary(world, 30) == "n1"
    inject(world, "power-cut", "n1")
    assert next_primary(world, 30) == "n2"


def test_a_node_that_started_alone_can_take_over_after_it_has_followed_a_primary(start):
    world = start(2, Mode.SYNCHRONOUS)
    inject(world, "power-cut", "n1")
    inject(world, "power-cut", "n2")
    world.boot("n2")
    world.kernel.sleep(5)
    world.membership.confirm_alone("n2")
    assert not world.kernel.wait_for(world.find_primary, 30)
    world.boot("n1")
    assert next_primary(world, 30) == "n1"
    world.kernel.sleep(15)
    inject(world, "power-cut", "n1")
    assert next_primary(world, 30) == "n2"


def test_a_server_that_hangs_in_its_recovery_is_restarted(start):
    world = start(2, Mode.ASYNCHRONOUS)
    inject(world, "power-cut", "n2", then_s=10)
    inject(world, "slow-replay", "n1")
    inject(world, "kill", "n1", then_s=20)
    inject(world, "hang", "n1")
    assert next_primary(world, 600) == "n1"


def test_a_standby_that_has_received_all_wal_takes_over_from_a_long_recovery(start):
    world = start(2, Mode.ASYNCHRONOUS)
    inject(world, "paused-replay", "n2")
    inject(world, "short-lag", "n2")
    inject(world, "long-recovery", "n1")
    assert next_primary(world, 150) == "n2"


def start_alone(world, node):
    world.boot(node)
    world.kernel.sleep(5)
    world.membership.confirm_alone(node)
    assert not world.kernel.wait_for(world.find_primary, 30)


@pytest.mark.safety("0.5.0")
def test_no_node_trusts_the_old_records_of_one_that_started_alone(start):
    world = start(3, Mode.ADAPTIVE)
    inject(world, "power-cut", "n3", then_s=20)
    inject(world, "node-standby", "n2", then_s=60)
    inject(world, "power-cut", "n1")
    inject(world, "power-cut", "n2", then_s=5)
    world.placement.banned.clear()
    start_alone(world, "n3")
    world.boot("n2")
    assert not world.kernel.wait_for(world.find_primary, 90)
    world.boot("n1")
    assert world.kernel.wait_for(world.find_primary, 90)


@pytest.mark.safety("0.7.0")
def test_a_winner_does_not_take_over_the_old_guarantee_of_a_node_that_started_alone(start):
    world = start(2, Mode.ADAPTIVE)
    inject(world, "power-cut", "n2", then_s=60)
    inject(world, "power-cut", "n1", then_s=5)
    start_alone(world, "n2")
    world.hosts["n2"].is_receiver_stalled = True
    world.boot("n1")
    while not any(each.can_write for each in world.network.servers()):
        world.kernel.sleep(0.01)
    inject(world, "power-cut", "n1")  # Before its first check.
    assert not world.kernel.wait_for(world.find_primary, 90)
    world.boot("n1")
    assert next_primary(world, 90) == "n1"


@pytest.mark.safety("0.7.0")
def test_a_running_primary_earns_its_guarantee_again_in_a_new_era(start, monkeypatch):
    world = start(2, Mode.SYNCHRONOUS)
    story, read = world.kernel.story, ModelLink.read
    story.clear()
    monkeypatch.setattr(ModelLink, "read", lambda link: replace(read(link), era=1))
    world.kernel.sleep(30)
    copies = [text.split()[3] for _, _, text in story if text.startswith("Guarantee:")]
    assert copies == ["copies=1", "copies=2"]


def test_a_primary_that_started_alone_goes_on_when_the_other_node_shows_its_data(start):
    world = start(2, Mode.ADAPTIVE)
    inject(world, "power-cut", "n1")
    inject(world, "power-cut", "n2", then_s=5)
    start_alone(world, "n1")
    world.placement.banned.add("n2")
    world.boot("n2")
    assert next_primary(world, 30) == "n1"


@pytest.mark.parametrize(
    ("nodes", "mode", "before", "blow"),
    [
        (3, Mode.ASYNCHRONOUS, "power-cut", "long-freeze"),
        (2, Mode.ADAPTIVE, "slow-replay", "long-freeze"),
        (2, Mode.SYNCHRONOUS, "boot", "long-recovery"),
        (2, Mode.SYNCHRONOUS, "boot", "long-freeze"),
    ],
)
def test_a_primary_stays_if_a_failover_would_not_help(start, nodes, mode, before, blow):
    world = start(nodes, mode)
    server = world.hosts["n1"].server
    inject(world, before, "n2", then_s=20)
    inject(world, blow, "n1", then_s=110)
    assert world.hosts["n1"].server is server


def test_a_primary_stays_if_its_disk_returns_soon_after_all_others(start):
    world = start(3, Mode.ASYNCHRONOUS)
    server = world.hosts["n1"].server
    for node in world.hosts:
        inject(world, "long-freeze", node)
    world.kernel.sleep(90)
    for node in ("n2", "n3", "n1"):
        world.hosts[node].thaw()
        world.kernel.sleep(15)
    assert world.find_primary() is server


def test_the_limit_on_lag_holds_while_commits_go_on_beside_a_stalled_disk(start, monkeypatch):
    world = start(2, Mode.ASYNCHRONOUS)
    server = world.hosts["n1"].server

    def stall_on_primary(_files, **_):
        world.kernel.sleep(5000 if world.kernel.current.node == "n1" else 0)

    monkeypatch.setattr(ModelFiles, "try_write", stall_on_primary)
    world.kernel.sleep(8)
    inject(world, "stall", "n2")
    server.commit(30 << 20)
    world.kernel.sleep(120)
    assert world.find_primary() is server


def test_an_unmanaged_primary_keeps_running_on_a_frozen_disk(start, monkeypatch):
    world, read = start(3, Mode.SYNCHRONOUS), ModelLink.read
    server = world.hosts["n1"].server
    monkeypatch.setattr(ModelLink, "read", lambda self: replace(read(self), is_managed=False))
    inject(world, "long-freeze", "n1", then_s=150)
    assert world.hosts["n1"].server is server


def test_a_primary_whose_wal_stalls_fails_over_although_other_writes_complete(start, monkeypatch):
    world = start(3, Mode.SYNCHRONOUS)
    monkeypatch.setattr(ModelFiles, "try_write", lambda _self, **_: None)
    inject(world, "long-freeze", "n1")
    assert next_primary(world, 150) != "n1"


def test_a_stopped_primary_would_start_as_a_standby(start):
    world = start(2, Mode.ASYNCHRONOUS)
    files = world.hosts["n1"].directory.files
    assert STANDBY_SIGNAL not in files
    inject(world, "node-standby", "n1", then_s=20)
    assert STANDBY_SIGNAL in files


def test_a_vote_from_before_the_election_does_not_count(start, monkeypatch):
    world, post = start(3, Mode.SYNCHRONOUS), ModelLink.post
    directory = world.hosts["n3"].directory
    end = directory.position(len(directory.wal))
    old = Vote(server=Server(node="n3", system=directory.system, position=end), calls={"earlier"})

    def post_old_vote(self, node, name, value):
        post(self, node, name, str(old) if (node, name) == ("n3", f"db-{VOTE}") else value)

    monkeypatch.setattr(ModelLink, "post", post_old_vote)
    world.hosts["n3"].refuses_logins = True
    inject(world, "stall", "n2", then_s=3)
    inject(world, "power-cut", "n1")
    assert next_primary(world, 90) == "n3"


def test_a_failed_promotion_leaves_no_standby_that_becomes_a_primary_later(start, monkeypatch):
    world, promote = start(3, Mode.ASYNCHRONOUS), ModelInstance.promote
    server = world.hosts["n2"].server

    def fail_once(instance):
        monkeypatch.setattr(ModelInstance, "promote", promote)
        promote(instance)
        server.is_hung = True
        world.kernel.after(4, lambda: setattr(server, "is_hung", False))
        raise AgentError("pg_ctl was killed after its signal")

    monkeypatch.setattr(ModelInstance, "promote", fail_once)
    inject(world, "power-cut", "n1")
    assert world.kernel.wait_for(lambda: world.instances["n2"].pending == "demote", 60)
    assert world.kernel.wait_for(lambda: world.instances["n2"].pending != "demote", 60)
    assert world.hosts["n2"].server is not server


def test_failed_base_backups_are_repeated_less_and_less_often(start, monkeypatch):
    world, tries = start(3, Mode.ASYNCHRONOUS), []

    def fail(*_):
        tries.append(world.kernel.now_s)
        raise AgentError("pg_basebackup failed")

    monkeypatch.setattr(ModelCopier, "clone", fail)
    inject(world, "power-cut", "n3", then_s=10)
    world.hosts["n3"].directory = None
    inject(world, "boot", "n3", then_s=200)
    assert [round(later - first, -1) for first, later in pairwise(tries)] == [10, 30, 90]


def test_a_slow_candidate_with_all_wal_gives_way_after_a_clean_stop(start):
    world = start(3, Mode.ASYNCHRONOUS)
    inject(world, "catalog-lock", "n1", then_s=10)
    inject(world, "slow-replay", "n2", then_s=3)
    inject(world, "node-standby", "n1", then_s=20)
    assert next_primary(world, 90) == "n3"


def test_background_work_does_not_undo_a_change_of_the_mode(start):
    world = start(2, Mode.ASYNCHRONOUS)
    inject(world, "stall", "n2", then_s=15)
    nobody = dict.fromkeys(("stop", "demote", "promote"), frozenset())
    world.instances["n1"].notify("post-start", nobody, 0)
    world.kernel.sleep(0.5)
    world.change_mode(Mode.SYNCHRONOUS)
    world.kernel.sleep(2)
    changed_s = world.kernel.now_s
    world.kernel.sleep(10)
    assert not world.judge.has_served_since(changed_s)


def faults_of(world, node):
    return world.membership.partitions[node].reports[node].faults


@pytest.mark.parametrize("event", ["lost report", "upgrade", "stricter mode"])
@pytest.mark.safety("0.6.0")
def test_the_guarantee_returns_only_when_a_lowered_session_has_ended(start, monkeypatch, event):
    world = start(2, Mode.ASYNCHRONOUS if event == "stricter mode" else Mode.ADAPTIVE)
    primary, partition, note = world.find_primary(), world.membership.find_working(), ModelJobs.note
    with monkeypatch.context() as patched:
        if event == "upgrade":  # The earlier release has kept no such note.
            patched.setattr(ModelJobs, "note", lambda *x: x[1] is Topic.SESSIONS or note(*x))
        primary.alter_role(is_lowered=True)
        world.kernel.sleep(15)
    primary.open_session()
    primary.alter_role(is_lowered=False)
    world.kernel.sleep(100)
    if event == "lost report":
        del partition.reports["n1"]
    world.change_mode(Mode.ADAPTIVE)
    world.kernel.sleep(15)
    assert [each.code for each in faults_of(world, "n1")] == ["old-sessions"]
    assert "copies=1" in partition.configuration.attributes["n1", "db-guarantee"]
    primary.sessions.clear()
    primary.open_session()
    world.kernel.sleep(15)
    inject(world, "power-cut", "n1")
    assert next_primary(world, 30) == "n2"


@pytest.mark.parametrize("trouble", ["", "rewind fails", "power cut"])
def test_a_former_primary_reports_the_wal_that_a_failover_has_lost(start, monkeypatch, trouble):
    def fail(*_):
        raise AgentError("pg_rewind failed")

    if trouble == "rewind fails":
        monkeypatch.setattr(ModelCopier, "rewind", fail)
    world = start(2, Mode.ASYNCHRONOUS)
    old = world.hosts["n1"]
    old.is_isolated = True
    assert old.server.commit(10 << 20).is_acknowledged
    inject(world, "power-cut", "n1")
    assert next_primary(world, 30) == "n2"
    world.allow_rejoin(is_allowed=True)
    inject(world, "boot", "n1")
    if trouble == "power cut":
        assert world.kernel.wait_for(lambda: old.is_copy_unfinished, 60)
        inject(world, "power-cut", "n1", then_s=20)
        world.boot("n1")
    world.kernel.sleep(60)
    assert world.kernel.wait_for(world.is_healthy, 10)
    (fault,) = faults_of(world, "n1")
    assert "n1 had 10.0 MB of WAL that n2 lacks" in fault.text
    assert fault.text.endswith("kept in /data.diverged")
    old.losses.clear()
    world.kernel.sleep(15)
    assert not faults_of(world, "n1")


def test_a_damaged_note_on_sessions_does_not_prevent_a_failover(start, monkeypatch):
    world, note = start(2, Mode.ADAPTIVE), ModelJobs.note

    def damage(jobs, name, text=""):
        note(jobs, name, "{" if name is Topic.SESSIONS else text)

    with monkeypatch.context() as patched:
        patched.setattr(ModelJobs, "note", damage)
        world.hosts["n2"].server.open_session()
        world.kernel.sleep(15)
    inject(world, "power-cut", "n1")
    assert next_primary(world, 30) == "n2"
    world.kernel.sleep(15)
    assert [each.code for each in faults_of(world, "n2")] == ["old-sessions"]


def test_the_guarantee_is_withheld_although_no_note_can_be_written(start, monkeypatch):
    def fail(*_):
        raise OSError("No space left on device")

    def is_alone_later():
        world.kernel.sleep(30)
        attributes = world.membership.find_working().configuration.attributes
        return "copies=1" in attributes["n1", "db-guarantee"]

    world = start(2, Mode.ADAPTIVE)
    primary = world.find_primary()
    primary.open_session()
    assert not is_alone_later()
    monkeypatch.setattr(ModelJobs, "note", fail)
    primary.alter_role(is_lowered=True)
    assert is_alone_later()
    lowered = primary.open_session()
    primary.alter_role(is_lowered=False)
    assert is_alone_later()
    del primary.sessions[lowered]
    assert not is_alone_later()


def test_the_guarantee_waits_for_a_statement_with_the_servers_old_value(start, monkeypatch):
    world, observe = start(2, Mode.ADAPTIVE), ModelQueries.observe

    def faults_with(activity):
        monkeypatch.setattr(
            ModelQueries, "observe", lambda x: replace(observe(x), activity=activity)
        )
        world.kernel.sleep(15)
        return [each.code for each in faults_of(world, "n1")]

    running = Session(pid=1, began_us=1, role=10, database=5, user="app", statement_us=2)
    assert faults_with(Activity(is_server_lowered=True)) == ["synchronous_commit"]
    assert faults_with(Activity(sessions=(running,))) == ["old-statements"]
    assert not faults_with(Activity())


def test_a_lowered_role_is_no_fault_in_asynchronous_mode(start):
    world = start(2, Mode.ASYNCHRONOUS)
    for is_lowered in (True, False):
        world.find_primary().alter_role(is_lowered=is_lowered)
        world.kernel.sleep(15)
        for node, host in world.hosts.items():
            assert not faults_of(world, node)
            host.server.open_session()


def test_commits_that_still_waited_are_not_reported_as_lost(start):
    world = start(2, Mode.ADAPTIVE)
    old = world.hosts["n1"]
    old.is_isolated = True
    assert not old.server.commit(10 << 20).is_acknowledged
    inject(world, "power-cut", "n1")
    assert next_primary(world, 30) == "n2"
    world.allow_rejoin(is_allowed=True)
    inject(world, "boot", "n1", then_s=60)
    assert world.kernel.wait_for(world.is_healthy, 10)
    assert not faults_of(world, "n1")


def commits_within(world, limit_s):
    since_s = world.kernel.now_s + 1
    return world.kernel.wait_for(lambda: world.judge.has_served_since(since_s), limit_s)


def test_a_report_that_keeps_returning_does_not_delay_a_promotion(start):
    world = start(2, Mode.ADAPTIVE)
    for _ in range(20):
        inject(world, "blocked-replay", "n2", then_s=3)
    assert [each.code for each in faults_of(world, "n2")] == ["replay-blocked"]
    assert not world.hosts["n2"].ended_queries
    inject(world, "power-cut", "n1")
    assert commits_within(world, 20)


def test_a_report_outlives_a_failover_that_does_not_need_its_standby(start):
    world = start(3, Mode.ASYNCHRONOUS)
    inject(world, "blocked-replay", "n2", then_s=13)
    inject(world, "power-cut", "n1", then_s=40)
    assert next_primary(world, 1) == "n3"
    assert not world.hosts["n2"].ended_queries
    assert [each.code for each in faults_of(world, "n2")] == ["replay-blocked"]


@pytest.mark.parametrize("condition", ["paused-replay", "blocked-replay"])
def test_a_standby_that_stands_still_connects_again_if_commits_wait(start, condition):
    world = start(2, Mode.SYNCHRONOUS)
    inject(world, condition, "n2", then_s=10)
    world.hosts["n2"].server.receiver = None
    assert commits_within(world, 20)


def test_a_locked_primary_releases_commits_only_after_the_fencing(start):
    world = start(2, Mode.ADAPTIVE)
    world.fence_choices_s = (120,)  # It takes at least half of that.
    inject(world, "catalog-lock", "n1")
    inject(world, "power-cut", "n2")
    assert not commits_within(world, 55)
    assert commits_within(world, 90)


@pytest.mark.parametrize("mode", [Mode.ADAPTIVE, Mode.SYNCHRONOUS])
def test_a_locked_primary_drops_a_standby_that_confirms_nothing_if_it_may(start, mode):
    world = start(2, mode)
    inject(world, "catalog-lock", "n1")
    inject(world, "stall", "n2")
    assert commits_within(world, 30) == (mode is Mode.ADAPTIVE)
    inject(world, "power-cut", "n1", then_s=40)


def test_a_locked_primary_keeps_a_standby_that_confirms(start):
    world = start(2, Mode.ADAPTIVE)
    inject(world, "catalog-lock", "n1", then_s=30)
    assert world.find_primary().wiring.standby_names


@pytest.mark.parametrize("condition", ["catalog-lock", "blocked-replay"])
def test_an_unmanaged_database_is_left_alone_though_commits_wait(start, monkeypatch, condition):
    world, read = start(2, Mode.ADAPTIVE), ModelLink.read
    monkeypatch.setattr(ModelLink, "read", lambda link: replace(read(link), is_managed=False))
    inject(world, condition, "n2", then_s=5)
    standby = world.hosts["n2"]
    standby.is_receiver_stalled, standby.server.receiver = True, None
    assert not commits_within(world, 30)
    assert not standby.ended_queries


def test_a_report_goes_on_while_the_lost_primary_is_not_fenced(start):
    world = start(2, Mode.ADAPTIVE)
    world.fence_choices_s = (120,)
    inject(world, "blocked-replay", "n2", then_s=5)
    inject(world, "power-cut", "n1", then_s=30)
    assert not world.hosts["n2"].ended_queries


def test_a_primary_that_cannot_fork_fails_over_only_if_that_lasts(start):
    world = start(2, Mode.ADAPTIVE)
    server = world.find_primary()
    for cannot_fork in (True, False, True):
        server.host.cannot_fork = cannot_fork
        world.kernel.sleep(45)
        assert world.find_primary() is server
    world.kernel.sleep(30)
    assert next_primary(world, 60) == "n2"


def test_a_standby_without_the_clients_network_confirms_synchronous_commits(start):
    world = start(2, Mode.SYNCHRONOUS)
    host = world.hosts["n2"]
    host.lacks_client_network = True
    assert commits_within(world, 45)
    stream = host.server.receiver
    world.kernel.sleep(20)
    assert host.server.receiver is stream
    assert host.server.wiring.needs_primary
    host.lacks_client_network = False
    world.kernel.sleep(10)
    assert host.server.receiver.uses_address


@pytest.mark.parametrize("locked_after_s", [0, 45])
def test_a_standby_without_the_clients_network_needs_no_login(start, locked_after_s):
    world = start(2, Mode.SYNCHRONOUS)
    if locked_after_s:
        inject(world, "no-client-network", "n2", then_s=locked_after_s)
    inject(world, "catalog-lock", "n1", then_s=1)
    inject(world, "no-client-network", "n2", then_s=60)
    stream = world.hosts["n2"].server.receiver
    world.kernel.sleep(30)
    assert world.hosts["n2"].server.receiver is stream
    assert commits_within(world, 5)


@pytest.mark.parametrize(("is_paused", "backlog_mib"), [(True, 0), (True, 40), (False, 40)])
def test_a_locked_standby_is_restarted_when_commits_wait_for_its_pause(
    start, is_paused, backlog_mib
):
    world = start(3, Mode.SYNCHRONOUS)
    inject(world, "catalog-lock", "n1", then_s=4)
    server = world.hosts["n3"].server
    server.is_paused = is_paused
    world.hosts["n1"].server.commit((backlog_mib << 20) + 100)
    world.kernel.sleep(60)
    assert world.hosts["n3"].server is server
    inject(world, "power-cut", "n1")
    assert next_primary(world, 90) == "n2"
    assert commits_within(world, 90)
    assert (world.hosts["n3"].server is not server) == is_paused


def test_a_locked_standby_that_cannot_stream_is_restarted_only_once(start):
    world = start(3, Mode.SYNCHRONOUS)
    inject(world, "catalog-lock", "n1", then_s=4)
    inject(world, "power-cut", "n1")
    host, servers = world.hosts["n3"], [world.hosts["n3"].server]
    host.is_receiver_stalled = True
    for _ in range(300):
        world.kernel.sleep(1)
        servers += [host.server] if host.server not in (None, servers[-1]) else []
    assert len(servers) == 2


def test_a_mistake_in_a_blocked_standbys_files_does_not_keep_commits_waiting(start, monkeypatch):
    world = start(2, Mode.SYNCHRONOUS)

    def refuse(*_):
        raise AgentError("syntax error in file postgresql.conf")

    inject(world, "blocked-replay", "n2", then_s=10)
    monkeypatch.setattr(ModelInstance, "read_setting", refuse)
    world.hosts["n2"].server.receiver = None
    assert commits_within(world, 20)


@pytest.mark.parametrize("first", ["paused-replay", "blocked-replay"])
@pytest.mark.parametrize("second", ["paused-replay", "blocked-replay"])
def test_remote_apply_keeps_one_standby_replaying(start, monkeypatch, first, second):
    monkeypatch.setitem(server_ports._FIXED_SETTINGS, "synchronous_commit", "remote_apply")
    world = start(3, Mode.SYNCHRONOUS)
    two, three = (world.hosts[name].server for name in ("n2", "n3"))
    inject(world, first, "n2", then_s=20)
    assert two.is_paused or two.is_replay_blocked
    inject(world, second, "n3")
    end = world.find_primary().commit(100).record.end
    assert world.kernel.wait_for(lambda: max(two.replayed.end, three.replayed.end) >= end, 20)


@pytest.mark.parametrize("fault", ["paused-replay", "blocked-replay"])
def test_remote_apply_that_only_the_primary_shows_keeps_the_standby_replaying(
    start, monkeypatch, fault
):
    world, observe = start(2, Mode.SYNCHRONOUS), ModelQueries.observe

    def observe_with_setting(queries):
        return replace(observe(queries), needs_apply=world.kernel.current.node == "n1")

    monkeypatch.setattr(ModelQueries, "observe", observe_with_setting)
    inject(world, fault, "n2")
    end = world.find_primary().commit(100).record.end
    assert world.kernel.wait_for(lambda: world.hosts["n2"].server.replayed.end >= end, 30)


def test_a_synchronous_pair_commits_again_after_a_hang_without_a_rebuild(start):
    world = start(2, Mode.SYNCHRONOUS)
    old = world.hosts["n1"]
    old.replay_bytes_per_s = 1 << 20
    unsent = old.server.commit(40 << 20)
    inject(world, "hang", "n1")
    assert commits_within(world, 120)
    assert unsent.is_in(world.last_primary.directory)


def test_a_hang_that_a_frozen_disk_causes_is_left_to_the_disks_timeout(start, monkeypatch):
    world, observe = start(2, Mode.SYNCHRONOUS), ModelQueries.observe
    server = world.find_primary()

    def freeze_first(queries):
        if world.kernel.current.node == "n1":
            server.is_hung = server.host.is_frozen = True
        return observe(queries)

    monkeypatch.setattr(ModelQueries, "observe", freeze_first)
    world.kernel.sleep(120)
    assert server.host.server is server


def test_a_parked_primary_whose_promotion_failed_is_tried_again(start, monkeypatch):
    world, prepare = start(2, Mode.ADAPTIVE), ModelFiles.prepare_start

    def fail_once(*_):
        monkeypatch.setattr(ModelFiles, "prepare_start", prepare)
        raise OSError("No space left on device")

    inject(world, "node-standby", "n2", then_s=20)
    inject(world, "node-standby", "n1", then_s=20)
    monkeypatch.setattr(ModelFiles, "prepare_start", fail_once)
    world.placement.banned.remove("n1")
    assert next_primary(world, 50) == "n1"
    assert ModelFiles.prepare_start is prepare


def test_commits_go_on_soon_after_a_drain_although_another_change_is_pending(start, monkeypatch):
    world, read = start(2, Mode.ADAPTIVE), ModelLink.read
    kernel, primary = world.kernel, world.instances["n1"]
    monkeypatch.setattr("paceline.sim.postgresql.controller.NOTIFY_DELAYS_S", (0,))
    monkeypatch.setattr(ModelLink, "read", lambda link: replace(read(link), is_settled=False))
    world.placement.banned.add("n2")
    assert kernel.wait_for(lambda: not world.instances["n2"].is_active, 30)
    kernel.sleep(1)
    monkeypatch.setattr(ModelLink, "read", read)
    settled_s = kernel.now_s
    assert not world.judge.has_served_since(settled_s - 0.5)
    primary._plan_monitor(5)
    assert kernel.wait_for(lambda: world.judge.has_served_since(settled_s), 2)


@pytest.mark.safety("0.8.0")
def test_a_resumed_primary_gives_up_its_role_although_no_plan_asks_for_that(start, monkeypatch):
    world = start(2, Mode.ADAPTIVE)
    world.membership.pause("n1")
    assert next_primary(world, 60) == "n2"
    monkeypatch.setattr(controller.Controller, "_transition", lambda _self: None)
    world.membership.resume("n1", missed_s=0)
    world.kernel.sleep(15)
    assert world.instances["n1"].recovery is Recovery.RESTART
    assert int(world.membership.find_working().configuration.attributes["n1", "master-db"]) < 0


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize("trouble", ["none", "cut off", "deposed"])
def test_a_demotion_lets_clients_go_on_only_if_their_commits_will_be_kept(
    start, monkeypatch, trouble
):
    world, checkpoints = start(3, Mode.ASYNCHRONOUS), []
    server = world.hosts["n1"].server
    if trouble == "deposed":
        world.judge.resumed.add(server)
        world.membership.pause("n1")
        next_primary(world, 60)
        world.kernel.sleep(10)
    monkeypatch.setattr(ModelQueries, "checkpoint", lambda x, _: checkpoints.append(x._host.name))
    if trouble == "deposed":
        world.membership.resume("n1", missed_s=0)
    else:
        world.fence_choices_s = (60,)
        inject(world, "isolation" if trouble == "cut off" else "node-standby", "n1")
    assert world.kernel.wait_for(lambda: world.hosts["n1"].server is not server, 20)
    assert ("n1" in checkpoints) == (trouble == "none")
