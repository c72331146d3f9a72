"""Rule L2: what must run, and what must not, in a healthy cluster that has come to rest.

Deciding this for every configuration would take a second scheduler. The judge therefore demands
only what follows plainly from the configuration. Resources that are tied together by groups or
mandatory constraints form a family. If anything in a family is beyond the simple cases here (rules,
sets, anti-colocation, unmanaged resources, ...), nothing is demanded of its placement. For those
the judge still demands that the cluster knows what runs, and has a reason for what does not.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import pairwise

from paceline.cib.parse.attributes import score_or
from paceline.model.configuration import (
    ColocationConstraint,
    Constraint,
    LocationConstraint,
    OrderConstraint,
    TicketConstraint,
)
from paceline.model.identifiers import NodeName, base_name
from paceline.model.plan import Plan
from paceline.model.status import ClusterStatus
from paceline.model.values.booleans import parse_flag
from paceline.model.values.scores import INFINITY
from paceline.sim.copy_judge import FENCE_DEVICE
from paceline.sim.rulebook import Rulebook
from paceline.sim.services import Services

USUAL_OPTIONS = {
    "maintenance-mode": "false",
    "stop-all-resources": "false",
    "symmetric-cluster": "true",
    "enable-startup-probes": "true",
    "node-health-strategy": "none",
    "placement-strategy": "default",
}
"""With another value for one of these, nothing is demanded of any placement."""
USUAL_META = {
    "is-managed": ("true",),
    "maintenance": ("false",),
    "target-role": ("started", "stopped"),
    "multiple-active": ("stop_start", "stop_unexpected"),
    "clone-min": ("0",),
}
"""With another value for one of these, nothing is demanded of the resource's family."""


def find_unknown(
    services: Services, plan: Plan, machines: Mapping[NodeName, NodeName]
) -> Iterator[str]:
    """Describe each copy that runs although the plan of a cluster at rest places none there.

    `machines` has the machine that each remote node is connected to.
    """
    placed = {(base_name(x.resource), machines.get(x.node, x.node)) for x in plan.placements}
    for copy in services.running():
        is_exempt = copy.excuse or copy.failed_tasks or copy.resource.startswith(FENCE_DEVICE)
        if not is_exempt and (base_name(copy.resource), copy.node) not in placed:
            yield f"{copy.resource} runs on {copy.node}, and the cluster does not know it"


