"""A connection loses its destination while it moves, and a resource still runs behind it."""

import pytest
from test_remote_doubts import CONNECTION, history, waits

from paceline.model.status import Reach

DISABLED = f"""<primitive id="far" {CONNECTION}><meta_attributes id="m">
    <nvpair id="role" name="target-role" value="Stopped"/></meta_attributes></primitive>"""
ENABLED = f'<primitive id="far" {CONNECTION}/>'


def attribute(name, value):
    return f"""<transient_attributes id="1"><instance_attributes id="a">
        <nvpair id="a1" name="{name}" value="{value}"/>
        </instance_attributes></transient_attributes>"""


CAUSES = {
    "disabled": (DISABLED, ""),
    "standby": (ENABLED, attribute("standby", "on")),
    "shutdown": (ENABLED, attribute("shutdown", "1")),
}


def plan(cause, reach, *, connection="stopped", app="runs"):
    node, attributes = CAUSES[cause]
    near = attributes + history(far=connection, app="stopped")
    return waits(node, reach, near=near, far=history(app=app))


@pytest.mark.parametrize("cause", CAUSES)
def test_the_member_connects_again_to_stop_the_resource(cause):
    found = plan(cause, Reach.IDLE)
    assert "start far" in found["stop app"]
    assert not {"reboot far", "do_shutdown near"} & set(found)


@pytest.mark.parametrize("cause", CAUSES)
def test_the_next_plan_closes_the_connection_in_order(cause):
    found = plan(cause, Reach.HELD, connection="runs")
    assert "stop app" in found["stop far"]
    assert ("stop far" in found.get("do_shutdown near", ())) == (cause == "shutdown")


@pytest.mark.parametrize("cause", CAUSES)
def test_nobody_connects_to_an_empty_node(cause):
    assert "start far" not in plan(cause, Reach.IDLE, app="stopped")


@pytest.mark.parametrize("cause", CAUSES)
def test_a_lost_node_is_still_fenced(cause):
    assert "reboot far" in plan(cause, Reach.LOST)


def test_no_member_leaves_while_the_node_is_being_released():
    node, attributes = CAUSES["shutdown"]
    stopping = """<lrm_rsc_op id="far_stop_0" operation="stop" interval="0" call-id="-1"
        rc-code="193" op-status="-1" transition-key="1:2:0:k"/></lrm_resource>"""
    near = history(far="runs").replace("</lrm_resource>", stopping)
    found = waits(node, Reach.HELD, near=attributes + near, far=history(app="runs"))
    assert "stop far" in found
    assert "do_shutdown near" not in found
