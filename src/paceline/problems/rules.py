"""Explain a location rule that bans a resource because of the value of a node attribute."""

from collections.abc import Iterator, Sequence
from difflib import get_close_matches
from shlex import join
from typing import NamedTuple

from paceline.display.problems import names_text
from paceline.display.status.connectivity import Ping, pings_of
from paceline.model.configuration import Expression, LocationConstraint, NodeExpression, Rule
from paceline.model.health.problem import Remedy
from paceline.model.secrecy.secret_names import is_secret_name
from paceline.problems.known import Known


class RuleFinding(NamedTuple):
    """The cause in a clause, and the remedies that keep the rule.

    `needs` is a ping resource that should set the attribute, and has not.
    """

    title: str
    remedies: tuple[Remedy, ...] = ()
    needs: str = ""


def explain_rule(
    known: Known, name: str, constraint: LocationConstraint, nodes: Sequence[str]
) -> RuleFinding | None:
    """Return why a rule bans the resource `name` from `nodes`; None if no attribute decides."""
    tests = list(_node_expressions(constraint.rules))
    if not tests or not nodes or any(is_secret_name(each.attribute) for each in tests):
        return None
    pings = {each.attribute: each for each in pings_of(known.snapshot.configuration)}
    test = min(tests, key=lambda each: (each.attribute not in pings, each.attribute[:1] == "#"))
    if test.attribute.startswith("#"):
        return _unknown_node(known, name, constraint, tests)
    attributes = {str(each.name): dict(each.attributes) for each in known.view.nodes}
    values = {each: attributes.get(each, {}).get(test.attribute) for each in nodes}
    if test.attribute in pings:
        return _without_connectivity(name, pings[test.attribute], values)
    groups: dict[str, list[str]] = {}
    for node, value in values.items():
        groups.setdefault("not set" if value is None else f"'{value}'", []).append(node)
    found = " and ".join(f"{value} on {names_text(names)}" for value, names in groups.items())
    title = f"the rule of {constraint.id} bans {name}, because {test.attribute} is {found}"
    # The node that has the attribute at all is the one that was meant to run the resource.
    node = min(nodes, key=lambda each: values[each] is None)
    own = (each for each in tests if each.attribute == test.attribute and each.operation == "ne")
    wanted = next((each.value for each in own if each.value_source == "literal"), None)
    command = ("pcs", "node", "attribute", node, f"{test.attribute}={wanted or 'VALUE'}")
    text = f"If {node} is meant to run {name}, set its attribute"
    if wanted is None:
        return RuleFinding(title, (Remedy(text=f"{text}: {join(command)}"),))
    return RuleFinding(title, (Remedy(text=text, command=join(command)),))


def _node_expressions(expressions: Sequence[Expression]) -> Iterator[NodeExpression]:
    for each in expressions:
        if isinstance(each, Rule):
            yield from _node_expressions(each.expressions)
        elif isinstance(each, NodeExpression):
            yield each


def _unknown_node(
    known: Known, name: str, constraint: LocationConstraint, tests: Sequence[NodeExpression]
) -> RuleFinding | None:
    nodes = [each.name.lower() for each in known.view.nodes]
    for each in tests:
        if (each.attribute, each.operation) == ("#uname", "ne") and each.value:
            if each.value.lower() in nodes:
                continue
            meant = "".join(
                f" (did you mean {x}?)" for x in get_close_matches(each.value, nodes, 1)
            )
            return RuleFinding(
                f"the rule of {constraint.id} allows {name} only on '{each.value}',"
                f" which is not a node{meant}"
            )
    return None


def _without_connectivity(name: str, ping: Ping, values: dict[str, str | None]) -> RuleFinding:
    hosts = names_text(ping.hosts)
    if all(each is None for each in values.values()):
        return RuleFinding(f"{ping.resource} has not set {ping.attribute}", needs=ping.resource)
    shown = names_text(sorted({each for each in values.values() if each is not None}))
    what = hosts if len(ping.hosts) == 1 or shown == "0" else f"enough of {hosts}"
    title = (
        f"{names_text(values)} cannot ping {what} ({ping.attribute} is {shown}), which {name} needs"
    )
    if shown == str(ping.full_value):
        title = f"the rule bans {name} although every host answers ({ping.attribute} is {shown})"
        return RuleFinding(title)
    update = join(("pcs", "resource", "update", ping.resource))
    remedies = (
        Remedy(text=f"Repair the network to {hosts}, or allow ping there"),
        Remedy(text=f"Or correct the hosts: {update} host_list=HOSTS"),
    )
    return RuleFinding(title, remedies)
