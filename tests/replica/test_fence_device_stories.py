"""A member that fences: delays, retries, levels, and what ends a fencing early."""

import pytest
from msgspec.structs import replace
from replica_plans import fence
from replica_script import NAMES, Script
from replica_stories import configure, options

from paceline.cib.fencing.devices import FenceDevice
from paceline.model.operation import FenceOperation, FenceResult
from paceline.model.status import OperationOutcome
from paceline.replica.events import Departure, FenceDelayOver, FenceFinished
from paceline.replica.log.entries import AttributesSet, FenceReported, FenceWanted, Flight
from paceline.replica.member.fencing.delays import LEAD_MS
from paceline.replica.member.fencing.power_on import Owed, PowerReturns
from paceline.replica.member.fencing.run import FenceRun, Life
from paceline.replica.member.fencing.steps import steps_of
from paceline.replica.requests import ConfirmOff, FenceNode, Outcome

OFF = FenceNode(target="worker3", task="off", client="pcs")


def device(name="power", agent="fence_lab", **parameters):
    parameters = {"pcmk_host_list": " ".join(NAMES), **parameters}
    inside = "".join(
        f'<nvpair id="{name}-{key}" name="{key}" value="{value}"/>'
        for key, value in parameters.items()
    )
    return (
        f'<primitive id="{name}" class="stonith" type="{agent}">'
        f'<instance_attributes id="{name}-ia">{inside}</instance_attributes></primitive>'
    ).encode()


def fencing(*devices, names=NAMES, rc=None, **properties):
    """Return a bus whose fence agents answer `rc`, or when the test lets them."""
    more = {"fence_agent": lambda _: rc, "is_two_node": len(names) == 2}
    return Script(*names, resources=b"".join(devices or (device(),)), bus=more, **properties)


def asked(bus, name="worker1"):
    return [f"{each.device} {each.task}" for each in bus[name].fences]


def reply(bus, rc=0, name="worker1", index=-1):
    bus.finish_fence(name, bus[name].fences[index], rc)
    bus.settle()


def waits(bus, name="worker1"):
    return [each.delay_ms for each in bus[name].fence_waits]


@pytest.mark.parametrize(
    ("task", "delay_ms", "expected"),
    [("off", 3000, [5000]), ("reboot", -1, [2000]), ("on", 3000, [])],
)
def test_delays_of_device_and_plan_add_up_and_do_not_apply_to_switching_on(
    task, delay_ms, expected
):
    bus = fencing(device(pcmk_delay_base="2s"), rc=0)
    bus.lose("worker3")
    bus.plan(replace(fence(1, "worker3", task), fencing_delay_ms=delay_ms))
    bus.tick(5000)
    tasks = ["power metadata"] * (task == "on") + [f"power {task}"]
    assert (waits(bus), asked(bus), asked(bus, "worker2")) == (expected, tasks, [])
    assert bus.logged("fencing-began") == [f"notice: {task} of worker3"]
    assert bus.is_idle() and len(bus.said(FenceReported)) == 1
    assert len(bus.said(AttributesSet, "worker1")) == 1 + (task == "on")


@pytest.mark.parametrize(
    ("names", "survivors", "why", "task", "parameters", "expected"),
    [
        (NAMES[:2], ["worker2"], Departure.NODE_DOWN, "reboot", {}, [LEAD_MS]),
        (NAMES[:2], ["worker1"], Departure.NODE_DOWN, "reboot", {}, []),
        (NAMES[:2], ["worker2"], Departure.PROCESS_DOWN, "reboot", {}, []),
        (NAMES[:2], ["worker2"], Departure.NODE_DOWN, "on", {}, []),
        (
            NAMES[:2],
            ["worker2"],
            Departure.NODE_DOWN,
            "reboot",
            {"pcmk_delay_max": "4s"},
            [LEAD_MS],
        ),
        (NAMES, ["worker2", "worker3"], Departure.NODE_DOWN, "reboot", {}, []),
        (
            NAMES,
            ["worker2", "worker3"],
            Departure.NODE_DOWN,
            "reboot",
            {"pcmk_delay_max": "4s"},
            [2000],
        ),
    ],
)
def test_only_the_second_of_two_nodes_that_may_shoot_each_other_waits_unasked(
    names, survivors, why, task, parameters, expected
):
    bus = fencing(device(**parameters), names=names)
    (target,) = set(names) - set(survivors)
    bus.lose(target, why=why)
    bus.plan(fence(1, target, task))
    bus.tick(5000)
    assert sum(waits(bus, survivors[0])) == sum(expected)


