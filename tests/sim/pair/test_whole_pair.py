"""The README's pair, with replicas, checks, examinations and hooks together."""

from itertools import groupby
from pathlib import Path

import pytest
from record_clusters import RECORDED, record

from paceline.sim.cli import main
from paceline.sim.pair.history import Fault, Fencing, History, Kind, Service, Setup
from paceline.sim.pair.judge import Harm
from paceline.sim.pair.world import play


def run(kind, fencing=Fencing.BMC, service=Service.WARM, *, node="node1", lasts_s=40, **setup):
    fault = Fault(kind=kind, node=node if kind.has_node else "", lasts_ms=lasts_s * 1000)
    return play(History(setup=Setup(fencing=fencing, service=service, **setup), faults=(fault,)))


def served_by(played):
    return [node for node, _ in groupby(scene.serving for _, scene in played.record.scenes)]


@pytest.mark.skipif(not Path("/usr/sbin/fence_ipmilan").exists(), reason="needs fence-agents")
def test_recorded_clusters_are_those_of_todays_init():
    assert RECORDED.read_bytes() == record(), "run record_clusters.py"


@pytest.mark.parametrize(
    "kind", [Kind.CRASH, Kind.REBOOT, Kind.PAUSE, Kind.CABLE, Kind.NO_START, Kind.FIREWALL]
)
def test_fault_reaches_the_clients_and_the_other_node_takes_over(kind):
    played = run(kind)
    assert served_by(played) == ["node1", "", "node2"]
    assert played.harms[Harm.DOWN_S] < 20


def test_check_moves_the_address_and_the_preference_brings_it_back_with_the_hooks():
    played = run(Kind.ERRORS, Fencing.NONE, Service.STATELESS, has_commands=True, preferred="node1")
    assert served_by(played) == ["node1", "", "node2", "", "node1"]
    assert {harm for harm, count in played.harms.items() if count} == {Harm.DOWN_S}


@pytest.mark.parametrize(("fencing", "calls"), [(Fencing.BMC, 1), (Fencing.FALLBACK, 0)])
def test_pulled_plug_of_a_node_with_data_needs_a_person_or_watchdogs(fencing, calls):
    played = run(Kind.UNPLUG, fencing, Service.DATA, lasts_s=200)
    assert played.harms[Harm.CALLS] == calls


def test_partition_costs_a_node_with_fencing_and_makes_a_second_copy_without():
    assert run(Kind.HEARTBEAT, service=Service.DATA).harms[Harm.RESETS] == 1
    assert run(Kind.HEARTBEAT, Fencing.NONE, Service.WARM).harms[Harm.SECOND_COPIES] == 1


def test_last_node_serves_its_data_again_soon_after_its_corosync_has_crashed():
    crash = Fault(kind=Kind.CRASH, node="node1", lasts_ms=200_000)
    kill = Fault(kind=Kind.COROSYNC, node="node2", at_ms=40_000, lasts_ms=160_000)
    setup = Setup(fencing=Fencing.BMC, service=Service.DATA)
    played = play(History(setup=setup, faults=(crash, kill)))
    assert served_by(played) == ["node1", "", "node2", "", "node2"]
    assert played.harms[Harm.DOWN_S] < 30
    assert all(x.writing == {x.serving} for _, x in played.record.scenes if x.serving)


def test_restart_of_corosync_does_not_delay_the_takeover_of_a_stateless_address():
    kill = Fault(kind=Kind.COROSYNC, node="node1", at_ms=1_274, lasts_ms=20_000)
    setup = Setup(fencing=Fencing.WATCHDOG, service=Service.STATELESS, is_virtual=True)
    played = play(History(setup=setup, faults=(kill,), timing=2))
    assert served_by(played) == ["node1", "", "node2"]
    assert (played.harms[Harm.DOWN_S], played.harms[Harm.RESETS]) == (1, 0)


def test_observation_from_before_a_switch_outage_moves_nothing_after_it():
    kill = Fault(kind=Kind.COROSYNC, node="node2", at_ms=1_000, lasts_ms=9_000)
    outage = Fault(kind=Kind.SWITCH, at_ms=21_748, lasts_ms=30_000)
    setup = Setup(fencing=Fencing.BMC, service=Service.DATA, is_virtual=True, has_commands=True)
    played = play(History(setup=setup, faults=(kill, outage), timing=4))
    assert served_by(played) == ["node1", "", "node1"]


def test_clients_stand_in_for_a_gateway_that_is_lost_with_the_holder():
    gateway = Fault(kind=Kind.GATEWAY, lasts_ms=40_000)
    plug = Fault(kind=Kind.UNPLUG, node="node1", at_ms=100, lasts_ms=40_000)
    setup = Setup(fencing=Fencing.NONE, service=Service.STATELESS)
    assert play(History(setup=setup, faults=(gateway, plug))).harms[Harm.DOWN_S] < 5


def test_commands_take_effect():
    moved, changed = (run(each, node="node2", lasts_s=0) for each in (Kind.MOVE, Kind.CHANGE))
    assert served_by(moved)[-1] == "node2"
    assert len(changed.record.acknowledged) == len(run(Kind.DAEMON).record.acknowledged) + 1


def test_options_narrow_the_draw_and_a_seed_repeats(capsys):
    arguments = ["--pair", "--seeds", "2", "--fencing", "off", "--count", "0", "--story"]
    first, second = ((main(arguments), capsys.readouterr().out) for _ in range(2))
    assert first == second
    assert "seed 2: passed (0 faults" in first[1]
    assert "no fencing" in first[1]


def test_uncut_is_refused_where_nothing_is_cut(capsys):
    assert main(["--pair", "--basic", "--uncut"]) == 2
    assert "--uncut needs --pair" in capsys.readouterr().err
