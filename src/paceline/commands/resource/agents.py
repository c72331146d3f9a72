"""`resource standards|providers|agents|list|describe|options` and `stonith list|describe`."""

from collections.abc import Sequence
from dataclasses import asdict

from paceline.cib.agents.metadata import AgentMetadata, AgentParameter
from paceline.cib.edit.meta_values import as_parameter
from paceline.cib.edit.operations import CHECK_LEVEL, default_operations
from paceline.cib.edit.option_messages import quoted_sorted
from paceline.cib.options.known_option import Effect
from paceline.cib.options.meta_attributes import (
    ALERT_OPTIONS,
    CLONE_OPTIONS,
    DEVICE_OPTIONS,
    GROUP_OPTIONS,
    OPERATION_OPTIONS,
    RESOURCE_OPTIONS,
)
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.resource.agent_lookup import (
    fence_agent_name,
    load_metadata,
    missing_metadata,
    name_from_words,
)
from paceline.display.configuration.resources import OPERATION_ORDER
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.findings import ErrorsHaveOccurredError
from paceline.model.rights import Right
from paceline.model.secrecy.secret_names import holds_secret
from paceline.model.values.agent_name import AgentName
from paceline.model.values.json import JsonRecord
from paceline.ports.agents import AgentMetadataError

OPTIONS_OF_KIND = {
    "resource": RESOURCE_OPTIONS,
    "stonith": DEVICE_OPTIONS,
    "group": GROUP_OPTIONS,
    "clone": CLONE_OPTIONS,
    "operation": OPERATION_OPTIONS,
    "alert": ALERT_OPTIONS,
}


def standards(request: Request, ports: Ports) -> Outcome:
    """List the classes of agents."""
    if request.arguments:
        raise UsageError
    return _names(request, "standards", ports.agents.standards())


def providers(request: Request, ports: Ports) -> Outcome:
    """List the providers of OCF agents."""
    if request.arguments:
        raise UsageError
    found = ports.agents.providers()
    if not found:
        raise refusal("no-providers", "No ocf providers")
    return _names(request, "providers", found)


def agents(request: Request, ports: Ports) -> Outcome:
    """List agents: `resource agents [STANDARD[:PROVIDER]]`."""
    if len(request.arguments) > 1:
        raise UsageError
    wanted = request.arguments[0] if request.arguments else ""
    found: list[str] = []
    if wanted:
        standard, _colon, provider = wanted.removesuffix(":").partition(":")
        found = list(ports.agents.agents(standard, provider))
    else:
        for standard in ports.agents.standards():
            found += ports.agents.agents(standard)
        found.sort(key=str.lower)
    if not found:
        raise refusal("no-agents", f"No agents found{f' for {wanted}' if wanted else ''}")
    return _names(request, "agents", found)


def _names(request: Request, what: str, names: Sequence[str]) -> Outcome:
    return as_json({what: names}) if wants_json(request) else Outcome(text="\n".join(names))


def _all_names(ports: Ports) -> list[AgentName]:
    names: list[AgentName] = []
    for standard in ports.agents.standards():
        if standard == "ocf":
            for provider in ports.agents.providers():
                names += [
                    AgentName(standard="ocf", provider=provider, type=one)
                    for one in ports.agents.agents("ocf", provider)
                ]
        else:
            names += [
                AgentName(standard=standard, type=one) for one in ports.agents.agents(standard)
            ]
    return names


def list_resource_agents(request: Request, ports: Ports) -> Outcome:
    """List agents with what they are for: `resource list [FILTER] [--nodesc]`."""
    if len(request.arguments) > 1:
        raise UsageError
    text = request.arguments[0].lower() if request.arguments else ""
    names = sorted((one for one in _all_names(ports) if text in str(one).lower()), key=str)
    if not names:
        raise refusal("no-agents", "No resource agents matching the filter.")
    return _listed(request, ports, [(name, str(name)) for name in names], "resource agents")


