"""Which returns of a node count as stalls."""

from types import SimpleNamespace

import pytest

from paceline.replica.member.fencing.incident import Incident
from paceline.replica.member.fencing.stalls import Stalls
from paceline.replica.member.fencing.steps import Life


def view(name, **last_views):
    hellos = [SimpleNamespace(node=node, last_view=last) for node, last in last_views.items()]
    return SimpleNamespace(id=name, proposal=SimpleNamespace(hellos=hellos))


def incident_at(number):
    return Incident(life=Life(boot_id="boot", incarnation=1), began_ms=number * 1000)


@pytest.mark.parametrize(
    ("last_view", "is_stall"), [("shared", True), ("without", True), ("own", False)]
)
def test_return_is_a_stall_unless_the_node_has_formed_its_own_view(last_view, is_stall):
    stalls, marks = Stalls(), []
    stalls.view_established(view("shared0", other=""), {})
    for number in range(3):
        incident = incident_at(number)
        stalls.view_established(view(f"without{number}"), {})
        back = view(f"shared{number + 1}", other=f"{last_view}{number}")
        stalls.view_established(back, {"other": incident})
        marks.append(incident.is_repeat)
    assert marks == [False, False, is_stall]


def test_node_that_stays_in_every_view_has_not_stalled():
    stalls = Stalls()
    for number in range(5):
        incident = incident_at(number)
        stalls.view_established(view(f"v{number + 1}", other=f"v{number}"), {"other": incident})
        assert not incident.is_repeat
