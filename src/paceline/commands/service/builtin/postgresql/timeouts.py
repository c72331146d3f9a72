"""The options for the agent's timeouts: their ranges, their parameters, and how they are shown."""

from collections.abc import Mapping
from typing import NamedTuple

from paceline.commands.service.recipe import Job, Option, OptionType
from paceline.model.postgresql.timeouts import DEFAULTS_S, NO_TIMEOUT, OPTIONAL
from paceline.model.values.durations import format_duration, parse_duration_ms, without_fraction


class _Timeout(NamedTuple):
    parameter: str
    seconds_min: int
    seconds_max: int
    help: str

    @property
    def option(self) -> str:
        return self.parameter.replace("_", "-")

    @property
    def range_text(self) -> str:
        ends = (format_duration(1000 * each) for each in (self.seconds_min, self.seconds_max))
        return " to ".join(ends) + (f", or {NO_TIMEOUT}" if self.parameter in OPTIONAL else "")


_TIMEOUTS = (
    # The primary's monitor, which applies these two, runs every 5 s.
    _Timeout("disk_timeout", 5, 3600, "Fail over if the primary's disk hangs for this long"),
    _Timeout("recovery_timeout", 5, 86_400, "Fail over if a crash recovery takes longer"),
    # An election may wait several times, and a promotion has 600 s.
    _Timeout("vote_timeout", 1, 120, "How long an election waits for nodes that it can do without"),
    # A shutdown has 180 s, also for its checkpoint.
    _Timeout("consumer_timeout", 1, 120, "How long a shutdown waits for other replication clients"),
)
TIMEOUT_OPTIONS = tuple(
    Option(
        name=each.option,
        label=each.parameter.replace("_", " ").capitalize(),
        is_advanced=True,
        help=f"{each.help}: {each.range_text} ({DEFAULTS_S[each.parameter]}s by default)",
        type=OptionType.DURATION,
        normalize=without_fraction,
    )
    for each in _TIMEOUTS
)


def timeout_parameters(job: Job) -> dict[str, str]:
    """Return the parameters for the timeouts that were given, and report invalid ones."""
    parameters = {}
    for each in _TIMEOUTS:
        if text := job.answers[each.option]:
            try:
                parameters[each.parameter] = _parse(each, text)
            except ValueError:
                wanted = f"a duration in whole seconds from {each.range_text}"
                job.error("bad-timeout", f"--{each.option}: '{text}' is not {wanted}")
    return parameters


def _parse(timeout: _Timeout, text: str) -> str:
    if text == NO_TIMEOUT and timeout.parameter in OPTIONAL:
        return text
    seconds, rest_ms = divmod(parse_duration_ms(text), 1000)
    if rest_ms or not timeout.seconds_min <= seconds <= timeout.seconds_max:
        raise ValueError(text)
    return str(seconds)


def timeouts_in(parameters: Mapping[str, str]) -> dict[str, int | None]:
    """Return the timeouts in seconds by their short names; None if one is not a number."""
    texts = {name: parameters.get(name) or str(default) for name, default in DEFAULTS_S.items()}
    return {
        name.removesuffix("_timeout"): int(text) if text.isdecimal() and len(text) < 10 else None
        for name, text in texts.items()
    }


def timeouts_text(parameters: Mapping[str, str]) -> str:
    """Return the timeouts as `service show` lists them."""
    return ", ".join(
        f"{name} {NO_TIMEOUT if seconds is None else f'{seconds}s'}"
        for name, seconds in timeouts_in(parameters).items()
    )
