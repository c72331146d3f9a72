"""Reasons for programs: each has a code and facts to decide by, and its sentence to show."""

from paceline.display.reasons.causes import cause_text
from paceline.model.explanation import (
    Cause,
    Explanation,
    NodeExplanation,
    ScoreReason,
    ScoreTable,
    Stateless,
)
from paceline.model.values.json import Json, JsonRecord


def explanation_record(explanation: Explanation, node: str | None = None) -> JsonRecord:
    """Return why a resource is where it is; with `node`, what was weighed for that one only."""
    return {
        "id": explanation.resource,
        "role": explanation.role_now,
        "nodes": explanation.nodes_now,
        "next_role": explanation.role_next,
        "next_node": explanation.node_next or None,
        "causes": [_cause(each, explanation.resource) for each in explanation.causes],
        "steps": [
            {"task": each.task, "node": each.node or None, "is_possible": each.is_possible}
            for each in explanation.steps
        ],
        "verdicts": [
            {
                "node": each.node,
                "score": each.score,
                "refusal": each.refusal or None,
                "reasons": _reasons(each.reasons),
                "inherited": [
                    {"resource": other, "code": reason.code, "source": reason.source}
                    for other, reason in each.inherited
                ],
            }
            for each in explanation.verdicts
            if node in (None, each.node)
        ],
        **({"stateless": _stateless(explanation.stateless)} if explanation.stateless else {}),
    }


def _stateless(found: Stateless) -> JsonRecord:
    return {
        "successor": found.successor or None,
        "why_no_successor": found.why_none,
        "taken_from": found.taken_from or None,
        "waits_on": found.waits_on or None,
    }


def node_task_record(explanation: NodeExplanation) -> JsonRecord:
    """Return what is done with a node, and why; no task where it should be fenced, and is not."""
    causes = [_cause(each) for each in explanation.causes]
    return {"task": explanation.task or None, "causes": causes}


def score_record(table: ScoreTable) -> JsonRecord:
    """Return what a score is made of."""
    return {
        "resource": table.resource,
        "node": table.node,
        "score": table.score,
        "is_promotion": table.is_promotion,
        "reasons": _reasons(table.reasons),
    }


def _cause(cause: Cause, resource: str = "") -> JsonRecord:
    return {"code": cause.code, "facts": dict(cause.facts), "text": cause_text(cause, resource)}


def _reasons(reasons: tuple[ScoreReason, ...]) -> list[Json]:
    return [{"code": each.code, "source": each.source, "score": each.score} for each in reasons]
