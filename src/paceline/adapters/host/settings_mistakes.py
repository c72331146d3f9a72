"""Find settings that are probably not read as they were meant, for the log and for `doctor`."""

from collections.abc import Iterator, Mapping
from difflib import get_close_matches
from pathlib import Path

from paceline.adapters.host.pacemaker_environment import VARIABLES_WITH_EFFECT
from paceline.adapters.host.settings_file import find_other_lines, parse_assignments, read_text

_NUMBERS = {
    "PACELINE_WATCHDOG_TIMEOUT": "s",
    "PACELINE_HISTORY_DAYS": "",
    "PACELINE_HISTORY_MIB": "",
}
"""The settings that are whole numbers, each with the unit that may follow it."""
_TEXTS = (
    "PACELINE_RUNTIME_DIR", "PACELINE_STATE_DIR", "PACELINE_LOG_DIR", "PACELINE_LOG_LEVEL",
    "PACELINE_WATCHDOG", "PACELINE_REMOTE_PORT", "PACELINE_PLATFORM", *VARIABLES_WITH_EFFECT,
)  # fmt: skip
_FOR_AGENTS = (
    "PACELINE_STYLE", "PACELINE_XML_API", "PACELINE_CACHE_DIR", "PACELINE_FENCE_DIR",
    "PACELINE_COROSYNC_DIR", "PACELINE_COROSYNC_CONF", "PACELINE_UIDGID_DIR", "PACELINE_BOOTH_DIR",
    "PACELINE_SBD_CONFIG",
)  # fmt: skip
"""The settings of the commands, which an agent passes on to those that it runs."""
_KNOWN = (*_NUMBERS, *_TEXTS, *_FOR_AGENTS)
_SIMILAR = 0.85
"""From this likeness on, a name is taken for a typing error, and not for an agent's variable."""
LINES_SHOWN_MAX = 10


def file_mistakes(file: Path) -> Iterator[str]:
    """Yield the lines and names without effect. No line is quoted: it may hold a password."""
    text = read_text(file)
    if numbers := find_other_lines(text):
        shown = ", ".join(map(str, numbers[:LINES_SHOWN_MAX]))
        more = " and more" if len(numbers) > LINES_SHOWN_MAX else ""
        yield f"{file}, line {shown}{more}: ignored, because it is neither NAME=value nor a comment"
    for name in parse_assignments(text):
        if name in _KNOWN or name.startswith("PCMK_"):  # Those have a warning of their own.
            continue
        meant = get_close_matches(name.upper(), _KNOWN, n=1, cutoff=_SIMILAR)
        if meant or name.upper().startswith("PACELINE"):
            hint = f"; did you mean {meant[0]}?" if meant else ""
            yield f"{file}: {name} is not a setting of Paceline{hint}"


def value_mistakes(words: Mapping[str, str]) -> Iterator[str]:
    """Yield the doubtful values. As for systemd, a `#` after a value is part of the value."""
    for name in (*_NUMBERS, *_TEXTS):
        value, found = words.get(name, ""), []
        if "\n" in value or value.startswith(("'", '"')):
            yield f"{name} has a quote that is not closed on its line"
            continue
        if name in _NUMBERS and value and not value.removesuffix(_NUMBERS[name]).isdecimal():
            found.append("is not a whole number, so the default is used")
        if "#" in value:
            found.append("includes the text after '#'; put a comment on a line of its own")
        if found:
            yield f"{name}={value!r} {'. It '.join(found)}"
