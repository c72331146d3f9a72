"""Drive the real `services.hooks` beside a simulated daemon, as `daemon.hooks` does."""

from functools import partial

from paceline.model.configuration import Configuration
from paceline.model.snapshot import Snapshot
from paceline.services.hooks import Hook, Hooked, HookQueues, read_hooked
from paceline.sim.clock import MS
from paceline.sim.pair.life import Life
from paceline.sim.pair.web import ADDRESS, SERVICE, VIRTUAL_IP

HOOK_MS = 50


class Hooks:
    """Runs one node's hooks, one after the other. All succeed."""

    def __init__(self, life: Life, finished: dict[str, Hook]) -> None:
        """`finished` has each service's last hook since the boot, and is kept up to date."""
        self._life, self._finished, self._queues = life, finished, HookQueues(finished)
        self._configuration: Configuration | None = None
        self._configured: dict[str, Hooked | None] = {}
        self._is_running = False

    def follow(self, snapshot: Snapshot) -> None:
        """Take a new state of the cluster."""
        if snapshot.configuration is not self._configuration:
            self._configuration = snapshot.configuration
            self._configured = read_hooked(snapshot.configuration, self._life.machine.name)
            self.follow_site()

    def follow_site(self) -> None:
        """Look at the node's addresses, and start the next hook."""
        if self._configuration is None:
            return
        machine = self._life.machine
        is_held = machine.name in self._life.web.nodes_of(ADDRESS)
        self._queues.follow(self._configured, [VIRTUAL_IP] if is_held else [])
        if not self._is_running and (hook := self._queues.take(SERVICE)):
            self._is_running = True
            machine.after(HOOK_MS * MS, partial(self._finish, hook))

    def _finish(self, hook: Hook) -> None:
        self._is_running, self._finished[SERVICE] = False, hook
        self._life.machine.tell(f"--{hook.option} has run")
        self._life.site.notify()
