"""A placeholder for a port that the simulator does not have."""

from typing import NoReturn

from paceline.model.errors import InvariantError


class Absent:
    """Fails at any use, so that a command which needs the port is noticed."""

    def __init__(self, what: str) -> None:
        """Keep what is missing."""
        self._what = what

    def __getattr__(self, name: str) -> NoReturn:
        """Raise InvariantError."""
        raise InvariantError(f"the simulator lacks {self._what} (asked for '{name}')")

    def __call__(self) -> NoReturn:
        """Raise InvariantError: it also stands for a function that opens a port."""
        raise InvariantError(f"the simulator lacks {self._what}")
