"""The cluster's status, and the real scheduler's plans, carried out action by action.

There are no replicas. A change ends the current plan: actions that have begun go on, and the next
plan is made when they have ended.
"""

from collections.abc import Callable, Iterable
from functools import partial

from msgspec.structs import replace

from paceline.cib.parse.attributes import score_or
from paceline.foresight.events import OperationResult
from paceline.foresight.world import carry_out
from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.model.errors import check
from paceline.model.identifiers import NodeId, NodeName
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.service.check_result import results_in
from paceline.model.service.decision import decisions_in
from paceline.model.service.readiness import readiness_in
from paceline.model.service.retries import STREAK_PREFIX, streak_after_failure
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus, HistoryEntry, NodeStatus, OperationOutcome
from paceline.scheduler import schedule
from paceline.sim.chance import Chance
from paceline.sim.clock import Moment
from paceline.sim.failover.layout import ADDRESS_IDS, DATABASE_UNIT, FAILURES_MAX, SERVER, configure
from paceline.sim.failover.site import Site
from paceline.sim.failover.troubles import Kind

EPOCH_MS = 1_800_000_000_000
KILL_MS = 3_000
"""`service add` lets systemd kill a server that has not stopped by then."""
ADDRESS_MS, SERVER_MS = (100, 500), (200, 1_000)
"""How long a start or stop takes."""


