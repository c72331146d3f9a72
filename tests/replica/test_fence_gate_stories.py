"""The command for a lost node waits until its devices answer, and its return can cancel that."""

import pytest
from msgspec.structs import replace
from replica_plans import action, fence
from test_fence_device_stories import NAMES, asked, device, fencing, reply, waits

from paceline.cib.fencing.devices import FenceDevice
from paceline.model.activation import Activation, ActiveRole
from paceline.model.client_network import Connection, VirtualAddress
from paceline.model.operation import FenceResult
from paceline.model.plan import Agent
from paceline.model.stateless import ADDRESS_AGENT
from paceline.model.status import OperationOutcome
from paceline.replica.events import FenceFinished
from paceline.replica.log.interlock import Allowance, Limits
from paceline.replica.member.fencing.delays import (
    REJOIN_MS_MIN,
    racing_delay_ms,
)
from paceline.replica.member.fencing.rejoin import may_stay

SILENT, LACKS = OperationOutcome.TIMED_OUT, OperationOutcome.NOT_SUPPORTED


def losing(*devices, names=NAMES):
    """Return a bus on which worker1 is to fence the last node; the test answers the questions."""
    bus = fencing(*devices, names=names)
    bus.do_waits_last = True
    bus.answer_question = lambda _: None
    bus.lose(names[-1])
    bus.plan(fence(1, names[-1]))
    return bus


def answer(bus, result, took_ms=100, *, index=-1):
    """End a question with an exit status or an outcome; return which question it was."""
    question = bus["worker1"].questions[index]
    is_status = isinstance(result, int)
    ended = FenceResult(
        operation_id=question.operation_id,
        outcome=OperationOutcome.DONE if is_status else result,
        rc=result if is_status else 1,
        exec_ms=took_ms,
    )
    bus.feed("worker1", FenceFinished(result=ended))
    bus.settle()
    return question.task


def states(bus):
    return [each.state for each in bus.status().fencing]


def test_device_that_does_not_answer_gets_no_command():
    bus = losing()
    answer(bus, SILENT, 20_000)
    assert (asked(bus), states(bus)) == ([], ["failed"])
    assert bus.status().fencing[0].exit_reason.startswith("power: status failed after 20.0 s")


@pytest.mark.parametrize(("status", "monitor"), [(LACKS, 0), (1, 0), (1, 1)])
def test_agent_without_a_working_status_still_fences(status, monitor):
    bus = losing()
    assert [answer(bus, status), answer(bus, monitor)] == ["status", "monitor"]
    assert asked(bus) == ["power reboot"]


def test_agent_that_has_neither_question_only_waits_for_its_delay():
    bus = losing(device(pcmk_delay_base="2s"), names=NAMES[:2])
    assert [answer(bus, LACKS), answer(bus, LACKS)] == ["status", "monitor"]
    bus.tick(2000)
    assert (asked(bus), states(bus)) == (["power reboot"], ["pending"])


