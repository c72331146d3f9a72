"""Read `/etc/paceline/paceline.conf` and Pacemaker's environment files.

The syntax is that of systemd's EnvironmentFile= (systemd.exec(5)). `export NAME=value` is accepted
too, because init scripts used to source these files.
"""

import re
from pathlib import Path

SETTINGS_FILE = Path("/etc/paceline/paceline.conf")
_ASSIGNMENT = re.compile(
    r"""^[ \t]*(?:export[ \t]+)?(?P<name>[A-Za-z_][\w.]*)[ \t]*=[ \t]*
    (?: '(?P<single>[^']*)' | "(?P<double>(?:[^"\\]|\\.)*)" | )
    (?P<bare>(?:[^\n\\]|\\.)*)""",
    re.ASCII | re.DOTALL | re.MULTILINE | re.VERBOSE,
)


def read_settings_file(file: Path = SETTINGS_FILE) -> dict[str, str]:
    """Return the settings by name; none if the file cannot be read."""
    return parse_assignments(read_text(file))


def read_text(file: Path) -> str:
    """Return the text without a byte order mark, with Unix line ends; "" if it cannot be read."""
    try:
        return file.read_text(encoding="utf-8-sig", errors="replace")
    except OSError:
        return ""


def find_other_lines(text: str) -> list[int]:
    """Return the numbers of the lines that are neither an assignment, a comment nor empty."""
    rest = _ASSIGNMENT.sub(lambda found: "\n" * found[0].count("\n"), text.replace("\0", ""))
    lines = enumerate(rest.split("\n"), start=1)
    return [number for number, line in lines if line.strip()[:1] not in ("", "#", ";")]


def parse_assignments(text: str) -> dict[str, str]:
    """Return the variables that the text sets. Comments and all other lines are skipped."""
    return {found["name"]: _value(found) for found in _ASSIGNMENT.finditer(text.replace("\0", ""))}


def _value(found: re.Match[str]) -> str:
    double = re.sub(r'\\(?:\n|(["\\$`]))', r"\1", found["double"] or "")
    bare = re.sub(r"\\(?:\n|(.))", r"\1", found["bare"].strip())
    return (found["single"] or double) + bare
