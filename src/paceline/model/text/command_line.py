"""Split one command into its arguments as a shell does, also if it was pasted on several lines."""

import re
import shlex

_QUOTED_OR_CONTINUED = re.compile(
    r"""'[^']*' | "(?:[^"\\]|\\.)*" | (?P<continued>\\\r?\n|(?<=\s)\\[ \t]) | \\.""",
    re.VERBOSE | re.DOTALL,
)


def split_command(line: str) -> list[str]:
    """Return the arguments. Raises ValueError if a quote is not closed.

    A backslash and a space at the start of an argument count as a continuation too: YAML and
    one-line fields turn the line break into that space.
    """
    joined = _QUOTED_OR_CONTINUED.sub(lambda found: "" if found["continued"] else found[0], line)
    return shlex.split(joined)
