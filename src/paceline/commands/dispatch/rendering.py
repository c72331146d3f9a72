"""Reports as the lines a user reads."""

import re

from paceline.commands.dispatch.table import AREAS
from paceline.model.reports import Report, Severity

_PREFIX = {
    Severity.ERROR: "Error: ",
    Severity.WARNING: "Warning: ",
    Severity.DEPRECATION: "Deprecation Warning: ",
    Severity.INFO: "",
}
FORCE_HINT = ", use --force to override"
CLOSING_LINE = "Error: Errors have occurred, therefore {program} is unable to continue"
_ADVISING = re.compile(
    r"(?:adopt|cluster (?:node (?:join|replace)|patch)|doctor|foresee|history show|init"
    r"|problem|service|stonith (?:coverage|schedule|test)|tune|upgrade|why)\b"
)
"""The commands whose results have advice. Those of others may be data that has to stay exact."""


def with_program(text: str, program: str) -> str:
    """Return advice with the commands named as the user calls the program.

    Advice is written with `pcs`, and scripts get it so in JSON. People read the name that they have
    typed, and `paceline` wherever they typed none. A line that begins with `+ ` or `- ` is no
    advice but a step or a difference, and stays as it is.
    """
    if program == "pcs":
        return text
    command = rf"(?m)^[+-] .*|(?<![\w/.-])(pcs) (?=(?:{'|'.join(AREAS)}|-f)\b)"
    return re.sub(command, lambda found: f"{program} " if found[1] else found[0], text)


def has_advice(words: str) -> bool:
    """Say whether the text that this command returns is for people, and may name commands."""
    return bool(_ADVISING.match(words))


def render_report(report: Report) -> str:
    """Return the report's lines; the hint at `--force` ends the first one."""
    message = report.message
    if report.is_forceable and report.severity is Severity.ERROR:
        first, newline, rest = message.partition("\n")
        colon = ":" if first.endswith(":") else ""
        message = f"{first.removesuffix(':')}{FORCE_HINT}{colon}{newline}{rest}"
    advice = f"\n{report.advice}" if report.advice else ""
    return f"{_PREFIX[report.severity]}{message}{advice}"
