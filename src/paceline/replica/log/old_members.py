"""Decide which side goes on if a member's release is too old to share a view with this one.

A release applies the rules of its own feature level and of the one before. An older daemon does not
know that, and forms a view with whatever Hellos it gets. So the newer members have to see to it
that only one side goes on (`member.views.mixed_releases`).

They can keep the older daemons out if those need their help for any view. They then send Hellos for
a process group without those daemons, which cancels their earlier Hellos on every member. If the
older daemons can form a view by themselves, the newer ones must exit instead.
"""

from collections.abc import Sequence

from paceline.replica.log.durability import pick_base
from paceline.replica.log.entries import FEATURE_LEVEL, Hello
from paceline.replica.log.views import holds_majority


def find_too_old(hellos: Sequence[Hello]) -> tuple[Hello, ...]:
    """Return the members whose rules this release cannot apply."""
    return tuple(hello for hello in hellos if hello.level < FEATURE_LEVEL - 1)


def can_keep_out(hellos: Sequence[Hello], too_old: Sequence[Hello]) -> bool:
    """Return whether the members that are too old get no view with quorum unless the others help.

    They get one if they need no snapshot from the others, if they may exclude the others as silent,
    or if a member of the release before this one accepts them.
    """
    digest = pick_base(hellos).digest
    return not (
        any(hello.digest == digest or hello.was_quorate for hello in too_old)
        or holds_majority(list(hellos), [hello.node_id for hello in too_old])
        or any(hello.level == FEATURE_LEVEL - 1 for hello in hellos)
    )
