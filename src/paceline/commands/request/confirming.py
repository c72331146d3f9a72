"""A question that only a yes answers."""

from paceline.commands.request.contract import Request, UsageError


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