def test_wait_doubles_with_each_failure_and_each_end_is_logged_and_alerted():
    bus = fencing(device(pcmk_reboot_retries="1"))
    bus.lose("worker3")
    for rc in (1, 1, 1, 0):
        bus.plan(fence(1, "worker3"))
        bus.tick(4000)
        assert not bus.replica("worker1").is_idle()
        reply(bus, rc)
    assert waits(bus) == [1000, 2000, 4000]
    assert bus.logged("fencing-ended", "worker2")[-2:] == [
        "error: worker3 could not be fenced (reboot by worker1) "
        "power: reboot failed after 0.0 s (exit status 1)",
        "notice: worker3 was fenced (reboot by worker1, power) power: reboot took 0.0 s",
    ]
    assert [facts["ok"] for _, facts in bus.alerts("fencing")] == ["0", "0", "0", "1"]


def test_request_at_a_device_is_neither_repeated_nor_forgotten_in_a_new_view():
    bus = fencing()
    bus.request(OFF, request_id="first")
    bus.lose("worker3")
    bus.request(OFF, "worker2", request_id="second")
    bus.dropped = lambda *_: isinstance(bus.sent[-1][1], FenceReported)
    reply(bus)
    bus.request(OFF, request_id="third")
    bus.tick(1000)
    assert len(bus.said(FenceReported)) == 1 and not bus.replica("worker1").is_idle()
    bus.dropped = lambda *_: False
    bus.split(["worker1", "worker2"])
    assert asked(bus) == ["power off"] and bus.is_idle()
    assert bus["worker2"].replies["second"].outcome is Outcome.ACKNOWLEDGED


def test_node_that_is_off_already_is_switched_when_an_administrator_asks():
    bus = fencing(rc=0)
    bus.lose("worker3")
    bus.request(ConfirmOff(target="worker3", user="root"))
    assert bus.request(OFF).outcome is Outcome.ACKNOWLEDGED and asked(bus) == ["power off"]


def test_fencing_that_waits_is_dropped_when_the_others_went_on_without_its_executor():
    bus = fencing(device(pcmk_delay_base="5s"))
    bus.request(OFF)
    bus.lose("worker3")
    bus.join("worker3")
    bus.tick(5000)
    states = [each.state for each in bus.status().fencing]
    assert (asked(bus), states, bus.is_idle()) == ([], ["cancelled"], True)
    assert bus.logged("fencing-needless") == [
        "notice: fencing of worker3 was cancelled: worker3 came back"
    ]


def test_switching_on_goes_on_when_the_node_returns():
    bus = fencing(device(pcmk_on_retries="2"))
    bus.lose("worker3")
    bus.request(replace(OFF, task="on"), request_id="on")
    reply(bus)
    bus.join("worker3")
    reply(bus, 1)
    assert asked(bus) == ["power metadata", "power on", "power on"]
    reply(bus, 1)
    assert bus["worker1"].replies["on"].outcome is Outcome.FAILED and asked(bus, "worker2") == []
    assert "could not be unfenced" in bus.logged("fencing-ended")[0]


def test_failed_order_is_handed_on_once_per_member_and_answered_under_its_own_id():
    bus = fencing(device(pcmk_off_retries="1"))
    bus.request(OFF, request_id="asked")
    reply(bus, 1)
    assert bus.request(OFF, request_id="asked") is None and len(bus.said(FenceWanted)) == 2
    assert (
        bus.said(FenceWanted)[-1].fencers[0] == "worker2"
        and "worker1" not in bus.said(FenceWanted)[-1].fencers
    )
    reply(bus, 1, "worker2")
    assert bus["worker1"].replies["asked"].outcome is Outcome.FAILED
    assert (len(bus.said(FenceWanted)), bus.is_idle()) == (2, True)


def test_failed_order_is_not_handed_on_when_the_node_has_booted():
    bus = fencing(device(pcmk_off_retries="1"))
    bus.request(OFF, request_id="asked")
    bus.lose("worker3")
    bus.join("worker3")
    reply(bus, 1)
    assert bus["worker1"].replies["asked"].outcome is Outcome.FAILED and asked(bus, "worker2") == []


def test_change_that_leaves_the_devices_alone_does_not_restart_a_delay():
    bus = fencing(device(pcmk_delay_base="5s"))
    bus.request(OFF)
    bus.request(configure(bus, "worker1", properties=options(batch_limit="5")))
    assert waits(bus) == [5000]


# One run, with the answers given by hand


