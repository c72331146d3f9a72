"""What a load balancer asks of one node: is it well, and does this run here?"""

from collections.abc import Iterator, Sequence, Set

from msgspec import Struct

from paceline.display.status.view import StatusView, places, primitives
from paceline.model.health.problem import Problem, flattened
from paceline.model.identifiers import base_name
from paceline.model.serving import is_serving
from paceline.model.state import ResourceState
from paceline.services.databases import Database

NO_DAEMON = "the Paceline daemon on this node is not responding"
CHANGED_MEANWHILE = "a node or quorum was lost while the Paceline daemon on this node restarts"
_UNHEALTHY = {
    "node-unclean": "this node is waiting to be fenced",
    "no-quorum": "there is no quorum",
    "corosync-blocked": "Corosync is not accepting messages",
    "node-leaving": "this node is leaving the cluster",
    "node-standby": "this node is in standby",
}
"""The problems of this node or of the cluster that make the node unhealthy, the worst first."""


class Health(Struct, frozen=True, kw_only=True):
    """`problem` is empty where the node is well; the rest are ids of what serves here."""

    problem: str = ""
    running: tuple[str, ...] = ()
    promoted: tuple[str, ...] = ()
    replicas: dict[str, int] = {}
    """The lag in bytes of each database whose standby here follows its primary, by the ids of its
    resource and of its clone."""


def health_of(
    view: StatusView, name: str, problems: Sequence[Problem], databases: Sequence[Database] = ()
) -> Health:
    """Return how the node is. Nothing serves where the others may take over at any moment."""
    if view.is_engine_hung:
        return Health(problem="Corosync on this node does not answer")
    node = view.node(name)
    if node is None or not node.is_online or node.is_pending:
        return Health(problem="this node has not joined the cluster")
    codes = {each.code for each in flattened(problems) if each.subject.name in ("", node.name)}
    if "node-unclean" in codes:
        return Health(problem=_UNHEALTHY["node-unclean"])
    policy = "ignore" if view.is_quorate else view.settings.no_quorum_policy
    codes -= {"no-quorum"} if policy == "ignore" else set()
    hosted = {each.id for each in primitives(view.resources) if _serves(each, {name}, False)}
    inside = (
        one.name for one in view.nodes if one.name in view.replicas and one.container in hosted
    )
    here = {name, *inside}

    def serving(*policies: str, is_promoted: bool) -> tuple[str, ...]:
        tops = tuple(x for x in view.resources if policy in policies or x.id in view.without_quorum)
        return tuple(sorted(set(_serving(tops, here, is_promoted))))

    return Health(
        problem=next((text for code, text in _UNHEALTHY.items() if code in codes), ""),
        running=serving("ignore", "freeze", "demote", is_promoted=False),
        promoted=serving("ignore", "freeze", is_promoted=True),
        replicas={
            resource: each.row(name).lag_bytes
            for each in databases
            if policy == "ignore" and each.is_following(name)
            for resource in (each.name, each.top)
        },
    )


def _serving(
    resources: tuple[ResourceState, ...], here: Set[str], is_promoted: bool
) -> Iterator[str]:
    for each in resources:
        if _serves(each, here, is_promoted):
            yield base_name(each.id)
            if each.is_unique:
                yield each.id
        yield from _serving(each.children, here, is_promoted)


def _serves(resource: ResourceState, here: Set[str], is_promoted: bool) -> bool:
    """Say whether it does: a clone or bundle by one instance, a group or replica by all parts."""
    parts = resource.children
    if resource.kind in ("clone", "bundle"):
        return any(_serves(each, here, is_promoted) for each in parts)
    if resource.kind != "primitive":
        is_whole = all(_serves(each, here, False) for each in parts if not each.is_internal)
        return is_whole and any(_serves(each, here, is_promoted) for each in parts)
    return any(
        on.node in here and is_serving(resource, on, as_promoted=is_promoted)
        for on in places(resource)
    )
