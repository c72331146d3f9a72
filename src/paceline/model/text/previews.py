"""Tell whether two previews of a command promise the same.

A preview is the output of `--dry-run`. Its code stands for all of that, except for what changes
while the effect stays the same: times, sizes, scores, the XML, and the actions that are pending in
any case. Text that is not known here counts, so a new kind of preview is protected too.
"""

import json
import re
from collections.abc import Iterable, Iterator

AS_PREVIEWED = "--as-previewed="
"""With this and a code before its words, a command runs only if its preview still has that code."""
OUTDATED = "the cluster has changed since the preview"
WHY = "Why:"
ANYWAY = "Actions that are pending with or without this change:"
ESTIMATE = "Estimated duration:"
_LEFT_OUT = {WHY: " ", ANYWAY: " ", "--- now": "-+@ "}
"""Headings, and the characters with which the lines below each begin."""
_MEASURE = re.compile(
    r"(?:\b\d[\d.]* (?:ms|s|min|h|days?|bytes|[KMGT]i?B)\b ?)+|(?:\d{4}-\d\d-\d\d.)?\d\d:\d\d:\d\d"
)
_LENGTH = re.compile(r"^(  \S+(?: \(promoted\))?:) (?:about|brief|more than|unknown)\b.*")


def promised(lines: Iterable[str]) -> list[str]:
    """Return the lines of a preview that say what will happen, in a form for comparing."""
    found, below = [], ""
    for line in _unpacked(lines):
        if line and line[0] in below:
            continue
        below = _LEFT_OUT.get(line, "")
        if line and not below and not line.startswith(ESTIMATE):
            found.append(_MEASURE.sub("N ", _LENGTH.sub(r"\1 down", line)))
    return sorted(found)


def preview_code(lines: Iterable[str]) -> str:
    """Return a code that is the same for two previews if they promise the same."""
    import hashlib  # slow to load, and every command loads this module

    return hashlib.sha256(json.dumps(promised(lines)).encode()).hexdigest()[:32]


def _unpacked(lines: Iterable[str]) -> Iterator[str]:
    """The JSON of `config batch` and `config undo` is one line, which contains the forecast."""
    for line in lines:
        if line.startswith('{"epoch":'):
            record = json.loads(line) | {"epoch": None}
            yield from record.pop("forecast", ())
            yield json.dumps(record)
        else:
            yield line
