"""The file in which the past is kept: SQLite, each record as msgpack, packed with zlib.

Moments are kept in *stretches*: a whole status, then changes. Whatever is kept names the moment at
which it was written, and goes when the stretch of that moment does.
"""

import contextlib
import sqlite3
import zlib
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TypeVar

import msgspec

DATABASE = "past-1.sqlite"
"""The number is the format: a release that writes another one leaves this file alone."""
BUSY_SECONDS = 10.0
ZLIB_LEVEL = 3
MSGPACK_ARRAY_32 = b"\xdd"
TABLES = {
    "memory": "name TEXT PRIMARY KEY, record BLOB",
    "events": "number INTEGER PRIMARY KEY, moment INTEGER, record BLOB",
    "episodes": "number INTEGER PRIMARY KEY, moment INTEGER, began_ms INTEGER, head BLOB,"
    " steps BLOB",
    "configurations": "moment INTEGER PRIMARY KEY, record BLOB",
    "moments": "moment INTEGER PRIMARY KEY, span INTEGER, stretch INTEGER, began_ms INTEGER,"
    " ended_ms INTEGER, configuration INTEGER, changes BLOB",
}
"""A row of `moments` has all that was written at once; spans and stretches are named by their first
moments."""

PROBLEMS = (OSError, sqlite3.Error, UnicodeDecodeError)
"""What a disk or a damaged file raises; SQLite's words may quote the damage."""

T = TypeVar("T")


@contextlib.contextmanager
def connected(path: Path) -> Iterator[sqlite3.Connection]:
    """Open a file that exists, for one transaction. Raises sqlite3.Error."""
    uri = f"{path.absolute().as_uri()}?mode=rw"
    with contextlib.closing(sqlite3.connect(uri, uri=True, timeout=BUSY_SECONDS)) as database:
        database.execute("PRAGMA secure_delete = ON")  # What is deleted may be a password.
        with database:
            database.execute("BEGIN")
            yield database


def create(path: Path) -> None:
    """Make an empty one, for its owner only; it shrinks when rows go. Raises `PROBLEMS`."""
    path.unlink(missing_ok=True)
    path.touch(mode=0o600)
    tables = "".join(f"CREATE TABLE {name} ({columns});" for name, columns in TABLES.items())
    index = "CREATE INDEX stretches ON moments (stretch);"
    with contextlib.closing(sqlite3.connect(path)) as database:
        database.executescript(f"PRAGMA auto_vacuum = FULL; BEGIN; {tables} {index} COMMIT;")


def is_damage(problem: Exception) -> bool:
    """Say whether it is the file that is wrong, and not the disk that is full or busy."""
    code = getattr(problem, "sqlite_errorcode", sqlite3.SQLITE_ERROR) & 0xFF
    kinds = (sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB, sqlite3.SQLITE_ERROR)
    return not isinstance(problem, OSError) and code in kinds


def pack(value: object) -> bytes:
    """Return a value as it is stored."""
    return zlib.compress(msgspec.msgpack.encode(value), ZLIB_LEVEL)


def pack_list(items: Sequence[object]) -> bytes:
    """Return a list as it is stored, with only one item at a time uncompressed in memory."""
    packer = zlib.compressobj(ZLIB_LEVEL)
    parts = [packer.compress(MSGPACK_ARRAY_32 + len(items).to_bytes(4, "big"))]
    parts += (packer.compress(msgspec.msgpack.encode(item)) for item in items)
    return b"".join((*parts, packer.flush()))


def find_value(packed: bytes, kind: type[T]) -> T | None:
    """Return a stored value, None where it is damaged: zlib has a checksum."""
    try:
        return msgspec.msgpack.decode(zlib.decompress(packed), type=kind)
    except (zlib.error, msgspec.MsgspecError, TypeError):
        return None


def find_remembered(database: sqlite3.Connection, name: str, kind: type[T]) -> T | None:
    """Return a part of the memory."""
    row = database.execute("SELECT record FROM memory WHERE name = ?", (name,)).fetchone()
    return None if row is None else find_value(row[0], kind)
