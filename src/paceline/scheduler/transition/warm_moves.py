"""Phase: a working address that has to leave, as for standby mode, waits for its next server.

It waits for the start, whose timeout limits that, and then up to `ANSWER_MS_MAX` for the answer.
A server that has been silent for longer holds nothing up: the node must be emptied, and the
command has warned of it.
"""

from paceline.model.plan import AWAIT_ANSWER
from paceline.model.service.server_answer import ANSWER_MS_MAX
from paceline.scheduler.actions import is_in_flight, pseudo, tie
from paceline.scheduler.state.warm_servers import read_answer
from paceline.scheduler.work import Action, Lack, Node, Resource, Tie, Work


def order_warm_moves(work: Work) -> None:
    """Hold the stops of such addresses back. Call this when all orders are made."""
    for first, address in work.working_addresses.items():
        target, clone = first.assigned, address.server
        if target is None or clone is None or address.lacks.get(target) is not Lack.SERVER:
            continue
        stops = [x for r in first.top.primitives() if (x := r.find_action("stop", address.holder))]
        found = (rsc.find_action("start", target) for rsc in clone.primitives())
        starts = [x for x in found if x is not None and (not x.is_optional or is_in_flight(x))]
        if any(map(is_in_flight, stops)) or (starts and not _may_start_first(clone, starts, stops)):
            continue
        answers = _await_answer(work, clone, address.holder, target, starts)
        for awaited in (*starts, *answers):
            work.working_addresses[first] = address._replace(is_held=True)
            for stop in stops:
                tie(awaited, stop, Tie.ORDER)


def _await_answer(
    work: Work, clone: Resource, holder: Node, target: Node, starts: list[Action]
) -> list[Action]:
    """Return a point that ends only with the plan. The answer or the recheck brings the next."""
    servers, now_ms = clone.primitives(), work.moment.now_ms
    rows = (row for rsc in servers for row in rsc.history.get(target.name, ()))
    ends_ms = (row.last_run_ms + row.exec_ms for row in rows if row.task == "start")
    started_ms = now_ms if starts else max(ends_ms, default=0)
    is_recent = abs(now_ms - started_ms) < ANSWER_MS_MAX  # The target's clock may be far ahead.
    if not (is_recent and work.has_quorum and read_answer(servers[-1], holder).points):
        return []
    work.moment.note_change_at(started_ms + ANSWER_MS_MAX)
    answer = pseudo(work, AWAIT_ANSWER)
    answer.require("the next server has not answered")
    for start in starts:
        tie(start, answer, Tie.ORDER | Tie.BLOCKS)
    return [answer]


def _may_start_first(clone: Resource, starts: list[Action], stops: list[Action]) -> bool:
    """Free the starts from the clone's own stops, unless other orders make them wait anyway."""
    stopped, begin = clone.find_action("stopped"), clone.find_action("start")
    if stopped is None or begin is None:
        return False
    # A clone stops before it starts, and so does an instance that changes its node. But these
    # servers may all run at the same time.
    needless = [(stopped, begin)]
    if not clone.is_unique and not all(each.is_active() for each in clone.children):
        own = ((x, start) for start in starts for x, _ in start.after if x.task == "stop")
        needless += [(x, y) for x, y in own if x.resource is y.resource and x.node is not y.node]
    if _leads_to(stops, starts, needless):
        return False
    for first, then in needless:
        first.before[:] = [each for each in first.before if each[0] is not then]
        then.after[:] = [each for each in then.after if each[0] is not first]
    return True


def _leads_to(
    firsts: list[Action], thens: list[Action], ignored: list[tuple[Action, Action]]
) -> bool:
    """Say whether any of `thens` waits for any of `firsts`, other than through these ties."""
    seen, waiting = set(firsts), list(firsts)
    while waiting:
        action = waiting.pop()
        following = {x for x, _ in action.before if (action, x) not in ignored} - seen
        seen |= following
        # An instance that stays has a stop too, which nobody waits for.
        waiting += (x for x in following if x.is_summary or x.task != "stop" or not x.is_optional)
    return not seen.isdisjoint(thens)
