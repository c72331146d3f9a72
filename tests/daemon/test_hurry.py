"""Corosync is hurried for a node that is off, and only where nobody else can be lost by it."""

import pytest
from msgspec.structs import replace

from paceline.daemon.hurry import Hurry
from paceline.model.operation import FenceOperation, FenceResult
from paceline.model.status import OperationOutcome
from paceline.replica.events import (
    EngineConnected,
    EngineLost,
    Event,
    FenceFinished,
    MemberAddress,
    NodesConfigured,
    RingChanged,
    RingId,
)

OFF = FenceOperation(
    operation_id="1", device="ipmi", agent_type="fence_ipmilan", task="off", target="b",
    parameters=(), timeout_ms=1000,
)  # fmt: skip


def ring(*node_ids: int) -> RingChanged:
    return RingChanged(ring_id=RingId(1, 1), node_ids=node_ids)


def on_node_a(names: str = "ab") -> Hurry:
    """Return it in a ring of a and b."""
    hurry = Hurry()
    hurry.find_gone(EngineConnected(address=MemberAddress(1, 100)))
    hurry.find_gone(NodesConfigured(cluster_name="c", nodes=tuple(enumerate(names, 1))))
    hurry.find_gone(ring(1, 2))
    return hurry


def answer(operation_id: str = "1", rc: int = 0) -> FenceFinished:
    result = FenceResult(operation_id=operation_id, outcome=OperationOutcome.DONE, rc=rc)
    return FenceFinished(result=result)


def test_two_devices_that_confirm_hurry_the_ring_once() -> None:
    hurry = on_node_a()
    hurry.begin(OFF)
    hurry.begin(replace(OFF, operation_id="2"))
    assert [hurry.find_gone(answer(each)) for each in "12"] == ["b", None]
    hurry.begin(replace(OFF, operation_id="3"))
    assert hurry.find_gone(answer("3")) is None


@pytest.mark.parametrize(
    ("names", "operation", "meanwhile", "rc"),
    [
        pytest.param("ab", OFF, (), 1, id="the device failed"),
        pytest.param("ab", replace(OFF, task="on"), (), 0, id="it was switched on"),
        pytest.param("ab", replace(OFF, target="a"), (), 0, id="this node"),
        pytest.param("ab", replace(OFF, target="far"), (), 0, id="a remote node"),
        pytest.param("abc", OFF, (), 0, id="a third node may be joining"),
        pytest.param("ab", OFF, (ring(1), ring(1, 2)), 0, id="it is back already"),
        pytest.param("ab", OFF, (EngineLost(),), 0, id="Corosync is gone"),
    ],
)
def test_the_ring_takes_its_time(
    names: str, operation: FenceOperation, meanwhile: tuple[Event, ...], rc: int
) -> None:
    hurry = on_node_a(names)
    hurry.begin(operation)
    assert not any(hurry.find_gone(event) for event in (*meanwhile, answer(rc=rc)))
