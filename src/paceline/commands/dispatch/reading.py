"""What the words of a command line mean: a command, its arguments, its options.

Options may stand before the command, and only the command knows which of them take the next word.
So the command is guessed first and its own declarations are read by; where that does not fit, by
those of all commands, which load slowly. The answer is the same.
"""

from collections.abc import Sequence
from dataclasses import replace

from paceline.commands.dispatch.routing import Route, find_route, suggest
from paceline.commands.dispatch.table import all_commands, commands_in, find_module
from paceline.commands.request.contract import Command, Needs, UsageError
from paceline.commands.request.options import (
    EVERYWHERE,
    SHARED,
    ParsedWords,
    Previewed,
    Takes,
    options_by_name,
    parse_words,
)
from paceline.model.rights import Right
from paceline.model.text.command_size import TOO_LONG, is_too_long
from paceline.model.text.previews import AS_PREVIEWED

_EVERYWHERE = options_by_name((*EVERYWHERE, *SHARED))
_JSON = options_by_name(("json",))


def read_words(argv: Sequence[str]) -> tuple[ParsedWords, Route | None]:
    """Return the words told apart from their options, and where they lead; None for nowhere.

    Raises UsageError for an option that no command has, for a value that is missing, and for a
    command that is too long.
    """
    if is_too_long(argv):
        raise UsageError(TOO_LONG)
    if not argv or not argv[0].startswith(AS_PREVIEWED):
        return _read(argv)
    previewed = Previewed(code=argv[0].removeprefix(AS_PREVIEWED), words=argv[1:])
    parsed, route = _read(previewed.words)
    if route is not None and "dry-run" not in own_options(route.command):
        raise UsageError("this command has no preview")
    return replace(parsed, previewed=previewed), route


def _read(argv: Sequence[str]) -> tuple[ParsedWords, Route | None]:
    guess = parse_words(argv, _EVERYWHERE, keeps_unknown=True)
    route = _route(guess)
    if route is None and guess.options.keys() <= _EVERYWHERE.keys():
        return guess, None
    if found := _read_for(route, argv):
        return found
    try:
        # The options of another package's command are not among those of all commands.
        known = (own_options(route.command) if route else {}) | all_options()
        parsed = replace(parse_words(argv, known), typed=tuple(guess.options))
    except UsageError as error:
        if meant := route and _find_option_meant(route.command, guess):
            raise UsageError(error.message, hint=f"Did you mean --{meant}?") from error
        raise
    return _read_for(_route(parsed), argv) or (parsed, _route(parsed))


def _find_option_meant(command: Command, guess: ParsedWords) -> str | None:
    """Return the command's option that looks like one which no command has."""
    known, own = all_options(), [name for name in own_options(command) if len(name) > 1]
    unknown = (typed for typed in guess.options if typed not in known)
    return next((name for typed in unknown for name in suggest(typed, own)), None)


def _read_for(route: Route | None, argv: Sequence[str]) -> tuple[ParsedWords, Route] | None:
    """Read by the declarations of one command; None where they do not lead to it."""
    if route is None:
        return None
    command = route.command
    try:
        parsed = parse_words(argv, own_options(command))
    except UsageError:
        return None
    again = _route(parsed)
    return (parsed, again) if again is not None and again.command is command else None


def _route(parsed: ParsedWords) -> Route | None:
    module = find_module(parsed.words)
    return None if module is None else find_route(parsed.words, commands_in(module, parsed.words))


def own_options(command: Command) -> dict[str, Takes]:
    """Return the options that a command takes, by name."""
    declared = (*command.options, *implied_options(command.needs), *EVERYWHERE)
    if command.needs is Needs.CIB and command.right is not Right.READ:
        declared += ("force",)  # Any change can meet a cluster without quorum.
    own = options_by_name(declared) | dict.fromkeys(command.keyword_options, Takes.PLACE)
    return own | _JSON if "output-format" in own else own


def all_options() -> dict[str, Takes]:
    """Return the options of all commands, by name."""
    declared = {one for command in all_commands() for one in command.options}
    old = {one for command in all_commands() for one in command.keyword_options}
    return options_by_name(sorted(old)) | _EVERYWHERE | _JSON | options_by_name(sorted(declared))


def implied_options(needs: Needs) -> frozenset[str]:
    """Return the options that come with what a command works on."""
    match needs:
        case Needs.CIB:
            return frozenset({"f", "dry-run", "wait"})
        case Needs.COROSYNC_CONF:
            return frozenset({"corosync_conf", "dry-run"})
        case Needs.CIB_AND_COROSYNC_CONF:
            return frozenset({"f", "corosync_conf"})
        case Needs.CIB_LIVE | Needs.CLUSTER | Needs.NOTHING:
            return frozenset()
