"""Plan fencing by sbd: find disks that all nodes see, and never overwrite one that has data."""

from collections.abc import Mapping, Sequence
from shlex import join

from paceline.commands.init.fencing.plan import FencingPlan, Site, check_installed, race_delay
from paceline.commands.init.fencing.watchdog import find_watchdogs
from paceline.commands.request.questions import ask_value, ask_yes_no, is_in_dialogue
from paceline.model.corosync.platforms import BARE_METAL
from paceline.model.errors import refusal
from paceline.model.host.sbd_devices import DEVICES_SAFE
from paceline.model.values.node_name import find_name
from paceline.ports.setup_calls import Disk, DisksRead, ReadDisks

DISKS_MAX = 3
RISK_OPTION = "reset-on-disk-outage"


def find_shared_disks(site: Site) -> list[Disk]:
    """Return the unused disks that have the same name and size on all nodes."""
    first, *others = site.access.get_each(site.nodes, ReadDisks(), DisksRead).values()
    return [
        disk for disk in first.disks if not disk.content and all(disk in o.disks for o in others)
    ]


def plan_sbd(site: Site) -> FencingPlan:
    """Return the plan. Raises InvalidRequestError."""
    check_installed(site, {"sbd": "sbd", "fence_sbd": "fence-agents-sbd"})
    watchdogs, paths = find_watchdogs(site), _ask_disks(site)
    _check_number(site, paths)
    empty = [path for path in paths if not _is_prepared(site, path)]
    question = f"Overwrite the beginning of {', '.join(empty)}?"
    if empty and not ask_yes_no(
        site.request, "overwrite-disks", question, default=False, is_required=True
    ):
        raise refusal(
            "not-confirmed",
            f"sbd has to overwrite {', '.join(empty)}",
            advice="  if there is no data on it, use --overwrite-disks",
        )
    delay = race_delay(site)

    def prepare_disks() -> None:
        if empty:
            site.steps.run("stonith", "sbd", "device", "setup", *_devices(empty), "--yes")
        for path in () if site.steps.is_dry_run else empty:
            _is_prepared(site, path)  # Only now can it be seen whether the disk is shared.

    def enable() -> None:
        own = (f"watchdog={device}@{node}" for node, device in watchdogs.items())
        # A virtual machine can be back before its fencing is confirmed, and would then stop again.
        is_quick = any(machine.facts.platform != BARE_METAL for machine in site.machines.values())
        options = ["SBD_DELAY_START=yes"] * is_quick
        site.steps.run("stonith", "sbd", "enable", *own, *_devices(paths), *options)

    create = ("stonith", "create", site.device_id("sbd"), "fence_sbd", f"devices={','.join(paths)}")
    return FencingPlan(
        before_setup=prepare_disks, before_start=enable, commands=[(*create, *delay)]
    )


def _check_number(site: Site, paths: Sequence[str]) -> None:
    """Raise InvalidRequestError for too few disks, unless the user accepts the risk."""
    request = site.request
    whole = site.access.get(site.access.local, ReadDisks(paths=tuple(paths)), DisksRead).whole_disks
    count = len(paths) - (len(whole) - len(set(whole)))  # Partitions of one disk fail together.
    if count >= DEVICES_SAFE:
        if request.has(RISK_OPTION):
            request.progress(f"sbd tolerates the outage of one disk. Not used: --{RISK_OPTION}.")
        return
    witness = ("--qdevice", "HOST") * site.has_fence_race
    instead = join(("paceline", "init", *site.nodes, *witness, "--fencing", "watchdog"))
    risk = "an outage of one disk that lasts for a few seconds resets all nodes"
    advice = f"  use the watchdogs{' and a witness' * bool(witness)}, without a disk:  {instead}"
    if is_in_dialogue(request) and not request.has(RISK_OPTION):
        request.progress(f"With fewer than {DEVICES_SAFE} disks, {risk}. Better:\n{advice}")
    if not ask_yes_no(request, RISK_OPTION, "Accept such resets?", default=False):
        raise refusal(
            "too-few-disks",
            f"sbd needs {DEVICES_SAFE} separate disks: with {count}, {risk}",
            advice=f"{advice}\n  or name {DEVICES_SAFE} disks on independent storage, or accept "
            f"the risk with --{RISK_OPTION}",
        )


def _devices(paths: Sequence[str]) -> list[str]:
    return [f"device={path}" for path in paths]


def _ask_disks(site: Site) -> list[str]:
    def find_problem(answer: str) -> str:
        paths = answer.split(",")
        is_valid = all(path.startswith("/") for path in paths) and len(set(paths)) == len(paths)
        return "" if is_valid and len(paths) <= DISKS_MAX else "name one to three different paths"

    found = [] if site.request.has("sbd-disks") else find_shared_disks(site)
    for disk in found:
        site.request.progress(f"Unused shared disk: {disk.path} ({disk.size >> 20} MiB)")
    # A script must name the disks that it lets us overwrite.
    is_obvious = site.request.is_terminal and len(found) == DEVICES_SAFE
    answer = ask_value(
        site.request,
        "sbd-disks",
        "Disks for sbd, separated by commas",
        default=",".join(disk.path for disk in found) if is_obvious else None,
        find_problem=find_problem,
        is_required=True,
    )
    return answer.split(",")


def _is_prepared(site: Site, path: str) -> bool:
    """Say whether the disk has sbd's header already. Raises InvalidRequestError if it is unfit."""
    answers = site.access.get_each(site.nodes, ReadDisks(paths=(path,)), DisksRead)
    if missing := [node for node, answer in answers.items() if not answer.disks]:
        raise refusal("not-a-block-device", f"{path} is not a disk on {', '.join(missing)}")
    disks: Mapping[str, Disk] = {node: answer.disks[0] for node, answer in answers.items()}
    for node, disk in disks.items():
        if disk.content:
            advice = f"  choose another disk, or if you are sure, erase it:  wipefs --all {path}"
            raise refusal("disk-in-use", f"{path} on {node} {disk.content}", advice=advice)
        if strangers := [name for name in disk.sbd_nodes if not find_name(name, site.nodes)]:
            message = f"{path} is the sbd disk of another cluster ({', '.join(strangers)})"
            raise refusal("disk-in-use", message)
    if len({(disk.size, disk.sbd_uuid) for disk in disks.values()}) > 1:
        advice = "  use the disk's name in /dev/disk/by-id, which is the same on all nodes"
        raise refusal("disk-not-shared", f"{path} is not the same disk on all nodes", advice=advice)
    return any(disk.sbd_uuid for disk in disks.values())
