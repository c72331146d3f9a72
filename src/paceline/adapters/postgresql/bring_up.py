"""The background job that ends with a running standby. It may take hours, and blocks no failover.

    no usable data --base backup--> recovery --consistent--> standby
    standby --diverged, and may be rebuilt--> pg_rewind or base backup --> recovery
    standby --a limit is too low--> recovery

Meanwhile the instance counts as started, and its report shows the progress.
"""

import math
import re
import time
from dataclasses import replace

from paceline.adapters.postgresql.archive import Archive
from paceline.adapters.postgresql.checks import Checks, rejoin_command
from paceline.adapters.postgresql.cluster import Cluster
from paceline.adapters.postgresql.files import Files
from paceline.adapters.postgresql.instance import HangError, Instance
from paceline.adapters.postgresql.jobs import Jobs
from paceline.adapters.postgresql.queries import Queries, UnansweredError
from paceline.adapters.postgresql.rejoin import Rejoin
from paceline.adapters.postgresql.settings import AgentError, log
from paceline.model.errors import UnreachableError
from paceline.model.postgresql.attributes import REPLACE_DATA
from paceline.model.postgresql.report import Fault, Phase
from paceline.model.postgresql.standby import NO_SCORE, Cure

START_FAILED = "start-failed"
STALL_S = 45
"""How long a rewound server may wait for WAL, which the primary may no longer have."""
RETRY_S = 5
"""Between two tries to get a base backup."""
WATCH_ROUNDS, WATCH_S = 20, 0.3
"""How long the job watches the new standby. The monitor finds later what it misses."""
SHUTDOWN_S_MAX = 300
STARTS_MAX = 7
"""The WAL can raise each of five limits, and then the timeline may be the wrong one."""
_PINNED = "--recovery_target_timeline=current"


