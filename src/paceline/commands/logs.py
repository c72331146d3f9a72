"""`logs RESOURCE`: a resource's agent output and log lines, from all nodes."""

from collections.abc import Iterator, Mapping

from msgspec import to_builtins

from paceline.cib.parse.document import read_configuration
from paceline.commands.peers.members import cluster_names
from paceline.commands.peers.trouble import report_problem
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.history import read_time_ms
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.display.history import time_text
from paceline.model.errors import UnreachableError, refusal
from paceline.model.identifiers import base_name
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.rights import Right
from paceline.model.values.json import JsonRecord
from paceline.model.values.node_name import find_name
from paceline.ports.log_calls import LINES_MAX, RUNS_MAX, LogsRead, ReadLogs
from paceline.ports.node_calls import NAMES_MAX
from paceline.ports.peers import PeerProblem

ANSWER_MS_MAX = 10_000
"""A node that is down must not hold up the logs of the others for long."""


def show_logs(request: Request, ports: Ports) -> Outcome:
    """Ask the nodes, and show their entries in the order of time."""
    if len(request.arguments) != 1 or not base_name(request.arguments[0]):
        raise UsageError()
    is_json, name = wants_json(request), base_name(request.arguments[0])
    since_ms, until_ms = (
        read_time_ms(request.options[each], ports.now_ms()) if request.has(each) else 0
        for each in ("since", "until")
    )
    resources, is_known = _resources(ports, name)
    call = ReadLogs(resources=resources, since_ms=since_ms, until_ms=until_ms)
    asked = [(node, call) for node in _nodes(request, ports)]
    found: dict[str, LogsRead] = {}
    notes: list[str] = []
    for node, answer in ports.open_peers().ask(asked, LogsRead, wait_ms_max=ANSWER_MS_MAX):
        if isinstance(answer, PeerProblem):
            notes.append(f"The logs of {node} are missing. {report_problem(node, answer).message}.")
        else:
            found[node] = answer
            notes += [f"{node} has older entries, which are not shown."] * answer.is_cut
    if not is_known and not notes and not any(each.runs or each.lines for each in found.values()):
        raise refusal("no-such-resource", f"resource '{name}' does not exist, and no log names it")
    if is_json:
        return as_json(_record(found, notes))
    lines = [text for _, text in sorted(_entries(found), key=lambda entry: entry[0])]
    return Outcome(text="\n".join((*(lines or [f"No log entries for '{name}'."]), *notes)))


def _resources(ports: Ports, name: str) -> tuple[tuple[str, ...], bool]:
    """Return the name with the primitives in it, and whether it may be configured.

    Logs outlive a resource, and a running cluster.
    """
    try:
        configuration = read_configuration(ports.cib.read().document)
    except UnreachableError:
        return (name,), True
    named = [each for each in with_inner(configuration.resources) if each.id == name]
    names = dict.fromkeys((name, *(each.id for each in primitives_in(named))))
    return tuple(names)[:NAMES_MAX], bool(named)


def _nodes(request: Request, ports: Ports) -> tuple[str, ...]:
    members, wanted = cluster_names(ports), request.value("node")
    if wanted is None:
        return members
    if (node := find_name(wanted, members)) is None:
        advice = f"  for a remote node, run there:  {request.program} agent-log"
        raise refusal("no-such-node", f"'{wanted}' is not a full cluster node", advice=advice)
    return (node,)


def _record(found: Mapping[str, LogsRead], notes: list[str]) -> JsonRecord:
    runs = [{"node": n, **to_builtins(run)} for n, logs in found.items() for run in logs.runs]
    lines = [{"node": n, **to_builtins(line)} for n, logs in found.items() for line in logs.lines]
    for entries in (runs, lines):
        entries.sort(key=lambda each: each["time_ms"])
    return {"runs": runs, "lines": lines, "notes": notes}


def _entries(found: Mapping[str, LogsRead]) -> Iterator[tuple[int, str]]:
    for node, logs in found.items():
        for run in logs.runs:
            head = f"{time_text(run.time_ms, has_ms=True)} {node} {run.resource} {run.task}"
            output = "".join(f"\n    {line}" for line in run.output.split("\n"))
            yield run.time_ms, f"{head}: {run.result}{output}"
        for line in logs.lines:
            head = f"{time_text(line.time_ms, has_ms=True)} {node}"
            yield line.time_ms, f"{head} {line.level}: {line.text}"


COMMANDS = (
    Command(
        words="logs",
        handler=show_logs,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<resource id>",
        options=("node=<node>", "since=<time>", "until=<time>", JSON),
        help="Show a resource's agent output and log lines from all cluster nodes.",
        details=f"Shows each node's last {RUNS_MAX} agent runs that printed something, and its "
        f"last {LINES_MAX} log lines that name the resource. Passwords are masked. For a group or "
        "clone, its resources are included. On a remote node, use 'agent-log'.",
    ),
)
