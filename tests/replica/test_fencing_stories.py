"""Fence before recovering: stories on two and three nodes."""

import msgspec
import pytest
from replica_bus import Bus
from replica_plans import keep_running
from replica_stories import DEVICE, configure, started

from paceline.model.identifiers import NodeName
from paceline.model.operation import FenceOperation
from paceline.replica.effects import EXIT_STAYS_DOWN
from paceline.replica.events import Departure, InboxEmpty, LoopStalled
from paceline.replica.member.fencing.delays import LEAD_MS
from paceline.replica.member.fencing.summary import devices_ms
from paceline.replica.requests import (
    ConfirmOff,
    FenceNode,
    ForgetFencing,
    ForgetNode,
    Outcome,
    ReleaseActivation,
)


def two_nodes(**more: object) -> Bus:
    bus = Bus(
        "worker1",
        "worker2",
        scheduler=keep_running("IP", fences=True),
        is_two_node=True,
        **more,  # type: ignore[arg-type]
    )
    return started(bus, "worker1", "worker2", fencing=True)


def test_resource_starts_elsewhere_only_after_the_lost_node_is_confirmed_off() -> None:
    bus = two_nodes(fence_agent=lambda operation: None)
    before = len(bus["worker2"].executed)
    bus.crash("worker1")
    bus.settle()
    bus.tick(5000)
    fences = bus["worker2"].fences
    assert [(each.task, each.target) for each in fences] == [("reboot", "worker1")]
    assert len(bus["worker2"].executed) == before
    assert bus.replica("worker2").status().nodes[0].is_unclean
    bus.finish_fence("worker2", fences[0], 0)
    bus.settle()
    assert bus["worker2"].tasks()[before:] == ["start IP", "monitor IP"]
    lost = bus.replica("worker2").status().nodes[0]
    assert lost.is_fenced and not lost.is_unclean and not lost.is_expected
    assert bus.replica("worker2").status().fencing[-1].state == "done"


def test_node_that_was_said_to_be_off_and_is_alive_begins_anew() -> None:
    """Its device switches another machine: the others start what runs there still."""
    bus = two_nodes()
    bus.ask("worker1", FenceNode(target=NodeName("worker2"), task="reboot", client="me"))
    bus.settle()
    left = bus["worker2"].left
    assert left is not None and left.exit_status == 1 and not left.is_clean
    assert "fenced-and-alive" in {note.code for note in bus["worker2"].notes}
    assert bus["worker1"].left is None


@pytest.mark.safety("0.8.0")
def test_node_that_was_said_to_be_off_while_it_runs_a_resource_resets_itself() -> None:
    bus = two_nodes()
    before = len(bus["worker1"].executed)
    bus.ask("worker2", FenceNode(target=NodeName("worker1"), task="reboot", client="me"))
    bus.settle()
    left = bus["worker1"].left
    assert left is not None and left.self_fencing == "reboot" and not left.is_clean
    assert left.why == "it was reported as fenced, while it was still running IP"
    assert len(bus["worker1"].executed) == before


def test_node_that_was_shut_out_of_a_disk_stays_out_until_a_person_ends_what_runs_there() -> None:
    bus = two_nodes()
    shuts_out = b'<meta_attributes id="m"><nvpair id="m1" name="provides" value="unfencing"/>'
    device = DEVICE.replace(b"</primitive>", shuts_out + b"</meta_attributes></primitive>")
    change = configure(bus, "worker1")
    configuration = change.configuration.replace(DEVICE, device)
    assert configuration != change.configuration
    bus.ask("worker1", msgspec.structs.replace(change, configuration=configuration))
    bus.settle()
    bus.ask("worker1", FenceNode(target=NodeName("worker2"), task="off", client="me"))
    bus.settle()
    left = bus["worker2"].left
    assert left is not None and left.exit_status == EXIT_STAYS_DOWN


