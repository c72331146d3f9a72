"""Make the state in which a base has adopted a descendant's configuration (`log.descendants`).

Only the base computes it, and sends it to all. So releases need not agree on what a live record is.

An agent that ran on the base's side may have stored live records, such as the result of a database
election. Those were acknowledged and acted on, so they stay. Records of two histories are never
mixed: if the base has changed any, all of its records replace the descendant's, which is then saved
and reported like every copy that loses something.
"""

from msgspec.structs import replace

from paceline.cib.diff.preserve import with_comments
from paceline.cib.edit.live_records import keep_live_records, without_live_records
from paceline.cib.tree import get_configuration, parse_cib, serialize
from paceline.model.errors import InvalidRequestError
from paceline.replica.log.ancestry import combine, descend, say_version
from paceline.replica.log.entries import Unedited
from paceline.replica.log.tables import ANSWERS_MAX, Photograph
from paceline.replica.member.cib_root import counted_from, stamp


def changes_only_live_records(before: bytes, after: bytes) -> bool:
    """Say whether two configurations are equal apart from their live records."""
    try:
        old, new = (
            serialize(get_configuration(without_live_records(parse_cib(each))))
            for each in (before, after)
        )
    except InvalidRequestError:
        return False
    return old == new


def adopt_configuration(base: Photograph, other: Photograph, view: str, wall_ms: int) -> Photograph:
    """Return the base's state with the other's configuration, as a change before `view` opens."""
    lineage = replace(base.core.lineage, forced=base.core.lineage.forced + 1)
    version, origin = say_version(lineage, view), other.core.last_change
    has_live_changes = base.unedited is not None and base.unedited.has_live_changes
    configuration, ancestry = other.configuration, combine(other.ancestry, base.ancestry)
    if has_live_changes:
        root = parse_cib(configuration)
        keep_live_records(root, parse_cib(base.configuration))
        configuration, ancestry = with_comments(root, configuration), base.ancestry
    # A client that asks again for one of the adopted changes must hear that it was applied.
    known = dict(base.answers)
    answers = [
        (request_id, replace(answered, lineage=lineage))
        for request_id, answered in other.answers
        if answered.lineage is not None and request_id not in known
    ]
    configuration = counted_from(configuration, base.configuration)
    return replace(
        base,
        core=replace(base.core, lineage=lineage, version=version, last_change=origin),
        configuration=stamp(configuration, base.configuration, origin, wall_ms),
        ancestry=descend(ancestry, base.core.version, version, is_by_client=True),
        unedited=Unedited(version=other.core.version, has_live_changes=has_live_changes),
        answers=(*base.answers, *answers)[-ANSWERS_MAX:],
    )