def switch(name, *, agent_type="fence_lab", parameters=(), is_unfencing=False, **special):
    special = special or {"pcmk_host_list": "n2"}
    return FenceDevice(
        id=name,
        agent_type=agent_type,
        parameters=tuple(dict(parameters).items()),
        special=tuple(special.items()),
        is_unfencing=is_unfencing,
    )


def play(task, levels, *answers, **options):
    """Answer each request in turn with (status or outcome, output, why not to go on)."""
    flight = Flight(
        ref="r", executor="n1", action=fence(1, "n2", task), boot_id="b", incarnation=1, position=1
    )
    run = FenceRun(flight, Life(boot_id="c", incarnation=1), number=1, timeout_ms=1000, **options)
    run.begin(levels, delay_ms=0)
    effects, seen = list(run.resume()), []
    for each in answers:
        answer, output, why_not = each if isinstance(each, tuple) else (each, "", "")
        operation = effects.pop(0).operation
        assert run.is_waiting_for(operation.operation_id)
        seen.append(f"{operation.device} {operation.task} {operation.timeout_ms}")
        outcome, rc = (
            (answer, 0) if isinstance(answer, OperationOutcome) else (OperationOutcome.DONE, answer)
        )
        result = FenceResult(
            operation_id=operation.operation_id, outcome=outcome, rc=rc, output=output, exec_ms=300
        )
        effects += run.finish(result, why_not=why_not)
        assert not run.is_waiting_for(operation.operation_id)
    assert not effects
    return ", ".join(seen), run.outcome


A, B = switch("a"), switch("b")
LISTING, ASKING, ANY = (
    switch("a", pcmk_host_check=check) for check in ("dynamic-list", "status", "none")
)
TIMED_OUT, LACKS = OperationOutcome.TIMED_OUT, OperationOutcome.NOT_SUPPORTED
LOST = "quorum was lost"


@pytest.mark.parametrize(
    ("task", "levels", "answers", "requests", "device"),
    [
        ("off", [[ANY]], [0], "a off 1000", "a"),
        ("off", [[switch("a", pcmk_host_list="n3")], [B]], [0], "b off 1000", "b"),
        ("off", [[LISTING]], [(0, "n2", ""), 0], "a list 1000, a off 1000", "a"),
        ("off", [[LISTING], [B]], [(0, "n3", ""), 0], "a list 1000, b off 1000", "b"),
        ("off", [[LISTING]], [1, 2, 0], "a list 1000, a status 1000, a off 1000", "a"),
        ("off", [[ASKING]], [TIMED_OUT], "a status 1000", None),
        (
            "off",
            [[switch("a", pcmk_host_check="status", pcmk_status_retries="2")]],
            [2, 0],
            "a status 1000, a off 1000",
            "a",
        ),
        (
            "off",
            [[switch("a", pcmk_host_check="status", pcmk_status_retries="2")]],
            [TIMED_OUT],
            "a status 1000",
            None,
        ),
        ("off", [[ASKING]], [(0, "", LOST)], "a status 1000", None),
        (
            "reboot",
            [[ASKING, B]],
            [0, 0, 0, 0, 0],
            "a status 1000, a off 1000, b off 1000, a on 1000, b on 1000",
            "a,b",
        ),
        (
            "reboot",
            [[A, B]],
            [0, (0, "", LOST), 1, 1],
            "a off 1000, b off 1000, a on 1000, b on 1000",
            "a,b",
        ),
        ("off", [[A, B]], [(0, "", LOST)], "a off 1000", None),
        ("off", [[A]], [(0, "", LOST)], "a off 1000", "a"),
        ("off", [[A], [B]], [(1, "", LOST)], "a off 1000", None),
        ("reboot", [[A]], [(LACKS, "", LOST)], "a reboot 1000", None),
        ("on", [[A]], [LACKS, LACKS], "a on 1000, a on 700", None),
        ("off", [[A], [B]], [TIMED_OUT, 1, 0], "a off 1000, b off 1000, b off 700", "b"),
        (
            "off",
            [[A, B], [switch("c")]],
            [1, 0, 1, 1, 0],
            "a off 1000, a off 700, b off 1000, b off 700, c off 1000",
            "c",
        ),
    ],
)
def test_devices_are_asked_level_by_level_and_none_acts_once_the_reason_is_gone(
    task, levels, answers, requests, device
):
    seen, outcome = play(task, levels, *answers)
    assert (seen, outcome.is_done, outcome.device, outcome.is_needless) == (
        requests,
        bool(device),
        device or "",
        False,
    )


