"""The command for a lost node waits until its devices answer, and its return can cancel that."""

import pytest
from replica_plans import fence
from test_fence_device_stories import NAMES, asked, device, fencing, reply

from paceline.model.operation import FenceResult
from paceline.model.status import OperationOutcome
from paceline.replica.events import FenceFinished
from paceline.replica.member.fencing.delays import REJOIN_MS_MIN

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


def test_one_of_two_nodes_sends_a_command_without_an_answer_only_in_its_first_attempt():
    bus = losing(device(pcmk_reboot_retries="1"), names=NAMES[:2])
    bus.answer_question = lambda _: 1
    answer(bus, 1)
    reply(bus, 1)
    bus.plan(fence(1, "worker2"))
    bus.tick(5000)
    assert (asked(bus), states(bus)) == (["power reboot"], ["failed", "failed"])


def test_monitor_stands_in_for_a_status_that_always_hangs():
    bus = losing()
    for _ in range(4):
        assert answer(bus, SILENT, 20_000) == "status"
        bus.tick(10_000)
        bus.plan(fence(1, "worker3"))
    bus.answer_question = lambda question: 0 if question.task == "monitor" else None
    answer(bus, SILENT, 20_000)
    bus.tick(REJOIN_MS_MIN)
    assert asked(bus) == ["power reboot"]


def test_next_device_is_used_at_once_if_it_has_answered_all_the_time():
    bus = losing(device("bmc", priority="1"), device("pdu"))
    answer(bus, 0, index=1)
    assert asked(bus) == []
    answer(bus, SILENT, 20_000, index=0)
    assert asked(bus) == ["pdu reboot"]


def test_answer_after_retries_gives_the_target_time_to_rejoin():
    bus = losing()
    bus.answer_question = lambda _: 0
    answer(bus, 0, 12_000)
    bus.tick(REJOIN_MS_MIN - 500)
    assert asked(bus) == []
    bus.tick(500)
    assert asked(bus) == ["power reboot"]


def test_device_that_is_always_slow_fences_in_the_end():
    bus = losing()
    for _ in range(10):
        answer(bus, 0, 3000)
        bus.tick(REJOIN_MS_MIN)
    assert asked(bus) == ["power reboot"]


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


def cut_off():
    bus = fencing()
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
