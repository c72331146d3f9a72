"""Rebuild a standby from the primary, by pg_rewind or a base backup.

Old data is deleted only if the user has allowed that. Each base backup costs the primary a
checkpoint, so the pause after a failed one grows.
"""

import json
from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

from paceline.agents.postgresql.findings import rejoin_command
from paceline.agents.postgresql.node import EXPECTED, Node, Topic
from paceline.model.postgresql.attributes import (
    MAY_DISCARD,
    MAY_REJOIN,
    REJOINED,
    REPLACE_DATA,
    VOTE,
)
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.report import Fault, Phase
from paceline.model.postgresql.standby import NO_SCORE
from paceline.model.postgresql.wal import Server, describe_surplus
from paceline.ports.postgresql.server import UnansweredError
from paceline.ports.postgresql.settings import ERR_INSTALLED, AgentError
from paceline.ports.postgresql.storage import BACKUP_LABEL

RETRY_S_MIN, RETRY_S_MAX, RETRY_FACTOR = 10, 900, 3
"""Between two base backups from the same primary."""
LOOK_S = 2
"""Between two looks for a primary to copy from."""
ROOM_RETRY_S = 30
"""Between two checks of the free space, which cost little."""
_DISK_FULL = "No space left on device"
_USED_UP = dict.fromkeys((MAY_REJOIN, REPLACE_DATA, MAY_DISCARD))


class _Failure(NamedTuple):
    """The note `COPY_FAILED`. `timeline` is that of the primary that was tried."""

    reason: str
    timeline: int
    pause_s: int
    lacks_room: bool


