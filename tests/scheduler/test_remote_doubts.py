"""Remote and guest nodes of a running cluster, which knows how far they can be reached."""

import pytest
from checked import schedule
from msgspec.structs import replace

from paceline.cib.parse.document import snapshot_of_file
from paceline.model.activation import Activation
from paceline.model.plan import Agent, Plan
from paceline.model.status import Reach

DUMMY = 'class="ocf" provider="heartbeat" type="Dummy"'
CONNECTION = 'class="ocf" provider="pacemaker" type="remote"'
REMOTE = f'<primitive id="far" {CONNECTION}/>'
APP = f'<primitive id="app" {DUMMY}/>'
PROMOTABLE = """<transient_attributes id="1"><instance_attributes id="t">
    <nvpair id="t1" name="master-app" value="10"/></instance_attributes></transient_attributes>"""
NO_PARAMETERS = "f2317cad3d54cec5d7d7aa7d0bf35cf8"
RESULTS = {
    "sent": ("migrate_to", 0, 0),
    "runs": ("start", 0, 0),
    "stopped": ("stop", 0, 0),
    "failed": ("monitor", 30_000, 1),
}


def meta_of(owner: str = "", **meta: str) -> str:
    pairs = "".join(
        f'<nvpair id="{name}" name="{name.replace("_", "-")}" value="{value}"/>'
        for name, value in meta.items()
    )
    return f'<meta_attributes id="m{owner}">{pairs}</meta_attributes>'


def guest(**meta: str) -> str:
    return f'<primitive id="vm" {DUMMY}>{meta_of(remote_node="far", **meta)}</primitive>'


def history(**resources: str) -> str:
    rows = ""
    for name, word in resources.items():
        task, interval, rc = RESULTS[word]
        rows += f"""<lrm_resource id="{name}" {CONNECTION if name == "far" else DUMMY}>
            <lrm_rsc_op id="{name}_last_0" operation="{task}" interval="{interval}" call-id="1"
            rc-code="{rc}" op-status="0" op-digest="{NO_PARAMETERS}"
            transition-key="1:1:0:k" migrate_source="near" migrate_target="far"
            /></lrm_resource>"""
    return f"<lrm><lrm_resources>{rows}</lrm_resources></lrm>"


def plan_of(
    node: str,
    reach: Reach | None,
    *,
    near: str,
    far: str = "",
    wish: str = "",
    fencing: str = "true",
    app: str = APP,
    is_silent: bool = False,
    recorded: str = "",
) -> Plan:
    """Return the plan; `app` likes the member. `recorded` has an activation record on `far`."""
    document = f"""<cib have-quorum="1" dc-uuid="1"><configuration><crm_config>
        <cluster_property_set id="c"><nvpair id="f" name="stonith-enabled" value="{fencing}"/>
        </cluster_property_set></crm_config>
        <nodes><node id="1" uname="near"/></nodes><resources>{node}{app}
        <primitive id="power" class="stonith" type="fence_ipmilan"/></resources><constraints>
        <rsc_location id="near" rsc="app" node="near" score="5"/>
        <rsc_location id="wish" rsc="app" node="far" {wish or 'score="0"'}/>
        </constraints></configuration><status><node_state id="1" uname="near" in_ccm="true"
        crmd="online" join="member" expected="member">{near}</node_state>
        <node_state id="far" uname="far" remote_node="true">{far}</node_state></status></cib>"""
    snapshot = snapshot_of_file(document.encode(), 0)
    status = snapshot.status
    agent = Agent(agent_class="ocf", provider="heartbeat", agent_type="Dummy")
    records = (Activation(resource=recorded, agent=agent, node="far"),) if recorded else ()
    nodes = tuple(
        replace(n, reach=reach, activations=records)
        if n.name == "far"
        else replace(n, in_maintenance=is_silent)
        for n in status.nodes
    )
    if reach is None:  # A running cluster that has no status for the node yet.
        nodes = tuple(replace(n, boot_id="b") for n in nodes if n.name != "far")
    return schedule(replace(snapshot, status=replace(status, nodes=nodes)))


