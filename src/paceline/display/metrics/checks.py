"""Metrics of the end-to-end checks."""

from collections.abc import Iterator, Sequence

from paceline.display.checks import check_state
from paceline.display.metrics.families import Family, gauge
from paceline.model.history import Episode
from paceline.model.snapshot import Snapshot
from paceline.services.checks.configured import read_checked
from paceline.services.checks.results import results_of, verdict_of


def check_families(cluster: Snapshot, episodes: Sequence[Episode]) -> Iterator[Family]:
    """Yield each check's state and last outage. `episodes` come newest last."""
    checks = [each.check for each in read_checked(cluster.configuration)]
    verdicts = [
        verdict for check in checks if (verdict := verdict_of(results_of(cluster.status, check)))
    ]
    yield gauge(
        "paceline_check_up",
        "1 if the end-to-end check gets a right answer within its timeout.",
        (({"resource": each.resource}, not each.problem) for each in verdicts),
    )
    yield gauge(
        "paceline_check_state",
        "1 for the present state of the end-to-end check.",
        (({"resource": each.resource, "state": check_state(each)}, 1) for each in verdicts),
    )
    yield gauge(
        "paceline_check_change_timestamp_seconds",
        "Time since when the end-to-end check has passed, or failed.",
        (({"resource": each.resource}, each.since_ms / 1000) for each in verdicts),
    )
    checked = {check.resource for check in checks}
    outages = (one for each in episodes for one in each.client_outages)
    last = {one.resource: one for one in outages if one.resource in checked}
    yield gauge(
        "paceline_check_last_outage_seconds",
        "Duration of the last outage that the end-to-end check saw.",
        (({"resource": name}, (one.ended_ms - one.began_ms) / 1000) for name, one in last.items()),
    )
