"""Files that are replaced as a whole: written aside, synced, renamed, the folder synced."""

import contextlib
import os
import time
from collections.abc import Iterator
from typing import TYPE_CHECKING, BinaryIO

if TYPE_CHECKING:  # low-level tools load this module, and pathlib takes as long as half of them
    from pathlib import Path

ASIDE_MAX = 5
"""How many damaged copies of a file are kept."""
PIECE_BYTES = 64 * 1024
"""Below the size for which the C library maps memory: small files are read all day."""


@contextlib.contextmanager
def replacing(path: "Path | str", *, aside: str = "", syncs: bool = True) -> Iterator[BinaryIO]:
    """Yield a new file of mode 0600, which replaces whatever is at `path` when the block ends.

    A failure leaves the old file, or none. No link is followed. Without `syncs`, a power loss may
    leave an empty file. The folder is not synced. Raises OSError.

    `aside` is the new file's name meanwhile. If there is only one writer, a fixed name keeps what
    crashes leave behind from piling up.
    """
    new = os.path.join(os.path.dirname(path), aside or f".{os.urandom(8).hex()}.new")
    with contextlib.suppress(FileNotFoundError):
        os.unlink(new)
    descriptor = os.open(new, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    try:
        with open(descriptor, "wb") as file:
            yield file
            file.flush()
            if syncs:
                os.fsync(descriptor)
        (os.replace if syncs else os.rename)(new, path)
    except BaseException:
        with contextlib.suppress(OSError):
            os.unlink(new)
        raise


def replace_file(path: "Path", content: bytes, *, mode: int) -> None:
    """Write `content` to `path` so that a reader, or a power loss, sees the old or the new whole.

    The file has `mode` from its first byte on. Folders are made as needed, for root only.
    Raises OSError.
    """
    make_folder(path.parent)
    with replacing(path, aside=f".{path.name}.new") as file:
        os.fchmod(file.fileno(), mode)
        file.write(content)
    sync_folder(path.parent)


def write_private(path: "Path", content: bytes, *, syncs: bool = True) -> None:
    """Write a file of mode 0600, as `replacing` does. Its folder must exist."""
    with replacing(path, syncs=syncs) as file:
        file.write(content)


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
