"""Phase: a working address that has to leave, as for standby mode, waits for its next server.

The start's timeout limits that wait. A server that has started and does not answer holds nothing
up: the node must be emptied, and the command has warned of it.
"""

from paceline.scheduler.actions import is_in_flight, tie
from paceline.scheduler.work import Action, Tie, Work


def order_warm_moves(work: Work) -> None:
    """Order the stops of such addresses after the start. Call this when all orders are made."""
    for first, warm in work.warm_addresses.items():
        target = first.assigned
        if target is None or target.name in warm.ready:
            continue
        starts = [x for rsc in warm.clone.primitives() if (x := rsc.find_action("start", target))]
        if all(each.is_optional and not is_in_flight(each) for each in starts):
            continue
        stops = [each for rsc in first.top.primitives() for each in rsc.actions_of("stop")]
        stopped, begin = warm.clone.find_action("stopped"), warm.clone.find_action("start")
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
