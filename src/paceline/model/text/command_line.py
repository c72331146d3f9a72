"""Split one command into its arguments as a shell does, also if it was pasted on several lines."""

import re
import shlex

_QUOTED_OR_CONTINUED = re.compile(
    r"""'[^']*' | (?P<double>"(?:[^"\\]|\\.)*") | (?P<continued>\\\r?\n)
    | (?P<folded>\s(?:\\[ \t])+) | \\.""",
    re.VERBOSE | re.DOTALL,
)
_ESCAPE_IN_DOUBLE_QUOTES = re.compile(r"""\\\r?\n | \\([$`]) | (\\.)""", re.VERBOSE)
"""`shlex` knows only the escapes of the last group, but a shell knows the others too."""


def split_command(line: str) -> list[str]:
    """Return the arguments; nothing is expanded. Raises ValueError if a quote is not closed.

    A backslash and a space at the start of an argument count as a continuation too: YAML and
    one-line fields turn the line break into that space.
    """
    return shlex.split(_QUOTED_OR_CONTINUED.sub(_for_shlex, line))


def _for_shlex(found: re.Match[str]) -> str:
    if found["double"]:
        return _ESCAPE_IN_DOUBLE_QUOTES.sub(r"\1\2", found[0])
    if found["folded"]:
        return " "
    return "" if found["continued"] else found[0]
