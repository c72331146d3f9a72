"""Each option of the configuration changes what a running cluster does.

A scenario runs twice on the test bus, with the real scheduler: without the option and with it.
`test_inventory.py` checks that every option that is said to have an effect has a row here.
"""

from functools import cache, partial

import pytest
from replica_bus import WALL_MS
from replica_services import NODES, clone, pairs, prefers, primitive
from replica_trial import BusDaemon, Setting, Trial
from test_self_fencing import self_fenced

from paceline.adapters.alerts.agents import alert_environment, read_recipients
from paceline.adapters.executor.fence import agent_options
from paceline.adapters.executor.ocf import ocf_command
from paceline.cib.features.builtin_alerts import read_receivers
from paceline.cib.tree import parse_cib
from paceline.replica.events import Departure
from paceline.replica.remote.messages import Release
from paceline.replica.requests import FenceNode, Shutdown

A, B, C = primitive("a"), primitive("b"), primitive("c")
ON_2, ON_3 = prefers("a", "worker2"), prefers("a", "worker3")
FIVE = (*NODES, "worker4", "worker5")
CASES = []
"""The setting, the scenario, and its outcome without the setting and with it."""


def shows(kind, names, value, without, with_it, **how):
    """Add a row for each of the names; `how` are further arguments of the scenario."""

    def add(scenario):
        run = partial(scenario, **how) if how else scenario
        CASES.extend((Setting(kind, name, value), run, without, with_it) for name in names.split())
        return scenario

    return add


def running(setting, resources=A, constraints="", *, hanging=(), names=NODES, **properties):
    cluster = Trial(setting, names)
    cluster.hanging.update(hanging)
    cluster.configure(resources, constraints, **properties)
    return cluster


def banned(resource, *nodes):
    return "".join(prefers(resource, node, "-INFINITY") for node in nodes)


def group(*members):
    return f'<group id="group">{"".join(members)}</group>'


def needing_a_cpu(name):
    needs = pairs("utilization", name, {"cpu": 1})
    return primitive(name).replace("<operations>", f"{needs}<operations>")


def with_device(cluster, **parameters):
    """Replace the fence device by one with only these parameters."""
    nvpairs = "".join(f'<nvpair id="{n}" name="{n}" value="{v}"/>' for n, v in parameters.items())
    cluster._device = (
        '<primitive id="power" class="stonith" type="fence_lab">'
        f'<instance_attributes id="power-set">{nvpairs}</instance_attributes>'
    )
    return cluster


# Placement


@shows("property", "stop-all-resources", "true", "2", "")
@shows("property", "maintenance-mode", "true", "2", "")
@shows("resource", "is-managed", "false", "2", "")
@shows("resource", "maintenance", "true", "2", "")
@shows("resource", "target-role", "Stopped", "2", "")
def where_it_starts(setting):
    return running(setting, A, ON_2).runs_on()


@shows("property", "symmetric-cluster", "false", True, False)
def starts_without_a_constraint(setting):
    return bool(running(setting).runs_on())


@shows("property", "cluster-name", "east", "2", "3")
def where_a_rule_on_the_cluster_name_puts_it(setting):
    rule = (
        '<rsc_location id="l" rsc="a"><rule id="r" score="-INFINITY">'
        '<expression id="e" attribute="#cluster-name" operation="eq" value="east"/>'
        '<expression id="n" attribute="#uname" operation="ne" value="worker3"/></rule>'
        "</rsc_location>"
    )
    return running(setting, A, ON_2 + rule).runs_on()


@shows("resource", "resource-stickiness", "100", "3", "2")
def where_it_runs_after_its_preference_changed(setting):
    cluster = running(setting, A, ON_2)
    cluster.configure(A, ON_3)
    return cluster.runs_on()


@shows("resource", "allow-migrate", "true", 0, 1)
def live_migrations_of_a_move(setting):
    cluster = running(setting, A, ON_2)
    cluster.configure(A, ON_3)
    return cluster.count("migrate_to")


