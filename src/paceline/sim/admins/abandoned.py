"""Run each daemon's real search for abandoned temporary changes."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from itertools import count

from paceline.daemon.abandoned_changes import (
    CLIENT,
    LOOK_MS,
    RETRY_MS,
    AbandonedChanges,
    has_temporary_changes,
)
from paceline.model.identifiers import RequestId
from paceline.ports.daemon import AnswerLostError
from paceline.replica.requests import Request, RequestAnswer
from paceline.sim.admins.daemon_socket import Connection, finish, run_at_once
from paceline.sim.admins.network import Network
from paceline.sim.admins.process import Process
from paceline.sim.admins.receipts import Receipts
from paceline.sim.clients import Administrators
from paceline.sim.clock import Clock
from paceline.sim.daemon import Daemon

PATIENCE_MS = 3_600_000
FIRST_NUMBER = 1_000_000
"""Receipts are numbered from here, apart from those of commands."""


class _OwnReceipts(Receipts):
    """The daemon's own requests. Each gets a new id, as in a daemon that lives on."""

    def submit(
        self, request_id: RequestId, request: Request, answer: Callable[[RequestAnswer], None]
    ) -> None:
        super().submit(RequestId(self.name_request("")), request, answer)


class Searches:
    """Starts the search of each daemon that has a temporary change in its configuration."""

    def __init__(self, network: Network, clients: Administrators, clock: Clock) -> None:
        """Begin to watch all members."""
        self._network, self._clients, self._clock = network, clients, clock
        self._numbers: Iterator[int] = count(FIRST_NUMBER)
        self._running: dict[str, Process] = {}
        self._watch()

    def _watch(self) -> None:
        for machine in self._network.members:
            running = self._running.get(machine.name)
            if _has_work(machine.daemon) and not (running and running.is_alive):
                self._running[machine.name] = self._network.spawn(machine, self._search)
        self._clock.after_ms(LOOK_MS, self._watch)

    def _search(self, process: Process) -> None:
        machine, daemon = process.machine, process.machine.daemon
        if daemon is None:
            return
        receipts = _OwnReceipts(self._clients, machine, next(self._numbers), CLIENT)
        connection = Connection(process, daemon, receipts, PATIENCE_MS)
        search = AbandonedChanges(
            connection,
            connection.answerer(self._network.stamps_on(machine)),
            lambda _level, _code, text: machine.tell(text),
            run_at_once,
        )
        with suppress(AnswerLostError):
            while connection.wait(lambda: daemon.is_alive, PATIENCE_MS) and _has_work(daemon):
                receipts.saw_state(daemon)
                process.pause(LOOK_MS if finish(search.look()) else RETRY_MS)


def _has_work(daemon: Daemon | None) -> bool:
    return daemon is not None and has_temporary_changes(daemon.replica.configuration)
