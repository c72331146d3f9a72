"""The engine: Corosync on an asyncio loop, as `ports.engine.Engine` wants it."""

import asyncio
import contextlib
import functools
import threading
import time
from collections import deque
from collections.abc import Callable
from typing import TypeVar

from paceline.adapters.corosync.checksum_choice import ChecksumChoice
from paceline.adapters.corosync.connection import Connection, ConnectionCallbacks
from paceline.adapters.corosync.cpg import CpgCallbacks
from paceline.adapters.corosync.framing import PackedEntry, Reassembler, unpack
from paceline.adapters.corosync.library import CorosyncError, Result
from paceline.adapters.corosync.nodelist import NodeList
from paceline.adapters.corosync.pulse import Pulse
from paceline.adapters.corosync.sending import SendQueue
from paceline.adapters.corosync.votequorum import Votes
from paceline.adapters.thread_pool import start_threads
from paceline.model.errors import InvariantError, UnreachableError
from paceline.model.identifiers import NodeId, NodeName
from paceline.ports.engine import ENGINE_HUNG, ENTRY_BYTES_MAX, EngineEventHandler
from paceline.replica.events import (
    Delivered,
    Departure,
    EngineConnected,
    EngineEvent,
    EngineLost,
    GroupChanged,
    MemberAddress,
    NodesConfigured,
    QuorumChanged,
    RingChanged,
    RingId,
)

GROUP = "paceline"
RECONNECT_SECONDS = 0.05
"""While Corosync is away an attempt costs well under a millisecond."""
DISPATCH_SECONDS_MAX = 0.02
"""One dispatch gives the loop back after this long; the rest comes in the next turns."""
UNPACK_IN_LOOP_BYTES_MAX = 256 * 1024
LEAVE_SECONDS_MAX = 2.0

NOT_TRIED = "not connected yet"
GATHER_KEY = "runtime.force_gather"
PULSE_KEY = "runtime.config.totem.token"
PAUSE_MS_MAX = 60_000
"""How much longer than a new ring takes Corosync may synchronize before it counts as hung."""

AnswerT = TypeVar("AnswerT")


