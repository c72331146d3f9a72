"""Look after the services of `service add` when another command changes the configuration.

A service that comes back, as by an undo, needs its files first. Before a service moves, the nodes
are examined, so that the scheduler prefers one that is ready, and the user is told if none is.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from paceline.cib.parse.document import read_configuration
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.snapshots import cluster_of
from paceline.commands.request.steps import Steps
from paceline.model.identifiers import base_name
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.service.services import Service
from paceline.ports.cib_store import CibSnapshot
from paceline.services.left_behind import left_behind_by, places_text
from paceline.services.readiness import find_obstacles
from paceline.services.records import read_services


def restore_files(request: Request, ports: Ports, before: bytes | None, after: bytes) -> None:
    """Write the files of the services that a configuration brings in, or warn."""
    known = read_services(read_configuration(before)) if before else {}
    for name in read_services(read_configuration(after)).keys() - known.keys():
        result = Steps(request, ports).read("service", "repair", name, document=after)
        if not result.is_ok:
            why = result.err.partition("\n")[0].removeprefix("Error: ")
            request.findings.warn("service-not-prepared", why)


def move_warnings(request: Request, ports: Ports, before: CibSnapshot, after: bytes) -> list[str]:
    """Return a warning for each service that `after` sends to a node that is not ready."""
    if before.status is None or before.is_partial or not before.status.readiness:
        return []
    moving = {service.name for service, _ in _moves(ports, before, after)}
    for name in sorted(moving):  # A user who may not do that gets the last results.
        Steps(request, ports).read("service", "verify", name)
    now = ports.cib.read() if moving else None
    if now is None or now.status is None:
        return []
    found = []
    for service, node in _moves(ports, now, after):
        obstacles = find_obstacles(now.status.readiness, service.resources[0]).get(node)
        if left := left_behind_by(service, now.status.readiness):
            why = places_text(left)
            found.append(f"Service '{service.name}' moves to {node} without its data: {why}.")
        if obstacles != ():
            why = f"is not ready: {obstacles[0].text}" if obstacles else "could not be examined"
            found.append(
                f"Service '{service.name}' moves to {node}, which {why}. To see all that was "
                f"found, run:  {request.program} service verify {service.name}"
            )
    return found


def _moves(ports: Ports, read: CibSnapshot, after: bytes) -> Iterator[tuple[Service, str]]:
    """Yield each running service that the new configuration starts on another node."""
    from paceline.scheduler import schedule  # slow to load

    configuration = read_configuration(after)
    actions = schedule(
        replace(cluster_of(read, ports.now_ms()), configuration=configuration)
    ).actions
    for service in read_services(configuration).values():
        main = (
            each for each in with_inner(configuration.resources) if each.id == service.resources[0]
        )
        parts = {each.id for each in primitives_in(main)}
        own = [each for each in actions if base_name(each.resource) in parts]
        left = {each.node for each in own if each.task in ("stop", "demote")}
        reached = {each.node for each in own if each.task in ("start", "promote")} - left
        yield from ((service, str(node)) for node in sorted(reached) if left)