def test_record_of_fencing_is_forgotten_everywhere_when_somebody_asks() -> None:
    bus = two_nodes()
    bus.ask("worker1", FenceNode(target=NodeName("worker2"), task="off", client="me"))
    bus.settle()
    assert [each.target for each in bus.replica("worker1").status().fencing] == ["worker2"]
    bus.ask("worker1", ForgetFencing(target=NodeName("worker1")))
    bus.settle()
    assert bus.replica("worker1").status().fencing
    bus.ask("worker1", ForgetFencing(target=NodeName("")))
    bus.settle()
    assert bus.replica("worker1").status().fencing == ()


def test_node_says_that_it_was_unfenced_until_it_is_switched_off() -> None:
    bus = two_nodes()
    unfenced = []
    for task in ("on", "off"):
        bus.ask("worker1", FenceNode(target=NodeName("worker2"), task=task, client="me"))
        bus.settle()
        node = bus.replica("worker1").status().nodes[1]
        unfenced.append(dict(node.attributes).get("#node-unfenced", "0") != "0")
    assert unfenced == [True, False]


def test_higher_of_two_nodes_waits_before_it_shoots_when_no_delay_is_configured() -> None:
    bus = two_nodes()
    bus.regroup(["worker1"], ["worker2"])
    bus.settle()
    assert [wait.delay_ms for wait in bus["worker1"].fence_waits] == []
    assert [wait.delay_ms for wait in bus["worker2"].fence_waits] == [12_000]


@pytest.mark.parametrize(("status", "tasks"), [(2, ["reboot"]), (0, [])])
def test_race_delay_ends_only_if_the_device_reports_the_target_off(
    status: int, tasks: list[str]
) -> None:
    bus = two_nodes(fence_agent=lambda x: None)
    bus.answer_question = lambda x: status
    bus.do_waits_last = True
    delay = (
        b'<instance_attributes id="d"><nvpair id="d1" name="pcmk_delay_base" value="worker1:9s"/>'
    )
    device = DEVICE.replace(b"</primitive>", delay + b"</instance_attributes></primitive>")
    change = configure(bus, "worker1")
    delayed = change.configuration.replace(DEVICE, device)
    bus.ask("worker1", msgspec.structs.replace(change, configuration=delayed))
    bus.settle()
    bus.crash("worker1")
    bus.settle()
    bus.tick(8500)
    assert [each.task for each in bus["worker2"].fences] == tasks
    bus.tick(1000)
    assert [each.task for each in bus["worker2"].fences] == ["reboot"]
    assert bus.replica("worker2").status().nodes[0].is_unclean


def test_failed_fencing_is_tried_again_with_growing_delay_and_blocks_recovery() -> None:
    bus = two_nodes(fence_agent=lambda operation: 1)
    bus.is_scheduler_slow = True
    bus.do_waits_last = True
    before = len(bus["worker2"].executed)
    bus.crash("worker1")
    bus.settle()
    waits = []
    for _ in range(3):
        bus.compute("worker2")
        bus.settle()
        began_ms, tried = bus.now_ms, len(bus["worker2"].fences)
        while len(bus["worker2"].fences) == tried:
            bus.tick(500)
        waits.append(bus.now_ms - began_ms)
    assert waits == [12_000, 13_000, 14_000]
    assert len(bus["worker2"].executed) == before
    assert bus.replica("worker2").status().fencing[-1].state == "failed"


def test_late_confirmation_does_not_clear_a_new_life_of_the_node() -> None:
    bus = two_nodes(fence_agent=lambda operation: None)
    bus.crash("worker1")
    bus.settle()
    bus.tick(2000)
    request = bus["worker2"].fences[-1]
    bus.start("worker1")
    bus.settle()
    node = bus.replica("worker2").status().nodes[0]
    assert node.is_online and node.is_unclean, "barred while a request is under way"
    bus.finish_fence("worker2", request, 0)
    bus.settle()
    node = bus.replica("worker2").status().nodes[0]
    assert node.is_online and not node.is_unclean and not node.is_fenced


