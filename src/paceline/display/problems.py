"""Problems in words: the headline, the impact, and the warnings of `pcs status`."""

from collections.abc import Collection, Iterable, Sequence

from paceline.display.dates import length_text
from paceline.model.health.problem import Problem, Remedy, ServiceState, flattened
from paceline.model.health.problem_kinds import PROBLEM_KINDS, InStatus

ALL_IS_WELL = "No problems found"
HELD = "held by a node that is out of contact"
NAMES_MAX = 3
"""How many names a title lists before it says "and 5 more"."""
STATUS_CODES = tuple(code for code, x in PROBLEM_KINDS.items() if x.in_status is InStatus.LISTED)
_PCS_WORDING = {"no-fence-device": "No stonith devices and stonith-enabled is not false"}
_STATES = {
    ServiceState.DOWN: "DOWN",
    ServiceState.UNKNOWN: "DOWN or out of reach",
    ServiceState.HELD: HELD,
    ServiceState.AT_RISK: "at risk",
}


def names_text(names: Iterable[str]) -> str:
    """Return `a, b`, or `a, b, c and 5 more`."""
    every = list(dict.fromkeys(names))
    if len(every) <= NAMES_MAX + 1:
        return ", ".join(every)
    return f"{', '.join(every[:NAMES_MAX])} and {len(every) - NAMES_MAX} more"


def names_are(names: Collection[str]) -> str:
    """Return `a is` or `a, b are`."""
    return f"{names_text(names)} {'is' if len(set(names)) == 1 else 'are'}"


def impact_text(problem: Problem) -> str:
    """Return the worst impact, such as `shop is DOWN`; "" if no service is affected."""
    if not problem.affected:
        return ""
    state = problem.affected[0].state
    names = [each.name or each.service for each in problem.affected if each.state is state]
    return f"{names_are(names)} {_STATES[state]}"


def down_since_ms(problem: Problem) -> int:
    """Return when the outage began; 0 if there is none, or that is unknown."""
    down = (each for each in problem.affected if each.is_down)
    return min((each.since_ms for each in down if each.since_ms), default=0)


def summary_text(impact: str, title: str, since_ms: int = 0, now_ms: int = 0) -> str:
    """Return `shop is DOWN for 45 s: TITLE`; the duration only if both times are known."""
    if not impact:
        return title
    seconds = max(1, (now_ms - since_ms) // 1000)
    length = f"{seconds} s" if seconds < 120 else length_text(seconds * 1000)
    return f"{impact}{f' for {length}' if since_ms and now_ms else ''}: {title}"


def problem_line(problem: Problem, now_ms: int = 0) -> str:
    """Return a problem in one line, impact first."""
    return summary_text(impact_text(problem), problem.title, down_since_ms(problem), now_ms)


def headline(problems: Sequence[Problem], now_ms: int = 0) -> str:
    """Return the worst of the finder's problems that is not acknowledged."""
    if not problems:
        return ALL_IS_WELL
    if problems[0].acknowledged:
        return f"No new problems ({len(problems)} acknowledged)"
    return problem_line(problems[0], now_ms)


def make_sure_off_text(node: str) -> str:
    """Return what to do before confirming that a node is off, without a period."""
    return (
        f"Make sure that {node} is off, and not just unreachable: pull all its power cords, or"
        " power off the virtual machine on its host"
    )


def remedy_text(remedy: Remedy) -> str:
    """Return a remedy in one line: its warning first, its command last."""
    step = f"{remedy.text}:  {remedy.command}" if remedy.command else f"{remedy.text}."
    return f"DANGER: {remedy.warning.rstrip('.')}. {step}" if remedy.warning else step


def advice_text(problem: Problem) -> str:
    """Return a problem's cause and its remedies in one line."""
    steps = (remedy_text(each) + " ;" * bool(each.command) for each in problem.remedies)
    return " ".join((problem.cause, *steps)).removesuffix(" ;")


def status_warnings(problems: Sequence[Problem], codes: Sequence[str]) -> list[str]:
    """Return the lines under WARNINGS: the problems with these codes, in the codes' order."""
    shown = [each for each in flattened(problems) if each.code in codes]
    shown.sort(key=lambda each: codes.index(each.code))
    return [_PCS_WORDING.get(each.code) or advice_text(each) for each in shown]
