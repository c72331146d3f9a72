"""One check of a standby: carry out what `model.postgresql.standby` decides."""

import contextlib
from collections.abc import Mapping
from dataclasses import replace

from paceline.agents.postgresql.candidate import Candidate
from paceline.agents.postgresql.detachment import find_source, report_attachment, with_source
from paceline.agents.postgresql.findings import Checked, obstacle_fault, report_of
from paceline.agents.postgresql.health import Health
from paceline.agents.postgresql.node import Node
from paceline.agents.postgresql.premises import outdated_sessions, track_sessions
from paceline.agents.postgresql.rebuild import Rebuild
from paceline.agents.postgresql.replay import do_commits_wait, seems_paused
from paceline.model.postgresql import standby
from paceline.model.postgresql.attributes import MAY_REJOIN, REPLACE_DATA
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.report import Fault, Phase, Report
from paceline.model.postgresql.slots import is_own, plan_on_standby, slot_of
from paceline.model.postgresql.standby import Cure, Follower, Obstacle
from paceline.model.postgresql.wal import Server
from paceline.ports.postgresql.server import Observation, UnansweredError
from paceline.ports.postgresql.storage import Wiring

ADDRESS_WAIT_S = 1
"""For a connection to the virtual IP. A wrong "no" only costs the standby a new connection."""


def standby_wiring(node: Node, running_slot: str = "", *, successor: str = "") -> Wiring:
    """Return a standby's settings. It uses its slot only if the primary or `successor` has it."""
    cluster, slot = node.cluster, slot_of(node.name)
    names = node.settings.policy.standby_names(cluster.guarantee())
    report = cluster.view.reports.get(primary := successor or cluster.find_primary_node())
    if report is None:
        return Wiring(standby_names=names, slot="" if primary else running_slot)
    if not any(each.name == slot and not each.is_lost for each in report.slots):
        return Wiring(standby_names=names)
    syncs = any(each.fails_over for each in report.slots)
    return Wiring(standby_names=names, slot=slot, syncs_slots=syncs)


def resume_replay(node: Node, seen: Observation) -> None:
    """End a pause that the user made: a standby must replay all to be promoted, or to connect."""
    if seen.is_paused and not _follower(node, seen).has_low_limits:
        node.ports.log("Resuming the replay of WAL, because an election or commits wait for it.")
        with contextlib.suppress(UnansweredError):
            node.ports.queries.resume_replay()


def _follower(node: Node, seen: Observation) -> Follower:
    limits = node.ports.instance.control().limits if seen.is_paused else {}
    return Follower(
        server=seen.server,
        received_lsn=seen.lsn,
        is_paused=seen.is_paused,
        has_low_limits=any(int(seen.settings[name]) < least for name, least in limits.items()),
        is_pinned=seen.settings["recovery_target_timeline"] == "current",
        has_restore_command=bool(seen.settings["restore_command"]),
    )