class BringUp:
    """One run of the job."""

    def __init__(self, instance: Instance, cluster: Cluster, jobs: Jobs) -> None:
        """Change nothing yet."""
        self._instance, self._cluster, self._jobs = instance, cluster, jobs
        self._settings, self._queries = instance.settings, Queries(instance)
        self._files = Files(instance, self._queries)
        self._checks = Checks(instance, cluster, jobs)
        self._rejoin = Rejoin(instance, self._files, self._queries, cluster)

    def run(self) -> None:
        """Do all that is needed. If that fails, the server is stopped and the report says why."""
        instance = self._instance
        try:
            self._cluster.refresh()
            if instance.is_stopping():
                instance.shut_down(SHUTDOWN_S_MAX)
            if not instance.is_running():
                Archive(instance).keep_pending()
                if self.needs_copy():
                    self._copy()
                self.start_standby()
            self._watch()
        except (AgentError, OSError, UnreachableError) as error:
            log(str(error))
            if not instance.is_running():
                text = f"PostgreSQL cannot start on {self._settings.node}: {error}"
                fault = Fault(
                    code=START_FAILED, text=text.replace("PostgreSQL did not start: ", "")
                )
                self._cluster.publish_phase(Phase.STOPPED, "", fault)

    def needs_copy(self) -> bool:
        """Say whether this node needs a base backup. Raises AgentError if it holds other data."""
        instance, last = self._instance, self._cluster.last_election()
        if self._rejoin.was_interrupted or (last and self._cluster.has(REPLACE_DATA)):
            return True
        with instance.as_owner():
            if not instance.path.exists() or not any(instance.path.iterdir()):
                return True
        try:
            system = instance.control().system
        except AgentError as error:
            log(str(error))
            system = ""
        if last is not None and system != last.system:
            command = f"{rejoin_command(self._settings)} --base-backup"
            reason = f"{instance.path} holds other data than this service's database"
            raise AgentError(f"{reason}; run '{command}'")
        return False

    def _copy(self) -> None:
        """Take a base backup, however long it takes until there is a primary that can give one."""
        cluster, node, said = self._cluster, self._settings.node, ""
        cluster.set_score(NO_SCORE)
        if not self._files.has("global/pg_control"):
            cluster.publish(replace(cluster.own, timeline=0, lsn=0, is_final=False))
        while True:
            try:
                cluster.refresh()
                if primary := self._checks.find_primary():
                    self._rejoin.clone(primary)
                    return
                cluster.publish_phase(Phase.WAITING, "for a primary to copy from")
            except (AgentError, OSError, UnreachableError) as error:
                if str(error) != said:
                    log(said := str(error))
                fault = Fault(code="copy-failed", text=f"the base backup on {node} fails: {error}")
                cluster.publish_phase(Phase.WAITING, "to try the base backup again", fault)
            time.sleep(RETRY_S)

    def start_standby(self, stall_s: float = math.inf) -> None:
        """Start the server as a standby, and wait until its data is consistent.

        Raises AgentError if it exits, or needs one WAL segment for longer than `stall_s`.
        """
        files, instance, tried = self._files, self._instance, list[tuple[str, ...]]()
        self._cluster.publish_phase(Phase.RECOVERING)
        files.prepare_start(self._checks.standby_wiring())
        options: tuple[str, ...] = ()
        while True:
            files.become_standby()
            try:
                instance.start(options, _Recovery(instance, self._cluster, stall_s).look)
            except AgentError as error:
                tried.append(options)
                options = self._other_options(tried)
                if instance.is_running() or options in tried or len(tried) >= STARTS_MAX:
                    instance.kill()
                    raise
                log(f"{error} Trying again with {' '.join(options)}")
            else:
                return

    def _other_options(self, tried: list[tuple[str, ...]]) -> tuple[str, ...]:
        """Return options that may let a standby start after all.

        It needs at least the limits that the primary had. And if it has diverged, it must not take
        up the new timeline that `restore_command` brings.
        """
        control, last = self._instance.control(), self._cluster.last_election()
        limits = tuple(
            f"--{name}={least}"
            for name, least in control.limits.items()
            if int(self._instance.read_setting(name)) < least
        )
        may_have_diverged = last is not None and control.reached.timeline < last.timeline
        may_have_diverged &= not self._files.has("backup_label")
        return (*limits, _PINNED) if limits in tried and may_have_diverged else limits

    def _watch(self) -> None:
        """Check the standby until it streams, and try each cure that needs a restart once."""
        tried: set[Cure] = set()
        for _ in range(WATCH_ROUNDS):
            self._cluster.refresh()
            try:
                with self._jobs.lock():
                    found = self._checks.run(may_act=True)
            except (UnansweredError, HangError):
                self._cluster.publish_phase(Phase.STANDBY)
                raise
            if found.obstacle is None and found.is_steady:
                return
            if found.obstacle is None or found.obstacle.cure in tried:
                time.sleep(WATCH_S)
                continue
            log(f"Restarting this standby, because {found.obstacle.text}")
            tried.add(found.obstacle.cure)
            self._cluster.set_score(NO_SCORE)
            self._instance.shut_down(SHUTDOWN_S_MAX)
            self._cure(found.obstacle.cure)

    def _cure(self, cure: Cure) -> None:
        primary = self._checks.find_primary() if cure is Cure.REWIND else None
        if primary is not None:
            try:
                self._rejoin.rewind(primary, lambda: self.start_standby(STALL_S))
            except AgentError as error:
                if self._instance.is_running():
                    raise
                log(f"{error}; taking a base backup instead")
                cure = Cure.COPY
            else:
                return
        if cure is Cure.COPY:
            self._copy()
        self.start_standby()


class _Recovery:
    """Follows a starting server by its process title: no query is possible yet."""

    def __init__(self, instance: Instance, cluster: Cluster, stall_s: float) -> None:
        self._instance, self._cluster, self._stall_s = instance, cluster, stall_s
        self._segment, self._since_s = "", time.monotonic()

    def look(self) -> None:
        titles = "".join(self._instance.titles("startup").values())
        found = re.search(r" [0-9A-F]{8}([0-9A-F]{16})", titles)
        if found and found[1] > self._segment:
            self._segment, self._since_s = found[1], time.monotonic()
            self._cluster.publish_phase(Phase.RECOVERING, f"at WAL file{found[0]}")
        if self._segment and time.monotonic() - self._since_s > self._stall_s:
            raise AgentError(f"PostgreSQL has waited {self._stall_s} s for WAL")
