"""Read `/etc/paceline/paceline.conf`: lines `NAME=value`, as for systemd's EnvironmentFile=."""

from pathlib import Path

SETTINGS_FILE = Path("/etc/paceline/paceline.conf")


def read_settings_file(file: Path = SETTINGS_FILE) -> dict[str, str]:
    """Return the settings by name; none if the file cannot be read."""
    try:
        lines = file.read_text(encoding="utf-8", errors="replace").splitlines()
    except OSError:
        return {}
    pairs = (line.partition("=") for line in map(str.strip, lines) if not line.startswith("#"))
    return {name.strip(): value.strip().strip("\"'") for name, is_, value in pairs if is_}
