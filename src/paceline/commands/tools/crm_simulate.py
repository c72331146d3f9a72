"""`crm_simulate`: what the cluster would do, for the live one or a file, with events to try."""

from collections.abc import Sequence

from msgspec.structs import replace

from paceline.cib.dates import parse_typed_date_ms
from paceline.cib.diff.preserve import count_up, keep_comments
from paceline.cib.diff.update_status import cib_with_changes
from paceline.cib.parse.document import snapshot_of_file
from paceline.cib.tree import add_element, parse_cib, serialize
from paceline.commands.tools.answers import request_text
from paceline.commands.tools.contract import Said, ToolPorts
from paceline.commands.tools.documents import has_watchdogs, read_live
from paceline.commands.tools.exit_statuses import EXIT_CONFIGURATION, EXIT_ERROR, EXIT_USAGE
from paceline.commands.tools.options import (
    AS_XML,
    NO_EFFECT,
    REFUSED,
    Given,
    Option,
    ToolError,
    Usage,
    check_refused,
)
from paceline.commands.tools.options import parse_options as parse
from paceline.foresight.events import BadEventError, Events, parse_result
from paceline.foresight.graph import dot_text, graph_xml
from paceline.foresight.input import problems_text, snapshot_of_input
from paceline.foresight.report import Asked, simulation_text, warnings_text
from paceline.foresight.simulation import Simulation, simulate
from paceline.model.errors import InvalidRequestError
from paceline.model.snapshot import Snapshot
from paceline.model.values.booleans import is_true

CRM_SIMULATE = Usage(
    "show what the cluster would do, now or after simulated events, without changing it",
    forms=(
        "(-L | -x FILE | -p) [-R | -S | -X] [EVENTS] [-sUAcQ]",
        "(-L | -x FILE | -p) [EVENTS] [-G | -D | -I | -O FILE]",
    ),
    options={
        "Input": (
            Option("live-check", "L", "", "use the running cluster"),
            Option("xml-file", "x", "FILE", "read the CIB from a file"),
            Option("xml-pipe", "p", "", "read the CIB from standard input"),
            Option("set-datetime", "t", "DATE",
                   "use this date and time instead of the current time"),
        ),
        "Commands": (
            Option("run", "R", "", "show the actions that the cluster would take"),
            Option("simulate", "S", "", "also show the resulting status"),
            Option("in-place", "X", "",
                   "also write the resulting status to the file or shadow copy"),
        ),
        "Events": (
            Option("node-up", "u", "NODE", "a node comes online; an unknown one is added"),
            Option("node-down", "d", "NODE", "a node shuts down cleanly"),
            Option("node-fail", "f", "NODE", "a node fails"),
            Option("op-inject", "i", "OPERATION=RC",
                   "an operation has returned this code, such as db_monitor_10000@web1=7"),
            Option("op-fail", "F", "OPERATION=RC",
                   "an operation returns this code if the simulation runs it"),
            Option("quorum", "q", "0|1", "whether the cluster has quorum"),
            Option("watchdog", "w", "0|1", "whether watchdog fencing is available"),
            Option("ticket-grant", "g", "TICKET", "a ticket is granted"),
            Option("ticket-revoke", "r", "TICKET", "a ticket is revoked"),
            Option("ticket-standby", "b", "TICKET", "a ticket is put on standby"),
            Option("ticket-activate", "e", "TICKET", "a ticket is taken out of standby"),
        ),
        "Output": (
            Option("show-scores", "s", "", "show the placement scores"),
            Option("show-utilization", "U", "",
                   "show the capacity of nodes and the utilization of resources"),
            Option("show-attrs", "A", "", "show the node attributes"),
            Option("show-failcounts", "c", "", "show the fail counts"),
            Option("quiet", "Q", "", "do not show the status"),
            AS_XML,
            Option("save-graph", "G", "FILE", "write the transition graph as XML"),
            Option("save-dotfile", "D", "FILE", "write the transition graph in Graphviz format"),
            Option("save-input", "I", "FILE", "write the input CIB, with the events applied"),
            Option("save-output", "O", "FILE", "write the resulting CIB"),
        ),
        REFUSED: (
            Option("profile", "P", "FOLDER", "paceline simulate --json --batch FOLDER"),
            Option("repeat", "N", "COUNT", "paceline simulate --json --batch FOLDER"),
            Option("all-actions", "a", "", "--save-dotfile alone, which has all planned actions"),
        ),
        NO_EFFECT: (Option("pending", "j", "", "pending operations are always shown"),),
    },
    examples=(
        ("-LS", "Show what the cluster is about to do."),
        ("-LS -f web1", "Show what would happen if a node failed."),
        ("-L -s", "Show the scores that decide where resources run."),
    ),
)  # fmt: skip


