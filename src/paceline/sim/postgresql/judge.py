"""The client, and the invariants about its commits. The agent's records are never read here."""

import math
from dataclasses import dataclass

from paceline.model.postgresql.guarantee import LAG_BYTES_DEFAULT, Mode
from paceline.sim.postgresql.directory import common_count
from paceline.sim.postgresql.membership import Membership
from paceline.sim.postgresql.network import Network
from paceline.sim.postgresql.server import Commit, Full, Postmaster, Role

COMMIT_S = 0.7
"""Between two commits of the client."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Violation:
    """A broken invariant."""

    at_s: float
    rule: str
    text: str

    def __str__(self) -> str:
        return f"{self.at_s:.2f} {self.rule}: {self.text}"


class Judge:
    """A client that writes to every server that lets it, and keeps what was acknowledged.

    A weaker mode holds at once. A stronger one holds from the primary's first monitor with it.
    """

    def __init__(self, network: Network, membership: Membership, mode: Mode) -> None:
        """Start the client."""
        self._network, self._membership, self._kernel = network, membership, network.kernel
        self.violations: list[Violation] = []
        self.acknowledged: list[tuple[float, Commit]] = []
        self.primary: Postmaster | None = None
        """The server that last became writable."""
        self.may_lose: set[str] = set()
        """The nodes for which an administrator has accepted data loss."""
        self.resumed: set[Postmaster] = set()
        """The servers that have been paused with their machines."""
        self.promotions = 0
        self.lost: list[Commit] = []
        """The acknowledged commits that a later primary lacked."""
        self._wanted = self.mode = mode
        self._monitored_s = -math.inf
        self._candidates: dict[str, Postmaster] = {}
        self.full_promotions = 0
        """How often the cluster has tried to promote a node that has no room for its WAL."""
        for host in network.hosts.values():
            host.on_writable.append(self._check_new_primary)
            host.on_acknowledged.append(self._check_acknowledged)
        self._write()

    def violate(self, rule: str, text: str) -> None:
        """Record the first violation of each rule."""
        if all(each.rule != rule for each in self.violations):
            self.violations.append(Violation(at_s=self._kernel.now_s, rule=rule, text=text))
            self._kernel.log("judge", f"{rule}: {text}")

    def has_served_since(self, since_s: float) -> bool:
        """Say whether a commit was acknowledged after a moment."""
        return bool(self.acknowledged) and self.acknowledged[-1][0] > since_s

    def change_mode(self, mode: Mode) -> None:
        """Learn what the administrator has chosen."""
        strength = (Mode.ASYNCHRONOUS, Mode.ADAPTIVE, Mode.SYNCHRONOUS).index
        self._wanted, self.mode = mode, min(mode, self.mode, key=strength)

    def _write(self) -> None:
        for server in self._network.servers():
            for session in (None, *server.sessions):
                server.commit(session=session)
        self._kernel.after(COMMIT_S, self._write)

    def _check_acknowledged(self, commit: Commit) -> None:
        is_stale = commit.server in self.resumed and commit.server is not self.primary
        if is_stale and self.mode is Mode.ASYNCHRONOUS:
            self.lost.append(commit)  # It waits for nobody, so it cannot know of its successor.
            return
        self.acknowledged.append((self._kernel.now_s, commit))
        node, hosts = commit.server.host.name, self._network.hosts.values()
        if commit.server is not self.primary:
            self.violate("two-primaries", f"{node} acknowledges a commit, and has a successor")
        must_wait = self.mode is Mode.SYNCHRONOUS and not commit.is_lowered
        if must_wait and 2 * sum(commit.is_in(x.directory) for x in hosts) <= len(hosts):
            self.violate("too-few-copies", f"{node} acknowledges a commit that no majority has")

    def _check_new_primary(self, server: Postmaster) -> None:
        node, directory = server.host.name, server.directory
        self._kernel.log(node, f"is writable at {directory.position(len(directory.wal))}")
        self.primary, self.promotions = server, self.promotions + 1
        lost = [each for each in self.acknowledged if not each[1].is_in(directory)]
        if not lost:
            return
        self.acknowledged = [each for each in self.acknowledged if each[1].is_in(directory)]
        self.lost += (commit for _, commit in lost)
        self._kernel.log("judge", f"{len(lost)} acknowledged commits are lost")
        if node in self.may_lose:
            return
        if self.mode is not Mode.ASYNCHRONOUS:
            self.violate("lost-commit", f"{node} lacks {len(lost)} commits in {self.mode} mode")
        elif seen := [commit for at_s, commit in lost if at_s < self._monitored_s]:
            shared = common_count(directory.wal, seen[-1].server.directory.wal)
            lag = seen[-1].record.end - (directory.wal[shared - 1].end if shared else 0)
            if lag > LAG_BYTES_DEFAULT:
                self.violate("lost-commit", f"{node} lacks {lag} bytes that a monitor had seen")

    def after_monitor(self, node: str, mode: Mode, *, began_s: float) -> None:
        """Note a monitor of the primary that could reach both its server and the cluster."""
        server = self._network.hosts[node].server
        if server is None or not server.can_write or server.observed_s < began_s:
            return
        if self._membership.find_working() is self._membership.partitions[node]:
            self._monitored_s = began_s
            # A stronger mode needs a new setting, which a full data disk does not take.
            if mode is self._wanted and self._network.hosts[node].full is not Full.DATA:
                self.mode = mode

    def before_action(self, node: str, action: str) -> None:
        """Remember the server of a candidate that is a healthy standby."""
        server, full = self._network.hosts[node].server, self._network.hosts[node].full
        self.full_promotions += action == "promote" and full in (Full.DATA, Full.WAL)
        if action == "promote" and server and server.role is Role.STANDBY and server.is_open:
            self._candidates[node] = server
        elif action != "demote":
            self._candidates.pop(node, None)

    def after_action(self, node: str, action: str, *, is_ok: bool) -> None:
        """Check that a refused promotion, and the demotion after it, leave that server alone."""
        server = self._candidates.pop(node, None) if action == "demote" else None
        if server is None or server.role is not Role.STANDBY or server.is_promoting:
            return
        is_restarted = server.was_stopped_by_agent or (not is_ok and server.host.server is server)
        if is_restarted and not (server.is_hung or server.host.is_frozen):
            self.violate("needless-restart", f"a refused promotion restarts the standby on {node}")
