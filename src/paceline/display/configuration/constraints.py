"""Constraints as `pcs constraint` lists them today; `constraints_classic` has the older layout."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass

from paceline.cib.edit.constraints import (
    COLOCATION,
    LOCATION,
    ORDER,
    TICKET,
    has_sets,
    iterate_constraints,
)
from paceline.cib.edit.operations import flag_digit, modern_role
from paceline.cib.edit.rule_effects import Effect, effect_of_all
from paceline.cib.tree import Element
from paceline.display.configuration.rule_lines import rule_lines
from paceline.model.findings import Findings
from paceline.model.values.node_name import find_name

_TITLES = {
    LOCATION: "Location",
    COLOCATION: "Colocation",
    ORDER: "Order",
    TICKET: "Ticket",
}
OPTIONS = {
    LOCATION: ("resource-discovery",),
    COLOCATION: ("score", "influence", "node-attribute"),
    ORDER: ("symmetrical", "require-all", "score", "kind"),
    TICKET: ("loss-policy",),
}
"""What stands below a constraint, in this order."""
SET_OPTIONS = ("sequential", "require-all", "ordering", "action", "role", "score", "kind")
_FLAGS = frozenset({"sequential", "require-all", "symmetrical"})
_INDENT = "  "


@dataclass(frozen=True, slots=True, kw_only=True)
class Shown:
    """How constraints are listed.

    Rules that expired before `now_ms` (milliseconds since 1970) are left out, unless `has_expired`
    says that they are listed too, marked; without `now_ms` no rule counts as expired.
    `is_classic` asks for the layout of pcs 0.9.
    """

    shows_ids: bool
    is_classic: bool = False
    now_ms: int | None = None
    has_expired: bool = False

    def effect_of(self, constraint: Element) -> Effect:
        """Return whether a constraint with rules holds."""
        if self.now_ms is None:
            return Effect.UNKNOWN
        return effect_of_all(constraint, self.now_ms)

    def hides(self, constraint: Element) -> bool:
        """Say whether the constraint is left out."""
        return not self.has_expired and self.effect_of(constraint) is Effect.EXPIRED

    def id_of(self, element: Element) -> str:
        """Return the id in brackets, where ids are shown."""
        return f" (id: {element.get('id')})" if self.shows_ids else ""


def all_lines(root: Element, shown: Shown) -> list[str]:
    """Return all constraints, by kind; a kind that there is none of has no title."""
    return [line for tag in _TITLES for line in section_lines(root, tag, shown)]


def section_lines(root: Element, tag: str, shown: Shown) -> list[str]:
    """Return the constraints of one kind, those of sets last."""
    found = [one for one in iterate_constraints(root, (tag,)) if not shown.hides(one)]
    plain = [one for one in found if not has_sets(one)]
    of_sets = [one for one in found if has_sets(one)]
    lines: list[str] = []
    for title, members in ((_TITLES[tag], plain), (f"{_TITLES[tag]} Set", of_sets)):
        if members:
            lines.append(f"{title} Constraints:")
        lines += [f"{_INDENT}{line}" for one in members for line in constraint_lines(one, shown)]
    return lines


def constraint_lines(constraint: Element, shown: Shown) -> list[str]:
    """Return one constraint of any kind."""
    if has_sets(constraint):
        return _set_lines(constraint, shown)
    head = _HEADS[constraint.tag](constraint)
    return [
        f"{head}{shown.id_of(constraint)}",
        *_option_lines(constraint, OPTIONS[constraint.tag]),
        *_rules(constraint, shown),
    ]


def tell_duplicates(findings: Findings, same: Iterable[Element]) -> None:
    """Report the constraints that say the same already; `--force` adds another."""
    shown = Shown(shows_ids=True)
    found = list(same)
    lines = [f"{_INDENT}{line}" for one in found for line in constraint_lines(one, shown)]
    findings.inform("duplicates", "\n".join(("Duplicate constraints:", *lines)))
    message = "Duplicate constraint" + (" already exists" if len(found) == 1 else "s already exist")
    findings.error("constraint-duplicate", message, is_forceable=True)


def _option_lines(element: Element, names: Sequence[str]) -> list[str]:
    """Return the attributes that are there on one line, flags as 0 or 1."""
    pairs = option_pairs(element, names)
    return [_INDENT + " ".join(f"{name}={value}" for name, value in pairs)] if pairs else []


def option_pairs(element: Element, names: Sequence[str]) -> list[tuple[str, str]]:
    """Return those of the attributes that are there, flags as 0 or 1, roles by today's names."""
    return [(name, _value(name, element.get(name, ""))) for name in names if element.get(name)]


def _value(name: str, value: str) -> str:
    if name in _FLAGS:
        return flag_digit(value)
    return modern_role(value) if name == "role" else value


def _rules(constraint: Element, shown: Shown) -> list[str]:
    lines = []
    for rule in constraint.iterfind("rule"):
        found = rule_lines(rule, shows_ids=shown.shows_ids, now_ms=shown.now_ms)
        lines += [f"{_INDENT * 2}{line}" for line in found]
    return [f"{_INDENT}Rules:", *lines] if lines else []


def _resource(name: str | None, role_or_action: str | None = None) -> str:
    head = f"{modern_role(role_or_action)} " if role_or_action else ""
    return f"{head}resource '{name}'"


