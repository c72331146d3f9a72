"""The commands of `adopt`, and `adopt status`."""

from collections.abc import Sequence
from functools import partial

from paceline.cib.features.adoption_freeze import is_held, is_intact
from paceline.cib.tree import Element, parse_cib
from paceline.commands.adopt.check import check
from paceline.commands.adopt.finish import finish
from paceline.commands.adopt.looking import COMMAND_TO, get_running, open_managers, state_of
from paceline.commands.adopt.node import to_paceline, to_pacemaker
from paceline.commands.request.contract import Alias, Command, Needs, Outcome, Ports, Request
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.model.rights import Right
from paceline.model.values.json import Json
from paceline.ports.managers import RingNode, Side


def show(request: Request, ports: Ports) -> Outcome:
    """`adopt status`: who runs what. In a move a lost node and a broken hold are errors."""
    managers = open_managers(request, ports)
    ring = managers.read_ring()
    for node in () if wants_json(request) else ring:
        request.progress(f"{node.name} {state_of(node)}")
    side = get_running(managers)
    root = parse_cib(managers.get(side).read().document)
    if managers.find_luggage() is not None:
        request.findings.error(
            "interrupted",
            "the migration of this node was interrupted: run the same 'adopt' command again",
        )
    if is_held(root):
        _check_hold(request, ring, side, root)
    if wants_json(request):
        nodes: list[Json] = [
            {"name": node.name, "is_member": node.is_member, "managers": node.sides}
            for node in ring
        ]
        return as_json({"manager": side, "is_held": is_held(root), "nodes": nodes})
    if not is_held(root):
        return Outcome(text=f"No migration is in progress: {side} manages the cluster")
    return Outcome(
        text="The cluster is on hold. 'paceline adopt node' migrates a node to Paceline, and "
        "'paceline adopt back' to Pacemaker.\n"
        "When all nodes run the same cluster manager, run: paceline adopt finish"
    )


def _check_hold(request: Request, ring: Sequence[RingNode], side: Side, root: Element) -> None:
    for node in ring:
        if not node.is_member:
            text = (
                f"{node.name} is lost; while the cluster is on hold it is not fenced and its "
                "resources are not recovered"
            )
            request.findings.error("node-lost", text)
    if not is_intact(root):
        text = (
            "the maintenance or fencing setting was changed during the migration: run "
            f"'{COMMAND_TO[side.other]}' on this node to restore it"
        )
        request.findings.error("hold-broken", text)


# In place, because the node service is among what they stop and start.
_command = partial(Command, needs=Needs.CLUSTER, right=Right.ROOT, is_in_place=True)

COMMANDS = (
    _command(
        words="adopt check",
        handler=check,
        options=("force",),
        aliases=(Alias(words="adopt", takes_arguments=False),),
        help="Check what blocks a migration, and where the two schedulers would decide "
        "differently.",
        details="Compares both schedulers on the current state and on the loss of each node. "
        "Probes the resources that run on this node with Paceline's tools, and reports the "
        "settings in Pacemaker's environment files and drop-ins. Nothing is changed. With "
        "--force, a difference or a failed probe is only a warning.",
    ),
    _command(
        words="adopt node",
        handler=to_paceline,
        options=("force",),
        help="Migrate this node from Pacemaker to Paceline; its resources keep running.",
        details="On the first node, this runs the checks and then puts the cluster on hold: "
        "nothing is started, stopped, recovered or fenced until 'adopt finish'. If the command is "
        "interrupted, run it again. --force continues even if the schedulers differ, a probe "
        "fails, a node is lost, or the configuration was changed during the migration.",
    ),
    _command(
        words="adopt back",
        handler=to_pacemaker,
        options=("force",),
        help="Migrate this node from Paceline back to Pacemaker; its resources keep running.",
        details="This reverses 'adopt node', during a migration or at any time after it.",
    ),
    _command(
        words="adopt status",
        handler=show,
        options=(JSON,),
        help="Show which cluster manager each node runs; fail if a node is lost during a "
        "migration.",
    ),
    _command(
        words="adopt finish",
        handler=finish,
        options=("force",),
        help="Finish a migration in either direction, and resume managing resources.",
        details="All nodes must run the same cluster manager. --force continues even if it would "
        "then start, stop or fence something, and confirms that lost nodes are powered off.",
    ),
)
