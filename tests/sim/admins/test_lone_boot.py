"""A node of a pair that boots alone serves its stateless services, and does nothing else."""

import re

import pytest
from calm_cluster import calm_cluster
from test_stateless import clients_at, holders, most_holders, notes, web
from test_stateless_shown import said, serves_on_node2, snapshot

from paceline.foresight.events import Events, apply_events
from paceline.scheduler import schedule
from paceline.sim.admins.drawing import Line
from paceline.sim.client_network import GATEWAY
from paceline.sim.faults import Fault
from paceline.sim.machine import FAST_BOOT_US

NO_FENCING = "pcs property set stonith-enabled=false"
SERVED_S = 12
"""The daemon's start, the wait for the partner, and the slowest agents."""


def boot(cluster, name):
    cluster.world.devices.unplugged.discard(name)
    cluster.machine(name).boot_us = FAST_BOOT_US
    cluster.machine(name).power_on()


def boot_node2_alone(cluster):
    """The fence devices work, so nothing but the rule keeps node2 from using them."""
    for machine in cluster.world.machines:
        machine.power_off("test")
    boot(cluster, "node2")
    cluster.wait(SERVED_S)


def serving(cluster):
    return [node for node in holders(cluster) if node in cluster.nodes_of("w")]


def kill_server(cluster):
    cluster.world.services.stop("w", "node2", what="died")
    cluster.wait(20)


@pytest.mark.parametrize(
    "setting",
    ["stonith-enabled=false", *(f"no-quorum-policy={x}" for x in ("stop", "freeze", "suicide"))],
)
def test_lone_node_serves_but_fences_nobody_starts_no_data_and_takes_no_change(setting):
    with web(2, f"pcs property set {setting}", "pcs resource meta data requires=quorum") as cluster:
        boot_node2_alone(cluster)
        assert (serving(cluster), clients_at(cluster)) == (["node2"], "node2")
        assert cluster.run("pcs resource disable v", "node2").status == 1
        cluster.wait(60)
        assert (serving(cluster), cluster.fenced(), cluster.nodes_of("data")) == (["node2"], [], [])


def test_lone_node_restarts_a_dead_server_and_a_new_daemon_touches_nothing():
    with web() as cluster:
        boot_node2_alone(cluster)
        before = cluster.events("v1", "w")
        cluster.machine("node2").kill_daemon()
        cluster.wait(15)
        assert cluster.events("v1", "w") == before
        kill_server(cluster)
        assert serving(cluster) == ["node2"]


@pytest.mark.parametrize(
    "change",
    [
        "pcs resource disable v",
        "pcs resource ban v node2",
        "pcs node standby node2",
        "pcs property set maintenance-mode=true",
        "pcs constraint order v then data",
    ],
)
def test_lone_node_obeys_what_it_knows(change):
    with web() as cluster:
        cluster.change(change)
        boot_node2_alone(cluster)
        assert most_holders(cluster, 5) == 0


def test_change_that_the_lone_node_missed_wins_when_the_nodes_meet():
    with web() as cluster:
        cluster.change("pcs cluster stop node2", "pcs resource disable v")
        for _ in range(2):
            boot_node2_alone(cluster)
        assert serving(cluster) == ["node2"]
        boot(cluster, "node1")
        cluster.wait(20)
        assert (holders(cluster), notes(cluster, "copy-superseded")) == ([], [])


def test_node_whose_link_comes_up_late_does_not_act_on_its_old_configuration():
    with web() as cluster:
        cluster.change("pcs cluster stop node2", "pcs resource disable w-clone")
        cluster.machine("node2").power_off("test")
        cluster.world.engine.cut([frozenset({1})])
        before = cluster.events("v1", "w")
        boot(cluster, "node2")
        while cluster.machine("node2").daemon is None:
            cluster.wait(0.1)
        cluster.wait(1.5)
        cluster.world.engine.heal()
        cluster.wait(10)
        assert cluster.events("v1", "w") == before


def boot_node2_behind_cut_links(cluster):
    cluster.change("pcs cluster stop node2")
    cluster.machine("node2").power_off("test")
    cluster.world.engine.cut([frozenset({1})])
    boot(cluster, "node2")
    assert (most_holders(cluster, 30), holders(cluster)) == (1, ["node1"])


@pytest.mark.parametrize("more", [(), (NO_FENCING,)])
def test_lone_node_leaves_the_address_to_its_partner_until_that_dies(more):
    with web(2, *more) as cluster:
        boot_node2_behind_cut_links(cluster)
        overview = said(cluster, "paceline overview")
        assert "v1 is waiting until no other host answers" in overview
        assert "v is DOWN:" not in overview
        cluster.unplug("node1")
        cluster.wait(4)
        assert serving(cluster) == ["node2"]


def test_partner_is_not_banned_because_the_lone_node_has_the_address():
    with web() as cluster:
        boot_node2_behind_cut_links(cluster)
        cluster.change("pcs resource disable v")
        cluster.wait(5)
        cluster.do("pcs resource enable v")
        assert (most_holders(cluster, 20), holders(cluster)) == (1, ["node2"])
        assert "node2 may still hold it" in said(cluster, "paceline overview", "node1")
        cluster.unplug("node2")
        cluster.wait(4)
        assert serving(cluster) == ["node1"]


