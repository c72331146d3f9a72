"""Each node's record of how its units were set up before a service took them over.

It is a file on the node, because it must outlast the service and the cluster: a service can be
removed and added again, and the script that purges Paceline names the units that are still off.
A line has the unit, its service, "enabled" or "disabled", and "running" or "stopped".
"""

from collections.abc import Mapping
from typing import NamedTuple

from paceline.commands.service.recipe import Job
from paceline.ports.host_calls import InspectHost, UnitState, WriteFile

PATH = "/etc/paceline/taken-over"


class Earlier(NamedTuple):
    """A unit as it was found, and the service that runs it now."""

    service: str
    was_enabled: bool
    was_running: bool


def read_earlier(job: Job, node: str) -> dict[str, Earlier]:
    """Return a node's record by unit. Raises InvalidRequestError."""
    found = job.hosts.inspect((node,), InspectHost(files=(PATH,)))[node].paths.get(PATH)
    rows = (line.split() for line in found.text.splitlines()) if found else ()
    return {x[0]: Earlier(x[1], x[2] == "enabled", x[3] == "running") for x in rows if len(x) >= 4}


def note_earlier(job: Job, node: str, units: Mapping[str, UnitState]) -> None:
    """Record units that are about to be taken over. Raises InvalidRequestError.

    One that is off may be so because of an earlier service, so what was recorded then still counts.
    """
    record = read_earlier(job, node)
    for name, unit in units.items():
        _, was_enabled, was_running = record.get(name, ("", False, False))
        if unit.is_installed:
            record[name] = Earlier(
                job.name, was_enabled or unit.is_enabled, was_running or unit.is_active
            )
    _write(job, node, record)


def forget_earlier(job: Job, node: str) -> None:
    """Drop the units of a service that are as they were again. Raises InvalidRequestError."""
    record = read_earlier(job, node)
    _write(job, node, {name: each for name, each in record.items() if each.service != job.name})


def _write(job: Job, node: str, record: Mapping[str, Earlier]) -> None:
    text = "".join(
        f"{name} {each.service} {'enabled' if each.was_enabled else 'disabled'} "
        f"{'running' if each.was_running else 'stopped'}\n"
        for name, each in record.items()
    )
    job.hosts.record(node, WriteFile(path=PATH, text=text))
