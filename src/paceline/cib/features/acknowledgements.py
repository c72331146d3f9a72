"""Acknowledged problems: one cluster property, which holds a JSON object by problem id.

They are in the configuration so that all nodes have them, also after a restart of the cluster.
"""

from collections.abc import Mapping, Sequence

import msgspec

from paceline.cib.options.cluster_options import ACKNOWLEDGED
from paceline.cib.parse.options import own_value
from paceline.model.configuration import AttributeSet
from paceline.model.health.problem import Acknowledgement
from paceline.model.values.stored_json import parse_stored

DURATION_MS_MAX = 366 * 86_400_000
"""Every acknowledgement comes up for review at least once a year."""
CLOCKS_APART_MS = 86_400_000
"""The node on which it was made may be ahead of this one."""


def parse(text: str) -> dict[str, Acknowledgement]:
    """Return all that the property holds. Raises ValueError."""
    return parse_stored(text, dict[str, Acknowledgement])


def lasts_too_long(one: Acknowledgement, now_ms: int) -> bool:
    """Say whether it ends later than `problem ack` allows."""
    return one.until_ms > now_ms + DURATION_MS_MAX + CLOCKS_APART_MS


def read_acknowledgements(sets: Sequence[AttributeSet], now_ms: int) -> dict[str, Acknowledgement]:
    """Return those that are in force. A value that is not understood acknowledges nothing."""
    try:
        stored = parse(own_value(sets, ACKNOWLEDGED))
    except ValueError:
        return {}
    return {
        name: each
        for name, each in stored.items()
        if now_ms < each.until_ms and not lasts_too_long(each, now_ms)
    }


def as_properties(acknowledgements: Mapping[str, Acknowledgement]) -> dict[str, str]:
    """Return the cluster property that stores these; an empty value removes it."""
    ordered = dict(sorted(acknowledgements.items()))
    return {ACKNOWLEDGED: msgspec.json.encode(ordered).decode() if ordered else ""}
