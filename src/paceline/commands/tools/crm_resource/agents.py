"""`crm_resource`: the agents that are installed, and running one by hand, past the cluster."""

from collections.abc import Mapping

from lxml import etree

from paceline.cib.xml_text import XmlTextError, parse_text
from paceline.commands.tools.answers import Answer, failed, status_text
from paceline.commands.tools.contract import Facts, ToolPorts
from paceline.commands.tools.crm_resource.questions import (
    find_element,
    get_states,
    overrides_of,
    resource_name,
    snapshot_of,
)
from paceline.commands.tools.exit_statuses import (
    EXIT_ERROR,
    EXIT_NO_SUCH,
    EXIT_UNIMPLEMENTED,
    EXIT_USAGE,
)
from paceline.commands.tools.options import Given, duration_ms
from paceline.display.status.view import StatusView, primitives, view_of
from paceline.display.xml_answers import element_of, list_element, set_document
from paceline.model.agents.exit_status import rc_text
from paceline.model.identifiers import base_name
from paceline.model.snapshot import Snapshot
from paceline.model.state import ResourceState
from paceline.model.values.agent_name import AgentName, parse_agent_name
from paceline.ports.agents import AgentAnswer, AgentMetadataError, AgentRun
from paceline.scheduler.query.agent_calls import agent_call

TASKS = {
    "validate": "validate-all", "force-start": "start", "force-stop": "stop",
    "force-promote": "promote", "force-demote": "demote", "force-check": "monitor",
}  # fmt: skip
STANDARDS = ("ocf", "lsb", "service", "systemd", "stonith")
NEEDS_FORCE = ("force-start", "force-promote", "force-demote")
EXIT_TIMEOUT = 124
RC_TIMED_OUT = 198
FILLED_IN = ("action", "port", "plug")
TIMEOUT_MS_DEFAULT = 20_000


# What is installed


def list_standards(_given: Given, ports: ToolPorts) -> Answer:
    """Answer with the classes of agents."""
    installed = ports.load_agents().standards()
    found = [each for each in STANDARDS if each in installed or each == "stonith"]
    return Answer("\n".join(found), (list_element("standards", found),))


def list_providers(_given: Given, ports: ToolPorts) -> Answer:
    """Answer with the providers of OCF agents."""
    found = ports.load_agents().providers()
    whole = element_of("providers", standard="ocf")
    for name in found:
        etree.SubElement(whole, "provider").text = name
    return Answer("\n".join(found), (whole,))


def list_alternatives(given: Given, ports: ToolPorts) -> Answer:
    """Answer with the providers of one OCF agent."""
    wanted = given.get("list-ocf-alternatives")
    library = ports.load_agents()
    found = [name for name in library.providers() if wanted in library.agents("ocf", name)]
    if not found:
        raise failed(EXIT_NO_SUCH, f"No OCF providers found for {wanted}")
    whole = element_of("providers", for_=wanted)
    for name in found:
        etree.SubElement(whole, "provider").text = name
    return Answer("\n".join(found), (whole,))


def list_agents(given: Given, ports: ToolPorts) -> Answer:
    """Answer with the agents of a class, for OCF of one provider or of all."""
    standard, _, provider = given.get("list-agents").partition(":")
    library = ports.load_agents()
    providers = [provider] if provider or standard != "ocf" else list(library.providers())
    found = [name for each in providers for name in sorted(library.agents(standard, each))]
    if not found:
        of = f" and provider '{provider}'" if provider else ""
        raise failed(EXIT_ERROR, f"No agents found for standard '{standard}'{of}")
    whole = element_of("agents", standard=standard)
    if provider:
        whole.set("provider", provider)
    for name in found:
        etree.SubElement(whole, "agent").text = name
    return Answer("\n".join(found), (whole,))


def show_metadata(given: Given, ports: ToolPorts) -> Answer:
    """Answer with what an agent says of itself."""
    wanted = given.get("show-metadata")
    try:
        name = parse_agent_name(wanted)
    except ValueError as problem:
        raise failed(EXIT_NO_SUCH, f"'{wanted}' is not a valid agent specification") from problem
    try:
        found = ports.load_agents().metadata(name)
    except AgentMetadataError as problem:
        raise failed(EXIT_NO_SUCH, f"Metadata query for {wanted} failed: {problem}") from problem
    return metadata_answer(name.standard, found)