def list_fence_agents(request: Request, ports: Ports) -> Outcome:
    """List fence agents: `stonith list [FILTER] [--nodesc]`."""
    if len(request.arguments) > 1:
        raise UsageError
    text = request.arguments[0].lower() if request.arguments else ""
    names = [one for one in ports.agents.agents("stonith") if text in one.lower()]
    if not names:
        raise refusal("no-agents", "No stonith agents matching the filter.")
    shown = [(AgentName(standard="stonith", type=one), one) for one in names]
    return _listed(request, ports, shown, "stonith agents")


def _listed(
    request: Request, ports: Ports, agents: list[tuple[AgentName, str]], what: str
) -> Outcome:
    """Return the list; an agent that cannot say what it is is reported instead."""
    found: list[tuple[str, str]] = []
    with request.waits.saying(lambda: [f"Reading agent metadata: {len(found)} of {len(agents)}."]):
        for name, shown in agents:
            if request.has("nodesc"):
                found.append((shown, ""))
                continue
            try:
                text = " ".join(load_metadata(ports, name).shortdesc.split())
                found.append((shown, text))
            except AgentMetadataError as problem:
                reason = missing_metadata(name, problem, is_forceable=False)
                request.findings.warn(reason.code, reason.message)
    if not found:
        raise refusal("no-agents", f"No {what} matching the filter.")
    if wants_json(request):
        return as_json({"agents": [{"name": one, "shortdesc": text} for one, text in found]})
    return Outcome(text="\n".join(f"{one} - {text}" if text else one for one, text in found))


def describe(request: Request, ports: Ports) -> Outcome:
    """Describe an agent and its parameters: `resource describe AGENT [--full]`."""
    if len(request.arguments) != 1:
        raise UsageError
    try:
        name = name_from_words(request, ports, request.arguments[0])
    except ErrorsHaveOccurredError:  # one thing is wrong: no closing line says so again
        raise InvalidRequestError from None
    if name.standard == "stonith" and not request.is_classic:
        raise refusal(
            "wrong-area",
            "This command does not accept stonith / fence agents. Please use "
            f"'{request.program} stonith describe' instead.",
        )
    return _describe(request, ports, name)


def describe_fence_agent(request: Request, ports: Ports) -> Outcome:
    """Describe a fence agent and its parameters: `stonith describe AGENT [--full]`."""
    if len(request.arguments) != 1:
        raise UsageError
    return _describe(request, ports, fence_agent_name(request, request.arguments[0]))


def _describe(request: Request, ports: Ports, name: AgentName) -> Outcome:
    try:
        agent = load_metadata(ports, name)
    except AgentMetadataError as problem:
        request.findings.add(missing_metadata(name, problem, is_forceable=False))
        request.findings.stop_if_errors()
        raise
    if wants_json(request):
        return as_json(_agent_record(agent))
    is_fence = name.standard == "stonith"
    shown_name = name.type if is_fence else str(name)
    lines = [f"{shown_name} - {_one_line(agent.shortdesc)}" if agent.shortdesc else shown_name, ""]
    if agent.longdesc:
        lines += [agent.longdesc.strip(), ""]
    shown = [one for one in agent.parameters if _is_shown(one, full=request.has("full"))]
    if shown:
        lines.append("Stonith options:" if is_fence else "Resource options:")
        lines += [*(line for one in shown for line in _parameter_lines(one)), ""]
    lines += ["Default operations:", *_operation_lines(request, agent)]
    return Outcome(text="\n".join(lines))


def _agent_record(agent: AgentMetadata) -> JsonRecord:
    """Return an agent for programs, with all of its parameters."""
    return {
        "name": str(agent.name),
        "shortdesc": agent.shortdesc,
        "longdesc": agent.longdesc,
        "parameters": [_parameter_record(one) for one in agent.parameters],
        "actions": [asdict(one) for one in agent.actions],
        "default_operations": default_operations(agent, only_monitor=False)[0],
    }


def _parameter_record(parameter: AgentParameter) -> JsonRecord:
    return {**asdict(parameter), "is_secret": holds_secret(parameter.name)}


