"""The actions of `ocf:paceline:postgresql`.

An instance counts as started in three states: its server runs; the job `bring_up` works towards
that; or it is parked. A parked instance is the last primary after a clean shutdown. Its server is
started by the promotion, or as a standby once another node is chosen.

A monitor fails only if the server is gone, or gives no answer at all to a new connection. If our
own checks cannot run, that is reported, and the server goes on serving its clients. A monitor
never kills a server that hangs, because it may be unmanaged. The next demotion or stop does.

Notifications make the standbys reconnect and the primary look at them at once. They run in the
background, and safety does not depend on them: without them everything only takes longer.
"""

import contextlib
import os
import signal
import time
import traceback
from collections.abc import Callable, Iterator
from dataclasses import replace

from paceline.adapters.postgresql.archive import Archive
from paceline.adapters.postgresql.bring_up import START_FAILED, BringUp
from paceline.adapters.postgresql.checks import Checks
from paceline.adapters.postgresql.cluster import Cluster
from paceline.adapters.postgresql.files import Files
from paceline.adapters.postgresql.instance import HangError, Instance
from paceline.adapters.postgresql.jobs import ARCHIVE, BRING_UP, Jobs
from paceline.adapters.postgresql.promotion import PATIENCE_S, Promotion
from paceline.adapters.postgresql.queries import Queries, UnansweredError
from paceline.adapters.postgresql.settings import (
    ERR_ARGS,
    ERR_INSTALLED,
    ERR_UNIMPLEMENTED,
    NOT_RUNNING,
    RUNNING_PROMOTED,
    SUCCESS,
    AgentError,
    log,
    read_settings,
)
from paceline.adapters.postgresql.validation import check_rules, check_settings
from paceline.model.errors import UnreachableError
from paceline.model.postgresql.attributes import ELECTION_FILE, MAY_LOSE
from paceline.model.postgresql.election import find_objection_to_first_start
from paceline.model.postgresql.report import (
    HANGS,
    REFUSED_PROMOTION,
    UNOBSERVED,
    Fault,
    Phase,
    Report,
)
from paceline.model.postgresql.standby import NO_SCORE, PRIMARY_SCORE

START_WAIT_S = 8
"""How long a start waits for its server. No node can be promoted meanwhile."""
CHECKPOINT_WAIT_S = 60
"""How long a demotion waits for its checkpoint. The shutdown then writes the rest."""
PARKED_S_MAX = 60
"""If nobody was promoted by then, the last primary is started as a standby."""
SETTLE_ROUNDS, SETTLE_S = 12, 0.5
"""How long the checks repeat after a notification."""
_EXPECTED = (AgentError, OSError, UnreachableError)


