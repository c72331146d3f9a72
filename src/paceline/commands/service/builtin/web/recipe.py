"""The recipe `web`: Apache, nginx or haproxy in a group with a virtual IP, and perhaps a disk.

The server runs as its systemd unit, so that log rotation and reloads keep working. Without one,
its OCF agent runs it (`status_page`). With `--warm` it runs on all nodes (`warm`),
and with `--stateless` its addresses do not wait for fencing (`stateless`).
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial

from msgspec import structs

from paceline.commands.request.questions import ask_value
from paceline.commands.service import stateless, warm
from paceline.commands.service.addresses import is_reached_at
from paceline.commands.service.answers import WITHOUT_FENCING
from paceline.commands.service.builtin import disk as disks
from paceline.commands.service.builtin import timers
from paceline.commands.service.builtin.web import servers
from paceline.commands.service.builtin.web.check import choose_check
from paceline.commands.service.builtin.web.files import (
    INVALID,
    ServerFiles,
    check_apache_files,
    check_keys_and_addresses,
    read_files,
)
from paceline.commands.service.builtin.web.ports import choose_port, usual_ports
from paceline.commands.service.builtin.web.running import find_listening, read_served_certificates
from paceline.commands.service.builtin.web.servers import HTTPS_PORT, LAYOUTS, Layout
from paceline.commands.service.builtin.web.status_page import (
    STATUS_FILE,
    agent_resource,
    status_page,
    status_port,
)
from paceline.commands.service.builtin.web.synced import synced_files
from paceline.commands.service.builtin.web.warm_obstacles import find_warm_obstacle
from paceline.commands.service.cleanup import remove_files
from paceline.commands.service.parts import Resource
from paceline.commands.service.prefer import PREFER_OPTIONS
from paceline.commands.service.preflight import refuse_if_managed
from paceline.commands.service.recipe import (
    ADDRESS,
    MORE_ADDRESSES,
    UNIT_MONITOR,
    Job,
    Option,
    OptionType,
    OwnFile,
    Plan,
    Recipe,
    address_of,
    address_resources,
    addresses_in,
    report_missing,
)
from paceline.commands.service.setups import (
    read_pages,
    read_setup,
    read_unit,
)
from paceline.commands.service.sync.choosing import SYNC_FILES
from paceline.commands.service.unit_settings import read_settings
from paceline.commands.service.user_commands import with_commands
from paceline.model.host.unit_settings import UnitSettings
from paceline.model.service.readiness import Setup
from paceline.model.service.services import Service
from paceline.ports.host_calls import HostInspected, InspectHost, RunProgram

CHECK_TIMEOUT = "4s"
"""Two of these, a stop and a start must fit into the 20 s that a hung server may cost."""
NAMES_MAX = 3
"""How many of the sites' names are asked for their certificates."""
TLS_PORTS_MAX = 2
"""Each costs one handshake for each of those names, at every examination."""
_PACKAGES = {"apache": "apache2", "nginx": "nginx", "haproxy": "haproxy"}
_PROGRAMS = ("apache2ctl", "apache2", "httpd", "nginx", "haproxy")
_SYSTEMD = "/run/systemd/system"
_DROP_IN = "/etc/systemd/system/{}.service.d/00-paceline.conf"
"""Later names win, such as the override.conf of `systemctl edit`."""
_OLD_DROP_IN = "/etc/systemd/system/{}.service.d/paceline.conf"
_MOVED = "# Replaced by 00-paceline.conf. Nodes of Paceline 0.4.0 expect this file to exist.\n"
"""Nodes have this text on disk, and compare it with each other's."""
_QUICK_STOP = """\
# Written by 'paceline service add web'. A failover waits until a hung server has been killed.
[Service]
TimeoutStopSec=3
TimeoutStopFailureMode=kill
"""


