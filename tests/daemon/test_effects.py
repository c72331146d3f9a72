"""Every effect of the replica reaches who is to carry it out."""

import asyncio
from types import SimpleNamespace
from typing import Any, get_args

import pytest
from tests.daemon.test_driver import FakeClock, FakeReplica, turns

from paceline.adapters.process.loop_turns import LoopTurns
from paceline.daemon import driver as driver_module
from paceline.daemon.driver import Driver
from paceline.daemon.loop import StallMeter, make_loop
from paceline.model.address_probe import AddressProbe
from paceline.model.identifiers import ActionId, NodeName, OperationId, RequestId, ResourceId
from paceline.model.operation import FenceOperation, Operation
from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.status import ClusterStatus
from paceline.replica.effects import (
    AnnounceAddress,
    CancelRecurring,
    CancelTimer,
    ClaimAddress,
    ComputePlan,
    Dial,
    Effect,
    Execute,
    ExecuteFence,
    FeedWatchdog,
    HangUp,
    HoldDeviceChecks,
    KeepCib,
    KeepPlanInput,
    KeepStanding,
    KeepVolatile,
    Leave,
    LimitLifetimes,
    Note,
    ProbeAddress,
    ProbeNetwork,
    RaiseAlert,
    ReadDeviceConnection,
    ReconnectQuorumDevice,
    Reply,
    Say,
    Send,
    SetTimer,
    WaitFenceDelay,
    WatchLinks,
    WriteCib,
    WriteJournal,
)
from paceline.replica.events import Event, JournalWritten, TimerFired
from paceline.replica.remote.messages import Beat
from paceline.replica.requests import Outcome, Shutdown

N1 = NodeName("n1")
OPERATION = Operation(
    operation_id=OperationId("o"), call_id=1, node=N1,
    action=PlannedAction(id=ActionId(1), kind=ActionKind.RESOURCE, task="start", node=N1),
)  # fmt: skip
FENCE = FenceOperation(
    operation_id=OperationId("f"), device=ResourceId("F"), agent_type="fence_x", target=N1,
    task="off", timeout_ms=1, parameters=(),
)  # fmt: skip
PLAN = ComputePlan(
    token=1, version="1", configuration=b"", status=ClusterStatus(now_ms=0, is_quorate=True)
)
INPUT = KeepPlanInput(configuration=b"", status=PLAN.status)
ALERT = RaiseAlert(kind="node", node=N1, facts=(), position=1)
JOURNAL = WriteJournal(sequence=1, records=())
CIB, LOST = WriteCib(configuration=b"a", version="1"), KeepCib(configuration=b"b", version="2")
STANDING = KeepStanding(is_current=True, promised=3)
ON_LINES = (
    Dial(line=1, node=NodeName("far"), address="far", port=3121),
    Say(line=1, message=Beat()),
    HangUp(line=1),
)
ON_ADDRESSES = (
    ProbeNetwork(operation_id="1", addresses=(), target=N1, devices=()),
    ProbeAddress(probe=AddressProbe(number=1, address="192.0.2.1", has_rival=True)),
    ClaimAddress(address="192.0.2.1", lasts_ms=5),
    AnnounceAddress(address="192.0.2.1"),
    LimitLifetimes(addresses=()),
    WatchLinks(node_ids=()),
)
EXPECTED: tuple[tuple[Effect, str, tuple[object, ...]], ...] = (
    (Send(payload=b"x"), "send", (b"x",)),
    (JOURNAL, "write", (JOURNAL,)),
    (CIB, "write_cib", (CIB,)),
    (LOST, "keep_cib", (LOST,)),
    (STANDING, "on_standing", (STANDING,)),
    (KeepVolatile(content=b"state"), "on_volatile", (b"state",)),
    (INPUT, "on_plan_input", (INPUT,)),
    (ReconnectQuorumDevice(), "on_reconnect", ()),
    (ReadDeviceConnection(number=1), "on_read_connection", (ReadDeviceConnection(number=1),)),
    (FeedWatchdog(until_ms=9), "on_feed", (9,)),
    (Execute(operation=OPERATION, at_once=2), "execute", (OPERATION, 2)),
    (CancelRecurring(resource=ResourceId("R"), task="monitor", interval_ms=5),
     "cancel_recurring", ("R", "monitor", 5)),
    (WaitFenceDelay(operation_id="f", delay_ms=7), "wait_fence_delay", ("f", 7)),
    (HoldDeviceChecks(lasts_ms=7), "hold_device_checks", (7,)),
    (ExecuteFence(operation=FENCE), "fence", (FENCE,)),
    (PLAN, "compute", (PLAN,)),
    (ALERT, "on_alert", (ALERT,)),
    *((effect, "on_line", (effect,)) for effect in ON_LINES),
    *((effect, "on_address", (effect,)) for effect in ON_ADDRESSES),
)  # fmt: skip


