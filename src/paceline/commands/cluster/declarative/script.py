"""A file of commands, split into words as a shell does it; nothing is expanded."""

import re

from paceline.commands.cluster.declarative.xml_parts import TOOL
from paceline.model.text.command_line import split_command

PROGRAMS = ("pcs", "paceline")
LACKS_SECRETS = ": This file lacks its secrets, and needs Paceline 0.8.0 or later"
"""A shell ignores this line. 0.7.0 refuses it, and would otherwise store the placeholders."""
_PIECE = re.compile(
    r"""(?:[ \t]|\\\n|\#.*)+ | (?P<end>[;\n])
    | (?P<word>(?:[^\s;'"\\] | \\[\s\S] | '[^']*' | "(?:[^"\\]|\\[\s\S])*")+) | (?P<wrong>.)""",
    re.VERBOSE,
)


def read_commands(text: str) -> list[list[str]]:
    """Return the commands of a file, each as words; those of pcs without the program's name.

    Raises ValueError where quotes are not closed, or a line does not begin with the program.
    """
    text = re.sub(r"\r\n?", "\n", text)
    commands: list[list[str]] = [[]]
    for piece in _PIECE.finditer(text):
        if piece["word"]:
            commands[-1] += split_command(piece["word"])
        elif piece["end"]:
            commands.append([])
        elif wrong := piece["wrong"]:
            line = text.count("\n", 0, piece.start()) + 1
            why = (
                "is not an ordinary space; replace it with one"
                if wrong.isspace()
                else "is not closed"
            )
            raise ValueError(f"line {line}: {wrong!a} {why}")
    found = [words for words in commands if words and words != LACKS_SECRETS.split()]
    for words in found:
        if words[0] not in (*PROGRAMS, TOOL) or len(words) < 2:
            raise ValueError(f"'{' '.join(words)}' is not a {PROGRAMS[0]} command")
    return [without_program(words) for words in found]


def without_program(words: list[str]) -> list[str]:
    """Return the words without `pcs`, and without the `-f FILE` in which scripts gather changes."""
    rest = words[1:] if words and words[0] in PROGRAMS else words
    return rest[2:] if rest[:1] == ["-f"] else rest


def begins_with_command(text: str) -> bool:
    """Return whether the first line that is no comment calls a program."""
    lines = (line.split() for line in text.splitlines() if line != LACKS_SECRETS)
    first = next((words[0] for words in lines if words and not words[0].startswith("#")), "")
    return first in (*PROGRAMS, TOOL)
