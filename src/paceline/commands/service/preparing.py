"""Prepare nodes for a service: write Paceline's own files, and keep its units from starting.

`service add`, `update` and `repair`, a restore, and a new node all come here.
"""

from posixpath import dirname

from paceline.commands.service.earlier_units import note_earlier
from paceline.commands.service.recipe import Job, OwnFile, Plan
from paceline.commands.service.take_over import disable
from paceline.ports.host_calls import InspectHost, MakeDirectory, RunProgram, WriteFile


def find_missing_files(job: Job, plan: Plan) -> list[OwnFile]:
    """Return the plan's files that their nodes lack."""
    paths = tuple(dict.fromkeys(each.path for each in plan.files))
    hosts = job.inspect(InspectHost(paths=paths)) if paths else {}
    return [each for each in plan.files if each.path not in hosts[each.node].paths]


def write_files(job: Job, plan: Plan, *, replaces: bool = True) -> None:
    """Write the plan's files that are missing or outdated; with `replaces`, all that differ."""
    for node, path, text, outdated in plan.files:
        folder = dirname(path)
        wanted = InspectHost(paths=(folder, f"{folder}/*"), files=(path,))
        found = job.hosts.inspect((node,), wanted)[node].paths
        if path in found and (found[path].text == text or not (replaces or outdated)):
            continue
        if not found:
            job.hosts.change(node, MakeDirectory(path=folder))
        job.hosts.change(node, WriteFile(path=path, text=text))
        reload_if_needed(job, node, path)


def reload_if_needed(job: Job, node: str, path: str) -> None:
    """Have systemd read its files again, if this is one of them."""
    if path.startswith("/etc/systemd/"):
        job.hosts.change(node, RunProgram(argv=("systemctl", "daemon-reload")))


def prepare_nodes(job: Job, plan: Plan) -> None:
    """Write the plan's files, and make its other changes."""
    write_files(job, plan)
    for node, change in plan.changes:
        job.hosts.change(node, change)


def disable_units(job: Job, plan: Plan, *, stops: bool = False) -> None:
    """Keep the units from starting at boot. `stops` is only for nodes outside the cluster."""
    wanted = InspectHost(units=(*plan.units, *plan.timers))
    for node, host in job.inspect(wanted).items() if wanted.units else ():
        if stops:
            note_earlier(job, node, host.units)
        if units := [n for n, x in host.units.items() if x.is_enabled or (stops and x.is_active)]:
            disable(job, node, units, stops=stops)
