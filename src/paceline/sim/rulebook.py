"""The limits and options of one configuration, read for the judge.

The judge must not repeat the scheduler's mistakes, so this module works out inheritance and
defaults on its own. It shares only the XML reader with the product.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property

from paceline.cib.parse.attributes import number_or
from paceline.model.configuration import (
    AttributeSet,
    Bundle,
    Clone,
    ColocationConstraint,
    Configuration,
    Group,
    Operation,
    Primitive,
    TicketConstraint,
)
from paceline.model.identifiers import base_name
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus
from paceline.model.values.booleans import parse_flag
from paceline.sim.plan_rules.order_pairs import Pair, find_pairs
from paceline.sim.plan_rules.resources import Resources
from paceline.sim.plan_rules.settings import Options, read_values
from paceline.sim.services import name_service

UNLIMITED = 1_000_000
"""The limit of a clone without `clone-max`: only `clone-node-max` bounds it."""
ENDING_TASKS = ("stop", "demote", "migrate_to", "migrate_from")
"""The operations after whose success a copy, or its promoted role, is gone from a node."""


@dataclass(frozen=True, slots=True)
class Limit:
    """How many copies may exist in the whole cluster, and on one node."""

    total: int = 1
    per_node: int = 1


@dataclass(frozen=True, slots=True, kw_only=True)
class ResourceRules:
    """The rules for one primitive. The defaults apply to one that is not configured."""

    meta: Mapping[str, str]
    """Its own meta attributes, then the inherited ones, then the defaults."""
    clone: str = ""
    """The clone that contains it, if any."""
    is_promotable: bool = False
    running: Limit = Limit()
    promoted: Limit = Limit()
    ignored_failures: frozenset[str] = frozenset()
    """Those of `ENDING_TASKS` that have `on-fail=ignore`."""

    @property
    def requires(self) -> str:
        """The value of `requires` in lower case; empty for the default."""
        return self.meta.get("requires", "").lower()


NOT_CONFIGURED = ResourceRules(meta={})


class Rulebook:
    """One configuration as the judge understands it."""

    def __init__(self, configuration: Configuration, now_ms: int) -> None:
        """Read the configuration; its date rules are evaluated once, at `now_ms`."""
        self.configuration = configuration
        self._now_ms = now_ms
        snapshot = Snapshot(
            configuration=configuration, status=ClusterStatus(now_ms=now_ms, is_quorate=True)
        )
        self.options = self.values(configuration.options)
        fencing = Options(snapshot)
        self.is_fencing_on = fencing.has_fencing
        self.has_startup_fencing = fencing.has_startup_fencing
        self.no_quorum_policy = self.options.get("no-quorum-policy", "stop").lower()
        self.primitives: dict[str, Primitive] = {}
        self.members: dict[str, tuple[str, ...]] = {}
        """The primitives that the id of a primitive, group or clone stands for, in order."""
        self.groups: list[Group] = []
        self._rules: dict[str, ResourceRules] = {}
        for resource in configuration.resources:
            if not isinstance(resource, Bundle):
                self._add(resource, ())
        self._orders: dict[tuple[str, str], list[Pair]] = {}
        for pair in find_pairs(snapshot, Resources(snapshot)):
            self._orders.setdefault((pair.then.name, pair.then_task), []).append(pair)

    def orders_before(self, resource: str, task: str) -> list[Pair]:
        """Return the mandatory orders that an operation of a resource has to wait for."""
        return self._orders.get((base_name(resource), task), [])

    def rules_of(self, resource: str) -> ResourceRules:
        """Return the rules for a primitive, or for an instance of one."""
        return self._rules.get(base_name(resource), NOT_CONFIGURED)

    def may_be_stateless(self, resource: str) -> bool:
        """Say whether it is a marked address, and nothing is placed with it or waits for it."""
        primitive, rules = self.primitives.get(resource), self.rules_of(resource)
        if primitive is None or primitive.agent.agent_type != "IPaddr2" or rules.clone:
            return False
        peers = next((self.members[x.id] for x in self.groups if primitive in x.members), ())
        has_follower = any(
            isinstance(each, ColocationConstraint)
            and resource in self.members.get(each.primary, ())
            for each in self.configuration.constraints
        )
        is_awaited = any(
            pair.first.name == resource for pairs in self._orders.values() for pair in pairs
        )
        are_addresses = all(self.primitives[x].agent == primitive.agent for x in peers)
        is_marked = parse_flag(rules.meta.get("paceline-stateless"), False)
        return is_marked and are_addresses and not (has_follower or is_awaited)

    def may_be_stateless_part(self, resource: str) -> bool:
        """Say whether it is such an address, or in a clone that the address's service names."""
        clone = self.rules_of(resource).clone
        return self.may_be_stateless(resource) or any(
            clone in self.rules_of(name).meta.get("paceline-service-resources", "").split(",")
            for name in self.primitives
            if clone and self.may_be_stateless(name)
        )

    def parameters_of(self, resource: str) -> dict[str, str]:
        """Return a primitive's own parameters; none if it is not configured."""
        primitive = self.primitives.get(base_name(resource))
        return {} if primitive is None else self.values(primitive.parameters, primitive)

    @property
    def service_names(self) -> list[str]:
        """The primitives that run as services: not fence devices or remote connections."""
        return [
            name
            for name, each in self.primitives.items()
            if each.agent.agent_class != "stonith" and each.agent.agent_type != "remote"
        ]

    @cached_property
    def alike(self) -> list[str]:
        """The identities that several primitives have."""
        counts = Counter(
            name_service(each.agent, self.parameters_of(name).items())
            for name, each in self.primitives.items()
        )
        return [identity for identity, count in counts.items() if count > 1]

    def asks_for_fencing(self) -> bool:
        """Say whether a failure, a lost ticket or lost quorum is to be answered with fencing."""
        return (
            self.no_quorum_policy in ("suicide", "fence")
            or any(
                isinstance(each, TicketConstraint) and each.loss_policy == "fence"
                for each in self.configuration.constraints
            )
            or any(
                self._read_on_fail(primitive, operation) == "fence"
                for primitive in self.primitives.values()
                for operation in (None, *primitive.operations)
            )
        )

    def values(
        self, sets: tuple[AttributeSet, ...], primitive: Primitive | None = None
    ) -> dict[str, str]:
        """Return the values of those sets whose rules hold; the first set with a name wins."""
        agent = primitive.agent if primitive is not None else None
        return read_values(sets, self._now_ms, agent)

    def _add(self, resource: Primitive | Group | Clone, parents: tuple[Group | Clone, ...]) -> None:
        """Enter a resource and what it contains; `parents` has the innermost first."""
        self.members[resource.id] = tuple(each.id for each in _primitives(resource))
        if isinstance(resource, Primitive):
            self.primitives[resource.id] = resource
            self._rules[resource.id] = self._read_rules(resource, parents)
        elif isinstance(resource, Clone):
            self._add(resource.child, (resource,))
        else:
            self.groups.append(resource)
            for member in resource.members:
                self._add(member, (resource, *parents))

    def _read_rules(
        self, primitive: Primitive, parents: tuple[Group | Clone, ...]
    ) -> ResourceRules:
        defaults = self.configuration.resource_defaults
        inherited = tuple(each for parent in parents for each in parent.meta)
        meta = self.values((*primitive.meta, *inherited, *defaults), primitive)
        ignored = frozenset(t for t in ENDING_TASKS if self._on_fail(primitive, t) == "ignore")
        clone = parents[-1] if parents else None
        if not isinstance(clone, Clone):
            return ResourceRules(meta=meta, ignored_failures=ignored)
        options = self.values((*clone.meta, *clone.child.meta, *defaults))

        def count(name: str, old_name: str = "", default: int = 1) -> int:
            return number_or(options.get(name, options.get(old_name)), default)

        node_max = count("clone-node-max")
        is_unique = parse_flag(options.get("globally-unique"), node_max > 1)
        return ResourceRules(
            meta=meta,
            clone=clone.id,
            is_promotable=clone.is_master_element or parse_flag(options.get("promotable"), False),
            running=Limit(count("clone-max", default=UNLIMITED), node_max if is_unique else 1),
            promoted=Limit(
                count("promoted-max", "master-max"), count("promoted-node-max", "master-node-max")
            ),
            ignored_failures=ignored,
        )

    def may_be_frozen(self, resource: str) -> bool:
        """Say whether a resource becomes unmanaged without its ticket (`loss-policy=freeze`)."""
        return any(
            resource in self.members.get(name, ())
            for each in self.configuration.constraints
            if isinstance(each, TicketConstraint) and each.loss_policy == "freeze"
            for name in (each.resource, *(x for part in each.sets for x in part.resources))
        )

    def may_be_left_alone(self, resource: str) -> bool:
        """Say whether the configuration can keep the cluster from recovering a failed resource."""
        meta, primitive = self.rules_of(resource).meta, self.primitives.get(base_name(resource))
        return (
            not parse_flag(meta.get("is-managed"), True)
            or meta.get("multiple-active") == "block"
            or (primitive is not None and self._on_fail(primitive, "stop") == "block")
        )

    def _on_fail(self, primitive: Primitive, task: str) -> str:
        operation = next((each for each in primitive.operations if each.name == task), None)
        return self._read_on_fail(primitive, operation)

    def _read_on_fail(self, primitive: Primitive, operation: Operation | None) -> str:
        values = self.values(self.configuration.operation_defaults, primitive)
        if operation is not None:
            values |= self.values(operation.meta, primitive) | dict(operation.attributes)
        return values.get("on-fail", "").lower()


def _primitives(resource: Primitive | Group | Clone) -> Iterator[Primitive]:
    if isinstance(resource, Primitive):
        yield resource
    elif isinstance(resource, Group):
        yield from resource.members
    else:
        yield from _primitives(resource.child)
