"""The answers to the web UI's requests."""

from http import HTTPStatus

import msgspec
from msgspec import Struct

from paceline.runtime.overview_client import Said

NOT_LISTED = "The web UI cannot run this command."


class Told(Struct, frozen=True, kw_only=True):
    """What a command said: the `record` of one that shows something, else its `lines`."""

    is_ok: bool
    lines: list[str] = []
    record: msgspec.Raw = msgspec.Raw(b"null")


class RefusedError(Exception):
    """The request is not served; the text is for the user."""

    def __init__(self, status: HTTPStatus, message: str) -> None:
        """Answer with this status and message."""
        super().__init__(message)
        self.status = status


def as_lines(said: Said) -> Told:
    """Return the answer for a command that prints text."""
    return Told(is_ok=said.is_ok, lines=said.lines)


def as_record(said: Said) -> Told:
    """Return the answer for a command that prints JSON. It may fail and still have a record."""
    if not said.out:
        return as_lines(said)
    notes = Said(is_ok=said.is_ok, err=said.err).lines
    return Told(is_ok=said.is_ok, lines=notes, record=msgspec.Raw("".join(said.out)))
