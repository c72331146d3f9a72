"""A folder with nothing but our tools, for the PATH of agents.

The folder that they are installed in may hold a Python of its own, which agents must not get.
"""

import contextlib
from pathlib import Path

FOLDER_NAME = "tools"
TOOL_PREFIXES = (
    "crm_",
    "crmadmin",
    "cibsecret",
    "iso8601",
    "attrd_updater",
    "cibadmin",
    "pacemakerd",
    "dlm_stonith",
    "stonith_admin",
    "pcs",
    "paceline",
)


def link_tools(installed: Path, runtime: Path) -> Path:
    """Return the folder, with a link to each of our tools in `installed` and nothing else.

    A link that is right stays: an agent of the previous daemon may be using it. If /run has no
    room for one, agents find the tool in the system's PATH.
    """
    folder = runtime / FOLDER_NAME
    wanted = {
        each.name: each for each in installed.iterdir() if each.name.startswith(TOOL_PREFIXES)
    }
    with contextlib.suppress(OSError):
        folder.mkdir(mode=0o755, parents=True, exist_ok=True)
        for old in folder.iterdir():
            if old.is_symlink() and old.readlink() == wanted.get(old.name):
                del wanted[old.name]
            else:
                old.unlink()
        for name, program in wanted.items():
            (folder / name).symlink_to(program)
    return folder
