"""Start a crashed Corosync when `EngineCrashes` says so, as `daemon.engine_restart` does."""

from paceline.replica.events import EngineConnected, EngineLost, Event
from paceline.replica.member.engine_crashes import EngineCrashes, wait_for_links_ms
from paceline.sim.pair.life import Life

START_MS = 600
"""From `systemctl start` until Corosync runs."""


class Restarter:
    """Follows the Corosync of one daemon. Every loss of it is a crash."""

    def __init__(self, life: Life) -> None:
        """Know nothing of Corosync yet."""
        self._life, self._machine, self._engine = life, life.machine, life.site.engine
        self._crashes = EngineCrashes()

    def hear(self, event: Event) -> None:
        """Take an event that the daemon has handled."""
        life, machine = self._life, self._machine
        self._crashes.hear(event, machine.boot_ms())
        if isinstance(event, EngineConnected):
            life.after_ms(wait_for_links_ms(machine.nodes().token_ms), self._restore_quorum)
        elif isinstance(event, EngineLost) and not self._crashes.find_obstacle(
            life.site.conf, machine.node_id, life.daemon.replica.configuration, machine.wall_ms()
        ):
            life.after_ms(self._crashes.plan_start(machine.boot_ms()) + START_MS, self._start)

    def _start(self) -> None:
        if self._machine.is_stack_wanted and not self._engine.is_up(self._machine.node_id):
            self._crashes.note_start(self._machine.boot_ms())
            self._machine.tell("the daemon starts Corosync")
            self._engine.start(self._machine.node_id)

    def _restore_quorum(self) -> None:
        if self._crashes.is_owed_quorum(self._machine.boot_ms()):
            self._engine.unblock(self._machine.node_id)