def test_lone_node_must_hear_the_gateway():
    with web() as cluster:
        cluster.world.network.disconnect(GATEWAY, 30_000)
        boot_node2_alone(cluster)
        assert holders(cluster) == []
        cluster.wait(25)
        assert serving(cluster) == ["node2"]


def test_one_of_three_nodes_starts_nothing():
    with web(3) as cluster:
        boot_node2_alone(cluster)
        assert (holders(cluster), cluster.nodes_of("w")) == ([], [])


@pytest.mark.parametrize("has_watchdogs", [False, True])
def test_without_its_quorum_device_it_serves_and_is_not_reset(has_watchdogs):
    with calm_cluster(
        nodes=2, is_stateless=True, quorum_device="ffsplit", has_watchdogs=has_watchdogs
    ) as cluster:
        cluster.world.engine.device.suffer(Fault(0, "qdevice-down", (), 600_000), frozenset({1, 2}))
        boot_node2_alone(cluster)
        cluster.wait(120)
        assert (serving(cluster), cluster.machine("node2").boots) == (["node2"], 2)


def test_it_goes_on_if_only_the_corosyncs_have_met_and_still_takes_a_confirmation():
    with web() as cluster:
        boot_node2_alone(cluster)
        cluster.world.engine.start(1)
        cluster.wait(5)
        cluster.world.engine.kill(1, is_power_loss=True)
        kill_server(cluster)
        assert (serving(cluster), cluster.fenced(), cluster.nodes_of("data")) == (["node2"], [], [])
        before = cluster.events("v1", "w")
        cluster.world.judge.saw_confirmed_off("node1")
        cluster.do("pcs stonith confirm node1 --force", on="node2")
        cluster.wait(10)
        assert (cluster.nodes_of("data"), cluster.events("v1", "w")) == (["node2"], before)


def test_overview_and_health_say_that_it_serves_from_what_may_be_old():
    with web() as cluster:
        boot_node2_alone(cluster)
        overview = said(cluster, "paceline overview")
        assert "configuration and files, which may be older than those of node1" in overview
        assert "quorum" not in said(cluster, "paceline why w")
        assert serves_on_node2(snapshot(cluster))


def test_forecast_and_outcome_agree_if_the_holder_dies_while_the_quorum_device_is_down():
    with calm_cluster(
        nodes=2, is_empty=True, is_stateless=True, quorum_device="ffsplit"
    ) as cluster:
        cluster.world.engine.device.suffer(Fault(0, "qdevice-down", (), 600_000), frozenset({1, 2}))
        (holder,) = holders(cluster)
        other = "node1" if holder == "node2" else "node2"
        then, _ = apply_events(snapshot(cluster), Events(nodes_failed=(holder,), quorum=False))
        starts = [(x.resource, x.node) for x in schedule(then).actions if x.task == "start"]
        cluster.unplug(holder)
        cluster.wait(45)
        assert (("v1", other) in starts, serving(cluster)) == (True, [other])
        cluster.world.services.stop("w", other, what="died")
        cluster.wait(20)
        assert (serving(cluster), cluster.violations()) == ([other], [])


def test_survivor_with_data_shuts_down_and_then_starts_only_what_is_stateless():
    with web() as cluster:
        cluster.unplug("node2")
        cluster.wait(40)
        cluster.do("pcs cluster stop --force")
        cluster.machine("node1").start_stack()
        cluster.wait(SERVED_S)
        assert (serving(cluster), cluster.nodes_of("data")) == (["node1"], [])


def test_survivor_waits_for_a_fencing_that_its_next_daemon_would_not_repeat():
    with web(2, "pcs property set startup-fencing=false no-quorum-policy=ignore") as cluster:
        cluster.world.devices.unplugged.add("node1")
        cluster.machine("node1").freeze()
        cluster.wait(60)
        assert "stonith confirm node1" in cluster.run("pcs cluster stop", "node2").err
        assert cluster.run("pcs cluster stop --force", "node2") is None
        assert cluster.nodes_of("data") == ["node1"]


def test_overview_says_that_a_restart_with_data_is_not_undone_without_quorum():
    with web() as cluster:
        restart = Line(argv=("pcs", "resource", "restart", "data"))
        cluster.world.operators.type(restart, cluster.machine("node2"))
        while cluster.nodes_of("data"):
            cluster.wait(0.02)
        boot_node2_alone(cluster)
        assert "cannot undo this until it has quorum" in said(cluster, "paceline overview")


def test_lone_node_starts_no_data_even_if_a_plan_says_so():
    with web(2, "pcs resource meta data requires=nothing") as cluster:
        boot_node2_alone(cluster)
        assert (serving(cluster), cluster.nodes_of("data")) == (["node2"], [])


