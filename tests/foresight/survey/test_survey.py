"""`paceline foresee`, as it is typed."""

import json
import re
from itertools import combinations

import pytest
from designs import GOOD, PDU, PLANTED, STICKY, TWO, Design, service
from lxml import html

from paceline.foresight.input import snapshot_of_input
from paceline.foresight.survey.faults import all_faults
from paceline.foresight.survey.play import play
from paceline.foresight.survey.ring import assumed_ring
from paceline.foresight.survey.steady import come_to_rest, members_of
from paceline.foresight.survey.survey import can_differ, judge, judge_pairs
from paceline.model.history import Timings

long = pytest.mark.long


@long
@pytest.mark.parametrize("name", GOOD)
def test_no_mistake_is_found_in_a_good_configuration(name: str) -> None:
    status, out, _ = GOOD[name].made()("foresee")
    assert status == 0, out
    assert "down for up to" in out


@long
@pytest.mark.parametrize("name", PLANTED)
def test_planted_mistake_is_found_and_no_other(name: str) -> None:
    design, code, words = PLANTED[name]
    (found,) = design.findings("mistake")
    assert found["code"] == code
    assert words in json.dumps(found)


@pytest.mark.parametrize("name", ["old ban", "endless starts", "maintenance forgotten"])
def test_mistake_is_gone_when_the_advice_is_typed(name: str) -> None:
    pcs = PLANTED[name][0].made()
    before = pcs.text
    status, out, _ = pcs("foresee --single")
    assert (status, pcs.text) == (1, before)
    pcs.ok(re.findall("`pcs (.*?)`", out)[0])
    assert "no configuration mistakes" in pcs.ok("foresee --single")


def test_outage_is_noticing_then_fencing_then_the_starts_in_their_order() -> None:
    pcs = GOOD["pair"].made()
    times = {"n2": {"fence": [4000]}, "ip": {"start": [200]}, "web": {"start": [30_000]}}
    pcs.files.texts["times"] = json.dumps({"of_resources": times})
    told = json.loads(pcs.ok("foresee --single --times times --output-format=json"))
    (crash,) = (each for each in told["findings"] if each["code"] == "node-crashes")
    assert crash["cases"][0]["away_ms"] == {"ip": 6600 + 4000 + 200, "web": 40_800}


def test_dead_node_with_a_dead_device_is_a_limit() -> None:
    found = {each["code"]: each for each in GOOD["pair"].findings("limit")}
    case = found["fence-device-failed"]["cases"][0]
    assert [each["text"] for each in case["faults"]] == ["n2 crashes", "fence device pdu fails"]
    assert case["lost"] == ["ip", "web"]


def test_bmc_that_loses_power_with_its_node_is_a_limit() -> None:
    found = GOOD["BMCs only"].findings("limit", "--single")
    assert "fence-device-dies-too" in [each["code"] for each in found]


def test_close_fence_race_promises_no_recovery_until_one_node_has_a_head_start() -> None:
    short = GOOD["pair"].plus("stonith update pdu pcmk_delay_base=n1:3s --force")
    assert not [f for f in GOOD["pair"].findings("limit", "--single") if "race" in f["code"]]
    (race,) = (f for f in short.findings("limit", "--single") if "race" in f["code"])
    assert race["cases"][0]["at_risk"] == ["ip", "web"]
    delay = race["change"].split()[-1].removesuffix(".")
    delayed = GOOD["pair"].plus(f"stonith update pdu pcmk_delay_base={delay} --force")
    assert not [f for f in delayed.findings("limit", "--single") if "fence" in f["code"]]
    assert "fence-race" in [f["code"] for f in delayed.findings("recovered", "--single")]


def test_design_mistakes_count_and_no_mistake_says_what_was_checked() -> None:
    assert re.search(
        "no configuration mistakes.*Also checked: addresses",
        GOOD["pair"].made().ok("foresee --single"),
        re.DOTALL,
    )
    pcs = (
        GOOD["pair"]
        .plus(
            "resource create vip ocf:heartbeat:IPaddr2 ip=10.0.0.9 --force",
            "resource create shop ocf:heartbeat:apache --force",
        )
        .made()
    )
    status, out, _ = pcs("foresee --single")
    assert status == 1
    assert re.search("Design mistakes:.*`pcs constraint colocation add", out, re.DOTALL), out
    told = json.loads(pcs("foresee --single --output-format=json")[1])
    assert "despite the design mistakes" in told["assumptions"][0]
    assert "address-apart" in [each["code"] for each in told["design"]["mistakes"]]
    page = html.fromstring(pcs("foresee --single --output-format=html")[1])
    assert page.findtext(".//h2") == "Design mistakes"


def test_node_that_cannot_be_fenced_is_reported_with_the_services_that_come_to_run_there() -> None:
    design = GOOD["BMCs only"].plus("constraint location ipmi1 avoids n2")
    pcs = design.plus("constraint location site prefers n2=10").made()
    assert (
        "If n1 crashes after n2 was rebooted or in standby: ip, web stay down" in pcs("foresee")[1]
    )


