"""Ask systemd on a node for a unit's settings."""

import re
from collections.abc import Sequence

from paceline.commands.service.recipe import Job
from paceline.model.host.unit_settings import NEEDS, UnitSettings, show_words
from paceline.ports.host_calls import InspectHost, RunProgram

_ASSIGNMENT = re.compile(r"""^[ \t]*(\w+)[ \t]*=[ \t]*(?:"([^"]*)"|'([^']*)'|(.*))""", re.MULTILINE)


def show_command(*units: str) -> RunProgram:
    """Return the command that prints a paragraph for each unit."""
    return RunProgram(argv=show_words(*units))


def read_settings(job: Job, node: str, unit: str) -> UnitSettings:
    """Return a unit's settings; none on a node without systemd."""
    return UnitSettings(job.hosts.query(node, show_command(unit)).out)


def read_variables(job: Job, node: str, settings: UnitSettings) -> dict[str, str]:
    """Return a unit's environment. systemd reads the files only at a start, and cannot be asked."""
    variables = dict(each.split("=", 1) for each in settings.words("Environment") if "=" in each)
    wanted = InspectHost(files=tuple(settings.environment_files))
    for state in job.hosts.inspect((node,), wanted)[node].paths.values() if wanted.files else ():
        for name, *values in _ASSIGNMENT.findall(state.text.replace("\\\n", "")):
            variables[name] = "".join(values).strip()
    return variables


def read_pulled_in(job: Job, node: str, settings: UnitSettings) -> Sequence[UnitSettings]:
    """Return the services and sockets that are not running, and would start with a unit."""
    names = [
        x for need in NEEDS for x in settings.words(need) if x.endswith((".service", ".socket"))
    ]
    shown = job.hosts.query(node, show_command(*names)).out if names else ""
    units = map(UnitSettings, shown.split("\n\n"))
    return [x for x in units if x.get("LoadState") == "loaded" and x.get("ActiveState") != "active"]
