"""Where the local sockets are. Every call needs that, and `node_paths` is slow to load."""

from collections.abc import Mapping


def runtime_dir(environment: Mapping[str, str]) -> str:
    """Return the folder of the sockets: PACELINE_RUNTIME_DIR, or the usual one."""
    return environment.get("PACELINE_RUNTIME_DIR") or "/run/paceline"
