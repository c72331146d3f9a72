"""`service list`, `service show` and `service kinds`."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import asdict, dataclass, replace

from paceline.cib.features.synced_files import read_generations
from paceline.commands.peers.dry_run import ring_of
from paceline.commands.peers.failovers import read_failovers
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.snapshots import cluster_of
from paceline.commands.service.answers import all_options, changeable_of
from paceline.commands.service.kinds import find_recipe_of, installed_recipes, why_unavailable
from paceline.commands.service.lookup import make_job, unknown_service
from paceline.commands.service.plugins import load_plugins
from paceline.display.address_waits import confirmations, wait_text
from paceline.display.caveats import standing_caveats
from paceline.display.checks import caveat_text, check_text, state_of_checks
from paceline.display.dates import length_text
from paceline.display.decisions import decision_text
from paceline.display.failback import failback_text
from paceline.display.paragraphs import columns
from paceline.display.problems import HELD, remedy_text
from paceline.display.service_files import file_lines, files_record
from paceline.display.services import quorum_text, service_state, serving_nodes
from paceline.display.status.view import StatusView, find_resources, primitives, view_of
from paceline.foresight.failover import Failover
from paceline.foresight.takeover import Takeover, foresee_takeovers
from paceline.model.plan import Agent
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.rights import Right
from paceline.model.service.check_result import CheckResult
from paceline.model.service.check_settings import ServiceCheck
from paceline.model.service.decision import DOUBTS, Decision, find_decision
from paceline.model.service.file_state import Generation
from paceline.model.service.readiness import Readiness
from paceline.model.service.services import Service
from paceline.model.snapshot import Snapshot
from paceline.model.state import ResourceState
from paceline.model.stateless import find_stateless
from paceline.model.values.json import Json
from paceline.services.checks.configured import read_all_checks
from paceline.services.checks.results import results_of, verdict_of
from paceline.services.database_mode import find_waiting, waiting_text
from paceline.services.maintenance import is_in_maintenance
from paceline.services.preference import read_preferences
from paceline.services.records import present_answers, read_services
from paceline.services.survey import find_down_needs


@dataclass(frozen=True, slots=True, kw_only=True)
class Shown:
    """A service, or a resource made by hand: its kind is ""."""

    service: Service
    state: str
    nodes: tuple[str, ...]
    states: tuple[ResourceState, ...]
    primitives: tuple[tuple[str, str], ...]
    checks: tuple[ServiceCheck, ...]
    results: Sequence[CheckResult]
    decision: Decision | None
    lacking: tuple[str, ...] = ()
    """A sentence for each service that it needs and that is down."""
    waiting: str = ""
    """Why it is not here: there is no quorum, or a node out of contact has its address."""
    failback: str = ""
    """What it waits for, while it runs on another node than its preferred one."""
    mode: str = ""
    """Why a database has not become adaptive yet."""
    is_in_maintenance: bool = False
    failover: Failover | None = None
    takeover: Takeover | None = None
    """Set if its addresses are stateless."""
    generation: Generation | None = None
    examined: tuple[Readiness, ...] = ()
    """The results of the nodes that have files to sync."""

    @property
    def check(self) -> ServiceCheck | None:
        """The first end-to-end check."""
        return next(iter(self.checks), None)

    @property
    def check_state(self) -> str:
        """One word for all end-to-end checks."""
        return state_of_checks(self.checks, self.results)

    @property
    def troubles(self) -> list[str]:
        """What the service waits for, and what the cluster does about that."""
        is_said = self.lacking and self.decision and self.decision.needs
        decided = "It stays where it is." if is_said else decision_text(self.decision)
        said = (*self.lacking, self.waiting, decided, self.failback, self.mode)
        return [each for each in said if each]

    @property
    def notes(self) -> list[str]:
        """The troubles, and what a passing check does not prove."""
        caveat = caveat_text([x for x in self.checks if not x.fault], verdict_of(self.results))
        return [*self.troubles, caveat] if caveat else self.troubles


def _read(ports: Ports) -> dict[str, Shown]:
    read = ports.cib.read()
    cluster = cluster_of(read, ports.now_ms())
    found = read_shown(cluster, view_of(cluster, updated_ms=ports.now_ms()), ())
    failovers = read_failovers(ports, read, [each.service for each in found.values()])
    is_known = not read.is_partial and find_stateless(cluster.configuration)
    takeovers = foresee_takeovers(cluster, ring_of(ports, cluster)) if is_known else {}
    generations = read_generations(cluster.configuration.options)
    with_files = [each for each in cluster.status.readiness if each.files]
    return {
        name: replace(
            each,
            failover=failovers.get(name),
            takeover=takeovers.get(each.service.resources[0]),
            generation=generations.get(name),
            examined=tuple(x for x in with_files if x.resource == each.service.resources[0]),
        )
        for name, each in found.items()
    }


def read_shown(cluster: Snapshot, view: StatusView, more: Iterable[str]) -> dict[str, Shown]:
    """Return the services by name: those of recipes, resources with a check, and `more`."""
    configuration = cluster.configuration
    services, checks = read_services(configuration), read_all_checks(configuration)
    taken = {*services, *(each.resources[0] for each in services.values())}
    parts = {part for each in services.values() for part in each.resources}
    for name in (checks.keys() | (set(more) - parts)) - taken:
        services[name] = Service(name=name, kind="", resources=(name,), answers={})
    found, configured = {}, list(with_inner(configuration.resources))
    preferences, modes = (
        read_preferences(configuration),
        find_waiting(configuration, cluster.status),
    )
    for name, service in sorted(services.items()):
        main, nodes = service.resources[0], serving_nodes(view, service.resources)
        own = (each for each in configured if each.id in service.resources)
        check = next((each for each in checks.get(main, ()) if not each.fault), None)
        lacking = find_down_needs(cluster, main) if service.needs else {}
        is_away = nodes and main in preferences and preferences[main].node not in nodes
        no_quorum = "" if nodes else quorum_text(view, service.resources)
        found[name] = Shown(
            waiting=_waiting_text(view, main) or (no_quorum and f"It {no_quorum}"),
            failback=failback_text(cluster, main) if is_away else "",
            mode=f"It {waiting_text(modes[name])}." if name in modes else "",
            lacking=tuple(f"It needs {need.name}, which {why}." for need, why in lacking.items()),
            service=replace(service, answers=present_answers(configuration, service)),
            state=service_state(view, main, nodes),
            is_in_maintenance=is_in_maintenance(configuration, service),
            nodes=nodes,
            states=tuple(s for r in service.resources for s in find_resources(view.resources, r)),
            primitives=tuple((each.id, _agent_name(each.agent)) for each in primitives_in(own)),
            checks=checks.get(main, ()),
            decision=find_decision(cluster.status.decisions, main),
            results=results_of(cluster.status, check) if check else (),
        )
    return found


def _waiting_text(view: StatusView, main: str) -> str:
    if (wait := view.address_waits.get(main)) is None:
        return ""
    return " ".join((wait_text(view, wait, main), *map(remedy_text, confirmations(view, wait))))


def _agent_name(agent: Agent) -> str:
    return ":".join(filter(None, (agent.agent_class, agent.provider, agent.agent_type)))


def service_record(shown: Shown) -> dict[str, Json]:
    """Return a service as JSON."""
    service, check = shown.service, shown.check
    results: list[Json] = [
        {
            "node": each.node,
            "since_ms": each.since_ms,
            "problem": each.problem,
            "is_local": each.is_local,
            "is_cut_off": each.is_cut_off,
            "check": each.check,
            "outcome": each.outcome,
            "doubt": each.doubt,
            "caveat": each.caveat,
            "text": check_text(each),
        }
        for each in shown.results
    ]
    return {
        "name": service.name,
        "kind": service.kind or None,
        "state": shown.state,
        "is_in_maintenance": shown.is_in_maintenance,
        "nodes": list(shown.nodes),
        "resources": list(service.resources),
        "is_replicated": any(x.is_promotable for x in shown.states if x.id == service.resources[0]),
        "options": dict(service.answers),
        "files": files_record(shown.generation, shown.examined) if shown.examined else None,
        "failover": {**shown.failover._asdict(), "text": shown.failover.text}
        if shown.failover
        else None,
        "stateless": {
            "successor": shown.takeover.successor or None,
            "why_no_successor": shown.takeover.why_none or None,
            "text": shown.takeover.text,
        }
        if shown.takeover
        else None,
        "check": {
            **asdict(check),
            "url": check.shown_url,
            "state": "failing" if shown.check_state in DOUBTS else shown.check_state,
            "finding": shown.check_state,
            "results": results,
        }
        if check
        else None,
        "checks": [{**asdict(each), "url": each.shown_url} for each in shown.checks],
        "condition": shown.decision.condition if shown.decision else None,
        "notes": list(shown.notes),
    }


def list_services(request: Request, ports: Ports) -> Outcome:
    """Show one line for each service."""
    if request.arguments:
        raise UsageError()
    found = _read(ports).values()
    if wants_json(request):
        return as_json({"services": [service_record(each) for each in found]})
    if not found:
        return Outcome(
            text=f"No services. To see what you can add: {request.program} service kinds"
        )
    rows = [("NAME", "KIND", "STATE", "NODE", "CHECK", "URL")]
    rows += [
        (each.service.name, each.service.kind or "-",
         "maintenance" if each.is_in_maintenance else each.state, ",".join(each.nodes) or "-",
         each.check_state, " ".join(dict.fromkeys(check.shown_url for check in each.checks)))
        for each in found
    ]  # fmt: skip
    notes = [note for each in found for note in _list_notes(each)]
    verdicts = {each.service.name: verdict_of(each.results) for each in found}
    power = {each.service.name: each.failover.caveat for each in found if each.failover}
    caveats = standing_caveats(verdicts, power, verdicts)
    if any(each and each.caveat for each in verdicts.values()):
        caveats.append(f"To see how to improve a check: {request.program} service show NAME")
    blocks = ("\n".join(each) for each in (columns(rows), notes, caveats) if each)
    return Outcome(text="\n\n".join(blocks))


def _list_notes(shown: Shown) -> Iterator[str]:
    name, verdict = shown.service.name, verdict_of(shown.results)
    if verdict and verdict.problem:
        yield f"{name}: {check_text(verdict)}."
    yield from (f"{name}: {note}" for note in shown.troubles)
    if shown.failover:
        yield f"{name} {shown.failover.text}."
    if shown.takeover:
        yield f"{name} is stateless: {shown.takeover.text}."


def show(request: Request, ports: Ports) -> Outcome:
    """Show one service."""
    if len(request.arguments) != 1:
        raise UsageError()
    is_json, shown = wants_json(request), _read(ports).get(request.arguments[0])
    if shown is None:
        raise unknown_service(request, request.arguments[0])
    service, details = shown.service, None
    recipe = find_recipe_of(service) if service.kind else None
    if service.kind and recipe is None:
        request.findings.warn("unknown-kind", why_unavailable(service.kind))
    if recipe is not None and recipe.details is not None:
        job = make_job(request, ports, service.name, service.answers, is_configured=True)
        details = recipe.details(job, service)
    if is_json:
        return as_json({**service_record(shown), **(details.json if details else {})})
    state = f"running on {', '.join(shown.nodes)}" if shown.nodes else shown.state
    if shown.is_in_maintenance:
        end = f"{request.program} service unmaintenance {service.name}"
        unseen = (
            on for x in primitives(shown.states[:1]) for on in x.active if not on.is_node_online
        )
        if not shown.nodes and (last := next(unseen, None)):
            state = f"running on {last.node}"
        state = f"in maintenance, last seen {state} (to end that: {end})"
    elif shown.state == "held":
        state = HELD
    elif shown.state == "down":
        state += f" (to see why: {request.program} why {service.resources[0]})"
    lines = [f"Service: {service.name} ({service.kind or 'made by hand'})", f"State: {state}"]
    if shown.failover:
        lines.append(f"Failover: it {shown.failover.text}")
        lines += [f"  {shown.failover.caveat}"] if shown.failover.caveat else []
    if shown.takeover:
        lines.append(f"Stateless: it does not wait for fencing; {shown.takeover.text}")
    lines += _check_lines(shown, ports.now_ms())
    lines += [f"Note: {note}" for note in shown.notes]
    if shown.examined:
        lines += ["Files:", *(f"  {x}" for x in file_lines(shown.generation, shown.examined))]
    if service.answers:
        lines.append("Options:")
        lines += [f"  --{name} {value}" for name, value in service.answers.items()]
    lines += ["Resources:", *(f"  {name} ({agent})" for name, agent in shown.primitives)]
    return Outcome(text="\n".join((*lines, *(details.lines if details else ()))))


def _check_lines(shown: Shown, now_ms: int) -> list[str]:
    check, has_several = shown.check, len(shown.checks) > 1
    if check is None or (check.fault and not has_several):
        return [f"End-to-end check: {_settings_text(check) if check else 'none'}"]
    acts = "moves the service if it fails" if check.moves_service else "only observes"
    if check.moves_service and check.failover_after_ms:
        acts += f" for at least {length_text(check.failover_after_ms)}"
    if has_several:
        lines = [f"End-to-end checks: {shown.check_state}, {acts}"]
        lines += [f"  {x.name or '-'}: {x.shown_url} ({_settings_text(x)})" for x in shown.checks]
    else:
        lines = [f"End-to-end check: {shown.check_state} ({_settings_text(check)}), {acts}"]
    lines += [
        f"  {check_text(each)}, for {length_text(max(0, now_ms - each.since_ms))}"
        for each in shown.results
    ]
    waiting = f"  {check.shown_url} is checked while the service runs"
    return lines if shown.results else [*lines, waiting]


def _settings_text(check: ServiceCheck) -> str:
    if check.fault:
        return f"invalid: {check.fault}"
    parts = [f"every {length_text(check.interval_ms)}"]
    if check.command:
        parts.append(f"as the user {check.command.user}")
    if check.host:
        parts.append(f"as {check.host}")
    if check.is_strict or check.becomes_strict:
        parts.append("strict" if check.is_strict else "strict once it has seen a page")
    return ", ".join(parts)


def list_kinds(request: Request, _ports: Ports) -> Outcome:
    """Show the recipes; as JSON with their options, from which a form can be made."""
    if request.arguments:
        raise UsageError()
    recipes, problems = installed_recipes(), load_plugins().problems
    if not wants_json(request):
        for kind, problem in problems.items():
            request.findings.warn("unusable-recipe", f"a recipe for '{kind}' is ignored: {problem}")
        lines = [f"{each.kind:<11} {each.help}" for each in recipes]
        return Outcome(
            text="\n".join(
                (*lines, "", f"To see the options: {request.program} service add KIND --help")
            )
        )
    kinds: list[Json] = [
        {
            "kind": each.kind,
            "help": each.help,
            "options": [
                {name: value for name, value in asdict(one).items() if not callable(value)}
                | {"label": one.label or one.name.replace("-", " ").capitalize()}
                for one in all_options(each)
            ],
            "changeable": list(changeable_of(each)),
        }
        for each in recipes
    ]
    unusable: list[Json] = [{"kind": kind, "problem": x} for kind, x in problems.items()]
    return as_json({"kinds": kinds, "unusable": unusable})


COMMANDS = (
    Command(
        words="service list",
        handler=list_services,
        needs=Needs.CLUSTER,
        right=Right.READ,
        options=(JSON,),
        help="List the services, where they run, and whether they answer clients.",
        aliases=(Alias(words="service", takes_arguments=False),),
    ),
    Command(
        words="service show",
        handler=show,
        needs=Needs.CLUSTER,
        right=Right.READ,
        arguments="<name>",
        options=(JSON,),
        help="Show a service: its state, end-to-end check, options and resources.",
    ),
    Command(
        words="service kinds",
        handler=list_kinds,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        options=(JSON,),
        help="List the kinds of service that can be added.",
    ),
)
