"""One boot of a node: it runs the agent's actions one at a time, and remembers their results."""

import math
from collections.abc import Mapping
from dataclasses import replace
from enum import Enum, auto
from functools import partial

from paceline.agents.postgresql.agent import run_action
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.report import FAILOVER_REASONS
from paceline.ports.postgresql.node import Ports
from paceline.ports.postgresql.settings import ERR_GENERIC, RUNNING_PROMOTED, SUCCESS, Settings
from paceline.services.failover.handover import CRASHES_MAX
from paceline.sim.postgresql.judge import Judge
from paceline.sim.postgresql.membership import Membership
from paceline.sim.postgresql.network import Network
from paceline.sim.postgresql.node_ports import ModelClock, ModelJobs, ModelLink
from paceline.sim.postgresql.server_ports import ModelInstance, ModelQueries, ModelWalReader
from paceline.sim.postgresql.storage_ports import ModelCopier, ModelFiles, NoArchive

FAILURE_TIMEOUT_S = 120
AVOID_S = 600
"""How long the end-to-end check's mark keeps the role away from a primary that has failed."""
LAUNCH_S = 0.1
"""The start of the agent's interpreter."""
_TIMEOUTS_S = {"start": 300, "stop": 300, "promote": 600, "demote": 300}
_MONITOR_TIMEOUT_S = 120
_EXIT_REASON = "ocf-exit-reason:"
Notified = Mapping[str, frozenset[str]]


class Status(Enum):
    """What the cluster believes of an instance."""

    UNKNOWN = auto()
    STOPPED = auto()
    UNPROMOTED = auto()
    PROMOTED = auto()


class Recovery(Enum):
    """What a failed action requires."""

    NONE = auto()
    DEMOTE = auto()
    RESTART = auto()
    FENCE = auto()


_INTERVALS_S = {Status.PROMOTED: 5, Status.UNPROMOTED: 6}


