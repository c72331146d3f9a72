"""List a service's files. Only those that have changed since the last scan are read."""

import hashlib
import os
import stat
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from msgspec import Struct, msgpack
from msgspec.structs import replace

from paceline.adapters.service_files.mounts import find_mount_points
from paceline.adapters.service_files.tree import (
    FOLDER_FLAGS,
    GONE,
    Tree,
    UnsupportedFileError,
    name_of,
    opened,
)
from paceline.model.errors import refusal
from paceline.model.service.file_paths import LEVELS_MAX, why_forbidden
from paceline.model.service.file_tree import (
    FILES_MAX,
    Entries,
    Entry,
    Folder,
    Listing,
    Scope,
    is_folder,
    pack_folder,
    parent_of,
    parents_of,
    path_text,
)
from paceline.services.files.scope import Coverage, excluder

RECENT_NS = 2_000_000_000
"""A file that was changed this recently can change again without getting another ctime."""


class Seen(Struct, frozen=True, kw_only=True, array_like=True):
    """What tells the next scan whether a folder's entries, or some of them, are still right."""

    signature: bytes
    stamps: bytes
    """By name, packed: a number from the inode and its ctime, which no user can set."""
    subfolders: list[bytes]
    skipped: list[bytes]


class Scanned(Struct, frozen=True, kw_only=True):
    """A listing, and what makes the next scan quick."""

    listing: Listing = Listing()
    seen: dict[bytes, Seen] = {}
    root_stamps: dict[bytes, int] = {}
    accounts: list[tuple[int, int, str]] = []
    mount_points: tuple[bytes, ...] = ()
    is_complete: bool = False


def resolve_roots(tree: Tree, paths: Iterable[str]) -> tuple[tuple[bytes, ...], list[str]]:
    """Return the real paths of declared ones, with the links to them, and what is left out."""
    roots, notes = set[bytes](), list[str]()
    for path in paths:
        found, link = tree.resolve(path.encode())
        if link:
            why = f"{path_text(link)} is a link that others than root can change; add the real path"
        elif not (why := why_forbidden(found[-1])):
            roots.update(each for each in found if not why_forbidden(each))
        notes += [f"{path_text(path.encode())} is left out: {why}"] * bool(why)
    return tuple(sorted(roots)), notes


def scan(
    tree: Tree, scope: Scope, last: Scanned, *, reading_s_max: float | None
) -> tuple[Scanned, list[bytes]]:
    """Return the files in a scope, and those that may have been written since the last scan.

    After `reading_s_max`, files that would have to be read are left for the next scan.
    Raises OSError, InvalidRequestError.
    """
    is_valid = all(tree.accounts.name_of(tag, x) == name for tag, x, name in last.accounts)
    walk = _Walk(tree, scope, last if is_valid else Scanned(), reading_s_max)
    covered = Coverage(scope)
    for root in (each for each in scope.roots if each in covered):
        walk.add_root(root)
    listing = Listing(
        scope=replace(scope, skipped=tuple(sorted(walk.skipped))),
        entries=Entries(walk.folders).changed(walk.roots),
        parents=walk.parents,
        mounts=tuple(sorted(walk.mounts)),
    )
    accounts = sorted((tag, x, name) for (tag, x), name in tree.accounts.names.items())
    found = Scanned(
        listing=listing,
        seen=walk.seen,
        root_stamps=walk.root_stamps,
        accounts=accounts,
        mount_points=walk.mount_points,
        is_complete=walk.is_complete and walk.mount_points == find_mount_points(tree, scope.roots),
    )
    return found, walk.unflushed


