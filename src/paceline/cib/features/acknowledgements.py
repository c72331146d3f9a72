"""Acknowledged problems: one cluster property, which holds a JSON object by problem id.

They are in the configuration so that all nodes have them, also after a restart of the cluster.
"""

from collections.abc import Mapping, Sequence

import msgspec

from paceline.cib.edit.cluster_options import ACKNOWLEDGED
from paceline.cib.parse.options import own_value
from paceline.model.configuration import AttributeSet
from paceline.model.problem import Acknowledgement

UNTIL_MS_MAX = 253_370_764_800_000
"""The year 9999: a later date cannot be shown."""


def read_acknowledgements(sets: Sequence[AttributeSet], now_ms: int) -> dict[str, Acknowledgement]:
    """Return those that have not expired. A value that is not understood acknowledges nothing."""
    text = own_value(sets, ACKNOWLEDGED)
    try:
        stored = msgspec.json.decode(text, type=dict[str, Acknowledgement]) if text else {}
    except msgspec.DecodeError:
        return {}
    return {name: each for name, each in stored.items() if now_ms < each.until_ms < UNTIL_MS_MAX}


def as_properties(acknowledgements: Mapping[str, Acknowledgement]) -> dict[str, str]:
    """Return the cluster property that stores these; an empty value removes it."""
    ordered = dict(sorted(acknowledgements.items()))
    return {ACKNOWLEDGED: msgspec.json.encode(ordered).decode() if ordered else ""}
