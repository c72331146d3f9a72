"""A service's files as values: what one node has, and what a sync has made current.

Paths are absolute, and bytes: a file's name need not be text. They lead through no link.
"""

import zlib
from collections.abc import Iterator, Mapping
from enum import IntEnum
from typing import TypeVar

import msgspec
from msgspec import Struct

from paceline.model.text.plain_text import one_line

FILES_MAX = 500_000
"""Of one service. Comparing two nodes takes about 1 KiB of memory for each."""
_Stored = TypeVar("_Stored")

Acl = tuple[tuple[int, str, int], ...]
"""For each entry of a POSIX ACL: its tag, the name of its user or group, and its permissions."""


class Kind(IntEnum):
    """The kinds of file that are synced."""

    FILE = 0
    FOLDER = 1
    LINK = 2


class Entry(Struct, frozen=True, array_like=True, omit_defaults=True, gc=False):
    """One version of a file. `content` is the SHA-256 of its bytes, or a link's target."""

    kind: Kind
    mode: int
    owner: str
    group: str
    content: bytes = b""
    size: int = 0
    mtime_ns: int = 0
    acl: Acl = ()
    default_acl: Acl = ()
    label: str = ""
    """For SELinux."""

    @property
    def identity(self) -> tuple[object, ...]:
        """What must be equal on all nodes. A label's user only says who created the file."""
        rights = (self.mode, self.owner, self.group, self.acl, self.default_acl)
        return self.kind, self.content, *rights, self.label.partition(":")[2]


class Scope(Struct, frozen=True, kw_only=True):
    """Which paths belong to a service: its `roots` and all below them, with two exceptions.

    `excludes` are patterns. `skipped` cannot be synced: devices, sockets, mount points and so on.
    """

    roots: tuple[bytes, ...] = ()
    excludes: tuple[str, ...] = ()
    skipped: tuple[bytes, ...] = ()


class Listing(Struct, frozen=True, kw_only=True):
    """The files that one node has. `parents` are the folders above the roots."""

    scope: Scope = Scope()
    entries: dict[bytes, Entry] = {}
    parents: dict[bytes, Entry] = {}
    mounts: tuple[bytes, ...] = ()
    """The mount points among the roots and their parents."""


class Manifest(Struct, frozen=True, kw_only=True):
    """The files of one generation. `ancestors` identify the generations that led to it."""

    scope: Scope = Scope()
    entries: dict[bytes, Entry] = {}
    parents: dict[bytes, Entry] = {}
    ancestors: tuple[str, ...] = ()


class Step(Struct, frozen=True, array_like=True):
    """The change of one path on one node. None is no file."""

    path: bytes
    old: Entry | None
    new: Entry | None


def is_same(one: Entry | None, other: Entry | None) -> bool:
    """Say whether two versions are equal, apart from their times."""
    return one == other or (one is not None and other is not None and _is_alike(one, other))


def _is_alike(one: Entry, other: Entry) -> bool:
    return one.content == other.content and one.identity == other.identity


def is_folder(entry: Entry | None) -> bool:
    """Say whether there is a folder."""
    return entry is not None and entry.kind is Kind.FOLDER


def differing(one: Mapping[bytes, Entry], other: Mapping[bytes, Entry]) -> set[bytes]:
    """Return the paths that have different versions, or that only one side has."""
    get = other.get
    found = {path for path, x in one.items() if x != get(path) and not is_same(x, get(path))}
    return found | (other.keys() - one.keys())


def parent_of(path: bytes) -> bytes:
    """Return a path's folder. That of `/etc` is empty."""
    return path.rpartition(b"/")[0]


def parents_of(path: bytes) -> Iterator[bytes]:
    """Yield the folders above a path, the nearest first, without `/`."""
    while path := parent_of(path):
        yield path


def is_within(path: bytes, folder: bytes) -> bool:
    """Say whether a path is this folder, or below it."""
    return path == folder or path.startswith(folder + b"/")


def path_text(path: bytes) -> str:
    """Return a path as one line that is safe to show."""
    return one_line(path.decode(errors="backslashreplace"))


def pack(value: object) -> bytes:
    """Return a value as MessagePack, followed by its CRC-32."""
    encoded = msgspec.msgpack.encode(value)
    return encoded + zlib.crc32(encoded).to_bytes(4)


def unpack(packed: bytes, kind: type[_Stored]) -> _Stored:
    """Return what `pack` was given. Raises ValueError."""
    encoded = memoryview(packed)[:-4]
    if zlib.crc32(encoded).to_bytes(4) != packed[-4:]:
        raise ValueError("its checksum is wrong")
    try:
        return msgspec.msgpack.decode(encoded, type=kind)
    except msgspec.DecodeError as error:
        raise ValueError(str(error)) from error
