"""What a node keeps for the files of one service. Only root can read it: it has copies of keys."""

import ctypes
import errno
import fcntl
import hashlib
import os
import re
import time
from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TypeVar
from urllib.parse import quote

from msgspec import Struct

from paceline.adapters.service_files.tree import opened, read_chunks
from paceline.adapters.storage.durable_files import make_folder, replace_file, write_private
from paceline.model.errors import refusal
from paceline.model.service.file_state import Generation
from paceline.model.service.file_tree import Entry, Listing, Manifest, is_within, pack, unpack
from paceline.ports.file_calls import Piece, Shelf
from paceline.services.files.merge import Base, Held

FOLDER = "files"
"""In the node's state folder."""
PLANS = "plan"
RECOVERING = "recovering"
"""A second lock, which is held while the daemon's start rolls back an interrupted sync."""
BUSY = "files-busy"
BACKUPS_MAX, BACKUP_BYTES_MAX = 20, 1 << 30
"""The newest backup and the largest other one do not count towards the size."""
KEPT_BYTES_MAX = 1 << 30
"""Of contents for nodes that are away. Beyond that they depend on the service's own files."""
PROPOSALS_MAX = 4
"""Manifests and plans of syncs that may still be running. A dry run makes them too."""
RESERVE_BYTES = 64 << 20
"""Stays free: the cluster's own journal is on the same disk."""
FSYNCS_MAX = 64
"""For more files than this, flushing their whole file system once is faster."""
LOCK_LOOK_S = 0.02
_DIGEST = re.compile("[0-9a-f]{64}")
_Stored = TypeVar("_Stored")


class Applied(Struct, frozen=True, kw_only=True):
    """A generation that the node has applied, and that may or may not have become current."""

    plan: str
    digest: str
    held: Held
    mounts: tuple[bytes, ...]


class State(Struct, frozen=True, kw_only=True):
    """Where the node stands. `serial` counts its changes, so that an older plan is refused."""

    serial: int = 0
    generation: Generation | None = None
    held: Held = {}
    mounts: tuple[bytes, ...] = ()
    applied: Applied | None = None
    rejected: str = ""
    configuration: dict[bytes, bool] = {}
    """The `Regions` whose contents are always kept, because a new node needs all of them."""

    def find_unmounted(self, listing: Listing, paths: Collection[bytes]) -> list[bytes]:
        """Return the mount points of the last sync that are missing, above any of these paths."""
        gone = (each for each in self.mounts if each not in listing.mounts)
        return [each for each in gone if any(is_within(path, each) for path in paths)]


class Backup(Struct, frozen=True, kw_only=True):
    """The versions that one change has replaced or deleted."""

    time_ms: int
    entries: dict[bytes, Entry]


class Flusher:
    """Makes many files and folders durable, by the end of its `with` block."""

    def __init__(self, fsyncs_max: int = FSYNCS_MAX) -> None:
        """Flush so many one by one, and for the rest their whole file systems."""
        self._fsyncs_left, self._file_systems = fsyncs_max, dict[int, int]()

    def add(self, descriptor: int) -> None:
        """Flush an open file, now or later."""
        self._fsyncs_left -= 1
        if self._fsyncs_left >= 0:
            os.fsync(descriptor)
        elif (device := os.fstat(descriptor).st_dev) not in self._file_systems:
            self._file_systems[device] = os.dup(descriptor)

    def __enter__(self) -> "Flusher":
        """Begin."""
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        """Flush what is left. Raises OSError."""
        try:
            for each in self._file_systems.values() if kind is None else ():
                if ctypes.CDLL(None, use_errno=True).syncfs(each):
                    raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
        finally:
            for each in self._file_systems.values():
                os.close(each)


def write_verified(descriptor: int, chunks: Iterable[bytes], digest: bytes) -> bool:
    """Write to an open file, and say whether the bytes had this SHA-256."""
    found = hashlib.sha256()
    for chunk in chunks:
        found.update(chunk)
        rest = memoryview(chunk)
        while rest:
            rest = rest[os.write(descriptor, rest) :]
    return found.digest() == digest


