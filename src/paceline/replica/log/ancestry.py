"""The versions that a configuration descends from, so that no other one is dropped silently.

Epochs order the copies of one history. They say nothing about a copy from another: two blank disks
of three form a majority, and count from 1 again.

An ancestry lists the last version that each view wrote, oldest first. It begins with `BLANK` if it
goes back to an empty disk. It is empty if the last change was made below feature level 5.
"""

from paceline.replica.log.entries import Lineage

WITH_ANCESTRY = 5
"""From this feature level on, changes are added to the ancestry."""
BLANK = "0.0"
"""The version of a node that has never had a configuration."""
VERSIONS_MAX = 200
"""Only views with a change count, so this usually reaches back for years."""
VERSION_ID_LENGTH = 8
"""How much of a view's name is in the version of what was written in it."""


def say_version(lineage: Lineage, view: str) -> str:
    """Return the name of the content that a change in this view makes: `EPOCH.NUMBER.VIEW`."""
    forced = f"+{lineage.forced}" if lineage.forced else ""
    return f"{lineage.epoch}.{lineage.number}{forced}.{view[:VERSION_ID_LENGTH]}"


def read_version(version: str) -> Lineage | None:
    """Return how far the content of this version is, None where it is no version."""
    epoch, _, rest = version.partition(".")
    count, _, view = rest.partition(".")
    number, _, forced = count.partition("+")
    if not (epoch.isdecimal() and number.isdecimal() and (forced or "0").isdecimal() and view):
        return None
    return Lineage(epoch=int(epoch), number=int(number), forced=int(forced or 0), epoch_id=view)


def is_blank(version: str, ancestry: tuple[str, ...]) -> bool:
    """Say whether a configuration has nothing but what the daemons add by themselves."""
    return version == BLANK or ancestry == (BLANK,)


def descend(
    ancestry: tuple[str, ...], replaced: str, version: str, *, is_by_client: bool
) -> tuple[str, ...]:
    """Return the ancestry after a change from the version `replaced` to `version`."""
    if is_blank(replaced, ancestry):
        return (BLANK, version) if is_by_client else (BLANK,)
    first, *later = ancestry or (replaced,)
    view = version.rpartition(".")[2]
    kept = (each for each in later if each.rpartition(".")[2] != view)
    return (first, *kept, version)[-VERSIONS_MAX:]


def combine(ancestry: tuple[str, ...], other: tuple[str, ...]) -> tuple[str, ...]:
    """Return an ancestry with the versions of another one that it is known to lack."""
    return (*ancestry, *(each for each in other if is_ancestor(each, ancestry) is False))


def is_ancestor(version: str, ancestry: tuple[str, ...]) -> bool | None:
    """Say whether a configuration has all changes of `version`; None if that is not known."""
    asked = read_version(version)
    known = [each for each in map(read_version, ancestry) if each is not None]
    if asked is None or not ancestry:
        return None
    for each in known:
        # The changes of one view have one order, and every copy has a beginning of it.
        is_later = (each.number, each.forced) >= (asked.number, asked.forced)
        if each.epoch_id == asked.epoch_id and is_later:
            return True
    return False if ancestry[0] == BLANK or asked > known[0] else None
