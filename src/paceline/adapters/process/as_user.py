"""Files touched and programs run with a user's rights, not with ours (which are root's)."""

import contextlib
import os
import pwd
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from paceline.adapters.process.import_rights import keep_rights_for_imports
from paceline.adapters.process.run_command import Completed, run_bounded
from paceline.ports.report_files import ReportFiles
from paceline.ports.text_files import TextFiles

SETPRIV = "/usr/bin/setpriv"
"""Of util-linux, which every system has."""
ENV = "/usr/bin/env"
"""Of coreutils; `-S` is there since 8.30."""


@dataclass(frozen=True, slots=True, kw_only=True)
class UserIds:
    """A user's numbers."""

    uid: int
    gid: int
    groups: tuple[int, ...]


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
    """
    packed = {
        f"PACELINE_PASSED_{number}": f"{name}={value}"
        for number, (name, value) in enumerate(environment.items())
        if name
    }
    unpacking = " ".join(("-i", "--", *(f"${{{name}}}" for name in packed)))
    # `env` would take a path with "=" for one more variable; this `setpriv` only executes it.
    program = (SETPRIV, "--", *words) if "=" in words[0] else words
    return run_bounded(words_as_user((ENV, "-S", unpacking, *program), ids), packed, timeout_ms)


def ids_of(user: str) -> UserIds | None:
    """Return a user's numbers; None where there is no such user."""
    try:
        account = pwd.getpwnam(user)
    except KeyError:
        return None
    groups = tuple(os.getgrouplist(user, account.pw_gid))
    return UserIds(uid=account.pw_uid, gid=account.pw_gid, groups=groups)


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


@contextlib.contextmanager
def rights_of(ids: UserIds) -> Iterator[None]:
    """Change the effective user of the whole process, until the block ends.

    Imports in the block keep our rights, because the user may be unable to read the installation.
    Blocks cannot be nested, and no other thread may open files or import meanwhile.
    """
    groups, gid, uid = os.getgroups(), os.getegid(), os.geteuid()
    with keep_rights_for_imports():
        os.setgroups(ids.groups)
        try:
            os.setegid(ids.gid)
            os.seteuid(ids.uid)
            yield
        finally:
            os.seteuid(uid)
            os.setegid(gid)
            os.setgroups(groups)
