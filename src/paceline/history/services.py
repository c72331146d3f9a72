"""What is offered where, from moment to moment, and since when something is offered nowhere."""

from collections.abc import Callable, Collection, Iterable, Iterator

from msgspec.structs import replace

from paceline.history.picture import Change, Picture
from paceline.model.history import Outage
from paceline.model.identifiers import NodeName
from paceline.model.serving import Service, can_serve, has_left_cleanly, services_by
from paceline.model.stateless import find_possible_holders
from paceline.model.status import ClusterStatus, NodeKind

AWAY_MAX = 20_000
"""Deleted resources never come back, so the oldest outages are forgotten."""
FIRST_ANSWER_MS = 5_000
"""An address that answers this soon after its holder was declared lost has never been down."""


def may_others_go_on(status: ClusterStatus) -> bool:
    """Say whether another member may run services for any length of time once this one is down."""
    return any(
        dict(node.attributes).get("shutdown", "0") == "0"
        if node.is_online
        else node.is_lost and not node.is_fenced
        for node in status.nodes
        if node.kind is NodeKind.MEMBER and node.name != status.local_node
    )


class Services:
    """Follows a picture."""

    def __init__(self, picture: Picture, last_served: Iterable[Outage] = ()) -> None:
        """Begin with nothing offered. `last_served` is what the daemon's earlier life has left."""
        self._unwatched = {Service(x.resource, x.is_promotion): x for x in last_served}
        """The outages that there may be, of what this life has not seen or no longer sees."""
        self._planned: set[Service] = set()
        """Those of `away_since_ms` that a command has stopped in an episode that has ended."""
        self.left_running: dict[str, NodeName] = {}
        """The resources that the last change has put out of sight, with their nodes."""
        self._picture = picture
        self._boots: dict[NodeName, str] = {}
        self._offers: dict[tuple[NodeName, str], tuple[Service, ...]] = {}
        self.nodes: dict[Service, set[NodeName]] = {}
        self.away_since_ms: dict[Service, int] = {}
        self._held: set[Service] = set()
        """The parts of stateless services that answer from a node that is out of contact."""

    def last_served(self, *, is_length_unknown: bool) -> Iterator[Outage]:
        """Yield what the daemon's next life needs to count an outage that spans the two."""
        serving = dict.fromkeys((*self.nodes, *sorted(self._held)), 0)
        watched = {x: self._outage(x, ms) for x, ms in (self.away_since_ms | serving).items()}
        for each in (self._unwatched | watched).values():
            yield replace(each, is_length_unknown=True) if is_length_unknown else each

    def note_planned(self, outages: Iterable[Outage]) -> None:
        """An episode of planned work has ended with these outages."""
        services = (Service(each.resource, each.is_promotion) for each in outages)
        self._planned.update(each for each in services if each in self.away_since_ms)

    def note_fault(self) -> None:
        """Something has failed, and that may keep down what was stopped on purpose."""
        self._planned.clear()
        self._unwatched = {x: replace(e, is_planned=False) for x, e in self._unwatched.items()}

    def _outage(self, service: Service, began_ms: int) -> Outage:
        return Outage(
            resource=service.resource,
            is_promotion=service.is_promotion,
            began_ms=began_ms,
            is_planned=service in self._planned,
        )

    def follow(
        self,
        change: Change,
        gone_ms: Callable[[NodeName, str], int],
        started: Collection[Service] = (),
    ) -> Iterator[Outage]:
        """Yield the outages that begin or end by a change that the picture has taken.

        `gone_ms` says when a resource that is now missed on a node has really ended. `started` are
        those that this node has seen being started. Any other may have been running all along.
        """
        moved: dict[Service, NodeName] = {}
        for node, resource, offered in self._news(change):
            before = self._offers.pop((node, resource), ())
            if offered:
                self._offers[node, resource] = offered
            for service in before:
                self.nodes[service].remove(node)
            for service in offered:
                self.nodes.setdefault(service, set()).add(node)
            moved.update(dict.fromkeys((*before, *offered), node))
        self.left_running, now_ms = {}, change.time_ms
        left = {each.name for each in self._picture.outline.status.nodes if has_left_cleanly(each)}
        for service, node in moved.items():
            earlier = self._unwatched.pop(service, None)
            if not self.nodes[service] and node in left:
                del self.nodes[service]
                self._unwatched[service] = replace(self._outage(service, now_ms), is_planned=True)
                self.left_running[service.resource] = node
            elif not self.nodes[service]:
                del self.nodes[service]
                began_ms = self.away_since_ms[service] = gone_ms(node, service.resource)
                if len(self.away_since_ms) > AWAY_MAX:
                    del self.away_since_ms[next(iter(self.away_since_ms))]
                yield self._outage(service, began_ms)
            elif service in self.away_since_ms:
                outage = self._outage(service, self.away_since_ms.pop(service))
                self._planned.discard(service)
                yield replace(outage, ended_ms=now_ms, node=min(self.nodes[service]))
            elif service in started and earlier and 0 < earlier.began_ms < now_ms:
                yield replace(earlier, ended_ms=now_ms, node=node, is_upper_bound=True)

    def follow_answers(
        self, answering: Collection[str], now_ms: int, notice_ms: int
    ) -> Iterator[Outage]:
        """Yield the outages that the network's answers begin or end. One of no length was none."""
        services = set(map(Service, answering))
        for service in sorted(self._held - services - self.nodes.keys()):
            self.away_since_ms[service] = now_ms
            yield Outage(resource=service.resource, began_ms=now_ms)
        self._held = (self._held & services) - self.nodes.keys()
        away = sorted(services & self.away_since_ms.keys())
        holders = find_possible_holders(self._picture.outline.status) if away else ()
        for service in away if holders else ():
            self._held.add(service)
            self._planned.discard(service)
            began_ms = self.away_since_ms.pop(service)
            ended_ms = began_ms if now_ms - began_ms <= notice_ms + FIRST_ANSWER_MS else now_ms
            yield Outage(
                resource=service.resource, began_ms=began_ms, ended_ms=ended_ms, node=holders[0]
            )

    def _news(self, change: Change) -> Iterator[tuple[NodeName, str, tuple[Service, ...]]]:
        """Results that were forgotten, as by a cleanup, end nothing: a probe will tell."""
        picture, before = self._picture, self._boots
        nodes = filter(can_serve, picture.outline.status.nodes)
        self._boots = boots = {node.name: node.boot_id for node in nodes}
        places = [(node, resource) for (node, resource, _), _ in change.rows]
        if boots != before:
            for node, resource in tuple(self._offers):
                if boots.get(node) != before.get(node):
                    yield node, resource, ()
            new = [node for node in boots if boots[node] != before.get(node)]
            places += [(node, each) for node in new for each in picture.resources_on(node)]
        for node, resource in dict.fromkeys(places):
            offered = services_by(picture.rows_of(node, resource).values())
            if node in boots and offered is not None:
                yield node, resource, offered

    def forget(self, resource: str) -> None:
        """A resource is new: it does not end the outage of one that once had its name."""
        for is_promotion in (False, True):
            self.away_since_ms.pop(Service(resource, is_promotion), None)
            self._unwatched.pop(Service(resource, is_promotion), None)
            self._planned.discard(Service(resource, is_promotion))
