"""Phase: live migration, where stop and start would be needed only because of a move.

Instead: migrate_to on the source, migrate_from on the target, a stop on the source, and the start
becomes a helper step that others can wait for. It is possible only if the resource is healthy at
both ends, and nothing that must come before it moves too without being able to migrate itself.
"""

from itertools import dropwhile

from msgspec import Struct

from paceline.model.errors import InvariantError
from paceline.scheduler.actions import DONE_TASK, get_action, tie
from paceline.scheduler.placement.utilization import LOAD_STOPPED
from paceline.scheduler.state.op_history_names import nodes_of_other_agent
from paceline.scheduler.transition.propagate_flags import is_required, leaves, spread
from paceline.scheduler.work import Action, Node, Resource, Role, Tie, Work


def mark_migratable(work: Work, rsc: Resource) -> None:
    """Create the migration's actions beside stop and start, for `settle_migrations` to choose."""
    if not rsc.allow_migrate:
        return
    source, target = rsc.partial_source, rsc.assigned
    is_partial = rsc.partial_target is not None and rsc.partial_target is target
    if not is_partial:
        if _has_active_surplus(rsc):
            return
        source = rsc.running_on[0] if len(rsc.running_on) == 1 else None
    if source is None or target is None or source is target or not can_migrate(rsc, source):
        return
    if not is_partial and _shares_copy(rsc, target):
        return  # A start waits for the stop of that instance; a migration would not.
    start = rsc.find_action("start", target)
    stop = rsc.find_action("stop", source)
    if start is None or stop is None or start.is_optional:
        return
    start.is_migratable = stop.is_migratable = True
    start.migrate_source = source


def _has_active_surplus(rsc: Resource) -> bool:
    """Say whether its clone has too many instances: a start waits for their stops, a move not."""
    clone = rsc.clone
    return clone is not None and any(
        each.is_removed and each.is_active() for each in clone.primitives()
    )


def _shares_copy(rsc: Resource, node: Node) -> bool:
    """Say whether another instance of its anonymous clone is active on the node."""
    return any(each is not rsc and each.agent_id == rsc.agent_id for each in node.running)


def can_migrate(rsc: Resource, source: Node) -> bool:
    """Say whether the resource as it is now may leave `source` by live migration."""
    return (
        rsc.allow_migrate
        and rsc.is_managed
        and not rsc.failed
        and not rsc.start_pending
        and rsc.in_flight.get(source.name) in (None, "migrate_to")
        and not rsc.wants_stop
        # If the last step of an earlier migration is under way, the next migration waits for it.
        and all(_is_being_stopped(rsc, each) for each in rsc.dangling_on)
        and source.name not in nodes_of_other_agent(rsc)
        # After a failed migration, two anonymous instances can stand for the one copy there.
        and not _shares_copy(rsc, source)
        and not source.is_unclean
        and source.is_online
        and rsc.next_role > Role.STOPPED
        and rsc.role > Role.STOPPED
    )


def _is_being_stopped(rsc: Resource, node: Node) -> bool:
    return node.is_online and not node.is_unclean and rsc.in_flight.get(node.name) == "stop"


def spread_with_migrations(work: Work) -> None:
    """Spread; who cannot migrate after all restarts, which may call for more.

    Who depends on what migrates goes on: it is there all the time.
    """
    spread(work)
    starts = _migratable_starts(work)
    while _exclude(starts):
        spread(work)


def settle_migrations(work: Work) -> None:
    """Make the moves that can be migrations so."""
    starts = _migratable_starts(work)
    moves = [move for move in (_begin(work, start) for start in starts) if move is not None]
    for move in moves:
        for first in _next_stops_in_group(move.stop):
            tie(first, move.stop, Tie.ORDER)
        _tie_move(move)


def _next_stops_in_group(stop: Action) -> list[Action]:
    """Return the stops of the nearest later members that have one.

    A migration does not stop the next member, so that member may not pass the order on.
    """
    rsc = stop.resource
    stages = rsc.parent.stages if rsc is not None and rsc.parent is not None else ()
    for stage in list(dropwhile(lambda members: rsc not in members, stages))[1:]:
        stops = (each for member in stage for each in member.actions_of("stop"))
        if found := [each for each in stops if not each.is_optional]:
            return found
    return []


def _migratable_starts(work: Work) -> list[Action]:
    return [
        action
        for rsc in work.primitives()
        for action in rsc.actions
        if action.task == "start" and action.is_migratable and not action.is_optional
    ]


def _exclude(starts: list[Action]) -> bool:
    """Find who cannot migrate, say if any: something it must start after restarts or moves."""
    excluded = [
        start
        for start in starts
        if start.is_migratable
        and (not _is_possible(start) or _waits_for_start(start) or _waits_for_own_stop(start))
    ]
    for start in excluded:
        start.is_migratable = False
        for stop in start.resource.actions_of("stop") if start.resource else ():
            stop.is_migratable = False
    return bool(excluded)


def _is_possible(start: Action) -> bool:
    """Say whether it can leave the one node and come to the other."""
    rsc = start.resource
    stop = rsc.find_action("stop", start.migrate_source) if rsc is not None else None
    return start.is_runnable and stop is not None and stop.is_runnable and not stop.is_pseudo


def _waits_for_start(start: Action) -> bool:
    connection = start.node.remote_resource if start.node is not None else None
    # That its new node comes up first is no obstacle, be that a remote node or a guest.
    node_up = (start.resource, connection, connection.container if connection is not None else None)
    for first, kind in start.after:
        if not kind & (Tie.FIRST_REQUIRES_THEN | Tie.BLOCKS) or first.resource in node_up:
            continue
        if first.task not in ("start", "running"):
            continue
        # A group or clone does not migrate as such, though all its members may.
        if any(
            leaf.task == "start"
            and not leaf.is_optional
            and (first.is_summary or not leaf.is_migratable)
            and _takes_away(leaf, start)
            for leaf in leaves(first)
        ):
            return True
    return False


