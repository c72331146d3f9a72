"""Ask before a sync or a restore does something to the active node that could harm its site."""

import shlex
from collections.abc import Mapping

from paceline.commands.request.contract import Request
from paceline.commands.service.sync.lines import harm_lines
from paceline.model.errors import refusal
from paceline.ports.file_calls import PROTECTED, Planned
from paceline.services.files.protection import consent_code


def get_consent(request: Request, plans: Mapping[str, Planned]) -> bool:
    """Say whether the user has agreed to harmful steps; False without any, and in a dry run.

    The code of `--confirm` stands for the nodes and the paths, so a script that has it can harm
    no others. Raises InvalidRequestError.
    """
    harmful = {node: each for node, each in sorted(plans.items()) if each.harm}
    code = consent_code([(node, each.harm_code) for node, each in harmful.items()])
    if not harmful or request.value("confirm") == code:
        return bool(harmful) and not request.has("dry-run")
    text = "\n".join(
        line
        for node, each in harmful.items()
        for line in harm_lines(node, each, is_whole=request.has("dry-run"))
    )
    given = ((x, value) for x, value in request.options.items() if x not in ("confirm", "dry-run"))
    options = (f"--{name}={value}" if value else f"--{name}" for name, value in given)
    again = shlex.join((request.program, *request.words, *request.arguments, *options))
    advice = (
        "  Data may be lost, and a database that is in use would be damaged.\n"
        "  To leave these files alone, name only the other paths, or exclude them: "
        f"{request.program} service files exclude {request.arguments[0]} PATH\n"
        f"  If you want exactly this: {again} --confirm={code}"
    )
    if request.has("confirm"):
        advice = f"  The code that you gave is not the one for these changes.\n{advice}"
    if request.has("dry-run"):
        request.findings.warn(PROTECTED, f"{text}\n{advice}")
        return False
    if not request.is_terminal or request.has("yes") or request.has("confirm"):
        raise refusal(PROTECTED, f"nothing was changed: {text}", advice=advice)
    for line in text.splitlines():
        request.progress(line[0].upper() + line[1:])
    if request.ask(f"Data may be lost. To go on, type {code}: ", False).strip() != code:
        raise refusal(PROTECTED, "nothing was changed", advice=advice)
    return True
