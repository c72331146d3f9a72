"""`service start`, `stop`, `restart` and `move`: the `resource` commands for a whole service."""

from collections.abc import Callable, Sequence
from dataclasses import replace

from paceline.cib.edit.temporary import add_location
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import Element, parse_cib
from paceline.commands.peers.failovers import read_failovers
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import read_cib
from paceline.commands.request.preferred_node import check_stays_away
from paceline.commands.request.restarting import temporary_stop
from paceline.commands.request.snapshots import status_of, view_of_snapshot
from paceline.commands.request.steps import Steps
from paceline.commands.request.temporary_change import Naming, Temporary, check_can_end, temporarily
from paceline.commands.request.unfenced import check_can_finish, configuring, may_need_fencing
from paceline.commands.request.waiting import wait_limit_ms
from paceline.commands.service.kinds import find_recipe_of
from paceline.commands.service.lookup import check_no_maintenance, find_job, unknown_service
from paceline.commands.service.marks import clear_mark
from paceline.commands.service.needs import check_needs_run, find_needing
from paceline.commands.service.state import retry_failed_starts
from paceline.display.services import is_disabled, serving_nodes
from paceline.display.status.view import StatusView, find_resources, primitives
from paceline.foresight.failover import YES
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.service.readiness import RISKS, SERVER_SILENT, Obstacle, Readiness
from paceline.model.service.services import ADDRESS_KIND, LOCAL_DATA, Service
from paceline.model.temporary_change import Purpose
from paceline.model.values.node_name import find_name
from paceline.services.checks.configured import read_checks
from paceline.services.failover.marks import BONUS
from paceline.services.failover.rule import find_failover_rules
from paceline.services.left_behind import left_behind_by, places_text
from paceline.services.reachability import find_virtual_ports
from paceline.services.readiness import find_avoided, find_obstacles
from paceline.services.records import check_unambiguous, read_services

_FIX_OR_FORCE = "  Correct that, and repeat this command. To restart it anyway, add --force."


def start(request: Request, ports: Ports) -> Outcome:
    """Enable all resources of a service, and wait until they run."""
    service = find_service(request, ports)
    check_managed(request, ports, service)
    check_needs_run(request, ports, service.needs, service.name)
    _check_no_fencing_needed(request, ports, service, "enable")
    retry_failed_starts(Steps(request, ports), ports, service.resources)
    return _run(request, ports, service, "resource", "enable", *service.resources, "--wait")


def stop(request: Request, ports: Ports) -> Outcome:
    """Disable all resources of a service, and wait until they have stopped."""
    service = find_service(request, ports)
    check_managed(request, ports, service)
    _check_no_fencing_needed(request, ports, service, "disable")
    for each in find_needing(ports, service.name):
        if serving_nodes(view_of_snapshot(ports.cib.read(), ports.now_ms()), each.resources):
            message = f"service '{each.name}' needs '{service.name}', and keeps running without it"
            request.findings.warn("service-needed", message)
    return _run(request, ports, service, "resource", "disable", *service.resources, "--wait")


def _check_no_fencing_needed(request: Request, ports: Ports, service: Service, verb: str) -> None:
    if request.has("dry-run") or not may_need_fencing(ports.cib.read()):
        return
    words = ("resource", verb, *service.resources)
    change = configuring(parse_cib(Steps(request, ports).check_configure([words])))
    otherwise = f"To store the change anyway:  pcs {' '.join(words)}"
    check_can_finish(ports, request.waits, [change], service.resources, otherwise=otherwise)


def restart(request: Request, ports: Ports) -> Outcome:
    """Restart what comes after the service's address and disk, which hold it on its node.

    A service without either is held there by a temporary constraint.
    """
    service = find_service(request, ports, more=1)
    if request.arguments[1:] and not service.is_warm:
        raise refusal(
            "not-warm",
            f"only a warm service has a server on each node, and '{service.name}' is not warm",
            advice=f"  To restart it where it runs:  pcs service restart {service.name}",
        )
    if service.built_in_kind == ADDRESS_KIND:
        raise refusal(
            "no-server",
            f"service '{service.name}' has only addresses, so there is no server to restart",
            advice="  Restart its software yourself. To move the clients away first: "
            f"{request.program} service move {service.name}",
        )
    check_no_maintenance(request, ports, service)
    check_needs_run(request, ports, service.needs, service.name)
    if (recipe := find_recipe_of(service)) and recipe.restart:
        if request.is_forced:
            raise UsageError(f"--force is not supported for a {service.kind} service")
        return Outcome(text=recipe.restart(find_job(request, ports, service.name)[0]))
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    (main, *_) = find_resources(view.resources, service.resources[0])
    running = serving_nodes(view, service.resources[-1:])
    chosen = [find_name(each, running) or each for each in request.arguments[1:]]
    if not request.is_forced:
        _check_can_start(request, ports, service, chosen or running)
    if chosen:
        return _run(request, ports, service, "resource", "restart", service.resources[-1], *chosen)
    if service.is_warm:
        return _restart_warm(request, ports, service, view)
    members = main.children if main.kind == "group" else ()
    servers = (each.id for each in members if each.agent_type not in ("IPaddr2", "Filesystem"))
    server = next(servers, service.resources[0])
    words, nodes = ("resource", "restart", server), serving_nodes(view, service.resources)
    is_held = bool(members) and server not in (members[0].id, main.id)
    if is_held or len(nodes) != 1 or main.kind == "clone" or request.has("dry-run"):
        return _run(request, ports, service, *words)

    def hold(root: Element, naming: Naming) -> None:
        add_location(root, naming(main.id), main.id, nodes[0], str(BONUS))

    check_can_end(ports, request.waits, temporary_stop(server, ""), wait_limit_ms(request))
    request.progress(f"Keeping {main.id} on {nodes[0]} during the restart.")
    what = f"the constraint that keeps {main.id} on {nodes[0]}"
    with temporarily(request, ports, Temporary(Purpose.HOLD, what, hold)):
        return _run(request, ports, service, *words)


