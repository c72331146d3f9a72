"""Servers that complete no commit: a disk that stalls or refuses writes, or a long crash recovery.

A write to a frozen disk cannot be interrupted, so a background job makes it, and actions only wait
for that job. A primary gives up its role after a timeout, but only if that helps its clients.
"""

import contextlib
import json
import math
import shlex
from dataclasses import replace

from paceline.agents.postgresql.node import EXPECTED, Job, Node, Topic
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.report import (
    CANNOT_WRITE,
    CRASH_RECOVERY,
    DISK_FAULTS,
    DISK_STALLED,
    DISK_STALLS,
    DISK_UNWRITABLE,
    HANGS,
    RECOVERS_TOO_LONG,
    STREAMING,
    Fault,
    Phase,
    Report,
)
from paceline.model.postgresql.standby import BEHIND_SCORE, NO_SCORE
from paceline.model.postgresql.succession import Succession, find_reason_to_stay
from paceline.ports.postgresql.server import HangError, Observation
from paceline.ports.postgresql.settings import AgentError, OwnJournalError
from paceline.ports.postgresql.storage import DiskTrouble, WriteFailure

STALL_S = 15
"""A slow disk, or one that is frozen for a snapshot, completes a write within this time."""
REFUSING_S_MAX = 60
"""A server that cannot fork drops new connections, and still serves the sessions that it has."""
_WAL_NOT_SENT = "no standby has all of its WAL yet"
_GIVEN_UP = "given up"
"""In the note `RECOVERING`: the time was over before the server was restarted."""


