"""The recipe `unit`: any systemd unit, in a group with an optional file system and virtual IP."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from shlex import quote

from msgspec import structs

from paceline.commands.service import warm
from paceline.commands.service.answers import WITHOUT_FENCING
from paceline.commands.service.builtin import disk as disks
from paceline.commands.service.builtin import timers
from paceline.commands.service.builtin.unit_data import option as local_data
from paceline.commands.service.cleanup import remove_files
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.parts import Resource
from paceline.commands.service.prefer import PREFER_OPTIONS
from paceline.commands.service.recipe import (
    ADDRESS,
    MORE_ADDRESSES,
    UNIT_MONITOR,
    Check,
    Job,
    Option,
    OptionType,
    OwnFile,
    Plan,
    Recipe,
    SyncedFiles,
    address_resources,
    endpoint,
)
from paceline.commands.service.setups import mount_points, read_setup, read_unit
from paceline.commands.service.user_commands import with_commands
from paceline.model.errors import refusal
from paceline.model.service.readiness import Setup
from paceline.model.service.user_commands import CHECK_COMMAND, TEST_COMMAND
from paceline.ports.host_calls import InspectHost, RunProgram
from paceline.services.records import read_services

_CLUSTER_UNITS = re.compile(
    r"(paceline.*|pacemaker.*|corosync.*|sbd|dbus|systemd-.*|sshd?)(\.\w+)?"
)
"""Units without which a node does not work or cannot be reached. They must run on every node."""
_WITH_SOCKETS = """\
# Written by 'paceline service add unit'. The unit's sockets start and stop with it.
[Unit]
Wants={sockets}
After={sockets}
PropagatesStopTo={sockets}
"""
"""For a warm unit: a clone of several resources could not be stateless."""


def plan(job: Job) -> Plan:
    """Plan a group of the file system, the virtual IP and the unit."""
    answers = job.answers
    unit, address, port = (
        answers["unit"].removesuffix(".service"),
        answers["address"],
        answers["port"],
    )
    if _CLUSTER_UNITS.fullmatch(unit):
        raise refusal(
            "invalid-answer", f"--unit: {unit} must run on every node, outside the cluster"
        )
    hosts = job.inspect(InspectHost(units=(unit,)))
    for node, host in hosts.items():
        if own_name := host.units[unit].name:
            # Disabling the unit would remove that alias.
            message = f"--unit: on {node}, {unit} is only another name for {own_name}"
            raise refusal("invalid-answer", message, advice=f"  Use: --unit {quote(own_name)}")
        if not host.units[unit].is_installed:
            job.error(
                "not-installed",
                f"the unit {unit} is not installed on {node}, or is masked",
                f"Install it there. To check, run on {node}: systemctl cat {quote(unit)}",
            )
    disk = disks.check_optional_disk(job)
    local_data.check_data(job, unit)
    triggers = sorted({each for host in hosts.values() for each in host.units[unit].triggers})
    # The unit may need its sockets. Timers and paths only start it, which the cluster does now.
    sockets = [each for each in triggers if each.endswith(".socket")]
    files = _socket_files(job, sockets) if sockets else ()
    no_check = (
        "There is no end-to-end check without --address and --port. To add one: "
        f"{job.request.program} service check add {job.name} URL"
    )
    planned = Plan(
        parts=(
            *(disks.disk_parts(job, disk) if disk else ()),
            *address_resources(job, group=job.name),
            *(
                _member(job, f"socket{n}", each)
                for n, each in enumerate(sockets, start=1)
                if not files
            ),
            _member(job, "unit", unit),
        ),
        check=Check(endpoint(job, "tcp", port)) if address and port else None,
        ports=(int(port),) if port else (),
        units=(*triggers, unit),
        files=files,
        synced=_with_reload(job, unit) if answers[TEST_COMMAND] else SyncedFiles(),
        prepare=partial(disks.prepare_disk, job, disk) if disk else None,
        examine=partial(_examine, job, unit),
        notes=() if (address and port) or answers[CHECK_COMMAND] else (no_check,),
    )
    return warm.with_standby(job, timers.with_timers(job, planned), server=f"{job.name}-unit")


def _with_reload(job: Job, unit: str) -> SyncedFiles:
    """A sync never restarts the unit: the cluster would take that for a failure."""
    shown = job.query(job.nodes[0], "systemctl", "show", "--property=CanReload", unit)
    can_reload = shown.out.strip() == "CanReload=yes"
    if not can_reload and job.request.has(TEST_COMMAND):
        restart = f"{job.request.program} service restart {job.name}"
        message = f"{unit} cannot reload its configuration. After a sync, run: {restart}"
        job.request.findings.warn("not-reloaded", message)
    return SyncedFiles(
        excuses=tuple(mount_points(job)),
        reload=RunProgram(argv=("systemctl", "reload", unit)) if can_reload else None,
        is_running=RunProgram(argv=("systemctl", "is-active", unit)),
        server=f"{job.name}-unit",
    )


def _socket_files(job: Job, sockets: Sequence[str]) -> tuple[OwnFile, ...]:
    """Return the drop-ins of a warm unit. Raises InvalidRequestError."""
    service, is_warm = read_services(read_configured(job)).get(job.name), warm.is_asked_for(job)
    if service is not None and service.is_warm != is_warm:
        raise refusal(
            "not-changeable",
            f"--warm of service '{job.name}' cannot be changed, because its unit has {sockets[0]}",
            advice="  Remove the service, which keeps its data, and add it again.",
        )
    text = _WITH_SOCKETS.format(sockets=" ".join(sockets))
    return tuple(OwnFile(node, _drop_in(job), text) for node in job.nodes if is_warm)


def _drop_in(job: Job) -> str:
    unit = job.answers["unit"].removesuffix(".service")
    return f"/etc/systemd/system/{unit}.service.d/00-paceline-sockets.conf"


def _member(job: Job, suffix: str, unit: str) -> Resource:
    name, agent = f"{job.name}-{suffix}", f"systemd:{unit}"
    return Resource(id=name, agent=agent, operations=(UNIT_MONITOR,), group=job.name)


def _examine(job: Job, unit: str, node: str) -> Setup:
    setup = read_setup(job, node, read_unit(job, node, unit))
    return structs.replace(setup, unit_data=local_data.examine_data(job, node, unit))


def default_name(answers: Mapping[str, str]) -> str:
    """Name the service after its unit, as far as an id allows."""
    return re.sub(r"[^A-Za-z0-9_.-]", "-", answers["unit"].removesuffix(".service"))


def after_remove(job: Job) -> Sequence[str]:
    """Remove the drop-in, and say what was kept."""
    if warm.is_asked_for(job):
        remove_files(job, (_drop_in(job),))
    return (
        f"The unit {job.answers['unit']} was kept.",
        *disks.kept_data(job),
        *timers.remove_targets(job),
    )


_RECIPE = Recipe(
    kind="unit",
    help="Run a systemd unit, optionally with a virtual IP and a file system.",
    options=(
        Option(
            name="unit", label="Systemd unit", help="Name of the systemd unit", is_required=True
        ),
        replace(ADDRESS, is_required=False, is_usual=True),
        MORE_ADDRESSES,
        Option(
            name="port", help="TCP port of the unit, for the end-to-end check", type=OptionType.PORT
        ),
        *warm.STANDBY_OPTIONS,
        *PREFER_OPTIONS,
        *disks.OPTIONS,
        disks.DIRECTORY,
        WITHOUT_FENCING,
        local_data.OPTION,
        timers.OPTION,
    ),
    plan=plan,
    changeable=(
        "address",
        "more-addresses",
        "port",
        "nodes",
        "prefer",
        "prefer-after",
        "warm",
        "stateless",
        local_data.OPTION.name,
        "timer",
    ),
    hint_codes=(timers.HINT,),
    fixed_options=disks.fixed_options,
    default_name=default_name,
    after_remove=after_remove,
)
RECIPE = with_commands(_RECIPE)
