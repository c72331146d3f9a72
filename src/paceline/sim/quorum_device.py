"""A quorum device: corosync-qnetd, and the corosync-qdevice client on every node.

After each membership change the nodes report their ring, and Corosync delivers nothing until the
device has answered or `sync_timeout` is over. The device answers once the reports of all connected
nodes agree, so a node that died without closing its connection delays the vote until it times out.

    ffsplit   one vote, for a partition with at least half of the nodes
    lms       one vote less than there are nodes, for the largest partition, however small

A tie goes to the partition that has the vote, then to the one with the lowest node id. A node that
cannot reach the device does not count its votes. Heuristics are not simulated.

If a node's packets are lost without notice, the two ends find that out at different times:

    last heartbeat --1.5 heartbeats--> the device drops it --0.5 more--> it gives up the votes

Source: corosync-qdevice(8), corosync-qnetd(8), and their sources in release 3.0.
"""

from collections import Counter
from collections.abc import Callable
from functools import partial

from paceline.model.identifiers import NodeId
from paceline.sim.chance import Chance
from paceline.sim.clock import Act, Clock, Moment
from paceline.sim.faults import Fault

CHOICES = ("any", "none", "ffsplit", "lms")
TIMEOUT_MS, SYNC_TIMEOUT_MS = 10_000, 30_000
ANSWER_MS = (2, 60)

Members = frozenset[NodeId]


