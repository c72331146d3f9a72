"""The problems that `pcs status` shows. Apart from it, because the finder is slow to load."""

from collections.abc import Sequence

from paceline.cib.edit.cluster_options import FENCE_TESTS
from paceline.commands.problems.gather import Depth, gather
from paceline.commands.request.contract import (
    Ports,
    Request,
)
from paceline.display.problems import STATUS_CODES, headline, status_warnings
from paceline.display.status.last_fenced import (
    LastFenced,
    overdue_text,
)
from paceline.display.status.view import StatusView
from paceline.model.problem import Severity
from paceline.model.ring_timers import has_setups_step
from paceline.ports.cib_store import CibSnapshot
from paceline.problems.finder import find_problems
from paceline.problems.known import Known
from paceline.problems.services import is_any_down


def read_warnings(request: Request, ports: Ports, read: CibSnapshot) -> tuple[Known, list[str]]:
    """Return what is known, and the lines under WARNINGS."""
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


def warn_person(
    request: Request,
    ports: Ports,
    read: CibSnapshot,
    view: StatusView,
    fenced: Sequence[LastFenced],
) -> None:
    """Say on standard error what pcs's layout does not say, and scripts do not expect."""
    if is_any_down(view):
        problems = find_problems(gather(ports, read))
        if problems and problems[0].severity is Severity.OUTAGE:
            text = f"{headline(problems, view.updated_ms)}. For the cure, run:  paceline overview"
            request.findings.warn("outage", text)
    if not view.option(FENCE_TESTS) and (text := overdue_text(fenced, view.updated_ms)):
        advice = "To test it, run:  pcs stonith test NODE"
        request.findings.warn("fencing-untested", f"{text} {advice}")
