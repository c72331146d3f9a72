"""A node's API service on virtual time. It drives the watch as `api.service_checks` does."""

from collections.abc import Callable
from functools import partial
from typing import Protocol, assert_never

import msgspec

from paceline.model.health.node_report import REPORT_ATTRIBUTE, NodeReport
from paceline.model.service.decision import Decision, decisions_in
from paceline.model.service.observation import Answer, Passes
from paceline.model.service.readiness import INTERVAL_MS, READINESS_PREFIX
from paceline.model.snapshot import Snapshot
from paceline.services.failover.marks import find_unattended_marks
from paceline.services.observer import Interfaces
from paceline.services.questions import (
    AbortConnections,
    AskKernel,
    AskNetwork,
    AskServer,
    Effect,
    Publish,
    Question,
    Reply,
    Resolve,
    SavePasses,
)
from paceline.services.watch import NodeWatch
from paceline.sim.chance import Chance
from paceline.sim.clock import MS, Moment
from paceline.sim.failover.cluster import EPOCH_MS, Cluster
from paceline.sim.failover.layout import SERVICE
from paceline.sim.failover.replies import Replies
from paceline.sim.failover.site import Site
from paceline.sim.failover.troubles import Kind

FOLLOW_MS, CARRIER_MS, ROUTE_MS, REPORT_MS = 100, 250, 2_000, 4_000
"""How often the real services look at the state, the carrier, the routes and the host."""
API_HOLD_MS = 5_000
"""The daemon reports its API service only when that has been down for this long."""


class Watch(Protocol):
    """The methods of `NodeWatch`, so that another release can take its place."""

    @property
    def due_ms(self) -> int | None:
        """When `step` has work without any news."""

    def follow(self, snapshot: Snapshot, now_ms: int) -> None:
        """Take the cluster's state."""

    def follow_interfaces(self, interfaces: Interfaces, now_ms: int) -> None:
        """Take the node's interfaces."""

    def take(self, question: Question, reply: Reply, *, now_ms: int, wall_ms: int) -> None:
        """Take the reply to a question."""

    def step(self, *, now_ms: int, wall_ms: int) -> list[Effect]:
        """Return what is to be done."""


WatchMaker = Callable[[str, Passes], Watch]
"""Takes a node's name and what it has on its disk."""


def real_watch(_node: str, passes: Passes) -> Watch:
    """Return this release's watch."""
    return NodeWatch(passes)


