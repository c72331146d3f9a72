"""`stonith_admin`: the fence devices, and fencing by hand."""

from collections.abc import Sequence

from lxml import etree

from paceline.cib.fencing.agents import read_fence_agent
from paceline.cib.fencing.devices import FenceDevice, HostCheck, devices_for, read_devices
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import Element, parse_cib
from paceline.commands.request.snapshots import status_of, view_of_snapshot
from paceline.commands.tools.answers import Answer, failed, run_act
from paceline.commands.tools.contract import (
    Facts,
    Said,
    ToolPorts,
    check_accepted,
    check_live_change,
)
from paceline.commands.tools.exit_statuses import EXIT_ERROR, EXIT_NO_SUCH, EXIT_TIMEOUT, EXIT_USAGE
from paceline.commands.tools.options import (
    AS_XML,
    NO_EFFECT,
    REFUSED,
    Given,
    Option,
    ToolError,
    Usage,
    check_refused,
    duration_ms,
    parse_options,
)
from paceline.display.dates import date_text, iso_text
from paceline.display.status.view import primitives
from paceline.display.xml_answers import element_of, list_element
from paceline.model.identifiers import NodeName
from paceline.model.status import FencingRecord
from paceline.model.values.agent_name import AgentName
from paceline.model.values.node_name import is_same_name
from paceline.ports.agents import AgentAnswer, AgentMetadataError, AgentRun
from paceline.ports.daemon import AnswerLostError

STONITH_ADMIN = Usage(
    "fence a node manually, and query fence devices, fence agents and the fencing history",
    forms=(
        "-F NODE | -B NODE | -U NODE  [-y TIME] [-t TIME]",
        "-C NODE",
        "-L | -l NODE | -s DEVICE | -Q DEVICE | -H NODE | -h NODE",
        "-I | -M -a AGENT | -K -a AGENT [-o NAME=VALUE ...]",
        "-c -H NODE",
    ),
    options={
        "Fencing": (
            Option("fence", "F", "NODE", "power off a node"),
            Option("reboot", "B", "NODE", "reboot a node"),
            Option("unfence", "U", "NODE", "power on or unfence a node"),
            Option("confirm", "C", "NODE",
                   "confirm that a node is off; if it is not, resources can run twice and "
                   "corrupt data"),
            Option("delay", "y", "TIME",
                   "wait this long before fencing, such as 10s; -1 skips the delays of the "
                   "devices"),
            Option("timeout", "t", "TIME", "the timeout (default: 120 seconds)"),
            Option("tolerance", "", "TIME",
                   "do nothing if the same action has succeeded within this time"),
            Option("as-node-id", "n", "", "treat NODE as a Corosync node id"),
            Option("tag", "T", "WORD", "a label for this request in the history and the logs"),
        ),
        "Devices and history": (
            Option("list-registered", "L", "", "list the running fence devices"),
            Option("list", "l", "NODE", "list the running devices that can fence a node"),
            Option("list-targets", "s", "DEVICE", "list the targets that a device reports"),
            Option("query", "Q", "DEVICE", "check whether a device works"),
            Option("history", "H", "NODE", "show the fencing history of a node; '*' for all nodes"),
            Option("last", "h", "NODE", "show when a node was last fenced"),
            Option("cleanup", "c", "", "with --history: clear the history"),
            Option("quiet", "q", "",
                   "print less; with --history, only the time of the last fencing"),
            AS_XML,
        ),
        "Agents": (
            Option("list-installed", "I", "",
                   "list the fence agents that are installed on this node"),
            Option("metadata", "M", "", "print the metadata of --agent"),
            Option("validate", "K", "", "have --agent validate the parameters of a device"),
            Option("agent", "a", "AGENT", "the fence agent, such as fence_ipmilan"),
            Option("option", "o", "NAME=VALUE", "with --validate: a parameter; can be repeated"),
            Option("env-option", "e", "NAME",
                   "with --validate: take a parameter from the variable OCF_RESKEY_NAME"),
            Option("device", "v", "DEVICE", "with --validate: read the values that are given as "
                   "lrm:// from the secrets (cibsecret) of this device"),
        ),
        REFUSED: (
            Option("register", "R", "DEVICE", "pcs stonith create"),
            Option("deregister", "D", "DEVICE", "pcs stonith delete"),
            Option("register-level", "r", "NODE", "pcs stonith level add"),
            Option("deregister-level", "d", "NODE", "pcs stonith level delete"),
            Option("index", "i", "LEVEL", "pcs stonith level"),
        ),
        NO_EFFECT: (Option("broadcast", "b", "", "all nodes have the same history"),),
    },
    examples=(
        ("-B web1", "Reboot a node that hangs."),
        ("-C web1", "After you have cut a node's power, let the other nodes take over."),
        ("-H '*'", "Show the fencing history of all nodes."),
    ),
)  # fmt: skip
TASKS = {"fence": "off", "reboot": "reboot", "unfence": "on"}
FENCE_MS_DEFAULT = 120_000
VALIDATE_MS_DEFAULT = 20_000
KNOWS_TARGET = (0, 2)
"""Exit statuses of an agent's `status` for a machine that is on, and for one that is off."""
TARGETS = frozenset(("port", "plug"))
ANY_TARGET = "node1"
"""What an agent is given as the machine to fence when only the other values are in question."""
VALUE_PREFIX = "OCF_RESKEY_"