@shows("property", "migration-limit", "1", 2, 1)
def live_migrations_at_once(setting):
    both = primitive("a", allow_migrate="true") + primitive("b", allow_migrate="true")
    cluster = running(setting, both, ON_2 + prefers("b", "worker2"), hanging=["migrate_to"])
    cluster.configure(both, ON_3 + prefers("b", "worker3"))
    return cluster.count("migrate_to", "ab")


@shows("property", "placement-strategy", "utilization", "2", "")
def where_it_starts_without_capacity(setting):
    return running(setting, needing_a_cpu("a"), ON_2).runs_on()


@shows("resource", "priority", "10", "", "2")
def where_it_starts_when_only_one_of_two_can(setting):
    cluster = running(
        setting, needing_a_cpu("b") + needing_a_cpu("a"), placement_strategy="minimal"
    )
    room = pairs("utilization", "worker2", {"cpu": 1})
    cluster.edit('uname="worker2"/>', f'uname="worker2">{room}</node>')
    return cluster.runs_on()


PROGRESSIVE = {"node_health_strategy": "progressive"}


@shows("property", "node-health-strategy", "migrate-on-red", "2", "3", color="red")
@shows("property", "node-health-red", "0", "3", "2", color="red", **PROGRESSIVE)
@shows("property", "node-health-yellow", "-100", "2", "3", color="yellow", **PROGRESSIVE)
@shows("property", "node-health-green", "-100", "2", "3", color="green", **PROGRESSIVE)
@shows("resource", "allow-unhealthy-nodes", "true", "3", "2", color="red", **PROGRESSIVE)
def where_it_runs_when_its_node_reports_its_health(setting, color, **properties):
    cluster = running(setting, A, ON_2 + prefers("a", "worker3", 10), **properties)
    cluster.set("worker2", "#health-disk", color)
    return cluster.runs_on()


@shows("property", "node-health-base", "100", "", "2")
def where_it_runs_when_its_only_node_is_a_little_ill(setting):
    cluster = running(setting, A, banned("a", "worker1", "worker3"), **PROGRESSIVE)
    cluster.set("worker2", "#health-disk", "-10")
    return cluster.runs_on()


@shows("resource", "critical", "false", "3", "2")
def where_its_primary_runs_after_it_failed_too_often(setting):
    resources = B + primitive("a", migration_threshold=1)
    constraints = '<rsc_colocation id="with" rsc="a" with-rsc="b" score="INFINITY"/>'
    cluster = running(
        setting, resources, constraints + prefers("b", "worker2") + banned("b", "worker1")
    )
    cluster.fail("worker2")
    return cluster.runs_on("b")


# Operations and their failures


@shows("property", "batch-limit", "1", 3, 1)
def starts_at_once(setting):
    return running(setting, A + B + C, hanging=["start"]).count("start", "abc")


@shows("property", "node-action-limit", "3", 0, 3)
def limit_that_the_executor_gets(setting):
    return running(setting, A, ON_2).bus["worker2"].at_once


@shows("property", "enable-startup-probes", "false", 3, 0)
def probes(setting):
    cluster = running(setting)
    return cluster.count("monitor") - len(cluster.monitors())


@shows("property", "stop-orphan-resources stop-removed-resources", "false", "", "2")
def where_it_runs_after_its_removal(setting):
    cluster = running(setting, A, ON_2)
    cluster.configure("")
    return cluster.runs_on()


@shows("property", "stop-orphan-actions cancel-removed-actions", "false", 1, 0)
def cancellations_after_the_removal_of_a_monitor(setting):
    cluster = running(setting, A, ON_2)
    cluster.configure(primitive("a", operations=" "), ON_2)
    return sum(each.resource == "a" for each in cluster.bus["worker2"].cancelled)


