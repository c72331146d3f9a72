"""The problems that `pcs status` shows. Apart from it, because the finder is slow to load."""

from collections.abc import Sequence

from paceline.cib.parse.option_names import FENCE_TESTS
from paceline.commands.problems.gather import Depth, as_for_status, gather
from paceline.commands.request.contract import (
    Ports,
    Request,
)
from paceline.display.problems import STATUS_CODES, problem_line, status_warnings
from paceline.display.status.last_fenced import last_fenced_of, overdue_text
from paceline.model.corosync.ring_timers import has_setups_step
from paceline.model.health.problem import Problem, Severity
from paceline.model.health.problem_kinds import InStatus, kind_of
from paceline.ports.cib_store import CibSnapshot
from paceline.problems.finder import find_problems
from paceline.problems.known import Known


def read_warnings(request: Request, ports: Ports, read: CibSnapshot) -> tuple[Known, list[str]]:
    """Return what is known, and the lines under WARNINGS. A person is also warned of the rest."""
    if ports.cib.is_live and request.is_terminal and not request.is_classic:
        everything = gather(ports, read)
        known = as_for_status(everything, ports.now_ms())
        _warn_person(request, find_problems(everything), known)
    else:
        known = gather(ports, read, Depth.STATUS)
    return known, status_warnings(find_problems(known), _warning_codes(request, known))


def _warning_codes(request: Request, known: Known) -> tuple[str, ...]:
    """Return the codes of the problems to list under WARNINGS."""
    is_full, conf = request.has("full"), known.corosync.conf
    # People who disabled fencing know it, and those who chose quick timers were warned then.
    optional = {
        "fencing-disabled": is_full and not known.view.lost,
        "leftover-constraint": not request.is_classic,
        "timers-too-short": is_full or (conf is not None and has_setups_step(conf)),
    }
    first = ("no-quorum",) if known.corosync.waits_for_all else ()
    return (*first, *STATUS_CODES, *(code for code, is_shown in optional.items() if is_shown))


def _warn_person(request: Request, problems: Sequence[Problem], known: Known) -> None:
    """Say on standard error what pcs's layout does not say, and scripts do not expect."""
    view, fenced = known.view, last_fenced_of(known.view, known.fenced_ms)
    if worst := next(filter(_is_news, problems), None):
        text = f"{problem_line(worst, view.updated_ms)}. For the cure, run:  paceline overview"
        request.findings.warn("outage" if worst.severity is Severity.OUTAGE else "problem", text)
    if not view.option(FENCE_TESTS) and (text := overdue_text(fenced, view.updated_ms)):
        advice = "To test it, run:  pcs stonith test NODE"
        request.findings.warn("fencing-untested", f"{text} {advice}")


def _is_news(problem: Problem) -> bool:
    if problem.acknowledged or problem.severity is Severity.BUSY:
        return False
    is_hinted = kind_of(problem.code).in_status is InStatus.HINTED
    return problem.severity is Severity.OUTAGE or is_hinted