def describe_options(request: Request, _ports: Ports) -> Outcome:
    """Describe the meta attributes and operation options: `resource options [KIND]`."""
    if len(request.arguments) > 1 or not OPTIONS_OF_KIND.keys() >= set(request.arguments):
        raise UsageError
    described = {
        kind: [as_parameter(one) for one in OPTIONS_OF_KIND[kind] if one.effect is Effect.APPLIED]
        for kind in request.arguments or OPTIONS_OF_KIND
    }
    if wants_json(request):
        return as_json(
            {kind: [_parameter_record(one) for one in found] for kind, found in described.items()}
        )
    lines: list[str] = []
    for kind, found in described.items():
        lines.append(f"{kind.capitalize()} options:")
        lines += [line for one in found for line in _parameter_lines(one)]
    return Outcome(text="\n".join(lines))


def _one_line(text: str) -> str:
    return " ".join(line.strip() if not line.strip() else line for line in text.split("\n")).strip()


def _is_shown(parameter: AgentParameter, *, full: bool) -> bool:
    return full or not (parameter.is_advanced or parameter.is_deprecated)


def _parameter_lines(parameter: AgentParameter) -> list[str]:
    marks = []
    if parameter.is_required:
        marks.append("required")
    if parameter.is_deprecated:
        instead = ", ".join(parameter.deprecated_by)
        marks.append(f"deprecated by {instead}" if instead else "deprecated")
    if parameter.unique_group:
        shown = parameter.shows_unique_group
        marks.append(f"unique group: {parameter.unique_group}" if shown else "unique")
    if parameter.is_advanced:
        marks.append("advanced use only")
    lines = [" ".join((parameter.name, *(f"({mark})" for mark in marks)))]
    if text := parameter.longdesc or parameter.shortdesc:
        lines.append(f"  Description: {_one_line(text)}")
    if parameter.choices:
        lines.append(f"  Allowed values: {quoted_sorted(parameter.choices)}")
    else:
        lines.append(f"  Type: {parameter.type}")
    if parameter.default:
        lines.append(f"  Default: {parameter.default}")
    return [f"  {line}" for line in lines]


def _operation_lines(request: Request, agent: AgentMetadata) -> list[str]:
    order = {action.name: place for place, action in enumerate(agent.actions)}
    lines: list[str] = []
    operations, notices = default_operations(agent, only_monitor=False)
    request.findings.extend(notices)
    for operation in sorted(operations, key=lambda one: order.get(one["name"], len(order))):
        lines.append(f"  {operation['name']}:")
        names = (*OPERATION_ORDER, CHECK_LEVEL)
        lines.append(
            "    " + " ".join(f"{key}={operation[key]}" for key in names if key in operation)
        )
    return lines


COMMANDS = (
    Command(
        words="resource standards",
        handler=standards,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        options=("f", JSON),
        help="List the agent standards: ocf, systemd, lsb, service.",
    ),
    Command(
        words="resource providers",
        handler=providers,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        options=("f", JSON),
        help="List the providers of OCF agents.",
    ),
    Command(
        words="resource agents",
        handler=agents,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        options=("f", JSON),
        arguments="[<standard>[:<provider>]]",
        help="List the installed agents.",
    ),
    Command(
        words="resource list",
        handler=list_resource_agents,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        arguments="[<filter>]",
        options=("nodesc", JSON),
        help="List resource agents with a short description of each.",
    ),
    Command(
        words="stonith list",
        handler=list_fence_agents,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        arguments="[<filter>]",
        options=("nodesc", JSON),
        help="List fence agents with a short description of each.",
    ),
    Command(
        words="resource describe",
        handler=describe,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        arguments="[<standard>:[<provider>:]]<type>",
        options=("full", JSON),
        help="Describe an agent, its parameters and its operations.",
    ),
    Command(
        words="resource options",
        handler=describe_options,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        arguments=f"[{'|'.join(OPTIONS_OF_KIND)}]",
        options=(JSON,),
        help="Describe the meta attributes, and the options of operations.",
        details="Fence devices, groups and clones also take the meta attributes of a resource.",
    ),
    Command(
        words="stonith describe",
        handler=describe_fence_agent,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        arguments="<agent>",
        options=("full", JSON),
        help="Describe a fence agent, its parameters and its operations.",
    ),
)
