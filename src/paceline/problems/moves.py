"""What the cluster does about a service that clients cannot use, and how the user can move it."""

from paceline.display.decisions import action_text, reason_text
from paceline.display.status.view import find_resources, primitives
from paceline.model.health.problem import Remedy
from paceline.model.service.decision import Prospect, Reason, State, find_decision
from paceline.problems.known import Known
from paceline.services.databases import database_in
from paceline.services.failover.rule import find_failover_rules, why_check_cannot_move
from paceline.services.records import read_services


def is_managed(known: Known, name: str) -> bool:
    """Say whether the cluster may act on all parts of a resource."""
    return all(each.is_managed for each in primitives(find_resources(known.view.resources, name)))


def what_follows(known: Known, name: str) -> tuple[str, tuple[Remedy, ...]]:
    """Return the published decision in words, with the steps that would let the service move."""
    configuration, why = known.snapshot.configuration, f"paceline why {name}"
    decision = find_decision(known.snapshot.status.decisions, name)
    if not is_managed(known, name):
        remedy = Remedy(text="See why, and how to end that", command=why)
        return reason_text(Reason.UNMANAGED), (remedy,)
    if name not in find_failover_rules(configuration):
        if why_check_cannot_move(configuration, name):
            return "The cluster does not act on this check.", ()
        return reason_text(Reason.TURNED_OFF), _moves_by_hand(known, name)
    if decision is None:  # Another node is taking over the decision.
        commits = " and can get all commits" if database_in(configuration, name) else ""
        return f"The cluster moves it if this lasts, and another node is usable{commits}.", ()
    stuck = Remedy(text="If it stays, see what keeps it there", command=why)
    return action_text(decision), (stuck,) if decision.state is State.LEAVING else ()


def _moves_by_hand(known: Known, name: str) -> tuple[Remedy, ...]:
    status = known.snapshot.status
    decision = find_decision(status.decisions, name)
    prospects = decision.prospects if decision else ()
    unfit = {node for node, each in prospects if each in (Prospect.FAILS, Prospect.NO_NETWORK)}
    if sum(each.has_joined and each.name not in unfit for each in status.nodes) < 2:
        return ()
    database = database_in(known.snapshot.configuration, name)
    services = read_services(known.snapshot.configuration).values()
    command = f"pcs resource move {name}"
    if service := next((each.name for each in services if each.resources[0] == name), ""):
        command = f"paceline service move {service}"
    if database:
        command = f"paceline service switchover {database}"
    return (
        Remedy(text="Try it on another node", command=command),
        Remedy(
            text="Let the cluster do that by itself",
            command=f"paceline service check failover {name} on",
        ),
    )
