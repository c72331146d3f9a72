"""Servers that run and answer, and complete no commit: a stalled disk, or a long crash recovery.

A write to a frozen disk cannot be interrupted, so a background job makes it, and actions only wait
for that job. A primary gives up its role after a timeout, but only if that helps its clients.
"""

import math
from dataclasses import replace

from paceline.agents.postgresql.node import Job, Node, Topic
from paceline.model.postgresql.report import (
    CRASH_RECOVERY,
    DISK_STALLED,
    DISK_STALLS,
    HANGS,
    RECOVERS_TOO_LONG,
    Fault,
    Phase,
    Report,
)
from paceline.model.postgresql.standby import BEHIND_SCORE, NO_SCORE
from paceline.model.postgresql.succession import Succession, find_reason_to_stay
from paceline.ports.postgresql.server import HangError, Observation
from paceline.ports.postgresql.settings import AgentError

STALL_S = 15
"""A slow disk, or one that is frozen for a snapshot, completes a write within this time."""
REFUSING_S_MAX = 60
"""A server that cannot fork drops new connections, and still serves the sessions that it has."""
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

        This takes at most a third of the action's time.
        """
        with self._node.logging_failure():
            if not self._jobs.is_running(Job.TRY_WRITE):
                self._jobs.note(Topic.WRITE_BEGUN)
                self._node.start_job(Job.TRY_WRITE, lambda node: node.ports.files.try_write())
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
            advice=f"{advice}. {self._outlook(is_recovering=False)}" if is_primary else advice,
        )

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
            advice=f"Wait for the recovery. {self._outlook(is_recovering=True)}",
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

    def _find_reason_to_stay(self, *, is_recovering: bool) -> str:
        cluster = self._cluster
        if not cluster.view.is_managed:
            return "it is unmanaged"
        known = Succession(
            policy=self._node.settings.policy,
            guarantee=cluster.guarantee(),
            written=cluster.find_written(),
            standbys=self._peers(),
            barred=cluster.view.barred,
            is_vote_needed=cluster.view.is_vote_needed,
        )
        return find_reason_to_stay(known, is_recovering=is_recovering)

    def _limit_s(self, *, is_recovering: bool) -> float:
        return self._timeouts.recovery_s if is_recovering else self._timeouts.disk_s

    def _is_failover_due(self, since: Topic) -> bool:
        is_recovering, lasts_s = since is Topic.RECOVERING, self._age_s(since)
        if not lasts_s:
            return False
        if self._find_reason_to_stay(is_recovering=is_recovering):
            if any(each.has_fault(DISK_STALLED) for each in self._peers()):
                self._jobs.note(Topic.SHARED_STALL)
            return False
        if shared := self._jobs.find_note(Topic.SHARED_STALL):
            lasts_s = min(lasts_s, shared.age_s)
        return lasts_s >= self._limit_s(is_recovering=is_recovering)

    def _outlook(self, *, is_recovering: bool) -> str:
        if (limit_s := self._limit_s(is_recovering=is_recovering)) == math.inf:
            return "The primary does not fail over by itself"
        if reason := self._find_reason_to_stay(is_recovering=is_recovering):
            return f"The primary stays, because {reason}"
        return f"The primary fails over when this has lasted {limit_s:g} s"

    def _give_up(self, reason: str) -> HangError:
        with self._node.logging_failure():
            self._cluster.set_score(BEHIND_SCORE)
        return HangError(reason)