class QuorumDevice:
    """The device and its connections."""

    def __init__(self, algorithm: str, clock: Clock, chance: Chance) -> None:
        """Begin reachable, with no node connected."""
        self.algorithm = algorithm
        self._clock = clock
        self._chance = chance
        self.node_count = 0
        self.timeout_ms, self.sync_timeout_ms = TIMEOUT_MS, SYNC_TIMEOUT_MS
        self._delay_ms = 0
        """How much longer than usual the device takes to answer."""
        self.holders: Members = frozenset()
        """The nodes that count the device's votes."""
        self.on_change: Callable[[NodeId], None] = lambda node: None
        """Called for each node that has gained or lost the votes."""
        self._rings: dict[NodeId, Members] = {}
        self._unreachable: set[NodeId] = set()
        self.stopped: set[NodeId] = set()
        """The nodes whose client is stopped, until their ring has all nodes or Corosync ends."""
        self._timeouts: dict[NodeId, Moment] = {}
        self._waiting: dict[Members, Act] = {}
        self._silent: Members = frozenset()
        """The nodes whose packets are lost."""
        self._undropped: dict[NodeId, Moment] = {}
        self._unaware: dict[NodeId, Moment] = {}
        """The nodes that take their lost connection for working, until that moment."""
        self._endings: Counter[NodeId] = Counter()
        """How many connections of each node have ended."""

    @property
    def votes(self) -> int:
        """The number of votes that it gives."""
        return 1 if self.algorithm == "ffsplit" else self.node_count - 1

    @property
    def _heartbeat_ms(self) -> int:
        return self.timeout_ms * 8 // 10

    def is_connected(self, node: NodeId) -> bool:
        """Say whether a node takes its connection for working."""
        return node not in self._unreachable or node in self._unaware

    def name_connection(self, node: NodeId) -> str:
        """Return a name for the connection that a node takes for working; empty without one."""
        is_up = node in self._rings and node not in self.stopped and self.is_connected(node)
        return f"connection-{self._endings[node]}" if is_up else ""

    def report(self, members: Members, answered: Act) -> None:
        """Take the report of a new ring; `answered` is called when Corosync may go on."""
        self.holders -= members
        if len(members) == self.node_count:
            self.stopped.clear()
        self._waiting = {ring: act for ring, act in self._waiting.items() if not ring & members}
        self._waiting[members] = answered
        for node in members:
            self._rings[node] = members
            self.hear(node)

        def give_up() -> None:
            if self._waiting.get(members) is answered:
                self._waiting.pop(members)()

        self._clock.after_ms(self.sync_timeout_ms, give_up)
        if members <= self._silent:  # Without a connection, Corosync hears at the next poll.
            self._clock.after_ms(self._chance.between(0, self.timeout_ms // 2), self._decide)
        else:
            self._decide_soon()

    def lose(self, node: NodeId, *, is_silent: bool) -> None:
        """Drop a node: at once if its connection was closed, else after a timeout."""
        if not is_silent:
            self._drop(node)
        elif node not in self._timeouts:
            wait_ms = self._chance.between(self._heartbeat_ms // 2, self._heartbeat_ms * 3 // 2)
            self._timeouts[node] = self._clock.after_ms(wait_ms, lambda: self._drop(node))

    def stop_client(self, node: NodeId) -> None:
        """Disconnect a node whose votes are suspended."""
        self.stopped.add(node)
        self._endings[node] += 1
        self._give(self.holders - {node})
        self._decide_soon()

    def hear(self, node: NodeId, members: Members | None = None) -> None:
        """Note that a node responds again; `members` is its ring, in case it was dropped."""
        if node in self._timeouts:
            self._timeouts.pop(node).cancel()
        if members is not None and node not in self._rings:
            self._rings[node] = members
            self._decide_soon()

    def suffer(self, fault: Fault, nodes: Members) -> None:
        """Carry out one of `QDEVICE_KINDS` on these nodes, and end it after its time."""
        if fault.kind == "qdevice-slow":
            self._delay_ms = int(fault.detail)
        else:
            self.cut_off(nodes)
        self._clock.after_ms(fault.lasts_ms, self.repair)

    def repair(self) -> None:
        """Make the device quick and reachable for all."""
        self._delay_ms = 0
        self.cut_off(frozenset())

    def cut_off(self, nodes: Members) -> None:
        """Close the connections of these nodes and refuse new ones; let all others connect."""
        self._unreachable = set(nodes)
        self._endings.update(nodes)
        self._give(self.holders - nodes)
        self._decide_soon()

    def silence(self, nodes: Members) -> None:
        """Lose the packets of these nodes without notice, and pass those of all others."""
        before, self._silent, heartbeat_ms = self._silent, nodes, self._heartbeat_ms
        for node in sorted(nodes - before - self._unreachable):
            drop_ms = heartbeat_ms * 3 // 2 - self._chance.between(0, heartbeat_ms)
            notice_ms = drop_ms + heartbeat_ms // 2
            self._undropped[node] = self._clock.after_ms(drop_ms, partial(self._give_up, node))
            self._unaware[node] = self._clock.after_ms(notice_ms, partial(self._notice, node))
        for node in sorted(before - nodes):
            if node in self._undropped:
                self._undropped.pop(node).cancel()
                self._unaware.pop(node).cancel()
                self._decide_soon()
            elif node not in self._unaware:
                self._connect_soon(node)

    def _give_up(self, node: NodeId) -> None:
        del self._undropped[node]
        self._unreachable.add(node)
        self._decide_soon()

    def _notice(self, node: NodeId) -> None:
        del self._unaware[node]
        self._endings[node] += 1
        self._give(self.holders - {node})
        self._decide_soon()
        self._connect_soon(node)

    def _connect_soon(self, node: NodeId) -> None:
        def connect() -> None:
            if node not in self._silent and node not in self._unaware:
                self._unreachable.discard(node)
                self._decide_soon()

        self._clock.after_ms(self._chance.between(0, self._heartbeat_ms), connect)

    def _drop(self, node: NodeId) -> None:
        self.hear(node)
        self._rings.pop(node, None)
        self._endings[node] += 1
        self._give(self.holders - {node})
        self._decide_soon()

    def _decide_soon(self) -> None:
        self._clock.after_ms(self._chance.between(*ANSWER_MS) + self._delay_ms, self._decide)

    def _decide(self) -> None:
        away = self._unreachable | self.stopped
        reports = {n: ring for n, ring in self._rings.items() if n not in away}
        rings = sorted(set(reports.values()), key=sorted)
        is_stable = all(reports.get(node, ring) == ring for ring in rings for node in ring)
        is_stable &= reports.keys().isdisjoint(self._undropped)
        if is_stable:
            stale = self.holders.intersection(self._unaware)
            self._give(self._choose(rings) & frozenset(reports) | stale)
        for members in list(self._waiting):
            if (is_stable or members <= away) and members.isdisjoint(self._unaware):
                self._waiting.pop(members)()

    def _choose(self, rings: list[Members]) -> Members:
        if self.algorithm == "ffsplit":
            rings = [ring for ring in rings if 2 * len(ring) >= self.node_count]
        return max(
            rings,
            key=lambda ring: (bool(ring & self.holders), len(ring), -min(ring)),
            default=frozenset(),
        )

    def _give(self, holders: Members) -> None:
        changed, self.holders = self.holders ^ holders, holders
        for node in sorted(changed):
            self.on_change(node)


def make_device(choice: str, nodes: int, clock: Clock, chance: Chance) -> QuorumDevice | None:
    """Return the device for one of `CHOICES`. "any" mostly gives one to even numbers of nodes."""
    if choice == "any":
        even = [("none", 60), ("ffsplit", 26), ("lms", 14)]
        choice = chance.weighted([("none", 88), ("lms", 12)] if nodes % 2 else even)
    return None if choice == "none" else QuorumDevice(choice, clock, chance)
