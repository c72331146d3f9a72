"""Rules as elements of a CIB."""

from collections.abc import Sequence

from paceline.cib.edit.rule_parsing import (
    Compare,
    Condition,
    DateCompare,
    DateRange,
    DateSpec,
    Defined,
    Joined,
    OnOperation,
    OnResource,
)
from paceline.cib.names import clean_id
from paceline.cib.tree import Element, IdPool, add_element, attributes_of


def add_rule(
    root: Element,
    owner: Element,
    condition: Condition,
    rule_id: str,
    *,
    attributes: Sequence[tuple[str, str]] = (),
) -> Element:
    """Append a rule to a set or a constraint and return it."""
    return _add_rule(IdPool(root), owner, condition, rule_id, attributes)


def _add_rule(
    ids: IdPool,
    owner: Element,
    condition: Condition,
    rule_id: str,
    attributes: Sequence[tuple[str, str]],
) -> Element:
    rule = add_element(owner, "rule", (("id", ids.take(rule_id)),))
    joined = condition if isinstance(condition, Joined) else None
    rule.set("boolean-op", "and" if joined is None or joined.is_and else "or")
    for name, value in attributes:
        rule.set(name, value)
    for part in (condition,) if joined is None else joined.parts:
        _add_condition(ids, rule, part)
    return rule


def _add_condition(ids: IdPool, rule: Element, condition: Condition) -> None:
    base = rule.get("id", "")
    if isinstance(condition, Joined):
        _add_rule(ids, rule, condition, f"{base}-rule", ())
        return
    if isinstance(condition, OnResource):
        parts = (condition.standard, condition.provider, condition.type)
        suffix = "-".join(part for part in parts if part)
        pairs = zip(("class", "provider", "type"), parts, strict=True)
        _add(ids, rule, "rsc_expression", f"{base}-rsc-{suffix}", list(pairs))
        return
    if isinstance(condition, OnOperation):
        attributes = [("name", condition.name), ("interval", condition.interval)]
        _add(ids, rule, "op_expression", f"{base}-op-{condition.name}", attributes)
        return
    _add_plain(ids, rule, condition, f"{base}-expr")


def _add_plain(
    ids: IdPool,
    rule: Element,
    condition: Defined | Compare | DateCompare | DateRange | DateSpec,
    wanted: str,
) -> None:
    match condition:
        case Defined():
            operation = "defined" if condition.is_defined else "not_defined"
            attributes = [("operation", operation), ("attribute", condition.attribute)]
            _add(ids, rule, "expression", wanted, attributes)
        case Compare():
            attributes = [("operation", condition.operation), ("attribute", condition.attribute)]
            attributes += [("type", condition.value_type), ("value", condition.value)]
            _add(ids, rule, "expression", wanted, attributes)
        case DateCompare():
            side = "start" if condition.operation == "gt" else "end"
            attributes = [("operation", condition.operation), (side, condition.date)]
            _add(ids, rule, "date_expression", wanted, attributes)
        case DateRange():
            attributes = [("operation", "in_range"), ("start", condition.start)]
            attributes += [("end", condition.end)]
            element = _add(ids, rule, "date_expression", wanted, attributes)
            if condition.duration:
                inner = f"{element.get('id')}-duration"
                _add(ids, element, "duration", inner, list(condition.duration))
        case DateSpec():
            operation_only = [("operation", "date_spec")]
            element = _add(ids, rule, "date_expression", wanted, operation_only)
            inner = f"{element.get('id')}-datespec"
            _add(ids, element, "date_spec", inner, list(condition.parts))


def _add(
    ids: IdPool, owner: Element, tag: str, wanted: str, pairs: Sequence[tuple[str, str]]
) -> Element:
    """Append an element with a free id and those of the pairs that have a value."""
    given = [(name, value) for name, value in pairs if value]
    return add_element(owner, tag, (("id", ids.take(clean_id(wanted))), *given))


def same_rule(left: Element, right: Element) -> bool:
    """Say whether two rules have the same conditions, in any order.

    Ids, scores and roles do not count: two of them would still say two things about one state.
    """
    return _shape(left) == _shape(right)


def _shape(element: Element) -> str:
    attributes = {name: value for name, value in attributes_of(element).items() if name != "id"}
    if element.tag == "rule":
        attributes = {"boolean-op": attributes.get("boolean-op", "and")}
    elif element.tag == "expression" and attributes.get("type") == "string":
        del attributes["type"]
    return repr((element.tag, sorted(attributes.items()), sorted(map(_shape, element))))
