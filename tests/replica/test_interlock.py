"""The interlock stops a second copy whatever a plan says, and says so."""

import msgspec
import pytest
from msgspec.structs import replace
from replica_services import Cluster, clone, prefers, primitive, real_scheduler

from paceline.adapters.storage.plan_input import save_plan_input
from paceline.cib.parse.document import read_configuration
from paceline.display.alerts.troubles import troubles_of
from paceline.display.problems import STATUS_CODES, status_warnings
from paceline.history.causes import status_events
from paceline.model.activation import Activation, ActiveRole
from paceline.model.plan import Agent
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus
from paceline.problems.finder import find_problems, known_from
from paceline.replica.log.interlock import Allowance, Limits, allows_takeover, find_refusal
from paceline.replica.member.planning.copy_limits import read_limits
from paceline.replica.requests import ClearHistory

SVC = Agent(agent_class="ocf", provider="heartbeat", agent_type="Svc")
PROMOTED = ActiveRole.PROMOTED


def on(node, resource="R", **more):
    return Activation(resource=resource, agent=SVC, node=node, **{"parameters": (), **more})


@pytest.mark.parametrize(
    ("task", "wanted", "records", "allowance", "blocked_by"),
    [
        ("start", on("a"), [], {}, None),
        ("start", on("a"), [on("a")], {}, None),
        ("start", on("a"), [on("b")], {}, ("b",)),
        ("start", on("a"), [on("a", parameters=(("ip", "old"),))], {"copies": None}, ("a",)),
        ("start", on("a"), [replace(on("a"), agent=replace(SVC, agent_type="Old"))], {}, ("a",)),
        ("start", on("a"), [on("a", parameters=None)], {}, None),
        ("start", on("a"), [on("b")], {"copies": 2}, None),
        ("start", on("a"), [on("b"), on("c")], {"copies": 2}, ("b", "c")),
        ("start", on("a"), [on("b"), on("c")], {"copies": None}, None),
        ("start", on("a"), [], {"copies": 0}, ()),
        ("start", on("a", "R:0"), [on("b", "R:1")], {"copies": 2}, None),
        ("start", on("a", "R:0"), [on("b", "R:0")], {"copies": 2}, ("b",)),
        ("start", on("a"), [on("a", "R:0")], {}, ("a",)),
        ("start", on("a"), [on("gone")], {}, ("gone",)),
        ("start", on("a"), [on("gone")], {"needs_fencing": False}, None),
        ("start", on("a"), [on("b")], {"needs_fencing": False}, ("b",)),
        ("migrate_to", on("a", migrates_from="b"), [on("b")], {}, None),
        ("migrate_to", on("a", migrates_from="b"), [on("b"), on("c")], {}, ("c",)),
        ("start", on("a"), [on("b"), on("c", migrates_from="b")], {"copies": 2}, None),
        ("start", on("a"), [on("b"), on("c", migrates_from="b")], {}, ("b", "c")),
        ("start", on("b"), [on("b"), on("c", migrates_from="b")], {}, ("c",)),
        ("promote", on("a"), [on("a"), on("b")], {}, None),
        ("promote", on("a"), [on("a", role=PROMOTED)], {}, None),
        ("promote", on("a"), [on("b", role=PROMOTED)], {}, ("b",)),
        ("promote", on("a"), [on("b", role=PROMOTED)], {"promoted": 2}, None),
    ],
)
def test_copies_are_counted(task, wanted, records, allowance, blocked_by):
    refusal = find_refusal(task, wanted, records, Allowance(**allowance), unfenced=["gone"])
    assert (refusal and refusal.active_on) == blocked_by


def meta(name, value, rule=""):
    pair = f'<nvpair id="{name}{value}" name="{name}" value="{value}"/>'
    return f'<meta_attributes id="m{name}{value}">{rule}{pair}</meta_attributes>'


RULE = '<rule id="r" score="1"><date_expression id="d" operation="lt" end="2020-01-01"/></rule>'
PLAIN = '<primitive id="R" class="ocf" provider="heartbeat" type="Svc">{}</primitive>'
BARE = PLAIN.format("")


@pytest.mark.parametrize(
    ("resources", "defaults", "name", "expected"),
    [
        (BARE, "", "R", {}),
        (BARE, meta("requires", "quorum"), "R", {"needs_fencing": False}),
        (PLAIN.format(meta("requires", "fencing")), meta("requires", "quorum"), "R", {}),
        (
            f'<group id="G">{meta("requires", "Nothing")}{BARE}</group>',
            "",
            "R",
            {"needs_fencing": False},
        ),
        (
            f'<template id="T" class="ocf" provider="heartbeat" type="Svc">'
            f'{meta("requires", "quorum")}</template><primitive id="R" template="T"/>',
            "",
            "R",
            {"needs_fencing": False},
        ),
        (f'<clone id="C">{BARE}</clone>', "", "R", {"copies": None}),
        (f'<clone id="C">{BARE}</clone>', meta("clone-max", 3), "R:1", {"copies": 3}),
        (
            f'<clone id="C">{meta("clone-max", 2)}{BARE}</clone>',
            meta("clone-max", 3),
            "R",
            {"copies": 2},
        ),
        (f'<clone id="C">{meta("clone-max", 2, RULE)}{BARE}</clone>', "", "R", {"copies": None}),
        (
            f'<master id="C">{meta("master-max", 2)}<group id="G">{BARE}</group></master>',
            "",
            "R",
            {"copies": None, "promoted": 2},
        ),
        (
            f'<clone id="C">{PLAIN.format(meta("promoted-max", 0, RULE))}</clone>',
            "",
            "R",
            {"copies": None},
        ),
        (f'<bundle id="B"><podman image="i" replicas="3"/>{BARE}</bundle>', "", "R", {"copies": 3}),
        (f'<bundle id="B"><podman image="i" replicas="3"/>{BARE}</bundle>', "", "B-podman-1", {}),
        (
            f'<bundle id="B"><podman image="i"/>{meta("requires", "quorum")}</bundle>',
            "",
            "B-podman-0",
            {"needs_fencing": False},
        ),
    ],
)
def test_limits_are_the_most_that_the_configuration_can_allow(resources, defaults, name, expected):
    document = (
        f"<cib><configuration><resources>{resources}</resources><constraints/>"
        f"<rsc_defaults>{defaults}</rsc_defaults></configuration></cib>"
    )
    assert read_limits(document.encode()).allowance_of(name) == Allowance(**expected)


