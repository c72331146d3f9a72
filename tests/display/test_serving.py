"""The history, load balancers and the web UI agree on whether a resource is up."""

import pytest

from paceline.commands.request.snapshots import cluster_of
from paceline.display.overview.situation import judge_part, situation_of
from paceline.display.status.health import health_of
from paceline.display.status.view import places
from paceline.model.serving import serving_in
from paceline.ports.cib_store import CibSnapshot

CIB = """<cib have-quorum="1"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources><clone id="clone">
<meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/></meta_attributes>
<primitive id="A" class="ocf" provider="x" type="y"><operations>
<op id="o" name="monitor" interval="10"/><op id="i" name="monitor" interval="20" on-fail="ignore"/>
</operations></primitive></clone></resources><constraints/></configuration><status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<lrm><lrm_resources><lrm_resource id="A" class="ocf" provider="x" type="y">{}</lrm_resource>
</lrm_resources></lrm></node_state></status></cib>"""
RESULT = """<lrm_rsc_op id="A_{number}" operation="{task}" interval="{interval}" call-id="{call}"
rc-code="{rc}" op-status="{status}" last-rc-change="{number}" transition-key="1:1:{expected}:x"
migrate_source="n1" migrate_target="n2"/>"""
PENDING = 193
STARTED, PROMOTED = [("start", 0)], [("start", 0), ("promote", 0)]
DOWN, UP, UP_PROMOTED = 0, 1, 2


def result(number: int, task: str, rc: int, interval_ms: int = 0, expected: int = 0) -> str:
    call, status = (-1, -1) if rc == PENDING else (number, 0)
    return RESULT.format(
        number=number, task=task, interval=interval_ms, call=call, rc=rc, status=status,
        expected=expected,
    )  # fmt: skip


@pytest.mark.parametrize(
    ("results", "in_history", "for_balancer", "in_web_ui"),
    [
        ([("start", PENDING)], DOWN, DOWN, "starting"),
        ([("start", 1)], DOWN, DOWN, "failed"),
        (STARTED, UP, UP, "unpromoted"),
        ([*STARTED, ("monitor", PENDING, 10_000)], UP, UP, "unpromoted"),
        ([*STARTED, ("monitor", 190, 10_000)], UP, UP, "unpromoted"),
        ([*STARTED, ("monitor", 7, 10_000)], DOWN, DOWN, "failed"),
        ([*STARTED, ("stop", PENDING)], DOWN, DOWN, "stopping"),
        ([*STARTED, ("promote", PENDING)], UP, UP, "promoting"),
        ([*STARTED, ("promote", 1)], DOWN, DOWN, "failed"),
        (PROMOTED, UP_PROMOTED, UP_PROMOTED, "promoted"),
        ([*PROMOTED, ("monitor", 191, 10_000, 8)], UP_PROMOTED, UP_PROMOTED, "promoted"),
        ([*PROMOTED, ("monitor", 9, 10_000, 8)], DOWN, DOWN, "failed"),
        ([*PROMOTED, ("demote", PENDING)], UP, UP, "demoting"),
        # The three differences that `model.serving` explains.
        ([*STARTED, ("migrate_to", PENDING)], UP, DOWN, "migrating"),
        ([*STARTED, ("monitor", 1, 20_000)], DOWN, UP, "unpromoted"),
        ([*PROMOTED, ("monitor", 0, 10_000, 8)], UP, DOWN, "failed"),
    ],
)
def test_resource_is_up_or_down(
    results: list[tuple], in_history: int, for_balancer: int, in_web_ui: str
) -> None:
    rows = "".join(result(number, *each) for number, each in enumerate(results, start=1))
    snapshot = cluster_of(CibSnapshot(CIB.format(rows).encode(), "1"), 60_000)
    situation = situation_of(snapshot)
    health = health_of(situation.view, "n1", ())
    shown = [judge_part(part, on)[0] for part in situation.parts for on in places(part.state)]
    assert len(serving_in(snapshot.status)) == in_history
    assert ("A" in health.running) + ("A" in health.promoted) == for_balancer
    assert shown == [in_web_ui]


@pytest.mark.parametrize(
    ("agent_class", "shown"),
    [("stonith", "started"), ("systemd", "started, also active on another node")],
)
def test_fence_device_that_replaces_a_lost_copy_is_not_called_active_twice(agent_class, shown):
    agent = f'id="A" class="{agent_class}" type="y"'
    ran = f"<lrm><lrm_resources><lrm_resource {agent}>{result(1, 'start', 0)}</lrm_resource>"
    states = "".join(
        f'<node_state id="{n}" uname="n{n}" {state} join="member" expected="member">'
        f"{ran}</lrm_resources></lrm></node_state>"
        for n, state in ((1, 'in_ccm="true" crmd="online"'), (2, 'in_ccm="false" crmd="offline"'))
    )
    head = CIB.partition("<clone")[0]
    resources = f'<primitive {agent}/><primitive id="F" class="stonith" type="y"/></resources>'
    text = f"{head}{resources}<constraints/></configuration><status>{states}</status></cib>"
    part = situation_of(cluster_of(CibSnapshot(text.encode(), "1"), 60_000)).parts[0]
    (on_n1,) = (on for on in part.state.active if on.is_node_online)
    assert judge_part(part, on_n1)[0] == shown
