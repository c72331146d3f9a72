"""Each member asks the fence devices about the others."""

import asyncio

import pytest

from paceline.adapters.executor.results import Answer
from paceline.cib.fencing.device_checks import choose_device_checks, choose_retries
from paceline.cib.parse.document import read_configuration
from paceline.daemon.device_checks import DeviceChecks
from paceline.model.status import (
    ClusterStatus,
    FencingRecord,
    HistoryEntry,
    NodeStatus,
    OperationOutcome,
)

DONE = OperationOutcome.DONE
ONLINE = {"is_member": True, "is_online": True, "is_expected": True}
DEVICE = """<primitive id="bmc{0}" class="stonith" type="fence_ipmilan">
<instance_attributes id="i{0}">
<nvpair id="h{0}" name="pcmk_host_list" value="n{0}"/></instance_attributes></primitive>"""


def configuration(count=2, constraints=""):
    devices = "".join(DEVICE.format(n) for n in range(1, count + 1))
    cib = f"""<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes/>
    <resources>{devices}</resources><constraints>{constraints}</constraints></configuration></cib>"""
    return read_configuration(cib.encode())


def questions(count=2, local="n1", constraints="", **more):
    nodes = tuple(NodeStatus(name=f"n{n}", node_id=n, **ONLINE) for n in range(1, count + 1))
    status = ClusterStatus(now_ms=0, is_quorate=True, local_node=local, nodes=nodes, **more)
    return choose_device_checks(
        configuration(count, constraints), status, command="reboot", timeout_ms=45_000
    )


def test_member_asks_about_the_three_next_ones_and_switches_nothing():
    asked = [(each.device, each.target, each.task) for each in questions(6, "n5")]
    assert asked == [(f"bmc{n}", f"n{n}", "status") for n in (6, 1, 2)]


def test_question_may_take_as_long_as_a_fencing():
    assert [each.timeout_ms for each in questions()] == [45_000]


def test_nothing_is_asked_of_a_banned_device_or_during_a_fencing():
    ban = '<rsc_location id="b" rsc="bmc2" node="n1" score="-INFINITY"/>'
    assert questions(constraints=ban) == []
    pending = FencingRecord(
        target="n2", action="reboot", executor="n1", origin="n1", client="", state="pending"
    )
    assert questions(fencing=(pending,)) == []


def faults_after(*answers):
    left = list(answers)

    async def ask(_question):
        return left.pop(0)

    checks = DeviceChecks(ask, lambda: 7)
    while left:
        asyncio.run(checks.check(questions()))
    return [(each.is_off, each.reason) for each in checks.faults()]


ON = Answer(outcome=DONE, rc=0)
OFF = Answer(outcome=DONE, rc=2, output="Status: OFF", exit_reason="Status: OFF")
FAILED = Answer(outcome=DONE, rc=1, exit_reason="2026-01-01 10:00:00,1 ERROR: Connection timed out")
NO_STATUS = Answer(outcome=OperationOutcome.NOT_SUPPORTED, rc=3)


@pytest.mark.parametrize(
    ("answers", "faults"),
    [
        ((FAILED,), []),
        ((FAILED, ON, FAILED), []),
        ((FAILED, FAILED), [(False, "Connection timed out")]),
        ((FAILED, FAILED, ON), []),
        ((OFF, OFF), [(True, "Status: OFF")]),
        ((NO_STATUS, ON, NO_STATUS, ON), []),
    ],
)
def test_only_two_failures_in_a_row_are_reported(answers, faults):
    assert faults_after(*answers) == faults


@pytest.mark.parametrize(
    ("answers", "back"),
    [((FAILED, FAILED, ON, ON), [[], [], ["bmc2"], []]), ((FAILED, ON), [[], []])],
)
def test_device_is_back_once_when_it_answers_after_a_fault(answers, back):
    left = list(answers)

    async def ask(_question):
        return left.pop(0)

    checks = DeviceChecks(ask, lambda: 7)
    assert [asyncio.run(checks.check(questions())) for _ in answers] == back


@pytest.mark.parametrize(
    ("device", "task", "peer", "retried"),
    [
        ("bmc2", "start", {**ONLINE, "member_since_ms": 9_000}, ("bmc2",)),
        ("bmc2", "monitor", {**ONLINE, "member_since_ms": 9_000}, ("bmc2",)),
        ("bmc2", "stop", {**ONLINE, "member_since_ms": 9_000}, ()),
        ("bmc1", "start", {**ONLINE, "member_since_ms": 9_000}, ()),
        ("bmc2", "start", {**ONLINE, "member_since_ms": 1_000, "online_since_ms": 9_000}, ()),
        ("bmc2", "start", {"member_since_ms": 9_000}, ()),
    ],
)
def test_failed_device_is_tried_again_only_after_its_node_has_returned(device, task, peer, retried):
    failure = HistoryEntry(
        entry_id=f"{device}_last_failure_0",
        resource=device,
        agent_class="stonith",
        agent_type="fence_ipmilan",
        task=task,
        outcome=OperationOutcome.TIMED_OUT,
        last_rc_change_ms=5_000,
    )
    nodes = (NodeStatus(name="n1", history=(failure,), **ONLINE), NodeStatus(name="n2", **peer))
    status = ClusterStatus(now_ms=10_000, is_quorate=True, local_node="n1", nodes=nodes)
    assert choose_retries(configuration(), status) == retried
