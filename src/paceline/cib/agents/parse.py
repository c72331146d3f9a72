"""Agents' metadata XML, read."""

from dataclasses import replace

from lxml import etree

from paceline.cib.agents.metadata import AgentAction, AgentMetadata, AgentParameter
from paceline.model.values.agent_name import AgentName
from paceline.model.values.booleans import is_true

PRINTING_PARAMETERS = ("help", "version")
"""Parameters that make a fence agent print something and do nothing else."""
TARGET_PARAMETERS = ("plug", "port")
"""What a fence agent calls its target: the fencer fills it in."""
TRACING_PROVIDERS = ("heartbeat", "pacemaker")
"""All agents of these take `trace_ra` and `trace_file`, and none says so."""
OCF_VERSIONS = ("1.0", "1.1")
"""What an agent may follow; one that does not say so follows the first."""


class UnsupportedVersionError(ValueError):
    """The agent follows a version of the OCF standard that is not known here."""

    def __init__(self, version: str) -> None:
        """Keep the version."""
        super().__init__(f"it implements unsupported OCF version '{version}'")
        self.version = version


def parse_metadata(name: AgentName, text: bytes) -> AgentMetadata:
    """Return the metadata. Raises ValueError where the text is no agent metadata."""
    parser = etree.XMLParser(resolve_entities=False, huge_tree=False, no_network=True)
    try:
        root = etree.fromstring(text.strip(), parser)
    except etree.XMLSyntaxError as problem:
        raise ValueError(f"it is not well-formed XML: {problem}") from problem
    if root.tag != "resource-agent":
        raise ValueError(f"its root is '{root.tag}', not 'resource-agent'")
    for path in ("parameters/parameter", "actions/action"):
        if any(not element.get("name") for element in root.iterfind(path)):
            raise ValueError(f"a {path.rpartition('/')[2]} has no name")
    version = (root.findtext("version") or "").strip()
    if name.standard == "ocf" and version not in ("", *OCF_VERSIONS):
        raise UnsupportedVersionError(version)
    is_ocf_1_1 = version.startswith("1.1") or name.standard == "stonith"
    parameters = tuple(
        _read_parameter(element, is_ocf_1_1=is_ocf_1_1)
        for element in root.iterfind("parameters/parameter")
    )
    if name.provider in TRACING_PROVIDERS:
        parameters += _trace_parameters(parameters)
    if name.standard == "stonith":
        parameters = _fence_parameters(parameters)
    return AgentMetadata(
        name=name,
        shortdesc=_description(root, "shortdesc") or root.get("shortdesc", ""),
        longdesc=_description(root, "longdesc"),
        parameters=parameters,
        actions=tuple(_read_action(element) for element in root.iterfind("actions/action")),
        is_ocf_1_0=name.standard == "ocf" and not is_ocf_1_1,
    )


def _description(element: etree._Element, tag: str) -> str:
    return (element.findtext(tag) or "").strip()


def _read_parameter(element: etree._Element, *, is_ocf_1_1: bool) -> AgentParameter:
    content = element.find("content")
    name = element.get("name", "")
    deprecated = element.find("deprecated")
    replaced_by = () if deprecated is None else tuple(
        other.get("name", "") for other in deprecated.iterfind("replaced-with")
    )  # fmt: skip
    group = element.get("unique-group", "")
    is_unique_alone = not group and not is_ocf_1_1 and is_true(element.get("unique"))
    return AgentParameter(
        name=name,
        shortdesc=_description(element, "shortdesc"),
        longdesc=_description(element, "longdesc"),
        type="string" if content is None else content.get("type", "string"),
        default=None if content is None else content.get("default"),
        choices=()
        if content is None
        else tuple(option.get("value", "") for option in content.iterfind("option")),
        is_required=is_true(element.get("required")),
        is_advanced=is_true(element.get("advanced")),
        is_deprecated=is_true(element.get("deprecated")) or deprecated is not None,
        deprecated_by=replaced_by,
        unique_group=group or (f"\0{name}" if is_unique_alone else ""),
        shows_unique_group=bool(group),
        is_reloadable=is_true(element.get("reloadable")),
        obsoletes=element.get("obsoletes", ""),
    )


def _read_action(element: etree._Element) -> AgentAction:
    return AgentAction(
        name=element.get("name", ""),
        timeout=element.get("timeout", ""),
        interval=element.get("interval", ""),
        role=element.get("role", ""),
        start_delay=element.get("start-delay", ""),
        depth=element.get("depth", ""),
        is_automatic=is_true(element.get("automatic")),
        on_target=is_true(element.get("on_target")),
    )


def _trace_parameters(present: tuple[AgentParameter, ...]) -> tuple[AgentParameter, ...]:
    known = {parameter.name for parameter in present}
    switch = "Set to 1 to make the agent write a trace of its execution."
    place = "File for the trace; by default, one file per run in the trace directory."
    whole = (
        AgentParameter(
            name="trace_ra", shortdesc=switch, longdesc=switch, type="integer", default="0",
            is_advanced=True,
        ),
        AgentParameter(name="trace_file", shortdesc=place, longdesc=place, is_advanced=True),
    )  # fmt: skip
    return tuple(parameter for parameter in whole if parameter.name not in known)


def _fence_parameters(parameters: tuple[AgentParameter, ...]) -> tuple[AgentParameter, ...]:
    """Return a fence agent's parameters as a device takes them: with those of the fencer.

    The action is the fencer's business: it is not required, and setting it is discouraged.
    """
    from paceline.cib.agents.fence_parameters import FENCER_PARAMETERS

    obsoleted: dict[str, list[str]] = {}
    for parameter in parameters:
        if parameter.obsoletes:
            obsoleted.setdefault(parameter.obsoletes, []).append(parameter.name)
    adjusted = []
    for parameter in parameters:
        if parameter.name == "action":
            parameter = replace(
                parameter,
                is_required=False,
                is_advanced=True,
                is_deprecated=True,
                deprecated_by=("pcmk_off_action", "pcmk_reboot_action"),
            )
        elif parameter.name in obsoleted:
            parameter = replace(parameter, deprecated_by=tuple(obsoleted[parameter.name]))
        if parameter.name in TARGET_PARAMETERS:
            parameter = replace(parameter, is_required=False)
        adjusted.append(parameter)
    own = {parameter.name for parameter in parameters}
    adjusted = [one for one in adjusted if one.name not in PRINTING_PARAMETERS]
    return (*adjusted, *(one for one in FENCER_PARAMETERS if one.name not in own))
