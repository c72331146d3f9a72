"""Pick one resource's part out of a node's logs: its agent's output, and the daemon's lines.

`adapters.executor.agent_log` and `daemon.notes` write these logs. Each line begins with its time.
"""

import re
from collections.abc import Collection, Iterator
from datetime import datetime

from msgspec import Struct

from paceline.model.identifiers import base_name

DAEMON_LOG_FILE = "paceline.log"
_AGENT_LINE = re.compile(r"(?P<resource>\S+) (?P<task>[^>]*?)(?P<mark>[:>]) (?P<text>.*)")
_DAEMON_LINE = re.compile(r"\S+ (?P<level>[a-z]+): (?P<text>.*)")


class AgentRun(Struct, frozen=True, kw_only=True):
    """One run of an agent that printed something. `time_ms` is when it ended."""

    time_ms: int
    resource: str
    task: str
    result: str
    output: str


class LogLine(Struct, frozen=True, kw_only=True):
    """One line of the daemon's log. `level` is debug, info, notice, warning or error."""

    time_ms: int
    level: str
    text: str


def find_runs(log: str, resources: Collection[str]) -> list[AgentRun]:
    """Return the runs of these resources in an agent log, oldest first."""
    found: list[tuple[int, re.Match[str], list[str]]] = []
    for time_ms, rest in _lines_naming(log, resources):
        line = _AGENT_LINE.fullmatch(rest)
        if line is None or base_name(line["resource"]) not in resources:
            continue
        if line["mark"] == ":":
            found.append((time_ms, line, []))
        elif found and found[-1][0] == time_ms:
            found[-1][2].append(line["text"])
    return [
        AgentRun(
            time_ms=time_ms,
            resource=head["resource"],
            task=head["task"],
            result=head["text"],
            output="\n".join(output),
        )
        for time_ms, head, output in found
    ]


def find_lines(log: str, resources: Collection[str]) -> list[LogLine]:
    """Return the lines of a daemon log that name one of these resources, oldest first."""
    named = re.compile(rf"(?<![\w.-])(?:{'|'.join(map(re.escape, resources))})(?![\w-]|\.\w)")
    return [
        LogLine(time_ms=time_ms, level=line["level"], text=line["text"])
        for time_ms, rest in _lines_naming(log, resources)
        if (line := _DAEMON_LINE.fullmatch(rest)) and named.search(line["text"])
    ]


def _lines_naming(log: str, resources: Collection[str]) -> Iterator[tuple[int, str]]:
    """Yield the time and the rest of each line. A line that a crash has damaged is skipped."""
    for line in log.split("\n"):
        if any(name in line for name in resources):
            stamp, _, rest = line.partition(" ")
            try:
                yield round(datetime.fromisoformat(stamp).timestamp() * 1000), rest
            except ValueError:
                continue
