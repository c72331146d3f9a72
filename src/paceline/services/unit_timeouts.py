"""How long systemd lets a unit start or stop, and which timeouts the cluster needs for that.

systemd ends a start or a stop that hangs, so the cluster's timeout only has to come later than
systemd's. Source: `TimeoutStartSec=` and `TimeoutStopSec=` in systemd.service(5).
"""

from collections.abc import Iterator

from paceline.model.host.unit_settings import UnitSettings
from paceline.model.service.readiness import UnitTimeout

SYSTEMD_DEFAULT_MS = 90_000
USUAL_MS = 100_000
"""What `resource create` gives every unit. No unit gets less."""
UNLIMITED_MS = {"start": 3_600_000, "stop": 600_000}
"""For a unit without a timeout. A start that is aborted begins again, and may never end. A stop
that hangs keeps clients waiting until this timeout has the node fenced."""
_LIMIT_MS_MAX = 86_400_000
"""A longer timeout is a way to write `infinity`."""
_MARGIN_MS_MIN, _MARGIN_SHARE = 10_000, 10
_COMMANDS = {
    "start": ("ExecCondition", "ExecStartPre", "ExecStartPost"),
    "stop": ("ExecStop", "ExecStopPost"),
}
_STARTED_AT_ONCE = ("simple", "exec", "idle")


def find_long_timeouts(resource: str, settings: UnitSettings) -> Iterator[UnitTimeout]:
    """Yield a unit's start and stop, if they need more than the usual timeout."""
    for task in _COMMANDS:
        if (needed := needed_ms(settings, task)) > USUAL_MS:
            advised = with_margin(allowed_ms(settings, task))
            yield UnitTimeout(resource=resource, task=task, needed_ms=needed, advised_ms=advised)


def needed_ms(settings: UnitSettings, task: str) -> int:
    """Return the time that a unit asks for. Most have systemd's default, and use little of it."""
    is_default = settings.timeout_ms(task) == SYSTEMD_DEFAULT_MS
    return SYSTEMD_DEFAULT_MS if is_default else _limit_ms(settings, task)


def allowed_ms(settings: UnitSettings, task: str) -> int:
    """Return how long systemd may let a start or a stop go on.

    A server that notifies systemd can extend its timeout while it makes progress
    (`EXTEND_TIMEOUT_USEC` in sd_notify(3)), and nothing shows whether it will. A stop gets no time
    for that: only the cluster's timeout helps if a process cannot be killed.
    """
    can_extend = task == "start" and settings.get("NotifyAccess") not in ("", "none")
    return max(_limit_ms(settings, task), UNLIMITED_MS[task] if can_extend else 0)


def _limit_ms(settings: UnitSettings, task: str) -> int:
    """Each command has the whole timeout, and so has the wait for the server itself."""
    timeout_ms = settings.timeout_ms(task)
    if timeout_ms is None or timeout_ms > _LIMIT_MS_MAX:
        return UNLIMITED_MS[task]
    steps = sum(map(settings.count, _COMMANDS[task]))
    if task == "stop":
        steps += 1
    elif settings.get("Type") not in _STARTED_AT_ONCE:
        steps += max(1, settings.count("ExecStart"))
    return timeout_ms * max(1, steps)


def with_margin(ms: int) -> int:
    """Return the cluster's timeout for a time of systemd, in whole seconds."""
    return (ms + max(_MARGIN_MS_MIN, ms // _MARGIN_SHARE)) // 1000 * 1000
