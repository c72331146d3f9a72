"""One case: who is left after its faults, what they do, what is away and for how long."""

from collections.abc import Iterable, Mapping, Sequence

from msgspec import Struct

from paceline.foresight.databases import find_waiting_commits
from paceline.foresight.survey.decisions import Decisions
from paceline.foresight.survey.faults import CUTS, FaultKind, Faults, dead_nodes, subjects
from paceline.foresight.survey.partition import Partition, Turn
from paceline.foresight.survey.ring import Side
from paceline.foresight.survey.steady import Copy, Steady, service_name


class Effect(Struct, frozen=True, kw_only=True):
    """What becomes of services: `lost` until a person acts, `twice` there, away for `away_ms`."""

    lost: tuple[str, ...] = ()
    twice: tuple[str, ...] = ()
    away_ms: Mapping[str, int] = {}
    taken_over: tuple[str, ...] = ()
    """Those of `away_ms` that their successor starts, without fencing."""
    waiting: Mapping[str, str] = {}
    """The databases that run, and whose commits wait for a standby; with why, if that lasts."""

    @property
    def longest_ms(self) -> int:
        """How long the last one is away, of those that come back."""
        return max(self.away_ms.values(), default=0)


class Played(Struct, frozen=True, kw_only=True):
    """A case at its end. `survivors` are those of the `partitions` that were not shot."""

    faults: Faults
    effect: Effect
    partitions: tuple[Partition, ...]
    survivors: tuple[Partition, ...]


def play(steady: Steady, faults: Faults, decisions: Decisions | None = None) -> Played:
    """Return what comes of faults that happen at the same time."""
    decisions = decisions or Decisions()
    sides = _sides(steady, faults)
    has_device = not subjects(faults, FaultKind.QUORUM_DEVICE)
    favoured = steady.ring.device_side(sides) if has_device else ()
    partitions = sorted(
        (Partition(steady, faults, side, decisions, has_device=side == favoured) for side in sides),
        key=lambda each: (not each.snapshot.status.is_quorate, -len(each.side)),
    )
    for each in partitions:
        may_shoot = each.snapshot.status.is_quorate or steady.options.no_quorum_policy == "ignore"
        if may_shoot or not set(each.side) <= set(partitions[0].fenced):
            each.settle(is_thorough=len(faults) == 1)
    survivors = _survivors(partitions)
    effect = _effect(steady, faults, survivors)
    if effect.lost:  # A double fault is followed only until all is back.
        for each in survivors:
            each.settle(is_thorough=True)
        effect = _effect(steady, faults, survivors)
    for name in subjects(faults, FaultKind.RETURN):
        can_return = survivors and not effect.lost
        effect = _return(steady, faults, survivors[0], name, effect) if can_return else Effect()
    return Played(faults=faults, effect=effect, partitions=tuple(partitions), survivors=survivors)


def has_no_link(steady: Steady, faults: Faults) -> bool:
    """Say whether no member hears another."""
    return 0 < len(steady.ring.links) == len(subjects(faults, FaultKind.LINK))


def broken_copies(faults: Faults) -> tuple[Copy, ...]:
    """Return the services that broke, with their nodes."""
    return tuple(Copy(f.subject, f.nodes[0]) for f in faults if f.kind is FaultKind.SERVICE)


def _sides(steady: Steady, faults: Faults) -> list[Side]:
    alive = [name for name in steady.online if name not in dead_nodes(faults)]
    if has_no_link(steady, faults):
        return [(name,) for name in alive]
    sides: dict[tuple[bool, ...], Side] = {}
    for name in alive:
        place = tuple(name in fault.nodes for fault in faults if fault.kind in CUTS)
        sides[place] = (*sides.get(place, ()), name)
    return list(sides.values())


def _survivors(partitions: Sequence[Partition]) -> tuple[Partition, ...]:
    """Who is switched off shoots no more; those who shoot at the same moment all hit."""
    alive = tuple(partitions)
    off: set[str] = set()
    for moment in sorted({at_ms for each in partitions for at_ms in each.fenced.values()}):
        for each in alive:
            off |= {n for n, at_ms in each.fenced.items() if at_ms == moment and n not in each.side}
        alive = tuple(each for each in alive if not set(each.side) <= off)
    return alive


