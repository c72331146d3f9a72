"""Commands that a session has started: their output so far, with secrets masked."""

from collections.abc import Sequence

from paceline.model.secrecy.masked_command import command_secrets, masked_command
from paceline.model.secrecy.masking import Secrets
from paceline.ports.waits import PREFIX
from paceline.runtime.overview_client import Said

LINES_MAX = 5000


class Run:
    """One command. Its thread adds the output, and requests read it."""

    def __init__(self, title: str, words: Sequence[str], answers: Sequence[str]) -> None:
        """Keep only masked text of the arguments; `answers` are for the command's prompts."""
        self.title, self.line = title, masked_command(words)
        self._secrets = Secrets((*command_secrets(words), *answers))
        self.lines: list[str] = []
        self.waiting = ""
        """What it last said that it waits for."""
        self.is_ok: bool | None = None
        """None while it runs."""

    def add(self, text: str) -> None:
        """Take a piece of output."""
        if text.startswith(f"{PREFIX} ("):
            self.waiting = self._secrets.mask(text.strip())
        elif lines := self.masked_lines(Said(is_ok=True, out=(text,))):
            self.waiting = ""
            self.lines += lines[: LINES_MAX - len(self.lines)]

    def masked_lines(self, said: Said) -> list[str]:
        """Return this command's output as the browser may see it."""
        return self._secrets.mask("\n".join(said.lines)).splitlines()

    def end(self, *, is_ok: bool) -> None:
        """Keep the result, and forget the secrets."""
        self._secrets, self.waiting, self.is_ok = Secrets(), "", is_ok
