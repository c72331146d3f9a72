"""Whatever the cluster, no reason is senseless or contradicts the decision that it explains."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from paceline.cib.parse.document import snapshot_of_file
from paceline.display.reasons.explanation import node_text, short_reason, why_text
from paceline.model.explanation import Explanation
from paceline.model.values.scores import MINUS_INFINITY
from paceline.scheduler.explain.explanation import explanations
from paceline.scheduler.explain.node_causes import node_explanations
from paceline.scheduler.run import run
from paceline.sim.generators.mixed import NOW_S, make_cib

CASES = Path(__file__).parent / "cases"
SEEDS = 150
SENSELESS = re.compile(
    r"\bon none\b|\bNone\b|\bbanned\b|\bpeer\b|what fills it|[{}<>]|\bon [.,:]| {2}\w+ {2}|\(\)"
    r"|cannot run it[^.]*\(\d+: |is negative \(-?\d+: stickiness"
    r"|must (stop|demote) first[^.]*no node can run it"
)


def _documents(source: str) -> Iterator[tuple[object, bytes, int]]:
    if source == "generated":
        yield from ((seed, make_cib(seed), NOW_S * 1000) for seed in range(SEEDS))
    else:
        paths = sorted(CASES.glob("*/cib.xml"))
        yield from ((each.parent.name, each.read_bytes(), 1_798_761_600_000) for each in paths)


def _flaws(told: Explanation) -> Iterator[str]:
    answer, *rest = why_text(told, told.resource)
    short = short_reason(told)
    text = "\n".join((answer, *rest))
    codes = {each.code for each in told.causes}
    if found := SENSELESS.search(f"{text}\n{short}"):
        yield f"says {found[0]!r}"
    if text.lower().count("no node can run it.") > 1 and "must start first" not in text:
        yield "repeats that no node can run it"
    if answer.endswith("no node can run it.") and codes & {"target-role", "removed", "surplus"}:
        yield "blames the nodes for a stop that was asked for"
    if re.search(rf": {re.escape(told.resource)} must \w+ first", text):
        yield "waits for itself"
    unclean = {each.node for each in told.verdicts if each.refusal == "unclean"}
    if told.nodes_now and unclean >= set(told.nodes_now) and " is started on " in answer:
        yield "calls it started on a lost node"
    if "It is promoted on" in text and told.role_now != "Promoted":
        yield "calls it promoted before it is"
    if "no-node" in codes and codes <= {"no-node", "fail-count", "not-critical", "fenced"}:
        missing = (each.node for each in told.verdicts if each.node not in short)
        yield from (f"does not say why it cannot run on {node}" for node in missing)
    for verdict in told.verdicts:
        if verdict.refusal == "banned" and not any(each.score < 0 for each in verdict.reasons):
            yield f"has no reason for the negative score on {verdict.node}"
        if verdict.inherited and verdict.score > MINUS_INFINITY:
            yield f"names another resource's ban on {verdict.node}, which does not apply"


@pytest.mark.parametrize("source", ["cases", "generated"])
def test_no_reason_is_senseless(source: str) -> None:
    found, count = [], 0
    for name, document, now_ms in _documents(source):
        work = run(snapshot_of_file(document, now_ms), with_reasons=True)
        for each in explanations(work):
            count += 1
            found += (f"{name}: {each.resource} {flaw}" for flaw in _flaws(each))
        texts = map(node_text, node_explanations(work))
        found += (f"{name}: {text}" for text in texts if SENSELESS.search(text))
    assert count > 500
    assert not found, "\n".join(found[:30])
