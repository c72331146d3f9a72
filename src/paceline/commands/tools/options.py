"""What a low-level tool is given: its options, declared once, and the words that somebody wrote.

Parsing, help, manual pages and completion are made from the declarations.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from paceline.commands.tools.exit_statuses import EXIT_ERROR, EXIT_UNIMPLEMENTED, EXIT_USAGE
from paceline.model.errors import PacelineError


class ToolError(PacelineError):
    """The tool cannot do what was asked; it ends with this status and message.

    A bare message is shown without the tool's name before it, as scripts look for it; `out` goes to
    standard output.
    """

    def __init__(
        self, message: str, status: int = EXIT_ERROR, *, is_bare: bool = False, out: str = ""
    ) -> None:
        """Keep message, exit status and output."""
        super().__init__(message)
        self.status = status
        self.is_bare = is_bare
        self.out = out


class HelpAsked(PacelineError):
    """Somebody wants to know what the tool can: people, and programs that look for an option."""


class Option(NamedTuple):
    """One option: its long name without dashes, its short letters, its value's name, what it does.

    `value` is "" where it takes none, and in brackets where it may be left out. `others` are long
    names that it has too, for scripts that use them.
    """

    name: str
    short: str = ""
    value: str = ""
    help: str = ""
    others: tuple[str, ...] = ()


AS_XML = Option("output-as", "", "text|xml", "the output format")
NO_EFFECT = "Accepted, but without effect"
"""The heading of options that scripts give, and that there is nothing to do for here."""


REFUSED = "Refused; use instead"
"""The heading of options that something else does better, which is their description."""


class Usage(NamedTuple):
    """How a tool is called: parsing, help and manual page are made from this.

    The module of a tool has it under the tool's name in capitals. `options` are by heading.
    """

    summary: str
    forms: tuple[str, ...]
    """What can follow the tool's name: a line each."""
    options: Mapping[str, tuple[Option, ...]]
    commands: tuple[tuple[str, str], ...] = ()
    """Plain words that a tool obeys, with what they do."""
    examples: tuple[tuple[str, str], ...] = ()
    """Words after the tool's name, and what that is good for."""

    @property
    def all_options(self) -> tuple[Option, ...]:
        """The options without their headings."""
        return tuple(option for group in self.options.values() for option in group)


class Given(NamedTuple):
    """What was given: the last value of each option, all values, and the other words."""

    values: Mapping[str, str]
    every: Mapping[str, tuple[str, ...]]
    words: tuple[str, ...]
    pairs: tuple[tuple[str, str], ...] = ()
    """Each option with its value, in the order in which they were written."""

    def has(self, name: str) -> bool:
        """Say whether the option was given."""
        return name in self.values

    def get(self, name: str, default: str = "") -> str:
        """Return the option's value."""
        return self.values.get(name, default)

    def last_of(self, *names: str) -> str:
        """Return which of these options was written last, "" if none was given."""
        return next((name for name, _ in reversed(self.pairs) if name in names), "")


def parse_options(words: Sequence[str], options: Sequence[Option]) -> Given:
    """Read the options.

    Raises ToolError (usage) for an unknown one or a missing value, HelpAsked where help is wanted.
    """
    names = {name: each for each in (*COMMON, *options) for name in (each.name, *each.others)}
    # A tool's own letters come before the common ones: `-h` is help but where it means more.
    letters = {letter: each for each in (*COMMON, *options) for letter in each.short}
    pairs: list[tuple[str, str]] = []
    rest: list[str] = []
    queue = list(words)
    while queue:
        word = queue.pop(0)
        if word == "--":
            rest.extend(queue)
            break
        if word.startswith("--help"):  # Pacemaker's tools have --help-all, --help-queries, ...
            raise HelpAsked
        if word.startswith("--"):
            name, equals, value = word[2:].partition("=")
            option = names.get(name)
            if option is None:
                raise ToolError(f"Unknown option --{name}", EXIT_USAGE)
            pairs.append((option.name, value if equals else _take(option, f"--{name}", queue)))
        elif word.startswith("-") and len(word) > 1:
            _read_letters(word[1:], letters, queue, pairs)
        else:
            rest.append(word)
    values = dict(pairs)
    return Given(
        values=values,
        every={name: tuple(value for key, value in pairs if key == name) for name in values},
        words=tuple(rest),
        pairs=tuple(pairs),
    )


HELP = Option("help", "h?", "", "print this help (also --help-all)")
VERSION = Option("version", "$", "", "print the version")
OUTPUT = (
    Option("output-as", "", "text", "the output format"),
    Option("output-to", "", "FILE", "write the output to this file; '-' is standard output"),
)
"""Every tool takes these; `output.py` applies them."""
ACCEPTED = (
    Option("verbose", "V", "", "this tool has no debug output"),
    Option("text-fancy", "", "", "there is only one text layout"),
)
"""Every tool takes these; in those that declare them themselves they have an effect."""
COMMON = (HELP, VERSION, *OUTPUT, *ACCEPTED)


def check_refused(given: Given, usage: Usage) -> None:
    """Raise ToolError for an option that is refused, and say what does it."""
    for option in usage.options[REFUSED]:
        if given.has(option.name):
            raise ToolError(f"--{option.name} is refused; use: {option.help}", EXIT_UNIMPLEMENTED)


def duration_ms(given: Given, name: str, default_ms: int) -> int:
    """Return a duration that was given. Raises ToolError where it is none."""
    if not given.has(name):
        return default_ms
    from paceline.model.values.durations import parse_duration_ms  # few calls have one

    try:
        return parse_duration_ms(given.get(name))
    except ValueError as problem:
        raise ToolError(f"'{given.get(name)}' is not a valid duration", EXIT_USAGE) from problem


def _read_letters(
    word: str, letters: Mapping[str, Option], queue: list[str], pairs: list[tuple[str, str]]
) -> None:
    """Read `-x`, `-xVALUE` and `-abc`."""
    while word:
        letter, word = word[0], word[1:]
        option = letters.get(letter)
        if option is None:
            raise ToolError(f"Unknown option -{letter}", EXIT_USAGE)
        if option is HELP:
            raise HelpAsked
        if not option.value:
            pairs.append((option.name, ""))
            continue
        if word:
            pairs.append((option.name, word.removeprefix("=")))
            return
        pairs.append((option.name, _take(option, f"-{letter}", queue)))


def _take(option: Option, shown: str, queue: list[str]) -> str:
    if not option.value:
        return ""
    may_miss = option.value.startswith("[")
    if queue and not (may_miss and queue[0].startswith("-")):
        return queue.pop(0)
    if may_miss:
        return ""
    raise ToolError(f"Missing argument for {shown}", EXIT_USAGE)
