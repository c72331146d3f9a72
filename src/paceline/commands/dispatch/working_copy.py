"""Play many commands on a copy of the configuration, in a time that grows only with their number.

A command reads, validates and writes all of the configuration that it is given. So a command that
concerns only what it names is given an excerpt (`cib.edit.excerpts`). If it fails there, it is
played on the whole, because an error may suggest or list other resources.
"""

import re
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache, partial
from typing import Generic, TypeVar

from paceline.cib.agents.parse import parse_metadata
from paceline.cib.diff.preserve import with_comments
from paceline.cib.edit.excerpts import IndexedCib
from paceline.cib.edit.parameters import unique_groups
from paceline.cib.schemas import is_beyond_schema
from paceline.cib.tree import Element, parse_cib, serialize
from paceline.commands.dispatch.reading import read_words
from paceline.commands.request.contract import Ports, Rehearsal, Rehearse, UsageError
from paceline.model.values.agent_name import AgentName
from paceline.ports.agents import AgentMetadataError

NEED_WHAT_THEY_NAME = frozenset((
    "resource create", "resource update", "resource meta", "resource utilization",
    "resource op add", "resource op delete", "resource enable", "resource disable",
    "resource manage", "resource unmanage", "stonith create", "stonith update", "stonith meta",
    "constraint location", "constraint location add", "constraint location remove",
    "constraint order", "constraint order set", "constraint colocation add",
    "constraint colocation set", "constraint colocation delete", "constraint ticket add",
    "constraint ticket set", "constraint rule add", "constraint rule delete", "constraint delete",
))  # fmt: skip
"""These look only at the resources and constraints that they name, and at those between them."""
NEED_ALL_CONSTRAINTS = frozenset((
    "resource delete", "resource group add", "resource group delete", "resource clone",
    "resource promotable", "constraint order delete", "constraint ticket delete",
))  # fmt: skip
"""These also look at every other constraint of those resources."""
_FORECASTING = frozenset(("dry-run", "simulate", "safe", "no-strict", "brief"))
"""Options that run the scheduler, which needs the whole configuration."""
FEW_COMMANDS = 25
"""So many steps are played on the whole configuration, because excerpts would save no time."""

Said = TypeVar("Said")


@dataclass(frozen=True, slots=True, kw_only=True)
class Attempt(Generic[Said]):
    """The configuration that a command left, and what it reported."""

    document: bytes
    is_ok: bool
    said: Said


@dataclass(frozen=True, slots=True, kw_only=True)
class Edit(Generic[Said]):
    """What a command reported, and a part of the configuration that has all that it changed."""

    said: Said
    before: Element
    after: Element


class WorkingCopy:
    """A configuration that one command after the other edits."""

    def __init__(self, document: bytes, ports: Ports) -> None:
        """Begin with this configuration."""
        self._document = document
        self._indexed: IndexedCib | None = None
        """If there is one, it is newer than `_document`."""
        self._unique_groups = cache(partial(_unique_groups, ports))

    def document(self) -> bytes:
        """Return the whole configuration."""
        if self._indexed is not None:
            self._document = with_comments(self._indexed.whole(), self._document)
            self._indexed = None
        return self._document

    def play(self, words: Sequence[str], run: Callable[[bytes], Attempt[Said]]) -> Edit[Said]:
        """Let `run` play a command on a document. If it is called again, only that call counts."""
        command = _command_of(words)
        if command in NEED_WHAT_THEY_NAME or command in NEED_ALL_CONSTRAINTS:
            edit = self._play_on_excerpt(words, run, is_wide=command in NEED_ALL_CONSTRAINTS)
            if edit is not None:
                return edit
        before = self.document()
        attempt = run(before)
        self._document = attempt.document
        return Edit(said=attempt.said, before=parse_cib(before), after=parse_cib(attempt.document))

    def _play_on_excerpt(
        self, words: Sequence[str], run: Callable[[bytes], Attempt[Said]], *, is_wide: bool
    ) -> Edit[Said] | None:
        """Return None, with nothing changed, if the command needs the whole configuration."""
        if self._indexed is None:
            root = parse_cib(self._document)
            if is_beyond_schema(root):  # The first edit upgrades all of it.
                return None
            self._indexed = IndexedCib(root)
        indexed = self._indexed
        names = {part for word in words for part in (word, *re.split("[=%]", word, maxsplit=1))}
        wanted = indexed.find_named(names, with_all_constraints=is_wide)
        while True:  # Each round adds items, so it ends.
            excerpt = indexed.cut(wanted)
            attempt = run(serialize(excerpt.root))
            if not attempt.is_ok:
                return None
            after = parse_cib(attempt.document)
            if not (missed := indexed.find_missed(excerpt, after, names, self._unique_groups)):
                break
            wanted |= missed
        if not indexed.put_back(excerpt, after):
            return None
        return Edit(said=attempt.said, before=excerpt.root, after=after)


def play_in_turn(
    commands: Sequence[Sequence[str]], document: bytes, rehearse: Rehearse, ports: Ports
) -> list[Rehearsal]:
    """Do `Rehearse.in_turn`."""

    def attempt(words: Sequence[str], given: bytes) -> Attempt[Rehearsal]:
        played = rehearse(words, given)
        return Attempt(document=played.document, is_ok=played.is_ok, said=played)

    copy = WorkingCopy(document, ports) if len(commands) > FEW_COMMANDS else None
    results: list[Rehearsal] = []
    for words in commands:
        run = partial(attempt, words)
        played = copy.play(words, run).said if copy else run(document).said
        document = played.document
        results.append(replace(played, document=b""))
        if not played.is_ok:
            break
    whole = copy.document() if copy else document
    return [*results[:-1], *(replace(last, document=whole) for last in results[-1:])]


def _command_of(words: Sequence[str]) -> str:
    """Return the command's name; "" if there is none, or if it makes a forecast."""
    with suppress(UsageError):
        parsed, route = read_words(words)
        if route is not None and _FORECASTING.isdisjoint(parsed.options):
            return route.command.words
    return ""


def _unique_groups(ports: Ports, agent: AgentName) -> list[list[str]]:
    try:
        return unique_groups(parse_metadata(agent, ports.agents.metadata(agent)))
    except (AgentMetadataError, ValueError):  # Then the command cannot check them either.
        return []
