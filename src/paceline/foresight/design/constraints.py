"""Find constraints that defeat their purpose: orders in a cycle, and bans that prevent failover."""

from collections.abc import Iterator, Sequence
from graphlib import CycleError, TopologicalSorter

from paceline.foresight.design.agents import Purpose
from paceline.foresight.design.members import Member, fixed_values
from paceline.foresight.design.mistake import Mistake
from paceline.foresight.design.relations import Relations, successors
from paceline.model.configuration import Configuration, LocationConstraint
from paceline.model.values.scores import MINUS_INFINITY


def find_order_cycle(
    configuration: Configuration, members: Sequence[Member], relations: Relations
) -> Iterator[Mistake]:
    """Yield one cycle of mandatory start orders and groups, if there is any."""
    orders = [each for each in relations.orders if each.is_mandatory and each.joins_starts]
    try:
        TopologicalSorter(successors(configuration, members, orders, relations.named)).prepare()
    except CycleError as error:
        cycle: list[str] = error.args[1][1:]
        names = sorted(each for each in cycle if not each.startswith("#"))
        numbers = sorted(int(each[1:]) for each in cycle if each.startswith("#"))
        ids = list(dict.fromkeys(orders[number].id for number in numbers))
        yield Mistake(
            code="order-cycle",
            resources=(names[0],),
            title=f"the start order of {', '.join(names)} is a cycle ({', '.join(ids)})",
            consequence="Each would wait for itself, so the cluster does not keep this order.",
            remedy="Delete the constraint that is wrong, for example the newest",
            commands=(f"pcs constraint delete {ids[-1]}",),
        )


def find_no_failover(
    configuration: Configuration, members: Sequence[Member], relations: Relations
) -> Iterator[Mistake]:
    """Yield the servers that are banned from all nodes but one.

    Bans by `resource ban` and moves are reported as leftovers. Rules and remote nodes are left to
    `foresee`.
    """
    bans: dict[str, list[LocationConstraint]] = {}
    for each in configuration.constraints:
        if isinstance(each, LocationConstraint) and _is_lasting_ban(each):
            for name in each.resources:
                bans.setdefault(name, []).append(each)
    nodes = {each.name for each in configuration.nodes}
    if not bans or len(nodes) < 2 or any(map(_is_node, members)):
        return
    seen: set[str] = set()
    for server in (each for each in members if each.purpose is Purpose.SERVER):
        if server.is_cloned or server.top in seen:
            continue
        company = [each for each in relations.company(server) if not each.is_cloned]
        seen.update(each.top for each in company)
        names = dict.fromkeys(name for each in company for name in (each.id, each.top))
        own = [ban for name in names for ban in bans.get(name, ()) if ban.node in nodes]
        if len(left := nodes - {each.node for each in own}) == 1:
            ids = " ".join(each.id for each in own if each.node == own[0].node)
            yield Mistake(
                code="no-failover",
                resources=(server.id,),
                title=f"{server.id} can run only on {min(left)}",
                consequence="Location constraints keep it off all other nodes, so it stays down "
                f"if {min(left)} fails.",
                remedy=f"Allow it on {own[0].node}",
                commands=(f"pcs constraint delete {ids}",),
            )


def _is_lasting_ban(location: LocationConstraint) -> bool:
    is_ban = location.score <= MINUS_INFINITY and bool(location.node) and not location.role
    return is_ban and not location.id.startswith("cli-")


def _is_node(member: Member) -> bool:
    return member.ocf_type == "remote" or "remote-node" in fixed_values(member.primitive.meta)
