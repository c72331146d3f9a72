"""The location rule through which marks reach the scheduler."""

from paceline.cib.parse.options import own_value
from paceline.model.configuration import (
    Bundle,
    Clone,
    Configuration,
    LocationConstraint,
    NodeExpression,
)
from paceline.model.resource_tree import with_inner
from paceline.model.service.decision import AVOID_PREFIX
from paceline.model.values.booleans import is_false
from paceline.services.databases import database_in
from paceline.services.failover.marks import BONUS


def find_failover_rules(configuration: Configuration) -> dict[str, str]:
    """Return the id of each location constraint that lets a check move its resource."""
    return {
        resource: constraint.id
        for constraint in configuration.constraints
        if isinstance(constraint, LocationConstraint)
        for resource in constraint.resources
        for rule in constraint.rules
        for each in rule.expressions
        if isinstance(each, NodeExpression) and each.attribute == AVOID_PREFIX + resource
    }


def failover_rule(resource: str, database: str = "") -> tuple[str, ...]:
    """Return the pcs command that lets a check move a resource, or the primary of its database."""
    options = [f"constraint-id=location-{resource}-serves-clients", f"score={BONUS}"]
    rule = f"not_defined {AVOID_PREFIX}{resource}"
    if database:
        options.append("role=Promoted")
        # The bonus alone would make a node promotable that has no copy of the data yet.
        rule += f" and defined master-{database}"
    return ("constraint", "location", resource, "rule", *options, rule)


def why_check_cannot_move(configuration: Configuration, resource: str) -> str:
    """Return why a check may not move this resource; "" if it may."""
    if is_false(own_value(configuration.options, "symmetric-cluster")):
        return "with symmetric-cluster=false, its rule would allow the resource on every node"
    if database_in(configuration, resource):
        return ""
    for top in configuration.resources:
        if isinstance(top, Clone | Bundle) and any(x.id == resource for x in with_inner((top,))):
            return "clones and bundles are not supported"
    return ""
