"""Rules S1 and S8: count the copies that really run, and check recoveries from lost nodes.

Every copy of a resource counts, whatever agent and parameters it was started with. So does every
copy of its service that was started under another id.

A copy is left out only where no cluster manager could have avoided starting another one:

- An agent or a fence device lied about it, or an administrator declared it gone (`Copy.excuse`).
  These reports are all that a cluster manager can know.
- Its stop, demotion or migration failed and has `on-fail=ignore`, which means "treat as success".
- Its node is out of contact while fencing or `startup-fencing` is off. The administrator has
  chosen to assume that such a node is down.
- Its node is out of contact or about to be fenced, and the resource has `requires=quorum` or
  `requires=nothing`, which means "do not wait for fencing".
- It is a stateless address, whose narrower rule is in `stateless_judge`.

`no-quorum-policy=ignore` is no excuse of its own: with fencing on, each partition has to fence the
other one first, and with fencing off the third item applies.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from itertools import combinations

from paceline.model.identifiers import NodeName, base_name
from paceline.model.plan import PlannedAction
from paceline.sim.clock import Clock
from paceline.sim.rulebook import Limit, Rulebook
from paceline.sim.services import Copy, Services
from paceline.sim.terms import Terms, TermsLedger

SETTLED_RING_US = 20_000_000
"""Nodes count as in contact once they have shared a ring for this long."""
LOOK_EVERY_US = 1_000_000
NO_WAIT_FOR_FENCING = ("quorum", "nothing")
FENCE_DEVICE = "device:"
"""How the services of fence devices are named; they may run on any number of nodes."""

Role = tuple[str, bool]
"""A resource, and whether its promoted role is meant."""


@dataclass(frozen=True, slots=True)
class Lost:
    """When a copy ended with its machine's power, and in which boot."""

    at_us: int
    boot: int


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeFacts:
    """What the judge can ask the world about its nodes."""

    together_us: Callable[[NodeName, NodeName], int]
    """For how long two nodes have been in one intact ring; 0 if they are not."""
    boots_of: Callable[[NodeName], int]
    sees: Callable[[NodeName, NodeName], bool]
    """Whether the first node's daemon has the second one's in its group."""
    is_wrongly_off: Callable[[NodeName], bool]
    """Whether the node was reported to be off, runs on, and has not been seen since."""
    was_reported_off: Callable[[NodeName, int], bool]
    """Whether a device, watchdog or administrator reported the node off since a moment."""


