"""Keep a `cibsecret` value out of the configuration when a command or tool changes it.

A password that is typed for such a parameter goes to the nodes' files. A whole configuration, such
as a file or a checkpoint, is stored as it is, with a warning: its value may be an old one.
Tools must start fast, so everything else is imported only when a configuration has a secret.
"""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from paceline.model.errors import refusal
from paceline.model.secrecy.secret_word import PLACEHOLDER, SECRET_WORD
from paceline.ports.cib_store import CibSnapshot, CibStore, PushOutcome

if TYPE_CHECKING:
    from paceline.commands.request.secret_change import SecretChange
    from paceline.ports.node import Node
    from paceline.ports.peers import Peers


def typed_in(arguments: Sequence[str]) -> Callable[[str], bool]:
    """Return a test of whether a command's arguments give a parameter a value."""
    return lambda name: any(f"{name}=" in each for each in arguments)


class SecretKeeper:
    """A configuration in which no push replaces a secret by plain text unnoticed."""

    def __init__(
        self,
        store: CibStore,
        *,
        is_typed: Callable[[str], bool],
        open_node: Callable[[], "Node"],
        open_peers: Callable[[], "Peers"],
        inform: Callable[[str], None],
        warn: Callable[[str], None],
    ) -> None:
        """Wrap `store`. `is_typed` says whether the user has typed a value for a parameter."""
        self._store, self._is_typed = store, is_typed
        self._open_node, self._open_peers = open_node, open_peers
        self._inform, self._warn = inform, warn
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
        """Replace the configuration. Raises what the store raises, and InvalidRequestError."""
        before = self._last
        _check_placeholders(before.document if before else b"", document)
        if before is None or (change := self._find_change(before, document)) is None:
            return self._store.push(document, based_on=based_on, is_forced=is_forced)
        # The values go first: the same change may restart the resource with another address.
        with change.storing(before, self._open_node, self._open_peers) as missed:
            outcome = self._store.push(change.document, based_on=based_on, is_forced=is_forced)
        for text in change.notices():
            self._inform(text)
        for text in (*missed, *change.exposures()):
            self._warn(text)
        return outcome

    def preview(self, before: CibSnapshot, after: bytes) -> list[str]:
        """Return what a dry run says about secrets. Raises InvalidRequestError."""
        _check_placeholders(before.document, after)
        change = self._find_change(before, after)
        return [] if change is None else [*change.forecasts(), *change.exposures()]

    def _find_change(self, before: CibSnapshot, after: bytes) -> "SecretChange | None":
        if SECRET_WORD.encode() not in before.document:
            return None
        from paceline.commands.request.secret_change import find_change

        return find_change(
            before.document, after, lambda name: self.is_live and self._is_typed(name)
        )


def _check_placeholders(before: bytes, after: bytes) -> None:
    """An exported file that a shell or a batch runs would set its passwords to the placeholder."""
    word = PLACEHOLDER.encode()
    if word in after and after.count(word) > before.count(word):
        raise refusal(
            "masked-value",
            f"'{PLACEHOLDER}' stands for a secret that an export has left out",
            advice="  Give the real value, or keep the present one with:  pcs cluster apply FILE",
        )