def metadata_answer(standard: str, metadata: bytes) -> Answer:
    """Answer with metadata, that of a fence agent as it holds for a device of the cluster."""
    text = metadata.decode(errors="replace")
    if standard == "stonith":
        text = _as_device(metadata) or text
    whole = element_of("metadata")
    set_document(whole, text)
    return Answer(text.rstrip("\n"), (whole,))


def _as_device(metadata: bytes) -> str:
    """Return a fence agent's metadata with what the cluster adds; "" where it is no XML.

    The cluster says itself what to do and to whom, so nobody has to give `action` or `port`.
    """
    try:
        root = parse_text(metadata)
    except XmlTextError:
        return ""
    for parameter in root.iterfind("parameters/parameter"):
        if parameter.get("name") in FILLED_IN:
            parameter.set("required", "0")
    actions = root.find("actions")
    if actions is not None:
        known = {action.get("name") for action in actions}
        for name in ("stop", "start"):
            if name not in known:
                etree.SubElement(actions, "action", {"name": name, "timeout": "20s"})
    etree.indent(root)
    return etree.tostring(root, encoding="unicode")


# By hand


def run_by_hand(given: Given, ports: ToolPorts) -> Answer:
    """Run an agent on this node, past the cluster: a resource's, or one that is named."""
    action = given.last_of(*TASKS)
    options = _options_of(given, ports.environment)
    if names_agent(given) or (action == "validate" and not given.has("resource")):
        return _run(action, _run_of_words(action, given, options), "", given, ports)
    resource = resource_name(given, ports)
    root, snapshot = snapshot_of(ports)
    view = view_of(snapshot, updated_ms=ports.now_ms())
    state = get_states(resource, view)[0]
    if find_element(resource, root).tag == "group":
        raise failed(
            EXIT_UNIMPLEMENTED, f"Sorry, the {action} option doesn't support group resources"
        )
    # A bundle stands for the resource inside it, not for its container or its address.
    inner = find_element(resource, root).find("primitive") if state.kind == "bundle" else None
    inside = [state] if inner is None else get_states(inner.get("id", ""), view)
    primitive = next(iter(primitives(tuple(inside))), state)
    node = snapshot.status.local_node or (Facts(ports).local_node if ports.cib.is_live else "")
    if action in NEEDS_FORCE and not given.has("force"):
        _refuse_running_clone(resource, node, view)
    run = _run_of_resource(primitive, node, action, given, snapshot)
    run = run._replace(parameters=tuple((dict(run.parameters) | options).items()))
    shown = state.id if state.kind == "clone" else base_name(primitive.id)
    return _run(action, run, shown, given, ports)


def names_agent(given: Given) -> bool:
    """Say whether an agent is named, in place of a configured resource."""
    return any(given.has(name) for name in ("class", "provider", "agent"))


def _refuse_running_clone(resource: str, node: str, view: StatusView) -> None:
    """Raise ToolError where the cluster runs an instance here: two hands would be at it."""
    for top in view.resources:
        inside = [each for each in primitives((top,)) if top.kind in ("clone", "bundle")]
        if not any(resource in (top.id, each.id, base_name(each.id)) for each in inside):
            continue
        if any(on.node == node for each in inside for on in each.active):
            raise failed(
                EXIT_ERROR,
                f"It is not safe to run {resource} here: the cluster claims it is already active "
                "on this node. Use --force to run it anyway.",
            )


def _run_of_words(action: str, given: Given, options: Mapping[str, str]) -> AgentRun:
    if not given.has("class") or not given.has("agent"):
        raise failed(
            EXIT_USAGE,
            "Specify a resource with -r, or an agent with --class, --provider and --agent",
        )
    return AgentRun(
        standard=given.get("class"), provider=given.get("provider"),
        agent_type=given.get("agent"), task=TASKS[action], resource="test",
        parameters=tuple(sorted(options.items())),
        timeout_ms=duration_ms(given, "timeout", TIMEOUT_MS_DEFAULT),
        check_level=given.get(action),
    )  # fmt: skip


