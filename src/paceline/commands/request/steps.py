"""Run existing commands as the steps of a composite command, such as `init` or `service add`.

Each step is printed as `+ pcs ...` with its secrets masked, and passes the same access check as a
typed command. With `--dry-run` the steps are printed and nothing is changed. A step runs in this
process, so its arguments never appear in the process list. It must not be `is_in_place`, unless
the composite command is too.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from itertools import dropwhile

from paceline.cib.tree import Element, parse_cib, serialize
from paceline.commands.request.cib_in_memory import CibInMemory
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.edit import edit_cib, forecast_of
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.secrecy.masked_command import masked_command
from paceline.ports.cib_store import CibStore

DRY_RUN_NOTICE = "Dry run: nothing was changed."
NODE_NOT_CHECKED = "Validation for node existence in the cluster will be skipped"
"""The warning for a file. It is not shown for a step, whose nodes come from the cluster."""
_NEEDLESS_ENDINGS = (
    NODE_NOT_CHECKED,
    " are not validated",
    " before deletion because the command does not run on a live cluster",
    " may result in orphaned resources being present in the cluster.",
)
"""Of warnings about typing mistakes, which a generated command does not have, and about a file,
which is only the copy that the steps work on."""
_CLOSING_LINE = "Error: Errors have occurred"


@dataclass(frozen=True, slots=True, kw_only=True)
class StepResult:
    """The exit status and the output of a command."""

    status: int = 0
    out: str = ""
    err: str = ""

    @property
    def is_ok(self) -> bool:
        """Say whether the command succeeded."""
        return self.status == 0


@dataclass(slots=True, kw_only=True)
class _StepTerminal:
    """Keeps a step's output, shows its standard output if wanted, and answers its questions."""

    request: Request
    is_shown: bool
    answers: list[str] = field(default_factory=list)
    out_text: str = ""
    err_text: str = ""

    def out(self, text: str) -> None:
        self.out_text += text
        if self.is_shown:
            for line in text.splitlines():
                self.request.progress(f"  {line}")

    def err(self, text: str) -> None:
        self.err_text += text

    def ask(self, prompt: str, *, is_secret: bool) -> str:
        return self.answers.pop(0) if self.answers else self.request.ask(prompt, is_secret)