class Cluster:
    """Starts and stops things on the site, and calls its `followers` after each change."""

    def __init__(self, site: Site, chance: Chance) -> None:
        """Begin with no node online."""
        self._site, self._clock, self._chance = site, site.clock, chance
        self.configuration = configure(site.layout)
        self.followers: list[Callable[[], None]] = []
        self._nodes = {name: self._new_node(name, is_online=False) for name in site.layout.nodes}
        self._private: dict[str, dict[str, str]] = {name: {} for name in self._nodes}
        self._status: ClusterStatus | None = None
        self._waiting: list[PlannedAction] = []
        self._running: list[PlannedAction] = []
        self._done: set[int] = set()
        self._monitors: dict[str, Moment] = {}
        self._next_plan: Moment | None = None
        self._is_outdated = False

    def snapshot(self, node: str) -> Snapshot:
        """Return the state as a node's daemon gives it, with the private attributes."""
        if self._status is None:
            private = [pair for each in self._private.values() for pair in each.items()]
            self._status = replace(
                self._for_scheduler().status,
                nodes=tuple(map(self._as_shown, self._nodes.values())),
                checks=tuple(results_in(private)),
                readiness=tuple(readiness_in(private)),
                decisions=tuple(decisions_in(private)),
            )
        status = replace(self._status, local_node=node, now_ms=EPOCH_MS + self._clock.now_ms)
        return Snapshot(configuration=self.configuration, status=status)

    def set_online(self, node: str, *, is_online: bool) -> None:
        """Let a node join, or take note that it has been fenced."""
        self._nodes[node], self._private[node] = self._new_node(node, is_online=is_online), {}
        self._running = [each for each in self._running if each.node != node]
        self._end_monitor(node)
        self._site.log(node, "joins" if is_online else "is fenced")
        self._record()
        self._replan()

    def reconfigure(self) -> None:
        """Apply the administrator's settings that are among the site's troubles."""
        site = self._site
        self.configuration = configure(
            site.layout,
            standby=[each for each in self._nodes if site.has(each, Kind.STANDBY)],
            banned=[each for each in self._nodes if site.has(each, Kind.BAN)],
            is_managed=not site.has(site.layout.first, Kind.UNMANAGED),
            is_database_stopped=site.has(site.layout.first, Kind.DATABASE),
        )
        self._announce()
        self._replan()

    def set_attributes(
        self, node: str, values: Iterable[tuple[str, str | None]], *, is_private: bool
    ) -> None:
        """Change transient attributes; None removes one."""
        before = self._private[node] if is_private else dict(self._nodes[node].attributes)
        after = {name: x for name, x in {**before, **dict(values)}.items() if x is not None}
        if after == before or not self._nodes[node].is_online:
            return
        if is_private:
            self._private[node] = after
        else:
            self._nodes[node] = replace(self._nodes[node], attributes=tuple(sorted(after.items())))
            self._replan()
        self._announce()

    def _new_node(self, name: str, *, is_online: bool) -> NodeStatus:
        return NodeStatus(
            name=NodeName(name),
            node_id=NodeId(self._site.layout.nodes.index(name) + 1),
            is_member=is_online,
            is_online=is_online,
            is_expected=is_online,
            is_seen=True,
        )

    def _as_shown(self, node: NodeStatus) -> NodeStatus:
        pending = (
            HistoryEntry(
                entry_id=f"{each.resource}_pending_0",
                resource=each.resource,
                agent_class=each.agent.agent_class,
                provider=each.agent.provider,
                agent_type=each.agent.agent_type,
                task=each.task,
                call_id=-1,
                outcome=OperationOutcome.PENDING,
            )
            for each in self._running
            if each.node == node.name and each.agent and each.task in ("start", "stop")
        )
        attributes = sorted((*node.attributes, *self._private[node.name].items()))
        return replace(node, history=(*node.history, *pending), attributes=tuple(attributes))

    def _for_scheduler(self) -> Snapshot:
        status = ClusterStatus(
            now_ms=EPOCH_MS + self._clock.now_ms,
            is_quorate=True,
            coordinator=next((name for name, x in self._nodes.items() if x.is_online), ""),
            nodes=tuple(self._nodes.values()),
        )
        return Snapshot(configuration=self.configuration, status=status)

    def _announce(self) -> None:
        self._status = None
        for follower in self.followers:
            follower()

    def _record(self) -> None:
        self._site.barred = {name for name, each in self._nodes.items() if _is_barred(each)}
        self._site.record()
        self._announce()

    def _replan(self) -> None:
        self._waiting = []
        if not self._is_outdated:
            self._is_outdated = True
            self._plan_after(self._chance.between(5, self._site.layout.lag_ms))

    def _plan_after(self, delay_ms: int) -> None:
        if self._next_plan:
            self._next_plan.cancel()
        self._next_plan = self._clock.after_ms(delay_ms, self._plan)

    def _plan(self) -> None:
        if self._running:
            self._plan_after(self._site.layout.lag_ms)
            return
        snapshot = self._for_scheduler()
        plan = schedule(snapshot)
        self._waiting, self._done, self._is_outdated = list(plan.actions), set(), False
        if plan.has_more:
            self._plan_after(self._site.layout.lag_ms)
        elif plan.recheck_at_ms:
            self._plan_after(max(plan.recheck_at_ms - snapshot.status.now_ms, 1_000))
        self._advance()

    def _advance(self) -> None:
        while action := next((x for x in self._waiting if self._done.issuperset(x.after)), None):
            self._waiting.remove(action)
            if action.kind is ActionKind.PSEUDO:
                self._done.add(action.id)
            else:
                self._begin(action)

    def _begin(self, action: PlannedAction) -> None:
        site, node, takes_ms = self._site, action.node, 20
        self._running.append(action)
        if action.resource == SERVER and action.task in ("stop", "cancel"):
            self._end_monitor(node)
        if action.task in ("start", "stop"):
            site.log(node, f"{action.task} {action.resource}")
            takes_ms = self._chance.between(*SERVER_MS if action.resource == SERVER else ADDRESS_MS)
            if (action.task, action.resource) == ("stop", SERVER):
                if site.servers[node].requests or site.has(node, Kind.FROZEN, Kind.STUCK):
                    takes_ms = KILL_MS
                site.stop_server(node)
            elif (action.task, action.resource) == ("stop", DATABASE_UNIT):
                site.switch_database(is_up=False)
            elif action.task == "stop":
                site.remove_address(node, ADDRESS_IDS.index(action.resource))
            self._record()
        self._clock.after_ms(takes_ms, partial(self._end, action))

    def _end(self, action: PlannedAction) -> None:
        site, node, is_ok = self._site, action.node, True
        if action not in self._running or site.has(node, Kind.POWER):
            return
        self._running.remove(action)
        if (action.task, action.resource) == ("start", SERVER):
            is_ok = site.start_server(node)
        elif (action.task, action.resource) == ("start", DATABASE_UNIT):
            site.switch_database(is_up=True)
        elif action.task == "start":
            network = ADDRESS_IDS.index(action.resource)
            check(not site.holders[network], "an address is on one node at a time")
            site.holders[network] = node
        elif (action.task, action.resource) == ("monitor", SERVER) and action.interval_ms:
            self._end_monitor(node)
            self._monitors[node] = self._clock.after_ms(0, partial(self._monitor, action))
        self._write_result(action, is_ok=is_ok)
        self._done.add(action.id)
        self._advance()

    def _monitor(self, action: PlannedAction) -> None:
        if self._site.servers[action.node].is_dead:
            self._write_result(action, is_ok=False)
        else:
            again = partial(self._monitor, action)
            self._monitors[action.node] = self._clock.after_ms(action.interval_ms, again)

    def _end_monitor(self, node: str) -> None:
        if monitor := self._monitors.pop(node, None):
            monitor.cancel()

    def _write_result(self, action: PlannedAction, *, is_ok: bool) -> None:
        failure = OperationResult(
            resource=action.resource,
            task=action.task,
            interval_ms=action.interval_ms,
            node=action.node,
            rc=NOT_RUNNING,
        )
        plan = Plan(actions=(replace(action, after=()),))
        world = carry_out(self._for_scheduler(), plan, () if is_ok else (failure,))
        node = next(each for each in world.snapshot.status.nodes if each.name == action.node)
        if action.task == "clear_failcount":
            node = replace(node, history=tuple(x for x in node.history if x.rc == x.target_rc))
        if not is_ok:
            node = _with_streak(
                node, self._nodes[action.node], action.resource, world.snapshot.status.now_ms
            )
        self._nodes[action.node] = node
        if not is_ok:
            self._site.log(action.node, f"the {action.task} of {action.resource} fails")
        if not is_ok or action.task == "clear_failcount":
            self._replan()
        self._record()


def _with_streak(node: NodeStatus, before: NodeStatus, resource: str, now_ms: int) -> NodeStatus:
    """Return a node after a failure, with the attribute that its daemon would set."""
    name, values = STREAK_PREFIX + resource, dict(node.attributes)
    values[name] = streak_after_failure(dict(before.attributes), resource, now_ms).text
    return replace(node, attributes=tuple(sorted(values.items())))


def _is_barred(node: NodeStatus) -> bool:
    counts = (score_or(x, 0) for name, x in node.attributes if name.startswith("fail-count-"))
    return not node.is_online or sum(counts) >= FAILURES_MAX
