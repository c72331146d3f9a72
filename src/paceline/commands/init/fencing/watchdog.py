"""Plan fencing by watchdogs alone: a node that loses quorum is reset by its own watchdog."""

import re
from collections.abc import Callable
from functools import partial

from paceline.commands.init.fencing.plan import FencingPlan, Site
from paceline.commands.init.quorum_device import check_device_votes, host_problem
from paceline.commands.init.timers import planned_conf
from paceline.commands.request.questions import ask_value
from paceline.commands.request.watchdog import own_watchdog_ms, watched_nodes
from paceline.model.corosync.watchdog_times import WatchdogTimes, fit_watchdog
from paceline.model.errors import refusal
from paceline.ports.node_calls import (
    Done,
    File,
    FileName,
    FilesRead,
    GetFiles,
    PutFiles,
    ReadSbd,
    SbdRead,
)

COUNTS_MS_MAX = 60_000
POLL_MS = 500


def find_watchdogs(site: Site) -> dict[str, str]:
    """Return each target's watchdog device. Raises InvalidRequestError if one has none."""
    found = {node: site.machines[node].has.watchdog for node in site.targets}
    if (path := site.request.value("watchdog")) is not None:
        answers = site.access.get_each(site.targets, ReadSbd(watchdog=path), SbdRead)
        found = {node: "" if sbd.watchdog_is_missing else path for node, sbd in answers.items()}
    if missing := [node for node, device in found.items() if not device]:
        raise refusal(
            "watchdog-missing",
            f"there is no watchdog device {path or '/dev/watchdog'} on {', '.join(missing)}",
            advice="  give the virtual machine one, or load the driver, now and at every boot:\n"
            "    systemctl enable --now paceline-watchdog@DRIVER\n"
            "  As a last resort, use the driver softdog.",
        )
    return found


def plan_watchdog(site: Site) -> FencingPlan:
    """Return the plan. Two nodes need a quorum device, or neither would ever lose quorum."""
    devices, host = find_watchdogs(site), ""
    if site.has_fence_race:
        question = "Host of the quorum device, which two nodes need for this"
        find_problem = partial(host_problem, nodes=site.nodes)
        host = ask_value(site.request, "qdevice", question, find_problem=find_problem)

    def fit() -> WatchdogTimes:
        return fit_watchdog(planned_conf(site, has_device=bool(host) or site.has_quorum_device))

    def timeout_s() -> int:
        if not site.watchdog_fencing_ms:
            return fit().watchdog_s
        own_ms = site.machines[site.access.local].facts.watchdog_ms
        return min(own_ms or site.watchdog_fencing_ms, site.watchdog_fencing_ms // 2) // 1000

    def write_settings() -> None:
        for node, device in devices.items():
            lines = (f"PACELINE_WATCHDOG={device}", f"PACELINE_WATCHDOG_TIMEOUT={timeout_s()}")
            description = f"{node}: set {' and '.join(lines)} in /etc/paceline/paceline.conf"
            site.steps.do(description, partial(_write, site, node, lines))

    def switch_on() -> None:
        ports = site.ports
        if not site.watchdog_fencing_ms:  # A copy of the CIB would refuse it.
            if host or site.has_quorum_device:  # Or the loss of one node would reset the other.
                check_device_votes(site)
            _wait_for(site, lambda: [] if own_watchdog_ms(ports) else [site.access.local])
            site.steps.run("property", "set", f"stonith-watchdog-timeout={fit().wait_s}s")
        _wait_for(site, lambda: sorted(set(site.targets) - set(watched_nodes(ports.daemon))))

    return FencingPlan(quorum_host=host, before_start=write_settings, after_start=switch_on)


def _write(site: Site, node: str, lines: tuple[str, ...]) -> None:
    found = site.access.get(node, GetFiles(names=(FileName.DAEMON_SETTINGS,)), FilesRead)
    old = b"".join(file.content for file in found.files).splitlines()
    kept = [line for line in old if not re.match(rb"\s*PACELINE_WATCHDOG(_TIMEOUT)?\s*=", line)]
    content = b"".join(line + b"\n" for line in (*kept, *map(str.encode, lines)))
    file = File(name=FileName.DAEMON_SETTINGS, content=content)
    site.access.get(node, PutFiles(files=(file,)), Done)


def _wait_for(site: Site, find_missing: Callable[[], list[str]]) -> None:
    """Wait until no node is missing. Only a daemon that has opened its watchdog can judge it."""
    deadline_ms = site.ports.monotonic_ms() + COUNTS_MS_MAX
    while not site.steps.is_dry_run and (missing := find_missing()):
        if site.ports.monotonic_ms() >= deadline_ms:
            raise refusal(
                "watchdog-unfit",
                f"the watchdog of {', '.join(missing)} does not count as fencing: it must report "
                "its timeout, and keep counting when the daemon dies",
                advice="  run this command again with another --watchdog, or another --fencing",
            )
        site.ports.pause(POLL_MS)
