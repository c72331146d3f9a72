"""Where each low-level tool stands and runs, and what right it needs.

A light tool asks the daemon itself and loads no library. The others (they read XML, or let the
scheduler judge) are run by the API service, which has their libraries loaded; where none serves,
or where a tool turns out to need a file of the user's, they run in place.
"""

from collections.abc import Mapping, Sequence
from enum import Enum
from importlib import import_module
from typing import NamedTuple

from paceline.commands.tools.contract import Tool
from paceline.commands.tools.options import HelpAsked, ToolError, Usage, parse_options
from paceline.model.rights import Right


class Runs(Enum):
    """Where a tool runs."""

    ALONE = "alone"
    """In its user's process: it asks the daemon itself, or works on the user's files."""
    SERVED = "served"
    """In the node service, if it can: loading what it needs takes longer than asking."""
    SERVED_RECORDS = "served-records"
    """So too; it reads the whole status or configuration as records."""


class Row(NamedTuple):
    """One tool. `usage` is the module that declares how it is called, where that is not its own.

    With `queries`, a reused worker takes only calls that have one of these words, and lets them
    change nothing. Other calls would do much work there before they had to be declined.
    """

    module: str
    right: Right
    runs: Runs
    usage: str = ""
    queries: tuple[str, ...] = ()


TOOLS = {
    "crm_node": Row("crm_node", Right.WRITE, Runs.ALONE),
    "crm_attribute": Row("crm_attribute", Right.WRITE, Runs.SERVED),
    "crm_master": Row("crm_attribute", Right.WRITE, Runs.ALONE),
    "attrd_updater": Row("attrd_updater", Right.WRITE, Runs.ALONE),
    "crm_failcount": Row("attrd_updater", Right.WRITE, Runs.ALONE),
    "crm_standby": Row("crm_attribute", Right.WRITE, Runs.SERVED),
    "cibadmin": Row("cibadmin", Right.WRITE, Runs.SERVED, queries=("-Q", "-Ql", "--query")),
    "crm_verify": Row(
        "crm_verify", Right.READ, Runs.SERVED_RECORDS, queries=("-L", "-LV", "--live-check")
    ),
    "crm_mon": Row("crm_mon", Right.READ, Runs.SERVED_RECORDS, usage="crm_mon_options"),
    "crm_resource": Row(
        "crm_resource.tool",
        Right.WRITE,
        Runs.SERVED_RECORDS,
        queries=("-W", "--locate", "-g", "--get-parameter"),
    ),
    "stonith_admin": Row(
        "stonith_admin",
        Right.WRITE,
        Runs.SERVED_RECORDS,
        queries=("-L", "--list-registered", "-H", "--history", "--last"),
    ),
    "dlm_stonith": Row("dlm_stonith", Right.ROOT, Runs.ALONE),
    "crm_error": Row("crm_error", Right.NOTHING, Runs.ALONE),
    "crm_simulate": Row("crm_simulate", Right.READ, Runs.SERVED_RECORDS),
    "crmadmin": Row("crmadmin", Right.READ, Runs.ALONE),
    "crm_diff": Row("crm_diff", Right.NOTHING, Runs.ALONE),
    "crm_ticket": Row("crm_ticket", Right.WRITE, Runs.SERVED),
    "crm_rule": Row("crm_rule", Right.READ, Runs.SERVED_RECORDS),
    "crm_shadow": Row("crm_shadow", Right.WRITE, Runs.ALONE),
    "pacemakerd": Row("pacemakerd", Right.NOTHING, Runs.ALONE),
    "pacemaker-based": Row("daemon_metadata", Right.NOTHING, Runs.ALONE),
    "pacemaker-controld": Row("daemon_metadata", Right.NOTHING, Runs.ALONE),
    "pacemaker-fenced": Row("daemon_metadata", Right.NOTHING, Runs.ALONE),
    "pacemaker-schedulerd": Row("daemon_metadata", Right.NOTHING, Runs.ALONE),
    "iso8601": Row("iso8601", Right.NOTHING, Runs.ALONE),
    "cibsecret": Row("cibsecret", Right.ROOT, Runs.SERVED),
    "crm_report": Row("", Right.READ, Runs.ALONE, usage="crm_report_options"),
}
"""By the name of the program; `crm_report` runs a command of ours, so it begins in `cli`."""
WITHOUT_HISTORY = frozenset(
    {"attrd_updater", "crm_attribute", "crm_master", "crm_standby", "crm_ticket", "crmadmin"}
)
"""The tools that read the CIB, but never its operation history, which is slow to transfer."""
HELP_WORDS = frozenset({"-?", "-h", "--help", "--help-all"})
"""No service is needed for help. Where `-h` is something else, the tool runs in place."""
LIGHT_LIFETIMES = frozenset({"reboot", "--lifetime=reboot", "-lreboot"})
LIGHT_SECTIONS = frozenset({"status", "--type=status", "-tstatus"})


def load_tool(name: str) -> Tool:
    """Return the tool. Raises KeyError where there is none of that name."""
    module = import_module(f"paceline.commands.tools.{TOOLS[name].module}")
    tool: Tool = getattr(module, name.replace("-", "_"))
    return tool


def load_usage(name: str) -> Usage:
    """Return how a tool is called. Raises KeyError where there is none of that name."""
    row = TOOLS[name]
    module = import_module(f"paceline.commands.tools.{row.usage or row.module}")
    usage: Usage = getattr(module, name.replace("-", "_").upper())
    return usage


def is_served(name: str, words: Sequence[str]) -> bool:
    """Say whether the node service should run this, because loading what it needs takes longer."""
    if TOOLS[name].runs is Runs.ALONE or _needs_own_process(name, words):
        return False
    return name != "crm_attribute" or not is_transient(words)


def is_quick(name: str, words: Sequence[str]) -> bool:
    """Say whether a reused worker of the API service should try this call."""
    queries = TOOLS[name].queries
    return not _needs_own_process(name, words) and (not queries or bool({*queries} & {*words}))


def _needs_own_process(name: str, words: Sequence[str]) -> bool:
    """The program itself prints its help and version, and only it writes the user's files."""
    own_words = HELP_WORDS if name == "pacemakerd" else HELP_WORDS | {"--version", "-$"}
    return any(word in own_words or word.startswith("--output-to") for word in words)


def tells_waits(name: str, words: Sequence[str], environment: Mapping[str, str]) -> bool:
    """Say whether a tool tells what it waits for.

    Not to an agent or to DLM, and not where XML or few words are wanted: programs often read both
    outputs as one.
    """
    if name == "dlm_stonith" or any(key.startswith("OCF_RES") for key in environment):
        return False
    try:
        given = parse_options(words, load_usage(name).all_options)
    except (HelpAsked, ToolError):
        return False
    return not given.has("quiet") and given.get("output-as", "text") == "text"


def is_transient(words: Sequence[str]) -> bool:
    """Say whether `crm_attribute` will work on transient attributes only, as far as one can see."""
    if any(word == "-p" or word.startswith("--promotion") for word in words):
        return True
    return bool(set(words) & (LIGHT_LIFETIMES | LIGHT_SECTIONS))
