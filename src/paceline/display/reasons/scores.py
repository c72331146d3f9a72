"""What scores are made of, in words: for `why`, and as tables for `simulate --scores`."""

from collections.abc import Iterator, Sequence

from paceline.model.explanation import ScoreReason, ScoreTable
from paceline.model.temporary_change import parse_temporary_id
from paceline.model.values.scores import format_score

SCORE_WIDTH = 9
"""The width of -INFINITY, the longest score."""

CONTRIBUTIONS = {
    "capacity": "not enough capacity is left",
    "clone-banned": "clone {source} is not allowed there",
    "clone-max": "all instances of {source} are already assigned to nodes",
    "clone-node-max": "the node already has clone-node-max instances of {source}",
    "clone-score": "score of the parent resource {source}",
    "colocated-dependents": "colocation {source}, from a dependent resource",
    "colocation": "colocation {source}",
    "container": "its container {source} is assigned to that node",
    "exclusive-discovery": "resource discovery is limited to other nodes",
    "failures": "its fail count reached migration-threshold ({source})",
    "hard-failure": "the agent reported that it cannot run there ({source})",
    "health": "node health ({source})",
    "location": "location constraint {source}",
    "may-not-be-promoted": "target-role=Unpromoted",
    "members-only": "it can run only on full cluster nodes",
    "bundle-guest": "{source} runs only the resource of its own bundle",
    "no-promotion-score": "no promotion score was set for {source}",
    "no-remote-key": "{source} has no key for remote nodes (run pcs cluster sync to copy it)",
    "node-score": "base score of node {source}",
    "not-elected": "the recorded elections of {source} do not allow it there",
    "node-unusable": "the node cannot run resources now",
    "not-configured": "the agent reported that its configuration is wrong ({source})",
    "not-placed": "it is not assigned to any node",
    "not-wanted": "it must stay stopped",
    "other-instance": "promotion score of {source}, another instance on that node",
    "own-container": "the guest node of its own container {source}",
    "probe-failed": "a probe failed there ({source})",
    "promotion-failed": "its promotion failed there",
    "promotion-score": "promotion score of {source}",
    "rule": "location rule of {source}",
    "shutdown-lock": "it is locked to {source}, which was shut down (shutdown-lock)",
    "stickiness": "stickiness (it is running there now)",
    "stop-failed": "a stop failed there ({source})",
    "ticket": "ticket {source} is not granted",
    "unmanaged": "it is unmanaged and running there, so it stays",
}
"""What contributes to a score, by its code."""

_BELONGINGS = {
    "group": "group {}",
    "bundle": "bundle {}",
    "container": "the container of {}",
    "nested": "the connection {}",
}
"""What ties resources together without a constraint, by the beginning of the tie's id."""
_BONDS = {
    "colocation": "colocated with",
    "colocated-dependents": "preference of the dependent resource",
}


def contribution_text(reason: ScoreReason) -> str:
    """Return what made a contribution, with the id of its source."""
    kind, colon, rest = reason.source.partition(":")
    if reason.code in ("colocation", "colocated-dependents") and colon and kind in _BELONGINGS:
        holder, _, other = rest.partition(" ")
        return f"{_BELONGINGS[kind].format(holder)}: {_BONDS[reason.code]} {other.split(' ')[-1]}"
    if change := parse_temporary_id(reason.source.partition(" ")[0]):
        return f"a temporary constraint ({change.describe()})"
    return CONTRIBUTIONS[reason.code].format(source=reason.source)


def score_blocks(tables: Sequence[ScoreTable]) -> Iterator[str]:
    """Yield a block for each resource: every node's score, and what it adds up from."""
    for is_promotion in (False, True):
        by_resource: dict[str, list[ScoreTable]] = {}
        for each in tables:
            if each.is_promotion is is_promotion:
                by_resource.setdefault(each.resource, []).append(each)
        for resource, found in by_resource.items():
            lines = [f"{resource} promotion:" if is_promotion else f"{resource}:"]
            for each in found:
                lines.append(f"  {each.node}: {format_score(each.score)}")
                lines.extend(
                    f"    {format_score(reason.score):>{SCORE_WIDTH}}  {contribution_text(reason)}"
                    for reason in each.reasons
                    if reason.score or len(each.reasons) == 1
                )
            yield "\n".join(lines)


__all__ = ["CONTRIBUTIONS", "contribution_text", "score_blocks"]
