"""Archives that commands write: files for their owner only."""

import io
import tarfile
from collections.abc import Iterable
from typing import Literal


def archive_of(
    files: Iterable[tuple[str, bytes]], *, mode: Literal["w:bz2", "w:xz"], now_ms: int
) -> bytes:
    """Return a packed tar file of these names and contents; a folder's name ends with `/`."""
    whole = io.BytesIO()
    with tarfile.open(fileobj=whole, mode=mode) as archive:
        for name, content in files:
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode, entry.mtime = len(content), 0o600, now_ms // 1000
            if name.endswith("/"):
                entry.type, entry.mode = tarfile.DIRTYPE, 0o700
            archive.addfile(entry, io.BytesIO(content))
    return whole.getvalue()
