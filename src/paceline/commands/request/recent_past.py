"""Fetch the recent changes of the configuration, and the reasons for recent fencings.

They only add to an answer about the present. What cannot be read, or not by this user, is left out.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import chain, islice

from paceline.commands.request.contract import Ports
from paceline.commands.request.history import Source
from paceline.history.changes import BEFORE_FAILURE_MS_MAX, changes_of
from paceline.history.lookup import find_fencing, has_fencing
from paceline.model.config_change import ConfigChange
from paceline.model.errors import InvalidRequestError
from paceline.model.history import Episode, Fencing

VERSIONS_MAX, BYTES_MAX = 20, 500_000
"""Each one is parsed, and the web UI asks again and again while a problem lasts."""


def recent_changes(ports: Ports, document: bytes, first_failed_ms: int) -> tuple[ConfigChange, ...]:
    """Return the changes that led to the live `document`, newest first.

    They reach back far enough to explain a failure at `first_failed_ms`.
    """
    found: list[ConfigChange] = []
    if ports.cib.is_live:
        versions = chain([(0, document)], islice(kept_versions(ports, BYTES_MAX), VERSIONS_MAX))
        with suppress(InvalidRequestError, OSError):
            found.extend(changes_of(versions, since_ms=first_failed_ms - BEFORE_FAILURE_MS_MAX))
    return tuple(found)


def kept_versions(ports: Ports, bytes_max: int) -> Iterator[tuple[int, bytes]]:
    """Yield this node's numbered checkpoints, newest first, until `bytes_max` are read."""
    checkpoints = ports.open_checkpoints()
    for each in reversed(checkpoints.all_kept()):
        if bytes_max <= 0 or (kept := checkpoints.read(each.number)) is None:
            return
        bytes_max -= len(kept)
        yield each.number, kept


def find_last_fencing(source: Source, episodes: Sequence[Episode], node: str) -> Fencing | None:
    """Return a node's last fencing among the `episodes` of one source, which are newest last."""
    with suppress(InvalidRequestError):
        for head in reversed(episodes):
            episode = source.past.episode(head.number) if has_fencing(head, node) else None
            if found := episode and find_fencing(episode, node, source.name_of(head)):
                return found
    return None
