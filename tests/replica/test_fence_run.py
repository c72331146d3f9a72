"""One fencing through its devices: what each is asked, by what it can do."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace

from paceline.cib.fencing.devices import FenceDevice
from paceline.model.identifiers import ActionId, NodeName, ResourceId
from paceline.model.operation import FenceResult
from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.status import OperationOutcome
from paceline.replica.effects import ExecuteFence, WaitFenceDelay
from paceline.replica.log.entries import Flight
from paceline.replica.member.fencing.run import FenceOutcome, FenceRun, Levels, Life

HERE, TARGET = NodeName("n1"), NodeName("n2")
LACKS = OperationOutcome.NOT_SUPPORTED
DELAY_MS = 5000
Agent = Callable[[str, str], int | OperationOutcome]
"""From a device and its task to an exit status, or to how it ended without one."""


def device(name: str, *, is_unfencing: bool = False, **special: str) -> FenceDevice:
    return FenceDevice(
        id=ResourceId(name),
        agent_type="fence_lab",
        parameters=(),
        special=tuple(special.items()),
        is_unfencing=is_unfencing,
    )


def fence(task: str, levels: Levels, agent: Agent) -> tuple[list[str], bool]:
    """Fence a node; return what the devices were asked, in order, and whether it worked."""
    asked, outcome = play(task, levels, agent)
    return asked, outcome.is_done


def play(task: str, levels: Levels, agent: Agent) -> tuple[list[str], FenceOutcome]:
    """Each answer takes 0.4 s, or what is left of the limit of 1 s."""
    action = PlannedAction(id=ActionId(1), kind=ActionKind.FENCE, task=task, node=TARGET)
    flight = Flight(
        ref="v/1/1", executor=HERE, action=action, boot_id="b", incarnation=1, position=1
    )
    run = FenceRun(
        flight,
        Life(boot_id="c", incarnation=1),
        number=1,
        timeout_ms=1000,
        delay_of=lambda device: DELAY_MS if device.has_delay else 0,
    )
    run.begin(levels, delay_ms=0)
    asked: list[str] = []
    effects = list(run.resume())
    while effects:
        effect = effects.pop(0)
        if isinstance(effect, WaitFenceDelay):
            assert effect.delay_ms == DELAY_MS
            asked.append("wait")
            effects.extend(run.resume())
            continue
        assert isinstance(effect, ExecuteFence)
        operation = effect.operation
        asked.append(f"{operation.device} {operation.task}")
        answer = agent(operation.device, operation.task)
        is_status = isinstance(answer, int)
        result = FenceResult(
            operation_id=operation.operation_id,
            outcome=OperationOutcome.DONE if is_status else answer,
            rc=answer if is_status else 3,
            exec_ms=min(400, operation.timeout_ms),
        )
        effects.extend(run.finish(result, why_not=""))
    assert run.outcome is not None
    return asked, run.outcome


def test_node_is_shut_out_when_the_agent_cannot_reboot() -> None:
    disk = device("disk", pcmk_host_list="n2")
    agent = {"reboot": LACKS, "off": 0}
    assert fence("reboot", ((disk,),), lambda _, task: agent[task]) == (
        ["disk reboot", "disk off"],
        True,
    )


def test_device_fences_every_node_when_its_agent_can_say_nothing_of_nodes() -> None:
    dump = device("dump")
    agent = {"list": LACKS, "status": LACKS, "reboot": 0}
    asked, is_done = fence("reboot", ((dump,),), lambda _, task: agent[task])
    assert (asked, is_done) == (["dump list", "dump status", "dump reboot"], True)


def test_node_is_not_let_in_by_another_when_a_level_switches_and_shuts_out() -> None:
    power = device("power", pcmk_host_list="n2")
    disk = device("disk", is_unfencing=True, pcmk_host_list="n2")
    assert fence("reboot", ((power, disk),), lambda *_: 0) == (
        ["power off", "disk off", "power on"],
        True,
    )


def test_node_is_let_in_only_when_all_devices_do_so() -> None:
    one, two = (device(name, is_unfencing=True, pcmk_host_list="n2") for name in ("one", "two"))
    assert fence("on", ((one, two),), lambda *_: 0) == (["one on", "two on"], True)
    assert not fence("on", ((one, two),), lambda name, _: int(name == "two"))[1]


def test_each_device_waits_for_its_own_delay() -> None:
    """The first one's is waited before the fencing begins."""
    one, two = (
        device(name, pcmk_host_list="n2", pcmk_delay_base="5s", pcmk_off_retries="1")
        for name in ("one", "two")
    )
    assert fence("off", ((one, two),), lambda *_: 0) == (["one off", "wait", "two off"], True)
    assert fence("off", ((one,), (two,)), lambda name, _: int(name == "one")) == (
        ["one off", "wait", "two off"],
        True,
    )


