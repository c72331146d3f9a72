"""The location constraints of moves and bans, for `pcs resource` and for `crm_resource`."""

from paceline.cib.edit.constraints import LOCATION, iterate_constraints
from paceline.cib.edit.rule_effects import Effect, effect_of_date
from paceline.cib.names import clean_id
from paceline.cib.tree import Element, add_element, get_section, remove
from paceline.model.values.node_name import is_same_name


def ban_id(resource: str, node: str) -> str:
    """Return the id of the constraint that bans a resource from a node."""
    return clean_id(f"cli-ban-{resource}-on-{node}")


def move_id(resource: str) -> str:
    """Return the id of the constraint that sends a resource to a node."""
    return clean_id(f"cli-prefer-{resource}")


def add_ban(root: Element, resource: str, node: str, role: str, until: str = "") -> None:
    """Add a ban that ends at the date `until`, if given. It takes the place of an earlier one."""
    name = ban_id(resource, node)
    earlier = [each for each in find_moves(root, resource) if each.get("id") == name]
    ids = (name, f"{name}-rule", f"{name}-expr", f"{name}-lifetime")
    _add(root, ids, resource, node, role, "-INFINITY", until)
    section = get_section(root, "constraints")
    for each in earlier[:1]:
        section.replace(each, section[-1])


def add_move(root: Element, resource: str, node: str, role: str, until: str = "") -> None:
    """Append a move. It replaces an earlier move, and a ban from that node."""
    drop(root, resource, move_id(resource), ban_id(resource, node))
    parts = (move_id(f"{part}-{resource}") for part in ("rule", "expr", "lifetime-end"))
    _add(root, (move_id(resource), *parts), resource, node, role, "INFINITY", until)


def _add(
    root: Element, ids: tuple[str, ...], resource: str, node: str, role: str, score: str, until: str
) -> None:
    name, rule_id, expression_id, date_id = ids
    section, base = get_section(root, "constraints"), (("id", name), ("rsc", resource))
    if not until:
        place = (("role", role), ("node", node), ("score", score))
        add_element(section, LOCATION, (*base, *place))
        return
    constraint = add_element(section, LOCATION, (*base, ("role", role)))
    rule = add_element(
        constraint, "rule", (("id", rule_id), ("score", score), ("boolean-op", "and"))
    )
    expression = (("attribute", "#uname"), ("operation", "eq"), ("value", node))
    add_element(rule, "expression", (("id", expression_id), *expression, ("type", "string")))
    add_element(rule, "date_expression", (("id", date_id), ("operation", "lt"), ("end", until)))


def drop(root: Element, resource: str, *ids: str) -> None:
    """Remove the resource's moves and bans that have these ids."""
    for each in find_moves(root, resource):
        if each.get("id") in ids:
            remove(each)


def find_moves(root: Element, resource: str = "") -> list[Element]:
    """Return the moves and bans of a resource, or of all."""

    def is_meant(name: str, owner: str) -> bool:
        is_made = name == move_id(owner) or name.startswith(ban_id(owner, ""))
        return is_made and resource in ("", owner)

    every = iterate_constraints(root, (LOCATION,))
    return [each for each in every if is_meant(each.get("id", ""), each.get("rsc", ""))]


def find_contradicting(
    root: Element, resource: str, node: str, *, is_target: bool
) -> list[Element]:
    """Return the moves and bans that would keep a resource off a target, or else on a node."""

    def contradicts(each: Element) -> bool:
        is_here = is_same_name(node_of(each), node)
        return (
            is_here != is_target if each.get("id") == move_id(resource) else is_here and is_target
        )

    return list(filter(contradicts, find_moves(root, resource)))


def node_of(constraint: Element) -> str:
    """Return the node that a constraint names, also in a rule with a lifetime."""
    for expression in constraint.iter("expression"):
        if expression.get("attribute") == "#uname":
            return expression.get("value", "")
    return constraint.get("node", "")


def has_ended(constraint: Element, now_ms: int) -> bool:
    """Say whether the lifetime of a move or ban is over."""
    dates = list(constraint.iter("date_expression"))
    return len(dates) == 1 and effect_of_date(dates[0], now_ms) is Effect.EXPIRED
