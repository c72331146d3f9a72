"""Read `--request-timeout`: how long to wait for the answer of another node."""

from paceline.commands.request.contract import Request, UsageError
from paceline.model.values.numbers import clamped_int

REQUEST_TIMEOUT_S_MAX = 86_400


def request_timeout_ms(request: Request) -> int:
    """Return the timeout, or 0 without the option. Raises UsageError for an invalid value."""
    text = request.value("request-timeout")
    if text is None:
        return 0
    if not text.isdecimal() or not 0 < clamped_int(text) <= REQUEST_TIMEOUT_S_MAX:
        raise UsageError(f"'{text}' is not a valid --request-timeout value, use a positive integer")
    return int(text) * 1000
