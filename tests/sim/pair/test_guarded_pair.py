"""A pair with a quorum device and watchdogs: who is reset, and how long its clients wait."""

import pytest

from paceline.sim.pair.history import Fault, Fencing, History, Kind, Service, Setup
from paceline.sim.pair.judge import FORBIDDEN, Harm
from paceline.sim.pair.world import play

pytestmark = pytest.mark.long


def fault(kind, node="", *, at_s=0, lasts_s):
    return Fault(kind=kind, node=node, at_ms=int(at_s * 1000), lasts_ms=int(lasts_s * 1000))


def run(*faults, fencing=Fencing.WATCHDOG, service=Service.DATA, **setup):
    played = play(History(setup=Setup(fencing=fencing, service=service, **setup), faults=faults))
    assert not any(played.harms[each] for each in FORBIDDEN)
    return played


def platform(is_virtual):
    """Virtual machines with only watchdogs cannot have a shared disk."""
    return {"is_virtual": is_virtual, "service": Service.WARM if is_virtual else Service.DATA}


def warned_of_reset(played):
    return {node for _, node, text in played.lines if "will reset this node" in text}


def test_empty_node_that_awaits_its_dead_partners_configuration_is_not_reset():
    played = run(fault(Kind.SWITCH, lasts_s=30), fault(Kind.CRASH, "node2", at_s=25, lasts_s=90))
    assert played.record.resets == ()


def count_offers(played):
    return sum("vote-offered" in text for _, _, text in played.lines)


def outage_that_one_node_survives(dead_s):
    return fault(Kind.SWITCH, lasts_s=30), fault(Kind.CRASH, "node2", at_s=25, lasts_s=dead_s)


def test_node_that_its_watchdog_spared_fences_its_dead_partner_by_the_bmc_and_serves():
    played = run(*outage_that_one_node_survives(200), fencing=Fencing.FALLBACK)
    assert (played.record.resets, count_offers(played)) == ((), 0)
    assert played.harms[Harm.DOWN_S] <= 30


def test_node_that_its_watchdog_spared_does_not_rely_on_its_partners_old_promise():
    played = run(*outage_that_one_node_survives(200))
    assert {x.serving for at_ms, x in played.record.scenes if 10_000 < at_ms < 225_000} <= {""}
    assert any("may have gone on alone" in text for _, _, text in played.lines)
    assert count_offers(played) == 4, "after 10, 30, 70 and 150 s"


def test_node_that_cannot_use_the_witnesss_vote_leaves_it_to_its_partner():
    played = run(fault(Kind.HEARTBEAT, lasts_s=200), fault(Kind.RACK, "node1", at_s=40, lasts_s=8))
    assert (played.record.resets, count_offers(played)) == ((), 1)
    assert played.harms[Harm.DOWN_S] <= 15


def test_node_that_serves_a_stateless_site_keeps_the_vote():
    played = run(*outage_that_one_node_survives(100), service=Service.STATELESS)
    assert any("copies-awaited" in text for _, _, text in played.lines)
    assert count_offers(played) == 0


def test_stateless_site_outlasts_the_loss_of_both_other_votes():
    played = run(
        fault(Kind.WITNESS, lasts_s=90),
        fault(Kind.CRASH, "node2", at_s=20, lasts_s=60),
        service=Service.STATELESS,
    )
    assert (played.record.resets, played.harms[Harm.DOWN_S]) == ((), 0)


def test_node_without_quorum_does_not_draw_the_clients_from_a_partner_that_it_has_fenced():
    played = run(
        fault(Kind.CABLE, "node2", lasts_s=70),
        fault(Kind.RACK, "node1", at_s=50, lasts_s=50),
        fencing=Fencing.FALLBACK,
        service=Service.STATELESS,
        is_virtual=True,
    )
    later = {scene.serving for at_ms, scene in played.record.scenes if at_ms > 90_000}
    assert later == {"node2"}


def test_stateless_site_that_would_never_stop_is_no_reason_for_a_reset():
    played = run(fault(Kind.SWITCH, lasts_s=70), service=Service.STATELESS, slower_stop_ms=600_000)
    assert played.record.resets == ()
    assert not any("planning-often" in text for _, _, text in played.lines)


@pytest.mark.parametrize(("is_virtual", "limit_s"), [(False, 20), (True, 35)])
def test_site_is_served_again_in_time_after_a_pulled_plug(is_virtual, limit_s):
    played = run(fault(Kind.UNPLUG, "node1", lasts_s=60), **platform(is_virtual))
    assert 0 < played.harms[Harm.DOWN_S] <= limit_s


@pytest.mark.parametrize("is_virtual", [False, True])
@pytest.mark.parametrize("lasts_s", [3, 5, 9, 12, 13, 15, 19, 60])
def test_switch_outage_resets_no_node_whose_services_stop_within_ten_seconds(is_virtual, lasts_s):
    played = run(fault(Kind.SWITCH, lasts_s=lasts_s), slower_stop_ms=8700, **platform(is_virtual))
    assert played.record.resets == ()


def test_node_that_cannot_stop_is_reset_before_the_other_one_writes():
    played = run(fault(Kind.CABLE, "node1", lasts_s=40), slower_stop_ms=30_000)
    assert [node for _, node in played.record.resets] == ["node1"]
    assert warned_of_reset(played) == {"node1"}


def test_node_that_boots_is_not_warned_of_a_watchdog_that_is_still_closed():
    played = run(fault(Kind.UNPLUG, "node2", lasts_s=40), **platform(is_virtual=True))
    assert warned_of_reset(played) == set()


def test_dead_bmc_adds_nothing_to_the_watchdogs_time():
    plug = fault(Kind.UNPLUG, "node1", lasts_s=110)
    alone, behind = (run(plug, fencing=each) for each in (Fencing.WATCHDOG, Fencing.FALLBACK))
    assert behind.harms[Harm.DOWN_S] <= alone.harms[Harm.DOWN_S] + 1


def test_offer_of_the_vote_does_not_delay_the_fencing_after_a_lone_boot():
    faults = fault(Kind.CRASH, "node1", lasts_s=200), fault(Kind.CRASH, "node2", lasts_s=10)
    played = run(*faults, fencing=Fencing.FALLBACK)
    awaited, fenced = (
        next(at_us for at_us, _, text in played.lines if code in text)
        for code in ("copies-awaited", "fencing-began")
    )
    assert count_offers(played) == 1
    assert fenced - awaited < 21_000_000, "dc-deadtime is 20 s"
