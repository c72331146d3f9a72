"""A repaired interface stays the cause of its broken link until Corosync uses the link again."""

import pytest

from paceline.daemon.self_check import LINK_RETURN_MS_MAX, ReturningInterfaces
from paceline.model.health.node_report import DeadInterface, Link, NodeReport

DEAD = (DeadInterface(name="eth1", networks=("10.0.1.0/24",), since_ms=5),)


def report(*interfaces, dead=()):
    links = tuple(Link(number=1, interface=name, unreachable=(2,)) for name in interfaces)
    return NodeReport(node="a", broken_links=links, dead_interfaces=dead)


@pytest.mark.parametrize(
    ("broken", "after_ms", "expected"),
    [
        (["eth1"], 8000, DEAD),
        (["eth1"], LINK_RETURN_MS_MAX, ()),
        (["eth2"], 1000, ()),
        ([], 1000, ()),
    ],
)
def test_interface_is_reported_while_its_link_returns(broken, after_ms, expected):
    returning = ReturningInterfaces()
    assert returning.add_to(report("eth1", dead=DEAD), 0).dead_interfaces == DEAD
    assert returning.add_to(report(*broken), after_ms).dead_interfaces == expected


def test_later_break_of_the_link_is_not_blamed_on_the_interface():
    returning = ReturningInterfaces()
    returning.add_to(report("eth1", dead=DEAD), 0)
    returning.add_to(report(), 1000)
    assert returning.add_to(report("eth1"), 4000).dead_interfaces == ()
