"""This machine, as `paceline init` examines and prepares it."""

import hashlib
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import assert_never

from paceline.adapters.agents.manual_run import AgentsByHand
from paceline.adapters.agents.metadata import fence_folders
from paceline.adapters.executor.fence import find_fence_agent
from paceline.adapters.host.node_files import LocalNodeFiles
from paceline.adapters.host.settings_file import read_settings_file
from paceline.adapters.node_paths import node_paths
from paceline.adapters.setup import firewall, hardware, plugs, web_plugs
from paceline.adapters.setup.programs import Programs
from paceline.model.errors import refusal
from paceline.model.host.firewall import PORT_PATTERN
from paceline.model.host.machine_uuid import is_uuid
from paceline.ports.node_calls import FileName
from paceline.ports.setup_calls import (
    PARAMETER_PATTERNS,
    DisksRead,
    MachineRead,
    Parameters,
    PlugsRead,
    PowerAgent,
    PowerRead,
    ReadPlugs,
    ReadPower,
)

_PORT_MAX = 65_535
_PROGRAMS = ("ipmitool", "sbd", "corosync-qdevice", "corosync-qnetd")
_VENDOR_FIELDS = ("sys_vendor", "product_name", "bios_vendor")
_PACEMAKER_CIB = "var/lib/pacemaker/cib/cib.xml"


class LocalMachineSetup:
    """The `MachineSetup` of this machine."""

    def __init__(self, environment: Mapping[str, str], root: Path = Path("/")) -> None:
        """Read /sys and /dev below `root`."""
        self._environment, self._root = environment, root
        self._programs = Programs(environment)

    def read_machine(self, ports: Sequence[str]) -> MachineRead:
        """Return what the machine has."""
        _check_ports(ports)
        root, paths = self._root, node_paths(self._environment)
        active, closed = firewall.read_firewall(self._programs, ports)
        authority = LocalNodeFiles(paths).read(FileName.CLUSTER_CA)
        has_bmc, uuid = hardware.has_bmc(root), hardware.read_dmi(root, "product_uuid")
        folders = [Path(each) for each in fence_folders(self._environment)]
        agents = (*(agent.value for agent in PowerAgent), "fence_sbd")
        signs_of_use = (
            paths.state / "cib.xml", paths.state / "journal", paths.pacemaker_authkey,
            root / _PACEMAKER_CIB,
        )  # fmt: skip
        return MachineRead(
            uuid=uuid if is_uuid(uuid) else "",
            vendor=" ".join(filter(None, (hardware.read_dmi(root, n) for n in _VENDOR_FIELDS))),
            has_bmc=has_bmc,
            bmc_address=hardware.read_bmc_address(self._programs) if has_bmc else "",
            watchdog=read_settings_file(paths.settings).get("PACELINE_WATCHDOG")
            or hardware.find_watchdog(root),
            programs=(
                *filter(self._programs.has, _PROGRAMS),
                *(agent for agent in agents if find_fence_agent(folders, agent)),
            ),
            firewall=active,
            closed_ports=closed,
            authority=hashlib.sha256(authority).hexdigest() if authority else "",
            was_in_use=any(each.exists() for each in signs_of_use),
        )

    def read_disks(self, paths: Sequence[str]) -> DisksRead:
        """Describe the disks; without paths, all that could be shared."""
        chosen = paths or hardware.find_disks(self._root)
        disks = hardware.describe_disks(self._programs, chosen)
        whole = tuple(hardware.whole_disk_of(self._root, each.path) for each in disks)
        return DisksRead(disks=disks, whole_disks=whole)

    def open_ports(self, ports: Sequence[str]) -> None:
        """Open ports in the active firewall."""
        _check_ports(ports)
        firewall.open_ports(self._programs, ports)

    def read_plugs(self, request: ReadPlugs) -> PlugsRead:
        """Log in to a fence device and list its plugs."""
        _check_login(request.parameters)
        match request.agent:
            case PowerAgent.IPMI:
                return plugs.ipmi_plugs(request, self._programs)
            case PowerAgent.REDFISH:
                return web_plugs.redfish_plugs(request)
            case PowerAgent.VMWARE:
                return web_plugs.vmware_plugs(request)
            case PowerAgent.LIBVIRT:
                return plugs.libvirt_plugs(request, AgentsByHand(self._environment))
            case PowerAgent.PROXMOX:
                return web_plugs.proxmox_plugs(request)
            case _:
                assert_never(request.agent)

    def read_power(self, request: ReadPower) -> PowerRead:
        """Run a fence agent's `status`."""
        _check_login(request.parameters)
        return plugs.read_power(AgentsByHand(self._environment), request.agent, request.parameters)


def _check_ports(ports: Sequence[str]) -> None:
    for port in ports:
        if not PORT_PATTERN.fullmatch(port):
            raise refusal("no-port", f"'{port}' is not a port such as 2224/tcp")


def _check_login(parameters: Parameters) -> None:
    for name, value in parameters:
        if name not in PARAMETER_PATTERNS or not PARAMETER_PATTERNS[name].fullmatch(value):
            raise refusal("bad-request", f"invalid fence agent parameter '{name}'")
    given = dict(parameters)
    if not {"ip", "username"} <= given.keys() or int(given.get("ipport", 0)) > _PORT_MAX:
        raise refusal("bad-request", "a fence device needs an address, a valid port and a user")
