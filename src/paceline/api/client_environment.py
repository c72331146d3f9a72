"""The environment of a command that the API service runs for a client."""

from collections.abc import Mapping

FROM_CLIENT = frozenset({"COLUMNS", "LANG", "LC_ALL", "TZ", "PACELINE_STYLE"})
"""Only the variables that change how output looks. With a path, a member of haclient could run
their own programs as root."""


def command_environment(ours: Mapping[str, str], theirs: Mapping[str, str]) -> dict[str, str]:
    """Return the service's environment, with the client's values for `FROM_CLIENT`."""
    kept = {name: value for name, value in ours.items() if name not in FROM_CLIENT}
    return {**kept, **{name: value for name, value in theirs.items() if name in FROM_CLIENT}}
