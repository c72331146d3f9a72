"""The class `service`: a systemd unit where there is one, else an init script."""

import os
import re
from collections.abc import Iterable
from pathlib import Path

from paceline.adapters.storage.boot_files import BootFiles
from paceline.model.values.plain_name import as_plain_name

UNIT_FOLDERS = (
    Path("/etc/systemd/system"),
    Path("/run/systemd/system"),
    Path("/usr/local/lib/systemd/system"),
    Path("/usr/lib/systemd/system"),
    Path("/lib/systemd/system"),
)
_TEMPLATE_TYPES = (".service", ".socket", ".timer", ".path", ".target")
UNIT_TYPES = (*_TEMPLATE_TYPES, ".mount", ".automount", ".swap", ".slice", ".scope", ".device")
_UNIT_NAME = re.compile(r"(?!@)[A-Za-z0-9:_.@\\-]+\.[a-z]+")
UNIT_CHARACTERS_MAX = 255
"""The rules for names are those of systemd.unit(5)."""
NAME_CHARACTERS_MAX = 240
"""Leaves room for the class in a file name; a path can be longer."""


def resolve_service(name: str, lsb_folder: Path, systemd_folder: Path) -> str:
    """Return the class that runs the service: `systemd` or `lsb`.

    `systemd_folder` (/run/systemd/system) exists where systemd is pid 1 (sd_booted(3)).

    The order is systemd, then lsb, as Pacemaker's documentation gives it; with neither there, the
    class whose "not installed" is the right answer.
    """
    if "/" in name:
        return "lsb"  # Only an init script can be given by its path.
    if systemd_folder.is_dir() and has_unit_file(name, UNIT_FOLDERS):
        return "systemd"
    if script_path(lsb_folder, name).exists():
        return "lsb"
    return "systemd" if systemd_folder.is_dir() else "lsb"


class ServiceClasses:
    """Remembers in /run which class runs each active service, until it is known to be stopped.

    A package upgrade can add a unit file or remove an init script while the service runs. The other
    class would then report "stopped" for a service that it never started.
    """

    def __init__(self, files: BootFiles, lsb_folder: Path, systemd_folder: Path) -> None:
        """Keep one file per service in `files`; the folders are as for `resolve_service`."""
        self._files = files
        self._known = set(files.names())
        self._lsb_folder = lsb_folder
        self._systemd_folder = systemd_folder

    def class_of(self, name: str) -> str:
        """Return the class that may be running the service, else the one that would start it."""
        for agent_class in ("lsb", "systemd"):
            if _file_name(name, agent_class) in self._known:
                return agent_class
        return resolve_service(name, self._lsb_folder, self._systemd_folder)

    def remember(self, name: str, agent_class: str) -> None:
        """Note that this class may be running the service. Raises OSError."""
        if (file := _file_name(name, agent_class)) not in self._known:
            self._files.write(file, b"")
            self._known.add(file)

    def forget(self, name: str, agent_class: str) -> None:
        """Note that this class has found the service stopped. Raises OSError."""
        self._known.discard(file := _file_name(name, agent_class))
        self._files.remove(file)


def _file_name(name: str, agent_class: str) -> str:
    return as_plain_name(f"{name[-NAME_CHARACTERS_MAX:]}.{agent_class}")


def script_path(folder: Path, name: str) -> Path:
    """Return where the init script is: in the folder, unless the name is a path."""
    return folder / name


def unit_name(name: str) -> str:
    """Return the unit's full name; a bare one means a service. It is a file's name, no path."""
    name = as_plain_name(name)
    return name if name.endswith(UNIT_TYPES) else f"{name}.service"


def find_name_problem(unit: str) -> str:
    """Return why systemd cannot run a unit of this full name; empty if it can."""
    stem, at, rest = unit.partition("@")
    is_misplaced = bool(at) and not unit.endswith(_TEMPLATE_TYPES)
    if len(unit) > UNIT_CHARACTERS_MAX or not _UNIT_NAME.fullmatch(unit) or is_misplaced:
        return f"'{unit}' is not a valid name for a systemd unit"
    if at and rest in UNIT_TYPES:
        return f"{unit} is a template: name an instance of it, such as {stem}@NAME{rest}"
    return ""


def has_unit_file(name: str, folders: Iterable[Path]) -> bool:
    """Say whether a unit file of this name is installed; `a@b` looks for `a@` too."""
    full = unit_name(name)
    stem, at, rest = full.partition("@")
    names = [full]
    if at:
        names.append(f"{stem}@.{rest.rpartition('.')[2]}")
    return any(os.path.exists(folder / one) for folder in folders for one in names)