@shows("property", "cluster-recheck-interval", "10s", False, True)
def plans_while_nothing_happens(setting):
    cluster = running(setting)
    before = len(cluster.bus["worker1"].computations)
    cluster.wait(15)
    return len(cluster.bus["worker1"].computations) > before


@shows("property", "start-failure-is-fatal", "false", 1, 3)
def starts_on_a_node_where_they_fail(setting):
    cluster = Trial(setting)
    cluster.failing["start", "worker2"] = 1
    cluster.configure(primitive("a", migration_threshold=3), ON_2)
    cluster.wait(5)
    return cluster.bus["worker2"].tasks().count("start a")


@shows("resource", "migration-threshold", "1", "2", "3")
@shows("operation", "on-fail", "stop", "2", "")
@shows("operation", "on-fail", "standby", "2", "3")
def where_it_runs_after_a_failure(setting):
    cluster = running(setting, A, ON_2 + banned("a", "worker1"))
    cluster.fail("worker2")
    return cluster.runs_on()


@shows("operation", "on-fail", "ignore", (1, []), (0, []))
@shows("operation", "on-fail", "block", (1, []), (0, []))
@shows("operation", "on-fail", "fence", (1, []), (0, ["worker2"]))
def stops_and_fencings_after_a_failure(setting):
    cluster = running(setting, A, ON_2)
    cluster.fail("worker2")
    return cluster.count("stop"), cluster.fenced


@shows("resource", "failure-timeout", "10s", "3", "2")
def where_it_runs_some_time_after_a_failure(setting):
    cluster = running(setting, primitive("a", migration_threshold=1), ON_2 + banned("a", "worker1"))
    cluster.fail("worker2")
    cluster.wait(15)
    return cluster.runs_on()


@shows("resource", "container", "b", 0, 1)
def stops_of_another_resource_after_a_failure(setting):
    cluster = running(setting, B + A, ON_2 + prefers("b", "worker2"))
    cluster.fail("worker2")
    return cluster.count("stop", "b")


@shows("resource", "multiple-active", "block", "2", "23")
@shows("resource", "multiple-active", "stop_only", "2", "")
def where_it_runs_after_it_was_found_twice(setting):
    cluster = Trial(setting)
    cluster.copies = {(node, "a", "Svc", "one"): "started" for node in NODES[1:]}
    cluster.configure(A, ON_2)
    return cluster.runs_on()


@shows("operation", "enabled", "false", [10_000], [])
@shows("operation", "interval", "7s", [10_000], [7000])
@shows("operation", "name", "status", [10_000], [])
def intervals_of_monitors(setting):
    return [each.action.interval_ms for each in running(setting).monitors()]


@shows("operation", "role", "Stopped", ["worker2"], ["worker1", "worker3"])
def monitored_nodes(setting):
    return [each.node for each in running(setting, A, ON_2).monitors()]


@shows("operation", "timeout", "7s", (20_000, None), (7000, None))
@shows("operation", "OCF_CHECK_LEVEL", "10", (20_000, None), (20_000, "10"))
def timeout_and_check_level_of_the_agent(setting):
    command = ocf_command(running(setting).monitors()[0], "/usr/lib/ocf", {})
    return command.timeout_ms, command.environment.get("OCF_CHECK_LEVEL")


@shows("operation", "start-delay", "7s", 0, 7000)
@shows("operation", "interval-origin", "2026-09-21 14:00:07Z", 0, 6000)  # It is 14:13:21.
def delay_of_the_first_monitor(setting):
    return running(setting).monitors()[0].first_after_ms


# Groups and clones


@shows("group", "ordered", "false", 1, 2)
def starts_at_once_in_a_group(setting):
    return running(setting, group(A, B), hanging=["start"]).count("start", "ab")


@shows("group", "collocated", "false", "", "3")
def where_a_member_runs_that_is_banned_from_the_first_ones_node(setting):
    apart = banned("a", "worker1", "worker3") + banned("b", "worker1", "worker2")
    return running(setting, group(A, B), apart).runs_on("b")


