"""This member's connections to remote nodes: `ocf:pacemaker:remote`, and what goes over them.

    start, migrate_from --> taking --Taken--> held --stop, migrate_to; all ended--> released
    taking --its time limit--> gone: the start failed
    held --line lost--> dialled anew --Taken--> held: what is open is said again
    held --silent for the monitor's time limit, or booted--> gone: the monitor failed

Time is counted in ticks, so that a member that stood still does not blame the nodes.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import assert_never

from msgspec.structs import replace

from paceline.cib.parse.attributes import number_or
from paceline.model.activation import Machine, address_of
from paceline.model.identifiers import NodeName, OperationId
from paceline.model.operation import Operation, OperationResult
from paceline.model.status import OperationOutcome
from paceline.replica.effects import Dial, HangUp, Say
from paceline.replica.events import LineClosed, LineHeard
from paceline.replica.log.apply_remotes import WITH_REMOTES, is_taking
from paceline.replica.log.entries import Flight, HoldChange, HoldStep, Recalled, Reported
from paceline.replica.log.plan_run import START_LIKE
from paceline.replica.log.tables import State
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.remote_results import sanitize_result
from paceline.replica.member.results import RC_NOT_RUNNING, RC_OK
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
REDIAL_MS = 5000
"""A line that is silent for so long is given up for a new one."""
PATIENCE_MS = 30_000
"""How long a node may be silent where its connection has no monitor that says it."""
PATIENCE_MS_MIN = 3 * TICK_MS
RC_ERROR = 1
MACHINE_ID_CHARACTERS_MAX = 64
TOO_OLD = "a cluster node's release does not support remote nodes: upgrade all nodes"


@dataclass(slots=True, kw_only=True)
class Link:
    """One hold. `ref` names the flight that began it; `line` is 0 while none is dialled."""

    hold: Hold
    ref: str
    address: str
    port: int
    patience_ms: int
    taking: Operation | None
    is_of_bundle: bool = False
    releasing: Operation | None = None
    monitors: dict[int, Operation] = field(default_factory=dict)
    runs: dict[OperationId, Run] = field(default_factory=dict)
    said: dict[OperationId, tuple[OperationOutcome, int]] = field(default_factory=dict)
    line: int = 0
    is_up: bool = False
    is_released: bool = False
    is_leaving: bool = False
    silent_ms: int = 0
    line_silent_ms: int = 0
    problem: str = ""


class RemoteLinks:
    """Stands where the executor does, for connections and for operations on remote nodes."""

    def __init__(
        self,
        state: State,
        outlet: Outlet,
        *,
        on_result: Callable[[OperationResult, HoldChange | None], None],
        on_report: Callable[[Reported], None],
        read_deeds: Callable[[NodeName, Taken], tuple[Recalled, ...]],
    ) -> None:
        """Begin without a connection. `on_report` takes what no operation's end tells."""
        self._state = state
        self._outlet = outlet
        self._on_result = on_result
        self._on_report = on_report
        self._read_deeds = read_deeds
        self._links: dict[str, Link] = {}
        self._lines: dict[int, Link] = {}
        self._new: list[Link] = []
        self._numbers = 0
        self._ticker = Timer(name="remote-nodes", owner=self._tick)

    # The connection as a resource

    def connect(self, flight: Flight, operation: Operation) -> None:
        """Carry out an operation of a connection."""
        action = operation.action
        link = self._links.get(action.resource)
        if is_taking(action):
            self._take(flight, operation)
        elif action.task in ("stop", "migrate_to"):
            if link is None:
                self._answer(operation, RC_OK)
            else:
                link.releasing = operation
                self._release_if_quiet(link)
        elif link is None:
            if action.interval_ms and action.target_rc != RC_NOT_RUNNING:
                self._drop(operation)
                self._forget_connection(action.node, NodeName(action.resource))
            else:
                self._answer(operation, RC_NOT_RUNNING)
        else:
            if action.interval_ms:
                link.monitors[action.interval_ms] = operation
                link.patience_ms = action.timeout_ms
            self._answer(operation, RC_OK)

    def _take(self, flight: Flight, operation: Operation) -> None:
        action, core = operation.action, self._state.core.value
        node, parameters = NodeName(action.resource), dict(action.parameters)
        if core.level < WITH_REMOTES:
            self._answer(operation, RC_ERROR, reason=TOO_OLD)
            return
        if node in self._links:
            self._give_up(self._links[node], "a new connection replaces it", is_failure=False)
        link = self._links[node] = Link(
            hold=Hold(epoch=core.promised, position=core.position, member=action.node, node=node),
            ref=flight.ref,
            address=parameters.get("server") or parameters.get("addr") or node,
            port=number_or(parameters.get("port"), PORT),
            patience_ms=action.timeout_ms,
            taking=operation,
            is_of_bundle="bundle" in dict(action.meta),
        )
        self._new.append(link)
        self._dial(link)
        self._outlet.set_timer_once(self._ticker, TICK_MS)

    def _release_if_quiet(self, link: Link) -> None:
        if link.releasing is None or not link.is_up:
            return
        if all(run.operation.action.interval_ms for run in link.runs.values()):
            link.is_released = True
            self._say(link, Release(is_moving=link.releasing.action.task != "stop"))

    # Operations on the node

    def run(self, run: Run) -> None:
        """Have an operation run on its node; without a hold it is not begun."""
        link = self._links.get(run.operation.node)
        if link is None or link.taking is not None or link.is_released:
            self._drop(run.operation)
            return
        link.runs[run.operation.operation_id] = run
        self._say(link, run)

    def cancel(self, node: NodeName, cancel: Cancel, name: OperationId | None) -> None:
        """End a recurring operation, if it is one of a connection or on a remote node."""
        if (link := self._links.get(node)) is not None:
            if name is not None:
                link.runs.pop(name, None)
                link.said.pop(name, None)
            self._say(link, cancel)
        elif (link := self._links.get(cancel.resource)) is not None:
            link.monitors.pop(cancel.interval_ms, None)

    # Lines

    def heard(self, event: LineHeard) -> None:
        """A node said something."""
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
                    self._answer(link.releasing, RC_OK, HoldChange(hold=link.hold, step=step))
            case Beat():
                if message.is_leaving and link.is_up and not link.is_leaving:
                    link.is_leaving = True
                    change = HoldChange(hold=link.hold, step=HoldStep.LEAVING)
                    self._on_report(Reported(node=link.hold.member, change=change))
            case _:
                assert_never(message)

    def _taken(self, link: Link, taken: Taken) -> None:
        link.is_up = True
        if link.taking is not None:
            operation, link.taking, link.patience_ms = link.taking, None, PATIENCE_MS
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
            self._answer(operation, RC_OK, change)
        else:
            self._outlet.note("notice", "remote-line-back", f"{link.hold.node} is responding again")
        for run in link.runs.values():
            # A start that never arrived is planned anew: the quorum that it had may be gone.
            is_start = run.operation.action.task in START_LIKE
            self._say(link, replace(run, only_if_begun=is_start))
        self._release_if_quiet(link)

    def _denied(self, link: Link, denied: Denied) -> None:
        why = f"{denied.holder} is connected to it" if denied.holder else "it has rebooted"
        if link.taking is None:
            self._give_up(link, why, is_failure=not denied.holder)
        else:
            self._hang_up(link, why)

    def _ended(self, link: Link, result: OperationResult) -> None:
        name, entry = result.operation_id, result.entry
        run = link.runs.get(name)
        if run is None or link.said.get(name) == (entry.outcome, entry.rc):
            return
        if run.operation.action.interval_ms:
            link.said[name] = (entry.outcome, entry.rc)
        else:
            del link.runs[name]
            self._release_if_quiet(link)
        if result.was_begun or run.operation.action.task not in START_LIKE:
            self._on_result(sanitize_result(run.operation, result), None)
        else:
            self._drop(run.operation)

    def closed(self, event: LineClosed) -> None:
        """A line ended, or never came about: the next tick dials again."""
        link = self._lines.get(event.line)
        if link is None:
            return
        if event.is_refused and link.is_of_bundle and link.taking is None:
            # A container ends with its service: nothing will come back that is worth the wait.
            self._give_up(link, f"{link.address} port {link.port}: {event.why}", is_failure=True)
        else:
            self._hang_up(link, event.why)

    def _tick(self) -> None:
        for link in list(self._links.values()):
            link.silent_ms += TICK_MS
            link.line_silent_ms += TICK_MS
            if link.silent_ms > max(link.patience_ms, PATIENCE_MS_MIN):
                why = f"{link.address} port {link.port}: {link.problem or 'no answer'}"
                self._give_up(link, why, is_failure=True)
            elif link.line and link.line_silent_ms <= REDIAL_MS:
                self._outlet.emit(Say(line=link.line, message=Beat()))
            else:
                self._hang_up(link, "no answer")
                self._dial(link)
        if self._links:
            self._outlet.set_timer(self._ticker, TICK_MS)

    def _dial(self, link: Link) -> None:
        self._numbers += 1
        link.line, link.line_silent_ms = self._numbers, 0
        self._lines[link.line] = link
        self._outlet.emit(
            Dial(line=link.line, node=link.hold.node, address=link.address, port=link.port),
            Say(line=link.line, message=Take(hold=link.hold, is_resumed=link.taking is None)),
        )

    def _hang_up(self, link: Link, why: str = "") -> None:
        if self._lines.pop(link.line, None) is None:
            return
        if why and why != link.problem:
            self._outlet.note("warning", "remote-line-down", f"{link.hold.node}: {why}")
        self._outlet.emit(HangUp(line=link.line))
        link.line, link.is_up, link.problem = 0, False, why

    def _say(self, link: Link, message: ToNode) -> None:
        if link.is_up:
            self._outlet.emit(Say(line=link.line, message=message))

    # Ends

    def end_invalid_leases(self, node: NodeName | None = None) -> None:
        """Give up each hold (or that of one node) that the log does not count, and never will."""
        for name in list(self._links) if node is None else [node]:
            link, row = self._links.get(name), self._state.remotes.get(NodeName(name))
            if link is None or link.ref in self._state.flights:
                continue
            if row is None or row.holder is None or row.hold != link.hold:
                self._give_up(link, "the cluster no longer uses it", is_failure=False)

    def end_refused_leases(self) -> None:
        """Results of ours took effect: give up the new holds that the log has refused."""
        self._new = [link for link in self._new if self._links.get(link.hold.node) is link]
        for link in self._new:
            self.end_invalid_leases(link.hold.node)
        self._new = [link for link in self._new if link.ref in self._state.flights]

    def _give_up(self, link: Link, why: str, *, is_failure: bool) -> None:
        """End a hold without the node's word. Where no monitor fails by it, it is started anew."""
        hold = link.hold
        self._outlet.note(
            "warning", "remote-given-up", f"closing the connection to {hold.node}: {why}"
        )
        lost = HoldChange(hold=hold, step=HoldStep.LOST)
        if link.taking is not None:
            self._answer(link.taking, RC_ERROR, reason=why)
        if link.releasing is not None:
            self._answer(link.releasing, RC_OK, lost)
        elif is_failure and link.monitors:
            self._answer(link.monitors.pop(min(link.monitors)), RC_ERROR, lost, reason=why)
        elif link.taking is None:
            self._forget_connection(hold.member, hold.node, lost)
        self._remove(link)

    def _forget_connection(
        self, member: NodeName, node: NodeName, change: HoldChange | None = None
    ) -> None:
        """Have it probed here, which finds it stopped."""
        rows = self._state.history_of(member).keys()
        forgets = {key for key in rows if key[0] == node} | {(node, f"{node}_last_0")}
        self._on_report(
            Reported(node=member, forgets=tuple(sorted(forgets)), is_expected=False, change=change)
        )

    def _remove(self, link: Link) -> None:
        self._hang_up(link)
        del self._links[link.hold.node]
        for operation in (*link.monitors.values(), *(run.operation for run in link.runs.values())):
            if self._state.core.value.level < WITH_REMOTES and operation.action.task in START_LIKE:
                # A member of an older release has joined, whose log keeps nothing of a lost hold.
                unknown, wall_ms = OperationOutcome.UNKNOWN, self._outlet.wall_ms
                result = plain_result(operation, unknown, RC_ERROR, wall_ms=wall_ms, reason=TOO_OLD)
                self._on_result(result, None)
            else:
                self._drop(operation)

    def _answer(
        self, operation: Operation, rc: int, change: HoldChange | None = None, *, reason: str = ""
    ) -> None:
        done, wall_ms = OperationOutcome.DONE, self._outlet.wall_ms
        self._on_result(plain_result(operation, done, rc, wall_ms=wall_ms, reason=reason), change)

    def _drop(self, operation: Operation) -> None:
        """End an operation without a row for the history."""
        outcome, wall_ms = OperationOutcome.CANCELLED, self._outlet.wall_ms
        self._on_result(plain_result(operation, outcome, RC_ERROR, wall_ms=wall_ms), None)
