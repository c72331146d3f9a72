"""Phase: find the nodes that could not yet serve the clients of an address that works now.

Placement passes over them if it can (`choose_node`). No score changes, so the address is never
stopped for this, and such a node is still its successor.
"""

from paceline.scheduler.state.stateless import find_staying_holder, find_unheard_nodes
from paceline.scheduler.state.warm_servers import find_silent_servers, find_warm_server
from paceline.scheduler.work import Lack, Node, Resource, Work, WorkingAddress


def find_working_addresses(work: Work) -> None:
    """Note where each address must not go yet. Call this with the real state, no assumed one."""
    for top in work.resources:
        server = find_warm_server(work, top)
        if (server is None and not top.is_stateless) or (holder := _find_holder(top)) is None:
            continue
        lacks = dict.fromkeys(find_unheard_nodes(work, top, holder), Lack.NETWORK)
        if server is not None:
            lacks |= dict.fromkeys(find_silent_servers(work, top, server, holder), Lack.SERVER)
        if lacks:
            work.working_addresses[top.primitives()[0]] = WorkingAddress(holder, lacks, server)


def _find_holder(top: Resource) -> Node | None:
    """Only a stateless address works while several nodes have it."""
    addresses = top.primitives()
    if holders := [x for rsc in addresses if rsc.stateless_address for x in rsc.running_on]:
        return find_staying_holder(top) or holders[0]
    holders = [] if top.is_stateless else addresses[0].running_on
    return holders[0] if len(holders) == 1 else None
