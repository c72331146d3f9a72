"""Decide whether a configuration test has failed only for what a standby cannot have."""

import re
from collections.abc import Iterable

_WARNING = re.compile(r"\[(\w+:)?(warn|warning|notice)\]|\bWarning:", re.IGNORECASE)


def is_excused(output: str, excuses: Iterable[str]) -> bool:
    """Say whether an error names one of the excuses. Warnings and parts of names do not count."""
    errors = "\n".join(line for line in output.splitlines() if not _WARNING.search(line))
    return any(re.search(rf"(?<![\w.-]){re.escape(x)}(?![\w-]|\.\w)", errors) for x in excuses)
