"""Recognize the lines of an agent's output that explain a failure.

The patterns are the C library's error texts and phrases that many programs share, so they also fit
agents that nobody here has read. They are compiled when first used.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from paceline.model.agents.agent_output import (
    EXIT_REASON_PREFIX,
    LEFT_OUT,
    TOOL_FAILED,
    find_tool_error,
)
from paceline.model.agents.diagnosis import FailureKind

INSPECTED = "paceline: "
"""What a line begins with that the node added to an agent's output."""
LINES_MAX = 8
LINE_CHARACTERS_MAX = 240
CHARACTERS_MAX = 1200
"""Of all lines kept for one failure. Every node holds them until the failure is cleaned up."""
_SEARCHED_CHARACTERS_MAX = 1000
_SEARCHED_LINES_MAX = 100
"""How much of a line, and how many lines, are searched: this runs in the daemon's loop."""
_ABSENT = (
    r"(?:not found|does ?n[o']t exis?t|no such (?:file|device)|not installed|is missing"
    r"|not (?:to be )?available)"
)
_NOT_FOUND = r"(?:could ?n[o']t|can ?no?'?t|unable to|failed to) (?:find|locate)"
_PATTERNS = (
    (FailureKind.BROKEN_AGENT, r"^cannot run /\S+: it "),
    (FailureKind.NO_SPACE, r"no space left|quota exceeded|disk (?:is )?full"),
    (FailureKind.PORT_IN_USE, r"address (?:already )?in use|port \S+ is (?:already )?in use"
        r"|eaddrinuse|port is already allocated"),
    (FailureKind.ADDRESS_IN_USE, r"address collision|duplicate address"),
    (FailureKind.MISSING_ADDRESS, r"cannot assign requested address"),
    (FailureKind.READ_ONLY, r"read-only file ?system"),
    (FailureKind.IO_ERROR, r"input/output error|\bi/o error|structure needs cleaning"),
    (FailureKind.NO_MEMORY, r"cannot allocate memory|out of memory|oom.kill"),
    (FailureKind.BUSY_MOUNT, r"(?:target|device) is busy|umount.{0,200}busy|could ?n.t unmount"),
    (FailureKind.MISSING_ACCOUNT, rf"(?<![-/\w])(?<!volume )(?:user|group) [^\s/]+ {_ABSENT}"
        r"|(?:unknown|no such|invalid|bad) (?:user|group)\b(?! auth)|get(?:pw|gr)nam\b"
        r"|failed to determine (?:user|group) credentials"),
    (FailureKind.LOGIN_FAILED, r"authentication fail|access denied for user|unauthorized"
        r"|login (?:failed|incorrect|denied)"
        r"|(?:invalid|incorrect|wrong|bad) (?:password|credential)"
        r"|permission denied \(publickey|incorrect user ?name or password"),
    (FailureKind.PERMISSION_DENIED, r"permission denied|operation not permitted"
        r"|must be (?:run as )?root|is not (?:writ|read|execut)able|insufficient privileges"),
    (FailureKind.MISSING_PROGRAM, rf"{_NOT_FOUND} (?:command|executable)|command not found"
        rf"|\b(?:binary|program|executable|binfile|command)\b.{{0,120}}{_ABSENT}"
        r"|not an executable|: \d+: \S+: not found|failed at step exec|unable to run /"),
    (FailureKind.SYNTAX_ERROR, r"syntax error|pars(?:e|ing) error|error parsing|parsing \[/"
        r"|(?:unknown|invalid|unrecognized|bad) (?:directive|keyword|configuration)"
        r"|\[emerg\].{0,200} in /\S+:\d|(?:cannot|failed to) parse|errors? (?:found )?in config"),
    (FailureKind.MISSING_INTERFACE, rf"invalid interface|unable to find nic|(?:cannot find )?device"
        rf' "[^"/]+"|(?:interface|network device) \S+ .{{0,20}}(?:{_ABSENT}|not to be available)'),
    (FailureKind.MISSING_DEVICE, rf"{_NOT_FOUND} device|no such device|can't find (?:uuid|label)"
        rf"|(?:/dev/\S+|volume group|logical volume).{{0,60}}{_ABSENT}|not a block device"),
    (FailureKind.BAD_FILE_SYSTEM, r"wrong fs type|unknown filesystem type|bad superblock"
        rf"|{_NOT_FOUND} filesystem"),
    (FailureKind.MISSING_FILE, rf"/.{{0,200}}{_ABSENT}|no such file|{_NOT_FOUND} (?:dir|file)"),
    (FailureKind.STATUS_PAGE, r"(?:failed|unable) to (?:access|get|fetch) .{0,30}status page"),
    (FailureKind.UNREACHABLE, r"connection (?:refused|timed out)|no route to host|is unreachable"
        r"|name or service not known|could not resolve|failure in name resolution"
        r"|(?:failed|unable) to connect(?!/)"),
    (FailureKind.BAD_PARAMETER, r"(?<!environment is )\binvalid\b|not (?:a )?valid|is mandatory"
        r"|(?:required|mandatory) parameter|not (?:set|defined|recognized)|is unset|\bbogus\b"
        r"|must (?:be|specify)|can.?n?o?t be empty|you have to (?:enter|set)|unrecogni[sz]ed"),
)  # fmt: skip
"""The most telling first: a full disk also causes missing files, but not the other way round."""
_TIME = (
    r"^(?:[A-Z][a-z]{2} [ \d]\d|\d{4}[-/]\d\d[-/]\d\d)[ T]\d\d:\d\d:\d\d(?:[.,]\d+)?Z? +"
)  # fmt: skip
_NOISE = (
    r"DeprecationWarning|^from \w+ import |use '-h' for usage|\.pid\b.{0,3} No such file"
    r"|kill: .{0,20}No such process|dmesg\(1\) may have|AH00558"
    r"|^(?:Start\w+|Stop\w+|Failed to start) .*Cluster-controlled|Failed with result 'exit-code'"
    r"|: Consumed .* CPU time"
)
_PORT = r"(?i)(?:\bport |[\d\]*]:|\s:|', )(\d{1,5})\b(?![:.]\d)"
_CHATTER = ("INFO:", "DEBUG:", "NOTICE:")
_ERROR = r"(?i)\b(?:error|err|crit|critical|fatal|emerg|alert|failed|cannot|panic)\b"


