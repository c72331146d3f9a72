"""Build the snapshot with which a merged view begins: the base's, and what it takes from others.

`log.descendants` decides which members contribute. The merge needs the XML, which the log never
parses. So the base computes it here, and sends the result to all members.

A descendant contributes its configuration: the base has run with an old one that was never edited,
and a node returns with a newer version of it. Agents on the base's side may have stored permanent
node attributes meanwhile. Those were acknowledged and acted on, so they must stay. The attributes
of two sides cannot be mixed without knowing their meaning, because each side could name a different
primary. So if the base has changed any, its whole `<nodes>` section replaces the descendant's. The
descendant then saves and reports its own configuration, like every member that loses changes.

Elections have a rule by which they can be mixed (`model.elections`). So whichever configuration
wins, it gets the later elections of all contributors.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from paceline.cib.tree import get_configuration, get_section, parse_cib, serialize
from paceline.model.activation import ActiveRole
from paceline.model.elections import find_later_records
from paceline.model.errors import InvalidRequestError
from paceline.model.status import ChangeOrigin
from paceline.replica.log.ancestry import combine, descend, say_version
from paceline.replica.log.tables import ANSWERS_MAX, Photograph
from paceline.replica.member.requests.cib_root import (
    counted_from,
    node_attributes,
    stamp,
    with_node_attributes,
    with_nodes_of,
)
from paceline.replica.member.views.drbd_constraints import keep_drbd_primaries


def changes_only_nodes(before: bytes, after: bytes) -> bool:
    """Return whether two configurations are equal apart from their `<nodes>` sections."""
    try:
        return _without_nodes(before) == _without_nodes(after)
    except InvalidRequestError:
        return False


def _without_nodes(document: bytes) -> bytes:
    root = parse_cib(document)
    del get_section(root, "nodes")[:]
    return serialize(get_configuration(root))


def adopt_elections(
    base: Photograph, others: Sequence[Photograph], view: str, origin: ChangeOrigin
) -> Photograph:
    """Return the base's snapshot with the later elections of the others; itself if there are none.

    The result counts as one forced change, like that of `adopt_configuration`.
    """
    configuration = base.configuration
    for other in others:
        kept, theirs = node_attributes(configuration), node_attributes(other.configuration)
        if later := find_later_records(kept, theirs):
            configuration = with_node_attributes(configuration, later)
    if configuration == base.configuration:
        return base
    lineage = replace(base.core.lineage, forced=base.core.lineage.forced + 1)
    version = say_version(lineage, view)
    return replace(
        base,
        core=replace(base.core, lineage=lineage, version=version, last_change=origin),
        configuration=stamp(configuration, base.configuration, origin, origin.time_ms),
        ancestry=descend(base.ancestry, base.core.version, version, is_by_client=True),
        unedited=base.unedited and replace(base.unedited, has_node_changes=True),
    )


def _find_promoted(state: Photograph) -> dict[str, frozenset[str]]:
    return {
        resource: frozenset(each.node for each in records if each.role is ActiveRole.PROMOTED)
        for resource, records in state.activations
    }


def adopt_configuration(base: Photograph, other: Photograph, view: str, wall_ms: int) -> Photograph:
    """Return the base's snapshot with the configuration of the descendant, `other`.

    The result counts as one forced change on top of the base's lineage, because `view` is not
    opened yet. So it outranks both inputs. If the base keeps its own `<nodes>` or its DRBD primary,
    the result does not list the descendant among its ancestors, which makes the descendant save its
    configuration.
    """
    lineage = replace(base.core.lineage, forced=base.core.lineage.forced + 1)
    version, origin = say_version(lineage, view), other.core.last_change
    has_node_changes = base.unedited is not None and base.unedited.has_node_changes
    configuration, ancestry = other.configuration, combine(other.ancestry, base.ancestry)
    if has_node_changes:
        configuration, ancestry = with_nodes_of(configuration, base.configuration), base.ancestry
    if (turned := keep_drbd_primaries(configuration, _find_promoted(base))) != configuration:
        configuration, ancestry = turned, base.ancestry
    # A client that retries one of the adopted changes must be told that it was applied.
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
