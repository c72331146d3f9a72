"""Ask questions whose answers can also be given as options.

An option always wins. A required answer that is missing is asked for on a terminal, again after an
invalid one; without a terminal the error names the option. An optional question is asked only after
a required one, and otherwise gets its default. So a script that runs without a terminal does the
same on one, also in a later release that has more questions.
"""

from collections.abc import Callable, Sequence

from paceline.commands.request.contract import Ports, Request
from paceline.model.errors import InvalidRequestError, refusal

SECRETS_LENGTH_MAX = 64 << 10
ATTEMPTS_MAX = 10
ASK = "-"
"""In place of a password file: ask, also without a terminal."""
_YES, _NO = ("yes", "y"), ("no", "n")


def is_in_dialogue(request: Request) -> bool:
    """Say whether optional questions are asked: the user has already had to answer one."""
    return request.is_terminal and request.dialogue.has_begun


def _may_ask(request: Request, *, is_required: bool) -> bool:
    request.dialogue.has_begun |= is_required and request.is_terminal
    return is_in_dialogue(request)


def ask_value(
    request: Request,
    option: str,
    question: str,
    *,
    default: str | None = None,
    choices: Sequence[str] = (),
    find_problem: Callable[[str], str] = lambda _answer: "",
    is_required: bool = False,
) -> str:
    """Return the value of `--OPTION VALUE`, or ask for it. Raises InvalidRequestError.

    `find_problem` returns why an answer is invalid, or "". With a `default` the question is
    optional, unless it `is_required`.
    """

    def problem_of(answer: str) -> str:
        if choices and answer not in choices:
            return f"'{answer}' is not one of: {', '.join(choices)}"
        return find_problem(answer) if answer or default == "" else "a value is required"

    given = request.value(option)
    if given is None and not _may_ask(request, is_required=is_required or default is None):
        if default is None:
            raise _unanswered(question, f"--{option} {'|'.join(choices) or 'VALUE'}")
        given = default
    if given is not None:
        if problem := problem_of(given):
            raise refusal("invalid-answer", f"--{option}: {problem}")
        return given
    prompt = question + (f" ({', '.join(choices)})" if choices else "")
    prompt += f" [{default}]: " if default else ": "
    spelt = {each.lower(): each for each in choices}

    def as_spelt(answer: str) -> str:
        return answer if answer in choices else spelt.get(answer.lower(), answer)

    return as_spelt(
        _ask_until_valid(request, prompt, default or "", lambda x: problem_of(as_spelt(x)))
    )


def ask_yes_no(
    request: Request, option: str, question: str, *, default: bool, is_required: bool = False
) -> bool:
    """Return the answer of an option declared as `OPTION[=yes|no]`, or ask for it.

    `default` is what Enter means. If the question is not asked, the answer is no: a script never
    agrees to something that it did not name. It `is_required` if the command fails without a yes.
    """

    def problem_of(answer: str) -> str:
        return "" if answer.lower() in (*_YES, *_NO) else f"'{answer}' is neither yes nor no"

    answer = request.value(option)
    if answer is None and not _may_ask(request, is_required=is_required):
        return False
    if answer is None:
        prompt = f"{question} [{'Y/n' if default else 'y/N'}] "
        answer = _ask_until_valid(request, prompt, "yes" if default else "no", problem_of)
    elif problem := problem_of(answer or "yes"):
        raise refusal("invalid-answer", f"--{option}: {problem}")
    return answer.lower() not in _NO


def is_granted(request: Request, option: str) -> bool:
    """Say whether an option declared as `OPTION[=yes|no]` is given, and not as "no"."""
    return request.has(option) and ask_yes_no(request, option, "", default=False)


def ask_secret(request: Request, ports: Ports, option: str, question: str) -> str:
    """Return the first line of the file of `--OPTION FILE`, or ask without echo.

    The secret itself is never an option, because all users can read the process list.
    """
    path = request.value(option)
    if path is None and not _may_ask(request, is_required=True):
        raise _unanswered(question, f"--{option} FILE")
    path = None if path == ASK else path
    secret = request.ask(f"{question}: ", True) if path is None else _read_secrets(ports, path)
    if not (line := secret.partition("\n")[0].removesuffix("\r")).strip():
        raise refusal("invalid-answer", f"{path or question}: the password is empty")
    return line


def ask_secrets(request: Request, ports: Ports, option: str, questions: Sequence[str]) -> list[str]:
    """Like `ask_secret` for several secrets, which are often the same.

    The file has one line for all, or one for each. On a terminal, Enter repeats the last one.
    """
    path = request.value(option)
    if path is None or path == ASK:
        secrets = [ask_secret(request, ports, option, questions[0])]
        for question in questions[1:]:
            secrets.append(request.ask(f"{question} [the same]: ", True) or secrets[-1])
        return secrets
    text = _read_secrets(ports, path)
    lines = [line.removesuffix("\r") for line in text.split("\n")]
    while lines and not lines[-1].strip():
        lines.pop()
    if not all(map(str.strip, lines)) or len(lines) not in (1, len(questions)):
        each = f", or {len(questions)} lines with one each" * (len(questions) > 1)
        raise refusal("invalid-answer", f"{path} must have one line with the password{each}")
    return lines * (len(questions) // len(lines))


def _read_secrets(ports: Ports, path: str) -> str:
    try:
        return ports.files.read(path, bytes_max=SECRETS_LENGTH_MAX)
    except ValueError as problem:
        raise refusal("invalid-answer", f"{path} is not a password file: {problem}") from problem


def _ask_until_valid(
    request: Request, prompt: str, default: str, problem_of: Callable[[str], str]
) -> str:
    request.progress("")
    problem = ""
    for _attempt in range(ATTEMPTS_MAX):
        if problem:
            request.progress(f"Invalid answer: {problem}")
        answer = request.ask(prompt, False).strip() or default
        if not (problem := problem_of(answer)):
            return answer
    raise refusal("invalid-answer", problem)


def _unanswered(question: str, usage: str) -> InvalidRequestError:
    return refusal(
        "answer-missing",
        f"cannot ask for '{question}' without a terminal",
        advice=f"Give the answer as an option: {usage}",
    )
