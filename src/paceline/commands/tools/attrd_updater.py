"""`attrd_updater` and `crm_failcount`: what nodes remember only while they run."""

from collections.abc import Sequence

from paceline.commands.tools.contract import (
    Facts,
    Said,
    ToolPorts,
    check_accepted,
    check_live_change,
    own_node,
    target_node,
)
from paceline.commands.tools.crm_attribute import FORCE, change, query
from paceline.commands.tools.exit_statuses import EXIT_CONFIGURATION, EXIT_NO_SUCH, EXIT_USAGE
from paceline.commands.tools.options import (
    AS_XML,
    NO_EFFECT,
    Given,
    Option,
    ToolError,
    Usage,
    duration_ms,
    parse_options,
)
from paceline.commands.tools.output import Tag, reply
from paceline.commands.tools.table import tells_waits
from paceline.commands.tools.transient import (
    WAIT,
    Selection,
    check_wait,
    is_known_node,
    pattern_of,
    relative,
)
from paceline.model.identifiers import base_name
from paceline.model.values.numbers import clamped_int

INFINITY = 1_000_000
COMMANDS = ("update", "update-both", "update-delay", "query", "delete", "refresh")

ATTRD_UPDATER = Usage(
    "query and set transient node attributes, which last until the node leaves the cluster",
    forms=("-n NAME (-U VALUE | -D | -Q) [-N NODE | -A]", "-P REGEX (-U VALUE | -D) [-N NODE]"),
    options={
        "Commands": (
            Option("update", "Uv", "VALUE", "set the value; ++ and +=5 add to the current value"),
            Option("update-both", "B", "VALUE", "the same as --update"),
            Option("delete", "D", "", "delete the attribute"),
            Option("query", "Q", "", "print the value"),
            Option("quiet", "q", "", "print only the value"),
            AS_XML,
        ),
        "Selection": (
            Option("name", "n", "NAME", "the name of the attribute"),
            Option("pattern", "P", "REGEX", "all existing attributes whose names match"),
            Option("node", "N", "NODE", "the node (default: the local node)"),
            Option("all", "A", "", "with --query: print the value of every node"),
            Option(
                "delay",
                "d",
                "SECONDS",
                "wait this long for changes from other nodes before the cluster reacts",
            ),
            Option(
                "private",
                "p",
                "",
                "make a new attribute private: it is not shown in the status, and does not run the "
                "scheduler",
            ),
            Option(
                "utilization",
                "z",
                "",
                "use a utilization attribute, which is stored in the configuration",
            ),
            FORCE,
        ),
        NO_EFFECT: (
            Option("update-delay", "Y", "", "no delay is stored; each update gives its own"),
            Option("refresh", "R", "", "every node already has all values"),
            Option("set", "s", "ID", "a node has one set of transient attributes"),
            Option("section", "S", "SECTION", "transient attributes are always in the status"),
            Option(
                "lifetime",
                "l",
                "LIFETIME",
                "transient attributes always last until the node leaves the cluster",
            ),
            WAIT,
        ),
    },
    examples=(
        ("-n pingd -U 100", "Set a connectivity score that location rules can use."),
        ("-n pingd -Q -A", "Show the value on every node."),
    ),
)


def attrd_updater(words: Sequence[str], ports: ToolPorts) -> Said:
    """Query, set or delete a transient attribute. The last command counts.

    The value is told at once. With a delay the cluster acts on it when so long no other change came
    that has one: a target that dies is missed by one node after the other. A private attribute is
    shown by this tool only.
    """
    given = parse_options(words, ATTRD_UPDATER.all_options)
    check_wait(given)
    command = given.last_of(*COMMANDS)
    if command in ("refresh", "update-delay"):
        return Said()
    selection = Selection(
        section="nodes" if given.has("utilization") else "status",
        node=target_node(given.get("node"), ports),
        name=given.get("name"),
        pattern=pattern_of(given),
        is_utilization=given.has("utilization"),
    )
    if selection.pattern is not None and (selection.name or command == "query"):
        raise ToolError(
            "--pattern can only be used with -U, -B or -D, and not with --name", EXIT_USAGE
        )
    if not selection.name and selection.pattern is None:
        raise ToolError("specify the name of the attribute with -n", EXIT_USAGE)
    if not command:
        raise ToolError("specify a command: -U VALUE, -Q or -D", EXIT_CONFIGURATION)
    if command == "query":
        return _query_updater(selection, given, words, ports)
    value = None if command == "delete" else given.get(command)
    if selection.is_utilization:
        change(selection, value, ports)
        return Said()
    check_live_change("attrd_updater", ports)
    is_warned = tells_waits("attrd_updater", words, ports.environment)
    if is_warned and not is_known_node(selection.node, ports):
        # Pacemaker also takes it with status 0: the node may join later.
        ports.write_err(
            f"attrd_updater: warning: the cluster has no node '{selection.node}'. "
            "Run 'crm_node --list' to see the node names."
        )
    _update(selection, value, given, ports)
    return Said()


def _update(selection: Selection, value: str | None, given: Given, ports: ToolPorts) -> None:
    delay_ms = duration_ms(given, "delay", 0)
    names = [selection.name]
    if selection.pattern is not None:
        facts = Facts(ports, with_private=True)
        known = {name for node in facts.nodes for name in facts.attributes(str(node["name"]))}
        names = sorted(filter(selection.has, known))
    values = {name: None if value is None else relative(value, name) for name in names}
    if values:
        check_accepted(
            ports.daemon.set_attributes(
                values, node=selection.node, delay_ms=delay_ms, private=given.has("private")
            )
        )


