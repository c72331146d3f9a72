"""Services through `systemctl`: systemd's, or that of a lab's node, which answers the same."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from paceline.adapters.process.run_command import Completed, run_bounded
from paceline.ports.node_calls import Service, ServiceAction, ServiceState
from paceline.ports.waits import SILENT, Waits

ASK_MS_MAX = 10_000
START_MS_MAX = 120_000
STOP_MS_MAX = 1_860_000
"""A clean leave takes as long as the agents' stops: the unit's own limit (30 min) and a minute."""
MESSAGE_LENGTH_MAX = 500
SEARCH_PATH = "/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/sbin:/usr/local/bin"

_INSTANCE = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}")
_PROPERTIES = ("ActiveState", "UnitFileState")
_CLEAN_ENDS = (
    (str(os.CLD_EXITED), "0"),
    (str(os.CLD_KILLED), str(signal.SIGTERM.value)),
    (str(os.CLD_KILLED), str(signal.SIGINT.value)),
)
_WORDS: dict[ServiceAction, tuple[str, ...]] = {
    ServiceAction.START: ("start",),
    ServiceAction.STOP: ("stop",),
    ServiceAction.ENABLE: ("enable",),
    ServiceAction.DISABLE: ("disable",),
    ServiceAction.KILL: ("kill", "--signal=KILL"),
}
_PROCESSES: dict[Service, str] = {
    Service.COROSYNC: "corosync",
    Service.PACELINE: "paceline-daemon",
    Service.NODE_SERVICE: "paceline-api",
    Service.REMOTE: "paceline-daemon",
    Service.SBD: "sbd",
    Service.QDEVICE: "corosync-qdevic",
    Service.QNETD: "corosync-qnetd",
    Service.BOOTH: "boothd",
    Service.WATCHDOG_DRIVER: "paceline-watchd",
}
"""What the kernel calls each service's process (`/proc/PID/comm`, at most 15 characters)."""
_REQUIRE_SBD = ("add-requires", f"{Service.PACELINE.value}.service", f"{Service.SBD.value}.service")
"""A node without its sbd must run nothing: it would count as fenced by a message that nobody reads.

sbd's own unit says so for pacemaker.service only. Disabling sbd takes it back.
"""
_START_AT_BOOT = ("add-wants", "multi-user.target")
"""For booth. Debian's booth@.service names an alias for which systemd refuses `enable`."""
_LIMITS_MS: dict[ServiceAction, int] = {
    ServiceAction.START: START_MS_MAX,
    ServiceAction.STOP: STOP_MS_MAX,
    # Systemd reads all its units anew, more than once where there is an init script too.
    ServiceAction.ENABLE: START_MS_MAX,
    ServiceAction.DISABLE: START_MS_MAX,
}


