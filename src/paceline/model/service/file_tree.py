"""A service's files as values: what one node has, and what a sync has made current.

Paths are absolute, and bytes: a file's name need not be text. They lead through no link.
"""

import hashlib
import zlib
from collections.abc import Iterator, Mapping
from enum import IntEnum, StrEnum
from functools import cached_property
from typing import TypeVar

import msgspec
from msgspec import Struct

from paceline.model.text.plain_text import one_line

FILES_MAX = 500_000
"""Of one service. Comparing two nodes takes about 1 KiB of memory for each."""
_Stored = TypeVar("_Stored")

Acl = tuple[tuple[int, str, int], ...]
"""For each entry of a POSIX ACL: its tag, the name of its user or group, and its permissions."""
ACL_USER, ACL_GROUP = 0x02, 0x08
"""The tags of an ACL's entries that name somebody."""


class Kind(IntEnum):
    """The kinds of file that are synced."""

    FILE = 0
    FOLDER = 1
    LINK = 2


class Harm(StrEnum):
    """Why a change of a file on the active node needs the user's consent."""

    OPEN = "open"
    WRITTEN = "written"
    MANY = "many"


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


class Folder(Struct, frozen=True, array_like=True, gc=False):
    """What is directly in one folder. `digest` is equal if the entries' identities are."""

    digest: bytes
    count: int
    packed: bytes


class Entries(Struct, frozen=True, dict=True):
    """Entries by path. A folder is unpacked only when needed, and most are only compared whole."""

    folders: dict[bytes, Folder] = {}

    @cached_property
    def _unpacked(self) -> dict[bytes, dict[bytes, Entry]]:
        return {}

    @property
    def count(self) -> int:
        """How many there are."""
        return sum(each.count for each in self.folders.values())

    def names_in(self, folder: bytes) -> Mapping[bytes, Entry]:
        """Return what is directly in a folder, by name."""
        if folder not in self._unpacked and (found := self.folders.get(folder)):
            self._unpacked[folder] = msgspec.msgpack.decode(found.packed, type=dict[bytes, Entry])
        return self._unpacked.get(folder, {})

    def get(self, path: bytes) -> Entry | None:
        """Return the entry of a path."""
        folder, _, name = path.rpartition(b"/")
        return self.names_in(folder).get(name)

    def __contains__(self, path: bytes) -> bool:
        """Say whether a path has an entry."""
        return self.get(path) is not None

    def below(self, top: bytes) -> Iterator[tuple[bytes, Entry]]:
        """Yield all that is in a folder, at any depth. An empty path stands for `/`."""
        for folder in (each for each in self.folders if is_within(each, top)):
            yield from ((folder + b"/" + name, x) for name, x in self.names_in(folder).items())

    def links(self) -> Iterator[tuple[bytes, bytes]]:
        """Yield each link with its target. Few folders have one, and only those are unpacked."""
        start = msgspec.msgpack.encode((Kind.LINK, 0o777))[
            1:
        ]  # On Linux, no link has another mode.
        for folder in sorted(path for path, each in self.folders.items() if start in each.packed):
            for name, entry in self.names_in(folder).items():
                if entry.kind is Kind.LINK:
                    yield folder + b"/" + name, entry.content

    def changed(self, changes: Mapping[bytes, Entry | None]) -> "Entries":
        """Return a copy with these entries. None removes one."""
        by_folder: dict[bytes, dict[bytes, Entry | None]] = {}
        for path, entry in changes.items():
            folder, _, name = path.rpartition(b"/")
            by_folder.setdefault(folder, {})[name] = entry
        folders = dict(self.folders)
        for folder, new in by_folder.items():
            if names := {name: x for name, x in {**self.names_in(folder), **new}.items() if x}:
                folders[folder] = pack_folder(names)
            else:
                folders.pop(folder, None)
        return Entries(folders)


class Scope(Struct, frozen=True, kw_only=True):
    """Which paths belong to a service: its `roots` and all below them, with two exceptions.

    `excludes` are patterns. `skipped` cannot be synced: devices, sockets, mount points and so on.
    """

    roots: tuple[bytes, ...] = ()
    excludes: tuple[str, ...] = ()
    skipped: tuple[bytes, ...] = ()
    withheld: tuple[bytes, ...] | None = None
    """The declared paths that stay out because 0.6.0 has left them out. None up to 0.6.0."""


class Listing(Struct, frozen=True, kw_only=True):
    """The files that one node has. `parents` are the folders above the roots."""

    scope: Scope = Scope()
    entries: Entries = msgspec.field(default_factory=Entries)
    parents: dict[bytes, Entry] = {}
    mounts: tuple[bytes, ...] = ()
    """The mount points above, at and below the roots."""


class Manifest(Struct, frozen=True, kw_only=True):
    """The files of one generation. `ancestors` identify the generations that led to it."""

    scope: Scope = Scope()
    entries: Entries = msgspec.field(default_factory=Entries)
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


def differing(one: Entries, other: Entries) -> set[bytes]:
    """Return the paths that have different versions, or that only one side has."""
    found = set[bytes]()
    for folder in one.folders.keys() | other.folders.keys():
        first, second = one.folders.get(folder), other.folders.get(folder)
        if first is None or second is None or first.digest != second.digest:
            ours, theirs = one.names_in(folder), other.names_in(folder)
            names = (
                x for x in ours.keys() | theirs.keys() if not is_same(ours.get(x), theirs.get(x))
            )
            found.update(folder + b"/" + name for name in names)
    return found


def pack_folder(names: Mapping[bytes, Entry]) -> Folder:
    """Return the entries of one folder, by name, in their stored form."""
    ordered = dict(sorted(names.items()))
    identities = msgspec.msgpack.encode([(name, x.identity) for name, x in ordered.items()])
    return Folder(hashlib.sha256(identities).digest(), len(names), msgspec.msgpack.encode(ordered))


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
