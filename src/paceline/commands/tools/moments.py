"""Moments as they are typed."""

from paceline.cib.dates import parse_date_ms
from paceline.commands.tools.exit_statuses import EXIT_USAGE
from paceline.commands.tools.options import ToolError
from paceline.model.values.numbers import clamped_int


def moment_ms(text: str, default_ms: int) -> int:
    """Return the moment that `--now` names. Raises ToolError where it names none."""
    if not text:
        return default_ms
    try:
        return clamped_int(text) * 1000 if text.isdecimal() else parse_date_ms(text.strip("'"))
    except ValueError as problem:
        raise ToolError(str(problem), EXIT_USAGE) from problem
