"""One confirmation lets a cluster go on without its dead nodes, and the overview proposes it."""

import dataclasses
import re
from contextlib import contextmanager

import pytest
from calm_cluster import calm_cluster
from msgspec.structs import replace
from test_address_waits import ADDRESSES, ANSWERED
from test_lone_boot import boot
from test_stateless import web
from test_stateless_shown import said, snapshot

from paceline.model.health.node_report import NodeReport
from paceline.model.history import Episode, HistoryEvent
from paceline.problems.finder import find_problems, known_from
from paceline.sim.admins.host import COROSYNC_CONF
from paceline.sim.agents import Trouble
from paceline.sim.faults import Fault
from paceline.sim.forecasts.corosync import conf_with_device, quorum_report

CONFIRM = "paceline stonith confirm node1"
SETUPS = {
    "bmcs": {},
    "no-fencing": {},
    "stateless": {"is_stateless": True},
    "witness": {"quorum_device": "ffsplit"},
    "watchdogs": {"quorum_device": "ffsplit", "has_watchdogs": True},
}


@contextmanager
def database_on_node1(setup="bmcs", nodes=2, **options):
    with calm_cluster(nodes=nodes, is_empty=True, **SETUPS[setup], **options) as cluster:
        world = cluster.world
        for host in world.operators.network.hosts.values() if world.engine.device else ():
            host.content[COROSYNC_CONF] = conf_with_device(host.machine, world.engine)
        world.operators.network.quorum_report = lambda each: quorum_report(each, world.engine)
        cluster.push(
            "pcs resource create disk ocf:heartbeat:Dummy --group db",
            "pcs resource create server ocf:heartbeat:Dummy --group db",
            "pcs constraint location db prefers node1",
            *["pcs property set stonith-enabled=false"] * (setup == "no-fencing"),
        )
        cluster.change()
        yield cluster
        assert cluster.violations() == []


def power_cut(cluster, returning="node2"):
    for machine in cluster.world.machines:
        cluster.unplug(machine.name)
    boot(cluster, returning)
    cluster.wait(20)


def follow_overview(cluster, *dead, on="node2"):
    """Run the only confirmation that the overview has, and return what that has said."""
    shown = said(cluster, "paceline overview", on)
    command = f"paceline stonith confirm {' '.join(dead)}"
    assert re.findall(r"# \w+ (?:stonith confirm|quorum unblock|quorum expected)", shown) == [
        "# paceline stonith confirm"
    ], shown
    assert f"# {command}" in shown and "about to start" not in shown, shown
    for name in dead:
        cluster.world.judge.saw_confirmed_off(name)
    end = cluster.run(f"{command} --yes", on)
    assert end.status == 0, end.err
    cluster.wait(30)  # A fence agent may still be running.
    assert cluster.nodes_of("server") == [on]
    return end.err


def check_alone(cluster):
    cluster.do("paceline resource meta db note=accepted", on="node2")
    cluster.wait(70)
    shown = said(cluster, "paceline overview")
    assert "node1 is off, as you confirmed" in shown and "without a standby" in shown, shown
    assert not re.search("unfence|node1 .{,9}be fenced|power is|cluster start", shown), shown


@pytest.mark.parametrize("setup", ["bmcs", "stateless", "witness"])
def test_one_confirmation_is_enough_before_and_after_the_survivor_reboots(setup):
    with database_on_node1(setup) as cluster:
        cluster.unplug("node1")
        cluster.wait(60)
        assert "configuration" not in follow_overview(cluster, "node1")
        check_alone(cluster)
        power_cut(cluster)
        cluster.wait(60)
        follow_overview(cluster, "node1")
        check_alone(cluster)
        boot(cluster, "node1")
        cluster.wait(30)
        assert "note=accepted" in cluster.do("pcs resource config db")
        assert "as you confirmed" not in said(cluster, "paceline overview")


@pytest.mark.parametrize("setup", SETUPS)
def test_one_confirmation_is_enough_after_a_power_cut(setup):
    with database_on_node1(setup) as cluster:
        power_cut(cluster)
        cluster.wait(60)
        assert "that only node1 had seen are set aside" in follow_overview(cluster, "node1")
        check_alone(cluster)


