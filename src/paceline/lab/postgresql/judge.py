"""Find violations in what the database servers told their clients. It knows nothing of Paceline."""

from collections.abc import Iterable
from dataclasses import dataclass
from itertools import combinations


@dataclass(frozen=True, slots=True, kw_only=True)
class Term:
    """A time during which a server was a writable primary, in seconds since 1970."""

    node: str
    first_s: float
    last_s: float


def find_terms(samples: Iterable[str]) -> list[Term]:
    """Return the terms in lines of the form `node|start of the postmaster|time|is primary`.

    A primary becomes a standby only by a restart. So one postmaster was a primary all the time
    between two such answers, also while it could not be asked. All nodes share one clock.
    """
    times: dict[tuple[str, str], list[float]] = {}
    for sample in samples:
        if sample.endswith("|t"):
            node, started, time_s, _ = sample.split("|")
            times.setdefault((node, started), []).append(float(time_s))
    return [
        Term(node=node, first_s=min(seen), last_s=max(seen)) for (node, _), seen in times.items()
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
