"""The inventory of all options that Paceline accepts, and the reference page made from it.

Each table stays beside the code that uses it; this module only collects them, and nothing that runs
in a cluster imports it. `tests/replica/test_inventory.py` checks that each entry has a test of its
effect, or a reason for having none.
"""

from collections.abc import Iterator
from typing import NamedTuple

from paceline.adapters.host.pacemaker_environment import VARIABLES_WITH_EFFECT
from paceline.cib.agents.fence_parameters import FENCER_PARAMETERS, UNLISTED_PARAMETERS
from paceline.cib.options import meta_attributes as meta
from paceline.cib.options.cluster_options import CLUSTER_OPTIONS, OWN_OPTIONS
from paceline.cib.options.known_option import Effect, KnownOption, known
from paceline.commands.tools.options import ACCEPTED, NO_EFFECT, OUTPUT, REFUSED, Option
from paceline.commands.tools.table import TOOLS, load_usage
from paceline.commands.tools.variables import CIB_VARIABLES


class Section(NamedTuple):
    """The options of one kind."""

    kind: str
    title: str
    options: tuple[KnownOption, ...]


_PCMK_TEXTS = {
    "PCMK_node_start_state": "The state in which this node joins the cluster: online or standby.",
    "PCMK_remote_port": "The port on which a remote node listens.",
}
_OTHER_PCMK = known(
    "PCMK_*",
    "",
    "All others configure Pacemaker's own daemons. They are still passed to agents, and "
    "`paceline doctor` lists them.",
    Effect.WARNED,
)
_NO_CALL = "The command does not call the API service of another node."
_NO_CIB = "The list of installed agents does not depend on the configuration."
_PCS_OPTIONS = {
    "pcs": {"--debug": "There is no debug output. The services write to their logs."},
    "pcs booth ticket cleanup": {"--name": "A ticket's state does not belong to a booth instance."},
    "pcs client local-auth": {"--request-timeout": _NO_CALL},
    "pcs resource agents": {"-f": _NO_CIB},
    "pcs resource providers": {"-f": _NO_CIB},
    "pcs resource standards": {"-f": _NO_CIB},
    "pcs status": {"--request-timeout": _NO_CALL},
    "pcs status cluster": {"--request-timeout": _NO_CALL},
    "pcs stonith update-scsi-devices": {
        "--request-timeout": _NO_CALL,
        "--skip-offline": "Offline nodes are always skipped. They are unfenced when they join.",
    },
}
"""Those without an effect. `tests/commands/test_options_are_read.py` checks that no other is."""
_INTRODUCTION = """\
# Options

Every option that Paceline accepts, and whether it has an effect. `./dev manual` writes this page.

| mark | meaning |
|---|---|
| no mark | The option has an effect. |
| **No effect** | It is accepted so that old files and scripts keep working. Ignoring it changes no result. |
| **Ignored, with a warning** | Commands and tools warn when you set a value other than the default. So do `crm_verify -V` and `paceline doctor`. |
| **Refused** | The tool fails and changes nothing. |

Tools do not warn when an agent calls them, or with `--quiet` or XML output. Meta attributes that are not listed are kept for
other programs. Paceline's own variables are in [`settings.md`](settings.md).
"""  # noqa: E501  # Markdown
_PCS_HEADING = """\
## Options of commands

These options have no effect. All others are in each command's `--help`. `--force` has an effect
only if the command would otherwise refuse something.

| command | option | effect |
|---|---|---|"""
_TOOLS_HEADING = """\
## Options of the low-level tools

These options have no effect or are refused. All others are in each tool's `--help` and manual page.

| tool | option | effect |
|---|---|---|"""
ALL_TOOLS = "all tools"
_MARKS = {
    Effect.APPLIED: "",
    Effect.NONE: "**No effect.** ",
    Effect.WARNED: "**Ignored, with a warning.** ",
    Effect.REFUSED: "**Refused.** ",
}


def inventory() -> tuple[Section, ...]:
    """Return all options by kind; the kind of a tool's option is the tool's name."""
    return (*_settings(), *_commands(), *_tools())


def _settings() -> tuple[Section, ...]:
    fencing = (known(each.name, each.default or "", each.shortdesc) for each in FENCER_PARAMETERS)
    variables = (known(name, "", _PCMK_TEXTS[name]) for name in VARIABLES_WITH_EFFECT)
    resource = (*meta.RESOURCE_OPTIONS, *meta.OWN_RESOURCE_OPTIONS, *meta.OLD_RESOURCE_OPTIONS)
    operation = (*meta.OPERATION_OPTIONS, *meta.OLD_OPERATION_OPTIONS)
    return (
        Section("property", "Cluster properties", (*CLUSTER_OPTIONS, *OWN_OPTIONS)),
        Section("resource", "Meta attributes of resources", resource),
        Section("group", "Meta attributes of groups", meta.GROUP_OPTIONS),
        Section("clone", "Meta attributes of clones", meta.CLONE_OPTIONS),
        Section("device", "Meta attributes of fence devices", meta.DEVICE_OPTIONS),
        Section("alert", "Meta attributes of alerts", meta.ALERT_OPTIONS),
        Section("operation", "Attributes of operations", operation),
        Section("fencing", "Parameters of fence devices", (*fencing, *UNLISTED_PARAMETERS)),
        Section("variable", "Environment variables", (*CIB_VARIABLES, *variables, _OTHER_PCMK)),
    )


def _commands() -> Iterator[Section]:
    for command, reasons in _PCS_OPTIONS.items():
        options = (known(name, "", reason, Effect.NONE) for name, reason in reasons.items())
        yield Section(command, command, tuple(options))


def _tools() -> Iterator[Section]:
    common = {"": OUTPUT, NO_EFFECT: ACCEPTED}
    declared = {name: load_usage(name).options for name in sorted(TOOLS)}
    for name, headings in {ALL_TOOLS: common, **declared}.items():
        options = (_of_tool(each, heading) for heading in headings for each in headings[heading])
        yield Section(name, name, tuple(options))


def _of_tool(option: Option, heading: str) -> KnownOption:
    effect = {NO_EFFECT: Effect.NONE, REFUSED: Effect.REFUSED}.get(heading, Effect.APPLIED)
    label = {Effect.NONE: "Reason: ", Effect.REFUSED: "Use instead: "}.get(effect, "")
    return known(f"--{option.name}", "", option.help and f"{label}{option.help}.", effect)


def reference_page() -> str:
    """Return `docs/reference/options.md`."""
    settings = (line for section in _settings() for line in _lines(section))
    commands = (_PCS_HEADING, *_rows_without_effect(_commands()), "")
    tools = (_TOOLS_HEADING, *_rows_without_effect(_tools()), "")
    return "\n".join((_INTRODUCTION, *settings, *commands, *tools))


def _rows_without_effect(sections: Iterator[Section]) -> Iterator[str]:
    for section in sections:
        for option in section.options:
            if option.effect is not Effect.APPLIED:
                yield f"| {section.title} | `{option.name}` | {_effect(option)} |"


def _lines(section: Section) -> Iterator[str]:
    yield from (f"## {section.title}", "", "| name | default | effect |", "|---|---|---|")
    for option in section.options:
        default = f"`{option.default}`" if option.default else ""
        yield f"| `{option.name}` | {default} | {_effect(option)} |"
    yield ""


def _effect(option: KnownOption) -> str:
    return _MARKS[option.effect] + option.text.replace("|", "\\|")