@shows("clone", "clone-max", "2", 3, 2)
@shows("clone", "clone-node-max", "2", 3, 6, clone_max=6, globally_unique="true")
def instances(setting, **meta):
    return len(running(setting, clone("a", **meta)).runs_on())


@shows("clone", "globally-unique", "true", ["a"], ["a:0"])
def name_that_the_agent_gets(setting):
    return [copy[1] for copy in running(setting, clone("a", clone_max=1)).copies]


@shows("clone", "ordered", "true", 3, 1)
def starts_at_once_in_a_clone(setting):
    return running(setting, clone("a"), hanging=["start"]).count("start")


@shows("clone", "notify", "true", 0, 3)
def notifications(setting):
    return running(setting, clone("a")).count("notify")


@shows("clone", "clone-min", "3", True, False)
def starts_after_a_clone_with_two_instances(setting):
    order = '<rsc_order id="order" first="a-clone" then="b"/>'
    return bool(running(setting, clone("a") + B, order + banned("a-clone", "worker3")).runs_on("b"))


@shows("clone", "interleave", "true", "123", "12")
def where_a_clone_runs_that_starts_after_one_with_two_instances(setting):
    order = '<rsc_order id="order" first="b-clone" then="a-clone"/>'
    return running(setting, clone("a") + clone("b"), order + banned("b-clone", "worker3")).runs_on()


TWO_ON_ONE_NODE = {
    "globally_unique": "true",
    "clone_max": 2,
    "clone_node_max": 2,
    "promoted_max": 2,
}


@shows("clone", "promotable", "true", 0, 1)
@shows("clone", "promoted-max master-max", "2", 1, 2, promotable="true")
@shows(
    "clone", "promoted-node-max master-node-max", "2", 1, 2, promotable="true", **TWO_ON_ONE_NODE
)
def promoted_instances(setting, **meta):
    only_one_node = banned("a-clone", "worker1", "worker3") if "clone_max" in meta else ""
    cluster = running(setting, clone("a", **meta), only_one_node)
    for name in ("a:0", "a:1") if only_one_node else ("a",):
        cluster.score(name, worker2=5, worker3=4)
    return list(cluster.copies.values()).count("promoted")


# Guest nodes and bundles


@shows("resource", "remote-node", "far", [], [("far", 3121)])
@shows("resource", "remote-addr", "vm", [("far", 3121)], [("vm", 3121)], remote_node="far")
@shows("resource", "remote-port", "9", [("far", 3121)], [("far", 9)], remote_node="far")
def connections(setting, **meta):
    dials = running(setting, primitive("a", **meta)).far.dials
    return sorted({(each.address, each.port) for each in dials})


@shows("resource", "remote-connect-timeout", "5s", False, True)
def is_a_silent_guest_restarted_soon(setting):
    cluster = Trial(setting)
    cluster.far.is_silent = True
    cluster.configure(primitive("a", remote_node="far"))
    cluster.wait(10)
    return cluster.count("stop") > 0


@shows("resource", "remote-allow-migrate", "true", False, True)
def is_the_connection_to_a_migrating_guest_moved_live(setting):
    resources = primitive("a", remote_node="far", allow_migrate="true") + B
    cluster = running(setting, resources, ON_2 + prefers("b", "far"))
    cluster.configure(resources, ON_3 + prefers("b", "far"))
    return Release(is_moving=True) in cluster.far.heard


@shows("resource", "paceline-idle-interval", "30min", None, "1800000")
def idle_interval_that_the_monitor_of_an_address_gets(setting):
    cluster = running(setting, primitive("a", agent="IPaddr2"))
    return dict(cluster.monitors()[0].action.meta).get("paceline_idle_interval")


