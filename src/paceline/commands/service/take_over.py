"""Take units over that run outside the cluster, and put them back if the service does not start."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from posixpath import basename

from paceline.commands.request.questions import ask_yes_no
from paceline.commands.request.waiting import WAIT_MS_DEFAULT
from paceline.commands.service.earlier_units import note_earlier
from paceline.commands.service.recipe import Job
from paceline.model.errors import InvalidRequestError, refusal
from paceline.ports.host_calls import InspectHost, RunProgram, UnitState

_FOLDER = "/etc/systemd/system"
_LIST_LINKS = ("find", _FOLDER, "-maxdepth", "1", "-lname", "*/*", "-printf", r"%f %l\n")

Found = Mapping[str, Mapping[str, UnitState]]
"""By node: the state in which each unit was found."""


def agree_on_units(job: Job, wanted: Mapping[str, Sequence[str]]) -> Found:
    """Return the state of each node's units, once the user agrees to stop those that are in use.

    Raises InvalidRequestError without consent.
    """
    found = {
        node: job.on(node).inspect(InspectHost(units=tuple(names)))[node].units
        for node, names in wanted.items()
        if names
    }
    if not (used := {node: own for node, units in found.items() if (own := in_use(units))}):
        return found
    request = job.request
    names = ", ".join(dict.fromkeys(unit for units in used.values() for unit in units))
    fact = f"{names} is running or enabled outside the cluster on {', '.join(used)}"
    if job.steps.is_dry_run and not request.has("take-over"):
        request.progress(f"{fact}. A real run asks before it stops that, or needs --take-over.")
        return found
    question = f"{fact}.\nStop and disable it there, so that the cluster can run it?"
    if not ask_yes_no(request, "take-over", question, default=True, is_required=True):
        raise refusal(
            "unit-enabled",
            f"{fact}; nothing was changed",
            advice="  To stop and disable it there, repeat the command with --take-over",
        )
    return found


def in_use(units: Mapping[str, UnitState]) -> dict[str, UnitState]:
    """Return the units that are enabled or running."""
    return {name: unit for name, unit in units.items() if unit.is_enabled or unit.is_active}


@contextmanager
def taking_over(job: Job, found: Found) -> Iterator[None]:
    """Stop and disable the units. Put them back if that fails, or what follows is refused."""
    touched = {}
    try:
        for node, units in found.items():
            note_earlier(job, node, units)
            if used := in_use(units):
                touched[node] = used
                disable(job, node, tuple(used), stops=True)
        yield
    except InvalidRequestError as error:
        try:
            put_back(job, touched)
        except InvalidRequestError as further:
            raise InvalidRequestError(*error.reports, *further.reports) from error
        raise


def disable(job: Job, node: str, units: Sequence[str], *, stops: bool) -> None:
    """Keep units from starting at boot.

    `systemctl disable` also removes the link through which systemd finds a unit file outside its
    own folders (systemctl(1)). Such a link is made again before systemd notices.
    """
    words = ("systemctl", "disable", "--now") if stops else ("systemctl", "disable")
    if not (links := _read_unit_links(job, node, units)):
        job.hosts.change(node, _awaited(*words, *units))
        return
    if stops:
        job.hosts.change(node, _awaited("systemctl", "stop", *units))
    try:
        job.hosts.change(node, RunProgram(argv=("systemctl", "disable", "--no-reload", *units)))
    finally:
        for path, target in sorted(links - _read_unit_links(job, node, units)):
            job.hosts.change(node, RunProgram(argv=("ln", "-s", "--", target, path)))
    job.hosts.change(node, RunProgram(argv=("systemctl", "daemon-reload")))


def _awaited(*argv: str) -> RunProgram:
    """A unit may take long to stop or to start, and systemd enforces its timeouts."""
    return RunProgram(argv=argv, timeout_ms=WAIT_MS_DEFAULT)


def _read_unit_links(job: Job, node: str, units: Sequence[str]) -> set[tuple[str, str]]:
    """Return the links that units need to be found, each with its target.

    The link of an alias or of a template's instance is none of them: it counts as "enabled".
    """
    found = set()
    for line in job.hosts.query(node, RunProgram(argv=_LIST_LINKS)).out.splitlines():
        name, _, target = line.partition(" ")
        if "@" in name and "@." in basename(target):
            name = basename(target)
        if name == basename(target) or name.removesuffix(".service") in units:
            found.add((f"{_FOLDER}/{name}", target))
    return found


def was_serving(found: Found) -> bool:
    """Say whether any of the units was running."""
    return any(unit.is_active for units in found.values() for unit in units.values())


def put_back(job: Job, found: Found) -> None:
    """Enable and start each unit as it was. The cluster must no longer run any of them."""
    for node, units in found.items():
        enabled = [name for name, unit in units.items() if unit.is_enabled]
        active = [name for name, unit in units.items() if unit.is_active]
        for verb, names in (("enable", enabled), ("start", active)):
            if names:
                job.hosts.change(node, _awaited("systemctl", verb, *names))
