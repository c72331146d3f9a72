"""The promotion scores of well-known agents, which follow the role.

A forecast that kept the scores would undo every switchover, and give the role back to a former
primary when it returns. The scores of other agents stay as they are.
"""

from collections.abc import Collection, Mapping
from typing import NamedTuple

from paceline.cib.parse.attributes import score_or
from paceline.foresight.databases import DATABASE_SCORES
from paceline.foresight.events import set_attributes, values_of
from paceline.model.identifiers import base_name
from paceline.model.plan import PlannedAction
from paceline.model.serving import Service
from paceline.model.snapshot import Snapshot


class _Scores(NamedTuple):
    """Of an unpromoted instance that has caught up, of the promoted one, and of a forced one."""

    unpromoted: int
    promoted: int
    forced: int = 0


_BY_AGENT: Mapping[str, _Scores] = {
    "postgresql": _Scores(*DATABASE_SCORES),
    "paf": _Scores(*DATABASE_SCORES),
    "pgsqlms": _Scores(1000, 1001),
    "pgsql": _Scores(100, 1000),
    "drbd": _Scores(10000, 10000),
    "Stateful": _Scores(5, 10),
}
"""Source: the agents, with their default parameters."""


def is_promotable(action: PlannedAction) -> bool:
    """Say whether an action is for an instance of a promotable clone."""
    return any(name == "promoted_max" for name, _ in action.meta)


def gets_score(snapshot: Snapshot, action: PlannedAction) -> bool:
    """Say whether an action starts a promotable instance whose score only its agent knows."""
    if action.task != "start" or action.agent is None or not is_promotable(action):
        return False
    there = (node for node in snapshot.status.nodes if node.name == action.node)
    is_new = all(f"master-{action.resource}" not in dict(node.attributes) for node in there)
    return is_new and _find_scores(snapshot, action) is None


def with_scores(
    snapshot: Snapshot,
    action: PlannedAction,
    serving: Mapping[Service, Collection[str]],
    guess: str,
) -> Snapshot:
    """Return the cluster with the scores that an action leaves. `serving` is after its plan.

    An instance of an unknown agent that starts without a score gets `guess`, unless that is empty.
    """
    name = f"master-{action.resource}"
    if guess and gets_score(snapshot, action):
        return set_attributes(snapshot, action.node, {name: guess})
    if action.task not in ("start", "promote") or not (scores := _find_scores(snapshot, action)):
        return snapshot
    present = _present(snapshot, name)
    promoted = serving.get(Service(action.resource, is_promotion=True), ())
    if action.task == "promote":
        former = (x for x in present if x not in promoted and present[x] > scores.unpromoted)
        changed = dict.fromkeys(former, scores.unpromoted) | {action.node: scores.promoted}
    elif action.node not in promoted and (promoted or action.node not in present):
        changed = {action.node: scores.unpromoted}
    else:
        changed = {}
    for node, score in changed.items():
        if present.get(node) != score:
            snapshot = set_attributes(snapshot, node, {name: str(score)})
    return snapshot


def _find_scores(snapshot: Snapshot, action: PlannedAction) -> _Scores | None:
    """A higher score than the agent would give shows that somebody else sets them."""
    if action.agent is None or not is_promotable(action):
        return None
    scores = _BY_AGENT.get(action.agent.agent_type)
    if scores is None or action.resource != base_name(action.resource):
        return None
    highest = max(_present(snapshot, f"master-{action.resource}").values(), default=0)
    return scores if highest <= max(scores) else None


def _present(snapshot: Snapshot, name: str) -> dict[str, int]:
    return {node: score_or(value, 0) for node, value in values_of(snapshot, name).items()}
