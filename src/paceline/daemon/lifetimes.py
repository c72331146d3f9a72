"""Keep the process running that renews the lifetimes of stateless addresses."""

import asyncio
from pathlib import Path

from paceline.adapters.host.address_renewer import AddressRenewer
from paceline.daemon.notes import NoteLog
from paceline.model.address_lifetime import RENEWAL_S


class LifetimeKeeper:
    """Looks after the process for as long as it has work."""

    def __init__(self, runtime: Path, notes: NoteLog, loop: asyncio.AbstractEventLoop) -> None:
        """Look at once: the process may have been killed together with the last daemon."""
        self._renewer, self._notes, self._loop = AddressRenewer(runtime), notes, loop
        self._addresses: tuple[str, ...] | None = None
        """A choice that has not been written yet."""
        self._timer: asyncio.TimerHandle | None = None
        self._problem = ""
        self._look()

    def choose(self, addresses: tuple[str, ...]) -> None:
        """Set the addresses that have a lifetime."""
        self._addresses = addresses
        self._look()

    def _look(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        try:
            if self._addresses is not None:
                self._renewer.choose(self._addresses)
                self._addresses = None
            has_work, self._problem = self._renewer.keep_running(), ""
        except OSError as error:
            if str(error) != self._problem:
                text = f"cannot renew the lifetimes of stateless addresses: {error}"
                self._notes.say("error", "address-renewal-failed", text)
            has_work, self._problem = True, str(error)
        if has_work:
            self._timer = self._loop.call_later(RENEWAL_S, self._look)