class Health:
    """Whether the local server gets anything written."""

    def __init__(self, node: Node) -> None:
        """Change nothing yet."""
        self._node, self._cluster, self._jobs = node, node.cluster, node.ports.jobs
        self._timeouts = node.settings.timeouts
        self.stall_s = min(STALL_S, self._timeouts.disk_s)
        """After this time a write that has not completed is reported."""

    # ---- the disk ----

    def completes_write(self, limit_s: float) -> bool:
        """Try a write, unless the last one still waits. Say whether it took less than `limit_s`.

        This takes at most a third of the action's time. A write that fails has completed too.
        """
        with self._node.logging_failure():
            if not self._jobs.is_running(Job.TRY_WRITE):
                self._jobs.note(Topic.WRITE_BEGUN)
                self._node.start_job(Job.TRY_WRITE, try_write)
        left_s = max(0, limit_s - self._age_s(Topic.WRITE_BEGUN))
        return self._jobs.wait(Job.TRY_WRITE, min(left_s, self._node.settings.timeout_s / 3))

    def watch_flush(self, seen: Observation) -> list[Fault]:
        """Return a fault if the primary's WAL writes have stalled, or ours has."""
        note = self._jobs.find_note(Topic.UNFLUSHED)
        if not seen.is_writing_wal:
            self._jobs.forget(Topic.UNFLUSHED)
        elif note is None or note.text != str(seen.lsn):
            self._jobs.note(Topic.UNFLUSHED, str(seen.lsn))
        own_s = self._age_s(Topic.WRITE_BEGUN) if self._jobs.is_running(Job.TRY_WRITE) else 0
        is_stalled = max(own_s, self._age_s(Topic.UNFLUSHED)) >= self.stall_s
        return [self.stall_fault(is_primary=True)] if is_stalled else []

    def check_flush(self) -> None:
        """Raise HangError if that has lasted too long."""
        if self._is_failover_due(Topic.UNFLUSHED):
            raise self._give_up(DISK_STALLS)

    def report_stall(self, *, is_primary: bool) -> None:
        """Report that our write has not completed. Raises HangError if that has lasted too long."""
        cluster = self._cluster
        phase = Phase.PRIMARY if is_primary else cluster.own.phase
        cluster.publish_phase(phase, "", self.stall_fault(is_primary=is_primary))
        if not is_primary:
            if cluster.view.is_managed:
                cluster.set_score(NO_SCORE)
        elif self._is_failover_due(Topic.WRITE_BEGUN):
            raise self._give_up(DISK_STALLS)

    def stall_fault(self, *, is_primary: bool) -> Fault:
        """Return the fault that the disk completes no write."""
        name = self._node.name
        advice = f"Check the storage of {self._node.settings.pgdata} on {name}, or thaw it"
        return Fault(
            code=DISK_STALLED,
            text=f"the database's disk on {name} completes no write",
            advice=f"{advice}. {self._outlook(Topic.WRITE_BEGUN)}" if is_primary else advice,
        )

    # ---- a disk that refuses writes ----

    def find_write_failure(self) -> WriteFailure | None:
        """Return how the last completed write has failed."""
        note = self._jobs.find_note(Topic.WRITE_FAILURE)
        if note is None:
            return None
        folder, mount, trouble, is_tablespace = json.loads(note.text)
        return WriteFailure(folder, mount, DiskTrouble(trouble), is_tablespace)

    def limit_score(self, score: int) -> int:
        """Lower a promotion score if writes fail. A full tablespace is better than no primary."""
        if (failure := self.find_write_failure()) is None:
            return score
        return min(score, BEHIND_SCORE if failure.is_tablespace else NO_SCORE)

    def report_writes(self) -> None:
        """Report the last write. If that has failed, this must not be the running primary."""
        cluster, failure = self._cluster, self.find_write_failure()
        with self._node.logging_failure():
            cluster.publish_disk_fault(failure and _write_fault(self._node.name, failure))
            if failure and cluster.view.is_managed:
                self._lower_score(self.limit_score(cluster.score))

    def report_failing_primary(self, failure: WriteFailure) -> None:
        """Report that the primary's write has failed, and what follows from that."""
        fault = _write_fault(self._node.name, failure)
        advice = f"{self._outlook(Topic.UNWRITABLE)}. {fault.advice}"
        self._cluster.publish_disk_fault(replace(fault, advice=advice, is_error=True))

    def check_writes(self) -> None:
        """Raise AgentError if the primary's writes have failed for too long.

        That is no hang: a shutdown lets the standbys have the last WAL.
        """
        is_due = False
        with self._node.logging_failure():
            is_due = self._is_failover_due(Topic.UNWRITABLE)
        if is_due:
            self._lower_score(NO_SCORE)
            raise AgentError(CANNOT_WRITE)

    def _lower_score(self, score: int) -> None:
        """Set the score of a node that cannot write, and note if Paceline cannot either."""
        with self._node.logging_failure():
            try:
                self._cluster.set_score(score)
            except OwnJournalError:
                self._jobs.note(Topic.NO_JOURNAL)
                raise

    def check_journal(self, *, is_stopped: bool) -> None:
        """Raise AgentError if commits wait for a record that this node's journal cannot take.

        That is the election of its successor, or that an adaptive primary goes on without it.
        The failed stop gets the node fenced, and the others then need its disk no more.
        """
        if self._blocks_others(is_stopped=is_stopped):
            raise AgentError(f"{CANNOT_WRITE}, and neither can Paceline, which blocks the others")

    def _blocks_others(self, *, is_stopped: bool) -> bool:
        cluster, name = self._cluster, self._node.name
        if not (self._jobs.find_note(Topic.NO_JOURNAL) and self.find_write_failure()):
            return False
        with self._node.logging_failure():
            cluster.refresh()
            view, last = cluster.view, cluster.last_election()
            may_fence = view.is_managed and self._timeouts.disk_s != math.inf
            if view.is_settled or view.is_vote_needed or not may_fence:
                return False
            if last is not None and last.node == name:
                return self.has_successor()
            primary = view.reports.get(cluster.find_primary_node())
            if primary is None or self._node.settings.policy.mode is not Mode.ADAPTIVE:
                return False
            streams = any((x.node, x.state) == (name, STREAMING) for x in primary.standbys)
            return primary.standbys_per_commit > 0 and (is_stopped or not streams)
        return False

    def has_successor(self) -> bool:
        """Say whether a standby will take over if the primary's writes go on failing."""
        has_limit = self._timeouts.disk_s != math.inf
        return has_limit and not self._find_reason_to_stay(Topic.UNWRITABLE)

    def _has_sent_all_wal(self) -> bool:
        """Say whether a standby has it. Commits that need no new block may still go on."""
        own = self._node.ports.wal.find_state()
        fit = [each for each in self._peers() if each.could_take_over]
        ends = [replace(x.position, lsn=max(x.lsn, x.received_lsn)) for x in fit]
        ends += (x.position for x in self._node.ports.queries.ask(x.node for x in fit)[0])
        return own is not None and any(each.rank >= own.position.rank for each in ends)

    # ---- connections ----

    def check_connections(self, *, is_answered: bool) -> None:
        """Raise AgentError if the server is gone, hangs, or has long dropped new connections."""
        instance = self._node.ports.instance
        if is_answered or instance.responds():
            self._jobs.forget(Topic.REFUSING)
        elif not instance.is_running():
            raise AgentError("PostgreSQL has exited")
        elif self._jobs.find_note(Topic.REFUSING) is None:
            self._jobs.note(Topic.REFUSING)
        elif self._age_s(Topic.REFUSING) >= REFUSING_S_MAX:
            raise AgentError(HANGS)

    # ---- recovery ----

    def report_crash_recovery(self) -> None:
        """Report that the primary recovers in place. Raises HangError if that takes too long."""
        cluster = self._cluster
        self._begin_recovery()
        fault = Fault(
            code=CRASH_RECOVERY,
            text=f"PostgreSQL on {self._node.name} recovers from a crash, and takes no connections",
            advice=f"Wait for the recovery. {self._outlook(Topic.RECOVERING)}",
        )
        rows = tuple(replace(each, state="") for each in cluster.own.standbys)
        cluster.publish(replace(cluster.own, faults=(fault,), standbys=rows))
        if self._is_failover_due(Topic.RECOVERING):
            self._jobs.note(Topic.RECOVERING, _GIVEN_UP)
            raise self._give_up(RECOVERS_TOO_LONG)

    def is_replay_overdue(self) -> bool:
        """Say whether an election has waited long enough for this node, which still replays."""
        self._begin_recovery()
        last, timeouts = self._cluster.last_election(), self._timeouts
        was_primary = last is None or last.node == self._node.name
        limit_s = timeouts.recovery_s if was_primary else timeouts.vote_s
        return self._has_given_up() or self._age_s(Topic.RECOVERING) >= limit_s

    def end_recovery(self) -> None:
        """Note that nobody waits for this node's replay any more."""
        self._jobs.forget(Topic.RECOVERING)

    def restart(self) -> None:
        """Give a new server its full time, unless it repeats a recovery that took too long."""
        self._jobs.forget(Topic.UNFLUSHED)
        self._jobs.forget(Topic.REFUSING)
        self._jobs.forget(Topic.NO_JOURNAL)
        if not self._has_given_up():
            self.end_recovery()

    def _begin_recovery(self) -> None:
        if self._jobs.find_note(Topic.RECOVERING) is None:
            self._jobs.note(Topic.RECOVERING)

    def _has_given_up(self) -> bool:
        note = self._jobs.find_note(Topic.RECOVERING)
        return note is not None and note.text == _GIVEN_UP

    # ---- failover ----

    def _age_s(self, topic: Topic) -> float:
        note = self._jobs.find_note(topic)
        return 0 if note is None else note.age_s

    def _peers(self) -> list[Report]:
        return [x for x in self._cluster.view.reports.values() if x.node in self._cluster.peers]

    def _find_reason_to_stay(self, since: Topic) -> str:
        cluster = self._cluster
        if not cluster.view.is_managed:
            return "it is unmanaged"
        failure, standbys = self.find_write_failure(), self._peers()
        if since is Topic.UNWRITABLE and failure and failure.is_tablespace:
            standbys = [_with_disk_error(each) for each in standbys]
        known = Succession(
            policy=self._node.settings.policy,
            guarantee=cluster.guarantee(),
            written=cluster.find_written(),
            standbys=standbys,
            barred=cluster.view.barred,
            is_vote_needed=cluster.view.is_vote_needed,
        )
        is_stalled = since in (Topic.WRITE_BEGUN, Topic.UNFLUSHED)
        reason = find_reason_to_stay(known, needs_fencing=is_stalled)
        may_lose = since is Topic.UNWRITABLE and not known.guarantee.is_exact
        if not reason and may_lose and not self._has_sent_all_wal():
            return _WAL_NOT_SENT
        return reason

    def _limit_s(self, since: Topic) -> float:
        return self._timeouts.recovery_s if since is Topic.RECOVERING else self._timeouts.disk_s

    def _is_failover_due(self, since: Topic) -> bool:
        if not (lasts_s := self._age_s(since)):
            return False
        if reason := self._find_reason_to_stay(since):
            # A healthy standby of a busy primary often lags for a moment. That restarts no timeout.
            if reason != _WAL_NOT_SENT and any(x.has_fault(*DISK_FAULTS) for x in self._peers()):
                self._jobs.note(Topic.SHARED_STALL)
            return False
        if shared := self._jobs.find_note(Topic.SHARED_STALL):
            lasts_s = min(lasts_s, shared.age_s)
        return lasts_s >= self._limit_s(since)

    def _outlook(self, since: Topic) -> str:
        if (limit_s := self._limit_s(since)) == math.inf:
            return "The primary does not fail over by itself"
        if reason := self._find_reason_to_stay(since):
            return f"The primary stays, because {reason}"
        return f"The primary fails over when this has lasted {limit_s:g} s"

    def _give_up(self, reason: str) -> HangError:
        with self._node.logging_failure():
            self._cluster.set_score(BEHIND_SCORE)
        return HangError(reason)


