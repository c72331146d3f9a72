"""The daemon's settings: where its folders are and how much it logs.

From the environment, else `/etc/paceline/paceline.conf` (lines `NAME=value`, as systemd's
EnvironmentFile= reads them), else Pacemaker's environment files, else the defaults.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from paceline.adapters.executor.environment import unit_variables
from paceline.adapters.host.pacemaker_environment import (
    START_STATE,
    is_ignored,
    read_environment,
)
from paceline.adapters.host.settings_file import SETTINGS_FILE, read_settings_file
from paceline.adapters.host.settings_mistakes import file_mistakes, value_mistakes
from paceline.model.values.numbers import clamped_int

LEVELS = ("debug", "info", "notice", "warning", "error")
"""The levels of notes, most talkative first."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Settings:
    """What can be set; folders are made where they are missing."""

    runtime_dir: Path = Path("/run/paceline")
    state_dir: Path = Path("/var/lib/paceline")
    log_dir: Path = Path("/var/log/paceline")
    watchdog: Path | None = None
    """The hardware watchdog to feed, None for none."""
    watchdog_seconds: int = 0
    """After which time it is to reset the machine; 0: after its own."""
    remote_port: str = ""
    """Where the service of a remote node listens, as it was written; "" for the usual port."""
    platform: str = ""
    """What the machine is said to be, in place of what is detected; else empty."""
    log_level: str = "info"
    unknown_level: str = ""
    """What was set as the level and is none; `log_level` is then the default."""
    mistakes: tuple[str, ...] = ()
    """A warning for each line, name and value that is probably not read as it was meant."""
    log_bytes_max: int = 20 * 1024 * 1024
    log_files_max: int = 5
    history_days: int = 31
    history_mib: int = 200
    """How much of the past is kept; with 0 for either, nothing."""
    start_state: str = ""
    """`standby` or `online` if the node is to join in that state, else empty."""
    variables: Mapping[str, str] = field(default_factory=dict, repr=False)
    """What the administrator set in the environment files and in the unit; agents get it."""

    @property
    def ignored(self) -> tuple[str, ...]:
        """The names of the PCMK_* variables that have no effect."""
        return tuple(name for name, value in self.variables.items() if is_ignored(name, value))


def read_settings(
    environment: Mapping[str, str], file: Path = SETTINGS_FILE, root: Path = Path("/")
) -> Settings:
    """Return the settings. A file that is missing is fine; an unknown level counts as `info`."""
    from_files = {**read_environment(root), **read_settings_file(file)}
    words = {**from_files, **environment}
    start_state = words.get(START_STATE, "").lower()
    defaults = Settings()
    given = words.get("PACELINE_LOG_LEVEL", "")
    level = given.lower()
    seconds = words.get("PACELINE_WATCHDOG_TIMEOUT", "").removesuffix("s")
    days, mib = words.get("PACELINE_HISTORY_DAYS", ""), words.get("PACELINE_HISTORY_MIB", "")
    return Settings(
        runtime_dir=Path(words.get("PACELINE_RUNTIME_DIR") or defaults.runtime_dir),
        state_dir=Path(words.get("PACELINE_STATE_DIR") or defaults.state_dir),
        log_dir=Path(words.get("PACELINE_LOG_DIR") or defaults.log_dir),
        watchdog=Path(words["PACELINE_WATCHDOG"]) if words.get("PACELINE_WATCHDOG") else None,
        watchdog_seconds=clamped_int(seconds) if seconds.isdecimal() else 0,
        remote_port=words.get("PACELINE_REMOTE_PORT") or words.get("PCMK_remote_port", ""),
        platform=words.get("PACELINE_PLATFORM", ""),
        history_days=clamped_int(days) if days.isdecimal() else defaults.history_days,
        history_mib=clamped_int(mib) if mib.isdecimal() else defaults.history_mib,
        log_level=level if level in LEVELS else defaults.log_level,
        unknown_level="" if level in LEVELS else given,
        mistakes=(*file_mistakes(file), *value_mistakes(words)),
        start_state=start_state if start_state in ("standby", "online") else "",
        variables={**unit_variables(environment), **from_files},
    )
