"""All cases of a cluster: each fault, then each two; equal ones together, the worst first."""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from enum import StrEnum
from itertools import chain
from typing import Protocol, TypeVar

from msgspec import Struct
from msgspec.structs import replace

from paceline.foresight.design.mistake import DesignCheck
from paceline.foresight.survey.causes import (
    Reason,
    find_close_race,
    find_unfenced,
    why_interrupted,
    why_lost,
    why_moved_back,
    why_never_there,
    why_twice,
)
from paceline.foresight.survey.decisions import Decisions, is_restart
from paceline.foresight.survey.faults import (
    CUTS,
    HIDDEN,
    Fault,
    FaultKind,
    Faults,
    all_faults,
    can_meet,
)
from paceline.foresight.survey.placements import Placements, find_placements
from paceline.foresight.survey.play import Effect, play
from paceline.foresight.survey.remedies import find_remedy
from paceline.foresight.survey.steady import Steady
from paceline.model.identifiers import base_name
from paceline.model.plan import Plan

REMEDIES_MAX = 20
"""For so many findings, the worst, settings are tried."""
BATCH = 40
"""So many pairs share their decisions; neighbours have one fault in common."""
_OF_MACHINES = (FaultKind.CRASH, FaultKind.POWER, FaultKind.RACK, *CUTS)
Item = TypeVar("Item")
Result = TypeVar("Result")


class Spread(Protocol):
    """Does the same to many items, in any way that keeps their order; `what` they are is shown."""

    def __call__(
        self, what: str, do: Callable[[Item], Result], items: Sequence[Item]
    ) -> Iterable[Result]:
        """Return the results."""
        ...


class Level(StrEnum):
    """How bad a finding is, the worst first."""

    MISTAKE = "mistake"
    """One fault is enough to lose a service, or something forgotten is in the way."""
    LIMIT = "limit"
    """More went wrong than the cluster is built for."""
    RECOVERED = "recovered"


class Case(Struct, frozen=True, kw_only=True):
    """Faults and what comes of them. Without a `reason` there is nothing to tell.

    `newly_lost` is what neither fault takes alone. A single fault keeps for its pairs what was
    `needed` (see `Partition`) and its `restart` (see `Decisions`). `placement` is an index into
    the survey's placements, and `unfenced` are the nodes that cannot be fenced.
    """

    faults: Faults
    effect: Effect
    reason: Reason | None
    newly_lost: tuple[str, ...] = ()
    needed: frozenset[str] = frozenset()
    restart: Plan | None = None
    placement: int = 0
    unfenced: tuple[str, ...] = ()
    at_risk: tuple[str, ...] = ()
    """The services that are lost too if a race ends badly."""


class Finding(Struct, frozen=True, kw_only=True):
    """Cases with one reason; that is told for the first, the worst of the likeliest.

    `typical_ms` is the usual downtime of that case, whose `away_ms` are the worst.
    """

    level: Level
    reason: Reason
    cases: tuple[Case, ...]
    typical_ms: int = 0


class Survey(Struct, frozen=True, kw_only=True):
    """What was found, in how many cases."""

    steady: Steady
    placements: Placements
    racks: tuple[str, ...]
    single_cases: tuple[Case, ...]
    doubles: int
    findings: tuple[Finding, ...]
    design: DesignCheck = DesignCheck()

    @property
    def singles(self) -> int:
        """How many single faults were simulated from the present placement."""
        return len(self.single_cases)

    @property
    def mistakes(self) -> int:
        """How many mistakes the simulation and the design check have found."""
        simulated = sum(each.level is Level.MISTAKE for each in self.findings)
        return simulated + len(self.design.mistakes)


