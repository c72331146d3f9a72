"""Reach a service's files without ever following a link.

Others can write to some of the folders, and can swap any name there for a link at any moment. So
each path is opened one part at a time with O_NOFOLLOW, and all else is done through descriptors.
"""

import errno
import hashlib
import os
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from paceline.adapters.service_files.attributes import Accounts, describe
from paceline.model.host.mounts import SHARED_TYPES, mounts_of
from paceline.model.service.file_tree import Entry, Kind, parent_of

CHUNK_BYTES = 1 << 16
LINKS_MAX = 40
"""In one path, as in the kernel."""
FOLDER_FLAGS = os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW
GONE = (errno.ENOENT, errno.ENOTDIR, errno.ELOOP)
"""There is no such file, or something else has taken the place of a folder."""


class UnsupportedFileError(OSError):
    """Something that is not synced, such as a device or a socket."""

    def __init__(self) -> None:
        """Give it a text, like any OSError."""
        super().__init__(errno.EINVAL, "it is not an ordinary file, folder or link")


@contextmanager
def opened(name: bytes | str | Path, flags: int, folder: int | None = None) -> Iterator[int]:
    """Open a name in a folder, and close it afterwards. A new file is private."""
    descriptor = os.open(name, flags, 0o600, dir_fd=folder)
    try:
        yield descriptor
    finally:
        os.close(descriptor)


def name_of(path: bytes) -> bytes:
    """Return the last part of a path."""
    return path.rpartition(b"/")[2]


def read_chunks(descriptor: int) -> Iterator[bytes]:
    """Yield the bytes of an open file."""
    while chunk := os.read(descriptor, CHUNK_BYTES):
        yield chunk


class Tree:
    """This node's file system. All methods raise OSError."""

    def __init__(self, root: Path) -> None:
        """Take all paths as below `root`."""
        self.root, self.accounts = root, Accounts()

    def shared_mounts(self) -> set[bytes]:
        """Return where file systems are mounted that several nodes can use at once."""
        with suppress(FileNotFoundError):
            table = os.fsdecode((self.root / "proc/self/mounts").read_bytes())
            return set(map(os.fsencode, mounts_of(table, SHARED_TYPES)))
        return set()

    @contextmanager
    def folder(self, path: bytes) -> Iterator[int]:
        """Open a folder."""
        descriptor = os.open(self.root, os.O_RDONLY | os.O_DIRECTORY)
        try:
            for name in path.split(b"/")[1:]:
                outer, descriptor = descriptor, os.open(name, FOLDER_FLAGS, dir_fd=descriptor)
                os.close(outer)
            yield descriptor
        finally:
            os.close(descriptor)

    @contextmanager
    def file(self, path: bytes) -> Iterator[int]:
        """Open an ordinary file for reading."""
        with self.folder(parent_of(path)) as folder, _open_file(folder, name_of(path)) as file:
            yield file

    def find(self, path: bytes) -> Entry | None:
        """Return what is at a path now."""
        try:
            with self.folder(parent_of(path)) as folder:
                return self.read_entry(folder, name_of(path))
        except OSError as error:
            if error.errno not in GONE:
                raise
            return None

    def find_status(self, path: bytes) -> os.stat_result | None:
        """Return the status of what is at a path, or None if that cannot be read."""
        with suppress(OSError), self.folder(parent_of(path)) as folder:
            return os.lstat(name_of(path), dir_fd=folder)
        return None

    def read_entry(self, folder: int, name: bytes) -> Entry:
        """Return the entry of a name in a folder. A file is read whole."""
        with opened(name, os.O_PATH | os.O_NOFOLLOW, folder) as handle:
            status = os.fstat(handle)
            if stat.S_ISLNK(status.st_mode):
                target = os.readlink(b"", dir_fd=handle)
                return describe(handle, status, Kind.LINK, target, self.accounts)
            if stat.S_ISDIR(status.st_mode):
                with opened(".", FOLDER_FLAGS, handle) as inner:
                    return describe(inner, status, Kind.FOLDER, b"", self.accounts)
            with _reopen(handle, status, folder) as file:
                digest = hashlib.sha256()
                for chunk in read_chunks(file):
                    digest.update(chunk)
                return describe(file, status, Kind.FILE, digest.digest(), self.accounts)

    def resolve(self, path: bytes, *, follows_all: bool = False) -> tuple[list[bytes], bytes]:
        """Return the links that a declared path leads through, followed by its real path.

        Only links that nobody but root can have made are followed. The second result is the first
        other link, or empty; with one, the list is empty. `follows_all` is only for naming a path.
        """
        links, real, rest = list[bytes](), b"", path.split(b"/")
        while rest:
            if (name := rest.pop(0)) in (b"", b".", b".."):
                real = parent_of(real) if name == b".." else real
                continue
            real += b"/" + name
            try:
                with self.folder(parent_of(real)) as folder:
                    target = os.readlink(name, dir_fd=folder)
            except OSError as error:
                if error.errno not in (*GONE, errno.EINVAL):
                    raise
                continue
            if len(links) == LINKS_MAX or not (follows_all or self._is_only_roots(real)):
                return [], real
            links.append(real)
            real, rest = b"" if target[:1] == b"/" else parent_of(real), target.split(b"/") + rest
        return [*links, real or b"/"], b""

    def _is_only_roots(self, link: bytes) -> bool:
        while link:
            with self.folder(link := parent_of(link)) as folder:
                if _is_shared(os.fstat(folder)):
                    return False
        return True


def _is_shared(folder: os.stat_result) -> bool:
    """Say whether anybody else can write to a folder. An ACL's mask shows as the group's bits."""
    return folder.st_uid not in (0, os.geteuid()) or bool(folder.st_mode & 0o022)


@contextmanager
def _open_file(folder: int, name: bytes) -> Iterator[int]:
    with (
        opened(name, os.O_PATH | os.O_NOFOLLOW, folder) as handle,
        _reopen(handle, os.fstat(handle), folder) as file,
    ):
        yield file


@contextmanager
def _reopen(handle: int, status: os.stat_result, folder: int) -> Iterator[int]:
    """Open a file only once it is known to be ordinary: opening a device can have an effect."""
    if not stat.S_ISREG(status.st_mode):
        raise UnsupportedFileError()
    if status.st_nlink > 1:
        # Whoever can write to the folder may have linked another user's file into it.
        around = os.fstat(folder)
        if _is_shared(around) and (status.st_uid != around.st_uid or status.st_uid == 0):
            raise UnsupportedFileError()
    with opened(f"/proc/self/fd/{handle}", os.O_RDONLY) as file:
        yield file