class Steps:
    """The steps of one composite command. It declares the option `dry-run`."""

    def __init__(self, request: Request, ports: Ports) -> None:
        """Run steps for this request."""
        self._request, self._ports = request, ports
        self.is_dry_run = request.has("dry-run")
        self._dry_document: bytes | None = None

    def run(self, *words: str, answers: Sequence[str] = ()) -> StepResult:
        """Print and run a command. Raises InvalidRequestError with its errors if it fails.

        `answers` answer its first questions, such as a password; the user answers the rest.
        """
        result = self.attempt(*words, answers=answers)
        if not result.is_ok:
            raise step_failure(words, result)
        return result

    def attempt(self, *words: str, answers: Sequence[str] = ()) -> StepResult:
        """Like `run`, but return a failure instead of raising it. Its errors are not shown."""
        self._announce(masked_command(words))
        if self.is_dry_run:
            return StepResult()
        terminal = _StepTerminal(request=self._request, is_shown=True, answers=list(answers))
        result = self._call(words, terminal, None)
        if result.is_ok:
            self._warn(result)
        return result

    def read(self, *words: str, document: bytes | None = None) -> StepResult:
        """Run a command that leaves the CIB as it is, also in a dry run. Nothing is printed.

        With `document`, the command sees that configuration instead of the cluster's.
        """
        cib = None if document is None else CibInMemory(document)
        return self._call(words, _StepTerminal(request=self._request, is_shown=False), cib)

    def forecast_of(self, *words: str) -> str:
        """Return what the cluster would do after a command. Raises InvalidRequestError."""
        words = (*words, "--dry-run")
        if not (result := self.read(*words)).is_ok:
            raise step_failure(words, result)
        if warnings := result.err.strip():
            self._request.findings.inform("step-output", warnings)
        # The difference of the XML comes first, and means nothing for a service.
        return "\n".join(dropwhile(lambda x: x[:1] in "-+@ ", result.out.splitlines())).rstrip()

    def forecast(self) -> list[str]:
        """Return what the cluster would do after the changes of a dry run."""
        from paceline.foresight.dry_run import forecast_lines  # the scheduler loads slowly

        read = self._ports.cib.read()
        root = parse_cib(self._dry_document or read.document)
        return list(forecast_lines(forecast_of(self._ports, read, [root])))

    def configure(self, commands: Sequence[Sequence[str]], *, warns: bool = True) -> None:
        """Print commands that edit the CIB, and apply all of them as one change, or none.

        They run on a copy, as with `-f FILE`, so they cannot use `--wait`. A dry run checks them on
        a copy that has its earlier changes. They are refused if they would overwrite what someone
        else has changed since this command began. Raises InvalidRequestError, UnreachableError.
        """
        for words in commands:
            self._announce(masked_command(words))
        if self.is_dry_run:
            before = self._dry_document or self._ports.cib.read().document
            self._dry_document = self._play(commands, before, warns=warns)
            return

        def change(root: Element) -> str:
            played = parse_cib(self._play(commands, serialize(root), warns=warns))
            self._ports.check_not_overtaken(root, played)
            root[:] = list(played)
            return ""

        edit_cib(self._request, self._ports, change)
        self._request.progress("")

    def check_configure(self, commands: Sequence[Sequence[str]]) -> bytes:
        """Return the CIB that `configure` would make, silently. Raises InvalidRequestError."""
        before = self._dry_document or self._ports.cib.read().document
        return self._play(commands, before, warns=False)

    def check(self, words: Sequence[str], document: bytes) -> None:
        """Try a command silently on a copy of this CIB. Raises InvalidRequestError if it fails."""
        self._play([words], document, warns=False)

    def do(self, description: str, action: Callable[[], object]) -> None:
        """Print and do a step that is no pcs command: `worker2: systemctl disable apache2`."""
        self._announce(description)
        if not self.is_dry_run:
            action()

    def _announce(self, step: str) -> None:
        self._request.steps_taken.append(step)
        self._request.progress(f"+ {step}")

    def _play(
        self, commands: Sequence[Sequence[str]], document: bytes, *, warns: bool = True
    ) -> bytes:
        results = self._ports.rehearse.in_turn(commands, document)
        for words, played in zip(commands, results, strict=True):
            result = StepResult(status=0 if played.is_ok else 1, err=played.err)
            if not result.is_ok:
                raise step_failure(words, result)
            if warns and not (self.is_dry_run and _creates_own_unit(words)):
                self._warn(result)
            document = played.document
        return document

    def _call(
        self, words: Sequence[str], terminal: _StepTerminal, cib: CibStore | None
    ) -> StepResult:
        status = self._ports.run_command(words, terminal, cib)
        return StepResult(status=status, out=terminal.out_text, err=terminal.err_text)

    def _warn(self, result: StepResult) -> None:
        lines = result.err.splitlines()
        if text := "\n".join(x for x in lines if not x.endswith(_NEEDLESS_ENDINGS)).strip():
            self._request.findings.inform("step-output", _indented(text))


def changes_line(request: Request) -> str:
    """Return the line that tells a script whether a command has changed anything, or would."""
    how = "needed" if request.has("dry-run") else "made"
    return f"Changes: {how if request.steps_taken else 'none'}"


def step_failure(words: Sequence[str], result: StepResult, advice: str = "") -> InvalidRequestError:
    """Return the error for a failed step: the command, and the errors that it printed."""
    lines = [line for line in result.err.splitlines() if not line.startswith(_CLOSING_LINE)]
    said = _indented("\n".join(lines).strip() or f"exit status {result.status}")
    return refusal("step-failed", f"'{masked_command(words)}' failed:\n{said}", advice=advice)


def _creates_own_unit(words: Sequence[str]) -> bool:
    """Such a step is forced, and warns in a dry run only because the unit was not written."""
    is_creation = tuple(words[:2]) == ("resource", "create")
    return is_creation and words[3].startswith("systemd:") and "--force" in words


def _indented(text: str) -> str:
    return "\n".join(f"  {line}" for line in text.splitlines())
