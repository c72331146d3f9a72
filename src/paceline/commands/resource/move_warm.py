"""Let a move wait for a warm server's answer. The cluster is idle until that arrives."""

from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.snapshots import cluster_of
from paceline.commands.request.waiting import wait_limit_ms
from paceline.model.errors import refusal

ANSWER_MS_MAX, LOOK_MS = 15_000, 1_000


def wait_for_server(request: Request, ports: Ports, resource_id: str, node: str) -> None:
    """Return when no server holds the move up. Raises InvalidRequestError if one still does."""
    deadline_ms = ports.monotonic_ms() + min(ANSWER_MS_MAX, wait_limit_ms(request))
    with request.waits.saying(f"The server on {node} has not answered yet."):
        while server := _find_awaited_server(ports, resource_id, node):
            if ports.monotonic_ms() >= deadline_ms:
                raise refusal(
                    "not-moved",
                    f"Resource '{resource_id}' was not moved to node '{node}', where {server} has "
                    "not answered as it does on the active node",
                    advice=f"'{request.program} service verify' examines it. "
                    f"paceline-api must be running on {node}.",
                )
            ports.pause(LOOK_MS)


def _find_awaited_server(ports: Ports, resource_id: str, node: str) -> str:
    from paceline.scheduler.run import run  # slow to load
    from paceline.scheduler.work import Lack

    work = run(cluster_of(ports.cib.read(), ports.now_ms()))
    for first, (_, lacks, server, awaited) in work.working_addresses.items():
        is_named = any(each.id == resource_id for each in first.top.walk())
        if is_named and server and awaited and awaited.name == node:
            return server.id if lacks[awaited] is Lack.SERVER else ""
    return ""
