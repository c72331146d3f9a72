"""What a node runs on, and the token that a cloud vendor documents for Corosync.

A hypervisor can freeze its guests for seconds, and so rarely that no short measurement shows it.
The tokens are those of the vendors' guides for Linux clusters; crmsh's `profiles.yml` has the same.
"""

from collections.abc import Mapping
from dataclasses import dataclass

BARE_METAL, VIRTUAL = "bare-metal", "virtual"


@dataclass(frozen=True, slots=True, kw_only=True)
class Cloud:
    """A cloud. Any one of its `signs`, a DMI field and a text in it, identifies it."""

    name: str
    token_ms: int
    signs: tuple[tuple[str, str], ...]


CLOUDS: Mapping[str, Cloud] = {
    # Only the asset tag distinguishes Azure from any other Hyper-V host.
    "azure": Cloud(
        name="Azure",
        token_ms=30_000,
        signs=(("chassis_asset_tag", "7783-7084-3265-9085-8269-3286-77"),),
    ),
    # Instances on Xen name Amazon only in the BIOS version.
    "aws": Cloud(
        name="AWS",
        token_ms=30_000,
        signs=(("sys_vendor", "amazon"), ("bios_vendor", "amazon"), ("bios_version", "amazon")),
    ),
    "gcp": Cloud(
        name="Google Cloud",
        token_ms=20_000,
        signs=(("product_name", "google compute engine"), ("bios_vendor", "google")),
    ),
}
PLATFORMS = (BARE_METAL, VIRTUAL, *CLOUDS)
DMI_FIELDS = ("sys_vendor", "product_name", "bios_vendor", "bios_version", "chassis_asset_tag")
_HYPERVISORS = (
    "alibaba cloud", "bhyve", "bochs", "kubevirt", "kvm", "nutanix", "openstack", "ovirt",
    "parallels", "qemu", "virtual machine", "virtualbox", "vmware", "xen",
)  # fmt: skip
"""As DMI names them. ARM processors have no flag that shows a hypervisor."""


def detect_platform(dmi: Mapping[str, str], *, has_hypervisor: bool) -> str:
    """Return one of PLATFORMS. `has_hypervisor`: the kernel or the processor reports one."""
    fields = {name: dmi.get(name, "").lower() for name in DMI_FIELDS}
    for key, cloud in CLOUDS.items():
        if any(text in fields[name] for name, text in cloud.signs):
            return key
    maker = f"{fields['sys_vendor']} {fields['product_name']}"
    is_virtual = has_hypervisor or any(name in maker for name in _HYPERVISORS)
    return VIRTUAL if is_virtual else BARE_METAL


def token_floor_ms(platforms: Mapping[str, str]) -> int:
    """Return the longest token that the cloud of any node needs; 0 if none is in a cloud."""
    return max((CLOUDS[each].token_ms for each in platforms.values() if each in CLOUDS), default=0)


def are_plain_machines(platforms: Mapping[str, str]) -> bool:
    """Say whether every node is known to be bare metal, or a virtual machine outside a cloud."""
    return set(platforms.values()) <= {BARE_METAL, VIRTUAL}


def why_not_quick(platforms: Mapping[str, str]) -> str:
    """Say which node rules out quick timers by default; "" if all are bare metal.

    `platforms` are by node name. A platform that is not known counts as virtual.
    """
    floor_ms = token_floor_ms(platforms)
    for node, platform in platforms.items():
        if platform in CLOUDS and CLOUDS[platform].token_ms == floor_ms:
            return f"{node} runs on {CLOUDS[platform].name}, which needs a token of {floor_ms} ms"
    for node, platform in platforms.items():
        if platform == VIRTUAL:
            return f"{node} is a virtual machine"
        if not platform:
            return f"{node} does not report whether it is a virtual machine"
        if platform != BARE_METAL:
            return (
                f"PACELINE_PLATFORM on {node} is '{platform}', which is not one of"
                f" {', '.join(PLATFORMS)}"
            )
    return ""