def test_device_that_has_died_with_the_node_is_no_problem():
    with database_on_node1() as cluster:
        cluster.change("pcs stonith update power pcmk_host_list=node1 --force")
        power_cut(cluster)
        follow_overview(cluster, "node1")
        cluster.do("pcs constraint location power avoids node2", on="node2")
        cluster.wait(5)
        assert "# " not in said(cluster, "paceline overview")


def test_device_that_also_fences_the_survivor_is_still_a_problem():
    with database_on_node1() as cluster:
        cluster.change("pcs stonith update power pcmk_host_list=node1,node2 --force")
        power_cut(cluster)
        follow_overview(cluster, "node1")
        cluster.do("pcs constraint location power avoids node2", on="node2")
        cluster.wait(5)
        assert "resource-stopped:power" in said(cluster, "paceline overview --json")


def test_fenced_node_is_not_called_confirmed():
    with database_on_node1() as cluster:
        cluster.do("pcs stonith fence node1 --off", on="node2")
        cluster.wait(10)
        assert "# paceline stonith unfence node1" in said(cluster, "paceline overview")


def lose_witness(cluster):
    fault = Fault(0, "qdevice-down", (), 9_000_000)
    cluster.world.engine.device.suffer(fault, frozenset({1, 2, 3, 4}))
    cluster.wait(30)


@pytest.mark.parametrize("setup", ["witness", "watchdogs"])
def test_one_confirmation_is_enough_if_the_witness_is_dead_too(setup):
    with database_on_node1(setup) as cluster:
        lose_witness(cluster)
        cluster.unplug("node1")
        cluster.wait(60)
        assert cluster.run("pcs stonith confirm node1 --force", "node2").status == 1
        warning = follow_overview(cluster, "node1")
        assert "node1 is serving the clients with the witness's vote" in warning
        assert "that only node1 had seen are set aside" in warning
        check_alone(cluster)
        power_cut(cluster)
        follow_overview(cluster, "node1")
        check_alone(cluster)


@pytest.mark.parametrize("setup", ["witness", "watchdogs"])
@pytest.mark.parametrize("winner", [1, 2])
def test_witness_decides_again_when_the_partner_has_returned(setup, winner):
    with database_on_node1(setup) as cluster:
        engine = cluster.world.engine
        lose_witness(cluster)
        power_cut(cluster)
        follow_overview(cluster, "node1")
        boot(cluster, "node1")
        engine.device.repair()
        cluster.wait(60)
        engine.device.cut_off(frozenset({3 - winner}))
        engine.cut([frozenset({1})])
        cluster.wait(120)
        assert cluster.nodes_of("server") == [f"node{winner}"]


@pytest.mark.parametrize("setup", ["witness", "watchdogs"])
def test_partner_that_returns_with_only_the_witness_starts_no_second_copy(setup):
    with database_on_node1(setup) as cluster:
        engine = cluster.world.engine
        lose_witness(cluster)
        cluster.unplug("node1")
        cluster.wait(60)
        follow_overview(cluster, "node1")
        engine.cut([frozenset({1})])
        engine.device.repair()
        boot(cluster, "node1")
        cluster.wait(15)
        assert engine.nodes[1].voter.is_quorate
        cluster.wait(300)
        assert len(cluster.nodes_of("server")) == 1


@pytest.mark.parametrize(("setup", "dead"), [("witness", "node1"), ("bmcs", "node1 node3")])
@pytest.mark.parametrize("option", ["stonith-enabled", "startup-fencing"])
@pytest.mark.safety("0.7.0")
def test_without_fencing_no_second_quorum_is_made_unless_forced(setup, dead, option):
    with database_on_node1(setup, nodes=len(dead.split()) + 1) as cluster:
        engine = cluster.world.engine
        cluster.change(f"pcs property set {option}=false --force")
        if engine.device:
            lose_witness(cluster)
        for name in dead.split():
            cluster.unplug(name)
        cluster.wait(60)
        confirm = f"paceline stonith confirm {dead}"
        assert "stonith-enabled=true" not in said(cluster, "paceline overview")
        assert "paceline stonith confirm" in said(cluster, "paceline quorum unblock --yes")
        end = cluster.run(f"{confirm} --yes", "node2")
        engine.cut([frozenset({2})])
        if engine.device:
            engine.device.repair()
            engine.device.cut_off(frozenset({2}))
        for name in dead.split():
            boot(cluster, name)
        cluster.wait(300)
        assert cluster.nodes_of("server") == ["node1"]
        assert end.status == 1 and "run twice" in end.err and "--force" in end.err
        assert "is still running" in end.err


