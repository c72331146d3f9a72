"""Decide which paths belong to a service, and which never may."""

import fnmatch
import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass

from paceline.model.service.file_tree import Scope, is_within, parent_of, path_text

TEMPORARY_PREFIX = ".paceline-sync-"
"""Of a new file that has not got its name yet."""
_OF_THE_NODE = b"""
    /boot /dev /proc /run /sys /var/run /var/log /etc/corosync /etc/paceline /etc/pacemaker
    /etc/booth /etc/default/sbd /etc/sysconfig/sbd /var/lib/paceline /var/lib/corosync
    /var/lib/pacemaker /var/lib/pcsd /var/lib/dpkg /var/lib/rpm /opt/paceline /etc/hostname
    /etc/machine-id /etc/fstab /etc/passwd /etc/shadow /etc/group /etc/gshadow /etc/ssh
    /etc/network /etc/netplan /etc/NetworkManager /etc/systemd/network /etc/iscsi
""".split()
"""Neither these, nor what is in them, nor a folder that contains them."""
_TOO_WIDE = b"""
    /bin /sbin /lib /lib64 /usr /usr/bin /usr/sbin /usr/lib /usr/lib64 /usr/share /tmp /var/tmp
    /etc/systemd/system
""".split()
"""What is in them may be synced. The last has the drop-ins with which the cluster runs units."""


def why_forbidden(path: bytes) -> str:
    """Return why a path cannot be synced, or ""."""
    name, parts = path_text(path), path.split(b"/")
    if path == b"/" or path in _TOO_WIDE:
        return f"{name} belongs to the operating system; name the service's own paths in it"
    if parts[0] or not path or b"\0" in path or {b"", b".", b".."} & {*parts[1:]}:
        return f"'{name}' is not an absolute path without '.' and '..'"
    for own in _OF_THE_NODE:
        if is_within(path, own):
            return f"{path_text(own)} belongs to each node itself"
        if is_within(own, path):
            return f"{name} contains {path_text(own)}, which belongs to each node itself"
    return ""


def holds_own_files(folder: bytes) -> bool:
    """Say whether a folder contains what belongs to each node, so that nodes cannot share it."""
    return any(is_within(own, folder) for own in _OF_THE_NODE)


@dataclass(frozen=True, slots=True)
class Regions:
    """Answers `path in regions`. The nearest of the `tops` at or above a path decides."""

    tops: Mapping[bytes, bool]

    def top_of(self, path: bytes) -> bytes:
        """Return the folder that decides about a path; empty if none does."""
        while path and path not in self.tops:
            path = parent_of(path)
        return path

    def __contains__(self, path: bytes) -> bool:
        """Say whether a path is in one of the regions."""
        return self.tops.get(self.top_of(path), False)

    def meeting(self, scope: Scope) -> list[bytes]:
        """Return the tops of the regions that have some of a service's files."""
        covered = Coverage(scope)
        places = (*scope.roots, *(top for top, is_in in self.tops.items() if is_in))
        return sorted({self.top_of(x) for x in places if x in self and x in covered})


def excluder(patterns: Iterable[str]) -> Callable[[bytes], bool]:
    """Return a test of whether a pattern matches a path itself.

    A pattern that begins with a slash is for the whole path, and any other for its last part.
    """
    whole, last = list[str](), [f"{TEMPORARY_PREFIX}*"]
    for each in patterns:
        (whole if each.startswith("/") else last).append(each)
    by_path, by_name = (
        re.compile("|".join(map(fnmatch.translate, each)) or "(?!)").match for each in (whole, last)
    )

    def is_excluded(path: bytes) -> bool:
        text = path.decode(errors="surrogateescape")
        return bool(by_path(text) or by_name(text, text.rfind("/") + 1))

    return is_excluded


class Coverage:
    """Answers `path in coverage` for a scope."""

    def __init__(self, scope: Scope) -> None:
        """Prepare for many questions about the same folders."""
        self._roots, self._skipped = set(scope.roots), set(scope.skipped)
        self._is_excluded = excluder(scope.excludes)
        self._folders: dict[bytes, tuple[bool, bool]] = {b"": (False, False)}

    def __contains__(self, path: bytes) -> bool:
        """Say whether the path belongs to the service."""
        return self._judge(path)[0]

    def is_excluded(self, path: bytes) -> bool:
        """Say whether a pattern matches the path or a folder above it."""
        return self._judge(path)[1]

    def _judge(self, path: bytes) -> tuple[bool, bool]:
        if (folder := parent_of(path)) not in self._folders:
            self._folders[folder] = self._judge(folder)
        is_covered, is_excluded = self._folders[folder]
        if is_excluded or self._is_excluded(path):
            return False, True
        return (is_covered or path in self._roots) and path not in self._skipped, False