def survey(
    steady: Steady,
    racks: Mapping[str, tuple[str, ...]],
    spread: Spread,
    *,
    has_doubles: bool,
    only: Collection[str] | None = None,
) -> Survey:
    """Return what comes of every fault of a cluster, and of every two.

    With `only`, just of the single faults of these subjects in the present placement.
    """
    faults = [f for f in all_faults(steady, racks) if only is None or base_name(f.subject) in only]
    has_doubles = has_doubles and only is None
    singles = list(spread("single failures", lambda fault: judge(steady, (fault,), ()), faults))
    pairs = [
        (first, second)
        for place, second in enumerate(singles if has_doubles else ())
        for first in singles[:place]
        if can_meet(*first.faults, *second.faults)
    ]
    played = [pair for pair in pairs if can_differ(*pair)]
    batches = [played[at : at + BATCH] for at in range(0, len(played), BATCH)]
    doubles = chain(*spread("double failures", lambda batch: judge_pairs(steady, batch), batches))
    placements = find_placements(steady) if only is None else Placements((steady,), False)
    elsewhere = _from_other_placements(placements.found, racks, spread, singles)
    found = _gather([*_before_any_fault(steady), *singles, *elsewhere, *doubles])
    findings = _with_remedies(placements.found, found, spread)
    return Survey(
        steady=steady,
        placements=placements,
        racks=tuple(racks),
        single_cases=tuple(singles),
        doubles=len(pairs),
        findings=tuple(_with_typical_time(placements.found, each) for each in findings),
    )


def _from_other_placements(
    placements: Sequence[Steady],
    racks: Mapping[str, tuple[str, ...]],
    spread: Spread,
    present: Sequence[Case],
) -> Iterator[Case]:
    """Yield the single faults that do harm only after resources have moved.

    A service is let fail once on each node, and the machines fail in every placement.
    """
    played = {case.faults[0] for case in present}
    trials: list[tuple[int, Fault]] = []
    for place, steady in enumerate(placements[1:], start=1):
        for fault in all_faults(steady, racks):
            if fault.kind in _OF_MACHINES or (
                fault.kind is FaultKind.SERVICE and fault not in played
            ):
                played.add(fault)
                trials.append((place, fault))

    def judge_there(trial: tuple[int, Fault]) -> Case:
        return replace(judge(placements[trial[0]], (trial[1],), ()), placement=trial[0])

    def harms(case: Case) -> set[tuple[Faults, str]]:
        return {(case.faults, name) for name in (*case.effect.lost, *case.effect.twice)}

    known = {harm for case in present for harm in harms(case)}
    for case in spread("other placements", judge_there, trials):
        if harms(case) - known:
            known |= harms(case)
            yield case


def _with_typical_time(placements: Sequence[Steady], finding: Finding) -> Finding:
    case = finding.cases[0]
    if not case.effect.away_ms:
        return finding
    usual = play(replace(placements[case.placement], is_typical=True), case.faults).effect
    worst_ms = case.effect.longest_ms
    is_same = usual.away_ms.keys() == case.effect.away_ms.keys()
    return replace(finding, typical_ms=min(usual.longest_ms, worst_ms) if is_same else worst_ms)


def can_differ(first: Case, second: Case) -> bool:
    """Say whether two faults must be played: a stop or a device that nobody needs does no harm."""
    return not any(
        one.faults[0].kind in HIDDEN and one.faults[0].subject not in other.needed
        for one, other in ((first, second), (second, first))
    )


def judge_pairs(steady: Steady, pairs: Sequence[tuple[Case, Case]]) -> list[Case]:
    """Play double faults, of whose single ones all is known."""
    decisions = Decisions({one.faults[0]: one.restart for one in chain(*pairs) if one.restart})
    return [judge(steady, pair[0].faults + pair[1].faults, pair, decisions) for pair in pairs]


