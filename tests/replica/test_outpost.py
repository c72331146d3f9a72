"""A remote node obeys one member at a time, runs nothing twice, and tells what it did."""

from msgspec.structs import replace

from paceline.model.identifiers import ActionId, NodeName, OperationId, ResourceId
from paceline.model.operation import Operation
from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.status import OperationOutcome
from paceline.replica.remote.messages import (
    Cancel,
    Deed,
    Denied,
    Ended,
    Hold,
    Run,
    Take,
    Taken,
    ToMember,
    ToNode,
    plain_result,
)
from paceline.replica.remote.outpost import Outpost

FAR = NodeName("far")
FIRST, SECOND = (Hold(epoch=n, position=1, member=NodeName(f"n{n}"), node=FAR) for n in (1, 2))
ACTION = PlannedAction(
    id=ActionId(1), kind=ActionKind.RESOURCE, task="start", node=FAR, resource=ResourceId("A")
)
START = Run(operation=Operation(operation_id=OperationId("1"), action=ACTION, call_id=1, node=FAR))
STARTED = plain_result(START.operation, OperationOutcome.DONE, 0, wall_ms=0)
RESUME, ASK = Take(hold=FIRST, is_resumed=True), replace(START, only_if_begun=True)


class Machine:
    """An outpost, and hands that note everything."""

    def __init__(self) -> None:
        self.said: dict[int, ToMember] = {}
        self.begun: list[Run] = []
        self.deeds: list[Deed] = []
        self.outpost = Outpost(self, "boot", None, ())

    def hear(self, line: int, *messages: ToNode) -> ToMember | None:
        for message in messages:
            self.outpost.heard(line, message, now_ms=0, wall_ms=0)
        return self.said.get(line)

    def say(self, line: int, message: ToMember) -> None:
        self.said[line] = message

    def execute(self, run: Run) -> None:
        self.begun.append(run)

    def cancel(self, cancel: Cancel) -> None:
        raise AssertionError("nothing recurs")

    def cancel_all(self) -> None:
        pass

    def keep(self, kept: Hold | Deed) -> None:
        if isinstance(kept, Deed):
            self.deeds.append(kept)


def test_the_holder_before_is_obeyed_no_more() -> None:
    far = Machine()
    far.hear(1, Take(hold=FIRST))
    far.hear(2, Take(hold=SECOND))
    for line, message in ((1, START), (3, RESUME), (4, Take(hold=FIRST))):
        assert far.hear(line, message) == Denied(holder=SECOND.member)
    assert not far.begun


def test_the_next_holder_waits_for_what_is_under_way_and_is_told_its_end() -> None:
    far = Machine()
    far.hear(1, Take(hold=FIRST), START)
    assert far.hear(2, Take(hold=SECOND)) is None
    far.outpost.finished(STARTED)
    assert far.said[2] == Taken(boot_id="boot", deeds=(Deed(action=ACTION, result=STARTED),))


def test_what_is_said_again_on_a_new_line_runs_once() -> None:
    far = Machine()
    far.hear(1, Take(hold=FIRST), START)
    far.hear(2, RESUME, START)
    far.outpost.finished(STARTED)
    assert (far.hear(3, RESUME, ASK), far.begun) == (Ended(result=STARTED), [START])


def test_a_start_that_never_arrived_is_not_begun_late() -> None:
    far = Machine()
    far.hear(1, Take(hold=FIRST))
    ended = far.hear(2, RESUME, ASK)
    assert isinstance(ended, Ended)
    assert (ended.result.was_begun, far.begun) == (False, [])


def test_a_start_has_failed_when_the_service_ended_meanwhile() -> None:
    far = Machine()
    far.hear(1, Take(hold=FIRST), START)
    far.outpost = Outpost(far, "boot", FIRST, far.deeds)
    ended = far.hear(2, RESUME, ASK)
    assert isinstance(ended, Ended)
    assert (ended.result.was_begun, ended.result.entry.outcome) == (True, OperationOutcome.UNKNOWN)


def test_no_hold_outlives_a_boot() -> None:
    assert Machine().hear(1, RESUME) == Denied(holder=NodeName(""))
