"""Stories of a service's failover, with the real watch and scheduler. The judge sees each too."""

from dataclasses import replace

import pytest

from paceline.model.service.observation import Observation, Outcome, Sighting, Streak
from paceline.services.failover.evidence import Evidence
from paceline.services.survey import Survey, read_watched
from paceline.sim.chance import Chance
from paceline.sim.cli import main
from paceline.sim.clock import Clock
from paceline.sim.failover.cli import format_story
from paceline.sim.failover.cluster import Cluster
from paceline.sim.failover.layout import Layout, draw_layout
from paceline.sim.failover.run import run_history, run_seed
from paceline.sim.failover.site import Site
from paceline.sim.failover.troubles import Kind, Trouble, draw_troubles
from paceline.sim.failover.watchers import real_watch

COLD = {"is_warm": False}


def read_script(script, visitors=600):
    """Read troubles like "cable node1 0 10": kind, node or "all", seconds, and perhaps a part."""
    return [
        Trouble(
            kind=Kind(kind),
            node="" if node == "all" else node,
            at_ms=int(at_s) * 1000,
            until_ms=int(until_s) * 1000,
            part=int(part[0]) if part else None,
            visitors=visitors,
        )
        for kind, node, at_s, until_s, *part in map(str.split, script.split(","))
    ]


def play_unjudged(script, *, visitors=600, **layout):
    result = run_history(Layout(**layout), read_script(script, visitors), seed=1)
    print(format_story(result))
    return result


def play(script, **details):
    result = play_unjudged(script, **details)
    assert result.violations == ()
    return result


def play_seed(seed, make_watch=real_watch):
    """Play a seed as it was when it found its bug: without the application's troubles."""
    layout = replace(draw_layout(seed), long_polls=0, websockets=0, proxy_timeout_ms=None)
    return run_history(layout, draw_troubles(seed, layout), seed, make_watch)


def path(result):
    return " ".join(each.target for each in result.moves)


def slow(*values):
    return pytest.param(*values, marks=pytest.mark.long)


@pytest.mark.parametrize(
    ("script", "layout", "downtime_s"),
    [
        ("cable node1 0 6", {}, 2),
        ("cable node1 0 6", {"checks": 0}, 2),
        ("cable node1 0 6 1", {"networks": 2}, 3),
        ("not-ready node2 0 45, cable node1 35 45", {}, 2),
        slow("not-ready node2 0 45, cable node1 35 45", COLD, 4),
        ("dead-path node1 0 20", {}, 13),
        slow("island node1 0 20", {}, 13),
        slow("gateway node1 0 25", {}, 18),
        slow("no-route node1 0 15", {}, 10),
        slow("port-drops node1 0 20", {}, 15),
        slow("frozen node1 0 25", COLD, 20),
        slow("mtu node1 0 30", {}, 20),
        slow("backend node1 5 50", {"needs_address": True}, 36),
        slow("deaf node1 5 30", {**COLD, "checks": 2, "wrong_checks": ("/shop",)}, 10),
        slow("content node1 0 15", {}, 8),
        slow("backend node1 0 10 1", {"checks": 2}, 5),
        slow("backend node1 0 20, api-down node1 3 4", {}, 12),
        slow("spike all 0 30, backend node1 50 95", {}, 12),
        ("backend node1 0 20", {"websockets": 15}, 8),
        ("backend node1 0 45", {"long_polls": 15}, 36),
        ("backend node1 0 45", COLD, 38),
        ("stuck node1 0 50", {"websockets": 1, "proxy_timeout_ms": 30_000}, 38),
        slow("stuck node1 0 50", {"proxy_timeout_ms": 2_000}, 38),
        ("stuck node1 0 25", {"is_busy": False}, 13),
        ("firewall node1 35 55", {}, 12),
        ("cable node2 0 20, api-down node2 10 45, cable node1 30 40", {}, 2),
        ("api-down node1 0 60, backend node1 10 60", {}, 36),
        slow("api-down node2 0 90, backend node1 10 90 1", {"checks": 2}, 20),
        slow("backend node1 5 90 1", {"checks": 2, "needs_address": True}, 20),
        slow("dns node1 0 60, backend node1 10 60", {}, 36),
        ("cable node1 0 6", {"failover_after": "45s"}, 2),
    ],
)
def test_service_leaves_a_node_that_cannot_serve_and_stays_away(script, layout, downtime_s):
    result = play(script, **layout)
    assert path(result) == "node2"
    assert result.downtime_ms <= downtime_s * 1000


