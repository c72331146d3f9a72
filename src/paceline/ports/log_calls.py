"""The call that reads a resource's part of a node's logs. It is a row of `node_calls.CALLS`."""

from msgspec import Struct

from paceline.model.agents.resource_log import AgentRun, LogLine

RUNS_MAX, LINES_MAX = 20, 200
"""One answer has the newest so many. A run has at most 16 KiB."""


class ReadLogs(Struct, frozen=True, kw_only=True):
    """Read what was logged about these resources from `since_ms` until `until_ms` (0: now)."""

    resources: tuple[str, ...]
    since_ms: int = 0
    until_ms: int = 0


class LogsRead(Struct, frozen=True, kw_only=True):
    """The entries, oldest first and with secrets masked. `is_cut`: older ones were left out."""

    runs: tuple[AgentRun, ...] = ()
    lines: tuple[LogLine, ...] = ()
    is_cut: bool = False
