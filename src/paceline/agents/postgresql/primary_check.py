"""One check of the primary: carry out what `model.postgresql.primary` decides."""

from collections.abc import Iterator
from dataclasses import replace

from paceline.agents.postgresql.findings import Checked, psql_command, report_of
from paceline.agents.postgresql.health import Health
from paceline.agents.postgresql.node import Node
from paceline.agents.postgresql.premises import broken_premises, track_sessions
from paceline.model.postgresql import primary
from paceline.model.postgresql.attributes import ELECTION, GUARANTEE, PRIMARY_POSITION
from paceline.model.postgresql.guarantee import Guarantee, Mode
from paceline.model.postgresql.report import STALLED, STREAMING, Fault
from paceline.model.postgresql.slots import is_own, plan_on_primary
from paceline.model.postgresql.standby import PRIMARY_SCORE
from paceline.model.postgresql.verified import Verified, is_excluded, reported_positions
from paceline.model.postgresql.wal import Position, format_ends
from paceline.ports.postgresql.server import SWITCH_WAL_SQL, Observation, UnansweredError
from paceline.ports.postgresql.storage import Wiring

SENDER_STALL_S = 15
"""A stopped WAL sender misses its own timeout, and keeps its standby from using the slot."""


class PrimaryCheck:
    """The check of one observation."""

    def __init__(self, node: Node, seen: Observation, *, may_act: bool) -> None:
        """Change nothing yet."""
        self._node, self._cluster, self._ports = node, node.cluster, node.ports
        self._seen, self._may_act, self._has_changed = seen, may_act, False
        self._names = seen.settings["synchronous_standby_names"]

    def run(self) -> Checked:
        """Report, record what holds, and then change the server."""
        node, seen, policy = self._node, self._seen, self._node.settings.policy
        lowered = track_sessions(node, seen.activity)
        if not self._was_elected():
            text = f"PostgreSQL on {node.name} runs as a primary"
            text += ", and the cluster has not promoted it"
            self._cluster.publish(report_of(node, seen, Fault(code="not-elected", text=text)))
            return Checked(is_primary=True, is_steady=True)
        broken = list(broken_premises(node.settings, seen, lowered))
        shown = [] if policy.mode is Mode.ASYNCHRONOUS else broken
        around = self._surroundings()
        # In a new era, the recorded guarantee may be an old one that no longer holds.
        observed = self._observed(is_undermined=bool(broken or self._cluster.era_change()))
        reports = self._cluster.view.reports.values()
        is_awaited = any(primary.awaits_half_record(each, observed) for each in reports)
        if is_awaited or any(primary.may_skip_segment(each, observed) for each in reports):
            observed = replace(observed, is_undermined=True)
        decision = primary.decide(observed, self._cluster.own, around)
        faults = [*Health(node).watch_flush(seen), *shown, *self._faults(decision, around)]
        is_withdrawn = around.is_settled and not around.recorded.needs_waiting
        if (decision.needs_wal_switch or (is_awaited and is_withdrawn)) and self._may_act:
            faults += self._switch_wal()
        self._publish(decision, around.recorded, faults)
        self._record(decision, around)
        if self._may_act:
            self._tend(decision, around.now_s)
        standbys = [each for each in decision.standbys if each.node in around.present]
        is_confirming = bool(decision.waiting_from_lsn and standbys)
        # Commits are let go only once the cluster is settled, and any pending change delays that.
        is_releasing = policy.mode is Mode.ADAPTIVE and not decision.guarantee.needs_waiting
        is_changing = is_confirming or (is_releasing and bool(decision.standby_names))
        is_steady = all(each.state == STREAMING for each in standbys) and not is_changing
        return Checked(is_primary=True, is_steady=is_steady, has_changed=self._has_changed)

    def _was_elected(self) -> bool:
        """Say whether it was, and record that again if the configuration has lost it."""
        won, last = self._node.find_election(), self._cluster.last_election()
        timeline = self._seen.server.position.timeline
        is_lost = won is not None and (last is None or last.timeline < won.timeline)
        if won is not None and is_lost and timeline == won.timeline:
            self._cluster.store({ELECTION: str(won)})
            return True
        return last is not None and (last.node, last.timeline) == (self._node.name, timeline)

    def _observed(self, *, is_undermined: bool) -> primary.Primary:
        seen = self._seen
        return primary.Primary(
            node=seen.server.node,
            position=seen.server.position,
            flushed_lsn=seen.lsn,
            inserted_lsn=seen.inserted_lsn,
            segment_bytes=int(seen.settings["wal_segment_size"]),
            senders=seen.senders,
            standby_names=self._names,
            is_checkpointer_idle=seen.is_checkpointer_idle,
            is_undermined=is_undermined,
        )

    def _surroundings(self) -> primary.Surroundings:
        view = self._cluster.view
        verified = self._node.verified(self._seen.server.position.timeline)
        return primary.Surroundings(
            policy=self._node.settings.policy,
            recorded=self._cluster.guarantee(),
            present=self._cluster.present,
            is_settled=view.is_settled,
            verified=verified,
            positions=self._positions(verified),
            now_s=self._ports.clock.wall_s(),
        )

    def _positions(self, verified: Verified) -> dict[str, Position]:
        """Return how far each node's WAL goes. A standby without a report must be asked."""
        view = self._cluster.view
        if self._cluster.rivals:  # Equal positions may stand for different WAL.
            return {self._node.name: self._seen.server.position}
        connected = {each.node for each in self._seen.senders} & view.online
        servers, _ = self._ports.queries.ask(connected - view.reports.keys() - verified.nodes)
        asked = {each.node: each.position for each in (*servers, self._seen.server)}
        return reported_positions(view.reports.values()) | asked

    def _publish(
        self, decision: primary.Decision, recorded: Guarantee, faults: list[Fault]
    ) -> None:
        policy = self._node.settings.policy
        needed = recorded.copies - 1 if recorded.needs_waiting else policy.standbys_per_commit
        self._cluster.publish(
            replace(
                report_of(self._node, self._seen, *faults),
                is_final=False,
                standbys=decision.standbys,
                standbys_per_commit=needed if self._names else 0,
                needs_apply=self._seen.needs_apply,
                waiting_from_lsn=decision.waiting_from_lsn,
            )
        )

    def _record(self, decision: primary.Decision, around: primary.Surroundings) -> None:
        cluster, guarantee = self._cluster, decision.guarantee
        # The position changes too often for the configuration. It must not be older than the names.
        is_needed = not guarantee.is_exact and guarantee.nodes != around.policy.nodes
        position = format_ends([(guarantee.timeline, self._seen.lsn)]) if is_needed else ""
        for holder in sorted({*cluster.peers, *cluster.posted(PRIMARY_POSITION)}):
            cluster.post(PRIMARY_POSITION, position, holder)
        if guarantee != around.recorded or not cluster.has_guarantees():
            self._ports.log(f"Guarantee: {guarantee}")
            cluster.store({GUARANTEE: str(guarantee)})
            self._has_changed = True
        if change := cluster.era_change():
            cluster.store(change)
        if decision.verified != around.verified:
            self._ports.log(f"Verified: {decision.verified}")
            self._node.store_verified(decision.verified)

    def _tend(self, decision: primary.Decision, now_s: int) -> None:
        node, seen, wiring = self._node, self._seen, Wiring(standby_names=decision.standby_names)
        self._has_changed |= self._ports.files.enforce(wiring, seen.settings)
        is_bounded = seen.settings["max_slot_wal_keep_size"] != "-1"
        changes = plan_on_primary(seen.slots, decision.standbys if is_bounded else ())
        self._has_changed |= node.change_slots(changes)
        node.store_slots(each.name for each in seen.slots if not is_own(each))
        self._cluster.set_score(PRIMARY_SCORE)
        for row in decision.standbys:
            is_stalled = row.state == STALLED and abs(now_s - row.since_s) >= SENDER_STALL_S
            if is_stalled and self._ports.queries.end_stopped_sender(row.node):
                self._ports.log(f"Ended the WAL sender of {row.node}, which was stopped.")

    def _switch_wal(self) -> list[Fault]:
        """Begin a new WAL segment. That needs a superuser, whose login the rules may refuse."""
        name = self._node.name
        try:
            self._ports.queries.switch_wal()
        except UnansweredError as error:
            text = f"commits on {name} may not wait for standbys until its next WAL file: {error}"
            advice = f"Begin that file now. On {name}, run"
            command = psql_command(self._node.settings, SWITCH_WAL_SQL)
            return [Fault(code="wal-switch", text=text, advice=advice, command=command)]
        self._has_changed = True
        return []

    def _faults(self, decision: primary.Decision, around: primary.Surroundings) -> Iterator[Fault]:
        name, settings = self._node.name, self._node.settings
        if around.policy.mode is Mode.SYNCHRONOUS and decision.standby_names and not self._names:
            yield Fault(
                code="not-synchronous",
                text=f"synchronous_standby_names is empty on {name}",
                advice="To go on writing while no standby streams, change the mode",
                command=f"paceline service update {settings.resource} --mode adaptive",
            )
        if self._seen.unarchived:
            yield Fault(
                code="archiving",
                text=f"WAL archiving fails on {name}",
                advice=f"See PostgreSQL's log in {settings.pgdata} on {name}",
                is_error=False,
            )
        # An earlier check has verified these standbys, and could not make them count.
        for standby in sorted(x for x in around.verified.nodes if is_excluded(x, self._names)):
            yield Fault(
                code=f"excluded-{standby}",
                text=f"{standby} cannot confirm commits: synchronous_standby_names on {name} "
                "could not be updated",
                advice=f"Correct PostgreSQL's configuration in {settings.pgdata} on {name}"
                if self._cluster.view.is_managed
                else f"Let the cluster manage {settings.resource} again",
            )
