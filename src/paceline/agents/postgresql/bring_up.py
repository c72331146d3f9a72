"""The background job that ends with a running standby. It may take hours, and blocks no failover.

    no usable data --base backup--> recovery --consistent--> standby
    standby --diverged, and may be rebuilt--> pg_rewind or base backup --> recovery
    standby --a limit is too low--> recovery
    recovery --it fails, and the disk refuses writes--> waiting --they work again--> recovery
    no election --another node is elected, or this one may begin--> base backup or recovery
    rival elections --an administrator chooses this copy, or another one--> recovery or base backup

Meanwhile the instance counts as started, and its report shows the progress.
"""

import math
from dataclasses import replace

from paceline.agents.postgresql.checks import check
from paceline.agents.postgresql.first_start import wait_for_database
from paceline.agents.postgresql.health import Health, try_write
from paceline.agents.postgresql.node import EXPECTED, Job, Node
from paceline.agents.postgresql.rebuild import Rebuild
from paceline.agents.postgresql.replay import note_restart
from paceline.agents.postgresql.standby_check import standby_wiring
from paceline.agents.postgresql.voter import is_called, vote
from paceline.model.postgresql.attributes import MAY_LOSE, REPLACE_DATA, VOTE
from paceline.model.postgresql.report import START_FAILED, Fault, Phase
from paceline.model.postgresql.standby import NO_SCORE, Cure, Obstacle
from paceline.ports.postgresql.server import HangError, UnansweredError
from paceline.ports.postgresql.settings import AgentError
from paceline.ports.postgresql.storage import BACKUP_LABEL

STALL_S = 45
"""How long a rewound server may wait for WAL, which the primary may no longer have."""
WATCH_ROUNDS, WATCH_S = 20, 0.3
"""How long the job watches the new standby. The monitor finds later what it misses."""
SUCCESSOR_ROUNDS, SUCCESSOR_S = 6, 0.5
"""How long a demoted primary waits for the new one, before it starts as a standby."""
HANG_TEST_S = 15
"""How often a recovery without progress is tested for a hang. No monitor does that meanwhile."""
DISK_RETRY_S = 2
"""Between two trial writes of a node that waits for its disk."""
CHOICE_LOOK_S = 2
"""Between two looks at whether an administrator has chosen among rival copies."""
SHUTDOWN_S_MAX = 300
STARTS_MAX = 7
"""The WAL can raise each of five limits, and then the timeline may be the wrong one."""
_PINNED = ("--recovery_target_timeline=current", "--restore_command=")


def bring_up(node: Node, *, awaits_successor: bool = False) -> None:
    """Start the job."""
    node.start_job(Job.BRING_UP, lambda job: BringUp(job).run(awaits_successor=awaits_successor))


