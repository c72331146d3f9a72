"""Restart a node's daemon as an upgrade does: its services keep running."""

from collections.abc import Callable
from contextlib import suppress

from paceline.commands.request.contract import Ports
from paceline.model.errors import UnreachableError, refusal
from paceline.model.status import NodeStatus
from paceline.model.values.node_name import is_same_name
from paceline.ports.node_calls import ControlServices, Service, ServiceAction

RESTART_MS_MAX = 300_000
"""A daemon first lets its running agents end."""
POLL_MS = 500


def restart_daemon(ports: Ports, node: str, send: Callable[[ControlServices], object]) -> None:
    """Return when the new daemon has joined. Raises InvalidRequestError.

    `send` makes a call on that node.
    """
    old = _find_joined(ports, node)
    if old is not None:
        send(ControlServices(action=ServiceAction.RESTART_IN_PLACE, services=(Service.PACELINE,)))
        deadline_ms = ports.monotonic_ms() + RESTART_MS_MAX
        while ports.monotonic_ms() < deadline_ms:
            if (new := _find_joined(ports, node)) and new.incarnation != old.incarnation:
                return
            ports.pause(POLL_MS)
    raise refusal(
        "not-restarted",
        f"the daemon on {node} {'has not restarted' if old else 'is not online'}",
        advice="  find the cause with 'paceline overview'. Then run this command again",
    )


def _find_joined(ports: Ports, node: str) -> NodeStatus | None:
    with suppress(UnreachableError):  # The daemon that restarts may be this node's.
        if status := ports.cib.read().status:
            joined = (each for each in status.nodes if each.has_joined)
            return next((each for each in joined if is_same_name(each.name, node)), None)
    return None
