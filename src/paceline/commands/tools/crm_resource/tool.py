"""`crm_resource`: where resources run and why, their values, moves, agents.

This module has the options and finds what is to be done; `questions` answers questions,
`history` those about operations, `values` and `changes` change things, `agents` is about agents.
"""

from collections.abc import Mapping, Sequence

from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.tools.answers import Act, Answer, run_act
from paceline.commands.tools.contract import Said, ToolPorts
from paceline.commands.tools.crm_resource import agents, history, ties, values
from paceline.commands.tools.crm_resource import changes as change
from paceline.commands.tools.crm_resource import questions as asked
from paceline.commands.tools.exit_statuses import EXIT_NO_SUCH, EXIT_USAGE
from paceline.commands.tools.option_lists import list_resource_options
from paceline.commands.tools.options import AS_XML, Given, Option, ToolError, Usage, parse_options

CRM_RESOURCE = Usage(
    "query, configure, move, clean up and restart resources, and run their agents",
    forms=(
        "[-L | -l | -O | -o | -Y] [-r RESOURCE] [-N NODE]",
        "-W | -q | -w | -a | -A  -r RESOURCE",
        "-g NAME | -p NAME -v VALUE | -d NAME  [-m | -z | --element]  -r RESOURCE",
        "-M | -B | -U  [-N NODE] [-u LIFETIME] [--promoted]  -r RESOURCE",
        "-C | -R  [-r RESOURCE] [-N NODE] [-n OPERATION [-I INTERVAL]]",
        "--restart -r RESOURCE | --wait  [-T TIME]",
        "--validate (-r RESOURCE | --class=CLASS --agent=AGENT ...)",
    ),
    options={
        "Queries": (
            Option("list", "L", "", "list all resources and their states (the default)"),
            Option("list-raw", "l", "", "list the ids of all primitives and clone instances"),
            Option("locate", "W", "", "show the nodes on which a resource is running"),
            Option("why", "Y", "",
                   "show whether resources are running, and which settings prevent it"),
            Option("constraints", "a", "",
                   "show the location and colocation constraints of a resource"),
            Option("stack", "A", "", "like --constraints, but also for the colocated resources"),
            Option("recursive", "", "",
                   "with --constraints: the same as --stack; with --set-parameter --meta: also "
                   "change the resources that are colocated with it"),
            Option("list-operations", "O", "",
                   "list the operations since each resource last started"),
            Option("list-all-operations", "o", "", "list all recorded operations"),
            Option("query-xml", "q", "", "print the XML of a resource, with its template expanded"),
            Option("query-xml-raw", "w", "", "print the XML of a resource as it is stored"),
            Option("digests", "", "",
                   "print the parameter digests that are used to detect configuration changes"),
            Option("list-options", "", "primitive|fencing", "describe the meta attributes of "
                   "primitives, or the parameters that all fence devices have"),
            Option("all", "", "", "with --list-options: include the advanced options"),
            Option("list-cts", "c", "",
                   "list all resources and colocations in a format for scripts"),
        ),
        "Parameters and attributes": (
            Option("get-parameter", "g", "NAME", "print a parameter of a resource"),
            Option("set-parameter", "p", "NAME", "set a parameter to --parameter-value"),
            Option("delete-parameter", "d", "NAME", "delete the value"),
            Option("parameter-value", "v", "VALUE", "the new value", ("property-value",)),
            Option("meta", "m", "",
                   "use a meta attribute, such as target-role, instead of a parameter"),
            Option("utilization", "z", "", "use a utilization attribute instead of a parameter"),
            Option("element", "", "",
                   "use an attribute of the XML element, such as description, instead of a "
                   "parameter"),
            Option("get-property", "G", "NAME", "the old form of --element --get-parameter"),
            Option("set-property", "S", "NAME", "the old form of --element --set-parameter"),
            Option("set-name", "s", "ID", "the XML id of the attribute set"),
            Option("nvpair", "i", "ID", "the XML id of the value"),
        ),
        "Moves": (
            Option("move", "M", "",
                   "move the resource to --node, or away from its current node; the constraint "
                   "remains until --clear", ("migrate",)),
            Option("ban", "B", "",
                   "ban the resource from --node, or from its current node, until --clear"),
            Option("clear", "U", "", "remove the constraints that --move and --ban created",
                   ("un-migrate", "un-move", "unmove")),
            Option("expired", "e", "",
                   "with --clear: remove only expired constraints; without -r, those of all "
                   "resources"),
            Option("lifetime", "u", "DURATION", "how long a move or ban lasts, such as PT8H"),
            Option("promoted", "", "", "apply to the promoted role only", ("master",)),
        ),
        "Failures and restarts": (
            Option("cleanup", "C", "", "clear the failures, and probe the failed resources again"),
            Option("refresh", "RP", "",
                   "clear all operation history, and probe the resources again", ("reprobe",)),
            Option("operation", "n", "OPERATION", "clear only this operation"),
            Option("interval", "I", "INTERVAL",
                   "with --operation: only the operation with this interval, such as 10s"),
            Option("restart", "", "",
                   "stop a resource and start it again; with --node, only that instance of a "
                   "clone"),
            Option("wait", "", "", "wait until the cluster is idle"),
            Option("fail", "F", "", "tell the cluster that a resource failed on --node"),
            Option("delete", "D", "", "delete a resource from the configuration"),
            Option("resource-type", "t", "TAG", "with --delete: primitive, group, clone, ..."),
        ),
        "Agents": (
            Option("list-standards", "", "", "list the agent standards (classes)"),
            Option("list-ocf-providers", "", "", "list the providers of OCF agents"),
            Option("list-agents", "", "CLASS[:PROVIDER]", "list the agents of a standard"),
            Option("list-ocf-alternatives", "", "AGENT", "list the providers that have this agent"),
            Option("show-metadata", "", "AGENT", "print the metadata of an agent"),
            Option("validate", "", "[LEVEL]",
                   "have the agent validate the parameters of a resource, or those from --option"),
            Option("class", "", "CLASS", "with --validate: the agent's class"),
            Option("provider", "", "PROVIDER", "with --validate: the agent's provider"),
            Option("agent", "", "AGENT", "with --validate: the agent's name"),
            Option("option", "", "NAME=VALUE", "with --validate: a parameter; can be repeated"),
            Option("env-option", "", "NAME",
                   "like --option, with the value of the variable OCF_RESKEY_NAME"),
        ),
        "Run an agent on this node, bypassing the cluster": (
            Option("force-check", "", "[LEVEL]", "check whether the resource is running"),
            Option("force-start", "", "", "start the resource"),
            Option("force-stop", "", "", "stop the resource"),
            Option("force-promote", "", "", "promote the resource"),
            Option("force-demote", "", "", "demote the resource"),
        ),
        "Other options": (
            Option("resource", "r", "RESOURCE",
                   "the resource (default in an agent: its own resource)"),
            Option("node", "NH", "NODE", "the node", ("host-uname",)),
            Option("timeout", "T", "TIME", "the timeout for --wait, --restart and agents"),
            Option("force", "f", "",
                   "skip safety checks, and act only on the named resource, not on its group, "
                   "clone or members"),
            Option("xml-file", "x", "FILE", "run a query on this CIB file"),
            Option("quiet", "Q", "", "print less output"),
            Option("verbose", "V", "", "show the agent's output"),
            AS_XML,
        ),
    },
    examples=(
        ("-W -r db", "Show where a resource is running."),
        ("-M -r db -N db2 -u PT8H", "Move it for eight hours."),
        ("-C -r db", "Clear its failures after you have fixed the cause."),
        ("-p target-role -m -v Stopped -r db", "Stop it, and keep it stopped."),
    ),
)  # fmt: skip
ACTS: Mapping[str, Act] = {
    "list-raw": asked.list_raw,
    "list-cts": asked.list_for_audit,
    "list-options": list_resource_options,
    "list-operations": history.active_operations,
    "list-all-operations": history.all_operations,
    "query-xml": asked.query_xml,
    "query-xml-raw": asked.query_xml,
    "locate": asked.locate,
    "why": asked.why,
    "digests": history.digests,
    "constraints": ties.constraints,
    "stack": ties.constraints,
    "get-parameter": asked.get_parameter,
    "set-parameter": values.set_parameter,
    "delete-parameter": values.delete_parameter,
    "get-property": asked.get_property,
    "set-property": values.set_property,
    "move": change.move,
    "ban": change.ban,
    "clear": change.clear,
    "delete": change.delete,
    "cleanup": change.clear_history,
    "refresh": change.clear_history,
    "fail": change.declare_failed,
    "restart": change.restart,
    "wait": change.wait,
    "list-standards": agents.list_standards,
    "list-ocf-providers": agents.list_providers,
    "list-ocf-alternatives": agents.list_alternatives,
    "list-agents": agents.list_agents,
    "show-metadata": agents.show_metadata,
    "validate": agents.run_by_hand,
    "force-start": agents.run_by_hand,
    "force-stop": agents.run_by_hand,
    "force-promote": agents.run_by_hand,
    "force-demote": agents.run_by_hand,
    "force-check": agents.run_by_hand,
    "list": asked.list_all,
}
"""What may be asked; `list` where nothing is."""
IGNORING_NODE = (
    "list", "list-raw", "list-cts", "query-xml", "query-xml-raw", "locate", "constraints", "stack",
    "get-parameter", "set-parameter", "delete-parameter", "get-property", "set-property", "delete",
)  # fmt: skip
"""The commands that do not use `--node`. As in Pacemaker, an unknown node still fails them."""


