"""`adopt node` and `adopt back`: this node changes its manager, and its services run on.

    try the agents --> hold --> pack --> stop the one --> prepare the other
    --> start it --> probes --> attributes

From `pack` on the luggage is on disk, so that the same command goes on after an interruption, and
the opposite one turns round.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from paceline.cib.features.adoption_freeze import (
    Origin,
    digest_of,
    find_origin,
    held,
    is_held,
    is_intact,
)
from paceline.cib.tree import Element, parse_cib, serialize
from paceline.commands.adopt.agents import check_agents, failed_probes
from paceline.commands.adopt.check import check_cluster, check_installed
from paceline.commands.adopt.looking import (
    COMMAND_TO,
    find_status,
    get_local,
    get_running,
    open_managers,
    status_in,
    wait_for_rest,
)
from paceline.commands.request.contract import Outcome, Ports, Request
from paceline.model.errors import refusal
from paceline.ports.managers import Luggage, Managers, RingNode, Side

MANAGERS_OWN = frozenset({"shutdown", "terminate", "#feature-set"})
"""Transient attributes that speak of the manager that is left."""


def to_paceline(request: Request, ports: Ports) -> Outcome:
    """`adopt node`."""
    return _move(request, ports, Side.PACELINE)


def to_pacemaker(request: Request, ports: Ports) -> Outcome:
    """`adopt back`."""
    return _move(request, ports, Side.PACEMAKER)


def _move(request: Request, ports: Ports, target: Side) -> Outcome:
    managers, source = open_managers(request, ports), target.other
    ring = managers.read_ring()
    check_installed(managers, target)
    managers.lock()
    here = get_local(ring)
    if managers.get(source).is_running():
        if managers.get(target).is_running():
            raise refusal(
                "both-run",
                "both Pacemaker and Paceline are running on this node: stop the one that was "
                "started last",
            )
        _hold(request, ports, managers, source, ring)
        managers.keep_luggage(_pack(request, ports, managers, source, here))
    luggage = _find_luggage(managers)
    if luggage is None:
        _check_probes(request, managers, get_running(managers), here)
        return Outcome(text=f"{here.name} already runs {get_running(managers)}")
    request.progress(
        f"{here.name}: stopping {source} and starting {target}; resources keep running..."
    )
    with request.waits.saying(f"Waiting for {source} to stop."):
        managers.get(source).stop()
    _arrive(request, ports, managers, target, here, luggage)
    _check_probes(request, managers, target, here)
    rest = ", ".join(node.name for node in managers.read_ring() if node.sides != (target,))
    then = f"on {rest}: {COMMAND_TO[target]}" if rest else "on one node: paceline adopt finish"
    return Outcome(text=f"{here.name} runs {target}. Next, {then}")


def _check_probes(request: Request, managers: Managers, side: Side, here: RingNode) -> None:
    """Raise InvalidRequestError if a probe of the new manager failed here during the move."""
    root = parse_cib(managers.get(side).read().document)
    node = find_status(status_in(root), here)
    for failure in failed_probes(node) if node and is_held(root) else ():
        text = (
            f"{here.name} runs {side}, but {failure}. The cluster stays on hold: fix the cause and "
            f"run 'crm_resource --cleanup', or go back with '{COMMAND_TO[side.other]}'"
        )
        request.findings.error("probe-failed", text, is_forceable=True)
    request.findings.stop_if_errors()


def _hold(
    request: Request, ports: Ports, managers: Managers, source: Side, ring: Sequence[RingNode]
) -> None:
    """See to it that the manager that is left keeps still: begin the hold, or mend it."""
    manager = managers.get(source)
    read = manager.read()
    root = parse_cib(read.document)
    origin = before = find_origin(root)
    if origin is None:
        check_cluster(request, managers, source, root)
    if source is Side.PACEMAKER:
        check_agents(request, ports, managers, get_local(ring))
    if origin is None:
        managers.keep_luggage(None)  # What is there is of a move that is over.
    read = manager.read()  # The checks took their time.
    root = parse_cib(read.document)
    if origin is None or all(node.sides == (source,) for node in ring):
        tickets = (*(origin.tickets if origin else ()), *status_in(root).tickets)
        newest = {each.ticket: each for each in tickets}
        origin = Origin(digest=digest_of(root), tickets=tuple(newest.values()))
    else:
        _check_under_way(request, source, ring, root, origin)
    if origin != before or not is_intact(root):
        with request.waits.saying(f"Waiting for {source} to put the cluster on hold."):
            manager.change(read, serialize(held(root, origin)))
        request.progress("The cluster is on hold: nothing is started, stopped, recovered or fenced")
    if before is None:
        wait_for_rest(request, ports, managers, source, ring)


def _check_under_way(
    request: Request, source: Side, ring: Sequence[RingNode], root: Element, origin: Origin
) -> None:
    """Raise InvalidRequestError for a lost node, and for changes that the other side lacks."""
    for node in ring:
        if not node.is_member:
            text = (
                f"{node.name} is lost, and its resources are not recovered while the cluster is on "
                "hold: bring it back first"
            )
            request.findings.error("node-lost", text, is_forceable=True)
    was = {each.ticket: (each.is_granted, each.is_standby) for each in origin.tickets}
    changed = [
        f"the ticket '{each.ticket}'"
        for each in status_in(root).tickets
        if (each.is_granted, each.is_standby) != was.get(each.ticket, (False, False))
    ]
    if digest_of(root) != origin.digest:
        changed.append("the configuration")
    for what in changed:
        request.findings.error(
            "changed-meanwhile",
            f"{what} was changed under {source} after the migration began, and {source.other} will "
            "not receive the change: undo it, or make the same change there before 'adopt finish'",
            is_forceable=True,
        )
    request.findings.stop_if_errors()


def _find_luggage(managers: Managers) -> Luggage | None:
    """Return the luggage, without attributes where the node has booted since it was packed."""
    luggage = managers.find_luggage()
    if luggage is None or luggage.boot_id == managers.boot_id():
        return luggage
    return replace(luggage, attributes={})


def _pack(
    request: Request, ports: Ports, managers: Managers, source: Side, here: RingNode
) -> Luggage:
    """Return what this node takes along. What an interrupted attempt packed comes first."""
    earlier = _find_luggage(managers)
    cib = wait_for_rest(request, ports, managers, source, (here,)).document
    root = parse_cib(cib)
    if not is_intact(root):
        raise refusal("hold-broken", "someone has just ended the hold: run the command again")
    status = find_status(status_in(root), here)
    attributes = {k: v for k, v in (status.attributes if status else ()) if k not in MANAGERS_OWN}
    return Luggage(
        cib=cib.decode(),
        units=earlier.units if earlier else managers.get(source).read_units(),
        boot_id=managers.boot_id(),
        attributes={**attributes, **(earlier.attributes if earlier else {})},
    )


def _arrive(
    request: Request,
    ports: Ports,
    managers: Managers,
    target: Side,
    here: RingNode,
    luggage: Luggage,
) -> None:
    """Start the other manager with the luggage.

    Attributes come after the probes: agents that see half a cluster may have written wrong ones.
    """
    manager = managers.get(target)
    if luggage.given_to is not target and not manager.is_running():
        is_first = not any(target in node.sides for node in managers.read_ring())
        managers.keep_luggage(replace(luggage, given_to=None))
        with request.waits.saying(f"Preparing this node for {target}."):
            manager.prepare(luggage.cib.encode(), here.node_id, is_first=is_first)
        managers.keep_luggage(replace(luggage, given_to=target))
    with request.waits.saying(f"Waiting for {target} to start."):
        manager.start(luggage.units)
    if is_held(parse_cib(wait_for_rest(request, ports, managers, target, (here,)).document)):
        with request.waits.saying(f"Waiting for {target} to accept this node's attributes."):
            manager.set_attributes(luggage.attributes)
    managers.keep_luggage(None)
