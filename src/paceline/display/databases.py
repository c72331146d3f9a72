"""PostgreSQL services in words."""

from collections.abc import Collection, Iterator

from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.report import Phase, Report
from paceline.services.databases import Database

_ACTIVITIES = {
    Phase.RECOVERING: "recovering",
    Phase.REWINDING: "being rewound",
    Phase.COPYING: "being copied",
    Phase.WAITING: "waiting",
}
UNTIL_FENCED = "plus all that is written between the loss of contact and the fencing"
CUT_OFF_LOSS = "The lag and all that was written since the loss of contact would then be lost."
SIZE_UNITS = {"GB": 1 << 30, "MB": 1 << 20, "kB": 1 << 10, "B": 1}
"""As in PostgreSQL's settings."""


def activity_text(report: Report) -> str:
    """Return what a node does before it is a standby, such as "being copied from n1"."""
    return " ".join(filter(None, (_ACTIVITIES.get(report.phase), report.progress)))


def split_brain_text(database: Database) -> str:
    """Return a clause about the elections among which an administrator must choose."""
    nodes = " and ".join(each.node for each in database.split_brain)
    return (
        f"{nodes} were each made the primary without knowing of the other, so each may have "
        "commits that the other lacks"
    )


def loss_text(lag_bytes_max: int | None) -> str:
    """Return what a failover can lose in asynchronous mode."""
    lag = "any lag"
    if lag_bytes_max is not None:
        lag = f"the lag, at most {size_text(lag_bytes_max)} at the last monitor"
    return f"a failover can lose {lag}, {UNTIL_FENCED}"


def loss_without(
    database: Database, absent: Collection[str], *, is_uninformed: bool
) -> Iterator[str]:
    """Yield what it means for a database's commits that the cluster goes on without nodes.

    With `is_uninformed`, those may have gone on while the others were down.
    """
    name, policy, guarantee = database.name, database.policy, database.guarantee
    gone = " and ".join(each for each in policy.nodes if each in absent)
    left = {each for each in policy.nodes if each not in absent}
    if not (gone and left):
        return
    former = database.election.node if database.election else ""
    if database.primary in left or (former in left and not is_uninformed):
        yield f"{name}: no commit is lost."
    elif former in left and guarantee.nodes == (former,):
        yield f"{name}: no commit is lost, unless you have since promoted it on {gone}."
    elif policy.is_unlimited:
        yield f"{name}: all commits that are only on {gone} are lost, however many."
    elif is_uninformed or not guarantee.is_met_by(left):
        yield (
            f"{name}: the latest commits may be only on {gone}, so it may stay down until you give"
            f" them up:  paceline service switchover {name} {min(left)} --accept-data-loss"
        )
    elif guarantee.is_exact:
        yield f"{name}: no acknowledged commit is lost."
    else:
        yield f"{name}: {loss_text(policy.lag_bytes_max)}."
    if policy.mode is Mode.SYNCHRONOUS and len(left) <= policy.standbys_per_commit:
        yield (
            f"{name}: commits wait for a standby. To write without one:  paceline service update"
            f" {name} --mode adaptive"
        )


def size_text(size: int) -> str:
    """Return a number of bytes in the largest unit that divides it."""
    unit = next(name for name, step in SIZE_UNITS.items() if size % step == 0 and size >= step - 1)
    return f"{size // SIZE_UNITS[unit]}{unit}"


def parse_size(text: str) -> int:
    """Return the bytes in a size such as `1MB`. Raises ValueError."""
    number = text.rstrip("kKmMgGbB ")
    unit = text[len(number) :].strip().lower() or "b"
    steps = {name.lower(): step for name, step in SIZE_UNITS.items()}
    if not (number.isascii() and number.isdecimal() and len(number) < 10 and unit in steps):
        raise ValueError(f"'{text}' is not a size such as 1MB")
    return int(number) * steps[unit]
