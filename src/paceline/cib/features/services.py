"""Validate the meta attributes that store services and checks. The layer `services` reads them."""

import shlex
from collections.abc import Callable, Mapping
from contextlib import suppress

from paceline.cib.features.service_origin import is_of_plugin
from paceline.cib.options.service_meta import (
    KIND,
    OPTIONS,
    SERVICE,
)
from paceline.model.configuration import (
    Configuration,
)
from paceline.model.resource_tree import own_meta, with_inner
from paceline.model.service import user_commands as names
from paceline.model.service.check_settings import (
    DURATION_MS_MAX,
    DURATION_MS_MIN,
)
from paceline.model.values.booleans import is_false, is_true
from paceline.model.values.durations import parse_duration_ms, without_fraction


def find_ambiguous(configuration: Configuration) -> dict[str, str]:
    """Return a message for each service that several resources claim to be, by its name."""
    claims: dict[str, list[str]] = {}
    for each in with_inner(configuration.resources):
        claims.setdefault(own_meta(each).get(SERVICE, ""), []).append(each.id)
    return {
        name: f"service '{name}' is recorded on several resources: {', '.join(sorted(ids))}"
        for name, ids in claims.items()
        if name and len(ids) > 1
    }


def parse_answers(text: str) -> dict[str, str]:
    """Return the options that a service was added with. Raises ValueError."""
    return {name: value for name, _, value in (word.partition("=") for word in shlex.split(text))}


def check_command_options(answers: Mapping[str, str]) -> None:
    """Raise ValueError if a service's commands or their settings are invalid."""
    durations = (names.CHECK_INTERVAL, names.CHECK_TIMEOUT, names.HOOK_TIMEOUT)
    parsers: dict[str, Callable[[str], object]] = {
        **dict.fromkeys(names.COMMANDS, names.parse_command),
        **dict.fromkeys(durations, parse_check_duration),
        names.CHECK_USER: names.parse_user,
    }
    for name in filter(answers.get, parsers):
        try:
            parsers[name](answers[name])
        except ValueError as error:
            raise ValueError(f"--{name}: {error}") from None


def find_with_commands(configuration: Configuration) -> dict[str, dict[str, str]]:
    """Return the options of each service that has a command, by its name."""
    found = {}
    for each in (each for each in with_inner(configuration.resources) if each.meta):
        meta = own_meta(each)
        with suppress(ValueError):
            answers = parse_answers(meta.get(OPTIONS, "")) if meta.get(KIND) in names.KINDS else {}
            if any(map(answers.get, names.COMMANDS)) and not is_of_plugin(each, meta, answers):
                found[meta.get(SERVICE, "")] = answers
    return found


def parse_check_flag(text: str) -> bool:
    """Return a setting of a check that is on or off. Raises ValueError."""
    if not is_true(text) and not is_false(text):
        raise ValueError(f"'{text}' is neither true nor false")
    return is_true(text)


def parse_check_duration(text: str, what: str = "value") -> int:
    """Return the interval or timeout of a check in milliseconds. Raises ValueError."""
    try:
        duration_ms = parse_duration_ms(text)
    except ValueError:
        duration_ms = 0
        if (whole := without_fraction(text)) != text:
            raise ValueError(f"the {what} '{text}' has a fraction; write {whole}") from None
    if not DURATION_MS_MIN <= duration_ms <= DURATION_MS_MAX:
        raise ValueError(f"the {what} '{text}' is not a duration from 100ms to 1h")
    return duration_ms
