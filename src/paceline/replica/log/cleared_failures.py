"""Remember which copies were not serving when a cleanup or a refresh removed their history.

Until a resource has been probed again, the status shows what its activation record says
(`member.reporting.presumed`). But a failure ends no record, so a failed primary would be shown as
working. This list prevents that. It is not replicated, and only affects what is displayed.
"""

from paceline.model.activation import ActiveRole
from paceline.model.identifiers import NodeName
from paceline.model.serving import Service, services_by
from paceline.replica.log.history_rows import rows_by_resource
from paceline.replica.log.tables import State


class ClearedFailures:
    """The copies whose activation record claims more than their last results showed."""

    def __init__(self, state: State) -> None:
        """Start with no copies."""
        self._state = state
        self.copies: set[tuple[NodeName, str]] = set()
        """Pairs of a node and a resource. Added by `note_failed`, and removed by `forget_known`."""

    def note_failed(self) -> None:
        """Add the copies that do not serve in their recorded role. Call this before a cleanup."""
        rows = {
            node: rows_by_resource(row for _, row in table.items())
            for node, table in self._state.history.items()
        }
        for records in self._state.activations.values():
            for record in records:
                resource = record.resource  # Unlike the table's key, it has the instance number.
                offered = services_by(rows.get(record.node, {}).get(resource, ()))
                recorded = Service(resource, is_promotion=record.role is ActiveRole.PROMOTED)
                if offered is not None and recorded not in offered:
                    self.copies.add((record.node, resource))

    def forget_known(self) -> None:
        """Remove the copies that still have a history, or have one again."""
        self.copies = {each for each in self.copies if not self._has_result(*each)}

    def _has_result(self, node: NodeName, resource: str) -> bool:
        table = self._state.history.get(node)
        names = (f"{resource}_last_0", f"{resource}_last_failure_0")
        return table is not None and any(table.get((resource, name)) for name in names)