@shows("resource", "container-attribute-target", "host", None, "worker2")
def host_that_an_agent_in_a_bundle_is_told(setting):
    bundle = '<bundle id="box"><podman image="x"/><network control-port="3121"/>' + A + "</bundle>"
    cluster = Trial(setting)
    cluster.configure(bundle, prefers("box", "worker2"))
    start = next(each for each in cluster.far.executed if each.action.task == "start")
    return dict(start.action.meta).get("physical_host")


# Membership and quorum


@shows("property", "no-quorum-policy", "ignore", ("", "", False), ("1", "1", False))
@shows("property", "no-quorum-policy", "freeze", ("", "", False), ("1", "", False))
@shows("property", "no-quorum-policy", "suicide", ("", "", False), ("", "", True))
@shows("property", "no-quorum-policy", "fence", ("", "", False), ("", "", True))
def resources_and_reset_without_quorum(setting):
    cluster = running(setting, A + B, prefers("a", "worker1") + prefers("b", "worker2"))
    cluster.lose("worker2", "worker3")
    cluster.wait(10)
    return cluster.runs_on(), cluster.runs_on("b"), bool(self_fenced(cluster.bus))


@shows("property", "no-quorum-policy", "demote", [], ["started"])
def role_of_a_promoted_instance_without_quorum(setting):
    cluster = running(setting, clone("a", promotable="true"))
    cluster.score("a", worker1=5)
    cluster.lose("worker2", "worker3")
    cluster.wait(10)
    return list(cluster.copies.values())


@shows("resource", "requires", "quorum", "", "3")
@shows("property", "stonith-enabled fencing-enabled", "false", "", "3")
def where_it_runs_when_its_lost_node_cannot_be_fenced(setting):
    cluster = running(setting, A, ON_2 + banned("a", "worker1"))
    cluster.can_fence = False
    cluster.lose("worker2")
    cluster.wait(5)
    return cluster.runs_on()


@shows("property", "shutdown-lock", "true", "3", "")
@shows("property", "shutdown-lock-limit", "10s", "", "3", shutdown_lock="true")
def where_it_runs_some_time_after_its_node_was_stopped(setting, **properties):
    cluster = running(setting, A, ON_2 + banned("a", "worker1"), **properties)
    cluster.stop("worker2")
    cluster.wait(15)
    return cluster.runs_on()


@shows("property", "shutdown-escalation", "10s", False, True)
def does_a_node_leave_while_a_stop_hangs(setting):
    cluster = running(setting, A, ON_2, hanging=["stop"])
    cluster.ask(Shutdown(), "worker2")
    cluster.wait(12)
    return cluster.bus["worker2"].left is not None


@shows("property", "daemon-grace", "5s", [], ["worker2"])
def fenced_soon_after_a_daemon_died(setting):
    cluster = running(setting, A, ON_2)
    cluster.bus.crash("worker2", why=Departure.PROCESS_DOWN)
    cluster.wait(10)
    return cluster.fenced


@shows("property", "node-pending-timeout", "5s", [], ["worker3"])
def fenced_when_a_node_runs_only_corosync(setting):
    cluster = running(setting)
    cluster.stop("worker3")
    cluster.bus.regroup(["worker1", "worker2"], ring_of=list(NODES))
    cluster.wait(10)
    return cluster.fenced


@shows("property", "startup-fencing", "false", ["worker3"], [], seconds=25)
@shows("property", "dc-deadtime", "2s", [], ["worker3"], seconds=5)
def fenced_when_a_node_is_missing_at_the_start(setting, seconds):
    cluster = running(setting)
    cluster.lose(*NODES)
    cluster.bus.start("worker1", "worker2")
    cluster.wait(seconds)
    return cluster.fenced


@shows("property", "enable-acl", "true", True, False)
def may_a_user_without_a_role_set_an_attribute(setting):
    request = {"do": "set-attributes", "values": {"x": "1"}, "user": "nobody"}
    return BusDaemon(running(setting).bus).ask(request)["ok"]


