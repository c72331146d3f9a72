"""Find mount points by the kernel's mount ids. A bind mount has the device of its source.

Source: proc_pid_mountinfo(5) and proc_pid_fdinfo(5).
"""

import os
import re
from collections.abc import Collection, Iterable
from contextlib import suppress
from pathlib import Path

from paceline.adapters.service_files.tree import Tree, name_of, opened
from paceline.model.service.file_paths import holds_own_files
from paceline.model.service.file_tree import Step, is_within, parent_of, parents_of

_ESCAPE = re.compile(rb"\\([0-7]{3})")


def read_mount_table(tree: Tree) -> dict[int, bytes]:
    """Return the mount points by id, also those that another mount hides."""
    top = os.fsencode(tree.root).rstrip(b"/")
    rows = map(bytes.split, Path("/proc/thread-self/mountinfo").read_bytes().splitlines())
    points = {int(row[0]): _ESCAPE.sub(lambda x: bytes([int(x[1], 8)]), row[4]) for row in rows}
    below = ((x, path.removeprefix(top)) for x, path in points.items() if is_within(path, top))
    return {number: path for number, path in below if path.strip(b"/")}


def find_mount_points(tree: Tree, roots: Collection[bytes]) -> tuple[bytes, ...]:
    """Return the mount points above, at and below the roots."""
    return _visible(
        tree,
        (
            (number, path)
            for number, path in read_mount_table(tree).items()
            if any(is_within(path, root) or is_within(root, path) for root in roots)
        ),
    )


def find_mounts_written(
    tree: Tree, steps: Iterable[Step], known: Iterable[bytes] | None = None
) -> tuple[bytes, ...]:
    """Return the mount points in which steps write: now, or of the `known` ones."""
    above = {each.path for each in steps}
    above |= {x for folder in {*map(parent_of, above)} for x in (folder, *parents_of(folder))}
    if not above:
        return ()
    if known is None:
        known = _visible(tree, (x for x in read_mount_table(tree).items() if x[1] in above))
    return tuple(each for each in known if each in above and not holds_own_files(each))


def has_own_device(tree: Tree, path: bytes) -> bool:
    """Say whether a path is on another file system than its folder."""
    inner, outer = tree.find_status(path), tree.find_status(parent_of(path))
    return bool(inner and outer and inner.st_dev != outer.st_dev)


def _visible(tree: Tree, mounts: Iterable[tuple[int, bytes]]) -> tuple[bytes, ...]:
    return tuple(sorted(path for number, path in mounts if _is_reached(tree, number, path)))


def _is_reached(tree: Tree, number: int, path: bytes) -> bool:
    with (
        suppress(OSError),
        tree.folder(parent_of(path)) as folder,
        opened(name_of(path), os.O_PATH | os.O_NOFOLLOW, folder) as handle,
    ):
        return b"mnt_id:\t%d\n" % number in Path(f"/proc/self/fdinfo/{handle}").read_bytes()
    return False
