"""Logs and configuration of this node, for a report or for `logs`."""

import errno
import os
import re
import sys
from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from lxml import etree
from msgspec.structs import replace

from paceline.adapters.node_paths import CIB_NAME, OLDER_FOLDER, SUPERSEDED_FOLDER, node_paths
from paceline.adapters.storage.durable_files import write_private
from paceline.adapters.storage.local_files import read_bytes
from paceline.cib.access.masking import find_secrets, secrets_of_document
from paceline.cib.tree import Element, parse_cib
from paceline.model.agents.agent_output import AGENT_LOG_FILES
from paceline.model.agents.resource_log import DAEMON_LOG_FILE, find_lines, find_runs
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.secrecy.masking import Secrets
from paceline.ports.log_calls import LINES_MAX, RUNS_MAX, LogsRead, ReadLogs

FILE_BYTES_MAX = 20 * 1024 * 1024
"""Of each file its last bytes: what happened last is what people ask about."""
FILES_MAX = 200
LOG_FOLDERS = ("/var/log/paceline", "/var/log/corosync", "/var/log/cluster")
CONFIGURATION = "/etc/corosync/corosync.conf"
_TIME = re.compile(rb"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}[+-]\d\d:\d\d(?= )")
"""What the lines of paceline.log begin with."""


class LocalReportFiles:
    """Reads from the usual places."""

    def __init__(self, environment: Mapping[str, str]) -> None:
        """Look where the settings in the environment say, else where systems put it."""
        own = environment.get("PACELINE_LOG_DIR")
        self._folders = tuple(Path(each) for each in ((own,) if own else ()) + LOG_FOLDERS)
        self._configuration = Path(environment.get("PACELINE_COROSYNC_CONF") or CONFIGURATION)
        self._paths = node_paths(environment)

    def collect(self, since_ms: int, until_ms: int) -> tuple[tuple[str, bytes], ...]:
        """Return logs of that time, and corosync.conf, without secrets."""
        found = [_read(self._configuration)] if self._configuration.exists() else []
        for path in self._logs(since_ms):
            if len(found) >= FILES_MAX:
                found.append(("more-files-were-left-out", b""))
                break
            name, content = _read(path)
            found.append((name, lines_between(content, since_ms, until_ms)))
        secrets = self._known_secrets()
        return tuple((name, secrets.mask_all(content)) for name, content in found)

    def _known_secrets(self) -> Secrets:
        """Return what `cibsecret` keeps, and the secrets of every configuration on this disk.

        A log outlives a password, and a report is also made while the cluster is down.
        """
        state, values = self._paths.state, set[str]()
        for path in _files_in(self._paths.secrets):
            with suppress(OSError):
                values.add(path.read_text(encoding="utf-8", errors="replace"))
        for path in (*_files_in(state / OLDER_FOLDER), *_files_in(state / SUPERSEDED_FOLDER)):
            values.update(secrets_of_document(_read_cib(path)))
        return find_secrets(_read_cib(state / CIB_NAME), more=values)

    def _logs(self, since_ms: int) -> Iterator[Path]:
        for folder in self._folders:
            if folder.is_dir():
                for path in sorted(folder.rglob("*")):
                    if path.is_file() and path.stat().st_mtime_ns // 1_000_000 >= since_ms:
                        yield path

    def read_agent_log(self) -> bytes:
        """Return what is kept of the agents' output, oldest first. Raises OSError."""
        parts = []
        for name in AGENT_LOG_FILES:
            with suppress(FileNotFoundError):
                parts.append((self._folders[0] / name).read_bytes())
        return b"".join(parts)

    def read_logs(self, asked: ReadLogs) -> LogsRead:
        """Return what the two logs have about some resources. Raises InvalidRequestError."""
        try:
            agents = self.read_agent_log().decode(errors="replace")
        except OSError as problem:
            text = f"unable to read {problem.filename}: {problem.strerror}"
            raise refusal("log-unreadable", text) from problem
        paths = (self._folders[0] / f"{DAEMON_LOG_FILE}{suffix}" for suffix in (".1", ""))
        daemon = b"".join(_read(each)[1] for each in paths if each.exists()).decode(
            errors="replace"
        )
        wanted = range(asked.since_ms, (asked.until_ms or sys.maxsize) + 1)
        runs = [each for each in find_runs(agents, asked.resources) if each.time_ms in wanted]
        lines = [each for each in find_lines(daemon, asked.resources) if each.time_ms in wanted]
        secrets = self._known_secrets() if runs or lines else Secrets()

        def masked(text: str) -> str:
            return secrets.mask_all(text.encode()).decode()

        return LogsRead(
            runs=tuple(replace(each, output=masked(each.output)) for each in runs[-RUNS_MAX:]),
            lines=tuple(replace(each, text=masked(each.text)) for each in lines[-LINES_MAX:]),
            is_cut=len(runs) > RUNS_MAX or len(lines) > LINES_MAX,
        )

    def write(self, path: str, content: bytes, *, replaces: bool = False) -> None:
        """Write the report. Raises OSError where it exists already, unless it `replaces` it."""
        if not replaces and os.path.lexists(path):
            raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST), path)
        try:
            write_private(Path(path), content)
        except OSError as problem:  # Name the file that was asked for, not the temporary one.
            raise OSError(problem.errno, problem.strerror, path) from problem

    def read(self, path: str, *, bytes_max: int) -> bytes:
        """Return an archive. Raises OSError, ValueError where it is larger than `bytes_max`."""
        with Path(path).open("rb") as file:
            content = file.read(bytes_max + 1)
        if len(content) > bytes_max:
            raise ValueError(f"it is larger than {bytes_max} bytes")
        return content


def _files_in(folder: Path) -> list[Path]:
    try:
        return sorted(folder.iterdir())
    except OSError:
        return []


def _read_cib(path: Path) -> Element:
    """Return a stored configuration, or an empty one if it is missing, damaged or not ours."""
    try:
        return parse_cib(read_bytes(str(path)))
    except (OSError, ValueError, InvalidRequestError):
        return etree.Element("cib")


def _read(path: Path) -> tuple[str, bytes]:
    name = str(path).lstrip("/")
    try:
        with path.open("rb") as file:
            size = file.seek(0, os.SEEK_END)
            file.seek(max(0, size - FILE_BYTES_MAX))
            content = file.read(FILE_BYTES_MAX)
    except OSError as problem:
        return f"{name}.unreadable", str(problem).encode()
    return name, content


def lines_between(content: bytes, since_ms: int, until_ms: int) -> bytes:
    """Return the lines of that time, where lines begin with one as our log's do.

    A line without a time goes with the one before it; a file without any is returned whole.
    """
    kept, is_wanted = [], True
    for line in content.splitlines(keepends=True):
        stamp = _TIME.match(line)
        if stamp:
            time_ms = int(datetime.fromisoformat(stamp[0].decode()).timestamp() * 1000)
            is_wanted = since_ms <= time_ms <= until_ms
        if is_wanted:
            kept.append(line)
    return b"".join(kept)