class Rebuild:
    """The ways in which the stopped local server becomes a copy of the primary."""

    def __init__(self, node: Node) -> None:
        """Change nothing yet."""
        self._node, self._cluster, self._ports = node, node.cluster, node.ports
        self._kept: list[str] = []
        self._surplus = ""

    def needs_copy(self) -> bool:
        """Say whether this node needs a base backup. Raises AgentError if it holds other data."""
        ports, last = self._ports, self._cluster.last_election()
        is_wanted = last is not None and self._cluster.has(REPLACE_DATA)
        if is_wanted or ports.copier.is_unfinished() or ports.files.is_empty():
            return True
        try:
            system = ports.instance.control().system
        except AgentError as error:
            ports.log(str(error))
            system = ""
        if last is not None and system != last.system:
            command = f"{rejoin_command(self._node.settings)} --base-backup"
            reason = f"{self._node.settings.pgdata} holds other data than this service's database"
            raise AgentError(f"{reason}; run '{command}'")
        return False

    def rewind(self, primary: Server, recover: Callable[[], None]) -> None:
        """Run pg_rewind, and then `recover`. Raises AgentError; then it needs a base backup."""
        copier = self._ports.copier
        self._begin(Phase.REWINDING, "keeping a copy of the old data")
        self._measure(primary)
        self._note_kept(copier.keep_copy())
        copier.rewind(primary, self._progress(Phase.REWINDING, primary))
        is_rewound = self._ports.files.has(BACKUP_LABEL)
        if is_rewound:
            recover()  # The data is consistent only after more WAL from the primary.
        copier.finish_rewind()
        if not is_rewound:
            raise AgentError("pg_rewind found nothing to rewind")
        self._record("pg_rewind", primary)

    def replace_standby(self) -> None:
        """Try one base backup for a standby that has just run. If that fails, it keeps its data."""
        primary, _ = self._node.ask_primary()
        if primary is not None and self._try_clone(primary):
            return
        if self._node.has_data:
            self.give_up()
            self._ports.clock.sleep(LOOK_S)  # The command must see the fault, which a start hides.
        else:
            self.copy()

    def give_up(self) -> None:
        """Report the last failure, and end the user's request."""
        self._cluster.publish_phase(self._cluster.own.phase, "", *self.faults())
        if any(map(self._cluster.has, _USED_UP)):
            self._cluster.store(_USED_UP)

    def copy(self) -> None:
        """Take a base backup, however long it takes until there is a primary that can give one."""
        cluster = self._cluster
        cluster.set_score(NO_SCORE)
        if not self._node.has_data:
            cluster.publish(replace(cluster.own, timeline=0, lsn=0, is_final=False))
        while True:
            with self._node.logging_failure():
                cluster.refresh()
                primary, error = self._node.ask_primary()
                if primary is not None and self.is_due() and self._try_clone(primary):
                    return
                if not self.needs_copy():
                    return
                what = "to try the base backup again" if primary else "for a primary to copy from"
                progress = f"{what} ({error[-200:]})" if error else what
                cluster.publish_phase(Phase.WAITING, progress, *self.faults())
            self._ports.clock.sleep(LOOK_S)

    def has_room(self, primary: Server) -> bool:
        """Say whether a base backup would fit. If not, that counts as a failed one."""
        try:
            self._ports.copier.check_room(primary, is_discarding=self._cluster.has(MAY_DISCARD))
        except UnansweredError as error:
            self._note_failure(primary, error)
        except AgentError as error:
            self._note_failure(primary, error, lacks_room=error.status != ERR_INSTALLED)
        else:
            return True
        return False

    def _try_clone(self, primary: Server) -> bool:
        if not self.has_room(primary):
            return False
        report = self._cluster.view.reports.get(primary.node)
        say = self._progress(Phase.COPYING, primary)
        self._begin(Phase.COPYING, f"from {primary.node}")
        try:
            self._measure(primary)
            if self._cluster.has(MAY_DISCARD):
                self._make_room(primary)
            kept = self._ports.copier.clone(primary, report.wal_folder if report else "", say)
        except EXPECTED as error:
            # The size of a copy is only an estimate.
            if _DISK_FULL in str(error) and self._cluster.has(MAY_DISCARD) and self._node.has_data:
                self._discard(error)
                return self._try_clone(primary)
            self._note_failure(primary, error)
            return False
        if kept:
            self._note_kept(kept)
        self._record("base backup", primary)
        # This lets the copy count. It may take no connection until a waiting commit has ended.
        self._cluster.publish(replace(self._cluster.own, timeline=primary.position.timeline))
        return True

    def _make_room(self, primary: Server) -> None:
        try:
            self._ports.copier.check_room(primary, is_discarding=False)
        except UnansweredError:
            raise
        except AgentError as error:
            self._discard(error)

    def _discard(self, why: Exception) -> None:
        self._ports.log(f"Deleting the old data, because {why}")
        self._ports.copier.discard()

    def _begin(self, phase: Phase, progress: str) -> None:
        cluster = self._cluster
        cluster.set_score(NO_SCORE)
        cluster.post(VOTE, "")
        own = replace(cluster.own, timeline=0, lsn=0, is_final=False, pending_restart=(), slots=())
        cluster.publish(replace(own, phase=phase, progress=progress, faults=()))

    def _measure(self, primary: Server) -> None:
        """Find the WAL that the primary lacks, unless a rebuild has already changed the data."""
        own = self._ports.wal.find_state() if self._node.has_data else None
        if own is not None and own.system == primary.system:
            self._surplus = describe_surplus(own.position, primary)
            if self._surplus and own.oldest_lsn > primary.position.find_fork(own.position):
                self._surplus += ", whose oldest files PostgreSQL has already recycled"

    def _note_kept(self, path: str) -> None:
        """Remember old data. Only the first copy is sure to be unchanged by pg_rewind.

        In the synchronous modes, the commits that a failover leaves behind were not acknowledged.
        """
        if self._surplus and not self._kept:
            self._ports.log(f"{path} keeps {self._surplus}")
            if self._node.settings.policy.mode is Mode.ASYNCHRONOUS:
                with self._node.logging_failure():
                    self._ports.copier.record_loss(path, self._surplus)
        self._kept.append(path)

    def _progress(self, phase: Phase, primary: Server) -> Callable[[str], None]:
        return lambda text: self._cluster.publish_phase(phase, f"from {primary.node}, {text}")

    def _record(self, method: str, primary: Server) -> None:
        text = f"{method} from {primary.node} at {self._ports.clock.local_time()}"
        if self._surplus:
            text += f"; it had {self._surplus}"
        if self._kept:
            text += f"; the old data is in {' and '.join(self._kept)}"
        elif self._surplus:
            text += "; the old data was deleted"
        self._ports.log(f"Rejoined by {text}")
        self._ports.jobs.forget(Topic.COPY_FAILED)
        self._kept, self._surplus = [], ""
        self._cluster.refresh()
        self._cluster.store({REJOINED: text, **_USED_UP})

    # ---- failed base backups ----

    def _find_failure(self) -> tuple[_Failure | None, float]:
        """Return the last failure with the present primary, and its age."""
        note, last = self._ports.jobs.find_note(Topic.COPY_FAILED), self._cluster.last_election()
        if note is None or last is None:
            return None, 0
        failure = _Failure(*json.loads(note.text))
        return failure if failure.timeline == last.timeline else None, note.age_s

    def _note_failure(self, primary: Server, error: Exception, *, lacks_room: bool = False) -> None:
        before, _ = self._find_failure()
        pause_s = min(before.pause_s * RETRY_FACTOR, RETRY_S_MAX) if before else RETRY_S_MIN
        pause_s = ROOM_RETRY_S if lacks_room else pause_s
        if not (lacks_room and before and before.lacks_room):
            self._ports.log(f"The base backup has failed: {error}")
        failure = _Failure(str(error), primary.position.timeline, pause_s, lacks_room)
        self._ports.jobs.note(Topic.COPY_FAILED, json.dumps(failure))

    def is_due(self) -> bool:
        """Say whether the pause after the last failure is over."""
        failure, age_s = self._find_failure()
        return failure is None or age_s >= failure.pause_s

    def faults(self) -> list[Fault]:
        """Return the last failure as a fault."""
        failure, _ = self._find_failure()
        if failure is None:
            return []
        text = f"the base backup on {self._node.name} fails: {failure.reason}"
        advice = "Remove the cause. To try again at once"
        command = f"{rejoin_command(self._node.settings)} --base-backup"
        if failure.lacks_room:
            advice = "Free some space, or let the backup delete this node's old data"
            command += " --discard-old-data"
        return [Fault(code="copy-failed", text=text, advice=advice, command=command)]
