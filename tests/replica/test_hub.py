"""The hub asks only parts with something new, and knows whom to tell of each happening."""

from typing import get_args

import pytest

from paceline.replica import Replica
from paceline.replica.effects import Send
from paceline.replica.events import (
    EngineConnected,
    Event,
    GroupChanged,
    MemberAddress,
    QuorumChanged,
    RingChanged,
    RingId,
    TimerFired,
)
from paceline.replica.identity import Identity, Stored
from paceline.replica.log.happenings import Happening
from paceline.replica.member.outlet import Turn
from paceline.replica.member.views.membership import SETTLE_MS
from paceline.replica.steps import Steps
from paceline.scheduler import schedule
from paceline.scheduler.explain.explanation import explain
from paceline.sim.planner import Planner
from paceline.sim.run import run_seed
from paceline.sim.world import RunOptions, World


class AskingReplica(Replica):
    """One that asks every part after every event."""

    def _take_turns(self) -> Steps[None]:
        self._outlet.want(*Turn)
        yield from super()._take_turns()


@pytest.mark.parametrize("seed", [2, 5, 12])
def test_part_has_nothing_to_say_when_it_wanted_no_turn(seed: int) -> None:
    planner = Planner(schedule, explain)
    asked = World(seed, RunOptions(), make=AskingReplica, planner=planner).run()
    assert asked.digest == run_seed(seed, RunOptions()).digest


def test_somebody_is_told_whatever_happens() -> None:
    identity = Identity(node="one", node_id=1, boot_id="boot", incarnation=1, version="1")
    told = Replica(identity, Stored())._receivers
    assert set(told) == set(get_args(Happening))


def test_member_says_hello_when_corosyncs_words_never_fit_together() -> None:
    me = Identity(node="one", node_id=1, boot_id="boot", incarnation=1, version="1")
    replica, address = Replica(me, Stored()), MemberAddress(1, 10)

    def sends(event: Event, now_ms: int) -> int:
        effects = replica.handle(event, now_ms=now_ms, wall_ms=now_ms)
        return sum(isinstance(effect, Send) for effect in effects)

    rings = RingId(1, 4), RingId(1, 8)
    quorum = QuorumChanged(ring_id=rings[1], is_quorate=True, quorum_votes=1, votes=((1, 1),))
    assert not sends(EngineConnected(address=address), 0)
    assert not sends(GroupChanged(members=(address,)), 0)
    assert not sends(RingChanged(ring_id=rings[0], node_ids=(1,)), 0)
    assert not sends(quorum, 0)
    assert sends(TimerFired(name="settle"), SETTLE_MS) == 1
