"""Refuse a change that was worked out from settings which somebody else has changed since.

`edit_cib` repeats an edit on the newest configuration, so a single edit loses nothing. A composite
command is different: it reads, works for seconds, and then writes values that stem from its read.
"""

from paceline.cib.tree import Element, parse_cib
from paceline.model.errors import refusal
from paceline.ports.cib_store import CibSnapshot, CibStore, PushOutcome

OVERTAKEN = "overtaken"


class OwnReads:
    """The running cluster's configuration. It remembers a command's first read, and its pushes."""

    is_live = True

    def __init__(self, store: CibStore) -> None:
        """Wrap `store`."""
        self._store = store
        self._first: CibSnapshot | None = None
        self._last: CibSnapshot | None = None
        self._pushes: list[tuple[bytes, bytes]] = []

    def read(self) -> CibSnapshot:
        """Return the configuration."""
        self._last = self._store.read()
        self._first = self._first or self._last._replace(status=None)
        return self._last

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        """Replace the configuration; raises what the store raises."""
        before = self._last
        outcome = self._store.push(document, based_on=based_on, is_forced=is_forced)
        if before is not None:
            self._pushes.append((before.document, document))
        return outcome

    def check_not_overtaken(self, current: Element, wanted: Element) -> None:
        """Raise InvalidRequestError if `wanted` overwrites what others changed during the command.

        Node attributes do not count: agents keep changing them, and no value is derived from one.
        """
        if self._first is None or self._last is None or self._first.version == self._last.version:
            return
        from paceline.cib.diff.carry_over import differing, settings_of  # slow to load

        now = settings_of(current)
        both = differing(now, settings_of(wanted))
        both &= differing(now, settings_of(parse_cib(self._first.document)))
        for before, after in self._pushes if both else ():
            both -= differing(settings_of(parse_cib(before)), settings_of(parse_cib(after)))
        if names := sorted({" ".join(x.thing).strip() for x in both if x.thing.kind != "node"}):
            raise refusal(
                OVERTAKEN,
                f"someone else changed {', '.join(names)} while this command was running, so "
                "this change was not applied",
                advice="  To make it on top of theirs, repeat the command.",
            )