def _query_updater(
    selection: Selection, given: Given, words: Sequence[str], ports: ToolPorts
) -> Said:
    facts, name = Facts(ports, with_private=True), selection.name
    nodes = [selection.node or facts.local_node]
    if given.has("all"):
        nodes = [str(node["name"]) for node in facts.nodes]
    values = {}
    for node in nodes:
        known = facts.attributes(node)
        if selection.is_utilization:
            known = dict(query(selection._replace(node=node), ports))
        if name in known:
            values[node] = known[name]
    if not values:
        message = f"Could not query value of {name}: attribute does not exist"
        return Said(status=EXIT_NO_SUCH, err=message)
    lines = [f'name="{name}" host="{node}" value="{value}"' for node, value in values.items()]
    said = Said("\n".join(values.values() if given.has("quiet") else lines))
    tags = (
        Tag("attribute", {"name": name, "value": values[node], "host": node}) for node in values
    )
    return reply("attrd_updater", given, words, said, *tags)


CRM_FAILCOUNT = Usage(
    "query or clear the fail count of a resource on a node",
    forms=("(-G | -D) -r RESOURCE [-N NODE] [-n OPERATION [-I INTERVAL]]",),
    options={
        "Options": (
            Option("query", "G", "", "print the fail count", ("get-value",)),
            Option("delete", "D", "",
                   "clear the fail count, so that the resource can run on the node again",
                   ("delete-attr",)),
            Option("attr-value", "v", "0",
                   "the old form of --delete; values other than 0 are ignored"),
            Option("resource", "r", "RESOURCE",
                   "the resource (default in an agent: its own resource)",
                   ("resource-id",)),
            Option("node", "NU", "NODE", "the node (default: the local node)", ("uname",)),
            Option("operation", "n", "OPERATION", "only this operation, such as monitor"),
            Option("interval", "I", "INTERVAL",
                   "with --operation: only the operation with this interval, such as 10s"),
            Option("quiet", "qQ", "", "print only the number"),
        ),
        NO_EFFECT: (
            Option("lifetime", "l", "LIFETIME", "fail counts last until reboot; gives a warning"),
            Option("attr-id", "i", "ID", "fail counts have no id; gives a warning"),
        ),
    },
    examples=(
        ("-G -r db -N db1", "Show how often the database has failed on a node."),
        ("-D -r db -N db1", "Clear the fail count after you have fixed the cause."),
    ),
)  # fmt: skip


def crm_failcount(words: Sequence[str], ports: ToolPorts) -> Said:
    """Query or delete a resource's fail count on a node."""
    given = parse_options(words, CRM_FAILCOUNT.all_options)
    resource = given.get("resource") or ports.environment.get("OCF_RESOURCE_INSTANCE", "")
    if not resource:
        raise ToolError("specify the resource with -r", EXIT_USAGE)
    interval_ms = duration_ms(given, "interval", 0) if given.has("interval") else None
    command = _failcount_command(given, ports)
    if command == "delete" and not ports.cib.is_live:
        return Said(err=f"Dry run: skipping clean-up of {resource} due to CIB_file")
    if command == "delete":
        node = given.get("node") or own_node(ports) or Facts(ports).local_node
        check_accepted(
            ports.daemon.clear_history(
                [resource],
                [node],
                only_failed=True,
                task=given.get("operation"),
                interval_ms=interval_ms,
            )
        )
        return Said(f"Cleaned up {resource} on {node}")
    node = given.get("node") or own_node(ports)
    attributes = dict(query(Selection("status", node), ports))
    total = fail_count(attributes, resource, given.get("operation"), interval_ms)
    shown = "INFINITY" if total >= INFINITY else str(total)
    operation = f"#{given.get('operation')}_{interval_ms or 0}" if given.has("operation") else ""
    name = f"fail-count-{resource}{operation}"
    return Said(shown if given.has("quiet") else f"scope=status  name={name} value={shown}")


def _failcount_command(given: Given, ports: ToolPorts) -> str:
    """Return the last command, "query" or "delete", and warn about options without effect."""
    command = ""
    for name, value in given.pairs:
        if name in ("query", "delete"):
            command = name
        elif (name, value) == ("attr-value", "0"):
            command = "delete"
        elif name in ("attr-value", "lifetime", "attr-id"):
            ports.write_err(f"crm_failcount: warning: --{name}={value} has no effect")
    if not command:
        raise ToolError("specify a command: -G or -D", EXIT_USAGE)
    return command


def fail_count(
    attributes: dict[str, str], resource: str, task: str = "", interval_ms: int | None = None
) -> int:
    """Return the sum of a resource's fail counts among a node's attributes."""
    total = 0
    for name, value in attributes.items():
        if not name.startswith("fail-count-"):
            continue
        of, _, operation = name.removeprefix("fail-count-").partition("#")
        failed_task, _, failed_interval = operation.rpartition("_")
        if base_name(of) != base_name(resource) or (task and failed_task != task):
            continue
        if interval_ms is not None and failed_interval != str(interval_ms):
            continue
        total += INFINITY if value == "INFINITY" else clamped_int(value) if value.isdecimal() else 0
    return min(total, INFINITY)
