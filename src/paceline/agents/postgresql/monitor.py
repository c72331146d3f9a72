"""The action `monitor`, and the probe.

It fails if the server is gone or hangs, if it has long dropped new connections, or if a primary has
completed no commit for too long (`health`) or has lost an election. If our own checks cannot run,
that is reported, and the server goes on serving its clients. A monitor never kills a server that
hangs, because it may be unmanaged. The next demotion or stop does.
"""

import contextlib
from collections.abc import Iterator
from dataclasses import replace

from paceline.agents.postgresql.bring_up import bring_up
from paceline.agents.postgresql.candidate import Candidate
from paceline.agents.postgresql.checks import check
from paceline.agents.postgresql.findings import unobserved_fault
from paceline.agents.postgresql.health import Health
from paceline.agents.postgresql.node import EXPECTED, Job, Node, Topic
from paceline.agents.postgresql.stopped import forbid_writes, report_stopped, why_not_started
from paceline.agents.postgresql.voter import try_logins, vote
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.postgresql.report import CANNOT_WRITE, DEPOSED, HANGS, Phase
from paceline.model.postgresql.standby import NO_SCORE
from paceline.ports.postgresql.server import HangError, UnansweredError
from paceline.ports.postgresql.settings import RUNNING_PROMOTED, SUCCESS, AgentError

PARKED_S_MAX = 60
"""If nobody was promoted by then, the last primary is started as a standby."""


def unpark(node: Node) -> None:
    """Start the last primary as a standby. Hold the lock."""
    bring_up(node)
    node.ports.jobs.forget(Topic.PARKED)


def _check_lag(node: Node) -> None:
    with node.lock():
        if not node.is_outdated:
            check(node, may_act=False)