def without(*tasks):
    """Return a scheduler with a bug: it leaves these actions out, and so the waits for them."""

    def scheduler(status, configuration):
        plan = real_scheduler(status, configuration)
        return replace(plan, actions=tuple(each for each in plan.actions if each.task not in tasks))

    return scheduler


def running_on_worker2():
    cluster = Cluster()
    cluster.configure(primitive("R"), prefers("R", "worker2"))
    return cluster


def test_a_plan_without_the_demotion_makes_no_second_primary():
    cluster = Cluster()
    cluster.configure(clone("P", promotable="true"))
    cluster.score("P", worker2=10)
    cluster.bus.scheduler = without("demote")
    cluster.score("P", worker1=1000)
    (refusal,) = cluster.status().refusals
    assert (refusal.task, refusal.node, refusal.active_on) == ("promote", "worker1", ("worker2",))
    assert cluster.most_promoted == 1


def test_a_plan_that_overlooks_a_lost_node_starts_nothing():
    def blind(status, configuration):
        nodes = tuple(node for node in status.nodes if node.name != "worker2")
        return real_scheduler(replace(status, nodes=nodes), configuration)

    cluster = running_on_worker2()
    cluster.can_fence = False
    cluster.disconnect("worker2")
    cluster.bus.scheduler = blind
    cluster.configure(primitive("R"), without=["worker2"])
    cluster.bus.tick(20_000)
    assert (cluster.where(), len(cluster.status().refusals)) == (["worker2"], 1)


def test_a_start_that_does_not_wait_for_its_stop_is_made_after_it():
    def unordered(status, configuration):
        plan = real_scheduler(status, configuration)
        return replace(plan, actions=tuple(replace(each, after=()) for each in plan.actions))

    cluster = running_on_worker2()
    cluster.bus.scheduler = unordered
    cluster.configure(primitive("R", operations=" "), prefers("R", "worker1"))
    assert (cluster.where(), cluster.most, len(cluster.refusals())) == (["worker1"], 1, 1)
    assert len(cluster.status().refusals) == 1
    cluster.ask(ClearHistory(resources=("R",)))
    assert cluster.status().refusals == ()


def test_a_refusal_is_logged_and_alerted_once_and_planning_comes_to_rest():
    cluster = running_on_worker2()
    cluster.bus.scheduler = without("reboot")
    cluster.disconnect("worker2")
    assert cluster.where() == ["worker2"]
    (message,) = cluster.refusals()
    assert "may still be active on worker2 (allowed: 1)" in message
    alerts = [alert for node in cluster.bus.nodes.values() for alert in node.alerts]
    assert [alert.kind for alert in alerts if ("exit_reason", message) in alert.facts] == [
        "resource"
    ]
    assert cluster.bus.replica("worker1").is_idle()


def test_a_refusal_reaches_status_alerts_history_and_a_file_for_the_report(tmp_path):
    cluster = Cluster()
    secret = primitive("R").replace('name="key" value="one"', 'name="password" value="hunter2"')
    cluster.configure(secret, prefers("R", "worker2"))
    before = cluster.status()
    cluster.bus.scheduler = without("reboot")
    cluster.disconnect("worker2")
    status, document = cluster.status(), cluster.bus.replica("worker1").configuration
    snapshot = Snapshot(configuration=read_configuration(document), status=status)
    known = known_from(snapshot)
    problems = find_problems(known)
    warnings = status_warnings(problems, STATUS_CODES)
    assert warnings[0].startswith("The interlock refused to start R on worker")
    assert warnings[0] in troubles_of(known.view, status, problems).broken["interlock R"]
    assert "interlock-refused" in [event.kind for event in status_events(before, status, 0)]
    (kept,) = cluster.bus["worker1"].plan_inputs
    save_plan_input(tmp_path, kept)
    saved = msgspec.json.decode((tmp_path / "status.json").read_bytes(), type=ClusterStatus)
    again = real_scheduler(saved, (tmp_path / "cib.xml").read_bytes())
    assert {"reboot", "start"} <= {action.task for action in again.actions}
    assert all(b"hunter2" not in path.read_bytes() for path in tmp_path.iterdir())


@pytest.mark.parametrize(
    ("records", "stateless", "is_allowed"),
    [
        ([on("b")], ("R",), True),
        ([on("b")], (), False),
        ([], ("R",), False),
        ([on("c")], ("R",), False),
        ([on("b"), on("c")], ("R",), False),
        ([on("b", interrupted="stop")], ("R",), False),
        ([on("b", is_stranded=True)], ("R",), False),
        ([on("b", parameters=(("ip", "old"),))], ("R",), False),
    ],
)
def test_takeover_needs_the_silent_holder_to_have_the_only_record(records, stateless, is_allowed):
    assert allows_takeover(on("a"), "b", records, Limits(stateless=stateless)) is is_allowed
