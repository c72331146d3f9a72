"""Find violations in what the database servers told their clients. It knows nothing of Paceline."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import combinations

STALE_S_MAX = 30
"""A primary that was paused and replaced must be gone this long after its resumption. Nothing can
end it before it runs again. Commits that it acknowledges meanwhile count like all others."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Resumption:
    """The end of a pause during which a node was replaced, in seconds since 1970."""

    node: str
    at_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Term:
    """A time during which a server was a writable primary, in seconds since 1970."""

    node: str
    first_s: float
    last_s: float


def find_terms(samples: Iterable[str], resumptions: Sequence[Resumption] = ()) -> list[Term]:
    """Return the terms in lines of the form `node|start of the postmaster|time|is primary`.

    A primary becomes a standby only by a restart. So one postmaster was a primary all the time
    between two such answers, also while it could not be asked, unless it was paused. All
    nodes share one clock.
    """
    times: dict[tuple[str, str, int], list[float]] = {}
    for sample in samples:
        if sample.endswith("|t"):
            node, started, time_s, _ = sample.split("|")
            ages_s = [float(time_s) - x.at_s for x in resumptions if x.node == node]
            ages_s = [age_s for age_s in ages_s if age_s >= 0]
            if all(age_s > STALE_S_MAX for age_s in ages_s):
                times.setdefault((node, started, len(ages_s)), []).append(float(time_s))
    return [
        Term(node=node, first_s=min(seen), last_s=max(seen)) for (node, *_), seen in times.items()
    ]


def find_silent(nodes: Iterable[str], samples: Iterable[str], since_s: float) -> set[str]:
    """Return the nodes without a sample from `since_s` or later."""
    rows = (sample.split("|") for sample in samples)
    return set(nodes) - {row[0] for row in rows if len(row) == 4 and float(row[2]) >= since_s}


def find_violations(
    acknowledged: Iterable[str], stored: dict[str, set[str]], terms: Iterable[Term]
) -> list[str]:
    """Return the violations, given the ids that clients saw committed and those on each node."""
    found, wanted = [], set(acknowledged)
    for node, ids in stored.items():
        if lost := wanted - ids:
            found.append(f"{node} lacks {len(lost)} acknowledged commits, such as {min(lost)}")
    for one, other in combinations(terms, 2):
        overlap_s = min(one.last_s, other.last_s) - max(one.first_s, other.first_s)
        if overlap_s >= 0:
            found.append(f"{one.node} and {other.node} were both primaries for {overlap_s:.1f} s")
    return found
