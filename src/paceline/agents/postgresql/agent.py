"""The actions of `ocf:paceline:postgresql`.

An instance counts as started in three states: its server runs; the job `bring_up` works towards
that; or it is parked. A parked instance is the last primary after a clean shutdown. Its server is
started by the promotion, or as a standby once another node is chosen.
"""

import contextlib
from collections.abc import Callable, Iterator

from paceline.agents.postgresql.bring_up import BringUp, bring_up
from paceline.agents.postgresql.candidate import Candidate
from paceline.agents.postgresql.first_start import initialize
from paceline.agents.postgresql.health import Health
from paceline.agents.postgresql.monitor import Monitor
from paceline.agents.postgresql.node import EXPECTED, Job, Node, Topic
from paceline.agents.postgresql.notifications import NOTIFICATIONS
from paceline.agents.postgresql.promotion import Promotion
from paceline.agents.postgresql.rebuild import Rebuild
from paceline.agents.postgresql.stopped import (
    forbid_writes,
    report_end_of_wal,
    report_stopped,
    why_not_started,
)
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.errors import UnreachableError
from paceline.model.postgresql.attributes import MAY_LOSE
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.report import (
    DISK_STALLS,
    DISK_UNWRITABLE,
    REFUSED_PROMOTION,
    Phase,
)
from paceline.model.postgresql.standby import NO_SCORE
from paceline.ports.postgresql.node import Ports
from paceline.ports.postgresql.server import HangError, UnansweredError
from paceline.ports.postgresql.settings import (
    ERR_ARGS,
    ERR_GENERIC,
    ERR_INSTALLED,
    ERR_UNIMPLEMENTED,
    RUNNING_PROMOTED,
    SUCCESS,
    AgentError,
    Settings,
)

START_WAIT_S = 8
"""How long a start waits for its server. No node can be promoted meanwhile."""
CHECKPOINT_WAIT_S = 60
"""How long a demotion waits for its checkpoint. The shutdown then writes the rest."""
FORCED_PAUSE_S = 3
"""A forced promotion that fails keeps its score, so the cluster would repeat it at once."""
HANG_KNOWN_S = 10
"""How long a monitor's finding holds. A server that nobody stops in that time may recover."""


def run_action(action: str, settings: Settings, ports: Ports) -> int:
    """Run an action, `probe` or one of the `NOTIFICATIONS`, and return its OCF exit status."""
    node = Node(settings, ports)
    if action in NOTIFICATIONS:
        # The server may be stopping or starting.
        with node.logging_failure(), contextlib.suppress(UnansweredError):
            NOTIFICATIONS[action](node)
        return SUCCESS
    agent = Agent(node)
    actions: dict[str, Callable[[], int]] = {
        "start": agent.start,
        "stop": agent.stop,
        "monitor": Monitor(node).run,
        "probe": Monitor(node, is_probe=True).run,
        "promote": agent.promote,
        "demote": agent.demote,
        "reload-agent": agent.reload,
        "validate-all": agent.validate,
    }
    try:
        return actions[action]() if action in actions else ERR_UNIMPLEMENTED
    except EXPECTED as error:
        return report_failure(action, error, ports.log)


def report_failure(action: str, error: Exception, log: Callable[[str], None]) -> int:
    """Log an action's exit reason, and return its exit status."""
    status = error.status if isinstance(error, AgentError) else ERR_GENERIC
    if status == ERR_INSTALLED and action in ("probe", "stop"):
        return NOT_RUNNING if action == "probe" else SUCCESS
    log(f"ocf-exit-reason:{error}")
    return status


