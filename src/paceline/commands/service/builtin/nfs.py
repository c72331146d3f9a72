"""The recipe `nfs`: one export on a shared or DRBD disk, whose locks survive a failover.

Three things keep the locks. The server's records of its clients are on the disk. Every node gives
clients the same server scope, without which NFS 4.1 clients do not reclaim. And `nfsnotify` tells
NFS 3 clients to reclaim, from the virtual IP.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from ipaddress import IPv4Network, IPv6Network, ip_interface, ip_network

from paceline.commands.service.answers import WITHOUT_FENCING
from paceline.commands.service.builtin import disk as disks
from paceline.commands.service.cleanup import remove_files
from paceline.commands.service.parts import Operation, Resource
from paceline.commands.service.preflight import refuse_if_managed
from paceline.commands.service.recipe import (
    ADDRESS,
    Check,
    Job,
    Option,
    OptionType,
    OwnFile,
    Plan,
    Recipe,
    address_of,
    address_resources,
    endpoint,
    report_missing,
)
from paceline.model.errors import refusal
from paceline.model.values.agent_name import AgentName
from paceline.ports.agents import AgentMetadataError
from paceline.ports.host_calls import HostInspected, InspectHost, RunProgram

PORT = 2049
STATE_FOLDER = "nfsinfo"
_EXPORTS = ("/etc/exports", "/etc/exports.d/*.exports")
_DROP_IN = "/etc/systemd/system/nfsdcld.service.d/paceline.conf"
_DROP_IN_TEXT = """\
# Written by 'paceline service add nfs'. nfsdcld has its database on the service's disk, so it must
# stop with the server. Otherwise the disk cannot be unmounted, and clients lose their locks.
[Unit]
PartOf=nfs-server.service
"""
_PRIVATE = (
    "10.0.0.0/8",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "169.254.0.0/16",
    "fc00::/7",
    "fe80::/10",
)
"""RFC 1918, RFC 4193 and link-local addresses. Providers share 100.64.0.0/10 among customers."""
_KERBEROS = re.compile(r"^(?!.*sec=[\w:]*(sys|none)).*sec=krb5")
_PIPEFS = "/var/lib/nfs/rpc_pipefs"
_TIMEOUTS = (
    Operation(name="start", timeout="120s"),
    Operation(name="stop", timeout="120s"),
    Operation(name="monitor", interval="10s", timeout="60s"),
)
"""The agent advises 20 s to stop or check many daemons, which a busy node exceeds. A stop that
times out gets the node fenced, and a monitor that does restarts the server."""


def plan(job: Job) -> Plan:
    """Plan a group of the file system, the server, the export, the virtual IP and the notifier."""
    name, folder, address = job.name, job.answers["export"], address_of(job)
    if not re.fullmatch(r"\w[\w.-]*", folder) or folder == STATE_FOLDER:
        raise refusal("invalid-answer", f"--export: '{folder}' is not a usable directory name")
    refuse_if_managed(job, ("nfsserver", "nfs-kernel-server"))
    hosts = job.inspect(
        InspectHost(
            programs=("exportfs", "rpc.nfsd"),
            files=_EXPORTS,
            paths=(_PIPEFS,),
            units=("nfsdcld",),
            with_network=True,
        )
    )
    for node, each in hosts.items():
        _check_node(job, node, each)
    disk = disks.check_disk(job, job.answers["directory"] or f"/srv/{name}")
    clients = job.answers["clients"] or _default_clients(job, hosts[job.nodes[0]])

    host = f"[{address}]" if ":" in address else address

    tracking = [node for node, each in hosts.items() if each.units["nfsdcld"].is_installed]

    def prepare() -> None:
        for node in tracking:
            job.hosts.change(node, RunProgram(argv=("systemctl", "stop", "nfsdcld")))
        disks.prepare_disk(job, disk, folder)

    def member(suffix: str, agent: str, values: Mapping[str, str], *ops: Operation) -> Resource:
        own_id, agent = f"{name}-{suffix}", f"ocf:heartbeat:{agent}"
        return Resource(id=own_id, agent=agent, parameters=values, operations=ops, group=name)

    server = {
        "nfs_shared_infodir": f"{disk.directory}/{STATE_FOLDER}",
        "nfs_no_notify": "true",
        "nfs_server_scope": _scope(job),
    }
    export = {
        "directory": f"{disk.directory}/{folder}",
        "clientspec": clients,
        "fsid": "0",
        "options": job.answers["export-options"],
    }
    return Plan(
        parts=(
            *disks.disk_parts(job, disk),
            member("server", "nfsserver", server, *_TIMEOUTS),
            member("export", "exportfs", export),
            *address_resources(job, group=name),
            member("notify", "nfsnotify", {"source_host": address}),
        ),
        check=Check(endpoint(job, "tcp", PORT)),
        detected={"clients": clients, "directory": disk.directory},
        ports=(PORT,),
        units=("nfs-server",),
        files=tuple(OwnFile(node, _DROP_IN, _DROP_IN_TEXT) for node in tracking),
        prepare=prepare,
        notes=(f"To mount it on a client in {clients}: mount -t nfs4 {host}:/ /mnt",),
    )


def _check_node(job: Job, node: str, host: HostInspected) -> None:
    if len(host.programs) < 2:
        report_missing(job, node, host, "the NFS server", "nfs-kernel-server")
    is_covered = _PIPEFS in host.paths and host.paths[_PIPEFS].is_mount_point
    if is_covered and host.family == "debian" and not job.is_configured:
        # With Debian's init script the agent mounts over it, and then fails every stop.
        job.error(
            "pipefs-in-the-way",
            f"{_PIPEFS} is mounted on {node}, so the agent could not stop the NFS server",
            "Set pipefs-directory=/run/rpc_pipefs under [general] in /etc/nfs.conf, and reboot.",
        )
    for path, state in host.paths.items():
        if re.search(r"^\s*[^#\s]", state.text, re.MULTILINE):
            job.error(
                "other-exports",
                f"{path} on {node} has exports, which would stop whenever NFS moves away",
                "Remove them, or choose other nodes with --nodes.",
            )


def _default_clients(job: Job, host: HostInspected) -> str:
    """Return the node's network that has the virtual IP, and record an error if that is public."""
    wanted = ip_interface(job.answers["address"])
    networks = (ip_interface(each).network for each in host.addresses)
    found = [each for each in networks if wanted.ip in each and each.num_addresses > 1]
    network = found[0] if found else wanted.network
    is_new = not job.is_configured or job.request.has("address")
    needs_login = _KERBEROS.search(job.answers["export-options"])
    if is_new and not needs_login and not any(_is_part(network, each) for each in _PRIVATE):
        job.error(
            "public-export",
            f"{network} is a public network, and NFS would let every host in it use the files "
            "without a password",
            f"Name the hosts that may mount it: --clients HOST-OR-NETWORK. If all hosts in that "
            f"network are yours: --clients {network}",
        )
    return str(network)


