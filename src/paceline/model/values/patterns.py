"""Regular expressions that users write."""

import re


def parse_pattern(text: str) -> re.Pattern[str]:
    """Return the pattern. Raises ValueError with the reason, whatever is wrong with the text."""
    try:
        return re.compile(text)
    except (re.error, OverflowError) as error:
        raise ValueError(str(error)) from error
    except RecursionError as error:
        raise ValueError("it is nested too deeply") from error