class Symptom(NamedTuple):
    """A line, and the kind of failure that it shows."""

    kind: FailureKind
    line: str


def find_symptoms(lines: Iterable[str]) -> Iterator[Symptom]:
    """Yield what the lines show, the most telling first."""
    lines = tuple(lines)
    for kind, pattern in _PATTERNS:
        yield from (Symptom(kind, line) for line in lines if re.search(pattern, line, re.I))


def find_port(line: str, parameters: Mapping[str, str]) -> str:
    """Return the port that a line names, or else the one among the parameters, or ""."""
    named = re.findall(_PORT, re.sub(r"\b\d\d:\d\d:\d\d\b", "", line))
    configured = (value for name, value in parameters.items() if name.endswith("port"))
    return next((each for each in (*named, *configured) if re.fullmatch("[0-9]{1,5}", each)), "")


def is_error(line: str) -> bool:
    """Say whether a line reads like an error."""
    return re.search(_ERROR, line) is not None


def cleaned(line: str) -> str:
    """Return a line without its time stamp, and with single spaces."""
    return " ".join(re.sub(_TIME, "", line.strip().removeprefix(EXIT_REASON_PREFIX)).split())


def explaining_lines(output: str) -> tuple[str, ...]:
    """Return the few lines of a failed run that explain it best, in their original order.

    Known symptoms and exit reasons come first, then errors, then the first and last of the rest.
    """
    ranks: dict[str, int] = {}
    for raw in output.replace(LEFT_OUT, "\n").splitlines():
        line = cleaned(raw[:_SEARCHED_CHARACTERS_MAX])
        if line and not line.startswith(TOOL_FAILED) and not re.search(_NOISE, line):
            if raw.startswith((EXIT_REASON_PREFIX, INSPECTED)):
                ranks[line] = 1
            elif line not in ranks:
                ranks[line] = 4 if line.startswith(_CHATTER) else 3 - is_error(line)
    if tool_error := find_tool_error(output):
        ranks[tool_error] = 1
    if any(rank < 4 for rank in ranks.values()):
        ranks = {line: rank for line, rank in ranks.items() if rank < 4}
    from_end = {line: min(at, len(ranks) - 1 - at) for at, line in enumerate(ranks)}
    best = sorted(ranks, key=lambda line: (ranks[line], from_end[line]))[:_SEARCHED_LINES_MAX]
    first_of_kind: dict[FailureKind, str] = {}
    for kind, line in find_symptoms(best):
        first_of_kind.setdefault(kind, line)
    kept: dict[str, str] = {}
    room = CHARACTERS_MAX
    for line in list(dict.fromkeys((*first_of_kind.values(), *best)))[:LINES_MAX]:
        if len(cut := _cut(line)) <= room:
            kept[line] = cut
            room -= len(cut)
    return tuple(dict.fromkeys(kept[line] for line in ranks if line in kept))


def _cut(line: str) -> str:
    """Shorten a long line, and keep its symptom: `ocf_run` joins a whole output into one line."""
    if len(line) <= LINE_CHARACTERS_MAX:
        return line
    room = LINE_CHARACTERS_MAX - 2 * len("...")
    found = next(filter(None, (re.search(each, line, re.I) for _, each in _PATTERNS)), None)
    start = max(0, found.start() - room // 2) if found and found.end() > room else 0
    return f"{'...' * bool(start)}{line[start : start + room]}{'...' * (start + room < len(line))}"
