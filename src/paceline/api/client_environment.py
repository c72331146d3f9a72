"""The environment of a command that the API service runs for a client."""

import os
import re
import time
from collections.abc import Mapping

FROM_CLIENT = frozenset({"COLUMNS", "LANG", "LC_ALL", "TZ", "PACELINE_STYLE"})
"""Only the variables that change how output looks. With a path, a member of haclient could run
their own programs as root."""
_ZONE = re.compile(r":?(/etc/localtime|/usr/share/zoneinfo/[\w/+-]+|[\w<][\w/<>,:.+-]*)", re.ASCII)
"""A name or a POSIX rule. The C library would open any other path, with root's rights."""


def use_time_zone(ours: Mapping[str, str], theirs: Mapping[str, str]) -> None:
    """Show and read times in the client's zone from now on, or in the service's if it has none."""
    zone = theirs.get("TZ")
    if zone is None or not _ZONE.fullmatch(zone or "UTC") or ".." in zone:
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
