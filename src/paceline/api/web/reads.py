"""The commands that any signed-in user may run from the web UI, because they change nothing."""

from collections.abc import Mapping, Sequence

from paceline.commands.dispatch.reading import read_words
from paceline.commands.request.contract import UsageError

READS: Mapping[str, tuple[str, ...]] = {
    "config checkpoint diff": ("mask-secrets",),
    "config checkpoint list": (),
    "doctor": (),
    "foresee table": (),
    "logs": ("node", "since", "until"),
    "property describe": (),
    "resource describe": (),
    "resource list": ("nodesc",),
    "resource options": (),
    "service availability": ("since",),
    "service kinds": (),
    "service show": (),
    "stonith coverage": (),
    "stonith describe": (),
    "stonith list": ("nodesc",),
    "graph": (),
    "pcsd certkey show": (),
    "why": (),
}
"""Each command, and the options that it may have beside those that ask for JSON."""
_JSON_OPTIONS = ("json", "output-format")


def is_read(words: Sequence[str]) -> bool:
    """Say whether these arguments are a listed command with none but its listed options.

    They are parsed as the command line parses them, so that an argument cannot turn a listed
    command into another one (`config checkpoint` into `config checkpoint restore`).
    """
    try:
        parsed, route = read_words(words)
    except UsageError:
        return False
    if route is None or route.command.words not in READS:
        return False
    if "mask-secrets" in READS[route.command.words] and "mask-secrets" not in parsed.options:
        return False
    return parsed.options.keys() <= {*READS[route.command.words], *_JSON_OPTIONS}


def wants_json(words: Sequence[str]) -> bool:
    """Say whether the output of a command that `is_read` is JSON."""
    options = read_words(words)[0].options
    return "json" in options or options.get("output-format") == "json"
