"""Refuse to stop a server that has data, for a service that would not serve that data."""

from collections.abc import Mapping, Sequence

from paceline.commands.service.recipe import Job
from paceline.ports.host_calls import InspectHost, RunProgram

_USER_OBJECT = r".*/(1638[4-9]|1639[0-9]|16[4-9][0-9]{2}|1[7-9][0-9]{3}|[2-9][0-9]{4}|[0-9]{6,})"
"""Databases and tables are files that are named by numbers, and `initdb` uses those below 16384."""


def check_other_servers(
    job: Job, node: str, servers: Mapping[str, str], at_boot: Sequence[str]
) -> None:
    """Report those of a node's `servers`, each a unit and its data directory, that are in use.

    The empty database that a package has made is nobody's. `at_boot` are units that start at boot
    although systemd does not list them as enabled.
    """
    states = job.hosts.inspect((node,), InspectHost(units=tuple(servers)))[node].units
    for unit, folder in servers.items():
        is_used = states[unit].is_active or states[unit].is_enabled or unit in at_boot
        if is_used and _has_user_data(job, node, folder):
            adopt = f"To replicate that database, add --from {node} --data-dir {folder}. "
            job.error(
                "has-data",
                f"{unit} on {node} has data in {folder}. The service would stop that server, and "
                "serve "
                + ("another" if job.is_configured or job.answers["from"] else "an empty")
                + " database in its place",
                adopt * (not job.is_configured)
                + "If you no longer need it, stop it and keep it from starting at boot.",
            )


def _has_user_data(job: Job, node: str, folder: str) -> bool:
    places = (f"{folder}/base/", f"{folder}/pg_tblspc/")
    words = ("find", *places, "-regextype", "posix-extended", "-regex", _USER_OBJECT)
    found = job.hosts.query(node, RunProgram(argv=(*words, "-print", "-quit")))
    return found.out.startswith(places)
