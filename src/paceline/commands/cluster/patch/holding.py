"""Keep resources without stickiness in place during a patch run. No I/O.

Otherwise the cluster would spread them again each time that a node leaves or returns.
"""

from paceline.cib.features.stickiness import STICKINESS, has_default_stickiness, has_own_stickiness
from paceline.model.configuration import Configuration, Group, Primitive
from paceline.model.resource_tree import primitives_in

SET_ID = "paceline-patch-defaults"
_VALUE = "1"


def loose_resources(configuration: Configuration) -> list[str]:
    """Return the groups and single resources that have no stickiness, apart from fence devices."""
    if has_default_stickiness(configuration):
        return []
    return [
        top.id
        for top in configuration.resources
        if isinstance(top, Primitive | Group)
        and not has_own_stickiness(top)
        and any(each.agent.agent_class != "stonith" for each in primitives_in((top,)))
    ]


def holding_commands(configuration: Configuration) -> list[tuple[str, ...]]:
    """Return the command that sets a temporary default stickiness, if one is needed."""
    has_set = any(each.id == SET_ID for each in configuration.resource_defaults)
    if has_set or not loose_resources(configuration):
        return []
    words = ("resource", "defaults", "set", "create", f"id={SET_ID}")
    return [(*words, "meta", f"{STICKINESS}={_VALUE}")]


RELEASE = ("resource", "defaults", "set", "delete", SET_ID)


def releasing_commands(configuration: Configuration) -> list[tuple[str, ...]]:
    """Return the command that removes it. Defaults that the user has put into the set stay."""
    return [
        RELEASE
        for each in configuration.resource_defaults
        if each.id == SET_ID and each.pairs == ((STICKINESS, _VALUE),)
    ]