def stonith_admin(words: Sequence[str], ports: ToolPorts) -> Said:
    """Show devices and history, or fence."""
    given = parse_options(words, STONITH_ADMIN.all_options)
    check_refused(given, STONITH_ADMIN)
    return run_act("stonith_admin", _act, given, words, ports)


def _act(given: Given, ports: ToolPorts) -> Answer:
    for option in ("device", "option", "env-option"):
        if given.has(option) and not given.has("validate"):
            ports.write_err(f"stonith_admin: warning: --{option} has no effect without --validate")
    if any(map(given.has, (*TASKS, "confirm", "cleanup"))):
        check_live_change("stonith_admin", ports)
    for option, task in TASKS.items():
        if given.has(option):
            return _fence(given.get(option), task, given, ports)
    if given.has("confirm"):
        check_accepted(ports.daemon.confirm_off(_node(given.get("confirm"), given, ports)))
        return Answer()
    for act, options in (
        (_about_agents, ("list-installed", "metadata", "validate")),
        (_forget, ("cleanup",)),
        (_devices, ("list-registered", "list")),
        (_ask_device, ("list-targets", "query")),
        (_history, ("history",)),
        (_last, ("last",)),
    ):
        if any(map(given.has, options)):
            return act(given, ports)
    raise ToolError("specify a command, such as -L, -H NODE or -B NODE (see --help)", EXIT_USAGE)


def _node(named: str, given: Given, ports: ToolPorts) -> str:
    """Return a node's name, found by its number if that was given. Raises ToolError."""
    if not given.has("as-node-id"):
        return named  # The daemon knows it in any case.
    for node in Facts(ports).nodes:
        if str(node.get("node_id")) == named:
            return str(node["name"])
    raise ToolError(f"no node has the id {named}", EXIT_NO_SUCH)


def _records(target: str, ports: ToolPorts) -> list[FencingRecord]:
    """Return the fencings of a node, or of all nodes (`*`), oldest first.

    Cancelled ones are left out: scripts take whatever is not pending or successful as a failure.
    """
    records = [x for x in status_of(ports.cib.read(), ports.now_ms()).fencing if not x.is_cancelled]
    return [each for each in records if target == "*" or is_same_name(each.target, target)]


def _was_done(target: str, task: str, within_ms: int, ports: ToolPorts) -> bool:
    """Say whether this was the last fencing of the node, and not longer ago than that."""
    done = [each for each in _records(target, ports) if each.state == "done"]
    if not done or done[-1].action != task:
        return False
    return done[-1].completed_ms >= ports.now_ms() - within_ms


def _fence(named: str, task: str, given: Given, ports: ToolPorts) -> Answer:
    target = _node(named, given, ports)
    tolerance_ms = duration_ms(given, "tolerance", 0)
    if tolerance_ms and _was_done(target, task, tolerance_ms, ports):
        return Answer()
    delay_ms = -1 if given.get("delay") == "-1" else duration_ms(given, "delay", 0)
    limit_ms = duration_ms(given, "timeout", FENCE_MS_DEFAULT) + max(0, delay_ms)
    client = f"stonith_admin.{given.get('tag')}" if given.has("tag") else "stonith_admin"
    deadline_ms = ports.now_ms() + limit_ms
    try:
        answer = ports.daemon.fence(
            target, task, client=client, delay_ms=delay_ms, timeout_ms=limit_ms
        )
    except AnswerLostError as problem:
        if ports.now_ms() < deadline_ms:
            raise
        raise ToolError(
            f"'{task}' of {target} did not end within the timeout, and may still succeed; "
            f"see stonith_admin --history={target}",
            EXIT_TIMEOUT,
        ) from problem
    if answer.is_ok:
        return Answer()
    status = EXIT_TIMEOUT if ports.now_ms() >= deadline_ms else EXIT_ERROR
    if answer.code in ("no-fence-device", "unknown-node"):
        status = EXIT_NO_SUCH
    raise ToolError(answer.message, status)


