"""Files on this machine, read whole and replaced whole."""

import contextlib
import os
import stat

from paceline.adapters.storage.compression import MARK_BYTES, pack, packer_of, unpack
from paceline.adapters.storage.durable_files import read_at_most, replacing, sync_folder

FILE_BYTES_MAX = 256 * 1024 * 1024
MODE_PUBLIC = 0o644
MODE_PRIVATE = 0o600
_DESCRIPTORS = ("/dev/stdout", "/dev/stderr", "/dev/fd/", "/proc/")


class LocalFiles:
    """Text files; relative paths are taken from `folder`."""

    def __init__(self, folder: str) -> None:
        """Take relative paths from `folder`."""
        self._folder = folder

    def absolute(self, path: str) -> str:
        """Return the path from the root."""
        return os.path.join(self._folder, path)

    def read(self, path: str, *, bytes_max: int | None = None) -> str:
        """Return the file's text. Raises OSError, and ValueError where it is no text."""
        from paceline.model.text.file_text import (
            text_of,  # small tools read bytes, and load no `re`
        )

        return text_of(read_bytes(self.absolute(path), bytes_max))

    def write(self, path: str, text: str) -> None:
        """Replace the file's text; a packed one stays packed, a new one is 0600. Raises OSError."""
        path = self.absolute(path)
        replace_file(path, packed_like(path, text.encode()), mode_new=MODE_PRIVATE)

    def names_in(self, path: str) -> tuple[str, ...] | None:
        """Return the names in a folder, sorted; None where the path is no folder."""
        try:
            return tuple(sorted(os.listdir(self.absolute(path))))
        except OSError:
            return None

    def exists(self, path: str) -> bool:
        """Say whether there is such a file."""
        return os.path.exists(self.absolute(path))


def read_bytes(path: str, bytes_max: int | None = None) -> bytes:
    """Return the whole file, unpacked.

    Raises OSError; ValueError where it is unreasonably large, or packed and damaged.
    """
    bytes_max = bytes_max or FILE_BYTES_MAX
    with open(path, "rb") as file:
        content = read_at_most(file, bytes_max + 1)
    if len(content) > bytes_max:
        raise ValueError(f"{path} is larger than {bytes_max} bytes")
    return unpack(content, size_max=bytes_max)


def packed_like(path: str, content: bytes) -> bytes:
    """Return new content for a file, packed if the file is. Raises OSError."""
    if not os.path.isfile(path):
        return content
    with open(path, "rb") as file:
        return pack(content, packer_of(file.read(MARK_BYTES)))


def replace_file(path: str, content: bytes, *, mode_new: int = MODE_PUBLIC) -> None:
    """Write aside, sync and rename, so that a reader sees the old file or the new one, never half.

    So it is after a power loss, too. Mode and owner stay as they are; a link is followed.
    A new file gets `mode_new`, less the umask. Raises OSError.
    """
    if path.startswith(_DESCRIPTORS) or (os.path.exists(path) and not os.path.isfile(path)):
        with open(path, "wb") as device:  # by this name: the pipe behind /dev/stdout has no other
            device.write(content)
        return
    target = os.path.realpath(path)
    try:
        with replacing(target) as file:
            file.write(content)
            file.flush()  # A write after the change of mode could clear its set-user-id bit.
            _copy_mode(target, file.fileno(), mode_new)
        with contextlib.suppress(OSError):  # who may write in a folder may not always read it
            sync_folder(os.path.dirname(target))
    except OSError as problem:
        problem.filename = path
        raise


def _copy_mode(target: str, descriptor: int, mode_new: int) -> None:
    """Give the new file the old one's mode and owner (the owner where we may)."""
    try:
        old = os.stat(target)
    except FileNotFoundError:
        mask = os.umask(0)
        os.umask(mask)
        os.fchmod(descriptor, mode_new & ~mask)
        return
    os.fchmod(descriptor, stat.S_IMODE(old.st_mode))
    if (old.st_uid, old.st_gid) != (os.geteuid(), os.getegid()):
        with contextlib.suppress(PermissionError):
            os.fchown(descriptor, old.st_uid, old.st_gid)