@pytest.mark.parametrize(("is_empty", "option"), [(False, "--force"), (True, "--yes")])
def test_without_fencing_the_survivor_goes_on_if_forced_or_nothing_can_run_twice(is_empty, option):
    with database_on_node1("witness") as cluster:
        cluster.change("pcs property set stonith-enabled=false --force")
        if is_empty:
            cluster.change("pcs resource delete db")
        lose_witness(cluster)
        cluster.unplug("node1")
        cluster.wait(60)
        cluster.world.judge.saw_confirmed_off("node1")
        cluster.do(f"{CONFIRM} {option}", on="node2")
        cluster.wait(30)
        assert snapshot(cluster).status.is_quorate
        assert cluster.nodes_of("server") == ([] if is_empty else ["node2"])


@pytest.mark.parametrize("program", ["paceline", "pcs"])
def test_node_that_has_the_vote_of_the_witness_is_refused(program):
    with database_on_node1("witness") as cluster:
        cluster.world.devices.unplugged.update(("node1", "node2"))
        cluster.world.engine.cut([frozenset({1})])
        cluster.wait(60)
        end = cluster.run(f"{program} stonith confirm node1 --force", "node2")
        assert end.status == 1 and "votes for another partition" in end.err
        cluster.wait(30)
        assert cluster.nodes_of("server") == ["node1"]


def test_half_of_four_nodes_goes_on_without_the_witness():
    with database_on_node1("witness", nodes=4) as cluster:
        cluster.world.engine.device.cut_off(frozenset({1, 2, 3, 4}))
        cluster.unplug("node3")
        cluster.unplug("node4")
        cluster.wait(60)
        follow_overview(cluster, "node3", "node4", on="node1")


@pytest.mark.safety("0.8.0")
def test_node_that_went_on_alone_long_ago_does_not_make_a_later_change_lose():
    with database_on_node1("witness", nodes=4) as cluster:
        power_cut(cluster)
        follow_overview(cluster, "node1", "node3", "node4")
        cluster.unplug("node2")
        for name in ("node1", "node3", "node4"):
            boot(cluster, name)
        cluster.wait(40)
        cluster.world.judge.saw_confirmed_off("node2")
        cluster.do("pcs stonith confirm node2 --force")
        for _ in range(5):  # Each view raises the epoch.
            cluster.world.engine.reform(1)
            cluster.wait(2)
        cluster.do("pcs resource meta db note=earlier", "pcs cluster stop node3 --force")
        cluster.do("pcs resource meta db note=accepted", "pcs cluster stop node4 --force")
        boot(cluster, "node2")
        cluster.wait(20)
        cluster.do("pcs cluster start", on="node3")
        cluster.wait(20)
        assert "note=accepted" in cluster.do("pcs resource config db")


def test_last_of_four_nodes_goes_on_although_the_witness_denies_its_vote():
    with database_on_node1("witness", nodes=4) as cluster:
        power_cut(cluster)
        follow_overview(cluster, "node1", "node3", "node4")


def test_script_for_pcs_does_not_overrule_the_majority():
    with database_on_node1(nodes=3) as cluster:
        cluster.unplug("node3")
        cluster.unplug("node1")
        cluster.wait(20)
        end = cluster.run("pcs stonith confirm node1 node3 --force", "node2")
        assert end.status == 1 and f"{CONFIRM} node3" in end.err
        assert f"# {CONFIRM} node3" in said(cluster, "pcs overview")
        cluster.do("pcs property set no-quorum-policy=ignore --force", on="node2")
        for name in ("node1", "node3"):
            cluster.world.judge.saw_confirmed_off(name)
        cluster.do("pcs stonith confirm node1 node3 --force", on="node2")


