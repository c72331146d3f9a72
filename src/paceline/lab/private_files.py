"""Let every user of a node run Paceline, also if its files are private on the host.

A node's users run `pcs` and the tools from the host's installation, which may be a checkout that
was made with `umask 077`. They then get a readable copy; no permission on the host changes.
`enclosure` opens the folders above it.
"""

import stat
from collections.abc import Iterable
from pathlib import Path

from paceline.lab.disks import mount_memory
from paceline.lab.netadmin import run_checked

_COPY_SIZE_MAX = "50%"
"""Of the host's memory, as is the default for a tmpfs. Only what is used counts."""
_COPY_TIMEOUT_S = 100
"""A virtual environment can have 25,000 files, and the host can be busy."""


def mount_readable_copies(trees: Iterable[Path], folder: Path) -> None:
    """Copy each private tree to memory below `folder`, and mount the copy over it.

    The caller must have its own mount namespace. Raises NetAdminError.
    """
    for number, tree in enumerate(trees):
        if _is_private(tree):
            copy = folder / str(number)
            mount_memory(copy, _COPY_SIZE_MAX)
            # Bytecode is valid only while its source keeps its timestamp.
            command = ["cp", "-R", "--preserve=timestamps", f"{tree}/.", str(copy)]
            run_checked(command, timeout_s=_COPY_TIMEOUT_S)
            run_checked(["chmod", "-R", "a+rX", str(copy)])
            run_checked(["mount", "--bind", str(copy), str(tree)])


def _is_private(tree: Path) -> bool:
    """Judge a tree by what changes separately: its top folder, each library, and our own files."""
    paths = (tree, *tree.glob("lib/python*/site-packages/*"), *tree.glob("paceline/**/*"))
    needed = (path for path in paths if "__pycache__" not in path.parts and path.exists())
    return any(not path.stat().st_mode & stat.S_IROTH for path in needed)
