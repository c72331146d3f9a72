"""What a monitor does besides finding the role: observe the server, decide, act and report."""

import contextlib
import shlex
import time
from collections.abc import Iterator
from dataclasses import dataclass, replace

from paceline.adapters.postgresql.archive import Archive
from paceline.adapters.postgresql.cluster import Cluster
from paceline.adapters.postgresql.files import Files, Wiring
from paceline.adapters.postgresql.instance import Instance
from paceline.adapters.postgresql.jobs import ARCHIVE, Jobs
from paceline.adapters.postgresql.promotion import Promotion
from paceline.adapters.postgresql.queries import (
    SWITCH_WAL_SQL,
    Observation,
    Queries,
    UnansweredError,
)
from paceline.adapters.postgresql.settings import AgentError, Settings, log
from paceline.adapters.postgresql.validation import check_start
from paceline.model.errors import UnreachableError
from paceline.model.postgresql import primary as primaries
from paceline.model.postgresql import standby as standbys
from paceline.model.postgresql.attributes import ELECTION, GUARANTEE, MAY_LOSE, MAY_REJOIN
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.own_settings import WAITING_LEVELS
from paceline.model.postgresql.report import STREAMING, Fault, Phase, Report
from paceline.model.postgresql.slots import (
    SlotChanges,
    is_own,
    plan_on_primary,
    plan_on_standby,
    slot_of,
)
from paceline.model.postgresql.standby import Cure, Follower, Obstacle
from paceline.model.postgresql.verified import (
    Verified,
    is_excluded,
    reported_positions,
    unrestricted,
)
from paceline.model.postgresql.wal import Position, Server

ROUNDS_MAX, ROUND_S = 5, 0.1
"""A check repeats while it changes something. Restoring a guarantee takes four rounds."""
RETAINED_BYTES_MAX = 256 << 20
"""An unused slot that retains more WAL than this is reported."""


def rejoin_command(settings: Settings) -> str:
    """Return the command that lets this node be rebuilt."""
    return f"paceline service rejoin {settings.resource} {settings.node}"


def _primary(seen: Observation, *, is_undermined: bool) -> primaries.Primary:
    return primaries.Primary(
        node=seen.server.node,
        position=seen.server.position,
        flushed_lsn=seen.lsn,
        segment_bytes=int(seen.settings["wal_segment_size"]),
        senders=seen.senders,
        standby_names=seen.settings["synchronous_standby_names"],
        is_checkpointer_idle=seen.is_checkpointer_idle,
        is_undermined=is_undermined,
    )


@dataclass(frozen=True, slots=True, kw_only=True)
class Checked:
    """The result of a check.

    `obstacle` is set if the job `bring_up` can and may cure it. `is_steady` means that nothing is
    expected to change in the next seconds.
    """

    is_primary: bool
    is_steady: bool
    obstacle: Obstacle | None = None