class Executor:
    """The instance on one node."""

    def __init__(
        self,
        network: Network,
        membership: Membership,
        judge: Judge,
        settings: Settings,
        skew_s: int,
    ) -> None:
        """Begin with an instance that has not been probed."""
        node, kernel = settings.node, network.kernel
        self.node, self.host, self.mode = node, network.hosts[node], settings.policy.mode
        self._kernel, self._judge, self._settings = kernel, judge, settings
        self._ports = Ports(
            instance=ModelInstance(network, node),
            wal=ModelWalReader(network, node),
            queries=ModelQueries(network, node),
            files=ModelFiles(network, node),
            copier=ModelCopier(network, node),
            archive=NoArchive(),
            cluster=ModelLink(kernel, membership, node),
            jobs=ModelJobs(kernel, node),
            clock=ModelClock(kernel, node, skew_s),
            log=self._log,
        )
        self.status, self.recovery = Status.UNKNOWN, Recovery.NONE
        self.pending = ""
        """The action that the controller has ordered, until its result is known."""
        self.banned_until_s = self.refused_until_s = self.avoided_until_s = 0.0
        self._failures_s: list[float] = []
        self._monitor_s, self._is_monitoring, self._reason = math.inf, False, ""

    @property
    def is_active(self) -> bool:
        """Whether the instance counts as started."""
        return self.status is Status.UNPROMOTED or self.status is Status.PROMOTED

    def clear_failures(self) -> None:
        """Forget the failures and the mark that keep the role away from this node."""
        self.banned_until_s = self.refused_until_s = self.avoided_until_s = 0.0

    def order(self, action: str, mode: Mode, notified: Notified) -> None:
        """Cancel the monitor, and run an action as soon as the present one has ended."""

        def work() -> None:
            self._kernel.wait_for(lambda: not self._is_monitoring)
            self.mode = mode
            self._kernel.log(self.node, f"{action} begins")
            self._judge.before_action(self.node, action)
            status = self._run(action, notified)
            self._kernel.log(self.node, f"{action} returns {status}")
            self._judge.after_action(self.node, action, is_ok=status == SUCCESS)
            self._record(action, status)
            self.pending = ""
            self._plan_monitor(LAUNCH_S)

        self.pending, self._monitor_s = action, math.inf
        self._kernel.spawn(self.node, work)

    def notify(self, event: str, notified: Notified, delay_s: float) -> None:
        """Start the background work that the agent's shell script starts for a notification."""
        is_switchover = bool(notified["demote"]) and not notified["stop"]
        match event:
            case "pre-demote":
                work, waits = "hand-over", self.mode is not Mode.ASYNCHRONOUS
                is_needed = waits and is_switchover and self.node not in notified["promote"]
            case "pre-promote":
                work, is_parked = "vote", self._ports.jobs.find_note("parked") is not None
                is_needed = is_parked or not is_switchover
            case "post-promote":
                work, is_needed = "follow", True
            case _:
                work = "settle"
                is_needed = self.status is Status.PROMOTED and self.node not in notified["demote"]

        def run() -> None:
            self._kernel.sleep(delay_s)
            self._call(work, notified)

        if is_needed:
            self._kernel.spawn(self.node, run)

    def _call(self, action: str, notified: Notified) -> int:
        settings = replace(
            self._settings,
            policy=replace(self._settings.policy, mode=self.mode),
            timeout_s=_TIMEOUTS_S.get(action, _MONITOR_TIMEOUT_S),
            notified=notified,
        )
        self._kernel.sleep(LAUNCH_S)
        return run_action(action, settings, self._ports)

    def _run(self, action: str, notified: Notified) -> int:
        results, self._reason = list[int](), ""
        process = self._kernel.spawn(
            self.node, lambda: results.append(self._call(action, notified))
        )
        self._kernel.sleep(2 * LAUNCH_S)
        if self._kernel.wait_for(lambda: results, _TIMEOUTS_S.get(action, _MONITOR_TIMEOUT_S)):
            return results[0]
        process.kill()
        self._kernel.log(self.node, f"{action} has timed out")
        return ERR_GENERIC

    def _log(self, text: str) -> None:
        self._kernel.log(self.node, text)
        if text.startswith(_EXIT_REASON):
            self._reason = text.removeprefix(_EXIT_REASON)
        if text.startswith("Traceback"):
            self._judge.violate("agent-bug", text.splitlines()[-1])

    def _record(self, action: str, status: int) -> None:
        is_ok, expiry_s = status == SUCCESS, self._kernel.now_s + FAILURE_TIMEOUT_S
        if action == "stop":
            self.status = Status.STOPPED if is_ok else self.status
            self.recovery = Recovery.NONE if is_ok else Recovery.FENCE
        elif action == "probe" and status == NOT_RUNNING:
            self.status = Status.STOPPED
        elif action == "promote":
            self.status = Status.PROMOTED
            if not is_ok:
                self.refused_until_s = expiry_s
                self.recovery = Recovery.DEMOTE if self.recovery is Recovery.NONE else self.recovery
        else:
            self.status = self.status if action == "reload-agent" else Status.UNPROMOTED
            if not is_ok:
                self.recovery = Recovery.RESTART
                self.banned_until_s = expiry_s if action == "start" else self.banned_until_s
            elif self.recovery is Recovery.DEMOTE:
                self.recovery = Recovery.NONE

    def _plan_monitor(self, wait_s: float) -> None:
        if self.is_active and self.recovery is Recovery.NONE and not self.pending:
            self._monitor_s = self._kernel.now_s + wait_s
            self._kernel.spawn(self.node, partial(self._monitor, self._monitor_s))

    def _monitor(self, due_s: float) -> None:
        self._kernel.sleep(due_s - self._kernel.now_s)
        if self._monitor_s != due_s:
            return
        self._is_monitoring = True
        status = self._run("monitor", self._settings.notified)
        self._is_monitoring = False
        if status == (RUNNING_PROMOTED if self.status is Status.PROMOTED else SUCCESS):
            self._judge.after_monitor(self.node, self.mode, began_s=due_s)
            self._plan_monitor(_INTERVALS_S[self.status])
            return
        self._kernel.log(self.node, f"monitor returns {status}")
        self._failures_s = [x for x in (*self._failures_s, due_s) if due_s - x < FAILURE_TIMEOUT_S]
        should_move = (
            self._reason.startswith(FAILOVER_REASONS) or len(self._failures_s) > CRASHES_MAX
        )
        if self.status is Status.PROMOTED and should_move:
            self.avoided_until_s = due_s + AVOID_S
        self.status = Status.PROMOTED if status == RUNNING_PROMOTED else self.status
        self.recovery = Recovery.RESTART
