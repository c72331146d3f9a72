"""A service that fails its check because another that it needs is down."""

from collections.abc import Mapping
from shlex import join

from msgspec.structs import replace

from paceline.display.services import is_disabled
from paceline.model.health.problem import Problem, Remedy, problem_id
from paceline.problems.known import Known
from paceline.services.needs import Need

_OUTAGES = ("service-down", "resource-changing", "check-failed", "dependency-disabled")


def blame_needs(known: Known, failed: Problem, lacking: Mapping[Need, str]) -> Problem:
    """Return the problem of a failing check, with what the service lacks as its cause."""
    need, why = list(lacking.items())[-1]  # The others may only be down because of the last.
    remedy = Remedy(text="See why", command=join(("paceline", "service", "show", need.name)))
    if is_disabled(known.view, need.resource):
        why = "is stopped"
        remedy = Remedy(text="Start it", command=join(("paceline", "service", "start", need.name)))
    return replace(
        failed,
        title=f"{failed.subject.name} needs {need.name}, which {why}",
        cause=f"{failed.title}. The cluster does not move it, because that would not help.",
        remedies=(remedy,),
        caused_by=tuple(problem_id(code, need.resource) for code in _OUTAGES),
    )