class Checks:
    """The checks of the local server. Hold the lock while one runs."""

    def __init__(self, instance: Instance, cluster: Cluster, jobs: Jobs) -> None:
        """Change nothing yet."""
        self._instance, self._cluster, self._jobs = instance, cluster, jobs
        self._settings, self._queries = instance.settings, Queries(instance)
        self._files, self._archive = Files(instance, self._queries), Archive(instance)
        self._promotion = Promotion(instance, cluster)
        self._has_changed, self._why_no_primary = False, ""

    def run(self, *, may_act: bool) -> Checked:
        """Check the running server. Without `may_act`, or if it is unmanaged, do not touch it.

        Raises UnansweredError if it cannot be asked, and AgentError, OSError or UnreachableError.
        """
        rounds = 1
        while True:
            try:
                seen, self._has_changed = self._queries.observe(), False
            except UnansweredError:
                if may_act:
                    with contextlib.suppress(AgentError, OSError, UnreachableError):
                        self._verify_without_sql()
                raise
            check = self._as_primary if seen.server.is_primary else self._as_standby
            found = check(seen, may_act and self._cluster.view.is_managed)
            if not self._has_changed or rounds == ROUNDS_MAX:
                break
            time.sleep(ROUND_S)
            self._cluster.refresh()
            rounds += 1
        if may_act and self._archive.has_work:
            self._jobs.start(ARCHIVE, self._archive.push)
        return found

    def _report(self, seen: Observation, *faults: Fault) -> Report:
        position, link = seen.server.position, self._instance.path / "pg_wal"
        return replace(
            self._cluster.own,
            phase=Phase.PRIMARY if seen.server.is_primary else Phase.STANDBY,
            progress="",
            timeline=position.timeline,
            lsn=min(position.lsn, seen.lsn) if seen.server.is_primary else position.lsn,
            faults=(*faults, *self._common_faults(seen)),
            pending_restart=seen.pending_restart,
            slots=seen.slots,
            wal_folder=str(link.resolve()) if link.is_symlink() else "",
        )

    def _common_faults(self, seen: Observation) -> Iterator[Fault]:
        node = self._settings.node
        running = {x: v for x, v in seen.settings.items() if x not in seen.pending_restart}
        try:
            check_start(self._instance, running, len(seen.slots))
        except AgentError as error:
            yield Fault(
                code="bad-configuration",
                text=f"PostgreSQL could not start again on {node}: {error}",
                advice=f"Correct its configuration in {self._instance.path} on {node}",
            )
        if seen.settings["default_transaction_read_only"] == "on":
            yield Fault(
                code="read-only",
                text=f"default_transaction_read_only is set on {node}, so clients cannot write"
                + ("" if seen.server.is_primary else " if it is promoted"),
                advice=f"If that is not intended, remove the setting on {node} and reload",
                is_error=seen.server.is_primary,
            )
        if fault := self._archive.find_fault(is_stopped=False):
            yield fault
        for slot in (x for x in seen.slots if x.restart_lsn and not (x.is_active or is_own(x))):
            is_copy = not seen.server.is_primary and (slot.is_synced or not slot.is_logical)
            is_copy &= slot.name in self._files.copied_slots()
            retained = seen.server.position.lsn - slot.restart_lsn
            if retained > RETAINED_BYTES_MAX and not is_copy:
                yield Fault(
                    code=f"slot-{slot.name}",
                    text=f"unused slot {slot.name} retains {retained >> 20} MB of WAL on {node}",
                    advice=f"If it is no longer needed, run on {node}",
                    command=self._psql(f"SELECT pg_drop_replication_slot('{slot.name}')"),
                    is_error=False,
                )

    def _psql(self, sql: str) -> str:
        return f"runuser -u postgres -- psql -p {self._settings.port} -c {shlex.quote(sql)}"

    def _change_slots(self, changes: SlotChanges) -> None:
        try:
            self._queries.change_slots(changes)
        except UnansweredError as error:  # Too few are allowed, or one has just become active.
            log(f"Cannot change the replication slots: {error}")
        else:
            self._has_changed |= bool(changes.create or changes.drop)

    # ---- the primary ----

    def _as_primary(self, seen: Observation, may_act: bool) -> Checked:
        cluster, node, policy = self._cluster, self._settings.node, self._settings.policy
        if not self._was_elected(seen.server):
            text = f"PostgreSQL on {node} runs as a primary, and the cluster has not promoted it"
            cluster.publish(self._report(seen, Fault(code="not-elected", text=text)))
            return Checked(is_primary=True, is_steady=True)
        view, recorded, names = (
            cluster.view,
            cluster.guarantee(),
            seen.settings["synchronous_standby_names"],
        )
        broken = () if policy.mode is Mode.ASYNCHRONOUS else tuple(self._broken_premises(seen))
        present = view.online - {x.node for x in view.reports.values() if x.phase is Phase.STOPPED}
        verified = self._files.verified(seen.server.position.timeline)
        decision = primaries.decide(
            _primary(seen, is_undermined=bool(broken)),
            cluster.own,
            primaries.Surroundings(
                policy=policy, recorded=recorded, present=present, is_settled=view.is_settled,
                verified=verified, positions=self._positions(seen, verified),
                now_s=int(time.time()),
            ),
        )  # fmt: skip
        faults = [*broken, *self._primary_faults(seen, decision.standby_names)]
        faults += self._excluded_standbys(seen, verified)
        if decision.needs_wal_switch and may_act:
            faults += self._switch_wal()
        needed = (
            max(recorded.copies - 1, 0) if recorded.needs_waiting else policy.standbys_per_commit
        )
        cluster.publish(
            replace(
                self._report(seen, *faults),
                is_final=False,
                standbys=decision.standbys,
                standbys_per_commit=needed if names else 0,
                waiting_from_lsn=decision.waiting_from_lsn,
            )
        )
        if decision.guarantee != recorded or not cluster.has_guarantees():
            log(f"Guarantee: {decision.guarantee}")
            cluster.store(GUARANTEE, str(decision.guarantee))
            self._has_changed = True
        if decision.verified != verified:
            log(f"Verified: {decision.verified}")
            self._files.store_verified(decision.verified)
        if may_act:
            self._tend_primary(seen, decision)
        waiting = [x for x in decision.standbys if x.node in present and x.state != STREAMING]
        is_confirming = bool(decision.waiting_from_lsn) and len(present) > 1
        return Checked(is_primary=True, is_steady=not waiting and not is_confirming)

    def _tend_primary(self, seen: Observation, decision: primaries.Decision) -> None:
        wiring = Wiring(standby_names=decision.standby_names)
        self._has_changed |= self._files.enforce(wiring, seen.settings)
        is_bounded = seen.settings["max_slot_wal_keep_size"] != "-1"
        self._change_slots(plan_on_primary(seen.slots, decision.standbys if is_bounded else ()))
        self._files.store_slots(each.name for each in seen.slots if not is_own(each))
        self._cluster.set_score(standbys.PRIMARY_SCORE)

    def _positions(self, seen: Observation, verified: Verified) -> dict[str, Position]:
        """Return how far each node's WAL goes. A standby of release 0.3.0 must be asked."""
        view = self._cluster.view
        connected = {each.node for each in seen.senders} & view.online
        servers, _ = self._queries.ask(connected - view.reports.keys() - verified.nodes)
        asked = {each.node: each.position for each in (*servers, seen.server)}
        return reported_positions(view.reports.values()) | asked

    def _verify_without_sql(self) -> None:
        """Let more standbys count. A commit that waits for them may hold a lock that blocks us."""
        view, last = self._cluster.view, self._cluster.last_election()
        is_primary = last and last.node == self._settings.node and not self._files.is_standby
        if last is None or not is_primary or not view.is_managed:
            return
        before = self._files.verified(last.timeline)
        verified = before.extended(reported_positions(view.reports.values()))
        if verified == before:
            return
        names = self._instance.read_setting("synchronous_standby_names")
        if before.is_enforced_by(names):
            self._files.configure(Wiring(standby_names=verified.restrict(unrestricted(names))))
            self._instance.reload()
            self._files.store_verified(verified)

    def _switch_wal(self) -> list[Fault]:
        """Begin a new WAL segment. That needs a superuser, whose login the rules may refuse."""
        node = self._settings.node
        try:
            self._queries.run(SWITCH_WAL_SQL)
        except UnansweredError as error:
            text = f"commits on {node} may not wait for standbys until its next WAL file: {error}"
            advice, command = f"Begin that file now. On {node}, run", self._psql(SWITCH_WAL_SQL)
            return [Fault(code="wal-switch", text=text, advice=advice, command=command)]
        self._has_changed = True
        return []

    def _excluded_standbys(self, seen: Observation, verified: Verified) -> Iterator[Fault]:
        """Yield the standbys that an earlier check has verified, and could not make count."""
        node, names = self._settings.node, seen.settings["synchronous_standby_names"]
        for standby in sorted(each for each in verified.nodes if is_excluded(each, names)):
            yield Fault(
                code=f"excluded-{standby}",
                text=f"{standby} cannot confirm commits: synchronous_standby_names on {node} "
                "could not be updated",
                advice=f"Correct PostgreSQL's configuration in {self._instance.path} on {node}"
                if self._cluster.view.is_managed
                else f"Let the cluster manage {self._settings.resource} again",
            )

    def _was_elected(self, own: Server) -> bool:
        """Say whether it was, and record that again if the configuration has lost it."""
        won, last = self._files.find_election(), self._cluster.last_election()
        is_lost = won is not None and (last is None or last.timeline < won.timeline)
        if won is not None and is_lost and own.position.timeline == won.timeline:
            self._cluster.store(ELECTION, str(won))
            return True
        return last is not None and (last.node, last.timeline) == (own.node, own.position.timeline)

    def _broken_premises(self, seen: Observation) -> Iterator[Fault]:
        """Yield the ways in which a commit can be acknowledged before a standby has it."""
        node, settings = self._settings.node, seen.settings
        for name in seen.overrides[:5]:
            yield Fault(
                code=f"override-{name}",
                text=f"{name.replace('ROLE ALL IN ', '')} lowers synchronous_commit",
                advice=f"Remove that setting. On {node}, run",
                command=self._psql(f"ALTER {name} RESET synchronous_commit"),
            )
        for user in seen.impostors[:5]:
            yield Fault(
                code=f"impostor-{user}",
                text=f"the user {user} replicates from {node} under the name of a node",
                advice="Give that client another application_name",
            )
        is_lowered = settings["synchronous_commit"] not in WAITING_LEVELS and not seen.overrides
        for name in ["synchronous_commit"] * is_lowered + ["fsync"] * (settings["fsync"] != "on"):
            yield Fault(code=name, text=f"{name} is {settings[name]} on {node}")

    def _primary_faults(self, seen: Observation, wanted_names: str) -> Iterator[Fault]:
        node, names = self._settings.node, seen.settings["synchronous_standby_names"]
        if names != wanted_names and self._settings.policy.mode is Mode.SYNCHRONOUS and not names:
            yield Fault(
                code="not-synchronous",
                text=f"synchronous_standby_names is empty on {node}",
                advice="To go on writing while no standby streams, change the mode",
                command=f"paceline service update {self._settings.resource} --mode adaptive",
            )
        if seen.unarchived:
            yield Fault(
                code="archiving",
                text=f"WAL archiving fails on {node}",
                advice=f"See PostgreSQL's log in {self._instance.path} on {node}",
                is_error=False,
            )

    # ---- a standby ----

    def find_primary(self) -> Server | None:
        """Return the winner of the last election, if it runs as the primary on another node."""
        last, node = self._cluster.last_election(), self._cluster.find_primary_node()
        if last is None or node not in self._settings.nodes:
            return None
        servers, errors = self._queries.ask([node])
        self._why_no_primary = errors.get(node, "")
        wanted = (True, last.system, last.timeline)
        found = (x for x in servers if (x.is_primary, x.system, x.position.timeline) == wanted)
        return next(found, None)

    def standby_wiring(self, running_slot: str = "") -> Wiring:
        """Return a standby's settings. It uses its slot only if the primary has it."""
        cluster, slot = self._cluster, slot_of(self._settings.node)
        names = self._settings.policy.standby_names(cluster.guarantee())
        report = cluster.view.reports.get(node := cluster.find_primary_node())
        if report is None:
            return Wiring(standby_names=names, slot="" if node else running_slot)
        has_slot = any(each.name == slot and not each.is_lost for each in report.slots)
        syncs = has_slot and any(each.fails_over for each in report.slots)
        return Wiring(standby_names=names, slot=slot * has_slot, syncs_slots=syncs)

    def _as_standby(self, seen: Observation, may_act: bool) -> Checked:
        cluster, own, now_s = self._cluster, seen.server, int(time.time())
        follower, last = self._follower(seen), cluster.last_election()
        since_s = standbys.find_stuck_since(follower, cluster.own, now_s)
        stuck_s = abs(now_s - since_s) if since_s else 0
        is_following = (
            own.is_streaming and last is not None and last.timeline == own.position.timeline
        )
        primary_node = cluster.find_primary_node()
        primary = None if is_following else self.find_primary()
        obstacle = standbys.find_obstacle(follower, primary, stuck_s)
        may_rebuild = self._settings.rejoins_automatically or cluster.has(MAY_REJOIN)
        is_curable = (
            obstacle is not None
            and may_act
            and (obstacle.cure is Cure.RESTART or (obstacle.needs_rebuild and may_rebuild))
        )
        faults = [self._fault_of(obstacle)] if obstacle and not is_curable else []
        if (
            primary_node
            and not own.is_streaming
            and self._why_no_primary
            and stuck_s > standbys.BEHIND_S
        ):
            text = f"{own.node} cannot connect to {primary_node}: {self._why_no_primary}"
            faults.append(Fault(code="no-connection", text=text))
        if primary_node:
            score = standbys.score_beside_primary(obstacle, stuck_s)
        else:
            score, refusal = self.score_without_primary()
            faults += refusal
        before = cluster.own
        is_final = before.is_final and not primary_node and before.timeline == own.position.timeline
        report = replace(
            self._report(seen, *faults), stuck_since_s=since_s, is_final=is_final, standbys=(),
            standbys_per_commit=0, waiting_from_lsn=0,
        )  # fmt: skip
        cluster.publish(replace(report, lsn=max(report.lsn, before.lsn)) if is_final else report)
        if may_act:
            self._tend_standby(seen, primary_node, is_following=is_following)
            if not cluster.has(MAY_LOSE):
                cluster.set_score(score)
        is_steady = is_following or not primary_node or obstacle is not None
        return Checked(
            is_primary=False, is_steady=is_steady, obstacle=obstacle if is_curable else None
        )

    def _follower(self, seen: Observation) -> Follower:
        limits = self._instance.control().limits if seen.is_paused else {}
        return Follower(
            server=seen.server,
            received_lsn=seen.lsn,
            is_paused=seen.is_paused,
            has_low_limits=any(int(seen.settings[name]) < least for name, least in limits.items()),
            is_pinned=seen.settings["recovery_target_timeline"] == "current",
            has_restore_command=bool(seen.settings["restore_command"]),
        )

    def _fault_of(self, obstacle: Obstacle) -> Fault:
        node = self._settings.node
        text = f"{node} cannot follow the primary: {obstacle.text}"
        if obstacle.needs_rebuild:
            advice = "Rebuild it; its old data is kept"
            return Fault(
                code="needs-rejoin",
                text=text,
                advice=advice,
                command=rejoin_command(self._settings),
            )
        if obstacle.cure is Cure.RESUME:
            command = self._psql("SELECT pg_wal_replay_resume()")
            return Fault(code="replay", text=text, advice=f"On {node}, resume it", command=command)
        advice = f"See PostgreSQL's log in {self._instance.path} on {node}"
        return Fault(code="replay", text=text, advice=advice)

    def _tend_standby(self, seen: Observation, primary_node: str, *, is_following: bool) -> None:
        wiring = self.standby_wiring(seen.settings["primary_slot_name"])
        self._has_changed |= self._files.enforce(wiring, seen.settings)
        report = self._cluster.view.reports.get(primary_node)
        if is_following and report is not None and report.lsn:
            changes = plan_on_standby(
                self._settings.node, seen.slots, report.slots, copied=self._files.copied_slots(),
                lsn=seen.server.position.lsn,
            )  # fmt: skip
            self._change_slots(changes)
            self._files.store_slots(each.name for each in report.slots if not is_own(each))
        if not primary_node and seen.is_paused:
            self.resume_replay(seen)

    def resume_replay(self, seen: Observation) -> None:
        """End a pause that the user made: a standby votes only when it has replayed everything."""
        if seen.is_paused and not self._follower(seen).has_low_limits:
            log("Resuming the replay of WAL, because there is no primary.")
            with contextlib.suppress(UnansweredError):
                self._queries.run("select pg_wal_replay_resume()")

    def score_without_primary(self) -> tuple[int, tuple[Fault, ...]]:
        """Return this node's score, and why it has none."""
        cluster, node = self._cluster, self._settings.node
        last, refusal = (
            cluster.last_election(),
            self._promotion.try_out() if cluster.score < 0 else "",
        )
        was_primary = last is None or last.node == node
        score = standbys.score_without_primary(
            cluster.score, was_primary=was_primary, could_win=not refusal
        )
        fault = Fault(code="not-promoted", text=f"{node} is not promoted: {refusal}")
        return score, (fault,) if refusal else ()