def _options_of(given: Given, environment: Mapping[str, str]) -> dict[str, str]:
    """Return the parameters that were given as `--option NAME=VALUE`. Raises ToolError.

    `--env-option NAME` takes the value from OCF_RESKEY_NAME, which no process list shows.
    """
    found, inherited = {}, _inherited(environment)
    for word in given.every.get("option", ()):
        name, equals, value = word.partition("=")
        if not equals or not name:
            raise failed(EXIT_USAGE, f"Invalid option: {word}")
        found[name] = value
    for name in given.every.get("env-option", ()):
        if name not in inherited:
            raise failed(EXIT_USAGE, f"--env-option {name} needs the variable OCF_RESKEY_{name}")
        found[name] = inherited[name]
    return found


def _run_of_resource(
    primitive: ResourceState, node: str, action: str, given: Given, snapshot: Snapshot
) -> AgentRun:
    task = TASKS[action]
    call = agent_call(snapshot, primitive.id, node, task)
    if call is None:
        raise failed(EXIT_NO_SUCH, f"Resource '{primitive.id}' not found")
    return AgentRun(
        standard=call.agent.agent_class, provider=call.agent.provider,
        agent_type=call.agent.agent_type, task=task, resource=call.resource,
        parameters=tuple(call.parameters),
        meta=[pair for pair in call.meta if pair[0] != "timeout"],
        timeout_ms=duration_ms(given, "timeout", call.timeout_ms or TIMEOUT_MS_DEFAULT),
        check_level=given.get(action),
    )  # fmt: skip


def _run(action: str, run: AgentRun, resource: str, given: Given, ports: ToolPorts) -> Answer:
    agent = AgentName(standard=run.standard, provider=run.provider, type=run.agent_type)
    of = f"Operation {action}{f' for {resource}' if resource else ''} ({agent})"
    whole = element_of("resource-agent-action", action=action, class_=run.standard)
    whole.set("type", run.agent_type)
    for name, value in (("rsc", resource), ("provider", run.provider)):
        if value:
            whole.set(name, value)
    overrides, listed = overrides_of(given), etree.SubElement(whole, "overrides")
    for name, value in overrides.items():
        listed.append(
            element_of(
                "override", **({"rsc": resource} if resource else {}), name=name, value=value
            )
        )
    parameters = _inherited(ports.environment) | dict(run.parameters) | overrides
    run = run._replace(parameters=tuple(sorted(parameters.items())))
    try:
        has_provider = bool(run.provider) or run.standard != "ocf"
        installed = ports.load_agents().agents(run.standard, run.provider)
        if not has_provider or not (agent.is_path or run.agent_type in installed):
            raise failed(EXIT_USAGE, f"{agent} is not a known resource")
        answer = ports.load_runner().run(run)
    except AgentMetadataError as problem:
        raise failed(
            EXIT_UNIMPLEMENTED, f"{of} could not be executed (Error: {problem})"
        ) from problem
    words = rc_text(answer.rc) + (f": {answer.reason}" if answer.reason else "")
    line = f"{of} returned {answer.rc} ({words})"
    if answer.has_timed_out:
        line = f"{of} could not be executed (Timed Out)"
    _add_result(whole, answer)
    status = EXIT_TIMEOUT if answer.has_timed_out else answer.rc
    printed = [answer.out.rstrip("\n")] if given.has("verbose") else []
    text = "\n".join(each for each in (line, *printed, answer.err.rstrip("\n")) if each)
    error = f"crm_resource: Error performing operation: {status_text(status)}" if status else ""
    return Answer(text, (whole,), error, status)


def _inherited(environment: Mapping[str, str]) -> dict[str, str]:
    """Return the parameters that the caller has set as OCF_RESKEY_NAME; configured ones win."""
    return {
        name.removeprefix("OCF_RESKEY_"): value
        for name, value in environment.items()
        if name.startswith("OCF_RESKEY_") and not name.lower().startswith("ocf_reskey_crm_")
    }


def _add_result(whole: etree._Element, answer: AgentAnswer) -> None:
    status = etree.SubElement(whole, "agent-status", {"code": str(answer.rc)})
    status.set("message", rc_text(answer.rc))
    status.set("execution_code", "2" if answer.has_timed_out else "0")
    status.set("execution_message", "Timed Out" if answer.has_timed_out else "complete")
    if answer.reason:
        status.set("reason", answer.reason)
    if not answer.out and not answer.err:
        return
    command = etree.SubElement(whole, "command", {"code": str(answer.rc)})
    for source, text in (("stdout", answer.out), ("stderr", answer.err)):
        if text:
            etree.SubElement(command, "output", {"source": source}).text = text
