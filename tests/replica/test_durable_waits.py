"""A tool's change is answered when it is durable, when it cannot become safer, or after 30 s."""

import pytest
from replica_bus import Bus
from replica_stories import ORIGIN, configure, options, started

from paceline.model.identifiers import NodeName, RequestId
from paceline.replica.requests import SURVIVORS_ONLY, Configure, ConfirmOff, Outcome, SetTicket

TWO, THREE = ("worker1", "worker2"), ("worker1", "worker2", "worker3")


def survivor(names: tuple[str, ...], **properties: str) -> Bus:
    bus = started(Bus(*names, is_two_node=names == TWO), *names)
    bus.ask("worker1", configure(bus, "worker1", properties=options(**properties)))
    bus.settle()
    bus.crash(*names[1:])
    bus.settle()
    return bus


def change(bus: Bus) -> RequestId:
    replica = bus.replica("worker1")
    request = Configure(
        based_on=replica.version,
        configuration=replica.configuration.replace(b"<nodes>", b"<nodes><!-- changed -->"),
        origin=ORIGIN,
        wants_durable=True,
    )
    asked = bus.ask("worker1", request)
    bus.settle()
    return asked


def ticket(bus: Bus, granted: str = "true") -> RequestId:
    request = SetTicket(ticket="T", values=(("granted", granted),), wants_durable=True)
    asked = bus.ask("worker1", request)
    bus.settle()
    return asked


def is_pending(bus: Bus) -> bool:
    return bool(bus.replica("worker1").internals()["change-pending"])


def test_changes_wait_for_the_fencing_of_the_other_node() -> None:
    bus = survivor(TWO, stonith_enabled="true")
    assert not is_pending(bus)
    asked = (change(bus), ticket(bus))
    bus.tick(10_000)
    assert not bus["worker1"].replies.keys() & asked
    assert is_pending(bus)
    bus.ask("worker1", ConfirmOff(target=NodeName("worker2"), user="root"))
    bus.settle()
    assert {bus["worker1"].replies[each].outcome for each in asked} == {Outcome.ACKNOWLEDGED}
    assert not is_pending(bus)


def test_change_is_not_safe_after_the_wait_when_the_other_node_is_not_fenced() -> None:
    bus = survivor(TWO, stonith_enabled="true")
    asked = change(bus)
    bus.tick(30_000)
    answer = bus["worker1"].replies[asked]
    assert (answer.outcome, answer.code) == (Outcome.NOT_YET_SAFE, "not-on-enough-disks")


@pytest.mark.parametrize("names", [TWO, THREE])
def test_survivor_without_fencing_answers_as_soon_as_its_own_disk_has_the_change(
    names: tuple[str, ...],
) -> None:
    bus = survivor(names, stonith_enabled="false", no_quorum_policy="ignore")
    asked = change(bus)
    bus.tick(200)
    assert bus["worker1"].replies[asked].code == SURVIVORS_ONLY
    assert not is_pending(bus)
    bus["worker1"].is_disk_slow = True
    asked = change(bus)
    bus.tick(2000)
    assert asked not in bus["worker1"].replies


def test_revocation_without_quorum_is_answered_at_once_as_not_safe() -> None:
    bus = survivor(THREE, stonith_enabled="false")
    answer = bus["worker1"].replies[ticket(bus, "false")]
    assert (answer.code, answer.detail) == ("not-on-enough-disks", "quorum")