def test_node_fenced_by_hand_is_answered_when_the_device_confirms() -> None:
    bus = two_nodes(fence_agent=lambda operation: None)
    asked = bus.ask(
        "worker1", FenceNode(target=NodeName("worker2"), task="off", client="stonith_admin")
    )
    bus.settle()
    bus.tick(2000)
    assert asked not in bus["worker1"].replies
    bus.finish_fence("worker1", bus["worker1"].fences[-1], 0)
    bus.settle()
    assert bus["worker1"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    [began] = [note for note in bus["worker1"].notes if note.code == "fencing-began"]
    assert began.facts == (("why", "stonith_admin on worker1 asked for it"),)


def test_node_fenced_by_hand_that_is_back_soon_is_not_fenced_again() -> None:
    """Its restart is heard of before the device's answer, and a plan is under way by then."""
    bus = two_nodes(fence_agent=lambda operation: None)
    bus.ask("worker1", FenceNode(target=NodeName("worker2"), task="reboot", client="pcs"))
    bus.settle()
    bus.crash("worker2")
    bus.is_scheduler_slow = True
    bus.start("worker2")
    bus.settle()
    assert bus.replica("worker1").status().nodes[1].is_unclean, "barred, and planned for so"
    coordinator = bus["worker1"]
    bus.finish_fence("worker1", coordinator.fences[-1], 0)
    bus.handle("worker1", coordinator.inbox.popleft())
    bus.handle("worker1", InboxEmpty())
    bus.compute("worker1")
    coordinator.inbox.rotate(1)  # The plan is told before the answer has been round.
    bus.is_scheduler_slow = False
    bus.settle()
    bus.tick(5000)
    assert [each.task for each in bus["worker1"].fences].count("reboot") == 1


def test_person_confirms_off_when_no_device_can() -> None:
    bus = two_nodes(fence_agent=lambda operation: 1)
    bus.is_scheduler_slow = True
    bus.crash("worker1")
    bus.settle()
    asked = bus.ask("worker2", ConfirmOff(target=NodeName("worker1"), user="root"))
    bus.settle()
    bus.is_scheduler_slow = False
    bus.compute("worker2")
    bus.settle()
    assert bus["worker2"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    assert "start IP" in bus["worker2"].tasks()


def test_lost_node_is_forgotten_only_when_it_is_off_or_a_person_vouches_for_that() -> None:
    """Else what may run there would be started elsewhere without any fencing."""
    bus = two_nodes(fence_agent=lambda operation: None)
    before = len(bus["worker2"].executed)
    bus.crash("worker1")
    bus.settle()
    bus.tick(2000)
    asked = bus.ask("worker2", ForgetNode(node=NodeName("worker1")))
    bus.settle()
    answer = bus["worker2"].replies[asked]
    assert (answer.outcome, answer.code) == (Outcome.REFUSED, "node-unclean")
    assert len(bus["worker2"].executed) == before
    asked = bus.ask("worker2", ForgetNode(node=NodeName("worker1"), is_off=True))
    bus.settle()
    assert bus["worker2"].replies[asked].code == "node-active"
    bus.ask("worker2", ReleaseActivation(resource="IP", node=NodeName("worker1"), user="root"))
    asked = bus.ask("worker2", ForgetNode(node=NodeName("worker1"), is_off=True))
    bus.settle()
    assert bus["worker2"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    assert [node.name for node in bus.replica("worker2").status().nodes] == ["worker2"]


def test_lost_daemon_is_left_alone_in_its_grace_time_then_fenced() -> None:
    bus = two_nodes()
    bus.crash("worker1", why=Departure.PROCESS_DOWN)
    bus.settle()
    bus.tick(10_000)
    assert bus["worker2"].fences == []
    assert bus.replica("worker2").status().nodes[0].in_maintenance
    bus.tick(25_000)
    assert [each.target for each in bus["worker2"].fences] == ["worker1"]


def test_returning_daemon_adopts_what_runs_within_its_grace_time() -> None:
    bus = two_nodes()
    started_before = bus["worker1"].tasks().count("start IP")
    bus.crash("worker1", why=Departure.PROCESS_DOWN)
    bus.settle()
    bus.agent = lambda operation: 0
    bus.tick(3000)
    bus.start("worker1")
    bus.settle()
    bus.tick(60_000)
    assert bus["worker2"].fences == [] and bus["worker1"].fences == []
    assert bus["worker1"].tasks().count("start IP") == started_before
    assert "start IP" not in bus["worker2"].tasks()


def test_device_is_asked_for_its_list_when_nothing_says_which_nodes_it_knows() -> None:
    asked: list[str] = []

    def agent(operation: FenceOperation) -> int:
        asked.append(operation.task)
        return 1 if operation.task == "list" else 0

    bus = two_nodes(fence_agent=agent)
    plain = DEVICE.replace(b'name="pcmk_host_list"', b'name="ipaddr"')
    change = configure(bus, "worker1")
    document = change.configuration.replace(DEVICE, plain)
    assert document != change.configuration
    bus.ask("worker1", msgspec.structs.replace(change, configuration=document))
    bus.settle()
    bus.crash("worker1")
    bus.settle()
    bus.tick(5000)
    assert (asked, bus["worker2"].questions[-1].task) == (["list", "reboot"], "status")


def test_failed_fencing_is_not_tried_again_when_the_target_is_back_with_a_new_life() -> None:
    bus = two_nodes(fence_agent=lambda operation: None)
    bus.crash("worker1")
    bus.settle()
    bus.tick(2000)
    (first,) = bus["worker2"].fences
    bus.start("worker1")
    bus.settle()
    bus.finish_fence("worker2", first, 1)
    bus.settle()
    bus.tick(10_000)
    assert bus["worker2"].fences == [first]
    assert "came back" in bus.replica("worker2").status().fencing[-1].exit_reason
    assert bus.replica("worker1").is_idle() and bus.replica("worker2").is_idle()


def lose_quorum(bus: Bus, name: str) -> None:
    """Corosync says that quorum is lost; what the node says of it is still on its way."""
    bus.dropped = lambda sender, receiver: True
    bus.feed(name, bus.quorum(is_quorate=False))


def test_nobody_is_fenced_when_quorum_was_just_lost() -> None:
    bus = two_nodes()
    bus.is_scheduler_slow = True
    bus.crash("worker2")
    bus.settle()
    bus.compute("worker1")
    bus.handle("worker1", bus["worker1"].inbox.popleft())
    [plan] = bus["worker1"].inbox
    bus["worker1"].inbox.clear()
    lose_quorum(bus, "worker1")
    bus["worker1"].inbox.append(plan)
    bus.settle()
    assert "fencing-began" in bus["worker1"].codes()
    assert bus["worker1"].fences == []


def test_failed_fencing_is_not_tried_again_when_quorum_was_just_lost() -> None:
    bus = two_nodes(fence_agent=lambda operation: None)
    bus.crash("worker2")
    bus.settle()
    [request] = bus["worker1"].fences
    lose_quorum(bus, "worker1")
    bus.finish_fence("worker1", request, 1)
    bus.settle()
    assert bus["worker1"].fences == [request]


def test_nobody_is_fenced_after_a_stall_before_another_member_was_heard() -> None:
    names = ("worker1", "worker2", "worker3")
    bus = started(Bus(*names, scheduler=keep_running("IP", fences=True)), *names, fencing=True)
    bus.is_scheduler_slow = True
    bus.crash("worker3")
    bus.settle()
    bus.compute("worker1")
    bus.dropped = lambda sender, receiver: (sender, receiver) == ("worker2", "worker1")
    bus.feed("worker1", LoopStalled(stalled_ms=5000))
    bus.settle()
    assert bus["worker1"].fences == []
    bus.dropped = lambda sender, receiver: False
    bus.feed("worker1", LoopStalled(stalled_ms=5000))
    bus.settle()
    assert [each.target for each in bus["worker1"].fences] == ["worker3"]


def failing_device(bus: Bus) -> None:
    """Lose worker1, whose device fails until the next try is a while away."""
    bus.do_waits_last = True
    bus.crash("worker1")
    bus.settle()
    bus.tick(80_000)


def test_order_by_hand_does_not_wait_as_tries_after_failures_do() -> None:
    answers = [1] * 10
    bus = two_nodes(fence_agent=lambda operation: answers.pop() if answers else 0)
    failing_device(bus)
    tried = len(bus["worker2"].fences)
    assert not answers and bus.replica("worker2").status().nodes[0].is_unclean
    asked = bus.ask("worker2", FenceNode(target=NodeName("worker1"), task="reboot", client="pcs"))
    bus.settle()
    assert bus["worker2"].replies[asked].outcome is Outcome.ACKNOWLEDGED
    bus.tick(120_000)
    assert len(bus["worker2"].fences) == tried + 1, "what was waiting is what was ordered"


def test_order_by_hand_joins_the_same_fencing_that_is_under_way() -> None:
    bus = two_nodes(fence_agent=lambda operation: None)
    bus.crash("worker1")
    bus.settle()
    bus.tick(2000)
    asked = bus.ask("worker2", FenceNode(target=NodeName("worker1"), task="reboot", client="pcs"))
    bus.settle()
    [request] = bus["worker2"].fences
    bus.finish_fence("worker2", request, 0)
    bus.settle()
    assert bus["worker2"].replies[asked].outcome is Outcome.ACKNOWLEDGED


def test_mended_device_is_tried_at_once() -> None:
    bus = two_nodes(fence_agent=lambda operation: int(dict(operation.parameters)["plug"] != "3"))
    failing_device(bus)
    change = configure(bus, "worker2")
    mended = DEVICE.replace(b"</inst", b'<nvpair id="f-2" name="plug" value="3"/></inst')
    document = change.configuration.replace(DEVICE, mended)
    bus.ask("worker2", msgspec.structs.replace(change, configuration=document))
    bus.settle()
    bus.tick(LEAD_MS)
    assert bus.replica("worker2").status().nodes[0].is_fenced


def test_recovery_does_not_wait_for_a_fencing_that_a_person_made_needless() -> None:
    bus = two_nodes(fence_agent=lambda operation: 1)
    failing_device(bus)
    before = len(bus["worker2"].executed)
    bus.ask("worker2", ConfirmOff(target=NodeName("worker1"), user="root"))
    bus.settle()
    assert bus["worker2"].tasks()[before:] == ["start IP", "monitor IP"]


def test_recovery_does_not_wait_for_the_fencing_of_a_node_that_is_back() -> None:
    bus = two_nodes(fence_agent=lambda operation: 1)
    failing_device(bus)
    bus.start("worker1")
    bus.settle()
    assert "start IP" in bus["worker1"].tasks()
    assert not bus.replica("worker2").status().nodes[0].is_unclean
    assert "fencing-needless" in bus["worker2"].codes()


def test_node_that_a_person_confirmed_off_is_not_switched_later() -> None:
    """Somebody may work on it, or has started it without the cluster."""
    bus = two_nodes(fence_agent=lambda operation: 1)
    failing_device(bus)
    tried = len(bus["worker2"].fences)
    bus.ask("worker2", ConfirmOff(target=NodeName("worker1"), user="root"))
    bus.settle()
    bus.tick(120_000)
    assert len(bus["worker2"].fences) == tried
    records = bus.replica("worker2").status().fencing
    assert records[-1].state == "done", "what was not needed any more is no failure"


def test_time_of_the_devices_is_read_back_from_their_account() -> None:
    said = "bmc: off failed after 20.1 s (it took 9.0 s); pdu: off took 0.5 s"
    assert (devices_ms(said), devices_ms("confirmed by hand")) == (20_800, 0)