@pytest.mark.parametrize(
    ("levels", "answers", "reason"),
    [
        ([], [], "no fence device can fence n2, and its watchdog cannot be used instead: none"),
        (
            [[switch("a", pcmk_host_list="n3")]],
            [],
            "a: its host list has no n2; and its watchdog cannot be used instead: none",
        ),
        ([[LISTING]], [0], "a: it does not know n2; and its watchdog cannot be used instead: none"),
        (
            [[A]],
            [TIMED_OUT],
            "a: off failed after 0.3 s (timed-out); and its watchdog cannot be used instead: none",
        ),
    ],
)
def test_failed_fencing_says_what_each_device_did(levels, answers, reason):
    assert play("off", levels, *answers, why_no_reset="none")[1].exit_reason == reason


def test_switches_that_are_asked_together_are_all_on_record():
    level = [switch(name, parameters={"ipaddr": name}) for name in "abc"]
    seen, outcome = play("off", [level], 0, 1, 0, 0)
    assert (seen, outcome.device) == ("a off 1000, b off 1000, c off 1000, b off 700", "a,c,b")
    assert outcome.exit_reason.count("took") == 3


def ipmi(agent_type="fence_ipmilan", **more):
    return switch("a", agent_type=agent_type, **more)


@pytest.mark.parametrize(
    "agent_type",
    ["fence_ipmilan", "fence_ipmilanplus", "fence_idrac", "fence_ilo4", "fence_ilo5", "fence_imm"],
)
def test_urgent_reboot_by_ipmi_is_an_off_with_the_limits_of_the_reboot_and_a_late_on(agent_type):
    board = ipmi(
        agent_type, pcmk_reboot_timeout="9s", pcmk_off_retries="7", pcmk_reboot_action="reboot"
    )
    off, on = steps_of((board,), "reboot", is_urgent=True)
    assert (off.task, off.device.special, off.device.parameters, off.is_late, off.is_optional) == (
        "off",
        (("pcmk_off_timeout", "9s"),),
        (("power_wait", "0"),),
        False,
        False,
    )
    assert (on.task, on.device, on.is_late) == ("on", board, True)


@pytest.mark.parametrize(
    ("level", "task", "is_urgent", "expected"),
    [
        ((ipmi(),), "off", True, "off!"),
        ((ipmi(),), "off", False, "off"),
        ((ipmi(),), "on", True, "on"),
        ((A, B), "on", True, "on on"),
        ((ipmi(parameters={"power-wait": "5"}),), "off", True, "off"),
        ((ipmi(), switch("disk", is_unfencing=True)), "reboot", True, "off off on"),
        ((ipmi(pcmk_off_timeout="9s"), B), "reboot", True, "off! off on-late on-late"),
    ],
)
def test_steps_are_hurried_only_where_nothing_but_power_is_switched(
    level, task, is_urgent, expected
):
    steps = steps_of(level, task, is_urgent=is_urgent)
    assert [
        each.task + "!" * (each.device not in level) + "-late" * each.is_late for each in steps
    ] == expected.split()
    assert steps[0].device.special == level[0].special


def test_power_is_returned_by_each_device_in_turn_also_after_one_has_failed():
    def owed(name, target="n2"):
        return Owed(
            operation=FenceOperation(
                operation_id=name,
                device=name,
                agent_type="x",
                task="on",
                target=target,
                parameters=(),
                timeout_ms=1,
            ),
            tries=1,
        )

    returns = PowerReturns()
    (wait,) = returns.begin((owed("a"), owed("b"), owed("c")))
    returns.forget("n3")
    effects, seen = returns.handle(FenceDelayOver(operation_id=wait.operation_id)), []
    for rc in (1, 0, 0):
        assert returns.is_busy
        seen.append(effects[-1].operation.device)
        effects = returns.handle(
            FenceFinished(
                result=FenceResult(
                    operation_id=effects[-1].operation.operation_id,
                    outcome=OperationOutcome.DONE,
                    rc=rc,
                )
            )
        )
    assert (seen, effects, returns.is_busy) == (["a", "b", "c"], (), False)


@pytest.mark.parametrize("names", ["a", "ab"], ids=["alone", "together"])
def test_fencing_is_committed_as_soon_as_a_device_is_asked_to_act(names):
    """From then on it is neither dropped in a new view nor reported as needless."""
    flight = Flight(
        ref="r", executor="n1", action=fence(1, "n2", "off"), boot_id="b", incarnation=1, position=1
    )
    run = FenceRun(flight, Life(boot_id="c", incarnation=1), number=1, timeout_ms=1000)
    run.begin([[switch(name, parameters={"ip": name}) for name in names]], delay_ms=0)
    assert not run.has_sent_command
    assert len(run.resume()) == len(names) and run.has_sent_command
