"""Check that fencing covers a service's data: its shared disks, DRBD, or its database.

The resources are judged, and not the options. So this holds for the kinds of other packages too.
"""

from collections.abc import Collection, Iterator, Sequence
from shlex import join
from typing import NamedTuple, assert_never

from msgspec import structs

from paceline.cib.fencing.data_cover import Bases, Data, Gap, Uncovered, find_data, find_uncovered
from paceline.cib.fencing.devices import read_devices
from paceline.cib.fencing.paused_guests import listed_disks
from paceline.cib.parse.document import read_configuration
from paceline.cib.rule_evaluation import Moment
from paceline.commands.peers.members import cluster_names
from paceline.commands.request.snapshots import cluster_of
from paceline.commands.service.answers import WITHOUT_FENCING, all_options
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.mounts import find_mounts
from paceline.commands.service.parts import resources_in
from paceline.commands.service.recipe import Job, Plan, Recipe
from paceline.display.paused_guests import protection_remedies, why_unprotected
from paceline.display.problems import names_text, remedy_text
from paceline.foresight.fence_waits import primitives_of
from paceline.model.errors import refusal
from paceline.model.health.problem import Remedy
from paceline.model.identifiers import NodeName
from paceline.model.service.readiness import DATA_UNFENCED
from paceline.model.service.services import Service
from paceline.model.snapshot import Snapshot
from paceline.ports.host_calls import InspectHost

_IF_BARE_METAL = (
    "A node counts as virtual until it has joined with release 0.8.0 or later, and has reported "
    "bare metal."
)


class Lack(NamedTuple):
    """A gap in the fencing of some nodes, as a clause, with the ways to close it."""

    gap: Gap
    nodes: tuple[str, ...]
    why: str
    remedies: tuple[Remedy, ...]


def check_fencing(recipe: Recipe, job: Job, plan: Plan, result: bytes) -> None:
    """Raise InvalidRequestError unless fencing covers the data on all nodes, or the user agrees.

    `result` is the configuration with the service.
    """
    configuration = read_configuration(result)
    data, is_accepted = find_data(configuration, resources_in(plan.parts)), _is_accepted(job)
    if is_accepted and not data.exists and WITHOUT_FENCING in all_options(recipe):
        message = f"--{WITHOUT_FENCING.name} is only for a service with a disk or a database"
        raise refusal("invalid-answer", message)
    if is_accepted or not data.exists:
        return
    now = cluster_of(job.ports.cib.read(), job.ports.now_ms())
    lack = _find_lack(job, structs.replace(now, configuration=configuration), data, job.members)
    if lack is None:
        return
    lines = [*map(remedy_text, lack.remedies)]
    if lack.gap is Gap.PAUSABLE:
        lines = [why_unprotected(data.shared), *lines, _IF_BARE_METAL]
    lines.append(f"For a trial with data that you can lose, add --{WITHOUT_FENCING.name}.")
    raise refusal(
        DATA_UNFENCED,
        f"service '{job.name}' cannot use {data.text}: {lack.why}; nothing was changed",
        advice="\n".join(f"  {each}" for each in lines),
    )


def find_two_writers(job: Job, now: Snapshot, service: Service) -> str:
    """Return why two nodes could write to a service's data without the user's consent, or ""."""
    data = find_data(now.configuration, primitives_of(now.configuration, service.resources))
    lack = None if _is_accepted(job) else _find_lack(job, now, data, job.members)
    return _danger_text(data, lack) if lack and lack.gap.allows_two_writers else ""


def _danger_text(data: Data, lack: Lack) -> str:
    return f"two nodes can write to {data.text} after a failover: {lack.why}"


def has_new_data(job: Job, plan: Plan, result: bytes) -> bool:
    """Say whether a new configuration gives the service other data than the present one."""
    resources = resources_in(plan.parts)
    old, new = (find_data(x, resources) for x in (read_configured(job), read_configuration(result)))
    return not {*new.shared.disks, *new.replicated} <= {*old.shared.disks, *old.replicated}


def examine_fencing(job: Job, resources: Collection[str], service: Service) -> None:
    """Record that the job's node could go on writing after a failover from it.

    A node that cannot be fenced at all is one of the cluster's problems already.
    """
    configuration = read_configured(job)
    data = find_data(configuration, resources)
    if _is_accepted(job) or not data.exists or len(service.nodes or cluster_names(job.ports)) < 2:
        return
    now = cluster_of(job.ports.cib.read(), job.ports.now_ms())
    lack = _judge(job, now, data, job.nodes)
    if lack and lack.gap.allows_two_writers:
        message = _danger_text(data, lack)
        accept = f"{job.request.program} service update {job.name} --{WITHOUT_FENCING.name}"
        advice = f"{lack.remedies[0].text}:  {lack.remedies[0].command}"
        job.error(DATA_UNFENCED, f"{message}\n  To accept that risk: {accept}", advice)


