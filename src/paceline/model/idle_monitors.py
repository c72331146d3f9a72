"""The meta attribute that lets the monitor of a virtual IP rest while the kernel shows the address.

The monitor keeps its configured `interval`, and a node leaves out only the runs whose result it
knows. So Pacemaker, which does not know the attribute, notices a fault as soon as ever.
"""

from paceline.model.values.durations import parse_duration_ms

IDLE_INTERVAL = "paceline-idle-interval"
ACTION_META = "paceline_idle_interval"
"""Its name in the `meta` of a planned monitor. The value is in milliseconds."""


def idle_interval_ms(text: str) -> int:
    """Return the attribute's duration. It is 0, and so without effect, if the text is invalid."""
    try:
        return parse_duration_ms(text)
    except ValueError:
        return 0
