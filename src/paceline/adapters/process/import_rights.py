"""Import modules with the process's own rights while it acts for another user.

Paceline and Python may be installed where that user cannot read. Loading everything in advance
would slow down each start, and could not be complete: a file's content decides which codec and
which decompressor are imported.
"""

import contextlib
import os
import sys
from _thread import get_ident  # `threading` would add a millisecond to each start.
from collections.abc import Iterator, Sequence
from importlib.machinery import ModuleSpec, PathFinder
from types import ModuleType
from typing import TYPE_CHECKING, cast

if TYPE_CHECKING:
    from importlib.abc import Loader  # It loads slowly.


@contextlib.contextmanager
def keep_rights_for_imports() -> Iterator[None]:
    """Let this thread import as the present effective user, even if the block changes that."""
    finder, place = _Finder(), sys.meta_path.index(PathFinder)
    # New lists, because another thread may be iterating over the old one.
    sys.meta_path = [*sys.meta_path[:place], finder, *sys.meta_path[place:]]
    try:
        yield
    finally:
        sys.meta_path = [each for each in sys.meta_path if each is not finder]


class _Finder:
    """Python's search of `sys.path`, with the rights that the process had when this was made."""

    def __init__(self) -> None:
        self._uid, self._gid = os.geteuid(), os.getegid()
        self._thread = get_ident()

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        # Threads share the effective user: another one must not restore root while ours opens
        # a file for the user.
        if get_ident() != self._thread:
            return None
        with self.own_rights():
            spec = PathFinder.find_spec(name, path, target)
        if spec is not None and spec.loader is not None:
            spec.loader = cast("Loader", _Loader(spec, spec.loader, self))
        return spec

    @contextlib.contextmanager
    def own_rights(self) -> Iterator[None]:
        uid, gid = os.geteuid(), os.getegid()
        try:
            os.seteuid(self._uid)
            os.setegid(self._gid)  # Cached bytecode must not belong to the user's group.
            yield
        finally:
            os.setegid(gid)
            os.seteuid(uid)


class _Loader:
    """Load one module with the finder's rights, and leave it with its ordinary loader."""

    def __init__(self, spec: ModuleSpec, loader: "Loader", finder: _Finder) -> None:
        self._spec, self._loader, self._finder = spec, loader, finder

    def create_module(self, spec: ModuleSpec) -> ModuleType | None:
        with self._finder.own_rights():
            return self._loader.create_module(spec)

    def exec_module(self, module: ModuleType) -> None:
        module.__loader__ = self._spec.loader = self._loader
        with self._finder.own_rights():
            self._loader.exec_module(module)