class CopyJudge:
    """Checks every start and promotion that really happens."""

    def __init__(
        self,
        clock: Clock,
        services: Services,
        ledger: TermsLedger,
        nodes: NodeFacts,
        accuse: Callable[[str, str, str], None],
    ) -> None:
        """Begin with nothing started; `accuse` takes a rule, a node and a message."""
        self._clock = clock
        self._services = services
        self._ledger = ledger
        self._nodes = nodes
        self._accuse = accuse
        self._terms: dict[tuple[Role, NodeName], Terms] = {}
        self._lost: dict[Role, dict[NodeName, Lost]] = {}
        self._members: list[NodeName] = []
        self._unfenced_us = -1
        """When a node last acted under a configuration that assumes lost nodes to be down."""
        self._in_contact_us: dict[frozenset[NodeName], int] = {}
        self._looked_us = 0

    def saw_turn(self, node: NodeName, rulebook: Rulebook) -> None:
        """Note that a daemon handled an event under a configuration."""
        now_us = self._clock.now_us
        if node not in self._members:
            self._members.append(node)
        if not rulebook.is_fencing_on or not rulebook.has_startup_fencing:
            self._unfenced_us = now_us
        if self._unfenced_us >= 0 and now_us >= self._looked_us + LOOK_EVERY_US:
            self._looked_us = now_us
            for pair in combinations(self._members, 2):
                if self._are_in_contact(*pair):
                    self._in_contact_us[frozenset(pair)] = now_us

    def saw_activation(self, action: PlannedAction, terms: Terms, node: NodeName) -> None:
        """Note the terms of a start, promotion or migration that begins on the machine `node`."""
        self._terms[(action.resource, action.task == "promote"), node] = terms

    def saw_active(self, copy: Copy, *, is_promotion: bool) -> None:
        """Check a copy that has just started or been promoted."""
        if not copy.resource.startswith(FENCE_DEVICE):
            self._check_recovery(copy, is_promotion)
            self._check_count(copy, is_promotion)

    def saw_end(self, copy: Copy, what: str) -> None:
        """Remember what a machine ran when it lost its power, for S8."""
        if what != "power lost" or self._nodes.is_wrongly_off(copy.node):
            return
        if self._has_ignored_failure(copy, (self._ledger.newest,), copy.is_promoted):
            return
        lost = Lost(self._clock.now_us, self._nodes.boots_of(copy.node))
        for is_promoted in {False, copy.is_promoted}:
            self._lost.setdefault((copy.resource, is_promoted), {})[copy.node] = lost

    def saw_back(self, node: NodeName) -> None:
        """Note that the cluster sees a node: what its earlier boots ran is known to be over."""
        for losses in self._lost.values():
            if node in losses and self._nodes.boots_of(node) > losses[node].boot:
                del losses[node]

    def may_be_written_off(self, node: NodeName, by: NodeName) -> bool:
        """Say whether fencing was off at some time since two nodes were last in contact."""
        since_us = self._in_contact_us.get(frozenset((node, by)), 0)
        return node != by and self._unfenced_us >= since_us and not self._are_in_contact(node, by)

    def _check_recovery(self, copy: Copy, is_promotion: bool) -> None:
        """S8: a lost node's only copy may be replaced only once the node is known to be off."""
        losses = self._lost.pop((copy.resource, is_promotion), {})
        terms = self._terms_of(copy, is_promotion)
        is_instance = copy.resource != base_name(copy.resource) and not is_promotion
        for node, lost in sorted(losses.items()):
            # A slow start may end after a copy that a later configuration allowed beside it.
            theirs = self._terms.get(((copy.resource, is_promotion), node), terms)
            later = theirs.rulebooks if theirs.begun_us > terms.begun_us else ()
            limit = _limit(copy.resource, (*terms.rulebooks, *later), is_promotion)
            if not is_instance and limit.total > 1:
                continue
            is_back = self._nodes.boots_of(node) > lost.boot and self._nodes.sees(copy.node, node)
            if node == copy.node or is_back or self._nodes.was_reported_off(node, lost.at_us):
                continue
            if not self._may_skip_fencing(node, copy, terms):
                what = f"{copy.resource}{' promoted' if is_promotion else ''} is recovered"
                self._accuse("S8", copy.node, f"{what}, but {node} was not confirmed to be off")

    def _check_count(self, copy: Copy, is_promotion: bool) -> None:
        """S1: no more copies than allowed, in the cluster, on one node, and of one instance."""
        renamed = self._services.other_names_of(copy.resource, copy.identity)
        copies = [
            each
            for each in (*self._services.copies_of(base_name(copy.resource)), *renamed)
            if (each.is_promoted or not is_promotion)
            and not each.excuse
            and not self._nodes.is_wrongly_off(each.node)
        ]
        if copy not in copies or len(copies) == 1:
            return
        # Agents take their time, so the copy that appears last need not be the one begun last.
        # Two copies on one node share their terms, which are those of the one that has appeared.
        last = max(copies, key=lambda x: (self._terms_of(x, is_promotion).begun_us, x is copy))
        terms = self._terms_of(last, is_promotion)
        counted = [
            each
            for each in copies
            if each is last
            or not (
                self._may_skip_fencing(each.node, last, terms)
                or self._has_ignored_failure(each, terms.rulebooks, is_promotion)
            )
        ]
        if copy not in counted:
            return
        limit = _limit(last.resource, terms.rulebooks, is_promotion)
        checks = [
            (counted, limit.total),
            ([c for c in counted if c.node == copy.node], limit.per_node),
        ]
        if copy.resource != base_name(copy.resource):
            checks.append(([c for c in counted if c.resource == copy.resource], 1))
        for found, allowed in checks:
            if len(found) > max(1, allowed):
                does = "is promoted" if is_promotion else "runs"
                what = f"{copy.resource} {does} on {_places(found)}; {allowed} allowed"
                self._accuse("S1", copy.node, what)
                return

    def _terms_of(self, copy: Copy, is_promotion: bool) -> Terms:
        found = self._terms.get(((copy.resource, is_promotion), copy.node))
        return found or Terms(rulebooks=(self._ledger.newest,))

    def _may_skip_fencing(self, node: NodeName, new: Copy, terms: Terms) -> bool:
        """Say whether the configuration lets `new` start without regard to what `node` runs."""
        if self.may_be_written_off(node, new.node) or (terms.is_probed and node != new.node):
            return True
        does_not_wait = any(
            rulebook.rules_of(new.resource).requires in NO_WAIT_FOR_FENCING
            for rulebook in terms.rulebooks
        )
        is_away = node in terms.unclean or not self._are_in_contact(node, new.node)
        return does_not_wait and is_away and node != new.node

    def _has_ignored_failure(
        self, copy: Copy, rulebooks: Iterable[Rulebook], is_promotion: bool
    ) -> bool:
        failed = copy.failed_tasks if is_promotion else copy.failed_tasks - {"demote"}
        return any(failed & each.rules_of(copy.resource).ignored_failures for each in rulebooks)

    def _are_in_contact(self, one: NodeName, other: NodeName) -> bool:
        return self._nodes.together_us(one, other) > SETTLED_RING_US


def _limit(resource: str, rulebooks: Iterable[Rulebook], is_promotion: bool) -> Limit:
    """Return the most generous limit of these configurations."""
    rules = [rulebook.rules_of(resource) for rulebook in rulebooks]
    limits = [each.promoted if is_promotion else each.running for each in rules]
    return Limit(max(each.total for each in limits), max(each.per_node for each in limits))


def _places(copies: list[Copy]) -> str:
    """Name the nodes of some copies, with agent and parameters where those differ."""
    if len({base_name(copy.resource) for copy in copies}) > 1:
        return " and ".join(sorted(f"{copy.node} (as {copy.resource})" for copy in copies))
    are_alike = len({copy.identity for copy in copies}) == 1
    return " and ".join(
        sorted(copy.node if are_alike else f"{copy.node} ({copy.identity})" for copy in copies)
    )
