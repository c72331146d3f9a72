"""`release RESOURCE NODE`: confirm that a resource is stopped where the cluster cannot check."""

from paceline.commands.request.confirming import says_yes
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.model.errors import refusal
from paceline.model.rights import Right

DANGER = (
    "If '{resource}' is still active on '{node}', it will run on two nodes at once, which "
    "can corrupt its data"
)


def release(request: Request, ports: Ports) -> Outcome:
    """End the activation record of a resource on a node, on the administrator's word."""
    if len(request.arguments) != 2:
        raise UsageError("must specify one resource and one node")
    resource, node = request.arguments
    danger = DANGER.format(resource=resource, node=node)
    if request.is_forced or request.has("yes"):
        request.findings.warn("release-is-final", danger)
    else:
        request.progress(f"WARNING: {danger}")
        if not says_yes(request, "Are you sure you want to continue? [y/N] "):
            raise refusal("not-confirmed", "canceled")
    answer = ports.daemon.release(resource, node, user=request.user)
    if not answer.is_ok:
        raise refusal(
            "not-released", f"unable to release '{resource}' on '{node}': {answer.message}"
        )
    return Outcome(text=f"Resource: {resource} confirmed stopped on {node}")


COMMANDS = (
    Command(
        words="release",
        handler=release,
        needs=Needs.CIB_LIVE,
        right=Right.EVERYTHING,
        arguments="<resource id> <node>",
        options=("force", "yes"),
        help="Confirm that a resource is stopped on a node, so that it can start elsewhere.",
        details="The cluster considers a resource active until it has proof that the resource "
        "stopped. Use this command when it cannot get that proof: the node left while the "
        "resource was running, another machine has taken the node's name, or the agent can no "
        "longer stop it. `pcs status` lists such resources. Check the node first: if the "
        "resource is still active there, it will run on two nodes at once. For a group or clone, "
        "name each primitive. For a node that is powered off, `pcs stonith confirm` releases all "
        "of its resources.",
    ),
)
