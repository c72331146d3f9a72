"""`--as-previewed=CODE`: run a command only if it still does what its preview showed.

The web UI and `paceline top` put that first when the user confirms. The command is first repeated
as a dry run, which must have the same code. What others do from then on is caught at the command's
first change, which the daemon accepts only for the version that was checked.
"""

import re
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace

from paceline.cib.tree import parse_cib
from paceline.commands.request.contract import Ports, Request, Terminal
from paceline.model.errors import UnreachableError, refusal
from paceline.model.identifiers import base_name
from paceline.model.serving import Service, serving_in
from paceline.model.text.plain_text import as_plain_text
from paceline.model.text.previews import OUTDATED, preview_code, promised
from paceline.ports.cib_store import CibSnapshot, PushOutcome

CODE = "preview-outdated"


@dataclass(slots=True)
class _DryTerminal:
    """Keeps the output of the dry run, and the answers that it was given."""

    ask_user: Callable[[str, bool], str]
    answers: list[tuple[str, str]] = field(default_factory=list)
    out_text: str = ""
    err_text: str = ""

    def out(self, text: str) -> None:
        self.out_text += text

    def err(self, text: str) -> None:
        self.err_text += text

    def ask(self, prompt: str, *, is_secret: bool) -> str:
        self.answers.append((prompt, self.ask_user(prompt, is_secret)))
        return self.answers[-1][1]

    def ask_again(self, prompt: str, is_secret: bool) -> str:
        """Give the command the answer that its dry run got."""
        for place, (asked, _) in enumerate(self.answers):
            if asked == prompt:
                return self.answers.pop(place)[1]
        return self.ask_user(prompt, is_secret)


def hold_to_preview(
    request: Request, ports: Ports, code: str, dry_run: Callable[[Terminal], int]
) -> tuple[Request, Ports]:
    """Return what the command is run with. Raises InvalidRequestError if the code is another."""
    checked, kept = None, _DryTerminal(request.ask)
    with suppress(UnreachableError):  # `cluster start` has a preview too.
        checked = ports.cib.read()
    status = dry_run(kept)
    lines = as_plain_text(kept.out_text + kept.err_text).splitlines()
    if status or preview_code(lines) != code:
        advice = kept.err_text.rstrip() if status else ""
        raise refusal(CODE, f"{OUTDATED}, so nothing was changed", advice=advice)
    if checked is not None:
        named = set(re.findall(r"[\w.-]+", " ".join(promised(lines))))
        ports = replace(ports, cib=_FirstChange(ports, checked, named))
    return replace(request, ask=kept.ask_again), ports


class _FirstChange:
    """The configuration. It refuses the first change if others were faster since `checked`."""

    is_live = True

    def __init__(self, ports: Ports, checked: CibSnapshot, named: set[str]) -> None:
        """Watch the resources among the `named`. `checked` must be the command's first read."""
        self._ports, self._last = ports, checked
        self._places = {x: nodes for x, nodes in _places(checked).items() if _name(x) in named}
        self._has_pushed = False

    def read(self) -> CibSnapshot:
        """Return the configuration."""
        self._last = self._ports.cib.read()
        return self._last

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        """Replace the configuration. Raises InvalidRequestError, and what the store raises."""
        if not self._has_pushed:
            self._check_not_moved()
            self._ports.check_not_overtaken(parse_cib(self._last.document), parse_cib(document))
        outcome = self._ports.cib.push(document, based_on=based_on, is_forced=is_forced)
        self._has_pushed = True
        return outcome

    def _check_not_moved(self) -> None:
        now = _places(self._last)
        for service, before in self._places.items():
            after = now.get(service, set())
            if before - after and after - before:
                moved = f"{_name(service)} has moved to {', '.join(sorted(after - before))}"
                raise refusal(CODE, f"{OUTDATED}: {moved}, so the command did not go on")


def _places(read: CibSnapshot) -> dict[Service, set[str]]:
    return serving_in(read.status) if read.status else {}


def _name(service: Service) -> str:
    return base_name(service.resource)
