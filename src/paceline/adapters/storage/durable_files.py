"""Files that are replaced as a whole: written aside, synced, renamed, the folder synced."""

import contextlib
import os
import time
from typing import TYPE_CHECKING, BinaryIO

if TYPE_CHECKING:  # low-level tools load this module, and pathlib takes as long as half of them
    from pathlib import Path

ASIDE_MAX = 5
"""How many damaged copies of a file are kept."""
PIECE_BYTES = 64 * 1024
"""Below the size for which the C library maps memory: small files are read all day."""


def replace_file(path: "Path", content: bytes, *, mode: int) -> None:
    """Write `content` to `path` so that a reader, or a power loss, sees the old or the new whole.

    The file has `mode` from its first byte on. Folders are made as needed, for root only.
    Raises OSError.
    """
    make_folder(path.parent)
    aside = path.with_name(f".{path.name}.new")
    with contextlib.suppress(FileNotFoundError):
        aside.unlink()
    descriptor = os.open(aside, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW, 0o600)
    try:
        with open(descriptor, "wb") as file:
            os.fchmod(file.fileno(), mode)
            file.write(content)
            file.flush()
            os.fsync(file.fileno())
        aside.replace(path)
    except OSError:
        with contextlib.suppress(FileNotFoundError):
            aside.unlink()
        raise
    sync_folder(path.parent)


def write_private(path: "Path", content: bytes, *, syncs: bool = True) -> None:
    """Replace whatever is at `path` by a file of mode 0600. Its folder must exist.

    A failed write leaves the old file, or none. Without `syncs` it does not wait for the disk,
    and a power loss may leave an empty file. Raises OSError.
    """
    aside = path.with_name(f".{os.urandom(8).hex()}.new")
    descriptor = os.open(aside, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    try:
        with open(descriptor, "wb") as file:
            file.write(content)
            file.flush()
            if syncs:
                os.fsync(descriptor)
        (os.replace if syncs else os.rename)(aside, path)
    finally:
        aside.unlink(missing_ok=True)


def make_folder(path: "Path") -> None:
    """Make a folder and those above it, durably; new ones are for their owner only."""
    if path.is_dir():
        return
    make_folder(path.parent)
    with contextlib.suppress(FileExistsError):
        path.mkdir(mode=0o700)
    sync_folder(path.parent)


def put_aside(path: "Path") -> "Path":
    """Rename a damaged file to a name with the time and return that; the oldest of these go.

    Raises OSError.
    """
    stamp = time.strftime("%Y%m%dT%H%M%S", time.gmtime())
    aside = path.with_name(f"{path.name}.damaged-{stamp}")
    path.rename(aside)
    for old in sorted(path.parent.glob(f"{path.name}.damaged-*"))[:-ASIDE_MAX]:
        with contextlib.suppress(OSError):
            old.unlink()
    return aside


def sync_folder(path: "Path | str") -> None:
    """Make renames and removals in a folder durable."""
    descriptor = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def read_at_most(file: BinaryIO, size: int) -> bytes:
    """Return up to `size` bytes. `file.read(size)` takes that much memory, whatever is there."""
    pieces = []
    while piece := file.read(min(size, PIECE_BYTES)):
        pieces.append(piece)
        size -= len(piece)
        if len(piece) < PIECE_BYTES:
            break  # A terminal would want its end typed twice.
    return b"".join(pieces)


def read_if_there(path: "Path", *, size_max: int) -> bytes | None:
    """Return the content; None where there is no such file.

    Raises OSError, and ValueError where it is larger than `size_max`.
    """
    try:
        with path.open("rb") as file:
            content = read_at_most(file, size_max + 1)
    except (FileNotFoundError, NotADirectoryError):
        return None
    if len(content) > size_max:
        raise ValueError(f"{path} is larger than {size_max} bytes")
    return content
