"""`quorum expected-votes|unblock`: the votes of the running cluster; no file is changed."""

from collections.abc import Mapping, Sequence

from paceline.commands.peers.members import awaited_nodes
from paceline.commands.request.confirming import says_yes
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.model.errors import UnreachableError, refusal
from paceline.model.rights import Right
from paceline.model.values.numbers import clamped_int
from paceline.ports.daemon import TIMEOUT_MS

VOTES_MAX = 65_535
QUORUM_MS_MAX = 3000
"""How long a cluster that waits for nobody any more may take to agree that it has quorum."""


OFF_FOR_GOOD = (
    "  if the missing nodes are permanently down, lower the expected votes:  pcs quorum "
    "expected-votes 1"
)


def set_expected_votes(request: Request, ports: Ports) -> Outcome:
    """`quorum expected-votes N`: in the running cluster; no file is changed."""
    if len(request.arguments) != 1:
        raise UsageError
    (text,) = request.arguments
    if not (text.isdecimal() and 0 < clamped_int(text) <= VOTES_MAX):
        raise refusal("bad-votes", f"'{text}' is not a valid number of votes, use 1..{VOTES_MAX}")
    ports.open_engine_tools().set_expected_votes(int(text))
    return Outcome()


def unblock(request: Request, ports: Ports) -> Outcome:
    """`quorum unblock`: wait no longer for nodes that have not been seen since the start.

    Corosync waits for them to be seen once; the daemons here may then still wait for their copies
    of the configuration, and go on where a person vouches that those nodes are off.
    """
    if request.arguments:
        raise UsageError
    tools = ports.open_engine_tools()
    is_waiting = tools.is_waiting_for_all()
    if not is_waiting and not awaited_nodes(ports):
        why = "cluster is not waiting for nodes to establish quorum"
        if ports.daemon.state("status").status.get("is_quorate") is not True:
            why += f"\n{OFF_FOR_GOOD}"
        raise refusal("not-waiting", why)
    missing = _missing_nodes(ports)
    if missing and not (request.is_forced or request.has("yes")):
        _confirm(request, missing)
    if is_waiting:
        tools.cancel_waiting_for_all()
        ports.daemon.wait("quorate", timeout_ms=QUORUM_MS_MAX, slack_ms=TIMEOUT_MS)
    for node in awaited_nodes(ports):
        answer = ports.daemon.confirm_off(node)
        if not answer.is_ok:
            raise UnreachableError(f"the cluster is still waiting for '{node}': {answer.message}")
    return Outcome(text="Waiting for nodes canceled")


def _missing_nodes(ports: Ports) -> list[str]:
    """Return the nodes that this one does not see."""
    nodes = ports.daemon.state("status").status.get("nodes", ())
    seen = {
        str(node.get("name")): bool(node.get("is_online"))
        for node in (nodes if isinstance(nodes, Sequence) else ())
        if isinstance(node, Mapping)
    }
    seen |= dict.fromkeys(awaited_nodes(ports), False)
    return sorted(name for name, is_online in seen.items() if not is_online)


def _confirm(request: Request, missing: Sequence[str]) -> None:
    """Ask; raises InvalidRequestError where the answer is not yes."""
    names = ", ".join(f"'{name}'" for name in missing)
    question = (
        f"WARNING: {names} must be powered off and have no access to shared storage. Otherwise "
        "resources can run twice and corrupt shared data. Have you checked this? (yes/no) "
    )
    if not says_yes(request, question):
        raise refusal("not-confirmed", "Canceled")


COMMANDS = (
    Command(
        words="quorum expected-votes",
        handler=set_expected_votes,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<votes>",
        help="Set the expected votes of the running cluster; corosync.conf is not changed.",
    ),
    Command(
        words="quorum unblock",
        handler=unblock,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        options=("force", "yes"),
        help="Stop waiting for nodes that have been missing since the cluster started.",
        details="Use this only if the missing nodes are powered off and have no access to shared "
        "storage. If one of them is running, resources can run twice.",
    ),
)
