"""The scheduler of `57e2e32d` has bugs that ran resources twice. The interlock alone stops them."""

import json
import subprocess
import sys
from pathlib import Path

import msgspec
import pytest
from replica_services import Cluster, clone, prefers, primitive

from paceline.lab.upgrade.history import HistoryError, unpack
from paceline.model.plan import Plan
from paceline.replica.log.interlock import Allowance, Limits

SCRIPT = Path(__file__).with_name("print_plan.py")


@pytest.fixture(scope="module")
def old_scheduler():
    try:
        source = unpack("57e2e32d").source
    except HistoryError as error:
        pytest.skip(str(error))

    def scheduler(status, configuration):
        given = {"status": msgspec.to_builtins(status), "configuration": configuration.decode()}
        printed = subprocess.check_output(
            [sys.executable, SCRIPT], input=json.dumps(given).encode(), env={"PYTHONPATH": source}
        )
        return msgspec.json.decode(printed, type=Plan)

    return scheduler


def blocked_demotion(cluster, scheduler):
    """The primary's node goes to standby while what depends on the primary is unmanaged."""
    promotable = clone("P", promotable="true")
    constraints = (
        '<rsc_colocation id="with" rsc="base" with-rsc="P-clone" with-rsc-role="Promoted"'
        ' score="INFINITY"/><rsc_order id="after" first="P-clone" first-action="promote"'
        ' then="base" then-action="start"/>'
    )
    base = f'<group id="base">{primitive("data")}{primitive("db")}</group>'
    cluster.configure(promotable + base, constraints)
    cluster.score("P", worker2=10, worker1=5)
    base = f'<group id="base">{primitive("data")}{primitive("db", is_managed="false")}</group>'
    cluster.bus.scheduler = scheduler
    cluster.configure(promotable + base, constraints, attributes={"worker2": {"standby": "on"}})
    return cluster.most_promoted


def removed_lost_node(cluster, scheduler):
    """The entry of a lost node is deleted before the node was fenced."""
    cluster.configure(primitive("R"), prefers("R", "worker2"))
    cluster.can_fence = False
    cluster.disconnect("worker2")
    cluster.bus.is_scheduler_slow = True
    cluster.configure(primitive("R"), without=["worker2"])
    cluster.bus.tick(20_000)
    cluster.bus.scheduler, cluster.bus.is_scheduler_slow = scheduler, False
    cluster.bus.compute("worker1")
    cluster.bus.settle()
    return cluster.most


def circle_of_sets(cluster, scheduler):
    """Two sets order a circle, which is cut between the stop of R and its start elsewhere."""

    def order(name, first, then, action=""):
        return (
            f'<rsc_order id="{name}" symmetrical="false">'
            f'<resource_set id="{name}-1" sequential="false" require-all="false">'
            f'<resource_ref id="{first}"/><resource_ref id="C"/></resource_set>'
            f'<resource_set id="{name}-2"{action}><resource_ref id="{then}"/></resource_set>'
            "</rsc_order>"
        )

    orders = order("one", "R", "B") + order("two", "B", "R", ' action="stop"')
    others = primitive("R") + primitive("C", target_role="Stopped")
    cluster.configure(
        others + primitive("B", target_role="Stopped"), prefers("R", "worker2") + orders
    )
    cluster.bus.scheduler = scheduler
    cluster.configure(others + primitive("B"), prefers("R", "worker2", "-INFINITY") + orders)
    return cluster.most


@pytest.mark.parametrize("story", [blocked_demotion, removed_lost_node, circle_of_sets])
def test_the_interlock_prevents_the_second_copy(story, old_scheduler):
    cluster = Cluster()
    assert story(cluster, old_scheduler) == 1
    assert cluster.status().refusals


@pytest.mark.parametrize("story", [blocked_demotion, removed_lost_node, circle_of_sets])
def test_without_limits_there_is_a_second_copy(story, old_scheduler, monkeypatch):
    unlimited = Limits(default=Allowance(copies=None, promoted=100))
    monkeypatch.setattr(
        "paceline.replica.member.planning.copy_limits.read_limits", lambda _: unlimited
    )
    assert story(Cluster(), old_scheduler) == 2
