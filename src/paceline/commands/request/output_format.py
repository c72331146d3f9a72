"""`--output-format`: text for people, commands that make the same again, JSON for programs."""

import json

from paceline.commands.request.contract import Outcome, Request, UsageError
from paceline.model.values.json import JsonRecord

FORMATS = ("cmd", "json", "text")
JSON = "output-format=text|json"
"""The option of a command that shows something. `--json` is short for it, wherever it is taken."""


def asked_format(request: Request) -> str | None:
    """Return the format that the options name, if any. Raises UsageError where they name two."""
    value = request.value("output-format")
    if not request.has("json"):
        return value
    if value not in (None, "json"):
        raise UsageError("Only one of '--json', '--output-format' can be used")
    return "json"


def output_format(request: Request, formats: tuple[str, ...] = FORMATS) -> str:
    """Return the wanted format. Raises UsageError where it is none of those there are."""
    value = asked_format(request)
    if value is None:
        return "text"
    if value not in formats:
        allowed = ", ".join(f"'{one}'" for one in formats)
        raise UsageError(
            f"Unknown value '{value}' for '--output-format' option. Supported values are: {allowed}"
        )
    return value


def wants_json(request: Request) -> bool:
    """Say whether JSON is wanted of a command that declares `JSON`. Raises UsageError."""
    return output_format(request, ("json", "text")) == "json"


def as_json(record: JsonRecord, *, status: int | None = None) -> Outcome:
    """Return the outcome that shows one object, on one line."""
    return Outcome(text=json.dumps(record), status=status)