@pytest.mark.parametrize("has_rebooted", [False, True])
def test_last_of_three_nodes_goes_on_only_if_both_others_are_confirmed(has_rebooted):
    with database_on_node1(nodes=3) as cluster:
        cluster.unplug("node1")
        cluster.unplug("node3")
        power_cut(cluster) if has_rebooted else cluster.wait(20)
        assert f"{CONFIRM} node3" in said(cluster, f"{CONFIRM} --yes")
        assert "'node4': the node is unknown" in said(cluster, f"{CONFIRM} node3 node4 --yes")
        cluster.wait(30)
        assert cluster.nodes_of("server") == []
        follow_overview(cluster, "node1", "node3")
        cluster.do("paceline resource meta db note=accepted", on="node2")
        for name in ("node1", "node3"):
            boot(cluster, name)
            cluster.wait(30)
        assert "note=accepted" in cluster.do("pcs resource config db")


@pytest.mark.parametrize(
    ("kinds", "first"), [(("joined", "confirmed"), "confirm"), (("confirmed", "joined"), "start")]
)
def test_confirmation_comes_first_if_the_node_was_not_seen_since_the_last_one(kinds, first):
    with database_on_node1() as cluster:
        power_cut(cluster)
        events = (HistoryEvent(time_ms=1, kind=f"node-{x}", text="", node="node1") for x in kinds)
        episode = Episode(number=1, kind="node-lost", began_ms=1, causes=tuple(events))
        known = dataclasses.replace(known_from(snapshot(cluster)), episodes=(episode,))
        assert find_problems(known)[0].remedies[0].command.endswith(f"{first} node1")


def test_unblock_needs_no_confirmation_after_it():
    with database_on_node1() as cluster:
        for _ in range(2):
            power_cut(cluster)
            cluster.world.judge.saw_confirmed_off("node1")
            cluster.do("pcs quorum unblock --yes", on="node2")
            cluster.wait(10)
            assert cluster.nodes_of("server") == ["node2"]


def test_unblock_does_not_confirm_a_node_that_answers():
    with database_on_node1() as cluster:
        cluster.do("pcs cluster stop node1", "pcs cluster stop", "pcs cluster start", on="node2")
        cluster.wait(20)
        cluster.do("pcs quorum unblock --yes", on="node2")
        cluster.wait(10)
        assert "a human" not in cluster.do("pcs stonith history", on="node2")


def test_confirmation_ends_with_a_reboot_because_the_other_node_may_have_got_one_too():
    with database_on_node1() as cluster:
        power_cut(cluster)
        follow_overview(cluster, "node1")
        power_cut(cluster, returning="node1")
        follow_overview(cluster, "node2", on="node1")
        cluster.world.engine.cut([frozenset({1})])
        boot(cluster, "node2")
        cluster.wait(120)
        assert cluster.nodes_of("server") == ["node1"]


@pytest.mark.parametrize("line", [CONFIRM, "pcs stonith confirm node1", "pcs quorum unblock"])
def test_node_on_which_the_cluster_runs_is_refused_even_with_force(line, monkeypatch):
    with database_on_node1() as cluster:
        cluster.change("pcs cluster stop node2")
        cluster.machine("node2").power_off("test")
        cluster.world.engine.cut([frozenset({1})])
        # A firewall drops only Corosync's packets.
        monkeypatch.setattr(cluster.world.engine, "are_linked", lambda one, other: True)
        boot(cluster, "node2")
        cluster.wait(20)
        assert "node1 is not off: it answers" in said(cluster, f"{line} --force")
        cluster.wait(30)
        assert cluster.nodes_of("server") == ["node1"]


def test_node_that_answers_without_a_cluster_needs_force_except_with_pcs():
    with database_on_node1() as cluster:
        cluster.do("pcs cluster stop node1")
        end = cluster.run(f"{CONFIRM} --yes", "node2")
        assert end.status == 1 and "node1 seems to be powered on" in end.err
        cluster.world.judge.saw_confirmed_off("node1")
        cluster.do(f"{CONFIRM} --force", "pcs stonith confirm node1 --yes", on="node2")


def test_node_whose_corosync_answers_is_refused():
    with database_on_node1() as cluster:
        cluster.unplug("node1")
        cluster.wait(20)
        cluster.world.operators.network.distort = lambda status: replace(
            status, nodes=tuple(replace(each, is_member=True) for each in status.nodes)
        )
        end = cluster.run(f"{CONFIRM} --yes", "node2")
        assert end.status == 1 and "its Corosync answers" in end.err