class Monitor:
    """One monitor. A probe may come in maintenance mode, so it changes no setting."""

    def __init__(self, node: Node, *, is_probe: bool = False) -> None:
        """Change nothing yet."""
        self._node, self._cluster, self._is_probe = node, node.cluster, is_probe
        self._instance, self._jobs = node.ports.instance, node.ports.jobs
        self._health = Health(node)

    def run(self) -> int:
        """Return the role as an OCF exit status. Raises AgentError if the server has failed."""
        self._jobs.forget(Topic.HANG)
        self._node.note_parameters()
        try:
            return self._find_role()
        except HangError:
            with self._node.logging_failure():
                self._jobs.note(Topic.HANG)
            raise

    def _find_role(self) -> int:
        node, instance, health = self._node, self._instance, self._health
        has_processes = instance.has_processes()
        if node.is_parked and not has_processes:
            with self._best_effort(), node.lock():
                self._tend_parked()
            return SUCCESS
        if has_processes and not health.completes_write(health.stall_s):
            return self._monitor_stalled()
        if self._jobs.is_running(Job.BRING_UP):
            if has_processes:
                health.report_writes()
            return SUCCESS
        if not instance.is_running():
            return self._monitor_stopped()
        if instance.is_stopping():
            raise AgentError("PostgreSQL is shutting down, and accepts no connections")
        if self._is_handing_over():
            return RUNNING_PROMOTED
        try:
            return self._monitor_running()
        except HangError as error:
            # The disk may have frozen since our write. Its own timeout then decides.
            if str(error) != HANGS or health.completes_write(health.stall_s):
                raise
        return self._monitor_stalled()

    def _is_handing_over(self) -> bool:
        """Report a failed write, and say whether this primary only waits to give up its role.

        It is not checked then. It may crash at any moment, and a check that found it without
        standbys would record that they lack commits.
        """
        health, is_waiting = self._health, False
        if (failure := health.find_write_failure()) is None:
            return False
        if self._node.is_standby:
            health.report_writes()
            if not self._is_probe:
                health.check_journal(is_stopped=False)
            return False
        with self._best_effort():
            health.report_failing_primary(failure)
            is_waiting = self._cluster.guarantee().is_exact and health.has_successor()
        if self._is_probe:
            return False
        health.check_writes()
        return is_waiting

    def _monitor_running(self) -> int:
        node, instance = self._node, self._instance
        is_primary, is_answered = not node.is_standby, True
        with self._best_effort(), node.lock():
            try:
                found = check(node, may_act=not self._is_probe)
            except UnansweredError:
                is_answered = False
                if not (is_primary and instance.is_in_recovery()):
                    raise
                self._health.report_crash_recovery()
            else:
                is_primary, is_answered = found.is_primary, found.is_answered
                if is_primary:
                    self._health.check_flush()
                if found.obstacle is not None:
                    bring_up(node)
                try_logins(node)
        if is_primary and not self._is_probe:
            self._check_elected()
        if self._health.find_write_failure() is None:
            self._health.report_writes()
        with contextlib.suppress(OSError):  # The programs may be missing during an upgrade.
            self._health.check_connections(is_answered=is_answered)
        return RUNNING_PROMOTED if is_primary else SUCCESS

    def _check_elected(self) -> None:
        """Fail if this primary has a successor, as after a pause of its machine."""
        is_deposed = False
        with self._node.logging_failure():
            is_deposed = self._node.is_deposed and self._cluster.view.is_managed
            if is_deposed:
                self._cluster.set_score(NO_SCORE)
        if is_deposed:
            raise AgentError(DEPOSED)

    def _monitor_stalled(self) -> int:
        """Even a read may block, so the role comes from the last report if there is one."""
        node, phase = self._node, Phase.STOPPED
        with node.logging_failure():
            phase = self._cluster.own.phase
        is_primary = not node.is_standby if phase is Phase.STOPPED else phase is Phase.PRIMARY
        with self._best_effort():
            self._health.report_stall(is_primary=is_primary)
            if not is_primary and not self._cluster.find_primary_node():
                node.start_job(Job.VOTE, vote)
            # Commits may go on beside a stalled tablespace, and outrun the recorded guarantee.
            if is_primary and not self._cluster.guarantee().is_exact:
                node.start_job(Job.CHECK, _check_lag)
        return RUNNING_PROMOTED if is_primary else SUCCESS

    def _monitor_stopped(self) -> int:
        node = self._node
        if self._instance.has_processes():
            raise AgentError("postmaster.pid or its process is gone, but PostgreSQL still runs")
        with contextlib.suppress(*EXPECTED):
            if self._is_probe:
                report_stopped(node, Phase.STOPPED)
                last = self._cluster.last_election()
                # A primary that has lost its power was never stopped.
                is_replaced = last is not None and last.node != node.name and not node.is_standby
                if is_replaced and self._health.completes_write(self._health.stall_s):
                    forbid_writes(node)
            elif why := why_not_started(node) or self._blame_disk():
                node.ports.log(f"ocf-exit-reason:{why}")
        return NOT_RUNNING

    def _blame_disk(self) -> str:
        """Return an exit reason if the disk refuses writes. A restart in place would not help."""
        health = self._health
        if not (health.completes_write(health.stall_s) and health.find_write_failure()):
            return ""
        health.report_writes()
        return CANNOT_WRITE

    def _tend_parked(self) -> None:
        node, cluster, note = self._node, self._cluster, self._jobs.find_note(Topic.PARKED)
        if self._is_probe or note is None or not cluster.view.is_managed:
            return
        if not node.find_resumable() or (note.age_s > PARKED_S_MAX and not node.is_first):
            unpark(node)
            return
        if self._health.find_write_failure():
            self._health.completes_write(self._health.stall_s)
        self._health.report_writes()
        score, faults = Candidate(node).try_out()
        cluster.publish(replace(cluster.own, faults=faults))
        cluster.set_score(score)

    @contextlib.contextmanager
    def _best_effort(self) -> Iterator[None]:
        """Run checks for a part of the action's time. Any error but a hang is only reported."""
        node = self._node
        try:
            with node.ports.clock.limit(node.settings.timeout_s / 3):
                yield
        except HangError:
            raise
        except Exception as error:  # Not even a bug may stop a working server.
            import traceback  # It takes long to load.

            node.ports.log(str(error) if isinstance(error, EXPECTED) else traceback.format_exc())
            with contextlib.suppress(*EXPECTED):
                phase = Phase.STANDBY if node.is_standby else self._cluster.own.phase
                self._cluster.publish_phase(phase, "", unobserved_fault(node, error))
