"""Store this node's activation records in /run, one file for each resource.

A file is written before the agent starts, so a daemon that restarts knows what may be running and
with which agent and parameters. A boot clears /run, and ends everything that ran.
"""

import msgspec

from paceline.adapters.storage.boot_files import BootFiles
from paceline.model.activation import Activation
from paceline.model.operation import Operation
from paceline.model.plan import PlannedAction
from paceline.model.status import OperationOutcome
from paceline.replica.activations import NodeActivations, activated_by, as_started, begun_by


class StartedBook:
    """The activation records of this node, kept in step with their files."""

    def __init__(self, files: BootFiles) -> None:
        """Read what earlier daemons of this boot left in `files`. Raises OSError."""
        self._files = files
        decoder = msgspec.json.Decoder(Activation)
        records: list[Activation] = []
        for name in (each for each in files.names() if each.endswith(".json")):
            try:
                records.append(decoder.decode(files.read(name) or b""))
            except msgspec.DecodeError:  # torn: its daemon was killed before it started anything
                files.remove(name)
        self._records = NodeActivations(tuple(records))

    def started(self) -> tuple[Activation, ...]:
        """Return the records, by resource."""
        return self._records.all()

    def as_started(self, operation: Operation) -> Operation:
        """Return the operation with the agent and parameters that its resource runs with."""
        action = as_started(operation.action, self._records.find(operation.action))
        return msgspec.structs.replace(operation, action=action)

    def begins(self, action: PlannedAction) -> bool:
        """Record an operation before its agent runs; return whether there was no record.

        Raises OSError for a start or promotion, and then the agent must not run. Anything else is
        safer run than held back.
        """
        known = self._records.find(action)
        try:
            if (record := begun_by(action, known)) is not None:
                self._write(record)
        except OSError:
            if activated_by(action, known) is not None:
                raise
        return self._records.begin(action)

    def ended(
        self, action: PlannedAction, outcome: OperationOutcome, rc: int, *, is_first: bool = False
    ) -> None:
        """Apply what an operation's result proves. Raises OSError."""
        before = self._records.find(action)
        self._records.end(action, outcome, rc, is_first=is_first)
        after = self._records.find(action)
        if after is None and before is not None:
            self._files.remove(_file_name(action.resource))
        elif after is not None and after != before:
            self._write(after)

    def _write(self, record: Activation) -> None:
        self._files.write(_file_name(record.resource), msgspec.json.encode(record))


def _file_name(resource: str) -> str:
    return f"{resource.replace('/', '_')}.json"
