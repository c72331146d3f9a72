"""Answer `--help`, a command that does not exist, and one that was used wrongly."""

from collections.abc import Sequence

from paceline.commands.dispatch.routing import Route, known_prefix, next_words, suggest
from paceline.commands.dispatch.table import SUMMARIES, commands_of
from paceline.commands.dispatch.usage import overview, usage_of
from paceline.commands.request.contract import Terminal, UsageError


def usage_of_route(route: Route | None, program: str) -> str:
    """Return the usage of the command that was typed; the overview if there is none."""
    if route is None:
        return overview(program)
    chosen, commands = route.command.words.split(), commands_of(route.words[0], route.words)
    return usage_of(program, chosen, commands, route.words)


def help_text(words: Sequence[str], program: str) -> str:
    """Return the help of the commands that begin so, or the commands for the task they name."""
    commands = commands_of(words[0], words)
    if prefix := known_prefix(words, commands):
        return usage_of(program, prefix, commands)
    return _pointer(words[:1], program) or overview(program)


def _pointer(words: Sequence[str], program: str) -> str:
    """Return which commands to use instead of a term such as `failover`; "" for other words."""
    from paceline.commands.dispatch.pointers import pointer_text  # only mistakes need it

    table = pointer_text(program, words)
    return table and f"'{' '.join(words)}' is not a command. You may want one of these:\n{table}"


def show_usage_error(error: UsageError, terminal: Terminal, usage: str) -> int:
    """Show what is wrong with the words, and the usage where it helps; return 1."""
    if error.message:
        terminal.err(f"Error: {error.message}\n")
    if error.hint:
        terminal.err(f"Hint: {error.hint}\n")
    if error.shows_usage:
        terminal.err(f"\n{usage}\n")
    return 1


def show_unknown(words: Sequence[str], program: str, terminal: Terminal) -> int:
    """Say that there is no such command, what is near, and what there is; return 1."""
    from textwrap import fill  # only this error needs it

    commands = commands_of(words[0], words)
    prefix = known_prefix(words, commands)
    if pointer := _pointer(words[: len(prefix) + 1], program):
        terminal.err(f"{pointer}\n")
        return 1
    known = next_words(prefix, commands) if prefix else tuple(SUMMARIES)
    unknown = words[len(prefix)] if len(prefix) < len(words) else ""
    if prefix and unknown:
        typed = " ".join((program, *prefix))
        listed = fill(
            ", ".join(known),
            initial_indent="    ",
            subsequent_indent="    ",
            break_on_hyphens=False,
        )
        usage = f"Usage: {typed} COMMAND ...\n{listed}\nFor details: {typed} --help"
    else:
        usage = usage_of(program, prefix, commands) if prefix else overview(program)
    terminal.err(f"\n{usage}\n")
    near = suggest(unknown, known) if unknown and unknown not in known else ()
    if near:
        meant = " or ".join(f"'{' '.join((*prefix, word))}'" for word in near)
        terminal.err(f"\n'{unknown}' is not a command. Did you mean {meant}?\n")
    elif unknown in known:
        terminal.err(f"\n'{unknown}' must be the first argument, before any option.\n")
    elif unknown:
        terminal.err(f"\n'{unknown}' is not a command.\n")
    return 1