def plan(job: Job) -> Plan:
    """Plan a group of the virtual IPs and the server."""
    layout = _choose_layout(job)
    refuse_if_managed(job, (layout.server, layout.unit))
    disk = disks.check_optional_disk(job)
    hosts = job.inspect(
        InspectHost(
            programs=(*layout.programs, "wget", "curl"),
            paths=(_SYSTEMD,),
            files=(_OLD_DROP_IN.format(layout.unit),),
            units=(layout.unit,),
            with_network=True,
        )
    )
    is_unit = _is_run_as_unit(job, layout, hosts)
    configs = {}
    for node, host in hosts.items():
        unit = read_settings(job, node, layout.unit) if is_unit else UnitSettings()
        configs[node] = read_files(job, layout, node, _program(layout, host), unit)
    whole = {node: each.text for node, each in configs.items()}
    listens = {node: servers.read_listens(layout.server, text) for node, text in whole.items()}
    text = whole[job.nodes[0]]
    port = choose_port(job, layout, hosts, listens, text)
    is_tls = port == HTTPS_PORT or any(
        x.is_tls for x in listens[job.nodes[0]] if x.socket.port == port
    )
    name = f"{job.name}-server"
    if is_unit:
        server = Resource(id=name, agent=f"systemd:{layout.unit}", operations=(UNIT_MONITOR,))
        is_older = job.is_configured and not job.answers["run-as"]  # haproxy, before 0.4.0
        files = [] if is_older else list(_drop_ins(layout, hosts))
    else:
        own_port, path = status_port(port, is_tls=is_tls), f"{layout.folder}/{STATUS_FILE}"
        server = agent_resource(name, layout, own_port)
        files = [OwnFile(x, path, status_page(layout, own_port, listens[x])) for x in hosts]
    check, find_check = choose_check(job, layout, hosts, text, port)

    def examine(node: str) -> Setup | None:
        return _examine(job, layout, node, hosts[node], configs[node], port)

    planned = Plan(
        parts=(
            *(disks.disk_parts(job, disk) if disk else ()),
            *address_resources(job, group=job.name),
            replace(server, group=job.name),
        ),
        prepare=partial(disks.prepare_disk, job, disk) if disk else None,
        check=check._replace(timeout=CHECK_TIMEOUT),
        find_check=find_check,
        detected={
            "server": layout.server,
            "port": str(port),
            "run-as": "unit" if is_unit else "agent",
        },
        ports=(port,),
        more_ports=tuple(usual_ports(job, layout, hosts[job.nodes[0]], text) - {port}),
        programs=layout.processes,
        units=(layout.unit,),
        users=tuple(servers.read_user(text).split()[:1]),
        files=tuple(files),
        examine=examine,
        synced=synced_files(job, layout, configs[job.nodes[0]], is_unit=is_unit),
    )
    planned, obstacle = timers.with_timers(job, planned), find_warm_obstacle(job, whole, listens)
    return warm.with_standby(job, planned, server=name, obstacle=obstacle, may_offer=True)


def _choose_layout(job: Job) -> Layout:
    """Return the server that was asked for or is installed. It must be on every node."""
    hosts = job.inspect(
        InspectHost(
            programs=_PROGRAMS,
            paths=tuple(each.config for each in LAYOUTS),
            units=tuple(each.unit for each in LAYOUTS),
        )
    )

    def nodes_with(layout: Layout) -> list[str]:
        return [
            node
            for node, host in hosts.items()
            if layout.config in host.paths
            and any(each in host.programs for each in layout.programs)
        ]

    def rank(layout: Layout) -> tuple[bool, int]:
        is_running = any(host.units[layout.unit].is_active for host in hosts.values())
        return is_running and bool(nodes_with(layout)), len(nodes_with(layout))

    server = job.answers["server"]
    if not server:
        installed = list(dict.fromkeys(each.server for each in LAYOUTS if nodes_with(each)))
        server = max(LAYOUTS, key=rank).server
        if len(installed) > 1:
            server = ask_value(
                job.request, "server", "Web server", default=server, choices=installed
            )
    layout = max((each for each in LAYOUTS if each.server == server), key=rank)
    for node, host in hosts.items():
        if node in nodes_with(layout):
            continue
        if any(each.server == server and node in nodes_with(each) for each in LAYOUTS):
            message = f"{node} has no {layout.config}: all nodes need the same paths for {server}"
            job.error("different-paths", message, "Choose nodes of one distribution with --nodes.")
        else:
            report_missing(job, node, host, server, _PACKAGES[server])
    job.request.findings.stop_if_errors()
    return layout


def _is_run_as_unit(job: Job, layout: Layout, hosts: Mapping[str, HostInspected]) -> bool:
    """Services from before 0.4.0 have no such answer, and keep their agent."""
    lacking = [
        node
        for node, host in hosts.items()
        if _SYSTEMD not in host.paths or not host.units[layout.unit].is_installed
    ]
    run_as = job.answers["run-as"]
    if not layout.folder:
        if run_as == "agent":
            job.error("invalid-answer", f"--run-as: {layout.server} runs only as its unit")
        return True
    if run_as == "unit" or not (run_as or lacking or job.is_configured):
        for node in lacking:
            job.error("not-installed", f"the unit {layout.unit} is missing or masked on {node}")
        return True
    for node, host in hosts.items():
        if not host.programs.keys() & {"wget", "curl"}:
            what = "curl, which the agent needs to read the status page,"
            report_missing(job, node, host, what, "curl")
    return False


def _program(layout: Layout, host: HostInspected) -> str:
    return next(each for each in layout.programs if each in host.programs)


def _drop_ins(layout: Layout, hosts: Mapping[str, HostInspected]) -> Iterator[OwnFile]:
    """The drop-in of 0.4.0 is emptied, unless the user has edited it."""
    old = _OLD_DROP_IN.format(layout.unit)
    for node, host in hosts.items():
        text = host.paths[old].text if old in host.paths else _MOVED
        if text in (_QUICK_STOP, _MOVED):
            yield OwnFile(node, _DROP_IN.format(layout.unit), _QUICK_STOP)
        if text == _QUICK_STOP:
            yield OwnFile(node, old, _MOVED, outdated=_QUICK_STOP)


