"""`--list-options` of `crm_attribute` and `crm_resource`: the options that the cluster reads."""

from collections.abc import Sequence

from paceline import __version__
from paceline.cib.agents.fence_parameters import FENCER_PARAMETERS
from paceline.cib.agents.metadata import AgentParameter
from paceline.cib.edit.meta_values import as_parameter
from paceline.cib.options.cluster_options import CLUSTER_OPTIONS
from paceline.cib.options.meta_attributes import RESOURCE_OPTIONS
from paceline.cib.tree import Element, add_element
from paceline.commands.tools.answers import Answer
from paceline.commands.tools.contract import ToolPorts
from paceline.commands.tools.exit_statuses import EXIT_USAGE
from paceline.commands.tools.options import Given, ToolError
from paceline.display.xml_answers import element_of

PRIMITIVE_META = tuple(map(as_parameter, RESOURCE_OPTIONS))


def list_cluster_options(given: Given, _ports: ToolPorts) -> Answer:
    """Answer with the cluster options."""
    _check_kind(given, ("cluster",))
    parameters = [
        AgentParameter(
            name=each.name, type="select" if each.choices else each.kind.value,
            default=each.default or None, shortdesc=each.description, choices=each.choices,
            is_advanced=each.is_advanced,
        )
        for each in CLUSTER_OPTIONS
    ]  # fmt: skip
    generated = [each.name for each in CLUSTER_OPTIONS if each.is_managed]
    return _answer("cluster-options", "Cluster options", parameters, given, generated)


def list_resource_options(given: Given, _ports: ToolPorts) -> Answer:
    """Answer with the meta attributes of primitives, or the parameters of all fence devices."""
    _check_kind(given, ("primitive", "fencing"))
    if given.get("list-options") == "primitive":
        return _answer("primitive-meta", "Meta attributes of primitives", PRIMITIVE_META, given)
    return _answer("fence-attributes", "Parameters of all fence devices", FENCER_PARAMETERS, given)


def _check_kind(given: Given, kinds: Sequence[str]) -> None:
    if given.get("list-options") not in kinds:
        wanted = given.get("list-options")
        raise ToolError(f"--list-options takes {' or '.join(kinds)}, not '{wanted}'", EXIT_USAGE)


def _answer(
    name: str,
    title: str,
    parameters: Sequence[AgentParameter],
    given: Given,
    generated: Sequence[str] = (),
) -> Answer:
    """Return the list as text, and in the form of an agent's metadata, which always has all."""
    whole = element_of("resource-agent", name=name, version=__version__)
    add_element(whole, "version", ()).text = "1.1"
    _describe(whole, title)
    holder = add_element(whole, "parameters", ())
    lines = [title]
    for each in parameters:
        _add_parameter(holder, each, is_generated=each.name in generated)
        if given.has("all") or not each.is_advanced:
            values = ", ".join(f'"{choice}"' for choice in each.choices) or each.type
            default = "no default" if each.default is None else f'default: "{each.default}"'
            lines += ["", f"  * {each.name}: {each.shortdesc}"]
            lines.append(f"    * Possible values: {values} ({default})")
    return Answer("\n".join(lines), (whole,))


def _add_parameter(holder: Element, parameter: AgentParameter, *, is_generated: bool) -> None:
    flags = (("advanced", str(int(parameter.is_advanced))), ("generated", str(int(is_generated))))
    element = add_element(holder, "parameter", (("name", parameter.name), *flags))
    _describe(element, parameter.shortdesc)
    content = add_element(element, "content", (("type", parameter.type),))
    if parameter.default is not None:
        content.set("default", parameter.default)
    for choice in parameter.choices:
        add_element(content, "option", (("value", choice),))


def _describe(element: Element, text: str) -> None:
    for tag in ("longdesc", "shortdesc"):
        add_element(element, tag, (("lang", "en"),)).text = text
