"""The commands with which the web UI may change the cluster, and their options.

No listed option makes a command read or write a local file, and no listed command
runs in its user's own process.
"""

import re
from collections.abc import Mapping, Sequence

from paceline.commands.config.batch import is_edit
from paceline.commands.dispatch.reading import own_options, read_words
from paceline.commands.request.contract import Command, UsageError
from paceline.commands.request.options import option_name

_EDITS = """
    resource create, resource update, resource meta, resource delete, resource utilization,
    resource enable, resource disable, resource manage, resource unmanage, resource ban,
    resource clear, resource op, resource group, resource clone, resource promotable,
    resource unclone, resource defaults, stonith create, stonith update, stonith meta,
    stonith delete, stonith enable, stonith disable, stonith op, stonith level, stonith schedule,
    constraint, property, node attribute, node utilization, alert, acl, tag, service check
"""
EDITS = tuple(each.split() for each in _EDITS.split(","))
"""How the commands begin that may be staged."""
EDIT_OPTIONS = frozenset({
    "force", "disabled", "no-default-ops", "agent-validation", "group", "before", "after",
    "autodelete", "monitor", "promoted", "interval", "timeout", "host", "strict", "no-strict",
    "name",
})  # fmt: skip

_RECIPE = ("*",)
"""The options that a service's recipe declares, except any `--...-file`."""
ACTIONS: Mapping[str, tuple[str, ...]] = {
    "resource move": ("promoted",),
    "resource move-with-constraint": ("promoted",),
    "resource clear": ("promoted",),
    "resource disable": (),
    "resource enable": (),
    "resource manage": (),
    "resource cleanup": (),
    "resource restart": (),
    "stonith disable": (),
    "stonith enable": (),
    "stonith cleanup": (),
    "stonith history cleanup": (),
    "stonith fence": ("off",),
    "stonith test": ("yes", "force", "cancel"),
    "node standby": ("all",),
    "node unstandby": ("all",),
    "node maintenance": ("all",),
    "node unmaintenance": ("all",),
    "service add": _RECIPE,
    "service update": _RECIPE,
    "service start": (),
    "service stop": (),
    "service maintenance": (),
    "service unmaintenance": (),
    "service restart": (),
    "service move": (),
    "service verify": (),
    "service sync": ("from", "yes"),
    "service remove": (),
    "service switchover": ("accept-data-loss",),
    "service rejoin": ("base-backup",),
    "host auth": ("u",),
    "cluster start": ("all",),
    "cluster node add": ("start", "enable"),
    "cluster node join": (
        "user", "open-ports", "fencing", "fence-address", "fence-user", "fence-plug",
        "fence-insecure", "fence-password-file=-",
    ),
    "cluster node remove": ("skip-offline", "force"),
    "pcsd certkey import": ("all",),
    "pcsd certkey remove": ("all",),
    "cluster node delete-remote": ("skip-offline",),
    "cluster node delete-guest": ("skip-offline",),
    "problem ack": ("for", "reason"),
    "problem unack": (),
    "alert test": (),
    "config undo": (),
    "config checkpoint restore": (),
}  # fmt: skip
"""Each command that may be run at once, and the options that it may have; `=` fixes a value."""


def may_stage(words: Sequence[str]) -> bool:
    """Say whether these arguments are a listed edit of the configuration."""
    command, options = _parse(words)
    if command is None or not is_edit(command) or not options.keys() <= EDIT_OPTIONS:
        return False
    return any(command.words.split()[: len(each)] == each for each in EDITS)


def find_action(words: Sequence[str]) -> Command | None:
    """Return the command if these arguments are a listed action with its listed options."""
    command, options = _parse(words)
    if command is None or _key(command) not in ACTIONS:
        return None
    allowed = _allowed(command)
    is_allowed = all({name, f"{name}={value}"} & allowed for name, value in options.items())
    return command if is_allowed else None


def _key(command: Command) -> str:
    return "service add" if command.words.startswith("service add ") else command.words


def _allowed(command: Command) -> set[str]:
    if (listed := ACTIONS[_key(command)]) is not _RECIPE:
        return set(listed)
    declared = map(option_name, command.options)
    return {each for each in declared if each != "dry-run" and not each.endswith("file")}


def find_unlisted(words: Sequence[str], text: str) -> list[str]:
    """Return the options of an action that a text names, and that the web UI cannot give."""
    command = find_action(words)
    named = dict.fromkeys(re.findall(r"(?<![\w-])--([a-z][a-z-]*)", text))
    own = own_options(command).keys() - _allowed(command) if command else ()
    return [f"--{each}" for each in named if each in own and each not in ("dry-run", "wait")]


def shows_configuration(words: Sequence[str]) -> bool:
    """Say whether these arguments are `config show`, which may run only on a masked copy."""
    command, options = _parse(words)
    is_show = command is not None and command.words == "config show"
    return is_show and options.keys() <= {"json", "output-format"}


def _parse(words: Sequence[str]) -> tuple[Command | None, Mapping[str, str]]:
    """Parse as the command line does, so that no argument can turn one command into another."""
    try:
        parsed, route = read_words(words)
    except UsageError:
        return None, {}
    return route.command if route and not parsed.previewed else None, parsed.options
