"""`monitoring health`, `monitoring troubles`: what load balancers and ready alerts go by."""

from msgspec import to_builtins

from paceline.commands.problems.gather import Depth, gather
from paceline.commands.request.contract import (
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.display.alerts.troubles import troubles_of
from paceline.display.problems import headline
from paceline.display.status.health import NO_DAEMON, Health, health_of
from paceline.model.errors import UnreachableError
from paceline.model.rights import Right
from paceline.problems.finder import find_problems
from paceline.services.databases import read_databases


def health(request: Request, ports: Ports) -> Outcome:
    """Show whether this node is well, and what serves here; fail where it is not well."""
    if request.arguments:
        raise UsageError
    try:
        known = gather(ports, ports.cib.read(), Depth.HEALTH)
        databases = read_databases(known.snapshot.configuration, known.snapshot.status)
        found = health_of(known.view, known.view.local_node, find_problems(known), databases)
    except UnreachableError:
        found = Health(problem=NO_DAEMON)
    status = 1 if found.problem else 0
    if wants_json(request):
        return as_json(to_builtins(found), status=status)
    lines = (
        f"Unhealthy: {found.problem}" if found.problem else "This node is healthy",
        " ".join(("Running here:", *found.running)),
        " ".join(("Promoted here:", *found.promoted)),
        *(f"Replica here: {name}, lag {lag} bytes" for name, lag in found.replicas.items()),
    )
    return Outcome(text="\n".join(lines), status=status)


def troubles(request: Request, ports: Ports) -> Outcome:
    """Show what a ready alert would tell of now."""
    if request.arguments:
        raise UsageError
    known = gather(ports, ports.cib.read())
    found = troubles_of(known.view, known.snapshot.status, find_problems(known), known.episodes)
    if wants_json(request):
        return as_json(to_builtins(found))
    lines = (*found.broken.values(), *(f"Warning: {each}" for each in found.remarks))
    return Outcome(text="\n".join(lines) or headline(found.problems))


COMMANDS = (
    Command(
        words="monitoring health",
        handler=health,
        needs=Needs.CIB_LIVE,
        right=Right.READ,
        options=(JSON,),
        help="Show what /health, /resource/NAME, /promoted/NAME and /replica/NAME return here.",
    ),
    Command(
        words="monitoring troubles",
        handler=troubles,
        needs=Needs.CIB,
        right=Right.READ,
        options=(JSON,),
        help="Show current problems, as reported by mail and webhook alerts.",
    ),
)