class SystemctlServices:
    """Service control by calling `systemctl`."""

    def __init__(self, environment: Mapping[str, str], waits: Waits = SILENT) -> None:
        """Find the program. Only PATH and the lab's own variables are passed on to it."""
        self._waits = waits
        path = environment.get("PATH") or SEARCH_PATH
        self._program = shutil.which("systemctl", path=path) or "systemctl"
        self._environment = {
            "PATH": path,
            "LC_ALL": "C",
            **{k: v for k, v in environment.items() if k.startswith("PACELINE_")},
        }

    def act(self, action: ServiceAction, service: Service, instance: str = "") -> str:
        """Do it; return "" or why it failed."""
        if instance and not _INSTANCE.fullmatch(instance):
            return f"'{instance}' is not valid in a service name"
        if action is ServiceAction.RESTART_IN_PLACE:
            return self._restart_in_place(service)
        limit = _LIMITS_MS.get(action, ASK_MS_MAX)
        unit = f"{service.value}@{instance}" if instance else service.value
        is_alias = instance and (action, service) == (ServiceAction.ENABLE, Service.BOOTH)
        words = _START_AT_BOOT if is_alias else _WORDS[action]
        with self._waits.saying(f"`systemctl {action.value} {unit}` is still running."):
            done = self._run((*words, f"{unit}.service"), limit)
        if done.rc == 0 and (action, service) == (ServiceAction.ENABLE, Service.SBD):
            done = self._run(_REQUIRE_SBD, limit)
        if done.has_timed_out:
            return f"'systemctl {action.value} {service.value}' timed out after {limit // 1000} s"
        if done.rc != 0 and action is ServiceAction.KILL and _kill_by_name(_PROCESSES[service]):
            # A runner that knows no `kill`; where the service does not run, its words are kept.
            return ""
        return "" if done.rc == 0 else _words_of(done)

    def restart_if_running(self, service: Service) -> str:
        """Restart a service unless it has been stopped. Return why that failed, or ""."""
        done = self._run(("try-restart", f"{service.value}.service"), START_MS_MAX)
        return "" if done.rc == 0 else _words_of(done)

    def _restart_in_place(self, service: Service) -> str:
        """Send the signal of an upgrade in place (`daemon.upgrade`), to the main process only."""
        if service is not Service.PACELINE:
            return f"{service.value} cannot be restarted in place"
        answer = self._run(("show", "--property=MainPID", f"{service.value}.service"), ASK_MS_MAX)
        pid = _properties_in(answer.out.decode(errors="replace")).get("MainPID", "")
        with contextlib.suppress(ProcessLookupError):
            if pid.isdecimal() and int(pid):
                os.kill(int(pid), signal.SIGUSR2)
                return ""
        return f"{service.value} is not running"

    def states(self, services: Sequence[Service]) -> tuple[ServiceState, ...]:
        """Return the states; "unknown" where the runner does not answer."""
        return self.begin_states(services)()

    def has_crashed(self, service: Service) -> bool:
        """Say whether it is down because its main process failed, or was killed.

        The state alone does not tell: Corosync's unit also fails after a clean exit, in `ExecStop`.
        """
        wanted = "--property=ActiveState,ExecMainCode,ExecMainStatus"
        answer = self._run(("show", wanted, f"{service.value}.service"), ASK_MS_MAX).out
        found = _properties_in(answer.decode(errors="replace"))
        end = found.get("ExecMainCode"), found.get("ExecMainStatus")
        return found.get("ActiveState") == "failed" and end not in _CLEAN_ENDS

    def begin_states(self, services: Sequence[Service]) -> Callable[[], tuple[ServiceState, ...]]:
        """Begin to ask for the states; return what waits for them."""
        units = (f"{service.value}.service" for service in services)
        try:
            asking = subprocess.Popen(
                [self._program, "show", f"--property={','.join(_PROPERTIES)}", *units],
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
            )
        except OSError:
            return lambda: _states_in("", services)
        return lambda: _states_in(_answer_of(asking), services)

    def _run(self, words: tuple[str, ...], limit_ms: int) -> Completed:
        return run_bounded((self._program, *words), self._environment, limit_ms)


def _answer_of(asking: "subprocess.Popen[bytes]") -> str:
    """Wait for what a program says; empty where it takes too long."""
    try:
        return asking.communicate(timeout=ASK_MS_MAX / 1000)[0].decode(errors="replace")
    except subprocess.TimeoutExpired:
        asking.kill()
        asking.communicate()
        return ""


def _properties_in(paragraph: str) -> dict[str, str]:
    return dict(line.split("=", 1) for line in paragraph.splitlines() if "=" in line)


def _states_in(answer: str, services: Sequence[Service]) -> tuple[ServiceState, ...]:
    """Read what `systemctl show` says: a paragraph of NAME=VALUE for each unit, as asked for."""
    found = [_properties_in(paragraph) for paragraph in answer.split("\n\n")]
    found += [{}] * (len(services) - len(found))
    return tuple(map(_state_of, services, found))


def _state_of(service: Service, properties: Mapping[str, str]) -> ServiceState:
    return ServiceState(
        service=service,
        active=properties.get("ActiveState", "unknown"),
        # Empty where there is no such unit.
        enabled=properties.get("UnitFileState", "unknown") or "disabled",
    )


def _kill_by_name(name: str) -> int:
    """Send KILL to every process of that name, and return to how many."""
    killed = 0
    for entry in os.scandir("/proc"):
        with contextlib.suppress(OSError):
            if entry.name.isdigit() and Path(entry.path, "comm").read_text().strip() == name:
                os.kill(int(entry.name), signal.SIGKILL)
                killed += 1
    return killed


def _words_of(done: Completed) -> str:
    """Return what the program said, in one line."""
    text = (done.err or done.out).decode(errors="replace")
    line = " ".join(part.strip() for part in text.splitlines() if part.strip())
    return line[:MESSAGE_LENGTH_MAX] or f"exit status {done.rc}"
