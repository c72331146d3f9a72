"""Stateless addresses while a node is lost: they wait for the network, and not for fencing."""

from collections.abc import Iterator, Sequence

from paceline.display.address_waits import confirmations, wait_text, will_fence
from paceline.display.problems import names_text
from paceline.display.reasons.stateless import start_condition
from paceline.display.services import is_disabled
from paceline.display.status.view import places, primitives
from paceline.model.health.problem import (
    Impact,
    Problem,
    Remedy,
    ServiceState,
    Severity,
    problem_id,
    resource,
)
from paceline.model.resource_tree import own_meta
from paceline.model.service.services import OTHER_RESOURCES
from paceline.model.stateless import AddressWait, find_possible_holders
from paceline.problems.known import Known


def stateless_problems(known: Known) -> Iterator[Problem]:
    """Yield each stateless address whose start needs the network to show that it is free."""
    lost = find_possible_holders(known.snapshot.status)
    for top in known.view.resources if lost else ():
        if wait := known.view.address_waits.get(top.id):
            if not is_disabled(known.view, top.id):
                yield (
                    _held(known, top.id, wait)
                    if wait.is_answered
                    else _unheard(known, top.id, wait)
                )
            continue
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
            caused_by=_ids(lost, "node-lost", "node-assumed-down"),
        )


def _ids(nodes: Sequence[str], *codes: str) -> tuple[str, ...]:
    return tuple(problem_id(code, name) for name in nodes for code in codes)


def _held(known: Known, name: str, wait: AddressWait) -> Problem:
    """Without fencing this lasts, so it takes the place of "the node is offline"."""
    holders = names_text(wait.holders)
    return Problem(
        code="address-held",
        severity=Severity.ERROR,
        subject=resource(name),
        title=f"{wait.node} cannot talk to {holders}",
        cause=wait_text(known.view, wait, name),
        remedies=(
            Remedy(
                text=f"Check the network and the firewalls between {wait.node} and {holders}",
                command="paceline doctor",
            ),
        ),
        affected=(Impact(service=name, state=ServiceState.HELD),),
        caused_by=("corosync-down", *_ids(wait.holders, "node-lost"), "no-quorum"),
    )


def _unheard(known: Known, name: str, wait: AddressWait) -> Problem:
    """A fencing would end the wait. Where none will come, this is the cause of the outage."""
    return Problem(
        code="address-awaited",
        severity=Severity.WARNING,
        subject=resource(name),
        title=f"{name} waits, because no host at all answers {wait.node}",
        cause=wait_text(known.view, wait, name),
        remedies=(
            Remedy(text=f"Check the network of {wait.node}, and the gateway"),
            *confirmations(known.view, wait),
        ),
        caused_by=_ids(wait.holders, "node-lost") if will_fence(known.view) else (),
    )


def held_parts(known: Known) -> set[str]:
    """Return the top-level resources of the services that a node out of contact holds."""
    mains = (
        x for x in known.snapshot.configuration.resources if known.view.is_held_elsewhere(x.id)
    )
    return {
        name for x in mains for name in (x.id, *own_meta(x).get(OTHER_RESOURCES, "").split(","))
    }


def exception_text(known: Known) -> str:
    """Return the end of a sentence about what waits for a node's fencing; "" if everything does."""
    tops = known.view.resources
    names = [top.id for top in tops if any(each.is_stateless for each in primitives((top,)))]
    plural = "es" * (len(names) > 1)
    return f", except for the stateless address{plural} {names_text(names)}" if names else ""
