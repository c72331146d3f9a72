"""Decide whether the absent nodes can have gone on without this one, on a quorum device's vote.

A node that is cut off notices the loss of its vote, but a paused one notices nothing, and the
device stores nothing. But it drops a silent node's connection before it votes for the others. So a
node has missed nothing if its connection has lasted since it last heard from them (ADR 10). That
needs no clock, which may have stood still too.

    unproved --a reading shows a connection: send Ping--> pinged --another member's Pong--> proved
    any --a reading shows another connection--> unproved

The Pong shows that the others were there after the connection had begun. The Ping waits for the
journal, or the next daemon would find a proved connection beside a state from before the pause.
"""

from paceline.model.identifiers import NodeId
from paceline.replica.effects import ReadDeviceConnection
from paceline.replica.events import DeviceConnectionRead, NodesConfigured
from paceline.replica.log.entries import Ping
from paceline.replica.log.happenings import PongHeard, ViewEstablished
from paceline.replica.log.log import Log
from paceline.replica.member.outlet import Outlet, Timer, Turn
from paceline.replica.member.storage.disk import Disk
from paceline.replica.member.views.local_word import LocalReport

READ_EVERY_MS = 1000
"""Nothing announces a new connection. A node that loses its partner within this time after a
reconnection waits for that partner needlessly."""
NONCE_BASE = 1 << 40
"""Keeps the nonces apart from those of `membership`, which counts from 1."""


class DeviceConnection:
    """Follows this node's connection to the quorum device."""

    def __init__(self, log: Log, outlet: Outlet, disk: Disk) -> None:
        """Begin without a reading. `disk` keeps the proved connection for the next daemon."""
        self._log, self._outlet, self._disk = log, outlet, disk
        self._asked = self._answered = 0
        """The numbers of the last reading that was requested, and of the last that has arrived."""
        self._connection = ""
        """What that reading has shown."""
        self._report: LocalReport | None = None
        """The report that `is_ready_for` saw last."""
        self._needed = 0
        """The first reading that is newer than that report; 0 if the report needs none."""
        self._ping = (0, "")
        """The nonce of the last `Ping`, and the connection that its answer proves."""
        self._timer = Timer(name="device-connection", owner=self._tick)

    def nodes_configured(self, event: NodesConfigured) -> None:
        """Read the connection regularly, as long as there is a quorum device."""
        if event.device_timeout_ms:
            self._outlet.set_timer_once(self._timer, 0)
        else:
            self._outlet.cancel_timer(self._timer)

    def view_established(self, _: ViewEstablished) -> None:
        """Prove a new connection at once. It is often new after a network outage."""
        if self._outlet.has_timer(self._timer):
            self._outlet.set_timer(self._timer, 0)

    def _tick(self) -> None:
        self._outlet.set_timer(self._timer, READ_EVERY_MS)
        if self._answered == self._asked:
            self._ask()

    def _ask(self) -> None:
        self._asked += 1
        self._outlet.emit(ReadDeviceConnection(number=self._asked))

    def read(self, event: DeviceConnectionRead) -> None:
        """Take a reading, and prove a new connection if the whole electorate is in the view."""
        if event.number <= self._answered:
            return
        self._answered, self._connection = event.number, event.connection
        self._outlet.want(Turn.HELLO)
        view = self._log.view
        if view is None or not event.connection or event.connection == self._disk.connection:
            return
        members = {member.node_id for member in view.proposal.members}
        # Until the view is opened, another member's journal may still say that it is alone.
        if self._lacks_electors(members) or not self._log.is_open:
            return
        if len(members) == 1:
            self._disk.keep_connection(event.connection)
        else:
            self._ping = (NONCE_BASE + event.number, event.connection)
            self._disk.cancel_sending(Ping)
            self._disk.send_when_written(Ping(view=view.id, nonce=self._ping[0], wants_answer=True))

    def pong_heard(self, happening: PongHeard) -> None:
        """Take the answer to the last `Ping` as the proof of its connection."""
        nonce, connection = self._ping
        if connection and happening.nonce == nonce:
            self._disk.keep_connection(connection)

    def is_ready_for(self, report: LocalReport | None) -> bool:
        """Return whether a `Hello` can be sent. If it needs a new reading first, request that.

        The vote in the report has come through some connection, and only a later reading shows it.
        """
        if report != self._report:
            self._report, self._needed = report, 0
            if report is not None and self._relies_on_device(report):
                self._ask()
                self._needed = self._asked
        return self._answered >= self._needed

    def may_have_missed_a_view(self) -> bool:
        """Return whether the report of `is_ready_for` has a vote that the others may have had."""
        has_lasted = bool(self._connection) and self._connection == self._disk.connection
        return bool(self._needed) and not has_lasted and self._disk.may_outlive_fencing

    def _relies_on_device(self, report: LocalReport) -> bool:
        has_vote = report.is_quorate and report.device_votes > 0
        members = {member.node_id for member in report.members}
        return has_vote and self._disk.is_journal_current and self._lacks_electors(members)

    def _lacks_electors(self, members: set[NodeId]) -> bool:
        return not members.issuperset(self._log.state.core.value.electorate)
