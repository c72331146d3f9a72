"""Read the relations from the constraints and groups."""

from collections.abc import Container, Iterator, Sequence
from itertools import pairwise

from msgspec.structs import replace

from paceline.cib.constraint_sets import colocation_links, order_links
from paceline.cib.edit.operations import modern_role
from paceline.cib.parse.attributes import score_or
from paceline.display.graph.records import Relation, RelationKind
from paceline.display.problems import names_text
from paceline.model.configuration import (
    Clone,
    ColocationConstraint,
    Configuration,
    Group,
    OrderConstraint,
    ResourceSet,
    TicketConstraint,
)
from paceline.model.identifiers import ResourceId
from paceline.model.values.booleans import parse_flag
from paceline.model.values.scores import INFINITY, format_score

_DONE = {"start": "started", "stop": "stopped", "promote": "promoted", "demote": "demoted"}
_EVENTS = {"start": "", "stop": "stop of", "promote": "promotion of", "demote": "demotion of"}


def ticket_id(ticket: str) -> str:
    """Return a ticket's id in the graph. No resource has an id with a space."""
    return f"ticket {ticket}"


def relations_of(configuration: Configuration, resources: Container[str]) -> Iterator[Relation]:
    """Yield the relations between these resources. Like the scheduler, ignore unknown names."""
    for resource in configuration.resources:
        inner = resource.child if isinstance(resource, Clone) else resource
        if isinstance(inner, Group):
            yield from _in_group(inner)
    for each in configuration.constraints:
        sets = [
            replace(one, resources=tuple(name for name in one.resources if name in resources))
            for one in each.sets or _sides(each)
        ]
        found: Iterator[Relation] = iter(())
        if isinstance(each, ColocationConstraint):
            if not (len(sets) == 2 and all(one.id in configuration.templates for one in sets)):
                found = _colocations(each, sets)
        elif isinstance(each, OrderConstraint):
            found = _orders(each, sets)
        elif isinstance(each, TicketConstraint):
            found = (_ticket(each, one) for one in sets if one.resources)
        yield from (one for one in found if one.subjects != one.targets)


def _sides(constraint: object) -> list[ResourceSet]:
    """Return the resources of a constraint without sets, as sets of one."""

    def side(name: ResourceId, role: str = "", action: str = "") -> ResourceSet:
        return ResourceSet(id="", resources=(name,), role=role, action=action)

    match constraint:
        case ColocationConstraint() as c:
            return [side(c.dependent, c.dependent_role), side(c.primary, c.primary_role)]
        case OrderConstraint() as c:
            then_action = c.then_action or c.first_action
            return [side(c.first, action=c.first_action), side(c.then, action=then_action)]
        case TicketConstraint() as c:
            return [side(c.resource, c.role)]
    return []


def _in_group(group: Group) -> Iterator[Relation]:
    meta = {name: value for each in reversed(group.meta) for name, value in each.pairs}
    demands = (("collocated", "runs with"), ("ordered", "starts after"))
    label = " and ".join(text for name, text in demands if parse_flag(meta.get(name), True))
    for before, member in pairwise(group.members if label else ()):
        yield Relation(
            kind=RelationKind.GROUP,
            source=group.id,
            subjects=(member.id,),
            targets=(before.id,),
            label=label,
            text=f"{member.id} {label} {before.id}",
        )


def _colocations(each: ColocationConstraint, sets: Sequence[ResourceSet]) -> Iterator[Relation]:
    for x in colocation_links(each, sets):
        yield _colocation(
            each, x.score, x.dependents, x.dependent_role, x.primaries, x.primary_role
        )


def _colocation(
    constraint: ColocationConstraint,
    score: int,
    subjects: tuple[str, ...],
    subject_role: str,
    targets: tuple[str, ...],
    target_role: str,
) -> Relation:
    is_mandatory, word = abs(score) >= INFINITY, "with" if score > 0 else "apart from"
    notes = [] if is_mandatory else [f"score {format_score(score)}"]
    if constraint.node_attribute not in ("", "#uname"):
        notes.append(f"by {constraint.node_attribute}")
    note = f"({', '.join(notes)})" if notes else ""
    mine, theirs = _role(subject_role), _role(target_role) if targets else "each other"
    verb = "must run" if is_mandatory else "should run"
    return Relation(
        kind=RelationKind.WITH if score > 0 else RelationKind.APART,
        source=constraint.id,
        subjects=subjects,
        targets=targets,
        is_mandatory=is_mandatory,
        label=_join(mine, word, theirs, note),
        text=_join(mine, names_text(subjects), verb, word, theirs, names_text(targets), note),
    )


def _orders(each: OrderConstraint, sets: Sequence[ResourceSet]) -> Iterator[Relation]:
    kind = each.kind.lower() or ("mandatory" if score_or(each.score, INFINITY) else "optional")
    if kind == "serialize":
        names = tuple(dict.fromkeys(name for one in sets for name in one.resources))
        if len(names) > 1:
            yield Relation(
                kind=RelationKind.SERIALIZE,
                source=each.id,
                subjects=names,
                is_mandatory=False,
                label="one at a time",
                text=f"{names_text(names)} start and stop one at a time",
            )
        return
    for one, other in order_links(sets):
        if one.resources and other.resources:
            yield _order(each, one, other, is_mandatory=kind != "optional" or not one.requires_all)


def _order(
    constraint: OrderConstraint, first: ResourceSet, then: ResourceSet, *, is_mandatory: bool
) -> Relation:
    first_action, action = first.action or "start", then.action or "start"
    is_any = not first.requires_all and len(first.resources) > 1
    any_of, note = "any of" if is_any else "", "" if is_mandatory else "(optional)"
    is_plain = first_action == action == "start"
    subjects, targets = names_text(then.resources), names_text(first.resources)
    verb = "is" if is_any or len(first.resources) == 1 else "are"
    done = "" if is_plain else f"{verb} {_DONE.get(first_action, first_action)}"
    does = "will start" if action == "start" else f"will be {_DONE.get(action, action)}"
    label = _join("" if action == "start" else action, "after", _EVENTS.get(first_action, ""))
    return Relation(
        kind=RelationKind.AFTER,
        source=constraint.id,
        subjects=then.resources,
        targets=first.resources,
        is_mandatory=is_mandatory,
        label=_join(label, any_of, note),
        text=_join(subjects, does, "after", any_of, targets, done, note),
    )


def _ticket(constraint: TicketConstraint, subjects: ResourceSet) -> Relation:
    role, target = _role(subjects.role or constraint.role), ticket_id(constraint.ticket)
    return Relation(
        kind=RelationKind.TICKET,
        source=constraint.id,
        subjects=subjects.resources,
        targets=(target,),
        label=_join(role, "needs"),
        text=_join(role, names_text(subjects.resources), "can run only with", target),
    )


def _role(word: str) -> str:
    role = modern_role(word.capitalize())
    return "" if role == "Started" else role.lower()


def _join(*words: str) -> str:
    return " ".join(filter(None, words))