class StandbyCheck:
    """The check of one observation."""

    def __init__(self, node: Node, *, may_act: bool) -> None:
        """Change nothing yet."""
        self._node, self._cluster, self._may_act = node, node.cluster, may_act
        self._primary = node.cluster.find_primary_node()

    def run(self, seen: Observation) -> Checked:
        """Check a server that has answered."""
        node = self._node
        lowered = track_sessions(node, seen.activity)
        is_asynchronous = node.settings.policy.mode is Mode.ASYNCHRONOUS
        faults = () if is_asynchronous else outdated_sessions(node.settings, seen, lowered)
        found = self._judge(_follower(node, seen), report_of(node, seen, *faults))
        if not self._may_act:
            return found
        wiring = standby_wiring(node, seen.settings["primary_slot_name"])
        conninfo = seen.settings["primary_conninfo"]
        has_changed = self._enforce(wiring, seen.server, conninfo, seen.settings)
        report = self._cluster.view.reports.get(self._primary)
        if self._is_following(seen.server) and report is not None and report.lsn:
            changes = plan_on_standby(
                node.name, seen.slots, report.slots, copied=node.copied_slots(),
                lsn=seen.server.position.lsn,
            )  # fmt: skip
            has_changed |= node.change_slots(changes)
            node.store_slots(each.name for each in report.slots if not is_own(each))
        if not self._primary or (seen.is_paused and do_commits_wait(node)):
            resume_replay(node, seen)
        return found._replace(has_changed=has_changed)

    def run_without_sql(self, server: Server, why: Fault) -> Checked:
        """Check a server by its files. It may take no connections until it follows a primary."""
        node, end = self._node, server.position
        report = replace(
            self._cluster.own, phase=Phase.STANDBY, progress="", timeline=end.timeline,
            lsn=end.lsn, faults=(why,),
        )  # fmt: skip
        may_be_paused = not server.is_streaming and seems_paused(node)
        # In case there is an archive, it gets its time before a rebuild.
        follower = Follower(server=server, seems_paused=may_be_paused, has_restore_command=True)
        found = self._judge(follower, report)
        if self._may_act:
            conninfo = node.find_setting("primary_conninfo")
            self._enforce(standby_wiring(node), server, conninfo, {})
        return found._replace(is_answered=False, is_steady=not self._primary)

    def _enforce(
        self, wiring: Wiring, own: Server, conninfo: str, running: Mapping[str, str]
    ) -> bool:
        """Point the standby at its source, and say whether any setting has changed."""
        node = self._node
        source = find_source(node, is_following=self._is_following(own))
        if source:
            wiring = with_source(node, wiring, source)
        else:
            wiring = self._with_detour(wiring, own, conninfo)
        has_changed = node.ports.files.enforce(wiring, running)
        report_attachment(node, source)
        return has_changed

    def _with_detour(self, wiring: Wiring, own: Server, conninfo: str) -> Wiring:
        """Use the primary's own address if commits need us and we cannot reach the virtual IP.

        That happens to a former primary that was moved because it had lost the clients' network.
        """
        node, host = self._node, self._node.settings.nodes.get(self._primary, "")
        if not host or node.settings.policy.mode is not Mode.SYNCHRONOUS:
            return wiring
        is_needed = f"host={host}" in conninfo.split()
        is_needed = is_needed or (not own.is_streaming and do_commits_wait(node))
        is_cut_off = is_needed and not node.ports.queries.is_address_served(ADDRESS_WAIT_S)
        return replace(wiring, source=host, is_detour=True) if is_cut_off else wiring

    def _is_following(self, own: Server) -> bool:
        last = self._cluster.last_election()
        return own.is_streaming and last is not None and last.timeline == own.position.timeline

    def _judge(self, follower: Follower, report: Report) -> Checked:
        """Find what keeps the standby from following, publish that, and set its score."""
        node, before, own = self._node, self._cluster.own, follower.server
        now_s, is_following = node.ports.clock.wall_s(), self._is_following(own)
        since_s = standby.find_stuck_since(follower, before, now_s)
        stuck_s = abs(now_s - since_s) if since_s else 0
        primary, error = (None, "") if is_following else node.ask_primary()
        if stuck_s and node.ports.instance.is_replay_blocked():
            follower = replace(follower, is_blocked=True)
        obstacle = standby.find_obstacle(follower, primary, stuck_s)
        curable, faults = self._sort_out(obstacle)
        if error and not own.is_streaming and stuck_s > standby.BEHIND_S:
            text = f"{node.name} cannot connect to {self._primary}: {error}"
            faults.append(Fault(code="no-connection", text=text))
        if self._primary:
            needs_time = not own.is_open or standby.is_slow(follower, before)
            score = standby.score_beside_primary(obstacle, stuck_s, needs_time=needs_time)
            score = Health(node).limit_score(score)
        else:
            score, refusal = Candidate(node).try_out()
            faults += refusal
        is_final = before.is_final and not self._primary and before.timeline == report.timeline
        self._cluster.publish(
            replace(
                report, faults=(*faults, *report.faults), stuck_since_s=since_s, is_final=is_final,
                lsn=max(report.lsn, before.lsn) if is_final else report.lsn,
                received_lsn=follower.received_lsn if follower.received_lsn > report.lsn else 0,
                is_paused=follower.is_paused, is_blocked=follower.is_blocked,
                standbys=(), standbys_per_commit=0, waiting_from_lsn=0,
            )
        )  # fmt: skip
        if self._may_act:
            self._cluster.set_score(score)
        is_steady = is_following or not self._primary or obstacle is not None
        return Checked(is_primary=False, is_steady=is_steady, obstacle=curable)

    def _sort_out(self, obstacle: Obstacle | None) -> tuple[Obstacle | None, list[Fault]]:
        """Return what is to be cured now, and the faults to report."""
        settings, rebuild = self._node.settings, Rebuild(self._node)
        if self._may_act and self._primary and self._cluster.has(REPLACE_DATA):
            return Obstacle(text="a base backup was requested", cure=Cure.COPY), []
        if obstacle is None:
            return None, [] if rebuild.is_due() else rebuild.faults()
        fault = obstacle_fault(settings, obstacle)
        if not obstacle.needs_rebuild:
            is_curable = self._may_act and obstacle.cure is Cure.RESTART
            return (obstacle, []) if is_curable else (None, [fault])
        if self._may_act and self._cluster.has(MAY_REJOIN):
            return obstacle, []
        if self._may_act and settings.rejoins_automatically and rebuild.is_due():
            return obstacle, rebuild.faults()
        return None, [*rebuild.faults(), fault]
