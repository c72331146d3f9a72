"""Metrics of PostgreSQL services."""

from collections.abc import Iterator

from paceline.display.databases import UNTIL_FENCED
from paceline.display.metrics.families import Family, gauge
from paceline.model.snapshot import Snapshot
from paceline.services.databases import read_databases


def database_families(cluster: Snapshot) -> Iterator[Family]:
    """Yield the state of replication, as each primary saw it at its last check."""
    databases = [x for x in read_databases(cluster.configuration, cluster.status) if x.is_observed]
    standbys = [({"resource": x.name, "node": n}, x, n) for x in databases for n in x.standbys]
    rows = [(labels, x.row(n)) for labels, x, n in standbys if n in x.running and x.row(n).state]
    yield gauge(
        "paceline_postgresql_commits_waiting",
        "1 if commits wait because too few standbys stream.",
        (({"resource": each.name}, each.do_commits_wait) for each in databases),
    )
    yield gauge(
        "paceline_postgresql_can_fail_over",
        "1 if the standbys are known to be able to elect a new primary.",
        (({"resource": each.name}, each.can_lose_primary) for each in databases),
    )
    yield gauge(
        "paceline_postgresql_standby_streaming",
        "1 if the standby streams from the primary, and replays what it receives.",
        ((labels, each.is_following(node)) for labels, each, node in standbys),
    )
    yield gauge(
        "paceline_postgresql_lag_bytes",
        "WAL that a connected standby has not replayed. An asynchronous failover can lose this, "
        f"{UNTIL_FENCED}.",
        ((labels, row.lag_bytes) for labels, row in rows),
    )
    yield gauge(
        "paceline_postgresql_lag_seconds",
        "Time that a connected standby took to replay recent WAL.",
        ((labels, row.lag_ms / 1000) for labels, row in rows),
    )
