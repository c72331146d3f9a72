"""A restarted daemon that knows less than its predecessor lets no resource run twice."""

import pytest
from calm_cluster import calm_cluster
from test_daemon_restarts import create, restart
from test_outdated_addresses import CREATE, DELETE, READDRESS, plug_in, unplug
from test_unheard_leaves import stop

from paceline.model.status import Reach
from paceline.sim.admins.drawing import Line
from paceline.sim.agents import Trouble
from paceline.sim.faults import Fault

pytestmark = pytest.mark.safety("0.7.0")


def is_killed(cluster, machine):
    machine.kill_daemon()


def is_killed_twice(cluster, machine):
    machine.kill_daemon()
    machine.start_daemon()
    cluster.wait(0.5)
    machine.kill_daemon()
    machine.start_daemon()


def is_killed_and_could_not_write(cluster, machine):
    machine.kill_daemon()
    machine.disk.volatile = b""


@pytest.mark.parametrize("ends", [is_killed, is_killed_twice, is_killed_and_could_not_write])
def test_watchdog_resets_a_cut_off_node_whose_next_daemon_has_lost_the_configuration(ends):
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        create(cluster, "node1")
        machine = cluster.machine("node1")
        cluster.world.engine.cut([frozenset({1})])
        cluster.world.judge.saw_spoiled("node1")
        machine.disk.wipe()
        ends(cluster, machine)
        cluster.wait(60)
        assert cluster.violations() == []
        assert machine.boots == 2 and cluster.nodes_of("R") in (["node2"], ["node3"])


@pytest.mark.parametrize("ends", [is_killed, is_killed_and_could_not_write])
def test_watchdog_resets_a_cut_off_node_that_has_removed_the_property_by_force(ends):
    freeze = "<nvpair id='policy' name='no-quorum-policy' value='freeze'/>"
    options = f"<crm_config><cluster_property_set id='set'>{freeze}</cluster_property_set>"
    remove = f'cibadmin --replace --force -o crm_config --xml-text "{options}</crm_config>"'
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        create(cluster, "node1")
        cluster.change("pcs property set no-quorum-policy=freeze")
        machine = cluster.machine("node1")
        cluster.world.engine.cut([frozenset({1})])
        assert any(cluster.run(remove).status == 0 for _ in range(6))
        cluster.wait(0.3)
        ends(cluster, machine)
        cluster.wait(60)
        assert cluster.violations() == []
        assert machine.boots == 2


@pytest.mark.parametrize("seed", range(20, 28))
def test_cut_off_node_may_be_the_only_one_that_has_the_removal_of_the_property(seed):
    remove = Line(argv=("crm_attribute", "--name", "stonith-watchdog-timeout", "--delete"))
    with calm_cluster(seed, is_empty=True, has_watchdogs=True) as cluster:
        create(cluster, "node1")
        cluster.change("pcs property set no-quorum-policy=freeze")
        machine = cluster.machine("node1")
        cluster.world.engine.lag([2, 3], 2_000_000)
        cluster.world.operators.type(remove, machine)
        cluster.wait(0.05 * (seed % 8))
        cluster.world.engine.cut([frozenset({1})])
        cluster.wait(0.3)
        is_killed_and_could_not_write(cluster, machine)
        cluster.wait(60)
        assert cluster.violations() == []
        assert machine.boots == 2


@pytest.mark.parametrize("seed", range(20, 28))
def test_cut_off_node_with_the_only_removal_is_stopped_and_could_not_write(seed):
    remove = Line(argv=("crm_attribute", "--name", "stonith-watchdog-timeout", "--delete"))
    with calm_cluster(seed, is_empty=True, has_watchdogs=True) as cluster:
        create(cluster, "node1")
        cluster.change("pcs property set no-quorum-policy=freeze", "pcs resource unmanage R")
        machine = cluster.machine("node1")
        cluster.world.engine.lag([2, 3], 2_000_000)
        cluster.world.operators.type(remove, machine)
        cluster.wait(0.05 * (seed % 8))
        cluster.world.engine.cut([frozenset({1})])
        cluster.wait(0.3)
        stop(cluster, "node1")
        machine.disk.volatile = b""
        machine.start_stack()
        cluster.wait(60)
        cluster.run("pcs resource manage R", on="node2")
        cluster.wait(30)
        assert cluster.violations() == []