def _prerequisites(start: Action) -> list[Action]:
    """Return what mandatory orders put before the start, also those of its group or clone.

    Another migration's start is not among them: that resource is up all the time.
    """
    steps = [start]
    for step in steps:  # It grows while it is looked through.
        steps.extend(each for each in step.parents if each.task == "start")
    return [
        leaf
        for step in steps
        for first, kind in step.after
        if kind & Tie.MANDATORY
        for leaf in leaves(first)
        if leaf.task in DONE_TASK and not leaf.is_optional and leaf.is_runnable
        if leaf.resource is not start.resource and not (leaf.task == "start" and leaf.is_migratable)
    ]


def _waits_for_own_stop(start: Action) -> bool:
    """Say whether something that must precede the migration has to wait for the stop after it."""
    wanted = set(_prerequisites(start))
    queue = start.resource.actions_of("stop") if wanted and start.resource else []
    seen = {start, *queue}
    while queue:
        action = queue.pop()
        followers = [then for then, kind in action.before if not kind & _DROPPED_IN_A_LOOP]
        if action.task == "start" and action.is_migratable and action.resource is not None:
            # What holds another migration back also holds back its stop, which comes last.
            followers += action.resource.actions_of("stop")
        for then in followers:
            if then not in seen and then.task != LOAD_STOPPED and is_required(then):
                seen.add(then)
                queue.append(then)
    return not wanted.isdisjoint(seen)


def _takes_away(first: Action, start: Action) -> bool:
    """Say whether a start hinders who needs it: outside a group not if it was not up before."""
    one, other = first.resource, start.resource
    if one is None or other is None or one.is_active():
        return True
    return one.parent is not None and one.parent is other.parent


class _Move(Struct):
    """The actions of one migration; `leave` is None where it was begun already."""

    start: Action
    stop: Action
    arrive: Action
    leave: Action | None
    prerequisites: list[Action]


def _begin(work: Work, start: Action) -> _Move | None:
    rsc, source, target = start.resource, start.migrate_source, start.node
    if not (rsc is not None and source is not None and target is not None):
        raise InvariantError("set before this phase")
    stop = rsc.find_action("stop", source)
    if stop is None or not _is_possible(start):
        return None
    arrive = get_action(work, rsc, "migrate_from", target)
    arrive.migrate_source, arrive.migrate_target = source, target
    arrive.require("moving")
    leave: Action | None = None
    if rsc.partial_target is None:
        leave = get_action(work, rsc, "migrate_to", source)
        leave.migrate_source, leave.migrate_target = source, target
        leave.require("moving")
    start.is_pseudo = start.is_migrating = stop.is_migrating = True
    if rsc.partial_target is not None:
        here = rsc.find_action("stop", target)
        if here is not None:
            here.is_optional = True
    return _Move(start, stop, arrive, leave, _prerequisites(start))


def _tie_move(move: _Move) -> None:
    start, stop, arrive, leave = move.start, move.stop, move.arrive, move.leave
    begin = leave or arrive
    rsc = start.resource
    for first, kind in list(start.after):
        if first is stop or (first.is_summary and _holds(first, start)):
            continue
        if first.is_migrating:
            other = (
                first.resource.find_action("migrate_from", first.node) if first.resource else None
            )
            if other is not None:
                tie(other, begin, Tie.ORDER)
            continue
        if first.kind == "fence" and rsc is not None and rsc.requires == "quorum":
            # A start would wait as nobody knows what runs there; what migrates is known to run.
            continue
        if first.task == LOAD_STOPPED:
            # Room is needed where it goes, and only if it is not on its way already.
            if leave is not None:
                tie(first, leave, Tie.ORDER | Tie.IF_NO_LOOP)
            continue
        tie(first, begin, kind & _CARRIED | Tie.ORDER)
        if begin is not arrive:
            tie(first, arrive, kind & _CARRIED | Tie.ORDER)
    for first, kind in list(stop.after):
        if first.resource is rsc or first.is_migrating:
            continue
        if first.is_summary and _holds(first, stop):
            continue
        tie(first, begin, kind & _CARRIED | Tie.ORDER)
    for first in move.prerequisites:
        tie(first, begin, Tie.ORDER)
    for connection in rsc.fillers if rsc is not None else ():
        # Unlike a restart of the guest, its migration needs to know where it is connected from.
        for probe in connection.actions_of("monitor") if connection.is_remote_connection else ():
            tie(probe, begin, Tie.ORDER | Tie.IF_NO_LOOP)
    _untie(stop, start)
    if leave is not None:
        tie(leave, arrive, Tie.ORDER)
    tie(arrive, stop, Tie.ORDER)
    tie(arrive, start, Tie.ORDER)
    tie(stop, start, Tie.ORDER)


def _holds(outer: Action, inner: Action) -> bool:
    """Say whether a helper step is of a collective that the action's resource belongs to."""
    each = inner.resource
    while each is not None:
        if each is outer.resource:
            return True
        each = each.parent
    return False


_DROPPED_IN_A_LOOP = Tie.IF_NO_LOOP | Tie.IF_FIRST_UNMIGRATABLE
_CARRIED = Tie.ORDER | Tie.BLOCKS | Tie.PROBE


def _untie(first: Action, then: Action) -> None:
    first.before = [(each, kind) for each, kind in first.before if each is not then]
    then.after = [(each, kind) for each, kind in then.after if each is not first]
