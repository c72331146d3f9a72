"""Warn when a change to the running cluster introduces a design mistake.

Files get no warning: they are built step by step, and checked when they are pushed. Commands must
start fast, so the check is imported only when a change is pushed.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING

from paceline.ports.cib_store import CibSnapshot, CibStore, PushOutcome

if TYPE_CHECKING:
    from paceline.ports.agents import AgentLibrary
    from paceline.ports.peers import Peers


class DesignWarning:
    """A configuration that warns of each design mistake that a push adds to it."""

    def __init__(
        self,
        store: CibStore,
        load_agents: Callable[[], "AgentLibrary"],
        open_peers: Callable[[], "Peers"],
        warn: Callable[[str], None],
        before_push: Callable[[CibSnapshot, bytes], list[str]] = lambda _before, _after: [],
    ) -> None:
        """Wrap `store`. `before_push` returns more warnings, also in a dry run."""
        self._before_push = before_push
        self._store, self._warn = store, warn
        self._load_agents, self._open_peers = load_agents, open_peers
        self._last: CibSnapshot | None = None
        self._changed: tuple[CibSnapshot, bytes] | None = None
        """The configuration before the first push, and after the last."""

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
        from paceline.commands.request.design import warnings_for_change

        more = self._before_push(self._last, document) if self._last is not None else []
        outcome = self._store.push(document, based_on=based_on, is_forced=is_forced)
        if self._last is not None:
            self._changed = (self._changed[0] if self._changed else self._last, document)
            found = warnings_for_change(self._last, document, self._load_agents, self._open_peers)
            for text in (*found, *more):
                self._warn(text)
        return outcome

    def preview(self, before: CibSnapshot, after: bytes) -> list[str]:
        """Return the warnings of a command that would change `before` to `after`."""
        from paceline.commands.request.design import warnings_for_change
        from paceline.commands.request.fencing_warning import fencing_warnings

        design = warnings_for_change(before, after, self._load_agents, self._open_peers)
        return [*design, *fencing_warnings(before, after), *self._before_push(before, after)]

    def finish(self) -> None:
        """Warn of lost fencing. A command may disable a device in one step and replace it later."""
        if self._changed is not None:
            from paceline.commands.request.fencing_warning import fencing_warnings

            for text in fencing_warnings(*self._changed):
                self._warn(text)
