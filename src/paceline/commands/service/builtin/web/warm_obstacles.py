"""Find what keeps a web server from running on a node that lacks the service's addresses.

Source: `ip_nonlocal_bind` in the kernel's networking/ip-sysctl.rst.
"""

from collections.abc import Mapping, Sequence
from ipaddress import ip_interface

from paceline.commands.service.builtin.web.servers import Listen
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.recipe import Job, addresses_in
from paceline.commands.service.setups import mount_points
from paceline.model.resource_tree import virtual_ips
from paceline.ports.host_calls import InspectHost

_SETTINGS = "/etc/sysctl.d/90-nonlocal-bind.conf"


def find_warm_obstacle(
    job: Job, texts: Mapping[str, str], listens: Mapping[str, Sequence[Listen]]
) -> tuple[str, ...]:
    """Return the first obstacle and any advice, from each node's configuration; or nothing."""
    moving = {*addresses_in(job.answers), *virtual_ips(read_configured(job).resources).values()}
    moving = {*map(_normalize, moving)}
    for node, text in texts.items():
        words = text.replace('"', " ").replace(";", " ").split()
        for folder in mount_points(job):
            if any(f"{word}/".startswith(f"{folder}/") for word in words):
                return (
                    f"the server on {node} uses {folder}, which the cluster mounts on one node",
                )
        for socket in (each.socket for each in listens[node] if not each.is_transparent):
            setting = f"net.ipv{6 if ':' in socket.address else 4}.ip_nonlocal_bind"
            if _normalize(socket.address) in moving and not _is_on(job, node, setting):
                return (
                    f"the server on {node} listens on the virtual IP itself ({socket.address}, "
                    f"port {socket.port}), which only one node has",
                    f"To allow that, run on each node: echo {setting}=1 >>{_SETTINGS}; "
                    f"sysctl -p {_SETTINGS}",
                )
    return ()


def _normalize(address: str) -> str:
    try:
        return str(ip_interface(address).ip)
    except ValueError:
        return address


def _is_on(job: Job, node: str, setting: str) -> bool:
    path = f"/proc/sys/{setting.replace('.', '/')}"
    found = job.hosts.inspect((node,), InspectHost(files=(path,)))[node].paths
    return path in found and found[path].text.strip() == "1"