def test_watchdog_resets_it_also_if_the_previous_daemon_exited_and_left_it_armed():
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        create(cluster, "node3")
        cluster.change("pcs resource unmanage R")
        machine = cluster.machine("node3")
        cluster.world.engine.cut([frozenset({3})])
        assert not stop(cluster, "node3")
        cluster.world.judge.saw_spoiled("node3")
        machine.disk.wipe()
        machine.start_stack()
        cluster.wait(60)
        assert cluster.violations() == []
        assert machine.boots == 2


def test_daemon_that_knows_nothing_of_its_predecessor_is_freed_by_a_quorum():
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        create(cluster, "node1")
        cluster.change("pcs property set stonith-enabled=false stonith-watchdog-timeout=0 --force")
        cluster.change("pcs property set maintenance-mode=true")
        machine = cluster.machine("node1")
        cluster.world.judge.saw_spoiled("node1")
        machine.disk.wipe()
        is_killed_and_could_not_write(cluster, machine)
        cluster.wait(10)
        cluster.world.engine.cut([frozenset({1})])
        cluster.wait(60)
        assert machine.boots == 1


def is_stopped_with_resources_running(cluster, machine):
    stop(cluster, machine.name)
    machine.start_stack()


def loses_corosync(cluster, machine):
    machine.kill_corosync(is_clean=False, down_us=1_000_000)


@pytest.mark.parametrize("ends", [is_killed, is_stopped_with_resources_running, loses_corosync])
def test_whole_journal_without_watchdog_fencing_needs_no_quorum(ends):
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        create(cluster, "node1")
        cluster.change("pcs property set stonith-enabled=false stonith-watchdog-timeout=0 --force")
        cluster.change("pcs property set maintenance-mode=true")
        restart(cluster, node1=0.1)
        cluster.wait(10)
        cluster.world.engine.cut([frozenset({1})])
        cluster.wait(30)
        machine = cluster.machine("node1")
        ends(cluster, machine)
        cluster.wait(60)
        assert machine.daemon is not None
        assert machine.boots == 1 and cluster.nodes_of("R") == ["node1"]


def test_daemon_that_was_freed_by_a_quorum_does_not_bind_its_successor():
    with calm_cluster(is_empty=True, has_watchdogs=True) as cluster:
        create(cluster, "node1")
        cluster.change("pcs property set stonith-enabled=false stonith-watchdog-timeout=0 --force")
        cluster.change("pcs property set maintenance-mode=true")
        restart(cluster, node1=0.1)
        cluster.wait(10)
        cluster.world.engine.cut([frozenset({1})])
        restart(cluster, node1=0.1)
        cluster.wait(60)
        assert cluster.machine("node1").boots == 1


@pytest.fixture
def pair():
    with calm_cluster(nodes=2, is_empty=True, remotes=1) as cluster:
        cluster.change(f"{CREATE[0]} --disabled", CREATE[1])
        cluster.wait(5)
        yield cluster


def wait_for(cluster, condition):
    for _ in range(3000):
        if condition():
            return
        cluster.wait(0.02)
    raise AssertionError("it does not happen")


def start_on_remote(cluster):
    cluster.do("pcs resource enable R")
    wait_for(cluster, lambda: cluster.nodes_of("R") == ["remote1"])


@pytest.mark.parametrize("change", [READDRESS, DELETE])
def test_remote_node_stays_until_it_is_reached_after_all_daemons_were_killed(pair, change):
    start_on_remote(pair)
    restart(pair, node1=0.1, node2=8)
    pair.wait(4)
    end = pair.run(change)
    pair.wait(60)
    assert pair.violations() == []
    assert end.status == 1 and "remote1 has not been reached" in end.err
    pair.change(READDRESS)
    assert pair.nodes_of("R") == ["remote1-new"]


def test_start_is_remembered_if_the_name_leads_elsewhere_after_all_daemons_were_killed(
    pair, monkeypatch
):
    start_on_remote(pair)
    restart(pair, node1=0.1, node2=0.1)
    remote = pair.world.remotes["remote1"]
    dial = remote.dial
    monkeypatch.setattr(remote, "dial", lambda _: dial("remote1-new"))  # As a change in DNS does.
    pair.wait(60)
    assert remote.in_use is remote.successor
    assert pair.nodes_of("R") == ["remote1"]


