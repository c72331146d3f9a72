"""Run the real `service verify --local` on the schedule of `api.readiness_watch`.

A routine examination is skipped while nothing that it looks at has changed.
"""

from paceline.api.readiness_watch import LOOK_S, PAUSE_S_MIN, ReadinessWatch
from paceline.model.service.readiness import INTERVAL_MS
from paceline.model.snapshot import Snapshot
from paceline.sim.admins.process import Process
from paceline.sim.pair.console import Console
from paceline.sim.pair.life import Life

LOOK_MS, PAUSE_MS_MIN = int(LOOK_S * 1000), int(PAUSE_S_MIN * 1000)


class Examiner:
    """Examines one node: regularly, and soon after the cluster has come to rest."""

    def __init__(self, life: Life, console: Console) -> None:
        """Begin to look."""
        self._life, self._console = life, console
        self._snapshot: Snapshot | None = None
        self._has_news = self._has_site_changed = False
        self._situation: object = None
        self._examined: object = None
        self._examined_ms = -INTERVAL_MS
        self._command: Process | None = None
        self._look()

    def follow(self, snapshot: Snapshot) -> None:
        """Take a new state of the cluster."""
        self._snapshot, self._has_news = snapshot, True

    def follow_site(self) -> None:
        """Note that the next examination may find something else."""
        self._has_site_changed = True

    def _look(self) -> None:
        self._life.after_ms(LOOK_MS, self._look)
        if self._snapshot is None or (self._command and self._command.is_alive):
            return
        is_at_rest, self._has_news = not self._has_news, False
        if not is_at_rest:
            self._situation = self._read_situation(self._snapshot)
        waited_ms = self._life.machine.boot_ms() - self._examined_ms
        is_new = self._situation != self._examined
        if waited_ms >= INTERVAL_MS or (is_new and is_at_rest and waited_ms >= PAUSE_MS_MIN):
            self._examined_ms += waited_ms
            if is_new or self._has_site_changed:
                self._examine()

    def _examine(self) -> None:
        self._examined, self._has_site_changed = self._situation, False
        line = " ".join(("paceline", *ReadinessWatch.VERIFY, "--json"))
        self._command = self._console.run(self._life.machine, line, lambda _: None)

    def _read_situation(self, snapshot: Snapshot) -> object:
        return self._life.daemon.replica.version, ReadinessWatch.situation_in(snapshot.status)
