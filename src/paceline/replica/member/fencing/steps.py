"""What the devices of one level are asked for, and which of them at once."""

from collections.abc import Sequence

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.fencing.devices import FenceDevice, HostCheck
from paceline.model.values.node_name import find_name

IPMI_AGENTS = frozenset({
    "fence_ipmilan", "fence_ipmilanplus", "fence_idrac", "fence_ilo4", "fence_ilo5", "fence_imm",
})  # fmt: skip
"""One program. Its reboot is an off and an on; its off sleeps for `power_wait`, and then asks until
the board says that the power is off. Of other agents that is not known: some have no way back on.
"""


class Life(Struct, frozen=True, gc=False, kw_only=True):
    """Which life of the target is fenced: a confirmation clears only this one.

    `is_over`: the target was off before; people may want such a machine switched all the same.
    """

    boot_id: str
    incarnation: int
    is_over: bool = False


class Step(Struct, frozen=True, gc=False, kw_only=True):
    """One thing that a device is to do. An optional one may fail (switching on again).

    A late one is done after the fencing has been told as done.
    """

    device: FenceDevice
    task: str
    is_optional: bool = False
    is_late: bool = False


def steps_of(level: tuple[FenceDevice, ...], task: str, *, is_urgent: bool) -> tuple[Step, ...]:
    """Return what a level does: several devices reboot by all off, then all on again.

    `is_urgent`: services wait for it, so where only power is switched it is done once that is off.
    Who was shut out lets itself in when it is back: from here this member would be let in.
    A device that is configured to leave the node off gets no `on`.
    """
    powers = [device for device in level if not device.is_unfencing]
    is_hurried = is_urgent and len(powers) == len(level)
    offs = [_without_sleep(device) if is_hurried else device for device in level]
    if task == "off":
        return tuple(Step(device=device, task=task) for device in offs)
    if task != "reboot" or (len(level) == 1 and not (is_hurried and _is_plain_ipmi(level[0]))):
        return tuple(Step(device=device, task=task) for device in level)
    if len(level) == 1:
        offs = [_with_limits_of_reboot(offs[0])]
    return (
        *(Step(device=device, task="off") for device in offs),
        *(
            Step(device=each, task="on", is_optional=True, is_late=is_hurried)
            for each in powers
            if not each.leaves_off
        ),
    )


def together(steps: Sequence[Step], target: str) -> Sequence[Step]:
    """Return the offs of a level where they may be asked for at once, else none.

    These are switches of one kind at different addresses, as for two power supplies. Among
    different kinds the order may be meant, and one address may take one login at a time.
    """
    offs = [step for step in steps if step.task == "off"]
    devices = [step.device for step in offs]
    parameters = [dict(device.parameters) for device in devices]
    addresses = {device.address for device in devices} - {""}
    are_ready = all(
        device.host_check is HostCheck.STATIC
        and find_name(target, device.hosts)
        and not (device.has_delay or device.is_unfencing)
        for device in devices
    )
    are_alike = len({device.agent_type for device in devices}) == 1
    has_delay = any("delay" in each for each in parameters)
    return (
        offs
        if are_ready and are_alike and not has_delay and len(addresses) == len(offs) > 1
        else ()
    )


def _is_plain_ipmi(device: FenceDevice) -> bool:
    """Say whether it is such an agent, and nobody chose another way for it."""
    is_onoff = dict(device.parameters).get("method", "onoff").lower() == "onoff"
    is_as_named = all(device.action_for(task) == task for task in ("reboot", "off", "on"))
    return device.agent_type in IPMI_AGENTS and is_onoff and is_as_named


def _without_sleep(device: FenceDevice) -> FenceDevice:
    """Return the device as it asks at once whether the power is off; a chosen time stays."""
    names = {name.replace("-", "_") for name, _ in device.parameters}
    if not _is_plain_ipmi(device) or "power_wait" in names:
        return device
    return replace(device, parameters=(*device.parameters, ("power_wait", "0")))


def _with_limits_of_reboot(device: FenceDevice) -> FenceDevice:
    """Return the device with the time and the tries for its off that its reboot has."""
    special = (
        (name.replace("pcmk_reboot_", "pcmk_off_"), value)
        for name, value in device.special
        if not name.startswith("pcmk_off_") and name != "pcmk_reboot_action"
    )
    return replace(device, special=tuple(special))
