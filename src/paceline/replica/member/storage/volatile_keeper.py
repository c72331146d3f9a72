"""Decide when this member writes its volatile state to /run.

The next daemon of the same boot starts from that file, so a restart needs no other member to tell
it the node states and attributes. `log.volatile_state` defines the content. The write has the first
turn of an event, so it comes before any `Hello` that the event causes.
"""

from paceline.model.identifiers import NodeId
from paceline.replica.effects import KeepVolatile
from paceline.replica.identity import Identity
from paceline.replica.log.log import Log
from paceline.replica.log.volatile_state import encode_volatile
from paceline.replica.member.fencing.watchdog import OwnWatchdog
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.remotes.remote_addresses import RemoteAddresses
from paceline.replica.member.shutdown.disarming import Disarming
from paceline.replica.member.storage.inherited_failures import InheritedFailures

RECORDS_DELAY_MS = 1000
"""The delay of a write if only activation records have changed, as thousands can in a row.

Losing that write is safe. Only a reachable node gains records, and the next daemon treats such a
node as unheard: it starts nothing until that node has reported or is fenced. But a remote node's
address may lead to another machine by then, so no write is delayed once a remote node was reached.
"""


class VolatileKeeper:
    """Writes the volatile state after each event that has changed it."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        failures: InheritedFailures,
        watchdog: OwnWatchdog,
        addresses: RemoteAddresses,
        disarming: Disarming,
    ) -> None:
        """Begin with the state that an earlier daemon left, if any."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._failures = failures
        self._watchdog = watchdog
        self._addresses = addresses
        self._disarming = disarming
        self._written, self._records_written = self._change_markers(), log.state.activations.changes
        """The change markers, and the records' change counter, at the last write or at startup."""
        self._timer = Timer(
            name="volatile-state", owner=lambda: self._write(self._change_markers())
        )

    def keep(self) -> None:
        """Write the state now if it has changed, or soon if only activation records have."""
        if (markers := self._change_markers()) != self._written:
            self._write(markers)
        elif self._log.state.activations.changes != self._records_written:
            if self._addresses.find_reached():
                self._write(markers)
            else:
                self._outlet.set_timer_once(self._timer, RECORDS_DELAY_MS)

    def _change_markers(self) -> tuple[object, ...]:
        """Return a cheap value that changes whenever the state does, apart from the records."""
        state = self._log.state
        tables = (
            state.nodes,
            state.remotes,
            state.attributes,
            state.private_attributes,
            state.watchdogs,
            state.witnesses,
            state.locks,
        )
        return (
            *(table.changes for table in tables),
            state.fencing.value,
            state.core.value.is_seen_deadline_over,
            state.core.value.level,
            self._joining(),
            self._failures.to_keep(),
            self._watchdog.is_bound,
            self._disarming.has_note,
        )

    def _joining(self) -> tuple[NodeId, ...]:
        """Return the other nodes with which a view is forming. They no longer count as down."""
        members = self._log.hellos.members if self._log.view is None else ()
        return tuple(each.node_id for each in members if each.node_id != self._identity.node_id)

    def _write(self, markers: tuple[object, ...]) -> None:
        state = self._log.state
        self._written, self._records_written = markers, state.activations.changes
        self._outlet.cancel_timer(self._timer)
        content = encode_volatile(
            state,
            self._identity.boot_id,
            self._joining(),
            self._failures.to_keep(),
            is_bound=self._watchdog.is_bound,
            has_note=self._disarming.has_note,
        )
        self._outlet.emit(KeepVolatile(content=content))
