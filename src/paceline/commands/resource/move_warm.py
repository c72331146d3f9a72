"""Let a move wait for a warm server's answer. The cluster is idle until that arrives."""

from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.snapshots import cluster_of, status_of
from paceline.commands.request.waiting import wait_limit_ms
from paceline.model.errors import refusal
from paceline.model.service.server_answer import ANSWER_MS_MAX

LOOK_MS = 1_000


def wait_for_server(request: Request, ports: Ports, resource_id: str, node: str) -> None:
    """Return when no server holds the move up. Raises InvalidRequestError if one still does."""
    deadline_ms = ports.monotonic_ms() + min(ANSWER_MS_MAX, wait_limit_ms(request))
    with request.waits.saying(f"The server on {node} has not answered yet."):
        while server := _find_awaited_server(ports, resource_id, node):
            _check_api_runs(ports, resource_id, server, node)
            if ports.monotonic_ms() >= deadline_ms:
                raise refusal(
                    "not-moved",
                    f"Resource '{resource_id}' was not moved to node '{node}', where {server} has "
                    "not answered as it does on the active node",
                    advice=f"'{request.program} service verify' examines it.",
                )
            ports.pause(LOOK_MS)


def _check_api_runs(ports: Ports, resource_id: str, server: str, node: str) -> None:
    reports = status_of(ports.cib.read(), ports.now_ms()).reports
    if any(each.node == node and each.api_down_since_ms for each in reports):
        raise refusal(
            "not-moved",
            f"Resource '{resource_id}' was not moved to node '{node}': the API service is not "
            f"running there, so nothing tests whether {server} answers",
            advice=f"On {node}, run 'systemctl start paceline-api'. Then repeat this command.",
        )


def _find_awaited_server(ports: Ports, resource_id: str, node: str) -> str:
    from paceline.scheduler.run import run  # slow to load
    from paceline.scheduler.work import Lack

    work = run(cluster_of(ports.cib.read(), ports.now_ms()))
    for first, (_, lacks, server, awaited, _) in work.working_addresses.items():
        is_named = any(each.id == resource_id for each in first.top.walk())
        if is_named and server and awaited and awaited.name == node:
            return server.id if lacks[awaited] is Lack.SERVER else ""
    return ""
