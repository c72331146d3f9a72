"""Compare the warm servers of a service with the one that has its clients."""

from contextlib import suppress

from paceline.cib.features.services import parse_answers
from paceline.cib.options.service_meta import OPTIONS, RESOURCES
from paceline.model.service.decision import AVOID_PREFIX
from paceline.model.service.server_answer import (
    ANSWER_PREFIX,
    ServerAnswer,
    falls_short,
    find_call_id,
    parse_server_answer,
)
from paceline.model.service.services import WARM
from paceline.scheduler.work import Kind, Node, Resource, Work


def find_warm_server(work: Work, top: Resource) -> Resource | None:
    """Return the server's clone, if these are the addresses of a warm service."""
    if RESOURCES not in top.extra_meta or top.kind not in (Kind.PRIMITIVE, Kind.GROUP):
        return None
    clone = work.by_id.get(top.extra_meta[RESOURCES].rpartition(",")[2])
    return clone if clone is not None and clone.kind is Kind.CLONE and _is_warm(top) else None


def find_silent_servers(work: Work, top: Resource, clone: Resource, holder: Node) -> list[Node]:
    """Return the nodes where no server answers as the holder's does; none if that has failed."""
    servers = {
        node: instance.primitives()[-1]
        for instance in clone.children
        for node in instance.primitives()[-1].running_on
        if _is_steady(instance, node) and AVOID_PREFIX + top.id not in node.attributes
    }
    if holder not in servers or any(each.failed for each in top.primitives()):
        return []
    return [x for x in work.nodes if not (x in servers and _answers_as_well(servers[x], x, holder))]


def read_answer(server: Resource, node: Node) -> ServerAnswer:
    """Return how well a node's server has last answered there."""
    return parse_server_answer(node.attributes.get(ANSWER_PREFIX + server.agent_id))


def _is_warm(top: Resource) -> bool:
    with suppress(ValueError):
        return bool(top.primitives() and parse_answers(top.extra_meta.get(OPTIONS, "")).get(WARM))
    return False


def _is_steady(resource: Resource, node: Node) -> bool:
    """Say whether the node is a member, on which nothing of a resource has failed or changes."""
    parts = resource.primitives()
    is_changing = any(x.failed or x.in_flight.get(node.name) in ("start", "stop") for x in parts)
    return node.is_online and not node.is_unclean and not is_changing


def _answers_as_well(server: Resource, node: Node, holder: Node) -> bool:
    """If the holder has no points, as without a check, it is enough that the server has started."""
    own, held = read_answer(server, node), read_answer(server, holder)
    history = node.status.history if node.status is not None else ()
    is_current = own.call_id == find_call_id(history, server.agent_id)
    return node is holder or not falls_short(own.points if is_current else 0, held.points)
