"""The old release's own replica, driven by today's simulator: two releases in one made-up world.

Its modules are loaded beside today's. What goes in and out (events, effects, the status) are the
same values in classes of two releases, so they are translated by their names.
"""

import enum
import pkgutil
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import import_module
from types import ModuleType
from typing import Any

import msgspec
from tests.released.old_release import Release

from paceline.model.status import ClusterStatus
from paceline.replica.effects import Effect
from paceline.replica.events import Event
from paceline.replica.identity import Identity, Stored

SPOKEN = ("paceline.model", "paceline.replica")
"""The packages whose values go in and out, but for the configuration and observations."""
UNSPOKEN = ("paceline.model.configuration", "paceline.model.service.observation")

FORMER_NAMES = {"Activation": "Started"}
"""What earlier releases called a class of today."""


class OldReplica:
    """A `DrivenReplica` of the old release."""

    def __init__(
        self, old: "Classes", today: "Classes", identity: Identity, stored: Stored
    ) -> None:
        """Begin as the old release does, from what is on the disk."""
        self._old, self._today = old, today
        self._replica = old.get("Replica")(old.take(identity), old.take(stored))

    def handle(self, event: Event, *, now_ms: int, wall_ms: int) -> tuple[Effect, ...]:
        """Return what to do next, in order."""
        effects = self._replica.handle(self._old.take(event), now_ms=now_ms, wall_ms=wall_ms)
        return tuple(self._today.take(effect) for effect in effects)

    def status(self) -> ClusterStatus:
        """Return what is known now."""
        status: ClusterStatus = self._today.take(self._replica.status())
        return status

    def __getattr__(self, name: str) -> Any:
        """Pass on the questions that commands ask, if the old release has them."""
        question = getattr(self._replica, name)
        return lambda **arguments: self._today.take(question(**arguments))

    @property
    def configuration(self) -> bytes:
        """The `<cib>` document without status."""
        return bytes(self._replica.configuration)

    @property
    def version(self) -> str:
        """The configuration's version."""
        return str(self._replica.version)

    @property
    def format(self) -> int:
        """The only format that it knows."""
        return 1

    def is_idle(self) -> bool:
        """Say whether nothing is wanted and nothing runs."""
        return bool(self._replica.is_idle())

    def internals(self) -> dict[str, str]:
        """Return figures for people."""
        return dict(self._replica.internals())


class Classes:
    """The classes of one release by their names."""

    def __init__(self) -> None:
        """Take those of the release whose modules are found now."""
        self._found: dict[str, Any] = {}
        for package in SPOKEN:
            for found in pkgutil.walk_packages(import_module(package).__path__, f"{package}."):
                if found.name not in UNSPOKEN:
                    self._add(import_module(found.name))

    def _add(self, module: ModuleType) -> None:
        for name, value in vars(module).items():
            if isinstance(value, type) and value.__module__ == module.__name__:
                # A name of two classes needs its module.
                self._found[f"{module.__name__}.{name}"] = value
                self._found[name] = None if name in self._found else value

    def get(self, name: str) -> Any:
        """Return the class of this name."""
        return self._found[name]

    def take(self, value: Any) -> Any:
        """Return a value of another release as one of this."""
        if isinstance(value, msgspec.Struct):
            return self._take_struct(value)
        if isinstance(value, enum.Enum):
            return self._counterpart(type(value))(value.value)
        if isinstance(value, tuple):
            return tuple(map(self.take, value))
        if isinstance(value, dict):
            return {self.take(key): self.take(each) for key, each in value.items()}
        return value

    def _counterpart(self, kind: type) -> Any:
        name = kind.__name__
        found = self._found.get(name) or self._found.get(f"{kind.__module__}.{name}")
        return found or self._found[FORMER_NAMES[name]]

    def _take_struct(self, value: msgspec.Struct) -> Any:
        kind = type(value)
        if (target := self._counterpart(kind)) is kind:
            return value
        # A field that only one of them has is passed over, as where it is read from bytes.
        common = [name for name in kind.__struct_fields__ if name in target.__struct_fields__]
        return target(**{name: self.take(getattr(value, name)) for name in common})


@contextmanager
def modules_of(release: Release, loaded: dict[str, ModuleType] | None = None) -> Iterator[None]:
    """Let a release's modules be found instead of today's; those that are loaded stay in use.

    `loaded` keeps them for the next block, which code that imports inside functions needs.
    """
    loaded = {} if loaded is None else loaded
    kept, finders = _taken_out(), list(sys.meta_path)
    sys.modules.update(loaded)
    sys.path.insert(0, str(release.source))
    try:
        yield
    finally:
        sys.path.remove(str(release.source))
        loaded.update(_taken_out())
        sys.modules.update(kept)
        sys.meta_path[:] = finders  # Releases up to 0.7.0 install an import hook.


def _taken_out() -> dict[str, ModuleType]:
    names = [name for name in sys.modules if name.partition(".")[0] == "paceline"]
    return {name: sys.modules.pop(name) for name in names}
