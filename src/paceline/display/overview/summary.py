"""The first look: one line that says whether all is well, the concerns, and what runs where."""

from collections import Counter
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from paceline.display.overview.offers import find_offer
from paceline.display.overview.records import Column, Concern, Item, Level, Overview, worst
from paceline.display.overview.situation import Situation, judge_node, judge_part, pause_end_ms
from paceline.display.problems import down_since_ms, headline, impact_text, problem_line
from paceline.display.status.entries import count_text
from paceline.display.status.view import places
from paceline.model.health.problem import Problem, Remedy, Severity, flattened
from paceline.model.identifiers import base_name
from paceline.model.serving import why_not_serving
from paceline.model.state import NodeState, ResourceState

NOWHERE = ""
_LEVELS = {
    Severity.OUTAGE: Level.BROKEN,
    Severity.ERROR: Level.BROKEN,
    Severity.BUSY: Level.BUSY,
    Severity.WARNING: Level.WARNING,
}


def overview_of(now: Situation, problems: Sequence[Problem]) -> Overview:
    """Return the first look, with the problems that the finder found."""
    concerns, items = tuple(map(_concern, problems)), _items_by_node(now)
    return Overview(
        cluster=now.view.cluster_name,
        node=now.snapshot.status.local_node,
        level=worst(each.level for each in concerns if not each.acknowledged),
        headline=headline(problems),
        facts=_facts(now),
        concerns=(*concerns, *_consequences(problems)),
        columns=tuple(_column(now, node, items.get(node.name, ())) for node in now.view.nodes),
        inactive=tuple(dict.fromkeys(items.get(NOWHERE, ()))),
    )


def overview_without_cluster(node: str, title: str, cause: str = "", *remedies: Remedy) -> Overview:
    """Return the first look at a node that cannot report on its cluster."""
    problem = Problem(
        code="status-unavailable",
        severity=Severity.ERROR,
        title=title,
        cause=cause,
        remedies=remedies,
    )
    return Overview(
        cluster="", node=node, level=Level.BROKEN, headline=title, concerns=(_concern(problem),)
    )


def _consequences(problems: Sequence[Problem]) -> Iterator[Concern]:
    """A script looks for its resource among the concerns, whatever has caused its outage."""
    for root in problems:
        for each in flattened(root.consequences):
            acknowledged = each.acknowledged or root.acknowledged
            yield replace(_concern(replace(each, acknowledged=acknowledged)), root=root.id)


def _concern(problem: Problem) -> Concern:
    safe = [each for each in problem.remedies if not each.warning]
    return Concern(
        subject=problem.subject,
        level=Level.OFF if problem.acknowledged else _LEVELS[problem.severity],
        what=f"{problem_line(problem)}.",
        why=problem.cause,
        since_ms=problem.since_ms,
        command=next((each.command for each in safe if each.command), ""),
        offer=find_offer(safe[0].command) if safe else None,
        id=problem.id,
        code=problem.code,
        impact=impact_text(problem),
        title=problem.title,
        down_since_ms=down_since_ms(problem),
        affected=problem.affected,
        evidence=problem.evidence,
        remedies=problem.remedies,
        remedy_offers=tuple(None if x.warning else find_offer(x.command) for x in problem.remedies),
        consequences=tuple(map(_concern, problem.consequences)),
        acknowledged=problem.acknowledged,
    )


def _facts(now: Situation) -> tuple[str, ...]:
    view = now.view
    online = sum(node.is_online for node in view.nodes)
    # Each copy of a clone counts, so that one on a lost node is missed.
    serves = {
        (part.name, tuple(on.node for on in places(part.state))): _is_active(part.state)
        for part in now.parts
    }
    facts = (
        f"{online} of {count_text(len(view.nodes), 'node')} online",
        f"{sum(serves.values())} of {count_text(len(serves), 'resource')} active",
        "quorum unknown" if view.is_engine_hung else "quorum" if view.is_quorate else "no quorum",
        "fencing enabled" if view.is_fencing_enabled else "fencing disabled",
    )
    return facts if now.has_reasons else facts[::2]  # The others need the whole configuration.


def _is_active(state: ResourceState) -> bool:
    return bool(places(state)) and not any(why_not_serving(state, on) for on in places(state))


def _items_by_node(now: Situation) -> dict[str, list[Item]]:
    fail_counts = Counter[str]()
    for each in now.view.fail_counts:
        fail_counts[base_name(each.resource)] += each.count
    found: dict[str, list[Item]] = {}
    # Services first: fence devices are what people look for least.
    for part in sorted(now.parts, key=lambda each: each.area):
        for on in places(part.state) or (None,):
            node = on.node if on else NOWHERE
            state, level = judge_part(part, on)
            item = Item(
                name=part.name,
                state=state,
                level=level,
                agent=part.state.agent_type,
                parent="" if part.top.id == part.state.id else part.top.id,
                fail_count=fail_counts[part.name],
                since_ms=now.changed_ms.get((part.name, node), 0),
            )
            found.setdefault(node, []).append(item)
    return found


def _column(now: Situation, node: NodeState, items: Sequence[Item]) -> Column:
    state, level = judge_node(node, now.view)
    return Column(
        name=node.name,
        kind=node.kind,
        state=state,
        level=level,
        is_coordinator=node.is_coordinator,
        until_ms=pause_end_ms(now.snapshot, node),
        items=tuple(items),
        is_responding=node.is_online and not node.is_unclean and node.name not in now.view.silent,
    )