def _with_disk_error(standby: Report) -> Report:
    """Count a full tablespace as an error: it would end a standby at the successor's writes."""
    faults = (replace(x, is_error=True) if x.code == DISK_UNWRITABLE else x for x in standby.faults)
    return replace(standby, faults=tuple(faults))


def try_write(node: Node) -> None:
    """Try a write, and note whether it has failed. Only a job may wait for that."""
    jobs, failure = node.ports.jobs, node.ports.files.try_write(may_recycle=_keeps_timeline(node))
    if failure is None:
        jobs.forget(Topic.WRITE_FAILURE)
        jobs.forget(Topic.UNWRITABLE)
        return
    jobs.note(Topic.WRITE_FAILURE, json.dumps(failure))
    if jobs.find_note(Topic.UNWRITABLE) is None:
        jobs.note(Topic.UNWRITABLE)


def _keeps_timeline(node: Node) -> bool:
    """Say whether it can serve without a promotion, which copies a WAL segment to a new file."""
    with contextlib.suppress(*EXPECTED):
        if node.ports.instance.is_running():
            return not node.is_standby
        return node.find_resumable() is not None
    return False


def _write_fault(name: str, failure: WriteFailure) -> Fault:
    mount, trouble = shlex.quote(failure.mount), failure.trouble
    advice = f"Free some space on {name}, but delete nothing in pg_wal; this shows what uses it"
    command = f"du -xh -d 2 {mount} | sort -h | tail"
    if trouble is DiskTrouble.NO_INODES:
        advice = f"Delete files on {name}, but none in pg_wal; this shows where they are"
        command = f"du -x --inodes -d 2 {mount} | sort -n | tail"
    elif trouble is DiskTrouble.QUOTA:
        advice, command = f"Raise the quota on {name}; this shows it", f"repquota {mount}"
    elif trouble is not DiskTrouble.FULL:
        advice = f"Repair the file system on {name}; this shows its errors"
        command = "journalctl -k -p warning"
    text = f"the disk {failure.mount} of {name} {trouble}"
    text += f", so PostgreSQL cannot write to {failure.folder}"
    # A standby that runs beside a full tablespace has not needed it, and can still take over.
    is_error = not failure.is_tablespace
    return Fault(code=DISK_UNWRITABLE, text=text, advice=advice, command=command, is_error=is_error)