def test_failed_stop_without_fencing_is_not_cured_by_another_node() -> None:
    design = GOOD["three"].plus("property set stonith-enabled=false --force")
    found = {each["code"]: each for each in design.findings("limit")}
    assert "stonith-enabled=true" in found["stop-needs-fencing"]["change"]
    assert "one more node" not in json.dumps(found)


def test_resource_colocated_with_two_independent_ones_is_cured_by_tying_those() -> None:
    design = Design(3, (PDU, STICKY, service("ip"), service("fs"), service("web"))).plus(
        "constraint colocation add web with ip", "constraint colocation add web with fs"
    )
    found = design.findings("mistake", "--single")
    assert "one more node" not in json.dumps(found)
    (command,) = {c for f in found for c in re.findall("`pcs (constraint col.*?)`", f["change"])}
    assert not design.plus(command).findings("mistake", "--single")


def test_loss_of_both_links_is_not_cured_by_a_second_link() -> None:
    design = GOOD["three"]._replace(links=2)
    (found,) = (each for each in design.findings("limit") if each["code"] == "no-link")
    assert "second" not in found["change"]


def test_typical_downtime_is_shown_beside_the_worst() -> None:
    pcs = Design(2, (PDU, STICKY, service("web", "op monitor interval=60s")), TWO).made()
    out = pcs.ok("foresee --only web")
    assert re.search(r"web is down for up to 64.0 s, typically 34.0 s", out), out
    assert "only from the present placement" in out


def test_assumed_timers_are_those_of_cluster_setup() -> None:
    assert assumed_ring(["n1", "n2"]).notice_ms == 1000 + 400
    assert assumed_ring(["n1", "n2", "n3"]).token_ms == 1000 + 650


def test_both_settings_are_named_when_each_alone_keeps_it_away() -> None:
    design = GOOD["pair"].plus("node standby n1", "constraint location site avoids n1")
    (found,) = design.findings("mistake", "--single")
    assert re.search("without standby=on .* and constraint location-site-n1", found["change"])


def test_one_promoted_instance_is_enough_when_instances_are_unique() -> None:
    clone = service("db", "promotable globally-unique=true --force")
    found = Design(2, (PDU, STICKY, clone), TWO).findings("mistake", "--single")
    assert "never-runs" not in [each["code"] for each in found]


def test_unique_instance_leaves_the_node_where_it_does_not_start() -> None:
    clone = service("ip", "clone globally-unique=true clone-node-max=2")
    assert Design(2, (PDU, STICKY, clone), TWO).findings("mistake", "--single") == []


def test_service_leaves_a_remote_node_that_dies() -> None:
    far = "resource create far ocf:pacemaker:remote op monitor interval=30s --force"
    design = GOOD["pair"].plus(far, "constraint location site prefers far=50")
    cases = [case for each in design.findings("recovered", "--single") for case in each["cases"]]
    (crash,) = (case for case in cases if case["faults"][0]["text"] == "far crashes")
    assert crash["away_ms"]["web"] > 30_000


@long
@pytest.mark.parametrize("name", ["levels", "database", "shared files"])
def test_pairs_end_the_same_when_played_without_short_cuts(name: str) -> None:
    snapshot = snapshot_of_input(GOOD[name].made().cib.document, 0)
    steady = come_to_rest(snapshot, assumed_ring(members_of(snapshot)), Timings())
    singles = [judge(steady, (fault,), ()) for fault in all_faults(steady, {})]
    skipped = [pair for pair in combinations(singles, 2) if not can_differ(*pair)]
    assert skipped
    for first, second in skipped:
        assert play(steady, first.faults + second.faults).effect == first.effect
    restarted = [pair for pair in combinations(singles, 2) if pair[1].restart]
    assert restarted
    for case in judge_pairs(steady, restarted):
        assert case.effect.lost == play(steady, case.faults).effect.lost, case.faults


def test_page_has_the_worst_first_and_shows_names_as_they_are() -> None:
    pcs = GOOD["three"].plus("node attribute n1 'row=<b>'", "node attribute n2 'row=<b>'").made()
    page = html.fromstring(pcs("foresee --single --racks row --output-format=html")[1])
    assert page.findall(".//article")[0].get("class") == "mistake"
    assert page.findtext(".//h3", "").startswith("If row=<b> (n1, n2) loses power: ip, web stay")


@pytest.mark.parametrize(
    ("words", "said"),
    [
        ("-f absent.xml", "file 'absent.xml' does not exist"),
        ("--only nobody", "'nobody' is not an online node"),
        ("--racks shelf", "'shelf' does not divide the nodes"),
        ("--corosync_conf other", "does not list all of the nodes n1, n2"),
        ("--corosync_conf absent", "No such file"),
        ("--times other", "'other' cannot be read"),
    ],
)
def test_wrong_words_are_refused(words: str, said: str) -> None:
    pcs = GOOD["pair"].made()
    pcs.files.texts["other"] = "nodelist {\nnode {\nname: x\n}\n}\n"
    status, out, err = pcs(f"foresee {words}")
    assert (status, out) == (1, "")
    assert said in err