class _Walk:
    def __init__(
        self, tree: Tree, scope: Scope, last: Scanned, reading_s_max: float | None
    ) -> None:
        self._tree, self._is_excluded, self._last = tree, excluder(scope.excludes), last
        old = last.listing.scope
        self.mount_points = find_mount_points(tree, scope.roots)
        before = old.roots, old.excludes, last.mount_points
        self._is_same_scope = before == (scope.roots, scope.excludes, self.mount_points)
        self._reading_s_left = float("inf") if reading_s_max is None else reading_s_max
        self._settled_ns, self._count = time.time_ns() - RECENT_NS, 0
        self.folders: dict[bytes, Folder] = {}
        self.seen: dict[bytes, Seen] = {}
        self.roots: dict[bytes, Entry] = {}
        self.root_stamps: dict[bytes, int] = {}
        self.parents: dict[bytes, Entry] = {}
        self.skipped: set[bytes] = set()
        self.mounts = {x for x in self.mount_points if not Coverage(scope).is_excluded(x)}
        self.unflushed: list[bytes] = []
        self.is_complete = True

    def add_root(self, root: bytes) -> None:
        with _reading(root, self.skipped):
            for path in reversed((root, *parents_of(root))):
                with self._tree.folder(parent_of(path)) as folder:
                    status = os.lstat(name_of(path), dir_fd=folder)
                    if stat.S_ISDIR(status.st_mode) and status.st_dev != os.fstat(folder).st_dev:
                        self.mounts.add(path)
                    if path != root:
                        self.parents[path] = self._tree.read_entry(folder, name_of(path))
                    elif entry := self._entry(
                        folder, root, status, self._last.root_stamps.get(root)
                    ):
                        self.roots[root], self.root_stamps[root] = entry, self._stamp(status)
                        self.skipped.discard(root)
                        if is_folder(entry) and root not in self.seen:
                            self._descend(folder, root)

    def _descend(self, outer: int, path: bytes) -> None:
        with _reading(path, self.skipped), opened(name_of(path), FOLDER_FLAGS, outer) as folder:
            names = os.listdir(b"/proc/self/fd/%d" % folder)  # A descriptor would give text.
            self._count += len(names)
            if self._count > FILES_MAX:
                message = f"there are more than {FILES_MAX:,} files, at {path_text(path)}"
                raise refusal("too-many", f"{message}; exclude some folders")
            signature, seen = _signature(folder, names), self._last.seen.get(path)
            if seen is None or not (self._is_same_scope and signature == seen.signature != b""):
                seen = self._read_folder(folder, path, names, signature)
            elif known := self._last.listing.entries.folders.get(path):
                self.folders[path] = known
            self.seen[path] = seen
            self.skipped.update(seen.skipped)
            for inner in seen.subfolders:
                self._descend(folder, inner)

    def _read_folder(self, folder: int, path: bytes, names: list[bytes], signature: bytes) -> Seen:
        last, device = self._last.seen.get(path), os.fstat(folder).st_dev
        known = msgpack.decode(last.stamps, type=dict[bytes, int]) if last else {}
        entries, stamps, skipped = dict[bytes, Entry](), dict[bytes, int](), set[bytes]()
        for name in names:
            if self._is_excluded(inner := path + b"/" + name):
                continue
            with _reading(inner, skipped):
                status = os.lstat(name, dir_fd=folder)
                is_beyond = status.st_dev != device or inner.count(b"/") > LEVELS_MAX
                if inner in self.mount_points or (is_beyond and stat.S_ISDIR(status.st_mode)):
                    raise UnsupportedFileError()
                if entry := self._entry(folder, inner, status, known.get(name)):
                    entries[name], stamps[name] = entry, self._stamp(status)
        if entries:
            self.folders[path] = pack_folder(entries)
        return Seen(
            signature=signature if self.is_complete and all(stamps.values()) else b"",
            stamps=msgpack.encode(stamps),
            subfolders=[path + b"/" + name for name, x in entries.items() if is_folder(x)],
            skipped=sorted(skipped),
        )

    def _stamp(self, status: os.stat_result) -> int:
        return (
            status.st_ctime_ns ^ status.st_ino >> 1 if status.st_ctime_ns < self._settled_ns else 0
        )

    def _entry(
        self, folder: int, path: bytes, status: os.stat_result, stamp: int | None
    ) -> Entry | None:
        """Return a file's entry, or None if there is no time left to read it."""
        known = self._last.listing.entries.get(path)
        if known and stamp and stamp == self._stamp(status):
            return known
        if self._reading_s_left <= 0 and not known:
            self.is_complete = False
            return None
        began_s = time.monotonic()
        entry = self._tree.read_entry(folder, name_of(path))
        self.unflushed.append(path)
        # Only new files count: one that keeps changing would otherwise use up every scan.
        self._reading_s_left -= 0 if known else time.monotonic() - began_s
        return entry


def _signature(folder: int, names: list[bytes]) -> bytes:
    """Return what changes with any file in a folder. Most of a scan's time is spent here."""
    try:
        stamps = [
            (x := os.lstat(name, dir_fd=folder)).st_ctime_ns ^ x.st_ino >> 1 for name in names
        ]
    except OSError:
        return b""
    return hashlib.sha256(msgpack.encode((names, stamps))).digest()


@contextmanager
def _reading(path: bytes, skipped: set[bytes]) -> Iterator[None]:
    """Ignore a file that has just gone, and note one that cannot be synced."""
    try:
        yield
    except UnsupportedFileError:
        skipped.add(path)
    except OSError as error:
        if error.errno not in GONE:
            message = f"cannot read {path_text(path)}: {error.strerror}"
            raise refusal("file-not-read", message) from error
