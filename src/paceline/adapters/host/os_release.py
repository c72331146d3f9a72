"""Read which distribution this machine has."""

from pathlib import Path

from paceline.model.host.packages import OsRelease, parse_os_release


def read_os_release() -> OsRelease:
    """Return what /etc/os-release says; nothing if it cannot be read."""
    try:
        text = Path("/etc/os-release").read_text(encoding="utf-8", errors="replace")
    except OSError:
        return OsRelease()
    return parse_os_release(text)
