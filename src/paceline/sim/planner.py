"""The scheduler, called in the run itself, with what was computed once kept.

Two statuses that differ in the time only get one plan, until the moment from which on, by the
plan's own word, time alone may change it.
"""

import hashlib
from collections import OrderedDict
from collections.abc import Callable

import msgspec
from msgspec import structs

from paceline.cib.parse.document import read_configuration
from paceline.model.configuration import Configuration
from paceline.model.explanation import Explanation
from paceline.model.plan import Plan
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus

Scheduler = Callable[[Snapshot], Plan]
Explainer = Callable[[Snapshot, str], Explanation | None]

PLANS_MAX = 512
CONFIGURATIONS_MAX = 64
RECHECKED = 16
"""One of so many plans, new or used again, is computed from the bytes of its input, for S6."""
MOODY = 5
"""Which plans a plant makes otherwise."""

_encoder = msgspec.msgpack.Encoder()
_statuses = msgspec.msgpack.Decoder(ClusterStatus)


class Planner:
    """Computes plans; shared by all nodes, as a plan depends on its input only."""

    def __init__(self, schedule: Scheduler, explain: Explainer | None = None) -> None:
        """Compute with `schedule`; `explain` gives the reasons, where anybody asks for them."""
        self._schedule = schedule
        self._explain = explain
        self.is_pure = True
        self.on_difference: Callable[[str], None] = lambda what: None
        self.on_computed: Callable[[Snapshot, Plan], None] = lambda snapshot, plan: None
        """Sees each plan once, when it is computed."""
        self.on_plan: Callable[[bytes, ClusterStatus, Plan], None] = lambda *given: None
        """Sees every plan that is handed out, with its configuration and status."""
        self._configurations: OrderedDict[bytes, Configuration] = OrderedDict()
        self._plans: OrderedDict[bytes, tuple[int, Plan]] = OrderedDict()
        """By all input but the time; with the time that each was computed for."""
        self._calls = 0
        self.computed = 0
        self.reused = 0

    def plan(self, configuration: bytes, status: ClusterStatus) -> Plan:
        """Return the plan for a configuration and a status."""
        plan = self._plan(configuration, status)
        self.on_plan(configuration, status, plan)
        return plan

    def _plan(self, configuration: bytes, status: ClusterStatus) -> Plan:
        timeless = _encoder.encode(structs.replace(status, now_ms=0))
        key = hashlib.sha256(configuration + timeless).digest()
        since_ms, plan = self._plans.get(key, (0, None))
        if plan is not None and _still_holds(plan, since_ms, status.now_ms):
            self.reused += 1
            if self.reused % RECHECKED == 0:
                self._check_again(configuration, status, plan)
            return plan
        self.computed += 1
        snapshot = Snapshot(configuration=self.read(configuration), status=status)
        plan = self._scheduled(snapshot)
        self.on_computed(snapshot, plan)
        if self.computed % RECHECKED == 0:
            self._check_again(configuration, status, plan)
        self._plans[key] = (status.now_ms, plan)
        if len(self._plans) > PLANS_MAX:
            self._plans.popitem(last=False)
        return plan

    def preview(self, configuration: bytes, status: ClusterStatus) -> Plan:
        """Return a plan that nobody carries out. It is neither kept, nor counted, nor checked."""
        return self._schedule(Snapshot(configuration=self.read(configuration), status=status))

    def has_reason(self, configuration: bytes, status: ClusterStatus, resource: str) -> bool:
        """Say whether there is a reason why a resource does not run."""
        if self._explain is None:
            return True
        snapshot = Snapshot(configuration=self.read(configuration), status=status)
        found = self._explain(snapshot, resource)
        return found is not None and bool(
            found.causes or found.failures or any(verdict.refusal for verdict in found.verdicts)
        )

    def is_balancing(self, configuration: bytes, status: ClusterStatus, plan: Plan) -> bool:
        """Say whether a plan moves a resource between nodes of equal score.

        Without stickiness such a tie is decided by the load, which the previous plan has changed.
        As in Pacemaker, that alone causes no new plan.
        """
        if self._explain is None:
            return False
        snapshot = Snapshot(configuration=self.read(configuration), status=status)
        stopped = sorted({action.resource for action in plan.actions if action.task == "stop"})
        found = (self._explain(snapshot, resource) for resource in stopped)
        return any(cause.code == "less-loaded" for each in found if each for cause in each.causes)

    def _scheduled(self, snapshot: Snapshot) -> Plan:
        plan = self._schedule(snapshot)
        self._calls += 1
        if not self.is_pure and self._calls % MOODY == 0:
            return structs.replace(plan, stonith_timeout_ms=plan.stonith_timeout_ms + 1)
        return plan

    def _check_again(self, configuration: bytes, status: ClusterStatus, plan: Plan) -> None:
        """S6: the same bytes give the same plan, read and computed anew."""
        fresh = Snapshot(
            configuration=read_configuration(configuration),
            status=_statuses.decode(_encoder.encode(status)),
        )
        if _encoder.encode(self._scheduled(fresh)) != _encoder.encode(plan):
            self.on_difference(f"two plans for one input, of {len(plan.actions)} actions")

    def read(self, configuration: bytes) -> Configuration:
        """Return the parsed configuration; recent ones are cached."""
        found = self._configurations.get(configuration)
        if found is None:
            found = read_configuration(configuration)
            self._configurations[configuration] = found
            if len(self._configurations) > CONFIGURATIONS_MAX:
                self._configurations.popitem(last=False)
        return found


def _still_holds(plan: Plan, since_ms: int, now_ms: int) -> bool:
    """Say whether time alone has not changed the plan, by its own word."""
    return now_ms >= since_ms and (not plan.recheck_at_ms or now_ms < plan.recheck_at_ms)
