"""The calls that `paceline init` makes to a machine. `node_calls` lists them with all others."""

import re
from collections.abc import Mapping
from enum import StrEnum

from msgspec import Struct

Parameters = tuple[tuple[str, str], ...]
PARAMETER_PATTERNS: Mapping[str, re.Pattern[str]] = {
    name: re.compile(pattern)
    for name, pattern in {
        "ip": r"[\w:][\w.:-]*", "ipport": "[1-9][0-9]{0,4}", "username": r"\w[\w.@\\+-]*",
        "password": ".*", "identity_file": r"/[\w./+-]+", "plug": ".+", "systems_uri": r"/\S*",
        "cipher": "[0-9]+", "lanplus": "1", "ssl": "1", "ssl_insecure": "1", "pve_node_auto": "1",
        "vmtype": "qemu", "privlvl": "operator",
    }.items()
}  # fmt: skip
"""The only parameters that a call may give a fence agent. Others would let a mere token run
programs (`password_script`), and agents build command lines from some of these."""


class PowerAgent(StrEnum):
    """The fence agents whose devices can be asked. None of these calls switches anything."""

    IPMI = "fence_ipmilan"
    REDFISH = "fence_redfish"
    VMWARE = "fence_vmware_rest"
    LIBVIRT = "fence_virsh"
    PROXMOX = "fence_pve"


class ReadMachine(Struct, frozen=True, kw_only=True):
    """Look for the machine's means of fencing, its firewall, and remains of a cluster.

    `ports` (`2224/tcp`, `5405-5412/udp`) are looked up in the firewall's rules.
    """

    ports: tuple[str, ...] = ()


class MachineRead(Struct, frozen=True, kw_only=True):
    """What the machine has. A text is empty for what it lacks."""

    uuid: str = ""
    """The SMBIOS system UUID."""
    vendor: str = ""
    """The SMBIOS names of the system's vendor, of the product and of the firmware's vendor."""
    has_bmc: bool = False
    bmc_address: str = ""
    watchdog: str = ""
    """The device that the daemon is configured to feed, or else the first one."""
    programs: tuple[str, ...] = ()
    """Which of the programs that fencing may need are installed."""
    firewall: str = ""
    """`firewalld` or `ufw`, if it is active."""
    closed_ports: tuple[str, ...] = ()
    authority: str = ""
    """The digest of the cluster's CA certificate. The nodes of one cluster have the same."""
    was_in_use: bool = False
    """Whether Paceline or Pacemaker has stored a CIB here, or it has the key of a remote node."""


class ReadDisks(Struct, frozen=True, kw_only=True):
    """Describe these disks; without `paths`, all disks that have a WWN or a serial number."""

    paths: tuple[str, ...] = ()


class Disk(Struct, frozen=True, kw_only=True):
    """A block device. `content` names its file system, partition table or user; "" for none."""

    path: str
    size: int = 0
    content: str = ""
    sbd_uuid: str = ""
    sbd_nodes: tuple[str, ...] = ()
    """The nodes that have a slot, if it is an sbd device."""


class DisksRead(Struct, frozen=True, kw_only=True):
    """The disks. A path that is no block device is left out."""

    disks: tuple[Disk, ...] = ()
    whole_disks: tuple[str, ...] = ()
    """For each, the kernel's name of the disk that it is, or is a partition of."""


class OpenPorts(Struct, frozen=True, kw_only=True):
    """Open ports in the active firewall, now and permanently."""

    ports: tuple[str, ...]


class ReadPlugs(Struct, frozen=True, kw_only=True):
    """Log in to a fence device, and list the machines that it controls.

    The search for UUIDs begins with the plugs that are named like `names`, and ends when all of
    `uuids` are found.
    """

    agent: PowerAgent
    parameters: Parameters
    uuids: tuple[str, ...] = ()
    names: tuple[str, ...] = ()

    def __repr__(self) -> str:
        """Leave the password out."""
        return f"ReadPlugs({self.agent.value!r})"


class Plug(Struct, frozen=True, kw_only=True):
    """A machine as its fence device knows it. `id` is what the agent takes as `plug`."""

    id: str
    name: str = ""
    uuid: str = ""


class DeviceError(StrEnum):
    """The codes with which `ReadPlugs` and `ReadPower` are refused."""

    UNREACHABLE = "fence-device-unreachable"
    LOGIN = "fence-login-failed"
    CERTIFICATE = "fence-certificate-untrusted"
    OTHER = "fence-device-failed"


class PlugsRead(Struct, frozen=True, kw_only=True):
    """The plugs, and further `parameters` that the agent needs for this device."""

    plugs: tuple[Plug, ...] = ()
    parameters: Parameters = ()


class ReadPower(Struct, frozen=True, kw_only=True):
    """Run the fence agent's `status` action."""

    agent: PowerAgent
    parameters: Parameters

    def __repr__(self) -> str:
        """Leave the password out."""
        return f"ReadPower({self.agent.value!r})"


class PowerRead(Struct, frozen=True, kw_only=True):
    """Whether the agent found the machine powered on."""

    is_on: bool
