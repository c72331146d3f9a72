"""Where services run, for `service list`, `service show` and the status."""

from collections.abc import Sequence

from paceline.display.problems import names_are
from paceline.display.status.view import StatusView, find_resources, primitives
from paceline.model.identifiers import base_name
from paceline.model.service.services import TIMER_PREFIX
from paceline.model.serving import is_serving
from paceline.model.state import ResourceState
from paceline.model.values.booleans import is_true


def serving_nodes(view: StatusView, resources: Sequence[str]) -> tuple[str, ...]:
    """Return where the first resource serves, or nothing unless every part of all of them does.

    Of a promotable clone only the promoted instances count.
    """
    found: dict[str, set[str]] = {}
    for name in resources:
        states = find_resources(view.resources, name)
        if not states:
            return ()
        for state in states:
            for each in _essential_parts((state,)):
                nodes = found.setdefault(base_name(each.id), set())
                nodes.update(
                    on.node
                    for on in each.active
                    if is_serving(each, on, as_promoted=state.is_promotable)
                )
    return tuple(sorted(next(iter(found.values())))) if found and all(found.values()) else ()


def primitive_names(view: StatusView, resources: Sequence[str]) -> list[str]:
    """Return the primitives in some resources, by their names in the configuration."""
    states = tuple(each for name in resources for each in find_resources(view.resources, name))
    return list(dict.fromkeys(base_name(each.id) for each in primitives(states)))


def service_state(view: StatusView, main: str, nodes: Sequence[str]) -> str:
    """Return "running", "disabled", "held" or "down" for a service that serves on these nodes."""
    if nodes:
        return "running"
    if is_disabled(view, main):
        return "disabled"
    return "held" if view.is_held_elsewhere(main) else "down"


def quorum_text(view: StatusView, resources: Sequence[str]) -> str:
    """Return what the lack of quorum does to a service, as a predicate; "" if nothing."""
    main = resources[0]
    needs_none = view.option("no-quorum-policy") == "ignore" or any(
        each in view.without_quorum for each in primitive_names(view, (main,))
    )
    if view.is_quorate or needs_none or is_disabled(view, main):
        return ""
    missing = [each.name for each in view.nodes if each.kind == "member" and not each.is_online]
    why = f", because {names_are(missing)} missing" if missing else ""
    what = "has to stop" if serving_nodes(view, resources) else "cannot start"
    unseen = [each.name for each in view.nodes if each.is_unclean]
    doubt = f" It may be running on {' or '.join(unseen)}." if unseen else ""
    return f"{what} here: this node has no quorum{why}.{doubt}"


def is_disabled(view: StatusView, resource: str) -> bool:
    """Say whether a resource, or part of it, was stopped on purpose."""
    states = find_resources(view.resources, resource)
    return any(each.is_disabled for each in _essential_parts(states))


def is_worked_on(view: StatusView, resources: Sequence[str], node: str) -> bool:
    """Say whether a service's server on a node is under any kind of maintenance.

    A node whose daemon is silent only counts as in maintenance: nobody has asked for that.
    """
    parts = _essential_parts(
        [x for name in resources for x in find_resources(view.resources, name)]
    )
    servers = [each for each in parts if not each.agent_type.startswith("IPaddr")] or parts
    if node in view.silent or node in view.restarting:
        return is_true(view.option("maintenance-mode"))
    here = (
        x for x in servers if not (node and x.active) or any(on.node == node for on in x.active)
    )
    return any(each.is_in_maintenance for each in here)


def _essential_parts(states: Sequence[ResourceState]) -> list[ResourceState]:
    """Return the primitives in some resources. A service is up without its timers."""
    parts = list(primitives(tuple(states)))
    return [each for each in parts if not each.agent_type.startswith(TIMER_PREFIX)] or parts