def _forget(given: Given, ports: ToolPorts) -> Answer:
    """Drop what is on record of a node's fencing, or of all (`*`)."""
    if not given.has("history"):
        raise ToolError("--cleanup needs --history=NODE; use '*' for all nodes", EXIT_USAGE)
    node = given.get("history")
    check_accepted(ports.daemon.forget_fencing("" if node == "*" else node))
    return Answer("" if given.has("quiet") else f"cleaning up fencing-history for node {node}")


def _about_agents(given: Given, ports: ToolPorts) -> Answer:
    """Answer which agents there are, what one says of itself, or whether values suit it."""
    if given.has("list-installed"):
        found = ports.load_agents().agents("stonith")
        return Answer("\n".join(found), (_device_list("installed", found),))
    agent = given.get("agent")
    if not agent:
        raise ToolError("Please specify an agent with --agent", EXIT_USAGE)
    if given.has("validate"):
        return _validate(agent, given, ports)
    try:
        found_xml = ports.load_agents().metadata(AgentName(standard="stonith", type=agent))
    except AgentMetadataError as problem:
        raise failed(EXIT_NO_SUCH, f"Can't get fence agent meta-data: {problem}") from problem
    from paceline.commands.tools.crm_resource.agents import metadata_answer  # slow to load

    return metadata_answer("stonith", found_xml)


def _validate(agent: str, given: Given, ports: ToolPorts) -> Answer:
    """Let the agent look at the values that a device would get."""
    values: dict[str, str] = {}
    for word in given.every.get("option", ()):
        name, equals, value = word.partition("=")
        if not equals or not name:
            raise ToolError(f"Invalid option: {word}", EXIT_USAGE)
        values[name] = value
    for name in given.every.get("env-option", ()):
        values[name] = ports.environment.get(f"{VALUE_PREFIX}{name}", "")
    if not TARGETS & values.keys() and _wants_target(agent, ports):
        values["port"] = ANY_TARGET
    run = AgentRun(
        standard="stonith", provider="", agent_type=agent, task="validate-all",
        resource=given.get("device", agent), parameters=tuple(sorted(values.items())),
        timeout_ms=duration_ms(given, "timeout", VALIDATE_MS_DEFAULT),
    )  # fmt: skip
    try:
        answer = ports.load_runner().run(run)
    except AgentMetadataError as problem:
        answer = AgentAnswer(rc=EXIT_NO_SUCH, err=f"{problem}\n")
    is_valid = answer.rc == 0
    whole = element_of("validate", agent=agent, valid="true" if is_valid else "false")
    if given.has("device"):
        whole.set("device", given.get("device"))
    command = etree.SubElement(whole, "command", {"code": str(answer.rc)})
    for source, text in (("stdout", answer.out), ("stderr", answer.err)):
        if text:
            etree.SubElement(command, "output", {"source": source}).text = text
    if given.has("quiet"):
        return Answer(status=0 if is_valid else EXIT_ERROR)
    verdict = f"Validation of {agent} {'succeeded' if is_valid else 'failed'}"
    lines = [verdict, answer.out.rstrip("\n"), answer.err.rstrip("\n")]
    status = 0 if is_valid else answer.rc if answer.rc == EXIT_NO_SUCH else EXIT_ERROR
    return Answer("\n".join(line for line in lines if line), (whole,), "", status)


def _wants_target(agent: str, ports: ToolPorts) -> bool:
    """Say whether the agent fences one of many machines: which, the cluster says later."""
    try:
        metadata = ports.load_agents().metadata(AgentName(standard="stonith", type=agent))
    except AgentMetadataError:
        return False
    return b'name="port"' in metadata or b'name="plug"' in metadata


def _device_list(kind: str, names: Sequence[str]) -> Element:
    return list_element(f"{kind} fence devices", names, item="device")


def _devices(given: Given, ports: ToolPorts) -> Answer:
    """Answer which devices are ready, with `--list` those that can fence that node."""
    snapshot = ports.cib.read()
    names = [
        each.id
        for each in primitives(view_of_snapshot(snapshot, ports.now_ms()).resources)
        if each.agent_class == "stonith" and each.active
    ]
    if given.has("list"):
        target = NodeName(given.get("list"))
        devices = devices_for(read_configuration(parse_cib(snapshot.document)), target)
        able = {
            each.id for each in devices if each.id in names and _knows(each, target, given, ports)
        }
        names = [name for name in names if name in able]
    whole = (_device_list("registered", names),)
    if not names:
        return Answer("No devices found", whole)
    number = f"{len(names)} fence device{'' if len(names) == 1 else 's'} found"
    return Answer("\n".join([number, *names]), whole)


