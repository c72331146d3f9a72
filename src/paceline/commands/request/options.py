"""Options: how commands declare them, and how they are read from the words.

A command declares an option as its help shows it: `force`, or with a value `group=<group id>`.
Options may stand anywhere; each command then refuses those it does not support. Words that look
like negative numbers (`-5`, `-INFINITY`) are arguments, and `--` ends the options.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum

from paceline.commands.request.contract import UsageError


class Takes(Enum):
    """Whether an option takes a value."""

    NOTHING = 0
    VALUE = 1
    MAYBE = 2
    """`--wait` or `--wait=30`; never the next word."""
    PLACE = 3
    """It is an old spelling of a keyword: where it stands among the arguments counts."""


SHARED: Mapping[str, str] = {
    "f": "f=<file>",
    "corosync_conf": "corosync_conf=<file>",
    "lifetime": "lifetime=<duration>",
    "name": "name=<name>",
    "node": "node=<node>",
    "output-format": "output-format=text|cmd|json",
    "request-timeout": "request-timeout=<seconds>",
    "wait": "wait[=<seconds>]",
}
"""Options with a value that many commands take: these declare them by the name alone."""
EVERYWHERE = frozenset({"classic", "debug", "help", "version", "future"})
"""Options that every command takes."""
_SHORT = {"h": "help", "V": "verbose"}
_UNPRINTABLE = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
"""What XML cannot hold; surrogates stand for bytes that are not UTF-8."""
_PASTED_OPTION = re.compile(r"-?[\u2010-\u2015\u2212]{1,2}-?(?P<name>[A-Za-z][\w-]*(=.*)?)")
_NEGATIVE = re.compile(r"-(\d|INFINITY|infinity)")


def option_name(declared: str) -> str:
    """Return the name alone: `group` of `group=<group id>`."""
    return declared.partition("=")[0].removesuffix("[")


def shown_option(declared: str) -> str:
    """Return an option as help shows it: `--force`, `--node <node>`, `--wait[=<seconds>]`."""
    whole = SHARED.get(declared, declared)
    return f"--{whole}" if _takes(whole) is Takes.MAYBE else f"--{whole.replace('=', ' ', 1)}"


def options_by_name(declared: Iterable[str]) -> dict[str, Takes]:
    """Return what each of these options takes."""
    return {option_name(one): _takes(SHARED.get(one, one)) for one in declared}


def _takes(declared: str) -> Takes:
    if "[=" in declared:
        return Takes.MAYBE
    return Takes.VALUE if "=" in declared else Takes.NOTHING


@dataclass(frozen=True, slots=True, kw_only=True)
class Previewed:
    """The code of a preview that the user has confirmed, and the words that it was made for."""

    code: str
    words: Sequence[str]


@dataclass(frozen=True, slots=True, kw_only=True)
class ParsedWords:
    """The words without options, the options, and negative numbers that stood without `--`."""

    words: tuple[str, ...]
    options: dict[str, str]
    bare_negatives: tuple[str, ...]
    typed: tuple[str, ...] = ()
    """The options' names before any was completed as that of another command."""
    bare: dict[str, int | None] = field(default_factory=dict)
    """The options that may have a value and were given without `=`.

    Each has the position in `words`, counted from the end, of the word right after it.
    """
    previewed: Previewed | None = None


def parse_words(
    argv: Sequence[str], known: Mapping[str, Takes], *, keeps_unknown: bool = False
) -> ParsedWords:
    """Tell words and options apart; an option may be shortened as long as it is the only such one.

    Raises UsageError for an unknown option or a missing value. With `keeps_unknown` an option that
    is not known is taken for one without a value, under the name that was typed.
    """
    if problem := find_unprintable(argv):
        raise UsageError(problem)
    words: list[str] = []
    options: dict[str, str] = {}
    negatives: list[str] = []
    bare: dict[str, int | None] = {}
    position = 0
    while position < len(argv):
        word = argv[position]
        position += 1
        if word == "--":
            words.extend(argv[position:])
            break
        if hint := _dash_hint(word):
            raise UsageError(f"option {word} not recognized", hint=hint)
        if not word.startswith("-") or word == "-":
            words.append(word)
        elif _NEGATIVE.match(word):
            words.append(word)
            negatives.append(word)
        elif keeps_unknown and _split_option(word)[0] not in known:
            options[_split_option(word)[0]] = ""
        elif known[name := _full_name(word, known)] is Takes.PLACE:
            words.append(name)
        else:
            following = argv[position : position + 1]
            position += _read_option(word, name, known[name], following, options)
            if known[name] is Takes.MAYBE and "=" not in word:
                bare[name] = len(words) if following and _is_argument(following[0]) else None
    bare = {name: None if at is None else at - len(words) for name, at in bare.items()}
    return ParsedWords(
        words=tuple(words), options=options, bare_negatives=tuple(negatives), bare=bare
    )


def _is_argument(word: str) -> bool:
    return not word.startswith("-") or word == "-" or bool(_NEGATIVE.match(word))


def _dash_hint(word: str) -> str:
    """Return a hint if the word is an option with a typographic dash, as pasted text often has."""
    found = _PASTED_OPTION.fullmatch(word)
    if found is None:
        return ""
    dashes = "-" if len(found["name"].partition("=")[0]) == 1 else "--"
    return f"'{word}' has a typographic dash; type '{dashes}{found['name']}' instead"


def find_unprintable(argv: Sequence[str]) -> str:
    """Return the error for an argument that no configuration can hold, or "" if there is none."""
    for word in argv:
        if _UNPRINTABLE.search(word):
            return f"{word!a} has a control character, or is not UTF-8 text"
    return ""


def _split_option(word: str) -> tuple[str, str | None]:
    """Return the name that was typed, and the value where one stands in the same word."""
    if word.startswith("--"):
        name, has_value, value = word[2:].partition("=")
        return name, value if has_value else None
    return _SHORT.get(word[1], word[1]), word[2:] or None


def _read_option(
    word: str, name: str, takes: Takes, following: Sequence[str], options: dict[str, str]
) -> int:
    """Put one option into `options`; return how many following words it took."""
    shown = f"--{name}" if word.startswith("--") else word[:2]
    value = _split_option(word)[1]
    if name in options:
        raise UsageError(f"{shown} can only be used once")
    if value is not None and takes is Takes.NOTHING:
        raise UsageError(f"option {shown} must not have an argument", shows_usage=True)
    if value is not None or takes is not Takes.VALUE:
        options[name] = value or ""
        return 0
    if not following:
        raise UsageError(f"option {shown} requires argument", shows_usage=True)
    options[name] = following[0]
    return 1


def _full_name(word: str, known: Mapping[str, Takes]) -> str:
    """Return the option that `word` names or begins uniquely. Raises UsageError."""
    given = _split_option(word)[0]
    if not word.startswith("--"):
        if given in known:
            return given
        raise UsageError(f"option {word[:2]} not recognized", shows_usage=True)
    if given in known and len(given) > 1:
        return given
    matches = [name for name in known if len(name) > 1 and name.startswith(given)]
    if len(matches) == 1 and given:
        return matches[0]
    if matches and given:
        raise UsageError(f"option --{given} not a unique prefix", shows_usage=True)
    raise UsageError(f"option --{given} not recognized", shows_usage=True)
