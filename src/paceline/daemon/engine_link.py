"""The daemon's connection to Corosync: wait for it, pass its events on, and know its state."""

import asyncio
import os
from collections.abc import Callable

from paceline.adapters.corosync.device_status import read_connection
from paceline.adapters.corosync.engine import CorosyncEngine
from paceline.daemon.engine_restart import EngineRestarter
from paceline.daemon.notes import NoteLog
from paceline.model.errors import InvariantError, UnreachableError
from paceline.model.identifiers import NodeId, NodeName
from paceline.ports.clock import Clock
from paceline.replica.effects import ReadDeviceConnection
from paceline.replica.events import DeviceConnectionRead, EngineConnected, Event, RingChanged

LOOK_MS = 20
"""How often a starting daemon asks whether Corosync lets it in."""
BLOCKED = (
    "Corosync has not accepted any message for 15 s: resources keep running, but nothing can be "
    "changed or recovered. If the Corosync log ends with 'A new membership was formed' on all "
    "nodes, its synchronization is stuck; restart Corosync on one node to force a new membership"
)
HUNG = (
    "Corosync does not answer, so the other nodes have probably dropped this one. Its resources "
    "keep running. To end that: systemctl kill --signal=KILL corosync"
)


class EngineLink:
    """Owns the engine and its restarter, and gives each of Corosync's events to `inlet`."""

    def __init__(
        self,
        inlet: Callable[[Event], None],
        notes: NoteLog,
        clock: Clock,
        *,
        on_ring: Callable[[], None],
        on_timers: Callable[[], None],
    ) -> None:
        """Prepare, in the running loop. `on_timers` is called when Corosync's may have changed."""
        self._inlet, self._notes = inlet, notes
        self._on_ring, self._on_timers = on_ring, on_timers
        self._node_id: NodeId | None = None
        self._readings: set[asyncio.Task[None]] = set()
        self._reading_problem = ""
        self.engine = CorosyncEngine(
            self.hear, on_blocked=self._on_blocked, on_hung=self._on_hung, on_reloaded=on_timers
        )
        self.restarter = EngineRestarter(os.environ, clock, notes.say)
        self.is_blocked = False
        """Corosync runs, but passes nothing on, so the cluster cannot decide."""

    async def wait_for_node(
        self, before: tuple[NodeId, NodeName] | None, is_stopping: Callable[[], bool]
    ) -> tuple[NodeId, NodeName] | None:
        """Return this node's id and name as soon as Corosync says them; None if we stop before.

        `before` is the node of a daemon of this boot that did not leave cleanly. Its resources may
        still run, so an unreachable Corosync is a lost quorum at once (DESIGN 6), and that node is
        returned.
        """
        logged = ""
        while not is_stopping():
            try:
                found = self.engine.local_node()
            except UnreachableError as problem:
                if before is None or not self.engine.is_away:
                    if str(problem) != logged:
                        logged = str(problem)
                        self._notes.say("info", "engine-awaited", logged)
                    await asyncio.sleep(LOOK_MS / 1000)
                    continue
                text = (
                    "Corosync is unreachable, and resources started by the previous daemon may "
                    "still be running here"
                )
                self._notes.say("warning", "engine-away", f"{text}: {problem}")
                found = before
            self._node_id = found[0]
            return found
        return None

    def hear(self, event: Event) -> None:
        """Pass an event on. Raises InvariantError if Corosync takes us for another node."""
        if isinstance(event, EngineConnected):
            self.is_blocked = False
            number = event.address.node_id
            if self._node_id is not None and number != self._node_id:
                raise InvariantError(f"this node's id changed from {self._node_id} to {number}")
        self.restarter.hear(event)
        if isinstance(event, RingChanged):
            self._on_ring()
        self._inlet(event)
        if isinstance(event, EngineConnected):
            self._on_timers()

    def read_device_connection(self, effect: ReadDeviceConnection) -> None:
        """Ask corosync-qdevice for its connection in the background, and pass the answer on."""
        task = asyncio.create_task(self._read_device_connection(effect.number))
        self._readings.add(task)
        task.add_done_callback(self._readings.discard)

    async def _read_device_connection(self, number: int) -> None:
        connection = problem = ""
        try:
            connection = await read_connection()
        except OSError as error:
            problem = f"cannot ask corosync-qdevice for its status: {error.strerror or 'timed out'}"
        if problem and problem != self._reading_problem:
            self._notes.say("info", "device-status-unknown", problem)
        self._reading_problem = problem
        self._inlet(DeviceConnectionRead(number=number, connection=connection))

    def _on_blocked(self, is_blocked: bool) -> None:
        self.is_blocked = is_blocked
        if is_blocked:
            self._notes.say("error", "engine-blocked", BLOCKED)
        else:
            self._notes.say("notice", "engine-free", "Corosync is accepting messages again")

    def _on_hung(self, is_hung: bool) -> None:
        if is_hung:
            self._notes.say("error", "engine-hung", HUNG)
        else:
            self._notes.say("notice", "engine-free", "Corosync no longer hangs")
