"""Decide which paths belong to a service."""

import fnmatch
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from itertools import takewhile

from paceline.model.service.file_tree import Entries, Entry, Scope, parent_of, parents_of

TEMPORARY_PREFIX = ".paceline-sync-"
"""Of a new file that has not got its name yet."""


class Regions:
    """Answers `path in regions`. The nearest of the `tops` at or above a path decides."""

    def __init__(self, tops: Mapping[bytes, bool]) -> None:
        """Prepare for many questions, mostly about paths outside."""
        self.tops, self._beginnings = tops, tuple(each for each in tops if tops[each])

    def top_of(self, path: bytes) -> bytes:
        """Return the folder that decides about a path; empty if none does."""
        while path and path not in self.tops:
            path = parent_of(path)
        return path

    def __contains__(self, path: bytes) -> bool:
        """Say whether a path is in one of the regions."""
        return path.startswith(self._beginnings) and self.tops.get(self.top_of(path), False)

    def files_of(self, entries: Entries) -> Iterator[tuple[bytes, Entry]]:
        """Yield the entries in the regions, each once."""
        for top in self._beginnings:
            found = ((top, entries.get(top)), *entries.below(top))
            yield from ((path, x) for path, x in found if x and self.top_of(path) == top)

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
            # From the top down: the target of a link can have more levels than the stack.
            unknown = takewhile(lambda each: each not in self._folders, parents_of(path))
            for each in reversed([*unknown]):
                self._folders[each] = self._judge(each)
        is_covered, is_excluded = self._folders[folder]
        if is_excluded or self._is_excluded(path):
            return False, True
        return (is_covered or path in self._roots) and path not in self._skipped, False
