"""Files touched and programs run with a user's rights, not with ours (which are root's)."""

import os
from collections.abc import Mapping, Sequence

from paceline.adapters.process.run_command import Completed, run_bounded
from paceline.adapters.process.user_ids import UserIds, rights_of
from paceline.ports.report_files import ReportFiles
from paceline.ports.text_files import TextFiles

SETPRIV = "/usr/bin/setpriv"
"""Of util-linux, which every system has."""
ENV = "/usr/bin/env"
"""Of coreutils; `-S` is there since 8.30."""


def words_as_user(words: Sequence[str], ids: UserIds) -> tuple[str, ...]:
    """Return the words that run a program as this user and nothing more, whoever runs them.

    Their environment reaches a program that is still root. If a user has any say in the names of
    the variables, use `run_as_user`.
    """
    if ids.uid == os.geteuid():
        return tuple(words)
    groups = ",".join(str(group) for group in ids.groups)
    chosen = f"--groups={groups}" if groups else "--clear-groups"
    return (SETPRIV, f"--reuid={ids.uid}", f"--regid={ids.gid}", chosen, "--", *words)


def run_as_user(
    words: Sequence[str], environment: Mapping[str, str], ids: UserIds, timeout_ms: int
) -> Completed:
    """Run a program as this user, with an environment that nothing sees before root is dropped.

    The loader of `setpriv` would obey `LD_PRELOAD` as root, and arguments are visible to all
    users. So each `NAME=VALUE` travels as the value of a numbered variable, and `env` unpacks it.

    Its background jobs run on. Their output is dropped, because it may hold the secrets.
    """
    packed = {
        f"PACELINE_PASSED_{number}": f"{name}={value}"
        for number, (name, value) in enumerate(environment.items())
        if name
    }
    unpacking = " ".join(("-i", "--", *(f"${{{name}}}" for name in packed)))
    # `env` would take a path with "=" for one more variable; this `setpriv` only executes it.
    program = (SETPRIV, "--", *words) if "=" in words[0] else words
    argv = words_as_user((ENV, "-S", unpacking, *program), ids)
    return run_bounded(argv, packed, timeout_ms, job_label="")


class UserFiles:
    """Text files as a user may read and write them.

    It changes the whole process's effective user for a moment: for processes that do one thing at
    a time (the child that serves one command).
    """

    def __init__(self, files: TextFiles, ids: UserIds) -> None:
        """Wrap `files`."""
        self._files, self._ids = files, ids

    def read(self, path: str, *, bytes_max: int | None = None) -> str:
        """Return the text."""
        with rights_of(self._ids):
            return self._files.read(path, bytes_max=bytes_max)

    def write(self, path: str, text: str) -> None:
        """Replace the file as a whole."""
        with rights_of(self._ids):
            self._files.write(path, text)

    def names_in(self, path: str) -> tuple[str, ...] | None:
        """Return the names in a folder; None where the path is no folder."""
        with rights_of(self._ids):
            return self._files.names_in(path)

    def exists(self, path: str) -> bool:
        """Say whether there is such a file."""
        with rights_of(self._ids):
            return self._files.exists(path)


class UserReportFiles:
    """Archives and keys as a user may read and write them; like `UserFiles`."""

    def __init__(self, files: ReportFiles, ids: UserIds) -> None:
        """Wrap `files`."""
        self._files, self._ids = files, ids

    def collect(self, since_ms: int, until_ms: int) -> tuple[tuple[str, bytes], ...]:
        """Return those logs that he may read."""
        with rights_of(self._ids):
            return self._files.collect(since_ms, until_ms)

    def read_agent_log(self) -> bytes:
        """Return the agents' output, if the user may read it."""
        with rights_of(self._ids):
            return self._files.read_agent_log()

    def write(self, path: str, content: bytes, *, replaces: bool = False) -> None:
        """Write a file of his."""
        with rights_of(self._ids):
            self._files.write(path, content, replaces=replaces)

    def read(self, path: str, *, bytes_max: int) -> bytes:
        """Return a file that he may read."""
        with rights_of(self._ids):
            return self._files.read(path, bytes_max=bytes_max)
