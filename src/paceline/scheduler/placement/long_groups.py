"""Sum the wishes of a group's members once, so that placing it takes linear time.

Each member is colocated with the one before it, so each hears all later members (`colocation`).
That is the same as adding their sum, as long as they have no other colocations and each only
prefers a node or is banned from it. In any other case they are heard one by one.
"""

from paceline.model.values.scores import INFINITY, MINUS_INFINITY, add_scores
from paceline.scheduler.placement.colocation import add_dependents, has_influence, this_with
from paceline.scheduler.work import Colocation, Followers, Resource, Work


def sum_followers(work: Work, group: Resource) -> None:
    """Fill `Work.followers` for a group that is about to be placed."""
    later: Followers | None = None
    for member in reversed(group.children[1:-1]):
        work.followers.pop(member, None)
        if not _is_plain(member, group):
            later = None
            continue
        wishes = {name: score for name, score in member.scores.items() if score >= 0}
        if later is not None:
            wishes = {x: add_scores(wishes[x], y) for x, y in later.wishes.items() if x in wishes}
        later = Followers(wishes, later.rest if later else member.with_this[0])
        work.followers[member] = later


def _is_plain(member: Resource, group: Resource) -> bool:
    links, own_id = (*this_with(member), *member.with_this), f"group:{group.id}"
    return (
        bool(member.with_this)
        and all(each.id == own_id and has_influence(each) for each in links)
        and _are_simple(member.scores)
    )


def _are_simple(scores: dict[str, int]) -> bool:
    """With a finite negative score, a sum would depend on the order of its terms."""
    return not any(MINUS_INFINITY < score < 0 for score in scores.values())


def add_followers(work: Work, scores: dict[str, int], c: Colocation) -> dict[str, int]:
    """Return what `add_dependents` would, for the primary of `c` that is being placed."""
    member = c.dependent
    followers = work.followers.get(member)
    if followers and member.is_provisional and not member.is_allocating and _are_simple(scores):
        wishes = {x: y for x, y in followers.wishes.items() if work.node_by_name[x].can_run()}
        merged = {x: add_scores(y, wishes.get(x, MINUS_INFINITY)) for x, y in scores.items()}
        # Otherwise the member that leaves no node is ignored, with all after it.
        if any(score >= 0 for score in merged.values()):
            scores, c = merged, followers.rest
    return add_dependents(work, scores, c.dependent, c, c.score, INFINITY)