@pytest.mark.parametrize(
    ("script", "layout"),
    [
        ("spike all 0 60", {}),
        slow("spike all 0 120", COLD),
        slow("shedding all 0 120", {}),
        ("maintenance node1 0 15", {}),
        ("deploy node1 0 10, deploy node2 12 22", COLD),
        ("deploy node1 0 10, deploy node2 12 22", {"failover_after": "15s"}),
        slow("deaf node1 0 10", {**COLD, "failover_after": "15s"}),
        slow("sign-on all 0 45", {}),
        slow("sign-on all 0 25", COLD),
        slow("spike all 0 150", {"hides_traffic": True}),
        slow("api-down node1 0 80, spike all 10 80", {}),
        slow("backend all 0 15", {}),
        ("backend node2 0 20, backend node1 2 15", {}),
        ("island node2 0 25", {}),
        slow("island node2 0 40", COLD),
        slow("cable node2 0 40, backend node1 10 30", COLD),
        slow("dead-path node2 0 40, backend node1 10 30", COLD),
        slow("cable all 0 5", {}),
        ("dns node2 0 15", COLD),
        slow("denied node2 0 15", COLD),
        slow("not-ready node1 0 40", {}),
        slow("deaf node1 0 2", COLD),
        slow("unmanaged all 0 16, deaf node1 1 15", {}),
        slow("backend all 0 18", {"has_rate_limit": True}),
        slow("not-ready node1 0 40", {**COLD, "wrong_checks": ("/",)}),
        slow("no-route node1 0 30, no-route node2 2 30", {}),
        slow("no-route node1 0 30, cable node2 3 35", {}),
        ("no-route node2 0 62, gateway node1 40 60", {}),
        slow("not-ready node2 0 70, no-route node1 35 60", COLD),
    ],
)
def test_service_stays_if_a_move_would_not_help(script, layout):
    result = play(script, **layout)
    assert (path(result), result.downtime_ms) == ("", result.downtime_without_ms)


def test_service_waits_for_the_database_that_it_needs_and_for_its_own_recovery():
    story, layout = "database all 0 35", {**COLD, "has_database": True}
    result = play(story, **layout)
    assert (path(result), result.downtime_ms) == ("", result.downtime_without_ms)
    assert path(play(story, **layout, names_database=False))


@pytest.mark.long
def test_service_moves_for_its_own_fault_once_the_database_is_back():
    (move,) = play("database all 0 20, backend node1 5 70", **COLD, has_database=True).moves
    assert 48_000 <= move.at_ms < 58_000


def test_setting_lengthens_the_wait():
    (move,) = play("backend node1 0 30", failover_after="15s").moves
    assert 15_000 <= move.at_ms < 21_000


def test_trouble_that_follows_a_cold_service_moves_it_once():
    assert path(play("backend all 0 80", size=3, **COLD)) == "node2"


def test_service_returns_at_once_from_a_node_that_is_worse():
    _, back = play("backend node1 0 60, port-rejects node2 0 60", **COLD).moves
    assert back.at_ms < 50_000


def test_service_returns_to_a_node_that_failed_earlier_when_it_needs_it():
    assert path(play("backend node1 0 10, backend node2 12 25")) == "node2 node1"


@pytest.mark.parametrize("kind", ["no-route", slow("gateway")])
def test_cold_node_that_failed_earlier_is_tried_when_other_networks_are_cut_off(kind):
    assert path(play(f"deaf node1 0 8, {kind} node2 15 45", **COLD)) == "node2 node1"


@pytest.mark.parametrize(("kind", "moves"), [("backend", 1), ("stuck", 0)])
def test_errors_after_a_spike_move_the_service_soon_unless_requests_pile_up(kind, moves):
    result = play(f"spike all 0 20, {kind} node1 35 55", proxy_timeout_ms=2_000)
    assert sum(each.at_ms < 55_000 for each in result.moves) == moves