class Store:
    """One service's folder. All methods raise OSError and InvalidRequestError."""

    def __init__(self, state: Path, service: str) -> None:
        """Nothing is created before the lock is taken."""
        self.folder = state / FOLDER / quote(service, safe="").replace(".", "%2E")

    @contextmanager
    def locked(self, wait_s_max: float, name: str = "lock") -> Iterator[None]:
        """Keep other requests out. The lock ends with its process."""
        for each in (Shelf.CONTENT, Shelf.MANIFEST, PLANS, "backup"):
            make_folder(self.folder / each)
        until_s = time.monotonic() + wait_s_max
        with opened(self.folder / name, os.O_RDWR | os.O_CREAT) as lock:
            while True:
                with suppress(BlockingIOError):
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    break
                if time.monotonic() >= until_s:
                    raise refusal(BUSY, "another sync is at work; try again when it has ended")
                time.sleep(LOCK_LOOK_S)
            yield

    def is_recovering(self) -> bool:
        """Say whether a process holds the lock `RECOVERING`."""
        with suppress(FileNotFoundError), opened(self.folder / RECOVERING, os.O_RDONLY) as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                return True
        return False

    def created_ms(self) -> int:
        """Return when the first request was made. Nothing is ever written to the lock's file."""
        return (self.folder / "lock").stat().st_mtime_ns // 1_000_000

    def load(self, name: str, kind: type[_Stored]) -> _Stored | None:
        """Return a record; None if it is missing or damaged. Without its base a node is careful."""
        with suppress(FileNotFoundError, ValueError):
            return unpack((self.folder / name).read_bytes(), kind)
        return None

    def save(self, name: str, value: object) -> None:
        """Replace a record durably."""
        replace_file(self.folder / name, pack(value), mode=0o600)

    def cache(self, name: str, value: object) -> None:
        """Replace a record that a power cut may take."""
        write_private(self.folder / name, pack(value), syncs=False)

    def state(self) -> State:
        """Return where the node stands."""
        state = self.load("state", State) or State()
        is_lost = state.generation and not self.has(Shelf.MANIFEST, state.generation.digest)
        return State(serial=state.serial) if is_lost else state

    def base(self, state: State) -> Base:
        """Return the node's base."""
        digest = state.generation.digest if state.generation else ""
        manifest = self.find_manifest(digest) if digest else Manifest()
        return Base(digest=digest, manifest=manifest, held=state.held) if manifest else Base()

    def find_manifest(self, digest: str) -> Manifest | None:
        """Return a generation's files. A damaged manifest is removed, to be fetched again."""
        path = self.path_of(Shelf.MANIFEST, digest)
        if (found := self.load(f"{Shelf.MANIFEST}/{digest}", Manifest)) is None:
            path.unlink(missing_ok=True)
        return found

    def find_manifests(self) -> Iterator[Manifest]:
        """Yield the node's own manifest, and the few earlier ones that it still has."""
        names = (each.name for each in (self.folder / Shelf.MANIFEST).iterdir())
        found = (self.load(f"{Shelf.MANIFEST}/{name}", Manifest) for name in names)
        yield from filter(None, found)

    def path_of(self, shelf: Shelf, digest: str) -> Path:
        """Return where a content or a manifest is kept."""
        if shelf is Shelf.LISTING:
            return self.folder / "listing"
        if not _DIGEST.fullmatch(digest):
            raise refusal("bad-request", "a digest must be 64 hexadecimal digits")
        return self.folder / f"{shelf}/{digest}"

    def has(self, shelf: Shelf, digest: str) -> bool:
        """Say whether a content or a manifest is here."""
        return self.path_of(shelf, digest).exists()

    def write_piece(self, shelf: Shelf, piece: Piece, content: bytes) -> bool:
        """Store a piece. Return False if it was the last, and the whole has another digest."""
        path = self.path_of(shelf, piece.digest)
        partial = path.with_suffix(".part")
        try:
            self._check_space(piece.size - piece.offset)
            with opened(partial, os.O_RDWR | os.O_CREAT) as file:
                os.ftruncate(file, piece.offset)
                os.lseek(file, piece.offset, os.SEEK_SET)
                write_verified(file, (content,), b"")
                if piece.offset + len(content) < piece.size:
                    return True
                if is_right := _digest_of(file) == piece.digest:
                    if shelf is Shelf.MANIFEST:  # A content is verified again when it is used.
                        os.fsync(file)
                    partial.rename(path)
        except OSError:
            partial.unlink(missing_ok=True)
            raise
        if not is_right:
            partial.unlink()
        return is_right

    def secure(self, entry: Entry, flusher: Flusher) -> bool:
        """Say whether a content is here and intact, and make it durable."""
        path = self.path_of(Shelf.CONTENT, entry.content.hex())
        with suppress(FileNotFoundError), opened(path, os.O_RDONLY) as file:
            if _digest_of(file) == path.name:
                flusher.add(file)
                return True
            path.unlink()
        return False

    def remove_damaged(self, entries: Iterable[Entry]) -> None:
        """Verify those of these contents that are here. They may not have survived a power cut."""
        here = os.listdir(self.folder / Shelf.CONTENT)
        for digest in {each.content.hex() for each in entries}.intersection(here):
            path = self.path_of(Shelf.CONTENT, digest)
            with opened(path, os.O_RDONLY) as file:
                if _digest_of(file) != digest:
                    path.unlink()

    def copy_in(self, entry: Entry, source: int, flusher: Flusher) -> bool:
        """Keep the content of an open file. Return False if it is not the entry's."""
        self._check_space(entry.size)
        path = self.path_of(Shelf.CONTENT, entry.content.hex())
        partial = path.with_suffix(".part")
        try:
            with opened(partial, os.O_WRONLY | os.O_CREAT | os.O_TRUNC) as file:
                if not write_verified(file, read_chunks(source), entry.content):
                    return False
                flusher.add(file)
            partial.rename(path)
        finally:
            partial.unlink(missing_ok=True)
        return True

    def free_bytes(self) -> int:
        """Return how much more may be stored; less than 0 if the reserve is not free."""
        space = os.statvfs(self.folder)
        return space.f_bavail * space.f_frsize - RESERVE_BYTES

    def _check_space(self, size: int) -> None:
        if self.free_bytes() < size:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), str(self.folder))

    def backup_numbers(self) -> list[int]:
        """Return the numbers of the backups, the newest first."""
        names = (each.name for each in self.folder.glob("backup/*"))
        return sorted((int(each) for each in names if each.isdecimal()), reverse=True)

    def find_backup(self, number: int) -> Backup | None:
        """Return a backup."""
        return self.load(f"backup/{number}", Backup)

    def prune(self, wanted: Collection[str]) -> None:
        """Remove the oldest backups, and contents that neither a backup needs nor are `wanted`."""
        needed, sizes = set[str](), list[int]()
        for count, number in enumerate(self.backup_numbers()):
            backup = self.find_backup(number)
            entries = backup.entries.values() if backup else ()
            sizes.append(sum(each.size for each in entries) if count else 0)
            if count >= BACKUPS_MAX or sum(sizes) - max(sizes) > BACKUP_BYTES_MAX:
                sizes.pop()
                (self.folder / f"backup/{number}").unlink()
            else:
                needed.update(each.content.hex() for each in entries)
        total = 0
        for path in (x for x in (self.folder / Shelf.CONTENT).iterdir() if x.name not in needed):
            size = path.stat().st_size
            if path.name in wanted and total + size <= KEPT_BYTES_MAX:
                total += size
            else:
                path.unlink()

    def prune_proposals(self, state: State) -> None:
        """Remove the manifests and plans of earlier syncs, and of those that came to nothing."""
        used = {each.digest for each in (state.generation, state.applied) if each}
        for folder in (Shelf.MANIFEST, PLANS):
            others = (x for x in (self.folder / folder).iterdir() if x.name not in used)
            for path in sorted(others, key=lambda x: x.stat().st_mtime_ns)[:-PROPOSALS_MAX]:
                path.unlink()


def _digest_of(descriptor: int) -> str:
    os.lseek(descriptor, 0, os.SEEK_SET)
    digest = hashlib.sha256()
    for chunk in read_chunks(descriptor):
        digest.update(chunk)
    return digest.hexdigest()
