"""`quorum expected-votes|unblock`: the votes of the running cluster; no file is changed."""

from collections.abc import Sequence

from paceline.commands.peers.members import awaited_nodes
from paceline.commands.quorum.absent_nodes import (
    check_not_running,
    confirm_off,
    missing_nodes,
    wait_for_quorum,
)
from paceline.commands.request.confirming import check_as_shown, says_yes
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.snapshots import status_of
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.values.numbers import clamped_int

VOTES_MAX = 65_535
OFF_FOR_GOOD = "  if the missing nodes are off, name them all:  paceline stonith confirm NODE..."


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

    The user confirms that they are off, so they are not fenced either, unless they answer.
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
    missing = missing_nodes(ports)
    alive = check_not_running(request, ports, missing)
    if missing and not (request.is_forced or request.has("yes")):
        _confirm(request, missing)
        check_as_shown(missing, missing_nodes(ports))
        alive = check_not_running(request, ports, missing)
    if is_waiting:
        tools.cancel_waiting_for_all()
        wait_for_quorum(ports)
    status = status_of(ports.cib.read(), ports.now_ms())
    if status.is_quorate or status.awaited:
        confirm_off(request, ports, [x for x in missing if x not in alive or x in status.awaited])
    return Outcome(text="Waiting for nodes canceled")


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
