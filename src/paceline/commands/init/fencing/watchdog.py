"""Plan fencing by watchdogs alone: a node that loses quorum is reset by its own watchdog."""

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial

from paceline.commands.init.fencing.plan import FencingPlan, Site
from paceline.commands.init.quorum_device import check_device_votes, host_problem
from paceline.commands.init.timers import planned_conf
from paceline.commands.request.daemon_restart import restart_daemon
from paceline.commands.request.questions import ask_value, ask_yes_no, is_granted
from paceline.commands.request.watchdog import own_watchdog_ms, watched_nodes
from paceline.model.corosync.watchdog_times import WatchdogTimes, fit_watchdog
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.host.watchdog_devices import FIRST_DEVICE, NO_WAY_OUT, find_backup, find_device
from paceline.ports.node_calls import (
    ControlServices,
    Done,
    File,
    FileName,
    FilesRead,
    GetFiles,
    PutFiles,
    ReadSbd,
    SbdRead,
    Service,
    ServiceAction,
)

COUNTS_MS_MAX = 60_000
POLL_MS = 500
SOFTDOG = "softdog"
_SOFTDOG_LIMIT = """\
The kernel can provide one, softdog. It resets a node that is cut off, or whose programs hang, but
not one whose kernel is stuck. If such a kernel recovers, its services can run twice for a moment.
A watchdog of the hardware or the hypervisor is safer."""


def find_watchdogs(site: Site) -> dict[str, str]:
    """Return each target's watchdog device. Raises InvalidRequestError if one has none."""
    found = {node: site.machines[node].has.watchdog for node in site.targets}
    if (path := site.request.value("watchdog")) is not None:
        answers = site.access.get_each(site.targets, ReadSbd(watchdog=path), SbdRead)
        found = {node: "" if sbd.watchdog_is_missing else path for node, sbd in answers.items()}
    if missing := [node for node, device in found.items() if not device]:
        raise _no_watchdog(path or FIRST_DEVICE, missing)
    return found


def _no_watchdog(path: str, nodes: Sequence[str], last: str = "") -> InvalidRequestError:
    return refusal(
        "watchdog-missing",
        f"there is no watchdog device {path} on {', '.join(nodes)}",
        advice="  give the virtual machine one, or load the driver, now and at every boot:\n"
        "    systemctl enable --now paceline-watchdog@DRIVER\n"
        f"  As a last resort, use the driver softdog{last}.",
    )


def _offer_softdog(site: Site) -> list[str]:
    """Return the targets that are to load softdog. Raises InvalidRequestError if it is declined."""
    request = site.request
    lacking = [node for node in site.targets if not site.machines[node].has.watchdog]
    lacking = [] if request.has("watchdog") else lacking
    unproved = [node for node in site.targets if _has_only_unproved_chip(site, node)]
    if not (lacking or unproved) or not site.is_in_place:
        if is_granted(request, SOFTDOG):
            request.progress(f"No node needs a software watchdog. Not used: --{SOFTDOG}.")
        return []
    chip = (
        f"The only watchdog of {', '.join(unproved)} is a virtual TCO chip, which may never fire."
    )
    found = (lacking and f"There is no watchdog on {', '.join(lacking)}.", unproved and chip)
    request.progress("\n".join([*(each for each in found if each), _SOFTDOG_LIMIT]))
    if ask_yes_no(request, SOFTDOG, "Use softdog?", default=False, is_required=True):
        return lacking  # Beside such a chip, the daemon loads it.
    if lacking:
        raise _no_watchdog(FIRST_DEVICE, lacking, f", with --{SOFTDOG}")
    raise refusal(
        "watchdog-unfit",
        f"the watchdog of {', '.join(unproved)} may never fire, so it does not count as fencing",
        advice="  give the virtual machine an i6300esb watchdog, and load its driver:\n"
        "    systemctl enable --now paceline-watchdog@i6300esb\n"
        f"  As a last resort, use the driver softdog, with --{SOFTDOG}.",
    )


def _has_only_unproved_chip(site: Site, node: str) -> bool:
    machine = site.machines[node]
    devices = machine.facts.watchdog_devices
    device = find_device(devices, site.request.value("watchdog") or machine.has.watchdog)
    return device is not None and device.may_be_dead and find_backup(devices) is None