def waits(node: str, reach: Reach | None, **given: str) -> dict[str, set[str]]:
    """Return each action of the plan with all that comes before it."""
    plan = plan_of(node, reach, **given)
    words = {a.id: f"{a.task} {a.resource or a.node}" for a in plan.actions if not a.interval_ms}
    found: dict[str, set[str]] = {word: set() for word in words.values()}
    for action in [each for each in plan.actions if each.id in words] * len(words):
        for first in action.after:
            found[words[action.id]] |= {words[first], *found[words[first]]}
    return found


def test_a_start_waits_for_a_lost_node_where_nobody_probes() -> None:
    near = history(far="stopped", app="stopped")
    allowed, banned = (f'score="{n}" resource-discovery="never"' for n in ("1", "-INFINITY"))
    assert "start far" in waits(REMOTE, Reach.LOST, near=near, wish=allowed)["start app"]
    assert "start far" not in waits(REMOTE, Reach.LOST, near=near, wish=banned)["start app"]
    assert "start far" not in waits(REMOTE, Reach.DOWN, near=near, wish=allowed)["start app"]


def test_a_service_does_not_wait_for_a_node_that_is_down_however_it_likes_it() -> None:
    near = history(far="stopped", app="stopped")
    assert waits(REMOTE, Reach.DOWN, near=near, wish='score="100"')["start app"] == set()


def test_without_fencing_a_stop_behind_a_broken_connection_waits_for_the_new_one() -> None:
    given = {"near": history(far="failed", app="stopped"), "far": history(app="runs")}
    plan = waits(REMOTE, Reach.LOST, **given, wish='score="-INFINITY"', fencing="false")
    assert (plan["stop far"], plan["stop app"]) == (set(), {"stop far", "start far"})


def test_no_service_elsewhere_waits_for_a_guest_that_boots() -> None:
    near = history(vm="runs", far="stopped", app="stopped")
    assert waits(guest(), Reach.DOWN, near=near)["start app"] == set()
    assert "start far" in waits(guest(), Reach.UNSEEN, near=near)["start app"]


def test_what_was_sent_to_a_remote_node_is_stopped_there_before_it_starts_anew() -> None:
    near, far = history(far="runs", app="sent"), history(app="stopped")
    plan = plan_of(REMOTE, Reach.HELD, near=near, far=far)
    assert ("stop", "app", "far") in [(a.task, a.resource, a.node) for a in plan.actions]


def test_a_guest_that_lacks_only_its_connection_is_dialled_and_not_recovered() -> None:
    near = history(vm="runs", far="stopped", app="stopped")
    plan = waits(guest(), Reach.LOST, near=near, far=history(app="runs"))
    assert "stop vm" not in plan
    assert plan["stop app"] == {"start far"}


def test_a_guest_is_not_taken_for_empty_before_its_machine_was_looked_for() -> None:
    plan = waits(guest(), Reach.LOST, near=history(app="stopped"), far=history(app="runs"))
    assert "monitor vm" in plan["guest-fenced far"] & plan["start app"]


def test_a_guest_is_not_taken_for_empty_when_its_machine_may_not_be_stopped() -> None:
    near = history(vm="runs", far="failed", app="stopped")
    plan = waits(guest(is_managed="false"), Reach.LOST, near=near, far=history(app="runs"))
    assert not {"guest-fenced far", "start app"} & set(plan)


def test_nothing_starts_that_a_lost_guest_may_run_while_it_cannot_be_fenced() -> None:
    near = history(vm="runs", far="failed", app="stopped")
    assert "start app" not in waits(guest(is_managed="false"), Reach.LOST, near=near)


def test_what_is_unknown_in_a_guest_that_goes_starts_when_that_is_gone() -> None:
    near = history(vm="runs", far="runs", app="stopped")
    assert "stop vm" in waits(guest(target_role="Stopped"), Reach.HELD, near=near)["start app"]


def test_what_has_only_a_record_in_a_guest_that_goes_starts_when_that_is_gone() -> None:
    """The history calls it stopped, but the interlock would refuse an earlier start."""
    node = guest(target_role="Stopped")
    given = {"near": history(vm="runs", far="runs", app="stopped"), "far": history(app="stopped")}
    assert "stop vm" not in waits(node, Reach.HELD, **given)["start app"]
    assert "stop vm" in waits(node, Reach.HELD, **given, recorded="app")["start app"]