class CorosyncEngine:
    """Keeps a connection to Corosync up and says what it says.

    starting --connected--> joined --library error--> lost --connected--> joined ...
    any --close--> closed

    All methods and the handler run in the loop's thread, and only `close` waits for Corosync. One
    thread opens the connection, makes all requests and closes it. Others pack large entries.
    """

    def __init__(
        self,
        handler: EngineEventHandler,
        *,
        loop: asyncio.AbstractEventLoop | None = None,
        group: str = GROUP,
        on_blocked: Callable[[bool], None] = lambda is_blocked: None,
        on_hung: Callable[[bool], None] = lambda is_hung: None,
        on_reloaded: Callable[[], None] = lambda: None,
    ) -> None:
        """Give events to `handler`; nothing happens before `start`.

        `on_blocked` is told when Corosync has taken no message for long, and when it does again.
        `on_hung` is told when it has been silent for so long that the others have dropped it.
        `on_reloaded` is told when its nodes or timers have changed.
        """
        self._handler = handler
        self._loop = loop or asyncio.get_running_loop()
        self._group = group
        self._on_blocked = on_blocked
        self._on_hung = on_hung
        self._on_reloaded = on_reloaded
        self._threads = start_threads("corosync", 2)
        self._requests = start_threads("corosync-requests")
        self._stopping = threading.Event()
        self._connection: Connection | None = None
        self._queue: SendQueue | None = None
        self._pulse: Pulse | None = None
        self._fds: tuple[int, ...] = ()
        self._reassembler = Reassembler()
        self._checksums = ChecksumChoice()
        self._waiting: deque[EngineEvent | asyncio.Future[EngineEvent | None]] = deque()
        self._node_list: NodeList | None = None
        self._node_read_queued = threading.Event()
        self._last_quorum: tuple[bool, RingId] | None = None
        self._votes: Votes | None = None
        self._last_error = NOT_TRIED
        self._has_failed = False
        self.dropped_entries = 0

    def start(self) -> None:
        """Begin to connect; `EngineConnected` follows, as soon as Corosync lets us in."""
        self._connect()

    # What the daemon asks.

    @property
    def is_away(self) -> bool:
        """Say whether Corosync was tried, and cannot be reached.

        One that answers "try again" is there: it is synchronizing, which can take 30 s.
        """
        return self._connection is None and self._has_failed

    @property
    def is_hung(self) -> bool:
        """Say whether Corosync runs but does not answer, so that its last word is out of date."""
        return self._pulse is not None and self._pulse.is_hung

    def send(self, payload: bytes) -> bool:
        """Queue one entry for the group; False where the queue is full.

        While Corosync is away entries are dropped: they were meant for a ring that is no more.
        Raises ValueError for an entry larger than `ENTRY_BYTES_MAX`.
        """
        if len(payload) > ENTRY_BYTES_MAX:
            raise ValueError(f"an entry of {len(payload)} bytes is larger than {ENTRY_BYTES_MAX}")
        return self._queue is None or self._queue.put(payload, is_sha256=self._checksums.is_sha256)

    def nodes(self) -> NodesConfigured:
        """Return the node list that Corosync had last. Raises UnreachableError before it is up."""
        if self._node_list is None:
            raise UnreachableError(f"cannot connect to Corosync: {self._last_error}")
        return self._node_list.configured

    def local_node(self) -> tuple[NodeId, NodeName]:
        """Return this node's id and name. Raises UnreachableError where Corosync is away."""
        if self._connection is None:
            raise UnreachableError(f"cannot connect to Corosync: {self._last_error}")
        node_id = self._connection.node_id
        names = dict(self.nodes().nodes)
        if node_id not in names:
            raise UnreachableError(f"corosync.conf does not list the local node id {node_id}")
        return node_id, names[node_id]

    def notice_ms(self) -> int:
        """Return how long Corosync takes to give a silent node up, as it said last."""
        return 0 if self._node_list is None else self._node_list.notice_ms

    def ring_ms(self) -> int:
        """Return how long Corosync may deliver nothing after a node is lost; 0 if not known yet."""
        return 0 if self._node_list is None else self._node_list.ring_ms

    def token_ms(self) -> int:
        """Return Corosync's token timeout; 0 while Corosync is unreachable."""
        if self._connection is None or self._node_list is None:
            return 0
        return self._node_list.token_ms

    def hurry(self) -> bool:
        """Ask Corosync to form a new membership now, as if its token were lost.

        Returns False if it is unreachable or is forming one already. Source: cmap_keys(7).
        """
        if self._connection is None or self._connection.cmap.is_paused():
            return False
        self._request(_force_gather)
        return True

    def is_drained(self) -> bool:
        """Say whether all that Corosync had for us was handed on."""
        if self._waiting:
            return False
        return self._connection is None or not self._connection.has_waiting()

    def internals(self) -> dict[str, str]:
        """Return figures for people: connection, queue, dropped frames."""
        queue = self._queue
        return {
            "engine": "connected" if self._connection else f"disconnected: {self._last_error}",
            ENGINE_HUNG: str(self.is_hung).lower(),
            "entries-to-send": str(0 if queue is None else len(queue)),
            "send-retries": str(0 if queue is None else queue.try_again_count),
            "frames-dropped": str(self._reassembler.dropped_frames),
            "checksum": "sha256" if self._checksums.is_sha256 else "blake2b",
            "entries-dropped": str(self.dropped_entries),
        }

    def close(self) -> None:
        """Leave the group and disconnect, waiting `LEAVE_SECONDS_MAX` at most."""
        self._stopping.set()
        connection = self._detach()
        if connection is not None:
            leaving = self._requests.submit(_leave_and_close, connection)
            with contextlib.suppress(TimeoutError):
                leaving.exception(timeout=LEAVE_SECONDS_MAX)
        self._requests.shutdown(wait=False)
        self._threads.shutdown(wait=False, cancel_futures=True)

    # Connecting and losing.

    def _connect(self) -> None:
        if self._stopping.is_set():
            return
        callbacks = ConnectionCallbacks(
            cpg=CpgCallbacks(deliver=self._on_frame, group=self._on_group, ring=self._on_ring),
            quorum=self._on_quorum,
            nodes=self._on_node_key,
            shutdown=lambda: self._request(lambda connection: connection.veto.refuse()),
        )
        opening = self._loop.run_in_executor(
            self._requests, Connection, self._group, callbacks, self._stopping
        )
        opening.add_done_callback(self._on_opened)

    def _on_opened(self, opening: "asyncio.Future[Connection]") -> None:
        if opening.cancelled():
            return
        error = opening.exception()
        if isinstance(error, UnreachableError):
            self._last_error = str(error)
            self._has_failed = not (
                isinstance(error, CorosyncError) and error.result == Result.TRY_AGAIN
            )
            if not self._stopping.is_set():
                self._loop.call_later(RECONNECT_SECONDS, self._connect)
            return
        connection = opening.result()
        if self._stopping.is_set():
            threading.Thread(target=_leave_and_close, args=(connection,)).start()
            return
        self._attach(connection)

    def _attach(self, connection: Connection) -> None:
        self._connection = connection
        self._node_list = connection.node_list
        self._last_quorum = self._votes = None
        self._reassembler.forget_all()
        self._checksums = ChecksumChoice()
        self._queue = SendQueue(
            self._loop,
            self._threads,
            connection.cpg.multicast,
            self._on_send_error,
            self._on_blocked,
        )
        self._pulse = Pulse(
            self._loop,
            ask=functools.partial(self._request, _feel_pulse),
            is_paused=connection.cmap.is_paused,
            limit_ms=lambda paused: self.ring_ms() + PAUSE_MS_MAX if paused else self.notice_ms(),
            on_hung=self._on_hung,
        )
        self._handler(EngineConnected(address=connection.address))
        self._handler(connection.node_list.configured)
        if self._connection is not connection:
            return
        self._fds = connection.filenos()
        for fd, dispatch_one in zip(self._fds, connection.dispatchers(), strict=True):
            self._loop.add_reader(fd, functools.partial(self._dispatch, dispatch_one))

    def _detach(self) -> Connection | None:
        """Take the connection off the loop, at once: a dead one is readable for ever."""
        for fd in self._fds:
            self._loop.remove_reader(fd)
        self._fds = ()
        connection, self._connection = self._connection, None
        if self._queue is not None:
            self._queue.close()
            self._queue = None
        if self._pulse is not None:
            self._pulse.close()
            self._pulse = None
        for item in self._waiting:
            if isinstance(item, asyncio.Future):
                item.cancel()
        self._waiting.clear()
        return connection

    def _lose(self, error: Exception) -> None:
        connection = self._detach()
        if connection is None:
            return
        self._last_error, self._has_failed = str(error), True
        closing = self._loop.run_in_executor(self._requests, connection.close)
        closing.add_done_callback(lambda _done: self._connect())
        self._handler(EngineLost())

    def _on_send_error(self, error: Exception) -> None:
        if not isinstance(error, CorosyncError):
            raise error
        self._lose(error)

    # Dispatching.

    def _dispatch(self, dispatch_one: Callable[[], bool]) -> None:
        """Take what one library has, for a bounded time, and hand it on."""
        until = time.monotonic() + DISPATCH_SECONDS_MAX
        connection = self._connection
        try:
            while dispatch_one():
                self._hand_on()
                if self._connection is not connection or time.monotonic() > until:
                    break
        except CorosyncError as error:
            self._hand_on()
            self._lose(error)
            return
        if self._queue:
            self._queue.turn()

    def _hand_on(self) -> None:
        """Give the handler what waits, in order, up to an entry that is still being unpacked."""
        while self._waiting:
            first = self._waiting[0]
            if isinstance(first, asyncio.Future):
                if not first.done():
                    return
                event = first.result()
            else:
                event = first
            self._waiting.popleft()
            if event is None:
                self.dropped_entries += 1
            else:
                self._handler(event)

    # The callbacks of the libraries: they only note what came.

    def _on_frame(self, sender: MemberAddress, frame: bytes) -> None:
        self._checksums.hear(sender, frame)
        entry = self._reassembler.accept(sender, frame)
        if entry is None:
            return
        if len(entry.content) <= UNPACK_IN_LOOP_BYTES_MAX:
            event = _unpack(sender, entry)
            if event is None:
                self.dropped_entries += 1
            else:
                self._waiting.append(event)
        else:
            unpacking = self._loop.run_in_executor(self._threads, _unpack, sender, entry)
            unpacking.add_done_callback(self._on_unpacked)
            self._waiting.append(unpacking)
        if entry.frame_count > 1 and self._is_own(sender) and self._queue is not None:
            self._queue.came_back()

    def _on_unpacked(self, unpacking: "asyncio.Future[EngineEvent | None]") -> None:
        if not unpacking.cancelled():
            self._hand_on()

    def _on_group(
        self,
        members: tuple[MemberAddress, ...],
        joined: tuple[MemberAddress, ...],
        left: tuple[tuple[MemberAddress, Departure], ...],
    ) -> None:
        self._checksums.group_changed(members, joined)
        for address, _ in left:
            self._reassembler.forget(address)
        if joined:
            is_partly_delivered = self._connection is not None and self._reassembler.is_partial(
                self._connection.address
            )
            self._reassembler.forget_all()
            if self._queue is not None:
                self._queue.someone_joined(is_partly_delivered=is_partly_delivered)
        self._waiting.append(GroupChanged(members=members, joined=joined, left=left))

    def _on_ring(self, ring_id: RingId, node_ids: tuple[NodeId, ...]) -> None:
        self._waiting.append(RingChanged(ring_id=ring_id, node_ids=node_ids))

    def _is_own(self, sender: MemberAddress) -> bool:
        return self._connection is not None and sender == self._connection.address

    # Quorum and the node list. They have no place in the group's order, and wait for no entry.

    def _request(
        self,
        ask: Callable[[Connection], AnswerT],
        on_answer: Callable[[AnswerT], None] = lambda _answer: None,
    ) -> None:
        """Ask Corosync in the thread. Answers come in order, unless the connection is lost."""
        connection = self._connection
        if connection is None:
            return

        def answered(done: "asyncio.Future[AnswerT]") -> None:
            error = done.exception()
            if self._connection is not connection:
                return
            if isinstance(error, CorosyncError):
                self._lose(error)
            else:
                on_answer(done.result())

        self._loop.run_in_executor(self._requests, ask, connection).add_done_callback(answered)

    def _on_quorum(self, is_quorate: bool, ring_id: RingId) -> None:
        was_quorate = self._last_quorum is not None and self._last_quorum[0]
        self._last_quorum = is_quorate, ring_id
        if was_quorate and not is_quorate:
            # Nothing may start from this moment, so the loss does not wait for the new count.
            self._report_quorum(is_quorate, ring_id, self._votes)
        self._request(_find_votes, functools.partial(self._report_quorum, is_quorate, ring_id))

    def _report_quorum(self, is_quorate: bool, ring_id: RingId, votes: Votes | None) -> None:
        if (is_quorate, ring_id) != self._last_quorum:
            return  # A newer report has overtaken this one.
        node_list = self._node_list
        if node_list is None:
            raise InvariantError("a connection has a node list")
        self._votes = votes
        self._handler(
            QuorumChanged(
                ring_id=ring_id,
                is_quorate=is_quorate,
                quorum_votes=votes.needed if votes else 0,
                votes=node_list.votes,
                device_votes=_device_votes(votes, node_list),
                is_two_node=votes.is_two_node if votes else node_list.is_two_node,
            )
        )

    def _on_node_key(self, _key: str) -> None:
        def read(connection: Connection) -> NodeList | None:
            self._node_read_queued.clear()
            return None if connection.is_reloading() else connection.read_nodes()

        if not self._node_read_queued.is_set():  # One reload can change hundreds of keys.
            self._node_read_queued.set()
            self._request(read, self._on_node_list)

    def _on_node_list(self, node_list: NodeList | None) -> None:
        if node_list is None or node_list == self._node_list:
            return
        is_new = self._node_list is None or node_list.configured != self._node_list.configured
        voters = dict(self._node_list.votes) if self._node_list is not None else {}
        self._node_list = node_list
        if is_new:
            self._handler(node_list.configured)
        if self._last_quorum is not None and voters.keys() - dict(node_list.votes).keys():
            # Corosync reports no change of quorum when a stopped node is removed, and its vote
            # would go on counting. A node that is added counts from the report of its joining.
            self._on_quorum(*self._last_quorum)
        self._on_reloaded()


