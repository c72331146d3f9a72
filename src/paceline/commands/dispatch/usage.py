"""Help text, made from the declarations."""

import re
import textwrap
from collections.abc import Sequence

from paceline.commands.dispatch.table import GROUPS
from paceline.commands.request.contract import Command
from paceline.commands.request.options import option_name, shown_option

WIDTH = 80
MEANING_COLUMN = 34
AREAS_AS_ONE = frozenset(
    {"alert", "booth", "cib", "client", "dr", "node", "qdevice", "quorum", "tag"}
)
"""Areas of which pcs shows the usage of all commands at once."""
_BETWEEN_WORDS = re.compile(r"[][=|]")
COMMON_OPTIONS = (
    ("-f FILE", "Use the CIB in FILE, not the running cluster."),
    ("--corosync_conf FILE", "Use FILE instead of this node's corosync.conf."),
    ("--dry-run", "Show what would happen, without changing anything."),
    ("--wait[=SECONDS]", "Wait until the cluster has applied the change."),
    ("--force", "Override a safety check."),
    ("--classic", "Use pcs 0.9 layout (or PACELINE_STYLE=classic)."),
    ("--request-timeout SECONDS", "Set the timeout for requests to other nodes."),
)
FIRST_STEPS = (
    ("init NODE...", "Create a cluster with fencing."),
    ("service add web --address IP", "Add a service, here a web server."),
    ("overview", "Check an existing cluster."),
    ("COMMAND --help", "Show usage and examples."),
)


def overview(program: str) -> str:
    """Return the usage of the program as a whole."""
    options = (
        *COMMON_OPTIONS,
        ("--version", "Print the version."),
        ("-h, --help", "Print this help."),
    )
    lines = [f"Usage: {program} [-f FILE] [-h] [COMMANDS]...", "", "Getting started:"]
    lines += [f"    {program} {command:<35}{text}" for command, text in FIRST_STEPS]
    for heading, group in GROUPS.items():
        lines += ["", f"{heading}:", *(f"    {word:<12}{text}" for word, text in group.items())]
    lines += ["", "Options:", *(f"    {option:<26}{text}" for option, text in options)]
    return "\n".join(lines)


def usage_of(
    program: str, prefix: Sequence[str], commands: Sequence[Command], typed: Sequence[str] = ()
) -> str:
    """Return the usage of all commands that begin with `prefix`; `typed` is how they were named."""
    from paceline.commands.dispatch.examples import examples_by_command  # only help needs it

    size = len(prefix)
    examples = examples_by_command(commands)
    lines = [f"Usage: {program} {_title(typed or prefix)}"]
    for command in commands:
        if command.is_hidden or command.words.split()[:size] != list(prefix):
            continue
        lines += ["", *command_lines(command)]
        lines += ["        Example:"] if examples[command.words] else []
        for example in examples[command.words]:
            lines += [f"            {line}" for line in example.as_typed(program)]
    return "\n".join(lines)


def _title(words: Sequence[str]) -> str:
    """Return what stands behind `Usage: pcs`, as pcs has it: of some areas always the same."""
    area = words[0]
    if area in AREAS_AS_ONE:
        return f"{area} <command>"
    if area == "constraint":
        return "constraint [constraints]..."
    return f"{area} ..." if len(words) == 1 else f"{' '.join(words)}..."


def command_lines(command: Command) -> list[str]:
    """Return the lines that describe one command."""
    head = f"{command.words} {synopsis(command)}".rstrip()
    lines = textwrap.wrap(head, WIDTH - 4, initial_indent="    ", subsequent_indent=" " * 12)
    text = command.help if not command.details else f"{command.help} {command.details}"
    indent = " " * 8
    lines += textwrap.wrap(text, WIDTH - 8, initial_indent=indent, subsequent_indent=indent)
    lines += ["        Options:"] if command.option_help else []
    for option, meaning in command.option_help:
        lines += _option_lines(shown_option(option), meaning)
    return lines


def _option_lines(option: str, meaning: str) -> list[str]:
    """Return an option with its meaning in a second column, below it if the option is too long."""
    head, indent = f"{' ' * 10}{option}  ".ljust(MEANING_COLUMN), " " * MEANING_COLUMN
    fits = len(head) == MEANING_COLUMN
    lines = textwrap.wrap(
        meaning,
        WIDTH,
        initial_indent=head if fits else indent,
        subsequent_indent=indent,
        break_on_hyphens=False,
    )
    return lines if fits else [head.rstrip(), *lines]


def synopsis(command: Command) -> str:
    """Return the arguments and options as the usage line shows them.

    An option that is an older form of an argument (`--node`, where there is `node=`) is left out.
    """
    if command.option_help:
        return f"{command.arguments} [<option>]...".lstrip()
    shown = set(_BETWEEN_WORDS.sub(" ", command.arguments).split())
    by_name = {option_name(option): option for option in command.options}
    hidden = {name for name in by_name if shown & {name, f"--{name}"} or len(name) == 1}
    hidden.update(command.unlisted_options)
    options = " ".join(f"[{shown_option(by_name[name])}]" for name in by_name if name not in hidden)
    return " ".join(part for part in (command.arguments, options) if part)