class Agent:
    """One action on one node. Each returns an OCF exit status, or raises one of `EXPECTED`."""

    def __init__(self, node: Node) -> None:
        """Change nothing yet."""
        self._node, self._cluster, self._settings = node, node.cluster, node.settings
        self._ports, self._instance, self._jobs = node.ports, node.ports.instance, node.ports.jobs
        self._health = Health(node)

    def validate(self) -> int:
        """Check the programs, and have a running server check the settings and rules."""
        self._instance.check_installed()
        if self._instance.is_running() and not self._jobs.is_running(Job.BRING_UP):
            with self._node.lock():
                self._ports.files.check_parameters()
        return SUCCESS

    def reload(self) -> int:
        """Take over changed parameters. If that fails, the next monitor tries again."""
        status = Monitor(self._node).run()
        return SUCCESS if status == RUNNING_PROMOTED else status

    # ---- start and stop ----

    def start(self) -> int:
        """Park the last primary, or begin to bring up a standby."""
        node, instance, jobs = self._node, self._instance, self._jobs
        instance.check_installed()
        if node.name not in self._settings.nodes:
            raise AgentError(f"{node.name} is not in the parameter 'nodes'", ERR_ARGS)
        if not self._health.completes_write(self._health.stall_s):
            raise AgentError(DISK_STALLS)
        if jobs.is_running(Job.BRING_UP) or instance.is_running():
            return SUCCESS
        instance.kill()
        node.note_parameters()
        self._health.restart()
        jobs.forget(Topic.COPY_FAILED)
        jobs.forget(Topic.LOGIN_ERRORS)
        self._ports.files.prepare_node()
        if node.is_first and node.may_begin:
            initialize(node)
        if not node.lacks_database and not Rebuild(node).needs_copy() and node.find_resumable():
            instance.read_setting("port")  # A mistake in the files fails the start.
            jobs.note(Topic.PARKED)
            report_stopped(node, Phase.STANDBY)
            self._health.report_writes()
            return SUCCESS
        self._health.report_writes()
        bring_up(node)
        is_done = self._wait_for_server()
        if is_done and not instance.is_running():
            raise AgentError(why_not_started(node) or "PostgreSQL has exited")
        if not is_done and self._cluster.own.phase is not Phase.STANDBY:
            self._cluster.set_score(NO_SCORE)
        return SUCCESS

    def _wait_for_server(self) -> bool:
        """Say whether the job `bring_up` ends in time. One that waits for its user will not."""
        for _ in range(START_WAIT_S):
            is_done = self._jobs.wait(Job.BRING_UP, 1)
            self._cluster.refresh()
            own = self._cluster.own
            is_stuck = own.has_fault(DISK_UNWRITABLE) or self._node.lacks_database
            if is_done or (own.phase is Phase.WAITING and is_stuck):
                break
        return is_done

    def stop(self) -> int:
        """End the jobs and the server, by force if need be."""
        is_writable = self._kill_if_stuck()
        self._end_jobs()  # One of them may hold the lock.
        if not is_writable:
            self._instance.kill()
            fault = self._health.stall_fault(is_primary=False)
            self._cluster.publish_phase(Phase.STOPPED, "", fault)
            return SUCCESS
        with self._lock_if_possible():
            self._end_jobs()
            self._shut_down()
            report_stopped(self._node, Phase.STOPPED, keeps_failure=True)
        self._health.check_journal(is_stopped=True)
        return SUCCESS

    def _end_jobs(self) -> None:
        self._jobs.forget(Topic.PARKED)
        for job in (Job.BRING_UP, Job.ARCHIVE, Job.CHECK, Job.LISTEN, Job.VOTE, Job.UNBLOCK):
            self._jobs.kill(job)

    def _kill_if_stuck(self) -> bool:
        """Kill a server that would not shut down, and say whether its disk completes writes."""
        hang = self._jobs.find_note(Topic.HANG)
        self._jobs.forget(Topic.HANG)
        is_writable = self._health.completes_write(self._settings.timeouts.disk_s)
        if not is_writable or (hang is not None and hang.age_s < HANG_KNOWN_S):
            self._ports.log("PostgreSQL hangs, and is killed.")
            self._instance.kill()
        return is_writable

    @contextlib.contextmanager
    def _lock_if_possible(self) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            with contextlib.suppress(AgentError, OSError):
                stack.enter_context(self._node.lock())
            yield

    def _shut_down(self, *, is_returning: bool = False) -> None:
        is_primary = self._instance.is_running() and not self._node.is_standby
        limit_s, is_cut_off = self._settings.timeout_s / 2, is_primary and self._is_cut_off()
        try:
            self._instance.shut_down(limit_s, is_returning=is_returning, is_cut_off=is_cut_off)
        except (AgentError, OSError) as error:
            self._ports.log(str(error))
            self._instance.kill()
        self._jobs.forget(Topic.PROMOTING)
        forbid_writes(self._node)
        if is_primary and self._health.find_write_failure():
            report_end_of_wal(self._node)

    def _is_cut_off(self) -> bool:
        """Say whether no other node of the database is here, and one may still be running."""
        with contextlib.suppress(AgentError, UnreachableError):
            return not self._cluster.peers and not self._cluster.view.is_settled
        return False

    # ---- promote and demote ----

    def promote(self) -> int:
        """Promote the server if an election allows it."""
        node = self._node
        if not node.is_standby and self._instance.is_running():
            own = node.ask_own_server()
            if own is not None and own.is_primary:
                return SUCCESS
        try:
            self._promote()
        except EXPECTED as error:
            if isinstance(error, HangError):
                self._jobs.note(Topic.HANG)
            # The monitor gives the score back as soon as an election would succeed.
            self._cluster.set_score(NO_SCORE)
            if self._cluster.has(MAY_LOSE):
                self._ports.clock.sleep(FORCED_PAUSE_S)
            raise AgentError(f"{REFUSED_PROMOTION}{error}") from error
        return SUCCESS

    def _promote(self) -> None:
        node, jobs, settings = self._node, self._jobs, self._settings
        if not self._health.completes_write(self._health.stall_s):
            raise AgentError(DISK_STALLS)
        failure, is_forced = self._health.find_write_failure(), self._cluster.has(MAY_LOSE)
        if failure and not (failure.is_tablespace or is_forced):
            raise AgentError(f"the disk {failure.mount} {failure.trouble}")
        self._jobs.forget(Topic.UNWRITABLE)
        if jobs.is_running(Job.BRING_UP):
            limit_s = settings.timeout_s / 2 if is_forced else settings.timeouts.vote_s
            if not jobs.wait(Job.BRING_UP, limit_s):
                raise AgentError(f"PostgreSQL on {node.name} is not ready")
        with jobs.lock(settings.timeout_s):
            self._cluster.refresh()
            known = self._cluster.elections()
            try:
                Promotion(node, Candidate(node).win(BringUp(node).start_standby), known).run()
            finally:
                if node.is_parked and self._instance.is_running():
                    jobs.forget(Topic.PARKED)

    def demote(self) -> int:
        """Shut the primary down. It returns as a standby, while another node is promoted."""
        node, instance = self._node, self._instance
        self._health.check_journal(is_stopped=False)
        if self._jobs.is_running(Job.BRING_UP) or not self._may_be_primary():
            return SUCCESS
        if not self._kill_if_stuck() or not instance.is_running():
            instance.kill()  # The stop that follows reports the data's position.
            return SUCCESS
        if self._is_deposed():
            # It has the address until it is down, and whatever it still commits is lost.
            self._ports.log("Another node has been elected, so this primary is killed.")
            instance.kill()
        elif not (self._health.find_write_failure() or self._is_cut_off()):
            # Clients can work during this checkpoint, but not during that of the shutdown. On a
            # node that is cut off, those commits would be lost in the failover. On a full disk it
            # could crash the server, with commits that no standby has yet.
            with contextlib.suppress(UnansweredError):
                self._ports.queries.checkpoint(min(CHECKPOINT_WAIT_S, self._settings.timeout_s / 5))
        self._cluster.refresh()
        is_leaving = node.name in self._settings.notified["stop"]
        with self._lock_if_possible():
            self._jobs.forget(Topic.PARKED)
            self._shut_down(is_returning=not is_leaving)
            report_stopped(node, Phase.STANDBY)
            if is_leaving:
                self._jobs.note(Topic.PARKED)
            else:
                bring_up(node, awaits_successor=self._can_await_successor())
        return SUCCESS

    def _is_deposed(self) -> bool:
        with contextlib.suppress(*EXPECTED):
            return self._node.is_deposed
        return False

    def _may_be_primary(self) -> bool:
        """A refused promotion is followed by a demotion, which must leave the standby running.

        One that has timed out may have left a standby that is about to become a primary.
        """
        instance = self._instance
        if not instance.has_processes():
            return False
        is_promoting = self._jobs.find_note(Topic.PROMOTING) is not None
        return is_promoting or not (instance.is_in_recovery() and self._node.is_standby)

    def _can_await_successor(self) -> bool:
        """Say whether another node is promoted, and can take commits without this one."""
        policy, name = self._settings.policy, self._node.name
        if not self._settings.notified["promote"] - {name}:
            return False
        if policy.mode is not Mode.SYNCHRONOUS:
            return True
        with self._node.logging_failure():
            others = (x for x in self._cluster.view.reports.values() if x.node != name)
            return sum(each.could_take_over for each in others) > policy.standbys_per_commit
        return False
