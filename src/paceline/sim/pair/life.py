"""One life of a node's daemon, with which its checks, examinations and hooks begin and end."""

from dataclasses import dataclass

from paceline.sim.clock import MS, Act
from paceline.sim.daemon import Daemon
from paceline.sim.machine import Machine
from paceline.sim.pair.site import Site
from paceline.sim.pair.web import Web


@dataclass(frozen=True, slots=True, kw_only=True)
class Life:
    """A daemon and its surroundings."""

    daemon: Daemon
    machine: Machine
    site: Site
    web: Web

    def after_ms(self, delay_ms: int, act: Act) -> None:
        """Let something happen unless the daemon ends first. On a paused machine it waits."""
        self.machine.after(delay_ms * MS, lambda: act() if self.daemon.is_alive else None)
