"""`why RESOURCE [NODE]`: an explanation in sentences, the short answer first."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from paceline.display.reasons.causes import (
    HELD,
    cause_text,
    failure_text,
    leaving_text,
    why_stopped,
)
from paceline.display.reasons.scores import contribution_text
from paceline.display.reasons.stateless import stateless_lines
from paceline.model.explanation import (
    Cause,
    Explanation,
    NodeExplanation,
    NodeVerdict,
    ScoreReason,
    StepReason,
)
from paceline.model.values.scores import MINUS_INFINITY, format_score

SCORES_MAX = 12
"""How many contributions of one node are listed; `simulate --scores` has all."""

GROUP_TIE = "group:"
"""The source of a score that only keeps the members of a group together begins so."""
_NODES = "<nodes>"
"""Stands for the nodes that share a verdict."""
_FAILURES = ("hard-failure", "not-configured", "probe-failed", "stop-failed")
_ROLE_VERBS = {"Promoted": "promoted", "Unpromoted": "demoted", "Stopped": "stopped"}
_TASKS = {
    "clear_failcount": "clear the fail count",
    "delete": "delete its history",
    "lrm_delete": "delete its history",
    "reload-agent": "reload",
    "migrate_to": "send the live migration",
    "migrate_from": "receive the live migration",
}
"""What a task is called in the list of what comes next; others have their own names."""
_NODE_TASKS = {
    "on": "will be unfenced",
    "do_shutdown": "will shut down once all its resources have stopped",
    "container": "will be fenced",
}


def why_text(explanation: Explanation, resource: str, node: str | None = None) -> list[str]:
    """Return the lines that say why `resource` is where it is, or not on `node`."""
    return [
        answer_text(explanation, resource),
        *detail_lines(explanation, resource),
        *verdict_lines(explanation, node),
    ]


def detail_lines(explanation: Explanation, resource: str) -> list[str]:
    """Return the causes, the failures and the next steps."""
    return [
        *_causes(explanation, resource),
        *_failures(explanation),
        *stateless_lines(explanation),
        *_steps(explanation.steps),
    ]


def verdict_lines(explanation: Explanation, node: str | None = None) -> list[str]:
    """Return what was weighed for each node, or for one. Nodes that are alike share their lines."""
    if node is None and not explanation.node_next and why_stopped(explanation.causes):
        return []  # The scores do not matter.
    alike: dict[tuple[str, ...], list[str]] = {}
    for each in sorted(explanation.verdicts, key=lambda v: v.node != explanation.node_next):
        if node in (None, each.node):
            lines = (_verdict(each, explanation), *_contributions(each))
            alike.setdefault(lines, []).append(each.node)
    return [
        line
        for (head, *rest), nodes in alike.items()
        for line in (head.replace(_NODES, ", ".join(nodes)), *rest)
    ]


def short_reason(explanation: Explanation) -> str:
    """Return in one line what decided: the causes, and the scores where these do not say it."""
    causes = [each for each in explanation.causes if each.code != "no-node"]
    told = [cause_text(each, explanation.resource) for each in causes]
    chosen = explanation.node_next
    is_open = len(causes) < len(explanation.causes) and not why_stopped(causes)
    if not causes or is_open:
        named = {dict(each.facts)["node"] for each in causes if _rules_out_its_node(each)}
        alike: dict[str, list[str]] = {}
        for each in sorted(explanation.verdicts, key=lambda v: v.node not in explanation.nodes_now):
            if each.node not in named and chosen in ("", each.node):
                alike.setdefault(_short_verdict(each, explanation), []).append(each.node)
        told += (text.replace(_NODES, ", ".join(nodes)) for text, nodes in alike.items())
    return " ".join(dict.fromkeys(told))


def _rules_out_its_node(cause: Cause) -> bool:
    return cause.code in ("no-room", "fenced") or ("reached", "true") in cause.facts


def _short_verdict(verdict: NodeVerdict, explanation: Explanation) -> str:
    """Return a verdict with the one contribution that weighs most."""
    head, reasons = _verdict(verdict, explanation), _telling(verdict)
    if not reasons or verdict.refusal not in ("", "banned") or _find_group_ban(verdict):
        return head
    reason = (min if verdict.refusal else max)(reasons, key=lambda each: each.score)
    text = "; ".join((_contribution(reason), *_inherited(verdict)))
    return f"{head[:-1]} ({text})."


def is_hindered(explanation: Explanation, before: Explanation | None) -> bool:
    """Say whether it is stopped, or left as it is, for other reasons than before."""
    if explanation.steps or _is_same(explanation, before):
        return False
    is_held = any(each.code in HELD for each in explanation.causes)
    was_held = before is not None and any(each.code in HELD for each in before.causes)
    return not explanation.nodes_now or (is_held and not was_held)


def _is_same(explanation: Explanation, before: Explanation | None) -> bool:
    """Another successor hinders nothing."""
    return before is not None and explanation == replace(before, stateless=explanation.stateless)


def node_text(explanation: NodeExplanation) -> str:
    """Return why a node is fenced, let in or shut down, or cannot be."""
    node, task = explanation.node, explanation.task
    if not task:
        first = f"{node} needs to be fenced, but no fencing is scheduled."
    elif task in _NODE_TASKS:
        first = f"{node} {_NODE_TASKS[task]}."
    else:
        first = f"{node} will be fenced ({task})."
    return " ".join([first, *(cause_text(each) for each in explanation.causes)])


def is_worth_telling(explanation: Explanation) -> bool:
    """Say whether something happens to the resource, or should happen and cannot."""
    return bool(explanation.steps or explanation.failures) or any(
        each.code not in ("promoted", "outranked") for each in explanation.causes
    )


def answer_text(explanation: Explanation, resource: str) -> str:
    """Return in one sentence where a resource is, and what will happen to it."""
    where = ", ".join(explanation.nodes_now)
    now = f"{resource} {_state(explanation)}"
    if any(each.code in HELD for each in explanation.causes):
        return f"{now.removesuffix(',')}, and the cluster will not act on it."
    stops = any(each.task == "stop" and each.is_possible for each in explanation.steps)
    starts = [each for each in explanation.steps if each.task == "start"]
    if not explanation.node_next or (starts and not starts[0].is_possible):
        why = "it cannot start now"
        if not explanation.node_next:
            why = why_stopped(explanation.causes) or "no node can run it"
        if where:
            return f"{now} and {'will' if stops else 'should'} be stopped: {why}."
        return f"{now}: {why}."
    if not where:
        return f"{now} and will start on {explanation.node_next}."
    stops = any(s.task == "stop" and s.node == explanation.node_next for s in explanation.steps)
    if explanation.nodes_now == (explanation.node_next,):
        if starts and not stops and explanation.role_next == explanation.role_now:
            return f"{resource} is starting on {where}."
        return _answer_there(explanation, now, stops)
    if explanation.node_next in explanation.nodes_now:
        return f"{now} and will run on {explanation.node_next} only."
    return f"{now} and will move to {explanation.node_next}."


def _state(explanation: Explanation) -> str:
    """The scheduler counts as started what has failed, and what ran on a node that is lost."""
    where = ", ".join(explanation.nodes_now)
    if not where:
        return "is stopped"
    if any(each.code in ("failed", "blocked", "on-fail-stop") for each in explanation.causes):
        return f"has failed on {where}"
    unclean = {each.node for each in explanation.verdicts if each.refusal == "unclean"}
    if unclean.issuperset(explanation.nodes_now):
        return f"was running on {where}, which is unclean,"
    return f"is {explanation.role_now.lower()} on {where}"


def _answer_there(explanation: Explanation, begin: str, stops: bool) -> str:
    changes = (each for each in explanation.steps if each.task in ("stop", "promote", "demote"))
    will = "will" if all(each.is_possible for each in changes) else "should"
    if stops:
        return f"{begin} and {will} be restarted there."
    if explanation.role_next != explanation.role_now:
        verb = _ROLE_VERBS.get(explanation.role_next, explanation.role_next.lower())
        return f"{begin} and {will} be {verb} there."
    if any(each.task == "reload-agent" for each in explanation.steps):
        return f"{begin} and will be reloaded there with its new parameters."
    return f"{begin} and will stay there."


def _causes(explanation: Explanation, resource: str) -> list[str]:
    lines = [cause_text(each, resource) for each in explanation.causes if each.code != "no-node"]
    return list(dict.fromkeys(lines))


def _failures(explanation: Explanation) -> Iterator[str]:
    """Yield the failures that no cause has told already."""
    told = " ".join(_causes(explanation, ""))
    for each in explanation.failures:
        facts = dict(each)
        text = failure_text(facts)
        if text.removeprefix("its ") in told:
            continue
        ignored = " (ignored)" if facts.get("ignored") else ""
        yield f"{text[:1].upper()}{text[1:]}{ignored}."


def _steps(steps: Sequence[StepReason]) -> list[str]:
    told = [_step(each) for each in steps if each.is_possible and each.task != "notify"]
    return ["Next: " + ", ".join(dict.fromkeys(told)) + "."] if told else []


def _step(step: StepReason) -> str:
    at = f" on {step.node}" if step.node else ""
    if step.task == "monitor" and not step.interval_ms:
        return f"probe{at}"
    if step.task == "cancel":
        return f"cancel the {step.cancels}{at}"
    return f"{_TASKS.get(step.task, step.task)}{at}"


def _verdict(verdict: NodeVerdict, explanation: Explanation) -> str:
    is_chosen = verdict.node == explanation.node_next
    if is_chosen and verdict.refusal and not explanation.is_managed:
        return f"It stays on {_NODES} because it is unmanaged."
    if is_chosen:
        return f"{_NODES} was chosen, with score {format_score(verdict.score)}."
    if verdict.refusal == "banned" and (group := _find_group_ban(verdict)):
        return f"{_NODES} cannot run it: {group}."
    if verdict.refusal == "banned":
        return f"{_NODES} cannot run it: its score there is negative."
    if verdict.refusal == "not-allowed":
        return (
            f"{_NODES} cannot run it: no location constraint allows it there"
            " (symmetric-cluster=false)."
        )
    if verdict.refusal:
        return f"{verdict.node} cannot run it: the node {leaving_text(verdict.refusal)}."
    return f"{_NODES} could run it, with score {format_score(verdict.score)}."


def _find_group_ban(verdict: NodeVerdict) -> str:
    """Return why a member cannot use a node, if that is only because of its group."""
    bans = [each for each in verdict.reasons if each.score <= MINUS_INFINITY]
    if not bans or not all(each.source.startswith(GROUP_TIE) for each in bans):
        return ""
    group, *_, other = bans[0].source.removeprefix(GROUP_TIE).split(" ")
    tie = f"it must run with {'the rest of' if verdict.inherited else other + ' in'} group {group}"
    return ", and ".join((tie, *_inherited(verdict)))


def _telling(verdict: NodeVerdict) -> list[ScoreReason]:
    """Return the contributions that say something, each once."""
    found: dict[tuple[str, ...], ScoreReason] = {}
    for at, each in enumerate(verdict.reasons):
        is_said = verdict.refusal not in ("", "banned") and (
            each.code == "node-unusable" or each.source.startswith(GROUP_TIE)
        )
        if each.score and not is_said:
            # A failure stands in the history twice: as the last one, and as the last of its
            # operation. Each instance of a clone bans the whole clone for the same fail count.
            is_repeated = each.code in (*_FAILURES, "failures")
            found.setdefault((each.code, "" if is_repeated else str(at)), each)
    return list(found.values())


def _contribution(reason: ScoreReason) -> str:
    return f"{format_score(reason.score)}: {contribution_text(reason)}"


def _inherited(verdict: NodeVerdict) -> Iterator[str]:
    for other, reason in verdict.inherited:
        yield f"{other} cannot run there: {contribution_text(reason)}"


def _contributions(verdict: NodeVerdict) -> Iterator[str]:
    if verdict.refusal == "banned" and _find_group_ban(verdict):
        return
    reasons = _telling(verdict)
    # A ban must not be among those that are left out.
    shown = sorted(reasons, key=lambda each: each.score > MINUS_INFINITY)[:SCORES_MAX]
    yield from (f"  {_contribution(each)}" for each in reasons if each in shown)
    if len(reasons) > SCORES_MAX:
        yield f"  and {len(reasons) - SCORES_MAX} more; see `paceline simulate --scores`"
    if verdict.refusal == "banned":
        yield from (f"  {text}" for text in _inherited(verdict))
