"""Check the value of a cluster property."""

from paceline.cib.edit.operations import interval_ms_or_none
from paceline.cib.edit.option_messages import quoted_sorted
from paceline.cib.options.cluster_options import ClusterOption, Kind
from paceline.model.values.booleans import BOOLEANS
from paceline.model.values.scores import parse_score

_RECENT_CHOICES = {"no-quorum-policy": ("fence",)}
"""Values that are understood beside those that are offered."""


def is_valid(option: ClusterOption, value: str) -> bool:
    """Say whether the option can have this value."""
    match option.kind:
        case Kind.BOOLEAN:
            return value.lower() in BOOLEANS
        case Kind.INTEGER:
            return _is_integer(value) or value in ("INFINITY", "-INFINITY", "+INFINITY")
        case Kind.PERCENTAGE:
            return value.endswith("%") and _is_integer(value[:-1])
        case Kind.SCORE:
            return _is_score(value)
        case Kind.TIME:
            return interval_ms_or_none(value) is not None or value == "-1"
        case Kind.CHOICE:
            return value in option.choices or value in _RECENT_CHOICES.get(option.name, ())
        case Kind.TEXT:
            return True


def allowed_words(option: ClusterOption) -> str:
    """Return how a message describes the values that the option can have."""
    match option.kind:
        case Kind.BOOLEAN:
            return f"a pacemaker boolean value: {quoted_sorted(BOOLEANS)}"
        case Kind.INTEGER:
            return "an integer or INFINITY or -INFINITY"
        case Kind.PERCENTAGE:
            return "a non-negative integer followed by '%' (e.g. 0%, 50%, 200%, ...)"
        case Kind.SCORE:
            return "an integer or INFINITY or -INFINITY"
        case Kind.TIME:
            return "time interval (e.g. 1, 2s, 3m, 4h, PT1H2M3S, ...)"
        case Kind.CHOICE:
            return ", ".join(f"'{choice}'" for choice in sorted(option.choices))
        case Kind.TEXT:
            return "a string"


def _is_integer(text: str) -> bool:
    return text.lstrip("+-").isdecimal()


def _is_score(text: str) -> bool:
    try:
        parse_score(text)
    except ValueError:
        return False
    return True
