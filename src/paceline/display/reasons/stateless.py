"""Stateless addresses as sentences: the successor, a takeover, and what a start waits for."""

from collections.abc import Iterator

from paceline.display.problems import HELD
from paceline.model.explanation import Explanation, NoSuccessor

NO_SUCCESSOR = {
    NoSuccessor.NO_QUORUM: "there is no quorum",
    NoSuccessor.UNMANAGED: "it is unmanaged or in maintenance",
    NoSuccessor.STOPPED: "it is stopped, or is to be stopped",
    NoSuccessor.HOLDER_LOST: "the node that held it is lost and not fenced yet",
    NoSuccessor.HELD: f"it is {HELD}",
    NoSuccessor.UNHEARD: "it waits until some host answers its next node",
    NoSuccessor.CHANGING: "it is being started, stopped or moved",
    NoSuccessor.NO_READY_NODE: "no other node is ready to run it",
    NoSuccessor.CUT_OFF: "the node that would take it does not reach its network or gateway",
}


def start_condition(node: str) -> str:
    """Return what the start on a node waits for while another node is lost."""
    return f"no other host answers for the address, and {node} reaches the gateway or any host"


def stateless_lines(explanation: Explanation) -> Iterator[str]:
    """Yield what `why` says about a stateless address; nothing for another resource."""
    found, holders = explanation.stateless, explanation.nodes_now
    if found is None:
        return
    yield "It is a stateless address, so it does not wait for fencing."
    if found.taken_from:
        yield f"{explanation.node_next} took it over from {found.taken_from}, which was silent."
    if len(holders) > 1 and explanation.is_managed:
        yield f"{' and '.join(holders)} both hold it, until the cluster has stopped one copy."
    if found.waits_on:
        yield f"Its start waits until {start_condition(found.waits_on)}."
    elif found.why_none:
        yield f"No node could take it over at once: {NO_SUCCESSOR[found.why_none]}."
    else:
        yield (
            f"{found.successor} takes it over at once if {holders[0]} falls silent"
            " and the other nodes keep quorum."
        )