class Agent:
    """One action on one node. Each returns an OCF exit status or raises AgentError."""

    def __init__(self, instance: Instance, cluster: Cluster, jobs: Jobs) -> None:
        """Change nothing yet."""
        self._instance, self._cluster, self._jobs = instance, cluster, jobs
        self._settings, self._queries = instance.settings, Queries(instance)
        self._files = Files(instance, self._queries)
        self._checks, self._bring_up = (
            Checks(instance, cluster, jobs),
            BringUp(instance, cluster, jobs),
        )
        self._promotion = Promotion(instance, cluster)

    def validate(self) -> int:
        """Check the programs, and have a running server check the settings and rules."""
        self._instance.check_installed()
        if self._instance.is_running() and not self._jobs.is_running(BRING_UP):
            check_settings(self._instance, self._queries)
            with self._jobs.lock():
                check_rules(self._files, self._queries)
        return SUCCESS

    # ---- start and stop ----

    def start(self) -> int:
        """Park the last primary, or begin to bring up a standby."""
        settings, instance, jobs = self._settings, self._instance, self._jobs
        instance.check_installed()
        if settings.node not in settings.nodes:
            raise AgentError(f"{settings.node} is not in the parameter 'nodes'", ERR_ARGS)
        if jobs.is_running(BRING_UP) or instance.is_running():
            return SUCCESS
        instance.kill()
        self._files.prepare_node()
        if self._promotion.is_first:
            self._initialize()
        if not self._bring_up.needs_copy() and self._promotion.find_resumable():
            instance.read_setting("port")  # A mistake in the files fails the start.
            jobs.park()
            self._report_stopped(Phase.STANDBY)
            return SUCCESS
        jobs.start(BRING_UP, self._bring_up.run)
        is_done = jobs.wait(BRING_UP, START_WAIT_S)
        self._cluster.refresh()
        if is_done and not instance.is_running():
            raise AgentError(self._why_not_started() or "PostgreSQL has exited")
        if not is_done and self._cluster.own.phase is not Phase.STANDBY:
            self._cluster.set_score(NO_SCORE)
        return SUCCESS

    def _initialize(self) -> None:
        settings = self._settings
        if settings.node != settings.initial_primary:
            raise AgentError(f"{settings.initial_primary} has not been the primary yet")
        if self._instance.beside("rewinding").exists():
            raise AgentError("this node needs a base backup, and no election is recorded")
        if others := self._queries.ask(settings.nodes.keys() & self._cluster.view.online)[0]:
            raise AgentError(f"{others[0].node} runs the database, but no election is recorded")
        view, peers = self._cluster.view, settings.nodes.keys() - {settings.node}
        # `service add` has examined the data of all nodes.
        if not view.is_being_added and (why := find_objection_to_first_start(peers, view.reports)):
            raise AgentError(f"no new database is set up, because {why}")
        self._files.initialize()
        self._cluster.set_score(PRIMARY_SCORE)

    def _why_not_started(self) -> str:
        texts = (each.text for each in self._cluster.own.faults if each.code == START_FAILED)
        return next(texts, "").partition(": ")[2]

    def stop(self) -> int:
        """End the jobs and the server, by force if need be."""
        jobs = self._jobs
        jobs.kill(BRING_UP)
        self._kill_if_hung()
        with contextlib.ExitStack() as stack:
            with contextlib.suppress(AgentError, OSError):
                stack.enter_context(jobs.lock())
            jobs.parked.unlink(missing_ok=True)
            jobs.kill(BRING_UP)
            jobs.kill(ARCHIVE)
            self._shut_down()
            self._report_stopped(Phase.STOPPED, keeps_failure=True)
        return SUCCESS

    def _kill_if_hung(self) -> None:
        """To ask and signal a server that is known to hang would only add to the downtime."""
        with contextlib.suppress(OSError):
            if self._jobs.take_hang():
                log("PostgreSQL hangs, and is killed.")
                self._instance.kill()

    def _shut_down(self, *, leaves_archiver: bool = False) -> None:
        try:
            limit_s = self._settings.timeout_s * 0.6
            self._instance.shut_down(limit_s, leaves_archiver=leaves_archiver)
        except (AgentError, OSError) as error:
            log(str(error))
            self._instance.kill()

    def _report_stopped(self, phase: Phase, *, keeps_failure: bool = False) -> None:
        """Say how far the stopped server's data goes: a failover must not pass over newer data."""
        try:
            self._cluster.refresh()
            own, last = self._cluster.own, self._cluster.last_election()
            faults = [each for each in own.faults if keeps_failure and each.code == START_FAILED]
            report = Report(
                resource=own.resource, node=own.node, is_informed=own.is_informed, phase=phase,
                since_s=own.since_s, has_database=self._files.has(ELECTION_FILE),
            )  # fmt: skip
            is_whole = not self._instance.beside("rewinding").exists()
            has_data = is_whole and self._files.has("global/pg_control")
            control = self._instance.control() if has_data else None
            if control is not None and last is not None and control.system == last.system:
                reached = (control.reached.timeline, control.reached.lsn)
                is_final = self._promotion.find_resumable() is not None
                timeline, lsn = reached if is_final else max(reached, (own.timeline, own.lsn))
                report = replace(report, timeline=timeline, lsn=lsn, is_final=is_final)
                if phase is Phase.STOPPED:
                    faults += filter(None, [Archive(self._instance).find_fault(is_stopped=True)])
            self._cluster.publish(replace(report, faults=tuple(faults)))
        except _EXPECTED as error:
            log(str(error))

    # ---- monitor ----

    def monitor(self, *, is_probe: bool = False) -> int:
        """Return the role. A probe may come in maintenance mode, so it changes no setting."""
        instance, jobs = self._instance, self._jobs
        if jobs.parked.exists() and not instance.processes():
            with self._best_effort(), jobs.lock():
                if not is_probe and jobs.parked.exists() and self._cluster.view.is_managed:
                    self._tend_parked()
            return SUCCESS
        if jobs.is_running(BRING_UP):
            return SUCCESS
        if not instance.is_running():
            return self._monitor_stopped(is_probe=is_probe)
        if instance.is_stopping():
            raise AgentError("PostgreSQL is shutting down, and accepts no connections")
        try:
            with contextlib.suppress(OSError):
                jobs.take_hang()
            return self._monitor_running(is_probe=is_probe)
        except HangError:
            jobs.note_hang()
            raise

    def _monitor_running(self, *, is_probe: bool) -> int:
        instance, jobs = self._instance, self._jobs
        is_primary, is_unanswered = not self._files.is_standby, False
        with self._best_effort(), jobs.lock():
            try:
                found = self._checks.run(may_act=not is_probe)
            except UnansweredError as error:
                is_unanswered = True
                if instance.blocked_sessions():
                    raise AgentError(f"sessions wait for a lock, and {error}") from error
                raise
            is_primary = found.is_primary
            if found.obstacle is not None:
                jobs.start(BRING_UP, self._bring_up.run)
        with contextlib.suppress(OSError):  # The programs may be missing during an upgrade.
            if is_unanswered and not instance.responds():
                raise AgentError(HANGS if instance.is_running() else "PostgreSQL has exited")
        return RUNNING_PROMOTED if is_primary else SUCCESS

    def _monitor_stopped(self, *, is_probe: bool) -> int:
        if self._instance.processes():
            raise AgentError("postmaster.pid or its process is gone, but PostgreSQL still runs")
        if is_probe:
            self._report_stopped(Phase.STOPPED)
            return NOT_RUNNING
        with contextlib.suppress(*_EXPECTED):
            if why := self._why_not_started():
                log(f"ocf-exit-reason:{why}")
        return NOT_RUNNING

    @contextlib.contextmanager
    def _best_effort(self) -> Iterator[None]:
        """Run checks for a part of the action's time. Any error but a hang is only reported."""

        def give_up(_number: int, _frame: object) -> None:
            raise AgentError("the check took too long")

        signal.signal(signal.SIGALRM, give_up)
        signal.setitimer(signal.ITIMER_REAL, self._settings.timeout_s / 3)
        try:
            try:
                yield
            finally:
                signal.setitimer(signal.ITIMER_REAL, 0)
        except HangError:
            raise
        except Exception as error:  # Not even a bug may stop a working server.
            log(str(error) if isinstance(error, _EXPECTED) else traceback.format_exc())
            text = f"PostgreSQL on {self._settings.node} cannot be checked: {error}"
            fault = Fault(
                code=UNOBSERVED, text=text[:500], advice="See", command="paceline agent-log"
            )
            with contextlib.suppress(*_EXPECTED):
                phase = Phase.STANDBY if self._files.is_standby else self._cluster.own.phase
                self._cluster.publish_phase(phase, "", fault)

    def _tend_parked(self) -> None:
        cluster = self._cluster
        is_overdue = abs(time.time() - self._jobs.parked.stat().st_mtime) > PARKED_S_MAX
        if not self._promotion.find_resumable() or (is_overdue and not self._promotion.is_first):
            self._unpark()
            return
        score, faults = self._checks.score_without_primary()
        cluster.publish(replace(cluster.own, faults=faults))
        if not cluster.has(MAY_LOSE):
            cluster.set_score(score)

    def _unpark(self) -> None:
        self._jobs.start(BRING_UP, self._bring_up.run)
        self._jobs.parked.unlink(missing_ok=True)

    def reload(self) -> int:
        """Take over changed parameters. If that fails, the next monitor tries again."""
        status = self.monitor()
        return SUCCESS if status == RUNNING_PROMOTED else status

    # ---- promote and demote ----

    def promote(self) -> int:
        """Promote the server if an election allows it."""
        jobs, cluster = self._jobs, self._cluster
        if self._instance.is_running() and not self._files.is_standby:
            own = self._queries.find_own_state()
            if own is not None and own.is_primary:
                return SUCCESS
        try:
            if not jobs.wait(BRING_UP, PATIENCE_S):
                raise AgentError(f"PostgreSQL on {self._settings.node} is not ready")
            with jobs.lock(self._settings.timeout_s):
                try:
                    self._promotion.promote(self._bring_up.start_standby)
                finally:
                    if self._instance.is_running():
                        jobs.parked.unlink(missing_ok=True)
        except AgentError as error:
            # The monitor gives the score back as soon as an election would succeed.
            if not cluster.has(MAY_LOSE):
                cluster.set_score(NO_SCORE)
            raise AgentError(f"{REFUSED_PROMOTION}{error}") from error
        return SUCCESS

    def demote(self) -> int:
        """Shut the primary down. It returns as a standby, while another node is promoted."""
        instance, jobs = self._instance, self._jobs
        if jobs.is_running(BRING_UP) or jobs.parked.exists():
            return SUCCESS
        self._kill_if_hung()
        if not instance.is_running():
            instance.kill()  # The stop that follows reports the data's position.
            return SUCCESS
        own = self._queries.find_own_state()
        if self._files.is_standby if own is None else not own.is_primary:
            return SUCCESS
        if own is not None:
            self._prepare_demotion()
        is_leaving = self._settings.node in self._cluster.notified("stop")
        with contextlib.ExitStack() as stack:
            with contextlib.suppress(AgentError, OSError):
                stack.enter_context(jobs.lock())
            self._shut_down(leaves_archiver=not is_leaving)
            self._report_stopped(Phase.STANDBY)
            if is_leaving:
                jobs.park()
            else:
                jobs.start(BRING_UP, self._bring_up.run)
        return SUCCESS

    def _prepare_demotion(self) -> None:
        """Clients can work during this checkpoint, but not during that of the shutdown."""
        with contextlib.suppress(UnansweredError):
            self._queries.run(
                "checkpoint", timeout_s=min(CHECKPOINT_WAIT_S, self._settings.timeout_s / 5)
            )

    # ---- notifications ----

    def prepare_vote(self) -> int:
        """Get ready for an election: have a running server, which replays all that it has.

        A standby that has received half a WAL record cannot vote while it waits for the rest.
        """
        if self._jobs.parked.exists():
            with self._jobs.lock():
                is_chosen = self._settings.node in self._cluster.notified("promote")
                if self._jobs.parked.exists() and not is_chosen:
                    self._unpark()
        elif self._files.is_standby:
            self._instance.reconnect()
            self._checks.resume_replay(self._queries.observe())
        return SUCCESS

    def follow(self) -> int:
        """Connect to the new primary as soon as it has the address. Synchronous commits wait."""
        is_there = self._queries.wait_for_address() and self._files.is_standby
        # The vote has ended any connection to a lost primary, so one that streams is the new one.
        if is_there and not self._instance.titles("walreceiver (streaming|restarting)"):
            self._instance.reconnect()
        return self.settle()

    def settle(self) -> int:
        """Check the server until the change has had its effect, instead of at the next monitor."""
        for _ in range(SETTLE_ROUNDS):
            with self._jobs.lock():
                self._cluster.refresh()
                if self._jobs.is_running(BRING_UP) or self._checks.run(may_act=True).is_steady:
                    break
            time.sleep(SETTLE_S)
        return SUCCESS


