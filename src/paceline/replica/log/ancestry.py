"""Track which versions a configuration descends from, so that no change is dropped silently.

Epochs order the configurations of one history, but say nothing about one from another history. For
example, two of three nodes with empty disks form a majority, and count epochs from 1 again. So when
one configuration replaces another in a merge, `is_ancestor` tells whether the loser's changes are
contained in the winner. If they are not, the loser is saved and reported.

An ancestry lists the last version that each view wrote, oldest first. It begins with `BLANK` if it
goes back to an empty disk. It is empty if release 0.3.1 or older made the last change.
"""

from paceline.replica.log.entries import Lineage

BLANK = "0.0"
"""The version of a node that has never had a configuration."""
VERSIONS_MAX = 200
"""The length of an ancestry. Only views with a change count, so this usually covers years."""
VERSION_ID_LENGTH = 8
"""How many characters of a view's id are in the versions that the view writes."""


def say_version(lineage: Lineage, view: str) -> str:
    """Return the version of a change made in this view: `EPOCH.NUMBER[+FORCED].VIEW`."""
    forced = f"+{lineage.forced}" if lineage.forced else ""
    return f"{lineage.epoch}.{lineage.number}{forced}.{view[:VERSION_ID_LENGTH]}"


def read_version(version: str) -> Lineage | None:
    """Return the lineage in a version, or None if it has another form, as `BLANK` has.

    Its `epoch_id` is the shortened id of the view that wrote the version.
    """
    epoch, _, rest = version.partition(".")
    count, _, view = rest.partition(".")
    number, _, forced = count.partition("+")
    if not (epoch.isdecimal() and number.isdecimal() and (forced or "0").isdecimal() and view):
        return None
    return Lineage(epoch=int(epoch), number=int(number), forced=int(forced or 0), epoch_id=view)


def is_blank(version: str, ancestry: tuple[str, ...]) -> bool:
    """Return whether a configuration has only what the daemons add by themselves."""
    return version == BLANK or ancestry == (BLANK,)


def descend(
    ancestry: tuple[str, ...], replaced: str, version: str, *, is_by_client: bool
) -> tuple[str, ...]:
    """Return the ancestry after a change from the version `replaced` to `version`.

    The new version replaces an earlier one of the same view. A blank configuration stays blank
    unless the change is a client's.
    """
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
    """Return whether a configuration with this ancestry contains all changes of `version`.

    Return None if that is not known, because the ancestry does not reach back far enough.
    """
    asked = read_version(version)
    known = [each for each in map(read_version, ancestry) if each is not None]
    if asked is None or not ancestry:
        return None
    for each in known:
        # A view's changes have one order, so a later version contains the earlier ones.
        is_later = (each.number, each.forced) >= (asked.number, asked.forced)
        if each.epoch_id == asked.epoch_id and is_later:
            return True
    return False if ancestry[0] == BLANK or asked > known[0] else None
