"""Fit the timeouts of a quorum device and of the watchdogs to the token, on a running cluster.

    longer wait --> longer watchdog timeouts --> Corosync and the device --> shorter watchdog
    timeouts --> shorter wait

After every step the wait outlasts each watchdog, and each watchdog outlasts Corosync (ADR 0014).
So the cluster is safe wherever the command ends, and the same command does the rest.
"""

import re
from collections.abc import Callable
from functools import partial
from typing import TypeVar

from paceline.commands.peers.trouble import report_problem
from paceline.commands.quorum.device_on_nodes import bring_settings
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.daemon_restart import POLL_MS, restart_daemon
from paceline.commands.request.steps import Steps
from paceline.commands.request.watchdog import announced_watchdogs_ms
from paceline.commands.tune.watchdog_choices import Fit
from paceline.model.corosync.corosync_conf import Section
from paceline.model.corosync.watchdog_times import (
    WatchdogTimes,
    fit_wait_s,
    read_device_times,
)
from paceline.model.errors import InvalidRequestError, refusal
from paceline.ports.node_calls import (
    Done,
    File,
    FileName,
    FilesRead,
    GetFiles,
    NodeRequest,
    PutFiles,
)
from paceline.ports.peers import PeerProblem

ANNOUNCED_MS_MAX = 60_000
_SETTING = "PACELINE_WATCHDOG_TIMEOUT"
A = TypeVar("A", Done, FilesRead)


def change_times(
    request: Request, ports: Ports, fit: Fit, change_token: Callable[[Section, Section], None]
) -> WatchdogTimes:
    """Put a corosync.conf and its times into effect. Raises InvalidRequestError.

    `change_token` leads from one corosync.conf to another with the same device. Returns the times
    in the end: a watchdog may round its timeout up.
    """
    guard, new, times = fit.guard, fit.conf, fit.times
    steps, watchdogs_s = Steps(request, ports), dict(guard.watchdogs_s)

    def set_watchdogs(is_due: Callable[[int], bool]) -> None:
        for node in [name for name, seconds in watchdogs_s.items() if is_due(seconds)]:
            what = f"{node}: set {_SETTING}={times.watchdog_s}, and restart the daemon in place"
            steps.do(what, partial(_set_watchdog, ports, node, times.watchdog_s))
            watchdogs_s[node] = times.watchdog_s
            if not steps.is_dry_run:
                watchdogs_s[node] = announced_watchdogs_ms(ports.daemon).get(node, 0) // 1000
        if min(watchdogs_s.values()) < times.watchdog_s:
            node = min(watchdogs_s, key=watchdogs_s.__getitem__)
            message = f"the watchdog of {node} cannot wait {times.watchdog_s} s"
            raise refusal("watchdog-not-changed", message, advice="  choose a shorter --stop-time")

    longest_s = max(times.watchdog_s, *watchdogs_s.values())
    wait_s = max(guard.wait_s, *(fit_wait_s(each, longest_s) for each in (guard.conf, new)))
    if wait_s > guard.wait_s:
        steps.run("property", "set", f"stonith-watchdog-timeout={wait_s}s")
    set_watchdogs(lambda seconds: seconds < times.watchdog_s)
    _change_corosync(request, ports, guard.conf, new, change_token)
    set_watchdogs(lambda seconds: seconds > times.watchdog_s)
    longest_s = max(watchdogs_s.values())
    if fit_wait_s(new, longest_s) != wait_s:
        steps.run("property", "set", f"stonith-watchdog-timeout={fit_wait_s(new, longest_s)}s")
    return WatchdogTimes(longest_s, fit_wait_s(new, longest_s))


def _change_corosync(
    request: Request,
    ports: Ports,
    old: Section,
    new: Section,
    change_token: Callable[[Section, Section], None],
) -> None:
    """Change first what gets shorter, so that Corosync never stalls longer than before or after.

    corosync-qdevice reads its timeouts only when it starts. It is restarted even if the file has
    them already, because an earlier run may have ended in between.
    """

    def change_device(conf: Section) -> None:
        def bring() -> None:
            with ports.interrupts.deferred():
                bring_settings(request, ports, conf)

        options = " ".join(map("=".join, read_device_times(conf).options))
        Steps(request, ports).do(f"restart corosync-qdevice with {options}", bring)

    def with_quorum_of(conf: Section, other: Section) -> Section:
        return conf.with_sections("quorum", (other.whole("quorum"),))

    if read_device_times(new).sync_timeout_ms <= read_device_times(old).sync_timeout_ms:
        change_device(with_quorum_of(old, new))
        change_token(with_quorum_of(old, new), new)
    else:
        change_token(old, with_quorum_of(new, old))
        change_device(new)


def _set_watchdog(ports: Ports, node: str, seconds: int) -> None:
    """Return when the node's next daemon has announced its watchdog."""
    found = _ask(ports, node, GetFiles(names=(FileName.DAEMON_SETTINGS,)), FilesRead)
    old = b"".join(file.content for file in found.files).splitlines()
    kept = [line for line in old if not re.match(rf"\s*{_SETTING}\s*=".encode(), line)]
    content = b"".join(line + b"\n" for line in (*kept, f"{_SETTING}={seconds}".encode()))
    _ask(ports, node, PutFiles(files=(File(name=FileName.DAEMON_SETTINGS, content=content),)), Done)
    restart_daemon(ports, node, lambda call: _ask(ports, node, call, Done))
    deadline_ms = ports.monotonic_ms() + ANNOUNCED_MS_MAX
    while node not in announced_watchdogs_ms(ports.daemon):
        if ports.monotonic_ms() >= deadline_ms:
            raise refusal(
                "watchdog-not-changed",
                f"the watchdog of {node} does not count as fencing now: it may have chosen a "
                f"longer timeout than {seconds} s",
                advice="  to fit the wait to that, run this command again. If it fails too, run on "
                f"{node}:  journalctl -u paceline -n 50",
            )
        ports.pause(POLL_MS)


def _ask(ports: Ports, node: str, call: NodeRequest, kind: type[A]) -> A:
    ((_, answer),) = ports.open_peers().ask([(node, call)], kind)
    if isinstance(answer, PeerProblem):
        raise InvalidRequestError(report_problem(node, answer))
    return answer
