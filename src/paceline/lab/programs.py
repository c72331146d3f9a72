"""The small programs laid over /usr/sbin in the nodes: the product's own and the lab's."""

import sys
import tomllib
from importlib import metadata
from pathlib import Path

_PACKAGE = "paceline"
_SOURCE = Path(__file__).resolve().parents[2]
USERS_AGENTS = "/srv/agents"
_AGENTS = {
    "Logged": "logged_agent.sh",
    "Stateful": "stateful_agent.sh",
    "Service": "service_agent.sh",
    "OtherService": "service_agent.sh",
    "StandIn": "stand_in_agent.sh",
}
"""The lab's own OCF agents: name to file beside this module."""
_FOLLOW_CLOCK = "from paceline.lab import clocks\nclocks.follow()\n"

# name -> module with a `main() -> int`. Standard library only: they start without site packages.
_LAB_PROGRAMS = {
    "paceline-lab-init": "paceline.lab.init",
    "paceline-lab-power": "paceline.lab.machines.controller",
    "systemctl": "paceline.lab.systemctl",
    "reboot": "paceline.lab.systemctl",
    "poweroff": "paceline.lab.systemctl",
    "halt": "paceline.lab.systemctl",
    "shutdown": "paceline.lab.systemctl",
    "fence_lab": "paceline.lab.fence",
}


def product_programs() -> dict[str, str]:
    """Return the product's programs, name to `module:function`.

    A checkout's pyproject.toml is newer than what was installed from it.
    """
    project = _SOURCE.parent / "pyproject.toml"
    if project.is_file():
        table = tomllib.loads(project.read_text(encoding="utf-8"))
        declared = table.get("project", {}).get("scripts", {})
        return {str(name): str(target) for name, target in declared.items()}
    try:
        points = metadata.distribution(_PACKAGE).entry_points
    except metadata.PackageNotFoundError:
        return {}
    return {point.name: point.value for point in points if point.group == "console_scripts"}


def write_programs(folder: Path, *, has_stoppable_clocks: bool = False) -> None:
    """Write every program into `folder`, which is made."""
    folder.mkdir(parents=True)
    write_lab_programs(folder)
    for name, target in product_programs().items():
        module, _, function = target.partition(":")
        first = _FOLLOW_CLOCK if has_stoppable_clocks and name == "paceline-daemon" else ""
        _write(folder / name, flags="-I", module=module, function=function, first=first)


def write_lab_programs(folder: Path) -> None:
    """Write the lab's own programs into `folder`, in place of those with the same names."""
    for name, module in _LAB_PROGRAMS.items():
        (folder / name).unlink(missing_ok=True)  # It may be a link to another program.
        write_lab_program(folder / name, module)


def write_lab_program(file: Path, module: str) -> None:
    """Write a program that runs a module's `main` with the standard library alone."""
    _write(file, flags="-IS", module=module, function="main")


def write_agents(folder: Path) -> None:
    """Write the lab's own OCF agents into `folder`, which is made, below the provider `lab`.

    The provider `own` leads to a folder on each node's disk, where a user may put agents.
    """
    provider = folder / "lab"
    provider.mkdir(parents=True)
    for name, source in _AGENTS.items():
        agent = provider / name
        agent.write_bytes(Path(__file__).with_name(source).read_bytes())
        agent.chmod(0o755)
    (folder / "own").symlink_to(USERS_AGENTS)


def _write(file: Path, *, flags: str, module: str, function: str, first: str = "") -> None:
    file.write_text(
        f"#!{sys.executable} {flags}\n"
        "import sys\n"
        f"sys.path.insert(0, {str(_SOURCE)!r})\n"
        f"{first}from {module} import {function}\n"
        f"sys.exit({function}())\n"
    )
    file.chmod(0o755)