def _unpack(sender: MemberAddress, entry: PackedEntry) -> EngineEvent | None:
    payload = unpack(entry)
    return None if payload is None else Delivered(sender=sender, payload=payload)


def _device_votes(votes: Votes | None, node_list: NodeList) -> int:
    """A configured device whose client is stopped counts like one that does not answer.

    Otherwise a node that has gone on alone would lose quorum when its partner's Corosync returns,
    until that node's daemon has started too.
    """
    if votes is None:
        return node_list.device_votes
    is_configured = node_list.configured.device_timeout_ms > 0
    return votes.expected_device_votes if is_configured else votes.device_votes


def _find_votes(connection: Connection) -> Votes | None:
    return connection.votequorum.find_votes(connection.node_id)


def _feel_pulse(connection: Connection) -> None:
    """A send queue that has just filled up refuses the question. The dispatch notices a death."""
    with contextlib.suppress(CorosyncError):
        connection.cmap.number(PULSE_KEY)


def _force_gather(connection: Connection) -> None:
    if connection.cmap.is_paused():
        return  # Sent after the pause, it would break up the membership that has just formed.
    with contextlib.suppress(CorosyncError):  # The token timeout has the same effect, later.
        connection.cmap.set_text(GATHER_KEY, "yes")


def _leave_and_close(connection: Connection) -> None:
    try:
        connection.leave()
    except CorosyncError:
        pass  # it is gone already: the others see that
    finally:
        connection.close()