@pytest.mark.parametrize(("delay_s", "expected_s"), [(0, [0, 70]), (5, [15, 140])])
def test_agent_that_refuses_all_questions_gets_the_command_once_and_then_in_turns(
    delay_s, expected_s
):
    power = device(pcmk_reboot_retries="1", pcmk_delay_base=f"worker2:{delay_s}s")
    bus = fencing(power, names=NAMES[:2], rc=1)
    bus.answer_question = lambda _: 1
    bus.lose("worker2")
    commands_s = []
    for second in range(160):
        if "pending" not in states(bus):
            bus.plan(fence(1, "worker2"))
        commands_s += [second] * (len(asked(bus)) - len(commands_s))
        bus.tick(1000)
    assert [each // 10 for each in commands_s] == [each // 10 for each in expected_s]


@pytest.mark.parametrize(
    ("parameters", "expected_s"),
    [
        ({}, 60),
        ({"pcmk_reboot_timeout": "90"}, 90),
        ({"pcmk_reboot_timeout": "480"}, 120),
        ({"pcmk_status_timeout": "10"}, 10),
    ],
)
def test_question_has_the_timeout_of_the_command(parameters, expected_s):
    (question,) = losing(device(**parameters))["worker1"].questions
    assert question.timeout_ms == expected_s * 1000


@pytest.mark.parametrize(("delay_s", "expected_s"), [(30, 30), (15, 24), (3, 24)])
def test_priority_delay_keeps_a_lead_over_the_default_delay_of_the_other_node(delay_s, expected_s):
    bmc = device("bmc", "fence_ipmilan", pcmk_host_list="worker1 worker2")
    bus = fencing(bmc, names=NAMES[:2], priority_fencing_delay=f"{delay_s}s")
    bus.lose("worker2")
    bus.plan(replace(fence(1, "worker2"), fencing_delay_ms=delay_s * 1000))
    assert waits(bus) == [expected_s * 1000]


@pytest.mark.parametrize(("release", "expected_s"), [("0.7.0", 36), (None, 12)])
def test_second_node_comes_after_the_priority_delay_of_another_release(release, expected_s):
    bmc = device("bmc", "fence_ipmilan", pcmk_host_list="worker1 worker2")
    bus = fencing(bmc, names=NAMES[:2], priority_fencing_delay="15s")
    bus.lose("worker1")
    nodes = bus.replica("worker2")._state.nodes
    for name, version in (("worker1", release or "0.8.0"), ("worker2", "0.8.0")):
        nodes.put(name, replace(nodes.get(name), version=version))
    bus.plan(fence(1, "worker1"))
    assert waits(bus, "worker2") == [expected_s * 1000]


def test_next_device_is_used_at_once_if_it_answers():
    bus = losing(device("bmc", priority="1"), device("pdu"))
    answer(bus, SILENT, 20_000)
    answer(bus, 0)
    assert asked(bus) == ["pdu reboot"]


@pytest.mark.parametrize("names", [NAMES, NAMES[:2]])
def test_slow_answer_is_an_answer_and_the_delay_passes_in_silence(names):
    bus = losing(device(pcmk_delay_base="15s"), names=names)
    bus.tick(25_000)
    answer(bus, 0, 25_000)
    bus.tick(15_000)
    assert (waits(bus), len(bus["worker1"].questions)) == ([15_000], 1)
    assert asked(bus) == ["power reboot"]


def test_answer_after_a_failure_gives_the_target_time_to_rejoin():
    bus = losing()
    answer(bus, SILENT, 20_000)
    bus.plan(fence(1, "worker3"))
    answer(bus, 0)
    bus.tick(REJOIN_MS_MIN - 500)
    assert asked(bus) == []
    bus.tick(500)
    assert asked(bus) == ["power reboot"]


def test_monitors_of_the_devices_wait_during_the_delay_of_a_race():
    bus = losing(device(pcmk_delay_base="15s"), names=NAMES[:2])
    assert bus["worker1"].checks_held_until_ms > bus.now_ms
    answer(bus, 0)
    assert bus["worker1"].checks_held_until_ms == bus.now_ms + 15_000


def test_delayed_node_that_was_refused_leaves_the_device_alone_for_its_delay():
    bus = losing(device(pcmk_delay_base="worker2:10s"), names=NAMES[:2])
    assert [answer(bus, 1), answer(bus, 1)] == ["status", "monitor"]
    bus.plan(fence(1, "worker2"))
    counts = []
    for step_ms in (9000, 1000):
        bus.tick(step_ms)
        counts.append(len(bus["worker1"].questions))
    assert counts == [2, 3]


def test_node_without_a_carrier_tries_no_command_on_a_device_that_refuses():
    bus = fencing(names=NAMES[:2])
    bus.test_network, bus.answer_question = lambda _: Connection.NO_CARRIER, lambda _: 1
    bus.lose("worker2")
    bus.plan(fence(1, "worker2"))
    bus.tick(30_000)
    assert (asked(bus), states(bus)) == ([], ["failed"])
    assert bus.status().fencing[0].exit_reason.endswith("while this node has no carrier")


def test_leader_asks_no_question_although_it_has_another_level():
    bus = losing(device("bmc", priority="1"), device("pdu"), names=NAMES[:2])
    assert (bus["worker1"].questions, asked(bus)) == ([], ["bmc reboot"])


def test_network_is_tested_where_the_lost_node_had_its_addresses():
    bus, tested = fencing(names=NAMES[:2]), []
    parameters = (("ip", "192.0.2.1"), ("nic", "eth1:web"))
    start = action(1, "start", "vip", "worker2")
    bus.plan(replace(start, agent=ADDRESS_AGENT, parameters=parameters))
    bus.lose("worker2")
    bus.test_network = lambda probe: tested.extend(probe.addresses) or Connection.CONNECTED
    bus.plan(fence(1, "worker2"))
    assert tested == [VirtualAddress(ip="192.0.2.1", interface="eth1")]


def test_delay_of_the_agent_is_waited_in_its_place():
    bus = losing(device(delay="7"))
    bus.answer_question = lambda _: 0
    answer(bus, 0)
    bus.tick(6500)
    assert asked(bus) == []
    bus.tick(500)
    assert "delay" not in dict(bus["worker1"].fences[0].parameters)


def rejoin(bus):
    bus.regroup(list(NAMES))
    bus.settle()


def cut_off(*devices):
    bus = fencing(*devices)
    bus.answer_question = lambda _: None
    bus.split(list(NAMES[:2]), [NAMES[2]])
    bus.plan(fence(1, "worker3"))
    return bus


def test_return_cancels_a_fencing_that_has_only_asked():
    bus = cut_off()
    rejoin(bus)
    answer(bus, 0)
    assert (asked(bus), states(bus)) == ([], ["cancelled"])


def test_command_that_was_sent_bars_the_target_and_is_never_called_cancelled():
    bus = cut_off()
    answer(bus, 0)
    rejoin(bus)
    assert states(bus) == ["pending"] and bus.status().nodes[2].is_unclean
    reply(bus, 1)
    assert (asked(bus), states(bus)) == (["power reboot"], ["failed"])


def cut_off_with_levels(devices, *levels, answer_question=lambda _: 0):
    """Like `cut_off`, with levels such as "ping,power". Questions are answered by default."""
    rows = "".join(
        f'<fencing-level id="l{index}" index="{index}" target="worker3" devices="{names}"/>'
        for index, names in enumerate(levels, start=1)
    )
    topology = f"</resources><fencing-topology>{rows}</fencing-topology><resources>"
    bus = fencing(*devices, topology.encode())
    bus.answer_question = answer_question
    bus.split(list(NAMES[:2]), [NAMES[2]])
    bus.plan(fence(1, "worker3"))
    return bus


def test_heuristic_that_has_passed_is_no_command():
    devices = device("ping", "fence_heuristics_ping"), device(pcmk_delay_base="15s")
    bus = cut_off_with_levels(devices, "ping,power")
    reply(bus, 0)
    rejoin(bus)
    bus.tick(15_000)
    assert (asked(bus), states(bus)) == (["ping off"], ["cancelled"])


def test_node_that_an_earlier_attempt_has_cut_off_from_its_disk_is_fenced_after_its_return():
    devices = device("disk", "fence_scsi"), device(pcmk_off_retries="1")
    bus = cut_off_with_levels(devices, "disk,power")
    reply(bus, 0)
    reply(bus, 1)
    bus.plan(fence(1, "worker3"))
    rejoin(bus)
    bus.tick(1000)
    assert (asked(bus), states(bus)) == (
        ["disk off", "power off", "disk off"],
        ["failed", "pending"],
    )


KDUMP = device("kdump", "fence_kdump", priority="1")


def test_target_that_returns_while_kdump_listens_is_not_a_failed_fencing():
    bus = cut_off(KDUMP, device())
    assert asked(bus) == ["kdump reboot"]
    rejoin(bus)
    reply(bus, 1)
    assert (asked(bus), states(bus)) == (["kdump reboot"], ["cancelled"])


def test_target_that_returns_while_a_device_lists_its_nodes_is_not_a_failed_fencing():
    bus = cut_off(device(pcmk_host_check="dynamic-list"))
    answer(bus, 0)
    rejoin(bus)
    reply(bus, 0)
    assert (asked(bus), states(bus)) == (["power list"], ["cancelled"])


@pytest.mark.parametrize(("now", "expected"), [(SILENT, []), (0, ["second reboot"])])
def test_next_level_is_asked_after_a_command_has_failed(now, expected):
    first = device("first", priority="1", pcmk_reboot_retries="1", pcmk_delay_base="5s")
    bus = losing(first, device("second"))
    answer(bus, 0)
    bus.tick(60_000)
    reply(bus, 1)
    assert (asked(bus), states(bus)) == (["first reboot"], ["pending"])
    answer(bus, now)
    assert asked(bus)[1:] == expected


@pytest.mark.parametrize(
    ("first", "for_worker2", "expected_ms"),
    [
        ((), {}, 12_000),
        ((), {"pcmk_delay_base": "4s"}, 0),
        ((), {"delay": "4"}, 0),
        ((), {"pcmk_delay_max": "4s"}, 12_000),
        ((KDUMP,), {}, 12_000),
    ],
)
def test_default_delay_never_shortens_a_configured_lead(first, for_worker2, expected_ms):
    bus = fencing(
        *first,
        device("bmc1", "fence_ipmilan", pcmk_host_list="worker1"),
        device("bmc2", "fence_ipmilan", pcmk_host_list="worker2", **for_worker2),
        names=NAMES[:2],
    )
    bus.lose("worker1")
    bus.plan(fence(1, "worker1"))
    waited_ms = 0
    while not asked(bus, "worker2") and waited_ms < 20_000:
        bus.tick(500)
        waited_ms += 500
    assert waited_ms == expected_ms


def test_delay_of_a_device_behind_a_heuristic_counts_in_the_race():
    ping, bmc = (
        FenceDevice(id=agent, agent_type=agent, parameters=(), special=special)
        for agent, special in (
            ("fence_heuristics_ping", ()),
            ("fence_ipmilan", (("pcmk_delay_base", "30s"),)),
        )
    )
    assert racing_delay_ms(((ping, bmc),), "worker2", 0) == 30_000


def test_level_with_two_power_supplies_gets_no_command_while_one_switch_is_silent():
    bus = cut_off_with_levels((device("a"), device("b")), "a,b", answer_question=lambda _: None)
    answer(bus, 0, index=0)
    answer(bus, SILENT, 20_000, index=1)
    assert (asked(bus), states(bus)) == ([], ["failed"])


def test_answer_from_a_time_without_quorum_is_not_used():
    bus = cut_off()
    bus.split(*([name] for name in NAMES))
    answer(bus, 0)
    bus.split(list(NAMES[:2]), [NAMES[2]])
    assert (asked(bus), len(bus["worker1"].questions)) == ([], 2)


def test_node_that_is_lost_again_in_the_same_boot_is_a_new_incident():
    bus = cut_off()
    answer(bus, SILENT, 20_000)
    rejoin(bus)
    bus.split(list(NAMES[:2]), [NAMES[2]])
    bus.plan(fence(1, "worker3"))
    answer(bus, 0)
    assert asked(bus) == ["power reboot"]


@pytest.mark.parametrize(
    ("role", "expected"), [(ActiveRole.STARTED, True), (ActiveRole.PROMOTED, False)]
)
def test_node_may_not_stay_if_both_sides_have_promoted(role, expected):
    state = fencing().replica("worker1")._state
    agent = Agent(agent_class="ocf", provider="pacemaker", agent_type="Stateful")
    records = (
        Activation(resource="R", agent=agent, node="worker1", role=ActiveRole.PROMOTED),
        Activation(resource="R", agent=agent, node="worker3", role=role),
    )
    state.activations.put("R", records)
    assert may_stay(state, "worker3", Limits(default=Allowance(copies=None))) is expected
