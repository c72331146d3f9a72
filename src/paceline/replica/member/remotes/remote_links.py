"""Manage this member's leases on remote nodes, and run operations on them.

A remote node obeys one member at a time: the one that runs its `ocf:pacemaker:remote` resource, and
so holds its lease (`Hold`). That resource has no agent. This module carries out its start, monitor
and stop, and forwards the operations of the resources on the node. `remote.messages` has the
protocol, and `log.apply_remotes` the replicated side.

A lease outlasts a TCP connection, which the code calls a `line`:

    none   --start or migrate_from: send Take--> taking
    taking --Taken: the start succeeds---------> held
    taking --the start's timeout: it fails-----> none
    held   --the connection breaks: reconnect, and repeat the open operations--> held
    held   --stop or migrate_to: await the operations, send Release; Released--> none
    held   --silent for the monitor's timeout, or rebooted: the monitor fails--> none
    held   --the log or the node names another holder, or none-----------------> none

Silence is counted in timer ticks and not by the clock. So if this daemon stalls, it does not blame
the remote nodes for the time that it missed.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import assert_never

from msgspec.structs import replace

from paceline.cib.parse.attributes import number_or
from paceline.model.activation import Machine, address_of
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.identifiers import NodeName, OperationId
from paceline.model.operation import Operation, OperationResult
from paceline.model.status import OperationOutcome
from paceline.replica.effects import Dial, HangUp, Say
from paceline.replica.events import LineClosed, LineHeard
from paceline.replica.log.apply_remotes import is_taking
from paceline.replica.log.entries import Flight, HoldChange, HoldStep, Recalled, Reported
from paceline.replica.log.plan_run import START_LIKE
from paceline.replica.log.tables import State
from paceline.replica.member.operations.results import RC_OK
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.remotes.remote_results import sanitize_result
from paceline.replica.remote.messages import (
    PORT,
    Beat,
    Cancel,
    Denied,
    Ended,
    Hold,
    Release,
    Released,
    Run,
    Take,
    Taken,
    ToNode,
    plain_result,
)

TICK_MS = 1000
"""The interval of the heartbeats, and of the attempts to reconnect."""
REDIAL_MS = 5000
"""A connection that is silent for this long is replaced, well before the lease is given up."""
SILENCE_MS_DEFAULT = 30_000
"""How long a remote node may be silent, until a monitor of its connection sets a timeout."""
SILENCE_MS_MIN = 3 * TICK_MS
"""The least such timeout, so that a few heartbeats fit into it."""
RC_ERROR = 1
MACHINE_ID_CHARACTERS_MAX = 64


@dataclass(slots=True, kw_only=True)
class Link:
    """This member's side of one lease, from the start of the connection resource until its end."""

    hold: Hold
    ref: str
    """The in-flight action that takes the lease."""
    address: str
    port: int
    silence_ms_max: int
    """After this much silence the lease is given up. It is the timeout of the start, then the
    default, and then the timeout of the last monitor that was launched."""
    taking: Operation | None
    """The start or `migrate_from` that waits for `Taken`. Cleared when that arrives."""
    is_of_bundle: bool = False
    """The remote node is a container of a bundle."""
    releasing: Operation | None = None
    """The stop or `migrate_to` that waits for `Released`. Set by `connect`."""
    monitors: dict[int, Operation] = field(default_factory=dict)
    """The recurring monitors of the connection, by interval, until they are cancelled."""
    runs: dict[OperationId, Run] = field(default_factory=dict)
    """The operations on the node, which are repeated after a reconnection. A one-time operation is
    removed by its result, and a recurring one when it is cancelled."""
    last_results: dict[OperationId, tuple[OperationOutcome, int]] = field(default_factory=dict)
    """The last result of each recurring operation, so that a repeated one is not reported twice."""
    line: int = 0
    """The number of the current TCP connection. Set by `_dial`, and 0 after `_disconnect`."""
    is_up: bool = False
    """The node has answered `Take` on this connection. Cleared by `_disconnect`."""
    is_released: bool = False
    """`Release` was sent, so no more operations are accepted. Never cleared."""
    is_leaving: bool = False
    """The node's service is shutting down, and that was reported to the log. Never cleared."""
    silent_ms: int = 0
    """The time since the node's last message. Raised by each tick; `Denied` does not reset it."""
    line_silent_ms: int = 0
    """The same for the current connection: a new connection resets it too."""
    problem: str = ""
    """Why the last connection ended. Cleared together with `silent_ms`."""


