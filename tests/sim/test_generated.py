"""Generated configurations are valid, fit the simulated cluster, and use what the scheduler has."""

from dataclasses import replace
from functools import cache

import pytest
from lxml import etree

from paceline.cib.validate import validate
from paceline.model.reports import Severity
from paceline.sim.chance import Chance
from paceline.sim.cibs import TICKET, CibOptions, edit_cib, first_cib
from paceline.sim.faults import Fault
from paceline.sim.generated import aim_faults, generate

SEEDS = range(1, 201)
NODES = ((1, "node1"), (2, "node2"), (3, "node3"))
BASE = b'<cib admin_epoch="0" epoch="0" num_updates="0" validate-with="pacemaker-3.9"/>'
OPTIONS = CibOptions(is_fencing_on=True, no_quorum_policy="stop", stickiness=0, failure_timeout_s=0)


@cache
def configuration(seed: int) -> etree._Element:
    options = replace(OPTIONS, generated=generate(seed, nodes=len(NODES), ticket=TICKET))
    return etree.fromstring(first_cib(BASE, NODES, options))


def test_every_configuration_is_valid_and_names_only_known_nodes() -> None:
    for seed in SEEDS:
        root = configuration(seed)
        errors = [each.message for each in validate(root) if each.severity is Severity.ERROR]
        assert not errors, seed
        assert not root.xpath("//rsc_location[@node][not(starts-with(@node, 'node'))]"), seed


@pytest.mark.parametrize(
    "path",
    [
        "//rsc_order/resource_set",
        "//rsc_colocation/resource_set",
        "//rsc_colocation[@score='-INFINITY']",
        "//rsc_location/rule",
        "//rsc_location[@resource-discovery='never']",
        "//primitive/utilization",
        "//primitive[@type='Dummy'][not(operations)]",
        "//op[@on-fail='block']",
        "//nvpair[@name='multiple-active']",
        "//nvpair[@name='requires']",
        "//nvpair[@name='shutdown-lock']",
        "//nvpair[@name='globally-unique']",
        *(
            f"//nvpair[@name='no-quorum-policy'][@value='{policy}']"
            for policy in ("stop", "freeze", "demote", "ignore", "suicide")
        ),
    ],
)
def test_feature_is_generated(path: str) -> None:
    assert sum(bool(configuration(seed).xpath(path)) for seed in SEEDS) >= 3


def test_edits_keep_the_fence_device_allowed_in_an_opt_in_cluster() -> None:
    opt_in = "//nvpair[@name='symmetric-cluster']"
    cib = etree.tostring(next(r for r in map(configuration, SEEDS) if r.xpath(opt_in)))
    chance, words = Chance(1, "edits"), ""
    while words != "clear all locations":
        cib, words = edit_cib(cib, "m", chance, ("node1",))
    assert etree.fromstring(cib).xpath("//rsc_location[@rsc='power'][@node='node1']")


def test_faults_of_agents_are_aimed_at_generated_resources() -> None:
    generated = b'<c><primitive id="r1" type="Dummy"/><primitive id="s" type="Stateful"/></c>'
    faults = (Fault(0, "role-agent", (1,), 0, "hang p demote 2"), Fault(0, "crash", (1,), 0))
    aimed = aim_faults(faults, generated, Chance(1, "aim"))
    assert aimed == (replace(faults[0], detail="hang s demote 2"), faults[1])