def crm_simulate(words: Sequence[str], ports: ToolPorts) -> Said:
    """Show what would be done, and with `-S` what the cluster would be then."""
    given = parse(words, CRM_SIMULATE.all_options)
    if given.last_of("live-check", "xml-file", "xml-pipe") == "live-check":
        values = {name: value for name, value in given.values.items() if name[:4] != "xml-"}
        given = given._replace(values=values)
    form = given.get("output-as", "text")
    check_refused(given, CRM_SIMULATE)
    is_piped = given.has("xml-pipe") or given.get("xml-file") == "-"
    if given.has("in-place") and (is_piped or (ports.cib.is_live and not given.has("xml-file"))):
        raise ToolError(
            "--in-place needs a file to write to: -x FILE, CIB_file or CIB_shadow", EXIT_USAGE
        )
    now_ms = now_ms_of(given, ports)
    document = document_of(given, ports)
    start = snapshot = snapshot_of(given, document, ports, now_ms)
    known = {n.name for n in start.configuration.nodes} | {n.name for n in start.status.nodes}
    new = [name for name in dict.fromkeys(given.every.get("node-up", ())) if name not in known]
    if new:
        document = _with_nodes(document, new)
        snapshot = snapshot_of(given, document, ports, now_ms)
    simulation = replace(simulation_of(given, snapshot), start=start)
    save_graphs(given, simulation, ports)
    save_states(given, document, snapshot, simulation, ports)
    if form == "xml":
        from paceline.foresight.report_xml import simulation_xml

        request = request_text("crm_simulate", words)
        text = simulation_xml(simulation, request=request, asked=asked_of(given))
    else:
        text = simulation_text(simulation, asked_of(given))
    return Said(text, err=warnings_text(simulation))


def _with_nodes(document: bytes, names: Sequence[str]) -> bytes:
    """Return the CIB with new cluster nodes; each is a change of the configuration."""
    root = parse_cib(document)
    nodes = root.find("configuration/nodes")
    if nodes is None:
        raise ToolError("the CIB has no <nodes> section", EXIT_CONFIGURATION)
    for name in names:
        before = serialize(root)
        add_element(nodes, "node", (("id", name), ("uname", name)))
        count_up(root, before)
    keep_comments(root, document)
    return serialize(root)


def asked_of(given: Given) -> Asked:
    """Return what the options ask to be shown."""
    return Asked(
        has_scores=given.has("show-scores"),
        has_utilization=given.has("show-utilization"),
        has_attributes=given.has("show-attrs"),
        has_fail_counts=given.has("show-failcounts"),
        is_quiet=given.has("quiet"),
        clock=given.get("set-datetime"),
    )


def simulation_of(given: Given, snapshot: Snapshot) -> Simulation:
    """Return the simulation that the options ask for. Raises ToolError for a bad event."""
    try:
        events = _events(given)
        is_decided = events != Events() or any(
            given.has(name) for name in ("run", "simulate", "in-place", "show-scores",
                                         "show-utilization", "save-graph", "save-dotfile")
        )  # fmt: skip
        return simulate(
            snapshot,
            events,
            is_decided=is_decided,
            is_carried_out=given.has("simulate") or given.has("in-place"),
            failing=tuple(parse_result(each) for each in given.every.get("op-fail", ())),
        )
    except BadEventError as problem:
        raise ToolError(str(problem), EXIT_USAGE) from problem


