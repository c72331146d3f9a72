"""`monitoring health`, `monitoring troubles`: what load balancers and ready alerts go by."""

from msgspec import structs, to_builtins

from paceline.cib.fencing.devices import unfencing_level
from paceline.commands.problems.gather import Depth, gather
from paceline.commands.request.contract import (
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.display.alerts.troubles import troubles_of
from paceline.display.problems import headline
from paceline.display.status.health import CHANGED_MEANWHILE, NO_DAEMON, Health, health_of
from paceline.history.entries import own_entries
from paceline.model.errors import UnreachableError
from paceline.model.identifiers import NodeName
from paceline.model.rights import Right
from paceline.model.status import ClusterStatus
from paceline.model.text.tool_output import read_quorum
from paceline.problems.finder import find_problems
from paceline.services.databases import read_databases


def health(request: Request, ports: Ports) -> Outcome:
    """Show whether this node is well, and what serves here; fail where it is not well."""
    if request.arguments:
        raise UsageError
    try:
        found = _find_health(ports)
    except UnreachableError:
        found = Health(problem=NO_DAEMON)
    status = 1 if found.problem else 0
    if wants_json(request):
        return as_json(to_builtins(found), status=status)
    lines = (
        f"Unhealthy: {found.problem}" if found.problem else "This node is healthy",
        " ".join(("Running here:", *found.running)),
        " ".join(("Promoted here:", *found.promoted)),
        *(f"Replica here: {name}, lag {lag} bytes" for name, lag in found.replicas.items()),
    )
    return Outcome(text="\n".join(lines), status=status)


def _find_health(ports: Ports) -> Health:
    """A load balancer cannot wait for a daemon that restarts, so it gets the last state.

    That stays true while Corosync's membership and quorum do: no agent runs here, and the others
    take nothing over from a member before `daemon-grace` is over or they have fenced it.
    A fabric device fences a node without ending its membership, so then no primary is named.
    """
    last = ports.read_during_restart()
    known = gather(ports, last or ports.cib.read(), Depth.HEALTH)
    status = known.snapshot.status
    if last is not None and ports.now_ms() - status.now_ms >= known.view.settings.daemon_grace_ms:
        return Health(problem=NO_DAEMON)
    if last is not None and not _is_membership_intact(ports, status):
        return Health(problem=CHANGED_MEANWHILE)
    databases = read_databases(known.snapshot.configuration, status)
    node = NodeName(known.view.local_node)
    found = health_of(known.view, node, find_problems(known), databases)
    if last is not None and unfencing_level(known.snapshot.configuration, node):
        return structs.replace(found, promoted=())
    return found


def _is_membership_intact(ports: Ports, status: ClusterStatus) -> bool:
    """Say whether Corosync still has these members and this quorum. Raises UnreachableError."""
    report = read_quorum(ports.open_engine_tools().quorum_text())
    if report is None or (status.is_quorate and "Quorate" not in report.flags):
        return False
    members = {each.node_id for each in report.members}
    return all(each.node_id in members for each in status.nodes if each.is_member)


def troubles(request: Request, ports: Ports) -> Outcome:
    """Show what a ready alert would tell of now."""
    if request.arguments:
        raise UsageError
    known = gather(ports, ports.cib.read())
    now, entries = known.snapshot, own_entries(known.episodes)
    found = troubles_of(known.view, now.status, find_problems(known), entries, now.configuration)
    if wants_json(request):
        return as_json(to_builtins(found))
    lines = (*found.broken.values(), *(f"Warning: {each}" for each in found.remarks))
    return Outcome(text="\n".join(lines) or headline(found.problems))


COMMANDS = (
    Command(
        words="monitoring health",
        handler=health,
        needs=Needs.CIB_LIVE,
        right=Right.READ,
        options=(JSON,),
        help="Show what /health, /resource/NAME, /promoted/NAME and /replica/NAME return here.",
    ),
    Command(
        words="monitoring troubles",
        handler=troubles,
        needs=Needs.CIB,
        right=Right.READ,
        options=(JSON,),
        help="Show current problems, as reported by mail and webhook alerts.",
    ),
)