def _knows(device: FenceDevice, target: str, given: Given, ports: ToolPorts) -> bool:
    """Say whether a device knows the node; one without a host list is asked, as for a fencing."""
    if device.host_check in (HostCheck.STATIC, HostCheck.NONE):
        return True
    try:
        text = ports.load_agents().metadata(AgentName(standard="stonith", type=device.agent_type))
    except AgentMetadataError:
        text = b""
    agent = read_fence_agent(device.agent_type, text)
    if device.host_check is HostCheck.DYNAMIC and not agent.lacks_action("list"):
        answer = _run_device(device, "list", target, given, ports)
        if answer.rc == 0:
            return device.is_listed(target, answer.out)
    if agent.lacks_action("status"):
        return True
    return _run_device(device, "status", target, given, ports).rc in KNOWS_TARGET


def _run_device(
    device: FenceDevice, task: str, target: str, given: Given, ports: ToolPorts
) -> AgentAnswer:
    """Run a device's agent on this node, for a task that switches nothing."""
    run = AgentRun(
        standard="stonith", provider="", agent_type=device.agent_type,
        task=device.action_for(task), resource=device.id,
        parameters=device.parameters_for(target) if target else device.parameters,
        timeout_ms=device.timeout_ms(task, duration_ms(given, "timeout", FENCE_MS_DEFAULT)),
    )  # fmt: skip
    try:
        return ports.load_runner().run(run)
    except AgentMetadataError as problem:
        return AgentAnswer(rc=EXIT_NO_SUCH, err=str(problem))


def _ask_device(given: Given, ports: ToolPorts) -> Answer:
    """Answer whether a device works, with `--list-targets` which machines it knows."""
    task = "list" if given.has("list-targets") else "monitor"
    name = given.get("list-targets" if task == "list" else "query")
    devices = read_devices(read_configuration(parse_cib(ports.cib.read().document)))
    device = next((each for each in devices if each.id == name), None)
    if device is None:
        raise ToolError(f"no enabled fence device '{name}'; see pcs stonith status", EXIT_NO_SUCH)
    answer = _run_device(device, task, "", given, ports)
    if answer.rc != 0:
        status = EXIT_NO_SUCH if answer.rc == EXIT_NO_SUCH else EXIT_ERROR
        raise ToolError(
            f"'{task}' of {name} failed: {answer.err.strip() or f'exit status {answer.rc}'}",
            EXIT_TIMEOUT if answer.has_timed_out else status,
        )
    if task == "monitor":
        return Answer()
    targets = answer.out.replace(",", " ").replace(";", " ").split()
    number = f"{len(targets)} fence target{'' if len(targets) == 1 else 's'} found"
    return Answer("\n".join([*targets, number]), (list_element("fence targets", targets),))


def _history(given: Given, ports: ToolPorts) -> Answer:
    records = _records(given.get("history"), ports)
    whole = element_of("list", name="fencing history", count=str(len(records)))
    whole.extend(map(_event, records))
    if given.has("quiet"):
        times = [str(each.completed_ms // 1000) for each in records if each.state == "done"]
        return Answer("".join(times[-1:]), (whole,))
    return Answer("\n".join(map(_line, records)), (whole,))


def _last(given: Given, ports: ToolPorts) -> Answer:
    """Answer when a node was last switched off or rebooted; unfencing does not count."""
    target = _node(given.get("last"), given, ports)
    done = [each for each in _records(target, ports) if each.state == "done"]
    times = [each.completed_ms for each in done if each.action != "on"]
    if not times:
        return Answer(f"Node {target} has never been fenced")
    element = element_of("last-fenced", target=target, when=iso_text(times[-1]))
    return Answer(f"Node {target} last fenced at: {date_text(times[-1])}", (element,))


def _event(record: FencingRecord) -> Element:
    is_pending, is_done = record.state == "pending", record.state == "done"
    pairs = {
        "action": record.action, "target": record.target, "client": record.client,
        "origin": record.origin, "delegate": record.delegate,
        "status": "pending" if is_pending else "success" if is_done else "failed",
        "extended-status": record.state,
        "exit-reason": "" if is_done else record.exit_reason,
        "completed": iso_text(record.completed_ms) if record.completed_ms else "",
    }  # fmt: skip
    return etree.Element("fence_event", {name: value for name, value in pairs.items() if value})


def _line(record: FencingRecord) -> str:
    when = date_text(record.completed_ms) if record.completed_ms else ""
    if record.state == "pending":
        return f"{record.origin} wishes to {record.action} node {record.target} - {record.client}"
    word = "able" if record.state == "done" else "unable"
    return (
        f"{record.delegate} was {word} to {record.action} node {record.target} "
        f"on behalf of {record.client} from {record.origin} at {when}"
    )
