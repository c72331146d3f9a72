"""`stonith schedule`: when nodes are fenced for a test by themselves, and when they last were."""

from msgspec import to_builtins

from paceline.cib.edit.option_edits import get_property_set
from paceline.cib.features.fence_tests import parse_schedule
from paceline.cib.nvsets import update_set
from paceline.cib.parse.option_names import FENCE_TESTS
from paceline.cib.tree import Element
from paceline.commands.request.arguments import parse_pairs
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
from paceline.commands.request.snapshots import kept_fencings
from paceline.commands.status.status import no_arguments, read_view
from paceline.display.problems import status_warnings
from paceline.display.status.last_fenced import last_fenced_lines, last_fenced_of
from paceline.model.rights import Right
from paceline.model.values.durations import without_fraction


def show(request: Request, ports: Ports) -> Outcome:
    """Show the schedule, and when each node was last really fenced."""
    no_arguments(request)
    view = read_view(request, ports)
    text = view.option(FENCE_TESTS)
    found = last_fenced_of(view, kept_fencings(ports)) if ports.cib.is_live else ()
    if wants_json(request):
        return as_json({"schedule": text or None, "last_fenced": list(to_builtins(found))})
    lines = last_fenced_lines(found, view.updated_ms) if found else []
    from paceline.commands.problems.gather import Depth, gather  # slow to load
    from paceline.problems.finder import find_problems

    problems = find_problems(gather(ports, ports.cib.read(), Depth.STATUS))
    lines += status_warnings(problems, ("fence-test-failed",))
    return Outcome(text="\n".join((f"Schedule: {text or 'none'}", *lines)))


def change(request: Request, ports: Ports) -> Outcome:
    """Replace the schedule."""
    if not request.arguments:
        raise UsageError()
    given = dict(parse_pairs(request.arguments))
    if "every" in given:
        given["every"] = without_fraction(given["every"])
    given.setdefault("zone", "UTC")  # So that who reads it is not left to guess.
    text = " ".join(f"{name}={value}" for name, value in given.items())
    try:
        parse_schedule(text)
    except ValueError as problem:
        raise UsageError(str(problem)) from problem
    return _write(request, ports, text)


def remove(request: Request, ports: Ports) -> Outcome:
    """Let no test begin by itself any more."""
    no_arguments(request)
    return _write(request, ports, "")


def _write(request: Request, ports: Ports, text: str) -> Outcome:
    def edit(root: Element) -> str:
        update_set(root, get_property_set(root), {FENCE_TESTS: text}, has_short_ids=True)
        return f"Schedule: {text or 'none'}"

    return Outcome(text=edit_cib(request, ports, edit))


COMMANDS = (
    Command(
        words="stonith schedule show",
        handler=show,
        needs=Needs.CIB,
        right=Right.READ,
        options=(JSON,),
        help="Show the fencing test schedule, and when each node was last fenced.",
        aliases=(Alias(words="stonith schedule", takes_arguments=False),),
    ),
    Command(
        words="stonith schedule set",
        handler=change,
        needs=Needs.CIB,
        right=Right.EVERYTHING,
        arguments="every=<duration> window=<HH:MM>-<HH:MM> [days=<day>,...] [zone=<time zone>]",
        help="Schedule fencing tests: reboot each node that has not been fenced for this long.",
        details="For example: every=90d window=02:00-04:00 days=sat,sun zone=Europe/Berlin. A test "
        "starts only within the window, and at least 12 hours after any fencing. It does not "
        "start if a safety check fails, or if an earlier test has not passed.",
    ),
    Command(
        words="stonith schedule remove",
        handler=remove,
        needs=Needs.CIB,
        right=Right.EVERYTHING,
        help="Remove the fencing test schedule.",
        aliases=(Alias(words="stonith schedule delete"),),
    ),
)