class BringUp:
    """One run of the job."""

    def __init__(self, node: Node) -> None:
        """Change nothing yet."""
        self._node, self._cluster, self._ports = node, node.cluster, node.ports
        self._instance, self._rebuild = node.ports.instance, Rebuild(node)

    def run(self, *, awaits_successor: bool) -> None:
        """Do all that is needed. If that fails, the server is stopped and the report says why."""
        while True:
            was_unwritable = Health(self._node).find_write_failure() is not None
            try:
                self._try(awaits_successor=awaits_successor)
            except EXPECTED as error:
                self._ports.log(str(error))
                if self._instance.is_running():
                    return
                if self._wait_for_disk() or was_unwritable:
                    awaits_successor = False
                    continue
                reason = str(error).replace("PostgreSQL did not start: ", "")
                text = f"PostgreSQL cannot start on {self._node.name}: {reason}"
                self._cluster.publish_phase(Phase.STOPPED, "", Fault(code=START_FAILED, text=text))
            return

    def _try(self, *, awaits_successor: bool) -> None:
        instance = self._instance
        if instance.is_stopping():
            instance.shut_down(SHUTDOWN_S_MAX)
        if awaits_successor:
            self._wait_for_successor()
        if not instance.is_running():
            self._wait_for_choice()
            wait_for_database(self._node)
            self._ports.archive.keep_pending()
            if self._rebuild.needs_copy():
                self._rebuild.copy()
            self.start_standby()
        self._watch()

    def _wait_for_choice(self) -> None:
        """Leave the data untouched while elections are rivals, unless this copy is the chosen one.

        As a standby it could fetch WAL of the other history, and overwrite its own with that.
        """
        cluster, name = self._cluster, self._node.name
        while True:
            with self._node.logging_failure():
                cluster.refresh()
                others = (each for each in cluster.view.reports.values() if each.node != name)
                is_served = any(each.phase is Phase.PRIMARY for each in others)
                if not cluster.rivals or (cluster.has(MAY_LOSE) and not is_served):
                    return
                cluster.publish(
                    replace(
                        cluster.own, phase=Phase.STOPPED, progress="", faults=(), timeline=0, lsn=0,
                        is_final=False, has_database=self._node.has_data,
                    )
                )  # fmt: skip
                cluster.set_score(NO_SCORE)
            self._ports.clock.sleep(CHOICE_LOOK_S)

    def _wait_for_disk(self) -> bool:
        """Wait for as long as the disk refuses writes, and say whether it has refused any.

        A base backup that the user asks for ends the wait too, because it may delete the old data.
        """
        cluster, health, has_failed = self._cluster, Health(self._node), False
        while True:
            try_write(self._node)
            cluster.refresh()
            health.report_writes()
            if health.find_write_failure() is None:
                return has_failed
            has_failed = True
            with self._node.logging_failure():
                cluster.publish_phase(Phase.WAITING, "for its disk to take writes")
                self._vote_while_stopped()
                if cluster.has(REPLACE_DATA) and cluster.find_primary_node():
                    self._ports.clock.sleep(DISK_RETRY_S)
                    return True
            self._ports.clock.sleep(DISK_RETRY_S)

    def _vote_while_stopped(self) -> None:
        """Vote by the WAL files, unless that would only hold up a failover that the mode allows."""
        cluster, last = self._cluster, self._cluster.last_election()
        was_primary = last is not None and last.node == self._node.name
        if cluster.find_primary_node() or (was_primary and not cluster.guarantee().is_exact):
            cluster.post(VOTE, "")
        else:
            vote(self._node)

    def _wait_for_successor(self) -> None:
        """Wait for the new primary, unless its election needs this node's WAL.

        A standby that starts earlier finds no primary, and must be woken to try again.
        """
        for _ in range(SUCCESSOR_ROUNDS):
            is_served = self._ports.queries.is_address_served(SUCCESSOR_S)
            self._cluster.refresh()
            if is_served or is_called(self._node):
                return

    def start_standby(self, stall_s: float = math.inf) -> None:
        """Start the server as a standby, and wait until its data is consistent.

        Raises AgentError if it exits, or needs one WAL segment for longer than `stall_s`.
        """
        files, instance, tried = self._ports.files, self._instance, list[tuple[str, ...]]()
        self._cluster.publish_phase(Phase.RECOVERING)
        files.prepare_start(standby_wiring(self._node))
        options: tuple[str, ...] = ()
        while True:
            files.become_standby()
            try:
                instance.start(options, _Recovery(self._node, stall_s).is_over)
            except AgentError as error:
                tried.append(options)
                options = self._other_options(tried)
                if instance.is_running() or options in tried or len(tried) >= STARTS_MAX:
                    instance.kill()
                    raise
                self._ports.log(f"{error} Trying again with {' '.join(options)}")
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
        may_have_diverged &= not self._ports.files.has(BACKUP_LABEL)
        return (*limits, *_PINNED) if limits in tried and may_have_diverged else limits

    def _watch(self) -> None:
        """Check the standby until it streams, and try each cure that needs a restart once."""
        tried: set[Cure] = set()
        for _ in range(WATCH_ROUNDS):
            try:
                with self._node.lock():
                    found = check(self._node, may_act=not self._node.is_outdated)
            except (UnansweredError, HangError):
                self._cluster.publish_phase(Phase.STANDBY)
                raise
            if found.obstacle is None and found.is_steady:
                return
            if found.obstacle is None or found.obstacle.cure in tried:
                self._ports.clock.sleep(WATCH_S)
                continue
            tried.add(found.obstacle.cure)
            self._cure(found.obstacle)

    def _cure(self, obstacle: Obstacle) -> None:
        cure, rebuild = obstacle.cure, self._rebuild
        if cure is Cure.COPY:
            primary, _ = self._node.ask_primary()
            if primary is None or not rebuild.has_room(primary):
                rebuild.give_up()
                return
        self._ports.log(f"Restarting this standby, because {obstacle.text}")
        self._cluster.set_score(NO_SCORE)
        with self._node.logging_failure():
            note_restart(self._node)
        self._instance.shut_down(SHUTDOWN_S_MAX)
        if cure is Cure.REWIND and (primary := self._node.ask_primary()[0]):
            try:
                rebuild.rewind(primary, lambda: self.start_standby(STALL_S))
            except AgentError as error:
                if self._instance.is_running():
                    raise
                self._ports.log(f"{error}; taking a base backup instead")
                cure = Cure.COPY
            else:
                return
        if cure is Cure.COPY:
            rebuild.replace_standby()
        self.start_standby()


class _Recovery:
    """Follows a starting server without SQL, and votes for it."""

    def __init__(self, node: Node, stall_s: float) -> None:
        self._node, self._ports, self._stall_s = node, node.ports, stall_s
        self._segment, self._since_s = "", node.ports.clock.now_s()
        self._tested_s = self._since_s

    def is_over(self) -> bool:
        """Say whether the server has replayed all its WAL, though it takes no connections."""
        node, now_s = self._node, self._ports.clock.now_s()
        with node.logging_failure():
            node.cluster.refresh()
            if not node.cluster.find_primary_node():
                node.start_job(Job.VOTE, vote)
        name = self._ports.instance.replayed_file()
        if name[8:] > self._segment:  # The name begins with the timeline.
            self._segment, self._since_s = name[8:], now_s
            node.cluster.publish_phase(Phase.RECOVERING, f"at WAL file {name}")
            return False
        if self._segment and now_s - self._since_s > self._stall_s:
            raise AgentError(f"PostgreSQL has waited {self._stall_s} s for WAL")
        if self._segment and now_s - max(self._since_s, self._tested_s) > HANG_TEST_S:
            self._tested_s = now_s
            self._ports.instance.responds()
        state = self._ports.wal.find_state()
        return state is not None and state.has_replayed_all
