"""Stateless addresses while a node is lost: they wait for the network, and not for fencing."""

from collections.abc import Iterator

from paceline.display.problems import names_text
from paceline.display.reasons.stateless import start_condition
from paceline.display.status.view import places, primitives
from paceline.model.health.problem import Problem, Remedy, Severity, problem_id, resource
from paceline.model.stateless import find_possible_holders
from paceline.problems.known import Known


def stateless_problems(known: Known) -> Iterator[Problem]:
    """Yield each stateless address whose start needs the network to show that it is free."""
    lost = find_possible_holders(known.snapshot.status)
    for top in known.view.resources if lost else ():
        starting = (
            x for x in primitives((top,)) if x.is_stateless and x.pending_task == "Starting"
        )
        node = next((on.node for each in starting for on in places(each) if on.is_node_online), "")
        if not node:
            continue
        yield Problem(
            code="address-awaited",
            severity=Severity.WARNING,
            subject=resource(top.id),
            title=f"the address of {top.id} may still be on {names_text(lost)}",
            cause=f"{top.id} is a stateless address, and {names_text(lost)} may still hold it. It"
            f" starts on {node} as soon as {start_condition(node)}.",
            remedies=(
                Remedy(
                    text=f"If this lasts, see on {node} what is in the way",
                    command="journalctl -u paceline --grep address-not-free",
                ),
            ),
            caused_by=tuple(
                problem_id(code, name)
                for name in lost
                for code in ("node-lost", "node-assumed-down")
            ),
        )


def exception_text(known: Known, lost: str) -> str:
    """Return the end of a sentence about what waits for a node's fencing; "" if everything does."""
    recorded = {
        x.resource for n in known.snapshot.status.nodes if n.name == lost for x in n.activations
    }
    names = [
        top.id
        for top in known.view.resources
        if any(each.is_stateless and each.id in recorded for each in primitives((top,)))
    ]
    plural = "es" * (len(names) > 1)
    return f", except for the stateless address{plural} {names_text(names)}" if names else ""
