"""Choose the end-to-end check of a web service."""

import re
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from ipaddress import ip_interface

from paceline.commands.service import web_servers as servers
from paceline.commands.service.recipe import Check, Job, address_of, endpoint
from paceline.commands.service.web_servers import HTTPS_PORT, Layout
from paceline.model.service.check_settings import HTTP_STATUS
from paceline.ports.host_calls import HostInspected, InspectHost

NAMES_MAX = 3
"""How many of the sites' names are tried for the check."""


def choose_check(
    job: Job, layout: Layout, hosts: Mapping[str, HostInspected], text: str, port: int
) -> tuple[Check, Callable[[str], Check | None] | None]:
    """Return the check to begin with, and `Plan.find_check`. `text` is the configuration."""
    listens = servers.read_listens(layout.server, text)
    is_tls = port == HTTPS_PORT or any(x.is_tls for x in listens if x.socket.port == port)
    is_tcp = layout.server == "haproxy" and (
        re.search(r"mode\s+tcp", text) or not re.search(r"mode\s+http", text)
    )
    guess = Check(endpoint(job, "tcp", port))
    if not is_tcp:
        guess = Check(f"{endpoint(job, 'https' if is_tls else 'http', port)}/")
    ask = partial(_ask_server, job, port, servers.read_site_names(text)[:NAMES_MAX])
    running = None if job.is_configured or is_tcp else _find_running(job, layout, hosts, port)
    check = (ask(*running) if running else None) or guess
    return check, None if is_tcp else lambda node: ask(node, address_of(job))


def _find_running(
    job: Job, layout: Layout, hosts: Mapping[str, HostInspected], port: int
) -> tuple[str, str] | None:
    """Return a node on which the server is running, and its own address beside the virtual IP."""
    wanted = ip_interface(job.answers["address"]).ip
    return next(
        (
            (node, str(own.ip))
            for node, host in hosts.items()
            for own in map(ip_interface, host.addresses)
            for each in host.listeners
            if wanted in own.network and each.port == port and each.program in layout.processes
        ),
        None,
    )


def _ask_server(job: Job, port: int, names: Sequence[str], node: str, address: str) -> Check | None:
    """Return the check that a running server answers; None if it answers none.

    TLS comes first, because a TLS port answers plain HTTP too, with an error page.
    """
    host = f"[{address}]" if ":" in address else address
    for scheme in ("https", "http"):
        sites = tuple((f"{scheme}://{host}:{port}/", name) for name in ("", *names))
        problems = job.hosts.inspect((node,), InspectHost(sites=sites))[node].sites
        answered = [
            (problem, name)
            for problem, (_, name) in zip(problems, sites, strict=False)
            if not problem or problem.startswith(HTTP_STATUS)
        ]
        if answered:
            problem, name = min(answered, key=lambda each: each[0])  # The lowest status.
            return Check(f"{endpoint(job, scheme, port)}/", name, is_strict=not problem)
    return None
