"""For how long services would be away during a plan, by what its actions took before."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from paceline.display.dates import length_text
from paceline.foresight.duration import Times, task_of
from paceline.model.identifiers import ActionId
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.serving import Service

LINES_MAX = 10


class ExpectedOutage(NamedTuple):
    """`away_ms` is None where the plan does not bring it back.

    It counts from the plan's beginning for what is away already. `unknown` counts the operations on
    the way that were never measured, and count as taking no time.
    """

    resource: str
    is_promotion: bool
    away_ms: int | None
    unknown: int = 0
    why: str = ""
    """Set if it runs, and still does not serve its clients."""


class Turn(NamedTuple):
    """A node begins or ends to offer a service. At one time, ends come first."""

    at_ms: int
    is_offered: bool
    node: str
    unknown: int


def outages_by(
    plan: Plan,
    times: Mapping[ActionId, Times],
    serving: Mapping[Service, Collection[str]],
    away: Collection[Service],
) -> tuple[ExpectedOutage, ...]:
    """Return the outages of one plan, the longest first.

    `away` is what has served until now and does not any more.
    """
    turns: dict[Service, list[Turn]] = {service: [] for service in away}
    for action in plan.actions:
        for service, turn in turns_of(action, times[action.id]):
            turns.setdefault(service, []).append(turn)
    return find_outages({each: sorted(own) for each, own in turns.items()}, serving, away=away)


def find_outages(
    turns: Mapping[Service, Sequence[Turn]],
    serving: Mapping[Service, Collection[str]],
    *,
    away: Collection[Service] = (),
    at_least: Collection[Service] = (),
) -> tuple[ExpectedOutage, ...]:
    """Return the outages that turns in their order make, the longest first.

    The services of `at_least` have one even if the estimated times leave no gap.
    """
    found = [
        outage
        for service in sorted(turns)
        if service in serving or service in away
        if (
            outage := _find_outage(service, serving.get(service, ()), turns[service])
            or (ExpectedOutage(*service, 0) if service in at_least else None)
        )
    ]
    return tuple(sorted(found, key=lambda each: (each.away_ms is not None, -(each.away_ms or 0))))


def turns_of(action: PlannedAction, times: Times) -> Iterator[tuple[Service, Turn]]:
    """Yield what an action does to the services of its resource."""
    task = task_of(action)
    service = Service(action.resource, is_promotion=task in ("promote", "demote"))
    if task in ("stop", "demote") and action.kind is ActionKind.RESOURCE:
        ends = Turn(times.begins_ms, False, action.node, times.unknown_before)
        for each in dict.fromkeys((service, service._replace(is_promotion=True))):
            yield each, ends
    elif task in ("start", "promote") and action.kind is ActionKind.RESOURCE:
        yield service, Turn(times.ends_ms, True, action.node, times.unknown)
    elif task == "migrate_from":  # It arrives alive, before it is stopped where it was.
        yield service, Turn(times.begins_ms - 1, True, action.node, times.unknown)


def _find_outage(
    service: Service, at_first: Collection[str], turns: Sequence[Turn]
) -> ExpectedOutage | None:
    nodes = set(at_first)
    since_ms = unknown_before = 0
    gaps: list[tuple[int, int]] = []
    for turn in turns:
        if turn.is_offered and not nodes:
            gaps.append((turn.at_ms - since_ms, max(0, turn.unknown - unknown_before)))
        if turn.is_offered:
            nodes.add(turn.node)
        elif turn.node in nodes:
            nodes.remove(turn.node)
            since_ms, unknown_before = turn.at_ms, turn.unknown
    if not nodes:
        return ExpectedOutage(*service, None)
    away_ms, unknown = sum(gap[0] for gap in gaps), sum(gap[1] for gap in gaps)
    return ExpectedOutage(*service, away_ms, unknown) if gaps else None


def outage_lines(outages: Sequence[ExpectedOutage], condition: str = "") -> list[str]:
    """Return the outages as people read them."""
    head = f"Expected outage{condition and ' '}{condition}:"
    if not outages:
        return [f"{head} none."]
    rest = outages[LINES_MAX:]
    lost = sum(each.away_ms is None for each in rest)
    more = [f"  and {len(rest)} more{f'; {lost} of them stay down' * bool(lost)}"] if rest else []
    return [head, *map(_outage_line, outages[:LINES_MAX]), *more]


def _outage_line(outage: ExpectedOutage) -> str:
    head = f"  {outage.resource}{' (promoted)' * outage.is_promotion}:"
    if outage.away_ms is None:
        return f"{head} {outage.why or 'stays down'}"
    if not outage.unknown:
        return f"{head} about {length_text(outage.away_ms)}" if outage.away_ms else f"{head} brief"
    least = f"more than {length_text(outage.away_ms)}" if outage.away_ms else "unknown"
    return f"{head} {least}; no timing data for {outage.unknown} of the steps that it depends on"
