"""Find the steps in which one product did more harm than the other. Pure."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum

from paceline.lab.campaign.copies import Copy, overlaps
from paceline.lab.comparison.procedures import CLONED


class Harm(StrEnum):
    """A kind of harm. The value is its text in a report."""

    TWICE = "ran twice"
    FENCED = "fenced"
    STOPPED = "interrupted"
    DOWN = "left down"
    REFUSED = "failed"
    UNSETTLED = "did not settle"


@dataclass(frozen=True, slots=True, kw_only=True)
class Effect:
    """What one step did. A promoted role counts as a service of its own.

    `ended` has a service for each copy that ended, for whatever reason. `running` has the service
    and the node of each copy that ran when the cluster had settled. `error` is the message of a
    step that failed.
    """

    ended: tuple[str, ...] = ()
    running: tuple[tuple[str, str], ...] = ()
    twice: tuple[str, ...] = ()
    fenced: tuple[str, ...] = ()
    error: str = ""
    is_settled: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class Difference:
    """Harm that only one product did, in the step with this index in its episode."""

    index: int
    harm: Harm
    subjects: tuple[str, ...]

    def __str__(self) -> str:
        """Return the harm and what suffered it."""
        return f"{self.harm}: {', '.join(self.subjects)}"


def role_name(service: str) -> str:
    """Return the name under which a service's promoted role is counted."""
    return f"promoted {service}"


def observe(copies: Sequence[Copy], *, since_ms: int) -> Effect:
    """Return what happened to these copies from `since_ms` on."""
    singles = [copy for copy in copies if copy.is_promoted or _name(copy) not in CLONED]
    ended = [copy for copy in copies if copy.ended_ms is not None and copy.ended_ms >= since_ms]
    return Effect(
        ended=tuple(sorted(map(_name, ended))),
        running=tuple(sorted((_name(copy), copy.node) for copy in copies if copy.ended_ms is None)),
        twice=tuple(_name(copy) for copy, _ in overlaps(singles) if copy.begun_ms >= since_ms),
    )


def _name(copy: Copy) -> str:
    service = copy.service.partition(":")[2]
    return role_name(service) if copy.is_promoted else service


def find_differences(ours: Sequence[Effect], theirs: Sequence[Effect]) -> Iterator[Difference]:
    """Yield the harm in `ours` that `theirs` lacks. Both are the steps of one episode.

    Interruptions and fencings are added up from the episode's start: a product that has already
    moved a service has no need to move it in a later step. If `theirs` kept restarting services,
    what ran at the timeout cannot be compared, nor what ended in that step and the next.
    """
    ended: Counter[str] = Counter()
    fenced = 0
    for index, (our, their) in enumerate(zip(ours, theirs, strict=True)):
        fenced += len(our.fenced) - len(their.fenced)
        down, more_ended = Counter[str](), Counter[str]()
        if their.is_settled:
            down = Counter(x for x, _ in their.running) - Counter(x for x, _ in our.running)
        if all(each.is_settled for each in theirs[max(0, index - 1) : index + 1]):
            ended.update(our.ended)
            ended.subtract(their.ended)
            more_ended = Counter(our.ended) - Counter(their.ended)
        found = {
            Harm.TWICE: {*our.twice} - {*their.twice},
            Harm.FENCED: {*our.fenced} if fenced > 0 else set(),
            Harm.STOPPED: {name for name in more_ended if ended[name] > 0},
            Harm.DOWN: {*down},
            Harm.REFUSED: {our.error} if our.error and not their.error else set(),
            Harm.UNSETTLED: {"the cluster"} if their.is_settled and not our.is_settled else set(),
        }
        for harm, subjects in found.items():
            if subjects:
                yield Difference(index=index, harm=harm, subjects=tuple(sorted(subjects)))