@pytest.mark.long
def test_further_tries_are_minutes_apart_and_back_off():
    moves = play("backend all 0 420", size=3, **COLD).moves
    assert [each.target for each in moves] == ["node2", "node3", "node1"]
    assert [each.at_ms // 1000 for each in moves] == pytest.approx([33, 155, 397], abs=8)


@pytest.mark.long
def test_long_polls_delay_no_move_to_a_warm_standby_beyond_the_deadline():
    result = play("backend node1 0 38, backend node2 42 80, backend node1 90 160", long_polls=15)
    assert path(result) == "node2 node1 node2"


def test_node_without_a_carrier_is_left_even_for_a_standby_that_fails():
    assert play("backend node2 0 20, cable node1 5 15").moves[0].at_ms < 7_000


def test_crash_loop_moves_the_service():
    assert path(play("deaf node1 0 3, deaf node1 8 11, deaf node1 16 19")) == "node2"


@pytest.mark.long
def test_node_that_is_not_ready_gets_the_service_only_as_the_last_resort():
    result = play("not-ready node2 0 90, backend node1 35 90, backend node3 60 90", size=3)
    assert path(result) == "node3 node2"


@pytest.mark.long
def test_service_goes_to_the_next_best_node_if_the_best_is_banned():
    result = play("ban node2 0 60, not-ready node3 0 60, backend node1 35 60", size=3)
    assert path(result) == "node3"


@pytest.mark.long
@pytest.mark.parametrize("trouble", ["no-route node1 0 50", "port-rejects node1 0 15"])
def test_service_that_is_sent_back_stays(trouble):
    assert path(play(f"{trouble}, ban node2 20 35")) == "node2 node1"


@pytest.mark.long
def test_slow_server_is_given_time_to_start():
    assert path(play("ban node1 0 5", start_ms=45_000, **COLD)) == "node2"


@pytest.mark.long
@pytest.mark.parametrize(("layout", "moves_max"), [({}, 0), (COLD, 0)])
def test_moves_are_limited_when_a_shared_backend_flaps(layout, moves_max):
    script = ",".join(f"backend all {at_s} {at_s + 8}" for at_s in range(0, 288, 32))
    assert len(play(script, **layout).moves) <= moves_max


@pytest.mark.long
def test_trials_back_off_if_the_port_is_blocked_on_all_nodes():
    assert len(play("port-rejects all 0 80").moves) == 2


@pytest.mark.long
def test_standby_whose_port_is_opened_during_the_pause_gets_the_service():
    moves = play("port-rejects node1 0 70, port-rejects node2 0 40").moves
    assert (moves[-1].target, moves[-1].at_ms < 50_000) == ("node2", True)


def test_two_nodes_with_different_faults_do_not_pass_the_service_back_and_forth():
    moves = play("port-rejects node1 0 60, content node2 15 60 0", checks=2).moves
    assert [each.target for each in moves if each.at_ms < 60_000] == ["node2", "node1", "node2"]


def test_firewall_of_the_standby_moves_no_site_that_has_new_clients():
    assert path(play("firewall node2 0 20", **COLD)) == ""


def test_warm_standby_with_a_closed_port_does_not_get_the_service():
    assert path(play("port-rejects node2 0 15, backend node1 2 12")) == ""


def test_requests_that_pile_up_for_a_while_move_nothing():
    assert path(play("stuck node1 0 20")) == ""


def test_server_that_freezes_in_a_spike_is_left():
    assert path(play("spike all 0 75, frozen node1 20 95")) == "node2"


def test_preferred_node_waits_for_the_end_of_a_maintenance_page():
    result = play("backend node1 0 8, maintenance node2 10 45", prefers_first=True)
    assert result.moves[1].at_ms >= 45_000


def test_move_ends_if_the_service_may_start_nowhere():
    story = play("cable node1 0 5, standby all 1 45", **COLD).story
    states = [text.split()[1] for at_ms, _, text in story if at_ms < 45_000 and "decides" in text]
    assert states[-2:] == ["moving,", "staying,"]


def test_answer_of_the_former_active_node_does_not_count():
    clock = Clock()
    cluster = Cluster(Site(Layout(), clock), Chance(1, ""))
    cluster.set_online("node1", is_online=True)
    clock.run_until_us(5_000_000)
    (watched,) = read_watched(cluster.configuration)
    standing = Survey(cluster.snapshot("node1")).standing_of(watched)
    streak = Streak(first_ms=0, last_ms=0, ended_ms=0)
    seen = Sighting(check="key", outcome=Outcome.ERROR, streak=streak)
    for holder, expected in (("node1", seen), ("node2", None)):
        observations = {"node1": Observation(sent_ms=0, holder=holder, sightings=(seen,))}
        evidence = Evidence(watched=watched, standing=standing, observations=observations)
        assert evidence.find_sighting("node1", "key") == expected


@pytest.mark.long
@pytest.mark.parametrize(
    ("script", "layout", "downtime_s"),
    [
        ("stall node1 0 45, cable node2 5 40", {"size": 3, "first": "node2"}, 15),
        ("stall node2 0 55, backend node1 5 50", {"size": 3}, 40),
        ("stuck node1 0 120, api-down node3 25 27", {"size": 3}, 40),
        ("backend node1 0 100, api-down node1 28 30", {"long_polls": 15}, 40),
    ],
)
def test_hidden_fault_only_delays_the_move(script, layout, downtime_s):
    result = play(script, **layout)
    assert len(result.moves) == 1
    assert result.downtime_ms <= downtime_s * 1000


@pytest.mark.parametrize("status", [502, slow(503)])
def test_server_that_sheds_19_of_20_requests_stays(status):
    assert path(play("shedding all 0 60", visitors=3_000, shed_status=status)) == ""


def test_backend_that_dies_in_a_spike_is_left():
    assert path(play("shedding all 0 70, backend node1 10 70", shed_status=502)) == "node2"


@pytest.mark.long
@pytest.mark.parametrize("node", ["node1", "node2"])
def test_api_service_that_restarts_in_an_old_alarm_changes_no_mark(node):
    story = play(f"cable node3 0 60, api-down {node} 30 32", size=3).story
    assert not [text for at_ms, _, text in story if 30_000 < at_ms < 60_000 and "marks" in text]


@pytest.mark.long
def test_move_that_is_decided_during_a_restart_in_place_is_finished():
    result = play_seed(92)
    assert {Kind.CRASH, Kind.NO_ROUTE} <= {each.kind for each in result.troubles}
    assert (len(result.moves), result.violations) == (1, ())


def test_clients_that_got_error_pages_do_not_excuse_a_blocked_port():
    result = play_seed(2376)
    assert {Kind.BACKEND, Kind.PORT_REJECTS} <= {each.kind for each in result.troubles}
    assert result.downtime_ms < 8_000


@pytest.mark.seeds
def test_command_runs_seeds_and_prints_their_stories(capsys):
    assert main(["services", "--seeds", "4..6", "--story"]) == 0
    out = capsys.readouterr().out
    assert format_story(run_seed(5)) in out
    assert all(each in out for each in ("TROUBLE", "decides", "marks", "0 of 3 seeds"))


@pytest.mark.parametrize(("allowed", "status"), [("0", 1), ("1", 0)])
def test_command_passes_with_as_many_violations_as_are_allowed(allowed, status):
    assert main(["services", "--seeds", "61", "--allow", allowed]) == status


@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(68111, id="replies from before a hang"),
        pytest.param(68260, id="gateway lost before the watch began"),
        pytest.param(68309, id="standby denies only the active node"),
        pytest.param(68409, id="standby returns during a spike"),
        pytest.param(68441, id="examination older than the answer"),
        pytest.param(69300, id="two checks meet a rate limit"),
        pytest.param(71557, id="another node decides after a route was lost"),
        pytest.param(71564, id="server freezes during a spike"),
        pytest.param(72878, id="gateway lost beside a warm standby that is not ready"),
        pytest.param(73316, id="node joins one that has an old mark and no API service"),
        pytest.param(80223, id="gateway returns for the checking node alone"),
        pytest.param(80298, id="port blocked on three warm nodes"),
        pytest.param(83466, id="port rejected just after one slow answer"),
        pytest.param(84854, id="lost route beside a standby whose port is rejected"),
        pytest.param(91270, id="server answers between two freezes"),
        pytest.param(91451, id="another node decides after a port was closed"),
        pytest.param(92618, id="one standby has failed since long before the other"),
        pytest.param(94858, id="hang ends just as the service leaves"),
        pytest.param(95175, id="one page is missing during a long spike"),
        pytest.param(95352, id="active node's API service returns during a spike"),
        pytest.param(95730, id="standby's API service fails while its cable is out"),
        pytest.param(95963, id="port stays closed after a restart in place"),
        pytest.param(96091, id="both servers start slowly, one after a reboot"),
        pytest.param(96620, id="busy server denies the page to its standby"),
        pytest.param(96931, id="node without a route replaces a lost one"),
        pytest.param(98581, id="target loses power during a move, and returns"),
        pytest.param(91831, id="standby returns while load is shed"),
        pytest.param(100030, id="holder without a gateway finds the standby blocked"),
        pytest.param(102092, id="server sheds load and denies the page to its standby"),
        pytest.param(105853, id="maintenance stops a move that has begun"),
        pytest.param(881696, id="only the standby's request times out in a spike"),
    ],
)
def test_seed_that_found_a_wrong_decision_passes(seed):
    assert play_seed(seed).violations == ()