def _return(steady: Steady, faults: Faults, rest: Partition, name: str, crash: Effect) -> Effect:
    """Return what the return of a node costs, beyond its crash."""
    rest.take_back(name)
    rest.settle(is_thorough=True)
    both = _effect(steady, faults, (rest,))
    more = {service: ms - crash.away_ms.get(service, 0) for service, ms in both.away_ms.items()}
    return Effect(lost=both.lost, away_ms={service: ms for service, ms in more.items() if ms})


def _effect(steady: Steady, faults: Faults, survivors: Sequence[Partition]) -> Effect:
    """What is on a node that ends up off counts as away from the fault on."""
    alive = {name for each in survivors for name in each.side} | set(steady.remotes)
    alive -= set(dead_nodes(faults))
    broken = broken_copies(faults)
    ended = {
        copy: Turn(0, copy, is_up=False)
        for copy in steady.copies
        if steady.machine_of(copy.node) not in alive or Copy(copy.resource, copy.node) in broken
    }
    turns = [
        turn
        for each in survivors
        for turn in each.turns
        # A remote node obeys one side only: the strongest.
        if each is survivors[0] or turn.copy.node in each.side
    ]
    lost, away_ms = _count(steady, [*ended.values(), *sorted(turns, key=lambda turn: turn.at_ms)])
    serving = [copy for copy in steady.copies if copy not in ended]
    twice = dict.fromkeys(name for each in survivors for name in _twice(steady, serving, each))
    taken = tuple(name for each in survivors for name in each.taken_over if name in away_ms)
    waiting: dict[str, str] = {}
    for main in survivors[:1]:
        for wait in find_waiting_commits(steady.snapshot, main.snapshot, main.unfenced):
            name = service_name(wait.resource, is_promoted=True)
            if name not in lost and wait.away_ms is None:
                waiting[name], lost = wait.why, (*lost, name)
                away_ms.pop(name, None)
            elif name not in lost and name not in away_ms:
                waiting[name], away_ms[name] = "", main.now_ms + (wait.away_ms or 0)
    return Effect(lost=lost, twice=tuple(twice), away_ms=away_ms, taken_over=taken, waiting=waiting)


def _count(steady: Steady, turns: Iterable[Turn]) -> tuple[tuple[str, ...], dict[str, int]]:
    """Return the services of which no copy is left, and for how long others had none."""
    serving: dict[str, set[Copy]] = {}
    for copy in steady.copies:
        serving.setdefault(steady.service_of(copy), set()).add(copy)
    since_ms: dict[str, int] = {}
    away_ms = dict.fromkeys(serving, 0)
    for at_ms, copy, is_up in turns:
        for name in [steady.service_of(copy)] if copy.resource else serving:
            if name not in serving:
                continue
            if is_up:
                serving[name].add(copy)
                away_ms[name] += at_ms - since_ms.pop(name, at_ms)
                continue
            there = {each for each in serving[name] if each.node == copy.node}
            serving[name] -= {copy} if copy.resource else there
            if not serving[name]:
                since_ms.setdefault(name, at_ms)
    lost = tuple(name for name in serving if name in since_ms)
    return lost, {name: ms for name, ms in away_ms.items() if ms and name not in since_ms}


def _twice(steady: Steady, serving: Sequence[Copy], partition: Partition) -> list[str]:
    """Return what a side starts while a member that it does not see may still run it."""
    unseen = set(steady.online) - set(partition.side) - set(partition.fenced)
    theirs = {steady.service_of(c) for c in serving if steady.machine_of(c.node) in unseen}
    started = (steady.service_of(turn.copy) for turn in partition.turns if turn.is_up)
    unguarded = steady.sole - steady.stateless
    return [name for name in started if name in theirs and name in unguarded]