def crm_resource(words: Sequence[str], ports: ToolPorts) -> Said:
    """Do one thing with resources."""
    given = parse_options(words, CRM_RESOURCE.all_options)
    return run_act("crm_resource", _act, given, words, ports)


def _act(given: Given, ports: ToolPorts) -> Answer:
    """Carry out the last command."""
    command = given.last_of(*ACTS) or "list"
    _check_usage(command, given)
    if given.has("xml-file"):
        ports = _reading(given.get("xml-file"), ports)
    if given.get("node") and command in IGNORING_NODE:
        asked.get_node(given.get("node"), view_of_snapshot(ports.cib.read(), ports.now_ms()))
    return ACTS[command](given, ports)


def _check_usage(command: str, given: Given) -> None:
    """Raise ToolError for arguments and options that do not go with the command."""
    problem = ""
    if given.words and command not in (*agents.TASKS, "digests"):
        problem = (
            f"unexpected argument '{given.words[0]}'; a resource is named with -r (see --help)"
        )
    elif given.has("expired") and command != "clear":
        problem = "--expired can only be used with --clear"
    elif agents.names_agent(given) and given.has("resource"):
        problem = "specify either a resource (-r) or an agent (--class, --provider, --agent)"
    elif agents.names_agent(given) and command not in agents.TASKS:
        problem = "--class, --provider and --agent need --validate or --force-*"
    if problem:
        raise ToolError(problem, EXIT_USAGE)


def _reading(path: str, ports: ToolPorts) -> ToolPorts:
    from paceline.commands.tools.stand_ins import ReadOnlyCib  # rarely needed

    try:
        document = ports.read_input() if path == "-" else ports.read_file(path)
    except OSError as problem:
        raise ToolError(f"cannot read '{path}': {problem.strerror}", EXIT_NO_SUCH) from problem
    return ports._replace(cib=ReadOnlyCib(lambda: document, "--xml-file"), whole_cib=None)