def main(action: str) -> int:
    """Run an action and return its exit status."""
    environment = os.environ
    node = environment.get("OCF_RESKEY_CRM_meta_on_node") or os.uname().nodename
    is_probe = action == "monitor" and environment.get("OCF_RESKEY_CRM_meta_interval", "0") == "0"
    try:
        settings = read_settings(environment, node)
        jobs = Jobs(settings)
        agent = Agent(Instance(settings), Cluster(settings, environment), jobs)
        actions: dict[str, Callable[[], int]] = {
            "start": agent.start,
            "stop": agent.stop,
            "monitor": lambda: agent.monitor(is_probe=is_probe),
            "promote": agent.promote,
            "demote": agent.demote,
            "reload-agent": agent.reload,
            "validate-all": agent.validate,
        }
        notifications = {"vote": agent.prepare_vote, "follow": agent.follow, "settle": agent.settle}
        if action in notifications:
            jobs.keep_log()
            with contextlib.suppress(UnansweredError):  # The server is stopping or starting.
                notifications[action]()
            return SUCCESS
        try:
            return actions[action]() if action in actions else ERR_UNIMPLEMENTED
        finally:
            jobs.pass_on_log()
    except _EXPECTED as error:
        status = error.status if isinstance(error, AgentError) else 1
        if status == ERR_INSTALLED and (is_probe or action == "stop"):
            return NOT_RUNNING if is_probe else SUCCESS
        log(f"{'ocf-exit-reason:' * (action not in ('vote', 'follow', 'settle'))}{error}")
        return status
