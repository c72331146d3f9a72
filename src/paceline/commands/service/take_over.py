"""Take units over that run outside the cluster, and put them back if the service does not start."""

from collections.abc import Mapping

from paceline.commands.request.questions import ask_yes_no
from paceline.commands.service.recipe import Job
from paceline.model.errors import refusal
from paceline.ports.host_calls import HostInspected, RunProgram, UnitState

Found = Mapping[str, Mapping[str, UnitState]]
"""By node: the units that were enabled or running."""


def agree_on_units(job: Job, hosts: Mapping[str, HostInspected]) -> Found:
    """Return the units to disable and stop. Raises InvalidRequestError without consent."""
    found = {
        node: units
        for node, host in hosts.items()
        if (units := {n: u for n, u in host.units.items() if u.is_enabled or u.is_active})
    }
    if not found:
        return found
    request = job.request
    names = ", ".join(dict.fromkeys(unit for units in found.values() for unit in units))
    fact = f"{names} is running or enabled outside the cluster on {', '.join(found)}"
    if job.steps.is_dry_run and not request.has("take-over"):
        request.progress(f"{fact}. A real run asks before it stops that, or needs --take-over.")
        return found
    question = f"{fact}.\nStop and disable it there, so that the cluster can run it?"
    if not ask_yes_no(request, "take-over", question, default=True):
        raise refusal(
            "unit-enabled",
            f"{fact}; nothing was changed",
            advice="  To stop and disable it there, repeat the command with --take-over",
        )
    return found


def take_over(job: Job, found: Found) -> None:
    """Stop and disable the units."""
    for node, units in found.items():
        job.hosts.change(node, RunProgram(argv=("systemctl", "disable", "--now", *units)))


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
                job.hosts.change(node, RunProgram(argv=("systemctl", verb, *names)))
