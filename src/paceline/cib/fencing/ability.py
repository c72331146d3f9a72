"""Decide whether a node can be fenced, from the configuration and the failures known now.

This is the one rule behind the problem "cannot be fenced", `foresee` and `--dry-run`.
"""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from enum import StrEnum
from typing import NamedTuple

from paceline.cib.fencing.devices import levels_for
from paceline.cib.fencing.paused_guests import NOTHING_EXPOSED, Exposure, find_exposure
from paceline.model.configuration import Configuration
from paceline.model.health.node_report import DeviceFault
from paceline.model.identifiers import NodeName, base_name
from paceline.model.status import (
    ClusterStatus,
    FencingRecord,
    HistoryEntry,
    NodeKind,
    NodeStatus,
    OperationOutcome,
)

DeviceFailures = frozenset[tuple[str, str]]
"""Pairs of a fence device and a member from which it does not work."""
UNANSWERED = "no device had answered a query before the command"
"""In the record of a failed fencing: the devices may only have been unreachable."""
_NOT_CONFIGURED = 6
"""After this exit status, a device is started on no node."""
_ENDED_WELL = (OperationOutcome.DONE, OperationOutcome.CANCELLED)


class Obstacle(StrEnum):
    """Why a node cannot be fenced."""

    NO_DEVICE = "no-device"
    """No enabled device has the node in its host list."""
    PAUSABLE = "pausable"
    """It may be a virtual machine with a shared disk, and no device reaches it while it is paused.
    """
    BANNED = "banned"
    """Constraints keep all other online members from using its devices."""
    FAILED = "failed"
    """In each of its levels, a device has failed for the members that may use it."""


class Unfenceable(NamedTuple):
    """The obstacle, and the devices that are banned or have failed."""

    obstacle: Obstacle
    devices: tuple[str, ...] = ()
    exposure: Exposure = NOTHING_EXPOSED
    """The disks of a node that is `PAUSABLE`."""


def find_unfenceable(
    configuration: Configuration,
    status: ClusterStatus,
    target: NodeName,
    attributes: tuple[tuple[str, str], ...],
    *,
    fencers: Sequence[NodeName] | None = None,
    failures: DeviceFailures | None = None,
) -> Unfenceable | None:
    """Return why a node cannot be fenced; None if it can, or if no other member is online.

    `attributes` are the target's node attributes, which fencing levels may refer to. By default,
    `fencers` are the other online members, and `failures` are those of `status`. The caller checks
    whether fencing is enabled.
    """
    members = [node for node in status.nodes if node.kind is NodeKind.MEMBER]
    if fencers is None:
        fencers = [node.name for node in members if node.is_online and node.name != target]
    exposure = find_exposure(configuration, status, target)
    has_watchdog = status.has_watchdog_fencing and any(n.name == target for n in members)
    if not fencers or (has_watchdog and not exposure.disks):
        return None
    configured = levels_for(configuration, target, attributes)
    if not configured and not has_watchdog:
        return Unfenceable(Obstacle.NO_DEVICE)
    if not (levels := exposure.reaching_levels(configured)):
        return Unfenceable(Obstacle.PAUSABLE, exposure=exposure)
    failures = device_failures(status, target) if failures is None else failures
    failed: list[str] = []
    for member in fencers:
        usable = levels_for(configuration, target, attributes, executor=member)
        for level in exposure.reaching_levels(usable):
            broken = [each.id for each in level if (each.id, member) in failures]
            if not broken:
                return None
            failed += broken
    if failed:
        return Unfenceable(Obstacle.FAILED, tuple(dict.fromkeys(failed)))
    return Unfenceable(Obstacle.BANNED, tuple(each.id for level in levels for each in level))


