"""Phase: find the nodes whose warm server could not yet serve the clients of a working address.

Placement passes over them if it can (`choose_node`). No score changes, so the address is never
stopped for this, and such a node is still its successor.
"""

from collections.abc import Iterator
from contextlib import suppress

from paceline.cib.features.services import parse_answers
from paceline.cib.options.service_meta import OPTIONS, RESOURCES
from paceline.model.service.decision import AVOID_PREFIX
from paceline.model.service.server_answer import ANSWER_PREFIX, find_call_id, parse_server_answer
from paceline.model.service.services import WARM
from paceline.scheduler.work import Kind, Node, Resource, WarmAddress, Work


def find_warm_addresses(work: Work) -> None:
    """Note each warm service that works. Call this with the real state, not an assumed one."""
    for top, clone in _warm_services(work):
        first = top.primitives()[0]
        if len(first.running_on) != 1:
            continue
        holder = first.running_on[0]
        servers = {
            node: instance.primitives()[-1]
            for instance in clone.children
            for node in instance.primitives()[-1].running_on
            if _is_steady(instance, node) and AVOID_PREFIX + top.id not in node.attributes
        }
        if holder in servers and not any(each.failed for each in top.primitives()):
            ready = (x.name for x, own in servers.items() if _answers_as_well(own, x, holder))
            work.warm_addresses[first] = WarmAddress(clone, holder, frozenset(ready))


def _warm_services(work: Work) -> Iterator[tuple[Resource, Resource]]:
    """Yield the addresses and the server's clone of each service whose record says "warm"."""
    for top in work.resources:
        if RESOURCES in top.extra_meta and top.kind in (Kind.PRIMITIVE, Kind.GROUP):
            clone = work.by_id.get(top.extra_meta[RESOURCES].rpartition(",")[2])
            if clone is not None and clone.kind is Kind.CLONE and _is_warm(top):
                yield top, clone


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
    name = server.agent_id
    own, held = (
        parse_server_answer(x.attributes.get(ANSWER_PREFIX + name)) for x in (node, holder)
    )
    if node is holder or not held.points:
        return True
    history = node.status.history if node.status is not None else ()
    return own.points >= held.points and own.call_id == find_call_id(history, name)