def test_tries_share_one_time_limit_and_all_go_on_record() -> None:
    answers = {"mute": OperationOutcome.TIMED_OUT, "bad": 1, "good": 0}
    levels = tuple((device(name, pcmk_host_list="n2", pcmk_off_retries="9"),) for name in answers)
    _, outcome = play("off", levels, lambda name, _: answers[name])
    assert outcome.exit_reason.split("; ") == [
        "mute: off failed after 0.4 s (timed-out)",
        "bad: off failed after 0.4 s (exit status 1)",
        "bad: off failed after 0.4 s (exit status 1)",
        "bad: off failed after 0.2 s (exit status 1)",
        "good: off took 0.4 s",
    ]


def test_device_that_is_out_of_reach_is_not_said_not_to_know_the_node() -> None:
    _, outcome = play("off", ((device("far"),),), lambda *_: OperationOutcome.TIMED_OUT)
    assert outcome.exit_reason == "far: status failed after 0.4 s (timed-out)"


def supplies(**second: object) -> Levels:
    one, two = (
        replace(device(name, pcmk_host_list="n2"), parameters=(("ip", name),))
        for name in ("one", "two")
    )
    return ((one, replace(two, **second)),)


@pytest.mark.parametrize("bad", ["one", "two"])
def test_switches_are_asked_at_once_and_all_have_to_confirm(bad: str) -> None:
    assert fence("reboot", supplies(), lambda name, _: int(name == bad)) == (
        ["one off", "two off", f"{bad} off"],
        False,
    )


def test_switches_that_failed_together_are_asked_again_in_turn() -> None:
    answers = iter((1, 1))
    assert fence("reboot", supplies(), lambda *_: next(answers, 0)) == (
        ["one off", "two off", "one off", "two off", "one on", "two on"],
        True,
    )


@pytest.mark.parametrize(
    "second",
    [
        {"agent_type": "fence_other"},
        {"parameters": (("ip", "one"),)},
        {"parameters": (("ip", "two"), ("delay", "5"))},
        {"special": (("pcmk_host_list", "n2"), ("pcmk_delay_base", "5s"))},
        {"special": (("pcmk_host_list", "n3"),)},
    ],
)
def test_second_device_waits_for_the_first_when_the_order_may_matter(
    second: dict[str, object],
) -> None:
    assert fence("off", supplies(**second), lambda *_: 1) == (["one off", "one off"], False)


def test_node_stays_off_when_the_device_has_the_old_parameter_action_off() -> None:
    board = replace(
        device("a", pcmk_host_list="n2"),
        agent_type="fence_ipmilan",
        parameters=(("action", "off"),),
    )
    assert fence("reboot", ((board,),), lambda _device, _task: 0) == (["a off"], True)


def test_list_and_status_are_retried_as_often_as_configured() -> None:
    flaky = device("a", pcmk_list_retries="2", pcmk_status_retries="3")
    asked, _ = fence("off", ((flaky,),), lambda _device, _task: 1)
    assert asked == ["a list"] * 2 + ["a status"] * 3
