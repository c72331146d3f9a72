"""Warn when a command or tool sets an option that is ignored, however it changes the configuration.

The same goes for a deleted resource whose `cibsecret` values stay on the nodes, or that
may still be active on a node that cannot stop it.
Tools must start fast, so the tables of options are imported only when a change is pushed.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING

from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.ports.cib_store import CibSnapshot, CibStore, PushOutcome

if TYPE_CHECKING:
    from paceline.model.status import ClusterStatus


class IgnoredWarning:
    """A configuration that warns of each ignored option that a push adds to it."""

    def __init__(self, store: CibStore, warn: Callable[[str], None]) -> None:
        """Wrap `store`."""
        self._store, self._warn = store, warn
        self._last: CibSnapshot | None = None

    @property
    def is_live(self) -> bool:
        """Whether it is the running cluster's."""
        return self._store.is_live

    def read(self) -> CibSnapshot:
        """Return the configuration, and remember it as what a push changes."""
        self._last = self._store.read()
        return self._last

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        """Replace the configuration; raises what the store raises."""
        outcome = self._store.push(document, based_on=based_on, is_forced=is_forced)
        found = _ignored_in(document)
        old = _ignored_in(self._last.document) if found and self._last else []
        for sentence in found:
            if sentence not in old:
                self._warn(sentence)
        if self.is_live and self._last and SECRET_WORD.encode() in self._last.document:
            for sentence in _left_behind(self._last.document, document):
                self._warn(sentence)
        if self.is_live and self._last and self._last.status:
            for sentence in _left_running(self._last.status, self._last.document, document):
                self._warn(sentence)
        return outcome


def _left_running(status: "ClusterStatus", before: bytes, after: bytes) -> list[str]:
    if not any(node.activations or node.stranded for node in status.nodes):
        return []
    from paceline.display.status.activations import deletion_warnings

    return deletion_warnings(status, before, after)


def _left_behind(before: bytes, after: bytes) -> list[str]:
    from paceline.cib.access.stashed_parameters import find_left_behind
    from paceline.cib.tree import parse_cib

    return find_left_behind(parse_cib(before), parse_cib(after))


def _ignored_in(document: bytes) -> list[str]:
    from paceline.cib.edit.ignored_options import find_ignored
    from paceline.cib.tree import parse_cib
    from paceline.model.errors import InvalidRequestError

    try:
        return find_ignored(parse_cib(document))
    except InvalidRequestError:  # A damaged file may be replaced.
        return []