@pytest.mark.parametrize("lost", ["node1", "node2"])
def test_survivor_with_dlm_serves_while_its_shutdown_waits_for_the_fencing(lost):
    survivor = "node2" if lost == "node1" else "node1"
    with web(2, "pcs resource create other ocf:pacemaker:controld clone --force") as cluster:
        cluster.unplug(lost)
        cluster.wait(40)
        assert cluster.run("pcs cluster stop --force", survivor) is None
        assert (serving(cluster), cluster.nodes_of("other")) == ([survivor], [survivor])
        cluster.world.judge.saw_confirmed_off(lost)
        cluster.do(f"pcs stonith confirm {lost} --force", on=survivor)
        cluster.wait(20)
        assert (holders(cluster), cluster.machine(survivor).daemon) == ([], None)


@pytest.mark.parametrize("is_stateless", [False, True])
def test_survivor_with_a_clone_shuts_down_once_the_fencing_has_failed(is_stateless):
    with calm_cluster(
        nodes=2, is_empty=not is_stateless, is_stateless=is_stateless, quorum_device="ffsplit"
    ) as cluster:
        cluster.change("pcs resource create other ocf:heartbeat:Dummy clone")
        cluster.unplug("node2")
        cluster.wait(90)
        cluster.do("pcs cluster stop --force")
        assert (cluster.nodes_of("other"), cluster.machine("node1").daemon) == ([], None)
        cluster.machine("node1").start_stack()
        cluster.wait(60)
        assert (cluster.nodes_of("other"), cluster.violations()) == ([], [])


def guarded_pair(**more):
    return calm_cluster(nodes=2, is_empty=True, has_watchdogs=True, quorum_device="ffsplit", **more)


def overview_of(cluster):
    return " ".join(cluster.run("paceline overview", "node2").out.split())


def test_after_a_power_cut_the_overview_says_that_the_watchdog_does_not_count():
    with guarded_pair() as cluster:
        cluster.change("pcs resource create db ocf:heartbeat:Dummy")
        boot_node2_alone(cluster)
        for seconds in (0, 60):
            cluster.wait(seconds)
            shown = overview_of(cluster)
            assert "db is DOWN: node1 has not been seen" in shown and "cannot be fenced" in shown
            assert re.findall(r"# (\w+ \w+ \w+)", shown) == ["paceline stonith confirm"]
            assert not re.search("considered fenced|is being fenced|is starting|by itself", shown)
        cluster.world.judge.saw_confirmed_off("node1")
        cluster.do("pcs stonith confirm node1 --force", on="node2")
        cluster.wait(10)
        assert cluster.nodes_of("db") == ["node2"]


def test_node_that_regains_the_vote_alone_names_the_command_that_ends_its_wait():
    with guarded_pair() as cluster:
        cluster.change("pcs resource create db ocf:heartbeat:Dummy")
        cluster.world.engine.device.suffer(Fault(0, "qdevice-down", (), 30_000), frozenset({1, 2}))
        cluster.unplug("node1")
        cluster.wait(80)
        shown = overview_of(cluster)
        assert "may have gone on there alone" in shown and "cannot be fenced" in shown
        assert re.findall(r"# (\w+ \w+ \w+)", shown) == ["paceline stonith confirm"]
        assert not re.search("considered fenced|is being fenced|keeps trying", shown)
        cluster.world.judge.saw_confirmed_off("node1")
        cluster.do("pcs stonith confirm node1 --force", on="node2")
        cluster.wait(10)
        assert (cluster.nodes_of("db"), cluster.machine("node2").boots) == (["node2"], 1)


def begin_restart(cluster, what, on):
    line = Line(argv=("pcs", "resource", "restart", *what.split()))
    cluster.world.operators.type(line, cluster.machine(on))
    while "node2" in cluster.nodes_of("w") and holders(cluster):
        cluster.wait(0.005)


@pytest.mark.parametrize(("what", "on"), [("w-clone node2", "node1"), ("v", "node2")])
def test_lone_node_ends_the_restart_that_a_power_cut_has_interrupted(what, on):
    with web() as cluster:
        begin_restart(cluster, what, on)
        boot_node2_alone(cluster)
        cluster.wait(5)
        assert serving(cluster) == ["node2"]
        before = cluster.events("v1")
        boot(cluster, "node1")
        cluster.wait(30)
        assert (cluster.events("v1"), notes(cluster, "copy-superseded")) == (before, [])


def test_restart_ends_although_the_node_of_its_command_cannot_be_fenced():
    with web() as cluster:
        begin_restart(cluster, "w-clone node2", "node1")
        cluster.unplug("node1")
        cluster.wait(SERVED_S)
        assert serving(cluster) == ["node2"]
        boot(cluster, "node1")
        cluster.wait(60)
        assert notes(cluster, "copy-superseded") == []


def test_end_of_a_restart_on_a_lone_node_does_not_outrank_an_acknowledged_change():
    with web() as cluster:
        begin_restart(cluster, "w-clone node2", "node2")
        cluster.unplug("node2")
        cluster.wait(SERVED_S)
        cluster.do("pcs resource meta v note=acknowledged", on="node1")
        cluster.unplug("node1")
        boot(cluster, "node2")
        cluster.wait(30)
        assert serving(cluster) == ["node2"]
        boot(cluster, "node1")
        cluster.wait(30)
        assert "note=acknowledged" in cluster.do("pcs resource config v", on="node2")