def fencing_lines(job: Job, now: Snapshot, service: Service) -> Iterator[str]:
    """Yield the warning of `service verify` for a gap that is no obstacle."""
    data = find_data(now.configuration, primitives_of(now.configuration, service.resources))
    lack = _find_lack(job, now, data, job.members)
    if lack is None:
        return
    if not lack.gap.allows_two_writers:
        yield (
            f"  warning: a failover from {names_text(lack.nodes)} waits for 'stonith confirm', "
            f"because {lack.why}"
        )
    elif _is_accepted(job):
        yield f"  warning: {_danger_text(data, lack)}"
    else:
        return
    yield f"    -> {remedy_text(lack.remedies[0])}"


def _is_accepted(job: Job) -> bool:
    return bool(job.answers[WITHOUT_FENCING.name])


def _find_lack(job: Job, now: Snapshot, data: Data, members: Sequence[str]) -> Lack | None:
    """A service with one node has no failover."""
    return _judge(job, now, data, members) if data.exists and len(members) > 1 else None


def _judge(job: Job, now: Snapshot, data: Data, nodes: Sequence[str]) -> Lack | None:
    """Return the worst gap of these nodes."""
    from paceline.scheduler.options import options_at  # the scheduler loads slowly

    is_enabled = options_at(now.configuration.options, Moment(job.ports.now_ms())).fencing_enabled
    found: dict[str, Uncovered] = {}
    for node in map(NodeName, nodes):
        if not is_enabled:
            found[node] = Uncovered(Gap.DISABLED)
        elif gap := find_uncovered(
            now.configuration, now.status, data, node, _read_bases(job, now, data, node)
        ):
            found[node] = gap
    if not found:
        return None
    first, worst = min(found.items(), key=lambda each: each[1].gap.value)
    alike = tuple(node for node, each in found.items() if each.gap is worst.gap)
    why = _why(worst, names_text(alike))
    return Lack(worst.gap, alike, why, _remedies(now, data, NodeName(first), worst))


def _read_bases(job: Job, now: Snapshot, data: Data, node: NodeName) -> Bases:
    """Have an online node resolve the names of the reserved disks, and those of the service."""
    listed = [x for each in read_devices(now.configuration) for x in listed_disks(each)]
    is_online = any(each.name == node and each.has_joined for each in now.status.nodes)
    if not (listed and data.shared.disks and is_online):
        return {}
    mounts = find_mounts(now.configuration, [each.resource for each in data.shared.disks])
    paths = {each.resource: each.device for each in mounts} | {x: x for x in listed if x[0] == "/"}
    disks = job.hosts.inspect((node,), InspectHost(disks=tuple(dict.fromkeys(paths.values()))))[
        node
    ].disks
    return {key: frozenset(disks[path].bases) for key, path in paths.items() if path in disks}


def _why(found: Uncovered, nodes: str) -> str:
    match found.gap:
        case Gap.DISABLED:
            return "fencing is disabled, so a node that is cut off goes on writing"
        case Gap.MISSES:
            devices = " with ".join(each.id for each in found.level)
            return f"fencing {nodes} by {devices} cuts off only other disks"
        case Gap.PAUSABLE:
            return f"no fence device can stop {nodes} during a pause"
        case Gap.NO_DEVICE:
            return f"no enabled fence device can fence {nodes}"
        case _:
            assert_never(found.gap)


def _remedies(now: Snapshot, data: Data, node: NodeName, found: Uncovered) -> tuple[Remedy, ...]:
    configuration = now.configuration
    if found.gap is Gap.PAUSABLE:
        return protection_remedies(configuration, node, data.shared)
    if found.gap is Gap.DISABLED and read_devices(configuration):
        return (Remedy(text="Enable it", command="pcs property set stonith-enabled=true"),)
    if found.gap is not Gap.MISSES:
        members = (each.name for each in configuration.nodes if each.kind == "member")
        command = join(("paceline", "init", *members, "--fencing", "KIND"))
        return (Remedy(text="Set up fencing ('init --help' lists the kinds)", command=command),)
    name, mounts = found.level[0].id, find_mounts(configuration, [x.resource for x in found.disks])
    together = Remedy(
        text=f"Use {name} only together with a DEVICE that resets the node",
        command=f"pcs stonith level add 1 {node} {name} DEVICE",
    )
    if data.replicated or not mounts:
        return (together,)
    add = join(("pcs", "stonith", "update-scsi-devices", name, "add", *(x.device for x in mounts)))
    return Remedy(text=f"Add the disk to {name}", command=add), together
