"""Where failover by the check is known to do harm, or not to help, and by how much.

The judge excuses none of this. A case fails if it gets worse, and also if it gets better: then
lower its size, or remove it.
"""

import re

import pytest
from tests.sim.test_service_failover import COLD, play_seed, play_unjudged

from paceline.sim.cli import main

pytestmark = pytest.mark.seeds

# The story, its details, the rules that it violates, and the failed requests with failover and
# without. Five requests are one second of downtime.
HARM = {
    "a cold trial interrupts the users who are signed in": ("sign-on all 0 45", COLD, "", 52, 45),
    "a cold trial meets the same errors, and the first node recovers unseen": (
        "backend node1 0 40, backend node2 0 200",
        COLD,
        "not-served worse-off",
        774,
        200,
    ),
    "a deploy outlasts the deadline": ("deploy node1 0 35, deploy node2 37 72", COLD, "", 351, 175),
    "all nodes are denied the page that clients get": (
        "allow-list all 0 100",
        COLD,
        "needless-move",
        9,
        0,
    ),
    "the only standby has a firewall, and no client shows that": (
        "firewall node2 5 100",
        {"is_busy": False},
        "needless-move",
        30,
        0,
    ),
    "the server turns away 199 of 200 requests": (
        "shedding all 0 100",
        {"visitors": 30_000},
        "needless-move",
        30002,
        0,
    ),
    "two nodes without a gateway cannot tell which is cut off": (
        "dead-path node1 0 90",
        {"has_gateway": False},
        "not-served",
        450,
        450,
    ),
    "no node can run the check": ("dns all 0 90, backend node1 5 90", {}, "not-served", 425, 425),
}


@pytest.mark.parametrize("name", HARM)
def test_harm_has_its_listed_size(name):
    script, details, rules, failed, failed_without = HARM[name]
    result = play_unjudged(script, **details)
    assert {each.rule for each in result.violations} == set(rules.split())
    assert (result.failed, result.failed_without) == pytest.approx(
        (failed, failed_without), rel=0.1, abs=5
    )


def test_target_that_freezes_just_before_a_move_in_a_spike_costs_a_second_deadline():
    (violation,) = play_seed(98427).violations
    assert (violation.rule, violation.size_ms) == ("not-served", pytest.approx(63_000, abs=2_000))


def test_move_for_one_missing_page_drops_the_requests_of_a_spike():
    result = play_seed(95175)
    assert (result.failed, result.failed_without) == pytest.approx((1101, 157), rel=0.1)


@pytest.mark.long
def test_only_the_listed_seeds_of_a_range_do_harm(capsys):
    main(["services", "--seeds", "1..120"])
    found = re.findall(r"seed (\d+) .*?\): (\S+) at .* (\d+) failed", capsys.readouterr().out)
    assert [(int(seed), rule, int(failed)) for seed, rule, failed in found] == [
        # A cold trial meets the same errors, and the first node recovers unseen.
        (61, "worse-off", pytest.approx(477, rel=0.1)),
        # A location preference draws the service back while a spike ebbs.
        (86, "worse-off", pytest.approx(344, rel=0.1)),
    ]
