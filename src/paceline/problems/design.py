"""Design mistakes as problems. One that breaks a service right now is an outage."""

from collections.abc import Iterator

from paceline.display.status.view import places, primitives
from paceline.foresight.design.mistake import Mistake
from paceline.model.health.problem import (
    Impact,
    Kind,
    Problem,
    Remedy,
    ServiceState,
    Severity,
    Subject,
)
from paceline.model.identifiers import base_name
from paceline.problems.known import Known

CAUSES_OF_FAILURES = ("bad-address", "unsafe-clone", "clone-options")
"""Mistakes that explain a failure of their resource better than its agent does."""
_APART = ("address-apart", "storage-apart", "order-without-colocation")


def design_problems(known: Known) -> Iterator[Problem]:
    """Yield a problem for each design mistake."""
    mistakes = known.design.mistakes if known.sees_configuration else ()
    if not mistakes:
        return
    services: dict[str, str] = {}
    nodes: dict[str, set[str]] = {}
    for top in known.view.resources:
        for each in primitives((top,)):
            services[base_name(each.id)] = top.id
            nodes.setdefault(base_name(each.id), set()).update(on.node for on in places(each))
    for mistake in mistakes:
        yield _problem(mistake, services, nodes)


def _problem(mistake: Mistake, services: dict[str, str], nodes: dict[str, set[str]]) -> Problem:
    name, *others = mistake.resources
    here, there = nodes.get(name, set()), nodes.get(mistake.resources[-1], set())
    is_apart = mistake.code in _APART and bool(here and there) and here.isdisjoint(there)
    is_down = is_apart and mistake.is_certain
    now = f"{name} is on {min(here)} and {others[0]} is on {min(there)}. " if is_apart else ""
    is_error = is_apart or (mistake.is_certain and mistake.code not in _APART)
    state = ServiceState.DOWN if is_down else ServiceState.AT_RISK
    return Problem(
        code=mistake.code,
        severity=Severity.OUTAGE if is_down else Severity.ERROR if is_error else Severity.WARNING,
        subject=Subject(Kind.RESOURCE, name),
        key=",".join(others),
        title=mistake.title,
        cause=now + mistake.consequence,
        remedies=(Remedy(text=mistake.remedy, command=" && ".join(mistake.commands)),),
        affected=(Impact(service=services.get(name, name), state=state),),
        caused_by=(f"resource-failed:{name}",) if mistake.code == "program-missing" else (),
    )
