"""Track which configuration was in force for each action, so that the judge can apply it.

A configuration change does not reach all nodes at once, and an action of the previous plan may
still begin after it. An action is therefore judged under two configurations: the one that its plan
was computed from, and the one that its node had when it began. It is wrong only if both forbid it.
"""

from dataclasses import dataclass, replace

from paceline.model.configuration import Configuration
from paceline.model.identifiers import NodeName, base_name
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.status import ClusterStatus
from paceline.sim.clock import Clock
from paceline.sim.machine import WALL_BASE_MS
from paceline.sim.planner import Planner
from paceline.sim.rulebook import Rulebook

ActionKey = tuple[int, str, str, NodeName]


@dataclass(frozen=True, slots=True, kw_only=True)
class Terms:
    """The conditions under which an action was decided and begun."""

    rulebooks: tuple[Rulebook, ...]
    planned_us: int = 0
    begun_us: int = 0
    unclean: frozenset[NodeName] = frozenset()
    """The nodes that its plan had lost or wanted to fence."""
    has_order_cycle: bool = False
    """Its plan reported orders that contradict each other, so that one had to be broken."""
    promoted: frozenset[str] = frozenset()
    """The resources of which its plan promotes an instance."""
    status: ClusterStatus | None = None
    """What its plan was computed from."""
    is_probed: bool = False
    """It is the start of a stateless address."""


class TermsLedger:
    """The configuration of each node and of each planned action."""

    def __init__(self, clock: Clock, planner: Planner) -> None:
        """Begin with an empty configuration everywhere."""
        self._clock = clock
        self._planner = planner
        self._rulebooks: dict[bytes, Rulebook] = {}
        self._of_node: dict[NodeName, Rulebook] = {}
        self._planned: dict[ActionKey, Terms] = {}
        self.newest = Rulebook(Configuration(), WALL_BASE_MS)
        """The configuration that a node loaded most recently."""

    def read(self, configuration: bytes) -> Rulebook:
        """Return the rulebook of a configuration."""
        if configuration not in self._rulebooks:
            parsed = self._planner.read(configuration) if configuration else Configuration()
            self._rulebooks[configuration] = Rulebook(parsed, WALL_BASE_MS + self._clock.now_ms)
        return self._rulebooks[configuration]

    def saw_configuration(self, node: NodeName, configuration: bytes) -> None:
        """Note the configuration that a node has from now on."""
        self.newest = self._of_node[node] = self.read(configuration)

    @property
    def asks_for_fencing(self) -> bool:
        """Whether any configuration so far has asked for fencing where a stop would do."""
        return any(rulebook.asks_for_fencing() for rulebook in self._rulebooks.values())

    def of_node(self, node: NodeName) -> Rulebook:
        """Return the configuration that a node has now."""
        return self._of_node.get(node, self.newest)

    def saw_plan(self, configuration: bytes, status: ClusterStatus, plan: Plan) -> None:
        """Note the input of a plan for each of its actions."""
        fenced = {a.node for a in plan.actions if a.kind is ActionKind.FENCE and a.task != "on"}
        lost = {
            node.name
            for node in status.nodes
            if node.is_unclean or node.is_silent or not node.is_online
        }
        terms = Terms(
            rulebooks=(self.read(configuration),),
            planned_us=self._clock.now_us,
            status=status,
            unclean=frozenset(fenced | lost),
            has_order_cycle=any(each.code == "order-loop" for each in plan.findings),
            promoted=frozenset(
                base_name(each.resource) for each in plan.actions if each.task == "promote"
            ),
        )
        self._planned.update((_key(action), terms) for action in plan.actions)

    def of_action(self, executor: NodeName, action: PlannedAction) -> Terms:
        """Return the terms of an action that a node begins now."""
        planned = self._planned.get(_key(action), Terms(rulebooks=()))
        rulebooks = tuple(dict.fromkeys((*planned.rulebooks, self.of_node(executor))))
        is_probed = bool(action.probed_address)
        return replace(
            planned, rulebooks=rulebooks, begun_us=self._clock.now_us, is_probed=is_probed
        )


def _key(action: PlannedAction) -> ActionKey:
    return action.id, action.task, action.resource, action.node
