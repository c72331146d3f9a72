"""A question that only a yes answers."""

from collections.abc import Sequence

from paceline.commands.request.contract import Request, UsageError
from paceline.model.errors import refusal
from paceline.model.text.previews import OUTDATED, promised


def says_yes(request: Request, question: str) -> bool:
    """Ask the user; say whether the answer is yes. Anything else is no.

    Every command that asks this way takes `--yes`. Raises UsageError if nobody can answer.
    """
    try:
        answer = request.ask(question, False)
    except UsageError as problem:
        message = "cannot ask for confirmation because there is no input; use --yes to confirm"
        raise UsageError(message) from problem
    return answer.strip().lower() in ("y", "yes")


def check_as_shown(shown: Sequence[str], now: Sequence[str]) -> None:
    """Raise InvalidRequestError if a question's preview has changed while the user was thinking."""
    if promised(shown) != promised(now):
        advice = "  To see what it would do now, repeat the command."
        raise refusal("preview-outdated", f"{OUTDATED}, so nothing was changed", advice=advice)
