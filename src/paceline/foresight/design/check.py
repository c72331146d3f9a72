"""Run every design check, and say what was checked."""

from collections.abc import Mapping
from types import MappingProxyType

from msgspec.structs import replace

from paceline.foresight.design.constraints import find_no_failover, find_order_cycle
from paceline.foresight.design.dependencies import find_missing_constraints
from paceline.foresight.design.members import members_of
from paceline.foresight.design.mistake import DesignCheck
from paceline.foresight.design.relations import Relations
from paceline.foresight.design.settings import (
    Advice,
    find_bad_addresses,
    find_bad_clones,
    find_bad_operations,
)
from paceline.foresight.design.software import NodeSoftware, find_software_mistakes
from paceline.foresight.design.stateless import find_ignored_marks
from paceline.model.configuration import Configuration
from paceline.model.temporary_change import parse_temporary_id

_ALWAYS_CHECKED = (
    "addresses",
    "colocation and order of addresses, storage and common servers",
    "order cycles",
    "clones",
    "monitors",
)
_TIMEOUTS = "timeouts"
_SOFTWARE = "installed programs and units enabled at boot"


def check_design(
    configuration: Configuration,
    *,
    advice: Advice = MappingProxyType({}),
    nodes: Mapping[str, NodeSoftware] = MappingProxyType({}),
) -> DesignCheck:
    """Return the design mistakes of a configuration, the certain ones first.

    Timeouts are checked for the agents in `advice`, and software on the nodes in `nodes`.
    The constraint of a running move or restart is no part of the design.
    """
    lasting = (each for each in configuration.constraints if not parse_temporary_id(each.id))
    configuration = replace(configuration, constraints=tuple(lasting))
    members = members_of(configuration)
    relations = Relations(configuration, members)
    mistakes = (
        *find_bad_addresses(members),
        *find_bad_clones(members),
        *find_missing_constraints(members, relations),
        *find_order_cycle(configuration, members, relations),
        *find_no_failover(configuration, members, relations),
        *find_ignored_marks(configuration),
        *find_software_mistakes(configuration, members, relations, nodes),
        *find_bad_operations(members, configuration.operation_defaults, advice),
    )
    unadvised = sorted(
        {e.ocf_type for e in members if e.ocf_type and e.primitive.agent not in advice}
    )
    silent = [each.name for each in configuration.nodes if each.name not in nodes]
    checked, unchecked = list(_ALWAYS_CHECKED), []
    if advice or not unadvised:
        checked.append(_TIMEOUTS)
    if unadvised:
        unchecked.append(f"{_TIMEOUTS} of {', '.join(unadvised)}")
    if nodes:
        checked.append(_SOFTWARE)
    if silent or not nodes:
        unchecked.append(f"{_SOFTWARE} on {', '.join(silent)}" if nodes else _SOFTWARE)
    return DesignCheck(mistakes=mistakes, checked=tuple(checked), unchecked=tuple(unchecked))
