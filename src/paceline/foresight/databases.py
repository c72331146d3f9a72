"""What a PostgreSQL service needs besides a promoted instance: standbys that stream."""

from collections.abc import Collection, Iterator

from paceline.foresight.events import set_attributes
from paceline.foresight.outage import ExpectedOutage
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.standby import FORCED_SCORE, NO_SCORE, PRIMARY_SCORE, STANDBY_SCORE
from paceline.model.snapshot import Snapshot
from paceline.services.databases import Database, read_databases

DATABASE_SCORES = (STANDBY_SCORE, PRIMARY_SCORE, FORCED_SCORE)
"""The promotion scores of a standby, of the primary, and of a forced promotion."""
STOP_PAUSE_MS, LOSS_PAUSE_MS = 2_000, 10_000
"""Until an adaptive primary goes on without a standby that has stopped, or that was fenced. After
a fencing it may take until its next monitor."""


def find_waiting_commits(
    now: Snapshot, then: Snapshot, unfenced: Collection[str]
) -> Iterator[ExpectedOutage]:
    """Yield each database that takes writes now, and then has a primary with too few standbys.

    If its commits go on by themselves, `away_ms` counts from when the cluster has acted.
    """
    present = {each.name: each for each in read_databases(now.configuration, now.status)}
    for database in read_databases(then.configuration, then.status) if present else ():
        before = present.get(database.name)
        if before is None or not before.primary or before.do_commits_wait:
            continue
        broken = {x for x in before.running if before.is_observed and _is_broken(before, x)}
        copies = len(database.running - broken)
        needed = database.policy.standbys_per_commit
        if not 0 < copies <= needed:
            continue
        gone = sorted(before.running - broken - database.running)
        if database.policy.mode is Mode.SYNCHRONOUS:
            why = f"commits wait, because they need {needed + 1} nodes and {copies} would be left"
            yield ExpectedOutage(database.name, True, None, why=why)
        elif copies + len(gone) > needed and before.primary not in gone:
            if stuck := [each for each in gone if each in unfenced]:
                why = f"commits wait until {', '.join(stuck)} is fenced"
                yield ExpectedOutage(database.name, True, None, why=why)
            else:
                is_lost = any(x.is_fenced for x in then.status.nodes if x.name in gone)
                pause_ms = LOSS_PAUSE_MS if is_lost else STOP_PAUSE_MS
                yield ExpectedOutage(database.name, True, pause_ms)


def without_unfit_successors(now: Snapshot, then: Snapshot, lost: Collection[str]) -> Snapshot:
    """Return `then` without the scores of the standbys that cannot replace a lost primary."""
    for database in read_databases(now.configuration, now.status):
        for node in find_unfit_successors(now, database.top) if database.primary in lost else ():
            then = set_attributes(then, node, {f"master-{database.name}": str(NO_SCORE)})
    return then


def _is_broken(database: Database, node: str) -> bool:
    return node != database.primary and not database.is_streaming(node)


def find_unfit_successors(now: Snapshot, resource: str) -> dict[str, str]:
    """Return why each standby of a database would not be promoted if the primary were lost."""
    for database in read_databases(now.configuration, now.status):
        if resource == database.top and database.primary:
            faults = database.disk_faults
            unfit = {node: faults[node].text for node in database.standbys if node in faults}
            if database.can_lose_primary:
                return unfit
            why = f"too few standbys are known to have the commits of {database.primary}"
            return dict.fromkeys(database.standbys, next(iter(unfit.values()), why)) | unfit
    return {}


def find_lagging(now: Snapshot, leaving: str) -> Iterator[str]:
    """Yield a clause for each standby that has to follow before a node can leave, and does not."""
    for database in read_databases(now.configuration, now.status):
        for node in database.standbys if database.is_observed else ():
            is_needed = node != leaving and leaving in database.running
            if is_needed and node in database.running and not database.is_following(node):
                yield f"the standby of {database.name} on {node} does not follow its primary"
