"""The waiting of one command: what its user is told meanwhile, and how long he wants to wait."""

from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import TYPE_CHECKING, Protocol, TypeAlias

if TYPE_CHECKING:  # slow to load for the tools that agents call
    from paceline.model.reports import Report

PREFIX = "Still waiting"
"""How every line about a wait begins."""

Reasons: TypeAlias = "Sequence[str | Report]"
"""Sentences, the most telling first. A report is what will not end by itself, with its advice."""
Look: TypeAlias = Callable[[], Reasons]


class Waits(Protocol):
    """Nothing of it goes to standard output."""

    def saying(self, what: "str | Look" = "") -> AbstractContextManager[None]:
        """Tell this while the block runs, once it has taken a second.

        A function is asked again and again, from another thread. Of blocks within one another the
        outermost that has something to say is heard.
        """
        ...

    def spent_ms(self) -> int:
        """Return how much of the time of `--wait=N` is used; none once nobody waits any more."""
        ...

    def users_turn(self) -> AbstractContextManager[None]:
        """Count no time while the block runs: it is the user who is waited for."""
        ...


class SilentWaits:
    """Where nobody listens: for a command that is a part of another, or runs for a program."""

    def saying(self, what: "str | Look" = "") -> AbstractContextManager[None]:
        """Tell nothing."""
        return nullcontext()

    def spent_ms(self) -> int:
        """Count no time: each wait has its whole limit."""
        return 0

    def users_turn(self) -> AbstractContextManager[None]:
        """Do nothing."""
        return nullcontext()


class StepWaits:
    """The waiting of a command that another one runs. Its own `--wait=N` counts from now."""

    def __init__(self, outer: Waits) -> None:
        """Begin to count."""
        self._outer, self._before_ms = outer, outer.spent_ms()

    def saying(self, what: "str | Look" = "") -> AbstractContextManager[None]:
        """Tell it as the outer command does."""
        return self._outer.saying(what)

    def spent_ms(self) -> int:
        """Return the time since the step began."""
        return max(0, self._outer.spent_ms() - self._before_ms)

    def users_turn(self) -> AbstractContextManager[None]:
        """Count no time while the block runs."""
        return self._outer.users_turn()


SILENT: Waits = SilentWaits()