def _restart_warm(request: Request, ports: Ports, service: Service, view: StatusView) -> Outcome:
    """Restart one server at a time. The address leaves its node first, so that one goes last."""
    clone, holders = service.resources[-1], serving_nodes(view, service.resources)
    *standbys, last = sorted(serving_nodes(view, (clone,)), key=holders.__contains__) or [""]
    steps = Steps(request, ports)
    for node in standbys:
        steps.run("resource", "restart", clone, node)
        silent = (
            {} if steps.is_dry_run or request.is_forced else _find_silent(steps, ports, service)
        )
        if node in silent and last not in silent:
            raise refusal(
                "not-ready",
                f"after its restart, {silent[node]}; so the one on {last} was left running",
                advice=_FIX_OR_FORCE,
            )
    return _run(request, ports, service, "resource", "restart", clone, *filter(None, [last]))


def _verify(steps: Steps, ports: Ports, service: Service) -> list[Readiness]:
    """Examine the nodes now. A user who may not do that gets the last results."""
    steps.read("service", "verify", service.name)
    results = status_of(ports.cib.read(), ports.now_ms()).readiness
    return [each for each in results if each.resource == service.resources[0]]


def _examine(steps: Steps, ports: Ports, service: Service) -> list[tuple[str, Obstacle]]:
    """Return what each node finds wrong by itself."""
    return [(each.node, x) for each in _verify(steps, ports, service) for x in each.obstacles]


def _find_silent(steps: Steps, ports: Ports, service: Service) -> dict[str, str]:
    """Return the nodes whose warm server does not answer, each with a clause that says so."""
    return {node: x.text for node, x in _examine(steps, ports, service) if x.code == SERVER_SILENT}


def _check_can_start(
    request: Request, ports: Ports, service: Service, nodes: Sequence[str]
) -> None:
    """Refuse to stop a server that would not start again."""
    for node, obstacle in _examine(Steps(request, ports), ports, service):
        if node in nodes and obstacle.code not in (SERVER_SILENT, *RISKS):
            lines = (f"nothing was restarted, because {obstacle.text}", *obstacle.evidence)
            raise refusal("not-ready", "\n  ".join(lines), advice=_FIX_OR_FORCE)


def _check_ready(
    request: Request, service: Service, results: Sequence[Readiness], targets: Sequence[str]
) -> None:
    """Refuse a move that would leave data behind, or if none of its possible targets is ready."""
    main = service.resources[0]
    if left := left_behind_by(service, results):
        update = f"{request.program} service update {service.name} --{LOCAL_DATA}"
        message = f"nothing was moved, because its data would stay behind: {places_text(left)}"
        raise refusal("local-data", message, advice=f"  If each node may have its own: {update}")
    if targets and find_avoided(results, main).issuperset(targets):
        why = next(x.text for x in find_obstacles(results, main)[targets[0]] if not x.is_shared)
        advice = f"  To see all that was found: {request.program} service verify {service.name}"
        message = f"nothing was moved, because {targets[0]} is not ready: {why}"
        raise refusal("not-ready", message, advice=advice)


def _check_reached(
    request: Request, ports: Ports, service: Service, before: Sequence[Readiness]
) -> None:
    """A firewall rule for the virtual IP shows only once the node has that address."""
    if request.has("dry-run") or not (reached := find_virtual_ports(before, are_reached=True)):
        return
    after = _verify(Steps(request, ports), ports, service)
    if closed := reached & find_virtual_ports(after, are_reached=False):
        old, new = (next(x.node for x in each if x.is_active) for each in (before, after))
        raise refusal(
            "not-reached",
            f"service '{service.name}' has moved to {new}, but its port {min(closed)} cannot be "
            f"reached there, as it could on {old}",
            advice=f"  Allow that port in the firewall of {new}, or move the service back: "
            f"{request.program} service move {service.name} {old}",
        )


