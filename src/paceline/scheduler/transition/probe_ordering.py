"""Phase: what waits for probes, because they may find something running.

A probe's answer can turn a start that seemed needed into one that is not, and can make a stop
needed that nobody planned. So whoever waits for a start also waits for the probes that may find the
first running already, and a stop waits for the probes that may find something to be stopped before
it.
"""

import itertools
from collections.abc import Iterator

from paceline.scheduler.actions import INVERSE, tie
from paceline.scheduler.transition.ordering import ANY_OF_SET, then_actions
from paceline.scheduler.work import Action, Kind, Resource, Tie, Work

_FORWARD_TASKS = ("start", "running", "promote", "promoted", ANY_OF_SET)


def order_probes_of_firsts(work: Work) -> None:
    """Whoever waits for a start also waits for the probes that may find it running already.

    And whoever waits for a stop waits for the probes that may find something to stop.
    """
    for first, first_task, then, then_task in work.orders:
        if then is first.container or first.bundle is not None:
            # A container's restart may need the probe's answer after it, not before.
            continue
        if first_task in ("stop", "demote"):
            is_plain = first_task == "stop" and first.kind is Kind.PRIMITIVE
            for probe in (each for each in _probes(first) if is_plain or _may_find(each)):
                for action in then_actions(then, then_task):
                    tie(probe, action, Tie.ORDER | Tie.PROBE)
    for rsc in work.walk():
        if rsc.kind is Kind.GROUP and rsc.is_ordered and rsc.parent is None:
            _probes_before_stops_of_group(rsc)
        elif rsc.kind is Kind.CLONE and rsc.is_ordered:
            _probes_before_stops_of_instances(rsc)
        if rsc.kind is Kind.CLONE and rsc.is_promotable:
            _probes_before_promotions(rsc)
            _probes_before_demotions(rsc)
    for action in list(work.actions):
        if action.task != "monitor" or action.interval_ms or action.is_optional:
            continue
        _pass_on_probe(action)


def _may_find(probe: Action) -> bool:
    """Say whether an activation record, or an expired failure, suggests that the resource runs."""
    rsc, status = probe.resource, probe.node.status if probe.node is not None else None
    if rsc is None or status is None:
        return False
    if any(record.resource == rsc.agent_id for record in status.activations):
        return True
    # A resource is probed in spite of a history only if all of that has expired.
    same = (each for each in (rsc.clone or rsc).primitives() if each.agent_id == rsc.agent_id)
    return any(row.position for each in same for row in each.history.get(status.name, ()))


def _probes_before_stops_of_group(group: Resource) -> None:
    """A member that stops for good waits for the probes of all before it: it could not start."""
    probes: list[Action] = []
    for child in group.children:
        if child.assigned is None:
            for stop in child.actions_of("stop"):
                for probe in probes:
                    tie(probe, stop, Tie.ORDER | Tie.PROBE)
        probes.extend(_probes(child))


def _probes_before_stops_of_instances(clone: Resource) -> None:
    """An instance stops after the next one, which the probes may find running."""
    instances = sorted(clone.children, key=lambda child: child.instance_number)
    for instance, later in itertools.pairwise(instances):
        probes = _probes(later)
        for stop in instance.actions_of("stop") if probes else ():
            for probe in probes:
                tie(probe, stop, Tie.ORDER | Tie.PROBE)


def _probes_before_promotions(clone: Resource) -> None:
    """No instance is promoted before the probes of the others: they may find one promoted."""
    probes = _probes(clone)
    for each in clone.primitives() if probes else ():
        for promote in each.actions_of("promote"):
            for probe in probes:
                tie(probe, promote, Tie.ORDER | Tie.PROBE)


def _probes_before_demotions(clone: Resource) -> None:
    """A group member is demoted after those behind it, which the probes may find promoted."""
    probes = _probes(clone)
    for group in clone.children if probes else ():
        if group.kind is not Kind.GROUP or not group.is_ordered:
            continue
        later: set[str] = set()
        for member in reversed(group.children):
            for demote, probe in itertools.product(member.actions_of("demote"), probes):
                if (
                    probe.node is demote.node
                    and probe.resource
                    and probe.resource.agent_id in later
                ):
                    tie(probe, demote, Tie.ORDER | Tie.PROBE)
            later.add(member.agent_id)


