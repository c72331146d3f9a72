"""List a service's files. Only those that have changed since the last scan are read."""

import os
import stat
import time
from collections.abc import Iterable

from msgspec import Struct

from paceline.adapters.service_files.tree import (
    FOLDER_FLAGS,
    GONE,
    Tree,
    UnsupportedFileError,
    name_of,
    opened,
)
from paceline.model.errors import refusal
from paceline.model.service.file_tree import (
    FILES_MAX,
    Entry,
    Listing,
    Scope,
    is_folder,
    parent_of,
    parents_of,
    path_text,
)
from paceline.services.files.scope import Coverage, excluder, why_forbidden

DEPTH_MAX = 100
"""Each level of folders takes a descriptor."""
RECENT_NS = 2_000_000_000
"""A file that was changed this recently can change again without getting another ctime."""


class Scanned(Struct, frozen=True, kw_only=True):
    """A listing, and what tells the next scan whether each entry is still right."""

    listing: Listing = Listing()
    stamps: list[int] = []
    """From the inode number and the ctime, which no user can set; in the order of the entries."""
    accounts: list[tuple[int, int, str]] = []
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


def scan(tree: Tree, scope: Scope, last: Scanned, *, reading_s_max: float | None) -> Scanned:
    """Return the files in a scope. Raises OSError, InvalidRequestError.

    After `reading_s_max`, files that would have to be read are left for the next scan.
    """
    is_valid = all(tree.accounts.name_of(tag, x) == name for tag, x, name in last.accounts)
    walk = _Walk(tree, scope, last if is_valid else Scanned(), reading_s_max)
    covered = Coverage(scope)
    for root in (each for each in scope.roots if each in covered):
        walk.add_root(root)
    listing = Listing(
        scope=Scope(
            roots=scope.roots, excludes=scope.excludes, skipped=tuple(sorted(walk.skipped))
        ),
        entries=walk.entries,
        parents=walk.parents,
        mounts=tuple(sorted(walk.mounts)),
    )
    accounts = sorted((tag, x, name) for (tag, x), name in tree.accounts.names.items())
    return Scanned(
        listing=listing, stamps=walk.stamps, accounts=accounts, is_complete=walk.is_complete
    )


class _Walk:
    def __init__(
        self, tree: Tree, scope: Scope, last: Scanned, reading_s_max: float | None
    ) -> None:
        self._tree, self._is_excluded = tree, excluder(scope.excludes)
        self._known = last.listing.entries
        self._known_stamps = dict(zip(self._known, last.stamps, strict=True))
        self._reading_s_left = float("inf") if reading_s_max is None else reading_s_max
        self._settled_ns = time.time_ns() - RECENT_NS
        self.entries: dict[bytes, Entry] = {}
        self.parents: dict[bytes, Entry] = {}
        self.stamps: list[int] = []
        self.skipped: set[bytes] = set()
        self.mounts: set[bytes] = set()
        self.is_complete = True

    def add_root(self, root: bytes) -> None:
        if root in self.entries:
            return
        try:
            for path in reversed((root, *parents_of(root))):
                with self._tree.folder(parent_of(path)) as folder:
                    status = os.lstat(name_of(path), dir_fd=folder)
                    if stat.S_ISDIR(status.st_mode) and status.st_dev != os.fstat(folder).st_dev:
                        self.mounts.add(path)
                    if path == root:
                        self.skipped.discard(root)
                        self._add(folder, parent_of(root), [name_of(root)], status.st_dev)
                    elif path not in self.parents:
                        self.parents[path] = self._tree.read_entry(folder, name_of(path))
        except UnsupportedFileError:
            self.skipped.add(root)
        except OSError as error:
            if error.errno not in GONE:
                raise

    def _add(self, folder: int, path: bytes, names: Iterable[bytes], device: int) -> None:
        """This loop runs for every file at every scan, so it calls as little as it can."""
        prefix, entries, stamps = path + b"/", self.entries, self.stamps
        for name in names:
            if self._is_excluded(inner := prefix + name):
                continue
            try:
                status = os.lstat(name, dir_fd=folder)
                stamp = status.st_ctime_ns ^ status.st_ino >> 1
                has_files = stat.S_ISDIR(status.st_mode)
                if has_files and (status.st_dev != device or inner.count(b"/") > DEPTH_MAX):
                    raise UnsupportedFileError()
                if self._known_stamps.get(inner) == stamp:
                    entries[inner] = self._known[inner]
                    stamps.append(stamp)
                elif self._read(folder, name, inner):
                    stamps.append(stamp if status.st_ctime_ns < self._settled_ns else 0)
                if has_files and is_folder(entries.get(inner)):
                    self._descend(folder, name, inner, device)
            except UnsupportedFileError:
                self.skipped.add(inner)
            except OSError as error:
                if error.errno not in GONE:
                    message = f"cannot read {path_text(inner)}: {error.strerror}"
                    raise refusal("file-not-read", message) from error

    def _read(self, folder: int, name: bytes, path: bytes) -> bool:
        is_new = path not in self._known
        if self._reading_s_left <= 0 and is_new:
            self.is_complete = False
            return False
        began_s = time.monotonic()
        self.entries[path] = self._tree.read_entry(folder, name)
        # Only new files count: one that keeps changing would otherwise use up every scan.
        self._reading_s_left -= (time.monotonic() - began_s) * is_new
        return True

    def _descend(self, folder: int, name: bytes, path: bytes, device: int) -> None:
        with opened(name, FOLDER_FLAGS, folder) as inner:
            names = os.listdir(b"/proc/self/fd/%d" % inner)  # A descriptor would give text.
            if len(self.entries) + len(self.skipped) + len(names) > FILES_MAX:
                message = f"there are more than {FILES_MAX:,} files, at {path_text(path)}"
                raise refusal("too-many", f"{message}; exclude some folders")
            self._add(inner, path, names, device)
