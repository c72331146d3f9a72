"""The commands that any signed-in user may run from the web UI, because they change nothing."""

from collections.abc import Mapping, Sequence

from paceline.commands.dispatch.reading import read_words
from paceline.commands.request.contract import UsageError
from paceline.model.values.agent_name import is_chosen_by_path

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
_ABOUT_AGENTS = ("resource describe", "resource list", "stonith describe", "stonith list")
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
    if route.command.words in _ABOUT_AGENTS and any(map(_is_agent_path, route.arguments)):
        return False
    return parsed.options.keys() <= {*READS[route.command.words], *_JSON_OPTIONS}


def _is_agent_path(word: str) -> bool:
    """Say whether an argument can name a file that is no installed agent. Describing runs it."""
    standard, *parts = word.split(":") if ":" in word else ("stonith", word)
    return any(is_chosen_by_path(standard, "", part) for part in parts)


def is_about_agents(words: Sequence[str]) -> bool:
    """Say whether a command that `is_read` shows only agents' metadata, which has no secrets."""
    route = read_words(words)[1]
    return route is not None and route.command.words in _ABOUT_AGENTS


def wants_json(words: Sequence[str]) -> bool:
    """Say whether the output of a command that `is_read` is JSON."""
    options = read_words(words)[0].options
    return "json" in options or options.get("output-format") == "json"
