"""Remember which copies were not serving when a cleanup or a refresh removed their history.

A failure ends no activation record. So until the next probe, the record alone would show a failed
primary as a working one (`replica.member.presumed`). This is not replicated, and decides nothing.
"""

from paceline.model.activation import ActiveRole
from paceline.model.identifiers import NodeName
from paceline.model.serving import Service, services_by
from paceline.replica.log.history_rows import rows_by_resource
from paceline.replica.log.tables import State


class ClearedFailures:
    """The copies whose record says more than their last results did."""

    def __init__(self, state: State) -> None:
        """Begin with none."""
        self._state = state
        self.copies: set[tuple[NodeName, str]] = set()
        """Each is a node and a resource."""

    def note_failed(self) -> None:
        """Call this before any history is cleared."""
        rows = {
            node: rows_by_resource(row for _, row in table.items())
            for node, table in self._state.history.items()
        }
        for resource, records in self._state.activations.items():
            for record in records:
                offered = services_by(rows.get(record.node, {}).get(resource, ()))
                recorded = Service(resource, is_promotion=record.role is ActiveRole.PROMOTED)
                if offered is not None and recorded not in offered:
                    self.copies.add((record.node, resource))

    def forget_known(self) -> None:
        """Forget the copies that still have a history, or have one again."""
        self.copies = {each for each in self.copies if not self._has_result(*each)}

    def _has_result(self, node: NodeName, resource: str) -> bool:
        table = self._state.history.get(node)
        names = (f"{resource}_last_0", f"{resource}_last_failure_0")
        return table is not None and any(table.get((resource, name)) for name in names)