def _events(given: Given) -> Events:
    def names(option: str) -> tuple[str, ...]:
        return given.every.get(option, ())

    return Events(
        quorum=_flag(given, "quorum"),
        watchdog=_flag(given, "watchdog"),
        nodes_up=names("node-up"),
        nodes_down=names("node-down"),
        nodes_failed=names("node-fail"),
        granted=names("ticket-grant"),
        revoked=names("ticket-revoke"),
        in_standby=names("ticket-standby"),
        activated=names("ticket-activate"),
        results=tuple(parse_result(each) for each in names("op-inject")),
    )


def _flag(given: Given, option: str) -> bool | None:
    if not given.has(option):
        return None
    return is_true(given.get(option))


def document_of(given: Given, ports: ToolPorts) -> bytes:
    """Return the CIB, with its status, that the options name."""
    path = given.get("xml-file")
    if path == "-" or given.has("xml-pipe"):
        return ports.read_input()
    if path:
        try:
            return ports.read_file(path)
        except OSError as problem:
            raise ToolError(f"cannot read {path}: {problem.strerror}") from problem
    return serialize(read_live(ports))


def snapshot_of(given: Given, document: bytes, ports: ToolPorts, now_ms: int) -> Snapshot:
    """Return what `document_of` returned: a file must be valid, what runs is taken as it is.

    Raises ToolError with all that is wrong in a file.
    """
    is_of_file = given.has("xml-file") or given.has("xml-pipe")
    try:
        if is_of_file:
            return snapshot_of_input(document, now_ms, is_now_given=given.has("set-datetime"))
        running = snapshot_of_file(document, now_ms)
        # Whatever its option have-watchdog says: a running cluster knows itself.
        status = replace(running.status, has_watchdog_fencing=has_watchdogs(ports))
        return replace(running, status=status)
    except InvalidRequestError as problem:
        raise ToolError(problems_text(problem), EXIT_CONFIGURATION) from problem


def now_ms_of(given: Given, ports: ToolPorts) -> int:
    """Return the moment to decide for: the given one, or now."""
    text = given.get("set-datetime")
    if not text:
        return ports.now_ms() // 1000 * 1000
    try:
        return parse_typed_date_ms(text)
    except ValueError as problem:
        raise ToolError(f"Invalid date/time: {text}", EXIT_USAGE) from problem


def save_graphs(given: Given, simulation: Simulation, ports: ToolPorts) -> None:
    """Write the graphs that were asked for."""
    decision = simulation.decision
    if decision is None:
        return
    if given.has("save-graph"):
        _save(ports, given.get("save-graph"), graph_xml(decision.plan, simulation.snapshot))
    if given.has("save-dotfile"):
        _save(ports, given.get("save-dotfile"), dot_text(decision.plan).encode())


def save_states(
    given: Given, document: bytes, read: Snapshot, simulation: Simulation, ports: ToolPorts
) -> None:
    """Write the CIB as it was decided on (with the events), and as it would be after the plan.

    `read` is what `document` says.
    """
    before = simulation.snapshot.status
    after = before if simulation.world is None else simulation.world.snapshot.status
    wanted = [(given.get("save-input"), before), (given.get("save-output"), after)]
    if given.has("in-place"):
        wanted.append((given.get("xml-file"), after))
    for path, status in wanted:
        if path:
            _save(ports, path, cib_with_changes(document, read.status, status))
    if given.has("in-place") and not given.has("xml-file"):
        changed = cib_with_changes(document, read.status, after)
        ports.cib.push(changed, based_on=ports.cib.read().version)


def _save(ports: ToolPorts, path: str, content: bytes) -> None:
    try:
        ports.write_file(path, content)
    except OSError as problem:
        raise ToolError(f"cannot write '{path}': {problem.strerror}", EXIT_ERROR) from problem
