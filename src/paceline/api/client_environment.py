"""The environment of a command that the API service runs for a client."""

import os
import re
import time
from collections.abc import Mapping

from paceline.adapters.agents.metadata import OCF_ROOT_DEFAULT

FROM_CLIENT = frozenset({"COLUMNS", "LANG", "LC_ALL", "TZ", "PACELINE_STYLE"})
"""Only the variables that change how output looks. With a path, a member of haclient could run
their own programs as root."""
_ZONE = re.compile(r":?(/etc/localtime|/usr/share/zoneinfo/[\w/+-]+|[\w<][\w/<>,:.+-]*)", re.ASCII)
"""A name or a POSIX rule. The C library would open any other path, with root's rights."""
_AGENT_FOLDERS = {"OCF_ROOT": OCF_ROOT_DEFAULT, "PACELINE_FENCE_DIR": ""}


def has_own_zone_file(theirs: Mapping[str, str]) -> bool:
    """Say whether the client's `TZ` names a file that the service does not open."""
    zone = theirs.get("TZ") or "UTC"
    return not _ZONE.fullmatch(zone) or ".." in zone


def has_own_agents(ours: Mapping[str, str], theirs: Mapping[str, str]) -> bool:
    """Say whether the client looks for agents in other folders than the service."""
    return any(
        theirs.get(name) and theirs[name] != (ours.get(name) or default)
        for name, default in _AGENT_FOLDERS.items()
    )


def use_time_zone(ours: Mapping[str, str], theirs: Mapping[str, str]) -> None:
    """Show and read times in the client's zone from now on, or in the service's if it has none."""
    zone = theirs.get("TZ")
    if zone is None or has_own_zone_file(theirs):
        zone = ours.get("TZ")
    if zone is None:
        os.environ.pop("TZ", None)
    else:
        os.environ["TZ"] = zone
    time.tzset()


def command_environment(ours: Mapping[str, str], theirs: Mapping[str, str]) -> dict[str, str]:
    """Return the service's environment, with the client's values for `FROM_CLIENT`."""
    kept = {name: value for name, value in ours.items() if name not in FROM_CLIENT}
    return {**kept, **{name: value for name, value in theirs.items() if name in FROM_CLIENT}}