class RemoteLinks:
    """Runs the operations of connection resources, and those on remote nodes."""

    def __init__(
        self,
        state: State,
        outlet: Outlet,
        *,
        on_result: Callable[[OperationResult, HoldChange | None], None],
        on_report: Callable[[Reported], None],
        read_deeds: Callable[[NodeName, Taken], tuple[Recalled, ...]],
    ) -> None:
        """Begin without a lease.

        `on_result` receives the result of each operation. `on_report` receives the reports that
        belong to no operation. `read_deeds` converts the last operations that a node reports.
        """
        self._state = state
        self._outlet = outlet
        self._on_result = on_result
        self._on_report = on_report
        self._read_deeds = read_deeds
        self._links: dict[str, Link] = {}
        """The leases by remote node. Added by `_take`, and removed by `_remove`."""
        self._lines: dict[int, Link] = {}
        """The same by connection. Added by `_dial`, and removed by `_disconnect`."""
        self._unconfirmed: list[Link] = []
        """The leases whose start is still in flight. Added by `_take`, and removed by
        `end_refused_leases`."""
        self._last_line = 0
        self._ticker = Timer(name="remote-nodes", owner=self._tick)

    # The connection as a resource

    def connect(self, flight: Flight, operation: Operation) -> None:
        """Carry out an operation of a connection resource: take, release or monitor its lease.

        Without a lease, a stop succeeds and a probe finds the resource stopped. A recurring monitor
        that expects it to run is dropped, and the resource is probed again.
        """
        action = operation.action
        link = self._links.get(action.resource)
        if is_taking(action):
            self._take(flight, operation)
        elif action.task in ("stop", "migrate_to"):
            if link is None:
                self._finish(operation, RC_OK)
            else:
                link.releasing = operation
                self._release_if_idle(link)
        elif link is None:
            if action.interval_ms and action.target_rc != NOT_RUNNING:
                self._drop(operation)
                self._forget_connection(action.node, NodeName(action.resource))
            else:
                self._finish(operation, NOT_RUNNING)
        else:
            if action.interval_ms:
                link.monitors[action.interval_ms] = operation
                link.silence_ms_max = action.timeout_ms
            self._finish(operation, RC_OK)

    def _take(self, flight: Flight, operation: Operation) -> None:
        """Begin to take a lease. Its epoch and position rank it above all earlier leases."""
        action, core = operation.action, self._state.core.value
        node, parameters = NodeName(action.resource), dict(action.parameters)
        if node in self._links:
            self._give_up(self._links[node], "a new connection replaces it", is_failure=False)
        link = self._links[node] = Link(
            hold=Hold(epoch=core.promised, position=core.position, member=action.node, node=node),
            ref=flight.ref,
            address=parameters.get("server") or parameters.get("addr") or node,
            port=number_or(parameters.get("port"), PORT),
            silence_ms_max=action.timeout_ms,
            taking=operation,
            is_of_bundle="bundle" in dict(action.meta),
        )
        self._unconfirmed.append(link)
        self._dial(link)
        self._outlet.set_timer_once(self._ticker, TICK_MS)

    def _release_if_idle(self, link: Link) -> None:
        """Send `Release` if a stop is waiting, and no one-time operation is left on the node."""
        if link.releasing is None or not link.is_up:
            return
        if all(run.operation.action.interval_ms for run in link.runs.values()):
            link.is_released = True
            self._send(link, Release(is_moving=link.releasing.action.task != "stop"))

    # Operations on the node

    def run(self, run: Run) -> None:
        """Send an operation to its remote node. Without a usable lease it ends as cancelled."""
        link = self._links.get(run.operation.node)
        if link is None or link.taking is not None or link.is_released:
            self._drop(run.operation)
            return
        link.runs[run.operation.operation_id] = run
        self._send(link, run)

    def cancel(self, node: NodeName, cancel: Cancel, name: OperationId | None) -> None:
        """Cancel a recurring operation, if it runs on a remote node or monitors a connection."""
        if (link := self._links.get(node)) is not None:
            if name is not None:
                link.runs.pop(name, None)
                link.last_results.pop(name, None)
            self._send(link, cancel)
        elif (link := self._links.get(cancel.resource)) is not None:
            link.monitors.pop(cancel.interval_ms, None)

    # Connections

    def heard(self, event: LineHeard) -> None:
        """Handle a message from a remote node, unless it came on a connection that has ended."""
        link, message = self._lines.get(event.line), event.message
        if link is None:
            return
        if not isinstance(message, Denied):
            link.silent_ms, link.line_silent_ms, link.problem = 0, 0, ""
        match message:
            case Taken():
                self._taken(link, message)
            case Denied():
                self._denied(link, message)
            case Ended():
                self._ended(link, message.result)
            case Released():
                if link.releasing is not None and link.is_released:
                    is_stop = link.releasing.action.task == "stop"
                    step = HoldStep.CLOSED if is_stop else HoldStep.HANDED_ON
                    self._remove(link)
                    self._finish(link.releasing, RC_OK, HoldChange(hold=link.hold, step=step))
            case Beat():
                if message.is_leaving and link.is_up and not link.is_leaving:
                    link.is_leaving = True
                    change = HoldChange(hold=link.hold, step=HoldStep.LEAVING)
                    self._on_report(Reported(node=link.hold.member, change=change))
            case _:
                assert_never(message)

    def _taken(self, link: Link, taken: Taken) -> None:
        """Handle the node's grant of a new lease, or its confirmation after a reconnection."""
        link.is_up = True
        if link.taking is not None:
            operation, link.taking, link.silence_ms_max = link.taking, None, SILENCE_MS_DEFAULT
            deeds = self._read_deeds(link.hold.node, taken)
            address = address_of(link.hold.node, dict(operation.action.parameters))
            machine = Machine(id=taken.machine_id[:MACHINE_ID_CHARACTERS_MAX], address=address)
            change = HoldChange(
                hold=link.hold,
                step=HoldStep.TAKEN,
                boot_id=taken.boot_id,
                deeds=deeds,
                # A bundle's container is a new machine at each start, and replaces the old one.
                machine=None if link.is_of_bundle else machine,
            )
            self._finish(operation, RC_OK, change)
        else:
            self._outlet.note("notice", "remote-line-back", f"{link.hold.node} is responding again")
        for run in link.runs.values():
            # A start that never arrived must be planned again, as quorum may be lost by now.
            is_start = run.operation.action.task in START_LIKE
            self._send(link, replace(run, only_if_begun=is_start))
        self._release_if_idle(link)

    def _denied(self, link: Link, denied: Denied) -> None:
        """Handle the node's refusal of the lease.

        A start keeps trying until its timeout. An existing lease is lost, which counts as a failure
        only if the node has rebooted, and not if another member has taken it.
        """
        why = f"{denied.holder} is connected to it" if denied.holder else "it has rebooted"
        if link.taking is None:
            self._give_up(link, why, is_failure=not denied.holder)
        else:
            self._disconnect(link, why)

    def _ended(self, link: Link, result: OperationResult) -> None:
        """Pass on the result of an operation on the node, unless it is unknown or repeated."""
        name, entry = result.operation_id, result.entry
        run = link.runs.get(name)
        if run is None or link.last_results.get(name) == (entry.outcome, entry.rc):
            return
        if run.operation.action.interval_ms:
            link.last_results[name] = (entry.outcome, entry.rc)
        else:
            del link.runs[name]
            self._release_if_idle(link)
        if result.was_begun or run.operation.action.task not in START_LIKE:
            self._on_result(sanitize_result(run.operation, result), None)
        else:
            self._drop(run.operation)

    def closed(self, event: LineClosed) -> None:
        """Handle a connection that broke or could not be opened. The next tick reconnects."""
        link = self._lines.get(event.line)
        if link is None:
            return
        if event.is_refused and link.is_of_bundle and link.taking is None:
            # A container ends together with its service, so waiting for it would not help.
            self._give_up(link, f"{link.address} port {link.port}: {event.why}", is_failure=True)
        else:
            self._disconnect(link, event.why)

    def _tick(self) -> None:
        """For each lease: give up after too much silence, send a heartbeat, or reconnect."""
        for link in list(self._links.values()):
            link.silent_ms += TICK_MS
            link.line_silent_ms += TICK_MS
            if link.silent_ms > max(link.silence_ms_max, SILENCE_MS_MIN):
                why = f"{link.address} port {link.port}: {link.problem or 'no answer'}"
                self._give_up(link, why, is_failure=True)
            elif link.line and link.line_silent_ms <= REDIAL_MS:
                self._outlet.emit(Say(line=link.line, message=Beat()))
            else:
                self._disconnect(link, "no answer")
                self._dial(link)
        if self._links:
            self._outlet.set_timer(self._ticker, TICK_MS)

    def _dial(self, link: Link) -> None:
        """Open a new connection, and ask for the lease or its continuation."""
        self._last_line += 1
        link.line, link.line_silent_ms = self._last_line, 0
        self._lines[link.line] = link
        self._outlet.emit(
            Dial(line=link.line, node=link.hold.node, address=link.address, port=link.port),
            Say(line=link.line, message=Take(hold=link.hold, is_resumed=link.taking is None)),
        )

    def _disconnect(self, link: Link, why: str = "") -> None:
        """Close the connection but keep the lease. The same reason is not logged twice in a row."""
        if self._lines.pop(link.line, None) is None:
            return
        if why and why != link.problem:
            self._outlet.note("warning", "remote-line-down", f"{link.hold.node}: {why}")
        self._outlet.emit(HangUp(line=link.line))
        link.line, link.is_up, link.problem = 0, False, why

    def _send(self, link: Link, message: ToNode) -> None:
        """Send a message if the connection is up. If not, `_taken` repeats what is needed."""
        if link.is_up:
            self._outlet.emit(Say(line=link.line, message=message))

    # Ending a lease

    def end_invalid_leases(self, node: NodeName | None = None) -> None:
        """Give up the leases that the log does not assign to this member: all, or that of `node`.

        A lease whose start is still in flight is kept, because the log cannot know of it yet.
        """
        for name in list(self._links) if node is None else [node]:
            link, row = self._links.get(name), self._state.remotes.get(NodeName(name))
            if link is None or link.ref in self._state.flights:
                continue
            if row is None or row.holder is None or row.hold != link.hold:
                self._give_up(link, "the cluster no longer uses it", is_failure=False)

    def end_refused_leases(self) -> None:
        """After a batch of results was applied, give up the new leases that the log has refused."""
        self._unconfirmed = [
            link for link in self._unconfirmed if self._links.get(link.hold.node) is link
        ]
        for link in self._unconfirmed:
            self.end_invalid_leases(link.hold.node)
        self._unconfirmed = [link for link in self._unconfirmed if link.ref in self._state.flights]

    def _give_up(self, link: Link, why: str, *, is_failure: bool) -> None:
        """End a lease without the node's agreement, and finish the connection's operation.

        A waiting start fails, and a waiting stop succeeds. Otherwise, with `is_failure`, a monitor
        fails. If none does, the connection's history is removed, so that it is started again.
        """
        hold = link.hold
        self._outlet.note(
            "warning", "remote-given-up", f"closing the connection to {hold.node}: {why}"
        )
        lost = HoldChange(hold=hold, step=HoldStep.LOST)
        if link.taking is not None:
            self._finish(link.taking, RC_ERROR, reason=why)
        if link.releasing is not None:
            self._finish(link.releasing, RC_OK, lost)
        elif is_failure and link.monitors:
            self._finish(link.monitors.pop(min(link.monitors)), RC_ERROR, lost, reason=why)
        elif link.taking is None:
            self._forget_connection(hold.member, hold.node, lost)
        self._remove(link)

    def _forget_connection(
        self, member: NodeName, node: NodeName, change: HoldChange | None = None
    ) -> None:
        """Remove the connection's history on this member, so that a probe finds it stopped."""
        rows = self._state.history_of(member).keys()
        forgets = {key for key in rows if key[0] == node} | {(node, f"{node}_last_0")}
        self._on_report(
            Reported(node=member, forgets=tuple(sorted(forgets)), is_expected=False, change=change)
        )

    def _remove(self, link: Link) -> None:
        """Forget a lease, and end its remaining operations as cancelled."""
        self._disconnect(link)
        del self._links[link.hold.node]
        for operation in (*link.monitors.values(), *(run.operation for run in link.runs.values())):
            self._drop(operation)

    def _finish(
        self, operation: Operation, rc: int, change: HoldChange | None = None, *, reason: str = ""
    ) -> None:
        """Finish an operation of a connection with this exit status."""
        done, wall_ms = OperationOutcome.DONE, self._outlet.wall_ms
        self._on_result(plain_result(operation, done, rc, wall_ms=wall_ms, reason=reason), change)

    def _drop(self, operation: Operation) -> None:
        """End an operation as cancelled, which adds no row to the history."""
        outcome, wall_ms = OperationOutcome.CANCELLED, self._outlet.wall_ms
        self._on_result(plain_result(operation, outcome, RC_ERROR, wall_ms=wall_ms), None)
