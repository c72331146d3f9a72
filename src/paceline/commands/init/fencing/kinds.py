"""The kinds of power switch, and what differs between them.

To add one: give it a row here and a `PowerAgent`, and list its plugs in `adapters.setup`.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from paceline.ports.setup_calls import Parameters, PowerAgent


@dataclass(frozen=True, slots=True, kw_only=True)
class PowerKind:
    """A kind of device that switches machines off and on."""

    agent: PowerAgent
    device: str
    """What messages call one."""
    user: str | None = None
    """The usual account."""
    is_bmc: bool = False
    """Each node has its own device."""
    is_central: bool = False
    """One address usually serves all nodes."""
    plug_parameter: str = "plug"
    parameters: Parameters = ()
    options: tuple[str, ...] = ()
    """The options that only some kinds have."""
    needs: tuple[str, ...] = ()
    """Programs beside the agent. Each is in the package of its name."""


POWER_KINDS: Mapping[str, PowerKind] = {
    "ipmi": PowerKind(
        agent=PowerAgent.IPMI, device="BMC", is_bmc=True, plug_parameter="",
        parameters=(("lanplus", "1"),), needs=("ipmitool",),
    ),
    "redfish": PowerKind(
        agent=PowerAgent.REDFISH, device="BMC", is_bmc=True, plug_parameter="systems_uri",
        options=("fence-plug", "fence-insecure"),
    ),
    "vmware": PowerKind(
        agent=PowerAgent.VMWARE, device="vCenter", is_central=True, parameters=(("ssl", "1"),),
        options=("fence-plug", "fence-insecure"),
    ),
    "libvirt": PowerKind(
        agent=PowerAgent.LIBVIRT, device="libvirt host", user="root",
        options=("fence-plug", "fence-key"),
    ),
    "proxmox": PowerKind(
        agent=PowerAgent.PROXMOX, device="Proxmox VE host", user="root@pam", is_central=True,
        parameters=(("pve_node_auto", "1"), ("vmtype", "qemu")),
        options=("fence-plug", "fence-insecure"),
    ),
}  # fmt: skip

_HYPERVISOR_SIGNS = (
    ("vmware", "vmware"),
    ("proxmox", "proxmox"),
    ("qemu", "libvirt"),
    ("kvm", "libvirt"),
)
"""A word in a guest's SMBIOS names, and the kind. With SeaBIOS, Proxmox looks like any QEMU."""


def find_hypervisor(vendors: Iterable[str]) -> str:
    """Return the kind that suits all guests with these SMBIOS names; "" if there is none."""
    kinds = {
        next((kind for sign, kind in _HYPERVISOR_SIGNS if sign in each.lower()), "")
        for each in vendors
    }
    return kinds.pop() if len(kinds) == 1 else ""
