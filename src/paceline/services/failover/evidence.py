"""The observations of all nodes about one service, on one clock."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property

from msgspec.structs import replace

from paceline.model.service.observation import (
    AT_SERVICE,
    LAST_RIGHT,
    Link,
    Observation,
    Sighting,
    Streak,
    Traffic,
)
from paceline.services.survey import Standing, Watched

TRANSIT_MS = 500
"""An observation seems younger than it is by the time that it took to arrive: at most this."""


@dataclass(frozen=True, kw_only=True)
class Evidence:
    """All that the decision knows. `observations` has only the nodes that publish one."""

    watched: Watched
    standing: Standing
    observations: Mapping[str, Observation]
    is_managed: bool = True

    @cached_property
    def holder(self) -> str:
        """The active node; "" if there is none."""
        return self.standing.holder

    @cached_property
    def standbys(self) -> list[str]:
        """The other members."""
        return [node for node in self.standing.marks if node not in self.standing.holders]

    @property
    def traffic(self) -> Traffic | None:
        """What the active node's kernel shows; None if that is unknown."""
        seen = self.observations.get(self.holder)
        return seen.traffic if seen else None

    def has_ever_passed(self, check: str) -> bool:
        """Say whether any node remembers that a check has passed."""
        return any(check in each.passes.passed for each in self.observations.values())

    def find_sighting(self, node: str, check: str, place: str = AT_SERVICE) -> Sighting | None:
        """Return what a node has seen. What it saw of the service on another node is left out."""
        seen = self.observations.get(node)
        if seen is None or (place in (AT_SERVICE, LAST_RIGHT) and seen.holder != self.holder):
            return None
        return next((x for x in seen.sightings if (x.check, x.place) == (check, place)), None)

    def find_command_run(self, node: str) -> Sighting | None:
        """Return what the check command says on a node; None if it does not run there."""
        command = self.watched.command if node in self.standing.running else None
        return self.find_sighting(node, command.key, node) if command else None

    def fails_command(self, node: str) -> bool:
        """Say whether the check command fails on a node. One that never passed shows nothing."""
        seen = self.find_command_run(node)
        return seen is not None and not seen.outcome.passes and self.has_ever_passed(seen.check)

    def reaches_holder(self, node: str, trouble: Streak) -> bool:
        """Say whether a standby has reached the active node's own address during a trouble."""
        found = (self.find_sighting(node, each.key, self.holder) for each in self.watched.requests)
        return any(each and each.outcome.passes and overlap(each.streak, trouble) for each in found)

    def link(self, node: str, address: str) -> Link:
        """Return a node's link towards an address. One that is unknown has a carrier."""
        return self._links.get((node, address)) or Link(address=address)

    @cached_property
    def _links(self) -> dict[tuple[str, str], Link]:
        return {(n, x.address): x for n, each in self.observations.items() for x in each.links}

    def hears_service(self, node: str) -> bool:
        """Say whether all of the service's addresses answer on a standby's links."""
        heard = (self.link(node, each).hearing for each in self.watched.addresses)
        return all(each is not None and each.address for each in heard)

    def better_links(self, node: str, address: str) -> Iterator[Link]:
        """Yield the links on which other nodes hear hosts that this node does not."""
        own = self.link(node, address).hearing
        if own is None or own.gateway:
            return
        for other in (self.link(each, address) for each in self.observations if each != node):
            if other.hearing is None or not other.has_carrier:
                continue
            # An active node that knows no hosts is still connected if it is heard.
            is_alone = not own.others and not (own.address or other.hearing.address)
            if (other.hearing.gateway and own.gateway is False) or (
                other.hearing.others and is_alone
            ):
                yield other

    def lost_addresses(self, node: str) -> frozenset[str]:
        """Return the addresses at which a node could not be reached, by all that is known."""
        return self._lost.get(node, frozenset())

    @cached_property
    def _lost(self) -> dict[str, frozenset[str]]:
        return {
            node: frozenset(x for x in self.watched.addresses if self._is_lost(node, x))
            for node in self.observations
        }

    def _is_lost(self, node: str, address: str) -> bool:
        link = self.link(node, address)
        if not link.has_carrier or any(True for _ in self.better_links(node, address)):
            return True
        # A standby that hears nobody may only lack neighbors, unless it should hear the service.
        should_hear = (
            self.standing.is_up
            and node not in self.standing.holders
            and self.link(self.holder, address).has_carrier
        )
        hearing = link.hearing
        return should_hear and hearing is not None and not (hearing.others or hearing.address)


def overlap(one: Streak, other: Streak) -> bool:
    """Say whether two results were true at the same time.

    Otherwise they may differ only because a common cause began or ended between them.
    """
    return one.last_ms >= other.first_ms + TRANSIT_MS and other.last_ms >= one.first_ms + TRANSIT_MS


def on_own_clock(seen: Observation, received_ms: int) -> Observation:
    """Return another node's observation with the same ages, by the receiver's clock."""
    by_ms = received_ms - seen.sent_ms

    def shifted(each: Streak) -> Streak:
        return Streak(
            first_ms=each.first_ms + by_ms,
            last_ms=each.last_ms + by_ms,
            ended_ms=each.ended_ms + by_ms,
        )

    def shifted_link(each: Link) -> Link:
        changed_ms = each.carrier_changed_ms
        return replace(
            each,
            streak=shifted(each.streak) if each.streak else None,
            carrier_changed_ms=None if changed_ms is None else changed_ms + by_ms,
        )

    return replace(
        seen,
        sent_ms=received_ms,
        traffic_ms=seen.traffic_ms + by_ms,
        sightings=tuple(replace(each, streak=shifted(each.streak)) for each in seen.sightings),
        links=tuple(map(shifted_link, seen.links)),
    )
