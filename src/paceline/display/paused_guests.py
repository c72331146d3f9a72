"""Say why a virtual machine's shared disk needs other fencing, and how to get it."""

from collections.abc import Iterable
from shlex import join

from paceline.cib.fencing.devices import devices_for, levels_for
from paceline.cib.fencing.paused_guests import RESERVATION_AGENTS, Exposure
from paceline.cib.fencing.shared_disks import is_network_share
from paceline.model.configuration import Configuration
from paceline.model.health.problem import Remedy
from paceline.model.identifiers import NodeName

HYPERVISOR = "HYPERVISOR"
HYPERVISOR_CHOICE = f"{HYPERVISOR} is libvirt, proxmox or vmware"


def hypervisor_command(nodes: Iterable[str], kind: str = HYPERVISOR) -> str:
    """Return the command that adds the hypervisor as a fence device to a running cluster."""
    return join(("paceline", "init", *nodes, "--fencing", kind))


def why_unprotected(exposure: Exposure) -> str:
    """Return one sentence on why the fencing inside a node does not count."""
    return (
        "A paused virtual machine is not reset by its watchdog or by sbd, and would write to"
        f" {exposure.text} when it resumes."
    )


def protection_remedies(
    configuration: Configuration, node: NodeName, exposure: Exposure
) -> tuple[Remedy, ...]:
    """Return the ways to fence a paused node. Reservations come first if they are in use."""
    members = [each.name for each in configuration.nodes if each.kind == "member"]
    hypervisor = Remedy(
        text=f"Add the hypervisor as a fence device ({HYPERVISOR_CHOICE})",
        command=hypervisor_command(members),
    )
    devices = devices_for(configuration, node)
    for unused in exposure.reaching_levels(tuple((each,) for each in devices)):
        return (_use_device(configuration, node, unused[0].id),)
    own = [each for each in devices if each.agent_type in RESERVATION_AGENTS]
    disks = list(dict.fromkeys(each.device or "DISK" for each in exposure.uncovered(own)))
    if any(map(is_network_share, disks)):
        return (hypervisor,)
    if own and disks:
        add = join(("pcs", "stonith", "update-scsi-devices", own[0].id, "add", *disks))
        return Remedy(text=f"Add the disk to {own[0].id}, by this name", command=add), hypervisor
    if own:
        return _use_device(configuration, node, ",".join(each.id for each in own)), hypervisor
    options = f"devices={','.join(disks)}", f"pcmk_host_list={','.join(members)}"
    return hypervisor, Remedy(
        text="Or, if the disk supports them, use SCSI reservations",
        command=join(("pcs", "stonith", "create", "scsi", "fence_scsi", *options)),
    )


def _use_device(configuration: Configuration, node: NodeName, names: str) -> Remedy:
    """The right devices exist, but no fencing level has them, or the others may not use them."""
    if any(names == ",".join(x.id for x in level) for level in levels_for(configuration, node, ())):
        show = join(("pcs", "constraint", "ref", *names.split(",")))
        return Remedy(text=f"Allow the other nodes to use {names}", command=show)
    index = 1 + max((each.index for each in configuration.fencing_levels), default=0)
    add = join(("pcs", "stonith", "level", "add", str(index), node, *names.split(",")))
    return Remedy(text=f"Add {names} as a fencing level", command=add)
