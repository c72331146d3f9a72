"""The edits that a session has collected and not yet applied.

They are kept here and not in the browser, because their arguments may have passwords.
"""

import shlex
from collections.abc import Sequence
from dataclasses import dataclass, field

from paceline.model.secrecy.masked_command import masked_command

COMMANDS_MAX = 200
"""All of them are played again for each preview."""
CHARACTERS_MAX = 256 * 1024
"""Quoted and as JSON, they must fit into one request to the command socket."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Edit:
    """What one form asked for. `based_on` is the epoch of the configuration that it showed."""

    id: int
    title: str
    commands: tuple[tuple[str, ...], ...] = field(repr=False)
    based_on: int

    def shown(self) -> dict[str, object]:
        """Return what the browser may know of it."""
        lines = [masked_command(words) for words in self.commands]
        return {"id": self.id, "title": self.title, "lines": lines}


@dataclass(frozen=True, slots=True, kw_only=True)
class Applied:
    """A change that was applied, and the epochs that `config undo` takes to revert it."""

    titles: tuple[str, ...]
    epochs: tuple[int, ...]

    def undo_words(self) -> tuple[str, ...]:
        """Return the command that reverts it."""
        return ("config", "undo", *map(str, self.epochs))


@dataclass(slots=True, kw_only=True)
class Draft:
    """The pending edits in their order, and the last change that was made of such edits."""

    edits: tuple[Edit, ...] = ()
    last_id: int = 0
    applied: Applied | None = None
    is_applying: bool = False


def has_room(edits: Sequence[Edit]) -> bool:
    """Say whether so many edits can be one change."""
    lines = _lines(edits)
    return len(lines) <= COMMANDS_MAX and sum(map(len, lines)) <= CHARACTERS_MAX


def batch_words(edits: Sequence[Edit], *options: str) -> tuple[str, ...]:
    """Return the command that plays the edits."""
    return ("config", "batch", "--json", *options, "--", *_lines(edits))


def based_on(edits: Sequence[Edit]) -> str:
    """Return the option that makes the batch notice what others changed since each edit."""
    return "--based-on=" + ",".join(str(each.based_on) for each in edits for _ in each.commands)


def _lines(edits: Sequence[Edit]) -> list[str]:
    return [shlex.join(words) for each in edits for words in each.commands]