def _subject(constraint: Element) -> str:
    """Return what a location constraint is about."""
    pattern = constraint.get("rsc-pattern")
    if pattern is None:
        return _resource(constraint.get("rsc"), constraint.get("role"))
    role = constraint.get("role")
    head = f"{modern_role(role)} " if role else ""
    return f"{head}resource pattern '{pattern}'"


def _location(constraint: Element) -> str:
    subject = _subject(constraint)
    if constraint.get("node") is None:
        return subject
    verb = "avoids" if _is_avoiding(constraint) else "prefers"
    return f"{subject} {verb} node '{constraint.get('node')}' with score {_size(constraint)}"


def _is_avoiding(constraint: Element) -> bool:
    return constraint.get("score", "").startswith("-")


def _size(constraint: Element) -> str:
    """Return the score without its sign."""
    return constraint.get("score", "").removeprefix("-")


def _colocation(constraint: Element) -> str:
    first = _resource(constraint.get("rsc"), constraint.get("rsc-role"))
    return f"{first} with {_resource(constraint.get('with-rsc'), constraint.get('with-rsc-role'))}"


def _order(constraint: Element) -> str:
    first = _resource(constraint.get("first"), constraint.get("first-action"))
    return f"{first} then {_resource(constraint.get('then'), constraint.get('then-action'))}"


def _ticket(constraint: Element) -> str:
    subject = _resource(constraint.get("rsc"), constraint.get("rsc-role"))
    return f"{subject} depends on ticket '{constraint.get('ticket')}'"


_HEADS: Mapping[str, Callable[[Element], str]] = {
    LOCATION: _location,
    COLOCATION: _colocation,
    ORDER: _order,
    TICKET: _ticket,
}


def _set_lines(constraint: Element, shown: Shown) -> list[str]:
    def title(label: str, element: Element) -> str:
        return f"{label}: {element.get('id')}" if shown.shows_ids else f"{label}:"

    own = ("ticket", *OPTIONS[TICKET]) if constraint.tag == TICKET else OPTIONS[constraint.tag]
    lines = [title("Set Constraint", constraint), *_option_lines(constraint, own)]
    for each in constraint.iterfind("resource_set"):
        members = ", ".join(f"'{one.get('id')}'" for one in each.iterfind("resource_ref"))
        inner = [f"{_INDENT}Resources: {members}", *_option_lines(each, SET_OPTIONS)]
        lines += [f"{_INDENT}{line}" for line in (title("Resource Set", each), *inner)]
    return [*lines, *_rules(constraint, shown)]


def by_resource(root: Element, only: Sequence[str], shown: Shown) -> list[str]:
    """Return location constraints by resource; of those in `only`, if it is not empty."""
    lines: list[str] = []
    for label, attribute in (("Resource", "rsc"), ("Resource pattern", "rsc-pattern")):
        found = _locations(root, shown, attribute)
        for name in _names(found, attribute):
            members = [one for one in found if one.get(attribute) == name]
            if not only or name in only:
                inner = _of_resource(members, shown)
                lines += [f"{_INDENT}{label}: {name}", *(f"{_INDENT * 2}{one}" for one in inner)]
    return lines


def by_node(root: Element, only: Sequence[str], shown: Shown) -> list[str]:
    """Return location constraints by node; those with rules name none."""
    found = _locations(root, shown, "node")
    lines: list[str] = []
    for name in _names(found, "node"):
        if only and find_name(name, only) is None:
            continue
        lines.append(f"{_INDENT}Node: {name}")
        members = [one for one in found if one.get("node") == name]
        for title, chosen in _by_sign(members, "Preferred by:", "Avoided by:"):
            lines.append(f"{_INDENT * 2}{title}")
            for one in chosen:
                pattern = one.get("rsc-pattern")
                subject = f"resource pattern '{pattern}'" if pattern else _resource(one.get("rsc"))
                lines.append(f"{_INDENT * 3}{subject} with score {_size(one)}{shown.id_of(one)}")
    return lines


def _locations(root: Element, shown: Shown, attribute: str) -> list[Element]:
    """Return the location constraints with this attribute."""
    return [
        one
        for one in iterate_constraints(root, (LOCATION,))
        if one.get(attribute) is not None and not has_sets(one) and not shown.hides(one)
    ]


def _names(constraints: Iterable[Element], attribute: str) -> list[str]:
    return list(dict.fromkeys(one.get(attribute, "") for one in constraints))


def _by_sign(
    constraints: Sequence[Element], wanted: str, avoided: str
) -> list[tuple[str, list[Element]]]:
    """Return those with a score that is not negative, then the others, where there are any."""
    plain = [one for one in constraints if one.get("node") is not None]
    groups = [
        (wanted, [one for one in plain if not _is_avoiding(one)]),
        (avoided, [one for one in plain if _is_avoiding(one)]),
    ]
    return [(title, members) for title, members in groups if members]


def _of_resource(constraints: Sequence[Element], shown: Shown) -> list[str]:
    lines: list[str] = []
    for title, chosen in _by_sign(constraints, "Prefers:", "Avoids:"):
        lines.append(title)
        for one in chosen:
            score = _size(one)
            lines.append(f"{_INDENT}node '{one.get('node')}' with score {score}{shown.id_of(one)}")
    for one in constraints:
        if one.find("rule") is not None:
            lines.append(f"Constraint: {one.get('id')}" if shown.shows_ids else "Constraint:")
            lines += _rules(one, shown)
    return lines
