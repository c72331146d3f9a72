"""Make the state in which a base has adopted a descendant's configuration (`log.descendants`).

Only the base computes it, and sends it to all, because the log reads no configuration.

Agents on the base's side may have stored permanent node attributes, such as the result of a
database election. Those were acknowledged and acted on, so they stay. The attributes of two
histories are never mixed, because each could name another primary. So if the base has changed any,
its whole `<nodes>` section replaces the descendant's, whose copy is then saved and reported like
every copy that loses something.
"""

from msgspec.structs import replace

from paceline.cib.tree import get_configuration, get_section, parse_cib, serialize
from paceline.model.errors import InvalidRequestError
from paceline.replica.log.ancestry import combine, descend, say_version
from paceline.replica.log.tables import ANSWERS_MAX, Photograph
from paceline.replica.member.cib_root import counted_from, stamp, with_nodes_of


def changes_only_nodes(before: bytes, after: bytes) -> bool:
    """Say whether two configurations are equal apart from their `<nodes>` sections."""
    try:
        return _without_nodes(before) == _without_nodes(after)
    except InvalidRequestError:
        return False


def _without_nodes(document: bytes) -> bytes:
    root = parse_cib(document)
    del get_section(root, "nodes")[:]
    return serialize(get_configuration(root))


def adopt_configuration(base: Photograph, other: Photograph, view: str, wall_ms: int) -> Photograph:
    """Return the base's state with the other's configuration, as a change before `view` opens."""
    lineage = replace(base.core.lineage, forced=base.core.lineage.forced + 1)
    version, origin = say_version(lineage, view), other.core.last_change
    has_node_changes = base.unedited is not None and base.unedited.has_node_changes
    configuration, ancestry = other.configuration, combine(other.ancestry, base.ancestry)
    if has_node_changes:
        configuration, ancestry = with_nodes_of(configuration, base.configuration), base.ancestry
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
        unedited=base.unedited and replace(base.unedited, version=other.core.version),
        answers=(*base.answers, *answers)[-ANSWERS_MAX:],
    )