class Watcher:
    """One node's API service, which has its own clocks, and the daemon's report on the node."""

    def __init__(
        self, node: str, site: Site, cluster: Cluster, make_watch: WatchMaker, chance: Chance
    ) -> None:
        """Start the service."""
        self._node, self._site, self._cluster, self._clock = node, site, cluster, site.clock
        self._make_watch, self._chance = make_watch, chance
        self._replies = Replies(site, node, chance)
        self._boot_ms = chance.between(10_000, 1_000_000_000)
        self._epoch_ms = EPOCH_MS + chance.between(-2_000, 2_000)
        self._watch: Watch | None = None
        self._passes, self._reported = Passes(), NodeReport(node=node)
        self._next_step: Moment | None = None
        self._is_reading, self._read_ms, self._sent_ms = False, 0, 0
        self._logged: dict[object, str] = {}
        cluster.followers.append(self._wake)
        self.notice(Kind.API_DOWN)
        self._clock.after_ms(chance.between(0, INTERVAL_MS), self._keep_examining)

    @property
    def _now_ms(self) -> int:
        return self._boot_ms + self._clock.now_ms

    @property
    def _wall_ms(self) -> int:
        return self._epoch_ms + self._clock.now_ms

    def notice(self, kind: Kind) -> None:
        """React to the beginning or the end of a trouble of this node."""
        if self._site.has(self._node, Kind.API_DOWN, Kind.POWER):
            self._watch = None
        elif self._watch is None:
            self._watch = self._make_watch(self._node, self._passes)
            self._read_interfaces()
            self._wake()
            self._clock.after_ms(ROUTE_MS, self._examine)
        if kind is Kind.STALL:
            self._wake()
        elif kind is Kind.CABLE:
            self._clock.after_ms(self._chance.between(0, CARRIER_MS), self._read_interfaces)
        elif kind in (Kind.NO_ROUTE, Kind.NOT_READY):
            self._clock.after_ms(self._chance.between(0, ROUTE_MS), self._examine)
        hold_ms = 0 if self._watch else API_HOLD_MS
        self._clock.after_ms(hold_ms + self._chance.between(0, REPORT_MS), self._report)

    def _report(self) -> None:
        self._reported = NodeReport(
            node=self._node,
            dead_interfaces=self._replies.dead_interfaces(),
            api_down_since_ms=0 if self._watch else self._epoch_ms,
        )
        if not self._site.has(self._node, Kind.POWER):
            self._set_own(REPORT_ATTRIBUTE, self._reported)

    def _remove_unattended_marks(self) -> None:
        members = (x for x in self._cluster.snapshot(self._node).status.nodes if x.is_online)
        marks = find_unattended_marks(self._reported, {x.name: x.attributes for x in members})
        if marks:
            self._site.log(self._node, f"its daemon removes {', '.join(marks)}")
            self._cluster.set_attributes(self._node, [(x, None) for x in marks], is_private=False)

    def _keep_examining(self) -> None:
        self._examine()
        self._clock.after_ms(INTERVAL_MS, self._keep_examining)

    def _examine(self) -> None:
        if self._watch:
            self._set_own(READINESS_PREFIX + SERVICE, self._replies.examine())

    def _set_own(self, name: str, value: msgspec.Struct) -> None:
        text = msgspec.json.encode(value).decode()
        self._cluster.set_attributes(self._node, [(name, text)], is_private=True)

    def _lag_ms(self) -> int:
        return self._chance.between(2, self._site.layout.lag_ms)

    def _wake(self) -> None:
        if not self._is_reading:
            self._is_reading = True
            pause_ms = self._read_ms + FOLLOW_MS - self._clock.now_ms
            self._clock.after_ms(max(pause_ms, self._lag_ms()), self._read_state)

    def _read_state(self) -> None:
        self._is_reading, self._read_ms = False, self._clock.now_ms
        if self._watch:
            self._watch.follow(self._cluster.snapshot(self._node), self._now_ms)
            self._step()
        elif not self._site.has(self._node, Kind.POWER):
            self._remove_unattended_marks()

    def _read_interfaces(self) -> None:
        layout = self._site.layout
        own = tuple(f"{layout.own_address(self._node, x)}/24" for x in range(layout.networks))
        if self._watch:
            interfaces = Interfaces(dead=self._replies.dead_interfaces(), addresses=own)
            self._watch.follow_interfaces(interfaces, self._now_ms)
            self._step()

    def _step(self) -> None:
        if self._next_step:
            self._next_step.cancel()
        if (watch := self._watch) is None or self._site.has(self._node, Kind.STALL):
            return
        for effect in watch.step(now_ms=self._now_ms, wall_ms=self._wall_ms):
            self._carry_out(watch, effect)
        if (due_ms := watch.due_ms) is not None:
            self._next_step = self._clock.after_ms(max(due_ms - self._now_ms, 1), self._step)

    def _carry_out(self, watch: Watch, effect: Effect) -> None:
        match effect:
            case AskServer():
                self._replies.request(effect, partial(self._take, watch, effect))
            case AskNetwork():
                self._replies.hear(effect.address, partial(self._take, watch, effect))
            case AskKernel():
                self._clock.after_ms(5, partial(self._take, watch, effect, self._replies.traffic()))
            case Publish():
                self._sent_ms = max(self._sent_ms + 1, self._clock.now_ms + self._lag_ms())
                self._clock.at_us(self._sent_ms * MS, partial(self._publish, watch, effect))
            case SavePasses():
                self._passes = effect.passes
            case AbortConnections() | Resolve():
                pass  # No server here waits for dead clients, and only databases resolve names.
            case _:
                assert_never(effect)

    def _take(self, watch: Watch, question: Question, reply: Reply) -> None:
        if watch is not self._watch:
            return
        if isinstance(question, AskServer) and isinstance(reply, Answer):
            asked = f"{question.place or SERVICE}{question.target.path}"
            self._log_change(asked, f"asks {asked}: {reply.outcome}")
        watch.take(question, reply, now_ms=self._now_ms, wall_ms=self._wall_ms)
        self._step()

    def _publish(self, watch: Watch, change: Publish) -> None:
        if watch is not self._watch:
            return
        for decision in decisions_in((name, value) for name, value in change.values if value):
            self._log_change(Decision, _describe(decision))
        for _, mark in () if change.is_private else change.values:
            self._site.log(self._node, f"marks {change.node}: {mark or 'none'}")
        self._cluster.set_attributes(change.node, change.values, is_private=change.is_private)

    def _log_change(self, topic: object, text: str) -> None:
        if self._logged.get(topic) != text:
            self._logged[topic] = text
            self._site.log(self._node, text)


def _describe(decision: Decision) -> str:
    parts = [
        f"decides: {decision.state}",
        f"{decision.condition} on {decision.holder or 'no node'}",
        decision.reason,
        *(f"{node} {prospect}" for node, prospect in decision.prospects),
        *(f"to {node}" for node in decision.targets),
        *(f"tried {node} in round {decision.rounds}" for node in decision.tried),
    ]
    return ", ".join(parts)
