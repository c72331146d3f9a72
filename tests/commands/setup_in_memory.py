"""A node's hardware and the fence devices that it reaches, in memory."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Protocol

from msgspec.structs import replace

from paceline.model.errors import refusal
from paceline.ports.node_calls import FileName, Service
from paceline.ports.setup_calls import (
    DeviceError,
    Disk,
    DisksRead,
    MachineRead,
    Plug,
    PlugsRead,
    PowerAgent,
    PowerRead,
    ReadPlugs,
    ReadPower,
)

FENCE_PASSWORD = "bmc secret"
PROGRAMS = ("ipmitool", "sbd", "fence_sbd", "corosync-qdevice", "corosync-qnetd", *PowerAgent)


@dataclass(slots=True, kw_only=True)
class MemoryHardware:
    """What a test can choose of a node. An address that `plugs` lacks is a BMC."""

    has: MachineRead = field(default_factory=lambda: MachineRead(programs=PROGRAMS))
    disks: tuple[Disk, ...] = ()
    plugs: dict[str, tuple[Plug, ...]] = field(default_factory=dict)
    unreachable: set[str] = field(default_factory=set)
    powered_off: set[str] = field(default_factory=set)


class Node(Protocol):
    """What the port needs of a node in memory."""

    hardware: MemoryHardware
    files: dict[FileName, bytes]
    active: set[Service]


class MemorySetup:
    """The port `MachineSetup` of a node."""

    def __init__(self, node: Node) -> None:
        self._node, self._hardware = node, node.hardware

    def read_machine(self, ports: Sequence[str]) -> MachineRead:
        return replace(
            self._hardware.has,
            authority=self._node.files.get(FileName.CLUSTER_CA, b"").hex(),
            was_in_use=self._hardware.has.was_in_use or Service.PACELINE in self._node.active,
        )

    def read_disks(self, paths: Sequence[str]) -> DisksRead:
        found = tuple(disk for disk in self._hardware.disks if not paths or disk.path in paths)
        whole = tuple(disk.path.partition("-part")[0] for disk in found)
        return DisksRead(disks=found, whole_disks=whole)

    def open_ports(self, ports: Sequence[str]) -> None:
        closed = tuple(port for port in self._hardware.has.closed_ports if port not in ports)
        self._hardware.has = replace(self._hardware.has, closed_ports=closed)

    def read_plugs(self, request: ReadPlugs) -> PlugsRead:
        address = self._log_in(request)
        return PlugsRead(plugs=self._hardware.plugs.get(address, (Plug(id=""),)))

    def read_power(self, request: ReadPower) -> PowerRead:
        return PowerRead(is_on=self._log_in(request) not in self._hardware.powered_off)

    def _log_in(self, request: ReadPlugs | ReadPower) -> str:
        given = dict(request.parameters)
        if given["ip"] in self._hardware.unreachable:
            raise refusal(DeviceError.UNREACHABLE, "no answer")
        if given.get("password") != FENCE_PASSWORD:
            raise refusal(DeviceError.LOGIN, "the user name or the password is wrong")
        return given["ip"]
