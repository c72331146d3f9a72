"""The constraints through which a preferred node reaches the scheduler.

    START_SCORE < the group's stickiness < FAILBACK_SCORE < the bonus of a node without a mark

So a service that has to start anyway goes to that node. One that runs moves only while the node
says that the failback is due (`failback`), and never against a mark.
"""

from contextlib import suppress

from paceline.cib.features.services import parse_check_duration
from paceline.model.configuration import Configuration, LocationConstraint, NodeExpression
from paceline.model.service.preference import (
    AFTER_MS,
    FAILBACK_PREFIX,
    PREFER_AFTER,
    FailbackState,
    Preference,
    preference_ids,
)
from paceline.services.failover.marks import BONUS
from paceline.services.records import read_services

START_SCORE, FAILBACK_SCORE = 50, BONUS // 2


def preference_commands(resource: str, node: str) -> tuple[tuple[str, ...], ...]:
    """Return the pcs commands that create both constraints."""
    start, failback = preference_ids(resource)
    options = (f"constraint-id={failback}", f"score={FAILBACK_SCORE}")
    rule = f"#uname eq {node} and {FAILBACK_PREFIX}{resource} eq {FailbackState.DUE}"
    return (
        ("constraint", "location", "add", start, resource, node, f"score={START_SCORE}"),
        ("constraint", "location", resource, "rule", *options, rule),
    )


def read_preferences(configuration: Configuration) -> dict[str, Preference]:
    """Return the preferences by main resource. The rule has the node, and the record the time."""
    found = {
        str(resource): Preference(each.value, AFTER_MS)
        for constraint in configuration.constraints
        if isinstance(constraint, LocationConstraint)
        for resource in constraint.resources
        if constraint.id == preference_ids(resource)[1]
        for rule in constraint.rules
        for each in rule.expressions
        if isinstance(each, NodeExpression) and each.attribute == "#uname" and each.value
    }
    for service in read_services(configuration).values() if found else ():
        if (main := service.resources[0]) in found:
            with suppress(ValueError):
                after_ms = parse_check_duration(service.answers.get(PREFER_AFTER, ""))
                found[main] = found[main]._replace(after_ms=after_ms)
    return found
