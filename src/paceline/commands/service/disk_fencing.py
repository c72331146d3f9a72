"""Check that a service's shared disks have fencing that reaches a paused virtual machine.

The resources are judged, and not the options. So this holds for the kinds of other packages too.
"""

from collections.abc import Iterable, Iterator, Sequence

from paceline.cib.fencing.paused_guests import find_unprotected
from paceline.cib.fencing.shared_disks import find_shared_disks
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib
from paceline.commands.request.snapshots import options_of, status_of
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.parts import resources_in
from paceline.commands.service.recipe import Job, Plan
from paceline.display.paused_guests import protection_remedies, why_unprotected
from paceline.display.problems import names_text, remedy_text
from paceline.foresight.fence_waits import primitives_of
from paceline.model.errors import refusal
from paceline.model.service.services import Service
from paceline.model.snapshot import Snapshot

_IF_BARE_METAL = (
    "A node counts as virtual until it has joined with release 0.8.0 or later, and has reported "
    "bare metal."
)


def check_disk_fencing(job: Job, plan: Plan, result: bytes, nodes: Sequence[str]) -> None:
    """Raise InvalidRequestError if one of these nodes could damage a disk after a pause.

    `result` is the configuration with the service.
    """
    configuration, resources = read_configuration(result), resources_in(plan.parts)
    if not any(each.resource in resources for each in find_shared_disks(configuration)):
        return
    status = status_of(job.ports.cib.read(), job.ports.now_ms())
    found = find_unprotected(configuration, status, resources, nodes)
    for node, exposure in found.items():
        steps = map(remedy_text, protection_remedies(configuration, node, exposure))
        lines = (why_unprotected(exposure), *steps, _IF_BARE_METAL)
        raise refusal(
            "shared-disk-unfenced",
            f"service '{job.name}' cannot use {exposure.text}: no fence device can stop "
            f"{names_text(found)} during a pause; nothing was changed",
            advice="\n".join(f"  {each}" for each in lines),
        )
    is_enabled = options_of(parse_cib(result), job.ports.now_ms()).fencing_enabled
    guests = [each for each in nodes if each in status.pausable]
    if guests and not is_enabled and len(configuration.nodes) > 1:
        raise refusal(
            "fencing-disabled",
            f"service '{job.name}' cannot use a shared disk on virtual machines while fencing is "
            "disabled; nothing was changed",
            advice="  Enable it:  pcs property set stonith-enabled=true",
        )


def has_new_disk(job: Job, result: bytes) -> bool:
    """Say whether a new configuration has a shared disk that the present one lacks."""
    disks = {*find_shared_disks(read_configuration(result))}
    return bool(disks) and not disks <= {*find_shared_disks(read_configured(job))}


def disk_fencing_lines(now: Snapshot, service: Service, nodes: Iterable[str]) -> Iterator[str]:
    """Yield the warning of `service verify` for a service that `service add` would refuse."""
    resources = primitives_of(now.configuration, service.resources)
    found = find_unprotected(now.configuration, now.status, resources, nodes)
    for node, exposure in list(found.items())[:1]:
        yield (
            f"  warning: a failover from {names_text(found)} waits for 'stonith confirm'."
            f" {why_unprotected(exposure)}"
        )
        yield f"    -> {remedy_text(protection_remedies(now.configuration, node, exposure)[0])}"
