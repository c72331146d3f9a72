"""`problem list|ack|unack`: the problems by id, and which of them are deliberate."""

from collections.abc import Callable, Iterator, Mapping, Sequence

from msgspec import to_builtins

from paceline.cib.edit.option_edits import set_own_properties
from paceline.cib.features.acknowledgements import (
    DURATION_MS_MAX,
    as_properties,
    read_acknowledgements,
)
from paceline.cib.parse.options import option_sets_of
from paceline.cib.tree import Element
from paceline.commands.problems.gather import gather
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.display.dates import iso_text
from paceline.display.problems import ALL_IS_WELL, problem_line
from paceline.model.errors import refusal
from paceline.model.health.problem import Acknowledgement, Problem, Severity, flattened
from paceline.model.rights import Right
from paceline.model.values.durations import parse_duration_ms, without_fraction
from paceline.problems.finder import find_problems
from paceline.problems.readiness import SHARED_CODES

DURATION_MS_MIN = 1_000
TEXT_LENGTH_MAX = 200
ACKNOWLEDGEMENTS_MAX = 100
_LIST = "  to list the problems and their ids:  paceline problem list"

Stored = dict[str, Acknowledgement]


def list_problems(request: Request, ports: Ports) -> Outcome:
    """Show each problem with its id, and each acknowledgement."""
    if request.arguments:
        raise UsageError
    known = gather(ports, ports.cib.read())
    problems = find_problems(known)
    if wants_json(request):
        records = [{"id": each.id, **to_builtins(each)} for each in problems]
        acknowledged = [{"id": n, **to_builtins(x)} for n, x in known.acknowledgements.items()]
        return as_json({"problems": records, "acknowledgements": acknowledged})
    return Outcome(text="\n".join(_lines(problems, known.acknowledgements, known.now_ms)))


def _lines(
    problems: Sequence[Problem], stored: Mapping[str, Acknowledgement], now_ms: int
) -> Iterator[str]:
    width = max((len(each.id) for each in problems), default=0)
    for each in problems:
        state = "acked" if each.acknowledged else each.severity.value
        yield f"{state:<7}  {each.id:<{width}}  {problem_line(each, now_ms)}"
    if not problems:
        yield ALL_IS_WELL
    if stored:
        yield "\nAcknowledgements:"
    for name, one in stored.items():
        yield f"  {name}: until {iso_text(one.until_ms)}, by {one.user}: {one.note}"


def acknowledge(request: Request, ports: Ports) -> Outcome:
    """Mark problems as deliberate, for a limited time."""
    if not request.arguments:
        raise UsageError
    until_ms = ports.now_ms() + _duration_ms(request)
    note = " ".join((request.value("reason") or "").split())
    if not note:
        raise UsageError("say why the problem is deliberate:  --reason TEXT")
    if not all(len(x) <= TEXT_LENGTH_MAX and x.isprintable() for x in (note, *request.arguments)):
        raise UsageError(f"a reason or an id may have up to {TEXT_LENGTH_MAX} printable characters")
    problems = find_problems(gather(ports, ports.cib.read()))
    severities = {name: _check_problem(request, name, problems) for name in request.arguments}
    request.findings.stop_if_errors()

    def change(stored: Stored) -> None:
        for name, severity in severities.items():
            stored[name] = Acknowledgement(
                until_ms=until_ms, user=request.user, note=note, severity=severity
            )
        if len(stored) > ACKNOWLEDGEMENTS_MAX:
            text = f"at most {ACKNOWLEDGEMENTS_MAX} problems can be acknowledged"
            raise refusal("too-many", text, advice=_LIST)

    _edit(request, ports, change)
    return Outcome(text=f"Acknowledged until {iso_text(until_ms)}: {', '.join(severities)}")


def _duration_ms(request: Request) -> int:
    text = request.value("for")
    if text is None:
        raise UsageError("say when the acknowledgement expires, for example:  --for 7d")
    try:
        duration_ms = parse_duration_ms(without_fraction(text))
    except ValueError:
        duration_ms = 0
    if not DURATION_MS_MIN <= duration_ms <= DURATION_MS_MAX:
        raise UsageError(f"'{text}' is not a duration from 1s to 366d, such as 30min, 12h or 7d")
    return duration_ms


def _check_problem(request: Request, name: str, problems: Sequence[Problem]) -> Severity:
    """Report why a problem cannot be acknowledged; return the severity that is accepted."""
    root = next((x for x in problems if any(name == y.id for y in flattened((x,)))), None)
    if root is None:
        text = f"there is no problem '{name}' now"
        request.findings.error("no-such-problem", text, advice=_LIST, is_forceable=True)
    elif root.severity is Severity.OUTAGE:
        request.findings.error(
            "is-outage",
            f"an outage cannot be acknowledged: {problem_line(root)}",
            advice="  if a service is meant to be stopped:  pcs resource disable NAME",
        )
    elif name in (alike := _with_same_fault(root)):
        if others := [each for each in alike if each not in request.arguments]:
            text = f"the same fault is not acknowledged for other services: {' '.join(others)}"
            request.findings.warn("shared-fault", text)
    elif root.id != name:
        text = f"'{name}' is a consequence of '{root.id}': acknowledge that instead"
        request.findings.error("is-consequence", text, is_forceable=True)
    return Severity.ERROR if root and root.severity is Severity.ERROR else Severity.WARNING


def _with_same_fault(root: Problem) -> list[str]:
    """Return the ids under which each service has a node's fault, which is shown only once."""
    return [x.id for x in flattened((root,)) if x.code == root.code and x.code in SHARED_CODES]


def unacknowledge(request: Request, ports: Ports) -> Outcome:
    """Remove acknowledgements before they expire."""
    if not request.arguments:
        raise UsageError

    def change(stored: Stored) -> None:
        for name in dict.fromkeys(request.arguments):
            if stored.pop(name, None) is None:
                raise refusal("not-acknowledged", f"'{name}' is not acknowledged", advice=_LIST)

    _edit(request, ports, change)
    return Outcome()


def _edit(request: Request, ports: Ports, change: Callable[[Stored], None]) -> None:
    """Change the acknowledgements, and drop those that have expired."""

    def write(root: Element) -> str:
        stored = read_acknowledgements(option_sets_of(root), ports.now_ms())
        change(stored)
        set_own_properties(root, as_properties(stored))
        return ""

    edit_cib(request, ports, write)


COMMANDS = (
    Command(
        words="problem list",
        handler=list_problems,
        needs=Needs.CIB,
        right=Right.READ,
        options=(JSON,),
        help="List the current problems with their ids, and all acknowledgements.",
        aliases=(Alias(words="problem", takes_arguments=False),),
    ),
    Command(
        words="problem ack",
        handler=acknowledge,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<problem id>...",
        options=("for=<duration>", "reason=<text>", "force"),
        help="Acknowledge a deliberate problem for a limited time, on all nodes.",
        details="--for and --reason are required. The problem is still listed, but it leaves the "
        "headline and sends no alert, until the acknowledgement expires or the problem gets "
        "worse. An outage cannot be acknowledged. With --force, a problem can be acknowledged "
        "before it begins.",
        aliases=(Alias(words="problem acknowledge"),),
    ),
    Command(
        words="problem unack",
        handler=unacknowledge,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<problem id>...",
        help="Remove an acknowledgement before it expires.",
    ),
)