def test_node_whose_address_still_answers_is_refused():
    with web() as cluster:
        cluster.world.devices.unplugged.update(("node1", "node2"))
        cluster.world.engine.cut([frozenset({1})])
        cluster.wait(30)
        # The simulated daemons make no reports.
        report = NodeReport(node="node2", obstacles=tuple((x, ANSWERED) for x in ADDRESSES))
        cluster.world.operators.network.distort = lambda status: replace(status, reports=(report,))
        end = cluster.run(f"{CONFIRM} --yes", "node2")
        assert end.status == 1 and "the address of v still answers" in end.err


@pytest.mark.parametrize("has_rebooted", [False, True])
@pytest.mark.safety("0.7.0")
def test_watchdogs_do_not_count_while_two_sides_can_have_quorum(has_rebooted):
    with database_on_node1(nodes=5, has_watchdogs=True) as cluster:
        dead = ("node2", "node3", "node4", "node5")
        for name in dead:
            cluster.unplug(name)
        power_cut(cluster, returning="node1") if has_rebooted else cluster.wait(60)
        follow_overview(cluster, *dead, on="node1")
        for name in ("node2", "node3"):
            boot(cluster, name)
            cluster.wait(30)
        cluster.world.devices.unplugged.update(("node1", "node2", "node3"))
        cluster.world.engine.cut([frozenset({1, 2})])
        boot(cluster, "node4")
        boot(cluster, "node5")
        cluster.wait(300)
        assert cluster.nodes_of("server") == ["node1"]
        cluster.world.engine.heal()
        cluster.wait(120)
        (active,) = cluster.nodes_of("server")
        cluster.unplug(active)
        cluster.wait(120)
        assert cluster.nodes_of("server"), "the watchdogs count again"


def go_on_without_witness(cluster):
    lose_witness(cluster)
    cluster.unplug("node1")
    cluster.wait(60)
    follow_overview(cluster, "node1")


def test_remote_nodes_stay_while_the_witnesss_votes_are_suspended():
    with database_on_node1("witness", remotes=1) as cluster:
        cluster.change("pcs constraint location db avoids remote1")
        go_on_without_witness(cluster)
        end = cluster.run("pcs resource update remote1 server=elsewhere", "node2")
        assert end.status == 1 and "node1 could start alone" in end.err


@pytest.mark.parametrize("command", ["sync", "reload corosync"])
def test_reload_of_corosync_is_refused_while_it_would_end_the_confirmation(command):
    with database_on_node1("witness") as cluster:
        go_on_without_witness(cluster)
        end = cluster.run(f"pcs cluster {command}", "node2")
        assert end.status == 1 and "stop its services" in end.err, end.err
        assert cluster.nodes_of("server") == ["node2"]


def test_confirmation_is_the_first_command_for_as_long_as_a_standby_has_no_power():
    with database_on_node1() as cluster:
        cluster.unplug("node2")
        for seconds in (8, 15, 30, 60, 120):
            cluster.wait(seconds)
            shown = said(cluster, "paceline overview", "node1")
            assert re.findall(r"# (\w+ \w+ \w+)", shown)[:1] == ["paceline stonith confirm"], shown


def test_confirmation_comes_before_the_repair_of_a_device_that_has_failed_to_start():
    with database_on_node1() as cluster:
        cluster.change("pcs constraint location power prefers node2")
        cluster.machine("node1").agents.troubles["power", "start"] = Trouble("refuse", 100)
        cluster.unplug("node2")
        cluster.wait(15)
        shown = said(cluster, "paceline overview", "node1")
        assert "and cannot be fenced (power" in shown, shown
        assert re.findall(r"# (\w+ \w+ \w+)", shown)[0] == "paceline stonith confirm"


@pytest.mark.parametrize(("attribute", "is_fenced"), [("note", True), ("master-db", False)])
def test_spared_node_fences_only_if_it_could_promote_afterwards(attribute, is_fenced):
    with database_on_node1("watchdogs") as cluster:
        engine = cluster.world.engine
        cluster.change(
            "pcs stonith create power fence_sim pcmk_host_list=node1 --force",
            f"pcs node attribute node1 {attribute}=1",
        )
        engine.device.cut_off(frozenset({1, 2}))
        engine.cut([frozenset({1})])
        cluster.wait(60)
        engine.device.cut_off(frozenset({1}))
        cluster.wait(40)
        assert cluster.fenced() == ["node1"] * is_fenced