def judge(
    steady: Steady, faults: Faults, alone: Sequence[Case], decisions: Decisions | None = None
) -> Case:
    """Play a case. It gets a reason where it is worse than its faults are `alone`."""
    played = play(steady, faults, decisions)
    effect, reason = played.effect, None
    lost = tuple(n for n in effect.lost if not any(n in each.effect.lost for each in alone))
    is_longer = effect.longest_ms > max((each.effect.longest_ms for each in alone), default=0)
    unfenced = tuple(played.survivors[0].unfenced) if played.survivors else ()
    is_stuck = bool(unfenced) and faults[0].kind is FaultKind.CRASH
    race = None if alone else find_close_race(played)
    if set(effect.twice).difference(*(each.effect.twice for each in alone)):
        reason = why_twice(steady)
    elif lost:
        reason = why_lost(steady, played, lost)
    elif race is not None:
        reason = race
    elif is_stuck and not alone:  # Nothing runs there now, but the node never comes back.
        reason = find_unfenced(steady, played)
    elif is_longer and faults[0].kind is FaultKind.RETURN:
        reason = why_moved_back(steady, faults[0].subject, tuple(effect.away_ms))
    elif is_longer and not effect.lost and not effect.twice:
        reason = Reason(code="two-faults") if alone else why_interrupted(played)
    case = Case(faults=faults, effect=effect, reason=reason, newly_lost=lost, unfenced=unfenced)
    if race is not None:
        services = dict.fromkeys(map(steady.service_of, steady.copies))
        case = replace(case, at_risk=tuple(name for name in services if name not in effect.lost))
    if alone or not played.partitions:
        return case
    plan = played.partitions[0].first_plan if faults[0].kind is FaultKind.SERVICE else None
    return replace(
        case,
        needed=frozenset(name for each in played.partitions for name in each.needed),
        restart=plan if plan is not None and is_restart(steady, plan) else None,
    )


def _before_any_fault(steady: Steady) -> Iterator[Case]:
    for name, reason in why_never_there(steady):
        yield Case(faults=(), effect=Effect(lost=(name,)), reason=reason)


def _gather(cases: Iterable[Case]) -> list[Finding]:
    """Return the findings, the worst first."""
    groups: dict[tuple[str, str], tuple[Reason, list[Case]]] = {}
    for case in sorted(cases, key=_rank):
        if (reason := case.reason) is not None:
            groups.setdefault((reason.code, reason.subject), (reason, []))[1].append(case)
    found = [
        Finding(level=_level(equal[0], reason), reason=reason, cases=tuple(equal))
        for reason, equal in groups.values()
    ]
    return sorted(found, key=lambda each: list(Level).index(each.level))


def _rank(case: Case) -> tuple[int, ...]:
    effect = case.effect
    cuts = sum(fault.kind in CUTS for fault in case.faults)  # a crash is easier to follow
    harm = (-len(effect.twice), -len(effect.lost), case.placement, -effect.longest_ms)
    return len(case.faults), *harm, cuts


def _level(case: Case, reason: Reason) -> Level:
    if reason.is_mistake:
        return Level.MISTAKE
    if not (case.effect.lost or case.effect.twice or case.unfenced or case.at_risk):
        return Level.RECOVERED
    return Level.MISTAKE if reason.is_mistake is None and len(case.faults) < 2 else Level.LIMIT


def _with_remedies(
    placements: Sequence[Steady], found: Sequence[Finding], spread: Spread
) -> list[Finding]:
    """Add what was tried to help; findings with one remedy are one."""

    def remedy(place: int) -> str:
        case, resource = found[place].cases[0], found[place].reason.resource
        return find_remedy(placements[case.placement], case.faults, resource, case.newly_lost)

    places = [place for place, each in enumerate(found) if each.reason.resource][:REMEDIES_MAX]
    remedies = dict(zip(places, spread("remedies", remedy, places), strict=True))
    merged: dict[str | int, Finding] = {}
    for place, each in enumerate(found):
        advice = remedies.get(place)
        if not advice:
            merged[place] = each
        elif first := merged.get(advice):
            cases = sorted((*first.cases, *each.cases), key=_rank)
            merged[advice] = replace(first, cases=tuple(cases))
        else:
            merged[advice] = replace(each, reason=replace(each.reason, advice=advice))
    return list(merged.values())
