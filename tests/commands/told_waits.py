"""Waits that keep what they would tell, however short they are."""

from collections.abc import Iterator
from contextlib import contextmanager

from paceline.ports.waits import Look, SilentWaits


class ToldWaits(SilentWaits):
    """`told` has the reasons of each block, as they were at its end."""

    def __init__(self) -> None:
        self.told: list[str] = []

    @contextmanager
    def saying(self, what: str | Look = "") -> Iterator[None]:
        try:
            yield
        finally:
            self.told += [what] if isinstance(what, str) else map(str, what())
