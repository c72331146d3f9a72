"""Decide when this member writes its volatile state to /run (`log.volatile_state`)."""

from paceline.model.identifiers import NodeId
from paceline.replica.effects import KeepVolatile
from paceline.replica.identity import Identity
from paceline.replica.log.log import Log
from paceline.replica.log.volatile_state import encode_volatile
from paceline.replica.member.inherited_failures import InheritedFailures
from paceline.replica.member.outlet import Outlet, Timer

RECORDS_DELAY_MS = 1000
"""How long a change of activation records alone waits; thousands of them can come in a row.

Losing it is safe: only a node that is in reach gains records, and that comes back as unheard.
"""


class VolatileKeeper:
    """Writes after every event that changed something, and before this member's next Hello."""

    def __init__(
        self, identity: Identity, log: Log, outlet: Outlet, failures: InheritedFailures
    ) -> None:
        """Begin with the state that an earlier daemon left, if any."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._failures = failures
        self._written, self._records_written = self._marks(), log.state.activations.changes
        self._timer = Timer(name="volatile-state", owner=self._write)

    def keep(self) -> None:
        """Write the state if it has changed."""
        if self._marks() != self._written:
            self._write()
        elif self._log.state.activations.changes != self._records_written:
            self._outlet.set_timer_once(self._timer, RECORDS_DELAY_MS)

    def _marks(self) -> tuple[object, ...]:
        """Return what tells cheaply whether anything but the records has changed."""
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
        )

    def _joining(self) -> tuple[NodeId, ...]:
        members = self._log.hellos.members if self._log.view is None else ()
        return tuple(each.node_id for each in members if each.node_id != self._identity.node_id)

    def _write(self) -> None:
        state = self._log.state
        self._written, self._records_written = self._marks(), state.activations.changes
        self._outlet.cancel_timer(self._timer)
        content = encode_volatile(
            state, self._identity.boot_id, self._joining(), self._failures.to_keep()
        )
        self._outlet.emit(KeepVolatile(content=content))
