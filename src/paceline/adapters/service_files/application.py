"""Observe what the programs of this node do with a service's files. Source: proc(5)."""

import os
import pwd
import stat
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

from paceline.adapters.service_files.scanner import resolve_roots
from paceline.adapters.service_files.tree import Tree, name_of
from paceline.model.service.file_tree import ACL_GROUP, ACL_USER, Entry, Harm, Kind, Listing, Step
from paceline.ports.file_calls import Usage
from paceline.services.files.protection import Application, find_harm, main_file_of
from paceline.services.files.scope import Regions

_SQLITE_HEADER = b"SQLite format 3\0"
"""Source: sqlite.org/fileformat.html."""


def find_configuration(tree: Tree, usage: Usage) -> Regions:
    """Return which paths are configuration. All others are content."""
    configuration, content = (
        resolve_roots(tree, each)[0] for each in (usage.configuration, usage.content)
    )
    return Regions(dict.fromkeys(content, False) | dict.fromkeys((b"/etc", *configuration), True))


def assess(
    tree: Tree, usage: Usage, steps: Sequence[Step], unsynced: Iterable[bytes], listing: Listing
) -> dict[bytes, Harm]:
    """Return the steps that would need the user's consent now, if this node is the active one."""
    if not steps:
        return {}
    users, groups = {*usage.writers, *_service_users(tree)}, set[str]()
    for user in users:
        with suppress(KeyError):
            numbers = os.getgrouplist(user, pwd.getpwnam(user)[3])
            groups.update(tree.accounts.name_of(ACL_GROUP, each) for each in numbers)
    paths = {path for each in steps for path in (each.path, main_file_of(each.path))}
    application = Application(
        users=users,
        groups=groups,
        open_files=find_open(tree, paths),
        is_database=partial(_is_sqlite, tree),
    )
    return find_harm(steps, {*unsynced}, listing, application, find_configuration(tree, usage))


def _is_sqlite(tree: Tree, path: bytes) -> bool:
    with suppress(OSError), tree.file(path) as file:
        return os.read(file, len(_SQLITE_HEADER)) == _SQLITE_HEADER
    return False


def find_changed(tree: Tree, files: Iterable[tuple[bytes, Entry | None]]) -> Iterator[bytes]:
    """Yield the files that have been written or deleted since they had these entries."""
    for path, entry in files:
        if entry and entry.kind is Kind.FILE:
            status = tree.find_status(path)
            if not status or (status.st_size, status.st_mtime_ns) != (entry.size, entry.mtime_ns):
                yield path


def find_open(tree: Tree, paths: Iterable[bytes]) -> set[bytes]:
    """Return the files that a process has open for writing, also one in a container."""
    by_name: dict[bytes, list[bytes]] = {}
    for path in paths:
        by_name.setdefault(name_of(path), []).append(path)
    found = set[bytes]()
    for link in _descriptors(tree) if by_name else ():
        with suppress(OSError):
            # The name comes first: asking about another file could hang on a dead NFS server.
            named = by_name.get(name_of(os.readlink(link)))
            if named and os.lstat(link).st_mode & stat.S_IWUSR:
                status = Path(os.fsdecode(link)).stat()
                statuses = ((path, tree.find_status(path)) for path in named)
                found.update(path for path, x in statuses if x and os.path.samestat(x, status))
    return found


def _processes(tree: Tree) -> list[bytes]:
    top = os.fsencode(tree.root / "proc")
    with suppress(FileNotFoundError):
        return [top + b"/" + each for each in os.listdir(top) if each.isdigit()]
    return []


def _descriptors(tree: Tree) -> Iterator[bytes]:
    for folder in (each + b"/fd/" for each in _processes(tree)):
        with suppress(OSError):
            yield from (folder + each for each in os.listdir(folder))


def _service_users(tree: Tree) -> set[str]:
    """Return who runs systemd's services, such as the pools of PHP-FPM. Logins do not count."""
    numbers = set[int]()
    for process in (Path(os.fsdecode(each)) for each in _processes(tree)):
        with suppress(OSError):
            number = process.stat().st_uid
            if number and b"/system.slice/" in (process / "cgroup").read_bytes():
                numbers.add(number)
    return {tree.accounts.name_of(ACL_USER, each) for each in numbers}