def cut_off_remote(cluster):
    fault = Fault(at_ms=0, kind="remote-cut", nodes=(1,), lasts_ms=30_000)
    cluster.world.remotes["remote1"].suffer(fault, ["node1", "node2"])


def test_it_also_stays_if_all_daemons_are_back_but_cannot_reach_it_yet(pair):
    start_on_remote(pair)
    cut_off_remote(pair)
    restart(pair, node1=0.1, node2=0.1)
    pair.wait(4)
    assert "remote1 has not been reached" in pair.run(READDRESS).err


def test_remote_node_that_was_lost_while_the_daemons_ran_can_get_a_new_address(pair):
    start_on_remote(pair)
    cut_off_remote(pair)
    state = pair.machine("node1").daemon.replica._state
    wait_for(pair, lambda: state.remotes.get("remote1").reach is Reach.LOST)
    pair.do(READDRESS)
    pair.wait(60)
    assert pair.violations() == []


def test_remote_node_stays_while_a_daemon_is_unheard_that_may_have_connected_to_it(pair):
    pair.change("pcs constraint location remote1 avoids node1", "pcs resource disable remote1")
    pair.change("pcs resource enable R", "pcs constraint location R avoids node1 node2")
    restart(pair, node1=0.1, node2=8)
    pair.wait(4)
    assert "remote1 has not been reached" in pair.run(READDRESS).err
    pair.wait(20)
    pair.change(READDRESS)


@pytest.mark.parametrize("change", [READDRESS, DELETE])
def test_start_just_before_a_change_is_remembered_when_all_daemons_are_killed(pair, change):
    start_on_remote(pair)
    pair.do(change)
    restart(pair, node1=0.1, node2=0.1)
    pair.wait(60)
    assert pair.violations() == []
    assert len(pair.nodes_of("R")) == 1


@pytest.mark.parametrize("loses_power", [False, True])
def test_start_between_a_new_address_and_the_halt_of_the_plan_is_remembered(pair, loses_power):
    pair.change(
        "pcs constraint location remote1 avoids node1",
        "pcs resource create A ocf:heartbeat:Dummy op start timeout=10s --disabled",
        "pcs constraint location A prefers node2",
        "pcs constraint order A then R",
        "pcs resource enable R",
    )
    pair.machine("node2").agents.troubles["A", "start"] = Trouble("linger", 1)
    pair.do("pcs resource enable A")
    pair.wait(8)  # The start of A takes 9 s.
    assert pair.nodes_of("R") == []
    pair.machine("node1").daemon.freeze()  # The coordinator cannot halt the plan.
    pair.world.operators.type(Line(argv=tuple(READDRESS.split())), pair.machine("node2"))
    wait_for(pair, lambda: pair.nodes_of("R") == ["remote1"])
    if loses_power:
        unplug(pair, "node1", "node2")
        plug_in(pair, "node1", "node2")
    else:
        restart(pair, node1=0.1, node2=0.1)
    pair.wait(60)
    assert pair.violations() == []
    assert len(pair.nodes_of("R")) == 1


@pytest.mark.parametrize("change", [READDRESS, DELETE])
def test_resource_that_is_still_to_stop_after_a_change_is_remembered_across_a_reboot(pair, change):
    pair.change(
        "pcs resource create A ocf:heartbeat:Dummy op stop timeout=20s",
        "pcs constraint location A prefers node2",
        "pcs constraint order R then A",
        "pcs resource enable R",
    )
    pair.machine("node2").agents.troubles["A", "stop"] = Trouble("linger", 1)
    pair.do(change)
    pair.wait(2)
    assert pair.nodes_of("R") == ["remote1"]
    unplug(pair, "node1", "node2")
    plug_in(pair, "node1", "node2")
    assert pair.violations() == []


def test_deleted_remote_node_is_remembered_across_a_reboot_by_daemons_that_started_later(pair):
    pair.change("pcs resource enable R")
    pair.change("pcs resource unmanage R")
    pair.do(DELETE)
    restart(pair, node1=0.1, node2=0.1)
    pair.wait(10)
    unplug(pair, "node1", "node2")
    plug_in(pair, "node1", "node2")
    pair.do("pcs resource manage R")
    pair.wait(60)
    assert pair.fenced() == ["remote1"] and len(pair.nodes_of("R")) == 1
