"""What only Paceline knows: of its daemon's loop and disk, of fail-overs and fencings."""

import math
from collections.abc import Container, Iterator, Mapping, Sequence

from paceline.display.metrics.families import Family, counter, gauge, histogram
from paceline.model.history import FAULT_KINDS, Episode, Outage, Span
from paceline.model.identifiers import base_name
from paceline.model.values.histogram import read_histogram

HISTOGRAMS = (
    (
        "loop-turns-ms",
        "loop_turn_seconds",
        "Duration of the iterations of the daemon's event loop.",
    ),
    (
        "journal-writes-ms",
        "journal_write_seconds",
        "Time until a journal write was synced to disk.",
    ),
)
COUNTERS = (
    ("loop-stalls", "loop_stalls_total", "Number of event loop stalls of 50 ms or more."),
    ("journal-bytes", "journal_written_bytes_total", "Bytes of records written to the journal."),
    ("journal-failures", "journal_failures_total", "Number of failed journal writes."),
    (
        "scheduler-restarts",
        "scheduler_restarts_total",
        "Number of restarts of the scheduler process.",
    ),
    (
        "send-retries",
        "send_retries_total",
        "Number of times that sending a message to Corosync had to be retried.",
    ),
)
GAUGES = (
    ("inbox", "events_waiting", "Events that the daemon has not handled yet."),
    ("operations-running", "operations_running", "Number of agent operations in progress."),
)
"""The name in `status --internals`, that of the metric, what it is."""


def daemon_families(internals: Mapping[str, str]) -> Iterator[Family]:
    """Yield the daemon's figures, as far as its release has them. Raises ValueError."""
    for key, name, text in HISTOGRAMS:
        if key in internals:
            yield histogram(f"paceline_{name}", text, read_histogram(internals[key]))
    for make, table in ((counter, COUNTERS), (gauge, GAUGES)):
        for key, name, text in table:
            if key in internals:
                yield make(f"paceline_{name}", text, int(internals[key]))


def fail_over_families(episodes: Sequence[Episode]) -> Iterator[Family]:
    """Yield, for each kind of cause, the newest episode in which a service came back."""
    name = "paceline_last_failover"
    last = {
        _cause_of(each): each
        for each in episodes
        if each.ended_ms and not each.is_cut and any(map(_is_measured, each.outages))
    }.items()
    ends = (({"cause": cause}, each.ended_ms / 1000) for cause, each in last)
    yield gauge(f"{name}_timestamp_seconds", "Time when the last failover ended, by cause.", ends)
    lengths = (({"cause": cause}, (each.ended_ms - each.began_ms) / 1000) for cause, each in last)
    yield gauge(
        f"{name}_duration_seconds",
        "Duration of the last failover, from its cause until the cluster was idle.",
        lengths,
    )
    steps = (
        ({"cause": cause, "step": step}, took_ms / 1000)
        for cause, each in last
        for step, took_ms in each.phases
    )
    yield gauge(f"{name}_step_seconds", "Duration of each step of the last failover.", steps)


def recorded_family(spans: Sequence[Span]) -> Family:
    """Return since when the metrics from this node's history lack nothing."""
    return gauge(
        "paceline_history_complete_since_timestamp_seconds",
        "Time since when this node has recorded everything. It may have missed earlier outages.",
        (({}, each.began_ms / 1000) for each in spans[-1:]),
    )


def _is_measured(outage: Outage) -> bool:
    return bool(outage.ended_ms) and not outage.is_upper_bound


def outage_family(episodes: Sequence[Episode], resources: Container[str] | None) -> Family:
    """Return the last outage of each configured resource; of all, if `resources` is unknown."""
    outages = (
        (
            {"resource": one.resource, "role": "promoted" if one.is_promotion else "started"},
            (one.ended_ms - one.began_ms) / 1000,
        )
        for each in reversed(episodes)
        for one in reversed(each.outages)
        if _is_measured(one) and (resources is None or base_name(one.resource) in resources)
    )
    return gauge(
        "paceline_last_outage_seconds", "Duration of the last outage of each resource.", outages
    )


def _cause_of(episode: Episode) -> str:
    """Return the kind of its first fault: one may join an episode that a change has begun."""
    return next((each.kind for each in episode.causes if each.kind in FAULT_KINDS), episode.kind)


def fencing_family(fenced_ms: Mapping[str, int], nodes: Sequence[str], now_ms: int) -> Family:
    """Return how long ago fencing was seen to work for each node."""
    ages = {node: max(0, now_ms - at_ms) / 1000 for node, at_ms in fenced_ms.items()}
    series = (({"node": node}, ages.get(node, math.inf)) for node in (*nodes, *ages))
    text = "Time since the node was last fenced by a device or its watchdog; +Inf if never."
    return gauge("paceline_last_fencing_age_seconds", text, series)
