"""Split one command into its arguments as a shell does, also if it was pasted on several lines."""

import re

_PIECE = re.compile(
    r"""(?P<space>\s(?:\\[ \t])+ | [ \t\r\n]) | (?P<continued>\\\r?\n)
    | '(?P<single>[^']*)' | "(?P<double>(?:[^"\\]|\\.)*)" | \\(?P<escaped>.)
    | (?P<plain>[^\s'"\\]+ | \s) | (?P<open>.)""",
    re.VERBOSE | re.DOTALL,
)
_ESCAPE_IN_DOUBLE_QUOTES = re.compile(r"""\\\r?\n | \\([$`"\\])""", re.VERBOSE)


def split_command(line: str) -> list[str]:
    """Return the arguments; nothing is expanded. Raises ValueError if a quote is not closed.

    A backslash and a space at the start of an argument count as a continuation too: YAML and
    one-line fields turn the line break into that space. `shlex` knows fewer escapes than a shell,
    and its time grows with the square of an argument's length.
    """
    words: list[list[str]] = [[]]
    for piece in _PIECE.finditer(line):
        match piece.lastgroup:
            case "space":
                words.append([])
            case "double":
                words[-1].append(_ESCAPE_IN_DOUBLE_QUOTES.sub(r"\1", piece["double"]))
            case "single" | "escaped" | "plain" as kind:
                words[-1].append(piece[kind])
            case "open":
                is_escape = piece[0] == "\\"
                raise ValueError("No escaped character" if is_escape else "No closing quotation")
    return ["".join(each) for each in words if each]
