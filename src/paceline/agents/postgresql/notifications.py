"""What the nodes do while the primary changes, instead of at their next monitor.

The agent's shell script starts this work in the background. Safety does not depend on it: without
it everything only takes longer.
"""

import contextlib
from collections.abc import Callable, Mapping
from dataclasses import replace

from paceline.agents.postgresql.checks import check
from paceline.agents.postgresql.detachment import is_primary_lost
from paceline.agents.postgresql.monitor import unpark
from paceline.agents.postgresql.node import Job, Node
from paceline.agents.postgresql.standby_check import resume_replay, standby_wiring
from paceline.agents.postgresql.voter import is_called, vote
from paceline.ports.postgresql.server import UnansweredError

SETTLE_ROUNDS, SETTLE_S = 12, 0.5
"""How long the checks repeat after a notification."""
CALL_ROUNDS, CALL_S = 60, 0.25
"""How long a standby listens for a candidate's call. Its monitor answers a later one."""
HAND_OVER_S, HAND_OVER_S_MAX = 0.15, 70
"""Between two looks at a switchover, and for all of it, with the checkpoint before the demotion."""
ADDRESS_WAITS_S = tuple(0.03 * 1.1**number for number in range(50))
"""For each try to reach the virtual IP, 35 s in all. TCP alone tries again only after a second."""


def prepare_vote(node: Node) -> None:
    """Get ready for an election: have a running server, which replays all that it has.

    A standby that has received half a WAL record cannot vote while it waits for the rest.
    """
    is_chosen = node.name in node.settings.notified["promote"]
    if node.is_parked:
        with node.lock():
            if node.is_parked and not is_chosen:
                unpark(node)
    elif node.is_standby:
        if not is_chosen:
            node.start_job(Job.LISTEN, _listen)
            if is_primary_lost(node):
                with node.logging_failure(), contextlib.suppress(UnansweredError):
                    settle(node)
        node.ports.instance.reconnect()
        resume_replay(node, node.ports.queries.observe())


def _listen(node: Node) -> None:
    for _ in range(CALL_ROUNDS):
        node.ports.clock.sleep(CALL_S)
        node.cluster.refresh()
        if is_called(node):
            node.start_job(Job.VOTE, vote)
        elif node.cluster.find_primary_node():
            return


def hand_over(node: Node) -> None:
    """Be connected to the successor when it is promoted: its commits wait for a standby.

    This begins before the demotion. The next check points the standby at the virtual IP again.
    """
    cluster, settings, clock = node.cluster, node.settings, node.ports.clock
    successor = min(settings.notified["promote"] & settings.nodes.keys(), default="")
    may_move = node.name not in settings.notified["demote"]
    deadline = clock.now_s() + HAND_OVER_S_MAX
    while successor and clock.now_s() < deadline:
        cluster.refresh()
        primary = cluster.find_primary_node()
        if primary == successor:
            _connect(node)
            return
        if may_move and not primary:
            _stream_from(node, successor)
            return
        clock.sleep(HAND_OVER_S)


def _stream_from(node: Node, source: str) -> None:
    ports = node.ports
    with node.lock():
        if node.is_standby and not (node.is_outdated or ports.jobs.is_running(Job.BRING_UP)):
            wiring = standby_wiring(node, successor=source)
            ports.files.configure(replace(wiring, source=node.settings.nodes[source]))
            ports.instance.reload()


def follow(node: Node) -> None:
    """Connect to the new primary as soon as it has the address, and check the result."""
    _connect(node)
    settle(node)


def _connect(node: Node) -> None:
    instance = node.ports.instance
    is_served = any(map(node.ports.queries.is_address_served, ADDRESS_WAITS_S))
    # The vote has ended any connection to a lost primary, so one that streams is the new one.
    if is_served and node.is_standby and not instance.is_streaming():
        instance.reconnect()


def settle(node: Node) -> None:
    """Check the server until the change has had its effect."""
    for _ in range(SETTLE_ROUNDS):
        with node.lock():
            if node.is_outdated or node.ports.jobs.is_running(Job.BRING_UP):
                return
            if check(node, may_act=True).is_steady:
                return
        node.ports.clock.sleep(SETTLE_S)


NOTIFICATIONS: Mapping[str, Callable[[Node], None]] = {
    "vote": prepare_vote,
    "hand-over": hand_over,
    "follow": follow,
    "settle": settle,
}
