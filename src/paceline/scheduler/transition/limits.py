"""Phase: no start or promotion while copies that cannot be stopped or demoted use up the limit.

Placement counts where things will be. It assumes that whatever must stop does stop. Here, after
`spread` has found out which stops and demotions cannot run, the copies that stay are counted
against one (a primitive, a unique instance), `clone-max` and `promoted-max`, and on each node
against `clone-node-max` and `promoted-node-max`. If a clone may use remote nodes, a configured
`clone-max` also counts the copies on machines that were replaced.
"""

from collections.abc import Sequence

from paceline.model.identifiers import base_name
from paceline.scheduler.transition.leftovers import counts_leftovers, needs_fencing
from paceline.scheduler.transition.propagate_flags import describe
from paceline.scheduler.work import Action, Node, Resource, Role, Work

Family = list[Resource]
"""All instances of one configured primitive, also those under a name that it no longer has."""
Copy = tuple[Resource, Node]


def find_families(work: Work) -> list[Family]:
    """Return the families that may run anywhere; the others cannot exceed a limit."""
    families: dict[str, Family] = {}
    for rsc in work.primitives():
        families.setdefault(base_name(rsc.id), []).append(rsc)
    stranded = {name for name, _ in _find_stranded(work)}
    return [
        each
        for name, each in families.items()
        if name in stranded or any(rsc.running_on for rsc in each)
    ]


def _find_stranded(work: Work) -> list[tuple[str, Node]]:
    """Return the resource and the node of each record of a machine that was replaced."""
    return [
        (base_name(record.resource), node)
        for node in work.nodes
        for record in (node.status.stranded if node.status is not None else ())
    ]


def block_surplus(work: Work, families: list[Family]) -> bool:
    """Block the starts and promotions for which there is no room; say whether there were any."""
    results, stranded = [], _find_stranded(work)
    for family in families:
        clone = next((rsc.clone for rsc in family if rsc.clone is not None), None)
        if clone is None:
            results.append(_limit(family, "start", 1))
            continue
        first = family[0]
        away = [(first, node) for name, node in stranded if name == base_name(first.id)]
        if away and not (counts_leftovers(work, clone) and needs_fencing(work, first)):
            away = []
        results.append(_limit(family, "start", clone.clone_max, clone.clone_node_max, away))
        results.extend(_limit([rsc], "start", 1) for rsc in family if rsc.is_unique)
        if clone.is_promotable:
            results.append(_limit(family, "promote", clone.promoted_max, clone.promoted_node_max))
    return any(results)


def _limit(
    family: Family, task: str, total_max: int, node_max: int = 1, stranded: Sequence[Copy] = ()
) -> bool:
    """Block the actions that would exceed a limit; say whether there were any."""
    wanted = [
        each for each in family_actions(family, task) if each.will_run and not each.is_repeated
    ]
    if not wanted:
        return False
    places = {(each.resource, each.node) for each in wanted}
    stays = _stays_promoted if task == "promote" else _stays_active
    staying = [
        (rsc, node)
        for rsc in family
        for node in rsc.running_on
        if (rsc, node) not in places and not _is_written_off(rsc, node) and stays(rsc, node)
    ]
    # Rather restart an instance where it was than start one on a new node.
    wanted.sort(key=lambda each: each.resource is None or each.node not in each.resource.running_on)
    shared = {each.node for each in wanted}
    for node in dict.fromkeys(node for _, node in staying if node in shared):
        here = [each for each in staying if each[1] is node]
        _block_beyond(node_max, here, [each for each in wanted if each.node is node])
    _block_beyond(total_max, [*staying, *stranded], [each for each in wanted if each.is_runnable])
    return not all(each.is_runnable for each in wanted)


def _block_beyond(limit: int, staying: list[Copy], wanted: list[Action]) -> None:
    for action in wanted[max(0, limit - len(staying)) :] if staying else ():
        action.block(_reason(staying, action.task))


def family_actions(family: Family, task: str) -> list[Action]:
    """Return the actions with that task of all instances."""
    return [action for rsc in family for action in rsc.actions_of(task)]


def _will_run(action: Action | None) -> bool:
    return action is not None and action.will_run


def _is_written_off(rsc: Resource, node: Node) -> bool:
    """Say whether the copy ends with its node's fencing, or is recovered without waiting for it."""
    stop = rsc.find_action("stop", node)
    if stop is not None and stop.is_pseudo:
        # A guest is not fenced if its container cannot stop.
        return stop.is_runnable or not node.is_guest
    # A node that left cleanly keeps its activation records, and the interlock counts them.
    records = node.status.activations if node.status is not None else ()
    is_recorded = any(each.resource == rsc.agent_id for each in records)
    # One that is online and unclean is being fenced by hand, and may survive that.
    is_lost = not node.is_online and (node.is_unclean or not is_recorded)
    return is_lost and not node.is_remote and rsc.requires in ("nothing", "quorum")


def _stays_active(rsc: Resource, node: Node) -> bool:
    return not _will_run(rsc.find_action("stop", node))


def _stays_promoted(rsc: Resource, node: Node) -> bool:
    if not _stays_active(rsc, node):
        return False
    if node.name in rsc.failed_demotions:
        return True
    is_promoted = rsc.role_on.get(node.name) is Role.PROMOTED
    demote = rsc.find_action("demote", node)
    # A demotion that a fencing implies happens only with the stop, and that does not.
    return is_promoted and (demote is None or demote.is_pseudo or not demote.will_run)


def _reason(staying: list[Copy], task: str) -> str:
    """Name the stop or demotion that would have made room, else the limit."""
    for rsc, node in staying:
        for end in ("demote", "stop") if task == "promote" else ("stop",):
            action = rsc.find_action(end, node)
            if action is not None and not action.is_optional:
                return f"after {describe(action)}"
    rsc, node = next((each for each in staying if not each[0].is_managed), staying[0])
    return f"{rsc.id} is still {'promoted' if task == 'promote' else 'active'} on {node.name}"
