"""The one function that says what is wrong."""

from paceline.cib.features.acknowledgements import read_acknowledgements
from paceline.display.overview.situation import situation_of
from paceline.model.health.problem import Problem
from paceline.model.snapshot import Snapshot
from paceline.problems import (
    checks,
    cluster,
    databases,
    design,
    failures,
    fencing,
    hosts,
    network,
    nodes,
    readiness,
    resources,
)
from paceline.problems.beginnings import with_beginning
from paceline.problems.confirmed_off import without_confirmed_off
from paceline.problems.incidents import group_by_cause
from paceline.problems.known import Check, Known
from paceline.problems.maintenance import with_maintenance
from paceline.problems.past_fencing import past_fencing_problems
from paceline.problems.service_terms import in_service_terms
from paceline.problems.stateless import stateless_problems
from paceline.problems.user_commands import hook_problems

CHECKS: tuple[Check, ...] = (
    cluster.quorum_problems,
    nodes.node_problems,
    failures.failure_problems,
    resources.service_problems,
    stateless_problems,
    resources.temporary_problems,
    resources.disabled_parts,
    databases.database_problems,
    checks.check_problems,
    network.network_problems,
    fencing.fencing_problems,
    readiness.readiness_problems,
    hook_problems,
    hosts.host_problems,
    nodes.patch_problems,
    cluster.property_problems,
    cluster.machinery_problems,
    resources.resource_problems,
    design.design_problems,
    past_fencing_problems,
    cluster.visibility_problems,
)
"""Of two problems with one id, the one from the earlier check is kept."""


def find_problems(known: Known) -> tuple[Problem, ...]:
    """Return one problem for each root cause, the worst first, with its consequences inside."""
    found = [with_beginning(known, problem) for check in CHECKS for problem in check(known)]
    found = without_confirmed_off(known, found)
    # The checks name causes. If they know none, the forecast still decides whether all is well.
    found = with_maintenance(known, found) or list(readiness.failover_problems(known))
    found = list(readiness.once_for_each_node(known, found))
    roots = group_by_cause(found, known.acknowledgements, known.now_ms)
    return in_service_terms(known.snapshot.configuration, roots)


def known_from(snapshot: Snapshot) -> Known:
    """Return what a configuration and its status tell by themselves, without any I/O."""
    situation = situation_of(snapshot)
    accepted = read_acknowledgements(snapshot.configuration.options, snapshot.status.now_ms)
    return Known(
        snapshot=snapshot, view=situation.view, situation=situation, acknowledgements=accepted
    )