# Fencing


@shows("property", "stonith-watchdog-timeout fencing-watchdog-timeout", "10s", "", "3")
def where_it_runs_when_only_a_watchdog_resets_its_node(setting):
    cluster = Trial(setting, absent=NODES)
    for node in cluster.bus.nodes.values():
        node.watchdog_ms = 3000
    cluster.bus.start(*NODES)
    cluster.wait(1)
    cluster.configure(A, ON_2 + banned("a", "worker1"))
    cluster.can_fence = False
    cluster.lose("worker2")
    cluster.wait(15)
    return cluster.runs_on()


@shows("property", "concurrent-fencing", "false", 2, 1)
def fencings_at_once(setting):
    cluster = running(setting, names=FIVE, hanging=["reboot"])
    cluster.lose("worker4", "worker5")
    return len(cluster.fencings())


@shows("property", "priority-fencing-delay", "9s", False, True)
@shows("fencing", "pcmk_delay_base", "9s", False, True)
def is_the_fencing_of_a_busy_node_delayed(setting):
    cluster = running(setting, primitive("a", priority=1), ON_2, names=NODES[:2])
    cluster.bus.quorum_votes, cluster.bus.do_waits_last = 1, True
    cluster.lose("worker2")
    cluster.wait(3)
    return not cluster.fenced


@shows("fencing", "pcmk_delay_max", "18s", False, True)
def does_either_half_of_a_split_cluster_wait_long(setting):
    cluster = running(setting, names=NODES[:2], hanging=["reboot"])
    cluster.bus.quorum_votes = 1
    cluster.bus.regroup(["worker1"], ["worker2"])
    cluster.wait(2)
    return 18_000 in [sum(x.delay_ms for x in cluster.bus[each].fence_waits) for each in NODES[:2]]


@shows("fencing", "pcmk_monitor_action", "status", "monitor", "status")
def action_that_checks_the_device(setting):
    monitor = running(setting).operations("start", "p")[0]
    return agent_options("monitor", dict(monitor.action.parameters))["action"]


@shows("property", "stonith-action fencing-action", "off", ["reboot"], ["off"])
@shows("fencing", "pcmk_host_list", "worker2", ["list", "status", "reboot"], ["reboot"], listed="")
@shows("fencing", "pcmk_host_check", "status", ["reboot"], ["status", "reboot"])
def what_the_device_is_asked(setting, listed="worker2"):
    cluster = with_device(Trial(setting), pcmk_host_list=listed)
    cluster.fence_status["list"] = 1
    cluster.configure(A)
    cluster.lose("worker2")
    first, *tasks = (each.task for each in cluster.bus["worker1"].fence_runs)
    assert first == "status", "a lost node's device is first asked whether it answers"
    return tasks


@shows("fencing", "pcmk_host_map", "worker2:7", ("worker2", None), ("7", None))
@shows("fencing", "pcmk_host_argument", "vm", ("worker2", None), (None, "worker2"))
def how_the_device_is_told_the_target(setting):
    cluster = running(setting)
    cluster.lose("worker2")
    parameters = dict(cluster.fencings()[0].parameters)
    return parameters.get("port"), parameters.get("vm")


@shows("property", "stonith-timeout fencing-timeout", "7s", (60_000, 1), (7000, 1))
@shows("fencing", "pcmk_action_limit", "3", (60_000, 1), (60_000, 3))
def limits_that_the_executor_gets(setting):
    cluster = running(setting)
    cluster.lose("worker2")
    return cluster.fencings()[0].timeout_ms, cluster.fencings()[0].at_once


@shows("fencing", "priority", "5", "other", "power")
def device_that_is_tried_first(setting):
    cluster = Trial(setting)
    other = cluster._device.replace("power", "other") + "</primitive>"
    cluster._device = other + cluster._device
    cluster.configure(A)
    cluster.lose("worker2")
    return cluster.fencings()[0].device


