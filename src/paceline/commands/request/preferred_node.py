"""Refuse a move that a service's preferred node would undo."""

from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.places import places_of, states_of
from paceline.commands.request.snapshots import cluster_of
from paceline.model.errors import refusal
from paceline.model.resource_tree import with_inner
from paceline.services.preference import read_preferences
from paceline.services.records import read_services


def check_stays_away(request: Request, ports: Ports, resource: str, target: str) -> None:
    """Raise InvalidRequestError for a move off the preferred node. `target` may be ""."""
    configuration = cluster_of(ports.cib.read(), ports.now_ms()).configuration
    tops = (x for x in configuration.resources for part in with_inner((x,)) if part.id == resource)
    main = next((str(each.id) for each in tops), "")
    preference = read_preferences(configuration).get(main)
    if preference is None or (node := preference.node) == target:
        return
    if node in places_of(states_of(ports, main)):
        names = (x.name for x in read_services(configuration).values() if x.resources[0] == main)
        name, program = next(names, main), request.program
        raise refusal(
            "would-return",
            f"service '{name}' was not moved: it prefers {node}, and would return there",
            advice=f"  To work on that node: {program} node standby {node}\n"
            f"  To move it for good: {program} service update {name} --prefer {target or 'NODE'}",
        )