def device_failures(status: ClusterStatus, target: str = "") -> DeviceFailures:
    """Return which devices are known not to work from which members.

    A device does not work from a member where its start or monitor failed and it has not run
    since. If it runs nowhere after such a failure, it counts as failed for all members, unless it
    has failed only on `target`, which never uses it: the others may just be in standby mode. A
    failed attempt to fence `target` counts until a later one succeeds, or the device is started
    again or stopped in good order. So does a member's report that it cannot ask a device about
    `target`.
    """
    members = [node.name for node in status.nodes]
    running: dict[tuple[str, str], int] = {}
    failed: set[tuple[str, str]] = set()
    devices: set[str] = set()
    stopped: dict[tuple[str, str], int] = {}
    suspect: set[str] = set()
    for node in status.nodes:
        rows: dict[str, list[HistoryEntry]] = {}
        for row in node.history:
            if row.agent_class == "stonith" and row.outcome is not OperationOutcome.PENDING:
                rows.setdefault(base_name(row.resource), []).append(row)
        devices.update(rows)
        for device, own in rows.items():
            last = max(own, key=lambda row: (row.call_id, row.position, _has_failed(row)))
            if last.task != "stop" and last.rc == 0 and not _has_failed(last):
                if node.is_online:
                    starts = (row.last_run_ms for row in own if row.task == "start")
                    running[device, node.name] = max(starts, default=0)
            elif _has_failed(last) or (any(map(_has_failed, own)) and _is_counted(node, device)):
                failed.add((device, node.name))
                if node.name != target or any(row.rc == _NOT_CONFIGURED for row in own):
                    suspect.add(device)
            elif last.task == "stop" and last.rc == 0 and not any(map(_has_failed, own)):
                stopped[device, node.name] = last.last_run_ms
    nowhere = suspect - {device for device, _ in running}
    failed.update((device, member) for device in nowhere for member in members)
    failed.update(_failed_attempts(status, target, devices, running | stopped))
    failed.update((fault.device, node) for node, fault in device_faults(status, target))
    return frozenset(failed)


def device_faults(status: ClusterStatus, target: str) -> list[tuple[str, DeviceFault]]:
    """Return what the members report of the devices of a node that is online, with who does."""
    is_online = any(each.name == target and each.has_joined for each in status.nodes)
    faults = ((report.node, fault) for report in status.reports for fault in report.device_faults)
    return [(node, fault) for node, fault in faults if fault.target == target and is_online]


def _has_failed(row: HistoryEntry) -> bool:
    """Say whether a start or a recurring monitor failed. A probe may find any state."""
    is_check = row.task == "start" or (row.task == "monitor" and row.interval_ms > 0)
    return is_check and (row.rc != 0 or row.outcome not in _ENDED_WELL)


def _is_counted(node: NodeStatus, device: str) -> bool:
    """Say whether the device still has a fail count on the node."""
    return any(name.startswith(f"fail-count-{device}#") for name, _ in node.attributes)


def _has_only_failed_questions(record: FencingRecord) -> bool:
    tasks = set(re.findall(r"(?:^|; )\S+: (\w+) failed after ", record.exit_reason))
    return record.state == "failed" and bool(tasks) and tasks <= {"status", "monitor"}


def _failed_attempts(
    status: ClusterStatus,
    target: str,
    devices: Collection[str],
    started_ms: Mapping[tuple[str, str], int],
) -> Iterator[tuple[str, str]]:
    """An attempt fails only after every device that its executor may use has failed.

    If the target has come back since, only a command that failed after an answer still counts. A
    device that gave no answer was probably cut off with the target, and the device checks report it
    if that lasts.
    """
    is_back = False
    is_online = any(each.name == target and each.is_online for each in status.nodes)
    for record in reversed(status.fencing):
        if record.target != target or record.action == "on" or record.state == "pending":
            continue
        is_back = is_back or record.is_cancelled
        if record.is_cancelled or (is_back and _has_only_failed_questions(record)):
            continue
        if is_online and UNANSWERED in record.exit_reason:
            continue
        if record.state != "failed":
            return
        for device in devices:
            starts = (at_ms for (name, _), at_ms in started_ms.items() if name == device)
            if max(starts, default=0) < record.completed_ms:
                yield device, record.executor