def _check_usable(site: Site, paths: Mapping[str, str]) -> None:
    """Raise InvalidRequestError, before anything is changed, if a daemon could not use its own."""
    findings = site.request.findings
    for node, path in paths.items():
        devices = site.machines[node].facts.watchdog_devices
        device = find_device(devices, path)
        if device is not None and device.obstacle:
            other = find_backup(devices)
            second = f"use its other watchdog, with --watchdog {other.path}" if other else ""
            findings.error(
                "watchdog-unfit",
                f"{node}: the watchdog {path} cannot be used: {device.obstacle}",
                advice=f"  change that, or {second}"
                if other
                else "  change that, or load a second driver and name its device with --watchdog:\n"
                "    systemctl enable --now paceline-watchdog@softdog",
            )
        elif device is not None and not device.can_be_disarmed:
            findings.warn("watchdog-unstoppable", f"{node}: the watchdog {path} {NO_WAY_OUT}")
    findings.refuse_if_errors()


def _load_softdog(site: Site, node: str) -> None:
    """Enable it first: a repeated run finds the device, and so would not do that again."""
    for action in (ServiceAction.ENABLE, ServiceAction.START):
        call = ControlServices(action=action, services=(Service.WATCHDOG_DRIVER,), instance=SOFTDOG)
        site.access.get(node, call, Done)
    _check_device(site, node, FIRST_DEVICE)


def _check_device(site: Site, node: str, path: str) -> None:
    """A daemon does not start without the watchdog that its settings name."""
    if site.access.get(node, ReadSbd(watchdog=path), SbdRead).watchdog_is_missing:
        raise _no_watchdog(path, (node,))


def plan_watchdog(site: Site) -> FencingPlan:
    """Return the plan. Two nodes need a quorum device, or neither would ever lose quorum."""
    soft, host = _offer_softdog(site), ""
    devices = find_watchdogs(replace(site, targets=tuple(x for x in site.targets if x not in soft)))
    _check_usable(site, devices)
    devices |= dict.fromkeys(soft, FIRST_DEVICE)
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

    def load_drivers() -> None:
        for node in soft:
            unit = f"{Service.WATCHDOG_DRIVER.value}@{SOFTDOG}"
            site.steps.do(
                f"{node}: systemctl enable --now {unit}", partial(_load_softdog, site, node)
            )

    def write_settings() -> None:
        for node, device in devices.items():
            lines = (f"PACELINE_WATCHDOG={device}", f"PACELINE_WATCHDOG_TIMEOUT={timeout_s()}")
            description = f"{node}: set {' and '.join(lines)} in /etc/paceline/paceline.conf"
            site.steps.do(description, partial(_write, site, node, lines))

    def check_third_vote() -> None:
        """Without it, the loss of one node would reset the other."""
        if host or site.has_quorum_device:
            check_device_votes(site)

    def restart_daemons() -> None:
        check_third_vote()
        for node, device in () if site.steps.is_dry_run else devices.items():
            _check_device(site, node, device)
        write_settings()
        for node in devices:
            what = f"{node}: restart Paceline's daemon; its services keep running"
            site.steps.do(what, partial(_restart_daemon, site, node))

    def switch_on() -> None:
        ports = site.ports
        if not site.watchdog_fencing_ms:  # A copy of the CIB would refuse it.
            check_third_vote()
            _wait_for(site, lambda: [] if own_watchdog_ms(ports) else [site.access.local])
            site.steps.run("property", "set", f"stonith-watchdog-timeout={fit().wait_s}s")
        _wait_for(site, lambda: sorted(set(site.targets) - set(watched_nodes(ports.daemon))))

    return FencingPlan(
        before_setup=load_drivers,
        quorum_host=host,
        before_start=write_settings,
        while_running=restart_daemons,
        after_start=switch_on,
    )


def _restart_daemon(site: Site, node: str) -> None:
    restart_daemon(site.ports, node, lambda call: site.access.get(node, call, Done))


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
                advice="  to find out why:  paceline doctor\n"
                "  then run this command again, with another --watchdog or another --fencing",
            )
        site.ports.pause(POLL_MS)
