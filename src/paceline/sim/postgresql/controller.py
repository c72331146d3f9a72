"""The transitions of one partition: fence, demote, stop, start, promote, and move the address."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from random import Random

from paceline.model.elections import MAY_LOSE, may_be_promoted
from paceline.sim.postgresql.executor import Executor, Notified, Recovery, Status
from paceline.sim.postgresql.membership import RESOURCE, SCORE, Membership, Partition
from paceline.sim.postgresql.processes import Kernel

IDLE_S, ADDRESS_S = 0.5, 0.1
"""Between two plans, and the start of the virtual IP."""
NOTIFY_DELAYS_S = (0, 0, 0, 0.5, 3)
"""The work of a notification runs in the background, and may begin late."""


@dataclass(slots=True, kw_only=True)
class Placement:
    """The administrator's constraints: the nodes that are `banned`, and a switchover's `target`."""

    banned: set[str] = field(default_factory=set)
    target: str = ""


@dataclass(slots=True, kw_only=True)
class Controller:
    """It acts until the membership changes. Actions that have begun go on after that.

    `lost` has the last status of each node that has lost power, until a transition has notified
    the others. A share `drop_rate` of all notifications is not delivered.
    """

    kernel: Kernel
    membership: Membership
    partition: Partition
    instances: list[Executor]
    placement: Placement
    lost: dict[str, Status]
    chance: Random
    drop_rate: float

    def run(self) -> None:
        """Run one transition after the other."""
        partition = self.partition
        while self.membership.partitions.get(partition.nodes[0]) is partition:
            for each in self.instances:
                if each.recovery is Recovery.FENCE and partition.is_quorate and each.host.is_on:
                    self.membership.fence(partition, each.node)
            if self._may_act() and not any(each.pending for each in self.instances):
                self._transition()
            self.kernel.sleep(IDLE_S)

    def _may_act(self) -> bool:
        partition = self.partition
        is_blocked = (partition.is_quorate and partition.unclean) or any(
            each.recovery is Recovery.FENCE for each in self.instances
        )
        return not is_blocked and self.membership.delivers(partition)

    def _is_allowed(self, instance: Executor) -> bool:
        is_banned = instance.node in self.placement.banned
        is_banned |= self.kernel.now_s < instance.banned_until_s
        return self.partition.is_quorate and not is_banned

    def _choose(self) -> Executor | None:
        """Return the instance that should be the primary."""
        attributes, now_s = self.partition.configuration.attributes, self.kernel.now_s
        elections = self.partition.configuration.read_elections()
        permitted = [node for node, name in attributes if name == f"{RESOURCE}-{MAY_LOSE}"]
        scores = {
            each: score
            for each in self.instances
            if (score := int(attributes.get((each.node, SCORE), -1))) >= 0
            and self._is_allowed(each)
            and each.recovery is not Recovery.DEMOTE
            and self.placement.target in ("", each.node)
            and may_be_promoted(
                each.node, elections, is_promoted=each.status is Status.PROMOTED, chosen=permitted
            )
        }
        has_holder = any(each.status is Status.PROMOTED for each in scores)

        def rank(each: Executor) -> tuple[bool, bool, int, bool]:
            is_holder = each.status is Status.PROMOTED
            may_take_over = is_holder or not has_holder or now_s >= each.refused_until_s
            # The check removes the mark of a node that serves.
            is_serving = is_holder and each.recovery is Recovery.NONE
            return (
                may_take_over,
                is_serving or now_s >= each.avoided_until_s,
                scores[each],
                is_holder,
            )

        return max(scores, key=rank, default=None)

    def _transition(self) -> None:
        instances, chosen, mode = self.instances, self._choose(), self.partition.configuration.mode
        if all(self._is_in_place(each, chosen) for each in instances) and not self.lost:
            return
        active = [each for each in instances if each.is_active]
        stops = [x for x in active if x.recovery is Recovery.RESTART or not self._is_allowed(x)]
        promoted = [each for each in active if each.status is Status.PROMOTED]
        demotions = [each for each in promoted if each is not chosen or each in stops]
        lost = self._take_lost()
        notified = {
            "stop": _nodes(stops).union(lost),
            "demote": _nodes(demotions).union(x for x in lost if lost[x] is Status.PROMOTED),
            "promote": _nodes([chosen] if chosen and promoted == demotions else []),
        }
        self._do("probe", (x for x in instances if x.status is Status.UNKNOWN), notified)
        if demotions:
            self._notify("pre-demote", notified)
        self._do("demote", demotions, notified)
        self._place_address()
        if (
            self._do("stop", (x for x in stops if x.status is not Status.PROMOTED), notified)
            or lost
        ):
            self._notify("post-stop", notified)
        stopped = (each for each in instances if each.status is Status.STOPPED)
        if self._do("start", filter(self._is_allowed, stopped), notified):
            self._notify("post-start", notified)
        self._do(
            "reload-agent", (x for x in active if x.is_active and x.mode is not mode), notified
        )
        self._promote(notified)
        self._place_address()

    def _is_in_place(self, each: Executor, chosen: Executor | None) -> bool:
        if not self._is_allowed(each):
            return each.status is Status.STOPPED and not each.host.has_address
        return (
            each.status is (Status.PROMOTED if each is chosen else Status.UNPROMOTED)
            and each.recovery is Recovery.NONE
            and each.mode is self.partition.configuration.mode
            and each.host.has_address == (each is chosen)
        )

    def _take_lost(self) -> dict[str, Status]:
        if not self.partition.is_quorate:
            return {}
        lost = {x: status for x, status in self.lost.items() if x not in self.partition.nodes}
        self.lost.clear()
        return lost

    def _promote(self, notified: Notified) -> None:
        chosen = self._choose()
        if any(
            x.status is Status.PROMOTED or x.recovery is not Recovery.NONE for x in self.instances
        ):
            return
        if chosen is not None and chosen.is_active:
            notified = {**notified, "promote": _nodes([chosen])}
            self._notify("pre-promote", notified)
            if self._do("promote", [chosen], notified):
                self._notify("post-promote", notified)

    def _place_address(self) -> None:
        self.kernel.sleep(ADDRESS_S)
        for each in self.instances if self._may_act() else ():
            if each.status is not Status.PROMOTED:
                each.host.has_address = False
            elif each.recovery is Recovery.NONE:
                each.host.has_address = True

    def _do(self, action: str, instances: Iterable[Executor], notified: Notified) -> bool:
        """Run an action on these instances at once, and say whether there were any."""
        chosen = list(instances) if self._may_act() else []
        for each in chosen:
            each.order(action, self.partition.configuration.mode, notified)
        self.kernel.wait_for(lambda: self.partition.is_broken or not any(x.pending for x in chosen))
        return bool(chosen)

    def _notify(self, event: str, notified: Notified) -> None:
        for each in self.instances if self._may_act() else ():
            if each.is_active and self.chance.random() >= self.drop_rate:
                each.notify(event, notified, self.chance.choice(NOTIFY_DELAYS_S))


def _nodes(instances: Iterable[Executor]) -> frozenset[str]:
    return frozenset(each.node for each in instances)
