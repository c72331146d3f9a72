"""Manual pages (roff, section 8), made from the declarations.

There is one for each first word of `pcs`, and one for each low-level tool.
"""

from collections.abc import Iterable

from paceline.commands.dispatch.examples import Example, read_examples
from paceline.commands.dispatch.table import AREAS, GROUPS, PROGRAMS, commands_of
from paceline.commands.dispatch.usage import COMMON_OPTIONS, FIRST_STEPS, synopsis
from paceline.commands.request.contract import Command
from paceline.commands.request.options import shown_option
from paceline.commands.tools.help import option_words, options_of
from paceline.commands.tools.options import Usage
from paceline.commands.tools.table import TOOLS, load_usage

FILES = (
    ("/var/log/paceline/paceline.log", "The log: each decision with its reason, each operation."),
    (
        "/etc/paceline/paceline.conf",
        "The daemon's settings, one NAME=value per line. PACELINE_LOG_LEVEL is debug, info (the "
        "default), notice, warning or error; systemctl reload paceline applies a new level.",
    ),
    ("/var/log/paceline/agents.log", "The output of agents; paceline agent-log shows it."),
    ("/var/log/paceline/diagnosis/", "What an agent was doing when it timed out."),
    ("/var/lib/paceline/", "The node's state: journal, a readable cib.xml, keys and tokens."),
    ("/etc/corosync/corosync.conf", "Corosync's configuration, written by cluster setup."),
    ("/run/paceline/", "The sockets of the daemon and the API service."),
)
TOOL_EXIT_STATUS = "0 on success. For any other status, crm_error -X NUMBER shows its meaning."
EXIT_STATUS = (
    "0 on success. 1 if the command was refused or failed; nothing was changed unless the message "
    "says so."
)


def all_pages() -> dict[str, str]:
    """Return the text of every page by the name of its file."""
    return {
        "paceline.8": overview_page(),
        **{f"paceline-{area}.8": manual_page(area) for area in AREAS},
        **{f"{tool}.8": tool_page(tool) for tool in TOOLS},
    }


def overview_page() -> str:
    """Return `paceline(8)`: what there is, and where its page is."""
    lines = [
        '.TH PACELINE 8 "" Paceline "Paceline: commands"',
        ".nh",
        ".ad l",
        ".SH NAME",
        "paceline, pcs \\- manage a high-availability cluster",
        ".SH SYNOPSIS",
        ".B paceline",
        "[COMMAND] [ARGUMENTS] [OPTIONS]",
        ".SH GETTING STARTED",
    ]
    for command, text in FIRST_STEPS:
        lines += [".TP", f".B paceline {_plain(command)}", _plain(text)]
    lines.append(".SH COMMANDS")
    for heading, group in GROUPS.items():
        lines.append(f".SS {_plain(heading)}")
        for area, summary in group.items():
            page = f" See paceline-{area}(8)." if area in AREAS else " See its --help."
            lines += [".TP", f".B {area}", _plain(summary + page)]
    lines.append(".SH LOW-LEVEL TOOLS")
    for tool in TOOLS:
        lines += [".TP", f".B {tool}", _plain(f"{load_usage(tool).summary}. See {tool}(8).")]
    lines.append(".SH COMMON OPTIONS")
    for option, text in COMMON_OPTIONS:
        lines += [".TP", f".B {_plain(option)}", _plain(text)]
    lines += _examples(read_examples((word,))[0] for word in ("overview", "why", *PROGRAMS))
    lines += [".SH EXIT STATUS", _plain(EXIT_STATUS)]
    lines.append(".SH FILES")
    for path, text in FILES:
        lines += [".TP", f".I {_plain(path)}", _plain(text)]
    return "\n".join(lines) + "\n"


def manual_page(area: str) -> str:
    """Return the manual page of all commands that begin with `area`, as roff."""
    commands = [command for command in commands_of(area) if not command.is_hidden]
    lines = [
        f'.TH PACELINE-{area.upper()} 8 "" Paceline "Paceline: commands"',
        ".nh",
        ".ad l",
        ".SH NAME",
        f"paceline-{area} \\- {_plain(AREAS[area])}",
        ".SH SYNOPSIS",
        f".B paceline {area}",
        "[COMMAND] [ARGUMENTS] [OPTIONS]",
        ".br",
        f".B pcs {area}",
        "[COMMAND] [ARGUMENTS] [OPTIONS]",
        ".SH COMMANDS",
        *_entries(commands),
        *_examples(read_examples((area,))),
        ".SH COMMON OPTIONS",
    ]
    for option, text in COMMON_OPTIONS:
        lines += [".TP", f".B {_plain(option)}", _plain(text)]
    lines += [".SH EXIT STATUS", _plain(EXIT_STATUS)]
    lines += [".SH SEE ALSO", ", ".join(f"paceline-{a}(8)" for a in AREAS if a != area)]
    return "\n".join(lines) + "\n"


def tool_page(tool: str) -> str:
    """Return the manual page of a low-level tool."""
    usage = load_usage(tool)
    lines = [
        f'.TH {tool.upper()} 8 "" Paceline "Paceline: low-level tools"',
        ".nh",
        ".ad l",
        ".SH NAME",
        f"{tool} \\- {_plain(usage.summary)}",
        ".SH SYNOPSIS",
    ]
    for form in usage.forms:
        lines += [f".B {tool}", _plain(form), ".br"]
    lines += [*_tool_options(usage), ".SH EXAMPLES"]
    for words, purpose in usage.examples:
        lines += [".TP", f".B {_plain(f'{tool} {words}')}", _plain(purpose)]
    lines += [".SH EXIT STATUS", _plain(TOOL_EXIT_STATUS), ".SH SEE ALSO", "paceline(8)"]
    return "\n".join(lines) + "\n"


def _tool_options(usage: Usage) -> list[str]:
    lines = [".SH COMMANDS"] if usage.commands else []
    for words, purpose in usage.commands:
        lines += [".TP", f".B {_plain(words)}", _plain(purpose)]
    lines.append(".SH OPTIONS")
    for heading, options in options_of(usage):
        lines.append(f".SS {_plain(heading)}")
        for option in options:
            lines += [".TP", f".B {_plain(option_words(option))}", _plain(option.help)]
    return lines


def _entries(commands: Iterable[Command]) -> list[str]:
    lines: list[str] = []
    for command in commands:
        lines += [".TP", f".B {_plain(command.words)} {_plain(synopsis(command))}".rstrip()]
        lines.append(_plain(command.help))
        if command.details:
            lines += [".IP", _plain(command.details)]
        if command.option_help:
            lines.append(".RS")
            for option, meaning in command.option_help:
                lines += [".TP", f".B {_plain(shown_option(option))}", _plain(meaning)]
            lines.append(".RE")
        if command.aliases:
            spellings = ", ".join(alias.words for alias in command.aliases)
            lines += [".IP", f"Also: {_plain(spellings)}."]
    return lines


def _examples(examples: Iterable[Example]) -> list[str]:
    lines = [".SH EXAMPLES"]
    for example in examples:
        line = _plain(example.line).replace("'", "\\(aq")  # a quote that can be pasted
        lines += [".TP", f".B paceline {line}", _plain(example.purpose)]
    return lines


def _plain(text: str) -> str:
    """Return text that roff prints as it is: one line, no leading control character."""
    flat = " ".join(text.split()).replace("\\", "\\e").replace("-", "\\-")
    return f"\\&{flat}" if flat.startswith((".", "'")) else flat
