"""Follow groups and mandatory colocations to the ban that keeps a resource off a node."""

from paceline.model.explanation import ScoreReason
from paceline.model.identifiers import ResourceId
from paceline.model.values.scores import MINUS_INFINITY
from paceline.scheduler.work import Kind, Resource, Work

FOLLOWED_MAX = 20
"""Resources that are looked at for one node; every member of a long group asks again."""
_TIES = ("colocation", "colocated-dependents")
_OF_THE_NODE = ("node-unusable", "node-score", "health")
"""These ban the resource itself as well."""


def inherited_bans(
    work: Work, rsc: Resource, node: str
) -> tuple[tuple[ResourceId, ScoreReason], ...]:
    """Return the nearest bans of the resources that this one is tied to, with their names."""
    if work.reasons is None:
        return ()
    queue = [rsc]
    for current in queue:
        bans = [each for each in work.reasons.of(current.id, node) if each.score <= MINUS_INFINITY]
        own = [each for each in bans if each.code not in (*_TIES, *_OF_THE_NODE)]
        if own and current is not rsc:
            return tuple((ResourceId(current.id), each) for each in own[:1])
        for tie in (x for x in bans if x.code in _TIES and len(queue) < FOLLOWED_MAX):
            others = (each for each in _tied(work, current, tie, node) if each not in queue)
            queue.extend(list(others)[: FOLLOWED_MAX - len(queue)])
    return ()


def _tied(work: Work, rsc: Resource, tie: ScoreReason, node: str) -> list[Resource]:
    """Return the primitives at the other end, unless the tie keeps them apart on this node."""
    other = work.by_id.get(tie.source.rpartition(" ")[2])
    if other is None or other.kind not in (Kind.PRIMITIVE, Kind.GROUP):
        return []
    if other.parent is not None and other.parent.kind is Kind.GROUP and other.parent is rsc.parent:
        other = other.parent
    found = [each for each in other.primitives() if each is not rsc]
    is_there = any(each.assigned is not None and each.assigned.name == node for each in found)
    return [] if is_there and other is not rsc.parent else found