def _is_part(network: IPv4Network | IPv6Network, whole: str) -> bool:
    outer = ip_network(whole)
    return network.network_address in outer and network.prefixlen >= outer.prefixlen


def _scope(job: Job) -> str:
    try:
        metadata = job.ports.agents.metadata(
            AgentName(standard="ocf", provider="heartbeat", type="nfsserver")
        )
    except AgentMetadataError:
        return ""  # The missing agent is reported with the other checks.
    if b"nfs_server_scope" in metadata:
        return re.sub("[^A-Za-z0-9]", "-", address_of(job))
    job.request.findings.warn(
        "no-server-scope",
        "this version of the nfsserver agent cannot set the server scope, so NFS 4.1 and 4.2 "
        "clients lose their locks in a failover; upgrade resource-agents, or mount with vers=4.0",
    )
    return ""


def after_remove(job: Job) -> Sequence[str]:
    """Remove the drop-in."""
    remove_files(job, (_DROP_IN,))
    return disks.kept_data(job)


RECIPE = Recipe(
    kind="nfs",
    help="Export a shared or DRBD disk over NFS, with a virtual IP.",
    options=(
        ADDRESS,
        *(replace(each, is_usual=each.name == "device") for each in disks.OPTIONS),
        Option(
            name="directory",
            label="Mount point",
            is_advanced=True,
            help="Mount point of the disk (default: /srv/NAME)",
            type=OptionType.PATH,
        ),
        Option(
            name="export",
            label="Exported directory",
            is_advanced=True,
            help="Directory on the disk to export",
            default="export",
        ),
        Option(
            name="clients",
            label="Allowed clients",
            help="Hosts that may mount it, as in exports(5) (default: the virtual IP's network, "
            "if that is private)",
        ),
        Option(
            name="export-options",
            is_advanced=True,
            help="Options from exports(5)",
            default="rw,sync",
        ),
        WITHOUT_FENCING,
    ),
    plan=plan,
    changeable=("address", "nodes", "clients"),
    fixed_options=disks.fixed_options,
    after_remove=after_remove,
)
