"""DRBD on this machine, for figures."""

from typing import Protocol


class Drbd(Protocol):
    """It only looks."""

    def is_loaded(self) -> bool:
        """Say whether the kernel has it now."""
        ...

    def status(self) -> bytes:
        """Return what `drbdsetup status --json` prints. Raises UnreachableError."""
        ...

    def split_brains(self) -> tuple[tuple[str, str], ...]:
        """Return resource and volume of each split brain that DRBD's handler has noted."""
        ...