def test_a_promotion_does_not_wait_for_the_end_of_a_guest_whose_instance_is_known() -> None:
    app = f'<clone id="all">{meta_of("c", promotable="true")}{APP}</clone>'
    near = history(vm="runs", far="runs", app="runs") + PROMOTABLE
    given = {"near": near, "far": history(app="runs"), "app": app}
    plan = waits(guest(target_role="Stopped"), Reach.HELD, **given, recorded="app")
    assert "stop vm" not in plan["promote app"]


def test_a_guest_does_not_count_as_fenced_while_its_machine_cannot_be_stopped() -> None:
    near, far = history(vm="runs", far="failed", app="stopped"), history(app="runs")
    plan = plan_of(guest(), Reach.UNSEEN, near=near, far=far)
    assert "guest-fenced" in [action.task for action in plan.actions]
    plan = plan_of(guest(), Reach.UNSEEN, near=near, far=far, is_silent=True)
    assert "guest-fenced" not in [action.task for action in plan.actions]


UNSEEN = pytest.mark.parametrize("unseen", [Reach.UNSEEN, None])


@UNSEEN
@pytest.mark.safety("0.3.1")
def test_nothing_starts_that_may_run_in_an_unmanaged_guest_that_was_never_asked(unseen):
    node, near = guest(is_managed="false"), history(vm="runs", far="stopped", app="stopped")
    assert "start app" not in waits(node, unseen, near=near)
    assert "start app" in waits(node, unseen, near=near, wish='score="-INFINITY"')
    assert "start app" in waits(node, Reach.DOWN, near=near)
    stopped = history(vm="stopped", far="stopped", app="stopped")
    assert "start app" in waits(node, unseen, near=stopped)


@UNSEEN
def test_a_start_waits_until_it_is_known_whether_an_unseen_guest_runs(unseen):
    for node in (guest(is_managed="false"), guest(target_role="Stopped")):
        assert "monitor vm" in waits(node, unseen, near=history(app="stopped"))["start app"]


@UNSEEN
def test_a_start_waits_for_the_first_connection_where_nobody_probes(unseen):
    allowed, banned = (f'score="{n}" resource-discovery="never"' for n in ("1", "-INFINITY"))
    for node, vm in ((REMOTE, {}), (guest(), {"vm": "runs"})):
        near = history(far="stopped", app="stopped", **vm)
        assert "start far" in waits(node, unseen, near=near, wish=allowed)["start app"]
        assert "start far" not in waits(node, unseen, near=near, wish=banned)["start app"]


@UNSEEN
def test_without_fencing_nothing_starts_that_may_run_behind_an_unmanaged_connection(unseen):
    node = REMOTE.replace("/>", f">{meta_of(is_managed='false')}</primitive>")
    given = {"near": history(far="stopped", app="stopped"), "fencing": "false"}
    assert "start app" not in waits(node, unseen, **given)
    assert "start app" in waits(node, unseen, **given, wish='score="-INFINITY"')
    assert "start app" in waits(node, Reach.DOWN, **given)


@pytest.mark.parametrize(("clone_max", "does_start"), [("1", False), ("2", True)])
def test_an_instance_that_may_run_in_a_lost_guest_counts_towards_clone_max(clone_max, does_start):
    app = f'<clone id="all">{meta_of("c", clone_max=clone_max)}{APP}</clone>'
    near = history(vm="runs", far="failed", app="stopped")
    plan = waits(guest(is_managed="false"), Reach.LOST, near=near, app=app, fencing="false")
    assert any(word.startswith("start app") for word in plan) == does_start


def test_guest_is_not_probed_while_its_connection_will_not_be_opened() -> None:
    near = history(vm="runs", far="stopped", app="runs")
    assert "monitor app" in waits(guest(), Reach.LOST, near=near)
    assert "monitor app" not in waits(guest(is_managed="false"), Reach.LOST, near=near)
