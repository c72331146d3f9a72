"""`--output-format`: text for people, commands that make the same again, JSON for programs."""

from paceline.commands.request.contract import Request, UsageError

FORMATS = ("cmd", "json", "text")


def output_format(request: Request, formats: tuple[str, ...] = FORMATS) -> str:
    """Return the wanted format. Raises UsageError where it is none of those there are."""
    value = request.value("output-format")
    if value is None:
        return "text"
    if value not in formats:
        allowed = ", ".join(f"'{one}'" for one in formats)
        raise UsageError(
            f"Unknown value '{value}' for '--output-format' option. Supported values are: {allowed}"
        )
    return value
