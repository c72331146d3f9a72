"""Examine what a web server's files do not show: its backends, and its loaded certificates."""

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from ipaddress import ip_interface

from paceline.commands.service.addresses import find_own_address
from paceline.commands.service.lookup import configured_primitives
from paceline.commands.service.recipe import Job, address_of, endpoint
from paceline.commands.service.setups import PATHS_MAX
from paceline.commands.service.unit_settings import read_pulled_in
from paceline.model.errors import refusal
from paceline.model.host.unit_settings import UnitSettings
from paceline.ports.host_calls import HostInspected, InspectHost, RunProgram

HANDSHAKE_MS_MAX = 2_000
"""A server that hangs must not delay the examination before a move."""
_NO_BACKENDS = (
    "IPaddr2", "IPsrcaddr", "Route", "ping", "Filesystem", "LVM-activate", "drbd", "postgresql",
)  # fmt: skip
"""Agents that open no socket on the active node alone."""


def find_listening(
    job: Job, node: str, host: HostInspected, unit: UnitSettings, backends: Sequence[str]
) -> tuple[tuple[str, bool], ...]:
    """Say for each local backend, a port or a socket file, whether something listens there."""
    if not backends or _may_start_backend(job, node, unit):
        return ()
    sockets = job.hosts.query(node, RunProgram(argv=("ss", "--unix", "--listening", "--no-header")))
    if sockets.status:
        raise refusal("step-failed", f"the sockets of {node} cannot be listed: {sockets.err}")
    # A configuration often names a link to the socket, as Debian's php-fpm.sock is.
    paths = [each for each in backends[:PATHS_MAX] if each.startswith("/")]
    bound = [each for each in sockets.out.split() if each.startswith("/")]
    resolved = job.hosts.query(node, RunProgram(argv=("realpath", "-m", "--", *paths, *bound)))
    real = dict(zip((*paths, *bound), resolved.out.splitlines(), strict=False))
    listening = {*(str(x.port) for x in host.listeners), *(real.get(x, x) for x in bound)}
    return tuple((each, real.get(each, each) in listening) for each in backends[:PATHS_MAX])


def _may_start_backend(job: Job, node: str, unit: UnitSettings) -> bool:
    """A standby rightly lacks a backend that the cluster or the server's unit starts."""
    others = (x.agent for x in configured_primitives(job) if x.id != f"{job.name}-server")
    if any(x.agent_class != "stonith" and x.agent_type not in _NO_BACKENDS for x in others):
        return True
    if job.answers["warm"]:
        return False
    return any(each.get("Type") != "oneshot" for each in read_pulled_in(job, node, unit))


def read_served_certificates(
    job: Job, node: str, host: HostInspected, port: int, names: Iterable[str]
) -> Iterator[tuple[str, int]]:
    """Yield when each site's certificate expires, if the server runs on this node.

    Until it is reloaded, a server goes on with the certificate that it has read at its start.
    """
    if any(str(ip_interface(each).ip) == address_of(job) for each in host.addresses):
        place = endpoint(job, "tcp", port).removeprefix("tcp://")
    elif job.answers["warm"] and (own := find_own_address(job, host)):
        place = f"[{own}]:{port}" if ":" in own else f"{own}:{port}"
    else:
        return
    if not job.hosts.inspect((node,), InspectHost(programs=("openssl",)))[node].programs:
        return
    for name in names:
        site = ("-servername", name) if name else ("-noservername",)
        words = ("openssl", "s_client", "-connect", place, *site)
        shown = job.hosts.query(node, RunProgram(argv=words, timeout_ms=HANDSHAKE_MS_MAX))
        if (found := re.search("NotAfter: (.*) GMT", shown.out)) is None:
            return
        with suppress(ValueError):
            end = datetime.strptime(found[1], "%b %d %H:%M:%S %Y").replace(tzinfo=UTC)
            yield f"served at {f'{name}:{port}' if name else place}", 1000 * int(end.timestamp())