class Expectations:
    """The demands that one configuration makes on a healthy cluster."""

    def __init__(
        self, rulebook: Rulebook, status: ClusterStatus, nodes: Sequence[NodeName]
    ) -> None:
        """Work out the demands; `nodes` are all nodes that are up, remote ones included."""
        self._rulebook = rulebook
        self._tickets = {t.ticket for t in status.tickets if t.is_granted and not t.is_standby}
        self.names = rulebook.service_names
        self._family = {name: {name} for name in rulebook.primitives}
        self._needs: dict[str, set[str]] = {name: set() for name in rulebook.primitives}
        self._banned: dict[str, set[str]] = {name: set() for name in rulebook.primitives}
        """Where a score is negative, so that the resource need not run there."""
        self._barred: dict[str, set[str]] = {name: set() for name in rulebook.primitives}
        """Where it is -INFINITY, which no other score outweighs."""
        self._unusual = {name for name in rulebook.primitives if not self._is_usual(name)}
        self._stopped = {
            name
            for name in self.names
            if rulebook.rules_of(name).meta.get("target-role", "").lower() == "stopped"
        }
        self._nodes = [node for node in nodes if not self._has_flag(node, "standby", status)]
        if any(self._has_flag(node, "maintenance", status) for node in nodes) or any(
            rulebook.options.get(name, usual).lower() != usual
            for name, usual in USUAL_OPTIONS.items()
        ):
            self._unusual.update(self.names)
        for group in rulebook.groups:
            for first, then in pairwise(rulebook.members[group.id]):
                self._depend([then], [first])
                if first in self._stopped:
                    self._stopped.add(then)
        for constraint in rulebook.configuration.constraints:
            self._read(constraint)

    def find_misplaced(self, services: Services) -> Iterator[str]:
        """Describe each resource that runs too often or too rarely."""
        wanted = self._find_wanted()
        for name in self.names:
            if self._family[name] & self._unusual:
                continue
            copies = [copy for copy in services.copies_of(name) if not copy.is_out_of_reach]
            where = " ".join(sorted(copy.node for copy in copies))
            if name in self._stopped and copies:
                yield f"{name} must not run and runs on {where}"
            elif name in wanted:
                rules, (least, most) = self._rulebook.rules_of(name), self._count(name)
                promoted = sum(copy.is_promoted for copy in copies)
                if not least <= len(copies) <= most:
                    yield f"{name} runs {len(copies)} times instead of {most}: {where}"
                elif rules.is_promotable and least == most and len(self._family[name]) == 1:
                    due = min(rules.promoted.total, most)
                    if promoted != due:
                        yield f"{name} is promoted {promoted} times instead of {due}"

    def _count(self, name: str) -> tuple[int, int]:
        """Return the least and the greatest number of copies of a resource that has to run."""
        limit = self._rulebook.rules_of(name).running
        sure, most = (
            min(limit.total, limit.per_node * len(set(self._nodes) - excluded[name]))
            for excluded in (self._banned, self._barred)
        )
        is_exact = len(self._family[name]) == 1 and limit.per_node == 1
        return sure if is_exact else min(1, sure), most

    def _find_wanted(self) -> set[str]:
        """Return what has to run. A resource in a cycle of dependencies is never reached."""
        candidates = [
            name
            for name in self.names
            if name not in self._stopped
            and self._count(name)[0]
            and (len(self._family[name]) == 1 or not any(map(self._is_picky, self._family[name])))
        ]
        wanted: set[str] = set()
        while found := {n for n in candidates if n not in wanted and self._needs[n] <= wanted}:
            wanted |= found
        return wanted

    def _is_picky(self, name: str) -> bool:
        """Say whether a resource cannot run on every node, so that its family may not meet."""
        rules = self._rulebook.rules_of(name)
        is_short = bool(rules.clone) and rules.running.total < len(self._nodes)
        return bool(self._banned[name]) or is_short

    def _read(self, constraint: Constraint) -> None:
        named = self._expand(name for each in constraint.sets for name in each.resources)
        is_simple = not named and constraint.id not in dict(self._rulebook.configuration.lifetimes)
        match constraint:
            case LocationConstraint():
                named += self._expand(constraint.resources)
                if constraint.pattern:
                    named += self.names
                if constraint.rules or constraint.pattern or constraint.discovery:
                    is_simple = False
                elif constraint.score < 0:
                    is_simple = is_simple and not constraint.role
                    for name in self._with_clone_mates(named):
                        self._banned[name].add(constraint.node)
                        if constraint.score <= -INFINITY:
                            self._barred[name].add(constraint.node)
            case ColocationConstraint():
                sides = self._expand([constraint.dependent]), self._expand([constraint.primary])
                if is_simple and 0 <= constraint.score < INFINITY:
                    return
                named += [*sides[0], *sides[1]]
                has_roles = constraint.dependent_role or constraint.primary_role
                is_simple &= constraint.score > 0 and not (has_roles or constraint.node_attribute)
                self._depend(*sides)
            case OrderConstraint():
                is_advisory = constraint.kind.lower() in ("optional", "serialize") or (
                    not constraint.kind and score_or(constraint.score or None, 1) == 0
                )
                sides = self._expand([constraint.then]), self._expand([constraint.first])
                if is_simple and is_advisory and not self._unusual.intersection(sides[1]):
                    return
                named += [*sides[0], *sides[1]]
                is_simple &= {constraint.first_action, constraint.then_action} <= {"", "start"}
                self._depend(*sides)
            case TicketConstraint():
                named += self._expand([constraint.resource])
                if constraint.ticket not in self._tickets:
                    is_simple &= constraint.loss_policy in ("", "stop") and not constraint.role
                    self._stopped.update(named)
        if not is_simple:
            self._unusual.update(named)
            self._join(named)

    def _expand(self, names: Iterable[str]) -> list[str]:
        return [each for name in names for each in self._rulebook.members.get(name, ())]

    def _with_clone_mates(self, names: list[str]) -> list[str]:
        return names + self._expand(self._rulebook.rules_of(name).clone for name in names)

    def _depend(self, dependents: list[str], needed: list[str]) -> None:
        for name in dependents:
            self._needs[name].update(needed)
        self._join([*dependents, *needed])

    def _join(self, names: list[str]) -> None:
        family = {member for name in names for member in self._family[name]}
        self._family.update(dict.fromkeys(family, family))

    def _is_usual(self, name: str) -> bool:
        meta = self._rulebook.rules_of(name).meta
        return all(meta.get(key, usual[0]).lower() in usual for key, usual in USUAL_META.items())

    def _has_flag(self, node: NodeName, attribute: str, status: ClusterStatus) -> bool:
        """Say whether a permanent or transient node attribute is true."""
        sets = [each.attributes for each in self._rulebook.configuration.nodes if each.name == node]
        values = [self._rulebook.values(each) for each in sets]
        values += [dict(each.attributes) for each in status.nodes if each.name == node]
        return any(parse_flag(each.get(attribute), False) for each in values)