@shows("device", "provides", "unfencing", [], ["worker1", "worker2", "worker3"])
def unfenced_nodes(setting):
    return sorted({each.target for each in running(setting).fencings() if each.task == "on"})


def runs_of_a_failing_device(setting, task):
    """Return the first run's action and timeout, and the number of runs."""
    is_question = task in ("list", "status")
    check = {"list": "dynamic-list", "status": "status"}.get(task, "none")
    cluster = with_device(Trial(setting), pcmk_host_check=check)
    cluster._device += pairs("meta_attributes", "power", {"provides": "unfencing"}) * (task == "on")
    cluster.configure(A)
    for node in cluster.bus.nodes.values():
        node.fence_runs.clear()
    cluster.bus.answer_question = cluster.bus.fence_agent
    cluster.fence_status = {task: 1, "other": 1}
    cluster.ask(FenceNode(target="worker2", client="test", task="reboot" if is_question else task))
    first = next(node for node in cluster.bus.nodes.values() if node.fence_runs)
    runs = [each for each in first.fence_runs if each.task in (task, "other")]
    return runs[0].task, runs[0].timeout_ms, len(runs)


for task, runs in (("reboot", 2), ("off", 2), ("on", 2), ("list", 1), ("status", 1)):
    for suffix, value, outcome in (
        ("action", "other", ("other", 60_000, runs)),
        ("timeout", "7s", (task, 7000, runs)),
        ("retries", "4", (task, 60_000, 4)),
    ):
        row = shows(
            "fencing", f"pcmk_{task}_{suffix}", value, (task, 60_000, runs), outcome, task=task
        )
        row(runs_of_a_failing_device)


# Alerts


@shows("alert", "timeout", "7s", (30_000, False), (7000, False))
@shows("alert", "timestamp-format", "%Y", (30_000, False), (30_000, True))
def timeout_and_timestamp_of_an_alert(setting):
    cluster = running(setting)
    alerts = '<alerts><alert id="log" path="/bin/true"/></alerts>'
    cluster.edit("</configuration>", f"{alerts}</configuration>")
    cluster.lose("worker2")
    (recipient,) = read_recipients(cluster.bus.replica("worker1").configuration)
    alert = cluster.bus["worker1"].alerts[-1]
    environment = alert_environment(alert, recipient, number=1, wall_ms=WALL_MS, version="1")
    return recipient.timeout_ms, environment["CRM_alert_timestamp"] == "2026"


@shows("alert", "enabled", "false", 1, 0, path="/bin/true")
@shows("alert", "enabled", "off", 1, 0, path="paceline:mail")
def recipients_of_an_alert(setting, path):
    cluster = running(setting)
    alert = f'<alert id="log" path="{path}"><recipient id="ops" value="ops@example.org"/></alert>'
    cluster.edit("</configuration>", f"<alerts>{alert}</alerts></configuration>")
    configuration = cluster.bus.replica("worker1").configuration
    return len(read_recipients(configuration)) + len(read_receivers(parse_cib(configuration)))


@cache
def outcome_without(scenario):
    return scenario(None)


@pytest.mark.parametrize(
    ("setting", "scenario", "without", "with_it"),
    CASES,
    ids=[f"{setting.kind}-{setting.name}={setting.value}" for setting, *_ in CASES],
)
def test_option_changes_what_the_cluster_does(setting, scenario, without, with_it):
    assert without != with_it
    assert (outcome_without(scenario), scenario(setting)) == (without, with_it)


def test_failed_fencing_is_tried_more_often_than_stonith_max_attempts_says():
    """This is the reason that the table gives for ignoring the option."""
    cluster = running(Setting("property", "stonith-max-attempts", "1"))
    cluster.can_fence = False
    cluster.lose("worker2")
    cluster.wait(30)
    cluster.can_fence = True
    cluster.wait(60)
    assert cluster.fenced == ["worker2"]