class Hands:
    """Whoever carries something out: keeps what is asked for."""

    def __init__(self) -> None:
        self.asked: list[tuple[str, tuple[object, ...]]] = []
        self.notes: list[Note] = []

    def __getattr__(self, name: str) -> Any:
        def ask(*given: object, **named: object) -> bool:
            self.asked.append((name, (*given, *named.values())))
            return True

        return ask


def driven(*effects: Effect) -> SimpleNamespace:
    """Return a driver whose replica wants these things at its first event."""

    def react(event: Event) -> tuple[Effect, ...]:
        return effects if isinstance(event, JournalWritten) else ()

    clock, hands = FakeClock(), Hands()
    meter = StallMeter(clock)
    loop = make_loop(meter)
    replica = FakeReplica(react)
    driver = Driver(
        replica, loop=loop, clock=clock, meter=meter, turns=LoopTurns(loop),
        on_note=hands.notes.append, on_alert=hands.on_alert, on_standing=hands.on_standing,
        on_feed=hands.on_feed, on_plan_input=hands.on_plan_input, on_volatile=hands.on_volatile,
    )  # fmt: skip
    driver.on_line, driver.on_address = hands.on_line, hands.on_address
    driver.on_reconnect = hands.on_reconnect
    driver.on_read_connection = hands.on_read_connection
    driver.attach(engine=hands, executor=hands, journal=hands, planner=hands)  # type: ignore[arg-type]  # one for four
    return SimpleNamespace(driver=driver, hands=hands, loop=loop, clock=clock, replica=replica)


def test_every_effect_is_carried_out_by_whom_it_is_meant_for() -> None:
    made = driven(*(effect for effect, _, _ in EXPECTED), Leave(why="x"))

    async def story() -> None:
        made.driver.feed(JournalWritten(sequence=1))
        assert (await made.driver.leaving).why == "x"
        await turns(30)

    made.loop.run_until_complete(story())
    made.loop.close()
    assert made.hands.asked == [(name, given) for _, name, given in EXPECTED]
    assert [note.code for note in made.hands.notes] == ["operation-began", "fence-agent-began"]
    here = {type(effect) for effect, _, _ in EXPECTED}
    others = {SetTimer, CancelTimer, Reply, Note, Leave}
    assert here | others == set(get_args(Effect)), "timers and replies have tests of their own"


def test_timer_is_replaced_and_forgotten_by_its_name() -> None:
    made = driven(
        SetTimer(name="a", at_ms=0), SetTimer(name="b", at_ms=0), SetTimer(name="c", at_ms=0),
        SetTimer(name="a", at_ms=10_000_000), CancelTimer(name="b"), CancelTimer(name="unknown"),
    )  # fmt: skip

    async def story() -> None:
        made.driver.feed(JournalWritten(sequence=1))
        while TimerFired(name="c") not in made.replica.heard:  # noqa: ASYNC110  # turn by turn
            await asyncio.sleep(0)
        await turns(30)
        assert made.driver.internals()["timers"] == "a"

    made.loop.run_until_complete(story())
    made.loop.close()
    fired = [event for event in made.replica.heard if isinstance(event, TimerFired)]
    assert fired == [TimerFired(name="c")]


def test_requests_that_wait_have_a_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(driver_module, "REQUESTS_MAX", 1)
    made = driven()

    async def story() -> None:
        first = asyncio.ensure_future(
            made.driver.submit(RequestId("a"), Shutdown(), timeout_ms=10_000)
        )
        await turns()
        busy = await made.driver.submit(RequestId("b"), Shutdown(), timeout_ms=10_000)
        assert (busy.outcome, busy.code) == (Outcome.REFUSED, "busy")
        assert made.driver.internals()["requests-waiting"] == "1"
        first.cancel()
        await asyncio.gather(first, return_exceptions=True)
        assert made.driver.internals()["requests-waiting"] == "0"

    made.loop.run_until_complete(story())
    made.loop.close()
