"""Start checks, examinations and hooks with each daemon of a node, and pass the news on to them."""

from functools import partial
from typing import cast

from paceline.daemon.driver import NO_NEWS
from paceline.model.service.observation import Passes
from paceline.model.service.user_commands import ON_ACTIVE
from paceline.model.snapshot import Snapshot
from paceline.replica.driven import SteppedReplica
from paceline.replica.events import Delivered, Event
from paceline.services.hooks import Hook
from paceline.sim.daemon import Daemon
from paceline.sim.machine import Machine
from paceline.sim.pair.checks import Checks
from paceline.sim.pair.console import Console
from paceline.sim.pair.examiner import Examiner
from paceline.sim.pair.hooks import Hooks
from paceline.sim.pair.life import Life
from paceline.sim.pair.restarter import Restarter
from paceline.sim.pair.site import Site
from paceline.sim.pair.web import Web

READ_MS, READ_PAUSE_MS = 10, 100
"""How long the API service takes to read the cluster's state, and how long it then pauses."""


class Node:
    """All that runs on one machine beside the replica."""

    def __init__(self, machine: Machine, site: Site, web: Web, console: Console) -> None:
        """Wait for the first daemon."""
        self._machine, self._site, self._web, self._console = machine, site, web, console
        self._life: Life | None = None
        self._parts: tuple[Checks | Examiner | Hooks, ...] = ()
        self._restarter: Restarter | None = None
        self._passes = [Passes()]
        self._hooks: dict[str, Hook] = {}
        self._is_reading, self._read_ms = False, 0
        site.followers.append(self._follow_site)

    @property
    def is_hooked(self) -> bool:
        """Whether the last hook since the boot was `--on-active`."""
        return any(each.option == ON_ACTIVE for each in self._hooks.values())

    def saw_event(self, daemon: Daemon, event: Event) -> None:
        """Read the cluster's state soon, if this event may have changed it."""
        life = self._life if self._life and self._life.daemon is daemon else self._begin(daemon)
        if self._restarter:
            self._restarter.hear(event)
        replica = cast(SteppedReplica, daemon.replica)
        name = replica.last_entry if isinstance(event, Delivered) else type(event).__name__
        if name not in NO_NEWS and not self._is_reading:
            self._is_reading = True
            pause_ms = self._read_ms + READ_PAUSE_MS - self._site.clock.now_ms
            life.after_ms(max(pause_ms, READ_MS), partial(self._read_state, daemon))

    def _begin(self, daemon: Daemon) -> Life:
        life = Life(daemon=daemon, machine=self._machine, site=self._site, web=self._web)
        self._life, self._restarter, self._is_reading = life, Restarter(life), False
        self._parts = (
            Checks(life, self._passes),
            Examiner(life, self._console),
            Hooks(life, self._hooks),
        )
        return life

    def _read_state(self, daemon: Daemon) -> None:
        self._is_reading, self._read_ms = False, self._site.clock.now_ms
        if document := daemon.replica.configuration:
            status = daemon.replica.status_for_client(with_private=True, with_history=True)
            snapshot = Snapshot(configuration=self._site.planner.read(document), status=status)
            for part in self._parts:
                part.follow(snapshot)

    def _follow_site(self) -> None:
        if not self._machine.is_on:
            self._hooks.clear()
        elif self._life and self._life.daemon.is_alive:
            for part in self._parts:
                part.follow_site()
