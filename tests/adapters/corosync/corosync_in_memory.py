"""A Corosync that is made up: one order of messages for its members, each with a connection.

It has what `connection.Connection` has, and tells what Corosync tells, one thing a dispatch.
"""

import asyncio
import os
import threading
from collections import deque
from collections.abc import Callable
from functools import partial

from paceline.adapters.corosync.connection import ConnectionCallbacks
from paceline.adapters.corosync.library import CorosyncError, Result
from paceline.adapters.corosync.nodelist import NodeList
from paceline.adapters.corosync.votequorum import Votes
from paceline.model.identifiers import NodeId, NodeName
from paceline.replica.events import Departure, MemberAddress, NodesConfigured, RingId

VOTES = Votes(
    node_votes=1, expected=2, total=2, quorum=2, is_quorate=True, is_two_node=True,
    has_wait_for_all=False, device_votes=3, is_device_voting=True,
)  # fmt: skip


def node_list(*names: str) -> NodeList:
    """Return a list of nodes with the ids 1, 2, ... and a vote each."""
    ids = [NodeId(number) for number in range(1, len(names) + 1)]
    return NodeList(
        configured=NodesConfigured(
            cluster_name="test", nodes=tuple(zip(ids, map(NodeName, names), strict=True))
        ),
        votes=tuple((node_id, 1) for node_id in ids),
        device_votes=0,
        is_two_node=len(names) == 2,
        token_ms=1234,
    )


class CorosyncInMemory:
    """The service: who is connected, and what is wrong with it."""

    def __init__(self) -> None:
        """Begin with two configured nodes and nobody connected."""
        self.nodes = node_list("node1", "node2")
        self.first_id = 1
        """The id of who joins when nobody is there."""
        self.is_reloading = False
        self.is_away = False
        self.is_synchronizing = False
        self.is_busy = False
        """It answers "try again" to whoever sends."""
        self.answering = threading.Event()
        """Requests block while this is cleared."""
        self.answering.set()
        self.answered: list[str] = []
        self.votes: Votes | None = VOTES
        self.joined: list[MemoryConnection] = []
        self.attempts = self.rings = 0

    def connect(
        self, group: str, callbacks: ConnectionCallbacks, stopping: threading.Event
    ) -> "MemoryConnection":
        """Let a member in, as `Connection` does. Raises CorosyncError while it is away."""
        self.attempts += 1
        if self.is_away:
            raise CorosyncError("cpg_initialize", Result.LIBRARY)
        if self.is_synchronizing:
            raise CorosyncError("cpg_join", Result.TRY_AGAIN)
        made = MemoryConnection(self, NodeId(len(self.joined) + self.first_id), callbacks)
        self.joined.append(made)
        self.tell_group(joined=(made.address,))
        return made

    def tell_group(
        self,
        *,
        joined: tuple[MemberAddress, ...] = (),
        left: tuple[tuple[MemberAddress, Departure], ...] = (),
    ) -> None:
        """Tell every member who is there now."""
        members = tuple(each.address for each in self.joined)
        for each in self.joined:
            each.tell(partial(each.callbacks.cpg.group, members, joined, left))

    def form_ring(self, *, is_quorate: bool = True) -> None:
        """Tell every member of a new ring of all that are there, and whether it has quorum."""
        self.rings += 1
        ring = RingId(self.joined[0].node_id, 4 * self.rings)
        node_ids = tuple(each.node_id for each in self.joined)
        for each in self.joined:
            each.tell(partial(each.callbacks.cpg.ring, ring, node_ids))
            each.tell(partial(each.callbacks.quorum, is_quorate, ring))

    def break_down(self) -> None:
        """End all connections: each is readable, and its next dispatch fails."""
        self.is_away = True
        for each in self.joined:
            each.is_broken = True
            each.tell(lambda: None)
        self.joined = []


class MemoryConnection:
    """One member's connection; it is its own `cpg`, `votequorum`, `cmap` and `veto`.

    `waiting` is what comes with the next dispatches, unless it `is_held` back.
    """

    def __init__(
        self, corosync: CorosyncInMemory, node_id: NodeId, callbacks: ConnectionCallbacks
    ) -> None:
        """Belong to the member of this node."""
        self.cpg = self.votequorum = self.cmap = self.veto = self
        self.node_id, self.address = node_id, MemberAddress(node_id=node_id, pid=10)
        self.callbacks, self.node_list = callbacks, corosync.nodes
        self.is_broken = self.is_closed = self.is_held = False
        self._corosync = corosync
        self.waiting: deque[Callable[[], None]] = deque()
        self._readable = os.eventfd(0, os.EFD_NONBLOCK)
        self._others = (os.eventfd(0, os.EFD_NONBLOCK), os.eventfd(0, os.EFD_NONBLOCK))

    def tell(self, what: Callable[[], None]) -> None:
        """Have something for this member's next dispatch."""
        self.waiting.append(what)
        os.eventfd_write(self._readable, 1)

    def filenos(self) -> tuple[int, ...]:
        return self._readable, *self._others

    def dispatchers(self) -> tuple[Callable[[], bool], ...]:
        return self._dispatch_one, lambda: False, lambda: False

    def _dispatch_one(self) -> bool:
        if self.is_broken:
            raise CorosyncError("cpg_dispatch", Result.LIBRARY)
        if self.is_held or not self.waiting:
            return False
        self.waiting.popleft()()
        if not self.waiting:
            os.eventfd_read(self._readable)
        return True

    def has_waiting(self) -> bool:
        return bool(self.waiting)

    def multicast(self, frame: bytes) -> bool:
        if self.is_broken:
            raise CorosyncError("cpg_mcast_joined", Result.LIBRARY)
        if self._corosync.is_busy:
            return False
        for each in self._corosync.joined:
            each.tell(partial(each.callbacks.cpg.deliver, self.address, frame))
        return True

    def is_paused(self) -> bool:
        return self._corosync.is_busy

    def find_votes(self, _node_id: NodeId) -> Votes | None:
        self._wait_for_answer("votes")
        return self._corosync.votes

    def set_text(self, key: str, _value: str) -> None:
        self._wait_for_answer(key)

    def number(self, _key: str) -> int:
        assert asyncio._get_running_loop() is None, "a request blocks the loop"
        assert self._corosync.answering.wait(60)
        return 0

    def refuse(self) -> None:
        self._wait_for_answer("veto")

    def read_nodes(self) -> NodeList:
        self._wait_for_answer("nodes")
        return self._corosync.nodes

    def is_reloading(self) -> bool:
        self._wait_for_answer("reloading")
        return self._corosync.is_reloading

    def _wait_for_answer(self, request: str) -> None:
        assert asyncio._get_running_loop() is None, "a request blocks the loop"
        assert self._corosync.answering.wait(60)
        if self.is_broken:
            raise CorosyncError(request, Result.LIBRARY)
        self._corosync.answered.append(request)

    def leave(self) -> None:
        if self in self._corosync.joined:
            self._corosync.joined.remove(self)
            self._corosync.tell_group(left=((self.address, Departure.LEFT),))

    def close(self) -> None:
        assert not self.is_closed, "a handle is let go once"
        self.is_closed = True
        for descriptor in self.filenos():
            os.close(descriptor)
