"""Turn one fencing level into a list of agent calls, and decide which may run in parallel.

A reboot with several devices, such as two power supplies, must switch all of them off before it
switches any on. And a failover can begin as soon as the power is off, so it need not wait for `on`.
"""

from collections.abc import Sequence

from msgspec import Struct
from msgspec.structs import replace

from paceline.cib.fencing.devices import FenceDevice, HostCheck
from paceline.model.values.node_name import find_name

IPMI_AGENTS = frozenset({
    "fence_ipmilan", "fence_ipmilanplus", "fence_idrac", "fence_ilo4", "fence_ilo5", "fence_imm",
})  # fmt: skip
"""Names of one agent, whose `reboot` we may split into `off` and `on`.

That is what it does internally. Its `off` sleeps for `power_wait`, and then polls until the BMC
reports that the power is off. We do not know this of other agents, and some have no `on`.
"""


class Life(Struct, frozen=True, gc=False, kw_only=True):
    """The incarnation of the target that a fencing is aimed at. A success applies only to it.

    `is_over` means that the target was already confirmed off when the fencing began. An
    administrator may want to switch such a machine anyway, so that does not cancel the fencing.
    """

    boot_id: str
    incarnation: int
    is_over: bool = False


class Step(Struct, frozen=True, gc=False, kw_only=True):
    """One call of a device's agent.

    If `is_optional`, its failure does not fail the level; that is the `on` of a reboot. If
    `is_late`, it runs after the fencing has been reported as successful (`power_on`).
    """

    device: FenceDevice
    task: str
    is_optional: bool = False
    is_late: bool = False


def steps_of(level: tuple[FenceDevice, ...], task: str, *, is_urgent: bool) -> tuple[Step, ...]:
    """Return the agent calls that carry out `task` with the devices of one level.

    A reboot with several devices becomes `off` for all, then `on` for all. `is_urgent` means that a
    failover is waiting. If no device needs unfencing, the `on` steps are then late, and the reboot
    of a single IPMI device is split in the same way.

    Two kinds of device get no `on`: one that is configured to leave the node off, and one that
    needs unfencing. The target must unfence itself when it returns, because the same call from here
    would give access to this member instead.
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
    """Return the `off` steps of a level if they may run in parallel, and otherwise nothing.

    They may if all use the same agent at different addresses, as with two power supplies, and none
    needs a query or a delay first. With different agents the order may be intended, and a device at
    one address may accept only one login at a time.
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
    """Return whether the device is one of `IPMI_AGENTS`, with its default method and actions."""
    is_onoff = dict(device.parameters).get("method", "onoff").lower() == "onoff"
    is_as_named = all(device.action_for(task) == task for task in ("reboot", "off", "on"))
    return device.agent_type in IPMI_AGENTS and is_onoff and is_as_named


def _without_sleep(device: FenceDevice) -> FenceDevice:
    """Return an IPMI device with `power_wait=0`, unless the administrator has set that option."""
    names = {name.replace("-", "_") for name, _ in device.parameters}
    if not _is_plain_ipmi(device) or "power_wait" in names:
        return device
    return replace(device, parameters=(*device.parameters, ("power_wait", "0")))


def _with_limits_of_reboot(device: FenceDevice) -> FenceDevice:
    """Return the device with the timeout and retries of its `reboot` applied to its `off`."""
    special = (
        (name.replace("pcmk_reboot_", "pcmk_off_"), value)
        for name, value in device.special
        if not name.startswith("pcmk_off_") and name != "pcmk_reboot_action"
    )
    return replace(device, special=tuple(special))
