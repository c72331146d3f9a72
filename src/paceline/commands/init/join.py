"""`cluster node join`: `init --add` for administrators who are not root, and for the web UI."""

from paceline.commands.init.access import Access
from paceline.commands.init.command import add_node, check_answers
from paceline.commands.init.fencing.kinds import POWER_KINDS
from paceline.commands.init.fencing.plan import Site
from paceline.commands.init.nodes import parse_nodes
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.steps import Steps
from paceline.model.rights import Right


def join_node(request: Request, ports: Ports) -> Outcome:
    """Add a node, beginning wherever an earlier run ended."""
    nodes = parse_nodes(request, request.arguments)
    if len(nodes) != 1:
        raise UsageError("specify one node", shows_usage=True)
    check_answers(request)
    (node,), steps = nodes, Steps(request, ports)
    # It is asked first and always, so that a program knows the order of the prompts.
    user = request.value("user") or "hacluster"
    password = request.ask(f"Password of {user} on {node.name}: ", True)
    access = Access(request, ports, steps, password=password)
    site = Site(
        request=request, ports=ports, steps=steps, access=access, machines={},
        targets=(node.name,), has_quorum_device=False, is_adding=True, is_in_place=False,
    )  # fmt: skip
    try:
        return Outcome(text=add_node(site, node))
    finally:
        with ports.interrupts.deferred():
            access.release()


COMMANDS = (
    Command(
        words="cluster node join",
        handler=join_node,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<node> [addr=<address>]...",
        options=(
            "dry-run", "user=<user>", "open-ports[=yes|no]", f"fencing={'|'.join(POWER_KINDS)}",
            "fence-address=<address>", "fence-user=<user>", "fence-password-file=<file>",
            "fence-plug=<plug>", "fence-insecure[=yes|no]",
        ),
        help="Check a new machine, add it to the cluster with its fencing, and start it.",
        details="This does the same as 'init --add', but needs neither root nor ssh. It asks for "
        "the password of hacluster (or --user) on the machine, whose API service must be running. "
        "By default, the node gets the fencing method that the cluster already uses. With "
        "--fence-password-file=-, the device's password is asked for too.",
    ),
)  # fmt: skip
