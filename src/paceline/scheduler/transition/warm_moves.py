"""Phase: a working address that has to leave, as for standby mode, waits for its next server.

The start's timeout limits that wait. A server that has started and does not answer holds nothing
up: the node must be emptied, and the command has warned of it.
"""

from paceline.scheduler.actions import is_in_flight, tie
from paceline.scheduler.work import Action, Lack, Tie, Work


def order_warm_moves(work: Work) -> None:
    """Order the stops of such addresses after the start. Call this when all orders are made."""
    for first, address in work.working_addresses.items():
        target, clone = first.assigned, address.server
        if target is None or clone is None or address.lacks.get(target) is not Lack.SERVER:
            continue
        starts = [x for rsc in clone.primitives() if (x := rsc.find_action("start", target))]
        if all(each.is_optional and not is_in_flight(each) for each in starts):
            continue
        stops = [x for r in first.top.primitives() if (x := r.find_action("stop", address.holder))]
        stopped, begin = clone.find_action("stopped"), clone.find_action("start")
        if stopped is None or begin is None or _leads_to(stops, starts, (stopped, begin)):
            continue
        # A clone stops before it starts. But these servers may all run at the same time.
        stopped.before[:] = [each for each in stopped.before if each[0] is not begin]
        begin.after[:] = [each for each in begin.after if each[0] is not stopped]
        for start in starts:
            for stop in stops:
                tie(start, stop, Tie.ORDER)


def _leads_to(firsts: list[Action], thens: list[Action], ignored: tuple[Action, Action]) -> bool:
    """Say whether any of `thens` waits for any of `firsts`, other than through one tie."""
    seen, waiting = set(firsts), list(firsts)
    while waiting:
        action = waiting.pop()
        following = {x for x, _ in action.before if (action, x) != ignored} - seen
        seen |= following
        # An instance that stays has a stop too, which nobody waits for.
        waiting += (x for x in following if x.is_summary or x.task != "stop" or not x.is_optional)
    return not seen.isdisjoint(thens)