def _probes(rsc: Resource) -> list[Action]:
    return [
        action
        for each in rsc.primitives()
        for action in each.actions
        if action.task == "monitor" and not action.interval_ms and not action.is_optional
    ]


def _pass_on_probe(probe: Action) -> None:
    rsc = probe.resource
    if rsc is None:
        return
    seen: set[tuple[int, bool]] = set()
    parent = rsc.parent
    while parent is not None and parent.kind is not Kind.BUNDLE:
        stopped = parent.find_action("stopped")
        if stopped is not None:
            tie(probe, stopped, Tie.ORDER)
        begin = parent.find_action("start")
        if begin is not None and parent.kind is Kind.CLONE:
            tie(probe, begin, Tie.ORDER)
            # Also where none of its instances will start.
            _pass_on(probe, begin, seen)
        parent = parent.parent
    for stop in rsc.actions_of("stop"):
        for after, _ in list(stop.before):
            if after.resource is rsc or after.resource is rsc.container:
                # A container's restart may need the probe's answer after it, not before.
                continue
            if after.task in ("stop", "demote"):
                tie(probe, after, Tie.ORDER | Tie.PROBE)
    for stop in _stops_before_in_group(rsc):
        tie(probe, stop, Tie.ORDER | Tie.PROBE)
    is_instance = rsc.is_instance
    for then, kind in list(probe.before):
        # An instance elsewhere matters to followers of the whole clone only, which are done above.
        is_elsewhere = is_instance and then.resource is not rsc and then.node is not probe.node
        if then.task == "start" and kind & Tie.BLOCKS and not is_elsewhere:
            _pass_on(probe, then, seen)


def _stops_before_in_group(member: Resource) -> list[Action]:
    """Return the stops that would come after a member's own, should its probe find it running."""
    group = member.parent
    if group is None or group.kind is not Kind.GROUP or not group.is_ordered:
        return []
    if member.is_active():
        return []
    for stage in reversed(list(itertools.takewhile(lambda x: member not in x, group.stages))):
        if active := [each for each in stage if each.is_active()]:
            return [stop for each in active for stop in each.actions_of("stop")]
    return []


def _pass_on(probe: Action, action: Action, seen: set[tuple[int, bool]]) -> None:
    """Walk depth first through what follows `action`. A chain may be too long for recursion."""
    path: list[Iterator[tuple[Action, bool]]] = [iter([(action, False)])]
    while path:
        if (step := next(path[-1], None)) is None:
            path.pop()
        elif (key := (id(step[0]), step[1])) not in seen:
            seen.add(key)
            path.append(_tie_followers(probe, step[0], is_needed=step[1]))


def _tie_followers(
    probe: Action, action: Action, *, is_needed: bool
) -> Iterator[tuple[Action, bool]]:
    """Whoever waits for `action` may have to restart after it: its stop waits for the probe.

    A start needs no tie of its own: it waits for `action` anyway, where that happens at all. A stop
    that fencing implies happens whatever the probe finds. With `is_needed` the action is the
    beginning of a collective that must start again: so must its parts. Yield each follower.
    """
    for then, kind in list(action.before):
        if then.kind in ("fence", "cluster") or then.task not in _FORWARD_TASKS:
            continue
        requires = bool(kind & Tie.FIRST_REQUIRES_THEN)
        if not then.is_summary:
            if not requires and not (is_needed and then in action.children):
                continue
            if then.resource is not None and then.resource is not probe.resource:
                for down in then.resource.actions_of(INVERSE.get(then.task, "")):
                    if not down.is_pseudo:
                        tie(probe, down, Tie.ORDER | Tie.PROBE)
        is_bundle = then.resource is not None and then.resource.kind is Kind.BUNDLE
        yield then, then.is_summary and requires and not is_bundle
