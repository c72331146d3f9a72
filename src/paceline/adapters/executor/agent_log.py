"""`agents.log`: everything that agents print on this node, whether they succeed or fail.

    2026-11-23T06:12:55.123+00:00 db promote: done, rc=0, 1520 ms
    2026-11-23T06:12:55.123+00:00 db promote> INFO: Promote complete

A thread writes the file, so a full or slow disk loses output and never stalls the daemon.
"""

import contextlib
import os
import re
import threading
from datetime import UTC, datetime
from pathlib import Path

from paceline.adapters.executor.results import Answer
from paceline.adapters.thread_pool import start_threads
from paceline.model.agents.agent_output import AGENT_LOG_FILES, LEFT_OUT, shortened
from paceline.model.agents.symptoms import explaining_lines
from paceline.model.text.plain_text import as_plain_text

FILE_BYTES_MAX = 8 * 1024 * 1024
"""A larger file replaces the previous one, and a new one begins."""
FILE_MODE = 0o640
RUN_CHARACTERS_MAX = 16 * 1024
"""How much of one run is kept: its start and its end."""
WAITING_RUNS_MAX = 1000
_AGENTS_TIME = re.compile(r"^[A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d +", re.MULTILINE)
"""The time that `ocf_log` puts before each line."""


def without_times(output: str) -> str:
    """Return an agent's output without the times of its lines, so that runs can be compared."""
    return _AGENTS_TIME.sub("", output)


def _kept(output: str) -> str:
    """Return the start and the end of a long output, and the explaining lines between them."""
    kept = shortened(output, RUN_CHARACTERS_MAX)
    if len(output) <= RUN_CHARACTERS_MAX:
        return kept
    between = [line for line in explaining_lines(output) if line not in kept]
    return kept.replace(LEFT_OUT, LEFT_OUT.join(("", *between, "")), 1)


class AgentLog:
    """Appends the output of agents to the file, and keeps the previous file."""

    def __init__(self, folder: Path) -> None:
        """Write to `folder`, which is made when first needed."""
        self._previous, self._path = (folder / name for name in AGENT_LOG_FILES)
        self._writer = start_threads("agent-log")
        self._room = threading.Semaphore(WAITING_RUNS_MAX)

    def add(self, resource: str, task: str, answer: Answer, *, wall_ms: int) -> None:
        """Queue the output of one run. A run that printed nothing leaves no line."""
        if not answer.output.strip() or not self._room.acquire(blocking=False):
            return
        time = datetime.fromtimestamp(wall_ms / 1000, UTC).astimezone()
        head = f"{time.isoformat(timespec='milliseconds')} {resource} {task}"
        result = f"{answer.outcome.value}, rc={answer.rc}, {answer.exec_ms} ms"
        self._writer.submit(self._write, head, result, _kept(answer.output))

    def flush(self) -> None:
        """Wait until all that is queued is written. Blocks."""
        self._writer.submit(lambda: None).result()

    def _write(self, head: str, result: str, output: str) -> None:
        self._room.release()
        lines = [f"{head}: {result}"]
        lines += (f"{head}> {line}" for line in output.splitlines() if line.strip())
        text = "".join(f"{as_plain_text(line)}\n" for line in lines)
        with contextlib.suppress(OSError):  # The operation's result does not depend on its log.
            self._path.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
            flags = os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_CLOEXEC
            with open(os.open(self._path, flags, FILE_MODE), "ab") as file:
                file.write(text.encode(errors="replace"))
                is_full = file.tell() >= FILE_BYTES_MAX
            if is_full:
                self._path.rename(self._previous)