def _examine(
    job: Job, layout: Layout, node: str, host: HostInspected, files: ServerFiles, port: int
) -> Setup | None:
    if any(each.code == INVALID for each in job.request.findings.reports):
        return None  # The server has not named its files.
    shown = job.hosts.query(node, RunProgram(argv=(_program(layout, host), "-v")))
    text = files.text
    if layout.server == "apache":
        check_apache_files(job, node, files)
    check_keys_and_addresses(job, node, files)
    unit = read_unit(job, node, layout.unit) if job.answers["run-as"] == "unit" else {}
    if unit.get(_DROP_IN.format(layout.unit)) == _QUICK_STOP:  # A node may have either name.
        quick_stop, old = unit.pop(_DROP_IN.format(layout.unit)), _OLD_DROP_IN.format(layout.unit)
        unit[old] = quick_stop + unit.get(old, "")
    setup = read_setup(
        job,
        node,
        {**files.texts, **unit},
        version=servers.read_version(layout.server, shown.out + shown.err),
        folders=servers.read_folders(text),
        certificates=servers.read_certificates(text),
    )
    listens = servers.read_listens(layout.server, text)
    reached = [each for each in listens if is_reached_at(each.socket, address_of(job))]
    tls_ports = [x.socket.port for x in reached if x.is_tls or x.socket.port == HTTPS_PORT]
    names = servers.read_site_names(text)[:NAMES_MAX] or [""]
    served: list[tuple[str, int]] = []
    for each in sorted({*tls_ports})[:TLS_PORTS_MAX] if servers.read_certificates(text) else ():
        served += read_served_certificates(job, node, host, each, names)
    backends = servers.read_backends(layout.server, text)
    is_named = any(each.socket.port == port for each in reached)
    is_known = is_named or not (files.is_partial or servers.has_unclear_listen(text))
    return structs.replace(
        setup,
        is_partial=files.is_partial,
        pages=read_pages(job, node, servers.read_user(text), servers.read_folders(text)),
        ports=((port, is_named),) if is_known else (),
        backends=find_listening(job, node, host, files.unit, backends),
        certificates=(*setup.certificates, *served),
    )


def after_remove(job: Job) -> Sequence[str]:
    """Remove the status page or the drop-in."""
    server = job.answers["server"]
    layouts = [each for each in LAYOUTS if each.server == server]
    pages = (f"{each.folder}/{STATUS_FILE}" for each in layouts if each.folder)
    drop_ins = (path.format(each.unit) for each in layouts for path in (_DROP_IN, _OLD_DROP_IN))
    remove_files(job, (*pages, *drop_ins))
    return (
        f"The configuration and content of {server} were kept.",
        *disks.kept_data(job),
        *timers.remove_targets(job),
    )


def _advise_second(job: Job, service: Service, resource: str) -> str:
    if resource != f"{service.name}-server":
        return ""
    addresses = ",".join((*addresses_in(service.answers)[1:], job.answers["address"]))
    return (
        f"One server has all sites. To give it this address too: {job.request.program} "
        f"service update {service.name} --more-addresses {addresses}"
    )


_RECIPE = Recipe(
    kind="web",
    help="Run Apache, nginx or haproxy with a virtual IP.",
    options=(
        ADDRESS,
        MORE_ADDRESSES,
        Option(
            name="server",
            label="Web server",
            help="Web server (default: the one that is installed)",
            type=OptionType.CHOICE,
            choices=tuple(_PACKAGES),
        ),
        Option(
            name="port",
            help="Port for clients (default: from the server's configuration)",
            type=OptionType.PORT,
        ),
        *warm.STANDBY_OPTIONS,
        *PREFER_OPTIONS,
        *disks.OPTIONS,
        replace(disks.DIRECTORY, help="Mount point of the disk, such as the folder for uploads"),
        WITHOUT_FENCING,
        timers.OPTION,
        SYNC_FILES,
        Option(
            name="run-as",
            label="Run as",
            is_advanced=True,
            help="Run the server as its systemd unit, or with its OCF agent (default: the unit)",
            type=OptionType.CHOICE,
            choices=("unit", "agent"),
        ),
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
        "timer",
        "sync-files",
    ),
    fixed_options=disks.fixed_options,
    refusals_elsewhere={stateless.OPTION: stateless.refusal_for_kind},
    # The first two rest only on the text of a configuration.
    hint_codes=(warm.CANNOT_BE_WARM, "not-listening", timers.HINT),
    advise_second=_advise_second,
    may_run_everywhere=True,
    after_remove=after_remove,
)
RECIPE = with_commands(_RECIPE)