def move(request: Request, ports: Ports) -> Outcome:
    """Move a service, also to a node on which its check has failed."""
    service = find_service(request, ports, more=1)
    check_managed(request, ports, service)
    main, target, read = service.resources[0], request.arguments[1:], ports.cib.read()
    view = view_of_snapshot(read, ports.now_ms())
    if any(each.is_promotable for each in find_resources(view.resources, main)):
        advice = f"  To move its primary: {request.program} service switchover {service.name}"
        raise refusal("service-replicated", f"'{service.name}' is replicated", advice=advice)
    if is_disabled(view, main):
        advice = f"  To start it: {request.program} service start {service.name}"
        raise refusal("service-not-running", f"'{service.name}' is stopped", advice=advice)
    check_stays_away(request, ports, main, "".join(target))
    check_needs_run(request, ports, () if service.is_warm else service.needs, service.name)
    results = _verify(Steps(request, ports), ports, service) if service.kind else []
    standbys = [
        each.name
        for each in view.nodes
        if each.is_online and not each.is_standby and each.name not in serving_nodes(view, (main,))
        if any(result.node == each.name for result in results)
    ]
    _check_ready(request, service, results, [x for x in target or standbys if x in standbys])
    target = target or _choose_ready(ports, service, standbys)
    for node in target:
        if clear_mark(request, ports, service.name, main, node) and request.has("dry-run"):
            return Outcome(text=f"The service would move to {node}, where its check has failed.")
    moved = _run(request, ports, service, "resource", "move", main, *target)
    _check_reached(request, ports, service, results)
    return moved


def _choose_ready(ports: Ports, service: Service, standbys: Sequence[str]) -> tuple[str, ...]:
    """Return a node that is ready, if there is a choice and no rule of a check steers it."""
    read, main = ports.cib.read(), service.resources[0]
    if len(standbys) < 2 or main in find_failover_rules(read_configuration(read.document)):
        return ()
    outlook = read_failovers(ports, read, [service]).get(service.name)
    return (outlook.node,) if outlook and outlook.state == YES else ()


def check_managed(request: Request, ports: Ports, service: Service) -> None:
    """Refuse a change that would take effect only later, when nobody expects it."""
    check_no_maintenance(request, ports, service)
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    states = tuple(x for name in service.resources for x in find_resources(view.resources, name))
    if unmanaged := [each.id for each in primitives(states) if not each.is_managed]:
        raise refusal(
            "not-managed",
            f"{unmanaged[0]} is unmanaged or in maintenance, so nothing was changed",
            advice=f"  To see why, and how to end that: {request.program} why {unmanaged[0]}",
        )


def find_service(request: Request, ports: Ports, more: int = 0) -> Service:
    """Return the named service, or a resource with a check as `service list` shows it."""
    if not 1 <= len(request.arguments) <= 1 + more:
        raise UsageError()
    name, configuration = request.arguments[0], read_configuration(read_cib(ports))
    check_unambiguous(configuration, name)
    if service := read_services(configuration).get(name):
        return service
    if name not in read_checks(configuration):
        raise unknown_service(request, name)
    return Service(name=name, kind="", resources=(name,), answers={})


def _run(request: Request, ports: Ports, service: Service, *words: str) -> Outcome:
    steps = Steps(request, ports)
    if steps.is_dry_run:
        return Outcome(text=steps.forecast_of(*(each for each in words if each != "--wait")))
    steps.run(*words)
    nodes = serving_nodes(view_of_snapshot(ports.cib.read(), ports.now_ms()), service.resources)
    state = f"is running on {', '.join(nodes)}" if nodes else "is not running"
    if not nodes and words[1] != "disable":
        advice = f"  To see why: {request.program} why {service.resources[0]}"
        raise refusal("service-not-running", f"service '{service.name}' {state}", advice=advice)
    return Outcome(text=f"Service '{service.name}' {state}.")


def _command(handler: Callable[[Request, Ports], Outcome], text: str, more: str = "") -> Command:
    return Command(
        words=f"service {handler.__name__}",
        handler=handler,
        needs=Needs.CLUSTER,
        right=Right.WRITE,
        arguments=f"<name>{more}",
        options=("dry-run",),
        help=text,
    )


COMMANDS = (
    _command(start, "Start a service that was stopped, and wait until it runs."),
    _command(stop, "Stop a service, and keep it stopped."),
    replace(
        _command(
            restart,
            "Restart a service's server where it runs; a database one node at a time.",
            " [<node>]",
        ),
        options=("dry-run", "force"),
        details="It first examines the node, and refuses if the server would not start again. A "
        "warm service keeps its last server if a restarted one does not answer. --force skips both "
        "checks, and is not for a database. With a node, only a warm service's server on that node "
        "is restarted.",
    ),
    replace(
        _command(move, "Move a service to another node.", " [<node>]"),
        details="It first examines the nodes, and refuses one that is not ready. It fails if the "
        "other nodes could reach a port of the virtual IP before the move, and cannot afterwards.",
    ),
)
