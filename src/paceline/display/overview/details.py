"""The closer look at one thing: its reasons, what was done to it, its settings, what can be done.

Such a look may hang on a wall, so values that are called secret are masked.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence

from paceline.cib.edit.constraints import references
from paceline.cib.edit.resources import find_resource
from paceline.cib.tree import Element
from paceline.display.configuration.constraints import Shown, constraint_lines
from paceline.display.configuration.resources import resource_lines
from paceline.display.overview.offers import cluster_offers, node_offers, resource_offers
from paceline.display.overview.records import (
    Detail,
    Form,
    Kind,
    Level,
    Overview,
    Row,
    Section,
    Subject,
    worst,
)
from paceline.display.overview.situation import Situation, judge_node, judge_part
from paceline.display.problems import remedy_text
from paceline.display.reasons.explanation import why_text
from paceline.display.reasons.fencing import record_line
from paceline.display.status.history import is_probe, task_text
from paceline.display.status.sections import outcome_text
from paceline.display.status.view import find_resources, places, primitives
from paceline.model.agents.exit_status import NOT_RUNNING, rc_text
from paceline.model.identifiers import base_name
from paceline.model.secrecy.masking import Secrets
from paceline.model.state import NodeState
from paceline.model.status import HistoryEntry, OperationOutcome

ROWS_MAX = 30
"""The newest operations and fencings that are listed."""


def cluster_detail(now: Situation, overview: Overview) -> Detail:
    """Return the closer look at the cluster as a whole."""
    return Detail(
        title=overview.cluster,
        state=overview.headline,
        level=overview.level,
        sections=filled(
            _problems(overview, Subject(Kind.CLUSTER)),
            _fencings(now, lambda target: True),
            _settings(now.view.options),
        ),
        offers=tuple(cluster_offers(now.view)),
    )


def node_detail(
    now: Situation, overview: Overview, node: NodeState, if_lost: Sequence[str]
) -> Detail:
    """Return the closer look at a node; `if_lost` says what would follow if it died."""
    state, level = judge_node(node, now.view)
    return Detail(
        title=node.name,
        state=state,
        level=level,
        sections=filled(
            _problems(overview, Subject(Kind.NODE, node.name)),
            Section(title=f"If {node.name} failed now", lines=tuple(if_lost)),
            _fencings(now, lambda target: target == node.name),
            _operations(now, lambda where, resource: where == node.name),
            _settings(pair for pair in node.attributes if not pair[0].startswith("#")),
        ),
        offers=tuple(node_offers(node, now.view)),
    )


def find_resource_detail(
    now: Situation, overview: Overview, root: Element, name: str
) -> Detail | None:
    """Return the closer look at a resource of any kind; None where there is none of that name.

    `root` is shown as it is, so the caller masks it first.
    """
    names = {base_name(each.id) for each in primitives(find_resources(now.view.resources, name))}
    parts = [part for part in now.parts if part.name in names]
    if not parts:
        return None
    judged = [(on, *judge_part(part, on)) for part in parts for on in places(part.state) or (None,)]
    states = (f"{state} on {on.node}" if on else state for on, state, _ in judged)
    reasons = dict.fromkeys(
        tuple(why_text(part.reasons, part.name)) for part in parts if now.has_reasons
    )
    return Detail(
        title=name,
        state=", ".join(dict.fromkeys(states)),
        level=worst(level for _, _, level in judged),
        sections=filled(
            _problems(
                overview, *{Subject(Kind.RESOURCE, one) for one in (name, *names, parts[0].top.id)}
            ),
            Section(title="Why", lines=tuple(line for one in reasons for line in ("", *one))[1:]),
            _operations(now, lambda where, resource: resource in names),
            Section(title="Settings", form=Form.LISTING, lines=tuple(_configured(root, name))),
            _constraints(root, (name, parts[0].top.id)),
        ),
        offers=tuple(resource_offers(name, parts, now.view)),
    )


def filled(*sections: Section) -> tuple[Section, ...]:
    """Return those that have something to say."""
    return tuple(each for each in sections if each.lines or each.rows)


def _problems(overview: Overview, *subjects: Subject) -> Section:
    """Return in full the incidents that a thing is part of."""
    lines: list[str] = []
    for root in overview.roots:
        own = [each for each in root.consequences if each.subject in subjects]
        if own or root.subject in subjects:
            lines += [root.what, *filter(None, (e.why for e in (root, *own)))]
            lines += (f"  {line}" for line in root.evidence)
            lines += (f"  * {remedy_text(each)}" for each in root.remedies)
    return Section(title="Problems", lines=tuple(lines))


def _fencings(now: Situation, is_meant: Callable[[str], bool]) -> Section:
    lines = [record_line(each) for each in reversed(now.view.fencing) if is_meant(each.target)]
    return Section(title="Fencing", lines=tuple(lines[:ROWS_MAX]))


def _operations(now: Situation, is_meant: Callable[[str, str], bool]) -> Section:
    """Return the last results, the newest first; `is_meant` is given node and resource."""
    rows = dict.fromkeys(
        _row(node, entry)
        for node, history in now.view.history
        for entry in history
        if is_meant(node, base_name(entry.resource))
        if not (is_probe(entry) and entry.rc == NOT_RUNNING)
    )
    newest = sorted(rows, key=lambda row: -row.time_ms)[:ROWS_MAX]
    return Section(title="Recent operations", form=Form.ROWS, rows=tuple(newest))


def _row(node: str, entry: HistoryEntry) -> Row:
    if entry.outcome is OperationOutcome.PENDING:
        result, level = "in progress", Level.BUSY
    elif entry.outcome is not OperationOutcome.DONE:
        result, level = outcome_text(entry.outcome), Level.BROKEN
    else:
        is_good = entry.rc == entry.target_rc or (is_probe(entry) and not entry.rc)
        result, level = rc_text(entry.rc), Level.WELL if is_good else Level.BROKEN
    return Row(
        time_ms=entry.last_rc_change_ms,
        level=level,
        what=f"{task_text(entry)} {entry.resource} on {node}: {result}",
        took_ms=entry.exec_ms,
        said=entry.exit_reason,
        resource=base_name(entry.resource),
        node=node,
    )


def _settings(pairs: Iterable[tuple[str, str]]) -> Section:
    lines = (f"{name}={Secrets().mask_value(name, value)}" for name, value in sorted(pairs))
    return Section(title="Settings", form=Form.LISTING, lines=tuple(lines))


def _configured(root: Element, name: str) -> Iterator[str]:
    element = find_resource(root, name)
    if element is not None:
        yield from resource_lines(element)


def _constraints(root: Element, names: Iterable[str]) -> Section:
    found = dict.fromkeys(each for name in names for each in references(root, name))
    lines = (line for each in found for line in constraint_lines(each, Shown(shows_ids=False)))
    return Section(title="Constraints", lines=tuple(lines))
