"""Read what each node's watch has last got from the node's own server.

That is the one record of whether a server answers. The watch makes the score for the scheduler and
the failback of it. It reaches the marks and the successor through the routine examination.
"""

from collections.abc import Iterable, Mapping
from contextlib import suppress

from paceline.model.service.check_result import runs_checks
from paceline.model.service.observation import OBSERVATION_PREFIX, Observation, Sighting
from paceline.model.status import NodeStatus
from paceline.model.values.stored_json import parse_stored

OwnAnswers = Mapping[tuple[str, str], Sighting]
"""By node, and by the key of the check."""


def read_own_answers(nodes: Iterable[NodeStatus]) -> OwnAnswers:
    """The nodes must have their private attributes. A watch that has ended leaves no record."""
    return {
        (node.name, each.check): each
        for node in nodes
        if node.has_joined and runs_checks(node.attributes)
        for name, text in node.attributes
        if name.startswith(OBSERVATION_PREFIX)
        for each in _parse_sightings(text)
        if each.place == node.name
    }


def _parse_sightings(text: str) -> tuple[Sighting, ...]:
    with suppress(ValueError):
        return parse_stored(text, Observation).sightings
    return ()
